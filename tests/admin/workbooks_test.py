#!/usr/bin/python3
"""Workbooks and archives, as other programs write them."""
import datetime
import gzip
import io
import json
import zipfile

import openpyxl
import xlsxwriter
from admin_support import NEBIS, ORDER_FIELD, AdminTest, main

BILL = """#支付宝业务明细查询
#-----------------业务明细列表-----------------
支付宝交易号,商户订单号,订单金额（元）,备注
`2026013122001,SO-1001\t,￥12.50,
#-----------------业务明细列表结束-----------------
#交易合计：1笔
"""


def archive(files, method=zipfile.ZIP_DEFLATED):
    packed = io.BytesIO()
    with zipfile.ZipFile(packed, "w", method) as out:
        for name, content in files.items():
            out.writestr(name, content)
    return packed.getvalue()


def with_openpyxl(rows):
    book, packed = openpyxl.Workbook(), io.BytesIO()
    for row in rows:
        book.active.append(row)
    book.save(packed)
    return packed.getvalue()


def with_xlsxwriter(rows, **options):
    packed = io.BytesIO()
    with xlsxwriter.Workbook(packed, {"default_date_format": "d mmm yy", **options}) as book:
        sheet = book.add_worksheet()
        for line, row in enumerate(rows):
            sheet.write_row(line, 0, row)
    return packed.getvalue()


class Workbooks(AdminTest):
    def setUp(self):
        super().setUp()
        self.start_admin(pay=ORDER_FIELD)
        self.lose_orders(["SO-1001", "SO-1002", "202601310000123456"])

    def settle(self, content, *flags):
        (self.folder / "bank").write_bytes(content)
        return self.run_program(NEBIS, "records", "settle", "--from", "bank", "--happened", "--dry-run", "-o", "json",
                                *flags)

    def plan(self, content, *flags):
        result = self.settle(content, *flags)
        self.assertIn(result.returncode, (0, 4), result.stderr)
        return json.loads(result.stdout)["plan"]

    def test_cells_read_as_a_spreadsheet_shows_them(self):
        values = [0.1 + 0.2, 1.234, -1e-7, datetime.datetime(2026, 1, 31, 9, 30), datetime.date(2026, 1, 31), True,
                  "<a> & 订单"]
        rows = [["Reference", *"abcefgh"], ["SO-1001", *values], [float("202601310000123456"), 1]]
        body = '[{{a}}, {{b}}, {{c}}, "{{e}}", "{{f}}", {{g}}, "{{h}}"]'
        workbook = with_openpyxl(rows)
        for content in (workbook, with_xlsxwriter(rows), with_xlsxwriter(rows, constant_memory=True, date_1904=True),
                        archive({"day/bank.xlsx": workbook}), gzip.compress(workbook)):
            plan = self.plan(content, "--body", body)
            self.assertEqual(plan["examples"][0]["body"],
                             '[0.3, 1.234, -0.0000001, "2026-01-31 09:30:00", "2026-01-31", true, "<a> & 订单"]')
            self.assertEqual([row["code"] for row in plan["doubtful"]["rows"]], ["altered-value"])

    def test_bills_in_archives(self):
        bill = BILL.encode("gbk")
        flags = ("--match", "order=商户订单号", "--body", "[{{订单金额（元）}}]")
        for content in (gzip.compress(bill), archive({"明细.csv": bill, "汇总.csv": "合计,1"}),
                        archive({"__MACOSX/._a": b"\0\5", "a.csv": bill}, zipfile.ZIP_STORED)):
            plan = self.plan(content, "--free-unmentioned", *flags)
            self.assertEqual((plan["examples"][0]["body"], plan["to_free"]), ("[12.50]", 2))
            self.assertEqual(plan["rows"][-1]["value"], "#交易合计：1笔")
        two = archive({"paid.csv": bill, "held.csv": "order\nSO-1002"})
        self.assertIn("of 'held.csv'", self.plan(two, *flags)["doubtful"]["rows"][0]["message"])
        self.assertEqual(self.plan(two, "--sheet", "held.csv")["rows"][-1]["value"], "SO-1002")
        with_pdf = archive({"paid.csv": bill, "held.pdf": "%PDF-"})
        self.assertIn("'held.pdf'", self.plan(with_pdf, *flags)["warnings"][0])
        self.assertIn("cannot be read", self.settle(with_pdf, "--free-unmentioned", *flags).stderr)

    def test_what_cannot_be_read_is_explained(self):
        good = archive({"a.csv": "order\nSO-1001\n"}, zipfile.ZIP_STORED)
        directory = good.index(b"PK\1\2")
        workbook = zipfile.ZipFile(io.BytesIO(with_xlsxwriter([["x" * 30_000]])))
        parts = {name: workbook.read(name) for name in workbook.namelist()}

        def with_sheet(xml):
            return archive(parts | {"xl/worksheets/sheet1.xml": xml})
        for content, text in [
                (good[:-30], "damaged"), (good.replace(b"1001", b"1002"), "damaged"),
                (good[:directory + 8] + b"\1" + good[directory + 9:], "password"),
                (archive({"a.csv": "a"}, zipfile.ZIP_BZIP2), "Deflate"),
                (archive({"a.zip": good}), "inside an archive"),
                (archive({"a.csv": bytes(129 << 20)}), "128 MiB"), (gzip.compress(bytes(33 << 20), 1), "32 MiB"),
                (archive({f"{n}.csv": "a" for n in range(1001)}), "1000 files"), (archive({}), "empty"),
                (b"\xd0\xcf\x11\xe0", ".xls"), (b"<html><body><table>", "web page"),
                (with_sheet('<!DOCTYPE a [<!ENTITY b "c">]><a/>'), "damaged"), (with_sheet("<a>" * 1000), "damaged"),
                (with_sheet("<a>" + '<row><c t="s"><v>0</v></c></row>' * 2000 + "</a>"), "32 MiB")]:
            with self.subTest(text):
                result = self.settle(content)
                self.assertEqual(result.returncode, 2, result.stderr)
                self.assertIn(text, result.stderr)


if __name__ == "__main__":
    main()
