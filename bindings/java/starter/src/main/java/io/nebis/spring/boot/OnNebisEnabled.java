// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.boot;

import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.type.AnnotatedTypeMetadata;

/** Matches unless {@code enabled} is false and no operation's section overrides it. */
final class OnNebisEnabled extends SpringBootCondition {
    @Override
    public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
        return SettingsReader.isEnabled(context.getEnvironment()) ? ConditionOutcome.match("Nebis is enabled")
                : ConditionOutcome.noMatch(NebisSettings.PREFIX + "enabled is false");
    }
}
