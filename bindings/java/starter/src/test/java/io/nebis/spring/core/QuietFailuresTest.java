// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.nebis.spring.Idempotent;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** A failure that holds no key alarms nobody. */
@ExtendWith(OutputCaptureExtension.class)
class QuietFailuresTest {
    private static final AtomicBoolean STORAGE_WORKS = new AtomicBoolean();

    static class Service {
        @Idempotent(bizType = "cancel", keyExpression = "#id", retryableExceptions = IllegalStateException.class)
        public void cancel(String id) {
            throw new IllegalStateException("already paid");
        }

        @Idempotent(bizType = "charge", keyExpression = "#id", settings = "on-unknown=retry")
        public void charge(String id) {
            throw new IllegalStateException("no reply");
        }

        @Idempotent(bizType = "upload", window = "2s")
        public void upload(String file) {
            if (!STORAGE_WORKS.getAndSet(true)) {
                throw new IllegalStateException("no storage");
            }
        }
    }

    private static String lineOf(String operation, CapturedOutput log) {
        return await().atMost(Duration.ofMinutes(1)).until(() -> log.getOut().lines()
                .filter(line -> line.contains("threw an exception") && line.contains("operation=" + operation))
                .findFirst().orElse(""), line -> !line.isEmpty());
    }

    @Test
    void aRefusalIsInformationAndARepeatableDoubtIsNoError(CapturedOutput log) {
        try (var context = Contexts.perCaller(Service.class).properties("logging.level.io.nebis.engine=info").run()) {
            Service service = context.getBean(Service.class);
            assertThatThrownBy(() -> service.cancel("a")).hasMessage("already paid");
            assertThatThrownBy(() -> service.charge("a")).hasMessage("no reply");
            assertThat(lineOf("cancel", log)).contains(" INFO ");
            assertThat(lineOf("charge", log)).contains(" WARN ");
        }
    }

    @Test
    void anUnknownOutcomeIsHeldForOneWindow() {
        try (var context = Contexts.perCaller(Service.class).run()) {
            assertThat(context.getBean(ProtectedMethods.class).named("upload").operation()
                    .setting("unknown-retention-millis")).isEqualTo("20");
            Service service = context.getBean(Service.class);
            assertThatThrownBy(() -> service.upload("a")).hasMessage("no storage");
            await().atMost(Duration.ofMinutes(1)).ignoreExceptions().untilAsserted(() -> service.upload("a"));
        }
    }
}
