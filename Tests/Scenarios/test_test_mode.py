"""`serve --test-mode`: the clock and the purge that Camunda Process Test calls."""

import http.client
import subprocess
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime

from harness import TIMEOUT_SECONDS, start_thalweg, wait_for
from zeebe_clients import Gateway, grpc_port, model, one_task

DAY = 86_400_000
LEAP_DAY = 1_709_208_000_000
TIMER = model(
    "wait",
    """<startEvent id="s"/><sequenceFlow id="f" sourceRef="s" targetRef="t"/><intermediateCatchEvent id="t">
    <timerEventDefinition><timeDuration>P2D</timeDuration></timerEventDefinition></intermediateCatchEvent>""",
)


def refusal(thalweg, *options):
    command = [thalweg.binary, "serve", "--port", "0", *options]
    result = subprocess.run(command, cwd=thalweg.root, capture_output=True, text=True, timeout=TIMEOUT_SECONDS, check=False)
    assert result.returncode != 0
    return result.stderr


class TestMode(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.thalweg = start_thalweg(cls.addClassCleanup, runner=False, options=["--test-mode", "--grpc-port", "0"])
        cls.api = cls.thalweg.api

    def tearDown(self):
        self.purge()

    def purge(self):
        self.api.call("DELETE", "/actuator/clock")
        change = self.api.call("POST", "/actuator/cluster/purge")["changeId"]
        topology = self.api.call("GET", "/v2/topology")
        self.assertEqual(topology["lastCompletedChangeId"], str(change))
        self.assertEqual([part["health"] for part in topology["brokers"][0]["partitions"]], ["healthy"])

    def now(self):
        clock = self.api.call("GET", "/actuator/clock")
        self.assertEqual(round(datetime.fromisoformat(clock["instant"]).timestamp() * 1_000), clock["epochMilli"])
        return clock["epochMilli"]

    def add(self, offset):
        return self.api.send("POST", "/actuator/clock/add", {"offsetMilli": offset})

    def start(self, **process):
        return "/v2/process-instances/" + self.api.call("POST", "/v2/process-instances", process)["processInstanceKey"]

    def test_steps_add_up_and_fire_timers_and_keep_the_history(self):
        self.api.deploy({"a.bpmn": TIMER})
        # Each later round shows that the jump before it has been acted on.
        instances = []
        for days in ([1, 1], [400], [400]):
            instances.append(self.start(processDefinitionId="wait"))
            self.assertEqual({self.add(count * DAY)[0] for count in days}, {200})
            wait_for("the timer", lambda: self.api.call("GET", instances[-1])["state"] == "COMPLETED")
        self.assertEqual(len(self.api.search("/v2/process-instances", state="COMPLETED")), 3)

    def test_a_step_times_out_no_request(self):
        self.api.deploy({"a.bpmn": one_task("work")})
        creation = {"processDefinitionId": "work", "awaitCompletion": True, "requestTimeout": TIMEOUT_SECONDS * 1_000}
        poll = {"type": "nothing", "maxJobsToActivate": 1, "timeout": DAY, "requestTimeout": 500}
        with ThreadPoolExecutor() as pool:
            result = pool.submit(self.api.send, "POST", "/v2/process-instances", creation)
            [job] = wait_for("the job", lambda: self.api.search("/v2/jobs"))
            self.assertEqual(self.add(DAY)[0], 200)
            # A poll still waits for its time, which is enough for the server to look at the creation's deadline.
            start = time.monotonic()
            self.assertEqual(self.api.call("POST", "/v2/jobs/activation", poll)["jobs"], [])
            self.assertGreater(time.monotonic() - start, 0.4)
            self.api.call("POST", f"/v2/jobs/{job['jobKey']}/completion", {})
            self.assertEqual(result.result()[0], 200)

    def test_a_purge_leaves_nothing_and_keeps_idle_connections(self):
        gateway, link = Gateway(grpc_port(self.thalweg)), http.client.HTTPConnection(self.api.url.removeprefix("http://"))
        self.addCleanup(gateway.close)
        self.addCleanup(link.close)

        def status():
            link.request("GET", "/v2/status")
            with link.getresponse() as response:
                return response.status

        self.api.deploy({"a.bpmn": one_task("work")})
        poll, stream = gateway.poll("nothing"), gateway.stream("nothing")
        gateway.start("work")
        self.assertEqual([self.add(9 * DAY)[0], status()], [200, 204])
        self.assertEqual(self.api.send("POST", "/actuator/cluster/purge?dryRun=true")[0], 400)
        self.assertEqual(len(self.api.search("/v2/jobs")), 1)

        self.purge()
        self.assertEqual([list(poll), stream.code().name, status()], [[], "UNAVAILABLE", 204])
        self.assertLess(abs(self.now() - time.time() * 1_000), DAY)
        for kind in ("process-definitions", "process-instances", "jobs"):
            self.assertEqual(self.api.search(f"/v2/{kind}"), [])
        self.assertEqual(gateway.status("CreateProcessInstance", bpmnProcessId="work", version=-1), "NOT_FOUND")
        wait_for("the old node's end", lambda: len(list((self.thalweg.root / "node1/nodes").iterdir())) <= 2)

    def test_the_clock_goes_back_until_an_instance_exists(self):
        self.api.deploy({"a.bpmn": one_task("work")})
        self.api.deploy({"b.bpmn": TIMER})
        [known] = self.api.search("/v2/process-definitions", processDefinitionId="wait")
        self.assertEqual(self.add(LEAP_DAY - self.now())[0], 200)
        instance = self.start(processDefinitionKey=known["processDefinitionKey"])
        self.assertEqual(self.api.call("GET", instance)["startDate"][:10], "2024-02-29")
        status, problem = self.add(-DAY)
        self.assertEqual((status, "a process instance" in problem["detail"]), (409, True))
        self.assertEqual([self.add(offset)[0] for offset in (-5, -99 * 365 * DAY, "soon", 2 * DAY)], [200, 400, 400, 200])
        wait_for("the timer", lambda: self.api.call("GET", instance)["state"] == "COMPLETED")

    def test_going_back_drops_no_message(self):
        self.api.call("POST", "/v2/messages/publication", {"name": "a", "correlationKey": "b", "timeToLive": DAY})
        self.assertEqual(self.add(-DAY)[0], 409)
        self.assertIn("Another process uses", refusal(self.thalweg, "--data", "node1", "--test-mode"))
        self.assertIn("was made with --test-mode", refusal(self.thalweg, "--data", "node1"))


class OrdinaryServer(unittest.TestCase):
    def test_its_data_cannot_be_purged(self):
        thalweg = start_thalweg(self.addCleanup, runner=False, options=["--test-clock"])
        status, problem = thalweg.api.send("POST", "/actuator/cluster/purge")
        self.assertEqual((status, "--test-mode" in problem["detail"]), (403, True))
        thalweg.stop()
        files = sorted((thalweg.root / "node1").iterdir())
        self.assertIn("was made without --test-mode", refusal(thalweg, "--data", "node1", "--test-mode"))
        self.assertEqual(sorted((thalweg.root / "node1").iterdir()), files)
        self.assertIn("cannot be combined with --auth", refusal(thalweg, "--data", "new", "--test-mode", "--auth"))
        self.assertIn("a purge removes them", refusal(thalweg, "--data", "new", "--test-mode", "--plugins", "."))
