// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.effects;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** What counts as a write. */
class SqlKindTest {
    @Test
    void statements() {
        assertThat(List.of("SELECT count(*) FROM a FOR UPDATE ", "/* x */ -- y\n (select update_time from a);",
                "WITH b AS (SELECT 1) SELECT * FROM b", "select nextval('ids')"))
                .allMatch(sql -> SqlKind.of(sql) == SqlKind.READ);
        assertThat(List.of("{call pay(?)}", "select pay(?)", "select * from pay(?)", "select 1; delete from a",
                "WITH b AS (UPDATE a SET c = 1 RETURNING c) SELECT * FROM b", "TRUNCATE a"))
                .allMatch(sql -> SqlKind.of(sql) == SqlKind.OTHER);
    }

    @Test
    void settings() {
        assertThat(List.of("SET search_path TO shop", "set names utf8mb4", "USE shop"))
                .allMatch(sql -> SqlKind.of(sql) == SqlKind.READ);
        assertThat(List.of("SET STATEMENT a = 1 FOR DELETE FROM b", "set autocommit = 1", "SET @a = pay(1)"))
                .allMatch(sql -> SqlKind.of(sql) == SqlKind.OTHER);
    }
}
