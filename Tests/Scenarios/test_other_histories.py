"""What lies outside a machine is evidence: of a revert, of a share that is not mounted, and of lost data."""

import json
import shutil
import unittest
from pathlib import Path

from backups import BACKUPS, Site, files_in
from event_stream import latest, read
from harness import long, wait_for
from lakes import LAKE, flush, table_status, verify

RESTORED = "thalweg.stream.restored"


class Machines(Site):
    def serve(self, *options):
        return super().serve(*options, log="1s")

    def take_images(self):
        self.kill()
        for node in self.nodes:
            shutil.copytree(self.root / f"node{node}", self.root / f"image{node}")
        self.imaged = dict(self.holdings)

    def revert(self):
        """Returns what the machines held."""
        self.lose_disks()
        for node in self.nodes:
            shutil.copytree(self.root / f"image{node}", self.root / f"node{node}")
        lost, self.holdings = self.holdings, dict(self.imaged)
        return lost

    def unmount(self):
        (self.root / "backups").rename(self.root / "share")
        (self.root / "backups").mkdir()

    def mount(self):
        (self.root / "backups").rename(self.root / f"covered{next(self.numbers)}")
        (self.root / "share").rename(self.root / "backups")

    def alarms(self):
        items = self.api.call("GET", "/thalweg/v1/alarms")["items"]
        kinds = ("other-history", "backups-gone", "lake-stalled")
        return {item["id"]: item["summary"] for item in items if item["present"] and item["id"].startswith(kinds)}

    def expect_alarms(self, *ids):
        wait_for(f"the alarms {ids}", lambda: set(self.alarms()) == set(ids))

    def announcements(self, after):
        return [event["data"] for event in read(self.api, after)[0] if event["type"] == RESTORED]


def contents(folder):
    return {path: path.read_bytes() for path in files_in(Path(folder))}


class RevertTests(unittest.TestCase):
    def test_backups_and_lake_are_evidence_of_a_revert(self):
        site, lake = Machines(self.addCleanup), ("--lake", "lake", "--lake-every", "1s")
        backup = site.serve(*lake).back_up()
        site.take_images()
        site.serve(*lake).add()
        flush(site.api)
        site.archived()
        self.assertEqual(site.alarms(), {})
        cursor, _ = latest(site.api), site.revert()
        kept = contents(backup), contents(site.root / "lake")

        site.serve(*lake).add(3)

        site.expect_alarms("other-history:node-1", "other-history:lake")
        self.assertRegex(site.cli("status", check=False).stdout, "(?s)DEGRADED.*work that the cluster lacks")
        wait_for("the announcement", lambda: site.announcements(cursor))
        self.assertEqual((contents(backup), contents(site.root / "lake")), kept)
        self.assertEqual(site.api.call("POST", f"{BACKUPS}/keep-history", {})["abandoned"], [backup, "lake"])

    @long
    def test_backups_and_lake_keep_the_lost_work_until_an_operator_has_chosen(self):
        site, lake = Machines(self.addCleanup, key=True), ("--lake", "lake", "--lake-every", "1s")
        site.serve(*lake).add(2)
        backup = site.back_up()
        site.take_images()
        site.serve(*lake).add(3)
        flush(site.api)
        site.archived()
        self.assertEqual((site.status()["otherHistories"], site.announcements("earliest")), ([], []))
        cursor, lost = latest(site.api), site.revert()
        kept = contents(backup), contents(site.root / "lake")

        # The new log soon outgrows the archived one, and a backup of that age has expired.
        options = (*lake, "--backup-retention", "1s")
        site.serve(*options).add(8)
        site.expect_alarms("other-history:node-1", "other-history:lake")
        command = f"thalweg restore --from {backup} --data DATA --backup-key-file "
        self.assertIn(command, site.alarms()["other-history:node-1"])
        site.back_up()
        self.assertEqual((contents(backup), contents(site.root / "lake")), kept)
        (news,) = wait_for("the announcement", lambda: site.announcements(cursor))
        self.assertTrue(news["isRevert"] and news["lostFrom"] < news["lostUntil"], news)
        created = [event for event in read(site.api, cursor)[0] if event["type"] == "thalweg.instance.created"]
        self.assertEqual(len(created), 8)

        refusal = site.attempt("restore", "--from", "backups", "--data", "refused", *site.key)
        self.assertRegex(refusal.stderr, f"2 histories.*{Path(backup).name}' reaches 20")
        self.assertEqual(site.restored(backup), lost)

        chosen = json.loads(site.cli("backup", "keep-history", "--json").stdout)
        self.assertEqual(chosen, {"abandoned": [backup, "lake"], "failures": []})
        self.assertEqual([table_status(site.api, name)["rows"] for name in ("variables", "lost/variables")], [10, 3])
        self.assertTrue(verify(site.api)["isSound"])
        self.assertEqual((site.status()["otherHistories"], site.api.call("GET", LAKE)["failure"]), ([], None))
        report = json.loads(site.run("restore", "--from", "backups", "--data", "chosen", "--json", *site.key))
        found = [(history["isRestored"], history["isAbandoned"]) for history in report["histories"]]
        self.assertEqual(found, [(True, False), (False, True)])
        site.back_up()
        self.assertFalse(Path(backup).exists())
        self.assertEqual(len(site.announcements("earliest")), 1)

    @long
    def test_a_share_that_is_mounted_late_is_not_appended_to(self):
        site = Machines(self.addCleanup).serve()
        backup = site.back_up()
        site.take_images()
        site.serve().add(2)
        site.archived()
        lost, kept = site.revert(), contents(backup)
        site.unmount()
        site.serve().add(20)
        site.expect_alarms("backups-gone:node-1")
        site.mount()
        site.expect_alarms("other-history:node-1")
        self.assertEqual(contents(backup), kept)
        self.assertEqual(site.restored(backup), lost)

    @long
    def test_a_whole_cluster_with_groups_on_other_nodes(self):
        site = Machines(self.addCleanup, nodes=4, founding=["--groups", "4"]).serve()
        site.add(8)
        backup = site.back_up()
        site.take_images()
        site.serve().add(8)
        site.archived()
        self.assertEqual(site.alarms(), {})
        cursor, lost = latest(site.api), site.revert()
        site.serve().add(40)
        site.expect_alarms(*(f"other-history:node-{node}" for node in site.nodes))
        self.assertIn("--data DATA --new-ca CA --certs CERTS", site.alarms()["other-history:node-1"])
        wait_for("the announcement", lambda: site.announcements(cursor))
        self.assertEqual(site.restored(backup), lost)
        site.cli("backup", "keep-history")
        site.expect_alarms()
        site.serve().back_up()
        self.assertEqual((site.status()["otherHistories"], len(site.announcements("earliest"))), ([], 1))

    @long
    def test_a_recovery_says_that_the_backups_reach_further(self):
        site = Machines(self.addCleanup, nodes=3, key=True).serve()
        site.cli("backup", "--server", site.apis[3].url)
        site.kill_node(3)
        backup = site.back_up()
        site.add()
        site.archived()
        site.kill()
        plan = site.attempt("recover", "--from", "node3", "--data", "new", "--wait", "1", "--confirm", "no")
        self.assertRegex(plan.stdout, f"{Path(backup).name} reaches 20.*has work that the survivors lack")


