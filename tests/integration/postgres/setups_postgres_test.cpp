// SPDX-License-Identifier: Apache-2.0
#include "deployment.hpp"
#include "support/other_host.hpp"

#include <gmock/gmock.h>

#include <future>

// Servers, roles and tables as they are set up in production.
namespace {

using namespace nebis;
using namespace nebis::test;
using std::chrono::seconds;
using testing::AllOf;
using testing::HasSubstr;

constexpr const char* primary = "postgres-replicated-primary";
constexpr const char* standby = "postgres-replicated-replica";

void as_admin(const std::string& sql) { ForeignSession(server().address()).run(sql); }

void expect_refused(const Deployment& deployment, const std::string& words) {
    EXPECT_THAT(error_text(deployment.start()), HasSubstr(words));
    const Ended doctor = deployment.command({"doctor"});
    EXPECT_NE(doctor.code, 0);
    EXPECT_THAT(doctor.err, HasSubstr(words));
}

TEST(PostgresSetup, the_tests_role_has_no_special_rights) {
    EXPECT_EQ(ForeignSession(server().address(), server().options().username)
                  .run("SELECT rolsuper OR rolcreaterole OR rolcreatedb OR rolreplication OR rolbypassrls OR "
                       "has_database_privilege('postgres', 'CREATE, TEMPORARY') FROM pg_roles WHERE rolname = user"),
              "f");
}

TEST(PostgresSetup, an_unlogged_table_is_refused) {
    const Table table(server().options());
    for (const std::string& name : {table.name(), std::string("idempotent_meta")}) {
        as_admin("ALTER TABLE " + name + " SET UNLOGGED");
        expect_refused({server().address(), table.name(), "username: app"}, "ALTER TABLE " + name + " SET LOGGED");
        as_admin("ALTER TABLE " + name + " SET LOGGED");
    }
    EXPECT_EQ(error_text(table.store().verify(soon())), "ok");
}

TEST(PostgresSetup, fsync_off_is_a_warning) {
    const Deployment quick(server().address(), Table::fresh_name(), "username: app, create-schema: true");
    EXPECT_THAT(quick.start().value().warnings(), testing::Contains(HasSubstr("`fsync=off`")));
    EXPECT_THAT(quick.command({"doctor"}).err, HasSubstr("`fsync=off`"));
    const Server durable("postgres");
    EXPECT_THAT(
        Deployment(durable.address(), "records", "username: app, create-schema: true").start().value().warnings(),
        testing::Not(testing::Contains(HasSubstr("fsync"))));
}

TEST(PostgresSetup, a_role_with_select_only_is_refused) {
    const Table table(server().options());
    as_admin(create_login("reader") + "; GRANT SELECT ON ALL TABLES IN SCHEMA public TO reader");
    expect_refused({server().address(), table.name(), "username: reader"},
                   "GRANT INSERT, UPDATE, DELETE ON " + table.name() + " TO reader;");
}

TEST(PostgresSetup, each_missing_right_is_named) {
    const std::string table = Table::fresh_name(), archive = table + "_archive";
    auto owner = server().options();
    owner.archive.enabled = true;
    postgres::store(owner, table)->create_schema(soon()).value();
    auto options = server().worker_options(table);
    options.archive.enabled = true;
    as_admin("GRANT SELECT, INSERT, DELETE ON " + archive + " TO worker");
    const auto store = postgres::store(options, table);
    const auto expect_needed = [&](const std::string& name, const std::vector<std::string>& rights) {
        for (const std::string& right : rights) {
            as_admin("REVOKE " + right + " ON " + name + " FROM worker");
            const std::string grant = "GRANT " + right + " ON " + name + " TO worker;";
            EXPECT_THAT(error_text(store->verify(soon())), HasSubstr(grant));
            as_admin(grant);
        }
    };
    expect_needed(table, {"SELECT", "INSERT", "UPDATE", "DELETE"});
    expect_needed("idempotent_meta", {"SELECT", "INSERT", "UPDATE"});
    expect_needed("idempotent_key_rule", {"SELECT", "INSERT", "UPDATE"});
    expect_needed(archive, {"SELECT", "INSERT", "DELETE"});
    EXPECT_EQ(error_text(store->verify(soon())), "ok");
    EXPECT_EQ(error_text(store->open(soon()).value()->clean({.limit = 10}, soon())), "ok");

    as_admin("ALTER TABLE " + table + " ENABLE ROW LEVEL SECURITY");
    EXPECT_THAT(error_text(store->verify(soon())), HasSubstr("row-level security and no policy"));
    as_admin("CREATE POLICY everything ON " + table + " TO worker USING (true)");
    EXPECT_EQ(error_text(store->verify(soon())), "ok");
}

TEST(PostgresSetup, a_read_only_role_is_refused) {
    const Table table(server().options());
    as_admin(create_login("frozen") + " IN ROLE app; ALTER ROLE frozen SET default_transaction_read_only = on");
    expect_refused({server().address(), table.name(), "username: frozen, create-schema: true"}, "read-only");
}

TEST(PostgresSetup, a_role_with_its_own_schema_uses_the_tables_on_its_search_path) {
    const Table first(server().options());
    ASSERT_TRUE(first.begin("k"));
    as_admin(create_login("second") + " IN ROLE app; CREATE SCHEMA AUTHORIZATION second");
    auto options = server().options();
    log_in_as(options, "second");
    EXPECT_EQ(Table(options, first.name()).begin("k", 2).value().kind, BeginOutcome::Kind::in_progress);

    const Table created_at_start(options, "made_at_start");
    EXPECT_EQ(Deployment(server().address(), "migrated", "username: second").command({"migrate", "up"}).code, 0);
    EXPECT_EQ(
        ForeignSession(server().address())
            .run("SELECT string_agg(tablename, ' ' ORDER BY tablename) FROM pg_tables WHERE schemaname = 'second'"),
        "made_at_start migrated")
        << "the shared tables aren't made a second time either";
}

TEST(PostgresSetup, create_schema_needs_no_lock_and_no_ddl_right_when_the_tables_exist) {
    const AtomicBench bench(server());
    auto worker = server().worker_options(bench.table().name());
    worker.create_schema = true;
    const auto report = bench.run(
        bench.inside("k"),
        [&](void* transaction) {
            for (const auto& options : {server().options(), worker})
                EXPECT_EQ(error_text(postgres::store(options, bench.table().name())->verify(soon())), "ok");
            return bench.place(transaction);
        },
        in(seconds(60)));
    EXPECT_EQ(report.kind, AtomicReport::Kind::committed);

    EXPECT_THAT(error_text(postgres::store(worker, "not_there")->verify(soon())), HasSubstr("CREATE on the schema"));
    as_admin("DROP INDEX " + bench.table().name() + "_lease");
    EXPECT_EQ(error_text(postgres::store(server().options(), bench.table().name())->verify(soon())), "ok")
        << "a missing index is made";
}

/// A role and a schema that the record table is closed to, and a deferred trigger that notes under which it ran.
class PostgresTenant : public testing::Test {
protected:
    PostgresTenant() {
        as_admin(
            "CREATE ROLE " + tenant_ + " ROLE app; CREATE SCHEMA AUTHORIZATION " + tenant_ + "; SET ROLE " + tenant_ +
            "; SET search_path = " + tenant_ +
            "; CREATE TABLE orders (id text); CREATE TABLE audit (who text); CREATE FUNCTION audit() RETURNS trigger "
            "LANGUAGE plpgsql AS $$ BEGIN INSERT INTO audit VALUES (current_user); RETURN NULL; END $$; CREATE "
            "CONSTRAINT TRIGGER audit AFTER INSERT ON orders INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION audit()");
    }
    void place_order(void* transaction, bool with_role) const {
        EXPECT_EQ(
            sql_state(transaction, (with_role ? "SET LOCAL ROLE " + tenant_ + "; " : "") +
                                       "SET LOCAL search_path = " + tenant_ + "; INSERT INTO orders VALUES ('o')"),
            "");
    }
    std::string audited() const {
        return ForeignSession(server().address())
            .run("SELECT string_agg(who, ' ' ORDER BY who) FROM " + tenant_ + ".audit");
    }

