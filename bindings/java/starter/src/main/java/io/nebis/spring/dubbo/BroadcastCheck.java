// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.dubbo;

import io.nebis.jni.NativeEngine;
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
import org.springframework.context.ApplicationContext;
import org.springframework.core.annotation.AnnotatedElementUtils;

/** Stops the export of a protected method for broadcasts. */
@Activate
public final class BroadcastCheck implements ExporterListener {
    @Override
    public void exported(Exporter<?> exporter) {
        URL url = exporter.getInvoker().getUrl();
        Class<?> exported = DubboCall.exportedClass(exporter.getInvoker());
        if (exported == null || !"broadcast".equals(url.getParameter(CommonConstants.CLUSTER_KEY))) {
            return;
        }
        List<String> names = Arrays.stream(exported.getMethods())
                .filter(method -> AnnotatedElementUtils.hasAnnotation(method, Idempotent.class)).map(Method::getName)
                .distinct().sorted().map(name -> exported.getName() + "." + name + "()").toList();
        if (!names.isEmpty() && isEnabled(url)) {
            exporter.unexport(); // Dubbo does not know this exporter yet
            throw new IdempotentException("misconfigured", "@Idempotent cannot protect " + String.join(", ", names)
                    + ": with cluster = \"broadcast\", a call is meant to run on each instance, but the instances "
                    + "share their records, so only one would run it; remove @Idempotent, or the broadcast", 0, null,
                    null);
        }
    }

    @Override
    public void unexported(Exporter<?> exporter) {
        // There is nothing to release.
    }

    private static boolean isEnabled(URL url) {
        ApplicationContext context = SpringExtensionInjector.get(url.getOrDefaultApplicationModel()).getContext();
        return context != null && context.getBeanNamesForType(NativeEngine.class, true, false).length > 0;
    }
}
