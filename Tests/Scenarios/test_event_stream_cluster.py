"""The stream of CloudEvents has no gaps, and the same ids on every node, whatever happens to a cluster."""

import shutil
import unittest

from event_stream import ONE_TASK_EVENTS, latest, one_task, outline, read
from harness import LONG, Thalweg, free_port, settled, temporary_folder, wait_for

COUNT = 60 if LONG else 6
TYPES = ["thalweg.instance.*", "thalweg.element.*", "thalweg.job.*", "thalweg.alarm.silenced"]


class Cluster(unittest.TestCase):
    def setUp(self):
        # With four nodes and three replicas, each group is read from another node somewhere.
        self.thalweg = Thalweg(temporary_folder(self.addCleanup), nodes=4, runner=False)
        self.thalweg.members[4] = ("127.0.0.1", free_port())
        self.addCleanup(self.thalweg.kill)
        self.thalweg.boot()
        self.cursor = latest(self.thalweg.api)
        self.thalweg.api.deploy(one_task("steady"))
        self.events, self.started, self.unknown_outcomes = [], 0, 0

    def post(self, path, body, *accepted):
        """Repeats a request whose outcome is unknown. `accepted` are the statuses of one that was executed before."""

        def attempt():
            status, result = self.thalweg.api.send("POST", path, body)
            self.assertIn(status, (200, 204, 503, 504, *accepted), result)
            self.unknown_outcomes += status == 504
            return status not in (503, 504) and [result]

        return wait_for(path, attempt)[0]

    def start_some(self):
        for _ in range(COUNT):
            self.started += 1
            # A business id sends the instance to the group that has its slot.
            self.post("/v2/process-instances", {"processDefinitionId": "steady", "businessId": f"b{self.started}"})

    def finish_all(self):
        def is_done():
            request = {"type": "steady", "timeout": 10_000, "maxJobsToActivate": 10, "requestTimeout": -1}
            for job in self.post("/v2/jobs/activation", request)["jobs"]:
                self.post(f"/v2/jobs/{job['jobKey']}/completion", {}, 404, 409)
            return not self.thalweg.api.search("/v2/process-instances", state="ACTIVE")

        wait_for("all instances", is_done)

    def follow(self):
        """Goes on with one cursor, on one node after the other."""
        for api in self.thalweg.apis.values():
            events, self.cursor = read(api, self.cursor, types=TYPES, limit=25)
            self.events += events

    def test_no_gaps_across_a_failover_a_snapshot_and_added_groups(self):
        thalweg = self.thalweg
        self.start_some()
        before = self.unknown_outcomes
        self.post("/thalweg/v1/alarms/silence", {"match": "*", "seconds": 600})
        silences = [["*"] * (1 + repeats) for repeats in range(1 + self.unknown_outcomes - before)]
        self.follow()

        leader = thalweg.leader()
        self.start_some()
        thalweg.kill_node(leader)
        self.finish_all()
        self.follow()

        # All that this node has of the earlier events comes with a snapshot.
        for folder in ("state", "history"):
            shutil.rmtree(thalweg.root / f"node{leader}" / folder)
        thalweg.run("cluster", "reset-state", "--data", f"node{leader}")
        thalweg.restart_node(leader)
        self.start_some()
        wait_for("groups", lambda: thalweg.cli("cluster", "groups", "add", "--total", "3", check=False).returncode == 0)
        thalweg.cli("cluster", "plan", "--wait", "5m")

        def uses_all_groups():
            self.start_some()
            rows = thalweg.api.search("/v2/process-instances")
            return len({int(row["processInstanceKey"]) >> 51 for row in rows}) == 3

        wait_for("instances in all groups", uses_all_groups)
        self.finish_all()
        self.follow()

        self.assertEqual(len({event["id"] for event in self.events}), len(self.events))
        self.assertIn([event["subject"] for event in self.events if event["source"] == "/alarms"], silences)
        instances = thalweg.api.search("/v2/process-instances")
        self.assertGreaterEqual(len(instances), self.started)
        for instance in instances:
            steps = outline(self.events, instance["processInstanceKey"])
            # A job whose activation was lost with the leader is activated again.
            steps = [step for step in steps if step[0] != "job.timed-out"]
            self.assertEqual([step for step, last in zip(steps, [None, *steps]) if step != last], ONE_TASK_EVENTS)
        statistics = f"/v2/process-definitions/{instances[0]['processDefinitionKey']}/statistics/element-instances"
        for api in thalweg.apis.values():
            counts = settled(api.send, "POST", statistics, {})[1]["items"]
            self.assertEqual([item["completed"] for item in counts], [len(instances)] * 3)
            again, _ = read(api, "earliest", types=TYPES)
            self.assertEqual({event["id"]: event for event in again}, {event["id"]: event for event in self.events})


if __name__ == "__main__":
    unittest.main()
