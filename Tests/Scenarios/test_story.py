"""What an auditor reads: an instance's story, a tenant's entries, and traces across a migration."""

import json
import unittest
import xml.etree.ElementTree as ET

from change_models import Instance, timer
from directories import create_administrator
from harness import start_thalweg, wait_for
from projects import call, message, model, user_task

PAID = '<intermediateCatchEvent id="paid"><messageEventDefinition messageRef="m_paid"/></intermediateCatchEvent>'
PAUSE = f'<intermediateCatchEvent id="pause">{timer("PT0.01S")}</intermediateCatchEvent>'


def order(name):
    parts = user_task("approve"), PAID, PAUSE, call("ship", "shipping")
    return model(name, "start approve paid check book pause ship end", *parts, roots=message("paid"))


class Story(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        options = ["--auth", "--multi-tenancy", "--lake", "lake"]
        cls.thalweg = start_thalweg(cls.addClassCleanup, options=options, runner=False)
        root = create_administrator(cls.thalweg)
        cls.admin = admin = root.as_user(root.call("POST", "/thalweg/v1/tokens", {})["token"])
        cls.root = admin.call("GET", "/v2/authentication/me")["username"]
        for tenant in ("north", "south"):
            admin.call("POST", "/v2/tenants", {"tenantId": tenant, "name": tenant})
            files = {f"{name}.bpmn": order(name) for name in ("order", "next")}
            admin.deploy(files | {"shipping.bpmn": model("shipping", "start end")}, tenant)
        ann, ben = cls.user("ann", "developer", "north"), cls.user("ben", "operator", "north", "south")
        cls.auditors = {tenant: cls.user(tenant, "reader", tenant, audits=True) for tenant in ("north", "south")}

        instance = cls.start(ann, "north")
        cls.key, path = instance.key, f"/v2/process-instances/{instance.key}"
        cls.task = instance.search("/v2/user-tasks")[0]["userTaskKey"]
        admin.call("POST", f"/v2/user-tasks/{cls.task}/assignment", {"assignee": "ben"})
        assert cls.auditors["north"].send("POST", f"/v2/user-tasks/{cls.task}/completion", {})[0] == 403
        ben.call("POST", f"/v2/user-tasks/{cls.task}/completion", {})
        ben.call("PUT", f"/v2/element-instances/{cls.key}/variables", {"variables": {"total": 5}})
        admin.call("POST", "/v2/messages/publication", {"name": "paid", "correlationKey": "a", "tenantId": "north"})
        (target,) = admin.search("/v2/process-definitions", processDefinitionId="next", tenantId="north")
        mapping = [{"sourceElementId": "check", "targetElementId": "check"}]
        plan = {"targetProcessDefinitionKey": target["processDefinitionKey"], "mappingInstructions": mapping}
        ben.call("POST", f"{path}/migration", plan)
        move = {"sourceElementInstruction": {"sourceElementId": "check"}, "targetElementId": "book"}
        admin.call("POST", f"{path}/modification", {"moveInstructions": [move]})
        change = {"variables": {"total": 6}, "reason": "Typing error"}
        ben.call("POST", f"/thalweg/v1/process-instances/{cls.key}/variables", change)
        instance.complete("book")
        wait_for("the end", lambda: instance.row()["state"] == "COMPLETED")

    @classmethod
    def user(cls, name, role, *tenants, audits=False):
        cls.admin.call("POST", "/v2/users", {"username": name})
        for group in [f"roles/{role}", *(f"tenants/{tenant}" for tenant in tenants)]:
            cls.admin.call("PUT", f"/v2/{group}/users/{name}")
        if audits:
            grant = {"ownerId": name, "ownerType": "USER", "resourceType": "AUDIT_LOG", "resourceId": "*"}
            cls.admin.call("POST", "/v2/authorizations", grant | {"permissionTypes": ["READ"]})
        return cls.admin.as_user(cls.admin.call("POST", "/thalweg/v1/tokens", {"username": name})["token"])

    @classmethod
    def start(cls, api, tenant, name="order"):
        body = {"processDefinitionId": name, "tenantId": tenant, "variables": {"key": "a"}}
        return Instance(cls.admin, api.call("POST", "/v2/process-instances", body)["processInstanceKey"])

    def test_the_story_says_who_did_what(self):
        path = f"/thalweg/v1/process-instances/{self.key}/story"

        def story():
            page = self.auditors["north"].call("GET", path)
            return page if any(line["action"] == "request.refused" for line in page["items"]) else None

        page = wait_for("the refusal", story)
        refused = [line for line in page["items"] if line["action"] == "request.refused"]
        self.assertEqual([(line["actor"], line["elementId"]) for line in refused], [("north", "approve")])
        lines = [line for line in page["items"] if line not in refused]
        expected = [
            ("ann", "instance.created", None, "order v1"),
            (None, "task.created", "approve", ""),
            (self.root, "task.assigned", "approve", "ben"),
            ("ben", "task.completed", "approve", ""),
            ("ben", "variables.set", None, "total"),
            (self.root, "message.correlated", "paid", "paid"),
            ("ben", "instance.migrated", None, "next v1"),
            (self.root, "instance.modified", None, "check → book"),
            ("ben", "instance.changed", None, lines[8]["detail"]),
            (self.root, "job.completed", "book", ""),
            (None, "timer.fired", "pause", ""),
            (None, "instance.created", None, "shipping v1"),
            (None, "instance.completed", None, ""),
            (None, "instance.completed", None, ""),
        ]
        self.assertEqual(
            [(line["actor"], line["action"], line["elementId"], line["detail"]) for line in lines], expected
        )
        self.assertIn("Typing error", lines[8]["detail"])
        self.assertEqual((page["gaps"], page["hasMore"]), ([], False))
        self.assertEqual(self.admin.call("GET", f"{path}?after={page['cursor']}")["items"], [])
        self.assertEqual(self.auditors["south"].send("GET", path)[0], 404)
        self.assertEqual(json.loads(self.thalweg.cli("story", self.key, "--json").stdout)["items"], page["items"])
        text = self.thalweg.cli("story", self.key, "--tenant", "north").stdout
        self.assertRegex(text, r"\dZ +ben +task.completed +approve\n")

    def test_a_message_that_waited_is_told_as_its_senders(self):
        start = '<startEvent id="start"><messageEventDefinition messageRef="m_opened"/></startEvent>'
        roots = message("paid") + message("opened", key="")
        self.admin.deploy({"late.bpmn": model("late", "start approve paid end", start, user_task("approve"), PAID, roots=roots)}, "north")
        sender = self.user("sender", "developer", "north")

        def publish(name):
            body = {"name": name, "correlationKey": "b", "timeToLive": 600_000, "variables": {"key": "b"}}
            sender.call("POST", "/v2/messages/publication", body | {"tenantId": "north"})

        def approve():
            (task,) = wait_for("the task", lambda: self.admin.search("/v2/user-tasks", processDefinitionId="late", state="CREATED"))
            self.admin.call("POST", f"/v2/user-tasks/{task['userTaskKey']}/completion", {})
            return task["processInstanceKey"]

        # The first payment waits for an approval, the second start for the first end, and its payment for a resumption.
        for name in ("opened", "opened", "paid"):
            publish(name)
        keys = [approve(), approve()]
        self.thalweg.cli("suspend", keys[1])
        publish("paid")
        self.thalweg.cli("resume", keys[1])
        for key in keys:
            wait_for("the end", lambda key=key: Instance(self.admin, key).row()["state"] == "COMPLETED")
            lines = self.admin.call("GET", f"/thalweg/v1/process-instances/{key}/story")["items"]
            told = [line["actor"] for line in lines if line["action"] in ("instance.created", "message.correlated")]
            self.assertEqual(told, ["sender"] * 3)

    def test_a_tenants_auditor_sees_all_that_touches_it_and_nothing_else(self):
        keys = {tenant: self.start(self.admin, tenant, "next").key for tenant in self.auditors}
        selection = {"filter": {"processInstanceKey": {"$in": list(keys.values())}}}
        batch = self.admin.call("POST", "/v2/process-instances/cancellation", selection)["batchOperationKey"]
        wait_for("the end", lambda: Instance(self.admin, keys["south"]).row()["state"] == "TERMINATED")
        last = self.admin.call("GET", f"/thalweg/v1/process-instances/{keys['south']}/story")["items"][-1]
        self.assertEqual((last["actor"], last["action"]), (self.root, "instance.terminated"))
        self.admin.call("POST", f"/v2/process-instances/{keys['south']}/deletion", {})

        def entries(api):
            found = api.call("POST", "/v2/audit-logs/search", {"page": {"limit": 1000}})["items"]
            return {(entry["entityKey"], entry["operationType"]): entry["tenantId"] for entry in found}

        wait_for("the deletion", lambda: (keys["south"], "DELETE") in entries(self.auditors["south"]))
        north, south = (entries(api) for api in self.auditors.values())
        self.assertEqual((set(north.values()), set(south.values())), ({"north"}, {"south"}))
        own = {(self.key, word) for word in ("CREATE", "MIGRATE", "MODIFY", "UPDATE")}
        own |= {(self.task, "ASSIGN"), (self.task, "COMPLETE"), ("north", "CREATE"), ("north", "ASSIGN")}
        self.assertEqual(own - north.keys(), set())
        self.assertEqual({key for key, _ in north} & {key for key, _ in south} - {""}, {batch})

    def test_an_export_has_the_steps_before_a_migration(self):
        self.thalweg.cli("lake", "export", "--format", "xes", "--process", "next", "--output", "log.xes")
        traces = [
            [child.get("value") for child in trace.iter() if child.get("key") == "concept:name"]
            for trace in ET.parse(self.thalweg.root / "log.xes").getroot().findall("{*}trace")
        ]
        self.assertIn([self.key, "start", "approve", "paid", "check", "book", "pause", "ship", "end"], traces)

    def test_a_rehearsal_has_only_the_instances_that_the_caller_may_read(self):
        deployer = self.user("deployer", "task-worker", "north")
        grant = {"ownerId": "deployer", "ownerType": "USER", "resourceType": "RESOURCE", "resourceId": "*"}
        self.admin.call("POST", "/v2/authorizations", grant | {"permissionTypes": ["CREATE"]})

        def rehearse(api, tenant):
            head = '--part\r\nContent-Disposition: form-data; name="{}"{}\r\n\r\n{}\r\n'
            body = head.format("resources", '; filename="a.bpmn"', model("shipping", "start xor end"))
            body += head.format("tenantId", "", tenant) + "--part--\r\n"
            status, report = api.send(
                "POST", "/thalweg/v1/rehearsals", body.encode(), "multipart/form-data; boundary=part"
            )
            return report["instances"] if status == 200 else f"status {status}"

        self.assertGreater(rehearse(self.admin, "north"), 0)
        self.assertEqual([rehearse(deployer, "north"), rehearse(deployer, "south")], [0, "status 403"])
