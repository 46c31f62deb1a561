// SPDX-License-Identifier: Apache-2.0
package io.nebis.applications;

import static org.assertj.core.api.Assertions.assertThat;

import com.alibaba.druid.pool.DruidDataSource;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Controllers with {@code claim: inside}, behind Druid's SQL firewall. */
class InsideFailuresTest extends FailureCases {
    @Override
    List<String> properties() {
        return List.of("nebis.idempotent.claim=inside", "spring.datasource.url=" + App.MARIADB,
                "spring.datasource.type=" + Firewalled.class.getName());
    }

    public static class Firewalled extends DruidDataSource {
        private static final long serialVersionUID = 1L;

        Firewalled() throws SQLException {
            setFilters("wall");
        }
    }

    @Test
    void aRolledBackRequestLeavesNoRecord() {
        String count = "SELECT count(*) FROM idempotent_record";
        long before = jdbc.queryForObject(count, long.class);
        assertThat(fail("/transactional", this::writeAndRefuse).body()).contains("balance too low");
        assertThat(jdbc.queryForObject(count, long.class)).isEqualTo(before);
    }
}
