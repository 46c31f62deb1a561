// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.json;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.deser.Deserializers;
import com.fasterxml.jackson.databind.deser.ValueInstantiator;
import com.fasterxml.jackson.databind.deser.ValueInstantiators;
import com.fasterxml.jackson.databind.deser.std.StdDelegatingDeserializer;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.NopAnnotationIntrospector;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.module.SimpleSerializers;
import com.fasterxml.jackson.databind.ser.std.StdDelegatingSerializer;
import com.fasterxml.jackson.databind.type.TypeFactory;
import com.fasterxml.jackson.databind.util.StdConverter;
import com.fasterxml.jackson.datatype.jdk8.Jdk8Module;
import com.fasterxml.jackson.datatype.jsr310.JavaTimeModule;
import io.nebis.spring.support.Supertypes;
import java.io.IOException;
import java.lang.reflect.Type;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.GenericTypeResolver;
import org.springframework.data.domain.Slice;
import org.springframework.objenesis.ObjenesisStd;
import org.springframework.objenesis.instantiator.ObjectInstantiator;
import org.springframework.util.ClassUtils;

/** {@link ValueJson} on Jackson 2. */
final class Jackson2Json implements ValueJson {
    private static final boolean HAS_PAGES =
            ClassUtils.isPresent("org.springframework.data.domain.Slice", ValueJson.class.getClassLoader());

    private final ObjectMapper mapper;
    private final FieldJson fields = new FieldJson();

    private Jackson2Json(ObjectMapper application) {
        SimpleModule module = new SimpleModule("nebis-values") {
            private static final long serialVersionUID = 1L;

            @Override
            public void setupModule(SetupContext context) {
                super.setupModule(context);
                context.insertAnnotationIntrospector(new ReadOnlyProperties());
                context.addValueInstantiators(new WithoutConstructor());
                if (HAS_PAGES) {
                    Pages.addTo(context);
                }
            }
        };
        mapper = application.copy().registerModule(module)
                .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
                .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES,
                        DeserializationFeature.FAIL_ON_IGNORED_PROPERTIES, DeserializationFeature.UNWRAP_ROOT_VALUE,
                        DeserializationFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE)
                .disable(SerializationFeature.INDENT_OUTPUT, SerializationFeature.WRAP_ROOT_VALUE);
    }

    static ValueJson find(BeanFactory beans) {
        return new Jackson2Json(beans.getBeanProvider(ObjectMapper.class).getIfUnique(() -> new ObjectMapper()
                .registerModules(new Jdk8Module(), new JavaTimeModule())
                .disable(SerializationFeature.WRITE_DATES_AS_TIMESTAMPS)));
    }

    @Override
    public FieldJson fields() {
        return fields;
    }

    @Override
    public Codec codec(Type type, Class<?> context) {
        JavaType declared = mapper.constructType(GenericTypeResolver.resolveType(type, context));
        // Unlike writerFor, forType writes the elements of a List<Base> by their own classes.
        ObjectWriter writer = mapper.writer().forType(declared);
        ObjectReader reader = mapper.readerFor(declared);
        return new Codec() {
            @Override
            public byte[] write(Object value) throws IOException {
                if (value == null || value.getClass() == declared.getRawClass() || declared.isContainerType()
                        || declared.isPrimitive()) {
                    return writer.writeValueAsBytes(value);
                }
                return mapper.writer().forType(specialize(declared, value.getClass())).writeValueAsBytes(value);
            }

            @Override
            public Object read(byte[] json, Class<?> subtype) throws IOException {
                return (subtype == null ? reader : mapper.readerFor(specialize(declared, subtype))).readValue(json);
            }
        };
    }

    private JavaType specialize(JavaType declared, Class<?> subtype) {
        return mapper.getTypeFactory().constructSpecializedType(declared, subtype);
    }

    /** Reads the properties that clients may only read, such as a generated id. */
    private static final class ReadOnlyProperties extends NopAnnotationIntrospector {
        private static final long serialVersionUID = 1L;

        @Override
        public JsonProperty.Access findPropertyAccess(Annotated annotated) {
            JsonProperty property = annotated.getAnnotation(JsonProperty.class);
            return property != null && property.access() == JsonProperty.Access.READ_ONLY
                    ? JsonProperty.Access.READ_WRITE : null;
        }
    }

    /** Creates the objects for which Jackson finds no constructor, such as a wrapper with static factories. */
    private static final class WithoutConstructor extends ValueInstantiators.Base {
        @Override
        public ValueInstantiator findValueInstantiator(DeserializationConfig config, BeanDescription bean,
                                                       ValueInstantiator found) {
            Class<?> type = bean.getBeanClass();
            if (found.canCreateUsingDefault() || found.canCreateFromObjectWith() || found.canCreateUsingDelegate()
                    || found.canCreateUsingArrayDelegate() || bean.findJsonValueAccessor() != null
                    || Supertypes.isJdk(type) || type.isRecord() || !bean.getType().isConcrete()
                    || bean.getType().isContainerType()) {
                return found;
            }
            ObjectInstantiator<?> instantiator = new ObjenesisStd(false).getInstantiatorOf(type);
            return new ValueInstantiator.Base(type) {
                private static final long serialVersionUID = 1L;

                @Override
                public boolean canCreateUsingDefault() {
                    return true;
                }

                @Override
                public Object createUsingDefault(DeserializationContext context) {
                    return instantiator.newInstance();
                }
            };
        }
    }

    /** Stores Spring Data's pages as {@link StoredPage}. */
    private static final class Pages extends Deserializers.Base {
        static void addTo(SimpleModule.SetupContext context) {
            SimpleSerializers serializers = new SimpleSerializers();
            serializers.addSerializer(Slice.class, new StdDelegatingSerializer(new StdConverter<Slice<?>, Object>() {
                @Override
                public Object convert(Slice<?> slice) {
                    return StoredPage.of(slice);
                }
            }));
            context.addSerializers(serializers);
            context.addDeserializers(new Pages());
        }

        @Override
        public JsonDeserializer<?> findBeanDeserializer(JavaType type, DeserializationConfig config,
                                                        BeanDescription bean) {
            if (!StoredPage.replaces(type.getRawClass())) {
                return null;
            }
            return new StdDelegatingDeserializer<>(new StdConverter<StoredPage<?>, Slice<?>>() {
                @Override
                public Slice<?> convert(StoredPage<?> stored) {
                    return stored.restore();
                }

                @Override
                public JavaType getInputType(TypeFactory types) {
                    return types.constructParametricType(StoredPage.class, type.containedTypeOrUnknown(0));
                }
            });
        }
    }
}
