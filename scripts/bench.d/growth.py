"""Three limited nodes under full load are joined by three more, with no other command than `cluster setup --join`."""

import argparse
import asyncio
import json
import os
import re
import ssl
import sys
import time
from collections.abc import Callable
from contextlib import ExitStack
from functools import partial
from importlib import import_module
from pathlib import Path
from typing import Any

PROJECT = Path(__file__).resolve().parents[2]
AIM = 1.8
# Short, so that no node is paused for as long as an election timeout.
PERIOD_MICROSECONDS = 20_000
# The same clients serve three nodes and six.
CREATORS, ACTIVATORS, COMPLETERS, OPEN_LIMIT = 96, 12, 96, 600
# A busy node sends this many instances in a row to one group. That takes a limited node a minute, and others a second.
RUN_LENGTH = 2_048
CREATION = b'{"processDefinitionId": "one-task"}'
ACTIVATION = b'{"type": "work", "timeout": 60000, "maxJobsToActivate": 32, "requestTimeout": 1000}'


def limit(machine: Any, percent: int, stack: ExitStack) -> None:
    """Gives a running server a control group of its own, as if it had a slow machine."""
    root, quota = Path("/sys/fs/cgroup"), PERIOD_MICROSECONDS * percent // 100
    values = {"cpu.max": f"{quota} {PERIOD_MICROSECONDS}"}
    if (root / "cpu/cpu.cfs_quota_us").exists():
        root, values = root / "cpu", {"cpu.cfs_period_us": str(PERIOD_MICROSECONDS), "cpu.cfs_quota_us": str(quota)}
    folder = root / f"thalweg-bench-{machine.process.pid}"
    try:
        folder.mkdir()
        stack.callback(folder.rmdir)
        stack.callback(machine.kill)
        for name, value in (values | {"cgroup.procs": str(machine.process.pid)}).items():
            # Without creating it: in an ordinary folder, that would limit nothing.
            with (folder / name).open("r+") as file:
                file.write(value)
    except OSError as error:
        sys.exit(f"Cannot limit a node's processor time: {error}. Run this as root, with control groups")


