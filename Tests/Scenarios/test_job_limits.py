"""A job type or connection never has more jobs running or starting than its limit allows, whoever works on them."""

import random
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from change_models import start_cluster
from event_stream import latest, read
from harness import LONG, SEED, change, long, start_thalweg, wait_for
from projects import model

LIMITS = "/thalweg/v1/job-limits"
MODEL = model("limited", "start work end").replace(
    'type="work"/>', 'type="=kind"/><zeebe:jobPriorityDefinition priority="=priority"/>'
)


class Case(unittest.TestCase):
    @classmethod
    def prepare(cls, thalweg):
        cls.thalweg = thalweg
        latest(thalweg.api)
        thalweg.api.deploy({"limited.bpmn": MODEL})

    def setUp(self):
        self.kind = self.id().split(".")[-1]

    @property
    def api(self):
        return self.thalweg.api

    def limit(self, **limit):
        change(self.api.send, "PUT", f"{LIMITS}/job-types/{self.kind}", limit)

    def status(self, name=None):
        return next(item for item in self.api.call("GET", LIMITS)["items"] if item["name"] == (name or self.kind))

    def start(self, priority=0, **more):
        body = {"processDefinitionId": "limited", "variables": {"kind": self.kind, "priority": priority}, **more}
        return self.api.call("POST", "/v2/process-instances", body)["processInstanceKey"]

    def take(self, count=10, wait=-1, timeout=600_000, api=None):
        body = {"type": self.kind, "timeout": timeout, "maxJobsToActivate": count, "requestTimeout": wait}
        return (api or self.api).call("POST", "/v2/jobs/activation", body)["jobs"]

    def take_one(self, **options):
        (job,) = wait_for("a job", lambda: self.take(wait=5_000, **options))
        return job

    def complete(self, job):
        change(self.api.send, "POST", f"/v2/jobs/{job['jobKey']}/completion")

    def check_backlog(self):
        def expect(waiting, running):
            counts = {"total": waiting + running, "waiting": waiting, "running": running}
            wanted = counts | {"items": [counts | {"type": self.kind, "label": ""}]}
            wait_for(str(counts), lambda: self.api.call("GET", f"/thalweg/v1/runners/backlog?type={self.kind}") == wanted)

        keys = [self.start() for _ in range(9)]
        change(self.api.send, "POST", f"/v2/process-instances/{keys[0]}/suspension")
        self.take_one(count=1)
        expect(7, 1)
        self.limit(concurrency=3)
        expect(2, 1)

    def work_off(self, count):
        """Several workers on all nodes. Returns the most jobs that they held at once, and the activation times."""
        cursor, lock, held, done, peak = latest(self.api), threading.Lock(), set(), set(), [0]

        def work(seed):
            generator, apis = random.Random(seed), list(self.thalweg.apis.values())
            while len(done) < count:
                for job in self.take(generator.randint(1, 3), wait=1_000, api=generator.choice(apis)):
                    with lock:
                        held.add(job["jobKey"])
                        peak[0] = max(peak[0], len(held))
                    self.status()
                    with lock:
                        held.remove(job["jobKey"])
                    if generator.random() < 0.2:
                        self.api.call("POST", f"/v2/jobs/{job['jobKey']}/failure", {"retries": 3})
                    else:
                        self.complete(job)
                        done.add(job["jobKey"])

        with ThreadPoolExecutor(5) as pool:
            workers = [pool.submit(work, SEED + number) for number in range(5)]
            try:
                wait_for("all jobs", lambda: len(done) == count or any(worker.done() for worker in workers))
            finally:
                finished, count = len(done) == count, 0
            [worker.result() for worker in workers]
        self.assertTrue(finished)
        events, _ = read(self.api, cursor, types=["thalweg.job.activated"])
        return peak[0], sorted(datetime.fromisoformat(event["time"]).timestamp() for event in events)

    def check_rate_and_concurrency(self):
        count = 90 if LONG else 18
        self.limit(concurrency=3, rate="5/500ms")
        keys = [self.start(businessId=f"{self.kind}{number}") for number in range(count)]
        peak, times = self.work_off(count)
        self.assertLessEqual(peak, 3)
        self.assertGreaterEqual(len(times), count)
        self.assertGreaterEqual(min(later - first for first, later in zip(times, times[5:], strict=False)), 0.499)
        wait_for(
            "all room to be free",
            lambda: [self.status()[name] for name in ("running", "waiting", "recentStarts")] == [0, 0, 0],
        )
        return keys

    def check_order(self):
        self.limit(concurrency=1)
        generator = random.Random(SEED)
        waiting = [
            (-(priority := generator.randrange(3)), age, self.start(priority, businessId=f"{self.kind}{age}"))
            for age in range(9)
        ]
        while waiting:
            wait_for("the queue", lambda: (self.status()["waiting"], self.status()["running"]) == (len(waiting), 0))
            job = self.take_one()
            self.assertEqual(job["processInstanceKey"], min(waiting)[2])
            waiting.remove(min(waiting))
            if len(waiting) == 5 and job["priority"] < 9:
                waiting.append((-9, 9, self.start(9)))
            self.assertEqual(self.take(), [])
            self.complete(job)


