// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.nebis.spring.connection.ConnectionChoice;
import io.nebis.spring.connection.SpringConnections;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.data.redis.autoconfigure.DataRedisConnectionDetails;
import org.springframework.boot.jdbc.autoconfigure.DataSourceInitializationAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.JdbcConnectionDetails;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.IsolationLevelDataSourceRouter;
import org.springframework.mock.env.MockEnvironment;

class ConnectionsTest {
    private static final String QUICK = "nebis.idempotent.limits.start-timeout-millis=100";

    @ImportAutoConfiguration(DataSourceInitializationAutoConfiguration.class)
    static class SqlScripts { }

    private static String postgres() {
        return "jdbc:postgresql://" + Applications.server("POSTGRES") + "/postgres";
    }

    private static SpringApplicationBuilder with(String name, Object bean, Class<?>... sources) {
        return Applications.builder(sources).initializers(context -> context.getBeanFactory()
                .registerSingleton(name, bean));
    }

    /** Resolves the connections without opening them. */
    private static List<String> resolved(Map<String, Object> beans, String... properties) {
        return resolved(true, beans, properties);
    }

    private static List<String> resolved(boolean nativeDrivers, Map<String, Object> beans, String... properties) {
        MockEnvironment environment = new MockEnvironment();
        Stream.of(properties).map(text -> text.split("=", 2))
                .forEach(pair -> environment.setProperty(pair[0], pair[1]));
        DefaultListableBeanFactory factory = new DefaultListableBeanFactory();
        beans.forEach(factory::registerSingleton);
        NebisSettings settings = SettingsReader.read(environment, Set::of);
        new SpringConnections(settings, environment, factory,
                new ConnectionChoice(environment, driver -> nativeDrivers)).apply();
        return settings.assignments().stream().map(text -> text.replace("datasources.", "")).toList();
    }

    @Test
    void usesAWrappedDataSourceBeanByName() {
        DataSource orders = new TransactionAwareDataSourceProxy(
                new DriverManagerDataSource(postgres(), "app", "app-secret"));
        Applications.assertSharesRecords(() -> with("orders", orders).properties(
                "nebis.idempotent.datasource-name=orders", "nebis.idempotent.datasources.orders.create-schema=true"));
    }

    @Test
    void usesConnectionDetailsBeans() {
        record Jdbc(String getJdbcUrl, String getUsername, String getPassword) implements JdbcConnectionDetails { }
        record Redis(String getUsername, String getPassword, Standalone getStandalone)
                implements DataRedisConnectionDetails { }
        Applications.assertSharesRecords(() -> with("jdbc", new Jdbc(postgres(), "app", "app-secret"))
                .properties(Applications.CREATE_SCHEMA, "spring.datasource.url=jdbc:h2:mem:unused"));
        String[] address = Applications.server("REDIS").split(":");
        Applications.assertUsesRedisLocks(with("redis", new Redis("nebis-lock", "lock-secret",
                DataRedisConnectionDetails.Standalone.of(address[0], Integer.parseInt(address[1]), 2))));
    }

    @Test
    void theLocksOwnLoginReplacesTheOneInSpringsUrl() {
        Applications.assertUsesRedisLocks(Applications.builder().properties(
                "spring.data.redis.url=redis://shop:unknown-to-the-server@" + Applications.server("REDIS"),
                "nebis.idempotent.lock.username=nebis-lock", "nebis.idempotent.lock.password=lock-secret"));
    }

    @Test
    void aRedisWithItsOwnUrlNeedsNoNativeDriver() {
        assertThat(resolved(false, Map.of(), Applications.MEMORY, "nebis.idempotent.lock.url=rediss://cache"))
                .contains("lock.driver=redis", "lock.url=rediss://cache", "lock.connect-timeout-millis=2000");
    }

    @Test
    void storesRecordsInRedisWhenThereIsNoDatabase() {
        String[] address = Applications.server("REDIS").split(":");
        Applications.assertSharesRecords(() -> Applications.builder().properties("spring.data.redis.host=" + address[0],
                "spring.data.redis.port=" + address[1], "spring.data.redis.database=3",
                "spring.data.redis.username=nebis-store", "spring.data.redis.password=store-secret"));
    }

