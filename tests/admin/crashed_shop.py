"""A gateway that is killed with 500 payments in flight, and the bank's statement of that day."""
import collections
import contextlib
import datetime
import json
import re
import selectors
import sqlite3
import uuid
from concurrent.futures import ThreadPoolExecutor

import xlsxwriter
from admin_support import ROOT, eventually
from support import order as order_request

PAYMENTS = 500
EARLIER = range(PAYMENTS, PAYMENTS + 5)  # these succeed before the crash
# The number of payments for each way in which the bank shows them. Only the last two were not charged.
KINDS = {"clean": 440, "pending": 8, "in a text": 6, "other amount": 3, "shifted": 2, "other sheet": 2, "comment": 1,
         "void": 13, "absent": 25}
SETTLED, FREED = KINDS["clean"] + KINDS["void"], KINDS["absent"]
DOUBTFUL = PAYMENTS - SETTLED - FREED
KIND_OF = [kind for kind, count in KINDS.items() for _ in range(count)]


def order_of(number):
    """It has 19 digits, of which a spreadsheet keeps 15."""
    return str(1870683915271066311 + number * 4194304007)


def amount_of(number):
    return (1000 + number * 35) / 100


def payment(number):
    body = json.dumps({"order": order_of(number), "amount": amount_of(number)}).encode()
    return order_request(str(uuid.uuid5(uuid.NAMESPACE_OID, str(number))), body, target="/pay")


def runbook():
    """The text of the procedure that settles a crash from a file."""
    sections = re.split(r"^## ", (ROOT / "docs/operate/records.md").read_text(), flags=re.MULTILINE)
    [section] = [text for text in sections if "--booking-delay" in text]
    return section


def write_faulty_statements(folder):
    """One export lags behind the crash. The other has all payments, but their orders as numbers."""
    paid = [*EARLIER, *(number for number, kind in enumerate(KIND_OF) if kind not in ("void", "absent"))]
    for name, numbers, cell in (("lagging.xlsx", EARLIER, str), ("rounded.xlsx", paid, int)):
        with xlsxwriter.Workbook(folder / name) as book:
            sheet = book.add_worksheet()
            sheet.write_row(0, 0, ["Reference", "Amount", "Charge", "State"])
            for line, number in enumerate(numbers, 1):
                sheet.write_row(line, 0, [cell(order_of(number)), amount_of(number), f"ch_{number}", "PAID"])


def write_statement(file):
    with xlsxwriter.Workbook(file) as book:
        cover, sheet, review = (book.add_worksheet(name) for name in ("Cover", "Bookings", "Under review"))
        money, day = book.add_format({"num_format": '"€"#,##0.00'}), book.add_format({"num_format": "dd.mm.yyyy"})
        cover.write(0, 0, "Example Bank")
        sheet.merge_range("A1:E1", "Statement of account")
        sheet.write_row(2, 0, ["Booked", "Reference", "Amount", "Charge", "State"])
        rows = [[f"SO-{100 + number}", 9.99, f"ch_old{number}", "PAID"] for number in range(40)]
        rows += [[order_of(number), amount_of(number), f"ch_{number}", "PAID"] for number in EARLIER]
        for number, kind in enumerate(KIND_OF):
            order, amount, charge = order_of(number), amount_of(number), f"ch_{number}"
            if kind == "other sheet":
                review.write(number, 0, f"{order} is held")
            elif kind == "comment":
                sheet.write_comment("B5", f"also covers {order}")
            elif kind != "absent":
                rows.append({"clean": [f" {order}", amount if number % 3 else f"€{amount:,.2f}", charge, "PAID"],
                             "pending": [order, amount, charge, "PENDING"],
                             "in a text": [f"Order {order[:9]} {order[9:]} thanks", amount, charge, "PAID"],
                             "other amount": [order, amount - 1, charge, "PAID"],
                             "shifted": ["Acme", order, amount, charge, "PAID"],
                             "void": [order, amount, charge, "VOID"]}[kind])
        for line, row in enumerate(rows, 3):
            sheet.write_datetime(line, 0, datetime.date(2026, 1, 31), day)
            sheet.write_row(line, 1, row, money)
        sheet.write_row(len(rows) + 4, 0, ["Total", None, "=SUM(C4:C600)"])


class CrashedShop:
    """A mix-in for AdminTest."""

    def crash(self):
        """Leaves no gateway running."""
        fields = {"order": "#body.order", "amount": "#body.amount"}
        self.start_admin(pay={"business_fields": fields, "lock_expire_millis": 2000},
                         top={"scheduler_interval_millis": 500})
        for number in EARLIER:
            self.assert_fresh(self.gateway.exchange(payment(number)))
        arrived = set()
        self.service.handler = lambda _, message: arrived.add(message.json()["order"])

        def deliver(number):
            """Returns False if a busy gateway has refused the payment."""
            with self.gateway.connect() as connection, selectors.PollSelector() as response:
                response.register(connection.send(payment(number)).socket, selectors.EVENT_READ)
                eventually(lambda: order_of(number) in arrived or response.select(0), "the service or a refusal")
            return order_of(number) in arrived
        with ThreadPoolExecutor(16) as pool:
            list(pool.map(lambda number: eventually(lambda: deliver(number), "the payment"), range(PAYMENTS)))
        self.gateway.kill()
        self.charges = collections.Counter(order_of(number) for number, kind in enumerate(KIND_OF)
                                           if kind not in ("void", "absent"))
        self.service.handler = self.charge
        write_statement(self.folder / "bank.xlsx")
        write_faulty_statements(self.folder)
        self.let_minutes_pass(10)

    def let_minutes_pass(self, minutes):
        """Moves all attempts into the past. Recovery still waits, because it goes by the time of the last update."""
        with contextlib.closing(sqlite3.connect(self.folder / "records.db")) as database, database:
            database.execute("UPDATE idempotent_record SET create_time = create_time - :by,"
                             " lease_expire_time = lease_expire_time - :by", {"by": minutes * 60_000})

    def charge(self, connection, message):
        self.charges[message.json()["order"]] += 1
        connection.reply(201, {"order": message.json()["order"], "charge": "new"})

    def retry_all(self):
        """Expects that only the doubtful payments are blocked, and that each order is charged once."""
        def send(number):
            def attempt():
                response = self.gateway.exchange(payment(number))
                return None if response.status == 503 or response.problem == "in-progress" else response
            return eventually(attempt, "a final response")
        with ThreadPoolExecutor(16) as pool:
            retries = list(pool.map(send, range(PAYMENTS)))
        doubled = sum(count > 1 for count in self.charges.values())
        lost = PAYMENTS - len(self.charges)
        print(f"doubled={doubled} lost={lost}")
        self.assertEqual((doubled, lost), (0, 0))
        for number, (kind, retry) in enumerate(zip(KIND_OF, retries, strict=True)):
            if charge := {"clean": f"ch_{number}", "void": "new", "absent": "new"}.get(kind):
                self.assertEqual((retry.status, retry.json()), (201, {"order": order_of(number), "charge": charge}))
            else:
                self.assert_problem(retry, 409, "outcome-unknown")
