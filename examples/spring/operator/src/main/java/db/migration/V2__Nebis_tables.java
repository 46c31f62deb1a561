// SPDX-License-Identifier: Apache-2.0
package db.migration;

import java.sql.SQLException;
import java.util.List;
import org.flywaydb.core.api.migration.BaseJavaMigration;
import org.flywaydb.core.api.migration.Context;
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.datasource.init.ScriptUtils;

/** Creates the tables of Nebis with the scripts in the starter's jar. */
public class V2__Nebis_tables extends BaseJavaMigration {
    @Override
    public void migrate(Context context) throws SQLException {
        String product = context.getConnection().getMetaData().getDatabaseProductName();
        if (product.equals("H2")) {
            return; // in tests, Nebis creates its tables itself
        }
        String folder = "META-INF/nebis/sql/" + (product.equals("PostgreSQL") ? "postgres/" : "mysql/");
        for (String script : List.of("schema.sql", "admin.sql")) {
            ScriptUtils.executeSqlScript(context.getConnection(), new ClassPathResource(folder + script));
        }
        ScriptUtils.executeSqlScript(context.getConnection(), new ClassPathResource("db/nebis-grants.sql"));
    }
}
