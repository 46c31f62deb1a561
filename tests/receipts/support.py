"""Starts services for the cases of tools/check-receipts, and adds the cases that need SQL or a kill."""
import contextlib
import copy
import functools
import http.client
import importlib.machinery
import importlib.util
import json
import secrets
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from urllib.parse import urlencode

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
sys.path += [str(ROOT / "examples/receipts"), str(ROOT / "examples/spring/scenes")]
installation, stage = map(importlib.import_module, ("installation", "stage"))
loader = importlib.machinery.SourceFileLoader("suite", str(ROOT / "tools/check-receipts"))
suite = importlib.util.module_from_spec(importlib.util.spec_from_loader("suite", loader))
loader.exec_module(suite)

SECRET = secrets.token_hex(32)
DISCONNECTED = (OSError, http.client.HTTPException)
running_servers = contextlib.ExitStack()


@functools.cache
def server(name):
    return running_servers.enter_context(stage.Servers("--quick", name))


def as_postgres_admin(sql, database="postgres"):
    url = f"postgres://admin:admin-secret@127.0.0.1:{server('postgres').port('postgres')}/{database}"
    return subprocess.check_output(["psql", "-XqAt", url, "-c", sql], text=True).strip()


def postgres_database():
    name = "test_" + secrets.token_hex(4)
    as_postgres_admin(f"CREATE DATABASE {name} OWNER app")
    return server("postgres").port("postgres"), name


def strict_postgres_database():
    """The tables are in the schema `shop`, which is not on the search path of the user `app`, who may create none."""
    name = "test_" + secrets.token_hex(4)
    as_postgres_admin(f"CREATE DATABASE {name}")
    as_postgres_admin(f"CREATE SCHEMA shop; GRANT USAGE ON SCHEMA shop TO app; REVOKE TEMP ON DATABASE {name} FROM "
                      f"public; REVOKE ALL ON SCHEMA public FROM public; ALTER ROLE admin IN DATABASE {name} SET "
                      "search_path = shop; ALTER DEFAULT PRIVILEGES GRANT SELECT, INSERT, UPDATE, DELETE ON TABLES TO "
                      "app; ALTER DEFAULT PRIVILEGES GRANT USAGE ON SEQUENCES TO app", name)
    return server("postgres").port("postgres"), name


def postgres_url():
    return "postgres://app:app-secret@127.0.0.1:{}/{}?sslmode=disable".format(*postgres_database())


class Fixture(suite.ServiceTest):
    """Runs the subclass's `command()`, which may begin with variables, and gets the port as its last argument."""

    secret = SECRET

    @classmethod
    def setUpClass(cls):
        cls.stack = cls.enterClassContext(contextlib.ExitStack())
        cls.folder = Path(cls.stack.enter_context(tempfile.TemporaryDirectory(prefix="nebis-receipts-")))
        cls.service, cls.url = cls.launch(cls.command())

    @classmethod
    def launch(cls, command):
        port = stage.reserve_port(cls.stack)
        command = ["env", f"NEBIS_RECEIPTS_SECRET={'old' * 11},{SECRET}", *map(str, command), str(port)]
        service = cls.stack.enter_context(stage.Instance(str(port), command, port, cls.folder))
        service.await_ready()
        return service, f"http://127.0.0.1:{port}"

    def sql(self, text):
        response = self.send("POST", "/check/sql", body=text.encode())
        self.assertEqual(response.status, 200, text)
        return json.loads(response.body)

    def assert_logged(self, text):
        stage.wait_for(f"{text!r} in the log", lambda: self.service.has_logged(text))

    def assert_refused(self, reason, *arguments, **query):
        self.new_attempt()
        self.assertEqual(self.post(*arguments, **query).status, 500)
        self.assert_outcome("closed", 0)
        self.assert_logged(reason)


class Protocol(Fixture):
    def test_the_black_box_suite_passes(self):
        result = subprocess.run(["env", f"NEBIS_RECEIPTS_SECRET={SECRET}", sys.executable, loader.path, self.url,
                                 "--form", self.form], capture_output=True, text=True, check=False)
        self.assertEqual(result.returncode, 0, result.stderr + self.service.log.read_text()[-2000:])


