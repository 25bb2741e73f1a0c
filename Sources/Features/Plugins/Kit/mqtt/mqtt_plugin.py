"""Reads from and publishes to an MQTT broker, with QoS 1."""

import re
import time
from contextlib import closing
from itertools import combinations, zip_longest
from typing import Any

from broker_access import Pool
from broker_messages import BATCH_COUNT, CONTENT_TYPES, Feed, Message, body_of, grouped, text_headers
from mqtt_client import Session, new_client_id
from thalweg_plugin import Call, Failure, Job, Plugin, Row, Trigger

plugin = Plugin(decimals=True)
sessions = Pool(Session)
_PROPERTIES = {"contentType": "ContentType", "responseTopic": "ResponseTopic", "correlationData": "CorrelationData"}


def _message(received: Any) -> Message:
    properties = getattr(received, "properties", None)
    fields = {
        "topic": received.topic,
        "qos": received.qos,
        "retained": bool(received.retain),
        "redelivered": bool(received.dup),
        "headers": grouped(getattr(properties, "UserProperty", [])),
        "properties": {name: getattr(properties, own) for name, own in _PROPERTIES.items() if hasattr(properties, own)},
    }
    failure = getattr(properties, "failure", None)
    return Message(received.payload, fields, scope=f"{received.topic}#", failure=failure, receipt=received)


def _next_batch(session: Session) -> list[Any]:
    """What has arrived, after a short wait for the first message."""
    while (count := len(session.inbox)) < BATCH_COUNT:
        session.pump(0 if count else 0.5)
        if len(session.inbox) == count:
            break
    batch = session.inbox
    session.inbox = []
    return batch


def _resume(trigger: Trigger) -> Session:
    # In the cursor it is the same on all runners, and differs between schedules, tenants and installations.
    if not trigger.cursor:
        trigger.save_cursor({"clientId": new_client_id()})
    client_id = trigger.settings.get("clientId") or trigger.cursor["clientId"]
    expiry = int(trigger.settings["sessionDays"]) * 86_400
    session = Session(trigger.connection, client_id, expiry)
    if session.was_known or not trigger.cursor.get("topics"):
        return session
    # If this watcher ended before its report is committed, the new session would hide the loss from the next one.
    session.close()
    Session(trigger.connection, client_id).close()
    Feed(trigger, trigger.check_cancelled).report_loss(
        f"The broker has forgotten the client '{client_id}', so messages from before now may be lost. "
        "Check the broker's persistence, then discard this dead letter."
    )
    return Session(trigger.connection, client_id, expiry)


def _overlap(*filters: str) -> bool:
    """Whether a topic can match both filters."""
    one, other = (re.sub(r"^\$share/[^/]+/", "", text) for text in filters)
    # A wildcard does not match a leading $.
    if one.startswith("$") != other.startswith("$"):
        return False
    for levels in zip_longest(one.split("/"), other.split("/")):
        if "#" in levels:
            return True
        if None in levels or (levels[0] != levels[1] and "+" not in levels):
            return False
    return True


def _filters(settings: Row) -> list[str]:
    """A broker may send a message once for each filter that it matches, and only an id reveals the copies."""
    given = settings["topic"]
    filters = [given] if isinstance(given, str) else sorted(set(given))
    if settings.get("idFrom", "none") == "none":
        for one, other in combinations(filters, 2):
            if _overlap(one, other):
                text = f"A message that matches both '{one}' and '{other}' can start two runs."
                raise Failure("INVALID", f"{text} Change a filter, or set 'idFrom'.", final=True)
    return filters


def _subscribe(trigger: Trigger, session: Session, topics: list[str]) -> None:
    earlier = trigger.cursor.get("topics", [])
    trigger.save_cursor(trigger.cursor | {"topics": sorted({*earlier, *topics})})
    for topic in topics:
        session.subscribe(topic, wants_retained=trigger.settings["retained"])
    for topic in sorted(set(earlier) - set(topics)):
        session.unsubscribe(topic)
    trigger.save_cursor(trigger.cursor | {"topics": sorted(topics)})


@plugin.trigger("messages")
def messages(trigger: Trigger) -> None:
    settings = trigger.settings
    filters = _filters(settings)
    with closing(_resume(trigger)) as session:
        feed = Feed(trigger, session.keep_alive)
        _subscribe(trigger, session, filters)
        next_report = 0.0
        while True:
            batch = _next_batch(session)
            earlier = [message.receipt for message in feed.held]
            feed.settle([_message(one) for one in batch if settings["retained"] or not one.retain])
            for one in earlier + batch:
                if not any(one is message.receipt for message in feed.held):
                    session.acknowledge(one)
            if time.monotonic() >= next_report:
                next_report = time.monotonic() + 0.5
                session.keep_alive()
                trigger.healthy()
                feed.show()


@plugin.connection_test("broker")
def test(call: Call) -> str:
    with closing(Session(call.connection)):
        return f"connected with MQTT {call.connection.settings['version']}"


@plugin.job("publish")
def publish(job: Job) -> Row:
    given = job.arguments
    body = body_of(job)
    if given.get("headers") and job.connection.settings["version"] != "5":
        raise Failure("INVALID", "MQTT 3.1.1 has no headers. Leave them out, or use version 5.", final=True)
    properties = {"UserProperty": text_headers(job), "ContentType": CONTENT_TYPES[given["format"]]}
    with sessions.client(job.connection) as session:
        is_unheard = session.publish(given["topic"], body, retain=given["retain"], **properties)
    if is_unheard:
        job.log(f"Nobody has subscribed to '{given['topic']}'.")
    return {"topic": given["topic"], "noSubscribers": is_unheard}


if __name__ == "__main__":
    plugin.run()
