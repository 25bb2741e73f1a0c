"""The editors of bundles and models, the tour, and single sign-on."""

import json
import re
import subprocess
import sys
import tempfile
from urllib.parse import quote

from browser import MARKUP, BrowserTest, answer, choose_file, long, new_page, press
from playwright.sync_api import expect
from servers import BINARY, PROJECT, Client, Node, eventually, example, free_ports

sys.path.append(str(PROJECT / "Tests/Scenarios"))
from glewlwyd import PASSWORD, Glewlwyd


def drag(page, start, end):
    """From the middle of one thing to the middle of another, or by an offset."""
    box = start.bounding_box()
    x, y = box["x"] + box["width"] / 2, box["y"] + box["height"] / 2
    page.mouse.move(x, y)
    page.mouse.down()
    if not isinstance(end, tuple):
        box = end.bounding_box()
        end = (box["x"] + box["width"] / 2 - x, box["y"] + box["height"] / 2 - y)
    page.mouse.move(x + end[0], y + end[1], steps=2)
    page.mouse.up()


class EditorTests(BrowserTest):
    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(Node())

    def setUp(self):
        """The server keeps drafts, and an editor would open that of an earlier test."""
        super().setUp()
        for draft in self.node.client.ask("GET", "/thalweg/v1/drafts")["items"]:
            self.node.client.status("DELETE", f"/thalweg/v1/drafts/{quote(draft['name'], safe='')}")

    def look(self, page, name):
        self.assertEqual(page.locator("img[src=x], .banner, .problem").all_inner_texts(), [])
        self.picture(page, name, full_page=True)
        self.check_accessibility(page)

    def test_a_bundle_is_checked_completed_and_run(self):
        page = self.open(self.node, "editor/new-bundle", color_scheme="dark", width=360)
        source = page.get_by_label("Source of the bundle")
        source.fill(f"name: typed\ntitle: {MARKUP}\ninputs: {{count: integer}}\nsteps:\n  - id: twice\n    sett: 1")
        expect(page.locator(".findings li").first).to_contain_text("Did you mean 'set'?")
        expect(page.get_by_role("button", name="Deploy", exact=True)).to_be_disabled()
        for _ in "t: 1":
            source.press("Backspace")
        source.press("Control+Space")
        expect(page.get_by_role("option")).to_have_text([re.compile("^set")])
        self.look(page, "editor-bundle-dark-360")
        source.press("Enter")
        source.press_sequentially("=2 * c")
        source.press("Tab")
        expect(page.locator(".canvas [data-element=twice]")).to_be_visible()
        page.reload()
        expect(source).to_have_value(re.compile(r"set: =2 \* count$"))
        press(page, "Deploy and run")
        answer(page, "Deploy and run", count="21")
        self.assertEqual(eventually(lambda: self.node.client.search("variables", name="twice"))[0]["value"], "42")

    def test_a_dry_run_is_shown_beside_its_step(self):
        node = self.enterContext(Node("--runner"))
        page = self.open(node, "editor/new-bundle")
        source = page.get_by_label("Source of the bundle")
        rows = f"[{{name: {json.dumps(MARKUP)}, count: =count}}, {{name: b}}]"
        steps = f"  - id: own\n    job: charge\n  - id: rows\n    transform: {{from: {{rows: {rows}}}}}"
        source.fill(f"name: tried\ninputs: {{count: integer}}\nsteps:\n{steps}")
        press(page, "Dry run")
        answer(page, "Dry run", count="21")
        expect(page.locator(".dry-run")).to_contain_text("The dry run has completed")
        source.press("Control+End")
        shown = page.locator(".dry-run details[open]")
        expect(shown).to_have_count(1)
        expect(shown).to_have_attribute("data-step", "rows")
        expect(shown.get_by_role("row")).to_contain_text([json.dumps(MARKUP, ensure_ascii=False), "50% (1)"])
        self.look(page, "editor-dry-run")
        source.press("Enter")
        expect(page.locator(".dry-run")).to_contain_text("The file has changed since this dry run.")
        self.assertEqual(node.client.search("process-definitions", processDefinitionId="tried"), [])

    def test_a_model_is_drawn_deployed_and_run(self):
        page = self.open(self.node, "editor/new-model")
        panel = page.locator(".modeler-panel")

        def drawn(element):
            return page.locator(f".canvas [data-element={element}] .outline")

        panel.get_by_label("Name", exact=True).fill(MARKUP)
        page.get_by_role("application").press("Home")
        page.get_by_role("button", name="Add: Service task").press("Enter")
        expect(page.locator(".findings")).to_contain_text("ServiceTask_1")
        panel.get_by_label("Job type").fill("drawn")
        end = page.get_by_role("button", name="Add: End event")
        drag(page, end, (620, 0))
        drawn("ServiceTask_1").click()
        drag(page, page.locator("[data-handle=connect]"), drawn("EndEvent_1"))
        expect(page.locator(".canvas .sequenceFlow")).to_have_count(2)
        before = drawn("EndEvent_1").bounding_box()
        drag(page, drawn("EndEvent_1"), (60, 90))
        self.assertNotEqual(drawn("EndEvent_1").bounding_box(), before)
        page.keyboard.press("Delete")
        expect(page.locator(".canvas .sequenceFlow")).to_have_count(1)
        for _ in range(2):
            page.keyboard.press("Control+z")
        self.assertEqual(drawn("EndEvent_1").bounding_box(), before)
        press(page, "Add: Lane")
        expect(page.locator(".canvas .element.lane")).to_have_count(2)
        panel.get_by_label("Selected element").select_option("ServiceTask_1")
        self.look(page, "editor-model-light-1440")
        press(page, "Deploy and run")
        answer(page, "Deploy and run")
        instance = eventually(lambda: self.node.client.search("jobs", type="drawn"))[0]["processInstanceKey"]
        self.node.client.complete(instance)
        eventually(lambda: self.node.client.search("element-instances", elementId="EndEvent_1", state="COMPLETED"))

    def test_an_expression_has_room_and_is_completed_and_checked(self):
        key = self.node.client.deploy(example("order-process"))["order-process"]
        page = self.open(self.node, f"editor/{key}?step=Task_CancelOrder")
        canvas = page.get_by_role("application").bounding_box()
        self.assertGreater(canvas["width"] * canvas["height"], 0.5 * 1440 * 900)
        press(page.get_by_role("group", name="Input"), "Add")
        page.get_by_role("group", name="Input").get_by_label("Name").last.fill("due")
        value = page.get_by_role("group", name="Input").get_by_label("Value").last
        value.press_sequentially("=1 // fee\n+ tot")
        value.press("Enter")
        expect(value).to_have_value("=1 // fee\n+ total")
        value.press_sequentially(" + suum(2)")
        expect(page.locator(".pair .field-note")).to_contain_text("There is no function 'suum'")
        self.look(page, "editor-expression")
        press(page, "Pages")
        self.assertTrue(page.locator(".menu").evaluate("menu => menu.scrollHeight <= menu.clientHeight"))

    def test_rules_are_pasted_from_a_spreadsheet_and_copied(self):
        page = self.open(self.node, "editor/new-decision")
        press(page, "Paste rules")
        answer(page, "Paste rules", Rules="gold\tfree\n500-4999\thalf")
        expect(page.locator("dialog")).to_contain_text("In row 2, “500-4999” is unclear")
        answer(page, "Paste rules", Rules="gold\tfree\nsilver\thalf")
        press(page, "Rule 1: Delete")
        press(page, "2")
        press(page, "Copy 1 rule")
        press(page, "Rule 1: Insert a rule above")
        page.get_by_label("Rule 1, Input 1").press("Control+v")
        for rule, tier in enumerate(["silver", "gold", "silver"], 1):
            expect(page.get_by_label(f"Rule {rule}, Input 1")).to_have_value(f'"{tier}"')
        self.look(page, "editor-rules")

    @long
    def test_a_file_keeps_what_the_modeler_does_not_know(self):
        text = example("one-task", "foreign").replace("<zeebe:task", '<x:y xmlns:x="urn:x"><!-- z --></x:y><zeebe:task')
        page = self.open(self.node, "editor")
        choose_file(page, "broken.bpmn", "<definitions>")
        self.expect_told(page, "broken.bpmn cannot be read")
        choose_file(page, "foreign.bpmn", text)
        page.locator(".canvas [data-element=Task_Work]").dblclick()
        page.keyboard.type("Rest")
        press(page, "Deploy")
        answer(page, "Deploy")
        expect(page.locator(".heading")).to_contain_text("Based on version 1")
        [deployed] = self.node.client.search("process-definitions", processDefinitionId="foreign")
        source = self.node.client.ask("GET", f"/v2/process-definitions/{deployed['processDefinitionKey']}/xml")
        self.assertEqual(source, text.replace('name="Work"', 'name="Rest"'))
        page.get_by_label("Name", exact=True).fill("Other")
        press(page, "Show changes")
        expect(page.locator("ins")).to_contain_text('name="Other"')
        expect(page.locator("ins")).to_be_in_viewport()
        press(page, "Discard draft")
        answer(page, "Discard draft")
        expect(page.get_by_label("Name", exact=True)).to_have_value("One task")

    @long
    def test_a_bundle_is_deployed_to_another_cluster_of_the_fleet(self):
        near = self.enterContext(Node("--fleet-allow", self.node.address))
        near.client.ask("PUT", "/thalweg/v1/fleet/far", {"addresses": [self.node.address]})
        page = self.open(near)
        page.goto(f"{near.address}/?cluster=far#/editor/new-bundle")
        press(page, "Deploy")
        answer(page, "Deploy")
        expect(page.locator(".heading")).to_contain_text("Based on version 1")
        expect(page.locator(".canvas [data-element=greeting]")).to_be_visible()
        found = [
            len(node.client.search("process-definitions", processDefinitionId="my-bundle"))
            for node in (near, self.node)
        ]
        self.assertEqual(found, [0, 1])

    @long
    def test_every_editor_in_both_themes_and_widths(self):
        key = self.node.client.deploy(example("order-process"))["order-process"]
        for theme, width, locale in [
            ("light", 1440, "en"),
            ("dark", 1440, "de"),
            ("light", 360, "de"),
            ("dark", 360, "en"),
        ]:
            page = self.open(self.node, "editor", color_scheme=theme, width=width, locale=locale)
            for name, path in [("start", ""), ("bundle", "/new-bundle"), ("model", f"/{key}?step=Task_CancelOrder")]:
                self.go(page, f"editor{path}")
                expect(page.locator("[aria-busy=true]")).to_have_count(0)
                self.look(page, f"editors-{name}-{theme}-{width}")


