"""Watched triggers: the routes that runners use, and real runners that watch an SQLite table."""

import base64
import json
import random
import re
import signal
import sqlite3
import subprocess
import threading
import unittest
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from harness import LONG, SEED, Api, binary_under_test, change, freeze, long, start_thalweg, temporary_folder, wait_for

OWN = "/thalweg/v1"
BUNDLE = json.dumps({"name": "note", "inputs": {"trigger": "any"}, "steps": [{"id": "seen", "set": "=trigger"}]})


def save_schedule(api, name, query="", **definition):
    def attempt():
        status, result = api.send("PUT", f"{OWN}/schedules/{name}{query}", {"processDefinitionId": "note", **definition})
        assert status in (200, 503, 504), result
        return status == 200

    wait_for("the schedule", attempt)


class Routes(unittest.TestCase):
    """The tests play the runner, so nothing connects to the mail server that the connections name."""

    @classmethod
    def setUpClass(cls):
        cls.thalweg = start_thalweg(cls.addClassCleanup, runner=False, options=["--auth", "--multi-tenancy"])
        cls.root = cls.thalweg.api
        cls.root.call("POST", "/v2/setup/user", {"username": "ada", "password": "a long password"})
        cls.root.authorization = "Basic " + base64.b64encode(b"ada:a long password").decode()
        token = cls.root.call("POST", f"{OWN}/tokens", {"name": "test"})["token"]
        cls.root.authorization, cls.thalweg.environment["THALWEG_TOKEN"] = f"Bearer {token}", token
        (cls.thalweg.root / "note.bundle.yaml").write_text(BUNDLE)
        for tenant in ("north", "south"):
            cls.thalweg.cli("tenants", "create", tenant)
            cls.thalweg.cli("deploy", "note.bundle.yaml", "--tenant", tenant)

    def setUp(self):
        self.name = self.id().rsplit("_", 1)[1]
        self.schedule = f"{OWN}/schedules/{self.name}"
        self.connect()
        save_schedule(self.root, self.name, "?tenantId=north", mailbox={"connection": self.name})
        self.addCleanup(self.root.call, "DELETE", f"{self.schedule}?tenantId=north")

    def connect(self, **more):
        settings = {"url": "imaps://localhost", "user": "orders"}
        body = {"type": "imap", "settings": settings, "secrets": {"password": "very secret"}, **more}
        self.root.call("PUT", f"{OWN}/connections/{self.name}?tenantId=north", body)

    def account(self, name, role, tenant, secret):
        self.root.call("POST", "/v2/users", {"username": name})
        self.root.call("PUT", f"/v2/roles/{role}/users/{name}")
        self.root.call("PUT", f"/v2/tenants/{tenant}/users/{name}")
        grant = {"ownerType": "USER", "ownerId": name, "resourceType": "SECRET", "resourceId": secret}
        self.root.call("POST", "/v2/authorizations", grant | {"permissionTypes": ["REVEAL"]})
        api = Api(self.root.url)
        api.authorization = "Bearer " + self.root.call("POST", f"{OWN}/tokens", {"username": name})["token"]
        return api

    def poll(self, runner="a", api=None, **more):
        body = {"runner": runner, "lease": 600_000, "types": ["thalweg:watch-mailbox"], **more}
        return [watch["watchToken"] for watch in (api or self.root).call("POST", f"{OWN}/watches/poll", body)["watches"]]

    def post(self, action, token, api=None, **body):
        return (api or self.root).send("POST", f"{self.schedule}/{action}?tenantId=north", {"watchToken": token, **body})

    def deliver(self, token, id, sequence=1, **more):
        status, result = self.post("events", token, id=id, trigger={"id": id}, sequence=sequence, **more)
        return result["result"] if status == 200 else status

    def listing(self):
        return self.thalweg.cli("schedules", "--tenant", "north").stdout

    def test_the_holder_gets_secrets_and_delivers_once(self):
        [token] = self.poll()
        self.assertEqual(self.poll("b"), [])
        grant = self.post("watch", token)[1]
        self.assertEqual((grant["connection"]["secrets"], grant["cursor"]), ({"password": "very secret"}, None))
        self.assertEqual([self.deliver(token, "m1", cursor={"uid": 1}) for _ in "ab"], ["CREATED", "DUPLICATE"])
        self.assertEqual(self.post("watch", token)[1]["cursor"], {"uid": 1})
        self.assertEqual(self.post("events", token, sequence=2, clearCursor=True), (200, {"result": "SAVED"}))
        self.assertIsNone(self.post("watch", token)[1]["cursor"])
        [run] = wait_for("the run", lambda: self.thalweg.runs(self.name, state="COMPLETED"))
        self.assertEqual((run["runId"], run["cause"], run["tenantId"]), ("once@m1", "MAILBOX", "north"))
        self.assertEqual(self.root.search(f"{OWN}/connections", name=self.name)[0]["usedBy"], ["schedule once"])

    def test_a_repeated_batch_is_recognised_by_its_positions(self):
        [token] = self.poll()
        events = [{"id": "same", "trigger": n, "position": {f"part{n % 2}": n}} for n in range(3)]
        for count, created in [(2, 2), (3, 1), (1, 0)]:
            result = self.post("events", token, sequence=1, events=events[:count])[1]
            self.assertEqual((result["taken"], result["created"]), (count, created))
        self.assertEqual(self.post("watch", token)[1]["cursor"], {"part0": 2, "part1": 1})
        self.assertEqual(len(self.thalweg.runs(self.name)), 3)

    def test_only_a_permitted_runner_sees_secrets(self):
        others = [
            self.account("other-type", "worker:thalweg:http", "north", self.name),
            self.account("other-tenant", "worker", "south", self.name),
            self.account("other-secret", "worker", "north", "shop"),
        ]
        self.assertEqual([self.poll(api=api) for api in others], [[], [], []])
        own = self.account("permitted", "worker:thalweg:watch-mailbox", "north", self.name)
        [token] = self.poll(api=own)
        for api in others:
            self.assertEqual(self.post("watch", token, api)[0], 403)
            self.assertEqual(self.post("events", token, api, sequence=1, id="a", trigger=1)[0], 403)
        self.assertEqual(self.post("watch", token, own)[0], 200)

        self.connect(processes=["another"])
        self.assertEqual(self.post("watch", token, own)[0], 409)
        self.assertEqual(self.poll(api=own), [])
        self.assertIn("may not use", self.listing())

    def test_a_runner_whose_lease_is_over_is_fenced(self):
        self.assertIn("no runner takes", self.listing())
        [old] = self.poll(lease=1_000)
        [new] = wait_for("the lease to end", lambda: self.poll("b"))
        self.assertIn("a has stopped responding", self.listing())
        self.assertEqual((self.deliver(old, "m1"), self.post("watch", old)[0]), (409, 409))
        self.assertEqual(self.deliver(new, "m1"), "CREATED")

    def test_polls_write_nothing_while_idle(self):
        [token] = self.poll()
        before = self.log_length()
        self.assertGreater(before, 0)
        for _ in range(100):
            self.assertEqual((self.poll(running=[token], healthy=[token]), self.poll("b")), ([token], []))
        # Upkeep and the audit log may add a few.
        self.assertLess(self.log_length() - before, 10)

    def log_length(self):
        metrics = self.root.call("GET", "/metrics")
        return sum(int(number) for number in re.findall(r"^thalweg_raft_commit_index\S* (\d+)", metrics, re.MULTILINE))

    def test_bad_requests_are_refused(self):
        [token] = self.poll()
        nested = json.loads("[" * 60 + "]" * 60)
        for body in [
            {"id": "a"},
            {"trigger": 1},
            {"id": "a" * 1_025, "trigger": 1},
            {"id": "a", "trigger": "x" * (2_944 << 10)},
            {"id": "a", "trigger": nested},
            {"id": "a", "trigger": 1, "cursor": nested},
            {"cursor": "x" * 65_536},
        ]:
            with self.subTest(str(body)[:60]):
                self.assertEqual(self.post("events", token, sequence=1, **body)[0], 400)
        self.assertEqual(self.thalweg.runs(self.name), [])
        self.assertEqual(self.deliver(token, "Grüße\n" + "a" * 1_000), "CREATED")


