"""With several groups, schedules, triggers, timers and signals start their instances in all of them."""

import unittest
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from datetime import datetime, timedelta

from change_models import start_cluster
from event_stream import latest
from harness import Api, change, long, start_thalweg, wait_for

OWN = "/thalweg/v1"
JOB = '<serviceTask id="t"><extensionElements><zeebe:taskDefinition type="{}" /></extensionElements></serviceTask>'
SIGNAL = '<signalEventDefinition signalRef="bell" />'
# Run ids decide the groups, so fixed times give the same groups in every run of a test.
NEW_YEAR = datetime(2020, 1, 1)


def model(name, start="", task=None):
    """A start event, a job of the type `name` unless another task is given, and an end."""
    return {
        f"{name}.bpmn": f"""<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" id="d" targetNamespace="t"
            xmlns:zeebe="http://camunda.org/schema/zeebe/1.0"><signal id="bell" name="{name}" />
          <process id="{name}" isExecutable="true">
            <startEvent id="s">{start}</startEvent>{task or JOB.format(name)}<endEvent id="e" />
            <sequenceFlow id="f1" sourceRef="s" targetRef="t" /><sequenceFlow id="f2" sourceRef="t" targetRef="e" />
          </process></definitions>"""
    }


def timer(cycle):
    return f"<timerEventDefinition><timeCycle>{cycle}</timeCycle></timerEventDefinition>"


def group_of(item):
    return int(item["processInstanceKey"]) >> 51


def groups_of(items):
    return {group_of(item) for item in items}


class Case(unittest.TestCase):
    @property
    def api(self):
        return self.thalweg.api

    def schedule(self, name, **properties):
        change(self.api.send, "PUT", f"{OWN}/schedules/{name}", {"processDefinitionId": name, **properties})

    def hourly(self, name, **properties):
        """A schedule whose runs in the past can be backfilled, and whose time does not come."""
        self.schedule(name, cron="0 * 1 1 *", timeZone="UTC", endsAt="2020-01-02", **properties)

    def backfill(self, name, count, first=0):
        times = [(NEW_YEAR + timedelta(hours=hour)).isoformat() for hour in (first, first + count - 1)]
        change(self.api.send, "POST", f"{OWN}/schedules/{name}/backfill", {"from": times[0], "until": times[1]})

    def publish(self, name, number):
        message = {"name": name, "correlationKey": "k", "messageId": f"m{number}", "variables": {"number": number}}
        change(self.api.send, "POST", "/v2/messages/publication", message)

    def runs(self, name, states):
        """Waits until the runs are in these states, and those that run have their instances."""

        def attempt():
            runs = self.thalweg.runs(name)
            is_starting = any(run["state"] == "RUNNING" and not run["processInstanceKey"] for run in runs)
            return not is_starting and [run["state"] for run in runs] == states and runs

        return wait_for(f"runs of {name} in {states}", attempt)

    def instances(self, name, count, **conditions):
        def attempt():
            found = self.api.search("/v2/process-instances", processDefinitionId=name, **conditions)
            return len(found) >= count and found

        found = wait_for(f"{count} instances of {name}", attempt)
        self.assertEqual(len(found), count)
        return found

    def job(self, run):
        return wait_for("a job", lambda: self.api.search("/v2/jobs", processInstanceKey=run["processInstanceKey"]))[0]

    def complete(self, run):
        change(self.api.send, "POST", f"/v2/jobs/{self.job(run)['jobKey']}/completion", {})

    def assert_one_instance_each(self, name, runs):
        self.assertEqual(
            {item["businessId"]: item["processInstanceKey"] for item in self.instances(name, len(runs))},
            {run["runId"]: run["processInstanceKey"] for run in runs},
        )


