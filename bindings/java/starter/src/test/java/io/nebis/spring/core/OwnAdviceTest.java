// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.nebis.spring.Idempotent;
import org.junit.jupiter.api.Test;
import org.springframework.aop.Advisor;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.aop.support.annotation.AnnotationMatchingPointcut;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Role;
import org.springframework.samples.PermissionCheck;

class OwnAdviceTest {
    private static final PermissionCheck CHECK = new PermissionCheck();

    static class Visits {
        @Bean
        @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
        static Advisor permissions() {
            return new DefaultPointcutAdvisor(AnnotationMatchingPointcut.forMethodAnnotation(Idempotent.class), CHECK);
        }

        @Idempotent(bizType = "book", effects = "external", keyExpression = "#id", scope = "public")
        public String book(long id) {
            return "booked";
        }
    }

    @Test
    void aReplayPassesTheApplicationsChecksWhateverTheirPackageIsCalled() {
        try (var context = Contexts.inMemory(Visits.class).run()) {
            Visits visits = context.getBean(Visits.class);
            assertThat(visits.book(1)).isEqualTo("booked");
            CHECK.revoke();
            assertThatThrownBy(() -> visits.book(1)).isInstanceOf(SecurityException.class);
        }
    }
}
