// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.dubbo;

import io.nebis.spring.RepeatSubmitException;
import io.nebis.spring.rpc.RpcRequest;
import io.nebis.spring.support.RetryRounds;
import io.nebis.spring.web.CurrentRequest;
import java.util.List;
import org.apache.dubbo.common.constants.CommonConstants;
import org.apache.dubbo.common.extension.Activate;
import org.apache.dubbo.rpc.Invocation;
import org.apache.dubbo.rpc.Invoker;
import org.apache.dubbo.rpc.Result;
import org.apache.dubbo.rpc.cluster.filter.ClusterFilter;

/**
 * Dubbo passes a call's attachments on, so two further calls of one method have the same key. The second gets a replay,
 * which would report work that was never done, so this filter turns it into a refusal. It sees each call once, whatever
 * the retries. It changes no key, because the application's own retry would then run again.
 */
@Activate(group = CommonConstants.CONSUMER, order = DubboFilter.ORDER)
public final class ReusedKeys implements ClusterFilter {
    /** Only the provider knows whether a key came from an attachment. It then sends this with its value. */
    static final String KEY_DIGEST = "idempotency-key-digest";

    @Override
    public Result invoke(Invoker<?> invoker, Invocation invocation) {
        if (!(CurrentRequest.get() instanceof RpcRequest request)) {
            return invoker.invoke(invocation);
        }
        RetryRounds rounds = RetryRounds.current();
        return invoker.invoke(invocation).whenCompleteWithContext((response, failure) -> {
            String digest = response == null || response.hasException() ? null : response.getAttachment(KEY_DIGEST);
            boolean isSecondUse = digest != null
                    && request.notes().put(List.of(ReusedKeys.class, digest), rounds) instanceof RetryRounds first
                    && !rounds.follow(first);
            if (isSecondUse && response.getAttachment("idempotency-replayed") != null) {
                response.setException(new RepeatSubmitException("duplicate", "One request has called "
                        + invoker.getInterface().getName() + "." + invocation.getMethodName() + " twice with the same "
                        + "key, and the second call was not executed. The first call's result stands. Give each call "
                        + "its own key with RpcContext.getClientAttachment().setAttachment().", 0, null, null));
            }
        });
    }
}
