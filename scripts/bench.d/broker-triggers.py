"""Instances that one trigger starts from a broker's backlog, beside creations over REST; memory at ten times as much."""

import argparse
import asyncio
import json
import re
import sys
import time
from contextlib import ExitStack, suppress
from importlib import import_module
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from events import CREATORS, PROJECT, Connection

MODEL = """<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" id="bench" targetNamespace="bench">
<process id="empty" isExecutable="true"><startEvent id="start"/><endEvent id="end"/>
<sequenceFlow id="flow" sourceRef="start" targetRef="end"/></process></definitions>"""
BODY = {"order": "A-17", "quantity": 3, "note": "x" * 100}
KINDS = {"kafka": "Kafka", "rabbitmq": "RabbitMQ", "mqtt": "Mosquitto"}
SCHEDULE = "/thalweg/v1/schedules/bench"
# The mock keeps 5 MiB in each.
PARTITIONS = 32

sys.path.insert(0, str(PROJECT / "Tests/Scenarios"))
harness = import_module("harness")
brokers = import_module("brokers")


def server(stack: ExitStack) -> Any:
    thalweg = harness.start_thalweg(stack.callback, options=brokers.GRANTS)
    thalweg.api.deploy({"empty.bpmn": MODEL})
    return thalweg


async def rest_rate(url: str, count: int) -> float:
    request = json.dumps({"processDefinitionId": "empty", "variables": {"trigger": {"body": BODY}}}).encode()
    turns = iter(range(count))

    async def create() -> None:
        connection = Connection(*await asyncio.open_connection("127.0.0.1", urlsplit(url).port))
        for _ in turns:
            await connection.post(b"/v2/process-instances", request)
        connection.writer.close()

    began = time.monotonic()
    await asyncio.gather(*(create() for _ in range(CREATORS)))
    return count / (time.monotonic() - began)


def peak_megabytes(node: int) -> tuple[float, float]:
    """The highest resident memory of a node, and the sum of that of its runner and plug-ins."""
    parents = {}
    peaks = {}
    for file in Path("/proc").glob("[0-9]*/status"):
        with suppress(OSError):
            fields = dict(re.findall(r"(\w+):\s+(\d+)", file.read_text()))
            parents[int(fields["Pid"])] = int(fields["PPid"])
            peaks[int(fields["Pid"])] = int(fields.get("VmHWM", 0)) / 1024

    def below(parent: int) -> float:
        return sum(peaks[child] + below(child) for child in parents if parents[child] == parent)

    return peaks[node], below(node)


def started(api: Any) -> int:
    return sum(map(int, re.findall(r"(?m)^thalweg_schedule_runs_started_total\S* (\d+)", api.send("GET", "/metrics")[1])))


def drain(broker: Any, count: int) -> tuple[float, float, float]:
    """The rate at which a new server works off a backlog, and its memory."""
    name = f"backlog-{count}"
    with ExitStack() as stack:
        thalweg = server(stack)
        api = thalweg.api
        brokers.install(thalweg, broker)
        settings = broker.create(name, PARTITIONS) if broker.name == "kafka" else broker.create(name)
        plugin = {"trigger": f"{broker.name}.messages", "connection": broker.name, "with": settings}
        api.call("PUT", SCHEDULE, {"processDefinitionId": "empty", "plugin": plugin, "overlap": "allow"})
        if broker.name == "mqtt":
            broker.wait_for_subscription(name)
        api.call("POST", f"{SCHEDULE}/pause", {})
        for first in range(0, count, 1000):
            place = {"partition": first // 1000 % PARTITIONS} if broker.name == "kafka" else {}
            broker.send(name, [json.dumps(BODY).encode()] * min(1000, count - first), **place)
        api.call("POST", f"{SCHEDULE}/resumption", {})
        before = harness.wait_for("the first instance", lambda: started(api))
        began = progressed = time.monotonic()
        done = before
        while done < count and time.monotonic() - progressed < harness.TIMEOUT_SECONDS:
            time.sleep(0.1)
            if (now := started(api)) > done:
                done = now
                progressed = time.monotonic()
        if done != count:
            sys.exit(f"{count} messages started {done} instances: {api.call('GET', SCHEDULE)['reason']}")
        return (count - before) / (time.monotonic() - began), *peak_megabytes(thalweg.processes[1].pid)


def main() -> None:
    parser = argparse.ArgumentParser("scripts/bench broker-triggers", description=__doc__)
    parser.add_argument("--messages", type=int, default=100_000, help="the larger backlog (default: 100000)")
    parser.add_argument("--only", choices=KINDS, help="one broker")
    parser.add_argument("--json", action="store_true", help="print the result as JSON")
    arguments = parser.parse_args()
    with ExitStack() as stack:
        rest = asyncio.run(rest_rate(server(stack).api.url, arguments.messages))
    result: dict[str, float] = {"creations a second over REST": round(rest)}
    for name in [arguments.only] if arguments.only else KINDS:
        with ExitStack() as stack:
            broker = getattr(brokers, KINDS[name])(harness.temporary_folder(stack.callback), stack.callback)
            _, small_node, small_runner = drain(broker, arguments.messages // 10)
            rate, node, runner = drain(broker, arguments.messages)
        result |= {
            f"{name}: instances a second": round(rate),
            f"{name}: relative to REST (aim: 0.5)": round(rate / rest, 2),
            f"{name}: memory of runner and plug-in, relative to a tenth of the backlog": round(runner / small_runner, 2),
            f"{name}: memory of the node, which has run ten times the instances": round(node / small_node, 2),
        }
    print(json.dumps(result) if arguments.json else "\n".join(f"{value:8}  {name}" for name, value in result.items()))


if __name__ == "__main__":
    main()
