"""Real HTTP clients over TLS, what Camunda's clients do at the level of frames, and slow clients."""

import contextlib
import json
import os
import re
import socket
import ssl
import struct
import subprocess
import unittest
from pathlib import Path

from harness import TIMEOUT_SECONDS, Thalweg, make_certificate, program, temporary_folder, wait_for
from zeebe_clients import grpc_port, h2

CLIENTS = Path(__file__).parent / "clients"
LIVE, EVALUATE, OBJECTS = "/thalweg/v1/live", "/v2/expression/evaluation", "/thalweg/v1/objects/net/"
RESET, GOAWAY, CANCEL = 3, 7, 8


def setUpModule():
    global thalweg, certificate, url, port, grpc
    thalweg = Thalweg(temporary_folder(unittest.addModuleCleanup), runner=False)
    unittest.addModuleCleanup(thalweg.kill)
    certificate, key = make_certificate(thalweg.root)
    thalweg.launch(1, ["--tls-cert", str(certificate), "--tls-key", str(key), "--grpc-port", "0"])
    port = int(wait_for("the server", lambda: thalweg._url(1)).rpartition(":")[2].strip("/"))
    url, grpc = f"https://127.0.0.1:{port}", grpc_port(thalweg)
    wait_for("readiness", lambda: curl("/thalweg/v1/ready", "--write-out", "%{http_code}").endswith("200"))


def run(*command, **variables):
    environment = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
    words = [str(word) for word in command]
    result = subprocess.run(words, capture_output=True, text=True, env=environment | variables, timeout=300, check=False)
    assert result.returncode == 0, result
    return result.stdout


def curl(path, *options):
    return run("curl", "--silent", "--show-error", "--cacert", certificate, url + path, *options)


def connect(protocol, to=None):
    context = ssl.create_default_context(cafile=certificate)
    context.set_alpn_protocols([protocol])
    link = socket.create_connection(("127.0.0.1", to or port), TIMEOUT_SECONDS)
    link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return context.wrap_socket(link, server_hostname="127.0.0.1")


def resident_megabytes():
    status = Path(f"/proc/{thalweg.processes[1].pid}/status").read_text()
    return int(re.search(r"RssAnon:\s+(\d+)", status)[1]) >> 10


class Http2(contextlib.ExitStack):
    def __init__(self, to=None):
        super().__init__()
        self.link = self.enter_context(connect("h2", to))
        settings = h2.config.H2Configuration(validate_outbound_headers=False, normalize_outbound_headers=False)
        self.h2 = h2.connection.H2Connection(settings)
        self.h2.initiate_connection()
        self.until(h2.events.SettingsAcknowledged)

    def open(self, method, path, *fields, body=b"", host=":authority"):
        stream = self.h2.get_next_available_stream_id()
        self.h2.send_headers(stream, [(":method", method), (":scheme", "https"), (":path", path), (host, "localhost"), *fields])
        self.h2.send_data(stream, body, end_stream=True)
        return stream

    def until(self, kind):
        """The events up to the first of this kind."""
        events = []
        while not any(isinstance(event, kind) for event in events):
            self.link.sendall(self.h2.data_to_send())
            data = self.link.recv(1 << 16)
            assert data, events
            events += self.h2.receive_data(data)
        return events

    def response(self):
        events = self.until(h2.events.StreamEnded)
        for event in events:
            if isinstance(event, h2.events.DataReceived):
                self.h2.acknowledge_received_data(event.flow_controlled_length, event.stream_id)
        return {name.decode(): value.decode() for event in events for name, value in getattr(event, "headers", [])}


class RealClients(unittest.TestCase):
    def test_curl_uploads_and_downloads_in_both_versions(self):
        source, copy = thalweg.root / "source", thalweg.root / "copy"
        for version in ("1.1", "2"):
            source.write_bytes(os.urandom(3 << 20))
            options = [f"--http{version}", "--write-out", "%{http_version} %{http_code}", "--output", copy]
            self.assertEqual(curl(OBJECTS + version, "--upload-file", source, *options), f"{version} 201")
            self.assertEqual(curl(OBJECTS + version, *options), f"{version} 200")
            self.assertEqual(copy.read_bytes(), source.read_bytes())

    def test_h2load_multiplexes_and_pipelines(self):
        for options in (["-m", "100"], ["--h1", "-m", "20"]):
            report = run(program("h2load"), "-n", "2000", "-c", "4", *options, url + LIVE)
            self.assertIn("2000 succeeded, 0 failed", report)

    def test_node(self):
        arguments = [CLIENTS / "calls.mjs", url, f"https://127.0.0.1:{grpc}"]
        seen = run(program("node"), *arguments, NODE_EXTRA_CA_CERTS=str(certificate))
        self.assertEqual(json.loads(seen), {"fetch": "live\n", "https": 200, "healthy": 20})

    def test_java_learns_that_its_upload_is_too_large(self):
        store = thalweg.root / "trust.p12"
        run(program("keytool"), "-importcert", "-noprompt", "-file", certificate, "-keystore", store, "-storepass", "secret")
        libraries = ["httpclient5", "httpcore5", "httpcore5-h2", "slf4j-api", "slf4j-nop"]
        options = ["-cp", ":".join(f"/usr/share/java/{name}.jar" for name in libraries), "-XX:TieredStopAtLevel=1"]
        options += [f"-Djavax.net.ssl.trustStore={store}", "-Djavax.net.ssl.trustStorePassword=secret"]
        seen = run(program("java"), *options, CLIENTS / "Upload.java", url + EVALUATE, 0, 6 << 20, 1 << 18)
        self.assertEqual(seen.splitlines(), ["HTTP/2.0 200", "HTTP/2.0 413", "HTTP/2.0 200"])