    @Test
    void refusesToGuessWhenThereIsNeither() {
        assertThat(Applications.failure(Applications.builder().properties("spring.data.redis.timeout=1s")))
                .contains("neither a DataSource nor Redis", "primary.url=jdbc:sqlite:nebis.db", "driver=memory");
        assertThat(Path.of("nebis.db")).doesNotExist();
    }

    @Test
    void createsItsTablesInAnSqliteFile(@TempDir Path folder) {
        String url = "url=jdbc:sqlite:" + folder.resolve("shop.db");
        assertThat(resolved(Map.of(), "spring.datasource." + url)).contains("primary.create-schema=true");
        Applications.assertSharesRecords(
                () -> Applications.builder().properties("nebis.idempotent.datasources.primary." + url));
    }

    @Test
    void ownSettingsWin() {
        String database = "spring.datasource.url=jdbc:p6spy:mysql://db/shop";
        String redis = "spring.data.redis.host=::1";
        assertThat(resolved(Map.of(), database, redis, "spring.datasource.password=app",
                "nebis.idempotent.datasources.primary.username=nebis", "nebis.idempotent.lock.database=4"))
                .containsExactly("primary.url=jdbc:mysql://db/shop",
                        "primary.username=nebis", "lock.address=[::1]:6379", "lock.cache-only=true", "lock.database=4",
                        "lock.driver=redis", "lock.skip-atomic=true");
        assertThat(resolved(Map.of(), database, redis, Applications.MEMORY, "nebis.idempotent.lock.driver=local"))
                .containsExactly("primary.driver=memory", "lock.driver=local");
    }

    @Test
    void keepsTlsOptionsThatAreOutsideTheUrl() {
        try (HikariDataSource pool = new HikariDataSource()) {
            pool.setJdbcUrl("jdbc:postgresql://db/shop");
            pool.addDataSourceProperty("sslmode", "verify-full");
            pool.addDataSourceProperty("prepareThreshold", "0");
            assertThat(resolved(Map.of("dataSource", pool)))
                    .containsExactly("primary.url=jdbc:postgresql://db/shop?sslmode=verify-full");
        }
    }

    @Test
    void usesJdbcWithoutNativeDrivers() {
        String own = "nebis.idempotent.datasources.primary.";
        Map<String, Object> pool = Map.of("dataSource", new DriverManagerDataSource(postgres()));
        assertThat(resolved(false, pool, own + "sslmode=require", own + "connect-timeout-millis=500"))
                .containsExactly("primary.driver=host-sql");
        assertThat(resolved(false, Map.of(), own + "url=" + postgres(), own + "username=app"))
                .containsExactly("primary.driver=host-sql");
        assertThatThrownBy(() -> resolved(false, Map.of(), own + "url=" + postgres(), own + "sslmode=require"))
                .hasMessageContaining("TLS options into the JDBC URL");
        assertThatThrownBy(() -> resolved(false, pool, "nebis.connections=native"))
                .hasMessageContaining("no native driver for postgres");
        assertThatThrownBy(() -> resolved(false, Map.of())).hasMessageContaining("no place for its records")
                .hasMessageNotContaining("sqlite");
        assertThatThrownBy(() -> resolved(pool, "nebis.connections=jdbc"))
                .hasMessageContaining("auto, application or native");
    }

    @Test
    void leavesCloudLoginsToTheApplication() {
        for (String option : List.of("cloudSqlInstance=a:b:c", "wrapperPlugins=failover,iam")) {
            assertThat(resolved(Map.of("dataSource", new DriverManagerDataSource(postgres() + "?" + option))))
                    .containsExactly("primary.driver=host-sql");
        }
    }

