// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.declare;

import io.nebis.spring.key.Parameters;
import io.nebis.spring.listener.delivery.ListenerMethod;
import io.nebis.spring.support.Supertypes;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.util.ClassUtils;

/** Finds the methods of other frameworks that would start well, and then drop or double an effect. */
public final class EntryPointChecks {
    /** The value of {@code keyGenerator} that names a RocketMQ message's KEYS, or its position if it has none. */
    public static final String ROCKETMQ_KEYS = "rocketmq-keys";

    private static final String ROCKETMQ = "org.apache.rocketmq.spring.annotation.RocketMQMessageListener";
    /** They may have {@code @MessageMapping}, as the listeners whose ids Nebis sees do. */
    private static final List<String> WITHOUT_IDS = List.of("org.springframework.jms.annotation.JmsListener",
            "org.springframework.pulsar.annotation.PulsarListener", "io.awspring.cloud.sqs.annotation.SqsListener");
    private static final String NAME_KEY =
            "; set keyExpression or keyFromHeader to an id that the producer gives to each event";
    private static final String STREAM = "org.springframework.cloud.stream.function.StreamBridge";
    private static final Set<String> FUNCTIONS = Set.of("java.util.function.Consumer", "java.util.function.Function");
    private static final Set<String> TCC_CONTEXTS =
            Set.of("org.apache.seata.rm.tcc.api.BusinessActionContext", "io.seata.rm.tcc.api.BusinessActionContext");
    private static final Pattern ID_HEADER =
            Pattern.compile("(?i)headers(\\(\\))?(\\??\\.(id\\b|getId\\()|(\\[|\\.get\\()['\"]?id['\"]?[\\])])");

    private EntryPointChecks() { }

    /** Throws for such a method. {@code hasNamedKey} is false if Nebis would choose the key. */
    public static void check(IdempotentMethod method, boolean hasNamedKey) {
        MergedAnnotation<?> rocketMq = method.kind() != MethodKind.LISTENER ? MergedAnnotation.missing()
                : MergedAnnotations.from(method.targetClass(), MergedAnnotations.SearchStrategy.TYPE_HIERARCHY)
                        .get(ROCKETMQ);
        boolean namesRocketMqKeys = ROCKETMQ_KEYS.equals(method.annotation().keyGenerator());
        if (namesRocketMqKeys && !rocketMq.isPresent()) {
            throw new IllegalArgumentException("the key \"" + ROCKETMQ_KEYS + "\" is only for the onMessage method of "
                    + "a @RocketMQMessageListener; choose another key");
        }
        String problem = rocketMq.isPresent() ? problemOfRocketMq(rocketMq, hasNamedKey || namesRocketMqKeys)
                : isStreamConsumer(method) ? problemOfStream(method, hasNamedKey)
                : lacksMessageIds(method) && !hasNamedKey ? "Nebis cannot see the ids of this listener's messages, so "
                        + "it must name its key, or a second message with equal content is dropped" + NAME_KEY
                : problemOfRpc(method);
        if (problem != null) {
            throw new IllegalArgumentException(problem);
        }
    }

    private static String problemOfRocketMq(MergedAnnotation<?> listener, boolean hasNamedKey) {
        if ("BROADCASTING".equals(listener.getValue("messageModel").map(Object::toString).orElse(""))) {
            return "a broadcast is meant to run on each instance, but the instances share their records, so only one "
                    + "would run it; remove @Idempotent, or use the message model CLUSTERING";
        }
        return hasNamedKey ? null : "a RocketMQ listener must name its key, because KEYS often names an order and "
                + "not one event. If your KEYS is unique for each event, set keyGenerator = \"" + ROCKETMQ_KEYS
                + "\", which keeps the existing records. Otherwise let the queue drain, and set keyExpression or "
                + "keyFromHeader to the event's id";
    }

    /** Only the containers of the annotations for Kafka, RabbitMQ and RocketMQ show Nebis the ids of messages. */
    private static boolean lacksMessageIds(IdempotentMethod method) {
        return method.kind() == MethodKind.LISTENER && !method.isStep()
                && (WITHOUT_IDS.stream().anyMatch(method::hasAnnotation)
                        || MethodKind.forKeys(method.method()) == MethodKind.SERVICE)
                && !ListenerMethod.declaresContentKey(method.operation());
    }

    /** Returns whether Spring Cloud Stream may call the method for a message. */
    public static boolean isStreamConsumer(DeclaredMethod method) {
        return List.of("accept", "apply").contains(method.method().getName()) && !method.isStep()
                && Supertypes.include(method.targetClass(), FUNCTIONS)
                && ClassUtils.isPresent(STREAM, method.targetClass().getClassLoader());
    }

    private static String problemOfStream(IdempotentMethod method, boolean hasNamedKey) {
        if (!hasNamedKey) {
            return "a consumer of Spring Cloud Stream must name its key, or a second message with equal content is "
                    + "dropped" + NAME_KEY;
        }
        boolean usesGeneratedId = method.operation().list("key-from-header").stream().anyMatch("id"::equalsIgnoreCase)
                || ID_HEADER.matcher(method.annotation().keyExpression().replace(" ", "")).find();
        return usesGeneratedId ? "Spring generates the header 'id' for each delivery, so a redelivery would run again"
                + NAME_KEY : null;
    }

    private static String problemOfRpc(IdempotentMethod method) {
        Parameters parameters = method.key().parameters();
        boolean isSecondPhase = parameters.has(TCC_CONTEXTS)
                && Arrays.stream(method.targetClass().getMethods()).anyMatch(EntryPointChecks::isTry);
        if (isTry(method.method()) || isSecondPhase) {
            return "it is part of a TCC action, whose try could then take effect after its cancel; set useTCCFence = "
                    + "true, and move @Idempotent to the method that calls the action, as "
                    + "docs/spring/integrations.md shows";
        }
        if (Supertypes.include(method.targetClass(), Set.of("org.apache.dubbo.rpc.ServerService"))) {
            return "the class that Dubbo generates from a .proto file calls it on 'this', which no proxy intercepts; "
                    + "move the work to a method of another bean, and annotate that with duplicateHandler = \"wait\"";
        }
        return parameters.has(Set.of("org.apache.dubbo.common.stream.StreamObserver"))
                ? "a stream has no single reply to replay; annotate a method of another bean that handles one message"
                : null;
    }

    private static boolean isTry(Method method) {
        MergedAnnotations annotations = MergedAnnotations.from(method, MergedAnnotations.SearchStrategy.TYPE_HIERARCHY);
        return annotations.isPresent("org.apache.seata.rm.tcc.api.TwoPhaseBusinessAction")
                || annotations.isPresent("io.seata.rm.tcc.api.TwoPhaseBusinessAction");
    }
}
