"""The import of a folder of format 1 on bad days."""

import hashlib
import json
import os
import random
import shutil
import sqlite3
import subprocess
import time
from contextlib import closing

from archives import FixtureCase, start, unpacked
from servers import TIMEOUT_SECONDS, wait_for

KILLED = "5354b82/single-killed"
STOPPED = "5354b82/single-stopped"
STATE = "node1/state/1/0/state.db"


def contents(folder):
    files = (file for file in folder.rglob("*") if file.is_file())
    return {str(file.relative_to(folder)): hashlib.sha256(file.read_bytes()).hexdigest() for file in files}


def execute(file, sql):
    with closing(sqlite3.connect(file)) as database, database:
        assert database.execute(sql).rowcount > 0


class ImportTests(FixtureCase):
    def assert_refused(self, site, *fragments, node=1, prefix=()):
        before = contents(site.root / f"node{node}")
        self.assertEqual(site.launch(node, prefix=prefix).wait(TIMEOUT_SECONDS), 1)
        for fragment in ("is unchanged", *fragments):
            self.assertIn(fragment, site.log(node))
        self.assertEqual(contents(site.root / f"node{node}"), before)

    def test_the_old_files_go_after_the_import(self):
        with unpacked(KILLED) as (site, expected):
            start(site, expected)
            self.assertRegex(site.log(), "(?s)importing the data folder.*the import is complete")
            # Only names are read, since the server deletes files as it runs.
            names = [f"{folder}/{name}" for folder, _, files in os.walk(site.root / "node1") for name in files]
            self.assertEqual([name for name in names if "raft.db" in name or "/1/0/" in name], [])

    def test_the_check_names_the_release_and_changes_nothing(self):
        with unpacked(KILLED) as (site, _):
            before = contents(site.root / "node1")
            report = json.loads(site.run("upgrade", "check", "--data", "node1", "--json"))
            self.assertEqual((report["writtenBy"], report["format"]), ("5354b82", 1))
            self.assertGreater(report["neededBytes"], 0)
            self.assertEqual(contents(site.root / "node1"), before)

    def test_a_kill_at_any_point_is_finished_by_the_next_start(self):
        with unpacked(KILLED) as (site, expected):
            shutil.copytree(site.root / "node1", site.root / "original")

            def begin():
                site.launch(1)
                wait_for("the import", lambda: "importing" in site.log() or "listening" in site.log())
                return time.monotonic()

            began = begin()
            wait_for("the server", lambda: "listening" in site.log())
            duration = time.monotonic() - began
            for _ in range(3):
                site.kill()
                shutil.rmtree(site.root / "node1")
                shutil.copytree(site.root / "original", site.root / "node1")
                moments = [random.uniform(0, duration) for _ in range(2)]
                with self.subTest(moments=moments):
                    for moment in moments:
                        begin()
                        try:
                            site.processes[1].wait(moment)
                            self.fail(site.log())
                        except subprocess.TimeoutExpired:
                            site.kill()
                    self.check_answers(start(site, expected)[0], expected)

    def test_a_state_that_lost_its_newest_saves_is_completed_from_the_log(self):
        """As after a power cut, which leaves the history ahead of the state."""
        with unpacked(KILLED) as (site, expected):
            for file in [
                *site.root.glob("node1/state/*/0/state.db-wal"),
                *site.root.glob("node1/state/*/0/state.db-shm"),
            ]:
                file.unlink()
            self.check_everything(site, expected)

    def test_a_failed_write_leaves_the_folder_as_it_was(self):
        with unpacked(KILLED) as (site, expected):
            self.assert_refused(site, prefix=["sh", "-c", 'trap "" XFSZ; ulimit -f 4096; exec "$@"', "sh"])
            self.check_answers(start(site, expected)[0], expected)

    def test_a_member_with_an_undecided_entry_is_sent_back_to_the_old_release(self):
        with unpacked("5354b82/cluster-interrupted") as (site, _):
            self.assert_refused(site, "was still in progress", "Start the old version once", node=2)

    def test_damage_is_named(self):
        def history(root):
            return next(root.glob("node1/history/1/0/*.db"))

        cases = [
            (
                "rows do not match their checksum",
                lambda root: execute(root / STATE, "UPDATE job SET retries = 7"),
            ),
            ("state.db' is damaged (the file is missing", lambda root: (root / STATE).unlink()),
            (
                "raft.db' is damaged",
                lambda root: execute(root / "node1/log/raft.db", "DELETE FROM raft_group WHERE id = 1"),
            ),
            ("history/1/0/", lambda root: history(root).write_bytes(history(root).read_bytes()[:20_000])),
            ("identity' is damaged", lambda root: (root / "node1/identity").write_text("")),
        ]
        for fragment, damage in cases:
            with self.subTest(fragment), unpacked(STOPPED) as (site, _):
                damage(site.root)
                self.assert_refused(site, fragment)

    def test_a_damaged_entry_that_is_needed_is_named(self):
        with unpacked(KILLED) as (site, _):
            execute(
                site.root / "node1/log/raft.db",
                "UPDATE entry SET payload = x'01' WHERE id = (SELECT max(id) FROM entry)",
            )
            self.assert_refused(site, "of group 1 does not match its checksum")
