# SPDX-License-Identifier: Apache-2.0
"""The Redis users that Nebis connects as in tests, with the rights that the manual lists."""
import functools
import pathlib
import subprocess

ROOT = pathlib.Path(__file__).resolve().parents[2]


def documented_rights(page: str, start: str) -> list[str]:
    """The rights on the page's indented line that begins with `start`."""
    line = next(line for line in (ROOT / page).read_text().splitlines() if line.startswith("    " + start))
    words = line.replace("<key-prefix>", "*").split()
    return [word for word in words if word[0] in "+~&" or word == "resetchannels"]


@functools.cache
def has_channel_rights(program: str) -> bool:
    return "v=6.0." not in subprocess.run([program, "--version"], capture_output=True, text=True, check=True).stdout


def documented_users(program: str, cluster: bool = False) -> list[list[str]]:
    """The arguments of one `user` directive for each user."""
    drivers, version_1 = "docs/stores.md", "docs/original-design.md"
    store, lock = (documented_rights(drivers, f"user nebis-{role} ") for role in ("store", "lock"))
    users = [["nebis-store", "on", ">store-secret", *store],
             ["nebis-lock", "on", ">lock-secret", *lock],
             ["nebis-both", "on", ">both-secret", *dict.fromkeys(store + lock)],
             ["nebis-v1", "on", ">v1-secret", *documented_rights(version_1, "user nebis-v1 ")]]
    if cluster:
        users = [user + documented_rights(drivers, "+cluster") for user in users]
    if has_channel_rights(program):
        return users
    return [[word for word in user if word[0] != "&" and word != "resetchannels"] for user in users]


def sentinel_users(program: str) -> list[list[str]]:
    """The same for a Sentinel, which has users from the version on that has channel rights."""
    rights = documented_rights("docs/stores.md", "user nebis-sentinel ")
    return [["nebis-sentinel", "on", ">sentinel-secret", *rights]] if has_channel_rights(program) else []
