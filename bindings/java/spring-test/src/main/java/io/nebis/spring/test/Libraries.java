// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.test;

import java.lang.reflect.Method;
import java.util.List;
import java.util.stream.Stream;
import org.springframework.security.concurrent.DelegatingSecurityContextRunnable;
import org.springframework.security.core.context.SecurityContext;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Reads the thread's state in the libraries that an application may lack. */
final class Libraries {
    private static final boolean HAS_SECURITY = has("org.springframework.security.core.context.SecurityContext");
    private static final boolean HAS_TRANSACTIONS = has("org.springframework.transaction.TransactionManager");
    private static final List<Method> SEATA_IDS = Stream.of("org.apache.seata", "io.seata")
            .map(root -> root + ".core.context.RootContext").filter(Libraries::has)
            .map(name -> ClassUtils.getStaticMethod(ClassUtils.resolveClassName(name, null), "getXID")).toList();

    /** The JVM loads it only if the application has Spring Security. */
    private static final class Security {
        static Runnable withLogin(Runnable task) {
            SecurityContext copy = SecurityContextHolder.createEmptyContext();
            copy.setAuthentication(SecurityContextHolder.getContext().getAuthentication());
            return new DelegatingSecurityContextRunnable(task, copy);
        }
    }

    private Libraries() { }

    /** Returns a task that has this thread's login, such as that of {@code @WithMockUser}. */
    static Runnable withLogin(Runnable task) {
        return HAS_SECURITY ? Security.withLogin(task) : task;
    }

    static boolean isInTransaction() {
        return HAS_TRANSACTIONS && TransactionSynchronizationManager.isActualTransactionActive();
    }

    static boolean isInGlobalTransaction() {
        return SEATA_IDS.stream().anyMatch(getter -> ReflectionUtils.invokeMethod(getter, null) != null);
    }

    private static boolean has(String type) {
        return ClassUtils.isPresent(type, null);
    }
}