class TourTests(BrowserTest):
    @long
    def test_a_newcomer_fixes_the_failed_nightly_run(self):
        command = [sys.executable, PROJECT / "scripts/demo.d/tour.py", BINARY]
        tour = self.enterContext(subprocess.Popen(command, stdout=subprocess.PIPE, text=True))
        self.addCleanup(tour.terminate)
        address = next(line.split()[-1] for line in tour.stdout if "The console is at" in line)
        page = self.open(Client(address))
        self.picture(page, "tour-home", full_page=True)
        page.locator(".page a[href^='#/run/']").first.click()
        expect(page.locator(".page")).to_contain_text("Found 3 regions")
        expect(page.locator(".page")).to_contain_text("unknown format 'cvs'")
        self.picture(page, "tour-run", full_page=True)
        page.get_by_role("link", name="Edit the bundle").click()
        press(page, "YAML")
        source = page.get_by_label("Source of the bundle")
        expect(source).to_be_focused()
        source.fill(source.input_value().replace("cvs", "csv"))
        expect(page.locator("ins")).to_have_text(re.compile(r"--format, csv"))
        self.picture(page, "tour-editor")
        press(page, "Deploy and run")
        answer(page, "Deploy and run")
        expect(page.locator(".page")).to_contain_text("Published the report as csv")
        expect(page.locator(".heading .sign.is-done")).to_be_visible()


