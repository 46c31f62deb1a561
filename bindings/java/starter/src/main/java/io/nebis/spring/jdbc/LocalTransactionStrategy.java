// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.jdbc;

import io.nebis.engine.NativeEngine;
import io.nebis.engine.foreign.NativeException;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.attempt.TransactionPlan;
import io.nebis.spring.attempt.TransactionStrategy;
import io.nebis.spring.boot.NebisSettings;
import io.nebis.spring.connection.Pools;
import io.nebis.spring.declare.DeclaredMethod;
import io.nebis.spring.declare.IdempotentMethod;
import io.nebis.spring.declare.ReachableCalls;
import io.nebis.spring.jdbc.ExecutePlan.Marking;
import io.nebis.spring.support.Supertypes;
import io.nebis.spring.watch.effects.DeclaredEffects;
import io.nebis.spring.watch.effects.WriteMark;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.util.StringUtils;

/** Chooses between the modes atomic and execute for each method. */
final class LocalTransactionStrategy implements TransactionStrategy {
    private static final Logger LOG = LoggerFactory.getLogger(LocalTransactionStrategy.class);
    private static final String ELSEWHERE = "its transaction is not known to be on the database of its records";
    private static final String RETRYABLE = "retryable-exceptions";
    private static final WriteMark.RecordDatabase NO_DATABASE = (call, mark, connection, isolation) -> false;

    private final ListableBeanFactory beans;
    private final ObjectProvider<NebisSettings> settings;
    private final Map<List<DataSource>, Database> databases = new ConcurrentHashMap<>();

    LocalTransactionStrategy(ListableBeanFactory beans, ObjectProvider<NebisSettings> settings) {
        this.beans = beans;
        this.settings = settings;
    }

    @Override
    public TransactionPlan plan(DeclaredMethod method) {
        DeclaredTransaction transaction = DeclaredTransaction.of(method, beans);
        String mode = method.requestedSetting("mode");
        boolean hasStepsInTransaction = StepsInTransaction.isWanted(method, transaction);
        if (method.effects() == DeclaredEffects.DATABASE && !method.returnsFuture() && transaction != null
                && transaction.writes() && transaction.dataSource() == null) {
            throw new IllegalArgumentException("it has effects = \"database\", but its writes cannot be watched: its "
                    + "transaction manager has no JDBC DataSource. Change that, or use effects = \"external\"");
        }
        if (transaction != null && transaction.writes()) {
            checkRetryableExceptions(method, transaction);
        }
        if (hasStepsInTransaction) {
            return stepsPlan(method, transaction);
        }
        if ("atomic".equalsIgnoreCase(mode)) {
            String obstacle = obstacle(method, transaction);
            if (obstacle != null) {
                throw new IllegalStateException("operation '" + method.name() + "' cannot have `mode: atomic`, because "
                        + obstacle + ". Change that, or set `mode: execute` for this operation.");
            }
            return atomicPlan(method, transaction);
        }
        if (mode == null && method.hasOwnSetting("claim")
                && "inside".equalsIgnoreCase(method.requestedSetting("claim"))) {
            checkClaimInside(method, transaction);
        }
        if (mode != null && !"execute".equalsIgnoreCase(mode)) {
            return null;
        }
        boolean transactional = transaction != null && transaction.writes();
        DeclaredTransaction writing = transactional ? transaction : null;
        if (declaresStartOrEnd(method)) {
            return externalPlan(method, writing);
        }
        if (mode != null || !transactional || expectsOtherEffects(method)) {
            boolean hasOnlyInnerTransactions = method.effects() == DeclaredEffects.DATABASE && !transactional
                    && !method.returnsFuture();
            return hasOnlyInnerTransactions ? markingPlan(method, null, Marking.BEFORE_WRITES)
                    : ExecutePlan.withoutMarks(writing);
        }
        String obstacle = isOnRecordDatabase(method, transaction) ? obstacle(method, transaction) : ELSEWHERE;
        if (obstacle != null) {
            LOG.info("Operation '{}' commits its record after its transaction, because {}", method.name(), obstacle);
            learnLastingWrites(method, transaction);
            return new ExecutePlan(transaction, Marking.BEFORE_WRITES, NO_DATABASE, null);
        }
        LOG.info("Operation '{}' commits its record in its transaction", method.name());
        return atomicPlan(method, transaction);
    }

    /** The rows of any other "database" method are its effect, so whoever finds that has found them. */
    @Override
    public boolean hasOwnRows(IdempotentMethod method) {
        DeclaredTransaction transaction = DeclaredTransaction.of(method, beans);
        boolean isExternal = method.effects() == DeclaredEffects.EXTERNAL;
        if (transaction == null || !transaction.writes()) {
            return isExternal && !method.annotation().commitsIn().isEmpty();
        }
        return isExternal || method.hasSteps() || "atomic".equals(method.mode());
    }

    @Override
    public void beforeCall(IdempotentMethod method) {
        String obstacle = "mark".equals(method.mode()) ? null : DynamicTransactions.obstacle();
        if (obstacle != null) {
            throw new IdempotentException("misconfigured", "operation '" + method.name() + "' is called inside "
                    + "@DSTransactional, but " + obstacle, 0, null, null);
        }
    }

