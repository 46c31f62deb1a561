// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.arguments;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.io.JsonStringEncoder;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.node.ContainerNode;
import io.nebis.spring.support.Accessors;
import io.nebis.spring.support.Supertypes;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.reflect.Method;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.EventObject;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import org.springframework.util.ReflectionUtils;

/** What stands in the request hash for an argument whose fields do not describe the request. */
public final class ArgumentSubstitutes {
    /** Types that give access to input which cannot be read without consuming it. */
    public static final Set<String> STREAMS = Set.of("java.io.InputStream", "java.io.Reader",
            "java.util.stream.BaseStream", "java.util.Iterator", "org.reactivestreams.Publisher",
            "org.springframework.core.io.InputStreamResource");
    /** Types that give access to the whole request. */
    public static final Set<String> RAW_REQUESTS = Set.of("jakarta.servlet.ServletRequest",
            "org.springframework.web.context.request.WebRequest", "org.springframework.web.server.ServerWebExchange",
            "org.springframework.http.server.reactive.ServerHttpRequest");
    /** Types that belong to one delivery and not to the request. */
    private static final Set<String> PLUMBING = Set.of("jakarta.servlet.ServletResponse",
            "org.springframework.web.server.WebSession", "org.springframework.http.server.reactive.ServerHttpResponse",
            "jakarta.servlet.http.HttpSession", "java.io.OutputStream", "java.io.Writer",
            "org.springframework.ui.Model", "org.springframework.ui.ModelMap", "org.springframework.validation.Errors",
            "org.springframework.web.bind.support.SessionStatus", "org.springframework.web.util.UriComponentsBuilder",
            "org.springframework.http.HttpHeaders", "org.springframework.messaging.MessageHeaders",
            "org.springframework.messaging.support.MessageHeaderAccessor",
            "org.springframework.amqp.core.MessageProperties", "com.rabbitmq.client.Channel",
            "org.springframework.kafka.support.Acknowledgment", "org.apache.kafka.clients.consumer.Consumer",
            "org.springframework.kafka.listener.adapter.ConsumerRecordMetadata", "jakarta.jms.Session",
            "io.grpc.stub.StreamObserver", "org.apache.dubbo.rpc.AsyncContext");
    /** Types that are hashed by the values of these methods. */
    private static final Map<String, List<String>> PARTS = Map.of(
            "org.springframework.web.multipart.MultipartFile",
            List.of("getName", "getOriginalFilename", "getContentType", "getInputStream"),
            "jakarta.servlet.http.Part", List.of("getName", "getSubmittedFileName", "getContentType", "getInputStream"),
            "org.springframework.core.io.Resource", List.of("getFilename", "getInputStream"),
            "java.security.Principal", List.of("getName"),
            "org.springframework.http.HttpEntity", List.of("getBody"),
            "org.springframework.messaging.Message", List.of("getPayload"),
            "org.springframework.amqp.core.Message", List.of("getBody"),
            "org.apache.kafka.clients.consumer.ConsumerRecord", List.of("key", "value"),
            "com.google.protobuf.MessageLite", List.of("toByteArray"));
    /** Like PLUMBING, but the records of release 0.2.0 have the hash of their fields. */
    private static final Set<String> CONSUMER_CONTEXTS = Set.of(
            "org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyContext",
            "org.apache.rocketmq.client.consumer.listener.ConsumeOrderlyContext",
            "org.apache.pulsar.client.api.Consumer", "org.springframework.pulsar.listener.Acknowledgement",
            "io.awspring.cloud.sqs.listener.acknowledgement.Acknowledgement",
            "io.awspring.cloud.sqs.listener.Visibility");
    /** Like PARTS, but the records of release 0.2.0 have the hash of their fields. */
    private static final Map<String, List<String>> PAYLOADS = Map.of(
            "org.apache.rocketmq.common.message.MessageExt", List.of("getKeys", "getTags", "getBody"),
            // The topic of a message that is yet to be sent is part of the request.
            "org.apache.rocketmq.common.message.Message", List.of("getTopic", "getKeys", "getTags", "getBody"),
            "org.apache.rocketmq.client.apis.message.MessageView", List.of("getKeys", "getTag", "getBody"),
            "org.apache.pulsar.client.api.Message", List.of("getKey", "getData"),
            "software.amazon.awssdk.services.sqs.model.Message", List.of("body"),
            "jakarta.jms.TextMessage", List.of("getText"),
            "jakarta.jms.ObjectMessage", List.of("getObject"));
    private static final Set<String> JMS_BODIES = Set.of("jakarta.jms.BytesMessage", "jakarta.jms.MapMessage");
    private static final ClassValue<Boolean> HASH_CHANGED = new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
            return EventObject.class.isAssignableFrom(type) || Supertypes.include(type, CONSUMER_CONTEXTS)
                    || Supertypes.include(type, PAYLOADS.keySet()) || Supertypes.include(type, JMS_BODIES);
        }
    };
    private static final Set<String> JSON_AS_TEXT = Set.of("tools.jackson.databind.JsonNode",
            "org.apache.avro.generic.GenericRecord");

    interface Substitute {
        Object of(Object value) throws IOException;
    }

    private ArgumentSubstitutes() { }

    /** Returns whether values of this type are left out of the hash. */
    public static boolean isLeftOut(Class<?> type) {
        return Supertypes.include(type, PLUMBING) || Supertypes.include(type, STREAMS)
                || Supertypes.include(type, RAW_REQUESTS) || Supertypes.include(type, CONSUMER_CONTEXTS);
    }

    /** Returns whether a record of release 0.2.0 may have another hash for an argument of this class. */
    public static boolean hashChanged(Class<?> type) {
        return HASH_CHANGED.get(type);
    }

    /** Returns the serializer for a type, or null if its fields are hashed. */
    static JsonSerializer<Object> find(Class<?> type, ObjectMapper mapper) {
        Substitute substitute = substitute(type, mapper);
        return substitute == null ? null : serializer(substitute);
    }

    static JsonSerializer<Object> serializer(Substitute substitute) {
        return new JsonSerializer<>() {
            @Override
            public void serialize(Object value, JsonGenerator out, SerializerProvider provider) throws IOException {
                provider.defaultSerializeValue(substitute.of(value), out);
            }
        };
    }

    /** Returns the SHA-256 hash of a stream in hex, and closes it. */
    public static String digest(InputStream content) throws IOException {
        try (content) {
            MessageDigest sha256 = sha256();
            content.transferTo(new DigestOutputStream(OutputStream.nullOutputStream(), sha256));
            return HexFormat.of().formatHex(sha256.digest());
        }
    }

    static MessageDigest sha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    static Substitute substitute(Class<?> type, ObjectMapper mapper) {
        if (isLeftOut(type)) {
            return value -> null;
        }
        if (type == byte[].class) {
            return value -> digest(new ByteArrayInputStream((byte[]) value));
        }
        if (Set.class.isAssignableFrom(type) && !SortedSet.class.isAssignableFrom(type)) {
            return value -> sorted((Set<?>) value, mapper);
        }
        if (ContainerNode.class.isAssignableFrom(type)) {
            return value -> children((JsonNode) value);
        }
        if (Supertypes.include(type, JMS_BODIES)) {
            Method getBody = ReflectionUtils.findMethod(Supertypes.of(type).get("jakarta.jms.Message"), "getBody",
                    Class.class);
            return value -> ReflectionUtils.invokeMethod(getBody, value, Object.class);
        }
        if (Supertypes.include(type, JSON_AS_TEXT)) {
            return value -> mapper.readTree(value.toString());
        }
        if (Supertypes.of(type).containsKey("org.hibernate.proxy.HibernateProxy")) {
            return value -> Accessors.call(Accessors.call(value, "getHibernateLazyInitializer"), "getIdentifier");
        }
        for (Class<?> base : Supertypes.of(type).values()) {
            List<String> parts = PARTS.getOrDefault(base.getName(), PAYLOADS.get(base.getName()));
            if (parts != null) {
                Method[] getters = parts.stream().map(name -> ReflectionUtils.findMethod(base, name))
                        .toArray(Method[]::new);
                return getters.length == 1 ? value -> part(getters[0], value) : value -> parts(getters, value);
            }
        }
        return null;
    }

    /** Sorts an object's members by name. Jackson has a feature for it only from version 2.16 on. */
    private static Object children(JsonNode container) {
        if (container.isArray()) {
            List<JsonNode> elements = new ArrayList<>(container.size());
            container.forEach(elements::add);
            return elements;
        }
        Map<String, JsonNode> members = new TreeMap<>();
        container.properties().forEach(member -> members.put(member.getKey(), member.getValue()));
        return members;
    }

    /** The order of a hash set differs between JVMs. */
    private static List<Object> sorted(Set<?> set, ObjectMapper mapper) throws IOException {
        List<Map.Entry<String, Object>> elements = new ArrayList<>(set.size());
        for (Object element : set) {
            elements.add(withJsonText(element, mapper));
        }
        elements.sort(Map.Entry.comparingByKey());
        List<Object> sorted = new ArrayList<>(elements.size());
        elements.forEach(element -> sorted.add(element.getValue()));
        return sorted;
    }

    /** The commonest elements need no tree, which would take most of the time. */
    private static Map.Entry<String, Object> withJsonText(Object element, ObjectMapper mapper) throws IOException {
        if (element instanceof String text) {
            return Map.entry('"' + new String(JsonStringEncoder.getInstance().quoteAsString(text)) + '"', text);
        }
        if (element instanceof Integer || element instanceof Long) {
            return Map.entry(element.toString(), element);
        }
        JsonNode tree = mapper.valueToTree(element);
        return Map.entry(mapper.writeValueAsString(tree), tree);
    }

    private static Map<String, Object> parts(Method[] getters, Object value) throws IOException {
        Map<String, Object> parts = new LinkedHashMap<>();
        for (Method getter : getters) {
            parts.put(getter.getName(), part(getter, value));
        }
        return parts;
    }

    private static Object part(Method getter, Object value) throws IOException {
        if (getter.getReturnType() != InputStream.class) {
            return ReflectionUtils.invokeMethod(getter, value);
        }
        String known = FileDigests.known(value);
        return known != null ? known : digest((InputStream) ReflectionUtils.invokeMethod(getter, value));
    }
}
