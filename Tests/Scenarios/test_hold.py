"""Only one copy of a cluster acts on the world, and a restore names what triggers had taken from it."""

import base64
import hmac
import json
import re
import secrets
import shutil
import sqlite3
import time
import unittest
from contextlib import closing

from backups import BACKUPS, archived
from harness import Thalweg, free_port, temporary_folder, wait_for
from sites import MODEL, STATUS, Sites
from subscribers import ALLOW_LOOPBACK, OWN, Receiver, model, subscribe

START = ("POST", "/v2/process-instances", {"processDefinitionId": "one-task"})
HOOK_KEY = b"k" * 32


def cause(api):
    return api.call("GET", STATUS).get("hold", {}).get("cause")


def wait_for_cause(api, wanted):
    wait_for(f"the hold to be {wanted}", lambda: cause(api) == wanted)


def wait_for_alarm(api):
    """It takes two seconds, in which whatever is not held shows itself."""
    wait_for("the alarm", lambda: any(item["id"].startswith("held:") for item in api.call("GET", f"{OWN}/alarms")["items"]))


def activate(api, wait=-1):
    body = {"type": "work", "timeout": 60_000, "maxJobsToActivate": 1, "requestTimeout": wait}
    return api.call("POST", "/v2/jobs/activation", body)["jobs"]


def call_hook(api):
    now = str(int(time.time()))
    signature = base64.b64encode(hmac.digest(HOOK_KEY, f"a.{now}.{{}}".encode(), "sha256")).decode()
    headers = {"webhook-id": "a", "webhook-timestamp": now, "webhook-signature": f"v1,{signature}"}
    return api.send("POST", f"{OWN}/webhooks/hook", {}, headers=headers)[0]


