"""Clients find a live node: ours by learning the members, and others through the shipped proxy configurations."""

import http.client
import http.server
import json
import os
import signal
import ssl
import subprocess
import threading
import time
import unittest
from functools import partial

from databases import LIBRARIES
from directories import run_nginx
from harness import (
    PROJECT,
    Server,
    Thalweg,
    binary_under_test,
    free_port,
    freeze,
    make_certificate,
    program,
    temporary_folder,
    wait_for,
)

# Far below the 30 s after which a request would time out anyway.
SOON = 20


class FrozenNodeTests(unittest.TestCase):
    """Three nodes with TLS and logins."""

    @classmethod
    def setUpClass(cls):
        cls.site = site = Thalweg(temporary_folder(cls.addClassCleanup), nodes=3, runner=False)
        cls.addClassCleanup(site.kill)
        cls.certificate, cls.key = make_certificate(site.root)
        site.found_cluster()
        cls.grpc_ports = {node: free_port() for node in site.nodes}
        site.node_options = {node: ["--grpc-port", str(port)] for node, port in cls.grpc_ports.items()}
        for node in site.nodes:
            site.launch(node, ["--auth", "--tls-cert", str(cls.certificate), "--tls-key", str(cls.key)])
        cls.urls = {node: wait_for("a node", partial(site._url, node)) for node in site.nodes}
        site.environment["THALWEG_CA_FILE"] = str(cls.certificate)
        password = "correct horse battery"
        wait_for("the administrator", lambda: cls.cli(2, "admin", "init", "root", given=password).returncode == 0)
        site.environment |= {"THALWEG_USER": "root", "THALWEG_PASSWORD": password}
        cls.token = wait_for("a token", lambda: cls.cli(2, "tokens", "create").stdout.strip())
        site.environment["THALWEG_TOKEN"] = cls.token
        wait_for("the model", lambda: cls.cli(2, "deploy", PROJECT / "docs/examples/one-task.bpmn").returncode == 0)

    @classmethod
    def cli(cls, node, *arguments, given=""):
        command = [cls.site.binary, *arguments, "--url", cls.urls[node]]
        return subprocess.run(command, input=given, env=cls.site.environment, capture_output=True, text=True, check=False)

    def freeze_first_node(self):
        wait_for("a whole cluster", lambda: self.cli(1, "cluster", "status", "--strict").returncode == 0)
        self.addCleanup(self.site.processes[1].send_signal, signal.SIGCONT)
        freeze(self.site.processes[1])

    def test_the_command_line_and_a_worker_leave_the_one_node_that_they_were_given(self):
        remembered = self.site.root / "contexts.json.members"

        def knows_all(file):
            entries = json.loads(file.read_text()) if file.exists() else []
            return any(entry["url"] == self.urls[1] and len(entry["list"]["items"]) == 3 for entry in entries)

        wait_for("the members", lambda: self.cli(1, "processes") and knows_all(remembered))
        # The worker has a file of its own, so it must learn while it waits for its first job.
        own, done = self.site.root / "worker.json", self.site.root / "done"
        worker = subprocess.Popen(
            [self.site.binary, "work", "work", "--exec", f"echo >> {done}", "--timeout", "3s", "--url", self.urls[1]],
            env=self.site.environment | {"THALWEG_CONFIG": str(own)},
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        )
        self.addCleanup(worker.wait)
        self.addCleanup(worker.kill)
        wait_for("the worker's members", lambda: knows_all(own.with_suffix(".json.members")))
        self.freeze_first_node()
        start = time.monotonic()

        started = self.cli(1, "start", "one-task")
        self.assertEqual(started.returncode, 0, started.stderr)
        wait_for("the job", lambda: done.exists() or time.monotonic() - start > SOON)
        self.assertTrue(done.exists())

        # What is about one node is not answered by another.
        status = self.cli(1, "status")
        self.assertNotEqual(status.returncode, 0)
        self.assertIn(self.urls[2], status.stderr)
        self.site.processes[1].send_signal(signal.SIGCONT)
        wait_for("the node", lambda: self.cli(1, "cluster", "status", "--strict").returncode == 0)
        self.assertEqual(len(self.cli(1, "instances", "--json").stdout.splitlines()), 1)
        # The node's verdict can change again while it catches up on the others' reports.
        wait_for("the verdict", lambda: "survives the loss of any 1 node" in self.cli(1, "cluster", "status").stdout)

    def shipped(self, name, **places):
        text = (PROJECT / "cluster/proxy" / name).read_text().replace("flow.example.com", "localhost")
        for node, url in self.urls.items():
            text = text.replace(f"10.0.0.{node}:8080", url.removeprefix("https://"))
            text = text.replace(f"10.0.0.{node}:26500", f"127.0.0.1:{self.grpc_ports[node]}")
        for old, new in places.items():
            self.assertIn(old, text)
            text = text.replace(old, str(new))
        return text

    def start_haproxy(self):
        folder, rest, grpc = temporary_folder(self.addCleanup), free_port(), free_port()
        (folder / "flow.pem").write_text(self.certificate.read_text() + self.key.read_text())
        places = {"/etc/haproxy/tls/ca.pem": self.certificate, "/etc/haproxy/tls": folder, "/dev/log": "stderr"}
        places |= {"user haproxy": "maxconn 100", "group haproxy": ""}
        places |= {"bind :443": f"bind 127.0.0.1:{rest}", "bind :26500": f"bind 127.0.0.1:{grpc}"}
        (folder / "haproxy.cfg").write_text(self.shipped("haproxy.cfg", **places))
        command = [program("haproxy"), "-db", "-f", folder / "haproxy.cfg"]
        server = Server(command, grpc, folder / "log", env=os.environ | LIBRARIES)
        self.addCleanup(server.stop)
        server.start()
        return rest, grpc, server.log

    def start_nginx(self):
        folder, port = temporary_folder(self.addCleanup), free_port()
        places = {"/etc/nginx/tls/ca.pem": self.certificate, "/etc/nginx/tls/flow": self.site.root / "server"}
        places["listen 443"] = f"listen 127.0.0.1:{port}"
        run_nginx(self.addCleanup, folder, port, self.shipped("nginx.conf", **places))
        return port

    def begin(self, port, method, path, body=None):
        tls = ssl.create_default_context(cafile=self.certificate)
        link = http.client.HTTPSConnection("localhost", port, context=tls, timeout=SOON)
        self.addCleanup(link.close)
        fields = {"Authorization": f"Bearer {self.token}", "Content-Type": "application/json"}
        link.request(method, path, body and json.dumps(body), fields)
        return link

    def echo(self, port):
        try:
            return self.begin(port, "POST", "/thalweg/v1/echo", {"a": 1}).getresponse().status
        except ConnectionError:
            return None

    def is_serving(self, port):
        command = ["curl", "--silent", "--http2", "--noproxy", "*", "--max-time", str(SOON), "--data-binary", "@-"]
        command += ["--cacert", self.certificate, "-H", "content-type: application/grpc", "-H", "te: trailers"]
        command += [f"https://localhost:{port}/grpc.health.v1.Health/Check"]
        return subprocess.run(command, input=bytes(5), capture_output=True, check=False).stdout.endswith(b"\x08\x01")

    def test_proxies_pass_a_frozen_node_by(self):
        wait_for("a whole cluster", lambda: self.cli(1, "cluster", "status", "--strict").returncode == 0)
        (rest, grpc, log), nginx = self.start_haproxy(), self.start_nginx()
        for port in (rest, nginx):
            self.assertEqual([self.echo(port) for _ in range(6)], [204] * 6)
            self.assertEqual(json.load(self.begin(port, "GET", "/thalweg/v1/cluster/addresses").getresponse())["items"], [])
        # One stream on each node.
        streams = [self.begin(rest, "GET", "/thalweg/v1/alarms/stream").getresponse() for _ in range(3)]
        ended = threading.Event()

        def follow(stream):
            try:
                stream.read()
            except (http.client.IncompleteRead, ConnectionError, ssl.SSLEOFError):
                ended.set()
            except (OSError, ValueError, AttributeError):
                pass

        for stream in streams:
            threading.Thread(target=follow, args=[stream], daemon=True).start()
        self.freeze_first_node()

        # HAProxy closes the request that it has for the node at the moment when it gives the node up.
        self.assertGreaterEqual([self.echo(rest) for _ in range(15)].count(204), 14)
        self.assertEqual([self.echo(nginx) for _ in range(15)], [204] * 15)
        self.assertTrue(ended.wait(SOON))
        self.assertIn("grpc/node1 is DOWN", log.read_text())
        self.assertEqual([self.echo(rest) for _ in range(15)], [204] * 15)
        wait_for("a leader", lambda: self.is_serving(grpc))
        self.assertEqual([self.is_serving(grpc) for _ in range(6)], [True] * 6)

        # keepalived leaves a proxy that runs, but reaches no node.
        script = self.shipped("keepalived.conf", **{"127.0.0.1/": f"127.0.0.1:{rest}/"}).split('script "')[1]
        check = partial(subprocess.call, script.split('"')[0].split())
        wait_for("the proxy's check", lambda: check() == 0)
        for node in (2, 3):
            self.site.processes[node].send_signal(signal.SIGSTOP)
            self.addCleanup(self.site.processes[node].send_signal, signal.SIGCONT)
        wait_for("the check's 503", lambda: check() == 22)


