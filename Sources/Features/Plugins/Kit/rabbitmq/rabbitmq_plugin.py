"""Reads from and publishes to RabbitMQ, over AMQP 0-9-1."""

import time
from contextlib import closing
from typing import Any

from broker_access import Pool
from broker_messages import CONTENT_TYPES, Feed, Message, body_of, spooled, text_of
from rabbitmq_client import Session, explained, pika
from thalweg_plugin import Call, Failure, Job, Plugin, Row, Trigger

plugin = Plugin(decimals=True)
sessions = Pool(Session)
_LAG_SECONDS = 3
# With so many messages that cannot be stored, it takes no more.
_HELD_LIMIT = 100
_PROPERTIES = {
    "messageId": "message_id",
    "correlationId": "correlation_id",
    "replyTo": "reply_to",
    "type": "type",
    "contentType": "content_type",
    "contentEncoding": "content_encoding",
    "priority": "priority",
    "expiration": "expiration",
    "timestamp": "timestamp",
    "userId": "user_id",
    "appId": "app_id",
}


class Consumer:
    """Never holds more messages than the trigger has room for.

    RabbitMQ closes a channel whose messages wait too long, and a quorum queue drops those that come back too often.
    """

    def __init__(self, trigger: Trigger, session: Session) -> None:
        self._trigger = trigger
        self._session = session
        self._channel = session.channel
        self._queue: str = trigger.settings["queue"]
        self._inbox: list[Message] = []
        self._next_report = 0.0
        host = trigger.connection.settings["virtualHost"]
        self._scope = f"{self._queue}/" if host == "/" else f"{host}/{self._queue}/"
        self._feed = Feed(trigger, self._pump)
        self._channel.add_on_cancel_callback(self._on_cancel)
        session.receive(self._on_message)

    def run(self) -> None:
        pause = 0.0
        while True:
            self._pump(pause)
            self._acknowledge(self._commit())
            if window := self._room():
                self._consume(window)
            pause = 0 if window else min(1, 2 * pause + 0.02)

    def _room(self) -> int:
        if len(self._feed.held) >= _HELD_LIMIT:
            return 0
        return min(int(self._trigger.settings["prefetch"]), self._feed.room())

    def _consume(self, window: int) -> None:
        """Returns when the window no longer suits the room, or a held message has taken a place in it."""
        held = len(self._feed.held)
        self._channel.basic_qos(prefetch_count=window)
        consumer = self._channel.basic_consume(self._queue, lambda *_: None)
        while True:
            while not self._inbox and not self._feed.is_retry_due:
                self._pump(0.5)
            self._gather(window)
            done = self._commit()
            if len(self._feed.held) != held or not self._suits(window):
                break
            self._acknowledge(done)
        # An acknowledgement would bring more.
        self._channel.basic_cancel(consumer)
        self._acknowledge(done)

    def _suits(self, window: int) -> bool:
        try:
            return window <= self._room() < 2 * window
        except Failure:
            # As at a quota. It fails again once no message is unacknowledged.
            return False

    def _gather(self, count: int) -> None:
        before = -1
        while before < len(self._inbox) < count:
            before = len(self._inbox)
            self._pump(0.002)

    def _commit(self) -> list[int]:
        """Returns the tags to acknowledge."""
        batch = self._inbox
        self._inbox = []
        return [message.receipt for message in self._feed.settle(batch)]

    def _acknowledge(self, tags: list[int]) -> None:
        if self._feed.held:
            for tag in tags:
                self._channel.basic_ack(tag)
        elif tags:
            self._channel.basic_ack(max(tags), multiple=True)

    def _pump(self, seconds: float = 0) -> None:
        self._trigger.check_cancelled()
        self._session.pump(seconds)
        if time.monotonic() >= self._next_report:
            self._next_report = time.monotonic() + _LAG_SECONDS
            self._feed.show(self._channel.queue_declare(self._queue, passive=True).method.message_count)
            self._trigger.healthy()

    def _on_cancel(self, _: Any) -> None:
        raise Failure("BROKER", f"RabbitMQ has cancelled the consumer. Check that the queue '{self._queue}' exists.")

    def _on_message(self, delivery: Any, properties: Any, body: bytes) -> None:
        given = {name: getattr(properties, attribute) for name, attribute in _PROPERTIES.items()}
        fields = {
            "queue": self._queue,
            "exchange": delivery.exchange,
            "routingKey": delivery.routing_key,
            "redelivered": delivery.redelivered,
            "headers": properties.headers or {},
            "properties": {name: value for name, value in given.items() if value is not None},
        }
        identity = properties.message_id or None
        identity = identity.hex() if isinstance(identity, bytes) else identity
        message = Message(spooled(body), fields, identity, self._scope, receipt=delivery.delivery_tag)
        if "x-stream-offset" in fields["headers"]:
            message.failure = "It comes from a stream, where the trigger misses messages. Use a classic or quorum queue."
        if not self._inbox:
            self._session.wake()
        self._inbox.append(message)


@plugin.connection_test("broker")
def test(call: Call) -> str:
    with explained(), closing(Session(call.connection)):
        return f"logged in to the virtual host '{call.connection.settings['virtualHost']}'"


@plugin.trigger("messages")
def messages(trigger: Trigger) -> None:
    with explained(), closing(Session(trigger.connection)) as session:
        Consumer(trigger, session).run()


@plugin.job("publish")
def publish(job: Job) -> Row:
    given = job.arguments
    body = body_of(job)
    named = {"messageId": job.idempotency_key, "contentType": CONTENT_TYPES[given["format"]]}
    named |= {name: value for name, value in given.get("properties", {}).items() if value is not None}
    values = {_PROPERTIES[name]: int(value) if name == "priority" else text_of(value) for name, value in named.items()}
    properties = pika.BasicProperties(delivery_mode=2, headers=given.get("headers"), **values)
    with explained(), sessions.client(job.connection) as session:
        session.publish(given["exchange"], given["routingKey"], body, properties)
    return {"messageId": properties.message_id}


if __name__ == "__main__":
    plugin.run()
