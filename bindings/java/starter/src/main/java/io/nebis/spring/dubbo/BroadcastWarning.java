// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.dubbo;

import io.nebis.spring.Idempotent;
import java.lang.reflect.Method;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.apache.dubbo.common.constants.CommonConstants;
import org.apache.dubbo.common.extension.Activate;
import org.apache.dubbo.rpc.Exporter;
import org.apache.dubbo.rpc.ExporterListener;
import org.apache.dubbo.rpc.Invoker;
import org.springframework.core.annotation.AnnotatedElementUtils;

/** Warns of a protected method in a service that is exported for broadcasts. */
@Activate
public final class BroadcastWarning implements ExporterListener {
    private static final Log LOG = LogFactory.getLog(BroadcastWarning.class);

    /** A service is exported once for each protocol. */
    private final Set<Method> reported = ConcurrentHashMap.newKeySet();

    @Override
    public void exported(Exporter<?> exporter) {
        Invoker<?> invoker = exporter.getInvoker();
        Class<?> exported = DubboCall.exportedClass(invoker);
        if (exported == null || !"broadcast".equals(invoker.getUrl().getParameter(CommonConstants.CLUSTER_KEY))) {
            return;
        }
        for (Method method : exported.getMethods()) {
            if (AnnotatedElementUtils.hasAnnotation(method, Idempotent.class) && reported.add(method)) {
                LOG.warn(exported.getName() + "." + method.getName() + " is exported with cluster = \"broadcast\". A "
                        + "broadcast is meant to run on each instance, but the instances share their records, so only "
                        + "one runs it. Remove @Idempotent, or put the instance's name into the key.");
            }
        }
    }

    @Override
    public void unexported(Exporter<?> exporter) {
        // There is nothing to release.
    }
}
