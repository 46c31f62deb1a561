// SPDX-License-Identifier: Apache-2.0
package org.springframework.samples;

import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;

/** An application's own advice in one of Spring's packages. */
public class PermissionCheck implements MethodInterceptor {
    private volatile boolean revoked;

    public void revoke() {
        revoked = true;
    }

    @Override
    public Object invoke(MethodInvocation call) throws Throwable {
        if (revoked) {
            throw new SecurityException("revoked");
        }
        return call.proceed();
    }
}
