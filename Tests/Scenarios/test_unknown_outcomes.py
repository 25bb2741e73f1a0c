"""A step that may have had its effect is not repeated unasked."""

import json
import unittest

from effects import Bank, Run, Runner, deploy
from harness import Thalweg, binary_under_test, past_release, start_thalweg, temporary_folder, wait_for

TYPED = """<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:zeebe="http://camunda.org/schema/zeebe/1.0"
 targetNamespace="test"><itemDefinition id="item" structureRef="receipt"/><process id="typed" isExecutable="true">
<dataObject id="data" name="receipt" itemSubjectRef="item"/><startEvent id="start"/>
<sequenceFlow id="flow" sourceRef="start" targetRef="pay"/><serviceTask id="pay"><extensionElements>
<zeebe:taskDefinition type="typed" retries="2"/></extensionElements></serviceTask></process></definitions>"""


class UnknownOutcomes(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.thalweg = start_thalweg(cls.addClassCleanup, runner=False)
        cls.api = cls.thalweg.api

    def setUp(self):
        self.bank = Bank(self.addCleanup)
        self.runner = Runner(self.addCleanup, self.thalweg, "--lease", "3s")

    def begin(self, name, method="POST", **options):
        step = {"id": "pay", "http": {"url": f"{self.bank.url}/{name}", "method": method}, **options}
        deploy(self.api, **{name: {"steps": [step], "outputs": {"paid": "=pay"}}})
        return Run(self.api, name)

    def at_work(self, name, **options):
        run = self.begin(name, **options)
        wait_for("the request", lambda: self.bank.keys(f"/{name}"))
        return run

    def unknown(self, run):
        (incident,) = wait_for("the incident", run.incidents)
        self.assertRegex(incident["errorMessage"], "^OUTCOME_UNKNOWN: the outcome is unknown")
        return incident["incidentKey"]

    def paid(self, run):
        run.finish()
        return json.loads(run.find("variables", name="outputs")[0]["value"])["paid"]

    def expire(self, run):
        """Saves the wait for the end of the lease."""
        self.api.send("PATCH", f"/v2/jobs/{run.find('jobs')[0]['jobKey']}", {"changeset": {"timeout": 0}})

    def test_after_a_crash_the_operator_chooses(self):
        self.runner.start()
        stopped = {name: self.at_work(name) for name in ("repeated", "continued", "answered")}
        stopped["narrow"] = self.at_work("narrow", retry={"retryOn": ["HTTP_429"]})
        called = {"steps": [{"http": {"url": f"{self.bank.url}/called", "method": "POST"}}]}
        deploy(self.api, called=called, caller={"steps": [{"call": "called"}]})
        caller = Run(self.api, "caller")
        wait_for("the request", lambda: self.bank.keys("/called"))
        going_on = {"read": self.at_work("read", method="GET"), "allowed": self.at_work("allowed", retry=2)}
        self.runner.hold(b"/beginning")
        unbegun = self.begin("unbegun")
        wait_for("its claim", lambda: self.runner.held)
        self.runner.kill()
        self.runner.mend()
        self.bank.is_open.set()
        self.runner.start()

        for name, run in going_on.items():
            run.finish()
            first, second = self.bank.keys(f"/{name}")
            self.assertEqual(first, second)
        unbegun.finish()
        self.assertRegex(*self.bank.keys("/unbegun"), rf"^{unbegun.key}/\d+-[0-9a-f]{{10}}$")
        keys = {name: self.unknown(run) for name, run in stopped.items()}
        of_called = {"filter": {"processDefinitionId": "called"}}
        wait_for("the incident", lambda: self.api.call("POST", "/v2/incidents/search", of_called)["items"])

        # Neither an ordinary repair nor one of many at once repeats it.
        self.assertIn("--repeat or --continue", self.thalweg.cli("resolve", keys["narrow"], check=False).stderr)
        self.thalweg.cli("resolve", "--process", "narrow", "--yes", check=False)
        self.assertIn("is unknown", self.thalweg.cli("bundles", "retry", stopped["narrow"].key, check=False).stderr)
        self.assertEqual(self.unknown(stopped["narrow"]), keys["narrow"])
        for run in (stopped["narrow"], caller):
            for options in ((), ("--cancel",), ("--keep",)):
                self.assertIn("is unknown", self.thalweg.cli("bundles", "rerun", run.key, *options, check=False).stderr)
        bare = self.thalweg.cli("resolve", keys["answered"], "--continue", "--variables", '{"status": 201}', check=False)
        self.assertIn("no 'result'", bare.stderr)

        self.thalweg.cli("resolve", keys["repeated"], "--repeat")
        self.thalweg.cli("resolve", keys["continued"], "--continue")
        self.thalweg.cli("resolve", keys["answered"], "--continue", "--variables", '{"result": {"status": 201}}')
        self.assertEqual(self.paid(stopped["repeated"])["status"], 204)
        self.assertIsNone(self.paid(stopped["continued"]))
        self.assertEqual(self.paid(stopped["answered"]), {"status": 201})
        self.assertEqual([len(self.bank.keys(f"/{name}")) for name in stopped], [2, 1, 1, 1])
        self.assertEqual(len(set(self.bank.keys("/repeated"))), 1)

    def test_a_request_without_a_response_says_that_it_may_have_had_its_effect(self):
        self.runner.start()
        for method in ("POST", "GET"):
            for name, code, options in (("dropped", "NETWORK", {}), ("slow", "TIMEOUT", {"timeout": "2s"})):
                with self.subTest(method=method, name=name):
                    (incident,) = wait_for("the incident", self.begin(name, method, **options).incidents)
                    self.assertIn(code, incident["errorMessage"])
                    self.assertEqual("may have had its effect" in incident["errorMessage"], method == "POST")

    def test_a_runner_that_returns_settles_the_incident(self):
        self.runner.start()
        for name, leave, come_back in (("frozen", Runner.freeze, Runner.thaw), ("cut", Runner.hold, Runner.mend)):
            with self.subTest(name):
                self.bank.is_open.clear()
                run = self.at_work(name)
                leave(self.runner)
                self.unknown(run)
                self.bank.is_open.set()
                come_back(self.runner)
                self.assertEqual(self.paid(run)["status"], 204)
                self.assertEqual((run.incidents(), len(self.bank.keys(f"/{name}"))), ([], 1))

    def test_a_job_ends_while_its_instance_is_suspended(self):
        self.runner.start()
        run = self.at_work("suspended")
        self.assertEqual(run.change("suspension"), 204)
        (before,) = run.find("jobs")
        wait_for("a renewal", lambda: run.find("jobs")[0]["deadline"] != before["deadline"])
        self.bank.is_open.set()
        wait_for("its report", lambda: run.find("jobs")[0]["deadline"] is None)
        self.assertFalse(run.is_completed())
        run.change("resumption")
        self.assertEqual((self.paid(run)["status"], len(self.bank.keys("/suspended"))), (204, 1))

    def test_a_job_keeps_the_key_that_a_runner_of_the_last_release_gave_it(self):
        self.runner.start(past_release("0.5.0", "--stored"))
        run = self.at_work("inherited", retry=2)
        self.runner.kill()
        self.expire(run)
        self.bank.is_open.set()
        self.runner.start()
        run.finish()
        self.assertEqual(self.bank.keys("/inherited"), [f"{run.key}/{run.find('jobs')[0]['elementInstanceKey']}"] * 2)

    def test_a_refused_result_uses_a_retry(self):
        self.api.deploy({"receipt.schema.json": '{"type": "string"}', "typed.bpmn": TYPED})
        run = Run(self.api, "typed")
        poll = {"type": "typed", "timeout": 60_000, "maxJobsToActivate": 1}
        # An activation that only expires uses none.
        for retries, is_reported in ((2, True), (1, False), (1, True)):
            (job,) = wait_for("the job", lambda: self.api.call("POST", "/v2/jobs/activation", poll)["jobs"])
            self.assertEqual(job["retries"], retries)
            if is_reported:
                result = {"variables": {"receipt": 4711}}
                self.assertEqual(self.api.send("POST", f"/v2/jobs/{job['jobKey']}/completion", result)[0], 400)
            self.expire(run)
        (incident,) = wait_for("the incident", run.incidents)
        self.assertRegex(incident["errorMessage"], "^REFUSED: The variable 'receipt'")


class IdempotencyKeys(unittest.TestCase):
    def setUp(self):
        self.bank = Bank(self.addCleanup)
        self.bank.is_open.set()

    def server(self, *options):
        thalweg = Thalweg(temporary_folder(self.addCleanup), options=options)
        self.addCleanup(thalweg.kill)
        return thalweg

    def deploy(self, api):
        """The bank's response fails the step, so that it can be repeated."""
        deploy(api, pay={"steps": [{"id": "pay", "http": {"url": f"{self.bank.url}/refused", "method": "POST"}}]})

    def key(self, run):
        """Of the run's latest attempt."""
        wait_for("the refusal", run.incidents)
        return self.bank.keys("/refused")[-1]

    def key_of_repeat(self, run, thalweg):
        run.api = thalweg.api
        count = len(self.bank.requests)
        thalweg.cli("resolve", run.incidents()[0]["incidentKey"], "--retries", "1")
        wait_for("the repeat", lambda: len(self.bank.requests) > count)
        return self.key(run)

    def test_a_key_survives_a_restore_and_new_ones_differ(self):
        backups = temporary_folder(self.addCleanup)
        original, copy = (self.server("--backup-dir", str(backups), "--backup-every", "never") for _ in range(2))
        self.deploy(original.boot().api)
        run = Run(original.api, "pay")
        key = self.key(run)
        original.cli("backup")
        original.stop()
        copy.run("restore", "--from", str(backups), "--data", "node1")
        self.assertEqual(self.key_of_repeat(run, copy.boot()), key)

        other = self.server().boot()
        self.deploy(other.api)
        twin = self.key(Run(other.api, "pay"))
        self.assertNotEqual(twin.split("-")[1], key.split("-")[1])

    def test_a_key_survives_an_upgrade(self):
        thalweg = self.server().boot_with(past_release("0.5.0", "--stored"))
        self.deploy(thalweg.api)
        run = Run(thalweg.api, "pay")
        key = self.key(run)
        thalweg.stop()
        (thalweg.root / "node1/keep-level").touch()
        thalweg.binary = binary_under_test()
        self.assertEqual(self.key_of_repeat(run, thalweg.boot()), key)
        self.assertNotIn("-", self.key(Run(thalweg.api, "pay")))

        thalweg.stop()
        (thalweg.root / "node1/keep-level").unlink()
        thalweg.boot_with(thalweg.binary)
        wait_for("a key with a suffix", lambda: "-" in self.key(Run(thalweg.api, "pay")))
        self.assertEqual(self.key_of_repeat(run, thalweg), key)
