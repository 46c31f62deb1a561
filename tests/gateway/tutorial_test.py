#!/usr/bin/env python3
"""The examples of the gateway tutorial, the webhooks page and the page for clients work."""
import re
import shlex

from support import HERE, NEBIS, GatewayTest, main


def examples(page: str, language: str) -> list[str]:
    found = re.findall(f"```{language}\n(.*?)```", (HERE.parents[1] / "docs" / page).read_text(), re.DOTALL)
    assert found, f"{page} has no {language} example"
    return found


class Pages(GatewayTest):
    def test_tutorial(self) -> None:
        init, start, *lines = "".join(examples("gateway/guide.md", "sh")).splitlines()
        self.assertEqual(self.run_program(NEBIS, *shlex.split(init)[1:]).returncode, 0)
        self.launch(*shlex.split(start)[2:], "--listen", "127.0.0.1:0")
        for command, expected in (line.split("  # ") for line in lines if line.startswith("curl")):
            words = shlex.split(command.replace("http://127.0.0.1:8080", self.gateway.url))
            self.assertIn(expected, self.run_program(*words).stdout)
        self.assertIn("default", self.run_program(NEBIS, "records", "list").stdout)

        self.gateway.stop()
        self.launch(*shlex.split(start)[2:], "--listen", "127.0.0.1:0")
        repeat = shlex.split(lines[1].replace("http://127.0.0.1:8080", self.gateway.url), comments=True)
        self.assertIn("Idempotency-Replayed: true", self.run_program(*repeat).stdout)
        self.gateway.stop()
        self.assertNotIn("two services may share", self.gateway.log())

    def test_configurations_have_no_warning(self) -> None:
        (self.folder / "secret").write_text("whsec_1")
        tutorial = examples("gateway/guide.md", "yaml")[0]
        webhooks = examples("gateway/webhooks.md", "yaml") + examples("../gateway/callers/README.md", "yaml")
        for text in [tutorial, *webhooks]:
            (self.folder / "nebis.yaml").write_text(re.sub(r"/run/secrets/\w+", "secret", text))
            result = self.run_program(NEBIS, "gateway", "-t", "--config", "nebis.yaml")
            self.assertEqual((result.returncode, result.stderr), (0, ""))

    def test_client_retries_with_one_key(self) -> None:
        self.start()
        self.service.handler = lambda connection, message: connection.reply(429 if message.number == 1 else 201)
        [code] = examples("keys.md", "python")
        # Debian's python3-requests is installed for this interpreter.
        result = self.run_program("/usr/bin/python3", "-c", code.replace("http://127.0.0.1:8080", self.gateway.url))
        self.assertEqual(result.stdout, "201\n", result.stderr)
        self.assertEqual(*(message.get("Idempotency-Key") for message in self.service.requests))

    def test_client_keeps_its_back_off_during_an_outage(self) -> None:
        self.start(upstream=self.serve(listening=False).url)
        [code] = examples("keys.md", "python")
        code = "import time\ntime.sleep = print\n" + code.replace("http://127.0.0.1:8080", self.gateway.url)
        self.assertEqual(self.run_program("/usr/bin/python3", "-c", code).stdout.split(),
                         ["1.0", "2.0", "4.0", "8.0", "16.0", "502"])


if __name__ == "__main__":
    main()
