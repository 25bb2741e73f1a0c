"""Saves that name the version which they began from, and drafts of files."""

import json
import unittest
from urllib.parse import quote

from ceremonies import Ceremonies, flows, process
from harness import Api, wait_for

OWN = "/thalweg/v1"


def form(name, label="Amount"):
    return json.dumps({"id": name, "components": [{"type": "number", "key": "amount", "label": label}]})


class StaleSaves(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.site = Ceremonies(cls.addClassCleanup, nodes=1)
        cls.api = cls.site.api
        settings = '<zeebe:userTask/><zeebe:formDefinition formId="claim"/>'
        task = f'<userTask id="look"><extensionElements>{settings}</extensionElements></userTask>'
        model = process("claim", task + flows("start", "look", "end"))
        cls.api.deploy({"claim.form": form("claim"), "claim.bpmn": model})

    def deploy(self, files, *based_on):
        parts = [f'name="resources"; filename="{name}"\r\n\r\n{text}' for name, text in files.items()]
        parts += [f'name="basedOn"\r\n\r\n{version}' for version in based_on]
        body = "".join(f"--part\r\nContent-Disposition: form-data; {part}\r\n" for part in parts) + "--part--\r\n"
        return self.api.send("POST", f"{OWN}/deployments", body.encode(), "multipart/form-data; boundary=part")[0]

    def task(self, **variables):
        key = self.site.begin("claim", **variables)
        [task] = wait_for("a task", lambda: self.api.search("/v2/user-tasks", processInstanceKey=key))
        return key, f"{OWN}/inbox/tasks/{task['userTaskKey']}"

    def test_a_deployment_replaces_only_the_versions_that_it_names(self):
        def files(label):
            return {"a.form": form("a@b:c", label), "p.bpmn": process("p", flows("start", "end")) + f"<!--{label}-->"}

        self.assertEqual(self.deploy(files("one"), "form:a@b:c@0", "process:p@0"), 200)
        self.assertEqual(self.deploy(files("two"), "form:a@b:c@1", "process:p@1"), 200)
        for stale in [("form:a@b:c@1", "process:p@2"), ("form:a@b:c@2", "process:p@0")]:
            self.assertEqual(self.deploy(files("three"), *stale), 409)
        for wrong in ["form:a", "sheet:a@1", "form:@1", "form:a@-1", "@:"]:
            self.assertEqual(self.deploy(files("three"), wrong), 400)
        versions = self.api.call("GET", f"{OWN}/forms?formId={quote('a@b:c')}")["items"]
        self.assertEqual([item["version"] for item in versions], [2, 1])

    def test_schedules_calendars_and_connections_refuse_a_stale_save(self):
        schedule = {"processDefinitionId": "claim", "timeZone": "UTC"}
        for collection, field, body in [
            ("schedules", "changeDate", lambda n: schedule | {"cron": f"0 0 {n} 1 *"}),
            ("calendars", "changeDate", lambda n: {"description": str(n)}),
            ("connections", "updatedAt", lambda n: {"type": "plain", "settings": {"n": str(n)}}),
        ]:
            with self.subTest(collection):
                path = f"{OWN}/{collection}/stale"
                self.api.call("PUT", f"{path}?basedOn=none", body(1))
                first = quote(self.api.search(f"{OWN}/{collection}", name="stale")[0][field])
                self.api.call("PUT", f"{path}?basedOn={first}", body(2))
                statuses = [self.api.send("PUT", f"{path}?basedOn={old}", body(3))[0] for old in [first, "none", "3"]]
                self.assertEqual(statuses, [409, 409, 400])
                self.api.call("PUT", path, body(4))

    def test_a_task_is_not_completed_over_values_that_its_user_has_not_seen(self):
        key, path = self.task(amount=1, hidden=1)
        shown = self.api.call("POST", f"{path}/form", {})["shown"]
        self.api.call("PUT", f"/v2/element-instances/{key}/variables", {"variables": {"amount": 2}})

        status, problem = self.api.send("POST", f"{path}/completion", {"values": {"amount": 5}, "basedOn": shown})

        self.assertEqual((shown, status), ({"amount": "1"}, 409))
        self.assertIn("'amount'", problem["detail"])
        self.api.call("POST", f"{path}/completion", {"values": {"amount": 5}, "basedOn": {"amount": "2"}})

    def test_a_task_draft_refuses_a_stale_save(self):
        path = f"{self.task()[1]}/draft"
        first = self.api.call("GET", path)["version"]
        second = self.api.call("PUT", f"{path}?basedOn={first}", {"values": {"amount": 1}})["version"]
        self.assertEqual(self.api.send("PUT", f"{path}?basedOn={first}", {"values": {"amount": 2}})[0], 409)
        self.assertEqual(self.api.call("GET", path), {"values": {"amount": 1}, "version": second})

    def test_a_draft_of_a_file_belongs_to_one_person_and_has_versions(self):
        path = f"{OWN}/drafts/{quote('form::a/ü', safe='')}"
        first = self.api.call("PUT", f"{path}?basedOn=0", {"text": "one", "details": {"ids": ["a"]}})["version"]
        second = self.api.call("PUT", f"{path}?basedOn={first}", {"text": "two\n\0", "details": {"ids": ["a"]}})
        self.assertEqual(self.api.send("PUT", f"{path}?basedOn={first}", {"text": "three"})[0], 409)
        self.assertEqual(self.api.send("DELETE", f"{path}?basedOn={first}")[0], 409)
        [item] = self.api.call("GET", f"{OWN}/drafts")["items"]
        self.assertEqual((item["name"], item["details"], "text" in item), ("form::a/ü", {"ids": ["a"]}, False))

        self.api.call("POST", "/v2/users", {"username": "dora"})
        self.api.call("PUT", "/v2/roles/developer/users/dora")
        dora = Api(self.api.url).as_user(self.api.call("POST", f"{OWN}/tokens", {"username": "dora"})["token"])
        self.assertEqual((dora.call("GET", f"{OWN}/drafts")["items"], dora.send("GET", path)[0]), ([], 404))
        self.assertEqual(dora.send("DELETE", path)[0], 404)

        self.assertEqual(self.api.call("GET", path)["text"], "two\n\0")
        self.api.call("DELETE", f"{path}?basedOn={second['version']}")
        self.assertEqual(self.api.send("GET", path)[0], 404)
