#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Settles the Spring tutorial's payout in Chromium, and writes screenshots into the current folder.

Usage: tutorial_browser.py DASHBOARD_PORT
"""
import base64
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "dashboard"))
from page_support import PageTest, main
from support import token_header


class Tutorial(PageTest):
    def screenshot(self, name):
        Path(f"tutorial-{name}.png").write_bytes(base64.b64decode(self.browser.call("GET", "/screenshot")))

    def test_the_reader_settles_the_payout(self):
        self.origin = f"http://127.0.0.1:{sys.argv[1]}"
        self.browser.open(self.origin + "/?token=" + token_header(int(sys.argv[1]))["Nebis-Token"])
        self.wait_for_page()
        self.screenshot("overview")
        self.click("nav a", "Unknown outcomes")
        self.find("tr", "payOut.transfer")
        self.screenshot("held")
        self.click("td button", "Happened")
        self.find("dialog", "will not run again")
        self.screenshot("dialog")
        self.confirm("on the bank statement")
        self.find(".toast", "The step is settled")
        self.click("nav a", "Audit")
        self.find("tr", "on the bank statement")
        self.screenshot("audit")


if __name__ == "__main__":
    main()
