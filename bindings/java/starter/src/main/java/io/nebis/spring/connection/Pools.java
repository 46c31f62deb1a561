// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.connection;

import io.nebis.spring.support.Getters;
import java.lang.reflect.Method;
import java.sql.SQLException;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.scope.ScopedObject;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.util.ClassUtils;

/** Finds the connection pool behind proxies and routing data sources. Each search returns null if it finds none. */
public final class Pools {
    private static final int MOST_WRAPPERS = 16;

    private Pools() { }

    static String url(Object pool) {
        return Getters.text(pool, "getJdbcUrl", "getUrl", "getURL");
    }

    /** Returns the user with which the pool behind a data source opens new connections. */
    public static String user(Object source) {
        return Getters.text(byDefault(source), "getUsername", "getUser");
    }

    /** Returns a data source and those behind it. */
    public static Stream<Object> layers(Object source) {
        return chain(source, Pools::inner);
    }

    /** Looks only through proxies that show their one target. */
    static Object behindProxies(Object source) {
        return firstPool(chain(source, Pools::proxied));
    }

    /** Also follows the primary or default target of a routing data source, whatever this thread has selected. */
    static Object byDefault(Object source) {
        return firstPool(chain(source, Pools::inner));
    }

    /** Finds the target that a routing data source knows by this name. */
    static Object named(Object source, String name) {
        return chain(source, Pools::inner).flatMap(router -> targets(router).entrySet().stream())
                .filter(target -> name.equals(String.valueOf(target.getKey()))).findFirst()
                .map(target -> byDefault(target.getValue())).orElse(null);
    }

    /** Returns the last of the {@link #layers}, or an earlier one that supplies the login. */
    static DataSource innermost(DataSource source) {
        return layers(source).filter(DataSource.class::isInstance).map(DataSource.class::cast)
                .reduce((outer, inner) -> hasType(outer, "UserCredentialsDataSourceAdapter") ? outer : inner)
                .orElse(null);
    }

    /** Finds the pool with this URL, also among the targets of a routing data source. */
    static DataSource reaching(DataSource source, String url) {
        DataSource last = innermost(source);
        String shown = url(byDefault(source));
        if (last == null || url.equals(shown)
                || shown == null && layers(source).noneMatch(Pools::choosesTarget)) {
            return last;
        }
        return layers(source).flatMap(router -> targets(router).values().stream())
                .filter(target -> url.equals(url(byDefault(target)))).map(DataSource.class::cast).findFirst()
                .orElse(null);
    }

    /** Returns whether the data source may send two statements to different databases. */
    public static boolean choosesTarget(Object source) {
        return hasType(source, ".*Routing.*") || shards(source);
    }

    /** Returns whether one of its connections may stand for several databases, as with ShardingSphere. */
    public static boolean shards(Object source) {
        return hasType(source, ".*Sharding.*") || String.valueOf(url(source)).contains(":shardingsphere:");
    }

    /** Returns whether a Hikari pool asks code for each password, which is then usually a token that expires. */
    static boolean computesPassword(DataSource pool) {
        return hasType(pool, "HikariDataSource")
                && (Getters.read(pool, "getCredentialsProvider", "getCredentialsProviderClassName") != null
                || Stream.of("getPassword", "getCredentials")
                        .map(name -> ClassUtils.getMethodIfAvailable(ClassUtils.getUserClass(pool), name))
                        .filter(Objects::nonNull).map(Method::getDeclaringClass)
                        .anyMatch(type -> !type.getSimpleName().equals("HikariConfig")));
    }

    /** Returns whether the simple name of the object's class, or of a superclass, matches. */
    static boolean hasType(Object object, String pattern) {
        return Stream.<Class<?>>iterate(object.getClass(), Objects::nonNull, Class::getSuperclass)
                .anyMatch(type -> type.getSimpleName().matches(pattern));
    }

    private static Stream<Object> chain(Object source, UnaryOperator<Object> next) {
        return Stream.iterate(source, Objects::nonNull, next).limit(MOST_WRAPPERS);
    }

    private static Object firstPool(Stream<Object> chain) {
        return chain.filter(pool -> url(pool) != null).findFirst().orElse(null);
    }

    private static Object proxied(Object source) {
        Object target = source instanceof ScopedObject scoped ? scoped.getTargetObject()
                : AopProxyUtils.getSingletonTarget(source);
        return target != null ? target : Getters.read(source, "getTargetDataSource", "getRealDataSource");
    }

    private static Object inner(Object source) {
        Object target = proxied(source);
        if (target == null) {
            target = Getters.read(source, "getResolvedDefaultDataSource");
        }
        if (target != null) {
            return target;
        }
        // dynamic-datasource has no public getter for the name of its primary.
        DirectFieldAccessor fields = new DirectFieldAccessor(source);
        if (fields.isReadableProperty("primary") && fields.getPropertyValue("primary") instanceof String primary) {
            return targets(source).get(primary);
        }
        try {
            target = source instanceof DataSource wrapper ? wrapper.unwrap(DataSource.class) : null;
            return target == source ? null : target;
        } catch (SQLException | UnsupportedOperationException notAWrapper) {
            return null;
        }
    }

    private static Map<?, ?> targets(Object router) {
        try {
            return Getters.read(router, "getResolvedDataSources", "getDataSources") instanceof Map<?, ?> targets
                    ? targets : Map.of();
        } catch (IllegalStateException notInitialized) {
            return Map.of();
        }
    }
}
