// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.cloud;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Which JSON bodies report a failure. */
class EnvelopesTest {
    @Test
    void aFailureHasAMessageAndAFalseFlagOrAnErrorCode() {
        assertThat(List.<Map<?, ?>>of(Map.of("code", 500, "msg", "low"), Map.of("code", -1, "errMsg", "low"),
                Map.of("success", false, "message", "low"))).allMatch(Envelopes::isFailure);
        assertThat(List.<Map<?, ?>>of(Map.of("code", 1, "msg", "ok"), Map.of("code", "500", "message", "gift"),
                Map.of("success", true, "code", 500, "msg", "ok"), Map.of("code", 500), Map.of()))
                .noneMatch(Envelopes::isFailure);
    }
}