def processor_seconds(machine: Any) -> float:
    fields = Path(f"/proc/{machine.process.pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


class Client:
    """One connection. It moves when nodes are added, as behind a load balancer."""

    def __init__(self, load: "Load", number: int) -> None:
        self.load, self.number, self.port = load, number, 0
        self.streams: tuple[asyncio.StreamReader, asyncio.StreamWriter] | None = None

    async def send(self, method: str, path: str, body: bytes = b"") -> tuple[int, bytes]:
        """Repeats the request while the cluster asks for that."""
        head = f"{method} {path} HTTP/1.1\r\nHost: 127.0.0.1\r\nAuthorization: Bearer {self.load.token}\r\n"
        request = f"{head}Content-Type: application/json\r\nContent-Length: {len(body)}\r\n\r\n".encode() + body
        while True:
            try:
                status, answer = await self.exchange(request)
                if status not in (503, 504):
                    return status, answer
            except (ConnectionError, asyncio.IncompleteReadError):
                self.port = 0
            self.load.repeated += 1
            await asyncio.sleep(0.05)

    async def exchange(self, request: bytes) -> tuple[int, bytes]:
        port = self.load.ports[self.number % len(self.load.ports)]
        if self.streams is None or port != self.port:
            if self.streams:
                self.streams[1].close()
            self.streams, self.port = await asyncio.open_connection("127.0.0.1", port, ssl=self.load.tls), port
        reader, writer = self.streams
        writer.write(request)
        head = await reader.readuntil(b"\r\n\r\n")
        length = re.search(rb"content-length: *(\d+)", head, re.IGNORECASE)
        return int(head[9:12]), await reader.readexactly(int(length[1]) if length else 0)

    async def json(self, method: str, path: str, body: bytes = b"") -> Any:
        status, answer = await self.send(method, path, body)
        if status != 200:
            raise RuntimeError(f"{path}: {status} {answer.decode()}")
        return json.loads(answer)


class Load:
    """Creates one-task instances as fast as their jobs are completed."""

    def __init__(self, machines: list[Any], token: str) -> None:
        self.ports, self.token = [machine.port for machine in machines], token
        self.tls = ssl.create_default_context(cafile=machines[0].keys / "ca.pem")
        self.created = self.completed = self.repeated = 0
        self.is_creating = True
        self.room = asyncio.Semaphore(OPEN_LIMIT)
        self.jobs: asyncio.Queue[str] = asyncio.Queue(COMPLETERS)

    def start(self, group: asyncio.TaskGroup) -> list[asyncio.Task[None]]:
        roles = ((self.create, CREATORS), (self.activate, ACTIVATORS), (self.complete, COMPLETERS))
        return [group.create_task(role(Client(self, number))) for role, count in roles for number in range(count)]

    async def create(self, client: Client) -> None:
        while await self.room.acquire() and self.is_creating:
            await client.json("POST", "/v2/process-instances", CREATION)
            self.created += 1

    async def activate(self, client: Client) -> None:
        while True:
            for job in (await client.json("POST", "/v2/jobs/activation", ACTIVATION))["jobs"]:
                await self.jobs.put(job["jobKey"])

    async def complete(self, client: Client) -> None:
        while True:
            status, answer = await client.send("POST", f"/v2/jobs/{await self.jobs.get()}/completion", b"{}")
            # A repetition finds the job gone.
            if status not in (204, 404):
                raise RuntimeError(f"a completion: {status} {answer.decode()}")
            self.completed += status == 204
            self.room.release()

    async def measure(self, machines: list[Any], arguments: argparse.Namespace) -> tuple[float, int]:
        """Returns instances a second, and the percentage of its limit that the busiest node has used."""
        await asyncio.sleep(arguments.seconds / 4)
        created, completed, began = self.created, self.completed, time.monotonic()
        before = [processor_seconds(machine) for machine in machines]
        await asyncio.sleep(arguments.seconds)
        seconds = time.monotonic() - began
        used = max(processor_seconds(machine) - earlier for machine, earlier in zip(machines, before, strict=True))
        rate = min(self.created - created, self.completed - completed) / seconds
        return rate, round(used / seconds / arguments.share * 10_000)


async def wait_until(what: str, is_done: Callable[[Any], bool], ask: Callable[[], Any], seconds: float) -> None:
    print(f"waiting for {what}", file=sys.stderr)
    deadline = time.monotonic() + seconds
    while not is_done(found := await ask()):
        if time.monotonic() > deadline:
            raise RuntimeError(f"Expected {what} within {seconds} s, but got {found}")
        await asyncio.sleep(1)


async def wait_for_growth(observer: Client, patience: float) -> int:
    """Returns how many nodes lead a group. On a machine that is busy otherwise, elections may never let all six."""
    ask = partial(observer.json, "GET", "/thalweg/v1/cluster/placement")
    await wait_until("six groups", lambda found: found["isSettled"] and len(found["groups"]) == 6, ask, 1_200)
    deadline = time.monotonic() + patience
    while (leaders := sum(node["leads"] > 0 for node in (await ask())["nodes"])) < 6 and time.monotonic() < deadline:
        await asyncio.sleep(1)
    return leaders


async def run(arguments: argparse.Namespace, stack: ExitStack) -> dict[str, float]:
    setup = import_module("test_cluster_setup")
    machines = [setup.Machine(stack.callback) for _ in range(6)]
    first = machines[0]
    first.setup("--admin", "ada", *(["--", "--add-groups-after", "10s"] if arguments.quick else []))
    first.start().wait_until_ready()
    invitation = first.cli("cluster", "invite", "--nodes", 5).strip()

    def join(joining: list[Any]) -> None:
        for machine in joining:
            machine.setup("--join", invitation)
            machine.start()
        for machine in joining:
            setup.wait_for("a node's role", lambda machine=machine: not (machine.data / "promote").exists())
            limit(machine.wait_until_ready(), arguments.share, stack)

    join(machines[1:3])
    first.cli("deploy", setup.ONE_TASK)
    load = Load(machines[:3], first.cli("tokens", "create").strip())
    limit(first, arguments.share, stack)
    observer = Client(load, 0)
    async with asyncio.TaskGroup() as group:
        tasks = load.start(group)
        three, used_by_three = await load.measure(machines[:3], arguments)
        print(f"three nodes: {three:.0f} instances a second", file=sys.stderr)
        began = time.monotonic()
        await asyncio.to_thread(join, machines[3:])
        load.ports = [machine.port for machine in machines]
        leaders = await wait_for_growth(observer, 2 * arguments.seconds)
        growing = time.monotonic() - began
        print("waiting for each node to choose a group anew", file=sys.stderr)
        settled = load.created + RUN_LENGTH * len(machines)
        while load.created < settled:
            await asyncio.sleep(1)
        six, used_by_six = await load.measure(machines, arguments)
        load.is_creating = False
        search = ("POST", "/v2/process-instances/search", b'{"filter": {"state": "ACTIVE"}, "page": {"limit": 1}}')
        await wait_until("all instances to end", lambda page: not page["items"], partial(observer.json, *search), 180)
        for task in tasks:
            task.cancel()
    return {
        f"instances a second on three nodes with {arguments.share} % of a core each": round(three),
        "instances a second on six": round(six),
        f"six against three (aim: {AIM})": round(six / three, 2),
        "seconds from the first join until the groups were spread": round(growing),
        "nodes that led a group then (with fewer than 6, stop other work and repeat)": leaders,
        "% of its limit that the busiest of three used (below 90, the limit was not what held it back)": used_by_three,
        "% of its limit that the busiest of six used": used_by_six,
        "requests that were repeated": load.repeated,
    }


def main() -> None:
    parser = argparse.ArgumentParser("scripts/bench growth", description=__doc__)
    parser.add_argument("--share", type=int, default=20, help="percent of a core for each node (default: 20)")
    parser.add_argument("--seconds", type=float, help="counted seconds before and after (default: 60)")
    parser.add_argument("--quick", action="store_true", help="count 8 seconds, and add groups after 10 busy ones")
    parser.add_argument("--json", action="store_true", help="print the result as JSON")
    arguments = parser.parse_args()
    arguments.seconds = arguments.seconds or (8 if arguments.quick else 60)
    if not 5 <= arguments.share <= 100 or arguments.seconds < 1:
        parser.error("--share must be 5 to 100, and --seconds at least 1")
    sys.path.insert(0, str(PROJECT / "Tests/Scenarios"))
    with ExitStack() as stack:
        result = asyncio.run(run(arguments, stack))
    print(json.dumps(result) if arguments.json else "\n".join(f"{value:8}  {name}" for name, value in result.items()))


if __name__ == "__main__":
    main()