class OneServer(Case):
    @classmethod
    def setUpClass(cls):
        cls.thalweg = start_thalweg(cls.addClassCleanup, runner=False, options=["--groups", "3"])
        latest(cls.thalweg.api)

    def test_runs_timers_and_signals_are_spread(self):
        self.api.deploy(model("report") | model("timed", timer("R12/PT0.01S")) | model("rung", SIGNAL))
        self.hourly("report", overlap="allow")
        self.backfill("report", 8)
        for number in range(12):
            change(self.api.send, "POST", "/v2/signals/broadcast", {"signalName": "rung", "variables": {"n": number}})

        runs = self.runs("report", ["RUNNING"] * 8)
        self.assertEqual(groups_of(runs), {1, 2, 3})
        self.assert_one_instance_each("report", runs)
        canceled = next(run for run in runs if group_of(run) != 1)
        change(self.api.send, "POST", f"/v2/process-instances/{canceled['processInstanceKey']}/cancellation", {})
        for run in runs:
            if run is not canceled:
                self.complete(run)
        self.runs("report", ["CANCELED" if run is canceled else "COMPLETED" for run in runs])

        # Keys decide the groups of these, and keys differ from run to run.
        for name in ("timed", "rung"):
            self.assertTrue(groups_of(self.instances(name, 12)) - {1}, name)
        self.assertCountEqual([int(item["value"]) for item in self.api.search("/v2/variables", name="n")], range(12))


