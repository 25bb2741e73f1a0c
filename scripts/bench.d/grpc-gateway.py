"""One-task instances over gRPC beside REST, and the time from a job's commit to a streaming worker."""

import argparse
import json
import os
import re
import socket
import statistics
import struct
import sys
import time
from collections import deque
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from functools import partial
from importlib import import_module
from pathlib import Path
from typing import Any

PROJECT = Path(__file__).resolve().parents[2]
sys.path.append(str(PROJECT / "Tests/Scenarios"))
harness, zeebe = import_module("harness"), import_module("zeebe_clients")
sdk = import_module("camunda_orchestration_sdk")
hpack = import_module("hpack")
Instance = Callable[[], None]
CLIENTS = 8
# A client's instances in one turn. Short turns spread the server's saves over all protocols.
TURN = 50
DATA, HEADERS, SETTINGS, PING, WINDOW_UPDATE = 0, 1, 4, 6, 8
END_STREAM = ACK = 1
END_HEADERS = 4
FRAME_HEAD = struct.Struct(">IBI")
# With the prefix of a message.
DATA_HEAD = struct.Struct(">IBIBI")
# Neither bare client decodes a job. Its key is the first field, and a completion has it under the same number.
JSON_KEY = re.compile(rb'"jobKey":"(\d+)"')
PROTOBUF_KEY = re.compile(rb"^(?:\n[\x80-\xff]*.)?(\x08[\x80-\xff]*.)", re.DOTALL)
CONTENT_LENGTH = re.compile(rb"\r\ncontent-length: (\d+)", re.IGNORECASE)


def activation(kind: str) -> dict[str, object]:
    return {"type": kind, "timeout": 60_000, "maxJobsToActivate": 1}


def over_grpcio(thalweg: Any, kind: str, cleanup: ExitStack) -> Instance:
    gateway = cleanup.enter_context(closing(zeebe.Gateway(zeebe.grpc_port(thalweg))))

    def run() -> None:
        gateway.start(kind)
        gateway.call("CompleteJob", jobKey=gateway.activate(kind)[0].key)

    return run


def over_sdk(thalweg: Any, kind: str, cleanup: ExitStack) -> Instance:
    settings = {"CAMUNDA_REST_ADDRESS": thalweg.api.url, "CAMUNDA_AUTH_STRATEGY": "NONE"}
    client, models = cleanup.enter_context(sdk.CamundaClient(settings, logger=sdk.NullLogger())), sdk.models

    def run() -> None:
        client.create_process_instance(data=models.ProcessCreationById.from_dict({"processDefinitionId": kind}))
        job = client.activate_jobs(data=models.JobActivationRequest.from_dict(activation(kind))).jobs[0]
        client.complete_job(job_key=job.job_key, data=models.JobCompletionRequest())

    return run


def connect(port: int, cleanup: ExitStack) -> socket.socket:
    connection = cleanup.enter_context(socket.create_connection(("127.0.0.1", port)))
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return connection


def receive(connection: socket.socket) -> bytes:
    if not (data := connection.recv(16_384)):
        raise RuntimeError("The server has closed the connection")
    return data


def job_key(pattern: re.Pattern[bytes], response: bytes) -> bytes:
    if not (found := pattern.search(response)):
        raise RuntimeError(f"The response has no job: {response!r}")
    return found[1]


def over_bare_http(thalweg: Any, kind: str, cleanup: ExitStack) -> Instance:
    connection = connect(int(thalweg.api.url.rpartition(":")[2]), cleanup)
    creation, activating = json.dumps({"processDefinitionId": kind}).encode(), json.dumps(activation(kind)).encode()
    request = b"POST %b HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%b"

    def post(path: bytes, body: bytes) -> bytes:
        connection.sendall(request % (path, len(body), body))
        response = receive(connection)
        while (end := response.find(b"\r\n\r\n")) < 0:
            response += receive(connection)
        if not response.startswith(b"HTTP/1.1 2"):
            raise RuntimeError(f"{path!r} has failed: {response!r}")
        length = CONTENT_LENGTH.search(response, 0, end)
        while length and len(response) < end + 4 + int(length[1]):
            response += receive(connection)
        return response[end + 4 :]

    def run() -> None:
        post(b"/v2/process-instances", creation)
        post(b"/v2/jobs/%b/completion" % job_key(JSON_KEY, post(b"/v2/jobs/activation", activating)), b"{}")

    return run


