"""Backups in a folder: encryption, key rotation, and what backups share."""

import json
import secrets
import shutil
import sqlite3
import subprocess
import time
import unittest
from contextlib import closing, contextmanager
from pathlib import Path

from backups import MARK, MIB, Site, files_in, flipped, used_bytes
from harness import LONG, PROJECT, PYTHON, long, wait_for
from sites import PLACEMENT, Sites


@contextmanager
def replaced(path, content):
    """Gives a file other content, or none, without touching its other hard links."""
    aside = path.with_name("aside")
    path.rename(aside)
    if content is not None:
        path.write_bytes(content)
    try:
        yield
    finally:
        aside.replace(path)


class EncryptionTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.site = site = Site(cls.addClassCleanup, key=True).serve(log="1s")
        site.add(3, size=200_000, objects=[100_000])
        cls.older = Path(site.back_up())
        site.add()
        cls.backup = Path(site.back_up())
        site.add(objects=[100_000])
        site.archived()
        site.lose_disks()

    def assert_refused(self, pattern, *options, key=None):
        key = self.site.key if key is None else key
        result = self.site.attempt("restore", "--from", "backups", "--data", "refused", *key, *options)
        self.assertEqual(result.returncode, 1, result)
        self.assertRegex(result.stderr, pattern)
        self.assertLessEqual({path.name for path in (self.site.root / "refused").glob("*")}, {"lock", "restoring"})

    def test_everything_comes_back_and_nothing_is_readable(self):
        self.assertEqual(self.site.restored("backups"), self.site.holdings)
        for path in files_in(self.site.root / "backups"):
            content = path.read_bytes()
            self.assertTrue(content.startswith(b"THALWEG\x01"), path)
            self.assertFalse([text for text in (MARK, "one-task", "SQLite") if text.encode() in content], path)
            self.assertNotIn(path.name, self.site.holdings.values())

    def test_the_documented_format_is_enough_to_decrypt(self):
        key = (self.site.root / "backup.key").read_text().strip()
        command = [PYTHON, PROJECT / "Tests/Scenarios/backup_reader.py", key, self.backup, "1/state.db"]
        content = subprocess.run(command, capture_output=True, check=True).stdout
        (self.site.root / "decrypted.db").write_bytes(content)
        with closing(sqlite3.connect(self.site.root / "decrypted.db")) as database:
            self.assertEqual(
                database.execute("PRAGMA page_count").fetchone()[0],
                len(content) // database.execute("PRAGMA page_size").fetchone()[0],
            )
            self.assertGreater(database.execute("SELECT count(*) FROM sqlite_schema").fetchone()[0], 10)

    def test_a_renamed_backup_is_not_passed_over(self):
        @contextmanager
        def renamed(backup):
            aside = (self.site.root / backup).rename(self.site.root / "backups/keep")
            try:
                yield
            finally:
                aside.rename(self.site.root / backup)

        with renamed(self.backup):
            self.assert_refused("'backups/keep' is a renamed backup")
            self.assertIn("'keep' is a renamed", self.site.attempt("backup", "list", "backups", *self.site.key).stdout)
            self.assertEqual(self.site.restored("backups/keep"), self.site.holdings)
        with renamed(self.older):
            self.assertEqual(self.site.verify("backups").returncode, 0)

    def test_a_wrong_or_missing_key_is_named(self):
        used = self.site.listed()[-1]["keyId"]
        self.assert_refused(f"encrypted with key {used}. Give --backup-key-file", key=[])
        self.assert_refused(f"key {used}. The key file lacks", key=self.site.key_file("wrong", secrets.token_hex(32)))
        self.assert_refused("64 hexadecimal digits", key=self.site.key_file("short", "abc"))

    def test_no_file_can_be_changed_truncated_swapped_or_removed(self):
        files = files_in(self.backup)
        last = max(path for path in files if path.parent.name == "log")
        kinds = ["flipped", "truncated", "swapped", "missing"]
        for number, path in enumerate(files):
            content, other = path.read_bytes(), files[number - 1].read_bytes()
            place = self.site.chance.randrange(len(content))
            changes = dict(zip(kinds, [flipped(content, place), content[:place], other, None], strict=True))
            for kind in kinds if LONG or path.name == "manifest" else [kinds[number % 4]]:
                # Nothing can show that these were ever there, so the restore reports what it has.
                if kind == "missing" and (path == last or path.name in ("options", "retentions", "timeline")):
                    continue
                with self.subTest(path=path, kind=kind), replaced(path, changes[kind]):
                    self.assert_refused(f"{path.name}|some objects")

    @long
    def test_files_of_another_backup_do_not_fit(self):
        for name in ["manifest", "options", "1/state.db.pieces", "log/00000001"]:
            with self.subTest(name), replaced(self.backup / name, (self.older / name).read_bytes()):
                self.assert_refused("is not what the backup wrote", "--from", self.backup)

    @long
    def test_a_damaged_object_need_not_cost_the_rest(self):
        piece = max(
            (path for path in files_in(self.backup / "pieces") if 100_000 < path.stat().st_size < 101_000),
            key=lambda path: path.stat().st_mtime,
        )
        with replaced(piece, flipped(piece.read_bytes())):
            self.assert_refused("files/file-6.*--allow-lost-objects")
            found = self.site.restored("backups", "--allow-lost-objects")
        self.assertEqual([name for name, value in self.site.holdings.items() if found[name] != value], ["file-6"])

    @long
    def test_the_server_refuses_a_key_that_others_could_get(self):
        def refusal(*options):
            result = self.site.attempt("serve", "--data", "unused", "--port", "0", *options)
            self.assertEqual(result.returncode, 2, result)
            return result.stderr

        key = self.site.key_file("open.key", secrets.token_hex(32))
        self.assertIn("require --backup-dir", refusal("--backup-every", "1h", *key))
        self.assertIn("Keep it apart", refusal("--backup-dir", ".", *key))
        (self.site.root / "open.key").chmod(0o644)
        self.assertIn("chmod o=", refusal("--backup-dir", "backups", *key))


