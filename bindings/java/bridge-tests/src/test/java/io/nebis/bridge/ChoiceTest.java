// SPDX-License-Identifier: Apache-2.0
package io.nebis.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.util.Credentials;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseBuilder;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseType;

/** Without a setting, an application gets the kind of connection that works for it. */
@ExtendWith(OutputCaptureExtension.class)
class ChoiceTest {
    private static void assertChoosesJdbc(DataSource source, String... properties) {
        try (Shop shop = Shop.start(source, properties)) {
            assertThat(shop.usesJdbc()).isTrue();
            shop.assertWorks();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"mariadb", "mysql", "postgres"})
    void nativeIsTheDefaultAndSharesRecordsWithJdbc(String server, CapturedOutput log) {
        String url = Databases.url(server);
        HikariDataSource pool = Databases.hikari(url + (server.equals("mysql") ? "?characterEncoding=latin1" : ""), 1);
        if (server.equals("postgres")) {
            Databases.administrator(url).execute("CREATE SCHEMA IF NOT EXISTS first AUTHORIZATION app");
        }
        pool.setConnectionInitSql(server.equals("postgres") ? "SET search_path = first, public"
                : "SET time_zone = '+08:00'");
        try (Shop first = Shop.start(Databases.hikari(url, 1), Shop.AUTO);
                Shop second = Shop.start(pool, "name=" + first.table())) {
            assertThat(first.usesJdbc()).isFalse();
            assertThat(log).contains("with the native driver, because", "because nebis.connections is application");
            for (String order : new String[] {"a", "A", "订单", "退款", "it's ? \\ {d}"}) {
                assertThat(first.orders().ship(order)).isEqualTo(second.orders().ship(order));
                assertThat(second.orders().pay(order)).isEqualTo(first.orders().pay(order));
            }
            assertThat(first.statuses(Databases.observer(url))).hasSize(10);
        }
    }

    @Test
    void aJavaTrustStore(@TempDir Path folder, CapturedOutput log) throws Exception {
        Path file = folder.resolve("trusted.p12");
        try (InputStream in = Files.newInputStream(Path.of(Databases.address("mariadb_tls_ca")));
                OutputStream out = Files.newOutputStream(file)) {
            KeyStore store = KeyStore.getInstance("PKCS12");
            store.load(null, null);
            store.setCertificateEntry("ca", CertificateFactory.getInstance("X.509").generateCertificate(in));
            store.store(out, "hunter2".toCharArray());
        }
        String url = Databases.url("mysql", Databases.address("mariadb_tls"))
                + "?sslMode=VERIFY_CA&trustCertificateKeyStorePassword=hunter2&trustCertificateKeyStoreUrl="
                + file.toUri();
        assertChoosesJdbc(Databases.hikari(url, 1), Shop.AUTO);
        assertThat(log).contains("because the native driver cannot connect").doesNotContain("hunter2");
        assertThatThrownBy(() -> Shop.start(Databases.hikari(url, 1), "nebis.connections=native").close())
                .hasStackTraceContaining("a TLS option");
    }

    @Test
    void aSchemaOfItsOwn() {
        String url = Databases.url("postgres");
        Databases.administrator(url).execute("CREATE SCHEMA IF NOT EXISTS shop AUTHORIZATION app");
        try (Shop shop = Shop.start(Databases.hikari(url + "?currentSchema=shop", 1), Shop.AUTO)) {
            shop.orders().pay("a");
            assertThat(shop.statuses(Databases.observer(url + "?currentSchema=shop"))).containsExactly(Shop.SUCCESS);
        }
    }

    @Test
    void aPasswordThatCodeSupplies(CapturedOutput log) {
        HikariDataSource pool = new HikariDataSource() {
            @Override
            public Credentials getCredentials() {
                return Credentials.of(Databases.USER, Databases.PASSWORD);
            }
        };
        pool.setJdbcUrl(Databases.url("mariadb"));
        assertChoosesJdbc(pool, Shop.AUTO);
        assertThat(log).contains("because Java code supplies its login");
    }

