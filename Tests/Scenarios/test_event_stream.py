"""The durable stream of CloudEvents on one server: its types, cursors, permissions, retention and restore."""

import base64
import hmac
import random
import re
import subprocess
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from datetime import datetime
from urllib.request import Request

from change_models import boundary, scope, timer
from event_stream import (
    ONE_TASK_EVENTS,
    READ,
    activate,
    kind,
    latest,
    one_task,
    outline,
    read,
    start,
    user_task,
    wait_until_archived,
)
from harness import PROJECT, SEED, Api, Server, binary_under_test, free_port, start_thalweg, temporary_folder, wait_for
from projects import message, model
from servers import OPENER
from webdav import basic

PASSWORD = "correct horse battery staple"
REFERENCE = (PROJECT / "docs/reference/event-types.md").read_text()


def finish(api, process, **request):
    """Runs one instance of a model like `one-task`, and returns its key."""
    key = start(api, process, **request)
    for job in activate(api, process):
        api.call("POST", f"/v2/jobs/{job['jobKey']}/completion", {})
    return key


class Stream(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.thalweg = start_thalweg(cls.addClassCleanup, runner=False)
        cls.api = cls.thalweg.api
        latest(cls.api)

    def setUp(self):
        self.cursor = latest(self.api)

    def news(self, *types):
        """The events since the last call, by default those of instances. Each has to be in the reference."""
        types = types or ("instance.*", "element.*", "job.*")
        events, self.cursor = read(self.api, self.cursor, types=[f"thalweg.{name}" for name in types])
        for event in events:
            self.assertIn(f"`{kind(event)}`", REFERENCE)
            self.assertEqual([name for name in [*event, *event["data"]] if f"`{name}`" not in REFERENCE], [])
        return events

    def awaited(self, count, pattern, is_wanted=lambda event: True):
        """The wanted news, once there are at least so many."""
        events = []

        def are_enough():
            events.extend(filter(is_wanted, self.news(pattern)))
            return len(events) >= count

        wait_for(f"{count} events of {pattern}", are_enough)
        return events

    def kinds(self, *types):
        return [kind(event) for event in self.news(*types)]

    def test_an_instance_is_a_series_of_cloud_events(self):
        self.api.deploy(one_task("plain"))
        key = finish(self.api, "plain", businessId="order-7")
        events = self.news()
        self.assertEqual(outline(events, key), ONE_TASK_EVENTS)
        self.assertEqual(len({event["id"] for event in events}), len(ONE_TASK_EVENTS))
        instance = self.api.call("GET", f"/v2/process-instances/{key}")
        self.assertEqual(
            events[-1],
            {
                "specversion": "1.0",
                "id": events[-1]["id"],
                "type": "thalweg.instance.completed",
                "source": "/processes/plain",
                "subject": key,
                "time": instance["endDate"],
                "tenantid": "<default>",
                "partitionkey": key,
                "authtype": "unauthenticated",
                "dataschema": "urn:thalweg.instance.completed:1",
                "datacontenttype": "application/json",
                "data": {
                    "processInstanceKey": key,
                    "processDefinitionKey": instance["processDefinitionKey"],
                    "processDefinitionId": "plain",
                    "processDefinitionVersion": 1,
                    "businessId": "order-7",
                    "parentProcessInstanceKey": None,
                    "startedAt": round(datetime.fromisoformat(instance["startDate"]).timestamp() * 1000),
                },
            },
        )
        (job,) = self.api.search("/v2/jobs", processInstanceKey=key)
        jobs = {(event["subject"], event["data"]["jobType"]) for event in events if ".job." in event["type"]}
        self.assertEqual(jobs, {(job["jobKey"], "plain")})

    def test_jobs_and_incidents(self):
        self.api.deploy(one_task("shaky"))
        start(self.api, "shaky")
        job = activate(self.api, "shaky", timeout=1)[0]["jobKey"]
        activate(self.api, "shaky")
        self.assertEqual(self.kinds("job.*"), ["job.created", "job.activated", "job.timed-out", "job.activated"])

        # The second failure leaves the job exactly as the first did.
        for _ in range(2):
            self.api.call("POST", f"/v2/jobs/{job}/failure", {"retries": 3, "retryBackOff": 1})
            activate(self.api, "shaky")
            events = self.news("job.*")
            self.assertEqual([kind(event) for event in events], ["job.failed", "job.updated", "job.activated"])
            self.assertEqual(events[1]["authtype"], "system")

        self.api.call("POST", f"/v2/jobs/{job}/failure", {"retries": 0, "errorMessage": "no paper"})
        failed, incident = self.news("job.*", "incident.*")
        self.assertEqual((kind(failed), failed["data"]["retries"]), ("job.failed", 0))
        self.assertEqual((incident["data"]["errorMessage"], incident["data"]["jobKey"]), ("no paper", job))
        self.api.call("PATCH", f"/v2/jobs/{job}", {"changeset": {"retries": 1}})
        self.api.call("POST", f"/v2/incidents/{incident['subject']}/resolution", {})
        self.assertEqual(self.kinds("job.*", "incident.*"), ["job.updated", "incident.resolved", "job.updated"])
        activate(self.api, "shaky")
        self.api.call("POST", f"/v2/jobs/{job}/error", {"errorCode": "jam"})
        self.assertEqual(self.kinds("job.*", "incident.*"), ["job.activated", "job.error-thrown", "incident.created"])

    def test_what_operators_do_to_an_instance(self):
        self.api.deploy(one_task("before") | one_task("after"))
        key = start(self.api, "before")
        path = f"/v2/process-instances/{key}"
        (target,) = self.api.search("/v2/process-definitions", processDefinitionId="after")
        self.news()
        self.api.call("POST", f"{path}/suspension", {})
        self.assertCountEqual(self.kinds(), ["instance.suspended", "job.suspended"])
        self.api.call("POST", f"{path}/resumption", {})
        self.assertCountEqual(self.kinds(), ["instance.resumed", "job.resumed"])
        self.api.call("POST", f"{path}/business-id-assignment", {"businessId": "late"})
        self.assertEqual([(kind(e), e["data"]["businessId"]) for e in self.news()], [("instance.updated", "late")])

        mapping = [{"sourceElementId": "Task_Work", "targetElementId": "Task_Work"}]
        plan = {"targetProcessDefinitionKey": target["processDefinitionKey"], "mappingInstructions": mapping}
        self.api.call("POST", f"{path}/migration", plan)
        migrated = {kind(event): event["source"] for event in self.news("instance.*", "element.*")}
        self.assertEqual(migrated, {"instance.migrated": "/processes/after", "element.migrated": "/processes/after"})

        self.thalweg.cli("change", key, "--insert", "extra", "--after", "Task_Work", "--reason", "Customer wish")
        (change,) = self.news("instance.changed")
        self.assertEqual((change["subject"], change["data"]["reason"]), (key, "Customer wish"))
        self.api.call("POST", f"{path}/cancellation", {})
        self.assertEqual(self.kinds(), ["job.canceled", "element.terminated", "instance.terminated"])

        before, _ = read(self.api, "earliest", types=["thalweg.job.*"])
        self.api.call("POST", f"{path}/deletion", {})
        self.assertEqual([(kind(event), event["subject"]) for event in self.news()], [("instance.deleted", key)])
        for event in before:
            if event["partitionkey"] == key:
                event["data"]["businessId"] = None
        self.assertEqual(read(self.api, "earliest", types=["thalweg.job.*"])[0], before)

    def test_variables_and_user_tasks(self):
        self.api.deploy(user_task("manual"))
        key = start(self.api, "manual", variables={"total": {"net": 1.5}})
        self.api.call("PUT", f"/v2/element-instances/{key}/variables", {"variables": {"total": "x" * 40_000}})
        variables = [(kind(e), *map(e["data"].get, ("name", "value", "isTruncated"))) for e in self.news("variable.*")]
        expected = [("variable.created", "total", {"net": 1.5}, False), ("variable.updated", "total", None, True)]
        self.assertEqual(variables, expected)

        (task,) = self.api.search("/v2/user-tasks", processInstanceKey=key)
        path = f"/v2/user-tasks/{task['userTaskKey']}"
        self.api.call("POST", f"{path}/assignment", {"assignee": "ada"})
        self.api.call("PATCH", path, {"changeset": {"priority": 70}})
        self.api.call("POST", f"{path}/completion", {})
        self.api.call("POST", f"/v2/process-instances/{start(self.api, 'manual')}/cancellation", {})
        self.assertEqual(
            [(kind(event), event["data"]["assignee"]) for event in self.news("task.*")],
            [
                ("task.assigned", "ada"),
                ("task.updated", "ada"),
                ("task.completed", "ada"),
                ("task.created", None),
                ("task.canceled", None),
            ],
        )

    def test_decisions_objects_runs_and_alarms(self):
        self.api.deploy({"discount.dmn": (PROJECT / "docs/examples/decisions/discount.dmn").read_text()})
        request = {"decisionDefinitionId": "discount", "variables": {"customer": "gold", "total": 1}}
        evaluation = self.api.call("POST", "/v2/decision-definitions/evaluation", request)["decisionEvaluationKey"]
        self.api.call("POST", f"/v2/decision-instances/{evaluation}/deletion", {})
        own = [kind(event) for event in self.news("decision.*") if event["source"] == "/decisions/discount"]
        self.assertEqual(own, ["decision.evaluated", "decision.deleted"])

        for value in (1, 2):
            self.api.call("PUT", "/thalweg/v1/objects/notes/a", value)
        self.api.call("DELETE", "/thalweg/v1/objects/notes/a")
        self.assertCountEqual(
            [(kind(event), event["data"]["name"], event["data"]["version"]) for event in self.news("object.*")],
            [
                ("object.created", "a", 1),
                ("object.updated", "a", 2),
                ("object.version-deleted", "a", 1),
                ("object.deleted", "a", 2),
            ],
        )

        self.api.deploy(one_task("nightly"))
        schedule = {"processDefinitionId": "nightly", "at": "2999-01-01", "timeZone": "UTC"}
        self.api.call("PUT", "/thalweg/v1/schedules/nightly", schedule)
        run = self.api.call("POST", "/thalweg/v1/schedules/nightly/runs", {})["runKey"]
        self.api.call("POST", f"/v2/jobs/{activate(self.api, 'nightly')[0]['jobKey']}/completion", {})
        runs = [(kind(event), event["subject"]) for event in self.awaited(3, "run.*")]
        self.assertEqual(runs, [("run.queued", run), ("run.started", run), ("run.completed", run)])

        self.api.call("POST", "/thalweg/v1/alarms/silence", {"match": "disk*", "seconds": 60, "comment": "known"})
        self.api.call("POST", "/thalweg/v1/alarms/unsilence", {"match": "disk*"})
        alarms = [(kind(e), e["subject"], e["data"]["text"]) for e in self.news("alarm.silenced", "alarm.unsilenced")]
        self.assertEqual(alarms, [("alarm.silenced", "disk*", "known"), ("alarm.unsilenced", "disk*", "")])

    def test_deployments_messages_and_timers(self):
        paid = (
            '<intermediateCatchEvent id="paid"><messageEventDefinition messageRef="m_paid"/></intermediateCatchEvent>'
        )
        wait = f'<intermediateCatchEvent id="pause">{timer("PT0.01S")}</intermediateCatchEvent>'
        late = boundary("late", "sub", timer("P1D"))
        text = model(
            "triggered", "start sub pause end", scope("sub", "start_1 paid", paid), wait, late, roots=message("paid")
        )
        self.api.deploy({"triggered.bpmn": text, "note.txt": "a"})
        deployed = {kind(event): event for event in self.news("process.*", "resource.*")}
        sources = {name: event["source"] for name, event in deployed.items()}
        self.assertEqual(
            sources, {"process.deployed": "/processes/triggered", "resource.deployed": "/resources/note.txt"}
        )

        key = start(self.api, "triggered", variables={"key": "a"})
        self.api.call("POST", "/v2/messages/publication", {"name": "paid", "correlationKey": "a"})
        wait_for("the end", lambda: self.api.call("GET", f"/v2/process-instances/{key}")["endDate"])
        found = [(kind(event), event["data"].get("elementId")) for event in self.news("message.*", "timer.*")]
        expected = [("timer.scheduled", "late"), ("message.published", None), ("message.correlated", "paid")]
        self.assertEqual(
            found, [*expected, ("timer.canceled", "late"), ("timer.scheduled", "pause"), ("timer.fired", "pause")]
        )

        for event in deployed.values():
            self.api.call("POST", f"/v2/resources/{event['subject']}/deletion", {})
        self.assertCountEqual(self.kinds("process.*", "resource.*"), ["process.deleted", "resource.deleted"])

    def test_an_alarm_from_its_start_to_its_end(self):
        model = one_task("alarming")["alarming.bpmn"].replace('type="alarming"', 'type="thalweg:alarm"')
        self.api.deploy({"alarming.bpmn": model})
        start(self.api, "alarming")
        (job,) = activate(self.api, "thalweg:alarm", withLease=True)
        path = f"/thalweg/v1/jobs/{job['jobKey']}/alarm"
        request = {"jobLeaseToken": job["jobLeaseToken"], "name": "paperjam"}
        self.api.call("POST", path, request)
        (raised,) = wait_for("the alarm", lambda: [e for e in self.news("alarm.*") if "paperjam" in e["subject"]])
        self.assertEqual((kind(raised), raised["authtype"]), ("alarm.raised", "system"))
        self.assertEqual(raised["data"]["severity"], "warning")
        self.api.call("POST", "/thalweg/v1/alarms/acknowledge", {"id": raised["subject"]})
        self.api.call("POST", path, request | {"action": "clear"})
        later = [
            kind(event) for event in self.awaited(2, "alarm.*", lambda event: event["subject"] == raised["subject"])
        ]
        self.assertEqual(later, ["alarm.acknowledged", "alarm.cleared"])

    def test_a_webhook_is_the_actor_of_its_run(self):
        self.api.deploy(one_task("hooked"))
        key, now = b"k" * 32, str(int(time.time()))
        webhook = {"secret": "whsec_" + base64.b64encode(key).decode()}
        self.api.call("PUT", "/thalweg/v1/schedules/orders", {"processDefinitionId": "hooked", "webhook": webhook})
        signature = base64.b64encode(hmac.digest(key, f"a.{now}.{{}}".encode(), "sha256")).decode()
        headers = {"webhook-id": "a", "webhook-timestamp": now, "webhook-signature": f"v1,{signature}"}
        OPENER.open(Request(f"{self.api.url}/thalweg/v1/webhooks/orders", b"{}", headers)).close()
        (queued,) = self.news("run.queued")
        self.assertEqual((queued["authtype"], queued["authid"]), ("service_account", "webhook:orders"))

    def test_pages_of_any_size_have_the_same_events(self):
        self.api.deploy(one_task("paged"))
        for _ in range(3):
            finish(self.api, "paged", variables={"a": 1, "b": 2})
        everything = ["thalweg.instance.*", "thalweg.element.*", "thalweg.job.*", "thalweg.variable.*"]
        whole, _ = read(self.api, self.cursor, types=everything)
        self.assertEqual(len(whole), 3 * (len(ONE_TASK_EVENTS) + 2))
        for limit in (1, 2, 7):
            self.assertEqual(read(self.api, self.cursor, types=everything, limit=limit)[0], whole)
            self.assertEqual(len(self.api.call("POST", READ, {"after": self.cursor, "limit": limit})["items"]), limit)
        jobs, _ = read(self.api, self.cursor, types=["thalweg.job.*"], limit=2)
        self.assertEqual(jobs, [event for event in whole if ".job." in event["type"]])

    def test_a_request_waits_for_an_event_of_its_types(self):
        self.api.deploy(one_task("awaited"))
        request = {"after": self.cursor, "types": ["thalweg.instance.completed"]}
        self.assertEqual(self.api.call("POST", READ, request | {"requestTimeout": 50})["items"], [])
        with ThreadPoolExecutor(1) as pool:
            waiting = pool.submit(self.api.call, "POST", READ, request | {"requestTimeout": 60_000})
            key = finish(self.api, "awaited")
            self.assertEqual([event["subject"] for event in waiting.result()["items"]], [key])

    def test_bad_requests_and_mutated_cursors(self):
        for body, word in [
            ({}, "after"),
            ({"after": "yesterday"}, "'earliest', 'latest', a time or the cursor"),
            ({"after": "e1_1.1.0"}, "cursor"),
            ({"after": "latest", "types": ["*.created"]}, "only at the end"),
            ({"after": "latest", "limit": 10_001}, "10000"),
            ({"after": "latest", "requestTimeout": 60_001}, "60000"),
        ]:
            status, problem = self.api.send("POST", READ, body)
            self.assertEqual(status, 400, body)
            self.assertIn(word, problem["detail"])
        chance = random.Random(SEED)
        pieces = ["", "0", "z", ".", "_", "-1", "1y2p0ij32e8e7", "z" * 14, "é"]
        for _ in range(100):
            parts = re.split(r"([._])", self.cursor)
            parts[chance.randrange(len(parts))] = chance.choice(pieces)
            self.assertIn(self.api.send("POST", READ, {"after": "".join(parts), "limit": 1})[0], (200, 400), parts)


class Access(unittest.TestCase):
    def test_events_name_their_actor_and_keep_to_permissions_and_tenants(self):
        thalweg = start_thalweg(self.addCleanup, runner=False, options=["--auth", "--multi-tenancy"])
        root = thalweg.api
        root.call("POST", "/v2/setup/user", {"username": "root", "password": PASSWORD})
        root.authorization = basic("root", PASSWORD)
        root.authorization = "Bearer " + root.call("POST", "/thalweg/v1/tokens", {})["token"]
        cursor = latest(root)
        root.call("POST", "/v2/tenants", {"tenantId": "south", "name": "South"})

        def user(name, tenant, process, *permissions):
            root.call("POST", "/v2/users", {"username": name})
            root.call("PUT", f"/v2/tenants/{tenant}/users/{name}")
            owner = {"ownerId": name, "ownerType": "USER", "resourceType": "PROCESS_DEFINITION"}
            root.call("POST", "/v2/authorizations", owner | {"resourceId": process, "permissionTypes": permissions})
            api = Api(root.url)
            api.authorization = "Bearer " + root.call("POST", "/thalweg/v1/tokens", {"username": name})["token"]
            return api

        ada = user("ada", "%3Cdefault%3E", "open", "READ_PROCESS_INSTANCE", "CREATE_PROCESS_INSTANCE")
        eraser = user("eraser", "%3Cdefault%3E", "*", "READ_PROCESS_INSTANCE", "DELETE_PROCESS_INSTANCE")
        clerk = user("clerk", "%3Cdefault%3E", "secret", "READ_USER_TASK")
        stranger = user("stranger", "south", "*", "READ_PROCESS_INSTANCE", "READ_USER_TASK")
        root.deploy(one_task("open") | user_task("secret"))
        key = start(ada, "open")
        start(root, "secret")
        root.call("PUT", "/thalweg/v1/objects/notes/a", 1)
        root.call("POST", "/thalweg/v1/alarms/silence", {"match": "disk*", "seconds": 60})
        root.call("POST", "/v2/process-instances/cancellation", {"filter": {"processDefinitionId": "open"}})
        wait_for("the batch", lambda: read(root, cursor, types=["thalweg.instance.terminated"])[0])

        everything, _ = read(root, cursor)
        actors = {(kind(e), e["source"]): (e["authtype"], e.get("authid")) for e in everything}
        self.assertEqual(actors["job.created", "/processes/open"], ("user", "ada"))
        self.assertEqual(actors["instance.terminated", "/processes/open"], ("user", "root"))
        self.assertEqual(actors["object.created", "/collections/notes"], ("user", "root"))
        self.assertEqual(actors["alarm.silenced", "/alarms"], ("user", "root"))
        self.assertEqual(read(ada, cursor)[0], [event for event in everything if event.get("partitionkey") == key])
        self.assertEqual([kind(event) for event in read(clerk, cursor)[0]], ["task.created"])
        eraser.call("POST", f"/v2/process-instances/{key}/deletion", {})
        (deleted,), _ = read(eraser, cursor, types=["thalweg.instance.deleted"])
        self.assertEqual([deleted[name] for name in ("partitionkey", "tenantid")], [key, "<default>"])
        self.assertEqual(read(stranger, cursor)[0], [])
        self.assertEqual(Api(root.url).send("POST", READ, {"after": "earliest"})[0], 401)


class Durability(unittest.TestCase):
    def setUp(self):
        self.folder = temporary_folder(self.addCleanup)

    def serve(self, data, *options):
        port = free_port()
        command = [binary_under_test(), "serve", "--data", data, "--port", port, *options]
        self.server = Server(command, port, self.folder / "log", cwd=self.folder).start()
        self.addCleanup(self.server.stop)
        api = Api(f"http://127.0.0.1:{port}")
        latest(api)
        return api

    def command(self, *arguments):
        command = [binary_under_test(), *arguments]
        result = subprocess.run(command, cwd=self.folder, capture_output=True, text=True, check=False)
        self.assertEqual(result.returncode, 0, result.stderr)

    def history(self):
        """The bytes of its files, which come and go."""
        content = b""
        for file in self.folder.glob("data/history/1/*/*"):
            with suppress(FileNotFoundError):
                content += file.read_bytes() if file.suffix != ".db-shm" else b""
        return content

    def assert_expires(self, api, cursor):
        def refusal():
            status, problem = api.send("POST", READ, {"after": cursor, "limit": 1})
            return status not in (200, 503) and (status, problem["title"], "too old" in problem["detail"])

        self.assertEqual(wait_for("the cursor to expire", refusal), (410, "CURSOR_EXPIRED", True))

    def test_a_cursor_behind_the_retention_by_age_is_refused(self):
        api = self.serve("data", "--history-retention", "1h")
        old = latest(api)
        api.deploy(one_task("aged"))
        finish(api, "aged")
        running = start(api, "aged")
        # What is only in the log would get into a partition of the later time.
        wait_until_archived(self.folder / "data", "aged")
        self.server.stop()

        api = self.serve("data", "--history-retention", "1h", "--clock-ahead", "2h")
        self.assert_expires(api, old)
        recent = latest(api)
        key = finish(api, "aged")
        for cursor in (recent, "earliest"):
            self.assertEqual(outline(read(api, cursor)[0], key), ONE_TASK_EVENTS)
        story = api.call("GET", f"/thalweg/v1/process-instances/{running}/story")
        self.assertEqual((story["gaps"], story["items"][0]["action"]), (["EVENTS"], "instance.created"))

    def test_the_oldest_events_go_when_the_history_is_too_large(self):
        api = self.serve("data", "--history-megabytes", "8")
        old = latest(api)
        api.deploy(one_task("heavy"))
        chance, keys = random.Random(SEED), []

        def is_expired():
            noise = base64.b64encode(chance.randbytes(500_000)).decode()
            keys.append(start(api, "heavy", variables={"noise": noise}))
            return api.send("POST", READ, {"after": old, "limit": 1})[0] not in (200, 503)

        def oldest_kept():
            start(api, "heavy")
            status, page = api.send("POST", READ, {"after": "earliest", "types": ["thalweg.instance.created"]})
            return status == 200 and page["items"] and page["items"][0]["subject"] != keys[0]

        wait_for("the limit", is_expired)
        self.assertGreater(len(keys), 5)
        self.assert_expires(api, old)
        wait_for("the first instance's events to go", oldest_kept)
        wait_for("the disk space", lambda: len(self.history()) <= 8 << 20)

    def test_a_restore_keeps_ids_and_cursors(self):
        (self.folder / "backups").mkdir()
        api = self.serve("data", "--backup-dir", "backups", "--backup-every", "never", "--backup-log-every", "never")
        api.deploy(one_task("kept"))
        finish(api, "kept")
        middle = latest(api)
        api.call("POST", "/thalweg/v1/alarms/silence", {"match": "disk*", "seconds": 600})
        finish(api, "kept")
        types = ["thalweg.instance.*", "thalweg.element.*", "thalweg.job.*", "thalweg.alarm.silenced"]
        saved, later = read(api, "earliest", types=types)[0], read(api, middle, types=types)[0]
        self.command("backup", "--url", api.url)
        for _ in range(3):
            finish(api, "kept")
        api.call("POST", "/thalweg/v1/alarms/silence", {"match": "process:lost", "seconds": 600})
        lost = latest(api)
        self.server.stop()

        self.command("restore", "--from", "backups", "--data", "restored")
        api = self.serve("restored")
        self.assertEqual(read(api, "earliest", types=types)[0], saved)
        self.assertEqual(read(api, middle, types=types)[0], later)
        self.assertEqual(read(api, lost, types=types)[0], [])
        # The new log is first shorter, and then longer, than the one that was lost.
        restored = latest(api)
        api.call("POST", "/thalweg/v1/alarms/silence", {"match": "process:new", "seconds": 600})
        for count in (1, 6):
            for _ in range(count):
                finish(api, "kept")
            self.assertEqual(read(api, lost, types=types)[0], read(api, restored, types=types)[0])
        self.assertEqual(len(read(api, lost, types=types)[0]), 1 + 7 * len(ONE_TASK_EVENTS))


if __name__ == "__main__":
    unittest.main()
