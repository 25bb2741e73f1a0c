"""Subscriptions in mid-stream, triggers, and a lake that lacks the latest events."""

import base64
import hmac
import json
import subprocess
import time
from pathlib import Path
from unittest import TestCase

import models
from servers import Api, Installation, Json, includes, wait_for
from workload import OWN

from feature_data import partner
from feature_data.jobs import triggered

KEY = b"the key of all webhooks."
SECRET = "whsec_" + base64.b64encode(KEY).decode()
SUBSCRIBED = ("thalweg.instance.", "thalweg.region.", "thalweg.service.", "thalweg.decision.", "order.")
AUDIT, PARTNER = f"{OWN}/subscriptions/audit", f"{OWN}/subscriptions/partner"
TRIGGERS = {
    "paid": {"event": {"type": "order.paid"}},
    "signed": {"webhook": {"secret": SECRET}},
    "uploaded": {"object": {"collection": "inbox", "deduplicateBy": "content"}},
}
INBOUND = {
    "inbound.type": "io.camunda:webhook:1",
    "inbound.context": "orders",
    "inbound.method": "any",
    "inbound.auth.type": "BASIC",
    "inbound.auth.username": "shop",
    "inbound.auth.password": "{{secrets.INBOUND}}",
}
# Where scripts/setup installs the readers of Delta Lake tables.
PYTHON = Path(__file__).resolve().parents[3] / ".build/tools/python/bin/python"
READ_LAKE = """
import json, deltalake, pyarrow.parquet
def column(table, name):
    files = deltalake.DeltaTable(f"lake/{table}").file_uris()
    return [str(value) for file in files for value in pyarrow.parquet.ParquetFile(file).read([name])[name].to_pylist()]
print(json.dumps({table: column(table, name) for table, name in json.loads(input()).items()}), flush=True)
"""
# For each table, the column that identifies a row, the same in an event's data, and the events that add a row.
LAKE_ROWS = {
    "instances": ("process_instance_key", "processInstanceKey", "instance.completed instance.terminated"),
    "elements": ("element_instance_key", "elementInstanceKey", "element.completed element.terminated"),
    "tasks": ("user_task_key", "userTaskKey", "task.completed task.canceled"),
    "incidents": ("incident_key", "incidentKey", "incident.created incident.resolved"),
    "variables": ("variable_key", "variableKey", "variable.created variable.updated variable.removed"),
    "decisions": ("decision_evaluation_key", "decisionEvaluationKey", "decision.evaluated decision.failed"),
}


def signature(identity: str, timestamp: str, body: bytes) -> str:
    return "v1," + base64.b64encode(hmac.digest(KEY, f"{identity}.{timestamp}.".encode() + body, "sha256")).decode()


def emit(api: Api, kind: str, number: int) -> None:
    api.call("POST", f"{OWN}/events", {"type": kind, "source": "/shop", "id": f"{kind}-{number}", "data": number})


def fire_triggers(api: Api, number: int) -> None:
    emit(api, "order.paid", number)
    api.call("PUT", f"{OWN}/objects/inbox/{number}.json", {"number": number})
    identity, now, body = f"call-{number}", str(int(time.time())), str(number).encode()
    headers = {"webhook-id": identity, "webhook-timestamp": now, "webhook-signature": signature(identity, now, body)}
    status, text = Api(api.url).send("POST", f"{OWN}/webhooks/signed", body, headers=headers)
    assert status == 200, text


def read(api: Api, after: str) -> list[Json]:
    events: list[Json] = []
    while True:
        page = api.call("POST", f"{OWN}/events/read", {"after": after, "limit": 10_000})
        events, after = events + page["items"], page["cursor"]
        if not page["hasMore"]:
            return events


def pull_all(api: Api, cursor: str | None = None) -> list[Json]:
    events: list[Json] = []
    while True:
        page = api.call("POST", f"{AUDIT}/pull", {"limit": 10_000} | ({"acknowledge": cursor} if cursor else {}))
        events, cursor = events + page["events"], page["cursor"]
        if not page["hasMore"]:
            return events


def identities(events: list[Json]) -> list[str]:
    """Groups have no order among each other."""
    return sorted(event["id"] for event in events)


def record_webhook(api: Api, receiver: partner.Partner) -> None:
    """Event 1 is a dead letter, 2 is delivered, and the later ones wait."""
    receiver.refused = b"order.shipped-1"
    webhook = {"url": f"{partner.URL}/events", "secret": SECRET, "maxAttempts": 1}
    api.call("PUT", PARTNER, {"types": ["order.shipped"], "webhook": webhook})
    for number in (1, 2):
        emit(api, "order.shipped", number)
    wait_for("the deliveries", lambda: len(receiver.events()) == 2)
    wait_for("the position", lambda: (state := api.call("GET", PARTNER))["deadLetters"] and not state["lagSeconds"])
    api.call("POST", f"{PARTNER}/pause", {})
    emit(api, "order.shipped", 3)


