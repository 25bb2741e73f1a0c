#!/usr/bin/env python3
"""Starts three nodes with example data for a tour of the console. scripts/demo --tour runs this."""

import argparse
import json
import os
import secrets
import signal
import socket
import subprocess
import sys
import tempfile
import time
import urllib.error
import urllib.request
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path
from typing import Any

HERE = Path(__file__).resolve().parent
EXAMPLES = HERE.parents[1] / "docs/examples"
OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))
PATIENCE_SECONDS = 120
GUIDE = """
The console is at {url}

  1. The overview shows that the nightly sales report has failed. Open that run.
  2. Read the log of the failed step.
  3. Choose "Edit the bundle", and correct the mistake.
  4. Choose "Deploy and run". Then cancel the failed run, which is still listed.

There are also orders with an incident, tasks, schedules, a database sync, objects and services to look at.
"""


class TourError(Exception):
    pass


def free_ports(count: int, taken: list[int]) -> list[int]:
    """Below the ports of outgoing connections, one of which could take it before its server does."""
    ports: list[int] = []
    while len(ports) < count:
        port = 15_000 + secrets.randbelow(15_000)
        with socket.socket() as probe:
            if port not in ports + taken and probe.connect_ex(("127.0.0.1", port)) != 0:
                ports.append(port)
    return ports


class Cluster:
    def __init__(self, binary: Path, folder: Path, first_port: int | None) -> None:
        self.binary, self.folder = binary, folder
        self.ports = [first_port + offset for offset in range(3)] if first_port else free_ports(3, [])
        self.urls = [f"http://127.0.0.1:{port}" for port in self.ports]
        self.processes: list[subprocess.Popen[bytes]] = []
        self.environment = {name: value for name, value in os.environ.items() if not name.startswith("THALWEG_")}
        self.environment |= {"THALWEG_CONFIG": str(folder / "contexts.json"), "THALWEG_URL": self.urls[0]}
        self.environment["PATH"] = f"{HERE}:{os.environ['PATH']}"

    def run(self, *arguments: object) -> None:
        command = [str(word) for word in (self.binary, *arguments)]
        result = subprocess.run(
            command, cwd=self.folder, env=self.environment, capture_output=True, text=True, check=False
        )
        if result.returncode != 0:
            raise TourError(f"{' '.join(command)} failed: {result.stdout}{result.stderr}")

    def start(self) -> None:
        files = self.folder / "files"
        files.mkdir()
        (self.folder / "secrets.key").touch(mode=0o600)
        (self.folder / "secrets.key").write_text(secrets.token_hex(32))
        members = ",".join(f"{node}=127.0.0.1:{port}" for node, port in enumerate(free_ports(3, self.ports), 1))
        options = ["--stop-at-end-of-input", "--console-name", "Tour", "--secrets-key-file", "secrets.key", "--runner"]
        options += ["--runner-allow-folder", str(files), "--runner-allow-command", str(HERE / "publish-report")]
        options += [word for url in self.urls for word in ("--console-url", url)]
        self.run("certs", "create-ca", "--out", "ca")
        for node, port in enumerate(self.ports, 1):
            self.run(
                "certs", "create-node", "--ca", "ca", "--node", node, "--host", "127.0.0.1", "--out", f"certs{node}"
            )
            self.run("cluster", "init", "--data", f"node{node}", "--certs", f"certs{node}", "--members", members)
            command = [str(self.binary), "serve", "--data", f"node{node}", "--port", str(port), *options]
            with (self.folder / f"node{node}.log").open("w") as log:
                # A node ends with its input, and so with this program, however that ends.
                process = subprocess.Popen(
                    command, cwd=self.folder, env=self.environment, stdin=subprocess.PIPE, stdout=log, stderr=log
                )
            self.processes.append(process)
        self.call("GET", "/thalweg/v1/ready")

    def stop(self) -> None:
        for process in self.processes:
            process.kill()
            process.communicate()

    def wait_for(self, subject: str, attempt: Callable[[], Any]) -> Any:
        deadline = time.monotonic() + PATIENCE_SECONDS
        while not (result := attempt()):
            for node, process in enumerate(self.processes, 1):
                if process.poll() is not None:
                    raise TourError(f"Node {node} has exited: {(self.folder / f'node{node}.log').read_text()}")
            if time.monotonic() > deadline:
                raise TourError(f"Timed out waiting for {subject}.")
            time.sleep(0.05)
        return result

    def call(self, method: str, path: str, body: object = None) -> Any:
        """Repeats the request while the cluster is not ready for it."""
        data = None if body is None else json.dumps(body).encode()
        headers = {"Content-Type": "application/json", "Idempotency-Key": secrets.token_hex(16)}
        request = urllib.request.Request(self.urls[0] + path, data, headers, method=method)

        def attempt() -> list[Any] | None:
            try:
                with OPENER.open(request, timeout=PATIENCE_SECONDS) as response:
                    is_json = "json" in response.headers.get("Content-Type", "")
                    return [json.load(response) if is_json else None]
            except urllib.error.HTTPError as error:
                if error.code not in (503, 504):
                    raise TourError(f"{method} {path} failed: {error.read().decode()}") from None
            except urllib.error.URLError:
                pass
            return None

        return self.wait_for(f"{method} {path}", attempt)[0]

    def find(self, collection: str, **conditions: object) -> Any:
        """Waits until a search finds something."""
        path = f"/v2/{collection}/search"
        return self.wait_for(collection, lambda: self.call("POST", path, {"filter": conditions})["items"])

    def begin(self, process: str, business_id: str | None = None, **variables: object) -> str:
        body = {"processDefinitionId": process, "businessId": business_id, "variables": variables}
        return str(self.call("POST", "/v2/process-instances", body)["processInstanceKey"])

    def complete(self, process: str) -> None:
        self.find("process-instances", processInstanceKey=self.begin(process), state="COMPLETED")


