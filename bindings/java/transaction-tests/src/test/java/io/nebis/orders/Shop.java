// SPDX-License-Identifier: Apache-2.0
package io.nebis.orders;

import com.zaxxer.hikari.HikariDataSource;
import io.nebis.spring.AbandonedCallback;
import io.nebis.transactions.FaultyDataSource;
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
import org.springframework.retry.annotation.EnableRetry;

/** An application on a Hikari pool of ten. */
@Configuration(proxyBeanMethods = false)
@EnableAutoConfiguration(exclude = JooqAutoConfiguration.class)
@EnableRetry
public class Shop {
    static final String H2 = "jdbc:h2:mem:orders";
    static volatile AbandonedCallback callback;

    /** {@code server} is a name of tools/servers. */
    static String url(String server) {
        String address = Objects.requireNonNull(System.getenv("NEBIS_TEST_" + server),
                "run the tests under `tools/servers run --strict mariadb mysql postgres --`");
        boolean isMariadb = "MARIADB".equals(server) && System.getenv("NEBIS_MYSQLD") == null;
        return "POSTGRES".equals(server) ? "jdbc:postgresql://" + address + "/postgres"
                : (isMariadb ? "jdbc:mariadb://" : "jdbc:mysql://") + address + "/app";
    }

    static SpringApplicationBuilder on(String url, boolean jpa, String service, Class<?>... beans) {
        return new SpringApplicationBuilder(Shop.class).sources(beans).bannerMode(Banner.Mode.OFF)
                .properties("logging.level.root=warn", "url=" + url, "spring.data.jpa.repositories.enabled=false",
                        "spring.jpa.hibernate.ddl-auto=none",
                        "spring.autoconfigure.exclude=" + (jpa ? "" : HibernateJpaAutoConfiguration.class.getName()),
                        "nebis.idempotent.table-name=step_record", "nebis.idempotent.service=" + service,
                        "nebis.idempotent.record-expire-hours=24", "nebis.idempotent.scope=public",
                        "nebis.idempotent.lock-expire-millis=60s", "nebis.idempotent.budget-millis=20s",
                        "nebis.idempotent.limits.start-timeout-millis=60s",
                        "nebis.idempotent.datasources.primary.create-schema=true");
    }

    @Bean
    DataSource dataSource(@Value("${url}") String url) {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(url);
        pool.setUsername("app");
        pool.setPassword("app-secret");
        pool.setMaximumPoolSize(10);
        pool.setMinimumIdle(1);
        if (url.startsWith("jdbc:mariadb:")) {
            pool.setConnectionInitSql("SET innodb_snapshot_isolation = ON"); // the default from MariaDB 11.6 on
        }
        return new FaultyDataSource(pool);
    }

    @Bean
    AbandonedCallback decide() {
        return request -> callback.decide(request);
    }
}
