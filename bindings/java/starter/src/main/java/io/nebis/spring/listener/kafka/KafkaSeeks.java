// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener.kafka;

import io.nebis.spring.listener.delivery.Delivery;
import java.util.Arrays;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.support.NameMatchMethodPointcutAdvisor;
import org.springframework.kafka.listener.ConsumerSeekAware;
import org.springframework.kafka.listener.ConsumerSeekAware.ConsumerSeekCallback;

/** Tells the current delivery of the seeks that a listener makes through the callback that its container gives it. */
final class KafkaSeeks {
    private static final MethodInterceptor REPORT = KafkaSeeks::report;
    private static final NameMatchMethodPointcutAdvisor WRAP =
            new NameMatchMethodPointcutAdvisor((MethodInterceptor) KafkaSeeks::wrapCallbacks);

    static {
        WRAP.setMappedNames("registerSeekCallback", "onPartitionsAssigned");
    }

    private KafkaSeeks() { }

    /** Call it before the bean's container starts. */
    static void watch(Object bean) {
        if (bean instanceof ConsumerSeekAware && bean instanceof Advised proxy && proxy.indexOf(WRAP) < 0) {
            proxy.addAdvisor(WRAP);
        }
    }

    private static Object wrapCallbacks(MethodInvocation call) throws Throwable {
        Object[] arguments = call.getArguments();
        Arrays.setAll(arguments, i -> arguments[i] instanceof ConsumerSeekCallback own ? wrap(own) : arguments[i]);
        return call.proceed();
    }

    private static Object wrap(ConsumerSeekCallback own) {
        ProxyFactory proxy = new ProxyFactory(ConsumerSeekCallback.class, REPORT);
        proxy.setTarget(own);
        return proxy.getProxy(ConsumerSeekCallback.class.getClassLoader());
    }

    /** A step back from the current position, which follows the record, reaches that record or an earlier one. */
    private static Object report(MethodInvocation call) throws Throwable {
        Delivery delivery = Delivery.CURRENT.get();
        Object[] arguments = call.getArguments();
        String name = call.getMethod().getName();
        if (delivery != null && arguments.length > 2 && arguments[2] instanceof Long offset
                && ("seek".equals(name) || "seekRelative".equals(name) && offset < 0 && (Boolean) arguments[3])) {
            delivery.sought(arguments[0] + "-" + arguments[1], offset);
        }
        return call.proceed();
    }
}