    @Test
    void aPasswordThatTheNativeDriverDoesNotSee(CapturedOutput log) {
        HikariDataSource pool = Databases.hikari(Databases.url("mariadb"), 1);
        pool.setPassword(null);
        pool.addDataSourceProperty("password", Databases.PASSWORD);
        assertChoosesJdbc(pool, Shop.AUTO);
        assertThat(log).contains("because the native driver cannot connect");
    }

    @Test
    void aDataSourceWithoutAUrl() throws SQLException {
        assertChoosesJdbc(Databases.pool("opaque", Databases.url("postgres"), 3), Shop.AUTO);
    }

    @Test
    void aWrongLoginOrAMissingTableIsExplained(CapturedOutput log) {
        String url = Databases.url("mariadb");
        String own = "nebis.idempotent.datasources.primary.";
        assertThatThrownBy(() -> Shop.start(Databases.hikari(url, 1), own + "username=nebis", own + "password=hunter2")
                .close()).hasStackTraceContaining("refused the application's login");
        assertThatThrownBy(() -> Shop.start(Databases.hikari(url, 1), own + "create-schema=false").close())
                .hasStackTraceContaining("create-schema=true").hasStackTraceContaining("nebis/sql/mysql/schema.sql");
        assertThat(log).doesNotContain("hunter2");
    }

    @ParameterizedTest
    @ValueSource(strings = {";MODE=MySQL;DATABASE_TO_LOWER=TRUE", ";MODE=PostgreSQL", ";DATABASE_TO_UPPER=FALSE"})
    void embeddedH2(String options) {
        assertChoosesJdbc(Databases.hikari(Databases.url("h2") + options, 2), Shop.AUTO);
    }

    @Test
    void anUnsupportedH2KeepsRecordsInMemoryOnlyIfItsRowsAreThere(CapturedOutput log, @TempDir Path folder) {
        try (Shop shop = Shop.start(Databases.hikari(Databases.url("h2") + ";MODE=Oracle", 2), Shop.AUTO,
                "logging.level.io.nebis=info")) {
            shop.assertWorks();
            assertThat(log).contains("Records are kept in memory", "the mode ORACLE");
        }
        assertThatThrownBy(() -> Shop.start(Databases.hikari("jdbc:h2:" + folder.resolve("shop") + ";MODE=Oracle", 2),
                Shop.AUTO).close()).hasStackTraceContaining("cannot hold Nebis's records")
                .hasStackTraceContaining("the mode ORACLE");
    }

    @Test
    void aTestDatabaseReplacesTheProductionSettings(CapturedOutput log) {
        assertChoosesJdbc(new EmbeddedDatabaseBuilder().setType(EmbeddedDatabaseType.H2).setName("test").build(),
                Shop.AUTO, "spring.datasource.url=" + Databases.url("postgres"), "logging.level.io.nebis=info",
                "nebis.idempotent.datasources.primary.create-schema=false");
        assertThat(log).contains("because the database is H2", "'pay' commits its record in its transaction");
    }

    /** An interrupt during I/O would close H2's file. */
    @Test
    void anH2FileSurvivesAnInterruptAndARestart(@TempDir Path folder) {
        String url = "jdbc:h2:" + folder.resolve("shop") + ";DB_CLOSE_ON_EXIT=FALSE";
        String receipt;
        try (Shop shop = Shop.start(Databases.hikari(url, 1), Shop.AUTO, "name=records")) {
            Thread.currentThread().interrupt();
            try {
                receipt = shop.orders().ship("a");
            } finally {
                assertThat(Thread.interrupted()).isTrue();
            }
        }
        try (Shop shop = Shop.start(Databases.hikari(url, 1), Shop.AUTO, "name=records")) {
            assertThat(shop.orders().ship("a")).isEqualTo(receipt);
        }
    }
}
