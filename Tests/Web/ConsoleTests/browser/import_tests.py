"""A developer builds an import in the editor: the sample, the mapping, the trigger, and what needs an administrator."""

import importlib
import pathlib
import secrets
import sys
import tempfile
from urllib.parse import quote

from browser import LONG, MARKUP, PICTURES, BrowserTest, answer, choose_file, long, press
from playwright.sync_api import expect
from servers import PASSWORD, PROJECT, Node, eventually


def scenario_modules(*names):
    """The scenarios have a module `servers` of their own."""
    own, path = sys.modules.pop("servers"), sys.path
    sys.path = [str(PROJECT / "Tests/Scenarios"), str(PROJECT / "Tests/Upgrades"), *path]
    try:
        return [importlib.import_module(name) for name in names]
    finally:
        sys.modules["servers"], sys.path = own, path


databases, mail_servers = scenario_modules("databases", "mail_servers")

HEADER = "Beleg-Nr.;Buchungstag;Empfänger;Betrag (€);Kostenstelle\r\n"
SAMPLE = HEADER + (
    "1001;04.01.2027;Müller & Söhne;1.234,50;0410\r\n"
    "1002;05.01.2027;Bäckerei Weiß;-80,00;0220\r\n"
    "1003;13.01.2027;Stadtwerke Köln;312,07;0410\r\n"
    "1004;14.01.2027;Café Größenwahn;18,90;0730\r\n"
)
LATER = HEADER + "1005;01.02.2027;Jürgen Groß;12.000,05;0410\r\n1006;02.02.2027;Öl AG;0,99;0007\r\n"
DROP = """([name, bytes]) => {
    const dataTransfer = new DataTransfer();
    dataTransfer.items.add(new File([new Uint8Array(bytes)], name));
    const event = new DragEvent('drop', { dataTransfer, bubbles: true, cancelable: true });
    document.querySelector('[data-part=sample]').dispatchEvent(event);
}"""
# What a person does: a click or a drop, a choice, and typing into one field.
COUNT_ACTIONS = """() => {
    window.actions = [];
    let typedIn;
    for (const kind of ['click', 'drop', 'input']) {
        addEventListener(kind, ({ target }) => {
            if (kind === 'input' && (target === typedIn || /checkbox|radio/.test(target.type))) return;
            typedIn = kind === 'input' ? target : undefined;
            actions.push(target);
        }, true);
    }
}"""


def drop(page, name, content):
    expect(page.locator("[data-part=sample]")).to_be_visible()
    page.evaluate(DROP, [name, list(content)])


def field(page, name):
    return page.locator(f"[data-field='{name}']")


def part(page, name):
    return page.locator(f"[data-part={name}]")


def expect_row(page, number, *values):
    expect(page.locator("[data-part=result][aria-busy=false] tbody tr").nth(number).locator("td")).to_have_text(values)


