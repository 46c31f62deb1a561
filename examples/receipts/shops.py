# SPDX-License-Identifier: Apache-2.0
"""The two shops and their PostgreSQL server. Each shop has a database of its own."""
import contextlib
import secrets
import subprocess
from pathlib import Path

from installation import NODE, PYTHON
from stage import HOST, Instance, Servers, reserve_port

HERE = Path(__file__).resolve().parent
FRAMEWORKS = ("django", "express")
FORMS = ("watching", "one-transaction")
SCHEMA = """CREATE TABLE entry (id serial PRIMARY KEY, reference text NOT NULL);
            CREATE TABLE stock (item int PRIMARY KEY, sold int NOT NULL);
            INSERT INTO stock SELECT generate_series(0, 7), 0"""


class Shops:
    def __init__(self, stack: contextlib.ExitStack, folder: Path, form: str) -> None:
        self.stack, self.folder, self.form, self.secret = stack, folder, form, secrets.token_hex(32)
        self.servers = stack.enter_context(Servers("postgres"))
        for framework in FRAMEWORKS:
            subprocess.check_call(["psql", "-Xq", self.url("postgres", "admin"), "-c",
                                   f"CREATE DATABASE {framework} OWNER app"])
            self.sql(framework, SCHEMA)

    def url(self, database: str, user: str = "app") -> str:
        return f"postgres://{user}:{user}-secret@{HOST}:{self.servers.port('postgres')}/{database}"

    def sql(self, database: str, text: str) -> list[list[str]]:
        output = subprocess.check_output(["psql", "-XqAt", self.url(database), "-c", text], text=True)
        return [line.split("|") for line in output.splitlines()]

    def count_receipts(self, status: int) -> int:
        """The status of an open row is 0, and that of a closed attempt is -1."""
        query = f"SELECT count(*) FROM nebis_receipt WHERE status = {status} AND id <> 'table'"
        return sum(int(self.sql(framework, query)[0][0]) for framework in FRAMEWORKS)

    def start(self, framework: str, workers: int) -> Instance:
        port = reserve_port(self.stack)
        command = ["env", f"NEBIS_RECEIPTS_SECRET={self.secret}", f"PGHOST={HOST}", "PGUSER=app",
                   "PGPASSWORD=app-secret", f"PGPORT={self.servers.port('postgres')}", f"PGDATABASE={framework}",
                   f"FORM={self.form}"]
        if framework == "django":
            command += [*PYTHON, "-m", "gunicorn", "--preload", "--no-control-socket", f"--workers={workers}",
                        "--timeout=300", "--graceful-timeout=3", f"--bind={HOST}:{port}", f"--pythonpath={HERE}",
                        "django_shop"]
        else:
            command += [*NODE, str(HERE / "express_shop.cjs"), str(port)]
        instance = Instance(f"{framework}-{port}", command, port, self.folder)
        self.stack.callback(stop, instance)
        instance.await_ready()
        return instance


def stop(instance: Instance) -> None:
    instance.process.terminate()
    instance.process.wait()
