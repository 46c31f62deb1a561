// SPDX-License-Identifier: Apache-2.0
package io.nebis.bench;

import java.util.List;
import java.util.Locale;

/** A database of tools/servers, and the benchmark's own tables in it. */
enum Database {
    MYSQL("jdbc:mysql://%s/app?sslMode=DISABLED&allowPublicKeyRetrieval=true", "BIGINT AUTO_INCREMENT"),
    MARIADB("jdbc:mariadb://%s/app", "BIGINT AUTO_INCREMENT"),
    POSTGRES("jdbc:postgresql://%s/postgres", "BIGINT GENERATED ALWAYS AS IDENTITY");

    private final String url;
    private final String generatedKey;

    Database(String url, String generatedKey) {
        this.url = url;
        this.generatedKey = generatedKey;
    }

    static String address(String server) {
        String address = System.getenv("NEBIS_TEST_" + server);
        if (address == null) {
            throw new IllegalStateException("NEBIS_TEST_" + server + " is not set; run `make bench-spring`");
        }
        return address;
    }

    String label() {
        return name().toLowerCase(Locale.ROOT);
    }

    String url(String address) {
        return url.formatted(address);
    }

    List<String> schema() {
        return List.of("""
                CREATE TABLE bench_orders (id %s PRIMARY KEY, number VARCHAR(40) NOT NULL, user_id BIGINT NOT NULL,
                    sku VARCHAR(32) NOT NULL, cents BIGINT NOT NULL)""".formatted(generatedKey), """
                CREATE TABLE hand_record (id %s PRIMARY KEY, trace_id VARCHAR(128) NOT NULL UNIQUE,
                    biz_type VARCHAR(64) NOT NULL, status SMALLINT NOT NULL, response_body TEXT,
                    expire_time TIMESTAMP NOT NULL)""".formatted(generatedKey));
    }
}
