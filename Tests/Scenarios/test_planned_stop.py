"""A runner that is stopped or restarted finishes the jobs that must not be repeated."""

import json
import signal
import subprocess
import unittest

from effects import Bank
from harness import TIMEOUT_SECONDS, start_thalweg, wait_for


class PlannedStop(unittest.TestCase):
    def setUp(self):
        self.bank = Bank(self.addCleanup)

    def spawn(self, *arguments):
        """Returns the process, and a function that waits for a text in its output."""
        log = self.thalweg.root / f"{arguments[0]}.log"
        with log.open("w") as output:
            command = [self.thalweg.binary, *arguments, "--url", self.thalweg.api.url]
            process = subprocess.Popen(command, stdout=output, stderr=output, env=self.thalweg.environment)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process, lambda text: wait_for(text, lambda: text in log.read_text())

    def runner(self):
        self.thalweg = start_thalweg(self.addCleanup, runner=False)
        return self.spawn("runner", "--allow-host", "127.0.0.1", "--grace", "0s")

    def request(self, method):
        step = {"id": "call", "http": {"url": f"{self.bank.url}/{method}", "method": method}}
        run = self.thalweg.run_bundle(json.dumps({"name": method.lower(), "steps": [step]}), "--detach")
        wait_for("the request", lambda: self.bank.keys(f"/{method}"))
        return run["processInstanceKey"]

    def expect_one_payment(self, key):
        search = self.thalweg.api.search
        wait_for("its end", lambda: search("/v2/process-instances", processInstanceKey=key, state="COMPLETED"))
        self.assertEqual(len(self.bank.keys("/POST")), 1)

    def restart_during_payment(self):
        key = self.request("POST")
        restart, says = self.spawn("cluster", "restart", "--accept-pause")
        says(f"finishes post/call of instance {key}")
        self.bank.is_open.set()
        self.assertEqual(restart.wait(TIMEOUT_SECONDS), 0)
        self.expect_one_payment(key)

    def test_a_payment_is_finished_and_a_read_is_given_back(self):
        runner, says = self.runner()
        payment, _ = self.request("POST"), self.request("GET")
        runner.terminate()
        says("the runner was ended")
        says(f"stops after post/call of instance {payment}")
        self.bank.is_open.set()
        self.assertEqual(runner.wait(TIMEOUT_SECONDS), 0)
        self.expect_one_payment(payment)

    def test_a_second_signal_ends_a_runner_at_once(self):
        runner, says = self.runner()
        self.request("POST")
        runner.terminate()
        says("stops after")
        runner.terminate()
        self.assertEqual(runner.wait(TIMEOUT_SECONDS), 0)

    def test_a_second_signal_ends_a_node_at_once(self):
        self.thalweg = start_thalweg(self.addCleanup)
        self.request("POST")
        [node] = self.thalweg.processes.values()
        for number in (signal.SIGTERM, signal.SIGINT):
            node.send_signal(number)
        self.assertEqual(node.wait(TIMEOUT_SECONDS), 0)

    def test_a_restart_waits_for_a_runner_and_names_its_job(self):
        self.runner()
        self.restart_during_payment()

    def test_a_restart_waits_for_the_runner_of_a_node(self):
        self.thalweg = start_thalweg(self.addCleanup)
        self.restart_during_payment()
