"""nebis-django on each database, under WSGI and ASGI."""
import copy
import json
from concurrent.futures import ThreadPoolExecutor

import support
from support import HERE, installation, stage


def database(engine, name, **settings):
    return {"ENGINE": f"django.db.backends.{engine}", "NAME": name, "HOST": "127.0.0.1", "ATOMIC_REQUESTS": True,
            **settings}


def django(default, server="wsgi", service="django_service.py", owner=None, **settings):
    settings["DATABASES"] = {"default": default, "other": default | {"ATOMIC_REQUESTS": False}}
    if owner:
        settings["DATABASES"]["owner"] = default | owner | {"ATOMIC_REQUESTS": False}
    # PyMySQL would load the system's certificates for each connection.
    return ["SSL_CERT_FILE=/dev/null", f"SETTINGS={json.dumps(settings)}", *installation.PYTHON,
            HERE / service, server]


class Cases:
    def test_a_view_that_rolls_back_still_does(self):
        for then, status in ("not-found", 404), ("set-rollback", 400):
            self.new_attempt()
            self.assert_response(self.post(then=then, status=status), status, "committed")
            self.assert_outcome("committed", 0)

    def test_atomic_blocks_keep_their_meaning(self):
        self.post(then="blocks")
        self.assert_outcome("committed", 2)

    def test_a_failure_after_the_view_rolls_it_back(self):
        self.assert_refused("All its writes were rolled back", then="middleware-fails")

    def test_a_failure_after_the_commit_leaves_the_receipt(self):
        self.assertEqual(self.post(then="on-commit").status, 500)
        self.assertEqual(self.assert_outcome("committed", 2)["status"], 201)

    def test_a_view_in_autocommit_is_refused_only_behind_the_gateway(self):
        self.assert_refused("The view autocommit does not run in one transaction", "/autocommit")
        self.assert_response(self.send("POST", f"/autocommit?name={self.name}"), 201, "")

    def test_only_the_views_own_write_keeps_the_key(self):
        undone = {"then": "set-rollback"}
        for query, denial in ({}, None), (undone, "none"), (undone | {"count": 1}, "none"):
            self.new_attempt()
            self.assertEqual(self.post(status=429, **query).headers["Nebis-Receipt-Writes"], denial)

    def test_a_durable_block_is_refused(self):
        self.assert_refused("A durable atomic block cannot be nested", then="durable")

    def test_a_commit_through_the_driver_is_reported(self):
        for query in {}, {"refuses": 1}:
            self.new_attempt()
            self.assertEqual(self.post(then="driver-commit", **query).status, 500)
            self.assert_outcome("unsigned", 1)

    def test_a_rollback_through_the_driver_is_no_success(self):
        self.assert_refused("has broken the receipt's transaction", then="driver-rollback")

    def test_another_database_is_only_read(self):
        self.post(then="sql", using="other", sql="SELECT (REPLACE(name, 'a', '; delete')) FROM entry")
        self.assert_outcome("committed", 1)
        for sql in "INSERT INTO entry VALUES ('a')", "WITH a AS (SELECT 1) DELETE FROM entry":
            self.assert_refused("would repeat this write to the database 'other'", then="sql", using="other", sql=sql)
            self.assert_refused("caught this error", then="caught-sql", using="other", sql=sql)


class Postgres(Cases, support.Package, support.OnPostgres):
    @classmethod
    def command(cls):
        port, name = support.postgres_database()
        return django(database("postgresql", name, PORT=port, USER="app", PASSWORD="app-secret"))

    def test_a_caught_error_of_raw_sql_keeps_the_response(self):
        self.assert_response(self.post(then="caught", status=409), 409, "committed")
        self.assert_outcome("committed", 0)
        self.assert_refused("current transaction is aborted", then="caught", nested=1)


class SqliteUnderAsgi(Cases, support.Package):
    @classmethod
    def command(cls):
        return django(database("sqlite3", "shop.db", OPTIONS={"timeout": 60}), "asgi")

    def test_nothing_commits_after_an_implicit_rollback(self):
        self.assert_refused("would have no receipt", then="caught-sql",
                            sql="INSERT OR ROLLBACK INTO entry VALUES (NULL)")


