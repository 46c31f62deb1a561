// SPDX-License-Identifier: Apache-2.0
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import javax.sql.DataSource;
import org.apache.seata.core.context.RootContext;
import org.apache.seata.rm.RMClient;
import org.apache.seata.rm.datasource.DataSourceProxy;
import org.mariadb.jdbc.MariaDbDataSource;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * A service with Seata's own AT client. POST /mariadb and POST /postgres run the lines of the body as one branch of the
 * global transaction in the header TX_XID. Arguments: its port, MariaDB's port, PostgreSQL's port, the witness schema.
 */
public final class Branch {
    private static final String UNDO_LOG = "CREATE TABLE IF NOT EXISTS undo_log (id SERIAL, branch_id BIGINT NOT NULL,"
            + " xid VARCHAR(128) NOT NULL, context VARCHAR(128) NOT NULL, rollback_info %s NOT NULL,"
            + " log_status INT NOT NULL, log_created %2$s NOT NULL, log_modified %2$s NOT NULL,"
            + " UNIQUE (xid, branch_id))";

    public static void main(String[] arguments) throws Exception {
        DataSource mariadb = new MariaDbDataSource(
                "jdbc:mariadb://127.0.0.1:" + arguments[1] + "/app?user=app&password=app-secret");
        PGSimpleDataSource postgres = new PGSimpleDataSource();
        postgres.setUrl("jdbc:postgresql://127.0.0.1:" + arguments[2] + "/postgres?user=app&password=app-secret");
        String witness = Files.readString(Path.of(arguments[3]));
        run(mariadb, witness, UNDO_LOG.formatted("LONGBLOB", "DATETIME(6)"));
        run(postgres, witness, UNDO_LOG.formatted("BYTEA", "TIMESTAMP"));

        RMClient.init("branch", "default_tx_group");
        HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", Integer.parseInt(arguments[0])), 0);
        DataSource mariadbProxy = new DataSourceProxy(mariadb);
        DataSource postgresProxy = new DataSourceProxy(postgres);
        server.createContext("/mariadb", exchange -> serve(mariadbProxy, exchange));
        server.createContext("/postgres", exchange -> serve(postgresProxy, exchange));
        server.start();
        Files.writeString(Path.of("ready"), Long.toString(ProcessHandle.current().pid()));
    }

    private static void serve(DataSource database, HttpExchange exchange) throws IOException {
        String answer = "ok";
        RootContext.bind(exchange.getRequestHeaders().getFirst("TX_XID"));
        try {
            run(database, new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8).split("\n"));
        } catch (SQLException | RuntimeException failure) {
            answer = failure.toString();
        } finally {
            RootContext.unbind();
        }
        byte[] body = answer.getBytes(StandardCharsets.UTF_8);
        exchange.sendResponseHeaders(answer.equals("ok") ? 200 : 500, body.length);
        exchange.getResponseBody().write(body);
        exchange.close();
    }

    private static void run(DataSource database, String... statements) throws SQLException {
        try (Connection connection = database.getConnection()) {
            connection.setAutoCommit(false);
            for (String text : statements) {
                try (Statement statement = connection.createStatement()) {
                    statement.execute(text);
                }
            }
            connection.commit();
        }
    }
}
