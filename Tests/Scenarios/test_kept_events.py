"""An event that a trigger has accepted starts its run, or stays where an operator sees it."""

import base64
import json
import unittest

from harness import start_thalweg, wait_for
from projects import Folder, model, user_task

OWN = "/thalweg/v1"
WAITING = """<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" id="d" targetNamespace="t">
<message id="m" name="paid"><extensionElements><zeebe:subscription correlationKey="=order"/></extensionElements></message>
<process id="waiting" isExecutable="true"><startEvent id="s"/><receiveTask id="r" messageRef="m"/><endEvent id="e"/>
<sequenceFlow id="a" sourceRef="s" targetRef="r"/><sequenceFlow id="b" sourceRef="r" targetRef="e"/></process></definitions>"""


def bundle(name, inputs):
    return {f"{name}.bundle.yaml": json.dumps({"name": name, "inputs": inputs, "steps": [{"id": "one", "set": 1}]})}


def asking(name):
    return {f"{name}.bpmn": model(name, "start ask end", user_task("ask"))}


class KeptEvents(unittest.TestCase):
    """With three groups, most runs start in another group than that of their trigger."""

    @classmethod
    def setUpClass(cls):
        cls.thalweg = start_thalweg(cls.addClassCleanup, runner=False, options=["--groups", "3"])
        cls.api = cls.thalweg.api

    def trigger(self, name, **more):
        return self.api.call("PUT", f"{OWN}/schedules/{name}", {"processDefinitionId": name, "message": {"name": name}} | more)

    def send(self, name, count):
        for number in range(count):
            self.api.call("POST", "/v2/messages/publication", {"name": name, "correlationKey": f"order-{number}"})

    def await_runs(self, name, state, count):
        wait_for(f"{count} runs that are {state}", lambda: len(self.thalweg.runs(name, state=state)) == count)

    def letters(self, name):
        return [json.loads(line) for line in self.thalweg.cli("schedules", "dead-letters", name, "--json").stdout.splitlines()]

    def test_refused_events_are_kept_until_they_are_replayed_or_discarded(self):
        self.api.deploy(bundle("strict", {"region": "string"}))
        self.assertIn("'region'", self.trigger("strict")["warnings"][0])
        self.send("strict", 6)
        letters = wait_for("the dead letters", lambda: len(found := self.letters("strict")) == 6 and found)
        self.assertEqual({one["variables"]["trigger"]["correlationKey"] for one in letters}, {f"order-{n}" for n in range(6)})
        wait_for("the metric", lambda: "thalweg_schedule_dead_letters 6" in self.api.call("GET", "/metrics"))
        self.assertIn("--discard-unread", self.thalweg.cli("schedules", "delete", "strict", check=False).stderr)
        self.assertIn("was not found", self.thalweg.cli("schedules", "dead-letters", "stirct", check=False).stderr)
        self.assertIn("dead letter 5 of", self.thalweg.cli("schedules", "replay", "strict", "--letter", 5, check=False).stderr)
        self.thalweg.cli("schedules", "discard", "strict", "--letter", letters[0]["deadLetterKey"])
        self.assertNotIn("warnings", self.trigger("strict", variables={"region": "north"}))
        self.assertIn("queued: 5", self.thalweg.cli("schedules", "replay", "strict").stdout)
        self.await_runs("strict", "COMPLETED", 5)
        self.assertEqual(self.letters("strict"), [])

    def test_whoever_breaks_a_schedule_is_warned(self):
        self.api.deploy(bundle("taxed", {"tax": "number"}))
        self.trigger("taxed", variables={"tax": 7})
        folder = Folder(self.addCleanup, bundle("taxed", {"rate": {"type": "number", "default": 19}}))
        result = self.thalweg.cli("deploy", folder.path / "taxed.bundle.yaml", "--strict", check=False)
        self.assertRegex(result.stderr, "warning: The schedule 'taxed' .* has no input 'tax'")
        self.assertEqual(result.returncode, 1)
        keys = [one["processDefinitionKey"] for one in self.api.search("/v2/process-definitions", processDefinitionId="taxed")]
        self.assertIn("'taxed' cannot start its runs", self.thalweg.cli("delete", *keys).stderr)
        self.send("taxed", 1)
        wait_for("the stop", lambda: self.api.call("GET", f"{OWN}/schedules/taxed")["state"] == "BROKEN")
        self.assertIn("queued runs: 1", self.thalweg.cli("schedules", "delete", "taxed", "--discard-unread").stdout)

    def test_open_tasks_do_not_stall_a_trigger(self):
        self.api.deploy(asking("open"))
        self.trigger("open")
        self.send("open", 110)
        wait_for("all instances", lambda: self.api.call("GET", f"{OWN}/schedules/open")["runningRuns"] == 110)

    def test_a_trigger_publishes_messages(self):
        self.api.deploy({"waiting.bpmn": WAITING})
        for number in range(5):
            self.api.call("POST", "/v2/process-instances", {"processDefinitionId": "waiting", "variables": {"order": f"order-{number}"}})
        self.assertIn("'triger'", self.trigger("waiting", publish={"name": "paid", "correlationKey": "=triger.id"})["warnings"][0])
        publish = {"name": "paid", "correlationKey": "=trigger.correlationKey", "timeToLive": "PT2S"}
        self.assertNotIn("warnings", self.trigger("waiting", publish=publish))
        self.send("waiting", 6)
        self.await_runs("waiting", "COMPLETED", 6)

        def expired():
            lines = self.api.call("GET", "/metrics").splitlines()
            return sum(int(line.split()[-1]) for line in lines if line.startswith("thalweg_schedule_messages_expired_total"))

        wait_for("the expiry", expired)
        self.assertEqual(len(self.api.search("/v2/process-instances", processDefinitionId="waiting", state="COMPLETED")), 5)
        self.assertEqual((expired(), self.letters("waiting")), (1, []))


