# SPDX-License-Identifier: Apache-2.0
"""Stores that require TLS and a password, and whose commits can be delayed or stalled."""
import asyncio
import threading

from stage import HOST
from standby import MariadbPrimary, PostgresPrimary, Primary


class EvenDelay(Primary):
    """Delays each reply of the standby equally. The scenes' proxy holds one chunk at a time, which adds delay."""

    delay = 0.0

    def delay_commits(self, seconds: float) -> None:
        self.delay = seconds

    def heal(self) -> None:
        self.delay = 0
        super().heal()

    def relay_to(self, proxy_port: int) -> int:
        loop = asyncio.new_event_loop()

        async def forward(source: asyncio.StreamReader, target: asyncio.StreamWriter, is_delayed: bool) -> None:
            due = 0.0
            while chunk := await source.read(65536):
                if is_delayed:
                    due = max(due + 1e-6, loop.time() + self.delay)  # a shorter delay must not reorder the chunks
                    loop.call_at(due, target.write, chunk)
                else:
                    target.write(chunk)
            target.close()

        async def relay(from_standby: asyncio.StreamReader, to_standby: asyncio.StreamWriter) -> None:
            from_primary, to_primary = await asyncio.open_connection(HOST, proxy_port)
            await asyncio.gather(forward(from_standby, to_primary, True), forward(from_primary, to_standby, False),
                                 return_exceptions=True)

        server = loop.run_until_complete(asyncio.start_server(relay, HOST, 0))
        threading.Thread(target=loop.run_forever, daemon=True).start()
        return server.sockets[0].getsockname()[1]


class Postgres(EvenDelay, PostgresPrimary):
    group = "postgres-tls-replicated"

    def create_database(self, name: str) -> str:
        return f"{super().create_database(name)}?sslmode=require"


class Mysql(EvenDelay, MariadbPrimary):
    """Both drivers use TLS with a plain URL."""

    group = "mysql-tls-replicated"


class PgBouncer(Postgres):
    group = "pgbouncer-tls-replicated"

    @property
    def pooler_port(self) -> int:
        return self.servers.port(f"{self.group}-pooler")

    def console(self, command: str) -> None:
        self.rows(command, "pgbouncer", self.pooler_port)

    def create_database(self, name: str) -> str:
        super().create_database(name)
        # PgBouncer before 1.21 has no named prepared statements in transaction mode.
        return f"postgresql://{HOST}:{self.pooler_port}/{name}?sslmode=require&prepareThreshold=0"
