// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.boot;

import io.nebis.spring.connection.EngineSettings;
import java.util.Optional;

/**
 * The settings with which the engine is opened. Keys are dotted, start below {@code nebis.idempotent} and are spelled
 * as in the configuration reference. A list is one value, separated by commas. Change the settings only in a
 * {@link NebisSettingsCustomizer}.
 */
public final class NebisSettings extends EngineSettings {
    /** Returns the value in the operation's section, or else the one for all operations, or else null. */
    public String forOperation(String operation, String key) {
        return Optional.ofNullable(get("operations." + operation + "." + key)).orElse(get(key));
    }
}
