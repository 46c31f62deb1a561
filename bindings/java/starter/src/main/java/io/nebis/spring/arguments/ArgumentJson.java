// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.arguments;

import com.fasterxml.jackson.annotation.JsonAutoDetect.Visibility;
import com.fasterxml.jackson.annotation.JsonBackReference;
import com.fasterxml.jackson.annotation.JsonIdentityInfo;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.util.ByteArrayBuilder;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyName;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.cfg.MapperConfig;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.AnnotatedClass;
import com.fasterxml.jackson.databind.introspect.AnnotatedField;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.AnnotatedMethod;
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import com.fasterxml.jackson.databind.introspect.JacksonAnnotationIntrospector;
import com.fasterxml.jackson.databind.introspect.VirtualAnnotatedMember;
import com.fasterxml.jackson.databind.introspect.VisibilityChecker;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.ser.BeanPropertyWriter;
import com.fasterxml.jackson.databind.ser.VirtualBeanPropertyWriter;
import com.fasterxml.jackson.databind.ser.impl.SimpleFilterProvider;
import com.fasterxml.jackson.databind.type.TypeFactory;
import com.fasterxml.jackson.databind.util.SimpleBeanPropertyDefinition;
import com.fasterxml.jackson.datatype.jdk8.Jdk8Module;
import com.fasterxml.jackson.datatype.jsr310.JavaTimeModule;
import io.nebis.spring.support.Supertypes;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.lang.annotation.Annotation;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.util.EventObject;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.PayloadApplicationEvent;
import org.springframework.core.ResolvableType;

/**
 * Writes arguments as JSON for the request hash. It reads fields and does not use the application's mapper: a
 * write-only or masked property still distinguishes two requests, and a change of presentation does not.
 */
public final class ArgumentJson {
    private final ObjectMapper mapper = JsonMapper.builder()
            .annotationIntrospector(new FieldIntrospector())
            .addModules(new Jdk8Module(), new JavaTimeModule())
            .defaultPropertyInclusion(JsonInclude.Value.construct(JsonInclude.Include.NON_NULL,
                    JsonInclude.Include.ALWAYS))
            .disable(SerializationFeature.FAIL_ON_EMPTY_BEANS, SerializationFeature.WRITE_DATES_AS_TIMESTAMPS,
                    SerializationFeature.FLUSH_AFTER_WRITE_VALUE, SerializationFeature.FAIL_ON_SELF_REFERENCES)
            .filterProvider(new SimpleFilterProvider().addFilter(BackReferences.ID, new BackReferences()))
            .build();

    private enum MessageForm { BYTES, FIELDS, DIGESTS }

    private final MessageForm messageForm;
    /** Both are null until a protobuf message has been written as bytes. */
    private volatile ArgumentJson byMessageFields;
    private volatile ArgumentJson byMessageDigests;

    /** Creates a writer that takes the bytes of a protobuf message, as release 0.7.0 did. */
    public ArgumentJson() {
        this(MessageForm.BYTES);
    }

    private ArgumentJson(MessageForm messageForm) {
        this.messageForm = messageForm;
    }

    /** Returns the writer for use within {@link MessageDigests}. It is null until this one has met a message. */
    public ArgumentJson byMessageDigests() {
        return byMessageDigests;
    }

    /** Returns the writer that takes the fields of a protobuf message by their names, as release 0.8.0 did. */
    public ArgumentJson byMessageFields() {
        return byMessageFields;
    }

    /** Returns a JSON object of the arguments by name. One that is not hashed is written as null. */
    public byte[] write(String[] names, boolean[] hashed, Object[] arguments) throws IOException {
        try (ByteArrayBuilder bytes = new ByteArrayBuilder(256)) {
            try (JsonGenerator out = mapper.createGenerator(bytes)) {
                SerializerProvider provider = mapper.getSerializerProviderInstance();
                out.writeStartObject();
                for (int i = 0; i < names.length; i++) {
                    provider.defaultSerializeField(names[i], hashed[i] ? arguments[i] : null, out);
                }
                out.writeEndObject();
            }
            return bytes.toByteArray();
        }
    }

    /** Returns the arguments without the members that the function removes from them. */
    public byte[] rewrite(byte[] arguments, Consumer<JsonNode> change) throws IOException {
        JsonNode tree = mapper.reader().with(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS).readTree(arguments);
        change.accept(tree);
        return mapper.writeValueAsBytes(tree);
    }

    /** Returns a copy of a value as JSON. Throws IllegalArgumentException if it cannot be written. */
    public JsonNode tree(Object value) {
        return mapper.valueToTree(value);
    }

    /** Returns the SHA-256 hash of a value. */
    public String digest(JsonNode tree) throws IOException {
        return ArgumentSubstitutes.digest(new ByteArrayInputStream(mapper.writeValueAsBytes(tree)));
    }

    private final class FieldIntrospector extends JacksonAnnotationIntrospector {
        private static final long serialVersionUID = 1L;