class OneServer(Case):
    @classmethod
    def setUpClass(cls):
        cls.prepare(start_thalweg(cls.addClassCleanup))

    def test_rate_and_concurrency(self):
        self.check_rate_and_concurrency()

    def test_order(self):
        self.check_order()

    def test_every_end_of_an_attempt_frees_its_room(self):
        self.limit(concurrency=1)
        keys = [self.start() for _ in range(6)]
        for action, body in (
            ("failure", {"retries": 0}),
            ("failure", {"retries": 1, "retryBackOff": 10**8}),
            ("error", {"errorCode": "A"}),
        ):
            self.api.call("POST", f"/v2/jobs/{self.take_one()['jobKey']}/{action}", body)
        self.api.call("POST", f"/v2/process-instances/{self.take_one()['processInstanceKey']}/cancellation")
        self.assertEqual(
            [self.take_one(timeout=50)["processInstanceKey"], (job := self.take_one())["processInstanceKey"]],
            [keys[4]] * 2,
        )
        self.api.call("POST", f"/v2/process-instances/{keys[5]}/suspension")
        self.complete(job)
        self.assertEqual((self.take(), self.status()["waiting"], self.status()["running"]), ([], 0, 0))
        self.api.call("POST", f"/v2/process-instances/{keys[5]}/resumption")
        self.assertEqual(self.take_one()["processInstanceKey"], keys[5])

    def test_a_limit_counts_older_jobs_and_says_why_they_wait(self):
        keys = [self.start() for _ in range(5)]
        running = self.take(2)
        self.thalweg.cli("limits", "set", "--job-type", self.kind, "--concurrency", 2)
        self.assertEqual(self.take(), [])
        (job,) = self.api.search("/v2/jobs", processInstanceKey=keys[4])
        (reason,) = self.api.call("GET", f"/thalweg/v1/jobs/{job['jobKey']}/limits")["items"]
        self.assertEqual(
            [reason[name] for name in ("name", "running", "waiting", "reached")], [self.kind, 2, 3, "CONCURRENCY"]
        )
        self.assertEqual(self.api.call("GET", f"/thalweg/v1/jobs/{running[0]['jobKey']}/limits")["items"], [])
        self.assertIn(f"held by the limit of {self.kind}", self.thalweg.cli("instance", keys[4], "--wide").stdout)
        self.assertRegex(self.thalweg.cli("limits").stdout, rf"{self.kind} +2 +2 +3 +concurrency")
        self.api.call("PATCH", f"/v2/jobs/{job['jobKey']}", {"changeset": {"priority": 1}})
        self.limit(concurrency=3)
        self.assertEqual(self.take_one()["jobKey"], job["jobKey"])
        self.thalweg.cli("limits", "delete", "--job-type", self.kind)
        self.assertEqual(len(self.take()), 2)

    def test_a_new_rate_applies_to_the_starts_so_far(self):
        self.limit(rate="2/d")
        for _ in range(4):
            self.start()
        self.assertEqual(len(self.take()), 2)
        self.limit(rate="2/h")
        self.assertEqual(self.take(), [])
        self.limit(rate="1/100ms")
        self.take_one()
        self.take_one()

    def test_invalid_limits(self):
        for body in ({}, {"concurrency": 0}, {"rate": "10"}, {"rate": "0/s"}, {"rate": "1/1ms"}, {"rate": "1/40d"}):
            self.assertEqual(self.api.send("PUT", f"{LIMITS}/job-types/a", body)[0], 400, body)
        self.assertEqual(self.api.send("PUT", f"{LIMITS}/connections/a%7Cb", {"concurrency": 1})[0], 400)
        self.assertEqual(self.api.send("DELETE", f"{LIMITS}/job-types/a")[0], 404)

    def test_a_full_connection_holds_up_no_other(self):
        arrived, gate = [], threading.Event()

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self):
                arrived.append(self.path)
                if "slow" in self.path:
                    gate.wait()
                self.send_response(204)
                self.end_headers()

            def log_message(self, *_):
                pass

        server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        for cleanup in (server.server_close, server.shutdown, gate.set):
            self.addCleanup(cleanup)
        for name in ("slow", "fast"):
            self.thalweg.set_connection(name, "http", {"url": f"http://127.0.0.1:{server.server_port}/{name}/"})
        self.thalweg.cli("limits", "set", "--connection", "slow", "--concurrency", 2)
        self.api.deploy(
            {"call.bundle.yaml": "{name: call, inputs: {to: string}, steps: [{http: {connection: =to, url: a}}]}"}
        )
        for name in ["slow"] * 6 + ["fast"]:
            self.api.call("POST", "/v2/process-instances", {"processDefinitionId": "call", "variables": {"to": name}})
        wait_for("the other connection", lambda: "/fast/a" in arrived and len(arrived) >= 3)
        self.assertEqual((arrived.count("/slow/a"), self.status("slow")["waiting"]), (2, 4))
        gate.set()
        wait_for("all calls", lambda: len(arrived) == 7)


