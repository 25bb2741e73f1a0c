"""Everyday work without JSON: typed inputs, triggers, searches, retries, delegation, and the modeler's further tools."""

import json
import pathlib
import re
import tempfile

from authoring_tests import drag
from browser import BrowserTest, answer, new_page, press
from playwright.sync_api import expect
from servers import Node, eventually, model

BUNDLE = """name: invoices
inputs:
  amount: {type: number, description: Before tax}
  due: {type: datetime, required: false}
  shop: {values: [north, south], default: north}
steps:
  - {id: post, job: post, with: {amount: =amount}}
"""
ONE_TASK = (
    '<startEvent id="s"/><sequenceFlow id="f" sourceRef="s" targetRef="t"/><userTask id="t" name="Look">'
    "<extensionElements><z:userTask/></extensionElements></userTask>"
)


class EverydayTests(BrowserTest):
    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(Node())
        cls.api = cls.node.client
        cls.file = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()), "invoices.bundle.yaml")
        cls.file.write_text(BUNDLE)
        cls.api.deploy(cls.file, model("look", ONE_TASK))

    def look(self, page, name):
        self.picture(page, name)
        self.check_accessibility(page)

    def test_a_sensitive_value_is_shown_only_on_request(self):
        file = self.file.with_name("locked.bundle.yaml")
        file.write_text("{name: locked, inputs: {pin: {sensitive: true}}, steps: [{job: unlock}]}")
        self.api.deploy(file)
        page = self.open(self.node, f"instance/{self.api.start('locked', pin='x7q1')}")
        expect(page.locator(".variables code")).to_have_text('"***"')
        press(page, "Reveal")
        expect(page.locator("dialog code")).to_have_text('"x7q1"')

    def test_a_run_gets_typed_inputs_waits_is_found_and_is_retried(self):
        page = self.open(self.node, "bundles/invoices", timezone_id="UTC")
        press(page, "Time: UTC")
        answer(page, "Save", Time_zone="Asia/Tokyo")
        press(page, "Run")
        expect(page.locator("dialog")).to_contain_text("Before tax")
        answer(page, "Run", amount="1,500.25", due="2030-01-02T09:00", shop="south")
        expect(page.get_by_text("thalweg work post --exec PROGRAM")).to_be_visible()
        expect(page.locator(".heading .sign")).to_have_text("Waiting")
        self.look(page, "run-waiting")
        run = page.url.split("/")[-1]
        values = {one["name"]: json.loads(one["value"]) for one in self.api.search("variables", scopeKey=run)}
        self.assertEqual(values, {"amount": 1500.25, "due": "2030-01-02T09:00:00+09:00", "shop": "south"})

        self.api.start("invoices", amount=1500.25)
        for key in [run, self.api.start("invoices", amount=1, shop="south")]:
            self.api.fail(key, "wrong")
        self.go(page, "runs?bundle=invoices&step=post")
        expect(page.locator("tbody tr")).to_have_count(2)
        for name, value in [("shop", "south"), ("amount", "1,500.25")]:
            press(page, "Filter by an input")
            answer(page, "Add", Name=name, Value=value)
        expect(page.locator("tbody .row-link")).to_have_text([run])
        self.look(page, "runs-found")
        self.go(page, "instances?" + re.search("variables=[^&]*", page.url)[0])
        expect(page.locator("tbody .row-link")).to_have_text([run])

        self.file.write_text(BUNDLE.replace("=amount", "=2 * amount"))
        self.api.deploy(self.file)
        self.go(page, "bundles/invoices")
        press(page, "Retry failed runs with version 2")
        answer(page, "Retry with version 2")
        expect(page.locator("dialog h2")).to_have_text("2 of 2 runs were retried")

    def test_a_run_that_has_ended_as_failed_shows_its_error(self):
        file = self.file.with_name("stop.bundle.yaml")
        file.write_text("name: stop\nsteps: [fail: {code: STALE, message: No new rates, end: true}]")
        self.api.deploy(file)
        page = self.open(self.node, f"run/{self.api.start('stop')}")
        expect(page.locator(".run-failure")).to_contain_text("No new rates")

    def test_a_trigger_is_made_from_fields_and_editing_keeps_the_rest(self):
        page = self.open(self.node, "schedules", color_scheme="dark")
        press(page, "Add a schedule")
        answer(page, "Continue", Name="uploads", Bundle="invoices")
        page.get_by_label("Fires").select_option("object")
        page.get_by_label("created").check()
        page.get_by_label("Show all settings").check()
        self.look(page, "trigger-fields")
        answer(page, "Save", Collection="in", Concurrent="1,000", amount="2.5")
        expect(page.locator("h1")).to_have_text("uploads")
        path = "/thalweg/v1/schedules/uploads"
        expected = {"processDefinitionId": "invoices", "object": {"collection": "in", "on": ["created"]}}
        expected |= {"maxRunning": 1000, "variables": {"amount": 2.5}}
        self.assertEqual(self.api.ask("GET", path)["definition"], expected)

        expected["variables"]["undeclared"] = [1]
        self.api.ask("PUT", path, expected)
        press(page, "Edit")
        answer(page, "Save", Description="New")
        expect(page.locator(".heading")).to_contain_text("New")
        self.assertEqual(self.api.ask("GET", path)["definition"], expected | {"description": "New"})

    def test_pickers_offer_more_than_500_processes(self):
        node = self.enterContext(Node())
        for first in range(0, 520, 40):
            node.client.deploy(*[model(f"p{number:03}", ONE_TASK) for number in range(first, first + 40)])
        page = self.open(node, "instances")
        expect(page.locator("option", has_text=re.compile(r"p\d{3}"))).to_have_count(520)

    def test_the_login_page_says_how_to_create_the_first_administrator(self):
        node = Node("--auth")
        node.launch()
        self.addCleanup(node.__exit__)
        node.wait_until_ready(sets_up=False)
        page = new_page()
        self.addCleanup(page.context.close)
        page.goto(node.address)
        expect(page.get_by_text("thalweg admin init")).to_be_visible()
        self.look(page, "login-first")
        node.wait_until_ready()
        with page.expect_response("**/sign-on"):
            page.reload()
        expect(page.get_by_label("User name")).to_be_visible()
        expect(page.get_by_text("thalweg admin init")).to_have_count(0)

    def test_a_task_is_found_delegated_to_an_unknown_name_and_taken_back(self):
        for customer in ["Müller", "Maier"]:
            self.api.start("look", customer=customer)
        page = self.open(self.node, "tasks")
        page.get_by_role("searchbox", name="Search", exact=True).press_sequentially("müll\n")
        expect(page.locator(".task-details")).to_have_text(["customer: Müller"])
        page.locator(".task-list a").click()
        press(page, "Delegate")
        answer(page, "Save", Name="ada")
        answer(page, "Delegate", User="moan")
        expect(page.locator("dialog h2")).to_contain_text("moan")
        answer(page, "Delegate anyway")
        self.expect_told(page, "The task is delegated")
        self.go(page, "tasks?whose=handed")
        page.locator(".task-list a").click()
        press(page, "Take back")
        eventually(lambda: self.api.search("user-tasks", assignee="ada"))

    def test_a_job_is_configured_copied_and_reconnected_beside_a_region_and_a_data_object(self):
        page = self.open(self.node, "editor/new-model")
        choose = page.get_by_label("Selected element").select_option
        choose("StartEvent_1")
        page.get_by_label("Name", exact=True).fill("Go")
        drag(page, page.locator("[data-element=StartEvent_1] text"), (0, -70))
        press(page, "Add: Service task")
        page.get_by_label("Done by").select_option("thalweg:http")
        page.locator("[data-field=connection]").fill("shop")
        expect(page.locator(".findings")).to_contain_text("No connection “shop” exists")
        page.locator(".canvas").press("Control+c")
        page.locator(".canvas").press("Control+v")
        expect(page.locator("[data-field=connection]")).to_have_value("shop")
        choose("SequenceFlow_1")
        drag(page, page.locator("[data-handle=target]"), page.locator("[data-element=ServiceTask_2]"))
        expect(page.get_by_role("combobox", name="To", exact=True)).to_have_value("ServiceTask_2")
        choose("ServiceTask_1")
        press(page, "Delete")
        choose("ServiceTask_2")
        press(page, "Add: Data object")
        page.get_by_label("Name", exact=True).fill("order")
        page.get_by_label("Data type").fill("order")
        choose("ServiceTask_2")
        press(page, "Add: Region")
        page.get_by_label("Isolation").select_option("exclusive")
        page.get_by_label("May write").fill("table")
        choose("StartEvent_2")
        press(page, "Add: Service task")
        page.get_by_label("Done by").select_option("service")
        page.locator("[data-property=service]").fill("restaurant")
        page.get_by_label("Deadline").fill("PT10M")
        expect(page.locator(".findings[aria-busy=false] li")).to_have_text([re.compile("No connection “shop”")])
        self.look(page, "modeler-extensions")
        press(page, "Deploy")
        answer(page, "Deploy")
        self.expect_told(page, "The file is deployed")
        key = self.api.search("process-definitions", processDefinitionId="my-process")[0]["processDefinitionKey"]
        xml = self.api.ask("GET", f"/v2/process-definitions/{key}/xml")
        for part in ["BPMNLabel", 'structureRef="order"', 'isolation="exclusive"', 'due="PT10M"', 'source="shop"']:
            self.assertIn(part, xml)