class Package(Protocol):
    def test_transaction_statements_are_refused_in_any_spelling(self):
        for sql in "begin", "/* a */ Commit", "-- a\nEND", "SELECT ';'; ROLLBACK WORK", "START\nTRANSACTION":
            self.assert_refused("ReceiptError", then="sql", sql=sql)

    def test_a_caught_refusal_is_not_stored(self):
        for status in 201, 400:
            self.assert_refused("ReceiptError", then="caught-sql", sql="ROLLBACK", status=status)

    def test_a_handler_for_every_path_is_refused(self):
        headers = self.headers("run", "PATCH", self.attempt, "/any/path")
        self.assertEqual(self.send("PATCH", f"{suite.BASE}run?name={self.name}", headers).status, 500)
        self.assert_outcome("closed", 0)
        self.assert_logged("serves every path")

    def test_the_same_words_are_allowed_elsewhere(self):
        self.post(then="sql", sql="SELECT CASE WHEN 1 = 1 THEN '; commit' END /* ; rollback */")
        self.assert_outcome("committed", 1)

    def test_success_is_not_sent_without_the_receipt(self):
        self.assert_refused("ReceiptError", then="sql", sql="DELETE FROM nebis_receipt WHERE id < 'a' AND status = 0")

    def test_clean_up_runs_by_itself_and_stays_one_step_behind_the_horizon(self):
        def left():
            return len(self.sql("SELECT status FROM nebis_receipt WHERE id < '1200000000'"))

        rows = ", ".join(f"('1000000000-{number}', {201 if number else -1})" for number in range(1200))
        self.control("reset")
        self.sql(f"INSERT INTO nebis_receipt (id, status) VALUES {rows}, ('1100000000-0', 201), ('1100000000-1', -1)")
        self.sql("INSERT INTO nebis_receipt (id, status, identity, horizon) "
                 f"VALUES ('table', 0, '{secrets.token_hex(8)}', 1100000000)")
        stage.wait_for("the clean-up", lambda: self.new_attempt() or left() <= 2)
        self.new_attempt()
        self.assertEqual(left(), 2)
        self.control("clean-up")
        stage.wait_for("the next step", lambda: self.new_attempt() or left() == 0)


class OnPostgres(Fixture):
    def test_a_killed_service_leaves_nothing(self):
        with ThreadPoolExecutor() as threads:
            response = threads.submit(self.post, then="wait")
            self.await_handler()
            self.service.kill()
        self.assertIsInstance(response.exception(), DISCONNECTED)
        self.service.start()
        self.service.await_ready()
        self.assert_outcome("closed", 0)

    def test_nothing_is_decided_while_the_database_is_down(self):
        with self.waiting() as response:
            server("postgres").command("stop", "postgres")
            try:
                self.assert_response(self.signed("close", "POST", self.attempt), 503, "failed")
            finally:
                server("postgres").command("start", "postgres")
        self.assertEqual(response.result().status, 500)
        stage.wait_for("a new connection", lambda: self.signed("table", "GET").status == 200)
        self.assert_outcome("closed", 0)

    def test_a_tenants_schema_and_role_do_not_matter(self):
        role = "member_" + secrets.token_hex(4)
        as_postgres_admin(f"CREATE ROLE {role} ROLE app")
        for sql in "SET LOCAL search_path TO north", f"SET LOCAL ROLE {role}":
            self.new_attempt()
            self.assert_response(self.post(then="sql", sql=sql), 201, "committed")
            self.assert_outcome("committed", 1)

    def test_no_request_waits_for_the_servers_jit_compiler(self):
        compiled = "SELECT count(*) FROM pg_ls_dir('.') AS file WHERE file LIKE '%.bc'"
        before = as_postgres_admin(compiled)
        as_postgres_admin("ALTER ROLE app SET jit_dump_bitcode = on")
        self.addCleanup(as_postgres_admin, "ALTER ROLE app RESET jit_dump_bitcode")
        self.service.kill()  # it reads the functions once a minute
        self.service.start()
        self.service.await_ready()
        self.assert_response(self.post(), 201, "committed")
        self.assert_outcome("committed", 1)
        self.assertEqual(as_postgres_admin(compiled), before)

        self.sql("SELECT count(*) FROM (SELECT * FROM generate_series(1, 100000000) WHERE now() IS NULL) AS costly")
        self.assertNotEqual(as_postgres_admin(compiled), before, "this server does not show what it compiles")

    def test_success_is_not_sent_if_the_commit_fails(self):
        self.sql("CREATE TABLE deferred (n int UNIQUE DEFERRABLE INITIALLY DEFERRED)")
        self.assert_refused("deferred_n_key", then="sql", sql="INSERT INTO deferred VALUES (1), (1)")


