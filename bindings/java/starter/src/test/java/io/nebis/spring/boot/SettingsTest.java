// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.nebis.engine.NativeEngine;
import io.nebis.engine.library.NativeLibrary;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.env.YamlPropertySourceLoader;
import org.springframework.boot.json.JsonParserFactory;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.core.io.ClassPathResource;

class SettingsTest {
    @TempDir
    private Path folder;

    private static NebisSettings read(String yaml, Map<String, Object> variables) throws IOException {
        StandardEnvironment environment = new StandardEnvironment();
        String name = StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME;
        environment.getPropertySources().replace(name, new SystemEnvironmentPropertySource(name, variables));
        new YamlPropertySourceLoader().load("yaml", new ByteArrayResource(yaml.getBytes(StandardCharsets.UTF_8)))
                .forEach(environment.getPropertySources()::addLast);
        return SettingsReader.read(environment, () -> Set.of("payOrder"));
    }

    private String file(String yaml) throws IOException {
        return "spring.config.location=" + Files.writeString(folder.resolve("application.yml"), yaml).toUri();
    }

    @Test
    void acceptsRelaxedNamesListsAndPlaceholders() throws IOException {
        assertThat(read("""
                shop.lease: 7s
                nebis:
                  idempotent:
                    lockExpireMillis: ${shop.lease}
                    lock_renew.enabled: no
                    enforcement: off
                    wait-millis: ${UNSET:}
                    noise: [/a, /b]
                    datasources:
                    operations:
                      createOrder: {keyExpression: "#request.id + ':'", hash-headers: []}
                      Orders.cancel: {mode: mark}
                      "[POST /orders/{id}]": {mode: mark}
                """, Map.of()).assignments()).containsExactlyInAnyOrder("lock-expire-millis=7s", "enforcement=off",
                "lock-renew.enabled=false", "noise=/a,/b", "operations.createOrder.key-expression=#request.id + ':'",
                "operations.createOrder.hash-headers=", "operations.Orders.cancel.mode=mark",
                "operations.POST /orders/{id}.mode=mark");
    }

    @Test
    void environmentVariablesOverrideTheFileInEverySpelling() throws IOException {
        assertThat(read("""
                nebis.idempotent:
                  wait-millis: 1
                  noise: [/a, /b]
                  datasources.order-db.password: file
                """, Map.of("FORGEADMIN_IDEMPOTENT_WAITMILLIS", "2", "NEBIS_IDEMPOTENT_LOCK_EXPIRE_MILLIS", "3",
                "NEBIS_IDEMPOTENT_NOISE_0", "/c", "NEBIS_IDEMPOTENT_OPERATIONS_PAYORDER_MODE", "mark",
                "NEBIS__IDEMPOTENT__DATASOURCES__ORDER_DB__PASSWORD", "a=b", "NEBIS_IDEMPOTENT_LOCK_HOST", "h",
                "NEBIS__IDEMPOTENT__SEAL__KEYS__K1__SECRET_FILE", "f")).assignments())
                .containsExactlyInAnyOrder("wait-millis=2", "lock-expire-millis=3", "noise=/c", "lock.host=h",
                        "operations.payOrder.mode=mark", "datasources.order-db.password=a=b",
                        "seal.keys.K1.secret-file=f");
    }

    @Test
    void aProfileReplacesValuesAndWholeLists() throws IOException {
        String file = file("""
                nebis.idempotent: {wait-millis: 100, budget-millis: 900, noise: [/a, /b]}
                ---
                spring.config.activate.on-profile: prod
                nebis.idempotent: {waitMillis: 200, noise: [/c]}
                """);
        try (var context = Applications.start(file, Applications.MEMORY, "spring.profiles.active=prod")) {
            assertThat(context.getBean(NebisSettings.class).assignments())
                    .contains("wait-millis=200", "budget-millis=900", "noise=/c");
            assertThat(DeclaredOperations.names(context.getBeanFactory())).containsExactly("payOrder");
        }
    }

