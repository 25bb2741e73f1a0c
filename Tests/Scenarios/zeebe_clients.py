"""Camunda's clients from the tests' Python packages, a bare HTTP/2 client, and models for them."""

import json
import re
import socket
import sys
import unittest
from urllib.parse import unquote

from harness import PYTHON, TIMEOUT_SECONDS, wait_for

sys.path[1:1] = map(str, PYTHON.parents[1].glob("lib/*/site-packages"))
try:
    import grpc
    import h2.config
    import h2.connection
    import h2.events
    import h2.settings
    import pyzeebe
    from pyzeebe.proto import gateway_pb2 as messages
except ImportError as error:
    raise unittest.SkipTest(f"{error.name} is not installed; run scripts/setup --tests") from None

__all__ = ["grpc", "h2", "messages", "pyzeebe"]

HOUR = 3_600_000
# Otherwise all channels to one address share a connection.
CHANNEL_OPTIONS = (("grpc.use_local_subchannel_pool", 1), ("grpc.enable_http_proxy", 0))


def grpc_port(thalweg, node=1):
    """The port of a node that was started with `--grpc-port 0`."""
    return int(wait_for("the gRPC port", lambda: re.search(r"serving gRPC port=(\d+)", thalweg.log(node)))[1])


def model(process, body, roots=""):
    return f"""<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" targetNamespace="t"
        xmlns:zeebe="http://camunda.org/schema/zeebe/1.0">
      <process id="{process}" isExecutable="true">{body}</process>{roots}</definitions>"""


def one_task(name, kind="serviceTask", inside=None):
    """A process whose id, task and job type have this name."""
    inside = inside or f"""<extensionElements><zeebe:taskDefinition type="{name}"/>
        <zeebe:taskHeaders><zeebe:header key="size" value="größer"/></zeebe:taskHeaders></extensionElements>"""
    flow = '<startEvent id="start"/><sequenceFlow id="flow" sourceRef="start" targetRef="task"/>'
    return model(name, f'{flow}<{kind} id="task">{inside}</{kind}>')


def field(number, value):
    """One field in protobuf's encoding, for those that are newer than pyzeebe."""

    def varint(count):
        return bytes([count]) if count < 128 else bytes([count & 127 | 128]) + varint(count >> 7)

    if isinstance(value, int):
        return varint(number << 3) + varint(value)
    data = value.encode() if isinstance(value, str) else value
    return varint(number << 3 | 2) + varint(len(data)) + data


class Gateway:
    """Calls by name, with pyzeebe's message definitions, on a connection of its own."""

    def __init__(self, port, certificate=None, authorization=None, agent=None):
        self.port = port
        address = f"127.0.0.1:{port}"
        options = CHANNEL_OPTIONS + ((("grpc.primary_user_agent", agent),) if agent else ())
        if certificate:
            credentials = grpc.ssl_channel_credentials(certificate.read_bytes())
            self.channel = grpc.secure_channel(address, credentials, options)
        else:
            self.channel = grpc.insecure_channel(address, options)
        self.metadata = [("authorization", authorization)] if authorization else []

    def close(self):
        self.channel.close()

    def raw(self, name, request, service="gateway_protocol.Gateway", **options):
        options = {"timeout": TIMEOUT_SECONDS, "metadata": self.metadata} | options
        return self.channel.unary_unary(f"/{service}/{name}")(request, **options)

    def call(self, method, /, more=b"", **fields):
        request = getattr(messages, f"{method}Request")(**fields).SerializeToString() + more
        return getattr(messages, f"{method}Response").FromString(self.raw(method, request))

    def status(self, method, /, **fields):
        """The name of the status with which a call ends."""
        try:
            self.call(method, **fields)
        except grpc.RpcError as error:
            return error.code().name
        return "OK"

    def start(self, process, **variables):
        created = self.call("CreateProcessInstance", bpmnProcessId=process, version=-1, variables=json.dumps(variables))
        return created.processInstanceKey

    def _open(self, name, response, deadline, fields):
        request = getattr(messages, f"{name}Request")(**{"worker": "tester", "timeout": HOUR} | fields)
        method = self.channel.unary_stream(f"/gateway_protocol.Gateway/{name}", None, response.FromString)
        return method(request.SerializeToString(), timeout=deadline, metadata=self.metadata)

    def poll(self, kind, count=1, wait=HOUR, deadline=TIMEOUT_SECONDS, **fields):
        fields |= {"type": kind, "maxJobsToActivate": count, "requestTimeout": wait}
        return self._open("ActivateJobs", messages.ActivateJobsResponse, deadline, fields)

    def activate(self, kind, count=1, wait=HOUR, **fields):
        return [job for response in self.poll(kind, count, wait, **fields) for job in response.jobs]

    def stream(self, kind, deadline=TIMEOUT_SECONDS, **fields):
        return self._open("StreamActivatedJobs", messages.ActivatedJob, deadline, fields | {"type": kind})


def framed(message):
    return b"\0" + len(message).to_bytes(4, "big") + message


class BareClient:
    """Sends any bytes as a request, reads only when asked to, and never grants more flow control than `window`."""

    def __init__(self, port, window=65_535):
        self.socket = socket.create_connection(("127.0.0.1", port), TIMEOUT_SECONDS)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.http = h2.connection.H2Connection()
        self.http.initiate_connection()
        self.http.update_settings({h2.settings.SettingCodes.INITIAL_WINDOW_SIZE: window})
        self.headers, self.ended = {}, set()

    def close(self):
        self.socket.close()

    def send(self, name, body, is_complete=True, headers=None):
        stream = self.http.get_next_available_stream_id()
        head = {":method": "POST", ":scheme": "http", ":authority": "a", ":path": f"/gateway_protocol.Gateway/{name}"}
        self.http.send_headers(stream, list((head | {"content-type": "application/grpc"} | (headers or {})).items()))
        self.http.send_data(stream, body, end_stream=is_complete)
        self.socket.sendall(self.http.data_to_send())
        return stream

    def stream_jobs(self, kind, **options):
        request = messages.StreamActivatedJobsRequest(type=kind, worker="bare", timeout=HOUR)
        return self.send("StreamActivatedJobs", framed(request.SerializeToString()), **options)

    def result(self, stream):
        """The name of the gRPC status, or else the HTTP status, and the message."""
        while stream not in self.ended:
            data = self.socket.recv(65_536)
            assert data, "The server has closed the connection."
            for event in self.http.receive_data(data):
                if isinstance(event, h2.events.ResponseReceived | h2.events.TrailersReceived):
                    self.headers.setdefault(event.stream_id, {}).update(event.headers)
                elif isinstance(event, h2.events.StreamEnded | h2.events.StreamReset):
                    self.ended.add(event.stream_id)
            self.socket.sendall(self.http.data_to_send())
        headers = self.headers[stream]
        names = {str(code.value[0]).encode(): code.name for code in grpc.StatusCode}
        status = names.get(headers.get(b"grpc-status"), headers[b":status"].decode())
        return status, unquote(headers.get(b"grpc-message", b"").decode())
