"""Logging in, rights and accounts."""

from playwright.sync_api import expect

from browser import BrowserTest, answer, log_in, press
from servers import PASSWORD, Client, Node, example


class LoginTests(BrowserTest):
    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(Node("--auth"))
        cls.api = cls.node.client
        cls.key = cls.api.deploy(example("one-task"))["one-task"]

    def test_a_reader_logs_out_and_in_and_comes_to_the_same_page(self):
        page = self.open(self.node, "processes", user="ada")
        self.assertEqual(page.evaluate("document.cookie"), "")

        press(page, "Log out")
        expect(page.get_by_label("User name")).to_be_visible()
        page.reload()
        log_in(page, "ada", "wrong")
        expect(page.get_by_role("alert")).to_contain_text("is wrong")
        self.check_accessibility(page)
        log_in(page, "ada")

        expect(page.get_by_text("One task")).to_be_visible()

    def test_what_was_typed_outlasts_the_end_of_the_session(self):
        self.api.user("eve", "roles/operator", password=PASSWORD)
        instance = self.api.start("one-task", note="old")
        page = self.open(self.node, f"instance/{instance}", user="eve")
        press(page, "Edit note")
        page.locator("dialog textarea").fill("a long thought")

        sessions = self.api.ask("POST", "/thalweg/v1/tokens/search", {"filter": {"username": "eve", "kind": "SESSION"}})
        self.api.ask("DELETE", f"/thalweg/v1/tokens/{sessions['items'][0]['tokenId']}")
        expect(page.get_by_text("Your session has ended.")).to_be_visible()
        expect(page.locator(".page")).to_have_count(0)
        log_in(page, "eve")

        expect(page.locator("dialog")).to_have_count(1)
        expect(page.locator("dialog textarea")).to_have_value("a long thought")
        answer(page, "Save")
        expect(page.locator(".variables")).to_contain_text("a long thought")

    def test_a_reader_is_offered_no_action_and_is_refused_nothing(self):
        self.api.user("rosa", "roles/reader", password=PASSWORD)
        instance = self.api.start("one-task", note="x")
        self.api.fail(instance, "no")
        page = self.open(self.node, user="rosa")
        paths = ["processes", f"process/{self.key}", "instances", f"instance/{instance}", "incidents", "tasks", "jobs"]

        for path in paths + [
            "messages",
            "operations",
            "cluster",
            "cluster/placement",
            "alarms",
            "drills",
            "audit",
            "fleet",
        ]:
            self.go(page, path)
            expect(page.locator(".page :is(.button, [type=checkbox])"), path).to_have_count(0)

        expect(page.locator("h1")).to_have_text("This page is not for you")
        self.assertEqual(self.api.search("audit-logs", actorId="rosa", result="FAIL"), [])

    def test_a_clerk_has_tasks_and_tokens_until_the_account_is_deleted(self):
        self.api.user("clerk", "roles/task-worker", password=PASSWORD)
        page = self.open(self.node, user="clerk")
        expect(page.locator(".menu a")).to_have_text(["Overview", "Tasks", "Accounts", "About"])
        self.go(page, "accounts")

        press(page, "Create a token")
        answer(page, "Create a token", What="script", Your="wrong")
        expect(page.locator("dialog .problem")).to_contain_text("is wrong")
        answer(page, "Create a token", Your=PASSWORD)
        expect(page.locator("dialog")).to_contain_text("never shown again")
        press(page.locator("dialog"), "Close")
        press(page, "Change your password")
        answer(page, "Save", Your=PASSWORD, New="another long one")
        expect(page.locator("dialog:not(.covering)")).to_have_count(0)
        self.api.ask("DELETE", "/v2/users/clerk")

        expect(page.get_by_label("User name")).to_be_visible()

    def test_an_administrator_makes_a_user_with_rights_and_takes_them_away(self):
        page = self.open(self.node, "accounts", user="ada")
        self.api.start("one-task")

        press(page, "Add a user")
        answer(page, "Save", User="bob", Full="Bob")
        press(page, "Edit bob")
        answer(page, "Save", E="bob@example.com")
        expect(page.locator("tr", has_text="Bob")).to_contain_text("bob@example.com")
        self.go(page, "accounts/groups")
        press(page, "Add a group")
        answer(page, "Save", Id="sales", Full="Sales")
        page.get_by_role("link", name="sales").click()
        press(page, "Add a member")
        answer(page, "Save", User="bob")
        expect(page.locator(".card", has_text="Members of sales")).to_contain_text("bob")
        self.go(page, "accounts/permissions")
        press(page, "Grant a permission")
        permission = "PROCESS_DEFINITION: READ_PROCESS_INSTANCE"
        answer(page, "Grant a permission", Type="Group", User="sales", Permission=permission, On="one-task")
        expect(page.locator("tr", has_text="sales")).to_be_visible()
        self.go(page, "accounts/tokens")
        press(page, "Create a token")
        answer(page, "Create a token", What="reports", User="bob")
        bob = Client(self.node.address, page.locator("dialog input[readonly]").input_value())
        self.assertTrue(bob.search("process-instances"))

        self.go(page, "accounts/permissions")
        press(page.locator("tr", has_text="sales"), "Withdraw")
        answer(page, "Withdraw")
        expect(page.locator("tr", has_text="sales")).to_have_count(0)
        self.assertEqual(bob.search("process-instances"), [])
        self.go(page, "accounts/tokens")
        press(page.locator("tr", has_text="reports"), "Revoke")
        answer(page, "Revoke")
        self.expect_told(page, "is revoked")
        self.assertEqual(bob.status("GET", "/v2/topology"), 401)
        self.go(page, "accounts")
        press(page, "Delete bob")
        answer(page, "Delete", Type="bob")
        self.expect_told(page, "is deleted")
        self.go(page, "audit?entity=bob")
        expect(page.locator("tbody tr").first).to_contain_text("DELETE /v2/users")
        press(page, "Check the chain")
        expect(page.get_by_text("The chain is whole")).to_be_visible()
