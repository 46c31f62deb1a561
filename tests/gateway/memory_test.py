#!/usr/bin/env python3
"""Large protected bodies take bounded memory, and only those that do not fit fail."""
import resource
import select
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

from support import NEBIS, GatewayTest, eventually, main, order, route

MIB = 1 << 20
TEXT = {"Content-Type": "text/plain"}


def document(item: bytes) -> bytes:
    return b'{"id":7,"data":[%s%s]}' % ((item + b",") * (12 * MIB // (len(item) + 1)), item)


class Memory(GatewayTest):
    def waiting(self) -> float:
        return self.gateway.metric('nebis_gateway_waiting_requests{limit="max-buffered-bytes"}')

    def upload_twelve(self, size: int = 15 * MIB, may_wait: bool = True) -> list[int]:
        body = b"x" * size
        gate = self.hold()
        with ThreadPoolExecutor(12) as pool:
            uploads = [pool.submit(self.post, key, body, TEXT) for key in range(12)]
            eventually(lambda: self.service.runs + sum(upload.done() for upload in uploads)
                       + (self.waiting() if may_wait else 0) == 12, "all uploads")
            gate.set()
        statuses = [upload.result().status for upload in uploads]
        self.assert_runs(statuses.count(201))
        return statuses

    def test_json_takes_at_most_four_times_its_size(self) -> None:
        names = b'{"id":7,%s}' % b",".join(b'"%x":0' % number for number in range(MIB))
        escapes = b'{"id":7,"a":"%s"}' % (b"abcd\\n" * 2 * MIB)
        for body in (document(b"1"), document(b'{"b":"x\\n","a":[1]}'), names, escapes):
            with self.subTest(body[:30]):
                self.start(routes={"orders": route(key_expression="#body.id")})
                self.assert_fresh(self.post(None, b'{"id":1}' + b" " * 100_000))
                before = self.gateway.memory_kib("VmRSS")
                first = self.assert_fresh(self.post(None, body))
                factor = (self.gateway.memory_kib("VmHWM") - before) * 1024 / len(body)
                print(f"{body[:30]!r}: {factor:.1f} times its size")
                self.assertLess(factor, 4)
                self.assertTrue(self.service.last.body == body)
                self.assert_replay(self.post(None, b" " + body), first)

    def test_limit_bounds_the_real_use(self) -> None:
        self.start(max_buffered_bytes="128MiB")
        before = self.gateway.memory_kib("VmRSS")
        self.assertEqual(set(self.upload_twelve()), {201}, self.gateway.log())
        form = self.post("form", b"a&" * 4 * MIB, {"Content-Type": "application/x-www-form-urlencoded"})
        self.assert_problem(form, 413, "body-too-large")
        self.assertLess(self.gateway.memory_kib("VmHWM") - before, 128 * 1024)

    def test_failed_allocations_fail_only_their_requests(self) -> None:
        """The limit is set on a gateway that is already serving, so it does not know it."""
        self.start(threads=1)
        self.assert_fresh(self.post("first"))
        self.service.requests.clear()
        limit = self.gateway.memory_kib("VmData") * 1024 + 256 * MIB
        resource.prlimit(self.gateway.process.pid, resource.RLIMIT_DATA, (limit, limit))
        statuses = self.upload_twelve(may_wait=False)
        self.assertEqual(set(statuses) - {201}, {503}, self.gateway.log())
        self.assert_fresh(self.post(statuses.index(503)))

    def test_first_scrape_is_answered_when_no_thread_can_start(self) -> None:
        pid = self.start().process.pid
        limit = self.gateway.memory_kib("VmData") * 1024 + MIB
        before = resource.prlimit(pid, resource.RLIMIT_DATA, (limit, resource.RLIM_INFINITY))
        self.assertIn(self.gateway.admin("/metrics").status, (200, 500, 503))
        resource.prlimit(pid, resource.RLIMIT_DATA, before)
        self.assertEqual(self.gateway.admin("/metrics").status, 200)

    def test_data_limit_is_known_at_the_start(self) -> None:
        limit = self.start().memory_kib("VmData") + 256 * 1024
        limited = self.folder / "limited"
        limited.write_text(f'#!/bin/sh\nulimit -d {limit}\nexec "{NEBIS}" "$@"\n')
        limited.chmod(0o700)
        with mock.patch("support.NEBIS", limited):
            self.start()
        self.assertEqual(set(self.upload_twelve(8 * MIB)), {201}, self.gateway.log())
        self.assert_problem(self.post("large", b"x" * 15 * MIB, TEXT), 413, "body-too-large")
        self.assertNotIn("bad_alloc", self.gateway.log())

    def test_hashing_delays_no_other_client(self) -> None:
        self.start(threads=1)
        body = b"[" * 30 + document(b"1") + b"]" * 30

        def overtakes() -> bool:
            upload = self.connect().send(order(self.service.runs, body))
            eventually(lambda: self.gateway.metric("nebis_gateway_buffered_bytes") == len(body)
                       or select.select([upload.socket], [], [], 0)[0], "the whole body")
            self.assert_fresh(self.get())
            still_hashing = self.gateway.admin("/upstreams").body.endswith(b" 0\n")
            self.assert_fresh(upload.response())
            return still_hashing and self.service.last.method == "POST"
        eventually(overtakes, "a GET to be served while a body is hashed")


if __name__ == "__main__":
    main()
