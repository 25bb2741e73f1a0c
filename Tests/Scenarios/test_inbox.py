"""The inbox's searches, drafts and delegations, and what the editors ask for. One node with three groups."""

import base64
import json
import unittest
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime
from urllib.parse import urlencode

from ceremonies import Ceremonies, flows, process
from harness import PROJECT, Api, wait_for

INBOX = "/thalweg/v1/inbox"
FORM = {
    "id": "claim",
    "components": [
        {"type": "textfield", "key": "customer", "label": "Customer", "readonly": True},
        {"type": "number", "key": "amount", "label": "Amount"},
        {"type": "text", "text": "{{fee}} by {{day}}"},
        {"type": "textfield", "key": "salary", "label": "Salary", "conditional": {"hide": "=true"}},
    ],
}
TABLE = """<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" id="rates" name="Rates" namespace="n">
<decision id="rate" name="Rate"><decisionTable><input><inputExpression><text>days</text></inputExpression></input>
<output name="rate"/><rule><inputEntry><text>&lt; 5</text></inputEntry><outputEntry><text>0.10</text></outputEntry></rule>
<rule><inputEntry><text>&gt; 3</text></inputEntry><outputEntry><text>2</text></outputEntry></rule>
</decisionTable></decision></definitions>"""


def one_task(name, group, form=""):
    settings = f'<zeebe:userTask/><zeebe:assignmentDefinition candidateGroups="{group}"/>{form}'
    notes = "<documentation>Check *both* sums &amp; sign.</documentation>"
    task = f'<userTask id="look" name="Look">{notes}<extensionElements>{settings}</extensionElements></userTask>'
    return process(name, task + flows("start", "look", "end"))


