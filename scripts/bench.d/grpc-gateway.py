"""One-task instances over gRPC beside REST, and the time from a job's commit to a streaming worker."""

import argparse
import json
import os
import socket
import statistics
import struct
import sys
import time
from collections import defaultdict
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from functools import partial
from importlib import import_module
from pathlib import Path
from typing import Any, BinaryIO

PROJECT = Path(__file__).resolve().parents[2]
sys.path.append(str(PROJECT / "Tests/Scenarios"))
harness, zeebe = import_module("harness"), import_module("zeebe_clients")
sdk = import_module("camunda_orchestration_sdk")
hpack = import_module("hpack")
Instance = Callable[[], None]
CLIENTS = 8
DATA, HEADERS, SETTINGS, PING, WINDOW_UPDATE = 0, 1, 4, 6, 8
END_STREAM = ACK = 1
END_HEADERS = 4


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


def connect(port: int, cleanup: ExitStack) -> tuple[socket.socket, BinaryIO]:
    connection = cleanup.enter_context(socket.create_connection(("127.0.0.1", port)))
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return connection, cleanup.enter_context(connection.makefile("rb"))


def over_bare_http(thalweg: Any, kind: str, cleanup: ExitStack) -> Instance:
    connection, incoming = connect(int(thalweg.api.url.rpartition(":")[2]), cleanup)
    creation, activating = json.dumps({"processDefinitionId": kind}), json.dumps(activation(kind))

    def post(path: str, body: str) -> bytes:
        head = f"POST {path} HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: application/json\r\n"
        connection.sendall(f"{head}Content-Length: {len(body)}\r\n\r\n{body}".encode())
        if not (status := incoming.readline()).startswith(b"HTTP/1.1 2"):
            raise RuntimeError(f"{path} has failed: {status!r}")
        length = 0
        while line := incoming.readline().strip().lower():
            if line.startswith(b"content-length:"):
                length = int(line.partition(b":")[2])
        return incoming.read(length)

    def run() -> None:
        post("/v2/process-instances", creation)
        post(f"/v2/jobs/{json.loads(post('/v2/jobs/activation', activating))['jobs'][0]['jobKey']}/completion", "{}")

    return run


class BareGRPC:
    """Makes one call at a time, with as little work as the bare HTTP client. Each message must fit in one frame."""

    METHODS = ("CreateProcessInstance", "ActivateJobs", "StreamActivatedJobs", "CompleteJob")

    def __init__(self, port: int, cleanup: ExitStack) -> None:
        self.connection, self.incoming = connect(port, cleanup)
        self.stream = -1
        self.messages: defaultdict[int, list[bytes]] = defaultdict(list)
        start = self.frame(SETTINGS, 0, 0, struct.pack(">HI", 4, 1 << 30))  # The window of each stream.
        start += self.frame(WINDOW_UPDATE, 0, 0, struct.pack(">I", 1 << 30))
        self.connection.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + start)
        # Empty requests put all headers into HPACK's table, so their encoding does not change afterwards.
        encoder = hpack.Encoder()
        for method in self.METHODS:
            self.heads = {method: encoder.encode(self.head(method))}
            self.finish(self.begin(method, b""))
        self.heads = {method: encoder.encode(self.head(method)) for method in self.METHODS}

    @staticmethod
    def head(method: str) -> dict[str, str]:
        path = f"/gateway_protocol.Gateway/{method}"
        target = {":method": "POST", ":scheme": "http", ":authority": "a", ":path": path}
        return target | {"content-type": "application/grpc", "te": "trailers", "grpc-timeout": "1H"}

    @staticmethod
    def frame(kind: int, flags: int, stream: int, payload: bytes) -> bytes:
        return struct.pack(">IBI", len(payload) << 8 | kind, flags, stream) + payload

    def begin(self, method: str, request: bytes) -> int:
        self.stream += 2
        head = self.frame(HEADERS, END_HEADERS, self.stream, self.heads[method])
        self.connection.sendall(head + self.frame(DATA, END_STREAM, self.stream, zeebe.framed(request)))
        return self.stream

    def read(self) -> int | None:
        """Reads a frame, and returns the stream that it ends."""
        length_and_kind, flags, stream = struct.unpack(">IBI", self.incoming.read(9))
        kind, payload = length_and_kind & 255, self.incoming.read(length_and_kind >> 8)
        if kind == DATA:
            self.messages[stream].append(payload[5:])
        elif kind in (SETTINGS, PING) and not flags & ACK:
            self.connection.sendall(self.frame(kind, ACK, 0, payload if kind == PING else b""))
        return int(stream) if kind == HEADERS and flags & END_STREAM else None

    def finish(self, stream: int) -> list[bytes]:
        while self.read() != stream:
            pass
        return self.messages.pop(stream, [])

    def call(self, method: str, request: bytes) -> bytes:
        if not (messages := self.finish(self.begin(method, request))):
            raise RuntimeError(f"{method} has failed")
        return messages[0]

    def next_message(self, stream: int) -> bytes:
        while not self.messages[stream]:
            if self.read() == stream:
                raise RuntimeError("The stream has ended")
        return self.messages[stream].pop(0)