@long
class Policies(Case):
    @classmethod
    def setUpClass(cls):
        cls.thalweg = start_thalweg(cls.addClassCleanup, runner=False, options=["--groups", "3"])
        latest(cls.thalweg.api)

    def trigger(self, name, **properties):
        self.api.deploy(model(name))
        self.schedule(name, message={"name": name}, **properties)
        # Other groups learn of the name a moment later. A signal takes the same way, behind it.
        self.api.deploy(model(f"{name}-known", SIGNAL))
        for _ in range(24):
            change(self.api.send, "POST", "/v2/signals/broadcast", {"signalName": f"{name}-known"})
        self.instances(f"{name}-known", 24)

    def test_a_queue_runs_one_at_a_time_and_another_schedule_follows(self):
        self.api.deploy(model("queued") | model("next", task='<task id="t" />'))
        self.hourly("queued", overlap="queue-all")
        self.schedule("next", after={"schedule": "queued"})
        self.backfill("queued", 6)
        for done in range(6):
            runs = self.runs("queued", ["COMPLETED"] * done + ["RUNNING"] + ["QUEUED"] * (5 - done))
            self.instances("queued", 1, state="ACTIVE")
            self.complete(runs[done])
        self.assertGreater(len(groups_of(runs)), 1)
        followers = self.runs("next", ["COMPLETED"] * 6)
        self.assertGreater(len(groups_of(followers)), 1)
        self.assert_one_instance_each("next", followers)

    def test_a_run_is_skipped_while_one_runs_in_another_group(self):
        self.trigger("skipping", overlap="skip")
        states = []
        for turn in range(4):
            self.publish("skipping", 2 * turn)
            self.publish("skipping", 2 * turn + 1)
            self.complete(self.runs("skipping", states + ["RUNNING", "SKIPPED"])[-2])
            runs = self.runs("skipping", states := states + ["COMPLETED", "SKIPPED"])
        self.assertTrue(groups_of(runs[::2]) - {1})

    def test_a_later_run_cancels_one_in_another_group(self):
        self.trigger("replacing", overlap="cancel-other")
        for number in range(5):
            self.publish("replacing", number)
            runs = self.runs("replacing", ["CANCELED"] * number + ["RUNNING"])
        self.assertGreater(len(groups_of(runs[:4])), 1)
        self.instances("replacing", 4, state="TERMINATED")

        # Some of these come while the run before is on its way.
        with ThreadPoolExecutor(8) as pool:
            list(pool.map(lambda number: self.publish("replacing", number), range(5, 60)))

        def is_settled():
            runs = self.thalweg.runs("replacing")
            unfinished = [run for run in runs if run["state"] in ("QUEUED", "RUNNING")]
            return sum(run["count"] for run in runs) == 60 and unfinished == runs[-1:] and runs[-1]["processInstanceKey"]

        key = wait_for("the last run", is_settled)
        self.assertEqual(self.instances("replacing", 1, state="ACTIVE")[0]["processInstanceKey"], key)

    def test_an_incident_in_another_group_raises_the_alarm_and_lets_the_next_run_start(self):
        self.api.deploy(model("failing"))
        self.hourly("failing", overlap="queue-all", onFailure="continue")
        self.backfill("failing", 8)
        states = []
        while group_of(failed := self.runs("failing", states + ["RUNNING"] + ["QUEUED"] * (7 - len(states)))[len(states)]) == 1:
            self.complete(failed)
            states.append("COMPLETED")
        job = self.job(failed)["jobKey"]
        change(self.api.send, "POST", f"/v2/jobs/{job}/failure", {"retries": 0})
        second = self.runs("failing", states + ["RUNNING"] * 2 + ["QUEUED"] * (6 - len(states)))[len(states) + 1]

        def alarms():
            return [alarm for alarm in self.api.call("GET", f"{OWN}/alarms")["items"] if "run-failed" in alarm["id"] and alarm["present"]]

        self.assertIn(failed["processInstanceKey"], str(wait_for("the alarm", alarms)))
        change(self.api.send, "PATCH", f"/v2/jobs/{job}", {"changeset": {"retries": 1}})
        incident = self.api.search("/v2/incidents", processInstanceKey=failed["processInstanceKey"])[0]
        change(self.api.send, "POST", f"/v2/incidents/{incident['incidentKey']}/resolution", {})
        wait_for("the end of the alarm", lambda: not alarms())
        # The repaired run counts again.
        self.complete(second)
        self.runs("failing", states + ["RUNNING", "COMPLETED"] + ["QUEUED"] * (6 - len(states)))

    def test_a_run_that_its_group_rejects_fails_and_holds_up_nothing(self):
        self.api.deploy(model("unique"))
        self.api.call("PUT", f"{OWN}/engine-options", {"uniqueBusinessIds": True})
        self.addCleanup(self.api.call, "PUT", f"{OWN}/engine-options", {"uniqueBusinessIds": False})
        names = [f"unique@2020-01-01T0{hour}:00:00Z" for hour in range(6)]
        holders = [self.api.call("POST", "/v2/process-instances", {"processDefinitionId": "unique", "businessId": name}) for name in names]
        self.assertTrue(groups_of(holders) - {1})
        self.hourly("unique", overlap="allow")
        self.backfill("unique", 12)
        for run in self.runs("unique", ["FAILED"] * 6 + ["RUNNING"] * 6)[:6]:
            self.assertIn("is in use", run["reason"])
            self.assertIsNone(run["startDate"])

    def test_runs_outlive_their_schedule(self):
        self.api.deploy(model("deleted"))
        self.hourly("deleted", overlap="allow")
        self.backfill("deleted", 6)
        runs = self.runs("deleted", ["RUNNING"] * 6)
        self.api.call("DELETE", f"{OWN}/schedules/deleted")
        self.hourly("deleted", overlap="allow")
        for run in runs:
            self.complete(run)
        self.backfill("deleted", 6, first=6)
        self.runs("deleted", ["RUNNING"] * 6)

    def test_a_signal_starts_a_process_that_throws_signals_in_group_1(self):
        throw = '<intermediateThrowEvent id="t"><signalEventDefinition signalRef="onward" /></intermediateThrowEvent>'
        relay = model("relay", SIGNAL, throw)["relay.bpmn"].replace("<process", '<signal id="onward" name="last" /><process')
        self.api.deploy({"relay.bpmn": relay} | model("last", SIGNAL))
        for _ in range(12):
            change(self.api.send, "POST", "/v2/signals/broadcast", {"signalName": "relay"})
        self.assertEqual(groups_of(self.instances("relay", 12)), {1})
        self.assertTrue(groups_of(self.instances("last", 12)) - {1})


