"""What the tests of the plug-ins for message brokers share."""

import json
import re
import select
import socket
import socketserver
import ssl
import subprocess
import threading
import unittest
from contextlib import suppress
from decimal import Decimal

from brokers import GRANTS, Kafka, Mosquitto, RabbitMQ, connect, install
from harness import PROJECT, change, start_thalweg, temporary_folder, wait_for
from plugin_support import Plugins

OWN = "/thalweg/v1"


def brokers():
    later = unittest.addModuleCleanup
    return [kind(temporary_folder(later), later) for kind in (Kafka, RabbitMQ, Mosquitto)]


def server(add_cleanup, brokers, options=()):
    thalweg = start_thalweg(add_cleanup, options=[*GRANTS, *options])
    install(thalweg, *brokers)
    busy = (PROJECT / "docs/examples/one-task.bpmn").read_text().replace("one-task", "busy")
    thalweg.api.deploy({"note.bundle.yaml": "name: note\ninputs: {trigger: any}\nsteps: [{id: a, set: 1}]", "busy.bpmn": busy})
    return thalweg


def numbered(numbers):
    return [str(number).encode() for number in numbers]


def java_partition(key, count):
    """MurmurHash2 with Kafka's seed."""
    data, factor, mask = key.encode(), 0x5BD1E995, 0xFFFFFFFF
    result = 0x9747B28C ^ len(data)
    while len(data) >= 4:
        word = int.from_bytes(data[:4], "little") * factor & mask
        result = (result * factor ^ (word ^ word >> 24) * factor) & mask
        data = data[4:]
    if data:
        result = (result ^ int.from_bytes(data, "little")) * factor & mask
    result = (result ^ result >> 13) * factor & mask
    return ((result ^ result >> 15) & 0x7FFFFFFF) % count


def issued(folder, name, issuer, issuer_key):
    """A certificate that may issue others, and its key."""
    certificate, key = folder / f"{name}.pem", folder / f"{name}.key"
    command = ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2"]
    command += ["-subj", f"/CN={name}", "-CA", issuer, "-CAkey", issuer_key, "-out", certificate, "-keyout", key]
    subprocess.run(command, check=True, capture_output=True)
    return certificate, key


def tls_front(address, certificate, key, add_cleanup):
    """The port of a proxy that demands a client certificate, since Kafka's mock has no TLS."""
    context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=certificate)
    context.load_cert_chain(certificate, key)
    context.verify_mode = ssl.CERT_REQUIRED

    def relay(request, *_):
        with (
            suppress(OSError),
            context.wrap_socket(request, server_side=True) as near,
            socket.create_connection(address.split(":")) as far,
        ):
            while data := (source := select.select([near, far], [], [])[0][0]).recv(1 << 16):
                (far if source is near else near).sendall(data)

    server = socketserver.ThreadingTCPServer(("127.0.0.1", 0), relay)
    server.daemon_threads = True
    threading.Thread(target=server.serve_forever, daemon=True).start()
    add_cleanup(server.server_close)
    add_cleanup(server.shutdown)
    return server.server_address[1]


class Case(unittest.TestCase):
    """`name` is that of the test's trigger, and of its topic or queue."""

    def setUp(self):
        self.name = f"{type(self).__name__}-{self._testMethodName[5:30]}"

    def save(self, broker, settings, process="note", connection=None, runner=None, filter=None, **definition):
        plugin = {"trigger": f"{broker.name}.messages", "connection": connection or broker.name, "with": settings}
        plugin |= {"runner": runner} if runner else {}
        plugin |= {"filter": filter} if filter else {}
        path = f"{OWN}/schedules/{self.name}"
        change(self.thalweg.api.send, "PUT", path, {"processDefinitionId": process, "plugin": plugin, **definition})
        if self.thalweg is Case.thalweg:
            self.addCleanup(self.thalweg.api.send, "DELETE", f"{path}?discardUnread=true")

    def watch(self, broker, **definition):
        self.save(broker, broker.create(self.name), **definition)
        if isinstance(broker, Mosquitto):
            broker.wait_for_subscription(self.name)

    def post(self, action, **body):
        return self.thalweg.api.send("POST", f"{OWN}/schedules/{self.name}/{action}", body)

    def edit_cursor(self, broker, edit):
        """Takes the watch for a moment, as a runner with a label of its own."""
        api, poll = self.thalweg.api, {"runner": "editor", "lease": 600_000}
        settings = broker.create(self.name)
        self.save(broker, settings, runner="editor")
        wish = poll | {"types": [f"thalweg:watch-{broker.name}.messages@editor"]}
        token = wait_for("the watch", lambda: api.call("POST", f"{OWN}/watches/poll", wish)["watches"])[0]["watchToken"]
        self.post("events", watchToken=token, sequence=1, cursor=edit(self.post("watch", watchToken=token)[1]["cursor"]))
        api.call("POST", f"{OWN}/watches/poll", poll)
        self.save(broker, settings)

    def reason(self):
        return self.thalweg.api.call("GET", f"{OWN}/schedules/{self.name}")["reason"] or ""

    def wait(self, subject, attempt):
        try:
            return wait_for(subject, attempt)
        except TimeoutError as error:
            self.fail(f"{error} {self.name}: {self.reason()}")

    def wait_for_reason(self, pattern):
        self.wait(pattern, lambda: re.search(pattern, self.reason()))

    def events(self, count):
        """The variable `trigger` of all of the trigger's instances in their order, once there are that many."""
        api, own = self.thalweg.api, {"businessId": {"$like": f"{self.name}@*"}}
        query = {"filter": own, "page": {"limit": 1}}
        self.wait(count, lambda: api.call("POST", "/v2/process-instances/search", query)["page"]["totalItems"] >= count)
        keys = sorted(one["processInstanceKey"] for one in api.search("/v2/process-instances", **own))
        query = {"filter": {"name": "trigger", "processInstanceKey": {"$in": keys}}, "page": {"limit": 1000}}
        found = api.call("POST", "/v2/variables/search?truncateValues=false", query)["items"] if keys else []
        values = {one["processInstanceKey"]: one["value"] for one in found}
        return [json.loads(values[key], parse_float=Decimal) for key in keys]

    def bodies(self, count):
        return [event["body"] for event in self.events(count)]

    def letters(self, count):
        def found():
            letters = self.thalweg.api.search(f"{OWN}/schedule-dead-letters", scheduleName=self.name)
            return len(letters) >= count and letters

        return self.wait("dead letters", found)

    def finish_jobs(self, count):
        api, wish = self.thalweg.api, {"type": "work", "timeout": 600_000, "maxJobsToActivate": 1}
        for _ in range(count):
            [job] = self.wait("a job", lambda: api.call("POST", "/v2/jobs/activation", wish)["jobs"])
            api.call("POST", f"/v2/jobs/{job['jobKey']}/completion", {})

    def publish(self, broker, *messages):
        """The result for the last message, or the text of the incident."""
        steps = [{f"{broker.name}.publish": {"connection": broker.name} | one} for one in messages]
        return Plugins(self.thalweg.api).run(*steps)

    def assert_connection(self, works, pattern, broker, **settings):
        connect(self.thalweg, "tried", broker, **settings)
        result = self.thalweg.api.call("POST", f"{OWN}/connections/tried/test", {})
        self.assertRegex(result["detail"], pattern)
        self.assertEqual(result["works"], works, result)
