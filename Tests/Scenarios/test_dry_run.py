"""A dry run of a bundle shows what would be written, and changes nothing outside the run."""

import csv
import json
import random
import threading
import unittest
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from ceremonies import flows, process, task
from databases import SQLite
from event_stream import read
from harness import SEED, free_port, start_thalweg, wait_for

OWN = "/thalweg/v1"


def dry_run(thalweg, steps, name="trial", check=True, **more):
    """The report, with its steps by id."""
    report = thalweg.run_bundle(json.dumps({"name": name, "steps": steps} | more), "--dry-run", check=check)
    return report | {"steps": {step["elementId"]: step for step in report["steps"]}}


def outcomes(report):
    return {name: step["outcome"] for name, step in report["steps"].items()}


class DryRuns(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.thalweg = start_thalweg(cls.addClassCleanup)
        cls.api, cls.files = cls.thalweg.api, cls.thalweg.files
        cls.shop = SQLite(cls.thalweg, "shop").register(cls.thalweg)
        cls.shop.sql("create table stock (sku text primary key, count integer)")
        cls.shop.sql("insert into stock values ('old', 1)")
        cls.requests = requests = []

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self):
                requests.append(self.command)
                self.send_response(200)
                self.send_header("Content-Length", "13")
                self.end_headers()
                self.wfile.write(b'[{"sku":"w"}]')

            do_POST = do_PUT = do_DELETE = do_GET

            def log_message(self, *arguments):
                pass

        server = ThreadingHTTPServer(("127.0.0.1", free_port()), Handler)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        cls.addClassCleanup(server.server_close)
        cls.addClassCleanup(server.shutdown)
        cls.url = f"http://127.0.0.1:{server.server_port}/"

    def disk(self):
        paths = [path for path in self.files.rglob("[!.]*") if path.parent.name != ".thalweg-stamps"]
        return {path: path.is_file() and path.read_bytes() for path in paths}

    def events(self):
        events = read(self.api, "earliest")[0]
        return [event["type"] for event in events if not event["type"].startswith("thalweg.alarm")]

    def test_it_shows_generated_rows_and_changes_nothing(self):
        chance = random.Random(SEED)
        rows = [{"sku": f"s{n}", "count": chance.choice([None, chance.randrange(99)])} for n in range(700)]
        with (self.files / "stock.csv").open("w", newline="") as file:
            writer = csv.DictWriter(file, ["sku", "count"])
            writer.writeheader()
            writer.writerows(rows)
        typed = {"from": {"file": "stock.csv"}, "schema": {"sku": {}, "count": {"type": "integer"}}}
        again = {"from": {"file": "=clean.path"}}
        steps = [
            {"id": "clean", "transform": typed | {"to": {"file": "new/clean.jsonl"}}},
            {"id": "load", "transform": again | {"to": {"connection": "shop", "table": "stock", "key": ["sku"]}}},
            {"id": "send", "transform": again | {"to": {"url": self.url}}},
            {"id": "keep", "file": {"action": "move", "path": "stock.csv", "to": "object://done/stock.csv"}},
            {"id": "kept", "transform": {"from": {"file": "=keep.path"}, "where": "false"}},
            {"id": "fetch", "http": {"url": self.url, "saveTo": "new/web.json"}},
            {"id": "web", "transform": {"from": {"file": "new/web.json"}, "to": {"file": "work://web.csv"}}},
            {"id": "post", "http": {"url": self.url, "body": {}}},
            {"id": "wipe", "sql": {"connection": "shop", "statement": "delete from stock"}},
            {"id": "drop", "file": {"action": "delete", "path": "stock.csv"}},
            {"id": "put", "object": {"action": "put", "collection": "done", "name": "a", "value": 1}},
            {"id": "run", "shell": f"touch {self.files}/ran"},
            {"id": "own", "job": "charge"},
            {"id": "tell", "emit": {"type": "com.example.done"}},
            {"id": "other", "call": "missing"},
            {"id": "pause", "wait": "1h"},
        ]
        before = (self.disk(), self.events())
        report = dry_run(self.thalweg, steps, "stock", outputs={"loaded": "=load.written", "paid": "=own.id"})
        self.assertEqual((self.disk(), self.events()), before)
        self.assertEqual(self.requests, ["GET"])
        self.assertEqual(self.api.search(f"{OWN}/objects", collection="done"), [])
        self.assertEqual(self.api.search("/v2/process-definitions", processDefinitionId="stock"), [])
        self.assertEqual((report["state"], report["outputs"]), ("COMPLETED", {"loaded": 700, "paid": None}))
        expected = {step["id"]: "PREVIEWED" if place < 7 else "SKIPPED" for place, step in enumerate(steps)}
        self.assertEqual(outcomes(report), expected)
        nulls = sum(row["count"] is None for row in rows)
        columns = [
            {"name": "sku", "types": {"string": 700}, "nulls": 0, "empty": 0},
            {"name": "count", "types": {"number": 700 - nulls}, "nulls": nulls, "empty": 0},
        ]
        for name in ("clean", "load", "send"):
            (target,) = report["steps"][name]["targets"]
            self.assertEqual((target["rowCount"], target["rows"], target["columns"]), (700, rows[:5], columns), name)
        self.assertEqual(report["steps"]["kept"]["counts"], {"read": 700, "written": 0, "skipped": 0})
        self.assertEqual(report["steps"]["web"]["targets"][0]["rows"], [{"sku": "w"}])
        text = self.thalweg.cli("bundles", "run", "test.bundle.yaml", "--dry-run").stdout
        self.assertRegex(text, rf"count +number +\d+% \({nulls}\)")
        self.assertIn("post (http): skipped: it sends a POST request", text)
        self.assertNotIn("COMPLETED", self.thalweg.cli("runs", "list", "--bundle", "stock").stdout)
        self.api.deploy({"stock.bundle.yaml": "name: stock\nsteps: [{id: a, set: 1}]"})
        self.assertEqual([one["version"] for one in self.api.search("/v2/process-definitions")], [1])

    def test_it_stops_at_a_step_that_it_needs(self):
        write = {"id": "write", "file": {"action": "write", "path": "out/day/a.txt", "content": "a"}}
        for first in (
            {"shell": "echo 1"},
            {"job": "charge"},
            {"approval": {"groups": ["finance"]}},
            {"http": {"url": self.url, "method": "delete"}},
            {"file": {"action": "list", "path": "out/day"}},
            {"file": {"action": "archive", "path": "out", "to": "out.zip"}},
        ):
            # No handler takes the stop for an error.
            guarded = {"id": "first", "onError": [{"id": "handled", "set": 1}]} | first
            later = {"id": "later", "transform": {"from": {"rows": ["=first"]}}}
            report = dry_run(self.thalweg, [write, guarded, later])
            self.assertEqual(outcomes(report), {"write": "PREVIEWED", "first": "STOPPED"}, first)
            self.assertEqual((report["state"], bool(report["steps"]["first"]["reason"])), ("STOPPED", True))
        self.assertEqual(self.api.search("/v2/incidents", state="ACTIVE"), [])

    def test_a_failure_ends_it(self):
        to = {"connection": "shop", "table": "stock"}
        for rows, error in (([{"sku": "a", "cont": 1}], "BAD_ROW"), ("=[1 / 0]", "from")):
            load = {"id": "load", "transform": {"from": {"rows": rows}, "to": to}}
            report = dry_run(self.thalweg, [load], check=False)
            self.assertEqual((report["state"], outcomes(report)), ("FAILED", {"load": "FAILED"}))
            self.assertIn(error, report["steps"]["load"]["reason"])
        self.assertEqual(self.thalweg.cli("bundles", "run", "test.bundle.yaml", "--dry-run", check=False).returncode, 1)

    def test_it_does_not_take_skipped_work_for_done(self):
        (self.files / "in").mkdir()
        (self.files / "in/a.txt").write_text("a")
        steps = [
            {"id": "drop", "file": {"action": "delete", "path": "in/a.txt"}},
            {"id": "left", "file": {"action": "list", "path": "in"}},
            {"id": "make", "sql": {"connection": "shop", "statement": "create table staging (a)"}},
            {"id": "read", "sql": {"connection": "shop", "query": "select * from staging"}},
        ]
        report = dry_run(self.thalweg, steps, check=False)
        self.assertRegex(report["steps"]["read"]["reason"], "no such table.* has skipped: drop, left, make")

    def test_a_drawn_model_is_previewed_and_has_no_effect(self):
        def job(name, kind, arguments, output=""):
            mappings = f"<zeebe:input source='={json.dumps(arguments)}' target='with'/>{output}"
            settings = f'<zeebe:taskDefinition type="thalweg:{kind}"/><zeebe:ioMapping>{mappings}</zeebe:ioMapping>'
            return f'<serviceTask id="{name}"><extensionElements>{settings}</extensionElements></serviceTask>'

        def report(steps, path, **variables):
            signal = '<signal id="s" name="go"/>'
            body = {"name": "a.bpmn", "content": process("drawn", steps + flows("start", *path, "end"), roots=signal)}
            key = self.api.call("POST", f"{OWN}/dry-runs", body | {"variables": variables})["processInstanceKey"]
            wait_for("its end", lambda: self.api.call("GET", f"{OWN}/dry-runs/{key}")["state"] != "RUNNING")
            found = self.api.call("GET", f"{OWN}/dry-runs/{key}")
            return found["state"], {step["elementId"]: step["outcome"] for step in found["steps"]}

        load = job("load", "transform", {"from": {"rows": [{"sku": "d"}]}, "to": {"connection": "shop", "table": "stock"}})
        post = {"url": self.url, "method": "POST"}
        listener = '<zeebe:executionListeners><zeebe:executionListener eventType="start" type="x"/></zeebe:executionListeners>'
        steps = load.replace("</extensionElements>", f"{listener}</extensionElements>") + task("work")
        steps += '<userTask id="ask"><extensionElements><thalweg:approval/></extensionElements></userTask>'
        steps += '<intermediateThrowEvent id="tell"><signalEventDefinition signalRef="s"/></intermediateThrowEvent>'
        steps += job("post", "http", post)
        path, before = ["load", "work", "ask", "tell", "post"], (self.events(), list(self.requests))
        skipped = dict.fromkeys(path, "SKIPPED") | {"load": "PREVIEWED"}

        self.assertEqual(report(steps, path), ("STOPPED", {"load": "PREVIEWED", "work": "SKIPPED", "ask": "STOPPED"}))
        self.assertEqual(report(steps, path, approved=True), ("COMPLETED", skipped))
        read = '<scriptTask id="read"><extensionElements><zeebe:script expression="=a" resultVariable="b"/></extensionElements></scriptTask>'
        self.assertEqual(report(task("work") + read, ["work", "read"]), ("STOPPED", {"work": "STOPPED"}))
        mapped = job("post", "http", post, '<zeebe:output source="=result" target="a"/>')
        self.assertEqual(report(mapped + read, ["post", "read"]), ("STOPPED", {"post": "STOPPED"}))
        self.assertEqual((self.events(), self.requests), before)
        self.assertEqual(self.api.search("/v2/jobs", type="work") + self.api.search("/v2/user-tasks"), [])
        self.assertNotIn("'d'", str(self.shop.sql("select sku from stock")))

    def test_the_turns_of_a_loop_are_added_up(self):
        load = {"from": {"rows": ["=item"]}, "to": {"connection": "shop", "table": "absent"}}
        items = [{"a": 1}, {"a": "1", "b": True}, {"a": None, "b": ""}]
        report = dry_run(self.thalweg, [{"each": items, "steps": [{"id": "load", "transform": load}, {"job": "tell"}]}])
        (target,) = report["steps"]["load"]["targets"]
        columns = [(one["name"], one["types"], one["nulls"], one["empty"]) for one in target["columns"]]
        self.assertEqual(columns, [("a", {"number": 1, "string": 1}, 1, 0), ("b", {"boolean": 1}, 1, 1)])
        self.assertIn("does not exist", target["note"])
        self.assertEqual((target["rows"], report["steps"]["job-1"]["skipped"]), (items, 3))


if __name__ == "__main__":
    unittest.main()
