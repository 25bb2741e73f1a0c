"""Finding instances, and what is done to many of them."""

from playwright.sync_api import expect

from browser import BrowserTest, answer, press
from servers import Node, eventually, example


class ListTests(BrowserTest):
    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(Node())
        cls.api = cls.node.client

    def many(self, process, count):
        self.api.deploy(example("one-task", process))
        return [self.api.start(process, f"{process}-{n}", place=f"{process} {n}") for n in range(count)]

    def states(self, process):
        return sorted(item["state"] for item in self.api.search("process-instances", processDefinitionId=process))

    def test_instances_are_found_by_key_business_id_variable_state_incident_and_time(self):
        first, second, third = self.many("found", 3)
        self.api.complete(first)
        self.api.fail(second, "no")
        page = self.open(self.node, "about")
        rows = page.locator("tbody .row-link")

        for text, instance in [(first, first), ("found-1", second), ("place = found 2", third)]:
            page.locator("#content").press("/")
            page.keyboard.press("Control+a")
            page.keyboard.insert_text(text)
            page.keyboard.press("Enter")
            expect(rows).to_have_text([instance])
        press(page, "Remove the filter place = found 2")
        expect(page.get_by_role("button", name="Remove the filter")).to_have_count(0)
        page.get_by_role("combobox", name="Process").select_option("found")
        expect(rows).to_have_text([third, second])
        page.locator("#content").press("j")
        page.keyboard.type("jk")
        expect(rows.first).to_be_focused()
        page.get_by_label("Incidents").select_option(label="With")
        expect(rows).to_have_text([second])
        page.get_by_label("Incidents").select_option(label="Any")
        page.get_by_label("State").select_option(label="Completed")
        page.get_by_label("Started after").fill("2020-01-01T00:00")
        expect(rows).to_have_text([first])
        page.reload()
        expect(rows).to_have_text([first])
        page.get_by_label("Started before").fill("2021-01-01T00:00")
        expect(page.get_by_text("No instances match.")).to_be_visible()

    def test_more_instances_than_a_page_has_are_leafed_through_suspended_and_resumed(self):
        newest = self.many("leaves", 52)[-1]
        page = self.open(self.node, "instances?process=leaves")

        for link, count in [("Older", 2), ("Newer", 50), ("Older", 2), ("Newest", 50)]:
            page.get_by_role("link", name=link).click()
            expect(page.locator("tbody tr")).to_have_count(count)
        page.get_by_label("Select all on this page").check()
        press(page, "Select all 52")
        press(page, "Suspend")
        answer(page, "Suspend 52", Type="52")
        eventually(lambda: self.states("leaves") == ["SUSPENDED"] * 52)
        page.get_by_label("Select all on this page").uncheck()
        page.get_by_label(f"Select {newest}").check()
        press(page, "Resume")
        answer(page, "Resume 1")

        eventually(lambda: self.states("leaves") == ["ACTIVE"] + ["SUSPENDED"] * 51)
        self.go(page, "operations")
        expect(page.locator("tr", has_text="52 / 52")).to_contain_text("Completed")

    def test_incidents_are_resolved_from_their_cause_their_instance_and_a_selection(self):
        instances = self.many("stuck", 3)
        for instance in instances:
            self.api.fail(instance, "no route")
        page = self.open(self.node)

        page.locator(".causes a", has_text="no route").click()
        press(page, "Active element: Task_Work ×")
        page.locator(".cause summary").click()
        press(page.locator("tr", has_text=instances[0]), "Retry")
        expect(page.locator(".cause summary")).to_have_text("2 instances")
        page.get_by_role("link", name=instances[1]).click()
        press(page, "Resolve incidents")
        expect(page.locator(".card.is-bad")).to_have_count(0)
        self.go(page, "instances?process=stuck&incident=true")
        page.get_by_label(f"Select {instances[2]}").check()
        press(page, "Resolve incidents")
        answer(page, "Resolve 1")

        eventually(lambda: not self.api.search("incidents", processDefinitionId="stuck", state="ACTIVE"))

    def test_a_batch_operation_shows_what_failed_and_is_asked_to_pause_to_go_on_and_to_end(self):
        [instance] = self.many("lost", 1)
        move = [{"sourceElementId": "Task_Work", "targetElementId": "Nowhere"}]
        body = {"filter": {"processDefinitionId": "lost"}, "moveInstructions": move}
        key = self.api.ask("POST", "/v2/process-instances/modification", body)["batchOperationKey"]
        page = self.open(self.node, "operations")

        page.locator("a.count.is-bad").click()
        expect(page.locator("tr", has_text=instance)).to_contain_text("Nowhere")

        # No operation can be kept running until a button is pressed. So the page is told that this one still runs,
        # and what the server answers shows that it was asked about it.
        shown = {}
        operation = self.api.ask("GET", f"/v2/batch-operations/{key}")
        page.route("**/batch-operations/search", lambda route: route.fulfill(json={"items": [operation | shown]}))
        for shown["state"], name, path in [("ACTIVE", "Pause", "suspension"), ("SUSPENDED", "Resume", "resumption")]:
            with page.expect_response(f"**/v2/batch-operations/{key}/{path}"):
                press(page, name)
        press(page, "Cancel")
        answer(page, "Cancel batch operation")
        expect(page.locator("dialog .problem")).to_contain_text(key)
