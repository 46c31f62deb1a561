#!/usr/bin/python3
"""Workbooks and archives, as other programs write them."""
import base64
import datetime
import gzip
import io
import json
import zipfile
from unittest import mock

import openpyxl
import xlsxwriter
from admin_support import NEBIS, ORDER_FIELD, AdminTest, eventually, main

BILL = """#支付宝业务明细查询
#-----------------业务明细列表-----------------
支付宝交易号,商户订单号,订单金额（元）,备注
`2026013122001,SO-1001\t,￥12.50,
#-----------------业务明细列表结束-----------------
#交易合计：1笔
"""
FREEING = ("--free-unmentioned", "--since", "1h", "--until", "2999-01-01", "--booking-delay", "0s", "--complete")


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


def parts_of(workbook):
    with zipfile.ZipFile(io.BytesIO(workbook)) as packed:
        return {name: packed.read(name) for name in packed.namelist()}


def with_sheet(xml):
    return archive(parts_of(with_xlsxwriter([["x" * 30_000]])) | {"xl/worksheets/sheet1.xml": xml})


def large_workbook(rows, columns):
    """Its first row names a record."""
    first = '<row><c t="str"><v>SO-1001</v></c>' + "<c><v>7</v></c>" * (columns - 1) + "</row>"
    rest = "<c><v>7</v></c>" * (columns - 1) + "</row>"
    return with_sheet(f"<a>{first}{''.join(f'<row><c><v>{10**14 + n}</v></c>{rest}' for n in range(rows))}</a>")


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
            plan = self.plan(content, *FREEING, *flags)
            self.assertEqual((plan["examples"][0]["body"], plan["to_free"]), ("[12.50]", 2))
            self.assertEqual(plan["rows"][-1]["value"], "#交易合计：1笔")
        two = archive({"paid.csv": bill, "held.csv": "order\nSO-1002"})
        self.assertIn("of 'held.csv'", self.plan(two, *flags)["doubtful"]["rows"][0]["message"])
        self.assertEqual(self.plan(two, "--sheet", "held.csv")["rows"][-1]["value"], "SO-1002")
        with_pdf = archive({"paid.csv": bill, "held.pdf": "%PDF-"})
        self.assertIn("'held.pdf'", self.plan(with_pdf, *flags)["warnings"][0])
        self.assertIn("cannot be read", self.settle(with_pdf, "--free-unmentioned", *flags).stderr)

    def test_zip64_with_padding_and_names_in_gbk(self):
        with mock.patch("zipfile.ZIP64_LIMIT", 1):
            content = archive({"a.csv": "order\nSO-1001\n", "NAME.csv": "order\nSO-1002\n"})
        content = content.replace(b"NAME", "明细".encode("gbk")) + bytes(70_000)
        self.assertEqual(self.plan(content, "--sheet", "明细.csv")["rows"][-1]["value"], "SO-1002")

    def test_a_link_without_its_saved_text_still_names_the_order(self):
        rows = [["order", "n"], ["SO-1001", 1], ['=HYPERLINK("#A1","SO-1002")', 2]]
        for content in (with_xlsxwriter(rows), with_openpyxl(rows)):
            self.assertEqual([row["value"] for row in self.plan(content, *FREEING)["doubtful"]["rows"]], ["SO-1002"])

    def test_the_rows_are_found_wherever_a_workbook_has_them(self):
        book, packed = openpyxl.Workbook(), io.BytesIO()
        for row in (["Reference", "Note"], ["SO-1001", "a", None, "checked"], ["SO-1002", "b"]):
            book.active.append(row)
        book.active.row_dimensions[3].hidden = True
        codes = book.create_sheet("Codes")
        for number in range(50):
            codes.append([f"C{number}", "a code"])
        book.save(packed)
        moved = {name.replace("xl/", "book/"): xml.replace(b"xl/", b"book/")
                 for name, xml in parts_of(packed.getvalue()).items()}
        for content in (packed.getvalue(), archive(moved)):
            plan = self.plan(content, "--match", "order=Reference", "--body", "paid")
            self.assertEqual((plan["count"], plan["problems"]), (1, 1))
            self.assertIn("hidden in the workbook", json.dumps(plan))
        refusal = self.settle(packed.getvalue(), "--match", "order=Ref").stderr
        self.assertRegex(refusal, r"(?s)'Sheet', 'Codes'.*--sheet")

    def test_a_row_on_a_second_sheet_must_be_explained_too(self):
        two = archive({"1.csv": "order,note\nSO-1001,first page\n", "2.csv": "order,note\n#N/A,x\n"})
        self.assertEqual(self.plan(two, *FREEING)["balance"]["unexplained_rows"][0]["name"], "2.csv!2")
        self.assertEqual(self.plan(two, *FREEING, "--explained", "2.csv!2")["to_free"], 2)

    def preview(self, content):
        """Returns the gateway's job, once it has a plan or an error."""
        upload = {}
        for offset in range(0, len(content), 500_000):
            piece = base64.b64encode(content[offset:offset + 500_000]).decode()
            upload = self.api.post("bulk/uploads", {**upload, "offset": offset, "content": piece}).json()
        path = "bulk/jobs/" + self.api.post("bulk/jobs", {"action": "settle", "outcome": "happened", "file": {
            "upload": upload["id"], "match": ["order=1"]}}).json()["id"]
        return eventually(lambda: (job := self.api.read(path))["state"] != "planning" and job, "the plan")

    def test_a_file_adds_at_most_100_mib_to_a_gateway(self):
        def long_values(rows, size):
            return ("SO-1001\n" + "".join(f"{n:0{size}}\n" for n in range(rows))).encode()
        # Those that fit are just below the limit.
        for name, content, fits in [("wide", large_workbook(40_000, 16), True),
                                    ("narrow", large_workbook(71_000, 2), True),
                                    ("long values", long_values(1_600, 5_000), True),
                                    ("too many rows", large_workbook(240_000, 16), False),
                                    ("too much text", b"x" * (32 << 20), False)]:
            with self.subTest(name):
                self.gateway.stop()
                self.start_admin(pay=ORDER_FIELD)
                before = self.gateway.memory_kib("VmRSS")
                job = self.preview(content)
                added = (self.gateway.memory_kib("VmHWM") - before) // 1024
                print(f"{name}: {added} MiB")
                self.assertEqual(job["plan"]["count"] if fits else job["error"]["code"], 1 if fits else "too-large")
                self.assertLessEqual(added, 100)

    def test_a_lack_of_memory_is_not_called_damage(self):
        (self.folder / "bank").write_bytes(large_workbook(240_000, 16))
        result = self.run_program("bash", "-c", f'ulimit -d 204800; "{NEBIS}" records settle --from bank --happened '
                                                "--match order=1 --dry-run")
        self.assertIn("memory is short", result.stderr)

    def test_what_cannot_be_read_is_explained(self):
        good = archive({"a.csv": "order\nSO-1001\n"}, zipfile.ZIP_STORED)
        directory = good.index(b"PK\1\2")
        binary = {name.replace("workbook.xml", "workbook.bin"): xml.replace(b"workbook.xml", b"workbook.bin")
                  for name, xml in parts_of(with_xlsxwriter([["order"]])).items()}
        for content, text in [
                (good[:-30], "damaged"), (good.replace(b"1001", b"1002"), "damaged"),
                (good[:directory + 8] + b"\1" + good[directory + 9:], "password"),
                (good[:directory + 24] + b"\1" + good[directory + 25:], "damaged"),
                (archive({f"{n}": "" for n in range(20_001)}), "1000 files"),
                (archive({"a.csv": "a"}, zipfile.ZIP_BZIP2), "Deflate"),
                (archive({"a.zip": good}), "inside an archive"),
                (archive({"a.csv": bytes(129 << 20)}), "128 MiB"), (gzip.compress(bytes(33 << 20), 1), "32 MiB"),
                (archive({f"{n}.csv": "a" for n in range(1001)}), "1000 files"), (archive({}), "empty"),
                (b"\xd0\xcf\x11\xe0", ".xls"), (b"<html><body><table>", "web page"), (archive(binary), ".xlsb"),
                (with_sheet(f"<a>{'x' * (2 << 20)}</a>"), "1 MiB"),
                (with_sheet(f"<a b='{'x' * (9 << 20)}'/>"), "damaged"),
                (with_sheet('<!DOCTYPE a [<!ENTITY b "c">]><a/>'), "damaged"), (with_sheet("<a>" * 1000), "damaged"),
                (with_sheet("<a>" + '<row><c t="s"><v>0</v></c></row>' * 2000 + "</a>"), "32 MiB")]:
            with self.subTest(text):
                result = self.settle(content)
                self.assertEqual(result.returncode, 2, result.stderr)
                self.assertIn(text, result.stderr)


if __name__ == "__main__":
    main()
