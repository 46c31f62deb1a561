// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.json;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.nebis.spring.support.Supertypes;
import java.lang.reflect.Type;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.GenericTypeResolver;
import org.springframework.data.domain.Slice;
import org.springframework.objenesis.ObjenesisStd;
import org.springframework.objenesis.instantiator.ObjectInstantiator;
import org.springframework.util.ClassUtils;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.SerializationFeature;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.deser.Deserializers;
import tools.jackson.databind.deser.ValueInstantiator;
import tools.jackson.databind.deser.ValueInstantiators;
import tools.jackson.databind.deser.std.StdConvertingDeserializer;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.introspect.NopAnnotationIntrospector;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.module.SimpleSerializers;
import tools.jackson.databind.ser.std.StdDelegatingSerializer;
import tools.jackson.databind.type.TypeFactory;
import tools.jackson.databind.util.StdConverter;

/** {@link ValueJson} on Jackson 3. */
final class Jackson3Json implements ValueJson {
    private static final boolean HAS_PAGES =
            ClassUtils.isPresent("org.springframework.data.domain.Slice", ValueJson.class.getClassLoader());

    private final ObjectMapper mapper;
    private final FieldJson fields = new FieldJson();

    private Jackson3Json(JsonMapper application) {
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
        mapper = application.rebuild().addModule(module)
                .enable(MapperFeature.ALLOW_FINAL_FIELDS_AS_MUTATORS, MapperFeature.USE_GETTERS_AS_SETTERS)
                .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
                .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES,
                        DeserializationFeature.FAIL_ON_IGNORED_PROPERTIES, DeserializationFeature.UNWRAP_ROOT_VALUE,
                        DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
                .disable(DateTimeFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE)
                .disable(SerializationFeature.INDENT_OUTPUT, SerializationFeature.WRAP_ROOT_VALUE)
                .enable(SerializationFeature.FAIL_ON_EMPTY_BEANS)
                .build();
    }

    /** Returns null if the application has no such mapper. */
    static ValueJson find(BeanFactory beans) {
        JsonMapper application = beans.getBeanProvider(JsonMapper.class).getIfUnique();
        return application == null ? null : new Jackson3Json(application);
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
            public byte[] write(Object value) {
                if (value == null || value.getClass() == declared.getRawClass() || declared.isContainerType()
                        || declared.isPrimitive()) {
                    return writer.writeValueAsBytes(value);
                }
                return mapper.writer().forType(specialize(declared, value.getClass())).writeValueAsBytes(value);
            }

            @Override
            public Object read(byte[] json, Class<?> subtype) {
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
        public JsonProperty.Access findPropertyAccess(MapperConfig<?> config, Annotated annotated) {
            JsonProperty property = annotated.getAnnotation(JsonProperty.class);
            return property != null && property.access() == JsonProperty.Access.READ_ONLY
                    ? JsonProperty.Access.READ_WRITE : null;
        }
    }

    /** Creates the objects for which Jackson finds no constructor, such as a wrapper with static factories. */
    private static final class WithoutConstructor extends ValueInstantiators.Base {
        @Override
        public ValueInstantiator modifyValueInstantiator(DeserializationConfig config, BeanDescription.Supplier bean,
                                                         ValueInstantiator found) {
            Class<?> type = bean.getBeanClass();
            if (found.canCreateUsingDefault() || found.canCreateFromObjectWith() || found.canCreateUsingDelegate()
                    || found.canCreateUsingArrayDelegate() || bean.get().findJsonValueAccessor() != null
                    || Supertypes.isJdk(type) || type.isRecord() || !bean.getType().isConcrete()
                    || bean.getType().isContainerType()) {
                return found;
            }
            ObjectInstantiator<?> instantiator = new ObjenesisStd(false).getInstantiatorOf(type);
            return new ValueInstantiator.Base(type) {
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
        @SuppressWarnings("deprecation")  // Spring Boot 4.0 began with Jackson 3.0, which lacks the successor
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
        public ValueDeserializer<?> findBeanDeserializer(JavaType type, DeserializationConfig config,
                                                         BeanDescription.Supplier bean) {
            if (!StoredPage.replaces(type.getRawClass())) {
                return null;
            }
            return new StdConvertingDeserializer<>(new StdConverter<StoredPage<?>, Slice<?>>() {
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

        @Override
        public boolean hasDeserializerFor(DeserializationConfig config, Class<?> type) {
            return StoredPage.replaces(type);
        }
    }
}
