// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.dubbo;

import io.nebis.jni.Header;
import io.nebis.spring.rpc.RpcRequest;
import io.nebis.spring.web.CurrentRequest;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.apache.dubbo.common.constants.CommonConstants;
import org.apache.dubbo.common.extension.Activate;
import org.apache.dubbo.rpc.Invocation;
import org.apache.dubbo.rpc.Invoker;
import org.apache.dubbo.rpc.Result;
import org.apache.dubbo.rpc.cluster.filter.ClusterFilter;

/**
 * Dubbo passes a call's attachments on, so two further calls of one method have the same key. This filter sees each
 * call once, whatever the retries. It changes no key, because a retry that crosses an upgrade would then run again.
 */
@Activate(group = CommonConstants.CONSUMER, order = DubboFilter.ORDER)
public final class PassedKeyWarning implements ClusterFilter {
    private static final Log LOG = LogFactory.getLog(PassedKeyWarning.class);

    private final Set<String> reported = ConcurrentHashMap.newKeySet();

    @Override
    public Result invoke(Invoker<?> invoker, Invocation invocation) {
        if (CurrentRequest.get() instanceof RpcRequest request) {
            String method = invoker.getInterface().getName() + "." + invocation.getMethodName();
            for (Header key : request.keys()) {
                List<Object> use = List.of(PassedKeyWarning.class, method, key,
                        Arrays.toString(invocation.getParameterTypes()));
                boolean isSecondUse = key.value().equals(String.valueOf(invocation.getObjectAttachment(key.name())))
                        && request.notes().put(use, true) != null;
                if (isSecondUse && reported.add(method)) {
                    LOG.warn("One request has called " + method + " twice, and Dubbo has passed its attachment '"
                            + key.name() + "' on to both calls. If that method takes its key from there, a second "
                            + "call for the same caller does not run. Give each call its own key with "
                            + "RpcContext.getClientAttachment().setAttachment().");
                }
            }
        }
        return invoker.invoke(invocation);
    }
}
