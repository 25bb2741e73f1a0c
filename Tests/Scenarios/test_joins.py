"""Nested documents, lookups and loops over queries with a real runner. The examples `bank-statement` and
`supplier-prices` get generated files, and their results are compared with a calculation from the generated facts."""

import collections
import csv
import datetime
import hashlib
import io
import json
import random
import threading
import unittest
from decimal import ROUND_HALF_UP, Decimal
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qs, urlsplit
from xml.etree import ElementTree
from xml.sax.saxutils import escape

from database_jobs import Job
from databases import SQLite
from file_jobs import FileCase
from harness import LONG, PROJECT, SEED, free_port, wait_for
from mail_servers import PASSWORD, SMTPServer

EXAMPLES = PROJECT / "docs/examples"
CENT = Decimal("0.01")
SIZE = 3_000 if LONG else 150
COUNTER = """<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" id="counters" name="counters" namespace="tests">
  <decision id="counter" name="counter">
    <literalExpression><text>function(last) count(for i in 1..last return i)</text></literalExpression>
  </decision>
</definitions>"""

# `number` is the invoice that its purpose names.
Payment = collections.namedtuple("Payment", "amount number payer")
Entry = collections.namedtuple("Entry", "payments direction status has_details")


def tag(name, *content, **attributes):
    marks = "".join(f' {key}="{value}"' for key, value in attributes.items())
    return f"<{name}{marks}>{''.join(map(str, content))}</{name}>"


def nested(path, *content):
    for name in reversed(path.split("/")):
        content = [tag(name, *content)]
    return content[0]


def camt_entry(entry, version, chance):
    def purpose(payment):
        return f"Rechnung {payment.number.lower()} vom 3.1." if payment.number else "Miete & Strom"

    def details(payment):
        amount, parts = tag("Amt", payment.amount, Ccy="EUR"), [nested("Refs/EndToEndId", "NOTPROVIDED")]
        if version == "08":
            parts += [amount, tag("CdtDbtInd", entry.direction)]
        elif len(entry.payments) > 1 or chance.random() < 0.5:
            parts.append(nested("AmtDtls/TxAmt", amount))
        parts.append(nested("RltdPties/Dbtr/" + ("Pty/Nm" if version == "08" else "Nm"), escape(payment.payer)))
        if payment.number and chance.random() < 0.3:
            text = nested("Strd/CdtrRefInf/Ref", payment.number)
        else:
            # Banks cut the text into lines anywhere.
            cut = chance.choice([12, 100])
            text = "".join(tag("Ustrd", escape(line)) for line in (purpose(payment)[:cut], purpose(payment)[cut:]) if line)
        return tag("TxDtls", *parts, tag("RmtInf", text))

    batch = nested("Btch/NbOfTxs", len(entry.payments)) if chance.random() < 0.5 else ""
    return tag(
        "Ntry",
        tag("Amt", sum(payment.amount for payment in entry.payments), Ccy="EUR"),
        tag("CdtDbtInd", entry.direction),
        nested("Sts/Cd" if version == "08" else "Sts", entry.status),
        nested("BookgDt/Dt", "2027-01-04"),
        tag("NtryDtls", batch, *map(details, entry.payments)) if entry.has_details else "",
        tag("AddtlNtryInf", "Gutschrift" if entry.has_details else escape(purpose(entry.payments[0]))),
    )


def camt_balance(code, amount):
    side = tag("CdtDbtInd", "DBIT" if amount < 0 else "CRDT")
    return tag("Bal", nested("Tp/CdOrPrtry/Cd", code), tag("Amt", abs(amount), Ccy="EUR"), side)


def camt(accounts, version, chance, opening=Decimal("-100.00"), error=0, codes=None, number=None):
    """`error` is added to each closing balance."""

    def balances(entries):
        booked = [(entry, payment) for entry in entries if entry.status == "BOOK" for payment in entry.payments]
        change = sum(-payment.amount if entry.direction == "DBIT" else payment.amount for entry, payment in booked)
        first, last = codes or ("PRCD" if version == "02" else "OPBD", "CLBD")
        return camt_balance(first, opening) + camt_balance(last, opening + change + error) + camt_balance("CLAV", 7)

    statements = [
        tag(
            "Stmt",
            tag("Id", iban[-4:]),
            tag("ElctrncSeqNb", number) if number else "",
            nested("Acct/Id/IBAN", iban),
            balances(entries),
            *(camt_entry(entry, version, chance) + "\n" for entry in entries),
        )
        for iban, entries in accounts.items()
    ]
    header = tag("GrpHdr", tag("MsgId", "1"), tag("CreDtTm", f"2027-01-{number or 4:02}T06:00:00"))
    message = tag("BkToCstmrStmt", header, *statements)
    return tag("Document", message, xmlns=f"urn:iso:std:iso:20022:tech:xsd:camt.053.001.{version}")