class WithRunners(unittest.TestCase):
    nodes = 1

    @classmethod
    def setUpClass(cls):
        cls.thalweg = start_thalweg(cls.addClassCleanup, nodes=cls.nodes, runner=False)
        cls.thalweg.api.deploy({"note.bundle.yaml": BUNDLE})

    def setUp(self):
        self.name = self.id().rsplit("_", 1)[1]
        self.file = self.thalweg.files / f"{self.name}.db"
        self.sql("create table item (id integer primary key)")
        connection = {"type": "sqlite", "settings": {"path": str(self.file)}}
        change(self.thalweg.api.send, "PUT", f"{OWN}/connections/{self.name}", connection)
        self.define("item")
        self.addCleanup(lambda: change(self.thalweg.api.send, "DELETE", f"{OWN}/schedules/{self.name}"))

    def define(self, table):
        trigger = {"connection": self.name, "table": table, "key": ["id"]}
        save_schedule(self.thalweg.api, self.name, database=trigger, keepRuns=1_000)

    def sql(self, text):
        with closing(sqlite3.connect(self.file, timeout=120)) as database, database:
            return database.execute(text).fetchall()

    def runner(self, folder=None, lease="8s"):
        """A runner gives up a poll after a quarter of its lease, which must be enough on a busy machine."""
        urls = ",".join(api.url for api in self.thalweg.apis.values())
        command = [self.thalweg.binary, "runner", "--url", urls, "--lease", lease]
        command += ["--allow-folder", folder or self.thalweg.files]
        with (self.thalweg.root / "runners.log").open("a") as log:
            process = subprocess.Popen(command, env=self.thalweg.environment, stdout=log, stderr=log)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def reason(self):
        return self.thalweg.api.call("GET", f"{OWN}/schedules/{self.name}")["reason"] or ""

    def wait_until_watched(self):
        wait_for("the watcher", lambda: self.sql("select 1 from sqlite_master where type = 'trigger'"))

    def delivered(self):
        keys = []
        for run in self.thalweg.runs(self.name, state="COMPLETED"):
            [found] = self.thalweg.api.search("/v2/variables", processInstanceKey=run["processInstanceKey"], name="seen")
            keys += [change["key"]["id"] for change in json.loads(found["value"])["changes"]]
        return sorted(keys)

    def insert(self, *numbers):
        for number in numbers:
            self.sql(f"insert into item values ({number})")

    def expect(self, count):
        wait_for(f"row {count}", lambda: count in self.delivered())
        self.assertEqual(self.delivered(), list(range(1, count + 1)))


