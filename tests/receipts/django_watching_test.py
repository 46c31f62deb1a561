"""The watching form of nebis-django, on each database."""
import django_test
import support
from support import installation, stage

OLDEST_DJANGO = ("Django==5.2.20", "djangorestframework==3.18.4")


def django(engine, name, server="wsgi", atomic=False, owner=None, **settings):
    database = django_test.database(engine, name, ATOMIC_REQUESTS=atomic, **settings)
    return django_test.django(database, server, "django_watching_service.py", owner)


def on_postgres(port=None, **settings):
    """The application connects to `port`, if it is given."""
    own_port, name = support.strict_postgres_database()
    options = {"options": "-c search_path=shop -c statement_timeout=50s", "sslmode": "disable", "gssencmode": "disable"}
    return django("postgresql", name, PORT=port or own_port, USER="app", PASSWORD="app-secret", OPTIONS=options,
                  owner={"PORT": own_port, "USER": "admin", "PASSWORD": "admin-secret"}, **settings)


class Cases:
    def test_a_job_after_the_block_finds_its_row(self):
        self.assert_result(201, "committed", 1, after="job")

    def test_transactions_without_atomic_keep_their_meaning(self):
        for write in "in-sql", "manual":
            self.assert_result(500, "closed", 0, write=write, end="ROLLBACK", after="fail")
            self.assert_result(500, "unsigned", 1, write=write, end="COMMIT", after="fail")

    def test_a_write_to_another_database_is_seen(self):
        self.assert_result(500, "unsigned", 1, write="other-database", after="fail")

    def test_every_kind_of_declaration_is_found(self):
        for path in "/by-name", "/async", "/api":
            self.assert_result(500, "closed", 0, path, then="fail")
            self.assert_result(500, "unsigned", 1, path, after="fail")

    def test_a_raised_throttle_frees_the_key_only_without_a_write(self):
        for write, outcome in ("none", None), ("alone", "final"):
            self.new_attempt()
            response = self.post("/viewset", write=write)
            self.assertEqual((response.status, response.headers["Idempotency-Outcome"]), (429, outcome))

    def test_later_middleware_counts_only_after_a_success(self):
        self.assert_result(500, "closed", 1, write="none", after="fail", session=1)
        for path in "/check/entries", "/by-name":
            self.assert_result(503, "closed", 1, path, write="none", status=503, session=1)
            self.new_attempt()
            self.assertIsNone(self.post(path, write="none", status=429, session=1).headers["Idempotency-Outcome"])
        self.new_attempt()
        self.assertEqual(self.post(write="none", session=1).headers["Idempotency-Outcome"], "final")

    def test_a_thread_may_write_while_the_response_is_stored(self):
        for millis in range(20):
            self.new_attempt()
            self.assert_response(self.post("/thread", delay=millis / 2000), 201, "committed")
            stage.wait_for("the row", lambda: self.state()["rows"])

    def test_a_refusal_before_an_external_view_may_free_the_key(self):
        response = self.post("/check/external", limited=1)
        self.assertEqual((response.status, response.headers["Nebis-Receipt-Writes"]), (429, "none"))
        self.assertIsNone(response.headers["Idempotency-Outcome"])


class WatchedDjangoOnPg(Cases, support.WatchingOnPostgres):
    command = staticmethod(on_postgres)

    def test_what_passes_no_execute_wrapper_is_seen(self):
        self.assert_result(500, "unsigned", 1, write="copy", after="fail")
        self.assert_result(500, "unsigned", 1, then="driver-commit")

    def test_a_stream_counts_if_it_writes(self):
        insert = "INSERT INTO entry (name) VALUES (?) RETURNING id"
        self.assert_result(500, "unsigned", 1, write="stream", sql=insert, after="fail")
        self.assert_result(500, "closed", 0, write="stream", sql="SELECT ?", after="fail")


