// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.connection.host;

import io.nebis.engine.SqlHost;
import io.nebis.engine.Statement;
import java.sql.SQLException;
import java.util.List;

/** Runs the engine's statements with the application's JDBC driver. */
public final class JdbcHost extends SqlHost<JdbcSession> {
    private final HostThreads threads = new HostThreads("nebis-jdbc");
    private final JdbcSessions sessions;

    /** Connects on first use. */
    public JdbcHost(Connector connector) {
        sessions = new JdbcSessions(connector, threads);
    }

    @Override
    protected JdbcSession borrow(Purpose purpose, long timeoutMillis) throws SQLException {
        return sessions.borrow(purpose, timeoutMillis);
    }

    @Override
    protected Replies run(JdbcSession session, List<Statement> statements, Phase phase, long timeoutMillis) {
        JdbcRun run = new JdbcRun(session, statements, phase);
        session.setLastRun(run);
        run.start(threads);
        return run.await(timeoutMillis);
    }

    @Override
    protected Replies resume(JdbcSession session, long timeoutMillis) {
        return timeoutMillis == 0 ? session.lastRun().stop() : session.lastRun().await(timeoutMillis);
    }

    @Override
    protected void giveBack(JdbcSession session, boolean discard) {
        if (discard) {
            session.markBroken();
        }
        sessions.giveBack(session);
    }

    @Override
    public void close() {
        sessions.close();
        threads.close();
    }
}
