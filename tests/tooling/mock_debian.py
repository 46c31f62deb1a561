#!/usr/bin/env python3
"""Stands in for apt-get, dpkg-query and the service tools, by the name it is called with.

The mock machine is the folder NEBIS_DEPS_ROOT. Its packages are in state.json, and every call is added to calls.log.
"""
import json
import os
import subprocess
import sys
from pathlib import Path

ROOT = Path(os.environ["NEBIS_DEPS_ROOT"])
STATE = json.loads((ROOT / "state.json").read_text())
SERVICES = {"redis-server": "redis-server", "mariadb-server": "mariadb", "etcd-server": "etcd",
            "postgresql-common": "postgresql", "pgbouncer": "pgbouncer"}
POSTGRES = f"postgresql-{STATE['postgres']}"
DEPENDS = {"postgresql": [POSTGRES, "postgresql-common"], "prometheus-cpp-dev": ["libcurl4-openssl-dev"]}
CONFLICTS = {"libboost1.81-dev": ["libboost1.74-dev", "libboost-all-dev"],
             "libcurl4-openssl-dev": ["libcurl4-gnutls-dev"], "libmariadb-dev": ["libmysqlclient-dev"]}


def write(name, text=""):
    (ROOT / name).parent.mkdir(parents=True, exist_ok=True)
    (ROOT / name).write_text(text)


def set_up(package):
    """Does what a Debian package does to its service: enables it, and starts it if the policy allows."""
    if package == POSTGRES:
        write(f"etc/postgresql/{STATE['postgres']}/main/start.conf", "# a comment\nauto\n")
    if service := SERVICES.get(package):
        write(f"etc/init.d/{service}")
        write(f"etc/rc2.d/S01{service}")
        link = ROOT / f"etc/systemd/system/multi-user.target.wants/{service}.service"
        link.parent.mkdir(parents=True, exist_ok=True)
        link.symlink_to(f"/lib/systemd/system/{service}.service")
        policy = ROOT / "usr/sbin/policy-rc.d"
        if not policy.exists() or subprocess.run([policy], check=False).returncode != 101:
            write(f"running/{service}")


def apt_get(words):
    verb, *names = (word for word in words if not word.startswith("-") and "::" not in word)
    if verb == "update":
        write("lists")
    if verb == "indextargets" and (ROOT / "lists").exists():
        print("Identifier: Packages")
    if verb == "download":
        for name in names:
            Path(f"{name}_1_amd64.deb").write_text(name)
    if verb != "install":
        return 0
    if set(names) & set(STATE["lacks"]):
        return 100
    names += [dependency for name in names for dependency in DEPENDS.get(name, [])]
    new = [name for name in dict.fromkeys(names) if name not in STATE["installed"]]
    removed = [rival for name in new for rival in CONFLICTS.get(name, []) if rival in STATE["installed"]]
    if "--simulate" in words:
        print(*(f"Remv {name} [1]" for name in removed), *(f"Inst {name} (2 Debian [amd64])" for name in new),
              *(f"Inst {name} [1] (2 Debian [amd64])" for name in STATE["upgraded"]), sep="\n")
        return 0
    if removed and "--no-remove" in words:
        return 100
    STATE["installed"] = [name for name in STATE["installed"] if name not in removed] + new
    for name in new:
        set_up(name)
    write("state.json", json.dumps(STATE))
    return 100 if STATE["install_fails"] else 0


def main(program, words):
    with (ROOT / "calls.log").open("a") as log:
        print(program, *words, file=log)
    if program == "apt-get":
        return apt_get(words)
    if program == "apt-cache" and words[0] == "show":
        return 0 if (ROOT / "lists").exists() and words[1] not in STATE["lacks"] else 100
    if program == "sudo":
        os.execvp(words[0], words)
    elif program == "apt-cache" and (ROOT / "lists").exists():
        offered = [f"libboost{version}-dev" for version in STATE["boosts"]]  # the default comes first
        print(f"libboost-dev\n  Depends: {offered[0]}" if words[0] == "depends" else "\n".join(offered))
    elif program == "dpkg-query" and words[0] == "-W":
        print("config-files libhiredis-dev", *(f"installed {name}" for name in STATE["installed"]), sep="\n")
    elif program == "dpkg-query":
        for service in filter(None, map(SERVICES.get, words)):
            print(f"/etc/init.d\n/etc/init.d/{service}\n/lib/systemd/system/{service}.service")
    elif program == "dpkg-deb":
        Path(words[2], Path(words[1]).read_text()).touch()
    elif program == "update-rc.d" and words[1] == "disable":
        (ROOT / f"etc/rc2.d/S01{words[0]}").unlink()
    elif program in ("systemctl", "invoke-rc.d") and "stop" in words:
        words.remove("stop")
        (ROOT / "running" / words[0].removesuffix(".service")).unlink(missing_ok=True)
    return 0


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[0]).name, sys.argv[1:]))
