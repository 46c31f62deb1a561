// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.caller;

/** Who makes a call. Either part may be null. */
public record Caller(String principal, String tenant) {
    /** A call without a user or tenant, such as that of a job. */
    public static final Caller NOBODY = new Caller(null, null);

    /** Takes the parts that this caller lacks from another. */
    Caller or(Caller other) {
        return new Caller(principal != null ? principal : other.principal, tenant != null ? tenant : other.tenant);
    }
}
