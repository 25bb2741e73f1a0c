"""The `pdf` job, its templates and `thalweg pdf preview`, checked with Poppler's tools."""

import base64
import json
import os
import random
import re
import shutil
import signal
import socket
import struct
import subprocess
import unittest
import zlib
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from xml.etree import ElementTree

from harness import LONG, PROJECT, SEED, binary_under_test, program, start_thalweg, temporary_folder, wait_for

EXAMPLES = PROJECT / "docs/examples/pdf"
ORDER = json.loads((EXAMPLES / "invoice.json").read_text())
# Runs one job for each item, and collects its result or its error.
JOBS = """
name: documents
inputs: {jobs: list}
steps:
  - id: done
    each: jobs
    concurrency: CONCURRENCY
    steps:
      - id: made
        pdf: ARGUMENTS
        onError:
          - {id: failed, set: =error}
    collect: if made = null then failed else made
outputs: {done: =done}
"""
ARGUMENTS = "template html merge invoiceOf data saveTo overwrite resources locale timeZone standard attachments eInvoice limits"
# Takes minutes to lay out.
ENDLESS = {"html": "{{#rows}}{{#rows}}<p>text</p>{{/rows}}{{/rows}}", "data": {"rows": [1] * 500}}


def poppler(name, *arguments):
    return subprocess.run([program(name), *map(str, arguments)], capture_output=True, text=True, check=True).stdout


def pages(path):
    """The text of each page, with all white space reduced to single spaces."""
    return [" ".join(page.split()) for page in poppler("pdftotext", "-layout", path, "-").split("\f")[:-1]]


def png(colour):
    def chunk(kind, content):
        return struct.pack(">I", len(content)) + kind + content + struct.pack(">I", zlib.crc32(kind + content))

    header, pixels = struct.pack(">IIBBBBB", 8, 8, 8, 2, 0, 0, 0), zlib.compress((b"\0" + bytes(colour) * 8) * 8)
    return b"\x89PNG\r\n\x1a\n" + chunk(b"IHDR", header) + chunk(b"IDAT", pixels) + chunk(b"IEND", b"")


def colours(path):
    """Those on the first page."""
    picture = subprocess.run([program("pdftoppm"), "-r", "40", "-l", "1", path], capture_output=True, check=True).stdout
    return set(struct.iter_unpack("3B", picture.split(b"\n", 3)[3]))


def descendants(parent):
    children = []
    for listing in Path(f"/proc/{parent}/task").glob("*/children"):
        try:
            children += map(int, listing.read_text().split())
        except OSError:
            continue
    return children + [each for child in children for each in descendants(child)]


def command_line(process):
    try:
        return Path(f"/proc/{process}/cmdline").read_text().split("\0")[:-1]
    except OSError:
        return []


def setUpModule():
    program("weasyprint")


