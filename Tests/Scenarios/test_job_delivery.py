"""A job whose activation reaches no worker does not wait for its timeout, and several groups hand out jobs like one."""

import http.server
import json
import re
import socket
import socketserver
import subprocess
import threading
import unittest
import uuid
from contextlib import suppress
from http.client import HTTPConnection
from urllib.parse import urlsplit

from harness import binary_under_test, start_thalweg, wait_for
from projects import model

PATH = "/v2/jobs/activation"
MODEL = model("delivered", "start work end").replace('type="work"', 'type="=kind"')


class LosingLine(socketserver.ThreadingTCPServer):
    """Leads to a server, and breaks the connection instead of delivering the first response to each named request."""

    daemon_threads = True

    def __init__(self, add_cleanup, address, *patterns):
        super().__init__(("127.0.0.1", 0), None)
        self.address, self.to_lose = address, set(patterns)
        self.url = f"http://127.0.0.1:{self.server_address[1]}"
        threading.Thread(target=self.serve_forever, args=[0.01], daemon=True).start()
        add_cleanup(self.server_close)
        add_cleanup(self.shutdown)

    def finish_request(self, client, _):
        is_losing = threading.Event()

        def passes_request(data):
            for pattern in [pattern for pattern in self.to_lose.copy() if re.match(pattern.encode(), data)]:
                self.to_lose.discard(pattern)
                is_losing.set()
            return True

        with socket.create_connection(self.address) as node:
            threading.Thread(target=self.carry, args=(client, node, passes_request), daemon=True).start()
            self.carry(node, client, lambda _: not is_losing.is_set())

    @staticmethod
    def carry(source, target, passes):
        with suppress(OSError):
            while (data := source.recv(65536)) and passes(data):
                target.sendall(data)
            target.shutdown(socket.SHUT_RDWR)


