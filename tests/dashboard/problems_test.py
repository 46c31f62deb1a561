#!/usr/bin/python3
"""A request and its steps as one problem, on PostgreSQL with two dashboards.

If the variable SCREENSHOTS names a folder, the pages are saved there.
"""
import base64
import os
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from page_support import ENTER, PageTest, eventually, main

# isort: split
from steps_support import Checkouts
from stores_support import StoresTest

CLIPPED = """const pen = document.createElement("canvas").getContext("2d");
return [...document.querySelectorAll("input[placeholder]")].filter(input => {
  const style = getComputedStyle(input);
  pen.font = style.font;
  const room = input.clientWidth - parseFloat(style.paddingLeft) - parseFloat(style.paddingRight);
  return pen.measureText(input.placeholder).width > room - 16; // the button that clears a search
}).map(input => input.placeholder)"""


class Problems(Checkouts, StoresTest, PageTest):
    def setUp(self):
        super().setUp()
        self.start_servers()
        self.config = self.write_shop("shop.yaml", self.postgres, analysis={"interval_millis": 200})
        self.check_out(self.config, "SO-0")
        self.other = self.start_dashboard("--config", self.config)
        self.api = self.start_dashboard("--config", self.config)

    def screenshot(self, name):
        if folder := os.environ.get("SCREENSHOTS"):
            Path(folder, f"{name}.png").write_bytes(base64.b64decode(self.browser.call("GET", "/screenshot")))

    def hold(self, *orders, variant=""):
        def one(order):
            self.check_out(self.config, order, "in charge", variant=variant)
            self.assertEqual(self.check_out(self.config, order, variant=variant), ([], "outcome-unknown"))

        with ThreadPoolExecutor(4) as pool:
            list(pool.map(one, orders))

    def step(self, order):
        return next(one for one in self.other.read("records?unsettled=true")["records"]
                    if one["parent"]["key"] == order)

    def value(self, selector):
        return self.browser.script("return document.querySelector(arguments[0]).value", selector)

    def filter(self, name, text):
        self.paste(f"[name={name}]", text)
        self.press(ENTER)

    def wait_for_rows(self, *keys):
        eventually(lambda: sorted(self.texts("tbody .row-link")) == sorted(keys), f"the rows {keys}")

    def test_a_request_is_one_problem_until_its_effects_are_acknowledged(self):
        self.hold("SO-1", "SO-2", "SO-3")
        self.visit("?operation=checkout")
        self.find(".tile.warning strong", "3")
        self.assertEqual(self.text(".counter"), "3")
        self.screenshot("overview")
        self.click(".tile.warning")
        self.wait_for_rows("SO-1", "SO-2", "SO-3")
        self.filter("contains", "so-2")
        self.wait_for_rows("SO-2")
        self.click("td button", "Happened")
        self.find("dialog .record-summary", "SO-2")
        self.paste("dialog [name=body]", "ch_2")
        self.confirm("on the statement")

        self.visit("unknown", api=self.other)
        self.assertRegex(eventually(lambda: self.text(".card:has(.badge)"), "the request"),
                         r"(?s)Unfinished requests.*SO-2.*reserve\[-cake\], charge.*ago.*If none comes")
        self.assertEqual(self.text(".counter"), "3")
        self.screenshot("unfinished")
        self.click(".card:has(.badge) .row-link")
        self.find("td", "on the statement")
        self.click("button", "Was refused")
        self.find("dialog .notice", "reserve[-cake], charge")
        self.screenshot("refusal")
        self.confirm("the goods are gone")
        self.find(".toast", "Settled as refused")

        self.visit("audit")
        self.filter("text", "SO-2")
        self.find("td", "on the statement")
        self.visit("unknown")
        self.find(".badge", "Effect stands")
        self.assertEqual(self.text(".counter"), "3")
        self.resize(390, 800)
        self.screenshot("phone")
        self.click("td button", "Acknowledge")
        self.confirm("refunded")
        eventually(lambda: self.text(".counter") == "2", "one problem less")

    def test_the_dialog_of_a_step_keeps_its_text_and_offers_only_what_works(self):
        self.hold("SO-1", variant="json")
        step = self.step("SO-1")
        self.assert_refused(self.other.act(step, "settle", outcome="refused", exception_type="java.io.IOException"),
                            400, "invalid", "neither lists nor declares")
        self.visit(f"records/{step['id']}")
        self.find("h1", "SO-1")
        self.assertNotIn("Purge", self.texts("main button"))
        self.click("button", "Happened")
        self.paste("dialog [name=body]", "1")
        self.click("dialog label", "Was refused")
        self.assertEqual(self.texts("dialog option"), ["None", "com.shop.CardRefused"])
        self.screenshot("step")
        self.click("dialog label", "Happened")

        self.dashboard.terminate()
        self.dashboard.wait()
        token = self.start_dashboard("--config", self.config, port=self.api.port).headers["Nebis-Token"]
        self.confirm("on the statement")
        self.find("dialog .notice", "Nothing was applied")
        self.screenshot("restart")
        self.assertEqual(self.value("dialog [name=body]"), "1")
        self.browser.script("localStorage.setItem('nebis.token', arguments[0])", token)  # as another tab does
        self.click("dialog [type=submit]")
        self.find(".toast", "The step is settled")

        self.click("button", "Correct")
        self.paste("dialog [name=body]", "2")
        settled = self.other.read(f"records/{step['id']}")
        self.assert_result(self.other.act(settled, "settle", outcome="happened", corrects="success", body="3"))
        self.confirm("a typing error")
        self.find("dialog", "Your action was not applied")

    def test_a_step_that_returns_nothing_needs_no_value(self):
        self.hold("SO-1", variant="void")
        self.visit("unknown")
        self.click("td button", "Happened")
        self.find("dialog .notice", "It returns nothing")
        self.confirm("on the statement")
        self.find(".toast", "The step is settled")
        self.assertEqual(self.check_out(self.config, "SO-1", variant="void"), (["points"], "done"))

    def test_filters_searches_and_exports(self):
        caller = "c" * 80
        for order in ("-5.25", "-5.25", "-5+1"):
            self.check_out(self.config, order, caller=caller)
        self.visit("records?operation=checkout")
        self.assertEqual({row["fields.order"] for row in self.export("nebis-records.csv")}, {"SO-0", "-5.25", "'-5+1"})
        for width in (390, 1280):
            self.resize(width, 900)
            self.assertEqual(self.browser.script(CLIPPED), [])
        self.filter("field", "ORDER=so-0")
        self.wait_for_rows("SO-0")
        shared = self.address()
        self.go("records?operation=checkout")
        self.wait_for_rows("SO-0", "-5.25", "-5+1")
        self.visit(shared.removeprefix("#/"), api=self.other)
        self.find(".notice", "This address lacks a filter: Field")
        self.screenshot("shared")
        self.paste("#search", "order=SO-0")
        self.press(ENTER)
        self.find("tbody", "SO-0")
        self.assertNotIn("-5.25", self.text("tbody"))

        self.go("duplicates")
        self.click(".ranking a", "#")
        self.wait_for_rows("-5.25", "-5+1")

    def test_a_purge_of_a_whole_page_leaves_out_what_is_open(self):
        self.hold("SO-1")
        self.visit("records?operation=checkout")
        self.click("th input")
        self.click(".selection button", "Purge")
        self.find("dialog [type=submit]", "Purge 1 record")

    def test_a_summary_above_a_statement_is_not_its_header(self):
        self.hold("SO-1", "SO-2")
        (self.folder / "bank.csv").write_text(
            "Kontoinhaber;IBAN;BIC;Währung;Saldo\nShop GmbH;DE02120300000000202051;BYLADEM1001;EUR;1.250,00\n\n"
            "Datum;Auftrag;Status;Betrag;Text\n02.01.2027;SO-1;PAID;5,00;Tee\n02.01.2027;SO-2;VOID;5,00;Tee\n")
        self.visit("unknown")
        self.upload((self.folder / "bank.csv").read_bytes())
        self.find("dialog select[name=matchColumn]", "Auftrag")


if __name__ == "__main__":
    main()
