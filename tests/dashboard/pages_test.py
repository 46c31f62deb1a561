#!/usr/bin/env python3
"""What the dashboard shows: figures, lists, languages, narrow screens and failures."""
import contextlib
import re
import sqlite3

from page_support import ENTER, ORDER_FIELD, RECEIPTS, PageTest, Shop, committed, eventually, main, order

ROUTES = ["", "unknown", "records", "records?from=2020-01-01T00:00:00Z", "operations", "duplicates", "audit"]
# The page's own texts: everything except what came from the server, which is marked as not to be translated.
OWN_TEXTS = """const texts = [], walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
while (walker.nextNode()) {
  const parent = walker.currentNode.parentElement;
  if (parent.translate && !parent.closest("noscript, code, kbd")) texts.push(walker.currentNode.data);
}
for (const name of ["aria-label", "placeholder", "data-title"])
  for (const element of document.querySelectorAll(`[${name}]`)) texts.push(element.getAttribute(name));
return texts.join(" ")"""
TOO_WIDE = """return [...document.querySelectorAll("html, nav, .card, dialog")]
  .filter(one => one.scrollWidth > one.clientWidth).map(one => one.tagName + " " + one.innerText.slice(0, 60))"""
LINES = """return [...document.querySelectorAll(".text")].filter(one => one.innerText === arguments[0]).map(one => {
  const range = new Range();
  range.selectNodeContents(one);
  return new Set([...range.getClientRects()].map(box => box.top)).size;
})"""
RATE_PIXELS = """const canvas = document.querySelector(".chart.line canvas");
const {data} = canvas.getContext("2d").getImageData(0, 0, canvas.width, canvas.height);
return data.filter((red, at) => at % 4 === 0 && data[at + 1] - red > 100 && data[at + 3] > 200).length"""
COUNT_CALLS = """window.calls = {fetch: 0, setTimeout: 0};
for (const name in calls) {
  const original = window[name];
  window[name] = (...values) => (calls[name]++, original(...values));
}"""