class OneNode(WithRunners):
    def test_a_runner_that_ends_hands_over(self):
        # Only a release can free the watch within the test's time.
        first = self.runner(lease="1h")
        self.wait_until_watched()
        self.runner(lease="1h")
        first.terminate()
        self.assertEqual(first.wait(), 0)
        self.insert(1)
        self.expect(1)

    def test_two_clusters_with_one_name_each_get_all_changes(self):
        self.runner()
        wait_for("the watcher", lambda: "ACTIVE" in self.thalweg.cli("schedules").stdout)
        first, second = self.thalweg, start_thalweg(self.addCleanup, runner=False)
        second.api.deploy({"note.bundle.yaml": BUNDLE})
        second.set_connection(self.name, "sqlite", {"path": str(self.file)})
        # This change waits for the first cluster, which the second may have replaced.
        first.cli("schedules", "pause", self.name)
        wait_for("the pause", lambda: "PAUSED" in first.cli("schedules").stdout)
        self.insert(1)
        self.thalweg = second
        self.define("item")
        self.runner(folder=first.files)
        self.expect(1)
        first.cli("schedules", "resume", self.name)
        self.insert(*range(2, 21))
        for self.thalweg in (second, first):
            self.expect(20)

    def test_a_failure_is_shown_until_it_is_mended(self):
        self.define("missing")
        self.runner(folder=temporary_folder(self.addCleanup), lease="1h")
        wait_for("the refusal", lambda: "NOT_ALLOWED" in self.reason())
        self.runner(lease="1h")
        wait_for("the error", lambda: "missing" in self.reason())
        self.sql("create table missing (id integer primary key)")
        wait_for("the recovery", lambda: not self.reason())

    def test_no_run_starts_while_the_schedule_is_paused(self):
        self.runner(lease="1h")
        self.wait_until_watched()
        self.thalweg.cli("schedules", "pause", self.name)
        self.insert(1)
        self.assertEqual(self.thalweg.runs(self.name), [])
        self.thalweg.cli("schedules", "resume", self.name)
        self.expect(1)

    @long
    def test_a_watch_that_nobody_takes_raises_an_alarm(self):
        wait_for("the alarm", lambda: "schedules-overdue" in self.thalweg.cli("alarms", check=False).stdout)
        self.assertRegex(self.thalweg.cli("schedules").stdout, "BROKEN.*no runner takes")
        self.runner()
        wait_for("the recovery", lambda: "ACTIVE" in self.thalweg.cli("schedules").stdout and not self.reason())


