#!/usr/bin/env python3
"""The nginx recipe of gateway/upstream/README.md, in front of PHP-FPM and of an HTTP service."""
import os
import re
import shutil
import signal

from support import HERE, GatewayTest, eventually, free_port, main, order

GUIDE = (HERE.parents[1] / "gateway/upstream/README.md").read_text()
SCRIPT = """<?php
file_put_contents(__DIR__ . '/runs', getmypid() . "\\n", FILE_APPEND);
while (file_exists(__DIR__ . '/hold')) usleep(10000);
http_response_code(201);
"""


def program(*names):
    return next(filter(None, (shutil.which(name, path=os.environ["PATH"] + ":/usr/sbin") for name in names)))


class BehindNginx(GatewayTest):
    def start_nginx(self, location=None):
        [text], port = re.findall("```nginx\n(.*?)```", GUIDE, re.DOTALL), free_port()
        text = text.replace("127.0.0.1:3000", f"127.0.0.1:{port}").replace("/var/www/app", str(self.folder))
        text = text.replace("/run/php", str(self.folder)).replace("fastcgi_params", "/etc/nginx/fastcgi_params")
        if location:
            text = re.sub("fastcgi_pass .*", location, text)
        paths = "".join(f"{kind}_temp_path {kind};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        (self.folder / "nginx.conf").write_text(
            f"daemon off; master_process off; pid nginx.pid; events {{}} http {{ access_log off; {paths} {text} }}")
        self.spawn([program("nginx"), "-p", self.folder, "-c", "nginx.conf", "-e", "nginx.log"])
        self.wait_for_port(port)
        self.start(upstream=f"http://127.0.0.1:{port}")

    def start_php(self):
        [settings] = re.findall("```ini\n(.*?)```", GUIDE, re.DOTALL)
        (self.folder / "index.php").write_text(SCRIPT)
        log = self.folder / "fpm.log"
        log.write_text("")
        (self.folder / "fpm.conf").write_text(f"{settings}error_log = {log}\n[www]\npm = static\npm.max_children = 2\n"
                                              f"listen = {self.folder}/php-fpm.sock\n")
        php = self.spawn([program("php-fpm8.2", "php-fpm"), "-n", "-F", "-R", "-y", "fpm.conf", "-p", self.folder])
        eventually(lambda: "ready to handle" in log.read_text(), "PHP-FPM to start")
        return php

    def php_runs(self):
        file = self.folder / "runs"
        return [int(pid) for pid in file.read_text().split()] if file.exists() else []

    def begin_php(self, key):
        before = len(self.php_runs())
        (self.folder / "hold").touch()
        connection = self.connect().send(order(key))
        eventually(lambda: len(self.php_runs()) > before, "the request to reach PHP")
        return connection

    def test_a_restart_blocks_no_key(self):
        self.start_nginx()
        php = self.start_php()
        for number, stop in enumerate((signal.SIGUSR2, signal.SIGQUIT)):
            running = self.begin_php(f"running-{number}")
            php.send_signal(stop)
            eventually(lambda word=("Reloading", "Finishing")[number]: word in (self.folder / "fpm.log").read_text(),
                       "PHP-FPM to get the signal")
            (self.folder / "hold").unlink()
            self.assertEqual(running.response().status, 201)
            self.assertTrue(stop == signal.SIGQUIT or self.post("after-reload").status == 201)
        php.wait()
        self.assert_fresh(self.post("while-down"), 502)
        self.start_php()
        self.assert_replay(*reversed([self.assert_fresh(self.post("while-down")), self.post("while-down")]))
        self.assertEqual(len(self.php_runs()), 4)

    def test_a_worker_that_dies_leaves_its_key_unknown(self):
        self.start_nginx()
        self.start_php()
        running = self.begin_php("k1")
        os.kill(self.php_runs()[-1], signal.SIGKILL)
        self.assertEqual(running.response().status, 502)
        self.assert_problem(self.settled("k1"), 409, "outcome-unknown")

    def test_the_same_with_proxy_pass(self):
        service = self.serve(listening=False)
        self.start_nginx(f"proxy_pass {service.url};")
        self.assert_fresh(self.post(), 502)
        service.listen()
        self.assert_fresh(self.post())
        service.handler = lambda connection, _: connection.close()
        self.assertEqual(self.post("k2").status, 502)
        self.assert_problem(self.settled("k2"), 409, "outcome-unknown")


if __name__ == "__main__":
    main()
