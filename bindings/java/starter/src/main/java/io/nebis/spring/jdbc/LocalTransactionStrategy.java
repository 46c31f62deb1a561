// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.jdbc;

import io.nebis.jni.NativeEngine;
import io.nebis.jni.NativeException;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.boot.NebisSettings;
import io.nebis.spring.boot.Pools;
import io.nebis.spring.core.IdempotentMethod;
import io.nebis.spring.core.TransactionPlan;
import io.nebis.spring.core.TransactionStrategy;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;

/** Chooses between the modes atomic and execute for each method. */
final class LocalTransactionStrategy implements TransactionStrategy {
    private static final Logger LOG = LoggerFactory.getLogger(LocalTransactionStrategy.class);
    private static final String ELSEWHERE = "its transaction is not known to be on the database of its records";

    private final BeanFactory beans;
    private final ObjectProvider<NebisSettings> settings;
    private final Map<DataSource, Database> databases = new ConcurrentHashMap<>();

    LocalTransactionStrategy(BeanFactory beans, ObjectProvider<NebisSettings> settings) {
        this.beans = beans;
        this.settings = settings;
    }

    @Override
    public TransactionPlan plan(IdempotentMethod method) {
        DeclaredTransaction transaction = DeclaredTransaction.of(method, beans);
        String mode = method.requestedSetting("mode");
        if ("atomic".equalsIgnoreCase(mode)) {
            String obstacle = obstacle(method, transaction);
            if (obstacle != null) {
                throw new IllegalStateException("operation '" + method.name() + "' cannot have `mode: atomic`, because "
                        + obstacle + ". Change that, or set `mode: execute` for this operation.");
            }
            return new AtomicPlan(transaction, database(transaction));
        }
        if (mode == null && method.hasOwnSetting("claim")
                && "inside".equalsIgnoreCase(method.requestedSetting("claim"))) {
            checkClaimInside(method, transaction);
        }
        if (mode != null && !"execute".equalsIgnoreCase(mode)) {
            return null;
        }
        boolean transactional = transaction != null && transaction.writes();
        if (mode != null || !transactional || expectsOtherEffects(method)) {
            return new ExecutePlan(transactional, false);
        }
        String obstacle = isOnRecordDatabase(method, transaction) ? obstacle(method, transaction) : ELSEWHERE;
        if (obstacle != null) {
            LOG.info("Operation '{}' commits its record after its transaction, because {}", method.name(), obstacle);
            return new ExecutePlan(true, true);
        }
        LOG.info("Operation '{}' commits its record in its transaction", method.name());
        return new AtomicPlan(transaction, database(transaction));
    }

    @Override
    public void beforeCall(IdempotentMethod method) {
        String obstacle = "mark".equals(method.mode()) ? null : DynamicTransactions.obstacle();
        if (obstacle != null) {
            throw new IdempotentException("misconfigured", "operation '" + method.name() + "' is called inside "
                    + "@DSTransactional, but " + obstacle, 0, null, null);
        }
    }

    /** As a general setting, {@code claim: inside} applies only to the methods that can have it. */
    private void checkClaimInside(IdempotentMethod method, DeclaredTransaction transaction) {
        String obstacle = obstacle(method, transaction);
        if (obstacle == null && method.requestedSetting("shards") != null) {
            obstacle = "its records have `shards`";
        } else if (obstacle == null && !isOnRecordDatabase(method, transaction)) {
            obstacle = ELSEWHERE + " (`mode: atomic` says that it is)";
        }
        if (obstacle != null) {
            throw new IllegalStateException("operation '" + method.name() + "' cannot have `claim: inside`, because "
                    + obstacle + ". Change that, or remove `claim` from this operation.");
        }
    }

    /** A future's work outlasts the transaction, and these settings serve effects that a rollback does not undo. */
    private static boolean expectsOtherEffects(IdempotentMethod method) {
        return method.returnsFuture() || method.requestedSetting("outcome-resolver") != null
                || method.requestedSetting("transaction-hooks") != null;
    }

    private boolean isOnRecordDatabase(IdempotentMethod method, DeclaredTransaction transaction) {
        NebisSettings known = settings.getIfAvailable();
        if (known == null || transaction.dataSource() == null || method.requestedSetting("shards") != null
                || isRouting(transaction.dataSource())) {
            return false;
        }
        String name = Objects.requireNonNullElse(method.requestedSetting("datasource-name"), "primary");
        boolean hosted = "host-sql".equals(known.get("datasources." + name + ".driver"));
        String records = hosted ? known.hostLocation("datasources." + name) : recordLocation(name);
        if (records.isEmpty() && !hosted) {
            return false;
        }
        return known.borrowedDataSource(name) == transaction.dataSource()
                || !records.isEmpty() && records.equals(database(transaction).location());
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

    /** A routing data source chooses its database for each transaction. Several libraries have their own kind. */
    private static boolean isRouting(DataSource dataSource) {
        return Pools.layers(dataSource).flatMap(Wrappers::types).map(Class::getSimpleName)
                .anyMatch(name -> name.contains("Routing") || name.contains("Sharding"));
    }

    /** Returns why the method's transaction cannot write a record, or null. */
    private String obstacle(IdempotentMethod method, DeclaredTransaction transaction) {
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
        return database(transaction).obstacle();
    }

    private Database database(DeclaredTransaction transaction) {
        return databases.computeIfAbsent(transaction.dataSource(), Database::inspect);
    }
}
