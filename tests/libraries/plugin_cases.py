# SPDX-License-Identifier: Apache-2.0
"""Drogon's plug-in and controllers, with plugin_service.hpp."""
import contextlib
import itertools
import json
import os
import signal
from pathlib import Path

from support import HOST, wait_for

FORMS = "sync", "blocking", "coroutine", "callbacks", "direct", "model"
ACTIONS = "", "large", "invalid", "throw", "bad-sql", "status-409", "status-500", "banned"
HOLD_THEIR_KEYS = ("direct", "invalid"), ("direct", "throw"), ("direct", "bad-sql")


def visible(answer):
    headers = sorted((name.lower(), value) for name, value in answer.headers.items())
    return answer.status, [header for header in headers if header[0] not in ("date", "x-request-id")], answer.body


def kill_family(server):
    with server.frozen():
        pid = server.process.pid
        for child in Path(f"/proc/{pid}/task/{pid}/children").read_text().split():
            os.kill(int(child), signal.SIGKILL)
        server.kill()


class PluginCases:
    @classmethod
    def launch(cls, stack, settings=None, connections=1, config=None, **sections):
        client = {"rdbms": "postgresql", "host": HOST, "port": cls.db.port, "dbname": cls.db.name, "user": "app",
                  "passwd": "app-secret", "number_of_connections": connections}
        clients = [client, client | {"name": "fast", "is_fast": True, "number_of_connections": 1}]
        plugins = [{"name": "nebis::drogon::Plugin", "config": config or {}}]
        (cls.folder / "config.json").write_text(json.dumps({"db_clients": clients, "plugins": plugins} | sections))
        return super().launch(stack, settings, "config.json")

    def written(self, side):
        return self.db.sql(f"SELECT substr(id, 7) FROM paid WHERE id LIKE '/{side}/%:{self.key}%' ORDER BY 1")

    def assert_same_as_without_nebis(self, server, forms):
        """Both sides run at once, so each is also the other's blocking neighbour."""
        self.key += "+"
        pairs = {(form, action): [self.threads.submit(self.post, f"/{side}/{form}", action, to=server,
                                                      Idempotency_Key=self.key + action, Accept_Encoding="gzip")
                                  for side in ("plain", "nebis")]
                 for action, form in itertools.product(ACTIONS, forms) if (form, action) not in HOLD_THEIR_KEYS}
        for case, (plain, protected) in pairs.items():
            self.assertEqual(visible(plain.result()), visible(protected.result()), case)
        self.assertEqual(pairs["coroutine", "large"][1].result().headers["Content-Encoding"], "gzip")
        self.assertTrue(self.written("nebis"))
        # Drogon alone commits after the response.
        wait_for("equal rows", lambda: self.written("plain") == self.written("nebis"))

    def test_a_service_behaves_as_without_nebis(self):
        self.assert_same_as_without_nebis(self.server, FORMS)
        for loops, connections in (1, 8), (4, 1), (4, 8):
            with self.subTest(loops=loops, connections=connections), contextlib.ExitStack() as stack:
                server = self.launch(stack, connections=connections, app={"number_of_threads": loops})
                self.assert_same_as_without_nebis(server, FORMS)

    def test_a_fast_client_works(self):
        server = self.launch(self.stack, config={"db_client": "fast", "is_fast": True}, app={"number_of_threads": 2})
        self.assert_same_as_without_nebis(server, ["coroutine"])

    def test_a_replay_passes_the_filters_and_is_compressed(self):
        first, banned, again = (self.post("/nebis/sync", action, Accept_Encoding="gzip")
                                for action in ("large", "banned", ""))
        self.assert_replay(first, again)
        self.assertEqual((banned.status, again.headers["Content-Encoding"]), (403, "gzip"))

    def test_an_exception_that_holds_its_key_is_not_answered_by_the_exception_handler(self):
        for form, action in HOLD_THEIR_KEYS:
            for sent in action, "":
                answer = self.post(f"/nebis/{form}", sent, Idempotency_Key=self.key + action)
                self.assertIn("outcome-unknown", answer.body)

    def test_an_exception_that_was_rolled_back_goes_to_the_exception_handler(self):
        self.assertEqual((self.post("/nebis/sync", "throw").body, self.post("/nebis/sync").status), ('"sorry"', 201))

    def test_a_rejection_stays_final(self):
        self.assert_replay(self.post("/nebis/sync", "refuse"), self.post("/nebis/sync"), 402)

    def test_a_corrected_request_runs_after_a_rollback(self):
        for path in "/sign-up", "/nebis/sync":
            statuses = [self.post(path, action, json.dumps({"id": self.key, "try": number}),
                                  Content_Type="application/json").status
                        for number, action in enumerate(("status-400", "invalid", "", ""))]
            self.assertEqual(statuses, [400, 400, 201, 422])

    def test_a_refusal_with_a_success_status_reaches_the_client_after_a_rollback(self):
        for paid, form in enumerate(("sync", "blocking", "coroutine", "callbacks")):
            refused = self.post(f"/nebis/{form}", "roll-back", "no stock")
            self.assertEqual((refused.status, refused.body, len(self.written("nebis"))), (201, '"no stock"', paid))
            self.assert_replay(self.post(f"/nebis/{form}"), self.post(f"/nebis/{form}"))
            self.assertEqual(len(self.written("nebis")), paid + 1)

    def test_a_success_status_after_a_failed_statement_needs_a_rollback(self):
        self.assertEqual([self.post("/caught", action).status for action in ("roll-back", "")], [201, 500])

    def test_a_rollback_after_the_commit_is_logged(self):
        self.assertEqual(self.post("/late-rollback").status, 201)
        wait_for("the error", lambda: self.server.has_logged("roll back first"))

    def test_there_and_back_without_a_key_is_no_false_success(self):
        answers = [self.post("/items/1", body=self.key + name, Idempotency_Key="") for name in "ABA"]
        self.assertEqual([answer.status for answer in answers], [201, 201, 409])
        self.assertIn("problem:duplicate", answers[2].body)

    def test_guests_with_the_number_zero_stay_apart(self):
        ann, bob, again = (self.post("/path/1.json", Cookie=f"JSESSIONID={name}") for name in ("ann", "bob", "ann"))
        self.assert_replay(ann, again)
        self.assertIn("other-credential", bob.body)
        self.assert_replay(*(self.post("/path/1.json", X_Login="7", Cookie=f"JSESSIONID={name}") for name in "ab"))

    def test_each_spelling_of_a_path_has_the_same_key(self):
        for path in "/path/{}.json", "/service/shop/{}":
            self.assert_replay(self.post(path.format(7)), self.post(path.upper().format("007")))
            self.assertEqual(self.post(path.format(8)).status, 201)
        self.assertEqual(self.runs(), 4)

    def test_a_relaunched_process_opens_its_own_engine(self):
        server = self.launch(self.stack, app={"relaunch_on_error": True})
        self.stack.callback(kill_family, server)
        first = self.post("/items/1", to=server)
        self.assertEqual(first.status, 201)
        os.kill(int(json.loads(first.body).split("-")[0]), signal.SIGKILL)  # a receipt starts with the process id
        wait_for("the next process", lambda: self.post("/items/1", to=server).status)
        self.assert_replay(first, self.post("/items/1", to=server))

    def test_a_signal_drains_and_then_reaches_the_applications_handler(self):
        server = self.launch(self.stack)
        first = self.hold("/items/1", to=server)
        server.process.terminate()
        wait_for("the server to refuse requests", lambda: self.post("/items/1", to=server).status == 503)
        self.release()
        self.assert_replay(first.result(), self.post("/items/1"))
        self.assertEqual((server.process.wait(120), (self.folder / "runs").read_text().split()), (0, ["1", "signal"]))

    def test_a_direct_quit_lets_a_running_request_record_its_result(self):
        server = self.launch(self.stack)
        self.hold("/items/1", to=server)
        self.post("/quit", to=server)
        self.release()
        self.assertEqual((server.process.wait(120), self.post("/items/1").status, self.runs()), (0, 201, 1))

    def test_a_signal_ends_a_process_whose_loop_is_blocked(self):
        server = self.launch(self.stack, {"limits.drain-timeout-millis": 100})
        self.threads.submit(self.post, "/items/1", "freeze", to=server)
        wait_for("the handler to start", self.runs)
        server.process.terminate()
        self.assertEqual(server.process.wait(120), 1)
        self.assertTrue(server.has_logged("still blocked"))

    def test_a_wrong_configuration_stops_the_start(self):
        for message, wrong in (("to `plugins`", {"plugins": []}), ("`flie`", {"config": {"flie": "a"}}),
                               ("absent.yaml", {"config": {"file": "absent.yaml"}}),
                               ("`is_fast`", {"config": {"db_client": "fast"}})):
            with self.subTest(message), self.assertRaisesRegex(Exception, message):
                self.launch(self.stack, **wrong)