def record(api: Api, receiver: partner.Partner) -> Json:
    for name, trigger in TRIGGERS.items():
        api.call("PUT", f"{OWN}/schedules/{name}", {"processDefinitionId": "empty"} | trigger)
    fire_triggers(api, 1)
    for name in TRIGGERS:
        triggered(api, name, 1)
    api.call("PUT", f"{OWN}/secrets/INBOUND", {"value": "of-the-shop"})
    properties = "".join(f'<zeebe:property name="{name}" value="{text}" />' for name, text in INBOUND.items())
    start = f"<extensionElements><zeebe:properties>{properties}</zeebe:properties></extensionElements>"
    api.deploy({"inbound.bpmn": models.bpmn("inbound", models.chain(start=start))})
    record_webhook(api, receiver)

    api.call("PUT", AUDIT, {"types": [f"{prefix}*" for prefix in SUBSCRIBED], "from": "earliest"})
    first = api.call("POST", f"{AUDIT}/pull", {"limit": 30})
    # The subscriber has this page, and has not acknowledged it yet.
    second = api.call("POST", f"{AUDIT}/pull", {"limit": 20, "acknowledge": first["cursor"]})
    assert first["events"] and second["events"] and second["hasMore"]
    events = read(api, "earliest")

    # A lake that began anew would have this instance again.
    erased = next(event["subject"] for event in events if event["type"] == "thalweg.instance.completed")
    api.call("POST", f"{OWN}/lake/flush", {})
    api.call("POST", f"{OWN}/lake/erasure", {"processInstanceKeys": [erased]})
    return {
        "acknowledged": identities(first["events"]),
        "received": identities(second["events"]),
        "cursor": second["cursor"],
        "events": identities(events),
        "samples": list({event["type"]: event for event in events}.values()),
        "erased": erased,
    }


def record_more(api: Api) -> None:
    emit(api, "order.shipped", 4)


def finish_webhook(test: TestCase, api: Api, receiver: partner.Partner) -> None:
    api.call("POST", f"{PARTNER}/resumption", {})
    emit(api, "order.shipped", 5)
    wait_for("the deliveries", lambda: 5 in [event["data"] for event in receiver.events()])
    api.call("POST", f"{PARTNER}/dead-letters/replay", {})
    wait_for("the dead letter", lambda: not api.call("GET", PARTNER)["deadLetters"])
    # The next test may serve this address.
    api.call("POST", f"{PARTNER}/pause", {})
    test.assertEqual([event["data"] for event in receiver.events()], [3, 4, 5, 1])
    for request in receiver.received("/events"):
        signed = signature(request.headers["webhook-id"], request.headers["webhook-timestamp"], request.body)
        test.assertEqual(request.headers["webhook-signature"], signed)


def check_triggers(test: TestCase, api: Api) -> None:
    fire_triggers(api, 2)
    for name, field, values in (
        ("paid", "data", [1, 2]),
        ("signed", "body", [1, 2]),
        ("uploaded", "name", ["1.json", "2.json"]),
    ):
        test.assertEqual([trigger[field] for trigger in triggered(api, name, 2)], values, name)
    shop = Api(api.url)
    for password, status in (("wrong", 401), ("of-the-shop", 200)):
        shop.authorization = "Basic " + base64.b64encode(f"shop:{password}".encode()).decode()
        test.assertEqual(shop.send("POST", "/inbound/orders", {})[0], status)


def check_subscriber(test: TestCase, api: Api, events: list[Json], notes: Json) -> None:
    """The stream has all its old events, and the subscriber gets exactly those that it has not acknowledged."""
    by_identity = {event["id"]: event for event in events}
    test.assertEqual(len(by_identity), len(events), "An event is in the stream twice.")
    test.assertEqual(set(notes["events"]) - set(by_identity), set())
    for sample in notes["samples"]:
        test.assertTrue(includes(by_identity[sample["id"]], sample), f"{sample}\nis now\n{by_identity[sample['id']]}")
    wanted = [event for event in events if event["type"].startswith(SUBSCRIBED) and event["tenantid"] == "<default>"]
    remaining = set(identities(wanted)) - set(notes["acknowledged"])
    test.assertEqual(identities(api.call("POST", f"{AUDIT}/pull", {"limit": 10_000})["events"]), sorted(remaining))
    test.assertEqual(identities(pull_all(api, notes["cursor"])), sorted(remaining - set(notes["received"])))


def check_lake(test: TestCase, site: Installation, api: Api, events: list[Json], notes: Json) -> None:
    """Each event has its rows exactly once, as another program reads them."""
    api.call("POST", f"{OWN}/lake/flush", {})
    test.assertIsNone(api.call("GET", f"{OWN}/lake")["failure"])
    report = api.call("POST", f"{OWN}/lake/verification", {})
    test.assertTrue(report["isSound"], report)
    with test.subTest("the lake's rows"):
        if not PYTHON.exists():
            test.skipTest("The lake's readers are not installed; run scripts/setup --tests")
        columns = {table: column for table, (column, _, _) in LAKE_ROWS.items()} | {"events": "id", "jobs": "job_key"}
        output = subprocess.check_output([PYTHON, "-c", READ_LAKE], cwd=site.root, input=json.dumps(columns), text=True)
        rows = json.loads(output)
        kept = [event for event in events if event.get("partitionkey") != notes["erased"]]
        for table, (_, field, types) in LAKE_ROWS.items():
            wanted = [event["data"][field] for event in kept if event["type"].removeprefix("thalweg.") in types.split()]
            test.assertEqual(sorted(rows[table]), sorted(wanted), table)
        ended = [event for event in kept if event["type"].startswith("thalweg.job.") and ends_job(event)]
        test.assertEqual(sorted(rows["jobs"]), sorted(event["data"]["jobKey"] for event in ended))
        # Alarms may have added events since the stream was read.
        known = set(identities(events))
        test.assertEqual(sorted(identity for identity in rows["events"] if identity in known), identities(kept))


def ends_job(event: Json) -> bool:
    return event["type"].endswith((".completed", ".canceled")) or bool(event["data"].get("isCaught"))
