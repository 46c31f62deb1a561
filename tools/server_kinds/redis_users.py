# SPDX-License-Identifier: Apache-2.0
"""The Redis users that Nebis connects as in tests, with the rights that the drivers' READMEs list."""
import functools
import pathlib
import subprocess

ROOT = pathlib.Path(__file__).resolve().parents[2]


def documented_rights(readme: str, start: str) -> list[str]:
    """The rights on the README's indented line that begins with `start`."""
    line = next(line for line in (ROOT / readme).read_text().splitlines() if line.startswith("    " + start))
    words = line.replace("<key-prefix>", "*").split()
    return [word for word in words if word[0] in "+~&" or word == "resetchannels"]


@functools.cache
def has_channel_rights(program: str) -> bool:
    return "v=6.0." not in subprocess.run([program, "--version"], capture_output=True, text=True, check=True).stdout


def documented_users(program: str, cluster: bool = False) -> list[list[str]]:
    """The arguments of one `user` directive for each user."""
    lock = documented_rights("drivers/locks/redis/README.md", "user nebis ")
    users = [["nebis-store", "on", ">store-secret", *documented_rights("drivers/stores/redis/README.md", "user nebis ")],
             ["nebis-lock", "on", ">lock-secret", *lock],
             ["nebis-v1", "on", ">v1-secret", "~idempotent:*", "+scan", "+type", "+pttl", "+getrange", "+eval", "+del"]]
    if cluster:
        users = [user + documented_rights("drivers/common/redis_client/README.md", "+cluster") for user in users]
    if has_channel_rights(program):
        return users
    return [[word for word in user if word[0] != "&" and word != "resetchannels"] for user in users]
