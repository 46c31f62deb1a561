"""Runs checkout.cpp, a program whose request has steps."""
import json
import subprocess
from pathlib import Path

from admin_support import NEBIS, eventually
from support import dashed

CHECKOUT = Path(NEBIS).with_name("steps_checkout")
EFFECTS = ["reserve-tea", "reserve-cake", "charge", "points"]


class Checkouts:
    """For a test with a `folder`."""

    def write_shop(self, name, store, **top):
        settings = {"datasources": {"primary": store}, "lock_expire_millis": 3000, **top}
        (self.folder / name).write_text(json.dumps({"nebis": {"idempotent": dashed(settings)}}))
        return name

    def check_out(self, config, order, die="", caller="alice", variant=""):
        """Returns the effects, and the end. It repeats a request that is in progress."""
        effects = []

        def attempt():
            result = subprocess.run([CHECKOUT, config, order, caller, die, variant], cwd=self.folder,
                                    capture_output=True, text=True, timeout=120, check=False)
            self.assertEqual(result.returncode, -9 if die else 0, result.stderr)
            lines = result.stdout.split()
            effects.extend(line for line in lines if not line.startswith("="))
            end = "killed" if die else lines[-1][1:]
            return end not in ("in-progress", "unfinished", "unavailable") and end

        end = eventually(attempt, f"an end of {order}")
        return effects, end

    def stop_request(self, config: str, order: str) -> None:
        """Charges the card, and then retries with code that pays by transfer."""
        self.assertEqual(self.check_out(config, order, "after charge", variant="card"), (EFFECTS[:3], "killed"))
        self.assertEqual(self.check_out(config, order, variant="transfer"), ([], "stopped"))

    def leave_effects(self, config: str, order: str) -> None:
        """Ends a request with a 402 after it has undone only one of its effects."""
        self.assertEqual(self.check_out(config, order, variant="declined"), ([*EFFECTS, "release-tea"], "done"))

    def book_without_rows(self, config: str, order: str) -> str:
        """Kills a request that has rows of its own after it has paid. Returns the key that it sent to the provider."""
        [key], _ = self.check_out(config, order, "in book", variant="own-rows")
        self.assertEqual(self.check_out(config, order, variant="own-rows"), ([], "outcome-unknown"))
        return key

    def serve_shop(self, config: str) -> subprocess.Popen[str]:
        """Starts an instance that only does background work. `communicate` ends it, and returns its effects."""
        return self.spawn([CHECKOUT, config, "", "", "", "serve"], text=True, stdin=subprocess.PIPE,
                          stdout=subprocess.PIPE)
