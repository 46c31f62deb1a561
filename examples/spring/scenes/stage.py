# SPDX-License-Identifier: Apache-2.0
"""What every scene runs on: servers from tools/servers, Spring Boot instances, and SQL."""
import contextlib
import ctypes
import os
import signal
import socket
import subprocess
import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
HOST = "127.0.0.1"
PATIENCE_SECONDS = 180
PR_SET_PDEATHSIG = 1
LIBC = ctypes.CDLL(None)
# These flags halve the start-up time, which matters more here than peak speed.
JAVA = ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xshare:auto", "-Xmx384m",
        "--enable-native-access=ALL-UNNAMED"]


class SceneError(Exception):
    """A scene cannot be set up, or the service behaved wrongly."""


@dataclass(frozen=True)
class Options:
    library: Path  # libnebis.so
    nebis: Path  # the `nebis` program
    logs: Path
    short: bool

    @property
    def proxy(self) -> Path:
        return self.nebis.with_name("nebis-faultproxy")


def expect(condition: bool, failure: str) -> None:
    if not condition:
        raise SceneError(failure)


def wait_for[T](what: str, probe: Callable[[], T | None]) -> T:
    """Returns the first true value of `probe`."""
    deadline = time.monotonic() + PATIENCE_SECONDS
    while not (value := probe()):
        expect(time.monotonic() < deadline, f"waited {PATIENCE_SECONDS} s for {what}")
        time.sleep(0.05)
    return value


class Servers:
    """Real servers on loopback. They end when the standard input of tools/servers closes."""

    def __init__(self, *names: str) -> None:
        self.addresses: dict[str, str] = {}
        self.tool = subprocess.Popen([str(ROOT / "tools/servers"), "up", "--strict", *names],
                                     stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, start_new_session=True)
        while (line := self.read()) != "ready":
            expect(bool(line), f"tools/servers could not start {', '.join(names)}; its output above says why")
            name, address, *_ = line.split()
            self.addresses[name] = address

    def __enter__(self) -> Servers:
        return self

    def __exit__(self, *_: object) -> None:
        self.tool.communicate()

    def read(self) -> str:
        assert self.tool.stdout
        return self.tool.stdout.readline().strip()

    def port(self, name: str) -> int:
        return int(self.addresses[name].rpartition(":")[2])

    def command(self, verb: str, name: str) -> None:
        """`verb` is kill, start, stop, pause or resume."""
        print(verb, name, file=self.tool.stdin, flush=True)
        answer = self.read()
        expect(answer.startswith("ok"), f"tools/servers could not {verb} {name}: {answer}")


