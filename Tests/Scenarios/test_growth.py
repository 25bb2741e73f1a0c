"""A cluster that grows and shrinks with one command for each machine."""

import json
import unittest

from harness import long, wait_for
from test_cluster_setup import ONE_TASK, Machine


class GrowthTests(unittest.TestCase):
    def found(self, count):
        """All join before any of them runs, as when machines are provisioned together."""
        nodes = [Machine(self.addCleanup) for _ in range(count)]
        first = nodes[0]
        first.setup("--admin", "ada")
        first.start().wait_until_ready()
        self.token = first.cli("cluster", "invite", "--nodes", 6).strip()
        for node in nodes[1:]:
            node.setup("--join", self.token)
        for node in nodes[1:]:
            node.start()
        for node in nodes[1:]:
            wait_for("its role", lambda node=node: not (node.data / "promote").exists())
            node.wait_until_ready()
        first.cli("deploy", ONE_TASK)
        return nodes

    def voters(self, node):
        """Those of group 0, and then of the others."""
        own = [member for member, role in node.roles().items() if role == "voter"]
        return [own] + [group["voters"] for group in node.get("/cluster/placement")["groups"]]

    def wait_for_health(self, node):
        wait_for("health", lambda: node.run("cluster", "status", "--strict").returncode == 0)

    def work(self, node):
        def post(path, body):
            status, text = wait_for(path, lambda: (reply := node.ask("POST", path, body, "ada"))[0] != 503 and reply)
            self.assertIn(status, (200, 204), text)
            return json.loads(text or "{}")

        key = post("/v2/process-instances", {"processDefinitionId": "one-task"})["processInstanceKey"]
        (job,) = post("/v2/jobs/activation", {"type": "work", "timeout": 60_000, "maxJobsToActivate": 1})["jobs"]
        post(f"/v2/jobs/{job['jobKey']}/completion", {})
        self.assertEqual(node.get(f"/v2/process-instances/{key}")["state"], "COMPLETED")

    def test_a_fourth_machine_serves_without_a_vote_until_a_voter_is_removed(self):
        nodes = self.found(4)
        first = nodes[0]
        self.wait_for_health(first)
        (spare,) = [item for item in first.get("/cluster/members")["items"] if item["role"] != "voter"]
        fourth = nodes[spare["nodeId"] - 1]
        voters = sorted({1, 2, 3, 4} - {spare["nodeId"]})
        self.assertEqual((spare["isStandby"], self.voters(first)), (False, [voters, voters]))
        self.wait_for_health(fourth)
        self.work(fourth)
        self.assertIn("not a standby node", fourth.run("take-over", "--data", "data", "--confirm", first.get("/cluster/status")["clusterId"]).stderr)
        self.assertIn("survive-failures is 1", first.run("cluster", "promote", spare["nodeId"]).stderr)
        self.assertIn("survive-failures is 1", first.run("cluster", "groups", "balance", "--replicas", 5).stderr)
        for name, value in (("survive-failures", 3), ("add-groups-after", "1s")):
            self.assertIn(f"--{name} must be", first.run("settings", "set", name, value).stderr)
        self.assertNotIn("restart", first.cli("settings", "set", "add-groups", "false"))
        said = first.run("settings", "set", "survive-failures", 2)
        self.assertIn("only once it has five nodes", said.stdout + said.stderr)
        first.cli("settings", "set", "survive-failures", 1)

        first.cli("cluster", "remove", voters[2])
        nodes[voters[2] - 1].kill()

        rest = sorted({1, 2, 3, 4} - {voters[2]})
        wait_for("three voters", lambda: self.voters(first) == [rest, rest])
        self.work(fourth)
        self.wait_for_health(first)

    @long
    def test_the_voters_follow_the_setting(self):
        nodes = self.found(5)
        first = nodes[0]
        for failures in (1, 2, 1):
            first.cli("settings", "set", "survive-failures", failures)
            count = 2 * failures + 1
            wait_for(f"{count} voters", lambda count=count: [len(group) for group in self.voters(first)] == [count, count])
            self.wait_for_health(first)
            self.assertIn(f"survives the loss of any {failures}", first.cli("cluster", "status"))
            for node in nodes:
                self.work(node)

    @long
    def test_a_further_node_restarts_takes_backups_and_is_replaced(self):
        nodes = self.found(3)
        first, fourth, fifth = nodes[0], Machine(self.addCleanup), Machine(self.addCleanup)
        first.cli("settings", "unset", "survive-failures")
        fourth.setup("--join", self.token)
        fourth.start()
        wait_for("the release of its copy", lambda: "released a replica" in (fourth.home / "log").read_text())
        fourth.stop()
        (fourth.home / "backups").mkdir()
        fourth.start("--backup-dir", fourth.home / "backups").wait_until_ready()
        self.work(fourth)
        self.assertIn("backup", fourth.cli("backup", "--url", f"https://127.0.0.1:{fourth.port}", "--ca-file", fourth.keys / "ca.pem", env=fourth.environment | {"THALWEG_USER": "ada"}))

        fourth.kill()
        wait_for("the loss", lambda: 4 not in first.roles())
        fifth.setup("--join", self.token, "--replace", 4)
        fifth.start().wait_until_ready()

        self.wait_for_health(first)
        self.assertEqual(first.roles(), {1: "voter", 2: "voter", 3: "voter", 5: "learner"})
        self.work(fifth)
