// SPDX-License-Identifier: Apache-2.0
package io.nebis.writes;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.condition.DisabledIfEnvironmentVariable;

@DisabledIfEnvironmentVariable(named = "NEBIS_MYSQLD", matches = ".+", disabledReason = "MySQL lacks RETURNING")
class MariadbWritesTest extends InnodbWriteCases {
    MariadbWritesTest() {
        super("jdbc:mariadb://" + System.getenv("NEBIS_TEST_MARIADB"));
    }

    @Override
    String nextIdQuery() {
        return "select nextval(ids)";
    }

    @Override
    List<String> ownStatements() {
        return Stream.concat(super.ownStatements().stream(), Stream.of("select next value for ids",
                "set statement max_statement_time = 60 for insert into ledger values (1)")).toList();
    }
}