class Watching(Protocol):
    """What holds for the watching form in both packages, on every database."""

    form = "watching"

    def assert_result(self, status, outcome, rows, path="/check/entries", /, **query):
        """A handler must do the same with and without the gateway."""
        with self.subTest(path=path, **query):
            self.new_attempt()
            plain = self.send("POST", f"{path}?{urlencode({'name': self.name} | query)}")
            self.assertEqual((plain.status, plain.word, self.state()["rows"]), (status, "", rows))
            self.new_attempt()
            self.assertEqual(self.post(path, **query).status, status)
            self.assert_outcome(outcome, rows)

    def in_parallel(self, count, work):
        def run(number):
            client = copy.copy(self)
            client.new_attempt()
            return work(client, number)

        with ThreadPoolExecutor(count) as threads:
            return list(threads.map(run, range(count)))

    def test_a_refusal_with_a_rollback_leaves_nothing(self):
        self.assert_result(409, "committed", 0, then="rollback", status=409)

    def test_a_caught_constraint_violation_keeps_the_first_write(self):
        self.assert_result(201, "committed", 1, after="caught")

    def test_reading_is_no_write(self):
        for sql in ("SELECT count(*), max(lower(name)) FROM entry WHERE name IN ('; delete', 'commit')",
                    "/* update */ SELECT CASE WHEN 1 = 1 THEN coalesce(NULL, 1) END"):
            self.assert_result(500, "closed", 0, write="none", after="sql-and-fail", sql=sql)

    def test_a_success_without_a_write_is_reported(self):
        self.assert_result(201, "committed", 0, write="none")
        self.assert_logged("succeeded without any visible write")

    def test_an_undeclared_route_names_the_remedy(self):
        self.assert_refused("declares no effects", "/check/undeclared")

    def test_a_handler_for_every_path_is_refused(self):
        self.new_attempt()
        headers = self.headers("run", "PATCH", self.attempt, "/any/path")
        self.assertEqual(self.send("PATCH", f"{suite.BASE}run?name={self.name}", headers).status, 500)
        self.assert_outcome("closed", 0)
        self.assert_logged("every path")

    def test_an_effect_begins_inside_an_unwatched_block(self):
        self.assert_result(500, "unsigned", 0, "/check/marked", write="none", after="unwatched-effect")

    def test_an_effect_without_a_context_marks_the_attempts_that_wait_for_one(self):
        for action, outcome in ("begin-effect", "closed"), ("lost-effect", "unsigned"):
            marked, other = copy.copy(self), copy.copy(self)
            marked.new_attempt()
            other.new_attempt()
            with (marked.waiting(path="/check/marked", write="none", after="wait", status=500),
                  other.waiting(write="none", after="wait", status=500)):
                self.assertEqual(self.send("POST", f"/check/marked?name=a&write=none&after={action}").status, 500)
            marked.assert_outcome(outcome, 0)
            other.assert_outcome("closed", 0)
        self.assert_logged("counts for all requests")

    def test_a_refusal_of_an_external_route_is_reported(self):
        self.assert_result(401, "committed", 0, "/check/external", write="none", status=401)
        self.assert_logged("has answered 401")

    def test_concurrent_requests_stay_apart(self):
        def order(client, number):
            client.post(**[{}, {"then": "fail"}, {"write": "alone"}, {"write": "none", "after": "fail"}][number % 4])
            return client.decide()["outcome"], client.state()["rows"]

        self.assertEqual(self.in_parallel(16, order), [("committed", 1), ("closed", 0)] * 8)


