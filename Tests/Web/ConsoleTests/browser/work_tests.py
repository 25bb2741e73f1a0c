"""What people do with processes and their instances, on a server that is alone."""

import json
import tempfile
from pathlib import Path

from playwright.sync_api import expect

from browser import MARKUP, BrowserTest, answer, long, press, tick
from endurance import SLACK, growth
from servers import Node, eventually, example, model

LOOP = model(
    "wide",
    '<startEvent id="s"/><sequenceFlow id="f" sourceRef="s" targetRef="t"/><serviceTask id="t"><extensionElements>'
    '<z:taskDefinition type="wide"/></extensionElements><multiInstanceLoopCharacteristics><extensionElements>'
    '<z:loopCharacteristics inputCollection="=items"/></extensionElements></multiInstanceLoopCharacteristics>'
    "</serviceTask>",
)
UNDOABLE = model(
    "undoable",
    '<startEvent id="s"/><sequenceFlow id="f" sourceRef="s" targetRef="book"/><serviceTask id="book">'
    '<extensionElements><z:taskDefinition type="book"/></extensionElements></serviceTask><userTask id="wait"/>'
    '<sequenceFlow id="g" sourceRef="book" targetRef="wait"/><association id="a" sourceRef="done" targetRef="undo"/>'
    '<boundaryEvent id="done" attachedToRef="book"><compensateEventDefinition/></boundaryEvent>'
    '<serviceTask id="undo" isForCompensation="true"><extensionElements><z:taskDefinition type="release"/>'
    "</extensionElements></serviceTask>",
)


