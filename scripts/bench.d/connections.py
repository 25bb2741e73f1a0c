"""What each protocol, an HTTP job, an idle server and a short command cost, beside the last release."""

import argparse
import json
import os
import re
import statistics
import subprocess
import sys
import time
from collections import defaultdict
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from importlib import import_module
from pathlib import Path
from typing import Any

PROJECT = Path(__file__).resolve().parents[2]
sys.path.append(str(PROJECT / "Tests/Scenarios"))
harness, zeebe = import_module("harness"), import_module("zeebe_clients")
Figure = tuple[str, float]
ROUNDS = 3
JSON = ["-H", "content-type: application/json"]


def processor_time(process: int, count: int, work: Callable[[], object]) -> float:
    """In microseconds for each of `count` items."""

    def ticks() -> int:
        return sum(map(int, Path(f"/proc/{process}/stat").read_text().rpartition(")")[2].split()[11:13]))

    before = ticks()
    work()
    return 1e6 * (ticks() - before) / os.sysconf("SC_CLK_TCK") / count


def load(thalweg: Any, url: str, body: bytes, count: int, *options: str) -> float:
    file = thalweg.root / "body"
    file.write_bytes(body)
    command = [harness.program("h2load"), "-n", str(count), "-d", str(file), *options, url]

    def work() -> None:
        report = subprocess.run(command, capture_output=True, text=True, check=True).stdout
        if f"status codes: {count} 2xx" not in report:
            raise RuntimeError(report)

    return processor_time(thalweg.processes[1].pid, count, work)


def start(binary: Path, cleanup: ExitStack, *options: str) -> Any:
    thalweg = harness.Thalweg(harness.temporary_folder(cleanup.callback), runner=False, options=options)
    cleanup.callback(thalweg.kill)
    return thalweg.boot_with(binary)


def creations(binary: Path, count: int, cleanup: ExitStack) -> Iterator[Figure]:
    thalweg = start(binary, cleanup, "--grpc-port", "0")
    time.sleep(2)
    status = Path(f"/proc/{thalweg.processes[1].pid}/status").read_text()
    yield "memory of an idle server, MB", int(re.findall(r"VmRSS:\s+(\d+)", status)[0]) / 1000
    began = time.monotonic()
    for _ in range(20):
        thalweg.cli("status")
    yield "time of 'thalweg status', ms", 1000 * (time.monotonic() - began) / 20

    thalweg.api.deploy({"work.bpmn": zeebe.one_task("work")})
    path, body = "/v2/process-instances", b'{"processDefinitionId":"work"}'
    yield "creation over HTTP/1.1, µs", load(thalweg, thalweg.api.url + path, body, count, "--h1", "-c", "64", *JSON)
    url = f"http://127.0.0.1:{zeebe.grpc_port(thalweg)}/gateway_protocol.Gateway/CreateProcessInstance"
    message = zeebe.messages.CreateProcessInstanceRequest(bpmnProcessId="work", version=-1).SerializeToString()
    options = ["-c", "8", "-m", "8", "-H", "content-type: application/grpc", "-H", "te: trailers"]
    yield "creation over gRPC, µs", load(thalweg, url, zeebe.framed(message), count, *options)
    # A failed call has status 200 too.
    found = thalweg.api.call("POST", f"{path}/search", {"page": {"from": 2 * count - 1, "limit": 2}})["items"]
    if len(found) != 1:
        raise RuntimeError(f"The calls have not created {2 * count} instances.")

    thalweg.stop()
    certificate, key = harness.make_certificate(thalweg.root)
    thalweg.launch(1, ["--tls-cert", str(certificate), "--tls-key", str(key)])
    url = harness.wait_for("the server", lambda: thalweg._url(1))
    ready = ["curl", "--silent", "--fail", "--noproxy", "*", "--cacert", certificate, f"{url}/thalweg/v1/ready"]
    harness.wait_for("readiness", lambda: subprocess.run(ready, capture_output=True, check=False).returncode == 0)
    yield "creation over HTTP/2 with TLS, µs", load(thalweg, url + path, body, count, "-c", "8", "-m", "8", *JSON)


def http_jobs(binary: Path, count: int, cleanup: ExitStack) -> Iterator[Figure]:
    thalweg = start(binary, cleanup)
    command = [str(binary), "runner", "--url", thalweg.api.url, "--allow-host", "127.0.0.1"]
    log = cleanup.enter_context((thalweg.root / "runner.log").open("w"))
    runner = subprocess.Popen(command, cwd=thalweg.root, env=thalweg.environment, stdout=log, stderr=log)
    cleanup.callback(runner.kill)
    step = {"each": "=for n in 1..count return n", "steps": [{"http": {"url": f"{thalweg.api.url}/thalweg/v1/live"}}]}
    bundle = json.dumps({"name": "calls", "inputs": {"count": {"type": "integer"}}, "steps": [step]})
    thalweg.run_bundle(bundle, count=10)
    yield "runner's HTTP job, µs", processor_time(runner.pid, count, lambda: thalweg.run_bundle(bundle, count=count))


def main() -> None:
    parser = argparse.ArgumentParser(prog="scripts/bench connections", description=__doc__)
    parser.add_argument("--quick", action="store_true", help="3,000 creations in each round instead of 30,000")
    count = 3_000 if parser.parse_args().quick else 30_000
    release = subprocess.run([PROJECT / "scripts/build-release"], stdout=subprocess.PIPE, text=True, check=True)
    binaries = [Path(release.stdout.strip()), harness.binary_under_test()]
    figures: dict[str, tuple[list[float], list[float]]] = defaultdict(lambda: ([], []))
    # The builds take turns, so that a busy moment hits both.
    for side, binary in list(enumerate(binaries)) * ROUNDS:
        for measure, size in [(creations, count), (http_jobs, count // 15)]:
            with ExitStack() as cleanup:
                for name, value in measure(binary, size, cleanup):
                    figures[name][side].append(value)
    print(f"{'median; µs are processor time':36}{'release':>10}{'this':>10}{'ratio':>8}   range")
    for name, (old, new) in figures.items():
        ratios = [own / other for own, other in zip(new, old, strict=True)]
        medians = f"{statistics.median(old):10.1f}{statistics.median(new):10.1f}{statistics.median(ratios):8.2f}"
        print(f"{name:36}{medians}   {min(ratios):.2f} to {max(ratios):.2f}")


if __name__ == "__main__":
    main()