class WatchingOnPostgres(Watching):
    def test_a_kill_frees_the_key_only_before_the_commit(self):
        for query, outcome, rows in ({"then": "wait"}, "closed", 0), ({"after": "wait"}, "unsigned", 1):
            self.new_attempt()
            with ThreadPoolExecutor() as threads:
                response = threads.submit(self.post, **query)
                self.await_handler()
                self.service.kill()
            self.assertIsInstance(response.exception(), DISCONNECTED)
            self.service.start()
            self.service.await_ready()
            self.assert_outcome(outcome, rows)

    def test_a_commit_that_fails_leaves_no_row(self):
        self.sql("CREATE TABLE deferred (n int UNIQUE DEFERRABLE INITIALLY DEFERRED)")
        sql = "INSERT INTO deferred VALUES (1), (1)"
        self.assert_result(500, "closed", 0, then="sql", sql=sql)
        self.assert_result(500, "closed", 0, write="none", after="sql-and-fail", sql=sql)

    def test_errors_with_the_status_200_are_retried_after_a_transient_failure(self):
        for error, body, stated in (("deadlock_detected", b'{"errors": [{}]}', "not-executed"),
                                    ("deadlock_detected", b'{"data": 1}', None),
                                    ("check_violation", b'{"errors": [{}]}', None)):
            self.new_attempt()
            response = self.post(body=body, write="caught", then="sql", sql=f"DO $$ BEGIN RAISE {error}; END $$",
                                 status=200)
            self.assertEqual((response.status, response.headers["Idempotency-Outcome"]), (200, stated))
            self.assert_outcome("committed", 0)

    def test_every_kind_of_write_is_seen(self):
        self.sql("CREATE TABLE other (n int)")
        self.sql("CREATE FUNCTION book() RETURNS int LANGUAGE sql AS 'INSERT INTO other VALUES (1) RETURNING n'")
        self.sql("CREATE PROCEDURE pay() LANGUAGE plpgsql AS 'BEGIN INSERT INTO other VALUES (1); COMMIT; END'")
        statements = ("SELECT book()", 'SELECT * FROM shop."book" ()', "CALL pay()",
                      "WITH a AS (INSERT INTO other VALUES (1) RETURNING n) SELECT * FROM a",
                      "SELECT 1; INSERT INTO other VALUES (1)", "BEGIN; INSERT INTO other VALUES (1); COMMIT")
        for sql in statements:
            self.assert_result(500, "unsigned", 0, write="none", after="sql-and-fail", sql=sql)
        self.assertEqual(len(self.sql("SELECT n FROM other")), 2 * len(statements))

    def test_a_stable_function_is_a_read_unless_it_can_reach_a_write(self):
        functions = {"note": "VOLATILE AS 'BEGIN INSERT INTO notes VALUES (1); RETURN 1; END'",
                     "quote": "STABLE AS 'BEGIN RETURN note (); END'",
                     "offer": "IMMUTABLE AS 'BEGIN RETURN quote(); END'",
                     "dynamic": "STABLE AS 'BEGIN EXECUTE ''SELECT no'' || ''te()''; RETURN 1; END'",
                     "price": "STABLE AS 'BEGIN RETURN abs(-1); END'"}
        self.sql("CREATE TABLE notes (n int)")
        for name, definition in functions.items():
            self.sql(f"CREATE FUNCTION {name}() RETURNS int LANGUAGE plpgsql {definition}")
        self.service.kill()  # it reads the functions once a minute
        self.service.start()
        self.service.await_ready()
        for name in "quote", "offer", "dynamic":
            self.assert_result(500, "unsigned", 0, write="none", after="sql-and-fail", sql=f"SELECT {name}()")
        self.assertEqual(len(self.sql("SELECT n FROM notes")), 2 * 3)
        self.assert_result(500, "closed", 0, write="none", after="sql-and-fail", sql="SELECT price()")

    def test_an_extensions_random_values_are_no_write(self):
        for extension in "pgcrypto", '"uuid-ossp"':
            self.sql(f"CREATE EXTENSION {extension}")
        self.service.kill()  # it reads the functions once a minute
        self.service.start()
        self.service.await_ready()
        sql = "SELECT gen_random_uuid(), uuid_generate_v4(), crypt('a', gen_salt('md5'))"
        self.assert_result(500, "closed", 0, write="none", after="sql-and-fail", sql=sql)

    def test_a_tenants_schema_and_role_do_not_matter(self):
        role = "member_" + secrets.token_hex(4)
        as_postgres_admin(f"CREATE ROLE {role} ROLE app")
        for sql in "SET LOCAL search_path TO north", f"SET LOCAL ROLE {role}", "SET TRANSACTION READ ONLY":
            self.assert_result(201, "committed", 1, then="sql", sql=sql)

    def test_the_row_is_in_the_applications_transaction(self):
        for table in "entry", "nebis_receipt":
            self.sql(f"ALTER TABLE {table} ADD transaction bigint DEFAULT txid_current()")
        for write in "transaction", "alone":
            self.new_attempt()
            self.post(write=write, after="fail")
            self.assertEqual(self.sql("SELECT name FROM entry JOIN nebis_receipt USING (transaction) "
                                      f"WHERE nebis_receipt.id = '{self.attempt}'"), [[self.name]])

    def test_serializable_transactions_gain_no_conflict(self):
        self.post()
        self.control("reset")  # the middleware's copy of the table's identity is now stale
        self.sql("ANALYZE nebis_receipt")  # a read of so small a table now covers all of it
        clients = [copy.copy(self) for _ in range(3)]
        with contextlib.ExitStack() as stack:
            responses = []
            for client in clients:
                client.new_attempt()
                responses.append(stack.enter_context(client.waiting(serializable=1)))
        self.assertEqual([response.result().status for response in responses], [201] * 3)

    def test_a_lock_around_the_transaction_sells_each_seat_once(self):
        statuses = self.in_parallel(6, lambda client, _: client.post("/seat", name=self.name).status)
        self.assertEqual((sorted(statuses), self.state()["rows"]), ([201] + [409] * 5, 1))

    def test_the_response_is_sent_if_the_database_stops_after_the_commit(self):
        with self.waiting(after="wait") as response:
            server("postgres").command("stop", "postgres")
        try:
            self.assert_response(response.result(), 201, "committed")
        finally:
            server("postgres").command("start", "postgres")
        stage.wait_for("new connections", lambda: all(
            self.send("GET", "/check/state?name=a").status == 200 and self.signed("table", "GET").status == 200
            for _ in range(5)))
        self.assert_outcome("unsigned", 1)
