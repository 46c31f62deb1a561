"""Drives a headless Chromium through chromedriver."""
import contextlib
import http.client
import json
import os
import subprocess
import tempfile
from pathlib import Path

from support import ENVIRONMENT, eventually, free_port
from wire import PATIENCE

FLAGS = ["--headless", "--disable-gpu", "--disable-quic", "--disable-dev-shm-usage", "--no-first-run",
         "--disable-background-networking", "--disable-component-update", "--disable-sync",
         "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"]


class Chromium:
    def __init__(self, port, folder):
        self.port, self.session, self.downloads = port, "/session", folder / "downloads"
        flags = [*FLAGS, f"--user-data-dir={folder}/profile"]
        if os.geteuid() == 0:
            flags.append("--no-sandbox")  # Chromium does not start as root otherwise
        preferences = {"download.default_directory": str(self.downloads), "intl.accept_languages": "en-US"}
        wanted = {"goog:chromeOptions": {"args": flags, "prefs": preferences}, "goog:loggingPrefs": {"browser": "ALL"}}
        self.session += "/" + self.call("POST", "", {"capabilities": {"alwaysMatch": wanted}})["sessionId"]

    def call(self, method, path, body=None):
        """Sends one WebDriver command."""
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port, timeout=4 * PATIENCE)) as connection:
            connection.request(method, self.session + path, None if body is None else json.dumps(body))
            response = connection.getresponse()
            value = json.load(response)["value"]
        assert response.status == 200, value
        return value

    def open(self, url):
        self.call("POST", "/url", {"url": url})

    def script(self, text, *arguments):
        return self.call("POST", "/execute/sync", {"script": text, "args": arguments})

    def devtools(self, command, **parameters):
        return self.call("POST", "/goog/cdp/execute", {"cmd": command, "params": parameters})


def start_driver(stack, folder):
    """Returns its port."""
    log, port = folder / "chromedriver.log", free_port()
    driver = stack.enter_context(subprocess.Popen(
        ["chromedriver", f"--port={port}"], env=ENVIRONMENT | {"HOME": str(folder)},
        stdout=stack.enter_context(log.open("wb"))))
    stack.callback(driver.terminate)
    eventually(lambda: "started successfully" in log.read_text(), "chromedriver")
    return port


@contextlib.contextmanager
def start_chromium():
    with contextlib.ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="nebis-web-", ignore_cleanup_errors=True)))
        browser = Chromium(start_driver(stack, folder), folder)
        stack.callback(browser.call, "DELETE", "")
        yield browser