class BareGRPC:
    """Makes one call at a time, with as little work as the bare HTTP client. Each message must fit in one frame."""

    METHODS = ("CreateProcessInstance", "ActivateJobs", "StreamActivatedJobs", "CompleteJob")

    def __init__(self, port: int, cleanup: ExitStack) -> None:
        self.connection = connect(port, cleanup)
        self.unread = b""
        self.stream = -1
        self.response: bytes | None = None
        self.is_answered = False
        # The messages of an earlier call, which is the job stream.
        self.pushed: deque[bytes] = deque()
        start = self.frame(SETTINGS, 0, struct.pack(">HI", 4, 1 << 30))  # The window of each stream.
        start += self.frame(WINDOW_UPDATE, 0, struct.pack(">I", 1 << 30))
        self.connection.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + start)
        # Empty requests put all headers into HPACK's table, so their encoding does not change afterwards.
        encoder = hpack.Encoder()
        for method in self.METHODS:
            self.heads = {method: encoder.encode(self.head(method))}
            self.begin(method, b"")
            while not self.is_answered:
                self.read()
        self.heads = {method: encoder.encode(self.head(method)) for method in self.METHODS}

    @staticmethod
    def head(method: str) -> dict[str, str]:
        path = f"/gateway_protocol.Gateway/{method}"
        target = {":method": "POST", ":scheme": "http", ":authority": "a", ":path": path}
        return target | {"content-type": "application/grpc", "te": "trailers", "grpc-timeout": "1H"}

    @staticmethod
    def frame(kind: int, flags: int, payload: bytes) -> bytes:
        """For the whole connection."""
        return FRAME_HEAD.pack(len(payload) << 8 | kind, flags, 0) + payload

    def begin(self, method: str, request: bytes) -> None:
        self.stream += 2
        self.response = None
        self.is_answered = False
        fields, size = self.heads[method], len(request)
        head = FRAME_HEAD.pack(len(fields) << 8 | HEADERS, END_HEADERS, self.stream)
        data = DATA_HEAD.pack(size + 5 << 8 | DATA, END_STREAM, self.stream, 0, size)
        self.connection.sendall(head + fields + data + request)

    def read(self) -> None:
        data, start = self.unread + receive(self.connection), 0
        size = len(data)
        while start + 9 <= size:
            length_and_kind, flags, stream = FRAME_HEAD.unpack_from(data, start)
            kind, end = length_and_kind & 255, start + 9 + (length_and_kind >> 8)
            if end > size:
                break
            if kind == HEADERS:
                if flags & END_STREAM:
                    if stream != self.stream:
                        raise RuntimeError("The job stream has ended")
                    self.is_answered = True
            elif kind == DATA:
                if stream == self.stream:
                    self.response = data[start + 14 : end]
                else:
                    self.pushed.append(data[start + 14 : end])
            elif kind in (SETTINGS, PING) and not flags & ACK:
                self.connection.sendall(self.frame(kind, ACK, data[start + 9 : end] if kind == PING else b""))
            start = end
        self.unread = data[start:]

    def call(self, method: str, request: bytes) -> bytes:
        self.begin(method, request)
        while not self.is_answered:
            self.read()
        if self.response is None:
            raise RuntimeError(f"{method} has failed")
        return self.response

    def next_pushed(self) -> bytes:
        while not self.pushed:
            self.read()
        return self.pushed.popleft()


def over_bare_grpc(thalweg: Any, kind: str, cleanup: ExitStack, is_streaming: bool = False) -> Instance:
    client, messages = BareGRPC(zeebe.grpc_port(thalweg), cleanup), zeebe.messages
    creation = messages.CreateProcessInstanceRequest(bpmnProcessId=kind).SerializeToString()
    activating = messages.ActivateJobsRequest(**activation(kind)).SerializeToString()
    if is_streaming:
        streaming = messages.StreamActivatedJobsRequest(type=kind, timeout=60_000)
        client.begin("StreamActivatedJobs", streaming.SerializeToString())

    def run() -> None:
        client.call("CreateProcessInstance", creation)
        job = client.next_pushed() if is_streaming else client.call("ActivateJobs", activating)
        client.call("CompleteJob", job_key(PROTOBUF_KEY, job))

    return run