class ThreeGroups(Case):
    @classmethod
    def setUpClass(cls):
        cls.prepare(start_cluster(cls.addClassCleanup))

    def test_the_backlog_has_what_another_worker_could_take(self):
        self.check_backlog()

    def test_rate_and_concurrency(self):
        self.assertEqual({int(key) >> 51 for key in self.check_rate_and_concurrency()}, {1, 2, 3})

    def test_order(self):
        self.check_order()

    def test_the_count_survives_the_leader(self):
        self.limit(concurrency=2)
        for number in range(6):
            self.start(businessId=f"{self.kind}{number}")
        held = []
        wait_for("two jobs", lambda: held.extend(self.take(wait=2_000)) or len(held) >= 2)
        leader = self.thalweg.leader()
        self.thalweg.kill_node(leader)
        self.addCleanup(self.thalweg.restart_node, leader)
        wait_for("a new leader", lambda: self.api.send("GET", LIMITS)[0] == 200)
        self.assertEqual((len(held), self.take(wait=1_500)), (2, []))
        for job in held:
            self.complete(job)
        self.assertLessEqual(self.work_off(4)[0], 2)


@long
class AddedGroup(Case):
    def test_a_new_group_gets_the_limits(self):
        self.prepare(start_cluster(self.addCleanup))
        self.limit(concurrency=2)
        self.thalweg.cli("cluster", "groups", "add", "--total", 4)
        self.thalweg.cli("cluster", "plan", "--wait", "2m")
        keys = [self.start(businessId=f"order{number}") for number in range(16)]
        self.assertIn(4, {int(key) >> 51 for key in keys})
        wait_for("all jobs to be queued", lambda: self.status()["waiting"] == 16)
        self.assertLessEqual(self.work_off(16)[0], 2)
