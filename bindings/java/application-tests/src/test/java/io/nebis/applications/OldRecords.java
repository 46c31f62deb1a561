// SPDX-License-Identifier: Apache-2.0
package io.nebis.applications;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;

/** A new PostgreSQL database with the rows that an earlier release has stored. */
final class OldRecords {
    private final String url;
    private final JdbcTemplate jdbc;

    OldRecords(String dump) {
        String name = "old_" + App.unique().replace("-", "");
        new JdbcTemplate(new DriverManagerDataSource(App.POSTGRES, "admin", "admin-secret"))
                .execute("CREATE DATABASE " + name + " OWNER app");
        url = App.POSTGRES.replaceFirst("postgres$", name);
        jdbc = new JdbcTemplate(new DriverManagerDataSource(url, "app", "app-secret"));
        start(List.of()).close(); // creates the tables
        new ResourceDatabasePopulator(new ClassPathResource(dump)).execute(jdbc.getDataSource());
        jdbc.update("UPDATE idempotent_record SET expire_time = ?",
                System.currentTimeMillis() + Duration.ofDays(1).toMillis());
    }

    /** Starts an application that replays a record however old it is, and reads it for every request. */
    App start(List<Class<?>> beans, String... properties) {
        return App.start(beans, Stream.concat(Stream.of("spring.datasource.url=" + url, App.EXTERNAL,
                "nebis.idempotent.on-finished=replay", "nebis.idempotent.local-cache-millis=0"), Stream.of(properties))
                .toArray(String[]::new));
    }

    /** Moves the records to other keys, so that the request is a new one. It must then leave their keys free. */
    void assertLeavesOldKeyFree(Runnable request) {
        String keys = "SELECT encode(trace_id, 'escape') FROM idempotent_record";
        List<String> oldKeys = jdbc.queryForList(keys, String.class);
        jdbc.update("UPDATE idempotent_record SET trace_id = trace_id || '-moved'");
        request.run();
        assertThat(jdbc.queryForList(keys, String.class)).hasSizeGreaterThan(oldKeys.size())
                .doesNotContainAnyElementsOf(oldKeys);
    }
}