Way = Callable[[Any, str, ExitStack], Instance]
# Each is compared with the first of its table. Libraries cost more than the server, which shares the cores with them.
BARE: dict[str, Way] = {
    "REST, HTTP/1.1": over_bare_http,
    "gRPC, polling": over_bare_grpc,
    "gRPC, streaming": partial(over_bare_grpc, is_streaming=True),
}
LIBRARIES: dict[str, Way] = {"REST, Camunda's SDK": over_sdk, "gRPC, grpcio": over_grpcio}


def server_seconds(thalweg: Any) -> float:
    fields = Path(f"/proc/{thalweg.processes[1].pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def compare(thalweg: Any, title: str, ways: dict[str, Way], rounds: int) -> None:
    wall, server, client = (dict.fromkeys(ways, 0.0) for _ in range(3))

    def repeat(run: Instance) -> None:
        for _ in range(TURN):
            run()

    # They take turns, so that a busy moment hits all.
    for name in list(ways) * rounds:
        with ExitStack() as cleanup:
            clients = [ways[name](thalweg, f"work{number}", cleanup) for number in range(CLIENTS)]
            start, used, own = time.monotonic(), server_seconds(thalweg), time.process_time()
            with ThreadPoolExecutor(CLIENTS) as pool:
                list(pool.map(repeat, clients))
            wall[name] += time.monotonic() - start
            server[name] += server_seconds(thalweg) - used
            client[name] += time.process_time() - own
    total, first = CLIENTS * rounds * TURN, next(iter(ways))
    print(f"{title:22}{'instances/s':>12}{'to REST (aim: 0.95)':>21}{'CPU ms each: server':>21}{'client':>8}")
    for name in ways:
        rates = f"{total / wall[name]:12.0f}{wall[first] / wall[name]:21.2f}"
        print(f"{name:22}{rates}{1_000 * server[name] / total:21.3f}{1_000 * client[name] / total:8.3f}")
    print()


def stream(thalweg: Any, count: int) -> None:
    """The response to a creation leaves when its job is committed."""
    starter, worker = (zeebe.Gateway(zeebe.grpc_port(thalweg)) for _ in range(2))
    jobs = worker.stream("work", deadline=None)
    whole, after = [], []
    for _ in range(count):
        start = time.monotonic()
        starter.start("work")
        committed = time.monotonic()
        job = next(jobs)
        whole.append(1_000 * (time.monotonic() - start))
        after.append(1_000 * (time.monotonic() - committed))
        worker.call("CompleteJob", jobKey=job.key)
    jobs.cancel()
    print(f"A streamed job arrives {statistics.median(after):.2f} ms after its instance's creation is answered")
    print(f"(median; aim: 5 ms), and {statistics.median(whole):.2f} ms after that was requested.")


def main() -> None:
    parser = argparse.ArgumentParser(prog="scripts/bench grpc-gateway", description=__doc__)
    parser.add_argument("--quick", action="store_true", help="400 instances each way instead of 8,000")
    parser.add_argument("--bare", action="store_true", help="only the clients on bare sockets")
    options = parser.parse_args()
    rounds = 1 if options.quick else 20
    with ExitStack() as cleanup:
        thalweg = harness.start_thalweg(cleanup.callback, runner=False, options=["--grpc-port", "0"])
        kinds = ["work", *(f"work{number}" for number in range(CLIENTS))]
        thalweg.api.deploy({f"{kind}.bpmn": zeebe.one_task(kind) for kind in kinds})
        print(f"{CLIENTS} clients, each with a connection and a process of its own.\n")
        compare(thalweg, "Bare sockets", BARE, rounds)
        if not options.bare:
            compare(thalweg, "Python libraries", LIBRARIES, rounds)
            stream(thalweg, 200 * rounds)


if __name__ == "__main__":
    main()
