// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.json;

import io.nebis.spring.support.Accessors;
import io.nebis.spring.support.Supertypes;
import java.util.Set;

/** What Hibernate and MyBatis put in the place of data that they load on demand. */
public enum LazyValues {
    NONE, HIBERNATE_PROXY, HIBERNATE_COLLECTION, MYBATIS_PROXY;

    private static final ClassValue<LazyValues> KINDS = new ClassValue<>() {
        @Override
        protected LazyValues computeValue(Class<?> type) {
            Set<String> names = Supertypes.of(type).keySet();
            if (names.contains("org.hibernate.proxy.HibernateProxy")) {
                return HIBERNATE_PROXY;
            }
            if (names.contains("org.hibernate.collection.spi.PersistentCollection")) {
                return HIBERNATE_COLLECTION;
            }
            return names.contains("org.apache.ibatis.executor.loader.WriteReplaceInterface") ? MYBATIS_PROXY : NONE;
        }
    };

    public static LazyValues of(Class<?> type) {
        return KINDS.get(type);
    }

    /** Returns the value without Hibernate's proxy, or null if Hibernate has not loaded it. */
    public static Object loaded(Object value) {
        LazyValues kind = of(value.getClass());
        if (kind == HIBERNATE_PROXY) {
            Object initializer = Accessors.call(value, "getHibernateLazyInitializer");
            return (Boolean) Accessors.call(initializer, "isUninitialized") ? null
                    : Accessors.call(initializer, "getImplementation");
        }
        return kind != HIBERNATE_COLLECTION || (Boolean) Accessors.call(value, "wasInitialized") ? value : null;
    }
}
