"""The pages for runs, schedules, runners and data. With --long, all of it again through a node of the fleet."""

import pathlib
import re
import time

from browser import LONG, MARKUP, BrowserTest, answer, choose_file, long, press
from desk import SERVICE, Desk, nightly
from playwright.sync_api import expect
from servers import PASSWORD, Node, eventually

LISTS = ["runs", "bundles", "schedules", "calendars", "runners", "connections", "secrets", "objects", "types", "syncs", "subscriptions", "services"]
LOOP = """name: loop
inputs: {items: list}
steps:
  - {id: all, each: items, steps: [{id: one, shell: {script: 'exit $1', arguments: [=string(item)]}}]}
  - {id: last, set: 1}
"""


def card(page, title):
    return page.locator(".card", has=page.get_by_role("heading", name=title, exact=True))


def downloaded(page, within):
    with page.expect_download() as download:
        press(within, "Download")
    return pathlib.Path(download.value.path()).read_text()


class DeskTests(BrowserTest):
    """They share one server, and run in the order of their names: those that only look come first."""

    @classmethod
    def setUpClass(cls):
        cls.desk = cls.enterClassContext(Desk()).fill()
        cls.api = cls.desk.api
        cls.near = cls.enterClassContext(Node("--fleet-allow", cls.api.address))
        cls.near.client.ask("PUT", "/thalweg/v1/fleet/plant", {"addresses": [cls.api.address], "token": cls.api.token})

    def visit(self, path, **options):
        return self.open(self.desk.node, path, user="ada", **options)

    def check_pages(self, theme, width, language):
        """Each page with a text that only its data can have put there."""
        desk = self.desk
        pages = {
            "": "customers", "runs": desk.failed, f"run/{desk.failed}": f"no access to {MARKUP}",
            f"run/{desk.failed}?compare=good": '"north"', "bundles": "Nightly prices", "bundles/nightly": MARKUP,
            "schedules": "Europe/Berlin", "schedules/nightly": MARKUP, "runners": desk.runner,
            f"runners/{desk.runner}": "/bin/sh", "connections": "erp.db", "connections/vault": MARKUP,
            "secrets": "token", "secrets/token": "{{secrets.token}}", "objects": "prices",
            "objects/prices": "2027/north.txt", "object/prices%2F2027%2Fnorth.txt": MARKUP, "types": "customer",
            "types/customer": MARKUP, "syncs": "erp.customer", "syncs/customers": str(2**53 + 1),
            "subscriptions": "order.*", "subscriptions/erp": MARKUP, "services": "restaurant",
            "services/restaurant": MARKUP, "calendars/plant": MARKUP,
        }  # fmt: skip
        if LONG:
            pages |= {"calendars": "plant", "schedules/orders": MARKUP}
        page = self.visit("", width=width, color_scheme=theme)
        press(page, language)
        for path, text in pages.items():
            with self.subTest(page=path):
                self.go(page, path)
                expect(page.locator(".page")).to_contain_text(text)
                if LONG:
                    name = re.sub(r"\W+", "-", re.sub(r"/runner.*|/\d+", "-one", path)) or "home"
                    self.picture(page, f"{name}-{theme}-{width}", full_page=True)
                self.assertEqual(page.locator("img[src=x], .banner, .page > .problem").all_inner_texts(), [])
                self.assertNotRegex(page.locator(".page").inner_text(), "s3cr3t|undefined|NaN|\\[object")
                self.check_accessibility(page)
                if LONG and theme == "light":
                    self.check_keyboard(page)

    def test_all_pages(self):
        """In another theme, width and language than the other pages are always checked in."""
        self.check_pages("dark", 360, "Deutsch")

    @long
    def test_all_pages_in_other_looks(self):
        for theme, width in [("dark", 1440), ("light", 360), ("light", 1440)]:
            self.check_pages(theme, width, "English")

    def test_attention_is_drawn_to_a_failed_run_from_the_fleet_and_the_overview(self):
        page = self.open(self.near, "fleet")
        page.locator(".fleet-card", has_text="plant").get_by_role("link", name="1 failed run").click()
        expect(page.locator("tbody .row-link")).to_have_text([self.desk.failed])
        page.keyboard.type("go")
        expect(page.locator(".figure", has_text="failed runs").locator("strong")).to_have_text("1")
        expect(card(page, "Syncs").locator(".count.is-bad")).to_have_text("1")
        expect(card(page, "Subscriptions").locator(".count.is-bad")).to_have_text("1")
        card(page, "Failed runs").get_by_role("link", name="nightly").press("Enter")
        expect(page.locator(".log-frame")).to_contain_text("no access to")

    def test_failed_run_goes_on_with_a_corrected_version(self):
        page = self.visit(f"run/{self.desk.failed}")
        lines = page.locator(".log-line")
        expect(lines.filter(has_text="green")).to_have_text(re.compile(r"^\d+green$"))
        page.get_by_label("Search the log").fill("exit_3")
        expect(lines.locator("mark")).to_have_text(["EXIT_3"])
        self.assertIn(f"fetched {MARKUP}\ngreen\n", downloaded(page, card(page, "Log")))
        press(page, "Retry step")
        expect(lines).to_have_count(2)
        # The log arrives before the failure.
        eventually(lambda: self.api.search("incidents", processInstanceKey=self.desk.failed, state="ACTIVE"))

        self.desk.deploy("nightly.bundle.yaml", nightly(code=0))
        press(page, "Retry with version 2")
        answer(page, "Retry with version 2")
        expect(page.locator(".heading .sign")).to_have_text("Completed")
        expect(card(page, "Results")).to_contain_text('"total": 4')
        self.assertEqual(len(self.api.search("jobs", processInstanceKey=self.desk.failed, elementId="fetch")), 1)

        press(page, "Run again")
        expect(page.get_by_label("region")).to_have_value(MARKUP)
        answer(page, "Run", code="7")
        expect(card(page, "Results")).to_contain_text('"total": 8')

    def test_run_that_a_handler_has_ended_is_listed_as_failed(self):
        steps = "[{if: fails, fail: {code: BAD, end: true}}, {wait: 1h}]"
        self.desk.deploy("ending.bundle.yaml", f"name: ending\ninputs: {{fails: boolean}}\nsteps: {steps}")
        failed, canceled = self.desk.ended(self.api.start("ending", fails=True)), self.api.start("ending", fails=False)
        self.api.ask("POST", f"/v2/process-instances/{canceled}/cancellation", {})
        page = self.visit("runs?bundle=ending")
        for state, key, word in [("failed", failed, "Failed"), ("canceled", canceled, "Cancelled")]:
            page.get_by_label("State").select_option(state)
            expect(page.locator("tbody .row-link")).to_have_text([key])
            expect(page.locator("tbody .sign")).to_have_text([word])

    def test_schedule_is_paused_backfilled_and_run(self):
        page = self.visit("schedules")
        press(page, "Add a schedule")
        answer(page, "Continue", Name="yearly", Bundle="nightly")
        answer(page, "Save", Cron="0 2 1 1 *", Time_zone="Asia/Tokyo")
        expect(card(page, "Next times").locator("tbody tr").first).to_contain_text(re.compile("January 1.*2:00:00"))
        press(page, "Pause")
        answer(page, "Pause", Reason=MARKUP)
        expect(page.locator(".heading")).to_contain_text(f"Paused {MARKUP}")
        press(page, "Backfill")
        answer(page, "Backfill", From="2019-06-01T00:00", Until="2021-06-01T00:00")
        expect(card(page, "Runs").locator(".sign")).to_have_text(["Queued"] * 2)
        press(page, "Run now")
        page.get_by_label("Even if").check()
        answer(page, "Run", region="south")
        expect(page.locator(".log-frame")).to_contain_text("fetched south")

    def test_quarantined_row_and_dead_letter_are_repaired(self):
        page = self.visit("syncs/customers")
        self.desk.sql("erp", "UPDATE customer SET name = 'Bob' WHERE name = ''")
        press(page, "Retry row")
        answer(page, "Retry row")
        expect(card(page, "Quarantine")).to_contain_text("No row is in quarantine")
        self.assertEqual(self.desk.sql("shop", "SELECT id FROM customer WHERE name = 'Bob'"), [(2**53 + 1,)])

        self.go(page, "subscriptions/erp")
        self.desk.receiver.accepts = True
        press(page, "Replay")
        expect(card(page, "Dead letters").locator(".nothing")).to_be_visible()
        self.assertEqual([event["subject"] for event in self.desk.receiver.events], [MARKUP])

        self.api.ask("POST", "/v2/messages/publication", {"name": MARKUP, "variables": {"note": "x" * 70_000}})
        self.go(page, "schedules/orders")
        expect(card(page, "Dead letters")).to_contain_text("the message has more than 65536 bytes")
        press(page, "Replay")
        expect(card(page, "Dead letters")).to_have_count(0)
        expect(card(page, "Runs").locator(".sign")).to_have_text(["Completed"])

    def test_file_is_uploaded_and_connection_is_tested(self):
        page = self.visit("objects/prices")
        press(page, "Upload a file")
        choose_file(page, "any.txt", "third")
        answer(page, "Upload", Name="2027/north.txt")
        expect(card(page, "Version 3")).to_contain_text("third")
        self.assertEqual(downloaded(page, page.locator("tr", has_text="Version 1")), "first")

        self.go(page, "connections")
        press(page, "Add a connection")
        answer(page, "Save", Name="erp", **{"Type$": "sqlite"}, path=str(self.desk.folder / "shop.db"))
        expect(page.locator("dialog .problem")).to_contain_text("erp exists already")
        answer(page, "Save", Name="copy")
        expect(page.locator("h1")).to_have_text("copy")
        press(page, "Test")
        expect(page.locator(".heading .sign")).to_have_text("Works")

    @long
    def test_other_operations_on_runs_and_schedules(self):
        self.desk.deploy("loop.bundle.yaml", LOOP)
        page = self.visit("bundles/loop")
        press(page, "Run")
        answer(page, "Run", items="[0, 0, 5]")
        expect(card(page, "Steps").locator(".sign")).to_have_text(["Failed", "Failed", "Not started"])
        old = page.url.split("/")[-1]
        press(page, "Run again")
        answer(page, "Run", items="[0]")
        expect(page.locator(".heading .sign")).to_have_text("Completed")
        self.assertEqual(self.api.ask("GET", f"/v2/process-instances/{old}")["state"], "TERMINATED")

        # Without its input, no run can start.
        self.desk.own("PUT", "/schedules/often", {"processDefinitionId": "loop", "every": "PT1S", "timeZone": "UTC"})
        self.go(page, "")
        expect(card(page, "Late and missed runs")).to_contain_text("items")
        expect(card(page, "Next 24 hours")).to_contain_text("often")
        self.go(page, "schedules/often")
        press(page, "Edit")
        answer(page, "Save", items="[4711]")
        expect(card(page, "Runs").locator("tr", has_text="Skipped").first).to_contain_text(re.compile("run", re.IGNORECASE))
        expect(card(page, "Definition")).to_contain_text("4711")
        press(page, "Delete")
        answer(page, "Delete")
        expect(page.locator("h1")).to_have_text("Schedules")

    @long
    def test_other_operations_on_resources(self):
        page, desk = self.visit(f"runners/{self.desk.runner}"), self.desk
        press(page, "Pause")
        expect(page.locator(".heading .sign")).to_have_text("Paused")
        press(page, "Resume")
        expect(page.locator(".heading .sign")).to_have_text("Ready")

        self.go(page, "secrets/token")
        press(page, "Replace")
        answer(page, "Save", Value="another", Hosts="a.example.com, b.example.com")
        expect(page.locator(".facts")).to_contain_text("a.example.com, b.example.com")
        self.go(page, "connections/vault")
        press(page, "Edit")
        self.check_accessibility(page)
        answer(page, "Save", b="s3cr3t", Settings="c=d=e")
        expect(card(page, "Settings")).to_contain_text("d=e")

        self.go(page, "objects/prices")
        press(page, "Settings")
        answer(page, "Save", Versions="5", Time_to="48")
        expect(page.locator(".facts")).to_contain_text("2 d")
        page.get_by_role("link", name="2027/north.txt").click()
        press(page.locator("tr", has_text="Version 1"), "Restore")
        answer(page, "Restore")
        expect(page.locator(".code-block")).to_have_text("first")

        desk.own("PUT", "/collections/customers", {"type": "customer"})
        desk.own("PUT", "/objects/customers/ada", {})
        self.go(page, "types/customer")
        press(page, "Change")
        answer(page, "Test the change", Schema='{"required": ["name"]}')
        expect(card(page, "Values that would not fit")).to_contain_text("customers/ada")
        self.check_accessibility(page)
        press(page, "Deploy this version")
        expect(page.locator(".code-block")).to_contain_text("required")
        press(page, "Check a value")
        answer(page, "Check a value", Value="{}")
        expect(card(page, "Checked value")).to_contain_text("Does not fit")

        self.go(page, "services/restaurant")
        press(page, "Edit")
        expect(page.get_by_label("Description in YAML")).to_have_value(SERVICE)
        answer(page, "Deploy", Description="providers: [{name: Anker, job: a, price: 9}, {name: B, job: b, price: 90}]")
        expect(card(page, "Providers")).to_contain_text("Anker")
        press(page, "Try a rule")
        answer(page, "Try a rule")
        expect(card(page, "What the rule would choose").locator(".sign")).to_have_text(["Chosen", "Excluded"])

        self.go(page, "subscriptions")
        press(page, "Add a subscription")
        answer(page, "Save", Name="hook", Event="none", Webhook=f"http://127.0.0.1:{desk.receiver.server_port}/")
        expect(page.locator("dialog code")).to_contain_text("whsec_")
        desk.own("PUT", "/subscriptions/audit", {})
        self.go(page, "subscriptions/audit")
        press(page, "Move position")
        answer(page, "Move position", Continue="The oldest retained event")
        expect(page.locator(".facts dd").first).to_have_text(re.compile(r"\d+ s|min"))

        self.go(page, "syncs/customers")
        desk.sql("shop", "UPDATE customer SET name = 'Eve' WHERE id = 1")
        press(page, "Compare rows")
        answer(page, "Compare rows")
        expect(card(page, "Rows that differ")).to_contain_text('{"id":1}')

    @long
    def test_long_log_is_searched_and_scrolled(self):
        script = "seq -f 'line %.0f of a log that is too long to be replicated' 100000"
        self.desk.deploy("loud.bundle.yaml", f'name: loud\nsteps: [{{id: talk, shell: "{script}"}}]')
        page = self.visit(f"run/{self.desk.ended(self.api.start('loud'))}")
        press(page, "Whole log: talk, attempt 1")
        expect(page.locator(".log-viewer .summary")).to_contain_text(re.compile(r"100,0\d\d lines"))
        expect(page.locator(".log-line", has_text="line 100000 of")).to_be_visible()
        self.assertLess(page.locator(".log-line").count(), 100)
        page.locator(".log-frame").press("Home")
        expect(page.locator(".log-line", has_text="line 1 of")).to_be_in_viewport()
        expect(page.get_by_label("Follow")).not_to_be_checked()
        began = time.monotonic()
        page.get_by_label("Search the log").fill("line 54321 ")
        expect(page.locator(".log-line mark")).to_have_count(1)
        print(f"\nsearched 100,000 lines in {time.monotonic() - began:.2f} s")

    @long
    def test_reader_sees_no_actions_and_is_refused_nothing(self):
        self.api.user("rita", "roles/reader", password=PASSWORD)
        refused = []
        page = self.open(self.desk.node, user="rita")
        page.on("response", lambda reply: reply.status == 403 and refused.append(reply.url))
        details = ["bundles/nightly", "schedules/nightly", "objects/prices", "syncs/customers", "types/customer"]
        details += ["calendars/plant", "services/restaurant"]
        for path in ["", *LISTS, *details, f"run/{self.desk.good}"]:
            self.go(page, path)
            offered = set(page.locator(".page button:not(th *)").all_inner_texts())
            harmless = {"Download", "Download CSV", "Check a value", "Add a subscription", "Filter by an input"}
            self.assertLessEqual(offered, harmless, path)
        self.assertEqual(refused, [])

    @long
    def test_empty_pages_say_how_to_begin(self):
        page = self.open(self.near, "runs")
        for path in [*LISTS, "plugins"]:
            self.go(page, path)
            expect(page.locator(".beginning code")).to_be_visible()
            self.check_accessibility(page)
        self.picture(page, "empty")

    @long
    def test_keyboard_reaches_a_folded_section_and_a_row(self):
        page = self.visit("")
        page.get_by_role("button", name="Integration").press("Enter")
        page.keyboard.press("Tab")
        page.keyboard.press("Enter")
        # The overview may have a link of the same name.
        expect(page.locator("h1")).to_have_text("Connections")
        expect(page.get_by_role("link", name="erp", exact=True)).to_be_visible()
        page.keyboard.press("j")
        name = page.locator(":focus").inner_text()
        page.keyboard.press("Enter")
        expect(page.locator("h1")).to_have_text(name)


@long
class DeskInFleetTests(DeskTests):
    test_all_pages_in_other_looks = test_empty_pages_say_how_to_begin = None
    test_reader_sees_no_actions_and_is_refused_nothing = None

    def visit(self, path, **options):
        page = self.open(self.near, "about", **options)
        page.goto(f"{self.near.address}/?cluster=plant#/{path}")
        expect(page.locator(".page h1")).to_be_visible()
        return page
