"""The lake and subscribers stay true through restores, expiry and damage, or name exactly what they lack."""

import json
import random
import shutil
import unittest
from collections import namedtuple
from datetime import datetime

from backups import archived
from event_stream import READ, latest, read, start, wait_until_archived
from harness import LONG, SEED, Thalweg, long, temporary_folder, wait_for
from lakes import HARMS, LAKE, Reader, copy_lake, flush, instant, lose_journal, lose_table, put_table_back, verify
from subscribers import ALLOW_LOOPBACK, OWN, Receiver, subscribe

COMPLETED, RESTORED = "thalweg.instance.completed", "thalweg.stream.restored"
Backup = namedtuple("Backup", "path instances hours")


def moment(text):
    return datetime.fromisoformat(text)


def still_counting(events):
    """The instances whose events a subscriber keeps, by the rule of the manual."""
    restores = list({event["id"]: event for event in events if event["type"] == RESTORED}.values())
    kept = restores and {(part["branch"], part["group"]): part["lastIndex"] for part in restores[-1]["data"]["kept"]}
    branch_now = restores and restores[-1]["id"].split("-")[4]
    keys = set()
    for event in events:
        _, group, index, _, branch = [*event["id"].split("-"), None][:5]
        counts = not restores or branch == branch_now or int(index) <= kept.get((branch, int(group)), 0)
        if event["type"] == COMPLETED and counts:
            keys.add(int(event["subject"]))
    return keys


