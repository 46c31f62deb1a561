// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.cloud;

import java.util.List;
import java.util.Map;

/** Recognizes a failure in a JSON body, such as {@code {"code":500,"msg":"..."}}. When in doubt, it is a success. */
final class Envelopes {
    private static final List<String> MESSAGES = List.of("msg", "message", "errMsg", "errorMsg", "errMessage");

    private Envelopes() { }

    /** Returns whether a body has a message, and a success flag that is false or a code of failure. */
    static boolean isFailure(Map<?, ?> body) {
        if (MESSAGES.stream().allMatch(name -> body.get(name) == null)) {
            return false;
        }
        if (body.get("success") instanceof Boolean success) {
            return !success;
        }
        // Any other code could be a coupon's or a postcode.
        return body.get("code") instanceof Number code && code.toString().matches("-\\d+|[45]\\d\\d");
    }
}