class EmptyMountPointTests(unittest.TestCase):
    def test_neither_backups_nor_data_go_to_an_empty_mount_point_unasked(self):
        site = Machines(self.addCleanup).serve()
        site.back_up()
        site.kill()
        site.unmount()
        site.serve("--backup-every", "1d").add()
        site.expect_alarms("backups-gone:node-1")
        self.assertIn("thalweg backup --anew", site.cli("backup", check=False).stderr)
        self.assertEqual(list((site.root / "backups").iterdir()), [])
        site.cli("backup", "--anew")
        self.assertFalse(site.status()["areGone"])
        wait_for("the heartbeat", (site.root / "backups/heartbeats").exists)

        site.lose_disks()
        (site.root / "node1").mkdir()
        self.assertIn("To begin anew", site.attempt("serve", "--data", "node1", "--port", "0").stderr)

    @long
    def test_a_clone_whose_share_is_mounted_late_takes_no_backup(self):
        site, clone = Machines(self.addCleanup).serve(), Machines(self.addCleanup)
        backup = site.back_up()
        site.take_images()
        # The original goes on under another path, so that only the clone finds the mount point empty.
        site.unmount()
        site.location, clone.location = "share", site.root / "backups"
        site.serve().add(2)
        site.archived()
        shutil.copytree(site.root / "image1", clone.root / "node1")
        clone.serve().expect_alarms("backups-gone:node-1")

        clone.location.rmdir()
        clone.location.symlink_to("share")

        wait_for("the backups", lambda: clone.status()["items"])
        wait_for("the hold", lambda: clone.api.call("GET", "/thalweg/v1/cluster/hold")["cause"] == "ORIGINAL_RUNS")
        self.assertEqual(clone.status()["otherHistories"], [])
        self.assertEqual([path.name for path in site.root.glob("share/*-node1")], [Path(backup).name])

    @long
    def test_a_server_does_not_begin_anew_where_its_data_was(self):
        def refusal(*options):
            result = site.attempt("serve", "--data", "node1", "--port", "0", *options)
            self.assertEqual(result.returncode, 1, result)
            return result.stderr

        site = Machines(self.addCleanup).serve("--lake", "lake")
        site.back_up()
        flush(site.api)
        site.lose_disks()
        self.assertIn("To begin anew, delete 'node1.node'", refusal())
        (site.root / "node1.node").rename(site.root / "marker")
        self.assertIn("move its backups out of", refusal("--backup-dir", "backups"))
        self.assertIn("move its lake out of 'lake'", refusal("--lake", "lake"))
        (site.root / "marker").rename(site.root / "node1.node")
        shutil.rmtree(site.root / "backups")
        (site.root / "node1").mkdir()
        self.assertIn("To begin anew, delete 'node1.node'", refusal())
        self.assertEqual(list((site.root / "node1").iterdir()), [])

        (site.root / "node1.node").unlink()
        site.start()
        # Without backups, deleting the folder itself is enough.
        site.lose_disks()
        site.start()
