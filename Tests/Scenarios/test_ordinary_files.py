"""Correct files, as people and their programs write them, give the right result without any option, and files with
a row that is no data are refused with the cause. Python writes the files and judges the results."""

import csv
import datetime
import io
import json
import random
import re
import zipfile
from collections import defaultdict
from decimal import Decimal
from pathlib import Path
from xml.etree import ElementTree

import test_file_formats
from databases import SQLite
from file_jobs import FileCase
from harness import LONG, SEED

ROUNDS = 300 if LONG else 25
CUSTOMERS = ["Müller GmbH", "Novak, Eva", "Total", "Total Energies", 'The "Mill"', "O'Neil", "Łódź S.A.", "#1 Tea"]
NOTES = ["+49 30 1234567", "-", "two\nlines", "a; b", "n/a", "5 kg"]
SCHEMA = {
    "customer": {"required": True},
    "sku": {"required": True},
    "qty": {"type": "integer", "required": True},
    "net": {"type": "number", "required": True},
    "day": {"type": "date"},
    "discount": {"type": "number", "default": 0},
    "note": {"default": None},
}


class Orders:
    """A small or large batch, in which the optional values are rare or missing altogether."""

    def __init__(self, number):
        self.random = chance = random.Random(f"{SEED}/orders/{number}")
        self.rows = []
        shares = {name: chance.choice([0, 0.1, 0.9]) for name in ("discount", "note")}
        for index in range(chance.choice([1, 2, 5, 40, 130])):
            row = {
                "customer": chance.choice(CUSTOMERS),
                "sku": f"{chance.choice('ABC')}-{index}",
                # No quantity is the sum of others, as that of a customer called Total could be by chance.
                "qty": 1_000_001 + chance.randrange(500),
                "net": Decimal(chance.randrange(1, 500_000)) / 100,
                "day": datetime.date(2027, 1, 1) + datetime.timedelta(chance.randrange(300)),
            }
            if row["customer"] == "Total" and index < 2:
                row["customer"] = "Okafor"
            optional = {"discount": Decimal(chance.randrange(1, 99)) / 100, "note": chance.choice(NOTES)}
            self.rows.append(row | {name: optional[name] for name in shares if chance.random() < shares[name]})
        self.names = [name for name in SCHEMA if any(name in row for row in self.rows) or chance.random() < 0.5]

    def typed(self):
        return [{"discount": 0, "note": None} | row | {"day": str(row["day"])} for row in self.rows]

    def table(self):
        return [[row.get(name) for name in self.names] for row in self.rows]

    def lines(self, lines):
        end = self.random.choice(["\n", "\r\n"])
        return end.join(lines) + self.random.choice(["", end, end * 2])

    def csv(self, above=(), first=(), last=(), comma=False):
        """The content, and the texts of its cells."""
        choose = self.random.choice
        delimiter, quoting = choose(";\t") if comma else choose(",;\t|"), choose([0, 0, csv.QUOTE_ALL])
        trailing = choose(["", "", delimiter])

        def text(cell):
            return "" if cell is None else str(cell).replace(".", ",") if comma and type(cell) is Decimal else str(cell)

        def line(cells):
            out = io.StringIO()
            csv.writer(out, delimiter=delimiter, quoting=quoting).writerow(map(text, cells))
            return out.getvalue().removesuffix("\r\n") + trailing

        preface = choose([[], [], ["# Exported: May 1, 2027", "# Source: shop"], ["Orders", ""]]) if not above else []
        content = self.lines(preface + [line(cells) for cells in [*above, self.names, *first, *self.table(), *last]])
        texts = [dict(zip(self.names, map(text, cells))) for cells in self.table()]
        return content.encode(choose(["utf-8", "utf-8-sig", "utf-16"])), texts

    def objects(self):
        return [
            json.dumps(
                {name: row.get(name) for name in self.names if name in row or self.random.random() < 0.2},
                default=lambda value: float(value) if type(value) is Decimal else str(value),
                ensure_ascii=self.random.random() < 0.5,
            )
            for row in self.rows
        ]

    def xml(self):
        root = ElementTree.Element("rows")
        for row in self.rows:
            element = ElementTree.SubElement(root, "row")
            for name, value in row.items():
                ElementTree.SubElement(element, name, {"lang": "en"} if name == "customer" else {}).text = str(value)
        return ElementTree.tostring(root, self.random.choice(["utf-8", "iso-8859-1", "windows-1250"]), xml_declaration=True)


