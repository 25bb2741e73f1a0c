"""The inbox and its forms, as people with only task permissions use them."""

import json
import pathlib
import tempfile

from browser import MARKUP, BrowserTest, answer, press, saved_list, tick
from playwright.sync_api import expect
from servers import PASSWORD, PROJECT, Node, model

RECEIPT = b'<svg xmlns="http://www.w3.org/2000/svg" width="90" height="60"><circle cx="45" cy="30" r="25"/></svg>'
EVERY_COMPONENT = (
    '<startEvent id="s"/><sequenceFlow id="f" sourceRef="s" targetRef="t"/><userTask id="t" name="Fill in">'
    '<extensionElements><z:userTask/><z:formDefinition formId="every-component"/>'
    '<z:assignmentDefinition candidateUsers="emil,mona"/></extensionElements></userTask>'
)
REFUND = """name: refund
inputs:
  amount: {type: number, description: In euros.}
  reason: {values: [damaged, late], default: late}
  day: {type: date, default: '="2030-01-02"'}
steps:
  - {id: review, title: Look at the refund, approval: {users: [emil]}, with: {amount: =amount, reason: =reason}}
"""


def one_task(name, settings):
    return model(name, EVERY_COMPONENT.split("<z:formDefinition")[0] + settings + "</extensionElements></userTask>")


