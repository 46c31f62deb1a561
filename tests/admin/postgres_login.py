"""Gives the PostgreSQL of the tests a role whose password a test can change."""
import os
import subprocess
from pathlib import Path


def sql(*statements, database="postgres"):
    url = f"postgres://admin:admin-secret@{os.environ['NEBIS_TEST_POSTGRES']}/{database}"
    return subprocess.check_output(["psql", "-XAtq", "-vON_ERROR_STOP=1", url, *(f"-c{one}" for one in statements)],
                                   text=True).strip()


def create_login():
    """Creates the role and the database `nebis`, as the shipped files name them."""
    rules = Path(sql("SHOW hba_file"))  # a lenient server must also ask this role for its password
    rules.write_text("host all nebis 127.0.0.0/8 scram-sha-256\n" + rules.read_text())
    sql("SELECT pg_reload_conf()", "CREATE ROLE nebis LOGIN", "CREATE DATABASE nebis OWNER nebis")


def set_password(password):
    """Also ends the role's sessions, so that the new password is needed at once."""
    sql(f"ALTER ROLE nebis PASSWORD '{password}'",
        "SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity WHERE usename = 'nebis'")