    const AtomicBench bench_{server()};
    const std::string tenant_ = "tenant_" + bench_.table().name();
};

TEST_F(PostgresTenant, an_atomic_body_may_set_a_local_role_and_search_path) {
    for (const bool with_role : {true, false}) {
        const std::string key = with_role ? "role" : "path";
        const auto claim = with_role ? bench_.before(key, bench_.acquire(key)) : bench_.inside(key);
        const auto report =
            bench_.run(claim, [&](void* transaction) { return place_order(transaction, with_role), created(); });
        EXPECT_EQ(report.kind, AtomicReport::Kind::committed) << code_of(report);
        EXPECT_EQ(bench_.row(key).status, RecordStatus::success);
    }
    EXPECT_EQ(audited(), "app " + tenant_);
}

TEST_F(PostgresTenant, finish_in_works_under_a_local_role_and_search_path_and_restores_them) {
    ForeignSession caller(server().address(), "app");
    for (const bool with_role : {true, false}) {
        const std::string key = with_role ? "role" : "path";
        const Execution execution = attempt_at(key, bench_.acquire(key));
        caller.run("BEGIN");
        place_order(caller.get(), with_role);
        EXPECT_EQ(error_text(postgres::finish_in(execution, caller.get(), created(), {.table = bench_.table().name()})),
                  "ok");
        caller.run("COMMIT");
        EXPECT_EQ(bench_.row(key).status, RecordStatus::success);
    }
    EXPECT_EQ(audited(), "app " + tenant_);
}

TEST(PostgresSetup, a_handler_past_the_maximum_lease_is_told_the_setting) {
    const AtomicBench bench(server());
    const Engine engine =
        Deployment(server().address(), bench.table().name(), "username: app",
                   ", lock-expire-millis: 1000, lock-renew: {renew-interval-millis: 200, max-expire-millis: 1500}")
            .start()
            .value();
    const Answer answer = send_order(
        engine, "slow",
        Handler::atomic(postgres::runner(bench.database()), [&](const Request&, void* transaction, Execution&) {
            bench.place(transaction);
            EXPECT_EQ(sql_state(transaction, "SELECT pg_sleep(60)"), "57014");
            return created();
        }));
    EXPECT_THAT(answer.error ? answer.error->text() : "", HasSubstr("`lock-renew.max-expire-millis`"));
    EXPECT_EQ(bench.count(), 0);
}

TEST(PostgresSetup, a_database_is_opened_from_the_engines_data_source) {
    const Engine engine =
        Deployment(server().address(), Table::fresh_name(), "username: app, create-schema: true, connections: 3")
            .start()
            .value();
    const auto database = postgres::Database::open(engine, "primary").value();
    EXPECT_EQ(database.options().connections, 3U);
    const Handler handler =
        Handler::atomic(postgres::runner(database), [](const Request&, void*, Execution&) { return created(); });
    const Answer first = send_order(engine, "key", handler);
    EXPECT_EQ(first.outcome, Outcome::fresh) << (first.error ? first.error->text() : "");
    EXPECT_EQ(send_order(engine, "key", handler).outcome, Outcome::replayed);
    EXPECT_THAT(error_text(postgres::Database::open(engine, "other")), HasSubstr("no data source 'other'"));
}

TEST(PostgresSetup, a_forked_child_leaves_the_parents_connections_alone) {
    const Table table(server().options(), "idempotent_record");
    auto runner = postgres::runner(postgres::Database(server().options()));
    const auto backend = [&] {
        int pid = 0;
        AtomicClaim claim;
        claim.unprotected = true;
        Execution execution(std::make_shared<runtime::ExecutionState>());
        runner->run(
            claim, execution,
            [&](void* transaction) { return pid = PQbackendPID(static_cast<PGconn*>(transaction)), created(); },
            soon());
        return pid;
    };
    const int parents = backend();
    ASSERT_NE(parents, 0);
    const pid_t child = ::fork();
    if (child == 0) {
        const int own = backend();
        runner.reset();
        ::_exit(own != 0 && own != parents ? 0 : 1);
    }
    int status = -1;
    ASSERT_EQ(::waitpid(child, &status, 0), child);
    EXPECT_EQ(status, 0) << "the child opens a connection of its own";
    EXPECT_EQ(backend(), parents);
}

postgres::Options options_for(std::vector<std::string> addresses) {
    postgres::Options options;
    options.addresses = std::move(addresses);
    log_in_as(options, "app");
    options.create_schema = true;
    options.connect_timeout = seconds(60);
    return options;
}

TEST(PostgresStandby, a_canceled_wait_is_maybe_applied_and_not_read_back_until_the_standby_has_it) {
    Server servers("postgres-replicated", true);
    ForeignSession admin(servers.address(primary));
    admin.run("ALTER ROLE app SET client_min_messages = error");  // would hide the server's warning
    const AtomicBench bench(options_for({servers.address(primary)}), servers.address(primary));
    const auto plain = bench.acquire("plain"), atomic = bench.acquire("atomic");
    const auto cancel_wait = [&] {
        EXPECT_TRUE(eventually([&] {
            return admin.run(
                       "SELECT count(pg_cancel_backend(pid)) FROM pg_stat_activity WHERE wait_event = 'SyncRep' "
                       "AND usename = 'app'") != "0";
        }));
    };
    const auto expect_barrier = [&](const char* key) {
        EXPECT_EQ(admin.run("SELECT status FROM " + bench.table().name() + " WHERE trace_id = '" + key + "'"), "1");
        auto reading = std::async(std::launch::async, [&] { return bench.table().find(key); });
        cancel_wait();
        EXPECT_THAT(error_text(reading.get()), HasSubstr("hasn't confirmed"));
        servers.resume(standby);
        EXPECT_EQ(bench.row(key).status, RecordStatus::success);
    };

    servers.pause(standby);
    const Response response = created();
    auto finishing =
        std::async(std::launch::async, [&] { return bench.table().finish(finish_of("plain", plain, response)); });
    cancel_wait();
    const auto finished = finishing.get();
    ASSERT_FALSE(finished);
    EXPECT_EQ(finished.error().kind(), ErrorKind::maybe_applied);
    EXPECT_EQ(finished.error().code(), "postgres-unreplicated");
    expect_barrier("plain");

    servers.pause(standby);
    auto running =
        std::async(std::launch::async, [&] { return bench.run(bench.before("atomic", atomic), bench.placing()); });
    cancel_wait();
    const auto report = running.get();
    EXPECT_EQ(report.kind, AtomicReport::Kind::ambiguous);
    EXPECT_EQ(code_of(report), "postgres-unreplicated");
    expect_barrier("atomic");
}

TEST(PostgresStandby, a_frozen_first_address_leaves_time_for_the_second) {
    Server servers("postgres-replicated", true);
    auto options = options_for({servers.address(standby), servers.address(primary)});
    const Table table(options);
    ASSERT_TRUE(table.begin("k")) << "a standby is passed over";
    std::swap(options.addresses[0], options.addresses[1]);
    const auto store = postgres::store(options, table.name());
    servers.pause(primary);
    const auto early = store->open(in(seconds(1)));
    ASSERT_FALSE(early);
    EXPECT_EQ(early.error().kind(), ErrorKind::unavailable) << "no writable server yet";

    ForeignSession(servers.address(standby)).run("SELECT pg_promote()");
    // The deadline is shorter than `connect_timeout`, so only its division leaves time for the second address.
    const auto session = store->open(in(seconds(6)));
    ASSERT_EQ(error_text(session), "ok");
    const BeginRequest request = begin_of("k", 2);
    Result<BeginOutcome> begun(BeginOutcome{});
    (*session)->begin({&request, 1}, {&begun, 1}, soon());
    EXPECT_EQ(begun.value().kind, BeginOutcome::Kind::in_progress);
}

/// "encrypted", "plain", or the error's code.
std::string connect_with(const PostgresServer& server, const postgres::Tls& tls) {
    auto options = server.options();
    options.tls = tls;
    std::string encrypted;
    AtomicClaim claim;
    claim.unprotected = true;
    Execution execution(std::make_shared<runtime::ExecutionState>());
    const auto report = postgres::runner(postgres::Database(options))
                            ->run(
                                claim, execution,
                                [&](void* transaction) {
                                    encrypted = PQsslInUse(static_cast<PGconn*>(transaction)) ? "encrypted" : "plain";
                                    return created();
                                },
                                soon());
    return report.error ? code_of(report) : encrypted;
}

TEST(PostgresTls, every_sslmode_means_what_it_means_to_libpq) {
    PostgresServer own("postgres-tls");
    certify_for_another_host(own);
    const Table table(own.options(), "idempotent_record");
    EXPECT_EQ(connect_with(own, {}), "encrypted");
    EXPECT_EQ(connect_with(own, {.mode = "disable"}), "plain");
    EXPECT_EQ(connect_with(own, {.mode = "allow"}), "plain");
    EXPECT_EQ(connect_with(own, {.mode = "prefer"}), "encrypted");
    EXPECT_EQ(connect_with(own, {.mode = "require"}), "encrypted");
    EXPECT_EQ(connect_with(own, {.enabled = true, .mode = "require"}), "encrypted");
    EXPECT_EQ(connect_with(own, {.ca_file = own.ca(), .mode = "verify-ca"}), "encrypted");
    EXPECT_EQ(connect_with(own, {.ca_file = "/etc/ssl/certs/ca-certificates.crt", .mode = "verify-ca"}),
              "postgres-tls");
    EXPECT_EQ(connect_with(own, {.ca_file = own.ca(), .mode = "verify-full"}), "postgres-tls") << "another host's name";
    EXPECT_EQ(connect_with(own, {.mode = "verify-ca"}), "postgres-tls") << "no authority";
    EXPECT_EQ(connect_with(own, {.enabled = true, .mode = "prefer"}), "postgres-tls") << "a contradiction";
    EXPECT_EQ(connect_with(own, {.mode = "always"}), "postgres-tls");
    EXPECT_EQ(error_text(Deployment(own.address(), table.name(), "username: app, sslmode: require").start()), "ok");
}

TEST(PostgresTls, the_environment_decides_unless_a_setting_does) {
    const PostgresServer own("postgres");
    const Table table(own.options(), "idempotent_record");
    EXPECT_EQ(connect_with(own, {}), "plain");
    ::setenv("PGSSLMODE", "require", 1);
    EXPECT_EQ(connect_with(own, {}), "postgres-tls");
    EXPECT_EQ(connect_with(own, {.mode = "disable"}), "plain");
    ::setenv("PGSSLMODE", "always", 1);
    EXPECT_EQ(connect_with(own, {}), "postgres-tls");
    ::unsetenv("PGSSLMODE");
}

TEST(PostgresTls, a_server_without_tls_is_refused_only_if_tls_is_required) {
    const std::string address = "localhost:" + std::to_string(server().port()), table = Table::fresh_name();
    const std::string source = "username: app, create-schema: true, sslmode: ";
    EXPECT_EQ(error_text(Deployment(address, table, source + "prefer").start()), "ok");
    EXPECT_THAT(error_text(Deployment(address, table, source + "require").start()),
                AllOf(HasSubstr("TLS with PostgreSQL failed"), HasSubstr("`sslmode`")));
}

}  // namespace
