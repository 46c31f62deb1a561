// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.dubbo;

import io.nebis.jni.Header;
import io.nebis.spring.rpc.EntryPoint;
import io.nebis.spring.rpc.RpcCall;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import org.apache.dubbo.common.constants.CommonConstants;
import org.apache.dubbo.rpc.Constants;
import org.apache.dubbo.rpc.Invocation;
import org.apache.dubbo.rpc.Invoker;
import org.apache.dubbo.rpc.model.ProviderModel;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.support.AopUtils;

/** A call that a Dubbo provider is handling. */
final class DubboCall implements RpcCall {
    private static final Duration PAUSE = Duration.ofMillis(200);
    private static final Duration MAX_WAIT = Duration.ofMinutes(1);

    private final Invoker<?> invoker;
    private final Invocation invocation;
    private final Attachments attachments;
    private final long start = System.nanoTime();

    DubboCall(Invoker<?> invoker, Invocation invocation) {
        this.invoker = invoker;
        this.invocation = invocation;
        attachments = Attachments.of(invocation, invoker.getUrl().hasParameter(Constants.TOKEN_KEY));
    }

    /** Returns the class of the exported bean, or null if Dubbo does not know it. */
    static Class<?> exportedClass(Invoker<?> invoker) {
        return invoker.getUrl().getServiceModel() instanceof ProviderModel provider
                && provider.getServiceInstance() != null
                ? AopProxyUtils.ultimateTargetClass(provider.getServiceInstance()) : null;
    }

    @Override
    public List<Header> headers() {
        return attachments.headers();
    }

    @Override
    public Set<String> objectHeaders() {
        return attachments.namesOfObjects();
    }

    /** Another bean may have the same interface, and the exported one may overload its method. */
    @Override
    public boolean isMadeTo(Method method, Class<?> targetClass, EntryPoint entryPoint) {
        Method called = targetClass == exportedClass(invoker) ? calledMethod() : null;
        return called != null && AopUtils.getMostSpecificMethod(called, targetClass)
                .equals(AopUtils.getMostSpecificMethod(method, targetClass));
    }

    /** Over Triple, a consumer retries only after its own timeout, so an earlier error would end its call. */
    @Override
    public boolean pause() {
        LockSupport.parkNanos(PAUSE.toNanos());
        return System.nanoTime() - start < timeout().toNanos() && !Thread.currentThread().isInterrupted();
    }

    /** Returns the method of the service's interface, or null. */
    Method calledMethod() {
        return Arrays.stream(invoker.getInterface().getMethods())
                .filter(one -> one.getName().equalsIgnoreCase(invocation.getMethodName())
                        && Arrays.equals(one.getParameterTypes(), invocation.getParameterTypes()))
                .findFirst().orElse(null);
    }

    /** Triple passes the consumer's timeout as an attribute, and the protocol "dubbo" as an attachment. */
    private Duration timeout() {
        Object sent = invocation.get(CommonConstants.TIMEOUT_KEY) != null ? invocation.get(CommonConstants.TIMEOUT_KEY)
                : invocation.getObjectAttachment(CommonConstants.TIMEOUT_KEY);
        String millis = String.valueOf(sent);
        return millis.matches("\\d{1,18}") ? Duration.ofMillis(Math.min(Long.parseLong(millis), MAX_WAIT.toMillis()))
                : Duration.ZERO;
    }
}
