"""Measures the console against a server of its own: scripts/bench console."""

import argparse
import contextlib
import multiprocessing
import os
import pathlib
import select
import socket
import statistics
import time

from playwright.sync_api import expect

from bare import BareBrowser
from browser import new_page
from endurance import SLACK, growth
from large import AWAIT_TEXT, OPEN, large_lists, p95
from sending import start_many
from servers import Node, chain, eventually, example, model

STRAIGHT = model("load", '<startEvent id="s"/><sequenceFlow id="f" sourceRef="s" targetRef="e"/><endEvent id="e"/>')
LOAD = [{"processDefinitionId": "load", "variables": {"orderId": "7", "total": 40}}]
# Instances that one of two servers gets at a time.
TURN = 4_000


def listen(port, count=19):
    """Reads unfiltered streams with as little work as can be, and ends when one of them does."""
    lines = [socket.create_connection(("127.0.0.1", port)) for _ in range(count)]
    for line in lines:
        line.sendall(b"GET /thalweg/v1/events HTTP/1.1\r\nHost: localhost\r\n\r\n")
        assert line.recv(65_536).startswith(b"HTTP/1.1 200")
    while all(line.recv(1 << 20) for line in select.select(lines, [], [])[0]):
        time.sleep(0.05)


@contextlib.contextmanager
def beside(target, *arguments):
    process = multiprocessing.Process(target=target, args=arguments)
    process.start()
    try:
        yield
        assert process.is_alive(), f"{target.__name__} has ended early"
    finally:
        process.kill()


def processor_seconds(node):
    fields = pathlib.Path(f"/proc/{node.process.pid}/stat").read_text().rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def cost_of_listeners(node, _, options):
    """Two servers get the same load in short turns, so that whatever else slows the machine slows both alike."""

    def both(pair, turns):
        before = [processor_seconds(one) for one in pair]
        for _ in range(turns):
            for one in pair:
                start_many(one.port, LOAD, multiprocessing.Value("q"), TURN)
        return [processor_seconds(one) - seconds for one, seconds in zip(pair, before)]

    with Node() as other:
        pair, shares, begin = [node, other], [], time.monotonic()
        for one in pair:
            one.client.deploy(STRAIGHT)
        both(pair, 3)
        yield "load, instances a second", f"{6 * TURN / (time.monotonic() - begin):.0f}", ""
        for _ in range(options.rounds):
            with beside(listen, pair[0].port):
                both(pair, 1)
                heard, alone = both(pair, options.turns)
            shares.append(1 - alone / heard)
            pair.reverse()
            # A node reads on for ten seconds after the last listener has left.
            time.sleep(11)
    spread = f"{statistics.mean(shares):.1%} ({min(shares):.1%} to {max(shares):.1%})"
    yield "19 event clients, share of the node's processor time", spread, "5%"


def commit_to_pixel(node, page, options):
    """From before a job is failed until the incident is drawn: the command's own time is included."""
    api, lengths = node.client, []
    instance = api.start("one-task")
    job = api.job(instance)
    page.goto(f"{node.address}/#/instance/{instance}")
    with beside(listen, node.port):
        for number in range(options.samples):
            expect(page.locator(".drawing .is-active:not(.has-incident)").first).to_be_visible()
            expect(page.locator(".card.is-bad")).to_have_count(0)
            page.evaluate(AWAIT_TEXT, f"probe {number}.")
            time.sleep(number % 7 / 20)
            begin = time.time() * 1_000
            api.ask("POST", f"/v2/jobs/{job}/failure", {"retries": 0, "errorMessage": f"probe {number}."})
            lengths.append(page.evaluate("window.seen") - begin)
            incident = api.search("incidents", processInstanceKey=instance, state="ACTIVE")[0]["incidentKey"]
            api.ask("PATCH", f"/v2/jobs/{job}", {"changeset": {"retries": 1}})
            api.ask("POST", f"/v2/incidents/{incident}/resolution", {})
    page.goto("about:blank")
    yield (
        "commit to pixel under load, p95",
        f"{p95(lengths):.0f} ms (median {statistics.median(lengths):.0f})",
        "1000 ms",
    )


def first_page(node, _, options):
    node.client.deploy(example("one-task"))
    lengths = []
    with BareBrowser() as browser:
        for _ in range(7):
            browser.new_tab()
            browser.send("Page.addScriptToEvaluateOnNewDocument", source=f"({AWAIT_TEXT})('Overview')")
            # Until the browser has started what a new profile needs.
            time.sleep(1)
            browser.send("Page.navigate", url=node.address)
            lengths.append(browser.evaluate("seen.then(time => time - performance.timeOrigin)"))
            size = browser.evaluate("performance.getEntries().reduce((sum, one) => sum + (one.transferSize ?? 0), 0)")
    yield "first page, bytes with its data", f"{size / 1_000:.0f} KB", "300 KB"
    spread = f"{statistics.median(lengths):.0f} ms ({min(lengths):.0f} to {max(lengths):.0f})"
    yield "first page, until it is drawn", spread, "500 ms"