class Site(unittest.TestCase):
    """A cluster of one node with backups, a lake, a subscriber that rarely pulls, and a webhook."""

    @classmethod
    def setUpClass(cls):
        cls.reader = Reader(cls.addClassCleanup)

    def boot(self, *options):
        self.thalweg = thalweg = Thalweg(temporary_folder(self.addCleanup), runner=False, options=[*ALLOW_LOOPBACK, *options])
        self.addCleanup(thalweg.kill)
        self.lake, self.backup_folder = thalweg.root / "lake", thalweg.root / "backups"
        self.backup_folder.mkdir()
        self.options = [*thalweg.options, "--lake", "lake", "--lake-every", "1h", "--backup-dir", "backups"]
        self.options += ["--backup-every", "never", "--backup-retention", "3650d"]
        thalweg.members, thalweg.history_retention = {1: thalweg.members[1]}, "2h"
        thalweg.found_cluster()
        # The end of each instance of the history that has continued, and the keys of all others.
        self.instances, self.lost = {}, set()
        self.hours, self.restores, self.backups = 0, 0, []
        self.pulled, self.cursor, self.gaps = [], None, {"pulled": [], "pushed": []}
        self.serve()
        self.api.deploy(instant("instant"))
        self.receiver = Receiver(self.addCleanup)
        subscribe(self.api, "pulled", types=[COMPLETED, RESTORED])
        subscribe(self.api, "pushed", types=[COMPLETED, RESTORED], webhook={"url": self.receiver.url})
        flush(self.api)

    @property
    def api(self):
        return self.thalweg.api

    def serve(self, is_ready=True):
        self.thalweg.options = self.options + (["--clock-ahead", f"{self.hours}h"] if self.hours else [])
        self.thalweg.restart_node(1, is_ready)
        # The last business id of each group since then.
        self.newest = {}
        latest(self.api)

    def load(self, count=3):
        for _ in range(count):
            # A business id spreads the instances over the groups.
            name = f"order-{len(self.instances) + len(self.lost)}-"
            key = start(self.api, "instant", businessId=name)
            self.newest[int(key) >> 51] = name
            self.instances[int(key)] = moment(self.api.call("GET", f"/v2/process-instances/{key}")["endDate"])

    def take_backup(self):
        earlier = set(self.backup_folder.glob("*-node1"))
        self.thalweg.cli("backup")
        (path,) = set(self.backup_folder.glob("*-node1")) - earlier
        self.backups.append(Backup(path, dict(self.instances), self.hours))
        return self.backups[-1]

    def restore(self, path, *options):
        self.thalweg.kill_node(1)
        shutil.rmtree(self.thalweg.root / "node1")
        (self.thalweg.root / "node1.node").unlink(missing_ok=True)
        self.restores += 1
        founder = ["--new-ca", f"ca-{self.restores}", "--certs", f"certs-{self.restores}"]
        founder += ["--address", "{}:{}".format(*self.thalweg.members[1])]
        return self.thalweg.run("restore", "--from", str(path), "--data", "node1", *founder, *options)

    def go_back(self, backup, is_ready=True):
        self.restore(backup.path)
        self.lost |= set(self.instances)
        self.instances, self.hours = dict(backup.instances), backup.hours
        self.lost -= set(self.instances)
        self.serve(is_ready)
        self.api.call("POST", f"{LAKE}/resume", {})

    def outlast_the_retention(self):
        cursor = latest(self.api)
        self.load(1)
        # Unread events would stay.
        self.pull()
        self.pass_three_hours()
        self.await_expiry(cursor)

    def pass_three_hours(self):
        # What is only in the log would get into a partition of the later time.
        for name in self.newest.values():
            wait_until_archived(self.thalweg.root / "node1", name)
        self.thalweg.kill_node(1)
        self.hours += 3
        self.serve()

    def await_expiry(self, cursor):
        wait_for("the expiry", lambda: self.api.send("POST", READ, {"after": cursor, "limit": 1})[0] == 410)
        wait_for("all groups", lambda: not read(self.api, "earliest", types=[COMPLETED])[0])

    def accept_gaps(self, name):
        shown = self.api.call("GET", f"{OWN}/subscriptions/{name}")
        if shown["state"] == "EXPIRED":
            self.gaps[name] += shown["gaps"]
            self.api.call("POST", f"{OWN}/subscriptions/{name}/seek", {"to": "retained"})
        return shown["state"] == "ACTIVE" and shown["lagSeconds"] == 0

    def pull(self):
        def is_at_end():
            body = {"limit": 4} | ({"acknowledge": self.cursor} if self.cursor else {})
            status, page = self.api.send("POST", f"{OWN}/subscriptions/pulled/pull", body)
            self.assertIn(status, (200, 409, 410, 503), page)
            if status == 410:
                self.accept_gaps("pulled")
            self.pulled += page.get("events", [])
            self.cursor = page.get("cursor")
            return status == 200 and not page["events"] and not page["hasMore"]

        wait_for("the end of the subscription", is_at_end)

    def in_lake(self, table="instances"):
        keys = self.reader("column", self.lake, table, "process_instance_key")
        self.assertTrue(table != "instances" or len(keys) == len(set(keys)), "an instance is in the lake twice")
        return set(keys)

    def unexplained(self, found, gaps):
        """The instances that are neither found nor within a gap of their group."""

        def covers(gap, key):
            end = self.instances[key]
            return gap.get("group") == key >> 51 and moment(gap["from"] or str(end)) <= end <= moment(gap["until"])

        self.assertEqual(found - set(self.instances), set(), "instances of a lost period")
        return {key for key in set(self.instances) - found if not any(covers(gap, key) for gap in gaps)}

    def check(self, destroyed=frozenset()):
        """`destroyed` are the instances whose rows were damaged after their events had expired."""
        self.assertLessEqual({int(row["processInstanceKey"]) for row in self.api.search("/v2/process-instances")}, set(self.instances))
        flush(self.api)
        status = self.api.call("GET", LAKE)
        self.assertIsNone(status["failure"])
        self.assertEqual(self.unexplained(self.in_lake(), status["gaps"]) - destroyed, set())
        report = verify(self.api)
        self.assertTrue(report["isSound"], report)

        self.pull()
        wait_for("the webhook", lambda: self.accept_gaps("pushed"))
        for name, events in [("pulled", self.pulled), ("pushed", self.receiver.accepted)]:
            self.assertEqual(self.unexplained(still_counting(events), self.gaps[name]), set(), name)


