# SPDX-License-Identifier: Apache-2.0
"""Starts a test server on a real database, and talks to both."""
import collections
import concurrent.futures
import contextlib
import gzip
import http.client
import json
import os
import subprocess
import sys
import tempfile
import unittest
import uuid
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "examples/spring/scenes"))
from stage import HOST, Instance, Mariadb, reserve_port, wait_for

PROGRAMS = Path(sys.argv.pop(1)).resolve()
Answer = collections.namedtuple("Answer", "status headers body")


class Postgres:
    port = int(os.environ["NEBIS_TEST_POSTGRES"].rpartition(":")[2])
    source = {"driver": "postgres", "address": f"{HOST}:{port}", "username": "app", "password": "app-secret"}

    def __init__(self):
        self.name = "postgres"
        name = "d" + uuid.uuid4().hex
        self.sql(f"CREATE DATABASE {name} OWNER app")
        self.name = name
        self.url = f"host={HOST} port={self.port} dbname={name} user=app password=app-secret application_name=shop"
        self.sql("SET ROLE app; CREATE TABLE accounts (id int PRIMARY KEY); INSERT INTO accounts VALUES (1);"
                 "CREATE TABLE paid (id text, account int REFERENCES accounts INITIALLY DEFERRED);"
                 "CREATE SCHEMA tenant; CREATE TABLE notes (id text, level text);"
                 "CREATE TABLE tenant.notes (LIKE notes);"
                 "CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN "
                 "INSERT INTO notes VALUES (NEW.id, current_setting('transaction_isolation')); RETURN NULL; END $$;"
                 "CREATE CONSTRAINT TRIGGER noted AFTER INSERT ON paid INITIALLY DEFERRED "
                 "FOR EACH ROW EXECUTE FUNCTION note()")

    def sql(self, text):
        command = ["psql", "-XqAt", f"postgres://admin:admin-secret@{HOST}:{self.port}/{self.name}", "-c", text]
        return subprocess.check_output(command, text=True).split()

    def cut_transactions(self):
        return self.sql("SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity "
                        "WHERE application_name = 'shop' AND state = 'idle in transaction'")


class Maria:
    port = int(os.environ["NEBIS_TEST_MARIADB"].rpartition(":")[2])
    source = {"driver": "mysql", "address": f"{HOST}:{port}", "username": "app", "password": "app-secret"}

    def __init__(self):
        self.name = "d" + uuid.uuid4().hex
        Mariadb(self.port).rows(f"CREATE DATABASE {self.name}; GRANT ALL ON {self.name}.* TO app;"
                                f"GRANT SELECT, INSERT, UPDATE ON {self.name}.* TO nebis")
        self.url = f"host={HOST} port={self.port} dbname={self.name} user=nebis password=app-secret"
        self.sql("CREATE TABLE paid (id text, account int)")

    def sql(self, text):
        return [row[0] for row in Mariadb(self.port, self.name).rows(text)]

    def cut_transactions(self):
        ids = self.sql("DO SLEEP(0.11);"  # the server refreshes innodb_trx only if nobody has read it for 0.1 s
                       "SELECT id FROM information_schema.processlist JOIN information_schema.innodb_trx "
                       "ON id = trx_mysql_thread_id WHERE user = 'nebis'")
        return [self.sql(f"KILL {number}") for number in ids]


class ServerTest(unittest.TestCase):
    """A subclass names `program`, its `variant` and its `Database`."""

    @property
    def status_of_the_exception_handler(self):
        return 418 if "httplib" in self.program else 500

    @classmethod
    def setUpClass(cls):
        cls.db = cls.Database()
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.server = cls.launch(cls.enterClassContext(contextlib.ExitStack()))

    @classmethod
    def launch(cls, stack, settings=None, url=None):
        source = cls.db.source | {"database": cls.db.name, "create-schema": True}
        patient = {"budget-millis": "20s", "lock-expire-millis": "60s", "limits.start-timeout-millis": "60s",
                   "limits.drain-timeout-millis": "60s"}
        general = patient | {"datasources.primary": source, "table-name": "records", "limits.local-cache-bytes": 0}
        (cls.folder / "nebis.yaml").write_text(json.dumps({"nebis.idempotent": general | (settings or {})}))
        port = reserve_port(stack)
        command = [PROGRAMS / cls.program, str(port), cls.variant, url or cls.db.url]
        server = stack.enter_context(Instance(str(port), command, port, cls.folder))
        server.await_ready()
        return server

    def setUp(self):
        self.key = str(uuid.uuid4())
        (self.folder / "runs").write_text("")
        (self.folder / "go").unlink(missing_ok=True)
        self.threads = self.enterContext(concurrent.futures.ThreadPoolExecutor(64))
        self.stack = self.enterContext(contextlib.ExitStack())
        self.addCleanup(self.release)

    def post(self, path="/orders", action="", body="tea", to=None, **headers):
        """Returns the status 0 if the connection ends."""
        headers = {"Idempotency_Key": self.key, "Content_Type": "text/plain", "X_Request_Id": action} | headers
        headers = {name.replace("_", "-"): text for name, text in headers.items() if text}
        with contextlib.closing(http.client.HTTPConnection(HOST, (to or self.server).port, timeout=120)) as connection:
            try:
                connection.request("POST", path, body, headers)
                got = connection.getresponse()
                content = gzip.decompress(got.read()) if got.headers["Content-Encoding"] == "gzip" else got.read()
                return Answer(got.status, got.headers, content.decode())
            except ConnectionError:
                return Answer(0, {}, "")

    def until_final(self, path):
        def attempt():
            answer = self.post(path)
            return None if answer.status == 503 or "in-progress" in answer.body else answer
        return wait_for("a final answer", attempt)

    def hold(self, path, **arguments):
        """Returns the future of a request whose handler has started, and waits for `release`."""
        def send():
            while (answer := self.post(path, "wait", **arguments)).status in (409, 503) and self.runs() == before:
                self.assertRegex(answer.body, "in-progress|unavailable|unfinished")  # a short lease may end early
            return answer
        before = self.runs()
        future = self.threads.submit(send)
        wait_for("the handler to start", lambda: self.runs() > before or future.done())
        self.assertGreater(self.runs(), before)
        return future

    def release(self):
        (self.folder / "go").touch()

    def runs(self):
        return (self.folder / "runs").read_text().count("\n")

    def rows(self):
        return len(self.db.sql(f"SELECT id FROM paid WHERE id = '{self.key}'"))

    def assert_replay(self, first, again, status=201):
        self.assertEqual((first.status, again.status, again.body), (status, status, first.body))
        self.assertEqual(again.headers["Idempotency-Replayed"], "true")
