"""Drafts, and saves that meet somebody else's."""

import json
import pathlib
import re
import tempfile

from browser import LONG, BrowserTest, answer, choose_file, long, press, tick
from playwright.sync_api import expect
from servers import Node, eventually, model

TASK = (
    '<startEvent id="s"/><sequenceFlow id="f" sourceRef="s" targetRef="t"/><userTask id="t" name="Check the order">'
    '<extensionElements><z:userTask/><z:formDefinition formId="order"/></extensionElements></userTask>'
)
LINE = [
    {"type": "textfield", "key": "item", "label": "Item", "readonly": True, "layout": {"row": "a"}},
    {"type": "number", "key": "price", "label": "Price", "layout": {"row": "a"}},
]
ORDER = [
    {"type": "dynamiclist", "path": "lines", "label": "Lines", "components": LINE},
    {"type": "checkbox", "key": "urgent", "label": "Urgent"},
    {"type": "textfield", "key": "remark", "label": "Remark"},
]


def form(name, label):
    return json.dumps({"id": name, "components": [{"type": "number", "key": "limit", "label": label}]}, indent=2)


class SavingTests(BrowserTest):
    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(Node())
        cls.api = cls.node.client
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.deploy("order.form", json.dumps({"id": "order", "components": ORDER}))
        cls.api.deploy(model("order", TASK))

    @classmethod
    def deploy(cls, name, text):
        (cls.folder / name).write_text(text)
        cls.api.deploy(cls.folder / name)

    def drafts(self):
        return {item["name"]: item for item in self.api.ask("GET", "/thalweg/v1/drafts")["items"]}

    def look(self, page, name):
        self.picture(page, f"saving-{name}-light")
        self.check_accessibility(page)
        if LONG:
            page.emulate_media(color_scheme="dark")
            speak = "language => document.querySelector(`.languages [lang=${language}]`).click()"
            page.evaluate(speak, "de")
            self.picture(page, f"saving-{name}-dark")
            page.evaluate(speak, "en")
            page.emulate_media(color_scheme="light")

    def test_a_file_from_disk_replaces_a_version_only_knowingly_and_that_is_restored(self):
        self.deploy("limit.form", form("limit", "First"))
        page = self.open(self.node, "editor")
        choose_file(page, "limit.form", form("limit", "Mine"))
        press(page, "Deploy")
        dialog = page.locator("dialog")
        expect(dialog.locator("del")).to_contain_text("First")
        expect(dialog.get_by_role("button", name="Deploy")).to_be_disabled()
        self.deploy("limit.form", form("limit", "Second"))
        tick(dialog.get_by_label("Use my version anyway"))
        press(dialog, "Deploy")
        expect(dialog.locator("del")).to_contain_text("Second")
        self.look(page, "deploy")
        tick(dialog.get_by_label("Use my version anyway"))
        answer(page, "Deploy")
        expect(page.locator(".heading")).to_contain_text("Based on version 3")

        self.go(page, "forms?name=limit")
        expect(page.locator("tbody tr")).to_have_count(1)
        self.look(page, "forms")
        page.get_by_role("link", name="Versions").click()
        page.get_by_label("Version").select_option("2")
        expect(page.locator("ins")).to_contain_text("Second")
        self.look(page, "versions")
        press(page, "Restore")
        tick(dialog.get_by_label("I have checked these changes"))
        answer(page, "Restore")
        expect(page.locator(".heading")).to_contain_text("The latest version is 4")
        expect(page.locator(".code-block")).to_contain_text("Second")

    def test_the_dialog_rehearses_a_change_and_the_example_tells_its_story(self):
        def route(last):
            return model(
                "route",
                f'<startEvent id="s"/><sequenceFlow id="f" sourceRef="s" targetRef="{last}"/><task id="{last}"/>',
            )

        self.api.deploy(route("old"))
        key = self.api.ask("POST", "/v2/process-instances", {"processDefinitionId": "route"})["processInstanceKey"]
        page = self.open(self.node, "editor")
        choose_file(page, "route.bpmn", route("new"))
        press(page, "Deploy")
        report = page.locator("dialog .rehearsal")
        expect(report).to_contain_text("1 × goes to new instead of old")
        self.look(page, "rehearsal")
        address = report.get_by_role("link", name=key).get_attribute("href")
        tick(page.locator("dialog").get_by_label("Use my version anyway"))
        answer(page, "Deploy")
        self.go(page, address.removeprefix("#/"))
        expect(page.get_by_role("table", name="Who did what").locator("tbody tr")).to_contain_text(
            ["Started", "Completed"]
        )
        self.look(page, "story")

    def test_breaking_running_work_takes_consent(self):
        def hooked(name):
            settings = {"inbound.type": "io.camunda:webhook:1", "inbound.context": "shared", "inbound.method": "any"}
            lines = "".join(f'<z:property name="{key}" value="{value}"/>' for key, value in settings.items())
            inside = f"<extensionElements><z:properties>{lines}</z:properties></extensionElements>"
            return model(name, f'<startEvent id="s">{inside}</startEvent>')

        call = (
            '<sequenceFlow id="g" sourceRef="t" targetRef="c"/><callActivity id="c"><extensionElements>'
            '<z:calledElement processId="left"/></extensionElements></callActivity>'
        )
        keys = self.api.deploy(hooked("left"), model("caller", TASK + call))
        self.api.start("caller")
        page = self.open(self.node, "editor")
        choose_file(page, "right.bpmn", hooked("right"))
        press(page, "Deploy")
        dialog = page.locator("dialog")
        expect(dialog).to_contain_text("would both have the webhook 'shared'")
        expect(dialog.get_by_role("button", name="Deploy")).to_be_disabled()
        page.keyboard.press("Escape")

        self.go(page, f"process/{keys['left']}")
        press(page, "Delete version")
        expect(dialog).to_contain_text("still needed by 1 running instance of 'caller'")
        tick(dialog.get_by_label("Delete it anyway"))
        answer(page, "Delete version", Type="left")

    def test_a_draft_follows_its_person_and_two_tabs_lose_nothing(self):
        page = self.open(self.node, "editor/new-bundle")
        source = page.get_by_label("Source of the bundle")
        source.fill("name: first")
        expect(page.locator(".heading")).to_contain_text("Draft saved")
        details = self.drafts()["new-bundle"]["details"]

        def save_elsewhere(text):
            self.api.ask("PUT", "/thalweg/v1/drafts/new-bundle", {"text": text, "details": details})

        save_elsewhere("name: second")
        expect(source).to_have_value("name: second")
        page.route("**/drafts/new-bundle?*", lambda route: (save_elsewhere("name: theirs"), route.continue_()), times=1)
        source.fill("name: mine")
        self.expect_told(page, "kept as a copy")
        expect(page.locator(".heading")).to_contain_text("Draft saved")
        texts = [self.api.ask("GET", f"/thalweg/v1/drafts/{name}")["text"] for name in self.drafts()]
        self.assertLessEqual({"name: mine", "name: theirs"}, set(texts))
        self.go(page, "editor")
        expect(page.get_by_role("link", name="from another tab")).to_be_visible()
        self.look(page, "drafts")

    @long
    def test_a_schedule_shows_what_a_colleague_has_changed(self):
        path = "/thalweg/v1/schedules/nightly"
        schedule = {"processDefinitionId": "order", "cron": "0 2 1 1 *", "timeZone": "UTC"}
        schedule["variables"] = {"rate": 2.0}
        self.api.ask("PUT", path, schedule)
        page = self.open(self.node, "schedules/nightly")
        press(page, "Edit")
        expect(page.locator("dialog")).to_be_visible()
        self.api.ask("PUT", path, schedule | {"cron": "0 3 1 1 *"})
        press(page.locator("dialog"), "Save")
        expect(page.locator("dialog ins")).to_contain_text("0 3 1 1 *")
        self.assertEqual(self.api.ask("GET", path)["definition"]["cron"], "0 3 1 1 *")
        self.look(page, "schedule")
        tick(page.get_by_label("Use my version anyway"))
        answer(page, "Save")
        saved = self.api.ask("GET", path)["definition"]
        self.assertEqual((saved, str(saved["variables"]["rate"])), (schedule, "2.0"))

    def test_a_task_keeps_its_entries_beside_new_rows_and_those_of_another_tab(self):
        cable, laptop = {"item": "cable", "price": 10}, {"item": "laptop", "price": 1200}
        key = self.api.start("order", lines=[cable], urgent=1)
        task = eventually(lambda: self.api.search("user-tasks", processInstanceKey=key))[0]["userTaskKey"]
        page = self.open(self.node, f"tasks/{task}")
        page.get_by_label("Price").fill("9")
        expect(page.locator(".task")).to_contain_text("Draft saved")
        path = f"/thalweg/v1/inbox/tasks/{task}/draft"

        def save_elsewhere(route):
            self.api.ask("PUT", path, {"values": self.api.ask("GET", path)["values"] | {"remark": "elsewhere"}})
            route.continue_()

        # Only with this tab's next save: if it read the other draft sooner, it might leave the field being filled.
        page.route(re.compile(r"/draft\?.*basedOn="), save_elsewhere, times=1)
        page.get_by_label("Price").fill("8")
        expect(page.get_by_label("Remark")).to_have_value("elsewhere")

        self.api.ask("PUT", f"/v2/element-instances/{key}/variables", {"variables": {"lines": [laptop, cable]}})
        expect(page.locator(".form ins")).to_contain_text("laptop")
        press(page, "Complete")
        expect(page.locator(".form > .problem")).to_contain_text("First check")
        self.look(page, "task")
        press(page, "I have checked this")
        press(page, "Complete")
        self.expect_told(page, "The task is completed.")
        found = {one["name"]: json.loads(one["value"]) for one in self.api.search("variables", processInstanceKey=key)}
        self.assertEqual(found, {"lines": [laptop, cable | {"price": 8}], "urgent": 1, "remark": "elsewhere"})