def over_bare_grpc(thalweg: Any, kind: str, cleanup: ExitStack, is_streaming: bool = False) -> Instance:
    client, messages = BareGRPC(zeebe.grpc_port(thalweg), cleanup), zeebe.messages
    creation = messages.CreateProcessInstanceRequest(bpmnProcessId=kind).SerializeToString()
    activating = messages.ActivateJobsRequest(**activation(kind)).SerializeToString()
    streaming = messages.StreamActivatedJobsRequest(type=kind, timeout=60_000).SerializeToString()
    jobs = client.begin("StreamActivatedJobs", streaming) if is_streaming else None

    def run() -> None:
        client.call("CreateProcessInstance", creation)
        if jobs:
            job = messages.ActivatedJob.FromString(client.next_message(jobs))
        else:
            job = messages.ActivateJobsResponse.FromString(client.call("ActivateJobs", activating)).jobs[0]
        client.call("CompleteJob", messages.CompleteJobRequest(jobKey=job.key).SerializeToString())

    return run


Way = Callable[[Any, str, ExitStack], Instance]
# Each is compared with the first of its table. Libraries cost more than the server, which shares the cores with them.
TABLES: dict[str, dict[str, Way]] = {
    "Bare sockets": {
        "REST, HTTP/1.1": over_bare_http,
        "gRPC, polling": over_bare_grpc,
        "gRPC, streaming": partial(over_bare_grpc, is_streaming=True),
    },
    "Python libraries": {"REST, Camunda's SDK": over_sdk, "gRPC, grpcio": over_grpcio},
}


def server_seconds(thalweg: Any) -> float:
    fields = Path(f"/proc/{thalweg.processes[1].pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def compare(thalweg: Any, title: str, ways: dict[str, Way], count: int) -> None:
    wall, server, client = (dict.fromkeys(ways, 0.0) for _ in range(3))
    rounds = 5

    def repeat(run: Instance) -> None:
        for _ in range(count):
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
    total, first = CLIENTS * rounds * count, next(iter(ways))
    print(f"{title:22}{'instances/s':>12}{'to REST (aim: 1)':>18}{'CPU ms each: server':>21}{'client':>8}")
    for name in ways:
        rates = f"{total / wall[name]:12.0f}{wall[first] / wall[name]:18.2f}"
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
    count = 10 if parser.parse_args().quick else 200
    with ExitStack() as cleanup:
        thalweg = harness.start_thalweg(cleanup.callback, runner=False, options=["--grpc-port", "0"])
        kinds = ["work", *(f"work{number}" for number in range(CLIENTS))]
        thalweg.api.deploy({f"{kind}.bpmn": zeebe.one_task(kind) for kind in kinds})
        print(f"{CLIENTS} clients, each with a connection and a process of its own.\n")
        for title, ways in TABLES.items():
            compare(thalweg, title, ways, count)
        stream(thalweg, 20 * count)


if __name__ == "__main__":
    main()