class RestoredCopies(unittest.TestCase):
    def setUp(self):
        self.shared = temporary_folder(self.addCleanup)
        self.backups = self.shared / "backups"
        self.backups.mkdir()
        self.options = ["--backup-dir", str(self.backups), "--backup-every", "never", "--backup-log-every", "1s"]

    def server(self, *options, runner=False):
        thalweg = Thalweg(temporary_folder(self.addCleanup), options=[*self.options, *options], runner=runner)
        self.addCleanup(thalweg.kill)
        return thalweg

    def original(self, *options, runner=False):
        thalweg = self.server(*options, runner=runner)
        thalweg.http_ports[1] = free_port()
        thalweg.boot().api.deploy(MODEL | {"note.bpmn": model("note")})
        thalweg.api.call(*START)
        return thalweg

    def restore(self, copy, *options):
        return copy.run("restore", "--from", str(self.backups), "--data", "node1", *options)

    def heartbeats(self):
        return [path.name for path in self.backups.glob("heartbeats/[!.]*")]

    def test_a_trial_does_nothing_until_its_hold_is_lifted(self):
        events, notices = Receiver(self.addCleanup), Receiver(self.addCleanup)
        channel = {"name": "ops", "type": "webhook", "url": notices.url, "secret": "whsec_" + base64.b64encode(HOOK_KEY).decode()}
        (self.shared / "alarms.json").write_text(json.dumps({"channels": [channel]}))
        self.options += [*ALLOW_LOOPBACK, "--drop-folder", str(self.shared), "--alarms", str(self.shared / "alarms.json")]
        original = self.original()
        subscribe(original.api, "out", types=["order.placed"], webhook={"url": events.url})
        original.apply_schedules(
            tick={"processDefinitionId": "note", "every": "PT1S", "timeZone": "UTC"},
            drop={"processDefinitionId": "note", "file": {"stableFor": "PT1S"}},
            hook={"processDefinitionId": "note", "webhook": {"secret": channel["secret"]}},
        )
        original.cli("backup")
        wait_for("the heartbeat", self.heartbeats)
        original.stop()
        self.assertEqual(self.heartbeats(), [])

        copy, file = self.server(), self.shared / "drop/a.csv"
        (copy.root / "link").symlink_to(original.root / "node1/log")
        for source, data, reason in [
            (self.backups, self.backups / "new/data", "inside the backup folder"),
            (next(self.backups.glob("*-node1")), self.backups / "data", "inside the backup folder"),
            (self.backups, "link/../data", "the data folder of a server"),
        ]:
            with self.assertRaisesRegex(AssertionError, reason):
                copy.run("restore", "--from", str(source), "--data", str(data))
        said = self.restore(copy, "--trial")
        self.assertIn("This is a trial", said)
        self.assertNotRegex(said + (copy.root / "node1/thalweg.env").read_text(), "--backup-|--alarms")
        self.assertNotEqual(re.search(r"--port (\d+)", said)[1], str(original.http_ports[1]))
        file.parent.mkdir(exist_ok=True)
        file.write_text("1")
        api, ticks = copy.boot().api, copy.runs("tick")
        copy.cli("emit", "order.placed")
        wait_for_alarm(api)
        self.assertEqual((activate(api), activate(api, wait=1_000), call_hook(api)), ([], [], 503))
        self.assertEqual(api.send("POST", BACKUPS, {})[0], 409)
        self.assertEqual(api.send("POST", f"{OWN}/watches/poll", {"runner": "r", "lease": 30_000, "types": []})[0], 503)
        self.assertRegex(copy.cli("status").stdout, r"DEGRADED.*\n.*trial restore")
        wait_for("the verdict", lambda: re.search(r"^DEGRADED(.*\n)*.*trial restore", copy.cli("cluster", "status").stdout))
        self.assertIn("\nthalweg_held 1\n", api.call("GET", "/metrics"))
        self.assertEqual((copy.runs("tick"), file.exists()), (ticks, True))
        self.assertEqual((events.requests, notices.requests, self.heartbeats()), ([], [], []))

        original_id = api.call("GET", f"{OWN}/cluster/hold")["originalClusterId"]
        self.assertIn("trial", copy.cli("hold", "lift", "--retire-original", "--confirm", original_id, check=False).stderr)
        self.assertEqual(self.heartbeats(), [])

        copy.kill_node(1)
        copy.restart_node(1)
        self.assertEqual(json.loads(copy.cli("hold", "--json").stdout)["cause"], "TRIAL")
        obstacle = copy.root / "node1/hold.new"
        obstacle.mkdir()
        self.assertNotEqual(copy.cli("hold", "lift", check=False).returncode, 0)
        wait_for("the alarm", lambda: "hold-unsaved" in copy.cli("alarms", check=False).stdout)
        unsaved = (copy.root / "node1/hold").read_bytes()
        obstacle.rmdir()
        wait_for("the next save", lambda: (copy.root / "node1/hold").read_bytes() != unsaved)
        self.assertEqual((len(activate(copy.api)), call_hook(copy.api)), (1, 200))
        wait_for("the schedules", lambda: copy.runs("tick") != ticks and copy.runs("drop"))
        wait_for("the messages", lambda: events.requests and notices.requests and self.heartbeats())
        copy.cli("backup")

    def test_a_copy_waits_for_its_original_and_for_an_earlier_copy(self):
        original = self.original()
        backup = json.loads(original.cli("backup", "--json").stdout)["path"]
        wait_for("the heartbeat", self.heartbeats)
        first = self.server()
        original.stop()
        said = self.restore(first)
        self.assertIn(f"--backup-dir {self.backups}", said)
        self.assertNotIn(f"{self.backups}: not part of the backup", said)
        self.assertEqual(len(activate(first.boot().api, wait=60_000)), 1)

        # The original was only restarted. Its next stop does not set the copy to work again.
        original.restart_node(1)
        first.api.call(*START)
        wait_for_cause(first.api, "ORIGINAL_RUNS")
        self.assertEqual((activate(first.api), cause(original.api)), ([], None))
        original.stop()
        self.assertEqual(activate(first.api, wait=2_500), [])
        first.cli("hold", "lift")
        self.assertEqual(len(activate(first.api)), 1)

        wait_for("the copy's heartbeat", self.heartbeats)
        first.kill()
        second, began = self.server(), time.monotonic()
        second.run("restore", "--from", backup, "--data", "node1")
        wait_for_cause(second.boot().api, None)
        self.assertGreater(time.monotonic() - began, 4)
        self.assertEqual(len(activate(second.api)), 1)

        # Of two copies that have both worked, only the later gives way.
        first.restart_node(1)
        wait_for_cause(second.api, "ORIGINAL_RUNS")
        wait_for_alarm(second.api)
        self.assertIsNone(cause(first.api))

    def test_a_clone_is_held_until_its_original_has_stopped_and_an_operator_lifts_that(self):
        original, clone = self.original(), self.server()
        original.cli("backup")
        original.kill()
        shutil.copytree(original.root / "node1", clone.root / "node1")
        original.restart_node(1)
        self.assertEqual(len(activate(original.api)), 1)
        beat = (own := self.backups / "heartbeats" / self.heartbeats()[0]).read_bytes()
        wait_for("a beat", lambda: own.read_bytes() != beat)

        self.assertEqual(activate(clone.boot().api), [])
        wait_for_cause(clone.api, "ORIGINAL_RUNS")
        self.assertEqual((clone.api.send("POST", BACKUPS, {})[0], cause(original.api)), (409, None))
        self.assertIn("is held", clone.cli("backup", "keep-history", check=False).stderr)
        self.assertIn("Stop one of the two", clone.cli("hold", "lift", check=False).stderr)
        clone.stop()
        original.stop()
        clone.restart_node(1)
        self.assertEqual(cause(clone.api), "ORIGINAL_RUNS")
        clone.cli("hold", "lift")
        self.assertEqual(len(activate(clone.api)), 1)

    def test_a_copy_that_was_working_pages_and_can_retire_its_original(self):
        notices = Receiver(self.addCleanup)
        channel = {"name": "ops", "type": "webhook", "url": notices.url, "secret": "whsec_" + base64.b64encode(HOOK_KEY).decode()}
        (self.shared / "alarms.json").write_text(json.dumps({"channels": [channel | {"match": ["held"]}]}))
        (key := self.shared / "backup.key").touch(mode=0o600)
        key.write_text(secrets.token_hex(32))
        self.options += ["--backup-key-file", str(key)]
        original = self.original()
        original.cli("backup")
        self.assertIn("no original", original.cli("hold", "lift", "--retire-original", check=False).stderr)
        original.stop()
        copy = self.server("--alarms", str(self.shared / "alarms.json"))
        self.restore(copy, "--backup-key-file", str(key))
        wait_for_cause(copy.boot().api, None)

        original.restart_node(1)
        self.assertIn("CRITICAL held:node-1", notices.wait_for(1)[0]["data"]["title"])
        original.stop()
        original_id = copy.api.call("GET", f"{OWN}/cluster/hold")["originalClusterId"]
        self.assertEqual(copy.api.send("POST", f"{OWN}/cluster/hold/lift", {"retireOriginal": "other"})[0], 400)
        self.assertIn("not confirmed", copy.cli("hold", "lift", "--retire-original", "--json", check=False).stderr)
        self.assertIn("is retired", copy.cli("hold", "lift", "--retire-original", "--confirm", original_id).stdout)

        # A mark that was changed neither holds the original nor stops its start.
        mark = self.backups / f"heartbeats/retired-{original_id}"
        signed = mark.read_text()
        mark.write_text(json.dumps(json.loads(signed) | {"retiredAt": 5}))
        original.restart_node(1)
        self.assertEqual(len(activate(original.api, wait=60_000)), 1)
        original.stop()
        mark.write_text(signed)
        original.restart_node(1, is_ready=False)
        wait_for_cause(original.api, "RETIRED")
        self.assertEqual((original.api.send(*START)[0], cause(copy.api)), (503, None))

        original.cli("hold", "lift")
        original.stop()
        original.restart_node(1)
        original.api.call(*START)

    def test_a_node_that_joins_a_trial_is_held_and_can_lift_that(self):
        original = self.original()
        original.cli("backup")
        copy = self.server()
        self.restore(copy, "--trial", "--new-ca", "ca", "--certs", "certs1", "--address", f"127.0.0.1:{free_port()}")
        first = copy.boot().api
        copy.run("certs", "create-node", "--ca", "ca", "--node", "2", "--host", "127.0.0.1", "--out", "certs2")
        copy.cli("cluster", "join", "--data", "node2", "--certs", "certs2", "--address", f"127.0.0.1:{free_port()}")
        second = copy.start_node(2)
        self.assertEqual(activate(second), [])
        wait_for_cause(second, "TRIAL")
        self.assertEqual(second.call("POST", f"{OWN}/cluster/hold/lift", {})["wasHeld"], True)
        wait_for_cause(first, None)
        self.assertEqual(len(activate(second)), 1)

    def test_a_restore_names_the_changes_that_a_database_trigger_had_consumed(self):
        original = self.original(runner=True)

        def execute(statement):
            with closing(sqlite3.connect(original.files / "erp.db", timeout=60)) as database, database:
                return database.execute(statement).fetchall()

        execute("create table price (id integer primary key)")
        original.set_connection("erp", "sqlite", {"path": original.files / "erp.db"})
        original.apply_schedules(prices={"processDefinitionId": "note", "database": {"connection": "erp", "table": "price"}})
        wait_for("the watcher", lambda: execute("select 1 from sqlite_schema where type = 'trigger'"))
        original.cli("backup")
        until = archived(original.api)
        execute("insert into price values (7)")
        wait_for("the run", lambda: original.runs("prices"))
        archived(original.api)

        said = self.restore(self.server(), "--until", until)
        self.assertIn("""Schedule 'prices' consumed a change of table 'price': insert of the row {"id":7}""", said)
        self.assertNotIn("no effects outside", said)