def list_page(node, page, count):
    lengths = []
    page.goto(f"{node.address}/#/about")
    for _ in range(5):
        page.evaluate("location.hash = '#/about'")
        expect(page.locator("h1")).to_have_text("About Thalweg")
        page.evaluate(AWAIT_TEXT, " found")
        lengths.append(page.evaluate(OPEN, "#/instances?state=all"))
    yield f"list page over {count:,} instances", f"{statistics.median(lengths):.0f} ms", "300 ms"


def large_diagram(node, _, options):
    key = node.client.deploy(chain("large", 298))["large"]
    bodies = [{"processDefinitionId": "large", "variables": {"n": n}} for n in range(1, 298)]
    start_many(node.port, bodies, multiprocessing.Value("q"), options.tokens)
    changed = """new Promise(resolve => new MutationObserver((_, observer) => {
        observer.disconnect();
        requestAnimationFrame(() => setTimeout(resolve));
    }).observe(document.querySelector('[data-element=t0]'), { attributeFilter: ['aria-label'] }))"""
    lengths = []
    with BareBrowser() as browser:

        def busy():
            metrics = browser.send("Performance.getMetrics")["metrics"]
            return next(item["value"] for item in metrics if item["name"] == "TaskDuration")

        browser.new_tab()
        browser.send("Page.navigate", url=f"{node.address}/#/process/{key}")
        eventually(lambda: browser.evaluate("document.querySelectorAll('.badge-active').length") == 297)
        # The other pages are fetched once, soon after the first one.
        eventually(lambda: browser.evaluate("performance.getEntries().some(one => /about.mjs/.test(one.name))"))
        browser.send("Performance.enable", timeDomain="threadTicks")
        for _ in range(options.samples):
            browser.evaluate(f"void (window.seen = {changed})")
            before = busy()
            node.client.start("large", n=0)
            browser.evaluate("window.seen")
            lengths.append((busy() - before) * 1_000)
    name = f"300 elements, {options.tokens:,} tokens: main thread an update, p95"
    yield name, f"{p95(lengths):.0f} ms (median {statistics.median(lengths):.0f})", "33 ms"


def open_tab(node, page, options):
    node.client.deploy(example("one-task"))
    page.goto(f"{node.address}/#/about")
    grown = growth(page, node.client, options.hours)
    for name, title in [("dataBytes", "bytes of data"), ("nodes", "nodes"), ("jsEventListeners", "listeners")]:
        yield f"a tab open for {options.hours} h: more {title}", f"{grown[name]:,}", f"{SLACK[name]:,}"


def under_load(node, page, options):
    started = multiprocessing.Value("q")
    node.client.deploy(STRAIGHT, example("one-task"))
    if "pixel" in options.only:
        with beside(start_many, node.port, LOAD, started):
            time.sleep(2)
            yield from commit_to_pixel(node, page, options)
    if "list" in options.only:
        count = max(options.instances, started.value)
        start_many(node.port, LOAD, multiprocessing.Value("q", started.value), count)
        yield from list_page(node, page, count)


# Each has a server and a tab of its own.
PARTS = {
    ("first",): first_page,
    ("clients",): cost_of_listeners,
    ("pixel", "list"): under_load,
    ("large",): large_lists,
    ("diagram",): large_diagram,
    ("tab",): open_tab,
}


def measure(options):
    for names, part in PARTS.items():
        if set(names) & set(options.only):
            with Node() as node, contextlib.closing(new_page()) as page:
                yield from part(node, page, options)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(prog="scripts/bench console", description=__doc__)
    parser.add_argument(
        "--quick", action="store_true", help="short turns, few samples, no more instances than the load makes"
    )
    parser.add_argument("--tokens", type=int, default=10_000, help="instances on the large diagram")
    parser.add_argument("--rows", type=int, help="runs, and objects, behind the large lists (a million; quick: 10,000)")
    every = [name for names in PARTS for name in names]
    parser.add_argument("--only", nargs="+", choices=every, default=every, help="leave out the other measurements")
    options = parser.parse_args()
    sizes = (2, 10, 15, 0, 1) if options.quick else (4, 20, 100, 1_000_000, 8)
    options.rounds, options.turns, options.samples, options.instances, options.hours = sizes
    options.rows = options.rows or options.instances or 10_000
    # No child inherits the threads and pipes by which the browser is driven.
    multiprocessing.set_start_method("spawn")
    print(f"{'measurement':<60}{'found':<28}at most")
    for row in measure(options):
        print("{:<60}{:<28}{}".format(*row), flush=True)
