"""Uses the dashboard as a person does: by real clicks and keys, on what is visible."""
import csv
import re
import sys
from pathlib import Path

sys.path[:0] = [str(Path(__file__).resolve().parents[1] / folder) for folder in ("admin", "gateway")]

from admin_support import ORDER_FIELD, ROOT, AdminTest, basic, eventually, main  # noqa: E402
from chromium import start_chromium  # noqa: E402
from receipt_service import RECEIPTS, Shop, committed  # noqa: E402
from support import order  # noqa: E402

__all__ = ["ENTER", "ESCAPE", "ORDER_FIELD", "RECEIPTS", "ROOT", "TAB", "PageTest", "Shop", "basic", "committed",
           "eventually", "main", "order"]

TAB, ENTER, ESCAPE = "\ue004", "\ue007", "\ue00c"  # WebDriver's codes
FIND = """const [selector, text] = arguments;
return [...document.querySelectorAll(selector)].find(one => one.checkVisibility() && one.innerText.includes(text))"""
TEXTS = "return [...document.querySelectorAll(arguments[0])].map(one => one.innerText)"


class PageTest(AdminTest):
    @classmethod
    def setUpClass(cls):
        cls.browser = cls.enterClassContext(start_chromium())

    def setUp(self):
        super().setUp()
        self.origin = ""
        self.resize(1280, 900)

    def tearDown(self):
        """Fails on an exception in the page or a CSP violation, which includes every request to another origin."""
        self.browser.script("try { sessionStorage.clear() } catch {}")
        self.browser.open("about:blank")
        self.browser.devtools("Storage.clearDataForOrigin", origin=self.origin, storageTypes="local_storage")
        log = self.browser.call("POST", "/se/log", {"type": "browser"})
        errors = [line["message"] for line in log if line["level"] == "SEVERE"]
        self.assertEqual([error for error in errors if not re.match(r"\S*/api/v1/\S* - Failed to load", error)], [])

    def resize(self, width, height):
        self.browser.devtools("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1,
                              mobile=False)

    def visit(self, route="", api=None, login=""):
        """Loads the page anew. `login` is "name:password"."""
        api = api or self.api
        self.origin = f"http://127.0.0.1:{api.port}"
        self.browser.open("about:blank")
        token = f"?token={api.headers['Nebis-Token']}" if "Nebis-Token" in api.headers else ""
        self.browser.open(f"http://{login and login + '@'}127.0.0.1:{api.port}{api.base}/{token}#/{route}")
        self.wait_for_page()

    def go(self, route):
        self.browser.call("POST", "/execute/async", {"args": ["#/" + route], "script": """
            const [hash, done] = arguments;
            if (location.hash === hash) return done();
            addEventListener("hashchange", () => setTimeout(done), {once: true});
            location.hash = hash;"""})
        self.wait_for_page()

    def wait_for_page(self):
        eventually(lambda: self.count("main *") and not self.count(".loading"), "the page to load")

    def find(self, selector, text=""):
        """Waits for a visible element that contains the text."""
        try:
            found = eventually(lambda: self.browser.script(FIND, selector, text), f"{selector} with {text!r}")
        except AssertionError as error:
            error.add_note(self.text("body"))
            raise
        [element] = found.values()
        return element

    def count(self, selector):
        return self.browser.script("return document.querySelectorAll(arguments[0]).length", selector)

    def texts(self, selector):
        return self.browser.script(TEXTS, selector)

    def text(self, selector):
        return "\n".join(self.texts(selector))

    def address(self):
        return self.browser.script("return location.hash")

    def click(self, selector, text=""):
        self.browser.call("POST", f"/element/{self.find(selector, text)}/click", {})

    def choose(self, name, value):
        selector = f"select[name={name}] option"
        script = "return [...document.querySelectorAll(arguments[0])].find((one) => one.value === arguments[1])"
        [option] = eventually(lambda: self.browser.script(script, selector, str(value)), f"{selector} {value}").values()
        self.browser.call("POST", f"/element/{option}/click", {})

    def press(self, keys):
        actions = [{"type": kind, "value": key} for key in keys for kind in ("keyDown", "keyUp")]
        self.browser.call("POST", "/actions", {"actions": [{"type": "key", "id": "keyboard", "actions": actions}]})

    def point_at(self, selector):
        move = {"type": "pointerMove", "origin": self.browser.script(FIND, selector, ""), "x": 0, "y": 0}
        self.browser.call("POST", "/actions", {"actions": [{"type": "pointer", "id": "mouse", "actions": [move]}]})

    def paste(self, selector, text):
        self.click(selector)
        self.browser.devtools("Input.insertText", text=text)

    def confirm(self, reason):
        self.paste("dialog [name=reason]", reason)
        self.click("dialog [type=submit]")

    def upload(self, content):
        file = self.folder / "bank.csv"
        file.write_bytes(content)
        [picker] = self.browser.script("return document.querySelector('[type=file]')").values()
        self.browser.call("POST", f"/element/{picker}/value", {"text": str(file)})

    def export(self, name, button="Export CSV"):
        file = self.browser.downloads / name
        self.click("button", button)
        eventually(lambda: file.exists() and file.stat().st_size and not list(file.parent.glob("*.crdownload")), name)
        with file.open(encoding="utf-8-sig", newline="") as lines:
            rows = list(csv.DictReader(lines))
        file.unlink()
        return rows

    def start_with_logins(self, **options):
        """Ada and Grace are operators, and Ada may see bodies. Victor is a viewer. The password is "secret"."""
        for user in ("ada", "grace", "victor"):
            self.htpasswd(user, "secret")
        self.start_admin({"password_file": "users", "operators": ["ada", "grace"], "body_readers": ["ada"]}, **options)
        self.api = self.api.but(basic("grace", "secret"))