def add_databases(cluster: Cluster) -> None:
    for name in ("erp", "shop"):
        settings = {"path": str(cluster.folder / f"files/{name}.db")}
        cluster.call("PUT", f"/thalweg/v1/connections/{name}", {"type": "sqlite", "settings": settings})
    for process in ("customer-tables", "sales-table", "customers"):
        cluster.complete(process)
    holidays = [{"name": "New Year", "yearly": "01-01"}, {"name": "Good Friday", "easter": -2}]
    cluster.call("PUT", "/thalweg/v1/calendars/office", {"holidays": holidays})
    hourly = {"processDefinitionId": "customers", "cron": "15 * * * *", "timeZone": "UTC", "calendar": "office"}
    cluster.call("PUT", "/thalweg/v1/schedules/customers", hourly)


def add_orders(cluster: Cluster) -> None:
    """Orders at every stage, one of them with an incident."""
    orders = [cluster.begin("order-process", f"order-{n}", orderId=str(n), total=35 * n) for n in range(1, 9)]

    def job(order: str, kind: str) -> str:
        return f"/v2/jobs/{cluster.find('jobs', processInstanceKey=order, type=kind)[0]['jobKey']}"

    for order in orders[:6]:
        cluster.call("POST", f"{job(order, 'check-stock')}/completion", {"variables": {"inStock": True}})
    for order in orders[:3]:
        cluster.call("POST", f"{job(order, 'request-payment')}/completion", {})
    failure = {"retries": 0, "errorMessage": "The payment provider did not respond within 30 seconds"}
    cluster.call("POST", f"{job(orders[3], 'request-payment')}/failure", failure)
    items = [{"text": "Train ticket", "amount": 640}]
    cluster.begin("expense-claim", purpose="Trade fair in Hanover", category="travel", items=items, total=640)


def add_nightly_runs(cluster: Cluster) -> None:
    """A good run, and then a failed one of a version with a typing error."""
    schedule = {
        "processDefinitionId": "nightly-sales",
        "cron": "30 2 * * *",
        "timeZone": "UTC",
        "overlap": "queue-one",
        "onFailure": "continue",
    }
    cluster.call("PUT", "/thalweg/v1/schedules/nightly-sales", schedule)
    cluster.call("POST", "/thalweg/v1/schedules/nightly-sales/runs", {})
    cluster.find("process-instances", processDefinitionId="nightly-sales", state="COMPLETED")
    broken = cluster.folder / "nightly-sales.bundle.yaml"
    broken.write_text((HERE / broken.name).read_text().replace("--format, csv", "--format, cvs"))
    cluster.run("deploy", broken)
    cluster.call("POST", "/thalweg/v1/schedules/nightly-sales/runs", {})
    cluster.find("incidents", processDefinitionId="nightly-sales")


def fill(cluster: Cluster) -> None:
    patterns = ["order-process.bpmn", "expense-claim/*", "types/*.json", "award-ceremony/services/*"]
    patterns += ["sync/customers.bundle.yaml", "sync/tables.bundle.yaml"]
    # This waits for the feature level that decisions, forms and types need.
    cluster.wait_for("the feature level", lambda: cluster.call("GET", "/thalweg/v1/cluster/status")["featureLevel"] > 1)
    cluster.run("deploy", *HERE.glob("*.bundle.yaml"), *(file for one in patterns for file in EXAMPLES.glob(one)))
    cluster.call("PUT", "/thalweg/v1/subscriptions/incidents", {"types": ["thalweg.incident.*"], "lagAlarm": "P7D"})
    add_databases(cluster)
    add_orders(cluster)
    add_nightly_runs(cluster)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", type=Path)
    parser.add_argument("--first-port", type=int)
    parser.add_argument("--once", action="store_true", help="end as soon as the example data is there")
    options = parser.parse_args()
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda *_: sys.exit(0))
    with ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="thalweg-tour-")))
        cluster = Cluster(options.binary.resolve(), folder, options.first_port)
        stack.callback(cluster.stop)
        print("Starting three nodes with example data ...", flush=True)
        cluster.start()
        fill(cluster)
        print(GUIDE.format(url=cluster.urls[0]), flush=True)
        if not options.once:
            print("Ctrl-C stops the nodes and removes their data.", flush=True)
            signal.pause()


if __name__ == "__main__":
    try:
        main()
    except TourError as failure:
        sys.exit(f"demo: {failure}")