class Frames(unittest.TestCase):
    def check_health(self, client, method="Check"):
        return client.open("POST", f"/grpc.health.v1.Health/{method}", ("content-type", "application/grpc"), body=bytes(5))

    def test_a_reset_after_every_finished_call_is_no_flood(self):
        with Http2(grpc) as client:
            for _ in range(90):
                streams = [self.check_health(client) for _ in range(50)]
                ended = 0
                while ended < len(streams):
                    ended += sum(isinstance(event, h2.events.StreamEnded) for event in client.until(h2.events.StreamEnded))
                for stream in streams:
                    client.link.sendall(b"\0\0\4" + struct.pack(">BBII", RESET, 0, stream, 0))
            self.check_health(client)
            self.assertEqual(client.response()["grpc-status"], "0")

    def test_the_end_of_a_flood_gives_its_reason(self):
        with Http2() as client:
            for _ in range(250):
                client.h2.ping(bytes(8))
            end = client.until(h2.events.ConnectionTerminated)[-1]
        self.assertEqual((end.error_code, end.additional_data), (11, b"too many PING or SETTINGS frames"))

    def test_host_replaces_authority_and_a_token_may_end_in_a_blank(self):
        with Http2() as client:
            client.open("GET", LIVE, ("authorization", "Bearer a "), host="host")
            self.assertEqual(client.response()[":status"], "200")

    def test_no_response_has_a_connection_header(self):
        with Http2() as client:
            client.open("GET", "/thalweg/v1/events")
            (head,) = [event for event in client.until(h2.events.ResponseReceived) if hasattr(event, "headers")]
        self.assertLessEqual({(b":status", b"200")}, set(head.headers))
        self.assertFalse({b"connection", b"transfer-encoding"} & set(dict(head.headers)))

    def test_event_streams_that_are_cancelled_at_once_free_their_places(self):
        # More than a node allows, and on each connection too few for a flood.
        for _ in range(2):
            with Http2() as client:
                for _ in range(130):
                    client.h2.reset_stream(client.open("GET", "/thalweg/v1/events"), CANCEL)
                    client.open("GET", LIVE)
                    client.response()
        with Http2() as client:
            client.open("GET", "/thalweg/v1/events")
            (head,) = [event for event in client.until(h2.events.ResponseReceived) if hasattr(event, "headers")]
        self.assertIn((b":status", b"200"), head.headers)

    def test_a_client_that_still_sends_gets_the_last_response(self):
        with Http2() as client:
            client.h2.update_settings({h2.settings.SettingCodes.INITIAL_WINDOW_SIZE: 4 << 20})
            client.h2.increment_flow_control_window(4 << 20)
            client.open("GET", "/v2/openapi.json")
            # With this GOAWAY the connection ends as it does at a shutdown. The library would read nothing after it.
            client.link.sendall(client.h2.data_to_send() + b"\0\0\x08" + struct.pack(">BBIII", GOAWAY, 0, 0, 0, 0))
            events = []
            while not any(isinstance(event, h2.events.StreamEnded) for event in events):
                events += client.until(h2.events.DataReceived)
                client.h2.increment_flow_control_window(1)
        self.assertIn("paths", json.loads(b"".join(getattr(event, "data", b"") for event in events)))


class SlowClients(unittest.TestCase):
    def send_until_blocked(self, link, piece):
        """The megabytes that the server and the sockets between took."""
        link.settimeout(2)
        for count in range(200):
            try:
                link.sendall(piece * ((1 << 20) // len(piece)))
            except TimeoutError:
                return count
        return 200

    def test_requests_whose_responses_nobody_reads_are_not_read_either(self):
        before = resident_megabytes()
        with connect("http/1.1") as link:
            taken = self.send_until_blocked(link, b"GET /v2/openapi.json HTTP/1.1\r\nHost: localhost\r\n\r\n")
            self.assertLess(taken, 30)
            self.assertLess(resident_megabytes() - before, 60)
        # The server wrote to a closed socket, and has survived.
        self.assertEqual(curl(LIVE), "live\n")

    def test_downloads_that_nobody_reads_stay_out_of_memory(self):
        (thalweg.root / "large").write_bytes(os.urandom(1 << 20) * 64)
        curl(OBJECTS + "large", "--fail", "--upload-file", thalweg.root / "large")
        before = resident_megabytes()
        with connect("http/1.1") as link, Http2() as client:
            link.sendall(f"GET {OBJECTS}large HTTP/1.1\r\nHost: localhost\r\n\r\n".encode())
            client.open("GET", OBJECTS + "large")
            client.until(h2.events.DataReceived)
            self.assertEqual(link.recv(12), b"HTTP/1.1 200")
            # By the end of a third download, the server has had the time to read both others.
            curl(OBJECTS + "large", "--fail", "--output", os.devnull)
            self.assertLess(resident_megabytes() - before, 80)


if __name__ == "__main__":
    unittest.main()
