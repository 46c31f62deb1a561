// SPDX-License-Identifier: Apache-2.0
package io.nebis.transactions;

import com.zaxxer.hikari.HikariDataSource;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import javax.sql.DataSource;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.Banner;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration;
import org.springframework.boot.jooq.autoconfigure.JooqAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** A Spring Boot application on a database of tools/servers. */
@Configuration(proxyBeanMethods = false)
@EnableAutoConfiguration(exclude = JooqAutoConfiguration.class)
public class Application {
    enum Server {
        /** With NEBIS_MYSQLD, tools/servers starts MySQL in its place. */
        MARIADB(System.getenv("NEBIS_MYSQLD") == null ? "jdbc:mariadb://%s/app" : "jdbc:mysql://%s/app"),
        MYSQL("jdbc:mysql://%s/app"),
        POSTGRES("jdbc:postgresql://%s/postgres");

        private final String pattern;

        Server(String pattern) {
            this.pattern = pattern;
        }

        String url() {
            return pattern.formatted(Objects.requireNonNull(System.getenv("NEBIS_TEST_" + name()),
                    "run the tests under `tools/servers run --strict mariadb mysql postgres --`"));
        }
    }

    static SpringApplicationBuilder on(Server server, boolean jpa, Path folder) {
        SpringApplicationBuilder builder = new SpringApplicationBuilder(Application.class).bannerMode(Banner.Mode.OFF)
                .properties("logging.level.root=warn", "url=" + server.url(),
                        "nebis.idempotent.effects=database", "nebis.idempotent.failure-expression=none",
                        "nebis.idempotent.record-expire-hours=24",
                        // The JDBC and JPA tests share most cases, so these run on both kinds of connection.
                        "nebis.connections=" + (jpa ? "application" : "native"),
                        "spring.data.jpa.repositories.enabled=false",
                        "spring.autoconfigure.exclude=" + (jpa ? "" : HibernateJpaAutoConfiguration.class.getName()),
                        "nebis.idempotent.table-name=tx_record", "nebis.idempotent.service=" + folder.getFileName(),
                        "nebis.idempotent.limits.start-timeout-millis=60s", "nebis.idempotent.budget-millis=9s",
                        "nebis.idempotent.datasources.primary.create-schema=true",
                        "nebis.idempotent.datasources.file.url=jdbc:sqlite:" + folder.resolve("records.db"),
                        "nebis.idempotent.datasources.file.create-schema=true");
        addDataSource(builder, "same", server.url().replace("127.0.0.1", "localhost").replace("jdbc:", ""));
        addDataSource(builder, "other", (server == Server.POSTGRES ? Server.MARIADB : Server.POSTGRES).url());
        List.of("inSqlite.datasource-name=file", "openInSqlite.datasource-name=file", "named.datasource-name=same",
                "elsewhere.datasource-name=other", "misplaced.datasource-name=other",
                "misplaced.table-name=tx_" + server.name().toLowerCase(Locale.ROOT),
                "snapshot.lock-renew.renew-interval-millis=20")
                .forEach(setting -> builder.properties("nebis.idempotent.operations." + setting));
        return builder;
    }

    private static void addDataSource(SpringApplicationBuilder builder, String name, String url) {
        String section = "nebis.idempotent.datasources." + name;
        builder.properties(section + ".url=" + url, section + ".username=app", section + ".password=app-secret",
                section + ".create-schema=true");
    }

    /** An instance that dies right after its commit. The arguments are the server, the folder and the key. */
    public static void main(String[] arguments) throws Exception {
        var context = on(Server.valueOf(arguments[0]), false, Path.of(arguments[1])).sources(Payments.class).run();
        context.getBean(Payments.class).onNextRun(() -> "receipt of the dead instance");
        FaultyDataSource.of(context).onNextCommit(connection -> {
            connection.commit();
            Runtime.getRuntime().halt(137);
        });
        context.getBean(Payments.class).required(arguments[2]);
        System.exit(1);
    }

    @Bean
    DataSource dataSource(@Value("${url}") String url) {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(url);
        pool.setUsername("app");
        pool.setPassword("app-secret");
        pool.setMaximumPoolSize(4);
        if (url.startsWith("jdbc:mariadb:")) {
            pool.setConnectionInitSql("SET innodb_snapshot_isolation = ON"); // the default from MariaDB 11.6 on
        }
        return new FaultyDataSource(pool);
    }
}
