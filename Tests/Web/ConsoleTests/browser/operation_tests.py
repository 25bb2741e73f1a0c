"""Tenants, conflicts, secrets, calendars, long lists and the fleet's alarms. All of it needs --long."""

import base64
import hmac
import json
import pathlib
import re
import time

from browser import BrowserTest, answer, long, press
from desk import SERVICE, SYNC, Desk
from desk_tests import LISTS, card
from playwright.sync_api import expect
from sending import start_many
from servers import PASSWORD, Node, eventually


def bundle(name, step="{id: one, set: 1}"):
    return {f"{name}.bundle.yaml": f"{{name: {name}, steps: [{step}]}}"}


def deploy(node, files):
    paths = [pathlib.Path(node.folder.name, name) for name in files]
    for path in paths:
        path.write_text(files[path.name])
    for first in range(0, len(paths), 50):
        node.client.deploy(*paths[first : first + 50])


def signature(secret, fields, body):
    signed = f"{fields['webhook-id']}.{fields['webhook-timestamp']}.".encode() + body
    key = base64.b64decode(secret.removeprefix("whsec_"))
    return "v1," + base64.b64encode(hmac.digest(key, signed, "sha256")).decode()


@long
class OperationTests(BrowserTest):
    @classmethod
    def setUpClass(cls):
        cls.desk = cls.enterClassContext(Desk("--multi-tenancy")).fill()
        cls.api = cls.desk.api

    def visit(self, path):
        return self.open(self.desk.node, path, user="ada")

    def new_secret(self, page):
        press(page, "Set a new secret")
        self.check_accessibility(page)
        answer(page, "Set a new secret")
        secret = page.locator("dialog code").inner_text()
        page.keyboard.press("Escape")
        return secret

    def test_a_member_of_one_tenant_sees_nothing_of_another(self):
        desk, api = self.desk, self.api
        api.ask("POST", "/v2/tenants", {"tenantId": "south", "name": "South"})
        api.ask("PUT", "/v2/tenants/south/users/ada")
        files = bundle("harvest", "{job: reap}") | {"crop.schema.json": "{}", "mill.service.yaml": SERVICE}
        for name, text in files.items():
            (desk.folder / name).write_text(text)
            api.deploy(desk.folder / name, tenant="south")
        api.fail(api.start("harvest", tenant="south"), "It rains")
        yearly = {"processDefinitionId": "harvest", "cron": "0 3 1 1 *", "timeZone": "UTC"}
        made = {"schedules/autumn": yearly, "calendars/farm": {}, "objects/barn/hay": 1, "subscriptions/miller": {}}
        for path, body in made.items():
            desk.own("PUT", f"/{path}?tenantId=south", body)
        own = {
            "": "It rains", "runs": "harvest", "bundles": "harvest", "schedules": "autumn", "calendars": "farm",
            "objects": "barn", "objects/barn": "hay", "types": "crop", "services": "mill", "schedules/autumn": "harvest",
            "calendars/farm": "Mon", "types/crop": "{}", "services/mill": "Linde", "bundles/harvest": "reap",
        }  # fmt: skip
        foreign = re.compile(r"nightly|customers|erp\b(?!, table)|vault|prices|restaurant|order\.\*")
        for user, role in [("olga", "operator"), ("rolf", "reader")]:
            api.user(user, f"roles/{role}", "tenants/south", password=PASSWORD)
            refused = []
            page = self.open(desk.node, user=user)
            page.on("response", lambda reply, refused=refused: reply.status == 403 and refused.append(reply.url))
            for path in {*own, *LISTS, f"run/{desk.failed}"}:
                with self.subTest(user=user, page=path):
                    self.go(page, path)
                    expect(page.locator(".page")).to_contain_text(own.get(path, ""))
                    shown = page.locator(".page > :not(.beginning)").all_inner_texts()
                    self.assertNotRegex("\n".join(shown), foreign)
            self.assertEqual(refused, [])
            for path in ["schedules/nightly", "bundles/nightly", "objects/prices", "subscriptions/erp", "types/customer"]:
                page.evaluate("hash => location.hash = hash", f"#/{path}?tenant=<default>")
                expect(page.locator("main")).to_contain_text(re.compile("Nothing has this name|not a member"))
                page.evaluate("location.hash = '#/about'")
                expect(page.locator("h1")).to_have_text("About Thalweg")

        page = self.visit("schedules")
        expect(page.locator("tr", has_text="autumn")).to_contain_text("south")
        page.get_by_role("link", name="autumn").click()
        press(page, "Pause")
        answer(page, "Pause")
        expect(page.locator(".heading .sign")).to_have_text("Paused")

    def test_a_conflict_is_settled(self):
        desk = self.desk
        for side in ["erp", "shop"]:
            desk.sql(side, "CREATE TABLE item (id INTEGER PRIMARY KEY, name TEXT)")
        both = SYNC.replace("customers", "items").replace("customer", "item").replace("}}}", "}, twoWay: true}}")
        # The conflicts fail the run, so the page finds them in its error.
        desk.deploy("items.bundle.yaml", both.replace("accept: [quarantined]", ""))
        desk.sql("erp", "INSERT INTO item VALUES (1, 'bolt'), (2, 'nut')")
        desk.ended(self.api.start("items"))
        for side in ["erp", "shop"]:
            desk.sql(side, "UPDATE item SET name = ?", f"of {side}")
        desk.ended(self.api.start("items"))

        page = self.visit("syncs/items")
        rows = card(page, "Quarantine").locator("tbody tr")
        expect(rows).to_have_count(2)
        self.picture(page, "sync-conflicts", full_page=True)
        rows.filter(has_text='{"id":2}').get_by_role("button").click()
        self.check_accessibility(page)
        page.locator("dialog select").select_option("target")
        page.locator("dialog button.primary").click()
        expect(rows).to_have_count(1)
        self.assertEqual(desk.sql("erp", "SELECT name FROM item ORDER BY id"), [("of erp",), ("of shop",)])

    def test_every_dialog_changes_only_what_was_edited(self):
        desk, hook = self.desk, {"url": f"http://127.0.0.1:{self.desk.receiver.server_port}/", "concurrency": 2}
        trigger = {"processDefinitionId": "customers", "keepRuns": 7, "description": "old"}
        database = {"host": "db.example.com", "database": "erp", "user": "ada", "timeZone": "Europe/Berlin"}
        resources = [
            ("collections/kept", {"keepVersions": 50, "timeToLive": 5_400_000, "indexes": ["a.b"], "type": "customer"},
             "Settings", {"Versions": "7"}, ("50", "7")),
            ("secrets/kept", {"value": "first", "hosts": ["old.example.com"], "processes": ["a"]},
             "Replace", {"Value": "second", "Hosts": "new.example.com"}, ("old", "new")),
            ("connections/kept", {"type": "postgres", "settings": database, "secrets": {"password": "s3cr3t"}, "processes": ["a"]},
             "Edit", {"timeZone": "Europe/Paris"}, ("Berlin", "Paris")),
            ("subscriptions/kept", {"types": ["a"], "source": "/s", "subject": "x*", "filter": 'data = "old"', "lagAlarm": "7s",
                                    "webhook": hook | {"headers": {"X-Shop": "north"}, "onClientError": "DEAD_LETTER"}},
             "Edit", {"Filter": 'data = "new"'}, ("old", "new")),
            ("schedules/kept", trigger | {"file": {"pattern": "*.csv", "stableFor": "PT9S", "collection": "arrived"}},
             "Edit", {"Description": "new"}, ("old", "new")),
        ]  # fmt: skip

        def stored(kind):
            if kind in ("secrets", "connections"):
                (item,) = desk.own("POST", f"/{kind}/search", {"filter": {"name": "kept"}})["items"]
            else:
                item = desk.own("GET", f"/{kind}/kept")
            changing = ("Key", "At", "Date", "cursor", "lagSeconds")
            return json.dumps({key: value for key, value in item.get("definition", item).items() if not key.endswith(changing)}, sort_keys=True)

        page = self.visit("schedules")
        for path, settings, button, typed, (old, new) in resources:
            with self.subTest(path):
                kind = path.split("/")[0]
                desk.own("PUT", f"/{path}", settings)
                before = stored(kind)
                self.go(page, path.replace("collections", "objects"))
                press(page, button)
                answer(page, "Save", **typed)
                self.assertEqual(stored(kind), before.replace(old, new))
                self.assertIn(old, before)
                desk.own("DELETE", f"/{path}")

    def test_webhooks_get_new_secrets(self):
        desk = self.desk
        page = self.visit("subscriptions/erp")
        before = desk.own("GET", "/subscriptions/erp")
        secret = self.new_secret(page)
        after = desk.own("GET", "/subscriptions/erp")
        for name in ["types", "webhook", "lagAlarm", "owner", "deadLetters"]:
            self.assertEqual(after[name], before[name])
        desk.receiver.accepts = True
        desk.own("POST", "/events", {"type": "order.sent"})
        fields, body = eventually(lambda: getattr(desk.receiver, "last", None))
        self.assertEqual(fields["webhook-signature"], signature(secret, fields, body))

        desk.own("PUT", "/schedules/hook", {"processDefinitionId": "customers", "webhook": {}})
        self.go(page, "schedules/hook")
        expect(page.locator(".facts")).to_contain_text("POST /thalweg/v1/webhooks/hook")
        fields = {"webhook-id": "a", "webhook-timestamp": str(int(time.time()))}
        fields["webhook-signature"] = signature(self.new_secret(page), fields, b"{}")
        desk.own("POST", "/webhooks/hook", b"{}", fields)
        expect(card(page, "Runs")).to_contain_text("Webhook")

    def test_a_calendar_is_added_changed_and_deleted(self):
        page = self.visit("calendars")
        press(page, "Add a calendar")
        self.check_accessibility(page)
        answer(page, "Save", Name="office")
        expect(card(page, "Definition")).to_contain_text("New Year")
        press(page, "Edit")
        answer(page, "Save", Definition='{"workdays": ["Someday"]}')
        expect(page.locator("dialog .problem")).to_contain_text("'workdays' must have only")
        answer(page, "Save", Definition=json.dumps({"workdays": ["SAT"]}))
        expect(page.locator(".facts")).to_contain_text("Sat")
        press(page, "Delete")
        answer(page, "Delete")
        expect(page.locator("tbody .row-link", has_text="office")).to_have_count(0)
        page.get_by_role("link", name="plant").click()
        expect(card(page, "Schedules")).to_contain_text("nightly")

    def test_the_fleet_shows_alarms_beside_failed_runs(self):
        near = self.enterContext(Node("--fleet-allow", self.api.address))
        near.client.ask("PUT", "/thalweg/v1/fleet/plant", {"addresses": [self.api.address], "token": self.api.token})
        self.desk.own("PUT", "/subscriptions/slow", {"from": "earliest", "lagAlarm": "1s"})
        page = self.open(near, "fleet")
        plant = page.locator(".fleet-card", has_text="plant")
        expect(plant).to_contain_text("Subscription 'slow'")
        expect(plant).to_contain_text(re.compile(r"\d failed run"))
        self.check_accessibility(page)
        self.picture(page, "fleet-alarms")
        plant.get_by_role("link", name=re.compile("alarm")).click()
        expect(page.locator(".alarm-list")).to_contain_text("Subscription 'slow'")

    def test_each_bundle_shows_its_last_run_and_the_running_ones_are_found(self):
        node = self.enterContext(Node())
        deploy(node, bundle("idle") | bundle("often") | bundle("rare") | bundle("slow", "{job: work}"))
        failed, running = node.client.start("slow"), node.client.start("slow")
        node.client.fail(failed, "no")
        node.client.start("rare")
        start_many(node.port, [{"processDefinitionId": "often"}], None, 250)
        page = self.open(node, "bundles")
        expect(page.locator("tbody td:nth-child(4)")).to_contain_text(["No runs", "Completed", "Completed", "Running"])
        self.go(page, "runs?state=running")
        expect(page.locator("tbody .row-link")).to_have_text([running])

    def test_long_lists_have_pages_and_a_filter(self):
        node, names, files = self.enterContext(Node()), [f"n{number}" for number in range(100, 155)], {}
        for name in names:
            files |= bundle(name) | {f"{name}.schema.json": "{}", f"{name}.service.yaml": SERVICE}
            node.client.ask("PUT", f"/thalweg/v1/subscriptions/{name}", {})
        deploy(node, files)
        page = self.open(node)
        shown = page.locator("tbody .row-link")
        for path in ["bundles", "types", "services", "subscriptions", "processes"]:
            with self.subTest(page=path):
                self.go(page, path)
                expect(shown).to_have_text(names[:50])
                page.locator(".pager a").last.click()
                expect(shown).to_have_text(names[50:])
                page.locator(".filters input").fill("n12")
                page.keyboard.press("Enter")
                expect(shown).to_have_text(names[20:30])