    @Test
    void keepsRecordsInMemoryOnlyBesideADatabaseInMemory() {
        for (String url : List.of("h2:./a", "hsqldb:file:a", "derby:a;create=true")) {
            assertThatThrownBy(() -> resolved(Map.of(), "spring.datasource.url=jdbc:" + url))
                    .hasMessageContaining("cannot hold Nebis's records");
        }
        for (String url : List.of("h2:mem:a;MODE=MySQL", "hsqldb:mem:a", "derby:memory:a;create=true")) {
            assertThat(resolved(Map.of(), "spring.datasource.url=jdbc:" + url, Applications.CREATE_SCHEMA,
                    "spring.data.redis.host=cache")).containsExactly("primary.driver=memory");
        }
    }

    @Test
    void neverFallsBackToSqliteBesideAnotherDatabase() {
        assertThatThrownBy(() -> resolved(Map.of(), "spring.datasource.url=jdbc:h2:tcp://db/a;PASSWORD=hunter2"))
                .hasMessageContainingAll("jdbc:h2", "primary.driver=memory").hasMessageNotContaining("hunter2");
        assertThatThrownBy(() -> resolved(Map.of("routing", new IsolationLevelDataSourceRouter())))
                .hasMessageContainingAll("does not show a JDBC URL", "datasource-name", "[routing]");
        DataSource pool = new DriverManagerDataSource();
        assertThatThrownBy(() -> resolved(Map.of("a", pool, "b", pool)))
                .hasMessageContaining("no DataSource bean is primary");
        assertThatThrownBy(() -> resolved(Map.of(), "nebis.idempotent.datasource-name=order"))
                .hasMessageContaining("'order' has no address");
    }

    @Test
    void aMissingTableStopsTheStartAndTheJarsScriptsCreateIt() {
        DataSource empty = new DriverManagerDataSource(Applications.newPostgresDatabase(), "app", "app-secret");
        String scripts = "classpath:META-INF/nebis/sql/postgres/";
        assertThat(Applications.failure(with("dataSource", empty))).contains("a table is missing",
                "nebis.idempotent.datasources.primary.create-schema=true", scripts + "schema.sql");
        Applications.assertSharesRecords(() -> with("dataSource", empty, SqlScripts.class).properties(
                "spring.sql.init.mode=always",
                "spring.sql.init.schema-locations=" + scripts + "schema.sql," + scripts + "admin.sql"));
    }

    @Test
    void aMissingServerStopsTheStart() throws IOException {
        try (Socket reserved = new Socket()) {
            reserved.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            String address = "127.0.0.1:" + reserved.getLocalPort();
            assertThat(Applications.failure(Applications.builder().properties(QUICK,
                    "spring.datasource.url=jdbc:mysql://" + address + "/app")))
                    .contains("cannot be reached", "the URL of spring.datasource");
            String redis = "spring.data.redis.url=redis://:hunter2@" + address;
            String chosen = "nebis.idempotent.lock.driver=redis";
            for (String needsRedis : List.of(chosen, "nebis.idempotent.fail-open=false")) {
                assertThat(Applications.failure(
                        Applications.builder().properties(QUICK, Applications.MEMORY, redis, needsRedis)))
                        .contains(address, "spring.data.redis", "fail-open=true").doesNotContain("hunter2");
            }
            try (var context =
                    Applications.start(Applications.MEMORY, redis, chosen, "nebis.idempotent.fail-open=true")) {
                assertThat(context.getBean(Applications.Payments.class).pay("a")).isEqualTo(1);
            }
            try (var context = Applications.start(Applications.MEMORY, redis)) {
                assertThat(context.getBean(Applications.Payments.class).pay("a")).isEqualTo(1);
            }
        }
    }

    @Test
    void aWrongPasswordOrAnUnusableUrlStopsTheStart() {
        assertThat(Applications.failure(Applications.builder().properties(
                "spring.datasource.url=jdbc:mariadb://" + Applications.server("MARIADB") + "/app",
                "spring.datasource.username=app", "spring.datasource.password=hunter2")))
                .contains("spring.datasource").doesNotContain("hunter2");
        assertThat(Applications.failure(Applications.builder().properties(
                "spring.datasource.url=" + postgres() + "?currentSchema=shop")))
                .contains("the URL of spring.datasource: has the parameter 'currentSchema'",
                        "nebis.idempotent.datasources.primary.url");
    }
}
