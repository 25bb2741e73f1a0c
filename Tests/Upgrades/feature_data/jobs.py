"""A plug-in, watched triggers, and built-in jobs that wait for a runner with connections and secrets."""

import io
import json
import subprocess
import zipfile
from collections.abc import Iterator
from contextlib import contextmanager
from unittest import TestCase

import models
from servers import Api, Installation, Json, wait_for
from workload import OWN

from feature_data import partner
from feature_data.cases import create, variables_of
from feature_data.copies import result, sql

WATCHED = {
    "prices": {"database": {"connection": "prices", "table": "price"}},
    "ticks": {"plugin": {"trigger": "acme.tick"}},
}
MANIFEST = {"id": "acme", "version": "1.0.0", "protocol": 1, "command": ["python3", "main.py"]}
PARTS = {
    "limits": {"responseSeconds": 120},
    "jobs": {"hello": {}},
    "triggers": {"tick": {}},
    "connectionTypes": {"api": {"secrets": {"required": ["token"]}}},
}
PROGRAM = """
import os
from thalweg_plugin import Plugin

plugin = Plugin()

@plugin.job("hello")
def hello(job):
    job.log("Grüße")
    return {"id": os.environ.get("THALWEG_PLUGIN"), "reversed": job.connection.secrets["token"][::-1]}

@plugin.trigger("tick")
def tick(trigger):
    trigger.emit(f"after-{trigger.cursor}", {"after": trigger.cursor})
    trigger.save_cursor(1)
    while True:
        trigger.healthy()
        trigger.sleep(1)

plugin.run()
"""
GREETING = {"id": "greeting", "acme.hello": {"connection": "acme"}}
BUNDLES = {
    "greet": [GREETING],
    "call-out": [{"http": {"connection": "partner", "url": "orders", "body": {"note": "Grüße"}}}, GREETING],
}
CONNECTIONS = {
    "acme": {"type": "acme.api", "secrets": {"token": "sesame"}},
    "prices": {"type": "sqlite", "settings": {"path": "prices.db"}},
    "partner": {
        "type": "http",
        "settings": {"url": partner.URL, "auth": "bearer"},
        "secrets": {"token": "of-the-connection"},
    },
}
# These are listed, and never used.
SERVERS = {
    "postgres": {"host": "db.invalid", "database": "erp"},
    "smtp": {"url": "smtps://mail.invalid", "from": "ada@mail.invalid"},
    "imap": {"url": "imaps://mail.invalid"},
    "webdav": {"url": "https://files.invalid/dav"},
}
INPUTS = {
    "url": f"{partner.URL}/connector",
    "method": "GET",
    "authentication.type": "bearer",
    "authentication.token": "{{secrets.PARTNER}}",
}


@contextmanager
def runner(site: Installation, api: Api, *options: str, lease: str = "10m") -> Iterator[None]:
    """A standalone runner, which is killed at the end. With a long lease, a busy machine makes no job run twice."""
    (site.root / "files").mkdir(exist_ok=True)
    command = [str(site.binary), "runner", "--url", api.url, "--camunda-connectors", "--lease", lease, *options]
    command += ["--allow-folder", str(site.root / "files"), "--allow-host", partner.HOST]
    log = site.root / "runner.log"
    with log.open("w") as output:
        environment = site.environment | {"THALWEG_TOKEN": api.token}
        process = subprocess.Popen(command, cwd=site.root, env=environment, stdout=output, stderr=output)
    try:
        yield
    except (AssertionError, TimeoutError) as error:
        error.add_note(f"The runner's log:\n{log.read_text()}")
        raise
    finally:
        process.kill()
        process.wait()


