# SPDX-License-Identifier: Apache-2.0
"""What all servers of tools/servers share: a process with a port and a data directory."""
import ctypes
import hashlib
import os
import pwd
import shutil
import signal
import subprocess
import tempfile
import time

import ports

HOST = "127.0.0.1"
CLOCK = os.path.join(os.path.dirname(os.path.dirname(os.path.realpath(__file__))), "clock", "run")
START_SECONDS = 60       # without progress
MAX_START_SECONDS = 600  # with it
STOP_SECONDS = 10
PR_SET_PDEATHSIG, PR_SET_CHILD_SUBREAPER, IPC_RMID = 1, 36, 0
libc = ctypes.CDLL(None, use_errno=True)


class Failure(Exception):
    def __init__(self, text, code=4):
        super().__init__(text)
        self.code = code


def need(program, package):
    path = shutil.which(program) or shutil.which(program, path="/usr/sbin:/sbin")
    if path is None:
        raise Failure(f"{program} is missing: package {package}; `make deps` installs it", 3)
    return path


def need_go():
    path = shutil.which("go")
    if path is None:
        raise Failure("go is missing: install Go 1.27, and put it on the PATH", 3)
    return path


def free_port():
    return ports.free_port(with_companion=True)


def children_of(root):
    """Pids of all descendants of root."""
    below = {}
    for entry in os.listdir("/proc"):
        if entry.isdigit():
            try:
                with open(f"/proc/{entry}/stat", "rb") as file:
                    fields = file.read().rpartition(b")")[2].split()
            except OSError:
                continue
            below.setdefault(int(fields[1]), []).append(int(entry))
    found, todo = [], [root]
    while todo:
        more = below.get(todo.pop(), [])
        found += more
        todo += more
    return found


def state(pid):
    """As ps shows it; "X" when it is gone."""
    try:
        with open(f"/proc/{pid}/stat", "rb") as file:
            return file.read().rpartition(b")")[2].split()[0].decode()
    except OSError:
        return "X"


def lives(pid):
    """A process shows as a zombie when its first thread has ended. Its other threads still hold its sockets."""
    try:
        return state(pid) not in "ZX" or len(os.listdir(f"/proc/{pid}/task")) > 1
    except OSError:
        return False


def send(pid, number):
    try:
        os.kill(pid, number)
    except ProcessLookupError:
        pass


def processor_seconds(root: int) -> float:
    """The processor time of a process and its descendants, including those that have ended."""
    ticks = 0
    for pid in [root, *children_of(root)]:
        try:
            with open(f"/proc/{pid}/stat", "rb") as file:
                ticks += sum(map(int, file.read().rpartition(b")")[2].split()[11:15]))
        except OSError:
            pass
    return ticks / os.sysconf("SC_CLK_TCK")


class StartLimit:
    """Grants a process one period after another, as long as it computed or wrote to its log in the last one."""

    IDLE_SHARE = 0.02  # of one core; the timers of an idle JVM or Erlang node take less

    def __init__(self, pid: int, log: str, period: float) -> None:
        self.pid, self.log, self.period = pid, log, period
        self.started = self.checked = time.monotonic()
        self.log_size, self.computed = os.path.getsize(log), 0.0

    def is_reached(self) -> bool:
        now = time.monotonic()
        if now - self.started >= MAX_START_SECONDS:
            return True
        if now - self.checked < self.period:
            return False
        log_size, computed = os.path.getsize(self.log), processor_seconds(self.pid)
        progressed = log_size > self.log_size or computed - self.computed > self.period * self.IDLE_SHARE
        self.checked, self.log_size, self.computed = now, log_size, computed
        return not progressed


