#!/usr/bin/env python3
"""Settling and purging records in the dashboard."""
import json
import subprocess

from page_support import ENTER, ESCAPE, ROOT, TAB, PageTest, basic, eventually, main

MARKUP = "<img src=x onerror=alert(1)><script>alert(2)</script>"
# The browser sends a dialog's close event with the next frame. This opens the next dialog before that.
CLOSE_AND_REOPEN = """const [byEscape, done] = arguments;
const old = document.querySelector("dialog");
old.addEventListener("close", () => setTimeout(done));
byEscape ? old.requestClose() : old.querySelector("footer button").click();
queueMicrotask(() => document.activeElement.click());"""

LOSE_NEXT_REPLY = """const send = fetch;
window.fetch = (url, options) => {
  if (!/settle|purge/.test(url)) return send(url, options);
  window.fetch = send;
  return send(url, options).then(() => Promise.reject(new TypeError("the reply is lost")));
}"""
ERROR_IS_IN_VIEW = """const {top, bottom} = document.querySelector("dialog [role=alert]").getBoundingClientRect();
return top >= 0 && bottom <= innerHeight"""


class Actions(PageTest):
    def test_a_retry_gets_the_response_that_was_entered(self):
        self.start_admin()
        self.unknown("pay-1")
        self.unknown("pay-2")
        self.assert_problem(self.pay("pay-1"), 409, "outcome-unknown")
        self.visit()
        self.click(".tile.warning", "2")
        self.find("tr", "The service gave no clear answer")
        self.assertEqual(self.texts(".row-link"), ["pay-1", "pay-2"])
        self.click("td button", "Happened")
        self.find("dialog", "will not run again")
        self.paste("[name=status]", "201")
        self.paste("[name=body]", '{"payment": 9007199254740993')
        self.find("dialog", "not valid JSON")
        self.press("}")
        self.confirm("  ")
        self.assertEqual(self.count("dialog [name=reason]:invalid"), 1)
        self.assertEqual(self.api.read("audit")["entries"], [])
        self.confirm("on the bank statement")
        self.find(".toast", "Settled as happened")
        eventually(lambda: self.texts(".row-link") == ["pay-2"], "the row to go")

        retry = self.pay("pay-1")
        self.assertEqual((retry.status, retry.body, retry.get("Content-Type"), retry.get("Idempotency-Replayed")),
                         (201, b'{"payment": 9007199254740993}', "application/json", "true"))
        self.assert_runs(2)

        self.click("td button", "Happened")
        self.paste("[name=body]", "typed before the operator chose another outcome")
        self.click("dialog label", "Did not happen")
        self.find("dialog", "happens twice")
        self.confirm("the bank has no such payment")
        self.find(".empty", "Nothing to settle")
        self.assert_fresh(self.pay("pay-2"))
        self.click("nav a", "Audit")
        self.find("tr", "on the bank statement")
        self.assertRegex(self.text("tbody"), "(?s)did not happen.*no such payment.*Done.*happened.*statement.*Done")

    def test_another_instance_on_postgresql_serves_a_correction(self):
        def retry():
            response = self.pay("pay-1")
            return response.status, response.body

        servers = self.spawn([ROOT / "tools/servers", "up", "--strict", "postgres"], text=True, stdin=subprocess.PIPE,
                             stdout=subprocess.PIPE)
        at = dict(line.split()[:2] for line in iter(servers.stdout.readline, "ready\n"))
        store = {"url": f"postgres://app:app-secret@{at['postgres']}/postgres", "create_schema": True}
        top = {"datasources": {"primary": store}, "local_cache_millis": 200}
        first = self.start_admin(top=top)
        self.start_admin(top=top)  # this one gets the requests
        record = self.unknown("pay-1")
        self.visit("records/" + record["id"], first)
        self.click("main button", "Happened")
        self.paste("[name=status]", "201")
        self.paste("[name=body]", "piad")
        self.confirm("in the ledger")
        self.find("h1", "Success")
        self.assertEqual(retry(), (201, b"piad"))

        self.click("button", "Correct")
        self.find("dialog", "Replace the response")
        self.assertEqual(self.count("dialog [name=outcome]"), 0)
        self.confirm("a typing error")
        self.find("dialog [role=alert]", "the stored response stays")
        self.assertEqual(retry(), (201, b"piad"))
        self.paste("[name=body]", "paid")
        self.press(TAB + TAB + ENTER)
        self.find(".toast", "The response is corrected")
        eventually(lambda: retry() == (201, b"paid"), "the other instance to serve the correction")
        self.find("tr", "a typing error")
        self.find(".card", record["cause"]["detail"])

        self.click("main button", "Correct")
        self.click("[name=removesResponse]")
        self.confirm("it has a card number")
        eventually(lambda: self.pay("pay-1").status == 409, "the response to be removed")
        self.assert_problem(self.pay("pay-1"), 409, "done-not-stored")
        self.assert_runs(1)

        self.assert_result(self.api.act(self.unknown("pay-2"), "settle", outcome="did-not-happen"))
        self.go("audit")
        self.paste("[name=text]", "pay-1")
        self.assertEqual([row["action"] for row in self.export("nebis-audit.csv")], ["correct", "correct", "happened"])
        eventually(lambda: self.texts("tbody strong") == ["Correct", "Correct", "Settle as happened"], "the entries")
        self.assertEqual(self.address(), "#/audit")
        self.choose("language", "zh")
        self.find("td", "记录原为“成功”，应答由操作员填写；裁定为已生效")

    def test_an_action_that_is_sent_again_was_already_applied(self):
        self.start_admin()
        self.visit("records/" + self.unknown("pay-1")["id"])
        for button, status in ("Did not happen", "Unknown"), ("Purge", "Failed"):
            self.find("h1", status)
            self.browser.script(LOSE_NEXT_REPLY)
            self.click("main button", button)
            self.confirm("checked")
            self.find("dialog", "may have been applied")
            self.click("dialog [type=submit]")
            self.find("dialog", "This was already applied.")
            self.click("dialog footer button")

    def test_an_error_scrolls_into_view(self):
        self.start_admin()
        self.unknown("pay-1")
        self.resize(375, 600)
        self.visit("unknown")
        self.find("td button", "Was refused")
        self.click("td button", "Happened")
        self.find("[name=reason]:focus")
        self.press("checked")
        self.paste("[name=body]", "paid")
        self.paste("[name=status]", "204")
        self.browser.script('document.querySelector("dialog").scrollTo(0, 0)')
        self.browser.script('document.querySelector("dialog form").requestSubmit()')
        self.find("dialog [role=alert]", "cannot have a body")
        self.assertTrue(self.browser.script(ERROR_IS_IN_VIEW))

    def test_a_refusal_and_a_purge(self):
        self.start_admin()
        self.visit("records/" + self.unknown("pay-1")["id"])
        self.click("main button", "Happened")
        self.paste("[name=status]", "200")
        self.paste("[name=body]", "paid")
        self.click("dialog label", "Was refused")
        self.find("dialog", "is final")
        self.paste("[name=body]", "card declined")
        self.confirm("asked the bank")
        self.find("h1", "Rejected")
        retry = self.pay("pay-1")
        self.assertEqual((retry.status, retry.json()["detail"]), (422, "card declined"))
        self.find("main", "dashboard.show-bodies")

        self.click("main button", "Purge")
        self.find("dialog", "may happen twice")
        self.confirm("the customer has a new card")
        self.find(".empty", "The record was not found")
        self.find("tr", "the customer has a new card")
        self.assert_fresh(self.pay("pay-1"))

    def test_asking_the_resolver(self):
        answer = {"outcome": "no idea"}
        resolver = self.serve(lambda connection, _: connection.reply(200, answer))
        self.start_admin(pay={"resolver_url": resolver.url})
        self.unknown("pay-1")
        self.visit("unknown")
        self.click("td button", "Ask again")
        self.confirm("first try")
        self.find(".toast", "does not know")
        answer = {"outcome": "happened", "status": 201, "body": "paid"}
        self.click("td button", "Ask again")
        self.confirm("the bank is back")
        self.find(".empty", "Nothing to settle")
        self.assertEqual(self.pay("pay-1").body, b"paid")

    def test_the_second_of_two_operators_learns_what_the_first_did(self):
        self.start_with_logins()
        self.unknown("pay-1")
        other_server = self.start_dashboard("--config", "nebis.yaml")
        self.visit("unknown", login="ada:secret")
        self.click("td button", "Did not happen")

        first_tab = self.browser.call("GET", "/window")
        self.browser.call("POST", "/window", self.browser.call("POST", "/window/new", {"type": "tab"}))
        self.visit("unknown", other_server, login="grace:secret")
        self.click("td button", "Happened")
        self.paste("[name=body]", "paid")
        self.confirm("seen in the ledger")
        self.find(".toast", "Settled")
        self.browser.call("DELETE", "/window")
        self.browser.call("POST", "/window", {"handle": first_tab})

        self.confirm("not in my copy of the ledger")
        self.find("dialog", "was not applied")
        self.assertRegex(self.text("dialog"), "(?s)Unknown.*Success.*grace.*Settle as happened.*seen in the ledger")
        self.assertEqual(self.count("dialog [type=submit]"), 0)
        self.assertEqual(self.pay("pay-1").body, b"paid")
        self.click("dialog a", "Open the record")
        self.find("tr", "Not applied")
        self.assertRegex(self.text("tbody"), "(?s)ada.*Not applied.*grace.*Done")

    def test_an_open_dialog_keeps_its_version_when_the_page_refreshes(self):
        self.start_with_logins()
        record = self.unknown("pay-1")
        self.visit("records/" + record["id"], login="ada:secret")
        # A refresh that is under way when the dialog opens brings the new version.
        self.browser.script("""const send = fetch, held = new Promise(resolve => window.release = resolve);
                               window.fetch = (...request) => held.then(() => send(...request))""")
        self.press("r")
        self.click("main button", "Did not happen")
        self.assert_result(self.api.act(record, "settle", outcome="did-not-happen"))
        again = self.unknown("pay-1")
        self.assertGreater(again["version"], record["version"])

        self.browser.script("release()")
        self.find("main", str(again["version"]))
        self.confirm("about the first attempt")
        self.find("dialog", "was not applied")
        self.assertRegex(self.text("dialog"), rf"(?s){record['version']}\s+{again['version']}.*grace")
        self.assertEqual(self.api.find("pay-1")["status"], "unknown")

    def test_a_viewer_cannot_act(self):
        self.start_with_logins()
        record = self.unknown("pay-1")
        self.pay("pay-2")
        for route, buttons in (("unknown", ["Export CSV"]), ("records/" + record["id"], [])):
            self.visit(route, login="victor:secret")
            self.find("main", "You are a viewer")
            self.assertEqual(self.texts("main .controls button, table input"), buttons)
        self.go("records/" + self.api.find("pay-2")["id"])
        self.find("main", "Bodies may hold personal data")
        victor = self.api.but(basic("victor", "secret"))
        self.assert_refused(victor.act(record, "purge", status="unknown"), 403, "forbidden")
        self.assertEqual(self.api.read("audit")["entries"], [])

    def test_the_server_refuses_an_operator_who_has_become_a_viewer(self):
        self.start_with_logins()
        self.unknown("pay-1")
        self.visit("unknown", login="ada:secret")
        self.click("td button", "Did not happen")
        configuration = self.folder / "nebis.yaml"
        configuration.write_text(configuration.read_text().replace('"ada",', "", 1))
        self.assertTrue(self.gateway.reload())
        self.confirm("nothing in the ledger")
        self.find("dialog [role=alert]", "You do not have the right")
        self.assertEqual(self.api.find("pay-1")["status"], "unknown")
        self.press(ESCAPE)
        self.find("main", "You are a viewer")

    def test_hostile_keys_bodies_and_reasons_stay_text(self):
        self.start_admin({"show_bodies": True}, pay={"key_expression": "#request.key", "store_request": True})
        key = f'=1+1"{MARKUP}'  # a key with other than printable ASCII is stored as a digest
        reason, shown_reason = f'@SUM(1);-2"{MARKUP}\u2066x', f'@SUM(1);-2"{MARKUP}\\u2066x'
        self.service.handler = lambda connection, _: connection.close()
        for note in ("\u202egpj\u200b", "a mismatch, which counts as a duplicate"):
            self.pay(None, json.dumps({"key": key, "note": note}, ensure_ascii=False).encode())

        def assert_text(selector, expected):
            self.find(selector, expected)
            self.assertEqual(self.count("body script, main img, dialog img"), 0)
            self.assertNotRegex(self.text("body"), "[\x00\x1b\u200b\u202e\u2066]")

        self.visit("unknown")
        assert_text("tr", key)
        self.click("td button", "Happened")
        assert_text("dialog", key)
        self.paste("[name=contentType]", "text/html")
        self.paste("[name=body]", f"{MARKUP}\n\x1b[2J\u202e")
        self.confirm(reason)
        self.find(".toast", "Settled")

        self.go("records")
        self.paste("#search", key)
        self.press(ENTER)
        self.find("h2", "Search results")
        self.click("td a", key)
        assert_text("h1", key)
        assert_text("tr", shown_reason)
        self.click("button", "Show the body")
        assert_text("pre", f"{MARKUP}\n\\u001B[2J\\u202E")
        self.click("button", "Show the body")
        assert_text("pre", "\\u202Egpj\\u200B")
        self.go("duplicates")
        assert_text("li", key)

        self.go("audit")
        assert_text("tr", shown_reason)
        [row] = self.export("nebis-audit.csv")
        self.assertEqual(row["reason"], "'" + shown_reason.replace(";", ";'"))
        self.go("records")
        self.assertEqual([row["key"] for row in self.export("nebis-records.csv")], ["'" + key])

    def test_settling_with_the_keyboard_alone(self):
        def wait_for_focus(selector):
            eventually(lambda: self.count(f":is({selector}):focus"), f"the focus on {selector}")

        self.start_admin()
        self.unknown("pay-1")
        self.unknown("pay-2")
        self.visit()
        self.press("?")
        self.find("dialog", "Search records")
        self.press(ESCAPE)
        eventually(lambda: not self.count("dialog"), "the dialog to close")
        self.press("2")
        self.find("tr", "pay-2")
        self.press("jjkj" + TAB + TAB + ENTER)
        self.find("dialog", "pay-2")
        wait_for_focus("[name=reason]")
        self.press(ESCAPE)
        wait_for_focus("tr:last-child button:nth-child(2)")
        self.press(ENTER)
        wait_for_focus("[name=reason]")
        self.press("ticket 12/3?" + ENTER)
        self.find(".toast", "Settled as did not happen")
        self.assertEqual([entry["reason"] for entry in self.api.read("audit")["entries"]], ["ticket 12/3?"])
        self.assert_fresh(self.pay("pay-2"))
        wait_for_focus("main")

        self.press("/")
        wait_for_focus("#search")
        self.press("pay-1" + ENTER)
        self.find("h2", "Search results")
        self.press(TAB + "j" + ENTER)
        self.find("h1", "pay-1")

    def test_a_dialog_stays_open_if_the_last_one_has_just_closed(self):
        self.start_admin()
        self.unknown("pay-1")
        for by_escape in (True, False):
            with self.subTest(by_escape=by_escape):
                self.visit()
                self.press("2")
                self.click("tr button", "Did not happen")
                self.find("dialog", "pay-1")
                self.browser.call("POST", "/execute/async", {"script": CLOSE_AND_REOPEN, "args": [by_escape]})
                self.assertEqual(self.count("dialog[open] [name=reason]:focus"), 1)

    def test_a_cancelled_file_chooser_leaves_its_dialog_open(self):
        self.start_admin()
        self.visit()
        self.press("?")
        self.find("dialog", "Search records")
        self.browser.script('document.querySelector("dialog *").dispatchEvent(new Event("cancel", {bubbles: true}))')
        self.assertEqual(self.count("dialog[open]"), 1)


if __name__ == "__main__":
    main()
