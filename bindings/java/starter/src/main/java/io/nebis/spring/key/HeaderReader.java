// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.key;

import io.nebis.spring.listener.delivery.CurrentMessage;
import io.nebis.spring.support.Supertypes;
import io.nebis.spring.web.CurrentRequest;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.springframework.amqp.core.MessageProperties;
import org.springframework.messaging.Message;

/** Finds a call's headers: in the arguments that carry a message's headers, or else in the current HTTP request. */
public final class HeaderReader {
    private interface Source {
        void read(Object[] arguments, Map<String, Object> headers);
    }

    private final List<Source> sources = new ArrayList<>();
    private final boolean takesBrokerMessage;

    /** Finds the parameters that carry headers. */
    public HeaderReader(Parameters parameters) {
        takesBrokerMessage = parameters.has(BrokerHeaders.TYPES) || parameters.has(BrokerHeaders.BATCH_CONTEXTS);
        for (int i = 0; i < parameters.names().length; i++) {
            Source source = source(parameters, i);
            int index = i;
            if (source != null) {
                sources.add((arguments, headers) -> {
                    if (arguments[index] != null) {
                        source.read(arguments, headers);
                    }
                });
            }
        }
    }

    /** Returns whether a parameter carries a message's headers. */
    public boolean readsMessages() {
        return !sources.isEmpty() || takesBrokerMessage;
    }

    /** Visits each value of the named headers or, if the names are null, of all headers. */
    public void visit(Object[] arguments, List<String> names, BiConsumer<String, String> visitor) {
        if (names != null && names.isEmpty()) {
            return;
        }
        if (!sources.isEmpty()) {
            Map<String, Object> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
            sources.forEach(source -> source.read(arguments, headers));
            visit(headers, names, visitor);
        } else if (takesBrokerMessage || CurrentMessage.get() != null) {
            Map<String, Object> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
            for (Object message : takesBrokerMessage ? arguments : new Object[] {CurrentMessage.get()}) {
                BrokerHeaders.read(message, headers);
            }
            // A service may send such a message for an HTTP request, whose headers then take precedence.
            CurrentRequest.get().headers(names, visitor.andThen((name, value) -> headers.remove(name)));
            visit(headers, names, visitor);
        } else {
            CurrentRequest.get().headers(names, visitor);
        }
    }

    private static void visit(Map<String, Object> headers, List<String> names, BiConsumer<String, String> visitor) {
        for (String name : names == null ? headers.keySet() : names) {
            Object value = headers.get(name);
            if (value != null) {
                visitor.accept(name, value instanceof byte[] bytes ? text(bytes) : value.toString());
            }
        }
    }

    /** Returns the first value of each header, by its name in any case. */
    public Map<String, String> all(Object[] arguments) {
        Map<String, String> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        visit(arguments, null, headers::putIfAbsent);
        return headers;
    }

    /** A binary id, such as the 16 bytes of a UUID, becomes hex: decoding it would merge different ids. */
    private static String text(byte[] bytes) {
        String text = new String(bytes, StandardCharsets.UTF_8);
        return text.chars().anyMatch(c -> c == 0xFFFD || c < ' ') ? HexFormat.of().formatHex(bytes) : text;
    }

    private static Source source(Parameters parameters, int index) {
        String single = parameters.boundHeader(index, Parameters.MESSAGE_HEADER);
        Map<String, Class<?>> types = Supertypes.of(parameters.type(index));
        if (single != null) {
            return (arguments, headers) -> headers.put(single, arguments[index]);
        }
        if (types.containsKey("org.springframework.messaging.MessageHeaders") || types.containsKey("java.util.Map")
                && parameters.annotation(index, Parameters.MESSAGE_HEADERS).isPresent()) {
            return (arguments, headers) ->
                    ((Map<?, ?>) arguments[index]).forEach((name, value) -> headers.put(name.toString(), value));
        }
        if (types.containsKey("org.springframework.messaging.Message")) {
            return (arguments, headers) -> headers.putAll(((Message<?>) arguments[index]).getHeaders());
        }
        if (types.containsKey("org.apache.kafka.clients.consumer.ConsumerRecord")) {
            return (arguments, headers) -> Kafka.read(arguments[index], headers);
        }
        if (types.containsKey("org.springframework.amqp.core.Message")) {
            return (arguments, headers) -> Amqp.read(arguments[index], headers);
        }
        return null;
    }

    private static final class Kafka {
        static void read(Object argument, Map<String, Object> headers) {
            ConsumerRecord<?, ?> message = (ConsumerRecord<?, ?>) argument;
            message.headers().forEach(header -> headers.put(header.key(), header.value()));
            headers.put("kafka_receivedMessageKey", message.key());
        }
    }

    private static final class Amqp {
        static void read(Object argument, Map<String, Object> headers) {
            MessageProperties properties = ((org.springframework.amqp.core.Message) argument).getMessageProperties();
            headers.putAll(properties.getHeaders());
            headers.put("amqp_messageId", properties.getMessageId());
            headers.put("amqp_correlationId", properties.getCorrelationId());
        }
    }
}
