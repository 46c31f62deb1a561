// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.stripe.model.Refund;
import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentContext;
import io.nebis.spring.IdempotentStep;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;

/** A step that returns the provider's own object. */
class SdkValuesTest {
    private static final List<String> KEYS = new ArrayList<>();

    @EnableAutoConfiguration(excludeName = "org.mybatis.spring.boot.autoconfigure.MybatisAutoConfiguration")
    static class Provider {
        @IdempotentStep(value = "payBack", effects = "external")
        public Refund payBack() {
            KEYS.add(IdempotentContext.current().providerKey());
            Refund refund = new Refund();
            refund.setId("re_1");
            return refund;
        }
    }

    static class Refunds {
        @Autowired Provider provider;

        @Idempotent(bizType = "sdkRefund", keyExpression = "#order", scope = "public", recordExpireHours = 1,
                steps = "payBack")
        public String refund(String order) {
            String id = provider.payBack().getId();
            if (KEYS.size() == 1) {
                throw new IllegalStateException("a deadlock");
            }
            return id;
        }
    }

    private static ConfigurableApplicationContext start(String onUnknown) {
        return new SpringApplicationBuilder(Provider.class, Refunds.class).web(WebApplicationType.NONE)
                .run("--nebis.idempotent.datasources.primary.driver=memory",
                        "--nebis.idempotent.datasources.primary.create-schema=false",
                        "--nebis.idempotent.operations.sdkRefund.payBack.on-unknown=" + onUnknown);
    }

    @Test
    void isRefusedAtTheStart() {
        assertThatThrownBy(() -> start("hold")).hasMessageContaining("cannot be stored");
    }

    @Test
    void runsAgainIfItMayBeRepeated() {
        try (ConfigurableApplicationContext context = start("retry")) {
            Refunds refunds = context.getBean(Refunds.class);
            assertThatThrownBy(() -> refunds.refund("order")).hasMessage("a deadlock");
            assertThat(refunds.refund("order")).isEqualTo("re_1");
            assertThat(KEYS).containsExactly(KEYS.getFirst(), KEYS.getFirst());
        }
    }
}