    /** A general list frees no key after a write, so it contradicts nothing. */
    private static void checkRetryableExceptions(DeclaredMethod method, DeclaredTransaction transaction) {
        boolean acceptsRepeats = "retry".equals(method.requestedSetting("on-unknown"));
        String listed = method.hasOwnSetting(RETRYABLE) && !acceptsRepeats ? method.requestedSetting(RETRYABLE) : "";
        for (String name : StringUtils.tokenizeToStringArray(listed, ",")) {
            Class<?> type = Supertypes.loadSubtype(name, Throwable.class, method.targetClass().getClassLoader());
            if (type != null && transaction.insistsOnCommit(type)) {
                throw new IllegalArgumentException(name + " is retryable, but noRollbackFor commits its writes, which "
                        + "the retry would repeat; remove it from retryableExceptions or from noRollbackFor");
            }
        }
    }

    /** As a general setting, {@code claim: inside} applies only to the methods that can have it. */
    private void checkClaimInside(DeclaredMethod method, DeclaredTransaction transaction) {
        String obstacle = obstacle(method, transaction);
        if (obstacle == null && method.requestedSetting("shards") != null) {
            obstacle = "its records have `shards`";
        } else if (obstacle == null && (transaction.routes() || !isOnRecordDatabase(method, transaction))) {
            obstacle = ELSEWHERE + " (`mode: atomic` says that it is)";
        }
        if (obstacle != null) {
            throw new IllegalStateException("operation '" + method.name() + "' cannot have `claim: inside`, because "
                    + obstacle + ". Change that, or remove `claim` from this operation.");
        }
    }

    /** A future's work outlasts the transaction, and these settings serve effects that a rollback does not undo. */
    private static boolean expectsOtherEffects(DeclaredMethod method) {
        return method.returnsFuture() || method.requestedSetting("outcome-resolver") != null
                || method.requestedSetting("transaction-hooks") != null;
    }

    /** Returns whether a blocking "external" request says when its effects begin or end. */
    private static boolean declaresStartOrEnd(DeclaredMethod method) {
        boolean isDeclared = method.annotation().marksEffectStart() || !method.annotation().commitsIn().isEmpty();
        boolean isPlainRequest = !method.isStep() && !method.hasSteps() && !method.returnsFuture();
        return method.effects() == DeclaredEffects.EXTERNAL && isDeclared && isPlainRequest;
    }

    private ExecutePlan externalPlan(DeclaredMethod method, DeclaredTransaction writing) {
        if (method.annotation().marksEffectStart()) {
            String obstacle = secondConnectionObstacle(method);
            if (obstacle == null) {
                return markingPlan(method, writing, Marking.BEFORE_WRITES_AND_EFFECTS);
            }
            LOG.warn("Operation '{}' needs an operator after a crash even before markEffectStart(), because {}. Its "
                    + "mark would need a second connection while a transaction is open (see "
                    + "docs/spring/details.md).", method.name(), obstacle);
        }
        return method.annotation().commitsIn().isEmpty() ? ExecutePlan.withoutMarks(writing)
                : markingPlan(method, writing, Marking.BEFORE_METHOD);
    }

    /** Returns why open transactions could keep Nebis from getting a connection, or null. */
    private String secondConnectionObstacle(DeclaredMethod method) {
        NebisSettings known = settings.getIfAvailable();
        if (known != null && known.takesPooledConnections("datasources." + dataSourceName(method))) {
            return "Nebis borrows its connections from the application's pool";
        }
        DataSource borrowed = known == null ? null : known.borrowedPool(dataSourceName(method));
        for (DataSource pool : borrowed != null ? List.of(borrowed)
                : beans.getBeanProvider(DataSource.class).stream().toList()) {
            try {
                if (inspect(pool).mayBeBehindPooler()) {
                    return "its database is behind a connection pooler";
                }
            } catch (SQLException | RuntimeException unavailable) {
                LOG.debug("Operation '{}' cannot inspect this DataSource", method.name(), unavailable);
                return "a DataSource could not be inspected, and may be behind a connection pooler";
            }
        }
        return null;
    }

    private void learnLastingWrites(DeclaredMethod method, DeclaredTransaction transaction) {
        try {
            if (method.effects() == DeclaredEffects.DATABASE && Pools.layers(transaction.dataSource())
                    .noneMatch(layer -> Pools.shards(layer) || Pools.choosesTarget(layer))) {
                inspect(transaction.dataSource());
            }
        } catch (RuntimeException unavailable) {
            LOG.debug("Operation '{}' cannot inspect its DataSource", method.name(), unavailable);
        }
    }

    private Database inspect(DataSource pool) {
        return databases.computeIfAbsent(List.of(pool, pool), key -> Database.inspect(pool, pool));
    }

    private ExecutePlan markingPlan(DeclaredMethod method, DeclaredTransaction writing, Marking marking) {
        WriteMark.RecordDatabase records = recordDatabase(method);
        CompletingMethod completing =
                method.annotation().commitsIn().isEmpty() ? null : CompletingMethod.install(method, beans);
        if (completing != null && records == NO_DATABASE) {
            completing.unmarked();
        }
        return new ExecutePlan(writing, marking, records, completing);
    }

