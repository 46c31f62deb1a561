// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.dubbo;

import org.apache.dubbo.common.constants.CommonConstants;
import org.apache.dubbo.common.extension.Activate;
import org.apache.dubbo.rpc.Invocation;
import org.apache.dubbo.rpc.Invoker;
import org.apache.dubbo.rpc.Result;
import org.apache.dubbo.rpc.cluster.filter.ClusterFilter;

/** Tells the providers that a consumer broadcasts its call, which Dubbo itself does not. */
@Activate(group = CommonConstants.CONSUMER, order = DubboFilter.ORDER - 1)
public final class BroadcastMark implements ClusterFilter {
    private static final String ATTACHMENT = "nebis-broadcast";

    @Override
    public Result invoke(Invoker<?> invoker, Invocation invocation) {
        if (BroadcastCheck.isForBroadcasts(invoker.getUrl())) {
            invocation.setObjectAttachment(ATTACHMENT, nameOf(invoker, invocation));
        }
        return invoker.invoke(invocation);
    }

    /** The mark names its method, because Dubbo passes attachments on to further calls. */
    static boolean isOn(Invoker<?> provider, Invocation invocation) {
        Object mark = invocation.getObjectAttachment(ATTACHMENT);
        return mark != null && nameOf(provider, invocation).equalsIgnoreCase(mark.toString());
    }

    private static String nameOf(Invoker<?> invoker, Invocation invocation) {
        return invoker.getInterface().getName() + "." + invocation.getMethodName();
    }
}
