#!/usr/bin/python3
"""The runbook for a crash, word for word on the command line."""
import datetime
import json
import re
import textwrap

from admin_support import NEBIS, ORDER_FIELD, AdminTest, eventually, main
from crashed_shop import DOUBTFUL, FREED, KIND_OF, PAYMENTS, SETTLED, CrashedShop, amount_of, order_of, payment, runbook


def commands_of(text):
    return [textwrap.dedent(block).strip() for block in re.findall(r"```sh\n(.*?)```", text, re.DOTALL)]


class Runbook(CrashedShop, AdminTest):
    def shell(self, command, code=0):
        result = self.run_program("bash", "-c", f'nebis() {{ "{NEBIS}" "$@" </dev/null; }}\n{command}')
        self.assertEqual(result.returncode, code, result.stdout[:3000] + result.stderr)
        return result

    def test_the_runbook_pays_nothing_twice(self):
        self.crash()
        listing, settling = commands_of(runbook())
        eventually(lambda: len(json.loads(self.shell(listing + " -o json").stdout)) == PAYMENTS, "the leases to end")
        self.assertRegex(self.shell(listing).stderr,
                         r"500 records to settle\nthe first attempt began at .* UTC.*\nthe last attempt ended at")
        self.assertIn("500 processing records must be settled",
                      self.shell("nebis records list --status unknown").stderr)
        self.assertIn("500 to settle", self.shell("nebis doctor").stdout)
        metrics = self.start_dashboard().send("GET", "/metrics").body.decode()
        self.assertIn('nebis_abandoned_records{operation="pay"} 500\n', metrics)
        self.launch("--config", "nebis.yaml")
        eventually(lambda: self.gateway.metric('nebis_abandoned_records{operation="pay"}') == PAYMENTS, "the gauge")

        now = datetime.datetime.now(datetime.timezone(datetime.timedelta(hours=8)))
        start, end = re.findall(r"--(?:since|until) (\S+)", settling)
        settling = settling.replace(start, (now - datetime.timedelta(hours=1)).isoformat())
        settling = settling.replace(end, now.isoformat())
        for name, reason in (("lagging.xlsx", "500 records: no row is as late as the attempt"),
                             ("rounded.xlsx", "the file lacks 5 of 5 payments")):
            faulty = self.shell(settling.replace("bank.xlsx", name).replace("--dry-run", "--yes"), code=4)
            self.assertIn(reason, faulty.stdout)
            self.assertIn("no record was changed", faulty.stderr)
        self.assertIn(f"{FREED} records: the payment may have been booked after the end of the file",
                      self.shell(settling.replace("--booking-delay 5m", "--booking-delay 1h"), code=4).stdout)
        released = self.shell(settling.replace("--booking-delay 5m", ""), code=4)  # the command of release 0.4.0
        dry_run = self.shell(settling, code=4)
        self.assertIn(f"--confirm {SETTLED} --confirm-free {FREED}", released.stderr)
        self.assertRegex(dry_run.stdout, r"\n +5 +\d+\.50  succeeded, and are in the file")
        self.assertRegex(dry_run.stdout,
                         rf"{SETTLED}  settled by a row\n +{DOUBTFUL}  doubtful.*\n +{FREED}  not mentioned")
        self.assertRegex(dry_run.stdout, r"Created since: .* UTC \(.* local time\)")
        [confirming] = re.findall(r"replace --dry-run with (.*)", dry_run.stderr)
        self.assertEqual(confirming, f"--confirm {SETTLED} --confirm-free {FREED}")
        for unconfirmed in ("--yes", f"--confirm {SETTLED}", f"--confirm {SETTLED} --confirm-free {FREED + 1}"):
            self.assertIn("nothing was changed", self.shell(settling.replace("--dry-run", unconfirmed), code=4).stderr)
        done = self.shell(settling.replace("--dry-run", confirming), code=4)
        self.assertIn(f"Settled {SETTLED + FREED} of {SETTLED + FREED} records", done.stdout)
        self.retry_all()
        self.assertIn("no record was changed", self.shell(settling.replace("--dry-run", "--yes"), code=4).stderr)

        self.assertIn("without `--free-unmentioned`", runbook())
        cleared = KIND_OF.index("pending")
        (self.folder / "later.csv").write_text(
            f"Reference,Amount,Charge,State\n{order_of(cleared)},{amount_of(cleared)},ch_late,PAID\n")
        later = settling.replace("bank.xlsx", "later.csv").replace("--free-unmentioned", "")
        self.assertIn("Settled 1 of 1 record", self.shell(later.replace("--dry-run", "--confirm 1")).stdout)
        self.assertEqual(self.gateway.exchange(payment(cleared)).json()["charge"], "ch_late")
        self.assertEqual(len(json.loads(self.shell(listing + " -o json").stdout)), DOUBTFUL - 1)

    def test_a_time_without_a_zone_says_how_it_was_read(self):
        self.start_admin(pay=ORDER_FIELD)
        reading = "2026-01-31 11:10:00 UTC (2026-01-31 19:10:00 +0800 local time)"
        for command in ("records list", "records settle --happened --dry-run", "records purge --dry-run"):
            self.assertIn(reading, self.shell(f"TZ=CST-8 nebis {command} --since '2026-01-31 11:10'").stderr)
        for time in ("2026-01-31T11:10Z", "2026-01-31T11:10-05:00", "15m"):
            self.assertNotIn("time zone", self.shell(f"nebis records list --since {time}").stderr)

    def test_the_api_frees_with_its_own_count(self):
        self.start_admin(pay=ORDER_FIELD)
        self.lose_orders(["SO-1", "SO-2"])
        upload = self.api.post("bulk/uploads", {"content": "U08t"}).json()["id"]  # "SO-"
        self.assert_refused(self.api.post("bulk/uploads", {"id": upload, "offset": 4, "content": ""}), 400, "invalid")
        self.assert_refused(self.api.post("bulk/columns", {"upload": "0" * 32}), 404, "upload-not-found")
        for _ in range(2):
            self.api.post("bulk/uploads", {"id": upload, "offset": 3, "content": "MQo="})  # "1\n"
        path = "bulk/jobs/" + self.api.post("bulk/jobs", {"action": "settle", "outcome": "happened", "file": {
            "upload": upload}, "free_unmentioned": True, "filter": {"from": "1h", "to": "2999-01-01"},
            "booking_delay": "0s", "complete": True}).json()["id"]
        plan = eventually(lambda: self.api.read(path)["plan"], "the plan")
        self.assertEqual((plan["count"], plan["to_free"], plan["unmentioned"]["rows"][0]["value"]), (1, 1, "SO-2"))
        self.assert_refused(self.api.post(path + "/apply", {"count": 1, "reason": "bank"}), 409, "wrong-count",
                            "frees 1")
        self.api.post(path + "/apply", {"count": 1, "to_free": 1, "reason": "bank"})
        self.assertEqual(eventually(lambda: self.api.read(path)["summary"], "the summary")["done"], 2)
        self.assert_fresh(self.pay_order("SO-2"))
        [action] = self.api.read("audit/actions?text=BANK")["actions"]
        self.assertEqual(action["actions"], {"happened": 1, "did-not-happen": 1})


if __name__ == "__main__":
    main()
