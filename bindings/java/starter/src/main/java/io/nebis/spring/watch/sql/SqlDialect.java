// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.watch.sql;

import java.util.Locale;

/** The kinds of servers whose quoting, comments and catalogs differ. */
public enum SqlDialect {
    POSTGRES,
    /** Also MariaDB and TiDB. */
    MYSQL,
    /** Standard SQL, on a server that Nebis does not ask. */
    OTHER;

    /** Takes the product name that the driver reports, or null. */
    public static SqlDialect of(String product) {
        String name = String.valueOf(product).toLowerCase(Locale.ROOT);
        if (name.contains("postgres")) {
            return POSTGRES;
        }
        return name.contains("mysql") || name.contains("mariadb") ? MYSQL : OTHER;
    }
}