class Jobs(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.thalweg = start_thalweg(cls.addClassCleanup)
        cls.files = cls.thalweg.files
        cls.templates = cls.files / "templates"
        shutil.copytree(EXAMPLES, cls.templates)

    def run_jobs(self, *jobs, concurrency=1):
        arguments = json.dumps({name: f"=item.{name}" for name in ARGUMENTS.split()})
        bundle = JOBS.replace("ARGUMENTS", arguments).replace("CONCURRENCY", str(concurrency))
        # These must not be null.
        defaults = {"overwrite": True, "limits": {}}
        jobs = [defaults | {"saveTo": f"out/{self._testMethodName}-{index}.pdf"} | job for index, job in enumerate(jobs)]
        return self.thalweg.run_bundle(bundle, jobs=jobs)["outputs"]["done"]

    def make(self, **job):
        (result,) = self.run_jobs(job)
        self.assertIn("path", result)
        return result

    def assert_failures(self, *cases):
        """Each case is a job, its error code and a part of its message."""
        for (job, code, text), error in zip(cases, self.run_jobs(*(case[0] for case in cases)), strict=True):
            with self.subTest(str(job)[:100]):
                self.assertEqual(error.get("code"), code, error)
                self.assertIn(text, error["message"])
        self.assertEqual([path.name for path in self.files.glob(f"out/{self._testMethodName}-*")], [])

    def renderers(self):
        found = descendants(self.thalweg.processes[1].pid)
        return {process: words[-1] for process in found if "renderer.py" in "".join(words := command_line(process))}

    def test_the_example_bundle_makes_an_invoice(self):
        outputs = self.thalweg.run_bundle((EXAMPLES / "invoice.bundle.yaml").read_text(), order=ORDER)["outputs"]
        name, copy = "invoices/invoice-2026-0417.pdf", self.files / "example.pdf"
        self.assertRegex(outputs.pop("path"), rf"^object://{name}\?version=1&key=\d+$")
        self.assertEqual(outputs, {"pages": 1})
        self.thalweg.cli("objects", "get", name, "--output", copy)
        (page,) = pages(copy)
        for text in ("Müller & Söhne", "31 Mar 2026", "5 Delivery", "VAT 19%", "Total due €4,789.65", "Page 1 of 1"):
            self.assertIn(text, page)

    def test_a_table_breaks_across_pages_with_its_header(self):
        lines = [{"description": f"Part {n}.", "quantity": 1, "price": 1234.56, "amount": 1234.56} for n in range(70)]
        result = self.make(template="templates/invoice.html", data=ORDER | {"lines": lines}, locale="de-DE")
        texts = pages(result["path"])
        self.assertEqual(result["pages"], len(texts))
        self.assertEqual(result["bytes"], Path(result["path"]).stat().st_size)
        self.assertGreater(len(texts), 2)
        for number, text in enumerate(texts, 1):
            self.assertIn(f"Page {number} of {len(texts)}", text)
            self.assertEqual("No. Description Quantity Unit price Amount" in text, "Part " in text)
        self.assertEqual(re.findall(r"Part (\d+)\. 1 1\.234,56 €", " ".join(texts)), [str(n) for n in range(70)])

    def test_formats(self):
        data = {
            "n": 1234567.125,
            "exact": "12345678901234567890.455",
            "rate": 0.075,
            "day": "2026-03-01",
            "at": "2026-07-01T22:30:00Z",
            "local": "2026-07-01 22:30:00",
            "nothing": None,
            "tiny": -0.001,
            "early": "0001-01-01",
            "stored": "2026-07-01 22:30:00+00",
        }
        expected = {
            ("en-US", None): {
                "number(n)": "1,234,567.125",
                "number(n, 2)": "1,234,567.13",
                'money(exact, "USD")': "$12,345,678,901,234,567,890.46",
                'money(n, "JPY")': "¥1,234,567",
                'money(rate, "EUR", 4)': "€0.0750",
                "percent(rate)": "7.5%",
                "percent(rate, 0)": "8%",
                "date(day)": "Mar 1, 2026",
                'date(day, "EEEE, d MMMM y")': "Sunday, 1 March 2026",
                "time(at)": "10:30 PM",
                "n": "1234567.125",
                "date(nothing)": "",
                "number(tiny, 2)": "0.00",
                "number(tiny)": "-0.001",
                "date(early)": "Jan 1, 1",
            },
            ("de-DE", "Europe/Berlin"): {
                'money(n, "EUR")': "1.234.567,13 €",
                'date(day, "long")': "1. März 2026",
                "date(at)": "02.07.2026",
                "time(at)": "00:30",
                "time(stored)": "00:30",
                "time(local)": "22:30",
            },
            ("fr_FR", "America/New_York"): {"number(n, 1)": "1 234 567,1", 'date(day, "long")': "1 mars 2026"},
            ("en-IN", None): {"number(n, 0)": "12,34,567"},
        }
        jobs = [
            {"html": "".join(f"<p>[{{{{{tag}}}}}]" for tag in tags), "data": data, "locale": locale, "timeZone": zone}
            for (locale, zone), tags in expected.items()
        ]
        for tags, result in zip(expected.values(), self.run_jobs(*jobs), strict=True):
            self.assertEqual(dict(zip(tags, re.findall(r"\[(.*?)\]", pages(result["path"])[0]))), tags)

    def test_sections(self):
        html = """
            {{! a comment }}
            {{#lines}}{{position()}}/{{count(lines)}} {{name}} {{unit}}{{#has(note)}}!{{/has(note)}}{{^last()}}, {{/last()}}{{/lines}};
            {{#customer}}{{größe}} {{Order No}}{{/customer}}; {{#tags}}({{.}}){{/tags}}; {{^none}}none{{/none}};
            {{#has(absent.field)}}wrong{{/has(absent.field)}}{{#empty}}wrong{{/empty}}{{#zero}}zero{{/zero}};
            {{=<% %>=}}{{literal}} <% unit %>
        """
        data = {"lines": [{"name": "a"}, {"name": "b", "note": "m"}], "unit": "kg", "note": "n", "tags": ["x", 2], "none": []}
        data |= {"customer": {"größe": "XL", "Order No": 7}, "empty": "", "zero": 0}
        text = pages(self.make(html=html, data=data)["path"])[0]
        self.assertEqual(text, "1/2 a kg, 2/2 b kg!; XL 7; (x)(2); none; zero; {{literal}} kg")

    def test_values_stay_text(self):
        text = "<b>&amp;</b> {{other}} <img src='x.png'>"
        # The accent joins the quotation mark into one character for Swift, but not for an HTML parser.
        data = {"text": text, "quoted": '"\u0301 style="display:none'}
        result = self.make(html='<p title="{{quoted}}">{{text}}</p>', data=data)
        self.assertEqual(pages(result["path"]), [text])
        bundle = self.thalweg.root / "inline.bundle.yaml"
        bundle.write_text('name: inline\nsteps:\n  - pdf: {html: "<p>${{ 1 }}</p>", saveTo: a.pdf}\n')
        self.assertIn("Pass the value in 'data'", self.thalweg.cli("lint", bundle, check=False).stdout)
        bundle.write_text('name: inline\ninputs: {a: string}\nsteps:\n  - pdf: {html: =a, saveTo: a.pdf}\n')
        self.assertIn("The template is computed", self.thalweg.cli("lint", bundle).stderr)

    def test_a_value_in_the_page_header_prints_as_typed(self):
        name = r"""Müller & Söhne "A" O'Neil C:\new </style><b>"""
        style = """<STYLE>@page { @top-center { content: "{{name}}" } @bottom-center { content: '{{name}}' } }</STYLE>"""
        result = self.make(html="<!-- <style> --><p>{{name}}</p>" + style + "<p>{{name}}</p>", data={"name": name})
        self.assertEqual(pages(result["path"]), [" ".join([name] * 4)])

    def test_what_is_cut_off_is_reported(self):
        table = "<table><tr>{{#cells}}<td>Column{{.}}</td>{{/cells}}</tr></table>"
        wide, narrow, word, clipped = self.run_jobs(
            {"html": table, "data": {"cells": list(range(30))}},
            {"html": table, "data": {"cells": list(range(5))}},
            {"html": "x" * 300},
            {"html": f"<p style='overflow: hidden'>{'x' * 300}</p>"},
        )
        self.assertIn("A table is cut off at the edge of page 1, first at 'Column", wide["message"])
        self.assertIn("Text is cut off", word["message"])
        self.assertEqual((narrow["pages"], clipped["pages"]), (1, 1))

    def test_mistakes_in_templates_are_named(self):
        data = {"a": {"b": 1}, "list": [{"x": 1}, {}], "word": "w", "many": [1] * 2000}
        cases = {
            "\n{{a.c}}": "'with.html', line 2: the field 'a.c' is missing",
            "{{#list}}{{x}}{{/list}}": "the field 'x' is missing",
            "{{#lsit}}{{/lsit}}": "the field 'lsit' is missing",
            '{{money(total, "EUR")}}': "the field 'total' is missing",
            "{{a}}": "'a' is an object",
            "{{number(word)}}": "'word' is not a number",
            "{{date(word)}}": "'word' is not a date",
            "{{money(a.b, word)}}": "must be a code",
            "{{money(a.b)}}": 'Write it like money(total, "EUR")',
            "{{upper(word)}}": "there is no function 'upper'",
            "{{position()}}": "only in the section of a list",
            "{{{word}}}": "cannot be inserted as HTML",
            "{{& word}}": "cannot be inserted as HTML",
            "{{> header}}": "partials",
            "\n\n{{#a}}\n": "line 3: the section 'a' is not closed",
            "{{#a}}{{/b}}": "End it with {{/a}}",
            "{{word": "a tag is not closed",
            "{{#a}}" * 33: "nested more than 32 deep",
        }
        self.assert_failures(
            *(({"html": html, "data": data}, "TEMPLATE", text) for html, text in cases.items()),
            ({"html": "{{#many}}{{#many}}" + "x" * 9999 + "{{/many}}{{/many}}", "data": data}, "TOO_LARGE", "32 MiB"),
        )

    def test_wrong_arguments_are_named(self):
        (self.templates / "huge.html").write_text("x" * (1 << 20) + "x")
        (self.templates / "latin.html").write_bytes("Müller".encode("latin-1"))
        self.assert_failures(
            ({"html": "x", "template": "x"}, "INVALID", "exclude each other"),
            ({"merge": ["a.pdf"], "standard": "pdf/a-3b"}, "INVALID", "'with.standard' does not apply"),
            ({"merge": []}, "INVALID", "is empty"),
            ({"html": "x", "locale": "german"}, "INVALID", "'german' is unknown"),
            ({"html": "x", "timeZone": "Berlin"}, "INVALID", "'Berlin' is unknown"),
            ({"template": "templates/absent.html"}, "NOT_FOUND", "absent.html"),
            ({"template": "templates/huge.html"}, "TOO_LARGE", "1 MiB"),
            ({"template": "templates/latin.html"}, "TEMPLATE", "UTF-8"),
        )

    def test_mutated_templates_are_refused_or_rendered(self):
        chooser = random.Random(SEED)
        original = '{{#a}}{{position()}} {{money(b.c, "EUR")}}{{^d}}{{date(e, "long")}}{{/d}}{{/a}}\n{{=< >=}}<.>'
        pieces = [*'{}#^/()",.=!&<> \n\r\u0301é', "{{", "}}", "{{#a}}", "{{/a}}", "1e999", ""]
        jobs = []
        for _ in range(1000 if LONG else 100):
            html = original
            for _ in range(chooser.randint(1, 3)):
                start = chooser.randrange(len(html))
                html = html[:start] + chooser.choice(pieces) + html[start + chooser.randrange(4) :]
            jobs.append({"html": html, "data": {"a": [1, 2], "b": {"c": 1}, "d": False, "e": "2026-01-01"}})
        for start in range(0, len(jobs), 200):
            batch = jobs[start : start + 200]
            for job, result in zip(batch, self.run_jobs(*batch), strict=True):
                self.assertTrue("path" in result or result["code"] == "TEMPLATE", (job, result))

    def test_images_and_fonts_are_embedded(self):
        folder = self.files / "own"
        (folder / "my assets").mkdir(parents=True)
        (folder / "my assets/red.png").write_bytes(png((255, 0, 0)))
        shutil.copy(next(Path("/usr/share/fonts").rglob("DejaVuSerif.ttf")), folder / "my assets/house.ttf")
        (folder / "my assets/a.css").write_text(
            "@font-face {font-family: House; src: url(house.ttf)} p {font-family: House; colour: red} img {width: 5cm}"
        )
        html = '<link rel="stylesheet" href="my assets/a.css"><p>Größe<img src="my assets/red.png"><img src="{{image}}">'
        data = {"image": "data:image/png;base64," + base64.b64encode(png((0, 0, 255))).decode()}
        result = self.make(html=html, data=data, resources="own")
        self.assertLessEqual({(255, 0, 0), (0, 0, 255)}, colours(result["path"]))
        self.assertRegex(poppler("pdffonts", result["path"]), r"\+House .* yes +yes +yes")
        # The next document of the same renderer does not have the font.
        later = self.make(html='<p style="font-family: House">Größe')
        self.assertNotIn("House", poppler("pdffonts", later["path"]))

    def test_characters_without_a_font_are_reported(self):
        # Few systems have a font for Linear A.
        if poppler("fc-list", ":charset=10600"):
            self.skipTest("optional: a font for Linear A is installed")
        self.assert_failures(({"html": "Größe € {{.}}", "data": "\U00010600"}, "WARNING", "blank: \U00010600"))

    def test_only_the_templates_own_resources_are_read(self):
        outside = self.files / "outside.png"
        outside.write_bytes(png((0, 0, 0)))
        (self.templates / "link.png").symlink_to(outside)
        (self.templates / "broken.png").write_text("no image")
        with socket.create_server(("127.0.0.1", 0)) as server:
            url = f"http://127.0.0.1:{server.getsockname()[1]}/a"
            (self.templates / "nested.svg").write_text(
                f'<svg xmlns="http://www.w3.org/2000/svg" width="9" height="9"><image href="{url}.png"/></svg>'
            )
            cases = [
                ('<img src="../outside.png">', "NOT_ALLOWED", "outside its folder"),
                ('<img src="%2e%2e/outside.png">', "NOT_ALLOWED", "outside its folder"),
                (f'<img src="{outside.as_uri()}">', "NOT_ALLOWED", "outside its folder"),
                (f"<style>@import url({url}.css);</style>", "NOT_ALLOWED", url),
                ('<img src="nested.svg">', "NOT_ALLOWED", url),
                ('<img src="invoice.json">', "NOT_ALLOWED", "not a style sheet, image or font"),
                (f'<link rel="attachment" href="{outside.as_uri()}">', "NOT_ALLOWED", "outside its folder"),
                ('<img src="link.png">', "NOT_ALLOWED", "links are not followed"),
                ('<img src="absent.png">', "NOT_FOUND", "absent.png"),
                ('<img src="broken.png">', "BAD_CONTENT", "'broken.png'"),
            ]
            self.assert_failures(
                *(({"html": html, "resources": "templates"}, code, text) for html, code, text in cases),
                ({"html": '<img src="outside.png">'}, "INVALID", "'with.resources'"),
            )
            server.setblocking(False)
            self.assertRaises(BlockingIOError, server.accept)

    def test_templates_and_results_can_be_objects(self):
        for name in ("report.html", "style.css", "logo.svg"):
            self.thalweg.cli("objects", "put", f"templates/v1/{name}", EXAMPLES / name)
        data = json.loads((EXAMPLES / "report.json").read_text())
        result = self.make(template="object://templates/v1/report.html", data=data, saveTo="object://reports/week.pdf")
        merged = self.make(merge=[result["path"], "object://reports/week.pdf"])
        self.assertEqual(["Orders by day Monday 2,410" in page for page in pages(merged["path"])], [True, True])
        self.assertIn((0x14, 0x56, 0x6B), colours(merged["path"]))
        stored = self.thalweg.api.call("GET", "/thalweg/v1/objects/reports/week.pdf/metadata")
        self.assertEqual((stored["contentType"], stored["size"]), ("application/pdf", result["bytes"]))

    def test_an_attached_object_does_not_carry_the_time_of_its_download(self):
        self.thalweg.cli("objects", "put", "sources/order.json", EXAMPLES / "invoice.json")
        result = self.make(html="text", attachments=["object://sources/order.json"])
        self.assertIn("1: order.json", poppler("pdfdetach", "-list", result["path"]))
        self.assertIn(b"/ModDate (D:19700101000000Z)", Path(result["path"]).read_bytes())

    def test_an_e_invoice_is_pdf_a_with_its_xml(self):
        xml = '<?xml version="1.0" encoding="UTF-8"?>\n<Invoice>Müller &amp; Söhne</Invoice>\n'.encode()
        (self.files / "invoice.xml").write_bytes(xml)
        (self.files / "hours.csv").write_text("day,hours\n1,8\n")
        job = {"template": "templates/invoice.html", "data": ORDER, "attachments": ["hours.csv"]}
        path = self.make(**job, eInvoice={"xml": "invoice.xml"}, saveTo="invoice.pdf")["path"]
        folder = temporary_folder(self.addCleanup)
        poppler("pdfdetach", "-saveall", "-o", folder, path)
        self.assertEqual(sorted(os.listdir(folder)), ["factur-x.xml", "hours.csv"])
        self.assertEqual((folder / "factur-x.xml").read_bytes(), xml)
        metadata = ElementTree.fromstring(poppler("pdfinfo", "-meta", path))
        found = [metadata.findtext(f".//{{*}}{name}") for name in ("part", "conformance", "ConformanceLevel")]
        self.assertEqual(found, ["3", "B", "EN 16931"])
        for entry in (b"/AFRelationship /Alternative", b"/Subtype /text#2Fxml", b"/AF [", b"/GTS_PDFA1", b"/ID ["):
            self.assertIn(entry, Path(path).read_bytes())
        self.assertEqual(Path(self.make(invoiceOf=path, saveTo="taken.xml")["path"]).read_bytes(), xml)
        self.make(html="x", attachments=["hours.csv"], saveTo="plain.pdf")
        (folder / "factur-x.xml").rename(folder / "C:\\Temp\\Factur-X.xml")
        poppler("pdfattach", self.files / "plain.pdf", folder / "C:\\Temp\\Factur-X.xml", self.files / "foreign.pdf")
        self.assertEqual(Path(self.make(invoiceOf="foreign.pdf", saveTo="foreign.xml")["path"]).read_bytes(), xml)
        self.assert_failures(
            ({"invoiceOf": "plain.pdf"}, "NO_INVOICE", "but 'hours.csv'"),
            ({"invoiceOf": "hours.csv"}, "BAD_CONTENT", "not a PDF"),
        )
        (error,) = self.run_jobs({"html": "x", "eInvoice": {"xml": "hours.csv"}})
        self.assertIn("not well-formed XML", error["message"])
        (self.files / "ubl.xml").write_text('<u:Invoice xmlns:u="urn:oasis:names:specification:ubl:schema:xsd:Invoice-2"/>')
        self.assert_failures(({"html": "x", "eInvoice": {"xml": "ubl.xml"}}, "BAD_CONTENT", "is UBL"))

    @unittest.skipUnless(shutil.which("verapdf"), "optional: veraPDF is not installed")
    def test_verapdf_accepts_pdf_a(self):
        (self.templates / "dot.png").write_bytes(png((0, 128, 0)))
        (self.files / "e.xml").write_text("<Invoice/>")
        results = self.run_jobs(
            {"template": "templates/invoice.html", "data": ORDER, "eInvoice": {"xml": "e.xml", "profile": "BASIC"}},
            {"html": '<img src="dot.png"><a href="#top" id="top">x</a>', "resources": "templates", "standard": "pdf/a-3b"},
        )
        command = ["verapdf", "--flavour", "3b", "--format", "text", "--verbose", *(each["path"] for each in results)]
        report = subprocess.run(command, capture_output=True, text=True, check=False).stdout
        self.assertEqual(report.count("PASS "), 2, report)

    def test_merging(self):
        (self.files / "text.pdf").write_text("not a PDF")
        two = '<p style="break-after: page">two</p><p>three</p>'
        *_, merged, error = self.run_jobs(
            {"html": "one", "saveTo": "one.pdf"},
            {"html": two, "saveTo": "two.pdf"},
            {"merge": ["two.pdf", "one.pdf"]},
            {"merge": ["one.pdf", "text.pdf"]},
        )
        self.assertEqual((merged["pages"], pages(merged["path"])), (3, ["two", "three", "one"]))
        self.assertEqual(error["code"], "BAD_CONTENT")
        self.assertIn("'text.pdf' cannot be merged", error["message"])

    def test_renderers_are_reused_and_few(self):
        self.make(html="first")
        before = self.renderers()
        same = {"html": "same", "saveTo": "same.pdf", "overwrite": False}
        # An attempt that repeats an earlier one finds its own bytes.
        first, second, other = self.run_jobs(same, same, same | {"html": "other"})
        self.assertEqual((first, other["code"]), (second, "EXISTS"))
        self.assertEqual(self.renderers(), before)
        results = self.run_jobs(*({"html": "{{.}}", "data": number} for number in range(12)), concurrency=12)
        self.assertEqual([pages(result["path"]) for result in results], [[str(number)] for number in range(12)])
        self.assertLessEqual(len(self.renderers()), os.cpu_count())
        for script in self.renderers().values():
            self.assertEqual(os.listdir(Path(script).parent / "work"), [])

    def test_limits_stop_the_renderer(self):
        # Small as a file, but 243 MB as pixels.
        picture = 'from PIL import Image; Image.new("RGB", (9000, 9000)).save("large.jpg", quality=1)'
        subprocess.run(["/usr/bin/python3", "-c", picture], cwd=self.templates, check=True)
        large = {"html": '<img src="large.jpg">', "resources": "templates"}
        self.assert_failures(
            (ENDLESS | {"limits": {"seconds": 1}}, "TIMEOUT", "limits.seconds"),
            (large | {"limits": {"memoryMegabytes": 128}}, "TOO_LARGE", "limits.memoryMegabytes"),
        )
        self.assertEqual(pages(self.make(html="afterwards")["path"]), ["afterwards"])

    def test_a_job_is_retried_when_its_renderer_dies(self):
        self.make(html="warm")
        stopped = self.renderers()
        for process in stopped:
            os.kill(process, signal.SIGSTOP)
        bundle = """
            name: retried
            steps:
              - {id: made, pdf: {html: once, saveTo: retried/once.pdf}, retry: {attempts: 2, delay: 10ms}}
            outputs: {pages: =made.pages}
        """
        with ThreadPoolExecutor() as pool:
            run = pool.submit(self.thalweg.run_bundle, bundle)
            wait_for("the job", lambda: any(os.listdir(Path(each).parent / "work") for each in stopped.values()))
            for process in stopped:
                os.kill(process, signal.SIGKILL)
            self.assertEqual(run.result()["outputs"], {"pages": 1})
        self.assertEqual(os.listdir(self.files / "retried"), ["once.pdf"])
        self.assertEqual([each for each in stopped.values() if Path(each).parent.exists()], [])


class Preview(unittest.TestCase):
    def setUp(self):
        self.folder = temporary_folder(self.addCleanup)

    def preview(self, *arguments, **environment):
        command = [binary_under_test(), "pdf", "preview", *arguments]
        environment |= {"TMPDIR": str(self.folder)}
        return subprocess.run(command, cwd=self.folder, env=environment, capture_output=True, text=True, check=False)

    def test_it_needs_no_server(self):
        result = self.preview(EXAMPLES / "report.html", "--data", EXAMPLES / "report.json", "--locale", "en-GB")
        self.assertEqual((result.stdout, result.stderr), (f"wrote {self.folder}/report.pdf (1 page)\n", ""))
        self.assertRegex(pages(self.folder / "report.pdf")[0], "Monday,? 30 March 2026")
        self.assertEqual(os.listdir(self.folder), ["report.pdf"])

    def test_it_shows_what_is_cut_off_or_ignored(self):
        (self.folder / "a.html").write_text(f'<p style="colour: red">{"x" * 300}')
        result = self.preview("a.html")
        self.assertEqual(result.returncode, 0, result.stderr)
        self.assertRegex(result.stderr, "^Warning: Ignored `colour: red`.*\nWarning: Text is cut off.*break\n$")

    def test_a_missing_field_is_named(self):
        result = self.preview(EXAMPLES / "invoice.html", "--json")
        self.assertEqual(result.returncode, 1)
        self.assertIn("'invoice.html', line 5: the field 'id' is missing", json.loads(result.stderr)["error"])

    def test_without_weasyprint_the_package_is_named(self):
        subprocess.run(["/usr/bin/python3", "-m", "venv", "--without-pip", self.folder / "bare"], check=True)
        (self.folder / "a.html").write_text("text")
        for python in ("bare/bin/python", "absent"):
            result = self.preview("a.html", THALWEG_PDF_PYTHON=str(self.folder / python))
            self.assertEqual(result.returncode, 1)
            self.assertIn("Install the package 'weasyprint'", result.stderr)
