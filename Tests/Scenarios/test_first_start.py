"""Work that reaches a new installation at once follows today's rules, not those of the first feature level."""

import unittest
from concurrent.futures import ThreadPoolExecutor
from functools import partial

from event_stream import ONE_TASK_EVENTS, activate, one_task, outline, read, start
from harness import Api, Thalweg, temporary_folder, wait_for


class FirstStartTests(unittest.TestCase):
    def launch(self, nodes, absent=()):
        """A client of the first node, which has not waited for readiness."""
        thalweg = Thalweg(temporary_folder(self.addCleanup), nodes=nodes, runner=False)
        self.addCleanup(thalweg.kill)
        if nodes > 1:
            thalweg.found_cluster()
        for node in set(thalweg.nodes) - set(absent):
            thalweg.launch(node, thalweg.options)
        return thalweg, Api(wait_for("node 1", partial(thalweg._url, 1)))

    def run_instance(self, api):
        api.deploy(one_task("early"))
        instance = start(api, "early")
        (job,) = activate(api, "early")
        api.call("POST", f"/v2/jobs/{job['jobKey']}/completion", {})
        return instance

    def test_the_first_work_leaves_its_events(self):
        for nodes in (1, 3):
            with self.subTest(nodes=nodes):
                thalweg, api = self.launch(nodes)
                instance = self.run_instance(api)
                events, _ = read(api, "earliest")
                self.assertEqual(outline(events, instance), ONE_TASK_EVENTS)
                self.assertNotIn("serves at feature level", thalweg.log())

    def test_a_ready_cluster_has_its_feature_level(self):
        _, api = self.launch(3)
        api.call("GET", "/thalweg/v1/ready")
        status = api.call("GET", "/thalweg/v1/cluster/status")
        self.assertEqual(status["featureLevel"], status["supportedFeatureLevel"])

    def test_a_majority_of_the_founders_serves_and_warns(self):
        thalweg, api = self.launch(3, absent=[3])
        wait_for("the reason", lambda: "not reached feature level" in str(api.send("GET", "/thalweg/v1/ready")[1]))
        self.run_instance(api)
        (warning,) = [line for line in thalweg.log().splitlines() if "serves at feature level 1" in line]
        self.assertIn("[3]", warning)
        thalweg.restart_node(3)
        wait_for("the feature level", api.has_newest_level)

    def test_the_wait_counts_towards_a_long_poll(self):
        """A runner counts its lease from the start of its poll, so a poll that lasted longer would use it up."""
        _, api = self.launch(3, absent=[3])
        poll = {"type": "early", "timeout": 60_000, "maxJobsToActivate": 1, "requestTimeout": 2_000}
        with ThreadPoolExecutor() as pool:
            response = pool.submit(api.send, "POST", "/v2/jobs/activation", poll)
            api.deploy(one_task("early"))
            start(api, "early")
        status, body = response.result()
        # A slow first election can outlast the request's own time limit.
        self.assertTrue(status == 503 or body == {"jobs": []}, body)
