"""The manual's stories about changing running instances."""

from browser import MARKUP, BrowserTest, answer, long, press
from playwright.sync_api import expect
from servers import PROJECT, Node, eventually

EXAMPLES = PROJECT / "docs/examples"


@long
class ChangeTests(BrowserTest):
    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(Node())
        cls.api = cls.node.client

    def test_catering_is_added_to_one_event_which_is_then_rewound(self):
        self.api.deploy(EXAMPLES / "changes/event.bpmn")
        key = self.api.start("event")
        for step in ["collect_info", "reserve_restaurant", "advertise", "invite"]:
            self.api.complete(key, step)
        page = self.open(self.node, f"instance/{key}")

        press(page, "Change the model")
        page.get_by_label("Insert after").select_option("reserve_restaurant")
        page.get_by_label("Id of the task").fill("catering")
        page.get_by_label("Reason").fill(MARKUP)
        press(page, "Preview")
        expect(page.get_by_text("PAST_INSERT")).to_be_visible()
        expect(page.get_by_role("button", name="Apply")).to_be_disabled()
        page.get_by_label("Accepted losses").fill("PAST_INSERT(catering)")
        press(page, "Preview")
        expect(page.get_by_text("The change can be applied")).to_be_visible()
        page.get_by_label("Accepted losses").fill("")
        page.get_by_label("Insert after").select_option("register")
        press(page, "Preview")
        expect(page.get_by_text("The change can be applied")).to_be_visible()
        expect(page.locator(".comparison .outline-item", has_text="catering")).to_have_count(1)
        self.picture(page, "change", full_page=True)
        press(page, "Apply")

        # The click returns before the change is made, and completing the task first would make it too late.
        search = {"filter": {"processInstanceKey": key}}
        eventually(lambda: self.api.ask("POST", "/thalweg/v1/instance-changes/search", search)["items"], "the change")
        self.api.complete(key, "register")
        self.api.job(key, "catering")
        expect(page.get_by_role("group", name="Changes")).to_contain_text(MARKUP)
        page.locator(".outline-item", has_text="Register").click()
        press(page, "Rewind to here")
        answer(page, "Rewind to here", Reason="A late guest")
        expect(page.locator(".change-mark")).to_have_text(["Rewound: to register", "Model changed: added catering"])
        expect(page.locator(".connection.is-taken")).to_have_count(9)
        self.picture(page, "changed-instance", full_page=True)
        page.locator(".change-mark a").click()
        expect(page.locator(".comparison .drawing")).to_have_count(2)
        self.check_accessibility(page)

    def test_large_ceremonies_get_a_security_check(self):
        definitions = self.api.deploy(*(EXAMPLES / "security-check").glob("*.bpmn"))
        billed, *_ = [self.api.start("award_ceremony", guests=guests) for guests in (400, 80, 150, 220)]
        for step in ["invite", "register"]:
            self.api.complete(billed, step)
        page = self.open(self.node, f"process/{definitions['award_ceremony']}")

        press(page, "Migrate by rule")
        page.locator("textarea").fill('IF (guests > 100) THEN MIGRATE TO "Security_Ceremony_Service"')
        page.get_by_label("Canary size").fill("1")
        page.get_by_label("Reason").fill("Police regulation")
        press(page, "Preview")
        expect(page.get_by_text("3 matching, 2 consistent")).to_be_visible()
        expect(page.locator(".comparison .outline-item", has_text="Security check")).to_have_count(1)
        self.check_accessibility(page)
        self.picture(page, "migration-preview", full_page=True)
        press(page, "Apply")
        expect(page.get_by_text("Paused after the canary.")).to_be_visible()
        press(page, "Resume")

        expect(page.locator(".heading")).to_contain_text("Completed")
        expect(page.locator("tr", has_text=billed)).to_contain_text("PAST_INSERT")
        self.picture(page, "migration", full_page=True)
        self.assertEqual(len(self.api.search("process-instances", processDefinitionId="Security_Ceremony_Service")), 2)