class ImportTests(BrowserTest):
    @classmethod
    def setUpClass(cls):
        folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="thalweg-import-")))
        (folder / "drop").mkdir()
        (folder / "key").touch(0o600)
        (folder / "key").write_text(secrets.token_hex(32))
        cls.database = databases.Postgres(cls.addClassCleanup).database("erp")
        cls.mail = mail_servers.SMTPServer(cls.addClassCleanup)
        runner = ["--runner", "--runner-allow-host", "127.0.0.1", "--runner-allow-folder", folder / "drop"]
        options = ["--auth", "--secrets-key-file", folder / "key", "--drop-folder", folder / "drop", *runner]
        cls.node = cls.enterClassContext(Node(*options))
        cls.developer = cls.node.client.user("dev", "roles/developer", password=PASSWORD)
        cls.connect("erp")
        body = {"type": "smtp", "settings": cls.mail.settings(), "secrets": {"password": mail_servers.PASSWORD}}
        cls.node.client.ask("PUT", "/thalweg/v1/connections/office", body)

    @classmethod
    def connect(cls, name, host="127.0.0.1", **more):
        settings = {"host": host, "port": str(cls.database.server.port), "database": "erp", "user": databases.USER}
        body = {"type": "postgres", "settings": settings, "secrets": {"password": databases.PASSWORD}}
        cls.node.client.ask("PUT", f"/thalweg/v1/connections/{name}", body | more)

    def setUp(self):
        super().setUp()
        for draft in self.developer.ask("GET", "/thalweg/v1/drafts")["items"]:
            self.developer.status("DELETE", f"/thalweg/v1/drafts/{quote(draft['name'], safe='')}")

    def look(self, page, name):
        self.assertEqual(page.locator("img[src=x], .banner").all_inner_texts(), [])
        self.check_accessibility(page)
        for theme, width in [("dark", 1440), ("dark", 900), ("light", 900), ("light", 360), ("light", 1440)] * LONG:
            page.emulate_media(color_scheme=theme)
            page.set_viewport_size({"width": width, "height": 1500})
            self.picture(page, f"import-{name}-{theme}-{width}", full_page=True)
            if (theme, width) in [("dark", 900), ("light", 360)]:
                self.check_accessibility(page)

    def test_a_german_file_gets_into_postgresql_whenever_it_arrives(self):
        page = self.open(self.node, "editor", user="dev")
        page.evaluate(COUNT_ACTIONS)
        page.get_by_role("link", name="Import a file").click()
        drop(page, "Buchungen Januar.csv", SAMPLE.encode("cp1252"))
        expect(part(page, "sample")).to_contain_text("Bäckerei Weiß")
        expect(part(page, "sample").get_by_label("Encoding")).to_have_value("windows-1252")
        press(page, "erp")
        field(page, "to.table").fill("buchung")
        expect_row(page, 0, "1001", "2027-01-04", "Müller & Söhne", "1234.5", "0410")
        page.get_by_label("beleg_nr is part of the key").click()
        expect(part(page, "statement")).to_contain_text('primary key ("beleg_nr")')
        if LONG:
            self.look(page, "new-table")
        press(page, "Create it in a step")
        expect(part(page, "statement")).to_contain_text("The step prepare creates the table buchung")
        page.locator("[data-step=report]").click()
        press(page, "office")
        expect(page.locator(".findings")).to_contain_text("'to'")
        field(page, "to").fill("books@example.com")
        press(page, "Deploy")
        expect(page.locator("dialog")).to_contain_text("When a file *.csv arrives")
        answer(page, "Deploy")
        folder = pathlib.Path(page.locator("[data-place]").inner_text())
        self.assertIn(page.evaluate("actions.length"), range(10, 26))
        self.look(page, "trigger")

        (folder / "februar.part").write_bytes(LATER.encode("cp1252"))
        (folder / "februar.part").rename(folder / "Februar.CSV")
        [mail] = eventually(lambda: self.mail.mails("books"), "the report")
        self.assertEqual(self.mail.message(mail)["Subject"], "2 rows loaded from Februar.CSV")
        stored = self.database.sql("select b::text, pg_typeof(betrag_eur)::text from buchung b order by beleg_nr")
        rows = ['(1005,2027-02-01,"Jürgen Groß",12000.05,0410)', '(1006,2027-02-02,"Öl AG",0.99,0007)']
        self.assertEqual([tuple(row) for row in stored], [(row, "numeric") for row in rows])

        if LONG:
            expect(page.locator(".trigger-deployed")).to_contain_text("Completed")
            self.change_the_trigger_and_try_the_sample(page)

    def change_the_trigger_and_try_the_sample(self, page):
        """Both outlast the deployment."""
        page.get_by_label("On a webhook").click()
        expect(page.locator(".step-form")).to_contain_text("only a file provides")
        press(page, "Deploy")
        answer(page, "Deploy")
        expect(page.locator("[data-place]")).to_contain_text(["/thalweg/v1/webhooks/import-file", "whsec_"])
        page.get_by_label("Every night").click()
        page.get_by_label("Time", exact=True).fill("03:30")
        press(page, "Deploy")
        answer(page, "Deploy")
        expect(page.locator(".trigger-deployed")).to_contain_text("Next run")
        definition = self.developer.ask("GET", "/thalweg/v1/schedules/import-file")["definition"]
        self.assertEqual((definition["cron"], "file" in definition), ("30 3 * * *", False))
        page.locator("[data-step=load]").click()
        expect_row(page, 1, "1002", "2027-01-05", "Bäckerei Weiß", "-80", "0220")
        press(page, "Dry run")
        answer(page, "Dry run")
        expect(page.locator(".dry-run [data-step=load]")).to_contain_text("written 4")
        page.locator("[data-step=report]").first.click()
        with page.expect_response("**/v2/variables/search*"):
            field(page, "subject").fill("")
        page.keyboard.type("${{ load.r")
        expect(page.locator("#completions li")).to_have_text(["read4"])

    def test_columns_are_mapped_to_a_table_that_exists(self):
        self.database.sql(
            "create table booking (beleg_nr int primary key, booked date not null, payee text, amount numeric(12,2), "
            "kostenstelle varchar(4), created timestamptz default now()); insert into booking values (1001, '2026-01-01')"
        )
        page = self.open(self.node, "editor/new-import-file", user="dev")
        press(page, "erp")
        press(page, "booking")
        drop(page, "Buchungen.csv", SAMPLE.encode())
        expect_row(page, 0, "1001", "2027-01-04", "1234.5", "0410")
        expect(part(page, "result")).to_contain_text("4 rows, 1 of them stored already")
        expect(page.get_by_text("A guess: check it.")).to_have_count(2)
        page.get_by_label("Source of payee").select_option(label="Empfänger")
        page.get_by_label("Source of amount").select_option(label="Betrag (€), with the other sign")
        expect_row(page, 1, "1002", "2027-01-05", "Bäckerei Weiß", "80", "0220")
        self.look(page, "mapping")
        if LONG:
            # The README's picture.
            page.locator(".import-parts").screenshot(path=PICTURES / "mapping.png")

        page.get_by_label("Source of payee").select_option(label="Own formula…")
        page.get_by_label("Formula of payee").fill("")
        page.keyboard.type("upper case(Emp")
        expect(page.get_by_role("option", name="Empfänger").filter(has_text="Müller")).to_be_visible()
        page.keyboard.press("Enter")
        page.keyboard.type(")")
        expect_row(page, 2, "1003", "2027-01-13", "STADTWERKE KÖLN", "-312.07", "0410")
        if LONG:
            self.check_keyboard(page)

        page.get_by_label("Format of Buchungstag").fill("MM.dd.yyyy")
        page.keyboard.press("Enter")
        expect(part(page, "result").get_by_role("alert")).to_contain_text("13.01.2027")
        page.get_by_label("Format of Buchungstag").fill("")
        page.keyboard.press("Enter")
        field(page, "from.file").fill("")
        drop(page, "later.csv", (LATER + "Summe;;;12.001,04;\r\n").encode("cp1252"))
        expect(field(page, "from.file")).to_have_value("=trigger.path")
        page.get_by_label("Leave out rows").select_option(label="If Empfänger is empty")
        expect(part(page, "result")).to_contain_text("2 rows")
        expect_row(page, 1, "1006", "2027-02-02", "ÖL AG", "-0.99", "0007")
        drop(page, f"{MARKUP}.csv", SAMPLE.replace("Müller & Söhne", MARKUP).replace(";", "\t").encode())
        expect_row(page, 0, "1001", "2027-01-04", MARKUP.upper(), "-1234.5", "0410")
        expect_row(page, 1, "1002", "2027-01-05", "BÄCKEREI WEISS", "80", "0220")
        self.assertEqual(page.locator("img[src=x]").count(), 0)
        self.assertEqual(self.database.count("booking"), 1)

        page.locator("[data-step=report]").click()
        field(page, "subject").fill("")
        page.keyboard.type("${{ load.w")
        expect(page.locator("#completions li")).to_have_text(["written4"])

    @long
    def test_an_upload_starts_an_import_that_was_built_in_german(self):
        self.database.sql("create table kunde (nr int primary key, name text, seit date)")
        page = self.open(self.node, "editor/new-import-file", user="dev")
        page.evaluate("localStorage.language = 'de'")
        page.reload()
        content = "Export vom 1. März\n\nNr;Name;Seit\n1;Öl AG;03/04/2026\n2;Groß;05/06/2026\n"
        page.locator("[data-part=sample] input").set_input_files(
            {"name": "kunden.txt", "mimeType": "text/plain", "buffer": content.encode()}
        )
        expect(part(page, "sample")).to_contain_text("Reihenfolge von Tag und Monat")
        press(page, "erp")
        press(page, "kunde")
        expect_row(page, 0, "1", "Öl AG", "2026-04-03")
        self.look(page, "german")
        page.locator("[data-step=report]").click()
        press(page, "office")
        field(page, "to").fill("kunden@example.com")
        page.locator(".step-list > button").first.click()
        field(page, "bundle.name").fill("kunden")
        page.locator(".step-list li button").first.click()
        page.get_by_label("Wenn eine Datei hochgeladen wird").click()
        self.look(page, "start")
        press(page, "Bereitstellen")
        answer(page, "Bereitstellen")
        page.locator(".trigger-deployed button").click()
        choose_file(page, "neu.txt", content)
        page.locator("dialog .primary").click()
        eventually(lambda: self.mail.mails("kunden"), "the report")
        self.assertEqual(self.database.sql("select name, seit from kunde where nr = 2"), [("Groß", "2026-06-05")])

    def test_what_only_an_administrator_can_allow_is_named(self):
        self.connect("payroll", processes=["wages"])
        self.connect("elsewhere", host="localhost")
        page = self.open(self.node, "editor/new-import-file", user="dev")
        field(page, "to.connection").fill("payroll")
        command = "thalweg connections set payroll --process wages --process import-file --secret password"
        expect(page.locator("[data-allowance] pre")).to_have_text([command])
        field(page, "to.connection").fill("elsewhere")
        expect(page.locator("[data-allowance] pre")).to_have_text(["thalweg runner --allow-host localhost"])
        if LONG:
            self.look(page, "allowance")