class Mysql(Cases, support.Package):
    server, isolation = "mysql", "read committed"

    @classmethod
    def command(cls):
        return django(database("mysql", "app", PORT=support.server(cls.server).port(cls.server), USER="app",
                               PASSWORD="app-secret", OPTIONS={"isolation_level": cls.isolation}))

    def test_the_implicit_commit_of_ddl_is_reported(self):
        self.assertEqual(self.post(then="sql", sql="CREATE TABLE report (n int)").status, 500)
        self.assert_outcome("unsigned", 1)

    def test_a_write_to_a_table_without_transactions_is_refused(self):
        self.sql("CREATE TABLE lasting (n int) ENGINE = MyISAM")
        self.service.kill()
        self.service.start()
        self.service.await_ready()
        self.assert_refused("Convert the table to InnoDB", then="sql", sql="INSERT INTO lasting VALUES (1)")
        self.assertFalse(self.sql("SELECT n FROM lasting"))

    def test_nothing_commits_after_a_caught_deadlock(self):
        def buy(row):
            client = copy.copy(self)
            client.new_attempt()
            status = client.post(then="caught-deadlock", row=row).status
            return status, client.decide()["outcome"], client.state()["rows"]

        self.sql("CREATE TABLE stock (id int PRIMARY KEY, n int)")
        self.sql("INSERT INTO stock VALUES (0, 0), (1, 0)")
        with ThreadPoolExecutor() as threads:
            self.assertCountEqual(threads.map(buy, (0, 1)), [(201, "committed", 1), (500, "closed", 0)])


class Mariadb(Mysql):
    server, isolation = "mariadb", "repeatable read"


class Settings(support.Fixture):
    @classmethod
    def command(cls, name="shop.db", **settings):
        return django(database("sqlite3", name, ATOMIC_REQUESTS=False), FORCE_SCRIPT_NAME="/shop",
                      NEBIS_RECEIPTS_REPEATABLE_DATABASES=["other"], **settings)

    def test_without_atomic_requests_only_decorated_views_run(self):
        self.post("/decorated")
        self.assert_outcome("committed", 1)
        self.assert_refused("The view entries does not run in one transaction")
        self.assert_logged("nebis_django.W001")

    def test_the_script_name_stays_in_the_path(self):
        self.assert_refused("'/shop/decorated' answered 500", "/decorated", then="fail")

    def test_a_repeatable_database_may_be_written(self):
        self.post("/decorated", then="sql", using="other", sql="CREATE TEMPORARY TABLE log (n int)")
        self.assert_outcome("committed", 1)

    def test_wrong_settings_stop_the_start(self):
        for name, value in (("MIDDLEWARE", ["__main__.AdminCheck", "nebis_django.ReceiptMiddleware"]),
                            ("NEBIS_RECEIPTS_SECRET", "short"), ("NEBIS_RECEIPTS_RETENTION", 7)):
            with self.assertRaisesRegex(stage.SceneError, f"nebis_django.E001.*{name}"):
                self.launch(self.command(**{name: value}))

    def test_an_error_that_rest_framework_answers_rolls_back(self):
        self.assert_response(self.post("/throttled"), 429, "committed")
        self.assert_outcome("committed", 0)

    def test_a_tracing_agent_may_put_itself_first(self):
        self.service, self.url = self.launch(["TRACED=1", *self.command()])
        self.assert_response(self.post("/decorated"), 201, "committed")

    def test_a_table_that_no_migration_has_made_is_created(self):
        self.service, self.url = self.launch(self.command("empty.db", INSTALLED_APPS=[]))
        self.new_attempt()
        self.assert_response(self.post("/decorated"), 201, "committed")

    def test_a_table_that_cannot_be_created_is_explained(self):
        self.service, self.url = self.launch(self.command("locked.db", INSTALLED_APPS=[]))
        self.sql("CREATE INDEX nebis_receipt ON entry (name)")
        self.assert_response(self.signed("table", "GET"), 503, "failed")
        self.assert_logged("manage.py migrate")

    def test_without_the_middleware_nothing_runs(self):
        self.service, self.url = self.launch(self.command(INSTALLED_APPS=[], MIDDLEWARE=[]))
        self.assert_response(self.post(), 404, "")
        self.assertEqual(self.state()["rows"], 0)

    def test_without_a_secret_nothing_is_accepted(self):
        self.service, self.url = self.launch(["NEBIS_RECEIPTS_SECRET=", *self.command()])
        self.secret = ""
        self.assert_response(self.post(), 403, "bad-signature")