    @Test
    void errorsNameThePropertyAndItsLine() throws IOException {
        assertThat(Applications.failure(Applications.builder().properties(Applications.MEMORY, file("""
                forgeadmin:
                  idempotent:
                    lock-expire-milis: 5
                    waitMillis: soon
                """)))).containsPattern("forgeadmin.idempotent.lock-expire-milis \\(.*application.yml.* - 3:\\d+\\): ")
                .contains("did you mean 'lock-expire-millis'").containsPattern("wait-millis .* - 4:\\d+\\): 'soon'")
                .doesNotContain("--set");
    }

    @Test
    void refusesValuesThatWouldBeMisread() {
        assertThatThrownBy(() -> read("nebis.idempotent.lock.password: hunter2${UNSET}", Map.of()))
                .hasMessageContainingAll("lock.password", "UNSET").hasMessageNotContaining("hunter2");
        assertThatThrownBy(() -> read("nebis.idempotent.mode: [mark, execute]", Map.of())).hasMessageContaining("list");
        assertThat(Applications.failure(Applications.builder()
                .properties(Applications.MEMORY, "nebis.idempotent.seal.keys.a.secret=${UNSET:}")))
                .contains("nebis.idempotent.seal.keys.a.secret");
    }

    @Test
    void theOriginalDesignsConfigurationStarts() throws IOException {
        String file = file("""
                forgeadmin:
                  idempotent:
                    enabled: true
                    datasource-name: primary
                    lock-expire-millis: 10000
                    record-expire-hours: 24
                    scheduler-enabled: true
                    scheduler-interval-millis: 60000
                    scheduler-cron: 0 0 2 * * ?
                    processing-timeout-millis: 300000
                    duplicate-handler: return
                    lock-renew:
                      enabled: true
                      renew-interval-millis: 3000
                      max-expire-millis: 60000
                    retryable-exceptions:
                      - org.springframework.dao.DataAccessException
                      - java.util.concurrent.TimeoutException
                    fail-open: true
                spring:
                  data:
                    redis:
                      jedis:
                        pool: {max-active: 32, max-idle: 16, min-idle: 4, max-wait: 800ms}
                """);
        Applications.assertSharesRecords(() -> Applications.builder().properties(file, Applications.CREATE_SCHEMA,
                "spring.datasource.url=jdbc:mysql://" + Applications.server("MARIADB") + "/app?useUnicode=true",
                "spring.datasource.username=app", "spring.datasource.password=app-secret",
                "spring.data.redis.url=redis://nebis-lock:lock-secret@" + Applications.server("REDIS")));
    }

    @Test
    void aDisabledApplicationHasNoEngine() {
        String off = "forgeadmin.idempotent.enabled=false";
        try (var context = Applications.start(off, "nebis.idempotent.lock.password=${UNSET}")) {
            assertThat(context.getBeanNamesForType(NativeEngine.class)).isEmpty();
            context.getBean(Applications.Payments.class).pay("a");
            assertThat(context.getBean(Applications.Payments.class).pay("a")).isEqualTo(2);
        }
        try (var context = Applications.start(off, Applications.MEMORY,
                "nebis.idempotent.operations.payOrder.enabled=true")) {
            context.getBean(Applications.Payments.class).pay("a");
            assertThat(context.getBean(Applications.Payments.class).pay("a")).isEqualTo(1);
        }
    }

    @Test
    void readsTimeLimitsAsTheEngineDoes() {
        NebisSettings settings = new NebisSettings();
        Map.of("250", 250, "1.5s", 1500, "1m30s", 90_000, "800ms", 800, "PT2S", 2000).forEach((text, millis) -> {
            settings.put("limit", text);
            assertThat(settings.limit("limit")).hasMillis(millis);
        });
    }

    @Test
    void theJarDescribesItsPropertiesForIdes() throws IOException {
        String text = Files.readString(new ClassPathResource("META-INF/spring-configuration-metadata.json").getFile()
                .toPath());
        List<?> properties = (List<?>) JsonParserFactory.getJsonParser().parseMap(text).get("properties");
        assertThat(properties).extracting("name").map(String::valueOf)
                .contains("nebis.idempotent.lock-renew.enabled", "forgeadmin.idempotent.duplicate-handler",
                        "nebis.idempotent.datasources.primary.create-schema", NativeLibrary.PATH_PROPERTY)
                .noneMatch(name -> name.contains(".gateway."));
    }
}
