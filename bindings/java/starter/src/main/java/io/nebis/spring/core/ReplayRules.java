// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.jni.Defaults;
import io.nebis.jni.Header;
import io.nebis.jni.Response;
import io.nebis.spring.RepeatSubmitException;
import java.util.List;
import java.util.Objects;

/** Decides for how long a response is replayed to the same content. Its time is stored as one of its headers. */
final class ReplayRules {
    private static final String TIME = "Nebis-Time";
    /** After this time, the same content is more likely a new intention than a double click. */
    private static final long DOUBLE_CLICK_MILLIS = 5000;

    private final boolean reportsLateRepeats;
    private final String duplicateMessage;

    ReplayRules(OperationPolicy policy, boolean hasWaitingCaller) {
        reportsLateRepeats = hasWaitingCaller && policy.defaults().includes(Defaults.V0_3) && !policy.hasWindow()
                && policy.requested("on-finished") == null;
        duplicateMessage = Objects.requireNonNullElse(policy.inGeneral("messages.overrides.duplicate"),
                "zh".equals(policy.inGeneral("messages.language")) ? "该请求已经提交过，请勿再次提交。"
                        : "This request was already submitted.");
    }

    /** Returns the response to store. */
    Response stamp(Response response, boolean keyIsContent) {
        return reportsLateRepeats && keyIsContent
                ? response.with(List.of(new Header(TIME, Long.toString(System.currentTimeMillis())))) : response;
    }

    /** Returns the refusal for a repeat that must not look like a new success, or null. */
    RepeatSubmitException lateRepeat(Response stored) {
        String time = reportsLateRepeats ? stored.header(TIME) : null;
        return time != null && System.currentTimeMillis() - Long.parseLong(time) > DOUBLE_CLICK_MILLIS
                ? Problems.duplicate(duplicateMessage) : null;
    }
}
