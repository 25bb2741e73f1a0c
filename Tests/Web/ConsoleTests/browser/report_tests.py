"""The first page, help with a failure, and what an auditor takes away."""

import random
from datetime import datetime

from browser import BrowserTest, answer, log_in, press, saved_list
from playwright.sync_api import expect
from servers import Cluster, Node, example


class ReportTests(BrowserTest):
    def look(self, page, name):
        for theme in ["dark", "light"]:
            page.emulate_media(color_scheme=theme)
            self.picture(page, f"reports/{name}-{theme}")
        self.check_accessibility(page)

    def test_from_an_empty_server_to_a_run_a_schedule_and_the_audit_log(self):
        node = self.enterContext(Node("--auth"))
        page = self.open(node, user="ada")
        steps = ["Run an example", "Draw a process", "Start from a template"]
        expect(page.locator(".first-step strong")).to_have_text(steps)
        expect(page.locator(".production .sign")).to_have_text(["To do"] * 4)
        self.look(page, "first")
        page.get_by_role("button", name="Run an example").click()
        expect(page.locator(".heading .sign")).to_have_text("Completed")
        expect(page.locator(".card", has_text="Results")).to_contain_text("270")
        self.check_schedule(page)
        self.check_audit(page)
        self.check_long_list(page, node.client)

    def check_schedule(self, page):
        self.go(page, "schedules")
        press(page, "Add a schedule")
        answer(page, "Continue", Name="night", Bundle="example-order")
        page.get_by_label("Cron expression").fill("61 4 1 3 *")
        expect(page.locator(".next-times .late")).to_contain_text("61")
        page.get_by_label("Cron expression").fill("15 4 1 3 *")
        expect(page.locator(".next-times li")).to_contain_text(["March 1"] * 5)
        self.look(page, "next-times")
        answer(page, "Save")
        press(page, "Run now")
        answer(page, "Run")
        self.go(page, "schedules/night")
        expect(page.locator(".chart-column.is-done")).to_have_count(1)

    def check_audit(self, page):
        self.go(page, "audit?actor=ada&from=2020-01-01T00:00")
        expect(page.locator("tbody")).to_contain_text("Start a run now")
        press(page, "Action")
        self.look(page, "audit")
        actions = [row["Action"] for row in saved_list(page)]
        self.assertEqual(actions, sorted(actions, key=str.lower))
        self.assertLess({"Log in", "Deploy files", "Start an instance"}, set(actions))
        page.get_by_label("Until").fill("2021-01-01T00:00")
        expect(page.get_by_text("No entries match.")).to_be_visible()

    def check_long_list(self, page, api):
        api.deploy(example("one-task"))
        chance = random.Random(5)
        for number in range(55):
            api.start("one-task", chance.choice("=+@aZ") + "".join(chance.choices('x,;"ü\n', k=4)) + f"_{number}")
        stored = sorted(api.search("process-instances", state="ACTIVE"), key=lambda one: one["businessId"])[::-1]
        self.go(page, "instances")
        for direction in ["ascending", "descending"]:
            press(page, "Business id")
            expect(page.locator("[aria-sort]")).to_have_attribute("aria-sort", direction)
        keys = [one["processInstanceKey"] for one in stored]
        expect(page.locator("tbody .row-link")).to_have_text(keys[:50])
        # Only the server can sort several pages, and it has no such field.
        expect(page.get_by_role("button", name="Duration")).to_have_count(0)
        page.get_by_role("link", name="Next").click()
        expect(page.locator("tbody .row-link")).to_have_text(keys[50:])
        for row, one in zip(saved_list(page), stored, strict=True):
            self.assertEqual(row["Instance"], "'" + one["processInstanceKey"])
            self.assertEqual(row["Business id"], ("'" if one["businessId"][0] in "=+@" else "") + one["businessId"])
            self.assertEqual(datetime.fromisoformat(row["Started"]), datetime.fromisoformat(one["startDate"]))

    def test_an_alarm_and_the_login_page_say_what_to_do(self):
        first, second, third = self.enterContext(Cluster("--auth")).nodes
        page = self.open(first, "alarms?id=node-down:node-3", user="ada")
        third.kill()
        alarm = page.locator(".alarm-list > li", has=page.get_by_text("node-down:node-3", exact=True))
        expect(alarm.locator(".runbook").get_by_text("systemctl start thalweg")).to_be_visible()
        expect(alarm.get_by_role("link", name="Node 3")).to_have_attribute("href", "#/nodes/3")
        self.look(page, "alarm")

        second.kill()
        page.context.clear_cookies()
        page.reload()
        expect(page.locator(".not-ready")).to_contain_text("no quorum")
        self.look(page, "no-quorum")
        second.launch()
        expect(page.locator(".not-ready")).to_have_count(0)
        log_in(page, "ada")
        expect(page.locator(".page h1")).to_have_text("Alarms")
