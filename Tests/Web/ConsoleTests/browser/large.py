"""Measures the pages of jobs and data on a server that holds much of everything."""

import pathlib
import statistics
import time

from playwright.sync_api import expect
from sending import request, send_many, start_many
from servers import eventually, example

OWN = "/thalweg/v1"
# Notes when a text has come into the page and the frame with it is drawn.
AWAIT_TEXT = """text => { window.seen = new Promise(resolve => new MutationObserver((_, observer) => {
    if (!document.querySelector('.page')?.textContent.includes(text)) return;
    observer.disconnect();
    requestAnimationFrame(() => setTimeout(() => resolve(Date.now())));
}).observe(document, { subtree: true, childList: true, characterData: true })) }"""
OPEN = "async hash => { const begin = Date.now(); location.hash = hash; return await seen - begin }"
# Each with a text that only its data can have put there.
PAGES = {
    "": "Failed runs", "instances?state=all": " found", "runs": "quick", "runs?state=failed": "broken",
    "runs?state=running": "0 runs", "processes": "broken",
    "runs?bundle=rare": "Completed", "bundles": "bundle-0", "bundles/quick": "Completed", "jobs": ", for up to",
    "incidents": "broken", "schedules": "schedule-0", "objects/files": "file-0", "objects/files?name=file-5": "file-5",
    "types": "type-0", "services": "service-0", "subscriptions": "subscription-0", "syncs": "copy",
}  # fmt: skip
YEARLY = {"processDefinitionId": "rare", "cron": "0 3 1 1 *", "timeZone": "UTC"}
SYNC = "{sync: {from: {connection: a, table: t}, to: {connection: b, table: t}}}"


def p95(values):
    return sorted(values)[min(len(values) - 1, int(0.95 * len(values)))]


def deploy(node, files):
    paths = [pathlib.Path(node.folder.name, name) for name in files]
    for path in paths:
        path.write_text(files[path.name])
    for first in range(0, len(paths), 50):
        node.client.deploy(*paths[first : first + 50])


def bundle(name, step="{id: one, set: 1}"):
    return {f"{name}.bundle.yaml": f"{{name: {name}, steps: [{step}]}}"}


def add_runs(node, rows):
    """The oldest runs are a failed one and one of a rare bundle, so that searches for them have to pass all others."""
    deploy(node, bundle("quick") | bundle("rare") | bundle("broken", "{job: work}"))
    node.client.deploy(example("one-task"))
    node.client.fail(node.client.start("broken"), "broken")
    node.client.start("rare")
    start_many(node.port, [{"processDefinitionId": "one-task"}], None, rows // 10)
    start_many(node.port, [{"processDefinitionId": "quick"}], None, rows)


def add_objects(node, rows):
    send_many(node.port, lambda n: request("PUT", f"{OWN}/objects/files/file-{n}", n), rows)


def add_schedules(node, rows):
    send_many(node.port, lambda n: request("PUT", f"{OWN}/schedules/schedule-{n}", YEARLY), rows)


def add_definitions(node, count):
    files = bundle("copy", SYNC)
    for n in range(count):
        files |= bundle(f"bundle-{n}") | {f"type-{n}.schema.json": '{"type": "object"}'}
        files |= {f"service-{n}.service.yaml": "providers: [{name: a, job: a}]"}
        node.client.ask("PUT", f"{OWN}/subscriptions/subscription-{n}", {"types": ["order.*"]})
    deploy(node, files)


def opening_times(node, page, rounds=5):
    page.goto(f"{node.address}/#/about")
    for path, text in PAGES.items():
        lengths = []
        for _ in range(rounds):
            page.evaluate("location.hash = '#/about'")
            expect(page.locator("h1")).to_have_text("About Thalweg")
            page.evaluate(AWAIT_TEXT, text)
            lengths.append(page.evaluate(OPEN, f"#/{path}"))
        yield f"opening #/{path}", f"{statistics.median(lengths):.0f} ms (at most {max(lengths):.0f})", "300 ms"


def change_times(node, page, samples):
    """From the response to a command until its effect is drawn. The names sort first, and differ in each call."""
    api = node.client
    changes = {
        "": lambda name: api.fail(api.start("broken"), name),
        "schedules": lambda name: api.ask("PUT", f"{OWN}/schedules/{name}", YEARLY),
        "objects/files": lambda name: api.ask("PUT", f"{OWN}/objects/files/{name}", 1),
        "types": lambda name: deploy(node, {f"{name}.schema.json": "{}"}),
        "bundles": lambda name: deploy(node, bundle(name)),
        "subscriptions": lambda name: api.ask("PUT", f"{OWN}/subscriptions/{name}", {}),
    }
    for path, change in changes.items():
        page.goto(f"{node.address}/#/{path}")
        expect(page.locator(".page")).to_contain_text(PAGES[path])
        lengths = []
        for number in range(samples):
            name = f"a{10**13 - time.time_ns() // 10**6}"
            page.evaluate(AWAIT_TEXT, name)
            time.sleep(number % 7 / 10)
            change(name)
            committed = time.time() * 1_000
            lengths.append(page.evaluate("window.seen") - committed)
        found = f"{p95(lengths):.0f} ms (median {statistics.median(lengths):.0f})"
        yield f"commit to pixel on #/{path}, p95", found, "1000 ms"


def large_lists(node, page, options):
    rows = options.rows
    eventually(lambda: node.client.ask("GET", f"{OWN}/cluster/status")["featureLevel"] > 1, "the feature level")
    add_runs(node, rows)
    add_objects(node, rows)
    add_schedules(node, rows // 100)
    # A tenant can have 1,000 subscriptions, and the measurement adds some.
    add_definitions(node, min(900, max(1, rows // 1_000)))
    yield "runs, and as many objects", f"{rows:,}", ""
    yield from opening_times(node, page)
    yield from change_times(node, page, min(options.samples, 40))