class WorkTests(BrowserTest):
    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(Node())
        cls.api = cls.node.client
        names = ["one-task", "order-process", "award-ceremony", "call", "message"]
        cls.keys = cls.api.deploy(*map(example, names))

    def with_incident(self):
        instance = self.api.start("order-process", orderId="7", total=40, note=MARKUP)
        self.api.fail(instance, f"No stock {MARKUP}")
        return instance

    def state(self, instance):
        return self.api.ask("GET", f"/v2/process-instances/{instance}")["state"]

    def test_an_instance_is_loaded_when_it_changes_and_not_in_between(self):
        instance = self.api.start("order-process", orderId="8", total=1)
        page = self.open(self.node, "about")
        # No timer of the page ever comes, but those for news.
        page.evaluate(
            "{ const later = setTimeout; window.setTimeout = (call, time) => time < 9000 && later(call, time) }"
        )
        with page.expect_response("**/events?instance=*"):
            self.go(page, f"instance/{instance}")
        expect(page.locator("[data-element=Task_CheckStock]")).to_contain_class("is-active")

        self.api.fail(instance, "late")

        expect(page.locator("[data-element=Task_CheckStock]")).to_contain_class("has-incident")

    def test_a_region_and_the_step_that_waits_for_its_lock_are_shown(self):
        self.api.deploy(example("region"))
        instance = self.api.start("region", guests=80)
        self.api.complete(instance, "design-menu")

        page = self.open(self.node, f"instance/{instance}")

        expect(page.locator("tr", has_text="exclusive")).to_contain_text("guests")
        expect(page.locator("tr", has_text="a lock on")).to_contain_text("restaurant, blocked by Booking")
        self.picture(page, "region")

    def test_a_failed_expression_is_shown(self):
        script = '<extensionElements><z:script expression="=price * 1.19" resultVariable="gross"/></extensionElements>'
        flow = '<startEvent id="s"/><sequenceFlow id="f" sourceRef="s" targetRef="t"/>'
        self.api.deploy(model("taxed", f'{flow}<scriptTask id="t" name="Add tax">{script}</scriptTask>'))

        page = self.open(self.node, f"instance/{self.api.start('taxed', price='ten')}")

        row = page.locator("tr", has_text="price * 1.19")
        expect(row).to_contain_text("Add tax")
        expect(row).to_contain_text("Can't apply '*' to string and number")
        self.picture(page, "failed-expression")

    def test_an_incident_is_resolved_after_a_variable_was_changed(self):
        page = self.open(self.node, f"instance/{self.with_incident()}")
        expect(page.locator(".message", has_text=MARKUP).first).to_be_visible()

        press(page, "Edit total")
        answer(page, "Save", Value="41")
        expect(page.locator(".variables div", has_text="total").first).to_contain_text("41")
        press(page, "Retry")

        expect(page.locator(".card.is-bad, .has-incident")).to_have_count(0)

    def test_the_operator_decides_on_an_unknown_outcome(self):
        self.api.start("order-process", orderId="9", total=1)
        kind = self.api.search("jobs")[0]["type"]
        poll = {"type": kind, "timeout": 60_000, "maxJobsToActivate": 1, "withLease": True}
        (job,) = self.api.ask("POST", "/v2/jobs/activation", poll)["jobs"]
        key, lease = job["jobKey"], {"jobLeaseToken": job["jobLeaseToken"]}
        self.api.ask("POST", f"/thalweg/v1/jobs/{key}/beginning", {"beginning": "ONCE", **lease})
        self.api.ask("PATCH", f"/v2/jobs/{key}", {"changeset": {"timeout": 0}})
        page = self.open(self.node, f"instance/{job['processInstanceKey']}")
        expect(page.locator(".card.is-bad")).to_contain_text("Outcome unknown")

        press(page, "Decide…")
        expect(page.get_by_role("button", name="Apply", exact=True)).to_be_disabled()
        answer(page, "Apply", What="Continue without it", Its_result='{"paid": true}')

        expect(page.locator(".card.is-bad")).to_have_count(0)
        eventually(lambda: self.api.search("jobs", jobKey=key, state="COMPLETED"))

    def test_an_instance_shows_each_binding_with_its_candidates(self):
        providers = [{"name": MARKUP, "job": "a", "priority": 2}, {"name": "Linde", "job": "b"}]
        with tempfile.TemporaryDirectory() as folder:
            service, bundle = Path(folder, "hall.service.yaml"), Path(folder, "booking.bundle.yaml")
            service.write_text(json.dumps({"providers": providers}))
            bundle.write_text("{name: booking, steps: [{service: hall}]}")
            self.api.deploy(service, bundle)

        page = self.open(self.node, f"instance/{self.api.start('booking')}")

        expect(page.locator(".binding")).to_contain_text("its priority 2 is higher than the 0 of 'Linde'")
        expect(page.locator(".binding tr", has_text=MARKUP)).to_contain_text("Chosen")
        expect(page.locator(".binding tr", has_text="Linde")).to_contain_text("Standby")
        self.check_accessibility(page)

    def test_the_second_of_two_who_resolve_an_incident_is_told_so(self):
        instance = self.with_incident()
        page = self.open(self.node, f"instance/{instance}")

        def somebody_is_faster(route):
            self.api.ask("POST", route.request.url.removeprefix(self.node.address), {})
            route.continue_()

        page.route("**/resolution", somebody_is_faster)
        press(page, "Retry")

        expect(page.locator(".notice.is-problem")).to_contain_text("in the meantime")
        expect(page.locator(".card.is-bad")).to_have_count(0)
        press(page, "Close")
        expect(page.locator(".notice")).to_have_count(0)

    def test_many_instances_are_cancelled_only_when_their_number_was_typed(self):
        self.api.deploy(example("one-task", "many"))
        for _ in range(25):
            self.api.start("many")
        page = self.open(self.node, "instances?process=many")
        press(page, "Save this view")
        answer(page, "Save", Name="Too many")
        self.go(page, "instances")
        page.get_by_role("link", name="Too many").click()
        expect(page.get_by_text("25 found")).to_be_visible()

        page.get_by_label("Select all on this page").check()
        press(page, "Cancel instances")
        expect(page.get_by_role("button", name="Cancel 25 permanently")).to_be_disabled()
        expect(page.locator("dialog .actions button")).to_have_text(["Go back", "Cancel 25 permanently"])
        answer(page, "Cancel 25 permanently", Type="25")

        expect(page.get_by_text("No instances match.")).to_be_visible()
        press(page, "Delete the view Too many")
        expect(page.locator(".saved")).to_have_count(0)

    def test_an_instance_is_started_by_a_form_and_its_numbers_keep_all_digits(self):
        key = self.api.deploy(example("one-task", "form"))["form"]
        self.api.start("form", number=1, name="Ada", isUrgent=False)
        page = self.open(self.node, f"process/{key}")

        press(page, "Start an instance")
        answer(page, "Start an instance", Business="B-1", number="12345678901234567890", name="7", isUrgent="true")

        expect(page.locator("h1")).to_have_text("B-1")
        expect(page.locator(".variables code")).to_have_text(["true", '"7"', "12345678901234567890"])
        press(page, "Edit number")
        answer(page, "Save", Value="12345678901234567891")
        expect(page.locator(".variables")).to_contain_text("12345678901234567891")

    def test_an_instance_is_suspended_moved_migrated_cancelled_and_deleted(self):
        self.api.deploy(example("order-process", "changed"))
        instance = self.api.start("changed", orderId="9")
        self.api.deploy(example("order-process", "changed").replace("Ship goods", "Send goods"))
        page = self.open(self.node, f"instance/{instance}")

        press(page, "Suspend")
        press(page, "Resume")
        expect(page.get_by_role("button", name="Suspend", exact=True)).to_be_visible()
        page.locator("[data-element=Task_CheckStock]").click()
        press(page, "Move")
        page.locator("[data-element=Task_ShipGoods]").click()
        answer(page, "Apply")
        expect(page.locator("[data-element=Task_ShipGoods]")).to_contain_class("is-active")
        press(page, "Migrate")
        answer(page, "Apply")
        expect(page.locator(".outline-list")).to_contain_text("Send goods")
        press(page, "Cancel instance")
        answer(page, "Cancel instance")
        press(page, "Delete instance")
        answer(page, "Delete instance")

        eventually(lambda: self.api.status("GET", f"/v2/process-instances/{instance}") == 404)

    def test_an_instance_is_cancelled_with_compensation(self):
        self.api.deploy(UNDOABLE)
        instance = self.api.start("undoable")
        self.api.complete(instance, "book")
        page = self.open(self.node, f"instance/{instance}")

        press(page, "Cancel instance")
        answer(page, "Cancel instance", Completed_work="Compensate it")

        self.api.complete(instance, "release")
        expect(page.locator(".heading .sign")).to_have_text("Terminated")

    def test_versions_are_deployed_compared_and_deleted(self):
        first = example("one-task", "versions")
        self.api.deploy(first)
        page = self.open(self.node, "processes")

        def drop(text):
            carry = "text => { const all = new DataTransfer(); all.items.add(new File([text], 'v.bpmn')); return all }"
            page.locator(".drop").dispatch_event("drop", {"dataTransfer": page.evaluate_handle(carry, text)})
            tick(page.get_by_label("Deploy these changes"))
            press(page.locator("dialog"), "Deploy")

        drop(first.replace('type="work"', "").replace('targetRef="EndEvent_1"', 'targetRef="gone"'))
        expect(page.get_by_role("alert")).to_contain_text("Task_Work")
        expect(page.get_by_role("alert")).to_contain_text("gone")
        page.keyboard.press("Escape")
        drop(first.replace('type="work"', 'type="other"').replace("EndEvent_1", "End_2").replace('x="152"', 'x="90"'))
        row = page.locator("tr", has_text="versions")
        expect(row.locator("td").nth(2)).to_have_text("2")
        row.locator(".row-link").click()
        page.get_by_label("Show").first.select_option(label="Differences from v1")

        expect(page.get_by_text("1 new, 2 changed, 1 removed")).to_be_visible()
        expect(page.locator("[data-element=Task_Work][data-tone=changed]")).to_have_count(2)
        page.get_by_label("Version").first.select_option(label="v1")
        expect(page.locator("[data-element=EndEvent_1][data-tone='']")).to_be_visible()
        page.get_by_label("Version").first.select_option(label="v2")
        expect(page.locator("[data-element=End_2]")).to_be_visible()
        press(page, "Delete version")
        answer(page, "Delete version", Type="versions")
        expect(row.locator("td").nth(2)).to_have_text("1")

    def test_a_call_activity_opens_in_place_and_is_live_there(self):
        instance = self.api.start("call")
        called = self.api.search("process-instances", parentProcessInstanceKey=instance)[0]["processInstanceKey"]
        page = self.open(self.node, f"instance/{instance}")

        page.locator("[data-element=Activity_Call]").click()
        expect(page.locator("[data-element=Task_Work]")).to_contain_class("is-active")
        self.api.fail(called, "inside")

        expect(page.locator("[data-element=Task_Work]")).to_contain_class("has-incident")
        page.locator("[data-element=Task_Work]").click()
        expect(page.locator("h1")).to_have_text(called)
        expect(page.locator(".above")).to_contain_text(f"called by {instance}")

    def test_the_tree_opens_a_loop_and_shows_its_first_instances(self):
        self.api.deploy(LOOP)
        page = self.open(self.node, f"instance/{self.api.start('wide', items=[0] * 40)}")

        page.locator(".tree summary").click()

        expect(page.locator(".tree .tree .sign")).to_have_count(30)
        expect(page.locator(".tree .tree")).to_contain_text("The first 30 of 40.")
        self.check_accessibility(page)

    def test_incidents_whose_messages_differ_in_numbers_are_tried_again_together(self):
        self.api.deploy(example("one-task", "numbers"))
        for reason in ["Order 1 is gone*", "Order 2 is gone*", "No route"]:
            self.api.fail(self.api.start("numbers"), reason)
        page = self.open(self.node, "incidents?process=numbers")

        press(page, "Retry 2")
        expect(page.locator("dialog")).to_contain_text("2 incidents are resolved")
        answer(page, "Resolve 2")

        expect(page.locator(".cause")).to_have_count(1)

    def test_a_task_is_claimed_found_in_the_inbox_given_back_and_completed(self):
        instance = self.api.start("award-ceremony")
        self.api.complete(instance, "collect-information", date="2027-03-01", city="Wien", guests=80)
        self.api.complete(instance, "reserve-restaurant", restaurant="Anker", pricePerGuest=45)
        self.api.complete(instance, "advertise-ceremony")
        self.api.complete(instance, "send-invitations")
        task = self.api.search("user-tasks", processInstanceKey=instance)[0]["userTaskKey"]
        page = self.open(self.node, f"tasks/{task}")

        press(page, "Claim")
        answer(page, "Save", Name="ada")
        expect(page.locator(".facts")).to_contain_text("ada")
        listed = page.locator(".task-list li")
        for whose, count in [("Unassigned", 0), ("Mine", 1), ("Overdue", 0), ("All", 1)]:
            page.get_by_label("Whose").select_option(label=whose)
            expect(listed).to_have_count(count)
        self.api.ask("PATCH", f"/v2/user-tasks/{task}", {"changeset": {"dueDate": "2020-01-01T00:00:00Z"}})
        page.get_by_label("Group").select_option("office")
        expect(listed.locator(".late")).to_be_visible()
        press(page, "Unassign")
        expect(page.locator(".facts")).to_contain_text("Unassigned")
        press(page, "You are ada")
        answer(page, "Save", Name="bob")
        press(page, "Claim")
        expect(page.locator(".facts")).to_contain_text("bob")
        page.get_by_label("registeredGuests").fill("70")
        press(page, "Complete")

        self.expect_told(page, "The task is completed.")
        self.assertEqual(self.api.ask("GET", f"/v2/user-tasks/{task}")["state"], "COMPLETED")
        guests = self.api.search("variables", processInstanceKey=instance, name="registeredGuests")
        self.assertEqual({variable["value"] for variable in guests}, {"70"})

    def test_a_message_and_a_signal_reach_who_waits_and_a_job_gets_retries(self):
        event = '<startEvent id="s"><signalEventDefinition signalRef="go"/></startEvent>'
        self.api.deploy(model("signalled", event).replace("<process", '<signal id="go" name="go"/><process'))
        waiting, working = self.api.start("message", key="k-1"), self.api.start("one-task")
        page = self.open(self.node, "messages")

        press(page.locator("tr", has_text="k-1"), "Send")
        answer(page, "Publish a message")
        expect(page.locator(".card", has_text="Received messages")).to_contain_text("k-1")
        press(page, "Publish a message")
        answer(page, "Publish a message", Name="message-arrived", Correlation="k-2", Time="One hour")
        expect(page.locator("dialog")).to_have_count(0)
        self.assertEqual(self.state(self.api.start("message", key="k-2")), "COMPLETED")
        press(page, "Broadcast a signal")
        answer(page, "Broadcast a signal", Name="go")
        self.expect_told(page, "was broadcast")
        page.get_by_label("Name").fill("go")
        page.keyboard.press("Enter")
        expect(page.locator(".card", has_text="Received messages")).not_to_contain_text("k-1")
        press(page, "Send")
        answer(page, "Broadcast a signal")
        eventually(lambda: len(self.api.search("process-instances", processDefinitionId="signalled")) == 2)
        self.go(page, "jobs?type=work")
        expect(page.locator(".bars .name", has_text="work")).to_be_visible()
        press(page.locator("tr", has_text=working), "Set retries")
        answer(page, "Save", Retries="9")
        self.expect_told(page, "are set")
        page.get_by_label("State").select_option(label="Failed")
        expect(page.locator("tr", has_text=working)).to_have_count(0)

        self.assertEqual(self.state(waiting), "COMPLETED")
        self.assertEqual(self.api.search("jobs", processInstanceKey=working)[0]["retries"], 9)

    def test_a_model_with_broken_coordinates_is_laid_out(self):
        broken = example("one-task", "broken").replace('x="240" y="80" width="100"', 'x="NaN" y="1e999" width="-5"')
        page = self.open(self.node, f"process/{self.api.deploy(broken)['broken']}")

        boxes = [
            page.locator(f"[data-element={id}]").bounding_box() for id in ["StartEvent_1", "Task_Work", "EndEvent_1"]
        ]

        self.assertTrue(all(a["x"] + a["width"] < b["x"] for a, b in zip(boxes, boxes[1:])), boxes)

    def test_ten_megabytes_of_variables_are_shown_by_their_beginnings(self):
        # No request may have more than 3 MiB of variables.
        instance = self.api.start("one-task")
        for name in "abcde":
            self.api.ask("PUT", f"/v2/element-instances/{instance}/variables", {"variables": {name: "x" * 2_000_000}})

        page = self.open(self.node, f"instance/{instance}")

        expect(page.locator(".variables dt")).to_have_count(5)
        self.assertLess(page.evaluate("document.body.textContent.length"), 100_000)
        press(page, "Edit a")
        expect(page.locator(".notice.is-problem")).to_be_visible()
        expect(page.get_by_role("button", name="Save")).to_have_count(0)

    def test_a_page_whose_module_could_not_be_fetched_is_loaded_anew(self):
        def lose_it_once(page):
            page.route("**/pages/tasks.mjs", lambda route: route.abort(), times=1)

        page = self.open(self.node, "about", before=lose_it_once)

        page.get_by_role("link", name="Inbox").click()

        expect(page.locator("h1")).to_have_text("Tasks")

    def test_the_menu_is_short_and_leads_to_every_page_of_a_section(self):
        page = self.open(self.node, "about", width=900, height=700)
        self.assertLessEqual(page.locator(".menu a").count(), 10)
        self.assertTrue(page.locator(".menu").evaluate("menu => menu.scrollHeight <= menu.clientHeight"))

        page.locator(".menu").get_by_role("link", name="Processes").click()
        page.get_by_role("navigation", name="Pages of Processes").get_by_role("link", name="Incidents").click()

        expect(page.locator("h1")).to_have_text("Incidents")
        expect(page.locator("nav [aria-current]")).to_have_text(["Processes", "Incidents"])
        self.check_accessibility(page)

    def test_a_hidden_tab_asks_nothing_and_catches_up_after_an_hour(self):
        instance = self.api.start("one-task")
        page = self.open(self.node, "about")
        page.clock.install()
        with page.expect_request("**/events?*") as stream:
            self.go(page, f"instance/{instance}")
        show = """isHidden => { Object.defineProperty(document, 'hidden', { value: isHidden, configurable: true });
            document.dispatchEvent(new Event('visibilitychange')) }"""

        with page.expect_event("requestfailed", lambda request: request == stream.value):
            page.evaluate(show, True)
        page.clock.fast_forward("01:00:00")
        self.api.complete(instance)
        page.evaluate(show, False)

        expect(page.locator(".heading .sign")).to_have_text("Completed")
        expect(page.locator(".banner")).to_have_count(0)

    @long
    def test_an_instance_with_a_hundred_thousand_elements_is_shown(self):
        node = self.enterContext(Node("--instance-burst", "1000000", "--instance-budget", "1000000"))
        node.client.deploy(LOOP)
        instance = node.client.start("wide", items=[0] * 100_000)

        page = self.open(node, f"instance/{instance}")

        expect(page.locator(".badge-active")).to_have_text("100k", timeout=300_000)
        self.assertLess(page.evaluate("document.querySelectorAll('*').length"), 3_000)

    @long
    def test_a_tab_that_is_open_for_eight_hours_does_not_grow(self):
        page = self.open(self.node, "about")

        for name, grown in growth(page, self.api, hours=8).items():
            self.assertLessEqual(grown, SLACK[name], name)
