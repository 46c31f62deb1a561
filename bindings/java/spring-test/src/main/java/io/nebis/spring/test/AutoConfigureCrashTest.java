// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.test;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.context.annotation.Import;

/** Gives a Spring Boot test the bean {@link CrashTest}. Tests without this annotation are not affected. */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
@Import(CrashTestRegistrar.class)
public @interface AutoConfigureCrashTest {
    /**
     * The types of the beans that call other systems, such as a bank's client, a Feign client or KafkaTemplate. The
     * test also fails and dies before and after each of their calls. Clients from Boot's HTTP builders need no entry.
     *
     * <p>Their calls fail with a ConnectException or a SocketTimeoutException, which is wrapped in an
     * UncheckedIOException unless the method declares it. Such a bean gets a proxy, so read a fake's counts through its
     * methods. In a mock's answer, use {@link CrashTest#call}. A call that the test does not see cannot fail, but its
     * counter is still checked.
     */
    Class<?>[] calls() default {};
}
