"""Whether a pulling subscriber keeps up with full load, the time from commit to webhook, and what dead subscribers cost.

The load, the subscriber and the receiver run on the same machine as the nodes.
"""

import argparse
import http.client
import json
import statistics
import subprocess
import sys
import threading
import time
from concurrent.futures import ProcessPoolExecutor, ThreadPoolExecutor
from contextlib import ExitStack, closing
from datetime import datetime
from functools import partial
from importlib import import_module
from pathlib import Path
from typing import Any

PROJECT = Path(__file__).resolve().parents[2]
PROCESSES, CONNECTIONS = 2, 16
# Of the model: the instance's creation and completion, and two for each of its four elements.
EVENTS_PER_INSTANCE = 10
TYPES = ["thalweg.instance.*", "thalweg.element.*"]


def start_instances(url: str, seconds: float, pause: float = 0) -> int:
    body, count = json.dumps({"processDefinitionId": "quick"}), 0
    end = time.monotonic() + seconds
    with closing(http.client.HTTPConnection(url.removeprefix("http://"))) as connection:
        while time.monotonic() < end:
            connection.request("POST", "/v2/process-instances", body, {"Content-Type": "application/json"})
            response = connection.getresponse()
            response.read()
            count += response.status == 200
            time.sleep(pause)
    return count


def start_side_by_side(seconds: float, url: str) -> int:
    with ThreadPoolExecutor(CONNECTIONS) as pool:
        return sum(pool.map(start_instances, [url] * CONNECTIONS, [seconds] * CONNECTIONS))


def load(url: str, seconds: float) -> int:
    """Starts as many instances as it can, and returns their number."""
    with ProcessPoolExecutor(PROCESSES) as pool:
        return sum(pool.map(partial(start_side_by_side, seconds), [url] * PROCESSES))


def measure_pulling(thalweg: Any, subscribers: Any, seconds: float) -> None:
    subscribers.subscribe(thalweg.api, "pulled", types=TYPES)
    command = [thalweg.binary, "subscriptions", "pull", "pulled", "--json", "--follow", "--url", thalweg.api.url]
    lines = 0
    # In a session of its own, as each node is. Linux shares the processors between sessions first.
    with subprocess.Popen(
        command, env=thalweg.environment, stdout=subprocess.PIPE, bufsize=0, start_new_session=True
    ) as puller:

        def count_lines() -> None:
            nonlocal lines
            while puller.stdout and (piece := puller.stdout.read(1 << 20)):
                lines += piece.count(b"\n")

        counter = threading.Thread(target=count_lines)
        counter.start()
        try:
            written = load(thalweg.api.url, seconds) * EVENTS_PER_INSTANCE
            share, end = lines / written, time.monotonic()
            import_module("harness").wait_for("the subscriber", lambda: lines >= written)
            late = time.monotonic() - end
        finally:
            puller.terminate()
            counter.join()
    thalweg.cli("subscriptions", "delete", "pulled", "--discard-unread")
    print(f"Pulling: {written / seconds:,.0f} events/s written, {share:.1%} of them received when the load ends,")
    print(f"  and the rest {late:.2f} s later (aim: keeps up)")


def measure_webhook(thalweg: Any, subscribers: Any, seconds: float, cleanup: ExitStack) -> None:
    receiver = subscribers.Receiver(cleanup.callback)
    subscribers.subscribe(thalweg.api, "posted", types=["thalweg.instance.completed"], webhook={"url": receiver.url})
    count = start_instances(thalweg.api.url, seconds, pause=0.01)
    receiver.wait_for(count)
    thalweg.cli("subscriptions", "delete", "posted", "--discard-unread")
    # An event's time is taken before its commit, so this includes the commit.
    delays = [request.time - datetime.fromisoformat(request.event["time"]).timestamp() for request in receiver.requests]
    cuts = statistics.quantiles(delays, n=100)
    print(f"Commit to webhook, {count / seconds:.0f} events/s: p50 {cuts[49] * 1e3:.0f} ms, p95 {cuts[94] * 1e3:.0f} ms (aim: 100)")


def measure_dead_subscribers(thalweg: Any, subscribers: Any, seconds: float, cleanup: ExitStack) -> None:
    """Takes turns, because the rate drifts as the history grows."""
    release = threading.Event()
    hanging = subscribers.Receiver(cleanup.callback, lambda event: release.wait() and 503)
    failing = subscribers.Receiver(cleanup.callback, lambda event: 503)
    cleanup.callback(release.set)
    dead = {"absent": {}, "hanging": {"webhook": {"url": hanging.url}}, "failing": {"webhook": {"url": failing.url}}}
    counts = {False: 0, True: 0}
    for has_dead in (False, True, True, False):
        for name, settings in dead.items() if has_dead else []:
            subscribers.subscribe(thalweg.api, name, **settings)
        counts[has_dead] += load(thalweg.api.url, seconds / 2)
        for name in dead if has_dead else []:
            thalweg.cli("subscriptions", "delete", name, "--discard-unread")
    print(f"Instances/s: {counts[False] / seconds:,.0f} without subscribers, {counts[True] / seconds:,.0f} with three dead ones,")
    print(f"  ratio {counts[True] / counts[False]:.2f} (aim: 1)")


def main() -> None:
    parser = argparse.ArgumentParser(prog="scripts/bench subscriptions", description=__doc__)
    parser.add_argument("--quick", action="store_true", help="one node and 5 s for each figure, instead of three and 30 s")
    nodes, seconds = (1, 5) if parser.parse_args().quick else (3, 30)
    sys.path.append(str(PROJECT / "Tests/Scenarios"))
    harness, subscribers = import_module("harness"), import_module("subscribers")
    with ExitStack() as cleanup:
        thalweg = harness.start_thalweg(cleanup.callback, nodes=nodes, runner=False, options=subscribers.ALLOW_LOOPBACK)
        thalweg.api.deploy({"quick.bpmn": subscribers.model("quick")})
        measure_webhook(thalweg, subscribers, seconds, cleanup)
        measure_pulling(thalweg, subscribers, seconds)
        measure_dead_subscribers(thalweg, subscribers, seconds, cleanup)


if __name__ == "__main__":
    main()
