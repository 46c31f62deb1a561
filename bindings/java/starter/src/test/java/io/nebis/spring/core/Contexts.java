// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.nebis.spring.IdempotentException;
import io.nebis.spring.boot.Applications;
import io.nebis.spring.boot.NebisEngineAutoConfiguration;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.springframework.boot.Banner;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.jackson.autoconfigure.JacksonAutoConfiguration;

/** Starts applications with the starter, Jackson and the given beans. */
final class Contexts {
    private Contexts() { }

    @ImportAutoConfiguration({AopAutoConfiguration.class, JacksonAutoConfiguration.class,
        NebisEngineAutoConfiguration.class, IdempotentConfiguration.class})
    static class Starter { }

    static SpringApplicationBuilder withoutEffects(Class<?>... beans) {
        return new SpringApplicationBuilder(beans).sources(Starter.class).web(WebApplicationType.NONE)
                .bannerMode(Banner.Mode.OFF).logStartupInfo(false).registerShutdownHook(false)
                .initializers(Applications::addPatience, Applications::addRetention);
    }

    static SpringApplicationBuilder of(Class<?>... beans) {
        return withoutEffects(beans).properties(Applications.EXTERNAL);
    }

    static SpringApplicationBuilder inMemory(Class<?>... beans) {
        return of(beans).properties(Applications.MEMORY);
    }

    /** For services whose keys come from their arguments, which must have a scope. */
    static SpringApplicationBuilder perCaller(Class<?>... beans) {
        return inMemory(beans).properties(Applications.PER_CALLER);
    }

    static void assertProblem(String problem, ThrowingCallable call) {
        assertThatThrownBy(call).isInstanceOfSatisfying(IdempotentException.class,
                failure -> assertThat(failure.getProblem()).as(failure.getMessage()).isEqualTo(problem));
    }
}
