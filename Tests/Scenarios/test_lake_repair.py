"""Damage to the lake is reported, and `lake verify --repair` mends it. Old days leave with the retention."""

import json
import shutil
import unittest

from event_stream import latest, one_task, start
from harness import start_thalweg, wait_for
from lakes import HARMS, LAKE, TABLES, Reader, copy_lake, failure, flush, has_alarm, instant, verify

OPTIONS = ["--lake", "lake", "--lake-every", "1h"]
ROWS = "SELECT COLUMNS(*)::TEXT FROM instances ORDER BY ALL"


class Case(unittest.TestCase):
    @classmethod
    def boot(cls, *options, runner=False):
        cls.reader = Reader(cls.addClassCleanup)
        cls.thalweg = start_thalweg(cls.addClassCleanup, runner=runner, options=[*OPTIONS, *options])
        cls.lake = cls.thalweg.root / "lake"
        latest(cls.thalweg.api)
        cls.thalweg.api.deploy(instant("instant"))

    @property
    def api(self):
        return self.thalweg.api

    def sql(self, query):
        return self.reader("sql", self.lake, query)

    def commit_one(self, **request):
        key = int(start(self.api, "instant", **request))
        flush(self.api)
        return key

    def restart(self, *options, unmasks=False):
        self.thalweg.kill_node(1)
        if unmasks:
            self.thalweg.run("unprotect", "lake-masks", "--data", "node1")
        self.thalweg.options = [*OPTIONS, *options]
        self.thalweg.restart_node(1)


class Repair(Case):
    @classmethod
    def setUpClass(cls):
        cls.boot()

    def test_every_harm_is_reported_and_repaired(self):
        for harm in HARMS:
            with self.subTest(harm.__name__):
                copy = self.thalweg.root / harm.__name__
                self.commit_one()
                copy_lake(self.api, self.lake, copy)
                for _ in range(3):
                    self.commit_one()
                before = self.sql(ROWS)
                self.thalweg.kill_node(1)
                harm(self.lake, copy)
                self.thalweg.restart_node(1)

                self.assertIn("lake ", failure(self.api))
                result = self.thalweg.cli("lake", "verify", check=False)
                self.assertNotEqual(result.returncode, 0, result.stdout)
                self.thalweg.cli("lake", *(["resume"] if harm.__name__ == "lose_journal" else ["verify", "--repair"]))
                self.assertEqual(self.sql(ROWS), before)
                self.assertTrue(verify(self.api)["isSound"])
                status = self.api.call("GET", LAKE)
                self.assertEqual((status["failure"], status["gaps"]), (None, []))
                self.assertEqual([table["name"] for table in status["tables"]], TABLES)

    def test_a_file_that_goes_while_the_server_runs_raises_the_alarm(self):
        self.commit_one()
        self.thalweg.cli("lake", "compact", "--vacuum")
        (file,) = self.lake.glob("elements/day=*/*.parquet")
        away = file.rename(self.thalweg.root / "away")
        flush(self.api)
        self.assertIn(file.name, failure(self.api))
        wait_for("the alarm", lambda: has_alarm(self.api))
        away.rename(file)
        flush(self.api)
        self.assertIsNone(self.api.call("GET", LAKE)["failure"])

    def test_a_repair_brings_back_nothing_that_was_kept_out(self):
        self.restart("--lake-mask-variable", "pin", "--lake-exclude-variable", "word")
        kept = self.commit_one(variables={"pin": "masked-text", "word": "excluded-text"})
        erased = self.commit_one(variables={"name": "erased-text"})
        copy_lake(self.api, self.lake / "variables", self.thalweg.root / "variables")
        self.thalweg.cli("lake", "erase", erased)
        self.restart(unmasks=True)
        self.assertTrue(verify(self.api)["isSound"])

        shutil.rmtree(self.lake / "events")
        shutil.rmtree(self.lake / "variables")
        (self.thalweg.root / "variables").rename(self.lake / "variables")
        self.assertTrue(verify(self.api, repair=True)["isRepaired"])
        for text in ["masked-text", "excluded-text", "erased-text"]:
            self.assertEqual(self.reader("files_with", self.lake, text), [])
        self.assertEqual(self.sql(f"SELECT count(*) FROM events WHERE process_instance_key = {kept}"), [[7]])


class Retention(Case):
    @classmethod
    def setUpClass(cls):
        cls.boot()

    def test_old_days_leave_and_the_tables_stay_readable(self):
        self.commit_one()
        self.restart("--clock-ahead", "2d")
        recent = self.commit_one()
        first, second = sorted(self.lake.glob("instances/day=*"))
        shutil.rmtree(min(self.lake.glob("elements/day=*")))

        self.restart("--clock-ahead", "3d", "--lake-retention", "2d")
        self.thalweg.cli("lake", "compact", "--vacuum")
        self.assertEqual(self.sql("SELECT process_instance_key FROM instances"), [[recent]])
        self.assertEqual(self.sql("SELECT DISTINCT process_instance_key FROM elements"), [[recent]])
        self.assertEqual((first.exists(), second.exists()), (False, True))
        self.assertTrue(verify(self.api)["isSound"])
        self.assertIn("1d or more", self.thalweg.cli("serve", *OPTIONS, "--lake-retention", "2h", check=False).stderr)


class Rows(Case):
    @classmethod
    def setUpClass(cls):
        cls.boot("--lake-mask-variable", "iban", runner=True)

    def test_copies_of_a_masked_variable_are_masked(self):
        self.api.deploy({"inner.bundle.yaml": json.dumps({
            "name": "inner",
            "inputs": {"account": "string"},
            "steps": [{"emit": {"type": "length", "data": "=string length(account)"}}],
        })})  # fmt: skip
        steps = [
            {"id": "text", "file": {"action": "write", "path": "pay.txt", "content": "Pay to ${{ iban }}"}},
            {"id": "plain", "emit": {"type": "plain", "data": "=note"}},
            {"call": "inner", "with": {"account": "=iban"}},
        ]
        bundle = {"name": "outer", "inputs": {"iban": "string", "note": "string"}, "steps": steps}
        self.thalweg.run_bundle(json.dumps(bundle), iban="masked-text", note="open-text")
        flush(self.api)
        self.assertEqual(self.reader("files_with", self.lake, "masked-text"), [])
        rows = self.sql("SELECT value LIKE '%open-text%' FROM variables WHERE name = 'with' ORDER BY sequence")
        self.assertEqual(rows, [[None], [True], [None]])

    def test_the_sequence_orders_changes_of_one_command(self):
        steps = [{"id": f"v{number}", "set": number} for number in range(12)]
        key = self.thalweg.run_bundle(json.dumps({"name": "counting", "steps": steps}))["processInstanceKey"]
        flush(self.api)
        query = f"SELECT value FROM variables WHERE process_instance_key = {key} AND name LIKE 'v%' ORDER BY sequence"
        self.assertEqual(self.sql(query), [[str(number)] for number in range(12)])

    def test_a_changed_instance_has_its_private_version(self):
        self.api.deploy(one_task("changed"))
        key = start(self.api, "changed")
        self.thalweg.cli("change", key, "--insert", "catering", "--after", "Task_Work", "--reason", "test")
        self.api.call("POST", f"/v2/process-instances/{key}/cancellation", {})
        flush(self.api)
        version = self.api.call("GET", f"/v2/process-instances/{key}")["processDefinitionVersion"]
        self.assertLess(version, 0)
        self.assertEqual(self.sql(f"SELECT process_version FROM instances WHERE process_instance_key = {key}"), [[version]])


if __name__ == "__main__":
    unittest.main()
