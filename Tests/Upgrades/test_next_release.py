"""Upgrades the last release's fixtures with a release that adds to the schema, on good days and on bad ones."""

import json
import random
import shutil
import subprocess
import time
from itertools import product

import workload
from archives import FixtureCase, start, unpacked
from servers import PRINTED_VERSIONS, RELEASES, TIMEOUT_SECONDS, wait_for

NEXT = "--act-as-next-release"


def contents(site):
    return {file: file.read_bytes() for file in (site.root / "node1").rglob("*") if file.is_file()}


def attempt(site, *arguments):
    command = [site.binary, *arguments, "--data", "node1"]
    return subprocess.run(
        command, cwd=site.root, env=site.environment, capture_output=True, text=True, timeout=120, check=False
    )


def check(site, *options):
    return json.loads(site.run("upgrade", "check", "--data", "node1", "--json", *options))


class NextReleaseTests(FixtureCase):
    def test_the_check_names_the_steps_and_changes_nothing(self):
        for release, name in product(RELEASES[1:], ("single-stopped", "groups-killed")):
            with self.subTest(release, name=name), unpacked(f"{release}/{name}") as (site, _):
                before = contents(site)
                report = check(site, NEXT)
                self.assertEqual(report["writtenBy"], PRINTED_VERSIONS.get(release, release))
                self.assertIn("add table drill_note", report["atStart"])
                self.assertIn("add index drill_note_author", report["whenLevelRises"])
                self.assertGreater(report["neededBytes"], 0)
                self.assertTrue(contents(site) == before)

    def test_a_kill_at_any_moment_of_the_upgrade_loses_nothing(self):
        with unpacked(f"{RELEASES[-1]}/single-killed") as (site, expected):
            chance, delay = random.Random(1), 0.0
            # Later and later, until an attempt has got through.
            while (report := check(site, NEXT))["featureLevel"] < report["supportedFeatureLevel"]:
                self.assertLess(delay, TIMEOUT_SECONDS)
                site.launch(1, [*workload.server_options(expected["release"]), NEXT])
                delay += chance.uniform(0, 0.03 + delay / 5)
                time.sleep(delay)
                site.kill()
            (api,) = start(site, expected, NEXT)
            self.check_answers(api, expected)

    def test_a_release_refuses_a_folder_of_the_next_level_but_restores_its_own_backup(self):
        with unpacked(f"{RELEASES[-1]}/single-stopped") as (site, expected):
            (site.root / "own").mkdir()
            site.run("unprotect", "backup-key", "--data", "node1")
            backups = ["--backup-dir", "own", "--backup-every", "never"]
            (api,) = start(site, expected, *backups)
            workload.wait_for_level(api)
            site.environment["THALWEG_TOKEN"] = api.token
            site.run("backup", "--url", api.url)
            site.stop()
            (site.root / "node1/keep-level").touch()
            (api,) = start(site, expected, NEXT, *backups)
            wait_for("the reminder", lambda: "level-kept" in str(api.call("GET", "/thalweg/v1/alarms")))
            self.assertFalse(api.has_newest_level())
            site.run("cluster", "upgrade", "--finish", "--url", api.url)
            workload.wait_for_level(api)
            site.stop()
            # The last step has taken a backup of its own.
            _, backup = sorted(site.root.glob("own/2*"))
            self.check_the_way_back(site, str(backup))
            before = contents(site)
            for command in (["serve", "--port", "0"], ["upgrade", "check"]):
                result = attempt(site, *command)
                self.assertNotEqual(result.returncode, 0)
                self.assertIn("was upgraded by a newer version", result.stderr)
            self.assertTrue(contents(site) == before)
            # The only thing that 098963cf looks at before it changes the folder.
            self.assertEqual((site.root / "node1/format").read_text(), "4\n")

    def check_the_way_back(self, site, backup):
        # A newer backup that cannot be read must be named too.
        newer = str(site.root / "own/29990101T000000.000Z-node1")
        shutil.copytree(backup, newer, ignore=shutil.ignore_patterns("manifest"))
        report = json.loads(site.run("restore", "--from", backup, "--data", "restored", "--json"))
        self.assertEqual(report["endsBeforeFeatureLevel"], check(site, NEXT)["featureLevel"])
        self.assertEqual([item["backup"] for item in report["passedOver"]], [newer])

    def test_a_damaged_state_is_named_and_left_as_it_is(self):
        with unpacked(f"{RELEASES[-1]}/single-stopped") as (site, _):
            # Group 0 has no write-ahead file, which might hold a newer copy of the page.
            (state,) = (site.root / "node1/state/0").glob("*/state.db")
            damaged = bytearray(state.read_bytes())
            damaged[2000] ^= 1
            state.write_bytes(damaged)
            for command in (["upgrade", "check", NEXT], ["serve", "--port", "0", "--auth", NEXT]):
                result = attempt(site, *command)
                self.assertNotEqual(result.returncode, 0)
                self.assertIn("damaged", result.stderr)
            self.assertTrue(state.read_bytes() == damaged)