@long
class RotationTests(unittest.TestCase):
    def test_from_no_key_to_a_first_and_a_second(self):
        site, first, second = Site(self.addCleanup).serve(log="1s"), secrets.token_hex(32), secrets.token_hex(32)
        site.add(objects=[100_000])
        plain = site.back_up()
        site.kill()
        site.key = site.key_file("keys", first)
        self.assertIn("is not encrypted", site.verify(plain).stderr)

        def rotate(*keys):
            site.key = site.key_file("keys", *keys)
            before = len(site.listed())
            site.serve(log="1s")
            wait_for("a backup with the new key", lambda: len(site.status()["items"]) > before)
            site.add(objects=[100_000])
            return site.archived(), dict(site.holdings)

        moment, held = rotate(first)
        rotate(second, first)
        site.lose_disks()

        ids = [item["keyId"] for item in site.listed()]
        self.assertEqual((ids[0], len(set(ids)), len(ids)), (None, 3, 3))
        self.assertEqual(site.restored("backups", "--until", moment), held)
        site.key = site.key_file("keys", second)
        self.assertEqual(site.restored("backups"), site.holdings)
        result = site.attempt("restore", "--from", "backups", "--data", "refused", "--until", moment, *site.key)
        self.assertIn(f"encrypted with key {ids[1]}", result.stderr)


class ArchiveTests(unittest.TestCase):
    """The archive's own rounds are a minute apart here, so only a backup or a stop causes one."""

    def test_a_new_object_is_stored_once_and_a_stop_archives_the_rest(self):
        site = Site(self.addCleanup, key=True).serve(log="60s")
        site.back_up()
        wait_for("the archive", lambda: site.status()["archivedUntil"])
        before = used_bytes(site.root / "backups")
        site.add(objects=[8 * MIB])
        # The first backup's archive needs the object too, and gets it after the second backup.
        site.back_up()
        site.add(2, objects=[100_000])
        site.stop()
        self.assertLess(used_bytes(site.root / "backups") - before, 12 * MIB)
        self.assertEqual(site.restored("backups"), site.holdings)

    def test_verification_replays_the_log_of_a_whole_interval(self):
        site = Site(self.addCleanup).serve("--backup-verify-every", "1s", log="60s")

        def verified(backup, until):
            status = site.status()
            return status["verifiedBackup"] == backup.name and status["verifiedUntil"] >= until(status)

        first = Path(site.back_up())
        site.add(2)
        second = Path(site.back_up())
        wait_for("the first interval", lambda: verified(first, lambda status: status["items"][1]["time"]))

        chunk = files_in(second / "log")[-1]
        chunk.write_bytes(flipped(chunk.read_bytes()))
        wait_for("the failure", lambda: chunk.name in (site.status()["verificationFailure"] or ""))
        site.back_up()
        wait_for("the repair", lambda: site.status()["verificationFailure"] is None)


