// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.guess;

import java.util.regex.Pattern;

/** Recognizes advice that authorizes a call by the name of its class. */
public final class AdviceNames {
    private static final Pattern AUTHORIZATION =
            Pattern.compile("Auth|Perm|Privilege|Secur|Role|AccessC|Acl|Rbac|Login(?!Log)");

    private AdviceNames() { }

    /** Returns true for a name such as PermissionAspect. */
    public static boolean suggestAuthorization(Class<?> advice) {
        return AUTHORIZATION.matcher(advice.getSimpleName()).find();
    }
}