class Server:
    """One server process with a port and a data directory, both kept over restarts."""

    clocks = False           # each has a wall clock of its own
    strict = False           # each refuses a client without a password
    account = None           # the user it runs as, when it refuses root
    death_signal = signal.SIGKILL
    stop_signal = signal.SIGTERM
    tls = False
    start_seconds = START_SECONDS

    def __init__(self, name, base, quick):
        self.name, self.quick, self.process = name, quick, None
        self.dir = os.path.join(base, name)
        self.port = free_port()
        os.mkdir(self.dir, 0o700)
        if self.account and os.geteuid() == 0:
            user = pwd.getpwnam(self.account)
            os.chown(self.dir, user.pw_uid, user.pw_gid)
        if self.tls:
            self.certify()
        self.clock_file = os.path.join(self.dir, "clock")
        if self.clocks:
            self.clock("+0")
            os.chmod(self.clock_file, 0o644)
            # Now, for the server's user may not reach the program.
            subprocess.run([CLOCK, self.clock_file, "true"], check=True)

    def clock(self, shown):
        if not self.clocks:
            raise Failure(f"{self.name} has no clock of its own; ask for --clocks")
        if shown[:1] not in "+-=" or not shown[1:].isdigit() or len(shown) > 12:
            raise Failure(f"a clock shows +N, -N or =N, not {shown}")
        with open(self.clock_file, "r+b" if os.path.exists(self.clock_file) else "wb", buffering=0) as file:
            file.write(shown.ljust(31).encode() + b"\n")  # in one piece: it is read all the time

    def environment(self):
        return {**os.environ, "LD_PRELOAD": f"{self.clock_file}.so", "NEBIS_CLOCK": self.clock_file} if self.clocks else None

    def certify(self):
        self.ca, self.key = os.path.join(self.dir, "cert.pem"), os.path.join(self.dir, "key.pem")
        self.tool([need("openssl", "openssl"), "req", "-x509", "-newkey", "ec", "-pkeyopt",
                   "ec_paramgen_curve:prime256v1", "-nodes", "-days", "2", "-subj", "/CN=localhost",
                   "-addext", "subjectAltName=DNS:localhost,IP:127.0.0.1", "-keyout", self.key, "-out", self.ca])
        if self.account and os.geteuid() == 0:
            user = pwd.getpwnam(self.account)
            for path in (self.ca, self.key):
                os.chown(path, user.pw_uid, user.pw_gid)

    def write(self, name: str, *lines: str) -> str:
        """Writes a file into the server's folder, for the server's user. Returns its path."""
        path = os.path.join(self.dir, name)
        with open(path, "w") as file:
            file.write("\n".join(lines) + "\n")
        if owner := self.identity():
            os.chown(path, owner["user"], owner["group"])
        return path

    def identity(self):
        if not self.account or os.geteuid() != 0:
            return {}
        user = pwd.getpwnam(self.account)
        return {"user": user.pw_uid, "group": user.pw_gid, "extra_groups": []}

    def tool(self, command):
        result = subprocess.run(command, cwd=self.dir, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                stderr=subprocess.STDOUT, timeout=MAX_START_SECONDS, **self.identity())
        if result.returncode != 0:
            raise Failure(f"{self.name}: {command[0]}: {result.stdout.decode(errors='replace')[-800:]}")

    def make_once(self, kind, path, command):
        """Makes the empty data at `path` by a command, or copies what the same command made before.

        Copies only with NEBIS_SERVERS_CACHE, a folder: making takes seconds, and tests start hundreds of servers."""
        cache = os.environ.get("NEBIS_SERVERS_CACHE")
        if not cache:
            return self.tool(command)
        # Another release, other flags or another user: another copy.
        words = [word.replace(self.dir, "DIR") for word in command]
        programs = [path for path in map(shutil.which, words) if path]
        facts = repr((words, os.geteuid(), [os.stat(program).st_mtime_ns for program in programs]))
        ready = os.path.join(cache, f"{kind}-{hashlib.sha256(facts.encode()).hexdigest()[:16]}")
        if not os.path.isdir(ready):
            self.tool(command)
            os.makedirs(cache, exist_ok=True)
            part = tempfile.mkdtemp(dir=cache)
            subprocess.run(["cp", "-a", path, f"{part}/data"], check=True)
            try:
                os.rename(f"{part}/data", ready)
            except OSError:  # another was first
                pass
            shutil.rmtree(part, ignore_errors=True)
            return None
        subprocess.run(["cp", "-a", "--reflink=auto", ready, path], check=True)

    def start(self):
        self.launch()
        self.await_ready()

    def launch(self):
        if self.process and self.process.poll() is None:
            raise Failure(f"{self.name} runs already")
        keeper, death = os.getpid(), self.death_signal

        def tie():
            libc.prctl(PR_SET_PDEATHSIG, int(death))
            if os.getppid() != keeper:  # it died before the call above
                os._exit(1)

        with open(os.path.join(self.dir, "log"), "ab") as log:
            self.process = subprocess.Popen(self.command(), cwd=self.dir, stdin=subprocess.DEVNULL, stdout=log,
                                            stderr=log, start_new_session=True, preexec_fn=tie,
                                            env=self.environment(), **self.identity())

    def await_ready(self):
        limit = StartLimit(self.process.pid, os.path.join(self.dir, "log"), self.start_seconds)
        while not limit.is_reached():
            if self.process.poll() is not None:
                break
            try:
                if self.ready():
                    return
            except OSError:
                pass
            time.sleep(0.02)
        with open(os.path.join(self.dir, "log"), errors="replace") as log:
            raise Failure(f"{self.name} didn't start on port {self.port}; its log ends:\n{log.read()[-1500:]}")

    def running(self):
        if self.process is None or self.process.poll() is not None:
            raise Failure(f"{self.name} doesn't run")
        return self.process.pid

    def family(self):
        pid = self.running()
        return [pid] + children_of(pid)

    def pause(self):
        """From the parent down. A signal is on its way for a moment, in which a child may be born: only what stands
        still has all the children it will ever have."""
        todo, stopped = [self.running()], []
        until = time.monotonic() + STOP_SECONDS
        while todo:
            pid = todo.pop()
            send(pid, signal.SIGSTOP)
            while state(pid) not in "TZX":
                if time.monotonic() >= until:
                    raise Failure(f"{self.name}: process {pid} doesn't stop")
                time.sleep(0.0005)
            stopped.append(pid)
            todo += [child for child in children_of(pid) if child not in stopped and child not in todo]
        return stopped

    def resume(self):
        for pid in self.family():
            send(pid, signal.SIGCONT)

    def kill(self):
        family = self.pause()
        for pid in reversed(family):
            send(pid, signal.SIGKILL)
        self.process.wait(STOP_SECONDS)
        # PostgreSQL doesn't start while a child of its last life holds the shared memory.
        until = time.monotonic() + STOP_SECONDS
        while any(map(lives, family)) and time.monotonic() < until:
            time.sleep(0.002)

    def stop(self):
        self.resume()
        self.process.send_signal(self.stop_signal)
        try:
            self.process.wait(STOP_SECONDS)
        except subprocess.TimeoutExpired:
            self.kill()

    def end(self):
        """The quickest end that leaves nothing behind; the data goes too."""
        if self.process and self.process.poll() is None:
            self.kill()


def wait_until(condition, what):
    until = time.monotonic() + START_SECONDS
    while not condition():
        if time.monotonic() > until:
            raise Failure(f"{what} didn't come about in {START_SECONDS} s")
        time.sleep(0.05)