class InboxTests(BrowserTest):
    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(Node("--auth"))
        cls.api = api = cls.node.client
        cls.keys = api.deploy(
            *(path for path in (PROJECT / "docs/examples/expense-claim").iterdir() if path.suffix != ".yaml"),
            pathlib.Path(__file__).with_name("every-component.form"),
            model("every", EVERY_COMPONENT),
        )
        api.ask("POST", "/v2/groups", {"groupId": "managers", "name": "Managers"})
        cls.emil = api.user("emil", "roles/task-worker", password=PASSWORD)
        cls.mona = api.user("mona", "roles/task-worker", "groups/managers", password=PASSWORD)
        cls.grant("emil", "PROCESS_DEFINITION", "CREATE_PROCESS_INSTANCE", resourceId="expense-claim")
        cls.grant("emil", "USER_TASK", "UPDATE", resourcePropertyName="assignee")

    @classmethod
    def grant(cls, user, kind, permission, **on):
        body = {"ownerId": user, "ownerType": "USER", "resourceType": kind, "permissionTypes": [permission]}
        cls.api.ask("POST", "/v2/authorizations", body | on)

    def variables(self, instance):
        return {v["name"]: json.loads(v["value"]) for v in self.api.search("variables", processInstanceKey=instance)}

    def look(self, page, name):
        for width in [1440, 320]:
            page.set_viewport_size({"width": width, "height": 900})
            page.evaluate("scrollTo(0, 0)")
            self.picture(page, f"{name}-{width}", full_page=True)
        self.check_accessibility(page)
        page.set_viewport_size({"width": 1440, "height": 900})

    def test_one_user_starts_a_claim_a_table_routes_it_and_another_approves_it(self):
        inbox = self.open(self.node, user="mona")
        expect(inbox.locator(".menu a")).to_have_text(["Tasks", "Accounts", "About"])
        inbox.get_by_label("Whose").select_option(label="My groups")
        page = self.open(self.node, "new", user="emil")
        expect(page.locator(".task-list strong")).to_have_text(["Expense claim"])
        page.get_by_role("link", name="Expense claim").click()

        press(page, "Start")
        expect(page.get_by_label("Purpose")).to_be_focused()
        for text in [f"Fair {MARKUP}", "T", "Train", "120.50", ""]:
            page.keyboard.type(text)
            page.keyboard.press("Tab")
        page.keyboard.press("Enter")
        page.get_by_label("Description").nth(1).fill("Hotel")
        page.get_by_label("Amount").nth(1).fill("200")
        page.get_by_label("Receipts").set_input_files({"name": "a.svg", "mimeType": "image/svg+xml", "buffer": RECEIPT})
        expect(page.locator(".form")).to_contain_text("Total: €320.5")
        expect(page.locator(".form-files")).to_contain_text("a.svg")
        self.look(page, "inbox-start")
        press(page, "Start")
        self.expect_told(page, "has started")
        expect(page.locator("tbody tr").first).to_contain_text("Approve the claim")

        inbox.get_by_role("link", name="Approve the claim").click()
        expect(inbox.locator(".task")).to_contain_text("Requested byemil")
        press(inbox, "Claim")
        press(inbox, "Unassign")
        press(inbox, "Claim")
        expect(inbox.get_by_role("button", name="Unassign")).to_be_visible()
        expect(inbox.locator(".form h3")).to_have_text(f"Fair {MARKUP}")
        expect(inbox.get_by_role("img", name="a.svg")).to_have_js_property("naturalWidth", 90)
        tick(inbox.get_by_label("Reject"))
        expect(inbox.get_by_label("Reason")).to_be_visible()
        self.look(inbox, "inbox-approval")
        tick(inbox.get_by_label("Approve", exact=True))
        # A button that moves while it is pressed gets no click.
        expect(inbox.get_by_label("Reason")).to_have_count(0)
        press(inbox, "Complete")
        self.expect_told(inbox, "The task is completed.")

        inbox.get_by_label("Whose").select_option(label="Completed by me")
        inbox.get_by_role("link", name="Approve the claim").click()
        expect(inbox.get_by_label("Approve", exact=True)).to_be_checked()
        expect(inbox.get_by_role("img", name="a.svg")).to_have_js_property("naturalWidth", 90)

        [end] = self.api.search("element-instances", elementId="Accepted")
        operator = self.open(self.node, f"instance/{end['processInstanceKey']}", user="ada")
        expect(operator.locator(".rules .is-matched")).to_contain_text("]100..1000]")
        for text in ["requested by emil", "completed by mona"]:
            expect(operator.locator("main")).to_contain_text(text)
        self.look(operator, "instance-decision")

        page.get_by_label("State").select_option(label="Ended")
        expect(page.locator("tbody tr").first).to_contain_text("Claim accepted")
        self.look(page, "own-requests")
        page.get_by_role("link", name=f"Purpose: Fair {MARKUP}").click()
        expect(page.get_by_label("Description").nth(1)).to_have_value("Hotel")
        expect(page.locator(".request-steps")).to_contain_text("Approve the claimDone")
        expect(page.get_by_role("button", name="Withdraw")).to_have_count(0)

        own = self.api.start("expense-claim", purpose="Desk", category="equipment", total=5000)
        [task] = self.api.search("user-tasks", processInstanceKey=own)
        operator.evaluate("key => { location.hash = `#/tasks/${key}`; }", task["userTaskKey"])
        expect(operator.locator(".task")).to_contain_text("Somebody else must complete this task")
        expect(operator.get_by_role("button", name="Complete")).to_have_count(0)
        self.look(operator, "inbox-excluded")

    def test_every_component_is_shown_and_submitted_and_the_task_is_delegated(self):
        parts = [{"name": name, "size": size} for size, name in enumerate("abc")]
        instance = self.api.start("every", note=f"**{MARKUP}", parts=parts)
        task = self.api.search("user-tasks", processInstanceKey=instance)[0]["userTaskKey"]
        page = self.open(self.node, f"tasks/{task}", user="emil", timezone_id="Europe/Vienna")

        press(page, "Claim")
        press(page, "Change dates or priority")
        path = f"/v2/user-tasks/{task}"
        other = {"changeset": {"priority": 10, "followUpDate": "2031-01-01T00:00:30.5Z"}, "basedOn": {"priority": 50}}
        self.assertEqual([self.api.status("PATCH", path, other) for _ in range(2)], [204, 409])
        self.assertEqual(self.api.status("PATCH", path, other | {"basedOn": {"priority": 10}}), 409)
        for label, text in [("Due", "2020-01-01T10:00"), ("Priority", "90")]:
            page.locator("dialog").get_by_label(label).fill(text)
        press(page, "Save")
        expect(page.locator("dialog ins").last).to_contain_text("Priority: 10")
        self.look(page, "inbox-stale-plan")
        page.get_by_label("Use my version anyway").check()
        answer(page, "Save")
        self.assertIn("00:00:30.5", self.api.ask("GET", path)["followUpDate"])
        expect(page.locator(".task-list")).to_contain_text("Critical")
        for label, text in [("Day", "2030-05-06"), ("Hour", "08:30"), ("Moment", "2030-05-06T08:30")]:
            page.get_by_label(label).fill(text)
        for label in ["Large", "Card"]:
            tick(page.get_by_label(label))
        page.get_by_role("combobox", name="Part").select_option(label="b")
        for label, text in [("City", "lin"), ("Tags", "Blue")]:
            page.get_by_label(label).press_sequentially(f"{text}\n")
        page.get_by_label("Size 2").fill("5")
        press(page, "Remove Row 1")
        expect(page.locator(".prose tbody tr")).to_have_count(2)
        # Last, because its error moves what is below it, and a button that moves while it is pressed gets no click.
        page.get_by_label("Email").fill("a@")
        press(page, "Send")
        expect(page.locator(".form > .problem")).to_be_visible()
        expect(page.locator(".form-error")).to_contain_text("Enter an email address")
        expect(page.locator(".prose em")).to_have_text(f"**{MARKUP}")
        self.look(page, "inbox-every-component")
        page.get_by_label("Email").fill("a@example.com")
        expect(page.locator(".form-error")).to_have_count(0)
        press(page, "Send")
        self.expect_told(page, "The task is completed.")

        when = {"day": "2030-05-06", "hour": "08:30", "moment": "2030-05-06T06:30Z"}
        expected = {"contact": {"email": "a@example.com"}, "count": 1, "note": f"**{MARKUP}", "when": when, "sum": 7}
        expected |= {"isUrgent": False, "size": "large", "extras": ["card"], "part": "b", "city": "linz", "files": None}
        expected |= {"tags": ["red", "blue"], "parts": [{"name": "b", "size": 5}, parts[2]]}
        self.assertEqual(self.variables(instance), expected)

        self.api.start("every", parts=[])
        page.get_by_role("link", name="Fill in").click()
        press(page, "Claim")
        press(page, "Delegate")
        answer(page, "Delegate", User="mona")
        page.get_by_role("link", name="mona").click()
        expect(page.get_by_text("Only mona can complete this task.")).to_be_visible()
        expect(page.get_by_role("button", name="Send")).to_be_disabled()

    def deploy_bundle(self, text):
        file = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "own.bundle.yaml")
        file.write_text(text)
        return self.api.deploy(file)

    def task_of(self, instance):
        return self.api.search("user-tasks", processInstanceKey=instance)[0]

    def test_a_bundle_is_started_in_its_latest_version_and_is_approved(self):
        first = self.deploy_bundle(REFUND)["refund"]
        self.deploy_bundle(REFUND + "title: Refund")
        self.api.user("rita", "roles/task-worker", password=PASSWORD)
        self.grant("rita", "PROCESS_DEFINITION", "CREATE_PROCESS_INSTANCE", resourceId="refund")
        page = self.open(self.node, f"new/{first}?pinned=true", user="rita")
        expect(page.get_by_text("This starts an older version")).to_be_visible()
        press(page, "Start")
        expect(page.get_by_label("amount")).to_be_focused()
        self.look(page, "inbox-inputs")
        page.goto(f"{self.node.address}/#/new/{first}")
        expect(page.locator("h1")).to_have_text("Refund")
        page.get_by_label("amount").fill("1,250.50")
        self.deploy_bundle(REFUND.replace("emil", "rita") + "title: Repayment")
        press(page, "Start")
        # The page may have found the new version by itself.
        changed = page.get_by_text("has just got a new version")
        expect(changed.or_(page.get_by_text("has started"))).to_be_visible()
        if changed.is_visible():
            press(page, "Start")
        self.expect_told(page, "has started")
        [run] = self.api.search("process-instances", processDefinitionId="refund")
        self.assertEqual(run["processDefinitionVersion"], 3)

        key = self.task_of(run["processInstanceKey"])["userTaskKey"]
        self.assertEqual(self.api.status("POST", f"/thalweg/v1/inbox/tasks/{key}/completion", {"values": {"approved": "yes"}}), 400)
        page.goto(f"{self.node.address}/#/tasks/{key}")
        expect(page.locator(".task-values dd")).to_contain_text(["1,250.5", "late"])
        page.locator(".form").get_by_role("textbox").fill("42")
        self.look(page, "inbox-verdict")
        press(page, "Approve")
        self.expect_told(page, "is approved")
        stored = self.variables(run["processInstanceKey"])
        self.assertEqual((stored["review"], stored["day"]), ({"approved": True, "comment": "42"}, "2030-01-02"))
        page.goto(f"{self.node.address}/#/tasks/{key}")
        expect(page.locator(".task-values dd")).to_contain_text(["1,250.5", "Yes", "42"])

        self.deploy_bundle(REFUND.replace("[emil]", "[rita], form: expense-approval"))
        instance = self.api.start("refund", amount=1)
        page.goto(f"{self.node.address}/#/tasks/{self.task_of(instance)['userTaskKey']}")
        tick(page.get_by_label("Approve", exact=True))
        press(page, "Reject")
        self.expect_told(page, "is rejected")
        self.assertIs(self.variables(instance)["review"]["approved"], False)

    def test_a_requester_withdraws_one_request_and_reads_why_another_was_rejected(self):
        self.api.deploy(one_task("drawn", '<z:assignmentDefinition candidateUsers="ada"/><approval xmlns="urn:thalweg:bpmn:1"/>'))
        vera = self.api.user("vera", "roles/task-worker", password=PASSWORD)
        self.grant("vera", "PROCESS_DEFINITION", "CREATE_PROCESS_INSTANCE", resourceId="drawn")
        first, second = vera.start("drawn"), vera.start("drawn")
        page = self.open(self.node, f"request/{first}", user="vera")
        press(page, "Withdraw")
        answer(page, "Withdraw")
        expect(page.locator(".heading")).to_contain_text("Withdrawn")

        approver = self.open(self.node, f"tasks/{self.task_of(second)['userTaskKey']}", user="ada")
        approver.get_by_label("Comment").fill(MARKUP)
        press(approver, "Reject")
        self.expect_told(approver, "is rejected")
        self.go(page, f"request/{second}")
        expect(page.locator(".request-reason")).to_have_text(MARKUP)
        self.look(page, "request-rejected")

    def test_only_values_with_an_effect_are_edited(self):
        inputs = '<z:ioMapping><z:input source="=1" target="own"/><z:input source="=2" target="read"/>'
        self.api.deploy(
            one_task("local", inputs + "</z:ioMapping>"),
            one_task("mapped", inputs + '<z:output source="=abs(read + extra)" target="sum"/></z:ioMapping>'),
        )
        self.deploy_bundle("{name: capped, steps: [{id: ask, approval: {}, with: {cap: 1, own: 2}}, {id: c, set: =ask.cap}]}")
        for name, expected in [
            ("local", (["own", "read"], None)),
            ("capped", (["own"], ["cap"])),
            ("mapped", (["outer", "own"], ["extra", "read"])),
        ]:
            instance = self.api.start(name) if name == "capped" else self.api.start(name, outer=0)
            key = self.task_of(instance)["userTaskKey"]
            form = self.api.ask("POST", f"/thalweg/v1/inbox/tasks/{key}/form", {})
            self.assertEqual((form["readOnly"], form["expected"]), expected, name)
        page = self.open(self.node, f"tasks/{key}", user="ada")
        expect(page.locator(".form textarea")).to_have_count(2)
        page.get_by_label("extra").fill("5")
        press(page, "Complete")
        self.expect_told(page, "is completed")
        self.assertEqual(self.variables(instance)["sum"], 7)

        instance = self.api.start("local", outer=0)
        page.goto(f"{self.node.address}/#/tasks/{self.task_of(instance)['userTaskKey']}")
        page.get_by_label("outer").fill("1,000")
        press(page, "Add a variable")
        page.get_by_label("Name", exact=True).fill("guests")
        page.get_by_label("Value", exact=True).fill("70")
        self.look(page, "inbox-variables")
        press(page, "Complete")
        self.expect_told(page, "is completed")
        self.assertEqual(self.variables(instance), {"outer": 1000, "guests": 70, "own": 1, "read": 2})

    def test_the_tasks_of_an_absent_person_are_reassigned(self):
        self.api.deploy(one_task("away", '<z:assignmentDefinition assignee="=who" candidateUsers="=users"/>'))
        people = [("otto", []), ("otto", ["olga"]), ("", ["otto"]), ("", ["otto", "olga"]), ("olga", []), ("otto", [])]
        instances = [self.api.start("away", who=who, users=users) for who, users in people]
        page = self.open(self.node, "tasks", user="ada")

        def assignees():
            return [self.task_of(instance)["assignee"] for instance in instances]

        press(page, "Reassign tasks")
        answer(page, "Reassign tasks", From="otto", To="nora")
        expect(page.locator("dialog")).to_contain_text("4 × Fill in")
        self.look(page, "inbox-reassign")
        answer(page, "Reassign")
        expect(page.locator("dialog")).to_contain_text("Reassign anyway")
        claim = f"/v2/user-tasks/{self.task_of(instances[-1])['userTaskKey']}/assignment"

        def claim_meanwhile(route):
            self.api.ask("POST", claim, {"assignee": "olga"})
            route.continue_()

        page.route("**/delegation*", claim_meanwhile, times=1)
        answer(page, "Reassign anyway")
        expect(page.locator("dialog")).to_contain_text("Reassigned 3 of 4 tasks")
        self.look(page, "inbox-reassigned")
        self.assertEqual(assignees(), ["nora", "nora", "nora", None, "olga", "olga"])
        page.keyboard.press("Escape")
        press(page, "Reassign tasks")
        answer(page, "Reassign tasks", From="nora")
        answer(page, "Reassign")
        expect(page.locator("dialog")).to_contain_text("Nobody else could claim it")
        self.assertEqual(assignees()[:2], ["nora", None])
        page.keyboard.press("Escape")
        self.go(page, "tasks?process=away")
        expect(page.locator(".task-list li")).to_have_count(6)
        self.assertEqual([row["Assignee"] or None for row in saved_list(page)], assignees())

    def test_the_server_checks_values_files_and_permissions(self):
        start = f"/thalweg/v1/inbox/processes/{self.keys['expense-claim']}/instances"
        values = {"purpose": "a", "category": "travel", "items": [{"text": "b", "amount": 5000}], "total": 1}
        unknown = [{"storeId": "payroll", "documentId": "a", "metadata": {"fileName": "a.pdf"}}]
        for wrong in [{"purpose": ""}, {"category": "other"}, {"items": [{"text": "b"}]}, {"receipts": unknown}]:
            self.assertEqual(self.emil.status("POST", start, {"values": values | wrong}), 400, wrong)
        self.assertEqual(self.mona.status("POST", start, {"values": values}), 403)
        self.assertEqual(self.emil.status("POST", f"/thalweg/v1/inbox/processes/{self.keys['every']}/form"), 403)

        instance = self.emil.ask("POST", start, {"values": values | {"verdict": "approve"}})["processInstanceKey"]

        stored = self.variables(instance)
        self.assertEqual((stored["total"], stored["approvers"], "verdict" in stored), (5000, "finance", False))
        key = self.api.search("user-tasks", processInstanceKey=instance)[0]["userTaskKey"]
        task = f"/thalweg/v1/inbox/tasks/{key}"
        self.assertEqual(self.mona.status("POST", f"{task}/form"), 403)
        self.api.ask("PATCH", f"/v2/user-tasks/{key}", {"changeset": {"candidateUsers": ["mona"]}})
        self.assertEqual(self.mona.status("POST", f"{task}/completion", {"values": {"verdict": "reject"}}), 400)
        self.assertEqual(self.mona.status("GET", f"{task}/files?documentId=other"), 404)
        self.assertEqual(self.api.status("POST", f"/v2/user-tasks/{key}/assignment", {"assignee": "emil"}), 403)
        self.api.ask("POST", f"/v2/user-tasks/{key}/assignment", {"assignee": "somebody"})
        self.assertEqual(self.mona.status("POST", f"{task}/completion", {"values": {"verdict": "approve"}}), 409)
        self.assertEqual(self.mona.status("DELETE", f"/v2/user-tasks/{key}/assignee"), 403)
        self.api.ask("POST", f"/v2/process-instances/{instance}/cancellation", {})
        self.assertEqual(self.mona.status("POST", f"{task}/form"), 404)