class History(Site):
    def test_a_restore_is_an_event_and_sets_rows_apart(self):
        drop = temporary_folder(self.addCleanup)
        self.boot("--backup-log-every", "1s", "--drop-folder", str(drop))
        self.api.deploy({"book.bundle.yaml": "name: book\ninputs: {trigger: object}\nsteps: [{id: a, set: 1}]"})
        self.thalweg.apply_schedules(book={"processDefinitionId": "book", "file": {"stableFor": "PT1S"}})
        self.load()
        backup = self.take_backup()
        until = json.loads(self.thalweg.run("backup", "list", "backups", "--json"))["items"][0]["until"]
        self.load()
        (drop / "book").mkdir(exist_ok=True)
        (drop / "book/march.csv").write_text("1")
        wait_for("the file's run", lambda: list(drop.glob("book/.done/*")))
        self.pull()
        flush(self.api)
        (run,) = self.thalweg.runs("book")
        lost = set(self.instances) - set(backup.instances) | {int(run["processInstanceKey"])}
        # The archive records how far it reaches only together with new entries.
        archived(self.api)
        self.api.call("PUT", f"{OWN}/objects/marks/latest", {})
        archived(self.api)

        said = self.restore(backup.path, "--until", until)
        self.assertRegex(said, r"took the file 'march.csv'.*\n.*march.csv.* was moved to .done")
        self.assertRegex(said, rf"--lake {self.lake.resolve()}: not part of the backup")
        self.instances = dict(backup.instances)
        self.serve()
        self.assertIn("lake resume", self.api.send("POST", f"{LAKE}/flush", {})[1]["detail"])
        self.thalweg.cli("lake", "resume")
        self.load()
        seen = len(self.pulled)
        self.check()
        self.assertEqual(self.in_lake("lost/instances"), lost)
        self.assertEqual((self.pulled[seen]["type"], self.pulled[seen]["data"]["lostFrom"]), (RESTORED, until))
        self.assertEqual(len(self.pulled), seen + 4)

        self.thalweg.cli("lake", "erase", min(lost))
        self.assertEqual(self.in_lake("lost/instances"), lost - {min(lost)})

    @long
    def test_a_restore_while_the_time_stands_still(self):
        """Lost and new events then have the same times and indexes."""
        self.boot("--backup-log-every", "never")
        for hours in (1, 0):
            self.hours = hours
            self.thalweg.kill_node(1)
            self.serve(is_ready=False)
            self.load()
        backup = self.take_backup()
        self.load()
        self.pull()
        flush(self.api)
        self.go_back(backup, is_ready=False)
        self.load(6)
        self.check()
        self.assertEqual(self.in_lake("lost/instances"), self.lost)
        self.assertEqual(len({event["id"] for event in self.pulled}), 6 + 3 + 1 + 6)

    def test_restores_that_repeat_and_undo_each_other(self):
        self.boot("--backup-log-every", "never")
        self.load(1)
        early = self.take_backup()
        self.load(2)
        late = self.take_backup()
        # The events of the restores of one backup have the same position and time.
        for backup in (early, early, late, early):
            flush(self.api)
            self.go_back(backup)
            self.assertEqual(self.in_lake(), set(self.instances))
            self.assertCountEqual(self.reader("column", self.lake, "lost/instances", "process_instance_key"), self.lost)
        self.assertEqual(self.reader("column", self.lake, "lost/events", "type").count(RESTORED), 3)
        self.check()

    def test_lost_rows_stay_apart_and_a_restore_fills_gaps(self):
        self.boot("--backup-log-every", "never")
        self.load(1)
        backup = self.take_backup()
        self.load(2)
        copy = self.thalweg.root / "copy"
        copy_lake(self.api, self.lake, copy)

        def repair_after(harm):
            self.thalweg.kill_node(1)
            harm(self.lake, copy)
            self.serve()
            self.api.call("POST", f"{LAKE}/resume", {})
            self.assertTrue(verify(self.api)["isSound"], harm)

        # The new journal has lower numbers than the names of the files.
        for _ in range(5):
            verify(self.api)
        self.load(1)
        flush(self.api)
        repair_after(lose_journal)
        self.go_back(backup)
        self.assertEqual(self.reader("files_with", self.lake / "instances", "order-3-"), [])

        # The copy has rows of the lost period, first with a history that can judge them, then without.
        repair_after(put_table_back)
        self.assertEqual(self.in_lake(), set(self.instances))
        self.outlast_the_retention()
        repair_after(put_table_back)
        self.assertEqual(self.in_lake(), set(backup.instances))
        self.assertCountEqual(self.reader("column", self.lake, "lost/instances", "process_instance_key"), self.lost)

        repair_after(lose_table)
        self.assertEqual(self.in_lake(), set())
        self.go_back(backup)
        self.assertEqual(self.in_lake(), set(self.instances))
        self.assertTrue(verify(self.api)["isSound"])

    def test_unread_events_outlast_the_retention(self):
        self.boot("--backup-log-every", "never")
        subscribe(self.api, "paused", types=["recall.issued"], webhook={"url": self.receiver.url})
        self.thalweg.cli("subscriptions", "pause", "paused")
        subscribe(self.api, "other", types=["recall.issued"])
        # Of two expired periods, the one that has been read goes.
        cursor = latest(self.api)
        self.load(1)
        self.pull()
        self.thalweg.history_retention = "30d"
        self.pass_three_hours()
        self.load(1)
        self.thalweg.history_retention = "2h"
        self.pass_three_hours()
        wait_for("the expiry", lambda: self.api.send("POST", READ, {"after": cursor, "limit": 1})[0] == 410)
        states = {item["name"]: item["state"] for item in self.api.call("GET", f"{OWN}/subscriptions")["items"]}
        self.assertEqual(states, {"paused": "PAUSED", "other": "ACTIVE", "pulled": "ACTIVE", "pushed": "ACTIVE"})
        self.pull()
        self.assertEqual((still_counting(self.pulled), self.gaps["pulled"]), (set(self.instances), []))
        self.check()
        self.assertEqual((self.in_lake(), self.api.call("GET", LAKE)["gaps"]), (set(self.instances), []))

    def test_a_random_mix_of_everything(self):
        for seed in range(SEED, SEED + (8 if LONG else 1)):
            with self.subTest(seed=seed):
                self.mix(random.Random(seed), rounds=3 if LONG else 1)
                self.thalweg.kill()

    def mix(self, chance, rounds):
        self.boot("--backup-log-every", "never")
        self.destroyed = set()
        self.load()
        self.take_backup()

        def restart():
            self.thalweg.stop() if chance.random() < 0.5 else self.thalweg.kill_node(1)
            self.serve()

        def jump_the_clock():
            self.thalweg.kill_node(1)
            self.hours += 1
            self.serve()

        def go_back():
            flush(self.api)
            self.go_back(chance.choice(self.backups))

        def add_a_group():
            total = len(latest(self.api).split("~")[0].split("_")) - 1
            self.thalweg.cli("cluster", "groups", "add", "--total", total)
            wait_for("an instance in the new group", lambda: self.load(1) or total in self.newest)

        def outlast_it_without_the_lake():
            away = self.lake.rename(self.lake.with_name("away"))
            self.outlast_the_retention()
            away.rename(self.lake)
            self.assertIn("have expired", self.api.send("POST", f"{LAKE}/flush", {})[1]["detail"])
            self.api.call("POST", f"{LAKE}/resume", {})

        def harm_the_lake():
            self.harm(chance.choice(HARMS))

        steps = [restart, jump_the_clock, go_back, go_back, add_a_group, outlast_it_without_the_lake, harm_the_lake]
        steps = (steps + [self.outlast_the_retention, self.take_backup, self.pull, harm_the_lake]) * rounds
        chance.shuffle(steps)
        for number, step in enumerate(steps):
            self.load(chance.randrange(1, 5))
            try:
                step()
            except (AssertionError, TimeoutError) as error:
                error.add_note(f"After {[step.__name__ for step in steps[: number + 1]]}")
                raise
        self.load()
        self.check(self.destroyed)

    def harm(self, harm):
        """The repair has to report as many rows as it cannot bring back."""
        copy = self.thalweg.root / "copy"
        copy_lake(self.api, self.lake, copy)
        for _ in range(3):
            self.load(1)
            flush(self.api)
        before = self.in_lake()
        self.thalweg.kill_node(1)
        harm(self.lake, copy)
        shutil.rmtree(copy)
        self.serve()
        wait_for("the failure", lambda: self.api.call("GET", LAKE)["failure"])
        if harm.__name__ == "lose_journal":
            self.api.call("POST", f"{LAKE}/resume", {})
        gaps = verify(self.api, repair=True)["gaps"]
        missing = before - self.in_lake()
        self.assertEqual(len(missing), sum(gap["rows"] for gap in gaps if gap["table"] == "instances"), (harm, gaps))
        self.destroyed |= missing


if __name__ == "__main__":
    unittest.main()