class IncrementTests(unittest.TestCase):
    def check(self, key):
        site = Site(self.addCleanup, key=key)
        site.history_retention = "8d"
        site.serve("--test-clock")
        for instance in site.add(4, size=200_000, objects=[5 * MIB]):
            site.api.call("POST", f"/v2/process-instances/{instance}/cancellation", {})

        def partitions():
            return len(list(site.root.glob("node1/history/1/*/*.db")))

        # The first partition takes the date at which it is written.
        wait_for("the first partition", partitions)
        site.api.call("PUT", "/v2/clock", {"timestamp": int(time.time() + 2 * 86_400) * 1000})
        site.add()
        wait_for("a closed partition", lambda: partitions() > 1)
        site.back_up()
        size = used_bytes(site.root / "backups")

        def small_backup():
            before, path = used_bytes(site.root / "backups"), Path(site.back_up())
            return used_bytes(site.root / "backups") - before < 0.05 * size and path

        # The server may still be moving the ended instances from its state to the history.
        second = wait_for("a small backup", small_backup)

        # A damaged file must not pass from one backup to the next.
        for path in files_in(second):
            if path.stat().st_nlink > 1:
                path.write_bytes(flipped(path.read_bytes()))
        self.assertEqual(site.verify(second).returncode, 1)
        site.add(objects=[100_000])
        third = Path(site.back_up())
        fourth = Path(site.back_up())
        site.lose_disks()

        # What a kill during pruning leaves.
        partial = third.rename(third.with_name("0.partial"))
        for path in files_in(partial)[::2]:
            path.unlink()
        for path in set(site.root.glob("backups/*-node1")) - {fourth}:
            shutil.rmtree(path)
        self.assertEqual(site.verify("backups").returncode, 0)
        elsewhere = shutil.copytree(fourth, site.root / "elsewhere")
        shutil.rmtree(site.root / "backups")
        self.assertEqual(site.restored(elsewhere, serving=["--clock-ahead", "2d"]), site.holdings)

    def test_plain(self):
        self.check(key=False)

    @long
    def test_encrypted(self):
        self.check(key=True)


@long
class ClusterTests(unittest.TestCase):
    def check_remote_groups(self, key):
        """With four nodes and three replicas, some node has to fetch a group for its backup."""
        site = Site(self.addCleanup, key=key, nodes=4, founding=["--groups", "3"]).serve()

        def lacking():
            placement = site.api.call("GET", PLACEMENT)
            nodes = [set(site.nodes) - {*group["voters"], *group["learners"]} for group in placement["groups"]]
            return not placement["moves"] and set().union(*nodes)

        node = min(wait_for("a node that lacks a group", lacking))
        site.apis = {node: site.apis[node]}
        site.add(9, objects=[100_000])
        site.back_up()
        site.add(3)
        site.back_up()
        site.lose_disks()
        self.assertEqual(site.restored("backups"), site.holdings)

    def test_remote_groups(self):
        self.check_remote_groups(key=False)

    def test_remote_groups_with_a_key(self):
        self.check_remote_groups(key=True)

    def test_the_site_that_was_cut_off_is_not_restored(self):
        class BackedUp(Sites):
            def launch(self, node, options=(), prefix=()):
                (self.root / "backups").mkdir(exist_ok=True)
                backups = ["--backup-dir", "backups", "--backup-every", "never", "--backup-log-every", "never"]
                return super().launch(node, [*options, *backups], prefix)

        def back_up(node):
            return json.loads(sites.run("backup", "--json", "--server", sites.apis[node].url))

        def restored(data, *options):
            return Path(
                json.loads(sites.run("restore", "--from", "backups", "--data", data, "--json", *options))["backup"]
            ).name

        sites = BackedUp(self.addCleanup, nodes=2, groups=2)
        sites.wait_for_roles(sites.north, sites.south)
        before = back_up(1)
        sites.link.is_cut = True
        wait_for("the silence", lambda: sites.connected(2) == sites.south)
        sites.take_over(2)
        sites.overrule(1)
        between, valid = back_up(1), back_up(2)
        back_up(1)

        self.assertEqual(restored("latest"), Path(valid["path"]).name)
        self.assertEqual(restored("earlier", "--until", before["time"]), Path(before["path"]).name)
        with self.assertRaisesRegex(AssertionError, "A standby site took over"):
            restored("between", "--until", between["time"])

        # As after a drill: the site that took over is gone, and the old one has gone on.
        sites.processes[2].kill()
        later = back_up(1)
        self.assertEqual(restored("after-drill"), Path(later["path"]).name)
