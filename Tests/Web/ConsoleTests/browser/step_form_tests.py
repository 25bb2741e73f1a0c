"""The gallery of templates, and the forms of steps in the editor of bundles and in the modeler."""

import contextlib
import email
import pathlib
import re
import sqlite3
import tempfile
from urllib.parse import quote

from aiosmtpd.controller import Controller
from browser import MARKUP, BrowserTest, answer, choose_file, long, press
from playwright.sync_api import expect
from servers import Node, eventually, free_ports, thalweg

WRITTEN = """# Kept by hand.
name: by-hand
steps:
  # The prices.
  - id: load
    transform:
      from: {file: in.csv, skipRows: two}  # from the shop
      variables: &shared {rate: 1.50}
      to:
        table: booking  # not bookings
        connection: erp
  - id: again
    transform:
      from: {rows: []}
      variables: *shared
"""


def field(page, name):
    return page.locator(f"[data-field='{name}']")


def note(page, name):
    return page.locator(f".step-field:has(> [data-field='{name}']) .field-note")


class Mailbox(list):
    async def handle_DATA(self, server, session, envelope):
        self.append(email.message_from_bytes(envelope.content))
        return "250 OK"


class StepFormTests(BrowserTest):
    @classmethod
    def setUpClass(cls):
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        options = ["--runner", "--runner-allow-folder", cls.folder, "--runner-allow-host", "127.0.0.1"]
        cls.node = cls.enterClassContext(Node(*options))
        for name in ("erp", "shop"):
            cls.sql(name, "create table customer (id integer primary key, name text)")
            cls.connect(name, "sqlite", {"path": str(cls.folder / f"{name}.db")})
        cls.sql("erp", "create table booking (id integer primary key, amount numeric)")
        cls.sql("erp", "insert into customer values (1, 'Ada')")
        cls.sql("erp", "insert into booking values (1, 5)")

    @classmethod
    def sql(cls, database, statement):
        with contextlib.closing(sqlite3.connect(cls.folder / f"{database}.db", timeout=60)) as connection, connection:
            return connection.execute(statement).fetchall()

    @classmethod
    def connect(cls, name, kind, settings):
        cls.node.client.ask("PUT", f"/thalweg/v1/connections/{name}", {"type": kind, "settings": settings})

    def setUp(self):
        super().setUp()
        for draft in self.node.client.ask("GET", "/thalweg/v1/drafts")["items"]:
            self.node.client.status("DELETE", f"/thalweg/v1/drafts/{quote(draft['name'], safe='')}")

    def expect_valid(self, page):
        expect(page.locator(".findings[aria-busy=false]")).to_have_text(re.compile("^(No problems|Keine Probleme)$"))

    def run_draft(self, page, **inputs):
        self.expect_valid(page)
        press(page, "Deploy and run")
        answer(page, "Deploy and run", **inputs)
        expect(page).to_have_url(re.compile(r"#/(run|instance)/\d+"))
        return re.search(r"/(\d+)", page.url.split("#")[1])[1]

    def expect_completed(self, key):
        eventually(lambda: self.node.client.search("process-instances", processInstanceKey=key, state="COMPLETED"))

    def test_a_template_gets_a_step_that_is_found_by_its_purpose(self):
        page = self.open(self.node, "editor")
        page.get_by_role("link", name="Export a query").click()
        field(page, "from.query").fill("select id + 10 as id, amount from booking where id = 1")
        press(page, "Add a step")
        page.keyboard.type("load a table")
        page.keyboard.press("Enter")
        expect(field(page, "from.file")).to_be_focused()
        page.keyboard.insert_text("=export.path")
        expect(note(page, "to.table")).to_contain_text("'to.table' is empty")
        page.get_by_role("group", name="To", exact=True).get_by_role("button", name="erp", exact=True).click()
        field(page, "to.table").fill("booking")
        press(page, "Add: Key columns")
        page.keyboard.insert_text("id")
        field(page, "step.title").fill(MARKUP)
        expect(page.locator(".reference")).to_contain_text("Streams rows from")
        self.expect_valid(page)
        self.picture(page, "steps-added")
        self.check_accessibility(page)
        self.expect_completed(self.run_draft(page))
        self.assertEqual(self.sql("erp", "select amount from booking where id = 11"), [(5,)])

    def test_a_form_keeps_the_text_and_shows_what_it_cannot_express(self):
        page = self.open(self.node, "editor")
        choose_file(page, "by-hand.bundle.yaml", WRITTEN)
        expect(note(page, "from.skipRows")).to_contain_text("must be a whole number")
        expect(page.get_by_role("button", name="Deploy", exact=True)).to_be_disabled()
        field(page, "from.skipRows").fill("2")
        for text in ["", "customer"]:
            field(page, "to.table").fill(text)
        field(page, "to.connection").fill("shop")
        page.keyboard.press("Control+z")
        self.expect_valid(page)
        page.locator(".step-list [data-step=again]").click()
        expect(page.locator("[data-raw=variables] pre")).to_have_text("*shared")
        press(page, "Edit in YAML")
        changed = WRITTEN.replace("two", "2").replace("table: booking", "table: customer")
        expect(page.get_by_label("Source of the bundle")).to_have_value(changed)

    def test_the_modeler_has_the_same_form_and_a_hint_that_works(self):
        (self.folder / "drawn.csv").write_text("a title\nid,amount\n21,7\n")
        page = self.open(self.node, "editor/new-model")
        page.get_by_label("Selected element").select_option("StartEvent_1")
        press(page, "Add: Service task")
        press(page, "Find a job by purpose")
        page.get_by_role("button", name="Load a table").click()
        for name, text in {"from.file": "drawn.csv", "to.connection": "erp", "to.table": "booking"}.items():
            field(page, name).fill(text)
        press(page, "Compute with an expression: Key columns")
        page.keyboard.insert_text('"id"')
        expect(note(page, "to.key")).to_contain_text('Write it like =["id"].')
        expect(page.get_by_role("button", name="Deploy", exact=True)).to_be_disabled()
        field(page, "to.key").fill('=["id"]')
        page.get_by_role("group", name="From", exact=True).get_by_text("More settings").click()
        field(page, "from.skipRows").fill("1")
        self.picture(page, "steps-modeler")
        self.expect_completed(self.run_draft(page))
        self.assertEqual(self.sql("erp", "select amount from booking where id = 21"), [(7,)])

    @long
    def test_a_loop_with_a_step_inside_is_typed_key_by_key(self):
        page = self.open(self.node, "editor/new-export-query")
        press(page, "Add a step")
        page.keyboard.type("loop\n[1, 2]")
        press(page, "+ Add a step here")
        page.keyboard.type("compute\n")
        page.get_by_label("Kind of value: Value").select_option("object")
        page.get_by_label("Value: name 1").fill("twice")
        page.keyboard.press("Tab")
        page.keyboard.type("=itme * 2")
        expect(page.locator(".step-form .field-note")).to_contain_text("itme")
        self.picture(page, "steps-mistake")
        page.keyboard.press("Control+a")
        page.keyboard.press("Backspace")
        page.keyboard.type("=2 * item")
        page.locator(".step-list [data-step=loop]").click()
        press(page, "Move up")
        self.expect_valid(page)
        press(page, "YAML")
        typed = "steps:\n  - id: loop\n    each: '[1, 2]'\n    steps:\n      - id: value\n        set:\n"
        text = page.get_by_label("Source of the bundle").input_value()
        self.assertIn(typed + "          twice: =2 * item\n  - id: export\n", text)

    @long
    def test_the_other_templates_run(self):
        mails = Mailbox()
        server = Controller(mails, hostname="127.0.0.1", port=free_ports(1)[0])
        server.start()
        self.addCleanup(server.stop)
        settings = {"url": f"smtp://127.0.0.1:{server.port}", "from": "office@example.com", "tls": "false"}
        self.connect("office", "smtp", settings)
        page = self.open(self.node, "editor/new-sync-databases")
        self.expect_completed(self.run_draft(page))
        self.assertEqual(self.sql("shop", "select * from customer"), [(1, "Ada")])
        self.go(page, "editor/new-mail-report")
        self.expect_completed(self.run_draft(page, recipient="ada@example.com"))
        self.assertRegex(mails[0].get_payload()[-1].get_filename(), r"^report-.*\.xlsx$")
        self.go(page, "editor/new-approval")
        key = self.run_draft(page, article="Desk", amount="300")
        [task] = eventually(lambda: self.node.client.search("user-tasks", processInstanceKey=key))
        approval = {"variables": {"approved": True}}
        self.node.client.ask("POST", f"/v2/user-tasks/{task['userTaskKey']}/completion", approval)
        self.expect_completed(key)

    @long
    def test_every_purpose_has_a_form_and_so_has_the_job_of_a_plug_in(self):
        thalweg("plugins", "new", "acme", "--folder", self.folder / "acme")
        thalweg("plugins", "pack", self.folder / "acme", "--output", self.folder / "acme.zip")
        page = self.open(self.node, "plugins")
        page.locator("input[type=file]").set_input_files(self.folder / "acme.zip")
        press(page.locator(".plugin", has_text="acme"), "Enable")
        answer(page, "Enable")
        self.go(page, "editor/new-export-query")
        press(page, "Add a step")
        titles = page.locator(".purpose strong").all_inner_texts()
        self.assertIn("acme.hello", titles)
        page.keyboard.press("Escape")
        for title in titles:
            press(page, "Add a step")
            page.locator(".purpose").get_by_text(title, exact=True).click()
            expect(page.locator(".step-form h2").first).to_have_text(title)
            expect(page.locator(".step-arguments :is([data-field], button)").first).to_be_visible()
            expect(page.locator("[data-raw]")).to_have_count(0)
            press(page, "Delete the step")
        self.expect_valid(page)

    @long
    def test_the_pages_in_both_themes_and_at_several_widths(self):
        for theme, width, locale in [("light", 1440, "en"), ("dark", 900, "de"), ("dark", 360, "en")]:
            page = self.open(self.node, "editor", color_scheme=theme, width=width, locale=locale)
            for name, act in [
                ("gallery", lambda page: page.locator(".template").first.hover()),
                ("form", lambda page: page.locator(".template[href*=mail]").click()),
                ("mail", lambda page: page.locator("[data-step=sent]").click()),
                ("bundle", lambda page: page.locator(".step-list > button").first.click()),
                ("search", lambda page: page.locator(".add-step").click()),
            ]:
                act(page)
                expect(page.locator(".template, .findings[aria-busy=false]").first).to_be_visible()
                self.picture(page, f"steps-{name}-{theme}-{width}", full_page=True)
                self.check_accessibility(page)
                if name == "mail":
                    self.check_keyboard(page)