    private StepsPlan stepsPlan(DeclaredMethod method, DeclaredTransaction transaction) {
        String obstacle = isOnRecordDatabase(method, transaction) ? obstacle(method, transaction) : ELSEWHERE;
        if (obstacle != null) {
            throw StepsInTransaction.separateCommits(obstacle);
        }
        Database database = database(method, transaction);
        StepsInTransaction.checkIsolation(transaction, database);
        String shortage = secondConnectionObstacle(method);
        if (shortage != null) {
            LOG.warn("Operation '{}' records its steps on a second connection while its transaction is open, and {}. "
                    + "Allow more connections there than requests run at once, or they get `unavailable`.",
                    method.name(), shortage);
        }
        return new StepsPlan(transaction, database);
    }

    private AtomicPlan atomicPlan(DeclaredMethod method, DeclaredTransaction transaction) {
        String sender = "inside".equalsIgnoreCase(method.requestedSetting("claim"))
                ? new ReachableCalls(method, beans).sender() : null;
        if (sender != null && method.hasOwnSetting("claim")) {
            throw new IllegalArgumentException("it has `claim: inside`, but " + sender + " calls another service, "
                    + "which a retry after a crash would repeat; remove `claim` from this operation");
        }
        return new AtomicPlan(transaction, database(method, transaction), transaction.routes() || sender != null);
    }

    /** It is enough that the transaction can be there. Each call checks its connection. */
    private boolean isOnRecordDatabase(DeclaredMethod method, DeclaredTransaction transaction) {
        NebisSettings known = settings.getIfAvailable();
        if (known == null || transaction.dataSource() == null || method.requestedSetting("shards") != null
                || Pools.layers(transaction.dataSource()).anyMatch(Pools::shards)) {
            return false;
        }
        String name = dataSourceName(method);
        boolean hosted = "host-sql".equals(known.get("datasources." + name + ".driver"));
        String records = hosted ? known.hostLocation("datasources." + name) : recordLocation(name);
        if (records.isEmpty() && !hosted) {
            return false;
        }
        boolean borrowed = transaction.routes() ? records.isEmpty() && known.borrowedPool(name) != null
                : known.borrowedDataSource(name) == transaction.dataSource();
        return borrowed || !records.isEmpty() && records.equals(database(method, transaction).location());
    }

    /** If the application has no certain way to the records, each mark commits first, on Nebis's own connection. */
    private WriteMark.RecordDatabase recordDatabase(DeclaredMethod method) {
        NebisSettings known = settings.getIfAvailable();
        List<DataSource> sources = beans.getBeanProvider(DataSource.class).stream().toList();
        if (known == null || method.requestedSetting("shards") != null
                || sources.stream().flatMap(Pools::layers).anyMatch(Pools::shards)) {
            return NO_DATABASE;
        }
        DataSource borrowed = known.borrowedPool(dataSourceName(method));
        String records = borrowed != null ? "" : recordLocation(dataSourceName(method));
        for (DataSource pool : borrowed != null ? List.of(borrowed) : sources) {
            try {
                Database database = inspect(pool);
                boolean hasRecords = pool == borrowed || !records.isEmpty() && records.equals(database.location());
                if (hasRecords && database.obstacle() == null) {
                    return database;
                }
            } catch (RuntimeException unavailable) {
                LOG.debug("Operation '{}' marks no record through this DataSource", method.name(), unavailable);
            }
        }
        return NO_DATABASE;
    }

    private static String dataSourceName(DeclaredMethod method) {
        return Objects.requireNonNullElse(method.requestedSetting("datasource-name"), "primary");
    }

    private String recordLocation(String dataSource) {
        try {
            return beans.getBean(NativeEngine.class).storeLocation(dataSource);
        } catch (NativeException e) {
            if (!"no-data-source".equals(e.code())) {
                throw e;
            }
            return "";  // registering the operation reports the wrong name
        }
    }

    /** Returns why the method's transaction cannot write a record, or null. */
    private String obstacle(DeclaredMethod method, DeclaredTransaction transaction) {
        if (transaction == null) {
            return "its method is not @Transactional";
        }
        if (!transaction.writes()) {
            return "its @Transactional is read-only or allows running without a transaction";
        }
        if (method.returnsFuture()) {
            return "its future may complete after the commit";
        }
        if (transaction.dataSource() == null) {
            return "its transaction manager has no JDBC DataSource";
        }
        return database(method, transaction).obstacle();
    }

    /** Behind a routing data source, this is the database of the records, whichever target is the default. */
    private Database database(DeclaredMethod method, DeclaredTransaction transaction) {
        NebisSettings known = settings.getIfAvailable();
        DataSource pool = known != null && transaction.routes() ? known.borrowedPool(dataSourceName(method)) : null;
        return databases.computeIfAbsent(
                List.of(transaction.dataSource(), Objects.requireNonNullElse(pool, transaction.dataSource())),
                sources -> Database.inspect(sources.get(0), sources.get(1)));
    }
}