class OrdinaryFiles(FileCase):
    openpyxl = test_file_formats.Formats.openpyxl

    def each_batch(self, check):
        for number in range(ROUNDS):
            with self.subTest(number):
                check(Orders(number))

    def test_csv(self):
        def check(orders):
            comma = orders.random.random() < 0.3
            content, texts = orders.csv(comma=comma)
            name = self.put(orders.random.choice(["orders.csv", "ORDERS.CSV"]), content)
            schema = {key: field | {"decimal": ","} if comma and key in ("net", "discount") else field for key, field in SCHEMA.items()}
            plain, typed = self.transform(name), self.transform(name, schema=schema)
            sums = self.transform(
                name,
                schema=schema,
                map="{customer: customer, due: qty * net - discount}",
                group={"by": ["customer"], "sum": {"due": "due"}},
            )
            self.assertEqual(plain.result()["rows"], texts)
            self.assertEqual(typed.result()["rows"], orders.typed())
            due = defaultdict(Decimal)
            for row in orders.typed():
                due[row["customer"]] += row["qty"] * row["net"] - row["discount"]
            self.assertEqual({row["customer"]: row["due"] for row in sums.result()["rows"]}, due)

        self.each_batch(check)

    def test_documents(self):
        def check(orders):
            files = {"a.json": f"[{','.join(orders.objects())}]", "a.jsonl": orders.lines(orders.objects())}
            paths = {name: field | {"path": name} for name, field in SCHEMA.items()}
            jobs = [
                self.transform(self.put(name, content), schema=orders.random.choice([SCHEMA, paths]))
                for name, content in (files | {"a.xml": orders.xml()}).items()
            ]
            for job in jobs:
                self.assertEqual(job.result()["rows"], orders.typed())

        self.each_batch(check)

    def test_workbooks(self):
        openpyxl = self.openpyxl()

        def check(orders):
            book = openpyxl.Workbook()
            for cells in [*orders.random.choice([[], [["Orders"], []]]), orders.names, *orders.table()]:
                book.active.append(cells)
            book.create_sheet("Notes").append(["Prices are net."])
            book.save(self.files / "a.xlsx")
            self.assertEqual(self.rows("a.xlsx", schema=SCHEMA), orders.typed())
            self.assertEqual([row["net"] for row in self.rows("a.xlsx")], [row["net"] for row in orders.rows])

        self.each_batch(check)

    def test_rows_that_are_no_data(self):
        def check(orders):
            if len(orders.rows) < 2:
                return
            choose, rest = orders.random.choice, [None] * (len(orders.names) - 4)
            sums = [sum(row[name] for row in orders.rows) for name in ("qty", "net")]
            label = choose(["Total", "Summe:", "Total 2027", "GRAND TOTAL", None])
            for message, parts in {
                "row of totals": {"last": [[label, None, *sums, *rest]], "comma": choose([True, False])},
                "row of units": {"first": [[*choose([[None, None], ["text", "text"]]), "pcs", "EUR", *rest]]},
                "both look like a header": {"above": [["Order", None, "Values", None, *rest]]},
            }.items():
                name = self.put("odd.csv", orders.csv(**parts)[0])
                self.assertIn(message, self.transform(name, to={"file": "never.csv"}).failure())
                self.assertFalse((self.files / "never.csv").exists())
                if "above" not in parts:
                    self.assertEqual(len(self.rows(name, where='matches(string(row.sku), "^.-")')), len(orders.rows))

        self.each_batch(check)

    def test_a_cover_sheet(self):
        book = self.openpyxl().Workbook()
        book.active.append(["Monthly report"])
        book.active.append(["Made on 1 May"])
        for cells in (["sku", "net"], ["tea", 1]):
            (book["Data"] if "Data" in book else book.create_sheet("Data")).append(cells)
        book.save(self.files / "cover.xlsx")
        self.assertIn("looks like a cover", self.transform("cover.xlsx").failure())
        self.assertEqual(self.rows({"file": "cover.xlsx", "sheet": "Data"}), [{"sku": "tea", "net": 1}])

    def check_table(self, cases):
        """Each case has a file's name and content, a step's arguments, and its rows' values or a part of its failure."""
        for name, content, arguments, expected in cases:
            with self.subTest(content=content[:80], arguments=arguments):
                source = {"file": self.put(name, content)} | arguments.get("from", {})
                job = self.transform(source, **{key: value for key, value in arguments.items() if key != "from"})
                if isinstance(expected, str):
                    self.assertIn(expected, job.failure())
                else:
                    self.assertEqual([list(row.values()) for row in job.result()["rows"]][:3], expected)

    def test_headers(self):
        self.check_table(
            ("a.csv", content, {}, expected)
            for content, expected in [
                ("#,name\n1,tea\n", [["1", "tea"]]),
                ("# made today\n# sku,net\ntea,1\n", [["tea", "1"]]),
                ("# made on May 1, 2027\nsku,net\ntea,1\n", [["tea", "1"]]),
                ("# of items\n3\n", [["3"]]),
                ("sku,net,\ntea,1\n", [["tea", "1"]]),
                ("sku, net\ntea, 1\n", [["tea", "1"]]),
                ("sku,net\ntea,on request\ncups,2\npots,3\n", [["tea", "on request"], ["cups", "2"], ["pots", "3"]]),
                ("Made today\nsku,net\ntea,1\n", "Set skipRows: 1"),
                ("shop,net\nA,1\nB,2\nSubtotal,3\nC,5\n", "Line 4 is a row of totals"),
                ("shop,net\nA,1\nA Total,1\nB,2\nB Total,2\nGrand Total,3\n", "Line 3 is a row of totals"),
            ]
        )

    def test_units_need_evidence(self):
        def table(first):
            return f"name,a,b,c\n{first}\nBo,1,2,3\nCy,4,5,6\n"

        rest, texts = [["Bo", "1", "2", "3"], ["Cy", "4", "5", "6"]], {"schema": {name: {"type": "string"} for name in "abc"}}
        data = ["Ann,n/a,SW1A 1AA,", "Ann,unknown,(none),tbd", "Ann,secret,abroad,", ",n/a,-,"]
        self.check_table(("a.csv", table(row), {}, [row.split(","), *rest]) for row in data)
        self.check_table([("a.csv", table("Ann,x,y,z"), texts, [["Ann", "x", "y", "z"], *rest])])
        units = ["text,kg,EUR,", "text,[m],,", ",boxes,,", "Name,Menge,Preis,Rabatt"]
        self.check_table(("a.csv", table(row), {}, "row of units") for row in units)

    def test_totals_are_known_by_their_numbers(self):
        for count in (30, 1_200):
            amounts = [Decimal(1_100 + 3_707 * index) / 100 for index in range(count)]
            rows, total = "".join(f"R,s{index},{net}\n" for index, net in enumerate(amounts)), sum(amounts)
            self.check_table(
                ("a.csv", f"region,shop,net\n{content}", {"group": {"count": "n"}}, expected)
                for content, expected in [
                    (rows, [[count]]),
                    (f"{rows}Yhteensä,,{total + 1}\n", [[count + 1]]),
                    (f"{rows}Yhteensä,,{total}\n", f"Line {count + 2} is a row of totals"),
                    (f"{rows},,{total}\nExported 2027-01-08,,\n", f"Line {count + 2} is a row of totals"),
                    (f"Total,,{total}\n{rows}", "Line 2 is a row of totals"),
                    (f"All,,{total}\n{rows}", "Line 2 is a row of totals"),
                ]
            )
        groups = "N,a,10\nN,b,25\nN Total,,35\nS,c,7\nS Total,,7\nGrand Total,,42\n"
        self.check_table(
            ("a.csv", f"region,shop,net\n{content}", {"group": {"count": "n"}} | rules, expected)
            for content, rules, expected in [
                (groups, {"where": 'region != "Grand Total"'}, "Line 4 is a row of totals"),
                (groups, {"where": 'shop != ""'}, [[3]]),
                ("a,x,1\nb,y,2\nc,,3\n", {}, [[3]]),
                ("a,,3\nb,y,2\nc,z,1\n", {}, [[3]]),
                ("a,x,10\nb,x,20\nc,x,30\nd,x,40\ne,x,100\n", {}, [[5]]),
                ("a,q,31.25\nb,q,31.25\nc,q,31.25\nd,q,31.25\ne,year,125\n", {}, [[5]]),
                ("a,x,119.5\n" + "".join(f"b,x,-{n}.1\nb,x,{n}.1\n" for n in range(5)) + "a,x,119.5\n", {}, [[12]]),
                ("a,x,10.33\nb,x,20.33\nc,x,30.33\nSumme,,75.99\n", {}, "Line 5 is a row of totals"),
                ("Mint,x,5\nCare Total,x,5\nFresh,x,2\n", {}, [[3]]),
                ("Total,x,5\nNorth,x,5\n", {}, [[2]]),
            ]
        )

    def test_merged_cells(self):
        book = self.openpyxl().Workbook()
        for cells in (["order", "item", "freight", "region"], [7, "tea", 5, "N"], [None, "cups"], [8, "pots", 2], [9, "lids", 1, "S"]):
            book.active.append(cells)
        for area in ("A2:A3", "C2:C3", "D2:D3", "D5:D6"):
            book.active.merge_cells(area)
        book.save(self.files / "merged.xlsx")
        self.assertEqual(
            [list(row.values()) for row in self.rows("merged.xlsx")],
            [[7, "tea", 5, "N"], [7, "cups", None, "N"], [8, "pots", 2, None], [9, "lids", 1, "S"]],
        )

    def test_other_notations(self):
        def typed(name):
            return {"schema": {"n": {"type": name}}}

        self.check_table(
            ("a.csv", f"id,n\na,{text}\n", rules, expected)
            for text, rules, expected in [
                ("4.00638E+12", typed("integer"), "cut off its digits"),
                ("4E+12", typed("integer"), "cut off its digits"),
                ("4.006381333931E+12", typed("integer"), [["a", 4006381333931]]),
                ("1.2E+03", typed("integer"), [["a", 1200]]),
                ("4.00638E+12", typed("number"), [["a", 4006380000000]]),
                *[(text, typed("number"), "convert it in 'map'") for text in ("19%", "5 kr", " $-  ")],
                ("19%", typed("string") | {"map": '{n: number(replace(n, "%", "")) / 100}'}, [[Decimal("0.19")]]),
                ("VRAI", typed("boolean"), "compare it in 'map'"),
                ("VRAI", typed("string") | {"map": '{n: n = "VRAI"}'}, [[True]]),
            ]
        )

    def test_a_renamed_column_that_decides_the_result(self):
        schema = {"id": {}, "qty": {"type": "number"}}
        renamed, absent = "id,Menge\n1,5\n2,7\n", "id\n1\n2\n"
        self.check_table(
            ("a.csv", content, {"schema": schema} | rules, expected)
            for content, rules, expected in [
                (renamed, {"where": "qty > 0"}, "nothing reads 'Menge'"),
                (renamed, {"group": {"sum": {"all": "qty"}}}, "nothing reads 'Menge'"),
                (renamed, {"group": {"by": ["qty"], "count": "n"}}, "nothing reads 'Menge'"),
                (renamed, {"where": "get or else(qty, 1) > 0", "map": "{id: id}"}, [["1"], ["2"]]),
                (renamed, {"where": "qty > 0", "schema": schema | {"qty": {"default": None}}}, []),
                (renamed, {"map": "{qty: qty}"}, [[None], [None]]),
                (absent, {"group": {"sum": {"all": "qty"}}}, [[None]]),
            ]
        )

    def test_fixed_widths_in_bytes_or_characters(self):
        source = {"format": "fixed", "columns": [{"name": "name", "width": 8}, {"name": "net", "width": 6}]}
        for names in (["Meier", "Müller", "Łódź"], ["Müller", "Jäger"], ["Müller", "Größe"]):
            rows = [[name, f"34500{number}"] for number, name in enumerate(names)]
            for lines in (
                [name.encode().ljust(8) + net.encode() for name, net in rows],
                [(name.ljust(8) + net).encode() for name, net in rows],
            ):
                self.check_table(("a.txt", end.join([*lines, b""]), {"from": source}, rows) for end in (b"\n", b"\r\n"))

    def test_names_in_another_case(self):
        paths = {"schema": {"d": {"path": "Price/Discount", "type": "number", "default": 0}}}
        self.check_table([
            ("a.xml", "<r><row><Price><Discount>1</Discount></Price></row><row><price><discount>2</discount></price></row></r>", paths, [[1], [2]]),
            ("a.jsonl", '{"Price": {"discount": 1, "Discount": 2}}\n{"Price": {"DISCOUNT": 3}}', paths, [[2], [3]]),
            ("a.xml", "<r><Row><a>1</a></Row><row><a>2</a></row></r>", {}, "both 'Row', 'row'"),
            ("a.xml", "<Row><row><a>1</a></row></Row>", {}, [["1"]]),
        ])  # fmt: skip

    def test_stray_quotes(self):
        self.check_table([
            ("a.csv", 'id;text;net\n1;"Urgent;10\n2;Rent;20\n3;Pipe 3";30\n', {}, "quote in line 2 encloses"),
            ("a.csv", 'id,to,net\n1,"Ada, Sales\nUlm, DE",10\n', {}, [["1", "Ada, Sales\nUlm, DE", "10"]]),
        ])  # fmt: skip

    def test_keys_that_are_the_same(self):
        content = "k,n\nBüro,5\nBu\u0308ro,7\n"

        def lookup(*values, key="Büro"):
            return {"lookup": {"c": {"from": {"rows": [{"k": key, "v": v} for v in values]}, "key": ["k"]}}, "map": "{v: c.v}"}

        self.check_table([
            ("a.csv", content, {"group": {"by": ["k"], "count": "rows"}, "map": "{k: k}"}, [["Büro", 2]]),
            ("a.csv", content, lookup(1, 1), [[1], [1]]),
            ("a.csv", "k\n2027-01-01T00:30:00+01:00\n2026-12-31 23:30:00.000Z\n", lookup(1, key="2026-12-31T23:30:00Z"), [[1], [1]]),
            ("a.csv", "k\n2026-12-31T23:30:00.000001Z\n", lookup(1, key="2026-12-31T23:30:00Z"), "has no row"),
            ("a.csv", content, lookup(1, 1, 2), "several rows"),
        ])  # fmt: skip

    def test_a_repeated_header(self):
        long = "id,name\n" + "1,a\n" * 150
        self.check_table([
            ("a.csv", "id,name\n1,a\nid,name\n2,name\n", {}, [["1", "a"], ["2", "name"]]),
            ("a.csv", f"{long}\ufeff{long}", {"group": {"count": "n"}}, [[300]]),
            ("a.csv", "word\nword\n", {}, [["word"]]),
        ])  # fmt: skip

    def test_points_that_may_group_thousands(self):
        number, fixed = {"schema": {"n": {"type": "number"}}}, {"format": "fixed"}
        fixed["columns"] = [{"name": "id", "width": 2}, {"name": "n", "width": 3}]
        self.check_table([
            ("a.csv", "id;n\na;850\nb;1.250\n", number, "'1.250' in 'n' is ambiguous"),
            ("a.csv", "id\tn\tm\na\t1.250\t2,5\n", number, "is ambiguous"),
            ("a.csv", "id;n\na;1.200\n", {"map": "{n: number(n)}"}, "is ambiguous"),
            ("a.csv", "id;n\na;1.200\n", {}, [["a", "1.200"]]),
            ("a.csv", "id;n\na;1.250\nb;2.5\n", number, [["a", Decimal("1.25")], ["b", Decimal("2.5")]]),
            ("a.csv", "id,n\na,1.250\n", number, [["a", Decimal("1.25")]]),
            ("a.csv", "id;n\na;1.250\n", {"schema": {"n": {"type": "number", "decimal": ","}}}, [["a", 1250]]),
            ("a.txt", "a 120\nb 3400\nc 560\n", {"from": fixed}, "'3400' goes on beyond the column 'n'"),
            ("a.txt", "a 1207\nb 3408\n", {"from": fixed}, [["a", "120"], ["b", "340"]]),
        ])  # fmt: skip

    def test_absent_fields(self):
        note, many = {"schema": {"id": {}, "note": {}}}, '{"id":"1","billing":null,"refunds":[]}\n' * 100
        paths = {"schema": {"id": {}, "zip": {"path": "billing/zip"}}}
        split = {"split": "refunds", "schema": {"id": {"path": "../id"}}}
        self.check_table([
            ("a.csv", "id,town\n1,Alby\n", note, [["1", "Alby", None]]),
            ("a.csv", "id,Note (EN)\n1,x\n", note, "there is 'Note (EN)', which nothing reads"),
            ("a.csv", "Note (EN)\nx\n", {"schema": {"note": {"default": None}}}, [["x", None]]),
            ("a.csv", "id,notes\n1,x\n", note | {"map": "{a: note, b: notes}"}, [[None, "x"]]),
            ("a.csv", "line1\nx\n", {"schema": {"line2": {"default": "-"}}}, [["x", "-"]]),
            ("a.csv", "n\n1\n", {"schema": {"n": {"type": "integer", "default": "x"}}}, "does not fit its field"),
            ("a.jsonl", '{"id":"1","ntoe":"x"}', note, "there is 'ntoe'"),
            ("a.jsonl", many, note, "although there are 100 rows"),
            ("a.jsonl", '{"id":"1"}\n' * 20, note, "although there are 20 rows"),
            ("a.jsonl", '{"id":"1"}\n' * 19, note, [["1", None]] * 3),
            ("a.jsonl", many, paths, [["1", None]] * 3),
            ("a.jsonl", many, split, [["1"]] * 3),
            ("a.jsonl", '{"id":"1","refund":[{}]}', split, "there is 'refund'"),
            ("a.xml", "<row><id>1</id><billing><town>A</town></billing></row>", paths, [["1", None]]),
            ("a.xml", "<row><id>1</id><billing><zipcode>2</zipcode></billing></row>", paths, "there is 'zipcode'"),
            ("a.xml", "<row><id>1</id><Billing><zip>2</zip></Billing></row>", paths, [["1", "2"]]),
        ])  # fmt: skip

    def test_a_load_writes_only_what_the_file_says(self):
        database = SQLite(self.thalweg, "stock_db").register(self.thalweg)
        database.sql("create table stock (sku text primary key, qty real, note text)")
        rules = {"schema": {"sku": {}, "note": {}}, "to": {"connection": "stock_db", "table": "stock", "key": ["sku"]}}
        self.transform(self.put("a.csv", "SKU;Qty;Note\nA;1;fragile\n"), **rules).result()
        self.transform(self.put("a.csv", "sku;qty\nA;2.5\n"), **rules).result()
        self.transform("a.csv", map="{sku: sku, qty: qty, note: note}", **rules).result()
        renamed = self.transform(self.put("b.csv", "sku;remark\nB;x\n"), map="{sku: sku, note: note}", **rules)
        self.assertIn("nothing reads 'remark'", renamed.failure())
        derived = '{sku: sku, note: if note = "x" then "y" else note}'
        self.assertIn("could empty it", self.transform("a.csv", map=derived, **rules).failure())
        self.assertIn("is ambiguous", self.transform(self.put("a.csv", "sku;qty\nA;1.200\n"), **rules).failure())
        self.assertEqual(database.sql("select * from stock"), [("A", "2.5", "fragile")])

    def test_columns_of_a_target(self):
        def write(source, *columns):
            return self.transform(source, to={"format": "csv", "columns": columns})

        table, objects = self.put("a.csv", "sku,unit_price\nA,5\n"), {"rows": [{"sku": "A", "cost": 3}]}
        self.assertEqual(write(table, "Unit Price", "SKU", "Filler").result()["text"], "Unit Price,SKU,Filler\n5,A,\n")
        self.assertIn("leaves out 'unit_price'", write(table, "sku", "Preis").failure())
        self.assertEqual(write(objects, "sku", "note").result()["text"], "sku,note\nA,\n")
        self.assertIn("leaves out 'cost'", write(objects, "sku", "costs").failure())

    def test_texts_come_back_unchanged_and_call_nothing(self):
        chance = random.Random(SEED)
        pieces = [*"=+-@';,\t\n \"1a", "SUM(A1)", "cmd|x!A1", "+49 30 12", "ü"]
        texts = ["".join(chance.choices(pieces, k=chance.randrange(1, 7))) for _ in range(40 * ROUNDS)]
        rows = [{"id": str(index), "=text": text} for index, text in enumerate(texts)]
        for delimiter in ",;":
            self.transform({"rows": rows}, to={"file": "texts.csv", "delimiter": delimiter}).result()
            self.assertEqual(self.rows("texts.csv"), rows)
            content = (self.files / "texts.csv").read_text()
            for expected in ",;\t":
                cells = [cell for row in csv.reader(io.StringIO(content), delimiter=expected) for cell in row]
                self.assertEqual([cell for cell in cells if re.match(r" *[=+@-][^\n,;\t]*(SUM\(|cmd\|)", cell)], [])

    def test_the_empty_result_of_an_earlier_step_has_no_rows(self):
        for file in ("work://none.csv", "none.csv"):
            steps = [{"transform": {"from": {"rows": []}, "to": {"file": file}}}, {"transform": {"from": {"file": file}}}]
            self.thalweg.run_bundle(json.dumps({"name": "none", "steps": steps}))
        self.assertIn("is empty", self.transform("none.csv").failure())
        steps = [{"file": {"action": "copy", "path": "none.csv", "to": "work://none.csv"}}]
        steps.append({"transform": {"from": {"file": "work://none.csv"}}})
        self.assertIn("is empty", str(self.thalweg.run_bundle(json.dumps({"name": "copy", "steps": steps}), check=False)))

    def test_a_file_of_no_bytes_replaces_nothing(self):
        columns = [{"name": "sku", "width": 3}]
        for number, source in enumerate([{"format": "jsonl"}, {"format": "fixed", "columns": columns}, {"format": "csv", "header": False}]):
            source |= {"file": self.put("nothing", "")}
            for target in (f"list{number}.jsonl", f"object://lists/{number}.jsonl"):
                with self.subTest(source=source, target=target):
                    self.assertEqual(self.transform(source, to={"file": target}).result()["written"], 0)
                    self.transform({"rows": [{"sku": "A"}]}, to={"file": target}).result()
                    self.assertIn("is empty", self.transform(source, to={"file": target}, group={"count": "n"}).failure())
                    self.assertIn("is empty", self.transform(source, to={"file": target}).failure())
                    self.assertEqual(self.rows(target), [{"sku": "A"}])
                    self.transform(source | {"allowEmpty": True}, to={"file": target}).result()
                    self.assertEqual(self.rows(target), [])

    def test_rejected_rows_are_kept_until_they_are_fed_in(self):
        def run(source):
            job = self.transform(source, schema={"n": {"type": "integer"}}, onError="skip", rejects="kept/bad.csv")
            return Path(job.result()["rejects"]).name

        good, days = self.put("good.csv", "n\n1\n"), [self.put(f"{day}.csv", f"n\n1\n{day}\n") for day in ("mon", "tue")]
        self.assertEqual([run(name) for name in (good, days[0], good, good, days[1])], ["bad.csv"] * 2 + ["bad-2.csv"] * 3)
        files = self.tree("kept")
        self.assertTrue(files["bad.csv"].endswith(b",mon\n") and files["bad-2.csv"].endswith(b",tue\n"), files)
        self.assertEqual(run(self.put("kept/bad.csv", files["bad.csv"].replace(b",mon", b",2"))), "bad.csv")
        self.assertNotIn(b"row 2", self.tree("kept")["bad.csv"])

    def test_a_move_destroys_nothing(self):
        for target in ("done/net.csv", "object://done/net.csv"):
            for content in ("monday", "monday"):
                self.file("move", path=self.put("net.csv", content), to=target).result()
            self.assertRegex(self.file("move", path=self.put("net.csv", "tuesday"), to=target).failure(), "^EXISTS.*keep-both")
            self.assertEqual(self.file("read", path=target).result()["content"], "monday")
            self.file("move", path="net.csv", to=target, overwrite=True).result()
            self.assertEqual(self.file("read", path=target).result()["content"], "tuesday")
        self.assertIn("lacks a slash", self.file("write", path="work:/a", content="x").failure())

    def test_archives(self):
        with zipfile.ZipFile(self.files / "export.zip", "w") as archive:
            archive.writestr("2027-01-05/articles_0312.csv", "sku\nA\n")
            archive.writestr("readme.txt", "")
        result = self.thalweg.run_bundle("""
            name: unpack
            steps:
              - {id: zip, file: {action: extract, path: export.zip, to: "work://export"}}
              - id: all
                each: =zip.entries[ends with(name, ".csv")]
                as: entry
                steps: [{id: one, transform: {from: {file: =entry.path}}}]
                collect: one
            outputs: {rows: =all.rows}
        """)
        self.assertEqual(result["outputs"]["rows"], [[{"sku": "A"}]])
        self.put("linked/a", "a")
        (self.files / "linked/b").symlink_to("a")
        self.assertIn("is a link", self.file("archive", path="linked", to="linked.zip").failure())
