"""The cases that the SQL classifiers in Java, Python and TypeScript share. The real servers confirm each of them.

In statement_cases.json, `writes` and `reads` name the dialects in which a statement does that. `after` is a setting
that the session needs, and `server` the only server of its dialect that knows the statement.
"""
import json
import secrets
import subprocess
import unittest

import django_test
import support
from support import HERE, installation

CASES = json.loads((HERE / "statement_cases.json").read_text())


class StatementCases(unittest.TestCase):
    def assert_agreed(self, server, dialect, database, url=None):
        cases = [case for case in CASES if dialect in case.get("writes", []) + case.get("reads", [])
                 and case.get("server", server) == server]
        expected = [(case["sql"], dialect in case.get("writes", [])) for case in cases]
        texts = [case["sql"] for case in cases]
        commands = {who: django_test.django(database, who, "statements_service.py") for who in ("server", "package")}
        if url:
            commands["node"] = [f"DATABASE_URL={url}", *installation.NODE, HERE / "statements_service.cjs"]
        for who, command in commands.items():
            with self.subTest(who):
                verdicts = subprocess.check_output(["env", *command], input=json.dumps(cases), text=True)
                self.assertEqual(list(zip(texts, json.loads(verdicts), strict=True)), expected)

    def assert_agreed_on_mysql(self, server):
        port, name = support.server(server).port(server), "cases_" + secrets.token_hex(4)
        support.stage.Mariadb(port).rows(f"CREATE DATABASE {name}; SET GLOBAL log_bin_trust_function_creators = 1")
        self.assert_agreed(server, "mysql", django_test.database("mysql", name, PORT=port, USER="admin",
                                                                 PASSWORD="admin-secret"))


class StatementsOnPostgres(StatementCases):
    def test_all_agree(self):
        port, name = support.postgres_database()
        self.assert_agreed("postgres", "postgresql",
                           django_test.database("postgresql", name, PORT=port, USER="app", PASSWORD="app-secret"),
                           f"postgres://app:app-secret@127.0.0.1:{port}/{name}")


class StatementsOnMariadb(StatementCases):
    def test_all_agree(self):
        self.assert_agreed_on_mysql("mariadb")


class StatementsOnMysql(StatementCases):
    def test_all_agree(self):
        self.assert_agreed_on_mysql("mysql")