class Delivery:
    """What holds with any number of groups."""

    groups = 1

    @classmethod
    def setUpClass(cls):
        cls.thalweg = start_thalweg(cls.addClassCleanup, runner=False, options=["--groups", str(cls.groups)])
        cls.api = cls.thalweg.api
        cls.api.deploy({"delivered.bpmn": MODEL})
        url = urlsplit(cls.api.url)
        cls.address = (url.hostname, url.port)

    def setUp(self):
        self.kind = self.id().split(".")[-1]

    def start(self, count):
        body = {"processDefinitionId": "delivered", "variables": {"kind": self.kind}}
        return [self.api.call("POST", "/v2/process-instances", body)["processInstanceKey"] for _ in range(count)]

    def body(self, count=100, wait=-1, **more):
        return json.dumps(
            {"type": self.kind, "timeout": 3_600_000, "maxJobsToActivate": count, "requestTimeout": wait, **more}
        )

    def send(self, key=None, **fields):
        connection = HTTPConnection(*self.address, timeout=60)
        self.addCleanup(connection.close)
        headers = {"Content-Type": "application/json"} | ({"Idempotency-Key": key} if key else {})
        connection.request("POST", PATH, self.body(**fields), headers)
        return connection

    def take(self, key=None, **fields):
        response = self.send(key, **fields).getresponse()
        document = json.load(response)
        self.assertEqual(response.status, 200, document)
        return document["jobs"]

    def keys(self, key=None, **fields):
        return sorted(job["jobKey"] for job in self.take(key, **fields))

    def limit(self, **limit):
        self.api.call("PUT", f"/thalweg/v1/job-limits/job-types/{self.kind}", limit)

    def raw_poll(self):
        """Sends a short poll together with the end of the client's input."""
        body = self.body()
        # The server learns whose connection this is only while it is open.
        link = HTTPConnection(*self.address, timeout=60)
        link.request("GET", "/v2/topology")
        link.getresponse().read()
        client = link.sock
        client.setsockopt(socket.IPPROTO_TCP, socket.TCP_CORK, 1)
        client.sendall(f"POST {PATH} HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
        return client

    def test_a_batch_is_filled(self):
        for key in (False, True):
            for wait in (-1, 30_000):
                instances = self.start(8)
                self.assertEqual(len({int(instance) >> 51 for instance in instances}), self.groups)
                counts = [len(self.take(key and uuid.uuid4().hex, count=count, wait=wait)) for count in (7, 7)]
                self.assertEqual(counts, [7, 1], (key, wait))

    def test_a_repeat_gets_the_same_jobs(self):
        self.start(8)
        first = self.take(self.kind, count=5)
        for _ in range(self.groups):
            self.assertCountEqual(self.take(self.kind, count=5, wait=30_000), first)
        self.assertEqual(self.send(self.kind, count=4).getresponse().status, 409)
        self.assertEqual(len(self.take()), 3)

    def test_a_numbered_repeat_renews_the_jobs_and_takes_no_others(self):
        self.start(5)
        first = {job["jobKey"]: job for job in self.take(self.kind, attempt=1, withLease=True)}
        self.start(1)
        again = self.take(self.kind, attempt=2, withLease=True, wait=30_000)
        self.assertCountEqual([job["jobKey"] for job in again], first)
        for job in again:
            self.assertGreater(job["deadline"], first[job["jobKey"]]["deadline"])
            self.assertEqual(job | {"deadline": 0}, first[job["jobKey"]] | {"deadline": 0})
        self.assertEqual(len(self.keys(self.kind, attempt=3, withLease=True)), 5)
        self.assertEqual(self.keys(self.kind, attempt=2, withLease=True), [])
        self.assertEqual(self.send(attempt=1).getresponse().status, 400)

    def test_a_numbered_poll_uses_up_no_idempotency_key(self):
        self.start(1)
        [job] = self.keys(self.kind, attempt=1)
        link = HTTPConnection(*self.address)
        self.addCleanup(link.close)
        link.request("POST", f"/v2/jobs/{job}/completion", headers={"Idempotency-Key": self.kind})
        self.assertEqual(link.getresponse().status, 204)

    def test_an_attempt_that_was_given_up_takes_no_job(self):
        stale = self.send(self.kind, attempt=1, wait=600_000)
        self.assertEqual(self.take(self.kind, attempt=2), [])
        waiting = self.send(wait=60_000)
        self.start(1)
        self.assertEqual(len(json.load(waiting.getresponse())["jobs"]), 1)
        self.start(1)
        self.assertEqual(json.load(stale.getresponse())["jobs"], [])

    def test_the_jobs_of_a_client_that_has_left_are_released_with_their_admission(self):
        self.limit(concurrency=3, rate="3/1h")
        self.start(4)
        self.raw_poll().close()

        def released():
            jobs = self.api.search("/v2/jobs", type=self.kind)
            changed = [job for job in jobs if job["lastUpdateTime"] != job["creationTime"]]
            return len(changed) == 3 and not any(job["deadline"] for job in changed)

        wait_for("the release", released)
        jobs = self.take(withLease=True)
        self.assertEqual([(job["retries"], job["jobLeaseToken"][-2:]) for job in jobs], [(3, "-2")] * 3)
        self.assertEqual(self.take(), [])

    def test_a_client_that_closes_only_its_input_keeps_its_jobs(self):
        self.start(1)
        with self.raw_poll() as client:
            client.shutdown(socket.SHUT_WR)
            response = client.makefile("rb").read()
        self.assertEqual(len(json.loads(response.partition(b"\r\n\r\n")[2])["jobs"]), 1)
        self.assertEqual(self.take(), [])

    def test_a_limit_starves_no_short_poll(self):
        self.limit(concurrency=2)
        self.start(7)
        for expected in (2, 2, 2, 1, 0):
            keys = self.keys()
            self.assertEqual(len(keys), expected)
            for key in keys:
                self.api.call("POST", f"/v2/jobs/{key}/completion")

    def test_the_worker_gets_the_jobs_of_a_lost_response(self):
        self.start(4)
        line = LosingLine(self.addCleanup, self.address, f"POST {PATH}")
        work = ["work", self.kind, "--exec", "true", "--timeout", "1h", "--once", "--url", line.url]
        result = subprocess.run([self.thalweg.binary, *work], capture_output=True, text=True, timeout=120, check=True)
        self.assertEqual(line.to_lose, set())
        self.assertIn("4 completed", result.stderr)


class RequestsOfAJob(unittest.TestCase):
    BUNDLE = """
name: once
steps:
  - lock: {name: till}
  - sql: {connection: books, statement: create table paid (amount integer), once: true}
  - file: {action: write, path: "work://note.txt", content: paid}
  - {id: note, file: {action: read, path: "work://note.txt"}}
  - object: {action: put, collection: notes, name: note, text: =note.content, overwrite: false}
  - {id: kept, object: {action: get, collection: notes, name: note}}
outputs: {text: =kept.value, version: =kept.version}
"""

    def test_a_lost_response_does_not_use_up_the_only_attempt(self):
        thalweg = start_thalweg(self.addCleanup, runner=False)
        thalweg.set_connection("books", "sqlite", {"path": thalweg.files / "books.db"})
        url = urlsplit(thalweg.api.url)
        requests = [rf"POST \S+/jobs/\d+/{action} " for action in ("lock", "connection", "checkpoint", "placement")]
        for path in (r"files/note.txt", "objects/notes/note"):
            requests += [rf"PUT \S+/{path}\?", rf"GET \S+/{path}/metadata\?", rf"GET \S+/{path}\?"]
        line = LosingLine(self.addCleanup, (url.hostname, url.port), *requests)
        command = [thalweg.binary, "runner", "--url", line.url, "--allow-folder", thalweg.files]
        runner = subprocess.Popen(command, env=thalweg.environment, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(runner.wait)
        self.addCleanup(runner.kill)

        run = thalweg.run_bundle(self.BUNDLE)

        self.assertEqual(run["outputs"], {"text": "paid", "version": 1})
        self.assertEqual(line.to_lose, set())


class FullGroup(http.server.BaseHTTPRequestHandler):
    """A server with one job, and without room for idempotency keys."""

    def do_POST(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        status, answer = 200, {"jobs": self.server.jobs}
        if self.path == PATH:
            self.server.jobs = []
        elif "Idempotency-Key" in self.headers:
            status, answer = 503, {"detail": "There is room for no more; try again later, or send the request without a key"}
        body = json.dumps(answer).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class AtTheLimitOfKeys(unittest.TestCase):
    def test_the_worker_reports_a_failure_without_a_key(self):
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), FullGroup)
        server.jobs = [{"jobKey": "1", "type": "work", "retries": 3, "variables": {}}]
        threading.Thread(target=server.serve_forever, args=[0.01], daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        work = ["work", "work", "--exec", "false", "--once", "--url", f"http://127.0.0.1:{server.server_port}"]
        result = subprocess.run([binary_under_test(), *work], capture_output=True, text=True, timeout=30, check=False)
        self.assertIn("1 failed", result.stderr)
        self.assertNotIn("not reported", result.stdout + result.stderr)


class OneGroup(Delivery, unittest.TestCase):
    pass


class FourGroups(Delivery, unittest.TestCase):
    groups = 4