class Mariadb:
    """Runs SQL as the administrator, through the command-line client."""

    def __init__(self, port: int, database: str = "app") -> None:
        self.client = ["mariadb", "--no-defaults", f"-h{HOST}", f"-P{port}", "-uadmin", "-padmin-secret", "--batch",
                       "--skip-column-names", "--unbuffered", database]

    def rows(self, sql: str) -> list[list[str]]:
        done = subprocess.run(self.client, input=sql, capture_output=True, text=True, check=False)
        expect(done.returncode == 0, f"{sql}: {done.stderr.strip()}")
        return [line.split("\t") for line in done.stdout.splitlines()]

    def number(self, sql: str) -> int:
        return int(self.rows(sql)[0][0])

    @contextlib.contextmanager
    def locking(self, select: str) -> Iterator[None]:
        """Locks the selected row, so that a request which needs it stops in the middle of its transaction."""
        with subprocess.Popen(self.client, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as session:
            print(f"BEGIN; {select} FOR UPDATE;", file=session.stdin, flush=True)
            expect(bool(session.stdout and session.stdout.readline()), f"{select} found no row to lock")
            yield

    @contextlib.contextmanager
    def finishes_failing(self) -> Iterator[None]:
        """Keeps every record PROCESSING, as a crash just after the application's commit does."""
        self.rows("DELIMITER //\nCREATE TRIGGER no_finish BEFORE UPDATE ON idempotent_record FOR EACH ROW "
                  "IF NEW.status <> OLD.status THEN SIGNAL SQLSTATE '45000'; END IF//")
        yield
        self.rows("DROP TRIGGER no_finish")

    def await_statement(self, start: str) -> None:
        running = f"SELECT count(*) FROM information_schema.processlist WHERE info LIKE '{start}%'"
        wait_for(f"a request to reach {start}", lambda: self.number(running))


def reserve_port(stack: contextlib.ExitStack) -> int:
    """Returns a port that stays free while its server is down. The server must set SO_REUSEADDR."""
    holder = stack.enter_context(socket.socket())
    holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    holder.bind((HOST, 0))
    return holder.getsockname()[1]


class Instance:
    """A process that serves HTTP and keeps its port over restarts. Start it from the main thread."""

    def __init__(self, name: str, command: Sequence[str], port: int, logs: Path) -> None:
        self.name, self.command, self.port = name, command, port
        self.log = logs / f"{name}.log"
        self.log.write_bytes(b"")
        self.start()

    def __enter__(self) -> Instance:
        return self

    def __exit__(self, *_: object) -> None:
        self.kill()

    def start(self) -> None:
        # The user's own settings must not point a scene at other servers.
        environment = {name: value for name, value in os.environ.items()
                       if not name.startswith(("NEBIS_", "SPRING_", "SEATA_"))}
        # Linux shares the processors among sessions, so busy instances in this one would starve their client.
        with self.log.open("ab") as log:
            self.process = subprocess.Popen(self.command, cwd=self.log.parent, stdin=subprocess.DEVNULL, stdout=log,
                                            stderr=log, env=environment, start_new_session=True,
                                            preexec_fn=lambda: LIBC.prctl(PR_SET_PDEATHSIG, signal.SIGKILL))

    def listens(self) -> bool:
        if self.process.poll() is not None:
            end = self.log.read_text(errors="replace")[-3000:]
            raise SceneError(f"{self.name} has ended with {self.process.returncode}; {self.log} ends with:\n{end}")
        with socket.socket() as probe:
            return probe.connect_ex((HOST, self.port)) == 0

    def has_logged(self, text: str) -> bool:
        return text in self.log.read_text(errors="replace")

    def await_ready(self) -> None:
        wait_for(f"{self.name} to listen; see {self.log}", self.listens)

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    @contextlib.contextmanager
    def frozen(self) -> Iterator[None]:
        self.process.send_signal(signal.SIGSTOP)
        os.waitpid(self.process.pid, os.WUNTRACED)
        try:
            yield
        finally:
            self.process.send_signal(signal.SIGCONT)


def class_path(module: Path) -> str:
    """Returns the class path of a Maven module that has been built."""
    listing = module / "target/classpath.txt"
    expect(listing.is_file(), f"{listing} is missing; `make run-spring` builds it")
    return f"{module / 'target/classes'}:{listing.read_text().strip()}"


def start_instances(stack: contextlib.ExitStack, options: Options, module: Path, main_class: str,
                    properties: dict[str, str], count: int) -> list[Instance]:
    """Starts `count` instances of a Spring Boot application, which end with `stack`.

    Unless `properties` chooses, they alternate between the native drivers and the application's connections."""
    instances = []
    for number in range(1, count + 1):
        name, port = f"{main_class.rpartition('.')[2]}-{number}", reserve_port(stack)
        own = properties | {"server.port": str(port), "nebis.idempotent.instance": name,
                            "logging.level.start-ledger": "debug"}
        own.setdefault("nebis.connections", "native" if number % 2 else "application")
        command = [*JAVA, f"-Dnebis.library.path={options.library}", "-cp", class_path(module), main_class,
                   *(f"--{key}={value}" for key, value in own.items())]
        instances.append(stack.enter_context(Instance(name, command, port, options.logs)))
    for instance in instances:
        instance.await_ready()
    return instances