class SignOnTests(BrowserTest):
    def test_a_user_of_the_provider_comes_back_to_the_page_that_they_asked_for(self):
        provider = Glewlwyd(self.enterContext(tempfile.TemporaryDirectory()), free_ports(1)[0], self.addCleanup)
        node = self.enterContext(Node(*provider.options("public")))
        provider.register("public", [node.address])
        node.client.ask("POST", "/v2/groups", {"groupId": "sre", "name": "On call"})
        node.client.ask("PUT", "/v2/roles/reader/groups/sre")
        page = new_page()
        self.addCleanup(page.context.close)
        self.addCleanup(self.picture, page, "last/sign-on")
        page.goto(f"{node.address}/?state=made-up&code=made-up")
        expect(page.get_by_role("alert")).to_contain_text("did not begin in this tab")
        page.goto(f"{node.address}/#/processes")
        page.reload()
        press(page, "Log in with single sign-on")
        page.locator("#username").fill("grace")
        page.locator("#password").fill(PASSWORD)
        page.locator("#password").press("Enter")
        page.get_by_role("button", name="Continue").click()
        expect(page.locator(".account")).to_contain_text("Grace Hopper")
        expect(page.locator(".page h1")).to_have_text("Processes")
        self.assertEqual(page.url, f"{node.address}/#/processes")
        expect(page.locator("nav a[href='#/editor']")).to_have_count(0)
        press(page, "Log out")
        expect(page.get_by_role("button", name="Log in with single sign-on")).to_be_visible()
