#!/usr/bin/python3
"""The runbook for a crash, on the page."""
import datetime
import json
import re

from page_support import ENTER, ORDER_FIELD, PageTest, eventually, main

# isort: split
from crashed_shop import DOUBTFUL, EARLIER, FREED, PAYMENTS, SETTLED, CrashedShop, order_of, runbook
from wire import PATIENCE


class Runbook(CrashedShop, PageTest):
    def use_chinese(self):
        self.choose("language", "zh")
        self.find("nav", "审计")

    def match(self, position, column, field):
        [option] = self.browser.script("""
            return [...document.querySelectorAll("[name=matchColumn]")[arguments[0]].options]
            .find(option => option.value === arguments[1])""", position, column).values()
        self.browser.call("POST", f"/element/{option}/click", {})
        self.paste("[name=matchWhat]:invalid", field)

    def preview_freeing(self, name, labels):
        """Follows the runbook up to the plan that frees records."""
        self.find("button", labels[0])
        self.upload((self.folder / name).read_bytes())
        eventually(lambda: "Reference" in self.text("[name=matchColumn]"), "the columns")
        self.match(0, "Reference", "order")
        self.match(1, "Amount", "amount")
        self.click("dialog label", labels[1])
        self.choose("outcomeColumn", "State")
        for field, text in [("happened", "PAID"), ("did-not-happen", "VOID"), ("skip", "PENDING"), ("status", "201"),
                            ("body", '{"order": "{{order}}", "charge": "{{Charge}}"}')]:
            self.paste(f"dialog [name={field}]", text)
        self.click("dialog button", labels[2])
        self.find(".preview", "local time")
        self.click("dialog label", labels[3])
        self.find(".preview .notice", "the time that the file covers is not stated")
        self.enter_end_of_file()
        self.paste("[name=bookingDelay]", "5m")
        self.click("dialog button", labels[4])
        self.find(".preview", "Created before")

    def enter_end_of_file(self):
        """The keys for a time field depend on the browser's language."""
        self.browser.script("""const field = document.querySelector("dialog [name=to]");
            field.value = arguments[0];
            field.dispatchEvent(new Event("input"));""", datetime.datetime.now().isoformat(timespec="seconds"))

    def test_the_runbook_pays_nothing_twice(self):
        self.crash()
        self.api = self.start_dashboard()
        eventually(lambda: sum(row["records"] for row in self.api.read("status")["abandoned"]) == PAYMENTS,
                   "the leases to end")
        self.visit()
        self.find(".tile.warning", "500")
        self.find(".tile", "no open attempt")
        self.find("td .to-settle", "500")
        self.click(".tile.warning")
        self.find("td", "The instance stopped or lost its lease")
        self.choose("operation", "pay")
        self.choose("time", "1h")

        labels = re.findall(r"\*\*([^*]+)\*\*", runbook().split("On the page")[1])
        self.assertEqual(labels, ["Settle from a file", "Depends on a column", "Preview", "The file is complete",
                                  "Check again"])
        for name, reason in (("lagging.xlsx", "500 records not freed: no row is as late as the attempt"),
                             ("rounded.xlsx", "the file lacks 5 of 5 payments")):
            self.preview_freeing(name, labels)
            self.find(".preview .notice", reason)
            self.assertEqual(self.count("dialog [type=submit]"), 0)
            self.click("dialog button", "Back")
            self.click("dialog button", "Cancel")
        self.preview_freeing("bank.xlsx", labels)
        self.assertRegex(self.text(".sides"), r"Succeeded, in the file\s+5\s+\d+\.50")
        self.assertEqual(re.findall(r"\d+", self.text(".groups")), [str(SETTLED), str(DOUBTFUL), str(FREED)])
        exported = {row["record_id"] for row in self.export("nebis-plan.csv", "Download")} - {""}
        self.assertEqual(len(exported), PAYMENTS + len(EARLIER))
        self.find("[name=toFree]")
        self.paste("[name=count]", str(SETTLED))
        self.confirm("crash; bank statement")
        self.assertEqual(self.count("[name=toFree]:invalid"), 1)
        self.press(str(FREED) + ENTER)
        self.find(".result", f"Done: {SETTLED + FREED} of {SETTLED + FREED}")
        self.click("dialog button", "Close")
        eventually(lambda: self.count("tbody tr") == DOUBTFUL, "the doubtful records")

        self.go("records")
        self.find(".chips button.good", "445")
        self.find(".chips button.info", str(DOUBTFUL))
        self.go("audit")
        self.assertEqual(self.count("tbody tr"), 1)
        self.click("a", f"{SETTLED + FREED} records")
        self.find("td", "the record was PROCESSING")
        self.assertEqual(len(self.export("nebis-audit.csv")), SETTLED + FREED)

        self.launch("--config", "nebis.yaml")
        self.retry_all()

    def test_the_operator_states_the_unit_and_explains_a_row(self):
        self.start_admin(pay={"business_fields": {"order": "#body.order", "amount": "#body.amount"}})
        self.answer(504)
        for order, cents in (("SO-1001", 1250), ("SO-1002", 700)):
            self.pay(order, json.dumps({"order": order, "amount": cents}).encode())
        self.let_minutes_pass(10)
        self.visit("unknown?from=1h")
        self.upload(b"Reference,Amount\nSO-1001,12.50 DR\nrent,7.00 DR\n")
        eventually(lambda: "Reference" in self.text("[name=matchColumn]"), "the columns")
        self.match(0, "Reference", "order")
        self.match(1, "Amount", "amount")
        self.click("dialog label", "Happened")
        self.click("dialog button", "Preview")
        self.click(".notice button", "Compare them that way")
        self.find(".groups", "Settled by a row: 1")
        self.click("dialog label", "The file is complete")
        self.click(".balance-items button", "Mark as explained")
        self.find(".sides", "Marked as explained")
        self.enter_end_of_file()
        self.click("dialog button", "Check again")
        self.find(".preview", "Created before")
        self.click(".notice button", "no payment is missing")
        self.find(".preview", "Type 1 to free")

    def test_an_abandoned_record_is_settled_by_itself(self):
        self.start_admin(pay=ORDER_FIELD | {"lock_expire_millis": 1000})
        self.hold()
        self.begin(target="/pay")
        self.gateway.kill()
        self.api = self.start_dashboard()
        eventually(lambda: self.api.read("status")["abandoned"], "the lease to end")
        self.visit("unknown")
        self.click("td button", "Happened")
        self.confirm("in the ledger")
        self.find(".empty", "Nothing to settle")

    def test_stored_errors_and_the_audit_filter(self):
        self.start_admin(pay=ORDER_FIELD)
        self.answer(500)
        for number in range(3):
            self.pay_order(order_of(number))
        self.assert_result(self.api.act(self.unknown("lost"), "settle", outcome="happened", reason="in the ledger"))
        self.visit()
        self.find(".notice", "Stored server errors: 3")
        self.click(".notice a")
        self.click("th input")
        self.click(".selection button", "Purge")
        self.paste("[name=count]", "3")
        self.confirm("bad release")
        self.click(".result button", "Close")
        self.go("audit")
        self.assertEqual(self.count("tbody tr"), 2)
        self.paste("[name=text]", "Ledger")
        self.press(ENTER)
        eventually(lambda: self.texts("tbody strong") == ["Settle as happened"], "the filtered log")
        self.choose("action", "purge")
        self.find(".empty", "No action matches")

    def test_a_large_bill_and_its_problems_in_chinese(self):
        self.start_admin(pay=ORDER_FIELD)
        self.lose_orders(["SO-1001", "SO-1002"])
        self.visit("unknown")
        self.use_chinese()
        self.find("td", "上游返回了状态码 504")
        others = "".join(f"X{number * 7919},{number:028}\n" for number in range(50_000))
        self.upload(f"订单号,流水号\nSO-1001,1\n付款 SO-1002,2\n{others}".encode("gbk"))
        self.click("dialog label", "已生效")
        self.click("dialog button", "预览")
        eventually(lambda: self.count(".preview"), "the plan, which takes long without optimization", 4 * PATIENCE)
        self.find(".problem-rows", "该行可能涉及这条记录")
        self.assertNotRegex(self.text(".preview .notice, .problem-rows"), "[a-z]{3}")
        self.confirm("对账")
        self.click(".result button", "关闭")
        self.go("audit")
        self.find("td", "记录原为“未知”；文件第 2 行")
        self.go("operations")
        self.find("main", "请求头 Idempotency-Key，")


if __name__ == "__main__":
    main()
