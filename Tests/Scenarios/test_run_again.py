"""A run that is run again keeps its requester, its event and its place in its schedule, in whichever group it is."""

import json
import unittest
from pathlib import Path

from ceremonies import Ceremonies
from harness import Api, temporary_folder, wait_for

OWN = "/thalweg/v1"
ENDING = "{id: work, job: %s, onError: [{fail: {code: BAD, end: true}}]}"


class RunAgain(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.drop = temporary_folder(cls.addClassCleanup)
        cls.site = Ceremonies(cls.addClassCleanup, nodes=1, options=["--drop-folder", str(cls.drop)])
        cls.api = cls.site.api
        cls.mona, cls.otto, cls.dana = (cls.account(*one) for one in [("mona", "operator"), ("otto", "operator"), ("dana", "developer")])

    @classmethod
    def account(cls, name, role):
        cls.api.call("POST", "/v2/users", {"username": name})
        cls.api.call("PUT", f"/v2/roles/{role}/users/{name}")
        client = Api(cls.api.url)
        client.authorization = "Bearer " + cls.api.call("POST", f"{OWN}/tokens", {"username": name})["token"]
        return client

    def deploy(self, name, *steps, inputs="{}"):
        self.api.deploy({f"{name}.bundle.yaml": f"{{name: {name}, inputs: {inputs}, steps: [{', '.join(steps)}]}}"})

    def work(self, kind, succeeds):
        """Ends the next job, and returns the key of its run."""
        body = {"type": kind, "timeout": 60_000, "maxJobsToActivate": 1, "requestTimeout": -1}
        [job] = wait_for(kind, lambda: self.api.call("POST", "/v2/jobs/activation", body)["jobs"])
        action, body = ("completion", {}) if succeeds else ("failure", {"retries": 0})
        self.api.call("POST", f"/v2/jobs/{job['jobKey']}/{action}", body)
        return job["processInstanceKey"]

    def again(self, key, client=None, **body):
        return (client or self.dana).call("POST", f"{OWN}/process-instances/{key}/rerun", body)["processInstanceKey"]

    def refusal(self, key, **body):
        status, reply = self.dana.send("POST", f"{OWN}/process-instances/{key}/rerun", body)[:2]
        self.assertEqual(status, 409, reply)
        return str(reply)

    def instance(self, key):
        return self.api.call("GET", f"/v2/process-instances/{key}")

    def variable(self, key, name):
        return json.loads(self.api.search("/v2/variables", processInstanceKey=key, scopeKey=key, name=name)[0]["value"])

    def await_runs(self, name, *expected):
        def states():
            return [(run["state"], run["processInstanceKey"]) for run in self.site.runs(name)]

        wait_for(f"{expected} in {name}", lambda: states()[-len(expected) :] == list(expected))

    def backfill(self, name, day):
        self.api.call("POST", f"{OWN}/schedules/{name}/backfill", {"from": f"2020-01-0{day}", "until": f"2020-01-0{day}"})

    def daily(self, name, **more):
        return {"processDefinitionId": name, "cron": "0 0 * * *", "timeZone": "UTC", "endsAt": "2021-01-01"} | more

    def test_requester_and_editors_cannot_approve(self):
        self.deploy("refund", "{id: budget, job: budget}", "{id: review, approval: {excludeRequester: true}}", inputs="{amount: number}")
        self.mona.call("POST", "/v2/process-instances", {"processDefinitionId": "refund", "variables": {"amount": 100}})
        first = self.work("budget", False)
        second = self.again(first, self.otto, variables={"amount": 5000})
        self.assertIn("has not failed", self.refusal(second))
        self.assertIn("has ended meanwhile", self.refusal(first, cancel=True))
        self.assertEqual(self.work("budget", False), second)
        third = self.again(second, variables={"amount": 5000.0})
        self.work("budget", True)

        self.assertEqual([self.instance(key)["state"] for key in (first, second, third)], ["TERMINATED", "TERMINATED", "ACTIVE"])
        self.assertEqual((self.instance(third)["startedBy"], self.variable(third, "amount")), ("mona", 5000))
        [change] = self.api.search(f"{OWN}/instance-changes", processInstanceKey=second)
        self.assertEqual((change["kind"], change["author"], change["details"]["changedInputs"]), ("AGAIN", "otto", ["amount"]))
        [task] = wait_for("the task", lambda: self.api.search("/v2/user-tasks", processInstanceKey=third))
        answer = ("POST", f"/v2/user-tasks/{task['userTaskKey']}/completion", {"variables": {"approved": True}})
        self.assertEqual([client.send(*answer)[0] for client in (self.mona, self.otto, self.dana)], [403, 403, 204])

    def test_developer_who_retries_with_other_inputs_cannot_approve(self):
        review = "{id: review, approval: {excludeRequester: true}}"
        self.deploy("loan", "{id: check, job: check}", review, inputs="{amount: number}")
        self.mona.call("POST", "/v2/process-instances", {"processDefinitionId": "loan", "variables": {"amount": 1}})
        key = self.work("check", False)
        self.deploy("loan", "{id: check, job: recheck}", review, inputs="{amount: number}")
        self.dana.call("POST", f"{OWN}/process-instances/{key}/retry", {"variables": {"amount": 2}})
        self.work("recheck", True)

        [task] = wait_for("the task", lambda: self.api.search("/v2/user-tasks", processInstanceKey=key))
        answer = ("POST", f"/v2/user-tasks/{task['userTaskKey']}/completion", {"variables": {"approved": True}})
        self.assertEqual([client.send(*answer)[0] for client in (self.dana, self.otto)], [403, 204])

    def test_failed_run_hands_on_its_place(self):
        self.api.call("PUT", f"{OWN}/engine-options", {"uniqueBusinessIds": True})
        self.addCleanup(self.api.call, "PUT", f"{OWN}/engine-options", {"uniqueBusinessIds": False})
        self.deploy("night", "{id: work, job: night}")
        self.deploy("report", "{id: sent, set: 1}")
        self.site.apply_schedules(night=self.daily("night"))
        self.site.apply_schedules(report={"processDefinitionId": "report", "after": {"schedule": "night", "on": ["completed", "canceled"]}})
        groups = set()
        for day in range(1, 6):
            self.backfill("night", day)
            failed = self.work("night", False)
            self.assertIn("takes its place", self.refusal(failed, cancel=False))
            new = self.site.cli("bundles", "rerun", failed).stdout.strip()
            self.await_runs("night", ("RUNNING", new))
            self.assertEqual(self.api.send("POST", f"{OWN}/schedules/night/runs", {})[0], 409)
            self.assertIn(new, self.refusal(failed))
            self.work("night", True)
            self.await_runs("night", ("COMPLETED", new))
            self.assertEqual(self.variable(new, "schedule"), self.variable(failed, "schedule"))
            groups.add(int(failed) >> 51)

        self.assertGreater(len(groups), 1)
        wait_for("the followers", lambda: len(self.site.runs("report", state="COMPLETED")) == 5)
        self.assertEqual((len(self.site.runs("night")), len(self.site.runs("report"))), (5, 5))

    def test_ended_run_takes_its_place_again_even_if_it_is_no_longer_listed(self):
        self.deploy("brief", ENDING % "brief")
        self.site.apply_schedules(brief=self.daily("brief", keepRuns=1))
        self.backfill("brief", 1)
        dropped = self.work("brief", True)
        self.backfill("brief", 2)
        failed = self.work("brief", False)
        self.await_runs("brief", ("FAILED", failed))
        self.backfill("brief", 3)
        wait_for("the third run", lambda: self.site.runs("brief", state="RUNNING"))
        self.assertIn("cannot start another run", self.refusal(failed))
        self.work("brief", True)
        wait_for("its end", lambda: not self.site.runs("brief", state="RUNNING"))

        for day, key in [(2, failed), (1, dropped)]:
            new = self.again(key)
            [run] = self.site.runs("brief", state="RUNNING")
            self.assertEqual((run["processInstanceKey"], run["cause"], run["scheduledDate"][:10]), (new, "BACKFILL", f"2020-01-0{day}"))
            self.work("brief", True)
            wait_for("its end", lambda: not self.site.runs("brief", state="RUNNING"))
        self.assertEqual([run["state"] for run in self.site.runs("brief")], ["COMPLETED"])

    def test_file_is_there_for_each_attempt_and_ends_in_done(self):
        self.deploy("orders", "{id: open, job: open}", ENDING % "orders", inputs="{trigger: object}")
        self.site.apply_schedules(orders={"processDefinitionId": "orders", "file": {"stableFor": "PT1S"}})
        folder = self.drop / "orders"
        folder.mkdir(exist_ok=True)
        (folder / "may.csv").write_text("id\n1\n")

        def place(key):
            path = Path(self.variable(key, "trigger")["path"])
            self.assertEqual(path.read_text(), "id\n1\n")
            return path.parent.name

        second = self.again(self.work("open", False))
        self.assertEqual(place(second), ".work")
        self.work("open", True)
        third = self.again(self.work("orders", False))
        self.assertEqual(place(third), ".failed")
        # A later file of that name waits for it.
        (folder / "may.csv").write_text("id\n2\n")
        self.await_runs("orders", ("RUNNING", third), ("QUEUED", None))
        self.work("open", True)
        self.work("orders", True)

        self.assertNotEqual(self.work("open", True), third)
        self.assertEqual(self.site.runs("orders")[0]["state"], "COMPLETED")
        wait_for("the move", lambda: list(folder.glob(".done/*may.csv")) and not list(folder.glob(".failed/*")))

    def test_repeated_request_starts_one_run(self):
        self.deploy("pay", "{id: work, job: pay}")
        for business_id in (None, "a", "b"):
            self.api.call("POST", "/v2/process-instances", {"processDefinitionId": "pay", "businessId": business_id})
            key = self.work("pay", False)
            # The first is at an incident, and the second has ended.
            for _ in range(2):
                request = ("POST", f"{OWN}/process-instances/{key}/rerun", {}, "application/json", {"Idempotency-Key": key})
                [key] = {self.api.send(*request)[1]["processInstanceKey"] for _ in range(2)}
                self.assertEqual((self.work("pay", True), self.instance(key).get("businessId")), (key, business_id))
        self.assertEqual(len(self.api.search("/v2/process-instances", processDefinitionId="pay")), 9)