class ThreeNodes(WithRunners):
    nodes = 3

    def test_each_row_is_delivered_once_despite_crashes(self):
        chance, count = random.Random(SEED), 0
        runner = self.runner()
        self.wait_until_watched()
        for fault in ["kill", "freeze", "leader"] * (10 if LONG else 1):
            self.insert(*range(count + 1, count + 6))
            count += 5
            # Somewhere between reading the rows and acknowledging them.
            threading.Event().wait(chance.random() * 0.25)
            if fault == "leader":
                leader = self.thalweg.leader()
                self.thalweg.kill_node(leader)
                self.expect(count)
                self.thalweg.restart_node(leader)
                runner.kill()
                runner = self.runner()
                continue
            # The lock keeps a frozen runner from holding one on the database.
            with closing(sqlite3.connect(self.file, timeout=120)) as database:
                if fault == "freeze":
                    database.execute("begin exclusive")
                    freeze(runner)
                else:
                    runner.kill()
                    runner.wait()
            old, runner = runner, self.runner()
            count += 1
            self.insert(count)
            self.expect(count)
            if fault == "freeze":
                old.send_signal(signal.SIGCONT)
                self.insert(count + 1)
                count += 1
                self.expect(count)
                old.terminate()
                self.assertEqual(old.wait(), 0)
        self.insert(count + 1)
        self.expect(count + 1)


class OlderServer(unittest.TestCase):
    def test_a_runner_goes_on_without_the_route(self):
        polled, asked_afterwards = threading.Event(), threading.Event()

        class Older(BaseHTTPRequestHandler):
            def do_POST(self):
                self.rfile.read(int(self.headers["Content-Length"]))
                is_known = self.path == "/v2/jobs/activation"
                if is_known and polled.wait(120):
                    self.server.activations += 1
                    if self.server.activations > 30:
                        asked_afterwards.set()
                self.send_response(200 if is_known else 404)
                self.send_header("Content-Length", "11")
                self.end_headers()
                self.wfile.write(b'{"jobs":[]}')
                if not is_known:
                    polled.set()

            def log_message(self, *_):
                pass

        ThreadingHTTPServer.request_queue_size = 128
        server = ThreadingHTTPServer(("127.0.0.1", 0), Older)
        server.activations, server.handle_error = 0, lambda *_: None
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        command = [binary_under_test(), "runner", "--url", f"http://127.0.0.1:{server.server_port}"]
        with subprocess.Popen([*command, "--allow-host", "localhost"], stderr=subprocess.PIPE, text=True) as runner:
            self.addCleanup(runner.kill)
            is_working = asked_afterwards.wait(120)
            runner.terminate()
            self.assertNotIn("watch", runner.communicate()[1])
        self.assertEqual((is_working, runner.returncode), (True, 0))


class DropFolders(unittest.TestCase):
    @long
    def test_more_than_a_thousand_file_triggers_are_watched(self):
        drop = temporary_folder(self.addCleanup)
        thalweg = start_thalweg(self.addCleanup, runner=False, options=["--drop-folder", str(drop)])
        thalweg.api.deploy({"note.bundle.yaml": BUNDLE})
        for number in range(1_001):
            save_schedule(thalweg.api, f"in{number}", file={"stableFor": "PT1S"})
        wait_for("the last folder", (drop / "in1000").is_dir)
        (drop / "in1000/a.txt").write_text("a")
        wait_for("its run", lambda: thalweg.runs("in1000", state="COMPLETED"))


if __name__ == "__main__":
    unittest.main()
