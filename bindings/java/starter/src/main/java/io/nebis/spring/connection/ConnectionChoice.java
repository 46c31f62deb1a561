// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.connection;

import io.nebis.engine.NativeRules;
import io.nebis.spring.support.NebisStartupException;
import java.util.Locale;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.env.Environment;

/** Chooses between the engine's native drivers and the application's own connections. */
public final class ConnectionChoice {
    static final String PROPERTY = "nebis.connections";
    private static final Logger LOG = LoggerFactory.getLogger(ConnectionChoice.class);

    private final String value;
    private final Predicate<String> nativeDrivers;

    ConnectionChoice(Environment environment) {
        this(environment, NativeRules::hasDriver);
    }

    public ConnectionChoice(Environment environment, Predicate<String> nativeDrivers) {
        String written = environment.getProperty(PROPERTY, "").strip();
        this.value = written.isEmpty() ? "auto" : written.toLowerCase(Locale.ROOT);
        this.nativeDrivers = nativeDrivers;
        if (!value.matches("auto|application|native")) {
            throw new NebisStartupException(PROPERTY + " is '" + written + "'.", "Write auto, application or native.");
        }
    }

    boolean allowsApplication() {
        return !value.equals("native");
    }

    boolean hasDriver(String driver) {
        return nativeDrivers.test(driver);
    }

    /**
     * Returns why the application's connections are used, or null if the native driver is.
     *
     * @param obstacle returns why the native driver cannot use this server, or null
     */
    String reasonForApplication(String driver, Supplier<String> obstacle) {
        if (value.equals("application")) {
            return PROPERTY + " is application";
        }
        if (hasDriver(driver)) {
            return allowsApplication() ? obstacle.get() : null;
        }
        String missing = "this platform's library has no native driver for " + driver;
        if (!allowsApplication()) {
            throw new NebisStartupException(PROPERTY + " is native, but " + missing + ".", "Remove " + PROPERTY + ".");
        }
        return missing;
    }

    static void logApplication(String section, String origin, String reason) {
        LOG.info("{} uses the application's connections ({}), because {}", title(section), origin, reason);
    }

    void logNative(String section, String origin) {
        LOG.info("{} uses {} with the native driver, because {}", title(section), origin, allowsApplication()
                ? "that is the default of " + PROPERTY + " for this server and platform" : PROPERTY + " is native");
    }

    private static String title(String section) {
        return section.equals("lock") ? "The lock service"
                : (section.startsWith("locks.") ? "Lock service '" : "Data source '")
                        + section.substring(section.indexOf('.') + 1) + "'";
    }
}
