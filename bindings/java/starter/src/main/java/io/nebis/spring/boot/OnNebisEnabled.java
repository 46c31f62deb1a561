// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.boot;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.type.AnnotatedTypeMetadata;

/** Matches unless {@code enabled} is false and no operation's section overrides it. */
final class OnNebisEnabled extends SpringBootCondition {
    private static final Logger LOG = LoggerFactory.getLogger(OnNebisEnabled.class);

    @Override
    public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
        if (SettingsReader.isEnabled(context.getEnvironment())) {
            return ConditionOutcome.match("Nebis is enabled");
        }
        LOG.warn("{}enabled is false, so @Idempotent methods run unprotected", NebisSettings.PREFIX);
        return ConditionOutcome.noMatch(NebisSettings.PREFIX + "enabled is false");
    }
}