class Pages(PageTest):
    def start_with_traffic(self, **options):
        self.start_admin({"show_bodies": True}, **options)
        for key in ("pay-1", "pay-1", "pay-1", "long-" + "w" * 110, "long-" + "w" * 110):
            self.pay(key)
        self.post("ship-1", target="/ship")
        self.settled_record = self.unknown("pay-2")
        self.assert_result(self.api.act(self.settled_record, "settle", outcome="happened", body="b" * 500,
                                        reason="r" * 300))
        self.open_record = self.unknown("pay-3-" + "w" * 110)
        eventually(lambda: self.api.read("stats")["totals"]["requests"] == 8, "the figures")

    def test_record_says_what_its_receipt_decided(self):
        shop = self.service.handler = Shop()
        self.start_admin(pay=RECEIPTS)
        for key, mishap, text in (("a", [committed()], "committed this response"), ("b", [None], "freed the key"),
                                  ("c", [None, 200], "may have acted without a receipt"),
                                  ("d", [{"outcome": "unsigned"}, 500], "has not decided")):
            shop.mishap(*mishap)
            self.pay(key)
            self.visit("records/" + self.api.find(key)["id"])
            self.find(".card", text)
            self.find(".card", shop.last_id)

    def test_observe_mode_shows_what_enforcement_would_do(self):
        self.start_admin(top={"enforcement": "observe"})
        for key in ("pay-1", "pay-1", None):
            self.pay(key)
        eventually(lambda: len(self.api.read("stats")["observed"]) == 3, "the figures")
        self.visit()
        self.find(".card", "Observe mode")
        for verdict in ("Run it", "Replay the first response", "Refuse it: missing or invalid key"):
            self.find("td", verdict)

    def tour(self):
        """Shows each page and each dialog in turn."""
        for route in (*ROUTES, "nowhere", "records/" + "0" * 16, "records/" + self.settled_record["id"]):
            self.go(route)
            yield route
        self.click(".card-body > button")
        self.find("pre")
        yield "a body"
        self.go("records/" + self.open_record["id"])
        yield "an unknown record"
        for button in ("main button:nth-child(1)", "main button:nth-child(2)", ".danger", ".page-footer button"):
            self.click(button)
            self.find("dialog")
            yield button
            self.click("dialog header button")
        self.go("unknown")
        self.click("td input")
        yield "a selection"
        self.upload(f"key,state\n{self.open_record['key']},happened\nother,happened\n".encode())
        self.click("[name=outcome][value=column]")
        self.choose("outcomeColumn", "state")
        yield "the form for a file"
        self.click("dialog [type=submit]")
        self.find(".preview")
        yield "a preview"
        self.click("dialog header button")

    def test_names_are_whole_and_one_minute_is_visible_at_1360_pixels(self):
        self.start_admin(pay=ORDER_FIELD | {"resolver_url": self.serve(lambda peer, _: peer.reply(404)).url})
        self.lose_orders(["SO-1000"])
        [record] = self.api.read("records")["records"]
        for _ in range(2):
            self.post(record["key"], target="/ship")
        eventually(lambda: any(one["key"] for one in self.api.read("stats")["keys"]), "the figures")
        self.resize(1360, 900)
        self.visit()
        eventually(lambda: self.browser.script(RATE_PIXELS) > 10, "a point in the rate chart")
        details = "records/" + record["id"]
        for text, routes in [("primary/idempotent_record", ["", details]), ("SO-1000", ["unknown", "records"]),
                             (record["key"], ["unknown", "records", "duplicates", details])]:
            for route in routes:
                self.go(route)
                self.find(".text", text)
                self.assertEqual((set(self.browser.script(LINES, text)), self.browser.script(TOO_WIDE)), ({1}, []),
                                 route)

    def test_the_figures_are_those_of_the_traffic(self):
        self.start_with_traffic()
        self.visit()
        self.assertEqual(self.texts(".tile strong"), ["1", "8", "37.5%", "0"])
        self.assertEqual(self.texts(".legend dd"), ["3", "3", "0", "0", "2", "0"])
        self.assertEqual(self.count(".chart canvas"), 2)
        self.find("li", "Available")
        self.click("td a", "ship")
        eventually(lambda: self.texts(".tile strong") == ["0", "1", "0%", "0"], "the figures of one operation")
        self.go("duplicates")
        self.assertRegex(self.texts(".ranking")[-1], r"(?s)^pay-1\s.*\s2\slong-w+\s.*\s1$")
        self.go("operations")
        self.assertEqual(self.texts("h2"), ["pay", "ship"])
        self.find(".card", "Idempotency-Key")

    def test_the_address_keeps_filters_and_results_but_no_key(self):
        self.start_admin()
        for number in range(52):
            self.post(f"ship-{number}", target="/ship")
        self.pay("pay-1")
        record = self.unknown("secret-key")
        self.visit("records")
        self.click(".chips button", "Success")
        self.choose("operation", "ship")
        self.choose("time", "1h")
        self.choose("order", "oldest")
        self.assertEqual(self.address(), "#/records?status=success&operation=ship&from=1h&order=oldest")
        eventually(lambda: self.texts(".row-link")[:1] == ["ship-0"], "the oldest record")
        first_page = self.texts(".row-link")
        self.click("a", "Next page")
        self.find("a", "First page")
        self.browser.call("POST", "/refresh", {})
        self.find("a", "First page")
        self.assertCountEqual(first_page + self.texts(".row-link"), [f"ship-{number}" for number in range(52)])
        eventually(lambda: self.texts(".chips [aria-pressed=true]") == ["Success\n52"], "the chosen status")
        self.assertEqual(len(self.export("nebis-records.csv")), 52)

        for text in ("secret-key", record["id"], record["cause"]["request_id"]):
            self.go("records")
            self.paste("#search", text)
            self.press(ENTER)
            eventually(lambda: self.address() == "#/records?found=" + record["id"], "the result")
        traces = self.browser.script("return JSON.stringify([localStorage, performance.getEntries()])")
        self.assertNotIn("secret-key", traces)
        self.browser.call("POST", "/refresh", {})
        self.find("tr", "secret-key")
        self.paste("#search", "no such key")
        self.press(ENTER)
        self.find(".empty", "No record matches")
        self.go("records?status=nonsense")
        self.find("[role=alert]", "there is no such status")

    def test_times_are_local_on_the_page_and_utc_in_the_address(self):
        self.start_admin()
        self.pay("pay-1")
        self.browser.devtools("Emulation.setTimezoneOverride", timezoneId="Asia/Shanghai")
        self.addCleanup(self.browser.devtools, "Emulation.setTimezoneOverride", timezoneId="")
        self.visit("records?from=2020-01-01T20:00:00Z")
        self.find("tr", "pay-1")
        self.assertEqual(self.browser.script("return document.querySelector('[name=from]').value"), "2020-01-02T04:00")
        self.browser.script("""const field = document.querySelector("[name=to]");
                               field.value = "2021-01-01T09:30";
                               field.dispatchEvent(new Event("change"))""")
        self.find(".empty", "No record matches these filters")
        self.assertEqual(self.address(), "#/records?from=2020-01-01T20:00:00Z&to=2021-01-01T01:30:00.000Z")

    def test_a_search_reports_absence_only_after_the_whole_table(self):
        self.start_admin(top={"search": {"enabled": False}}, pay=ORDER_FIELD)
        self.pay("needle", b'{"order": "SO-7700"}')
        connection = self.connect()
        for number in range(1020):  # more than a search reads after its first match
            connection.send(order(f"hay-{number}", target="/pay")).response()
        self.visit("records")
        self.paste("#search", ' "needle" ')
        self.press(ENTER)
        self.click("td a", "needle")
        self.find("h1", "Success")
        self.browser.call("POST", "/back", {})
        self.find("tr", "needle")

        self.pay("SO-7700")
        self.go("records")
        self.paste("#search", "SO-7700")
        self.press(ENTER)
        self.find("footer", "may match too")
        self.assertEqual(self.texts(".row-link"), ["SO-7700"])
        self.click("button", "Search the rest of the table")
        eventually(lambda: self.texts(".row-link") == ["SO-7700", "needle"], "the key and the field")
        self.browser.call("POST", "/refresh", {})
        self.find("footer", "Other records may match too")
        self.visit("records?found=none")
        self.find(".empty", "Search again")

    def test_an_export_has_the_filter_that_is_typed(self):
        self.start_admin()
        self.pay("pay-1")
        self.answer(500)
        self.pay("pay-2")
        self.visit("records")
        self.paste("[name=response_status]", "5xx")
        self.assertEqual([(row["key"], row["status"]) for row in self.export("nebis-records.csv")],
                         [("pay-2", "stored-error")])
        self.paste("[name=field]", "order")
        self.click("button", "Export CSV")
        self.find(".empty", "The field filter is incomplete")
        self.find("[name=field]:invalid:focus")
        self.assertEqual(list(self.browser.downloads.glob("nebis-records*")), [])

    def test_a_paused_list_says_so_and_notices_an_outage(self):
        self.start_admin()
        record = self.unknown("pay-1")
        self.unknown("pay-2")
        self.visit("unknown")
        self.choose("refresh", "1")
        self.point_at("td button")
        self.find(".refresh-state", "mouse is on the list")
        self.assert_result(self.api.act(record, "settle", outcome="did-not-happen"))
        eventually(lambda: self.text(".counter") == "1", "the next refresh")
        self.assertEqual(self.texts(".row-link"), ["pay-1", "pay-2"])
        self.point_at("h1")
        eventually(lambda: self.texts(".row-link") == ["pay-2"], "the list to refresh")

        self.click("td input")
        self.find(".refresh-state", "Paused while rows are selected")
        self.paste("[name=contains]", "pay")
        self.press(ENTER)
        self.find(".refresh-state", "Paused: this filter")
        self.gateway.stop()
        self.find(".refresh-state [role=alert]", "The server does not answer")

    def test_large_text_fits_a_phone(self):
        self.start_with_traffic()
        self.resize(375, 700)
        self.visit()
        self.browser.script('document.documentElement.style.fontSize = "200%"')
        for route in (*ROUTES, "records/" + self.open_record["id"]):
            self.go(route)
            self.assertEqual(self.browser.script(TOO_WIDE), [], route)
        self.click("main button", "Did not happen")
        self.find("dialog")
        self.assertEqual(self.browser.script(TOO_WIDE), [])

    def test_without_the_token_the_page_names_its_file(self):
        self.start_admin()
        self.origin = f"http://127.0.0.1:{self.api.port}"
        self.browser.open(self.origin + "/")
        self.find("main", "This dashboard needs its token")
        self.find(".server-message", ".token")

    def test_a_sub_path(self):
        self.start_admin({"base_path": "/ops/nebis"})
        self.api.base = "/ops/nebis"
        self.unknown("pay-1")
        self.visit()
        self.assertNotIn("token", self.browser.script("return location.href"))
        self.browser.open(self.origin + "/ops/nebis#/unknown")
        self.click("td button", "Did not happen")
        self.confirm("checked")
        self.find(".empty", "Nothing to settle")
        loaded = self.browser.script("return performance.getEntriesByType('resource').map(entry => entry.name)")
        self.assertIn(self.origin + "/ops/nebis/app.js", loaded)
        self.assertEqual([url for url in loaded if not url.startswith(self.origin + "/ops/nebis/")], [])
        self.assertRegex(self.api.send("GET", "/ops/nebis/licenses.txt").body.decode(), "(?s)preact.*MIT.*uplot.*MIT")

    def test_both_languages_are_complete_and_fit_390_pixels(self):
        self.start_with_traffic()
        self.resize(390, 800)
        self.visit()
        zone = self.browser.script("return Intl.DateTimeFormat().resolvedOptions().timeZone")
        names = {"API", "CSV", "HTTP", "ID", "English", "中文", "pay", "ship", "p99", *re.findall("[A-Za-z]+", zone)}
        for language, foreign in (("en", "[\u3000-\u9fff]+|undefined|NaN"), ("zh", "[A-Za-z][A-Za-z0-9]+")):
            self.choose("language", language)
            for place in self.tour():
                with self.subTest(language=language, place=place):
                    self.assertEqual(set(re.findall(foreign, self.browser.script(OWN_TEXTS))) - names, set())
                    self.assertEqual(self.browser.script(TOO_WIDE), [])
        self.visit()
        self.assertEqual(self.browser.script("return document.documentElement.lang"), "zh-CN")
        self.assertEqual(self.browser.call("GET", "/title"), "概览 · Nebis")

    def test_the_theme_follows_the_system_until_one_is_chosen(self):
        def wait_for_theme(theme):
            read_scheme = "return getComputedStyle(document.body).colorScheme"
            eventually(lambda: self.browser.script(read_scheme) == theme, theme)

        self.start_admin()
        self.visit()
        self.addCleanup(self.browser.devtools, "Emulation.setEmulatedMedia", features=[])
        for theme in ("light", "dark"):
            self.browser.devtools("Emulation.setEmulatedMedia",
                                  features=[{"name": "prefers-color-scheme", "value": theme}])
            wait_for_theme(theme)
        self.choose("theme", "light")
        self.visit()
        wait_for_theme("light")

    def test_live_refresh_pauses_in_a_hidden_tab_and_under_a_dialog(self):
        def assert_paused():
            """While paused, each tick of the page's two queries only sets its timer again."""
            def calls():
                return self.browser.script("return calls")
            before = calls()
            eventually(lambda: calls()["setTimeout"] >= before["setTimeout"] + 6, "several ticks")
            self.assertEqual(calls()["fetch"], before["fetch"])

        self.start_admin()
        self.visit("unknown")
        self.choose("refresh", "1")
        self.browser.script(COUNT_CALLS)
        self.unknown("pay-1")
        self.click("td button", "Happened")
        self.find("dialog")
        assert_paused()
        self.click("dialog button", "Cancel")

        self.browser.call("POST", "/window/minimize", {})
        try:
            eventually(lambda: self.browser.script("return document.hidden"), "the tab to be hidden")
            self.unknown("pay-2")
            assert_paused()
        finally:
            self.browser.call("POST", "/window/maximize", {})
        self.find("tr", "pay-2")

    def test_empty_pages_and_a_server_that_stops(self):
        self.start_admin(top={"analysis": {"enabled": False}})
        self.visit()
        for route, text in (("", "Analysis is turned off"), ("duplicates", "Analysis is turned off"),
                            ("audit", "No actions yet"), ("unknown", "Nothing to settle"),
                            ("records", "No records yet")):
            self.go(route)
            self.find(".empty", text)
        self.pay("pay-1")
        self.press("r")
        self.find("tr", "pay-1")
        self.gateway.stop()
        self.press("r")
        self.find("[role=alert]", "last data that could be loaded")
        self.find("tr", "pay-1")
        self.go("audit")
        self.find(".empty", "The server does not answer")

    def test_a_database_that_needs_the_migration_and_one_that_fails(self):
        self.start_admin()
        self.unknown("pay-1")
        database = self.enterContext(contextlib.closing(sqlite3.connect(self.folder / "records.db", timeout=30)))
        database.executescript("DROP TABLE idempotent_note; DROP TABLE idempotent_audit; DROP TABLE idempotent_search")
        self.visit("audit")
        self.find(".empty", "nebis migrate up")
        self.go("unknown")
        self.find(".notice", "The database needs a migration")
        self.find("tr", "pay-1")

        database.executescript("DROP TABLE idempotent_record")
        self.visit()
        self.find("[role=alert]", "Unavailable: primary/idempotent_record")
        self.assertEqual(self.texts(".tile strong")[0], "–")


if __name__ == "__main__":
    main()