class OldMainSite(unittest.TestCase):
    def test_all_its_nodes_stop_when_one_reads_of_the_takeover_in_the_backup_location(self):
        class BackedUp(Sites):
            def launch(self, node, options=(), prefix=()):
                if not (key := self.root / "backup.key").exists():
                    (self.root / "backups").mkdir()
                    key.touch(mode=0o600)
                    key.write_text(secrets.token_hex(32))
                backups = ["--backup-dir", "backups", "--backup-every", "never", "--backup-key-file", "backup.key"]
                return super().launch(node, [*options, *(backups if node != 2 else [])], prefix)

        sites = BackedUp(self.addCleanup, nodes=3, groups=1, north=2)
        old = [sites.apis[1], sites.apis[2]]
        sites.wait_for_roles([1, 2], [3])

        # With a key, a heartbeat that was not made with it is no news.
        (own,) = wait_for("the heartbeat", lambda: list(sites.root.glob("backups/heartbeats/[!.]*-1")))
        own.with_name(own.name.replace("-0-", "-5-")).write_bytes(own.read_bytes())
        for _ in range(2):
            beat = own.read_bytes()
            wait_for("a beat", lambda beat=beat: own.read_bytes() != beat)
        self.assertIsNone(cause(old[0]))

        sites.link.is_cut = True
        wait_for("the silence", lambda: sites.connected(3) == [3])
        sites.take_over(3)
        for api in old:
            wait_for_cause(api, "TAKEN_OVER")
            self.assertEqual(api.send("GET", f"{OWN}/ready")[0], 503)
            self.assertIn("Another site has taken over", api.send(*START)[1]["detail"])
        self.assertEqual(old[0].search("/v2/process-instances"), [])
        wait_for_alarm(old[1])
        sites.apis[3].call(*START)
        self.assertIsNone(cause(sites.apis[3]))

        # The other site's heartbeat is still there, and does not set the hold again.
        self.assertEqual(old[1].call("POST", f"{OWN}/cluster/hold/lift", {}), {"wasHeld": True, "unreachedNodes": [3]})
        wait_for("the heartbeat's return", own.exists)
        for api in old:
            api.call(*START)


if __name__ == "__main__":
    unittest.main()
