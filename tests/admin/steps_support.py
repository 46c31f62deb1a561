"""Runs checkout.cpp, a program whose request has steps."""
import json
import subprocess
from pathlib import Path

from admin_support import NEBIS, eventually
from support import dashed

EFFECTS = ["reserve-tea", "reserve-cake", "charge", "points"]


class Checkouts:
    """For a test with a `folder`."""

    def write_shop(self, name, store, **top):
        settings = {"defaults": "0.4", "datasources": {"primary": store}, "lock_expire_millis": 3000, **top}
        (self.folder / name).write_text(json.dumps({"nebis": {"idempotent": dashed(settings)}}))
        return name

    def check_out(self, config, order, die="", caller="alice"):
        """Returns the effects, and the end. It repeats a request that is in progress."""
        effects = []

        def attempt():
            result = subprocess.run([Path(NEBIS).with_name("steps_checkout"), config, order, caller, die],
                                    cwd=self.folder,
                                    capture_output=True, text=True, timeout=120, check=False)
            self.assertEqual(result.returncode, -9 if die else 0, result.stderr)
            lines = result.stdout.split()
            effects.extend(line for line in lines if not line.startswith("="))
            end = "killed" if die else lines[-1][1:]
            return end not in ("in-progress", "handler-failed", "unavailable") and end

        end = eventually(attempt, f"an end of {order}")
        return effects, end