class Inbox(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.site = Ceremonies(cls.addClassCleanup, nodes=1)
        cls.api = api = cls.site.api
        link = '<zeebe:formDefinition formId="claim" bindingType="deployment"/>'
        api.deploy({"claim.form": json.dumps(FORM), "rates.dmn": TABLE, "claim.bpmn": one_task("claim", "desk", link)})
        cls.site.deploy(one_task("plain", "desk"), one_task("secret", "board"), one_task("many", "=team"))
        api.call("POST", "/v2/groups", {"groupId": "desk", "name": "Desk"})
        cls.emil, cls.mona = map(cls.worker, ["emil", "mona"])
        grant = {"ownerId": "emil", "ownerType": "USER", "resourceType": "USER_TASK", "permissionTypes": ["UPDATE"]}
        api.call("POST", "/v2/authorizations", grant | {"resourcePropertyName": "assignee"})

    @classmethod
    def worker(cls, name):
        cls.api.call("POST", "/v2/users", {"username": name})
        for membership in ["roles/task-worker", "groups/desk"]:
            cls.api.call("PUT", f"/v2/{membership}/users/{name}")
        client = Api(cls.api.url)
        client.authorization = "Bearer " + cls.api.call("POST", "/thalweg/v1/tokens", {"username": name})["token"]
        return client

    def task(self, name, **variables):
        key = self.site.begin(name, **variables)
        return wait_for("a task", lambda: self.api.search("/v2/user-tasks", processInstanceKey=key))[0]["userTaskKey"]

    def found(self, client, query, **conditions):
        """The values that each task shows, by its key."""
        page = client.call("POST", f"{INBOX}/tasks/search?{query}", {"filter": {"state": "CREATED"} | conditions})
        details = {item["userTaskKey"]: page["details"].get(item["userTaskKey"], []) for item in page["items"]}
        return {key: [(one["label"], one["value"]) for one in shown] for key, shown in details.items()}

    def test_a_search_finds_only_what_the_task_shows(self):
        shown = self.task("claim", customer="Jörg Müller", amount=12.5, salary="ninety", note="private")
        self.task("claim", customer="Jörg Maier")
        formless = self.task("plain", customer="Müller")
        self.task("secret", customer="Müller")

        values = [("Customer", "Jörg Müller"), ("Amount", "12.5")]
        self.assertEqual(self.found(self.mona, "text=M%C3%9CLLER%20j%C3%B6rg"), {shown: values})
        for word in ["ninety", "private"]:
            self.assertEqual(self.found(self.mona, f"text={word}"), {})
        self.assertEqual(self.found(self.mona, "", userTaskKey=formless), {formless: []})
        self.assertEqual(self.found(self.api, "", userTaskKey=formless), {formless: [("customer", "Müller")]})
        self.assertEqual(len(self.found(self.api, "text=m%C3%BCller")), 3)

        self.mona.call("POST", f"{INBOX}/tasks/{shown}/completion", {"values": {"amount": 13}})
        self.assertEqual(self.found(self.emil, "", state="COMPLETED", userTaskKey=shown), {shown: []})

    def test_a_search_reads_every_open_task(self):
        loop = '<extensionElements><zeebe:loopCharacteristics inputCollection="=names" inputElement="name"/></extensionElements>'
        task = f"""<userTask id="look"><extensionElements><zeebe:userTask/></extensionElements>
            <multiInstanceLoopCharacteristics>{loop}</multiInstanceLoopCharacteristics></userTask>"""
        self.site.deploy(process("crowd", task + flows("start", "look", "end")))
        key = self.site.begin("crowd", names=[f"guest{number:04}" for number in range(2100)])
        self.addCleanup(self.api.call, "POST", f"/v2/process-instances/{key}/cancellation", {})
        (shown,) = wait_for("the last task", lambda: self.found(self.api, "text=guest2099")).values()
        self.assertIn(("name", "guest2099"), shown)
        self.assertEqual(self.api.call("POST", f"{INBOX}/tasks/search?text=guest", {})["page"]["totalItems"], 2100)

    def test_a_search_finds_numbers_and_dates_as_people_write_them(self):
        key = self.task("claim", customer="Zed", amount=1499.5, fee=1234567.25, day="2030-09-05T22:30:00Z")

        def finds(text):
            query = urlencode({"text": text, "timeZone": "Europe/Berlin"}).replace("+", "%20")
            return key in self.found(self.mona, query, userTaskKey=key)

        numbers = ["1.499,5", "1,499.5", "1499,5", "1’499.5", "1 499,5", "1.499", "Amount: 1.499,5", "12,34,567.25"]
        dates = ["06.09.2030", "06.09.2030, 00:30", "Sep 6, 2030, 12:30 AM", "6 Sept 2030", "2030-09-05", "desk · Zed"]
        self.assertEqual([text for text in numbers + dates if not finds(text)], [])
        self.assertEqual([text for text in ["1.499,6", "14,99", "1.4", "05.09.2030", "Salary"] if finds(text)], [])

    def test_a_person_sees_what_they_have_submitted_whatever_happens_later(self):
        later = '<scriptTask id="later"><extensionElements><zeebe:script expression="=&quot;secret&quot;" '
        later += 'resultVariable="customer"/></extensionElements></scriptTask>' + flows("look", "later", "end")
        model = one_task("changed", "desk", '<zeebe:formDefinition formId="claim"/>')
        self.site.deploy(model.replace(flows("look", "end"), later))
        key, formless = self.task("changed", customer="Kept", amount=1), self.task("plain")
        self.assertEqual(self.mona.call("GET", f"{INBOX}/tasks/{key}/summary")["instructions"], "Check *both* sums & sign.")

        self.mona.call("POST", f"{INBOX}/tasks/{key}/completion", {"values": {"amount": "4200"}})
        self.mona.call("POST", f"{INBOX}/tasks/{formless}/completion", {"values": {"ok": True}})

        own = {"state": "COMPLETED", "userTaskKey": key}
        values = [("Customer", "Kept"), ("Amount", "4200")]
        self.assertEqual(self.found(self.mona, "submitted=true&text=4.200", **own), {key: values})
        self.assertEqual(self.found(self.emil, "submitted=true", **own), {})
        mona, emil, root = (one.call("GET", f"{INBOX}/tasks/{key}/summary") for one in [self.mona, self.emil, self.api])
        self.assertEqual((mona["completedBy"], [node.get("value") for node in mona["components"]]), ("mona", ["Kept", "4200", None]))
        self.assertEqual((root, emil["components"], emil["completedBy"]), (mona, None, "mona"))
        self.assertEqual(self.mona.call("GET", f"{INBOX}/tasks/{formless}/summary")["variables"], [{"name": "ok", "json": "true"}])

    def test_a_submission_that_a_listener_has_denied_is_not_shown(self):
        listener = '<zeebe:taskListeners><zeebe:taskListener eventType="completing" type="judge"/></zeebe:taskListeners>'
        self.site.deploy(one_task("judged", "desk", listener))

        def judged(key, path, body, is_denied):
            with ThreadPoolExecutor() as pool:
                reply = pool.submit(self.mona.send, "POST", path, body)
                poll = {"type": "judge", "timeout": 600_000, "maxJobsToActivate": 1}
                [job] = wait_for("the listener", lambda: self.api.call("POST", "/v2/jobs/activation", poll)["jobs"])
                self.api.call("POST", f"/v2/jobs/{job['jobKey']}/completion", {"result": {"type": "userTask", "denied": is_denied}})
                reply.result()
            return self.api.call("GET", f"{INBOX}/tasks/{key}/summary")["variables"]

        first, second = self.task("judged"), self.task("judged")
        self.assertEqual(judged(first, f"{INBOX}/tasks/{first}/completion", {}, False), [])
        self.assertIsNone(judged(second, f"{INBOX}/tasks/{second}/completion", {}, True))
        self.assertIsNone(judged(second, f"/v2/user-tasks/{second}/completion", {}, False))

    def test_people_are_told_once_of_their_new_and_overdue_tasks(self):
        path, wish = f"{INBOX}/mail", {"newTasks": True, "overdueTasks": True, "address": "mona@example.com"}
        self.assertEqual(self.mona.send("PUT", path, wish)[0], 409)
        name = "thalweg-task-mail.bundle.yaml"
        self.api.deploy({name: (PROJECT / "docs/examples/mail" / name).read_text()})
        self.assertEqual(self.mona.send("PUT", path, wish | {"address": "a@example.com, b@example.com"})[0], 400)
        self.mona.call("PUT", path, wish)
        self.addCleanup(self.mona.call, "PUT", path, {})
        self.assertEqual(self.mona.call("GET", path), wish | {"isAddressFixed": False, "isAvailable": True})

        def told(*expected):
            """Waits until each task has been named. Storing a wish begins a round at once."""
            self.mona.call("PUT", path, wish)

            def named():
                runs = self.api.search("/v2/process-instances", processDefinitionId="thalweg-task-mail")
                scopes = {"$in": ["1"] + [run["processInstanceKey"] for run in runs]}
                lists = self.api.search("/v2/variables", scopeKey=scopes, name={"$in": ["newTasks", "overdueTasks"]})
                found = sorted((one["name"], task["key"]) for one in lists for task in json.loads(one["value"]))
                return set(expected) <= set(found) and found

            self.assertEqual(wait_for("the mail", named), sorted(expected))

        self.task("secret")
        key = self.task("plain")
        told(("newTasks", key))
        self.mona.call("POST", f"/v2/user-tasks/{key}/assignment", {"assignee": "mona"})
        handed = self.task("secret")
        self.api.call("POST", f"/v2/user-tasks/{handed}/assignment", {"assignee": "mona"})
        self.addCleanup(self.api.call, "DELETE", f"/v2/user-tasks/{handed}/assignee")
        told(("newTasks", key), ("newTasks", handed))
        self.api.call("PATCH", f"/v2/user-tasks/{key}", {"changeset": {"dueDate": datetime.now(UTC).isoformat()}})
        told(("newTasks", key), ("newTasks", handed), ("overdueTasks", key))
        mails = self.api.search("/v2/variables", name="to")
        self.assertEqual({one["value"] for one in mails}, {'"mona@example.com"'})

        # A bundle that refuses its start loses no mail.
        self.api.deploy({name: "name: thalweg-task-mail\ninputs: {to: string}\nsteps: [{id: a, set: 1}]"})
        late = self.task("plain")
        self.mona.call("PUT", path, wish)
        wait_for("the alarm", lambda: "task-mail:task-mail" in json.dumps(self.api.call("GET", "/thalweg/v1/alarms")))
        self.api.deploy({name: (PROJECT / "docs/examples/mail" / name).read_text()})
        told(("newTasks", key), ("newTasks", handed), ("overdueTasks", key), ("newTasks", late))

    def test_the_mail_of_a_namesake_leaves_out_earlier_tasks(self):
        def assigned():
            key = self.task("secret")
            self.api.call("POST", f"/v2/user-tasks/{key}/assignment", {"assignee": "nina"})
            self.addCleanup(self.api.call, "DELETE", f"/v2/user-tasks/{key}/assignee")
            return key

        def told():
            mails = self.api.search("/v2/variables", name="to", value='"nina@example.com"')
            scopes = {"$in": ["1"] + [one["processInstanceKey"] for one in mails]}
            lists = self.api.search("/v2/variables", scopeKey=scopes, name="overdueTasks")
            return [task["key"] for one in lists for task in json.loads(one["value"])]

        name = "thalweg-task-mail.bundle.yaml"
        self.api.deploy({name: (PROJECT / "docs/examples/mail" / name).read_text()})
        self.worker("nina")
        earlier = assigned()
        self.api.call("DELETE", "/v2/users/nina")
        nina = self.worker("nina")
        own = assigned()
        path, wish = f"{INBOX}/mail", {"overdueTasks": True, "address": "nina@example.com"}
        nina.call("PUT", path, wish)
        self.addCleanup(nina.call, "PUT", path, {})
        for key in [earlier, own]:
            self.api.call("PATCH", f"/v2/user-tasks/{key}", {"changeset": {"dueDate": datetime.now(UTC).isoformat()}})
        nina.call("PUT", path, wish)

        self.assertEqual(wait_for("the mail", told), [own])

    def test_the_filters_offer_all_that_the_caller_may_read(self):
        for number in range(260):
            self.site.begin("many", team=f"team{number // 100}")
        self.task("secret")
        self.task("plain")

        def offered(client):
            choices = client.call("POST", f"{INBOX}/filters/search", {"filter": {"state": "CREATED"}})
            return {item["processDefinitionId"] for item in choices["items"]} - {"claim"}, choices["groups"]

        self.assertEqual(offered(self.api), ({"many", "plain", "secret"}, ["board", "desk", "team0", "team1", "team2"]))
        self.assertEqual(offered(self.mona), ({"plain"}, ["desk"]))

    def test_a_draft_belongs_to_one_person(self):
        key = self.task("claim")
        path = f"{INBOX}/tasks/{key}/draft"
        self.emil.call("PUT", path, {"values": {"amount": "1"}})
        self.emil.call("PUT", f"{path}?person=mona", {"values": {"amount": "2"}})
        drafts = [client.call("GET", f"{path}?person=emil")["values"] for client in [self.emil, self.mona]]
        self.assertEqual(drafts, [{"amount": "2"}, None])
        self.assertEqual(self.emil.send("PUT", path, {"values": {"a": "x" * 1_100_000}})[0], 400)
        self.assertEqual(self.emil.send("PUT", f"{INBOX}/tasks/{self.task('secret')}/draft", {"values": {}})[0], 403)
        self.emil.call("PUT", path, {})
        self.assertIsNone(self.emil.call("GET", path)["values"])
        self.emil.call("POST", f"{INBOX}/tasks/{key}/completion", {})
        self.assertEqual(self.emil.send("PUT", path, {"values": {"amount": "3"}})[0], 404)

    def test_a_delegation_to_an_unknown_name_is_confirmed_and_taken_back(self):
        key = self.task("claim", customer="Delegated")
        path = f"{INBOX}/tasks/{key}/delegation"
        self.assertEqual(self.emil.send("POST", path, {"assignee": "mona"})[0], 403)
        self.emil.call("POST", f"/v2/user-tasks/{key}/assignment", {"assignee": "emil"})
        status, problem = self.emil.send("POST", path, {"assignee": "moan"})
        self.assertEqual((status, problem["title"]), (409, "UNKNOWN_ASSIGNEE"))
        self.emil.call("POST", path, {"assignee": "moan", "allowUnknown": True})
        self.assertEqual([self.found(one, "delegated=true") for one in [self.emil, self.mona]], [{key: []}, {}])
        self.assertEqual(self.api.send("DELETE", path)[0], 403)

        self.emil.call("DELETE", path)

        self.assertEqual(self.api.call("GET", f"/v2/user-tasks/{key}")["assignee"], "emil")
        self.emil.call("POST", path, {"assignee": "mona"})
        self.api.call("POST", f"/v2/user-tasks/{key}/assignment", {"assignee": "anybody"})
        self.assertEqual((self.emil.send("DELETE", path)[0], self.found(self.emil, "delegated=true")), (403, {}))

    def test_a_file_is_found_as_a_process_was_deployed_with_it(self):
        [definition] = self.api.search("/v2/process-definitions", processDefinitionId="claim")
        self.api.deploy({"claim.form": json.dumps(FORM | {"versionTag": "new"})})

        def content(query):
            [file] = self.api.call("GET", f"/thalweg/v1/deployed-files?{query}")["items"]
            return base64.b64decode(file["content"]).decode()

        self.assertIn("versionTag", content("kind=form&id=claim"))
        self.assertEqual(
            content(f"kind=form&id=claim&deployedWith={definition['processDefinitionKey']}"), json.dumps(FORM)
        )
        self.assertEqual(content("kind=decision&id=rate"), TABLE)
        self.assertIn("userTask", content("kind=process&id=plain"))
        self.assertEqual(
            [(form["formId"], form["version"]) for form in self.api.call("GET", "/thalweg/v1/forms")["items"]],
            [("claim", 2)],
        )
        self.assertEqual(self.mona.call("GET", "/thalweg/v1/forms")["items"], [])
        self.assertEqual(self.mona.send("GET", "/thalweg/v1/deployed-files?kind=form&id=claim")[0], 404)

    def test_files_are_tried_without_being_deployed(self):
        def decided(days):
            body = {"content": TABLE, "decisionId": "rate", "variables": {"days": days}}
            return self.api.call("POST", "/thalweg/v1/trials/decision", body)

        self.assertEqual((decided(1)["result"], decided(1)["matchedRules"]), ("0.1", [1]))
        self.assertIn("UNIQUE", decided(4)["failure"])
        broken = self.api.call("POST", "/thalweg/v1/trials/decision", {"content": TABLE.replace("&lt; 5", "&lt; (")})
        self.assertEqual([finding["line"] for finding in broken["findings"]], [3])
        body = {"content": json.dumps(FORM), "variables": {"customer": "A"}, "values": {"amount": "1.50"}}
        self.assertEqual(
            json.loads(self.api.call("POST", "/thalweg/v1/trials/form", body)["result"]),
            {"customer": "A", "amount": 1.5},
        )
        self.assertEqual(len(self.api.call("POST", "/thalweg/v1/trials/form", {"content": "{"})["findings"]), 1)
