// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.nebis.jni.Certainty;
import io.nebis.jni.Header;
import java.util.List;
import org.junit.jupiter.api.Test;

class NativeRulesTest {
    @Test
    void httpRulesComeFromTheEngine() {
        assertThat(NativeRules.httpCertainty(500, List.of())).isEqualTo(Certainty.DONE);
        assertThat(NativeRules.httpCertainty(503, List.of())).isEqualTo(Certainty.UNKNOWN);
        assertThat(NativeRules.httpCertainty(503, List.of(new Header("retry-after", "1"))))
                .isEqualTo(Certainty.NOT_EXECUTED);
        assertThat(NativeRules.mayReplay("Cache-Control")).isTrue();
        assertThat(NativeRules.mayReplay("authorization")).isFalse();
    }

    @Test
    void redeliveryFollowsTheProblemType() {
        assertThat(NativeRules.redeliveryFor("in-progress")).isEqualTo(NativeRules.Redelivery.WAIT);
        assertThat(NativeRules.redeliveryFor("outcome-unknown")).isEqualTo(NativeRules.Redelivery.HOLD);
        assertThat(NativeRules.redeliveryFor("mismatch")).isEqualTo(NativeRules.Redelivery.FAIL);
    }

    @Test
    void spellingsOfOneDatabaseHaveOneLocation() {
        assertThat(NativeRules.location("jdbc:mariadb://localhost/other", "shop", "app")).isNotEmpty()
                .isEqualTo(NativeRules.location("mysql://app@127.0.0.1:3306/shop", null, null));
    }
}