def install_plugin(site: Installation, api: Api) -> None:
    """The package has the SDK of the release that installs it."""
    site.run("plugins", "new", "acme")
    content = io.BytesIO()
    with zipfile.ZipFile(content, "w", zipfile.ZIP_DEFLATED) as archive:
        archive.writestr("plugin.json", json.dumps(MANIFEST | PARTS))
        archive.writestr("main.py", PROGRAM)
        archive.write(site.root / "acme/thalweg_plugin.py", "thalweg_plugin.py")
    api.call("POST", f"{OWN}/plugins", content.getvalue(), "application/zip")
    api.call("POST", f"{OWN}/plugins/acme/enable", {})
    for name, connection in CONNECTIONS.items():
        api.call("PUT", f"{OWN}/connections/{name}", connection)
    api.deploy({f"{name}.bundle.yaml": json.dumps({"name": name, "steps": steps}) for name, steps in BUNDLES.items()})


def triggered(api: Api, schedule: str, count: int) -> list[Json]:
    """Waits for so many runs, and returns the variable `trigger` of all runs, oldest first."""

    def attempt() -> list[Json] | None:
        runs = api.search(f"{OWN}/schedule-runs", scheduleName=schedule)
        return runs if len(runs) >= count and all(run["state"] == "COMPLETED" for run in runs) else None

    runs = sorted(wait_for(f"{count} runs of {schedule}", attempt), key=lambda run: int(run["runKey"]))
    return [variables_of(api, run["processInstanceKey"])["trigger"] for run in runs]


def record_with_runner(site: Installation, api: Api) -> None:
    prices = site.root / "files/prices.db"
    sql(prices, "create table price (id integer primary key)")
    install_plugin(site, api)
    result(api, create(api, "greet"))
    for name, trigger in WATCHED.items():
        api.call("PUT", f"{OWN}/schedules/{name}", {"processDefinitionId": "empty"} | trigger)
    wait_for("the watch", lambda: len(sql(prices, "select 1 from sqlite_master where type = 'trigger'")) == 3)
    sql(prices, "insert into price values (1)")
    for name in WATCHED:
        triggered(api, name, 1)


def record(site: Installation, api: Api) -> Json:
    """No runner is running, so this change and these jobs wait."""
    assert [len(triggered(api, name, 1)) for name in WATCHED] == [1, 1]
    sql(site.root / "files/prices.db", "insert into price values (2)")
    for kind, settings in SERVERS.items():
        settings = settings | {"user": "ada"}
        api.call(
            "PUT", f"{OWN}/connections/{kind}", {"type": kind, "settings": settings, "secrets": {"password": "hidden"}}
        )
    secret = {"value": "of-the-secret", "hosts": [f"{partner.HOST}:{partner.PORT}"], "processes": ["connector"]}
    api.call("PUT", f"{OWN}/secrets/PARTNER", secret)
    inputs = "".join(f'<zeebe:input target="{name}" source="{text}" />' for name, text in INPUTS.items())
    task = models.job(kind="io.camunda:http-json:1", extensions=f"<zeebe:ioMapping>{inputs}</zeebe:ioMapping>")
    api.deploy({"connector.bpmn": models.bpmn("connector", models.chain(task))})
    api.call("POST", f"{OWN}/runners/heartbeat", {"token": "0123456789abcdef", "name": "plant"})
    api.call("POST", f"{OWN}/runners/plant/pause", {})
    return {name: create(api, name) for name in ("call-out", "connector")}


def check_runner_list(test: TestCase, api: Api) -> None:
    """Must precede the next runner's report, which drops those that have been silent for a day."""
    test.assertEqual([item["isPaused"] for item in api.search(f"{OWN}/runners") if item["name"] == "plant"], [True])


def finish(test: TestCase, api: Api, receiver: partner.Partner, runs: Json) -> None:
    test.assertEqual(result(api, runs["call-out"])["greeting"], {"id": "acme", "reversed": "emases"})
    result(api, runs["connector"])
    for path, token in (("/orders", "of-the-connection"), ("/connector", "of-the-secret")):
        test.assertEqual([request.headers["Authorization"] for request in receiver.received(path)], [f"Bearer {token}"])
    test.assertEqual([trigger["after"] for trigger in triggered(api, "ticks", 2)], [None, 1])
    changes = [trigger["changes"] for trigger in triggered(api, "prices", 2)]
    test.assertEqual([[change["key"] for change in run] for run in changes], [[{"id": 1}], [{"id": 2}]])
