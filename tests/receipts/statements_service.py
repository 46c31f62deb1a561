"""Prints whether each case on standard input writes. The argument says who is asked: the server or the package."""
import json
import os
import sys

import django
import pymysql
from django.conf import settings
from django.db import connection
from nebis_django.catalog import catalog_of
from nebis_django.statements import WRITING
from nebis_django.table import Table

pymysql.install_as_MySQLdb()
settings.configure(**json.loads(os.environ["SETTINGS"]))
django.setup()

SCHEMA = {
    "postgresql": ['CREATE TABLE a (n int, name text, "delete" int)',
                   "CREATE FUNCTION pay(int) RETURNS int LANGUAGE sql AS 'INSERT INTO a (n) VALUES (2); SELECT 1'",
                   "CREATE PROCEDURE book() LANGUAGE sql AS 'SELECT pay(1)'"],
    "mysql": ["CREATE TABLE a (n int, name text, `delete` int)", "CREATE TABLE paid (n int)",
              "CREATE FUNCTION pay(x int) RETURNS int BEGIN INSERT INTO paid VALUES (2); RETURN 1; END",
              "CREATE PROCEDURE book() DO pay(1)"]}


def sql(text):
    with connection.cursor() as cursor:
        cursor.execute(text)
        rows = list(cursor.fetchall()) if cursor.description else []
        while connection.vendor == "mysql" and cursor.nextset():
            pass
        return rows


def writes_on_server(case):
    tables = ["a", "paid"] if connection.vendor == "mysql" else ["a"]
    for table in tables:
        sql(f"DELETE FROM {table}")
        sql(f"INSERT INTO {table} (n) VALUES (7)")
    sql(case.get("after", "SELECT 1"))
    sql(case["sql"])
    connection.close()
    return any(sql(f"SELECT n FROM {table}") != [(7,)] for table in tables)


def writes_by_text(case):
    catalog = catalog_of(connection, "0-no table-0")
    return not WRITING.isdisjoint(catalog.kinds_of(case["sql"], connection.vendor))


if connection.vendor == "mysql":
    connection.settings_dict["OPTIONS"]["client_flag"] = pymysql.constants.CLIENT.MULTI_STATEMENTS
if sys.argv[1] == "server":
    for statement in SCHEMA[connection.vendor]:
        sql(statement)
    Table(connection).describe()
print(json.dumps(list(map(writes_on_server if sys.argv[1] == "server" else writes_by_text, json.load(sys.stdin)))))