class PagedShop:
    """Lists its prices in pages, and refuses to change some."""

    def __init__(self, add_cleanup, prices, locked):
        self.prices, self.changes = dict(prices), []
        self.before_first_page = lambda: None
        shop = self

        class Handler(BaseHTTPRequestHandler):
            def answer(self, status, value):
                body = json.dumps(value, default=float).encode()
                self.send_response(status)
                self.send_header("Content-Type", "application/json")
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def do_GET(self):
                page = int(parse_qs(urlsplit(self.path).query).get("page", [1])[0])
                if page == 1:
                    shop.before_first_page()
                items = sorted(shop.prices.items())[(page - 1) * 40 : page * 40]
                self.answer(200, {"data": [{"sku": sku, "price": price} for sku, price in items]})

            def do_POST(self):
                rows = json.loads(self.rfile.read(int(self.headers["Content-Length"])), parse_float=Decimal)["prices"]
                shop.changes += [row["sku"] for row in rows]
                shop.prices |= {row["sku"]: row["price"] for row in rows if row["sku"] not in locked}
                errors = [{"sku": row["sku"], "message": "locked"} for row in rows if row["sku"] in locked]
                self.answer(207 if errors else 200, {"errors": errors})

            def log_message(self, *arguments):
                pass

        server = ThreadingHTTPServer(("127.0.0.1", free_port()), Handler)
        threading.Thread(target=server.serve_forever, args=[0.02], daemon=True).start()
        add_cleanup(server.server_close)
        add_cleanup(server.shutdown)
        self.port = server.server_port
        self.url = f"http://127.0.0.1:{self.port}/"


def bmecat_article(number, chance):
    """Its XML, and the cost of one piece today."""
    today, cost = datetime.date.today(), Decimal(chance.randrange(100, 200_000)) / 100
    factor, pieces = chance.choice([None, Decimal("0.85")]), chance.choice([None, 1, 100])

    def price(kind, amount, minimum=None):
        parts = {"PRICE_CURRENCY": chance.choice([None, "EUR"]), "PRICE_FACTOR": factor, "LOWER_BOUND": minimum}
        rest = [tag(name, value) for name, value in parts.items() if value]
        return tag("ARTICLE_PRICE", tag("PRICE_AMOUNT", amount), *rest, price_type=kind)

    def period(end, days):
        return tag("DATETIME", tag("DATE", today + datetime.timedelta(days)), type=f"valid_{end}_date")

    prices = [price("net_customer", cost, chance.choice([None, 1]))]
    prices += chance.sample([price("net_list", cost * 2), price("net_customer", cost - CENT, 50)], chance.randrange(3))
    periods = [chance.choice(["", period("start", -9)]) + "".join(chance.sample(prices, len(prices)))]
    others = [period("end", -10) + price("net_customer", "1.00"), period("start", 10) + price("net_customer", "2.00")]
    periods += chance.sample(others, chance.randrange(3))
    text = tag(
        "ARTICLE",
        tag("SUPPLIER_AID", number),
        nested("ARTICLE_DETAILS/DESCRIPTION_SHORT", "Dübel"),
        tag("ARTICLE_ORDER_DETAILS", tag("ORDER_UNIT", "C62"), tag("PRICE_QUANTITY", pieces) if pieces else ""),
        *(tag("ARTICLE_PRICE_DETAILS", each) for each in chance.sample(periods, len(periods))),
        mode="new",
    )
    return text + "\n", cost * (factor or 1) / (pieces or 1)


def csv_text(*rows):
    out = io.StringIO()
    csv.writer(out).writerows(rows)
    return out.getvalue()


