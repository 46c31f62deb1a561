// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.connection;

import io.nebis.engine.NativeEngine;
import io.nebis.engine.foreign.NativeException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.scheduling.concurrent.CustomizableThreadFactory;

/** Gives the engine each new login of the application. Pools do not announce one, so it looks every second. */
public final class LoginFollower implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LoginFollower.class);

    private final NativeEngine engine;
    private final Map<String, Login> known = new HashMap<>();
    private final ScheduledExecutorService timer;

    /** The login that a section was given, and a way to read the current one, which may return null. */
    record Source(Login first, Supplier<Login> current) { }

    public LoginFollower(NativeEngine engine, Map<String, Source> bySection) {
        this.engine = engine;
        CustomizableThreadFactory threads = new CustomizableThreadFactory("nebis-login-");
        threads.setDaemon(true);
        timer = Executors.newSingleThreadScheduledExecutor(threads);
        bySection.forEach((section, source) -> known.put(section, source.first()));
        bySection.forEach((section, source) ->
                timer.scheduleWithFixedDelay(() -> follow(section, source), 1, 1, TimeUnit.SECONDS));
    }

    private void follow(String section, Source source) {
        try {
            Login login = source.current().get();
            if (login != null && !login.equals(known.get(section))) {
                known.put(section, login);
                engine.setLogin(section, login.username(), login.password());
                LOG.info("{}{} now uses the application's new login", EngineSettings.PREFIX, section);
            }
        } catch (NativeException e) {
            LOG.warn("{}{} cannot use the application's new login: {}", EngineSettings.PREFIX, section, e.getMessage());
        } catch (RuntimeException e) {  // a pool may be in the middle of its replacement
            LOG.debug("The login for {} could not be read: {}", section, e.getClass().getName());
        }
    }

    @Override
    public void close() {
        timer.shutdownNow();
    }
}
