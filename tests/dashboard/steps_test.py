#!/usr/bin/python3
"""A request with steps, on the page."""
from page_support import PageTest, main

# isort: split
from steps_support import Checkouts
from stores_support import SQLITE


class Steps(Checkouts, PageTest):
    def test_an_operator_settles_the_unknown_step_and_the_retry_finishes(self):
        config = self.write_shop("shop.yaml", SQLITE)
        self.check_out(config, "SO-1001", "in charge")
        self.assertEqual(self.check_out(config, "SO-1001"), ([], "outcome-unknown"))
        self.api = self.start_dashboard("--config", config)
        self.visit("records?unfinished=true")
        self.find("tbody .badge", "Unfinished")
        self.assertEqual(self.count("tbody tr"), 1)
        self.click("tbody .row-link")
        self.find("tr", "No record")
        self.assertRegex(self.text("tbody"), r"(?s)reserve\[-tea\].*Success.*charge.*Unknown.*points.*No record")
        self.click("tbody .row-link", "charge")
        self.find("dt", "Step of")
        [step] = self.api.read("records?unsettled=true")["records"]
        self.assert_result(self.api.act(step, "settle", outcome="happened", body="garbled"))
        self.assertEqual(self.check_out(config, "SO-1001"), ([], "stopped"))
        self.assert_refused(self.api.act(step, "settle", outcome="happened", body="null"), 409, "stale")
        self.visit(f"records/{step['id']}")
        self.click("button", "Correct")
        self.paste("dialog [name=body]", "null")
        self.confirm("a typing error")
        self.find("td strong", "Correct")
        self.assertEqual(self.check_out(config, "SO-1001"), (["points"], "done"))

    def test_the_dialog_asks_for_the_return_value_of_a_method(self) -> None:
        config = self.write_shop("shop.yaml", SQLITE)
        self.check_out(config, "SO-1", variant="typed")
        self.api = self.start_dashboard("--config", config)
        self.visit("unknown")
        self.click("td button", "Happened")
        self.find("dialog .shape", "Booking {number: String}")
        self.find("dialog", "Without a value, a retry fails with done-not-stored (409)")
        self.assertEqual(self.count("[name=status], [name=contentType]"), 0)
        self.click("dialog [name=rowsRepaired]")
        self.paste("[name=body]", '{"number": "B-1"}')
        self.confirm("on the statement")
        self.find(".empty", "Nothing to settle")
        self.assertEqual(self.check_out(config, "SO-1", variant="typed"), ([], "done"))

    def test_an_operator_confirms_the_rows_of_a_success(self) -> None:
        config = self.write_shop("shop.yaml", SQLITE)
        key = self.book_without_rows(config, "SO-1")
        self.book_without_rows(config, "SO-2")
        self.api = self.start_dashboard("--config", config)
        [first, _] = self.api.read("records?unsettled=true&order=oldest")["records"]
        self.assert_refused(self.api.act(first, "settle", outcome="happened"), 400, "rows-missing")
        self.visit(f"records/{first['id']}")
        self.find(".facts", key)
        self.click("button", "Happened")
        self.find("dialog .notice", "Its rows may be missing")
        self.find("dialog small", "If you do not know the whole value, leave it empty")
        self.confirm("on the statement")
        self.find("dialog [name=rowsRepaired]:invalid")
        self.click("dialog [name=rowsRepaired]")
        self.click("dialog [type=submit]")
        self.find("td", "rows confirmed as repaired")

        self.go("unknown")
        self.choose("language", "zh")
        self.click("td button", "已生效")
        self.find("dialog .notice", "业务数据可能缺失")
        self.click("dialog button", "取消")
        self.choose("language", "en")
        self.click("td input")
        self.click(".selection button", "Settle")
        self.click("dialog label", "Happened")
        self.click("dialog button", "Preview")
        self.find("dialog td", "Repair its rows")
        self.click("dialog button", "Their rows are repaired")
        self.find("dialog [name=reason]")
        self.confirm("on the statement")
        self.find(".result", "Done: 1 of 1")

    def test_an_operator_acknowledges_standing_effects(self) -> None:
        config = self.write_shop("shop.yaml", SQLITE)
        self.leave_effects(config, "SO-1001")
        self.api = self.start_dashboard("--config", config)
        self.visit("unknown")
        self.find("tbody .badge", "Effect stands")
        self.click("tbody .row-link")
        self.find("td", "reserve[-cake]")
        self.click("button", "Acknowledge")
        self.confirm("refunded by hand")
        self.find("td", "Acknowledge standing effects")
        self.find(".badge", "Closed")

    def test_an_operator_accepts_a_difference(self) -> None:
        config = self.write_shop("shop.yaml", SQLITE)
        self.stop_request(config, "SO-1001")
        self.api = self.start_dashboard("--config", config)
        self.visit("records?unfinished=true")
        self.find("tbody .badge", "Stopped")
        self.click("tbody .row-link")
        self.find("tr", "The last attempt skipped it")
        self.click("button", "Purge")
        self.find("dialog .notice", "with new keys")
        self.click("dialog button", "Cancel")
        self.click("button", "Accept the difference")
        self.find("dialog .notice", "a second charge")
        self.confirm("refunded the charge")
        self.find("td", "Accept a difference")
        self.assertEqual(self.check_out(config, "SO-1001", variant="transfer"), (["transfer", "points"], "done"))


if __name__ == "__main__":
    main()
