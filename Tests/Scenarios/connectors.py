"""What the tests of connectors share: models with a connector, and a server that echoes requests."""

import itertools
import json
import os
import ssl
import threading
import unittest
import urllib.parse
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from xml.sax.saxutils import quoteattr

from harness import wait_for

REST, GRAPHQL = "io.camunda:http-json:1", "io.camunda:connector-graphql:1"
SQL, MAIL = "io.camunda:connector-jdbc:1", "io.camunda:email:1"
_numbers = itertools.count()


def model(name, body, roots=""):
    return f"""<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" id="definitions" targetNamespace="tests"
      xmlns:zeebe="http://camunda.org/schema/zeebe/1.0">{roots}<process id="{name}" isExecutable="true">{body}</process>
    </definitions>"""


def task_model(name, kind, inputs, headers=None, retries=1, loop="", caught="KNOWN"):
    """A task with a connector. The BPMN error `caught` completes the instance too."""
    mappings = "".join(f'<zeebe:input target="{key}" source={quoteattr(str(text))}/>' for key, text in inputs.items())
    headers = {"resultVariable": "result"} if headers is None else headers
    entries = "".join(f'<zeebe:header key="{key}" value={quoteattr(text)}/>' for key, text in headers.items())
    body = f"""<startEvent id="start"/><sequenceFlow id="flow" sourceRef="start" targetRef="task"/>
      <serviceTask id="task"><extensionElements><zeebe:taskDefinition type="{kind}" retries="{retries}"/>
        <zeebe:ioMapping>{mappings}</zeebe:ioMapping><zeebe:taskHeaders>{entries}</zeebe:taskHeaders>
      </extensionElements>{loop}</serviceTask>
      <boundaryEvent id="caught" attachedToRef="task"><errorEventDefinition errorRef="known"/></boundaryEvent>
      <sequenceFlow id="handled" sourceRef="caught" targetRef="end"/><endEvent id="end"/>"""
    return model(name, body, f'<error id="known" errorCode="{caught}"/>')


def properties(values):
    entries = "".join(f'<zeebe:property name="{key}" value={quoteattr(text)}/>' for key, text in values.items())
    return f"<extensionElements><zeebe:properties>{entries}</zeebe:properties></extensionElements>"


def multipart(*parts):
    """A body of `(name, file name or None, content)`, and its content type."""
    body = b""
    for name, file, content in parts:
        described = f'; filename="{file}"\r\nContent-Type: application/octet-stream' if file is not None else ""
        body += f'--part\r\nContent-Disposition: form-data; name="{name}"{described}\r\n\r\n'.encode() + content + b"\r\n"
    return body + b"--part--\r\n", "multipart/form-data; boundary=part"


def upload_document(api, content):
    return api.call("POST", "/v2/documents", *multipart(("file", "file", content)))


class Echo:
    """Responds with the request as JSON. `?status=` sets the status, `?to=` redirects, and `/stall` never responds.

    `serve` gives a path a fixed response.
    """

    def __init__(self, add_cleanup, certificate=None):
        self.requests = requests = []
        self.fixed = fixed = {}
        ended = threading.Event()

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self):
                path, _, query = self.path.partition("?")
                if path == "/stall":
                    ended.wait()
                    return
                request = {
                    "method": self.command,
                    "path": path,
                    "query": dict(urllib.parse.parse_qsl(query)),
                    "headers": {name.lower(): value for name, value in self.headers.items()},
                    "text": self.rfile.read(int(self.headers.get("Content-Length", 0))).decode(errors="surrogateescape"),
                }
                requests.append(request)
                body = json.dumps({"access_token": "token-that-was-issued"} if path == "/token" else request).encode()
                body, headers = fixed.get(path, (body, []))
                self.send_response(int(request["query"].get("status", 302 if "to" in request["query"] else 200)))
                self.send_header("Location", request["query"].get("to", "/"))
                self.send_header("Content-Length", str(len(body)))
                for header in headers:
                    self.send_header(*header)
                self.end_headers()
                self.wfile.write(body)

            do_POST = do_PUT = do_GET

            def log_message(self, *arguments):
                pass

        server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        if certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(*certificate)
            server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=[0.02], daemon=True).start()
        for step in (server.server_close, server.shutdown, ended.set):
            add_cleanup(step)
        self.host = f"127.0.0.1:{server.server_port}"
        self.url = f"http{'s' if certificate else ''}://{self.host}"

    def serve(self, path, body, *headers):
        self.fixed[path] = (body if isinstance(body, bytes) else json.dumps(body).encode(), headers)
        return self.url + path


class ConnectorCase(unittest.TestCase):
    """A subclass starts `thalweg`."""

    def set_secret(self, name, value, **lists):
        def attempt():
            status, body = self.thalweg.api.send("PUT", f"/thalweg/v1/secrets/{name}", {"value": value} | lists)
            self.assertIn(status, (204, 503, 504), body)
            return status == 204

        wait_for("the secret", attempt)

    def start(self, kind, inputs, headers=None, variables=None, **options):
        name = f"connector{next(_numbers)}"
        self.thalweg.api.deploy({f"{name}.bpmn": task_model(name, kind, inputs, headers, **options)})
        body = {"processDefinitionId": name, "variables": variables or {}}
        self.instance = self.thalweg.api.call("POST", "/v2/process-instances", body)["processInstanceKey"]

    def search(self, path, **conditions):
        return self.thalweg.api.search(path, processInstanceKey=self.instance, **conditions)

    def incidents(self):
        """Waits until the instance has completed or has an incident."""
        wait_for(
            "the connector",
            lambda: (
                self.search("/v2/process-instances", state="COMPLETED") or self.search("/v2/incidents", state="ACTIVE")
            ),
        )
        return self.search("/v2/incidents", state="ACTIVE")

    def variables(self):
        self.assertEqual(self.incidents(), [])
        return {row["name"]: json.loads(row["value"]) for row in self.search("/v2/variables", scopeKey=self.instance)}

    def complete(self, *arguments, **options):
        self.start(*arguments, **options)
        return self.variables()

    def failure(self, *arguments, **options):
        self.start(*arguments, **options)
        (incident,) = self.incidents()
        return incident["errorMessage"]

    def assert_not_stored(self, *texts):
        """In the last instance's variables, incidents and logs, or in any file of the node."""
        paths = ["/v2/variables", "/v2/incidents", "/v2/jobs", "/thalweg/v1/job-logs"]
        stored = json.dumps([self.search(path) for path in paths], ensure_ascii=False).encode()
        # Unlike `rglob`, this skips a folder that the node removes meanwhile.
        files = [Path(folder, name) for folder, _, names in os.walk(self.thalweg.root / "node1") for name in names]
        for file in [self.thalweg.root / "log1", *files]:
            if file.is_file():
                with suppress(FileNotFoundError), file.open("rb") as content:
                    stored += content.read(4 << 20)
        for text in texts:
            self.assertFalse(text.encode() in stored, text)
