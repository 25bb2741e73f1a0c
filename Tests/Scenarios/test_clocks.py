"""A wrong date neither leads nor deletes, and a corrected one is followed."""

import json
import re
import subprocess
import time
import unittest
from datetime import datetime
from pathlib import Path

from event_stream import wait_until_archived
from harness import PROJECT, Thalweg, program, temporary_folder, wait_for
from lakes import flush

OWN = "/thalweg/v1"
HOUR, DAY = 3_600, 86_400
TIMER = {"timer.bpmn": (PROJECT / "docs/examples/timer.bpmn").read_text()}


class Machines(Thalweg):
    """Nodes whose wall clocks a test can set."""

    def __init__(self, test, nodes=1, options=()):
        super().__init__(temporary_folder(test.addCleanup), nodes, options, runner=False)
        test.addCleanup(self.kill)
        self.history_retention = "30d"
        source = Path(__file__).with_name("shifted_clock.c")
        subprocess.run([program("cc"), "-shared", "-fPIC", "-o", "clock.so", source], cwd=self.root, check=True)
        for node in self.nodes:
            (self.root / f"shift{node}").write_bytes(bytes(8))

    def launch(self, node, options=(), prefix=()):
        return super().launch(node, options, ["env", f"LD_PRELOAD={self.root}/clock.so", f"SHIFTED_CLOCK=shift{node}"])

    def set_clock(self, node, seconds):
        with (self.root / f"shift{node}").open("r+b") as file:
            file.write(seconds.to_bytes(8, "little", signed=True))

    def restart_with_clock(self, node, seconds):
        self.processes[node].terminate()
        self.processes[node].wait()
        self.set_clock(node, seconds)
        self.restart_node(node)


def begin(api, delay="PT0S", **variables):
    request = {"processDefinitionId": "timer", "variables": {"delay": delay, **variables}}
    return api.call("POST", "/v2/process-instances", request)["processInstanceKey"]


def state(api, key):
    status, instance = api.send("GET", f"/v2/process-instances/{key}")
    return instance["state"] if status == 200 else status


def finish(api, **variables):
    key = begin(api, **variables)
    wait_for("the instance's end", lambda: state(api, key) == "COMPLETED")
    return key


def hours_ahead(api):
    """By the start of a new instance."""
    started = api.call("GET", f"/v2/process-instances/{begin(api, 'P999D')}")["startDate"]
    return round((datetime.fromisoformat(started).timestamp() - time.time()) / HOUR)


def alarm(api, kind, words=""):
    def find():
        alarms = api.call("GET", f"{OWN}/alarms")["items"]
        return next((found for found in alarms if found["kind"] == kind and words in found["summary"]), None)

    return wait_for(f"the alarm {kind}", find)


def is_logged(site, node, words):
    return wait_for(f"'{words}' in the log", lambda: words in site.log(node))


class WrongDates(unittest.TestCase):
    def test_keys_leap_with_the_clock_as_after_an_image_with_memory(self):
        site = Machines(self)
        site.boot().api.deploy(TIMER)
        before = int(begin(site.api))
        site.set_clock(1, 2 * HOUR)
        wait_for("a key that the image's original cannot have issued", lambda: int(begin(site.api)) > before + 100_000)

    def test_a_server_waits_after_a_gap_and_a_leap_until_the_time_is_confirmed(self):
        options = ["--backup-dir", "backups", "--lake", "lake", "--lake-retention", "2d"]
        site = Machines(self, options=[*options, "--backup-retention", "1d"])
        (site.root / "backups").mkdir()
        api = site.boot().api
        api.deploy(TIMER)
        key = finish(api, note="archived")
        api.call("PUT", f"{OWN}/objects/notes/a?timeToLive=86400000", {})
        flush(api)
        wait_until_archived(site.root / "node1", "archived")
        for _ in range(2):
            site.cli("backup")
        oldest = api.call("GET", f"{OWN}/backups")["items"][0]["name"]
        lake_file = next((site.root / "lake/instances").glob("**/*.parquet"))

        def kept():
            site.cli("backup")
            site.api.call("POST", f"{OWN}/lake/compaction", {"vacuum": True})
            is_stored = site.api.send("GET", f"{OWN}/objects/notes/a")[0] == 200
            return [state(site.api, key) != 404, is_stored, (site.root / "backups" / oldest).exists(), lake_file.exists()]

        # The first start advances the group's time, which must not hide the gap from the second.
        site.restart_with_clock(1, 40 * DAY)
        finish(site.api)
        site.restart_with_clock(1, 40 * DAY)
        alarm(site.api, "clock-jump", "deletes nothing")
        self.assertEqual(kept(), [True] * 4)
        site.cli("cluster", "confirm-time")
        wait_for("the history's expiry", lambda: state(site.api, key) == 404)
        self.assertEqual(kept(), [False] * 4)

        site.set_clock(1, 40 * DAY + 2 * HOUR)
        is_logged(site, 1, "has jumped 2")
        self.assertEqual(hours_ahead(site.api), 40 * 24)
        site.cli("cluster", "confirm-time")
        self.assertEqual(hours_ahead(site.api), 40 * 24 + 2)

    def test_a_backup_by_a_clock_that_went_back_is_the_newest(self):
        site = Machines(self, options=["--backup-dir", "backups", "--backup-log-every", "never", "--backup-verify-every", "never"])
        (site.root / "backups").mkdir()
        api = site.boot().api
        self.assertEqual(api.send("POST", f"{OWN}/cluster/confirm-time", {"time": 1})[0], 400)
        before = json.loads(site.cli("backup", "--json").stdout)["path"]

        site.set_clock(1, -40 * DAY)
        wait_for("the reason", lambda: "time stands still" in site.cli("status", check=False).stdout)
        after = json.loads(site.cli("backup", "--json").stdout)["path"]
        self.assertGreater(after, before)
        # The first, the two on request, and at most one that fell due by the new date.
        self.assertLessEqual(len(site.api.call("GET", f"{OWN}/backups")["items"]), 4)
        self.assertIn(Path(after).name, site.run("restore", "--from", "backups", "--data", "copy", "--trial"))

    def test_a_member_with_a_wrong_date_deletes_nothing_and_leads_with_the_corrected_one(self):
        site = Machines(self, nodes=3).boot()
        site.api.deploy(TIMER)
        key = finish(site.api, note="archived")
        wait_until_archived(site.root / "node3", "archived")

        site.restart_with_clock(3, 40 * DAY)
        alarm(site.api, "clock-skew")

        def blamed():
            status = site.cli("cluster", "status", "--json", "--url", site.apis[3].url, check=False).stdout
            return re.findall(r"the clock of node (\d)", " ".join(json.loads(status).get("findings", [])))

        wait_for("node 3 to blame itself alone", lambda: blamed() == ["3"])
        self.assertEqual(state(site.apis[3], key), "COMPLETED")
        site.set_clock(3, 0)
        is_logged(site, 3, "this node may lead")
        wait_for("the transfer", lambda: site.cli("cluster", "transfer-leader", "--to", 3, check=False).returncode == 0)

        self.assertEqual(hours_ahead(site.apis[3]), 0)
        finish(site.apis[3], delay="PT1S")

        for node in site.nodes:
            site.set_clock(node, 3 * HOUR)
        for node in site.nodes:
            is_logged(site, node, "has jumped")
        self.assertEqual(hours_ahead(site.api), 0)
        self.assertIn("node 1, node 2, node 3", site.cli("cluster", "confirm-time").stdout)
        self.assertEqual(hours_ahead(site.api), 3)
