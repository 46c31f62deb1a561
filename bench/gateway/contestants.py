# SPDX-License-Identifier: Apache-2.0
"""The proxies, and the service behind them. Each proxy has one worker and reuses its upstream connections."""
import contextlib
import json
import subprocess
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from pathlib import Path

from processes import HOST, Server, free_port, program, serving

PROTECTED_PATH = "/orders"
UNPROTECTED_PATH = "/plain"
RESPONSE_BODY = json.dumps({"id": "order-20481", "status": "accepted", "note": "r" * 145})  # 200 bytes
KEY_LOG = "keys.log"


@dataclass
class Setup:
    """What the contestants of a run have in common."""

    nebis: Path
    settings: list[str]  # further `key=value` settings for the gateway
    certificate: Path
    fiber: Path | None = None
    servers: dict[str, str] = field(default_factory=dict)  # the addresses of "redis" and "postgres"


@dataclass(frozen=True)
class Place:
    folder: Path
    port: int
    upstream_port: int


@dataclass(frozen=True)
class Contestant:
    command: Callable[[Contestant, Setup, Place], list[str]]
    protected: bool = False
    replay: bool = False
    tls: bool = False
    store: str = "memory"

    @property
    def path(self) -> str:
        return PROTECTED_PATH if self.protected else UNPROTECTED_PATH


def make_certificate(file: Path) -> Path:
    """Writes a self-signed certificate for loopback, and its key, into one file."""
    subprocess.run([program("openssl"), "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
                    "-nodes", "-subj", "/CN=localhost", "-addext", f"subjectAltName=IP:{HOST}",
                    "-keyout", str(file), "-out", str(file)], check=True, capture_output=True)
    return file


def nginx_with(http: str, folder: Path, connections: int = 4096) -> list[str]:
    temporary = " ".join(f"{kind}_temp_path temp;" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    (folder / "nginx.conf").write_text(f"""
        daemon off; master_process off; pid nginx.pid; error_log stderr warn;
        events {{ worker_connections {connections}; }}
        http {{
            access_log off; keepalive_requests 1000000000; keepalive_timeout 600s; {temporary}
            {http}
        }}""")
    return [program("nginx"), "-e", "stderr", "-p", str(folder), "-c", "nginx.conf"]


def nginx(contestant: Contestant, setup: Setup, place: Place) -> list[str]:
    return nginx_with(f"""
        upstream service {{ server {HOST}:{place.upstream_port}; keepalive 128; keepalive_requests 1000000000; }}
        server {{
            listen {HOST}:{place.port} {"ssl" if contestant.tls else ""};
            ssl_protocols TLSv1.3; ssl_certificate "{setup.certificate}"; ssl_certificate_key "{setup.certificate}";
            location / {{
                proxy_pass http://service; proxy_http_version 1.1;
                proxy_set_header Connection ""; proxy_set_header X-Forwarded-For $remote_addr;
            }}
        }}""", place.folder)


def haproxy(contestant: Contestant, setup: Setup, place: Place) -> list[str]:
    tls = f'ssl crt "{setup.certificate}"' if contestant.tls else ""
    (place.folder / "haproxy.cfg").write_text(f"""
        global
            nbthread 1
            maxconn 1000
        listen bench
            mode http
            bind {HOST}:{place.port} {tls}
            option forwardfor
            http-reuse always
            timeout connect 10s
            timeout client 600s
            timeout server 600s
            server service {HOST}:{place.upstream_port}
""")
    return [program("haproxy"), "-db", "-f", "haproxy.cfg"]


def fiber(_: Contestant, setup: Setup, place: Place) -> list[str]:
    return [str(setup.fiber), "-listen", f"{HOST}:{place.port}", "-upstream", f"http://{HOST}:{place.upstream_port}"]


def gateway(contestant: Contestant, setup: Setup, place: Place) -> list[str]:
    settings = [
        f"gateway.listen={HOST}:{place.port}",
        "gateway.threads=1",
        "gateway.access-log=none",
        f"gateway.upstreams.default.urls=http://{HOST}:{place.upstream_port}",
        # The pause between a contestant's turns is longer than the default, so each turn would open new connections.
        "gateway.upstreams.default.idle-millis=60000",
        f"gateway.routes.orders.paths={PROTECTED_PATH}",
        "gateway.routes.orders.caller=credential-bound",
        f"gateway.routes.plain.paths={UNPROTECTED_PATH}",
        "gateway.routes.plain.protect=false",
        f"datasources.primary.driver={contestant.store}",
    ]
    if contestant.tls:
        settings.append(f"gateway.tls.cert-file={setup.certificate}")
    if contestant.store == "sqlite":
        source = ("path=nebis.db", "synchronous=full", "create-schema=true")
        settings += [f"datasources.primary.{one}" for one in source]
    if contestant.store == "postgres":
        source = (f"address={setup.servers['postgres']}", "username=app", "create-schema=true")
        settings += [f"datasources.primary.{one}" for one in source]
        settings.append("previous-service=unnamed")  # each round's service has a new port
        settings += ["lock.driver=redis", f"lock.address={setup.servers['redis']}"]
    return [str(setup.nebis), "gateway", *(word for one in settings + setup.settings for word in ("--set", one))]


CONTESTANTS = {
    "nginx": Contestant(nginx),
    "nginx-tls": Contestant(nginx, tls=True),
    "haproxy": Contestant(haproxy),
    "haproxy-tls": Contestant(haproxy, tls=True),
    "fiber-replay": Contestant(fiber, protected=True, replay=True),
    "fiber-memory": Contestant(fiber, protected=True),
    "gateway-pass": Contestant(gateway),
    "gateway-tls": Contestant(gateway, tls=True),
    "gateway-replay": Contestant(gateway, protected=True, replay=True),
    "gateway-memory": Contestant(gateway, protected=True),
    "gateway-sqlite": Contestant(gateway, protected=True, store="sqlite"),
    "gateway-redis-postgres": Contestant(gateway, protected=True, store="postgres"),
}


@contextlib.contextmanager
def service(folder: Path) -> Iterator[Server]:
    """The upstream of all contestants. Once it has ended, KEY_LOG in `folder` has the key of each request."""
    folder.mkdir(parents=True)
    port = free_port()
    command = nginx_with(f"""
        log_format keys escape=none $http_idempotency_key;
        server {{
            listen {HOST}:{port} backlog=4096;
            access_log {KEY_LOG} keys buffer=1m;
            default_type application/json;
            return 200 '{RESPONSE_BODY}';
        }}""", folder)
    with serving(command, port, folder) as server:
        yield server


@contextlib.contextmanager
def proxy(name: str, setup: Setup, upstream: Server, parent: Path) -> Iterator[Server]:
    place = Place(parent / name, free_port(), upstream.port)
    place.folder.mkdir()
    contestant = CONTESTANTS[name]
    with serving(contestant.command(contestant, setup, place), place.port, place.folder) as server:
        yield server