class UntakenMessages(unittest.TestCase):
    def test_they_become_dead_letters_and_can_be_replayed(self):
        thalweg = start_thalweg(self.addCleanup, options=["--groups", "3"])
        path = f"{OWN}/schedules/early"

        def start(order):
            thalweg.api.call("POST", "/v2/process-instances", {"processDefinitionId": "waiting", "variables": {"order": order}})

        def await_completed(count):
            wait_for("the payments", lambda: len(thalweg.api.search("/v2/process-instances", processDefinitionId="waiting", state="COMPLETED")) == count)

        thalweg.api.deploy({"waiting.bpmn": WAITING})
        publish = {"name": "paid", "correlationKey": "=trigger.data.order"}
        thalweg.api.call("PUT", path, {"processDefinitionId": "waiting", "event": {"type": "paid"}, "publish": publish, "keepRuns": 3})
        for number in range(6):
            thalweg.api.call("POST", f"{OWN}/events", {"type": "paid", "data": {"order": f"order-{number}"}})
        wait_for("the messages", lambda: len(thalweg.api.search(f"{OWN}/buffered-messages", name="paid")) == 6)
        start("order-0")
        # The message of a step waits too.
        thalweg.run_bundle("name: pay\nsteps: [{id: a, message: {name: paid, correlationKey: by-step}}]")
        start("by-step")
        await_completed(2)

        thalweg.kill_node(1)
        thalweg.options += ["--clock-ahead", "2h"]
        thalweg.restart_node(1)
        wait_for("the dead letters", lambda: thalweg.api.call("GET", path)["deadLetters"] == 5)
        self.assertIn("no instance has taken", thalweg.cli("schedules", "dead-letters", "early", "--json").stdout)
        for number in range(1, 6):
            start(f"order-{number}")
        self.assertEqual(thalweg.api.call("POST", f"{path}/dead-letters/replay", {}), {"count": 5})
        await_completed(7)


class Tenants(unittest.TestCase):
    def test_a_trigger_obeys_the_quota_and_stops_with_its_tenant(self):
        api = start_thalweg(self.addCleanup, runner=False, options=["--auth", "--multi-tenancy"]).api
        api.call("POST", "/v2/setup/user", {"username": "ada", "password": "a long password"})
        api.authorization = "Basic " + base64.b64encode(b"ada:a long password").decode()
        api.authorization = "Bearer " + api.call("POST", f"{OWN}/tokens", {"name": "test"})["token"]
        api.call("POST", "/v2/tenants", {"tenantId": "north", "name": "North"})
        api.call("PUT", f"{OWN}/tenants/north/quota", {"runningInstances": 3})
        api.deploy(asking("open"), "north")
        path = f"{OWN}/schedules/open?tenantId=north"
        api.call("PUT", path, {"processDefinitionId": "open", "message": {"name": "go"}})

        def is_held_back():
            """A new quota takes a moment to apply, so this sends events until one waits."""
            shown = api.call("GET", path)
            if shown["queuedRuns"] == 0:
                api.call("POST", "/v2/messages/publication", {"name": "go", "tenantId": "north"})
            return shown["runningRuns"] >= 3 and "quota" in (shown["reason"] or "") and shown

        running = wait_for("the quota", is_held_back)["runningRuns"]
        api.call("PUT", f"{OWN}/tenants/north/quota", {"runningInstances": running + 1})
        self.assertEqual(wait_for("one more run", lambda: (n := api.call("GET", path)["runningRuns"]) > running and n), running + 1)
        api.call("DELETE", "/v2/tenants/north")
        wait_for("the pause", lambda: api.call("GET", path)["reason"] == "its tenant was deleted")