class Joins(FileCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.erp = SQLite(cls.thalweg, "erp").register(cls.thalweg)

    def run_example(self, name, **variables):
        text = (EXAMPLES / name / f"{name}.bundle.yaml").read_text()
        self.assertLess(text.count("\n"), 100 if name == "bank-statement" else 60)
        return self.thalweg.run_bundle(text, **variables)["outputs"]

    def test_a_bank_statement_is_matched(self):
        chance, smtp = random.Random(SEED), SMTPServer(self.addCleanup)
        self.thalweg.set_connection("office", "smtp", smtp.settings(), {"password": PASSWORD})
        self.erp.sql((EXAMPLES / "bank-statement/tables.sql").read_text())
        invoices = {f"R-{10_000 + n}": Decimal(chance.randrange(100, 500_000)) / 100 for n in range(3 * SIZE)}
        self.erp.sql("insert into invoice values " + ",".join(f"('{n}', {a}, 'EUR')" for n, a in invoices.items()))

        numbers = sorted(invoices)

        def payment():
            number = chance.choice([*chance.sample(numbers, 8), "R-99999", None])
            amount = invoices.get(number, Decimal(20)) - chance.choice([0, 0, 0, CENT])
            return Payment(amount, number, chance.choice(["Müller & Söhne", "Novak"]))

        def entry():
            payments = [payment() for _ in range(chance.choice([1, 1, 2, 6]))]
            kind = chance.choices([("CRDT", "BOOK"), ("DBIT", "BOOK"), ("CRDT", "PDNG")], [8, 1, 1])[0]
            return Entry(payments, *kind, len(payments) > 1 or chance.random() < 0.8)

        for version in ("02", "08"):
            accounts = {f"DE0212030000000020205{n}": [entry() for _ in range(SIZE // 5)] for n in range(2)}
            text = camt(accounts, version, chance).replace(".00<", ".<")
            file, digest = self.put("statement.xml", text), hashlib.sha256(text.encode()).hexdigest()
            expected, paid, totals = [], set(), collections.defaultdict(list)
            for iban, entries in accounts.items():
                for booked in (each for each in entries if (each.direction, each.status) == ("CRDT", "BOOK")):
                    for amount, number, payer in booked.payments:
                        invoice = number if number in invoices else None
                        outcome = "other amount" if invoice else "no open invoice"
                        if invoice and invoices[invoice] == amount:
                            outcome = "paid twice" if invoice in paid else "paid"
                            paid.add(invoice)
                        expected.append((iban, payer if booked.has_details else None, amount, invoice, outcome))
                        totals[outcome].append(amount)

            self.run_example("bank-statement", file=file, recipient=f"v{version}@example.com")

            columns = "account, payer, amount, invoice, outcome"
            found = self.erp.sql(f"select {columns} from payment where file = '{digest}' order by line")
            self.assertEqual([(*row[:2], Decimal(row[2]), *row[3:]) for row in found], expected)
            (mail,) = map(smtp.message, smtp.mails(f"v{version}"))
            self.assertEqual(mail["Subject"], f"Bank statement: {len(expected)} credits")
            lines = [f"{outcome}: {len(each)}, {sum(each):,.2f} EUR" for outcome, each in sorted(totals.items())]
            self.assertEqual(mail.get_content().splitlines(), lines)
            # The next statement finds these closed.
            invoices = {number: amount for number, amount in invoices.items() if number not in paid}

        page = camt({"DE02": []}, "08", chance, codes=("ITBD", "ITBD"))
        self.run_example("bank-statement", file=self.put("statement.xml", page), recipient="idle@example.com")
        self.assertEqual([smtp.message(mail)["Subject"] for mail in smtp.mails("idle")], ["Bank statement: 0 credits"])

        for number, is_missing in ((7, False), (8, False), (8, False), (10, True)):
            file = self.put("statement.xml", camt({"DE02": []}, "08", chance, number=number))
            run = self.thalweg.run_bundle(
                (EXAMPLES / "bank-statement/bank-statement.bundle.yaml").read_text(), file=file, recipient="gap@example.com"
            )
            jobs = self.thalweg.api.search("/v2/jobs", processInstanceKey=run["processInstanceKey"], type="thalweg:alarm")
            self.assertEqual(bool(jobs), is_missing)
        wait_for("the alarm", lambda: '"previous":8,"number":10' in self.thalweg.cli("alarms", "--json").stdout.replace("\\", ""))

    def test_a_bank_statement_must_lead_to_its_closing_balance(self):
        chance, text = random.Random(SEED), (EXAMPLES / "bank-statement/bank-statement.bundle.yaml").read_text()
        credit = [Entry([Payment(Decimal(5), None, "Novak")], "CRDT", "BOOK", True)]
        for statement, problem in (
            (camt({"DE02": credit}, "08", chance, error=CENT), "UNBALANCED.*DE02.*-94.99"),
            (camt({"DE02": []}, "02", chance, error=5), "UNBALANCED.*DE02.*-95"),
            (camt({"DE02": credit}, "02", chance, error=-10, codes=("ITBD", "ITBD")), "UNBALANCED.*DE02.*-105"),
            (camt({"DE02": credit}, "08", chance, codes=("OPBD", "FWAV")), "a balance is missing"),
        ):
            file = self.put("statement.xml", statement)
            run = self.thalweg.run_bundle(text, check=False, file=file, recipient="wrong@example.com")
            self.assertRegex(json.dumps(run["incidents"]), problem)

    def test_changed_prices_reach_the_shop(self):
        chance = random.Random(SEED)
        articles = {f"{n:06}": bmecat_article(f"{n:06}", chance) for n in range(SIZE)}
        header = tag("HEADER", tag("CATALOG", tag("LANGUAGE", "deu"), tag("CURRENCY", "EUR")))
        catalogue = tag("BMECAT", header, tag("T_NEW_CATALOG", *(text for text, _ in articles.values())), version="1.2")
        prolog = '<?xml version="1.0" encoding="ISO-8859-1"?><!DOCTYPE BMECAT SYSTEM "bmecat_new_catalog_1_2.dtd">'
        self.put("catalogue.xml", (prolog + catalogue).encode("latin-1"))
        markups = {number: chance.choice([10, 25, 33]) for number in articles if chance.random() < 0.9}
        self.erp.sql("create table article (sku text primary key, supplier_no text, markup integer)")
        self.erp.sql("insert into article values " + ",".join(f"('S{n}', '{n}', {m})" for n, m in markups.items()))
        wanted = {
            f"S{number}": (articles[number][1] * (100 + markup) / 100).quantize(CENT, ROUND_HALF_UP)
            for number, markup in markups.items()
        }
        unlisted = set(chance.sample(sorted(wanted), 3))
        before = {sku: price + chance.choice([0, CENT, 5]) for sku, price in wanted.items() if sku not in unlisted}
        changed = {sku for sku in before if before[sku] != wanted[sku]}
        locked = set(chance.sample(sorted(changed), 5))
        shop = PagedShop(self.addCleanup, before, locked)
        self.thalweg.set_connection("shop", "http", {"url": shop.url})

        outputs = self.run_example("supplier-prices", file="catalogue.xml")

        self.assertEqual(shop.prices, {sku: before[sku] if sku in locked else wanted[sku] for sku in before})
        self.assertEqual(sorted(shop.changes), sorted(changed))
        self.assertEqual(outputs, {"changed": len(changed) - 5, "rejected": 8, "notSold": len(articles) - len(markups)})
        rejected = ElementTree.fromstring(self.thalweg.cli("objects", "get", "rejected/prices.xml").stdout)
        self.assertEqual({"S" + row.findtext("supplier_no") for row in rejected}, locked | unlisted)

    def test_copied_cells_are_written_like_computed_ones(self):
        chance = random.Random(SEED)
        # The two spellings of é are one key.
        keys = ["7", "07", "ß", "SS", "\u00e9", "e\u0301", "東京", "😀", "a,b", "a"]
        titles = {key: f"title {keys.index(key)}" for key in ["7", "\u00e9", *chance.sample(keys[2:4] + keys[6:], 4)]}
        formulas = ["=1+1", "@A1", " +x", "-x"]
        texts = [*formulas, "", " ", "007", "1.50", "-5", 'a "b"', "c,d", "e\r\nf", "null", "Müller 😀"]
        amounts = ["", "0", "-0", "1.50", "-0.005", "100000000", "0.00000001", "1e3", "012.5", "9" * 20 + ".25", "none"]
        days = {"": "", "2027-01-04": "2027-01-04", "4.1.2027": "2027-01-04", "0999-12-31": "0999-12-31"}
        truths = {"": "", "true": "true", "NO": "false", "1": "true"}
        rows = [[chance.choice(list(each)) for each in (keys, texts, amounts, days, truths)] for _ in range(SIZE)]
        self.put("items.csv", csv_text(["sku", "text", "net", "day", "paid"], *rows))
        self.put("titles.csv", csv_text(["sku", "title"], *titles.items()))
        titles["e\u0301"] = titles["\u00e9"]
        arguments = {
            "schema": {"net": {"type": "number"}, "day": {"type": "date"}, "paid": {"type": "boolean"}},
            "lookup": {"known": {"from": {"file": "titles.csv"}, "key": ["sku"], "onMissing": "keep"}},
            "onError": "skip",
        }
        entries = "{key: sku, note: text, amount: net, day: day, paid: paid, title: known.title, "
        entries += "gross: round half up(net * 1.19, 2), large: if text > 1 then 1 else 0}"

        def outcome(name, mapping):
            target = {"file": f"{name}.csv"}
            step = {"from": {"file": "items.csv"}, "map": mapping, "to": target} | arguments
            job = Job(self.thalweg, "transform", step, model="lenient")
            result = job.result()
            counts = {key: result[key] for key in ("read", "written", "skipped", "unmatched")}
            log = self.thalweg.cli("logs", job.instance).stdout
            warnings = [line.partition("Accepted: ")[2].replace(mapping, "MAP") for line in log.splitlines() if "Accepted: " in line]
            return (self.files / target["file"]).read_bytes().decode("utf-8-sig"), counts, warnings

        def number(text):
            return Decimal(text) if text else None

        copied = outcome("copied", entries)
        # Only a map that is a context has its cells copied.
        self.assertEqual(copied, outcome("computed", f"[{entries}][1]"))
        text, counts, warnings = copied
        _, *written = csv.reader(io.StringIO(text))
        found = [[*row[:2], number(row[2]), *row[3:6], number(row[6])] for row in written]
        expected = [
            [sku, "'" * (text in formulas) + text, number(net), days[day], truths[paid], titles.get(sku, "")]
            + [(Decimal(net) * Decimal("1.19")).quantize(CENT, ROUND_HALF_UP) if net else None]
            for sku, text, net, day, paid in rows
            if net != "none"
        ]
        self.assertEqual(found, expected)
        self.assertEqual(counts["skipped"], SIZE - len(expected))
        self.assertEqual(counts["unmatched"], sum(row[0] not in titles for row in expected))
        self.assertRegex(" ".join(sorted(warnings)), "^In 'MAP': Can't compare")

    def test_a_row_that_fails_in_a_function_leaves_nothing_to_the_next(self):
        self.thalweg.api.deploy({"counter.dmn": COUNTER})
        source = {"rows": [{"n": 2}, {"n": 10**9}, {"n": 3}]}
        self.assertEqual(self.rows(source, decide="counter", map="decision(n) + n", onError="skip"), [4, 6])

    def test_structure_of_xml_stays_out_of_text_columns(self):
        self.erp.sql("create table note (text varchar(200), lines json)")
        source = self.put("notes.xml", '<a><row><n>1</n></row><row><n lang="en">2</n></row><row><n>3</n><n>4</n></row></a>')
        target = {"connection": "erp", "table": "note"}
        self.assertRegex(self.transform(source, map="{text: n}", to=target).failure(), "^BAD_ROW: row 2: 'text' is repeated")
        schema = {"text": {"path": "n", "join": " "}, "lines": {"path": "n", "type": "list"}}
        self.transform(source, schema=schema, to=target).result()
        self.assertEqual(self.erp.sql("select * from note"), [("1", '["1"]'), ("2", '["2"]'), ("3 4", '["3","4"]')])

    def test_a_loop_sees_its_query_as_it_was_at_first(self):
        # Three rows fill a page.
        rows = ",".join(f"({n}, printf('%100000s', 'x'))" for n in range(1, 9))
        self.erp.sql(f"create table task (id integer, text text); insert into task values {rows}")
        bundle = """
            name: tasks
            inputs: {after: integer}
            steps:
              - id: all
                each: {connection: erp, query: "select * from task where id > :id order by id", parameters: {id: =after}}
                steps: [sql: {connection: erp, statement: delete from task}]
                collect: "[loopCounter, item.id]"
            outputs: {all: =all}
        """
        self.assertEqual(self.thalweg.run_bundle(bundle, after=1)["outputs"]["all"], [[n, n + 1] for n in range(1, 8)])
        self.assertEqual(self.thalweg.api.search("/thalweg/v1/objects", collection="thalweg-loops"), [])
        self.assertEqual(self.thalweg.run_bundle(bundle, after=1)["outputs"]["all"], [])
        refused = self.thalweg.root / "computed.bundle.yaml"
        refused.write_text(bundle.replace(":id order", "${{ after }} order"))
        result = self.thalweg.cli("lint", refused, check=False)
        self.assertIn("SQL cannot contain", result.stdout + result.stderr)


if __name__ == "__main__":
    unittest.main()
