// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.boot;

/** A bean that changes the settings before the engine is opened. Several run in the order of {@code @Order}. */
@FunctionalInterface
public interface NebisSettingsCustomizer {
    /** Changes the settings, which already include the connections that were taken from Spring. */
    void customize(NebisSettings settings);
}