class FurtherOldestDjango(WatchedDjangoOnPg):
    @staticmethod
    def command():
        folder = installation.FOLDER / "-".join(OLDEST_DJANGO)
        if not (folder / "rest_framework").exists():
            installation.run(installation.PIP, "install", "--no-deps", "--upgrade", "--target", folder, *OLDEST_DJANGO)
        return [f"PYTHONPATH={folder}", *on_postgres()]


class WatchedAtomicRequests(support.Fixture):
    assert_result = support.Watching.assert_result

    @staticmethod
    def command():
        return on_postgres(atomic=True, server="wsgi")

    def test_the_view_is_still_one_transaction(self):
        self.assert_result(201, "committed", 1)
        self.assert_result(500, "closed", 0, after="fail")
        self.assert_result(429, "committed", 0, "/viewset")
        self.assert_result(503, "unsigned", 1, status=503)

    def test_an_effect_outlasts_the_rollback(self):
        self.assert_result(500, "unsigned", 0, "/check/external", after="fail")
        self.assert_result(500, "unsigned", 0, "/check/marked", then="begin-effect")


class WatchedDjangoOnMaria(Cases, support.Watching):
    server, isolation = "mariadb", "repeatable read"

    @classmethod
    def command(cls):
        port = support.server(cls.server).port(cls.server)
        support.stage.Mariadb(port).rows("CREATE DATABASE watched; GRANT ALL ON watched.* TO app; "
                                         "SET GLOBAL log_bin_trust_function_creators = 1")
        return django("mysql", "watched", "asgi", PORT=port, USER="app", PASSWORD="app-secret",
                      OPTIONS={"isolation_level": cls.isolation})

    def test_the_implicit_commit_of_ddl_includes_the_row(self):
        self.assertEqual(self.post(then="sql-and-fail", sql="CREATE TABLE report (n int)").status, 500)
        self.assert_outcome("unsigned", 1)

    def test_a_success_after_an_abandoned_write_is_not_passed_on(self):
        self.assert_response(self.post(write="none", after="timed-out", status=202), 503, "rolled-back")
        self.assert_outcome("closed", 0)
        self.new_attempt()
        self.assert_response(self.post(write="none", after="timed-out", again=1, status=202), 202, "committed")
        self.assert_outcome("committed", 1)

    def test_a_task_outlives_its_request(self):
        self.assert_response(self.post("/task"), 201, "committed")
        self.await_handler()
        self.control("release")
        stage.wait_for("the row", lambda: self.state()["rows"])

    def test_a_stored_function_and_a_table_without_transactions_count_as_writes(self):
        self.sql("CREATE FUNCTION book() RETURNS int DETERMINISTIC RETURN 1")
        self.sql("CREATE TABLE lasting (n int) ENGINE = MyISAM")
        self.service.kill()
        self.service.start()
        self.service.await_ready()
        for sql in "SELECT `book`()", "SET @booked = book()":
            self.assert_result(500, "unsigned", 0, write="none", after="sql-and-fail", sql=sql)
        self.assert_result(500, "unsigned", 0, then="sql-and-fail", sql="INSERT INTO `lasting` VALUES (1)")
        self.assert_logged("Convert the table to InnoDB")


class FurtherDjangoOnMy(WatchedDjangoOnMaria):
    server, isolation = "mysql", "read committed"


class WatchedDjangoOnLite(Cases, support.Fixture):
    """One writer locks the whole database, so an attempt cannot be closed or marked while it has a transaction."""

    assert_result = support.Watching.assert_result

    @staticmethod
    def command():
        return django("sqlite3", "shop.db", OPTIONS={"timeout": 60})

    def test_the_row_commits_with_the_first_write(self):
        for write in "transaction", "alone":
            self.assert_result(201, "committed", 1, write=write)
            self.assert_result(500, "unsigned", 1, write=write, after="fail")
        self.assert_result(500, "closed", 0, then="fail")
        self.assert_result(500, "closed", 0, write="invalid")
        self.assert_result(500, "unsigned", 1, then="driver-commit")
