"""The lake of one server, as DuckDB, pyarrow, pandas and deltalake read it."""

import json
import re
import unittest
from datetime import datetime

from event_stream import activate, latest, one_task, read, start, user_task
from harness import PROJECT, start_thalweg, wait_for
from lakes import LAKE, TABLES, Reader, failure, finish, flush, instant, table_status


def milliseconds(text):
    return round(datetime.fromisoformat(text).timestamp() * 1000)


class Lake(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.reader = Reader(cls.addClassCleanup)
        options = ["--lake", "lake", "--lake-every", "1h"]
        options += ["--lake-exclude-variable", "secret*", "--lake-mask-variable", "iban,pin"]
        cls.thalweg = start_thalweg(cls.addClassCleanup, runner=False, options=options)
        cls.api, cls.lake = cls.thalweg.api, cls.thalweg.root / "lake"
        latest(cls.api)

    def sql(self, query):
        return self.reader("sql", self.lake, query)

    def rows(self, table, columns, key):
        return self.sql(f"SELECT {columns} FROM {table} WHERE process_instance_key = {key} ORDER BY ALL")

    def test_rows_say_what_the_api_says(self):
        self.api.deploy(one_task("plain"))
        (key,) = finish(self.api, "plain", businessId='Zoë "7"')
        canceled, running = start(self.api, "plain"), start(self.api, "plain")
        self.api.call("POST", f"/v2/process-instances/{canceled}/cancellation", {})
        self.assertIn("up to date", self.thalweg.cli("lake", "flush").stdout)

        told = self.api.call("GET", f"/v2/process-instances/{key}")
        began, ended = milliseconds(told["startDate"]), milliseconds(told["endDate"])
        times = "epoch_ms(started_at), epoch_ms(ended_at), duration_ms, day"
        self.assertEqual(
            self.rows("instances", f"process_id, process_version, tenant_id, business_id, state, {times}", key),
            [["plain", 1, "<default>", 'Zoë "7"', "COMPLETED", began, ended, ended - began, told["endDate"][:10]]],
        )
        self.assertEqual(self.rows("instances", "state", canceled), [["TERMINATED"]])
        self.assertEqual(self.rows("instances", "state", running), [])
        elements = self.api.search("/v2/element-instances", processInstanceKey=str(key))
        self.assertCountEqual(
            self.rows("elements", "element_instance_key, element_id, epoch_ms(started_at), epoch_ms(ended_at)", key),
            [
                [int(e["elementInstanceKey"]), e["elementId"], milliseconds(e["startDate"]), milliseconds(e["endDate"])]
                for e in elements
            ],
        )
        name = next(e["elementName"] for e in elements if e["elementId"] == "Task_Work")
        self.assertIn([name, "serviceTask", key], self.rows("elements", "element_name, element_type, scope_key", key))
        self.assertEqual(
            self.rows("jobs", "job_type, worker, state, duration_ms", key), [["plain", "ada", "COMPLETED", ended - began]]
        )
        self.assertEqual(self.rows("jobs", "worker, state", canceled), [[None, "CANCELED"]])

    def test_every_table_is_typed_documented_and_read_by_all(self):
        self.api.deploy(one_task("faulty") | user_task("review"))
        self.api.deploy({"discount.dmn": (PROJECT / "docs/examples/decisions/discount.dmn").read_text()})
        faulty, review = start(self.api, "faulty", variables={"a": 1}), start(self.api, "review")
        job = activate(self.api, "faulty")[0]["jobKey"]
        self.api.call("POST", f"/v2/jobs/{job}/error", {"errorCode": "LOST"})
        self.api.call("POST", f"/v2/process-instances/{faulty}/cancellation", {})
        task = self.api.search("/v2/user-tasks", processInstanceKey=review)[0]["userTaskKey"]
        self.api.call("POST", f"/v2/user-tasks/{task}/assignment", {"assignee": "grace"})
        self.api.call("POST", f"/v2/user-tasks/{task}/completion", {})
        request = {"decisionDefinitionId": "discount", "variables": {"customer": "gold", "total": 1}}
        decided = self.api.call("POST", "/v2/decision-definitions/evaluation", request)
        self.thalweg.cli("emit", "order.shipped", "--data", '{"processDefinitionId": "forged"}')
        flush(self.api)

        self.assertEqual(self.rows("jobs", "state", faulty), [["CANCELED"]])
        self.assertEqual(self.rows("incidents", "state, job_key", faulty), [["CREATED", int(job)], ["RESOLVED", int(job)]])
        self.assertEqual(self.rows("tasks", "assignee, state, duration_ms >= 0", review), [["grace", "COMPLETED", True]])
        self.assertEqual(self.sql("SELECT decision_id, result FROM decisions"), [["discount", decided["output"]]])
        self.assertEqual(self.sql("SELECT process_id FROM events WHERE type = 'order.shipped'"), [[None]])
        stream = {e["id"]: e.get("data") for e in read(self.api, "earliest")[0] if e.get("partitionkey") == faulty}
        self.assertEqual({id: json.loads(data) for id, data in self.rows("events", "id, data", faulty)}, stream)

        reference = (PROJECT / "docs/reference/lake-tables.md").read_text()
        kinds = {r"_key$|_ms$|^sequence$": "long", "_version$|^priority$|^group_id$": "integer", "_at$": "timestamp", "^is_": "boolean"}
        kinds |= {"^day$": "date", "": "string"}
        for name in TABLES:
            with self.subTest(name):
                self.assertEqual(self.reader("counts", self.lake, name), [table_status(self.api, name)["rows"]] * 3)
                self.assertEqual(self.reader("wrongly_filtered", self.lake, name), [])
                layout = self.reader("layout", self.lake, name)
                self.assertEqual((layout["partitions"], layout["codecs"]), (["day"], ["ZSTD"]))
                self.assertGreater(layout["transaction"], 0)
                bounds = self.sql(f"SELECT min(process_instance_key), max(process_instance_key) FROM {name}")
                self.assertEqual(layout["keys"] or [None, None], bounds[0])
                for column, kind in layout["types"].items():
                    self.assertIn(f"`{column}`", reference)
                    self.assertEqual(kind, next(kinds[pattern] for pattern in kinds if re.search(pattern, column)))

    def test_variables_are_kept_masked_or_excluded(self):
        self.api.deploy(instant("private"))
        kept = {"odd \"},": ['}",\\', {"value": None}], "empty": "", "nothing": None, "emoji": "🦆\n"}
        hidden = {"SecretWord": "excluded-text", "IBAN": {"a": "masked-text"}, "large": "x" * 40_000}
        key = start(self.api, "private", variables=kept | hidden)
        flush(self.api)

        rows = {name: rest for name, *rest in self.rows("variables", "name, value, is_masked, is_truncated", key)}
        self.assertEqual((rows.pop("IBAN"), rows.pop("large")), ([None, True, False], [None, False, True]))
        self.assertEqual({name: json.loads(row[0]) for name, row in rows.items()}, kept)
        self.assertEqual(self.sql("SELECT count(*) FROM variables WHERE name = 'IBAN' AND is_masked"), [[1]])
        for text in ["SecretWord", "excluded-text", "masked-text"]:
            self.assertEqual(self.reader("files_with", self.lake, text), [])

    def test_other_users_cannot_read_it(self):
        self.api.call("POST", "/thalweg/v1/lake/flush", {})
        paths = [self.lake, *self.lake.rglob("*")]
        self.assertGreater(len(paths), 3)
        self.assertEqual([path for path in paths if path.stat().st_mode & 0o007], [])

    def test_erasure_leaves_no_bytes(self):
        self.api.deploy(one_task("person"))
        (erased,) = finish(self.api, "person", variables={"name": "Erased Person"}, businessId="Erased Person")
        (kept,) = finish(self.api, "person", variables={"name": "Kept Person"})
        flush(self.api)
        running = start(self.api, "person", variables={"name": "Erased Person"})
        self.assertGreater(json.loads(self.thalweg.cli("lake", "compact", "--json").stdout)["mergedFiles"], 1)
        before = self.rows("events", "id, data", kept)
        self.assertGreater(len(self.reader("files_with", self.lake, "Erased Person")), 3)

        self.assertRegex(self.thalweg.cli("lake", "erase", erased, running).stdout, r"rows erased: [1-9]")
        self.assertEqual(self.reader("files_with", self.lake, "Erased Person"), [])
        self.thalweg.kill_node(1)
        self.thalweg.restart_node(1)
        type(self).api = self.thalweg.api
        job = activate(self.api, "person")[0]["jobKey"]
        self.api.call("POST", f"/v2/jobs/{job}/completion", {"variables": {"later": "Erased Person"}})
        again = self.api.call("POST", f"{LAKE}/erasure", {"processInstanceKeys": [str(erased), running]})
        self.assertEqual(again, {"erasedRows": 0})
        self.assertEqual(self.rows("events", "id, data", kept), before)
        self.assertEqual(self.sql("SELECT process_instance_key FROM instances WHERE process_id = 'person'"), [[kept]])

    def test_many_commits_leave_few_files_and_a_checkpoint(self):
        self.api.deploy(instant("often"))
        keys = []
        for _ in range(25):
            keys.append([int(start(self.api, "often"))])
            flush(self.api)
        self.assertLess(table_status(self.api, "instances")["files"], 13)
        self.thalweg.cli("lake", "compact", "--vacuum")
        self.assertEqual(len(list(self.lake.glob("instances/day=*/*"))), table_status(self.api, "instances")["files"])

        # A reader has to do without the entries that the checkpoint covers.
        log = self.lake / "instances/_delta_log"
        version = json.loads((log / "_last_checkpoint").read_text())["version"]
        for number in range(version):
            (log / f"{number:020}.json").unlink()
        self.assertEqual(self.sql("SELECT process_instance_key FROM instances WHERE process_id = 'often' ORDER BY 1"), keys)

    def test_a_missing_disk_stalls_only_the_lake(self):
        self.api.deploy(instant("away"))
        keys = [[int(start(self.api, "away"))]]
        flush(self.api)
        away = self.lake.rename(self.lake.with_name("away"))
        self.lake.mkdir()
        try:
            keys.append([int(start(self.api, "away"))])
            self.assertEqual(self.api.send("POST", f"{LAKE}/flush", {})[0], 503)
            wait_for("the advice", lambda: "no longer has the lake" in failure(self.api))
            self.assertRegex(self.thalweg.cli("lake", "status").stdout, r"lag: \d.*\nfailure: .*Mount")
            self.assertGreater(self.api.call("GET", LAKE)["lagMilliseconds"], 0)
            self.assertEqual(list(self.lake.iterdir()), [])
        finally:
            away.replace(self.lake)
        flush(self.api)
        self.assertIsNone(self.api.call("GET", LAKE)["failure"])
        self.assertEqual(self.sql("SELECT process_instance_key FROM instances WHERE process_id = 'away' ORDER BY 1"), keys)

    def test_the_queries_of_the_guide(self):
        self.api.deploy(one_task("guide"))
        keys = finish(self.api, "guide", 3, variables={"customer": "ACME"})
        running = int(start(self.api, "guide"))
        flush(self.api)
        duck, pandas = re.findall(r"```python\n(.*?)```", (PROJECT / "docs/reference/lake.md").read_text(), re.DOTALL)

        results = "[query.fetchall() for query in (daily, waiting, running.select('* EXCLUDE started_at'), customers)]"
        daily, waiting, active, customers = self.reader("run", self.lake, duck, results)
        self.assertEqual(sum(row[2] for row in daily if row[0] == "guide"), 3)
        self.assertEqual(next(row[1:3] for row in waiting if row[0] == "guide"), ["Task_Work", 3])
        self.assertEqual([key for key, process in active if process == "guide"], [running])
        self.assertCountEqual(customers, [[key, "ACME"] for key in keys])
        self.assertEqual(self.reader("run", self.lake, pandas, "int(by_type['count']['guide'])"), 3)

    def test_wrong_options_and_requests_are_explained(self):
        for options, message in [
            (["--lake-every", "5s"], "need --lake"),
            (["--lake", "x", "--lake-every", "soon"], "between 1s and 1h"),
            (["--lake", "gs://bucket"], "must be a folder or s3://"),
        ]:
            self.assertIn(message, self.thalweg.cli("serve", *options, check=False).stderr)
        for keys in [[], ["seven"], ["1"] * 1001]:
            self.assertEqual(self.api.send("POST", f"{LAKE}/erasure", {"processInstanceKeys": keys})[0], 400)


if __name__ == "__main__":
    unittest.main()