        /** The annotations that break cycles. */
        private static final Set<Class<?>> HONOURED = Set.of(JsonIgnore.class, JsonIgnoreProperties.class,
                JsonBackReference.class, JsonIdentityInfo.class);

        @Override
        protected <A extends Annotation> A _findAnnotation(Annotated annotated, Class<A> type) {
            return HONOURED.contains(type) ? annotated.getAnnotation(type) : null;
        }

        @Override
        protected boolean _hasOneOf(Annotated annotated, Class<? extends Annotation>[] types) {
            return false;
        }

        @Override
        public Object findFilterId(Annotated annotated) {
            return annotated instanceof AnnotatedClass && !Supertypes.isJdk(annotated.getRawType())
                    && !Map.class.isAssignableFrom(annotated.getRawType()) ? BackReferences.ID : null;
        }

        @Override
        public boolean hasIgnoreMarker(AnnotatedMember member) {
            return member instanceof AnnotatedField && (member.getDeclaringClass() == ApplicationEvent.class
                    || member.getDeclaringClass() == PayloadApplicationEvent.class
                            && member.getRawType() == ResolvableType.class)
                    || super.hasIgnoreMarker(member);
        }

        @Override
        public Object findSerializer(Annotated annotated) {
            if (annotated instanceof AnnotatedMethod getter && getter.getDeclaringClass() == EventObject.class) {
                return ArgumentSubstitutes.serializer(EventSources::payloadOf);
            }
            if (annotated instanceof AnnotatedClass
                    && Supertypes.of(annotated.getRawType()).containsKey("com.google.protobuf.MessageLite")) {
                boolean isLite = !Supertypes.of(annotated.getRawType()).containsKey("com.google.protobuf.Message");
                if (messageForm == MessageForm.DIGESTS) {
                    return MessageDigests.serializer(isLite);
                }
                if (messageForm == MessageForm.FIELDS && !isLite) {
                    return ProtobufFields.serializer();
                }
                if (messageForm == MessageForm.BYTES && byMessageDigests == null) {
                    byMessageFields = new ArgumentJson(MessageForm.FIELDS);
                    byMessageDigests = new ArgumentJson(MessageForm.DIGESTS);
                }
            }
            return annotated instanceof AnnotatedClass
                    ? ArgumentSubstitutes.find(annotated.getRawType(), mapper) : null;
        }

        @Override
        public VisibilityChecker<?> findAutoDetectVisibility(AnnotatedClass annotated, VisibilityChecker<?> checker) {
            Class<?> type = annotated.getRawType();
            if (Supertypes.isJdk(type) || Proxy.isProxyClass(type)) {
                return checker;
            }
            for (Class<?> base = type.getSuperclass(); base != null; base = base.getSuperclass()) {
                if (Supertypes.isJdk(base) && base != Object.class && base != Record.class
                        && !ApplicationEvent.class.isAssignableFrom(type)) {
                    return checker;
                }
            }
            return checker.withFieldVisibility(Visibility.ANY).withGetterVisibility(Visibility.NONE)
                    .withIsGetterVisibility(Visibility.NONE);
        }

        /** Deposit(5) and Withdrawal(5) have the same fields, so members of a hierarchy are written with a name. */
        @Override
        public void findAndAddVirtualProperties(MapperConfig<?> config, AnnotatedClass annotated,
                                                List<BeanPropertyWriter> properties) {
            Class<?> type = annotated.getRawType();
            if (!Proxy.isProxyClass(type) && !type.isSynthetic() && Supertypes.of(type).values().stream()
                    .anyMatch(one -> !Supertypes.isJdk(one) && Modifier.isAbstract(one.getModifiers()))) {
                properties.add(new Computed(config, annotated, "@type", bean -> bean.getClass().getSimpleName()));
            }
            if (ApplicationEvent.class.isAssignableFrom(type)) {
                properties.add(new Computed(config, annotated, "@source",
                        event -> EventSources.payloadOf(((ApplicationEvent) event).getSource())));
            }
        }
    }

    private static final class Computed extends VirtualBeanPropertyWriter {
        private static final long serialVersionUID = 1L;
        private final transient UnaryOperator<Object> compute;

        Computed(MapperConfig<?> config, AnnotatedClass owner, String name, UnaryOperator<Object> compute) {
            super(SimpleBeanPropertyDefinition.construct(config,
                    new VirtualAnnotatedMember(owner, owner.getRawType(), name, TypeFactory.unknownType()),
                    PropertyName.construct(name)), owner.getAnnotations(), TypeFactory.unknownType());
            this.compute = compute;
        }

        @Override
        protected Object value(Object bean, JsonGenerator out, SerializerProvider provider) {
            return compute.apply(bean);
        }

        @Override
        public VirtualBeanPropertyWriter withConfig(MapperConfig<?> config, AnnotatedClass owner,
                                                    BeanPropertyDefinition definition, JavaType type) {
            return this;
        }
    }
}
