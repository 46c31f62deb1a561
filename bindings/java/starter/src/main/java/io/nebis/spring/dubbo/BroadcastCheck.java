// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.dubbo;

import io.nebis.engine.NativeEngine;
import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentException;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;
import org.apache.dubbo.common.URL;
import org.apache.dubbo.common.constants.CommonConstants;
import org.apache.dubbo.common.extension.Activate;
import org.apache.dubbo.config.spring.extension.SpringExtensionInjector;
import org.apache.dubbo.rpc.Exporter;
import org.apache.dubbo.rpc.ExporterListener;
import org.apache.dubbo.rpc.Invoker;
import org.springframework.aop.support.AopUtils;
import org.springframework.context.ApplicationContext;
import org.springframework.core.annotation.AnnotatedElementUtils;

/** Stops the export of a protected method for broadcasts, and refuses those that only a consumer has configured. */
@Activate
public final class BroadcastCheck implements ExporterListener {
    @Override
    public void exported(Exporter<?> exporter) {
        URL url = exporter.getInvoker().getUrl();
        Class<?> exported = DubboCall.exportedClass(exporter.getInvoker());
        if (exported == null || !isForBroadcasts(url)) {
            return;
        }
        List<String> names = Arrays.stream(exported.getMethods())
                .filter(method -> AnnotatedElementUtils.hasAnnotation(method, Idempotent.class)).map(Method::getName)
                .distinct().sorted().map(name -> exported.getName() + "." + name + "()").toList();
        if (!names.isEmpty() && isEnabled(url)) {
            exporter.unexport(); // Dubbo does not know this exporter yet
            throw refusal(String.join(", ", names));
        }
    }

    @Override
    public void unexported(Exporter<?> exporter) {
        // There is nothing to release.
    }

    static boolean isForBroadcasts(URL url) {
        return "broadcast".equals(url.getParameter(CommonConstants.CLUSTER_KEY));
    }

    /** Returns the refusal of a broadcast to this method of the service's interface, or null. */
    static IdempotentException refusalOf(Invoker<?> invoker, Method called) {
        Class<?> exported = DubboCall.exportedClass(invoker);
        boolean isProtected = exported != null && called != null && AnnotatedElementUtils.hasAnnotation(
                AopUtils.getMostSpecificMethod(called, exported), Idempotent.class) && isEnabled(invoker.getUrl());
        return isProtected ? refusal(exported.getName() + "." + called.getName() + "()") : null;
    }

    private static IdempotentException refusal(String methods) {
        return new IdempotentException("misconfigured", "@Idempotent cannot protect " + methods + ": with cluster = "
                + "\"broadcast\", a call is meant to run on each instance, but the instances share their records, so "
                + "only one would run it; remove @Idempotent, or the broadcast", 0, null, null);
    }

    private static boolean isEnabled(URL url) {
        ApplicationContext context = SpringExtensionInjector.get(url.getOrDefaultApplicationModel()).getContext();
        return context != null && context.getBeanNamesForType(NativeEngine.class, true, false).length > 0;
    }
}
