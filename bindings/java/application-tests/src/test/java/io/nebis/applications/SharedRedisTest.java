// SPDX-License-Identifier: Apache-2.0
package io.nebis.applications;

import static org.assertj.core.api.Assertions.assertThat;

import io.nebis.spring.Idempotent;
import java.util.List;
import org.junit.jupiter.api.Test;

class SharedRedisTest {
    @Test
    void servicesWithTheirOwnDatabasesCanShareRedis() {
        String redis = "spring.data.redis.url=redis://nebis-lock:lock-secret@" + System.getenv("NEBIS_TEST_REDIS");
        try (App one = App.start(List.of(Shop.class), redis);
                App other = App.start(List.of(Shop.class), redis, "spring.datasource.url=" + App.MARIADB)) {
            assertThat(one.bean(Shop.class).create("k1")).isNotEqualTo(other.bean(Shop.class).create("k1"));
        }
    }

    static class Shop {
        @Idempotent(bizType = "create", effects = "external", keyExpression = "#key", scope = "public")
        public String create(String key) {
            return App.unique();
        }
    }
}