@long
class Faults(Case):
    def test_runs_continue_after_a_restore(self):
        options = ["--groups", "3", "--backup-dir", "backups", "--backup-every", "never"]
        thalweg = self.thalweg = start_thalweg(self.addCleanup, runner=False, options=options)
        latest(self.api)
        self.api.deploy(model("kept"))
        self.hourly("kept", overlap="allow", maxRunning=6)
        self.backfill("kept", 12)
        runs = self.runs("kept", ["RUNNING"] * 6 + ["QUEUED"] * 6)
        (thalweg.root / "backups").mkdir()
        thalweg.cli("backup")
        thalweg.stop()
        (thalweg.root / "node1").rename(thalweg.root / "lost")
        thalweg.run("restore", "--from", "backups", "--data", "node1")
        thalweg.restart_node(1)
        for run in runs[:6]:
            self.complete(run)
        self.assert_one_instance_each("kept", self.runs("kept", ["COMPLETED"] * 6 + ["RUNNING"] * 6))

    def test_a_start_that_crashes_another_group_pauses_its_schedule_or_stops_its_timer(self):
        thalweg = self.thalweg = start_thalweg(self.addCleanup, runner=False, options=["--groups", "3", "--trap-element", "trap"])
        latest(self.api)
        self.api.deploy(model("probe") | {"trap.bpmn": model("poison")["poison.bpmn"].replace('"t"', '"trap"')})
        self.hourly("probe", overlap="allow")
        self.backfill("probe", 6)
        hour = next(hour for hour, run in enumerate(self.runs("probe", ["RUNNING"] * 6)) if group_of(run) != 1)
        self.api.call("DELETE", f"{OWN}/schedules/probe")
        self.hourly("probe", processDefinitionId="poison")

        def read(path):
            """Starts the server again if it has crashed."""
            if thalweg.processes[1].poll() is not None:
                thalweg.launch(1, thalweg.options)
            with suppress(OSError, AssertionError):
                thalweg.apis[1] = Api(wait_for("the server", lambda: thalweg._url(1)))
                return self.api.call("GET", OWN + path)
            return {}

        with suppress(OSError):
            self.backfill("probe", 1, first=hour)
        wait_for("the pause", lambda: read("/schedules/probe").get("state") == "PAUSED")
        self.assertIn("quarantined", self.runs("probe", ["FAILED"])[0]["reason"])

        with suppress(OSError):
            self.api.deploy({"trap.bpmn": model("timed", timer("R/PT5S"))["timed.bpmn"].replace('"t"', '"trap"')})
        wait_for("the timer's quarantine", lambda: "the start timer of process 'timed'" in str(read("/quarantine")))

    def test_leaders_die_and_groups_come_and_go(self):
        thalweg = self.thalweg = start_cluster(self.addCleanup)
        latest(self.api)
        quick = '<task id="t" />'
        self.api.deploy(model("busy", task=quick) | model("timed", timer("R150/PT0.1S"), quick))
        self.schedule("busy", every="PT1H", timeZone="UTC", endsAt="2020-06-01", overlap="allow", maxRunning=4, keepRuns=1_000)
        total = 0

        def more(count):
            nonlocal total
            self.backfill("busy", count, first=total)
            total += count

        def leader(group):
            groups = self.api.call("GET", f"{OWN}/cluster/status")["groups"]
            return next((item.get("leader") for item in groups if item["group"] == group and item.get("leader") in thalweg.apis), None)

        for group in (1, 2, 3):
            victim = wait_for("a leader", lambda: leader(group))  # noqa: B023
            more(80)
            thalweg.kill_node(victim)
            self.runs("busy", ["COMPLETED"] * total)
            thalweg.restart_node(victim)

        wait_for("a new group", lambda: thalweg.cli("cluster", "groups", "add", "--total", 4, check=False).returncode == 0)
        more(80)
        thalweg.cli("cluster", "plan", "--wait", "2m")
        more(80)
        thalweg.cli("cluster", "groups", "drain", 2)
        self.runs("busy", ["COMPLETED"] * total)
        more(60)
        runs = self.runs("busy", ["COMPLETED"] * total)
        self.assertEqual(groups_of(runs[:240]), {1, 2, 3})
        self.assertEqual(groups_of(runs[-60:]), {1, 3, 4})
        self.assert_one_instance_each("busy", runs)
        self.assertGreater(len(groups_of(self.instances("timed", 150))), 2)