class Member(http.server.ThreadingHTTPServer):
    """Says what a node says about its cluster, accepts everything else, and notes what it is sent."""

    def __init__(self, test, node, tls=None):
        super().__init__(("127.0.0.1", 0), MemberHandler)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.node, self.url = node, f"http{'s' if tls else ''}://127.0.0.1:{self.server_port}"
        self.urls, self.is_authenticated, self.seen = [], True, []
        self.freezes_at, self.is_frozen, self.thaw = None, False, threading.Event()
        threading.Thread(target=self.serve_forever, args=[0.01], daemon=True).start()
        test.addCleanup(self.stop)

    def stop(self):
        self.thaw.set()
        self.shutdown()
        self.server_close()


class MemberHandler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        member = self.server
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        member.seen.append((self.path, self.headers.get("Authorization")))
        member.is_frozen |= self.path == member.freezes_at
        if member.is_frozen:
            member.thaw.wait()
            return
        items = [{"nodeId": node, "url": url, "isVoter": True} for node, url in enumerate(member.urls, 1)]
        answer = {"clusterId": "c", "nodeId": member.node, "isAuthenticated": member.is_authenticated, "items": items}
        body = json.dumps(answer).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_POST = do_GET

    def log_message(self, *_):
        pass


class TrustTests(unittest.TestCase):
    CANCEL = "/v2/process-instances/1/cancellation"

    def setUp(self):
        self.folder = temporary_folder(self.addCleanup)
        self.environment = {"THALWEG_CONFIG": str(self.folder / "contexts.json"), "THALWEG_TOKEN": "secret"}

    def pair(self, tls=None):
        first, second = Member(self, 1, tls), Member(self, 2)
        first.urls = second.urls = [first.url, second.url]
        return first, second

    def cancel(self, member):
        command = [binary_under_test(), "cancel", "1", "--url", member.url]
        return subprocess.run(command, env=self.environment, capture_output=True, check=False).returncode

    def after_loss(self, first, second, meanwhile=lambda: None):
        """The exit code once the given node is gone, and the credentials that the other one has got."""
        self.assertEqual(self.cancel(first), 0)
        first.stop()
        meanwhile()
        return self.cancel(first), {credentials for _, credentials in second.seen if credentials}

    def test_a_member_gets_the_request(self):
        self.assertEqual(self.after_loss(*self.pair()), (0, {"Bearer secret"}))

    def test_not_if_the_answer_was_neither_authenticated_nor_encrypted(self):
        first, second = self.pair()
        first.is_authenticated = False
        self.assertEqual(self.after_loss(first, second), (3, set()))

    def test_not_in_plain_text_after_tls(self):
        certificate, key = make_certificate(self.folder)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(certificate, key)
        self.environment["THALWEG_CA_FILE"] = str(certificate)
        self.assertEqual(self.after_loss(*self.pair(tls)), (3, set()))

    def test_not_if_another_server_has_taken_its_address(self):
        first, second = self.pair()
        second.node = None
        self.assertEqual(self.after_loss(first, second), (3, set()))

    def test_not_through_a_proxy_that_adds_no_header(self):
        first, second = self.pair()
        first.urls = [Member(self, 1).url, second.url]
        self.assertEqual(self.after_loss(first, second), (3, set()))

    def test_not_from_a_file_that_others_can_write(self):
        opened = partial((self.folder / "contexts.json.members").chmod, 0o666)
        self.assertEqual(self.after_loss(*self.pair(), opened), (3, set()))

    def test_not_if_the_user_has_turned_it_off(self):
        turned_off = partial(self.environment.update, THALWEG_LEARN_MEMBERS="no")
        self.assertEqual(self.after_loss(*self.pair(), turned_off), (3, set()))

    def test_a_write_that_a_node_had_when_it_froze_is_not_sent_again(self):
        first, second = self.pair()
        self.assertEqual(self.cancel(first), 0)
        first.freezes_at, start = self.CANCEL, time.monotonic()

        self.assertEqual(self.cancel(first), 4)

        self.assertLess(time.monotonic() - start, SOON)
        self.assertNotIn(self.CANCEL, [path for path, _ in second.seen])
