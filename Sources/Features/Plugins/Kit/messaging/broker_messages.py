"""Turns a broker's messages into the events of a trigger, and a job's arguments into a message."""

import base64
import hashlib
import json
import math
import os
import re
import tempfile
import threading
import time
import uuid
import weakref
from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from concurrent.futures import Future, wait
from dataclasses import dataclass
from decimal import Decimal
from pathlib import Path
from typing import Any, TypeVar

from thalweg_plugin import Failure, Job, Json, Row, Trigger, dumps

BATCH_COUNT = 100
BATCH_BYTES = 4 << 20
KEY_HEADER = "idempotency-key"
RETRY_SECONDS = 10
_SPOOLED_BYTES = 64 << 10
# An event may have 2,944 KiB, and 50 levels.
_INLINE_BYTES = 2900 << 10
_DEPTH = 45
_PARSED_BYTES = 4 << 20
_NUMBER_LENGTH = 900
_SURROGATE = re.compile(r"[\ud800-\udfff]")
_Value = TypeVar("_Value")


class Spooled:
    """A body on disk. Brokers limit the number of messages that they send ahead, but not their bytes."""

    def __init__(self, data: bytes) -> None:
        descriptor, self._path = tempfile.mkstemp(prefix="message-")
        weakref.finalize(self, os.unlink, self._path)
        with open(descriptor, "wb") as file:
            file.write(data)

    def read(self) -> bytes:
        return Path(self._path).read_bytes()


def spooled(body: bytes) -> bytes | Spooled:
    return Spooled(body) if len(body) > _SPOOLED_BYTES else body


@dataclass(eq=False)
class Message:
    body: bytes | Spooled | None
    fields: Row
    """The other members of the variable `trigger`. They may contain bytes."""
    id: str | None = None
    scope: str = ""
    """Equal ids in different scopes are different messages."""
    position: Row | None = None
    """What it changes in the cursor, if the cursor prevents its repetition."""
    failure: str | None = None
    receipt: Any = None
    """What acknowledges it."""
    partition: tuple[str, int] | None = None
    """If it has to wait, so do the later messages of this partition."""

    def content(self) -> bytes | None:
        return self.body.read() if isinstance(self.body, Spooled) else self.body


def _base64(data: bytes) -> str:
    return base64.b64encode(data).decode()


def _plain(value: Json, depth: int = 0) -> Json:
    """The value as JSON that the runner's strict parser accepts. Raises ValueError if there is none."""
    if isinstance(value, str):
        if _SURROGATE.search(value):
            raise ValueError("a text has half of a surrogate pair")
    elif isinstance(value, (dict, list)):
        if depth >= _DEPTH:
            raise ValueError(f"it is nested more than {_DEPTH} deep")
        if isinstance(value, list):
            return [_plain(item, depth + 1) for item in value]
        return {_plain(k.decode() if isinstance(k, bytes) else k): _plain(v, depth + 1) for k, v in value.items()}
    elif isinstance(value, bytes):
        try:
            return value.decode()
        except UnicodeDecodeError:
            return {"base64": _base64(value)}
    elif isinstance(value, float) and not math.isfinite(value):
        raise ValueError(f"{value} is not a number")
    elif isinstance(value, (int, Decimal)) and len(str(value)) > _NUMBER_LENGTH:
        raise ValueError(f"a number has more than {_NUMBER_LENGTH} digits")
    return value


def _unique(pairs: list[tuple[str, Json]]) -> Row:
    members = dict(pairs)
    if len(members) < len(pairs):
        [(key, _)] = Counter(key for key, _ in pairs).most_common(1)
        raise ValueError(f"an object repeats the key {key[:50]!r}")
    return members


_DECODER = json.JSONDecoder(parse_float=Decimal, object_pairs_hook=_unique)


def grouped(pairs: Iterable[tuple[str, Json]]) -> Row:
    """Headers by name. One that is repeated becomes a list."""
    lists: dict[str, list[Json]] = {}
    for name, value in pairs:
        lists.setdefault(name, []).append(value)
    return {name: values[0] if len(values) == 1 else values for name, values in lists.items()}


class Feed:
    """Commits messages to a trigger. While that waits, `keep_alive` is called about once a second."""

    def __init__(self, trigger: Trigger, keep_alive: Callable[[], None]) -> None:
        self._trigger = trigger
        self._keep_alive = keep_alive
        self._format: str = trigger.settings["format"]
        self._duplicates = 0
        self._waiting: list[Message] = []
        self._reported: set[str] = set()
        self._retry_at = 0.0
        self.held: list[Message] = []
        """What `settle` could not commit. It stays unacknowledged, since each return would cost a delivery attempt."""

    def commit(self, messages: Sequence[Message]) -> list[Message]:
        """Returns those that have to wait, because a body cannot be stored. The others may be acknowledged."""
        self._waiting = []
        self._patiently(lambda: self._send(messages))
        return self._waiting

    @property
    def is_retry_due(self) -> bool:
        return bool(self.held) and time.monotonic() >= self._retry_at

    def settle(self, messages: Sequence[Message]) -> list[Message]:
        """Commits them, and now and then the held ones. Returns those that may be acknowledged."""
        is_retry = self.is_retry_due or not self.held
        tried = [*(self.held if is_retry else []), *messages]
        waiting = self.commit(tried) if tried else []
        self.held = waiting if is_retry else self.held + waiting
        if is_retry:
            self._retry_at = time.monotonic() + RETRY_SECONDS
        return [message for message in tried if message not in waiting]

    def room(self) -> int:
        """How many messages can be committed without waiting."""
        return int(self._patiently(lambda: self._trigger.request("room"))["room"])

    def report_loss(self, text: str) -> None:
        """Leaves a dead letter without a message, whose alarm lasts until somebody discards it."""
        event = {"id": f"loss-{uuid.uuid4()}", "failure": text, "position": {}}
        self._patiently(lambda: self._trigger.request("emitAll", events=[event]))

    def show(self, lag: int | None = None, warning: str | None = None) -> None:
        notes = [
            None if lag is None else f"lag: {lag}",
            f"skipped as duplicates: {self._duplicates}" if self._duplicates else None,
            f"cannot be stored: {len(self.held)}" if self.held else None,
            warning,
        ]
        self._trigger.note("; ".join(filter(None, notes)))

    def _patiently(self, work: Callable[[], _Value]) -> _Value:
        result: Future[_Value] = Future()

        def run() -> None:
            try:
                result.set_result(work())
            except BaseException as error:  # noqa: BLE001 - the waiting thread raises it
                result.set_exception(error)

        threading.Thread(target=run, daemon=True).start()
        while not wait([result], 1).done:
            self._keep_alive()
        return result.result()

    def _send(self, messages: Sequence[Message]) -> None:
        batch: list[tuple[Message, Row]] = []
        size = 0
        for message in messages:
            try:
                event = {} if self._is_behind(message) else self._event(message)
            except Failure as failure:
                # The earlier messages of its partition must not wait for it.
                self._emit(batch)
                batch, size = [], 0
                self._postpone(message, failure)
                continue
            batch.append((message, event))
            size += event.get("trigger", {}).get("size") or 0
            if size >= BATCH_BYTES:
                self._emit(batch)
                batch, size = [], 0
        self._emit(batch)

    def _is_behind(self, message: Message) -> bool:
        return message.partition is not None and any(one.partition == message.partition for one in self._waiting)

    def _emit(self, given: list[tuple[Message, Row]]) -> None:
        batch = [(message, event) for message, event in given if not self._is_behind(message)]
        self._waiting += [message for message, _ in given if self._is_behind(message)]
        if not batch:
            return
        events = [event for _, event in batch]
        try:
            created = int(self._trigger.request("emitAll", events=events)["created"])
        except Failure as failure:
            # After these, none of the batch has been delivered.
            if failure.code not in ("TOO_LARGE", "NOT_STORED"):
                raise
            if len(batch) == 1:
                self._postpone(batch[0][0], failure)
            else:
                self._emit(batch[: len(batch) // 2])
                self._emit(batch[len(batch) // 2 :])
            return
        if any("position" not in event for event in events):
            self._duplicates += len(events) - created

    def _postpone(self, message: Message, failure: Failure) -> None:
        """The dead letter is only there for its alarm. The cluster remembers its id, so a restart adds no other."""
        self._waiting.append(message)
        body = message.content() or b""
        name = f"unstored-{hashlib.sha256(body).hexdigest()[:16]}"
        if name not in self._reported:
            text = (
                f"A message of {len(body)} bytes cannot be stored, so it stays with the broker and is tried again. "
                f"Fix the cause, then discard this dead letter: {failure}"
            )
            self._trigger.request("emitAll", events=[{"id": name, "failure": text}])
            self._reported.add(name)

    def _event(self, message: Message) -> Row:
        body = message.content()
        failure = message.failure
        data: Row = {"body": None, "size": None if body is None else len(body)}
        for name, value in message.fields.items():
            try:
                data[name] = _plain(value)
            except ValueError as error:
                failure = f"The message's '{name}' cannot be read: {error}."
        try:
            data["body"] = self._decoded(body)
        except UnicodeDecodeError as error:
            failure = f"The body is not UTF-8 at byte {error.start}. Send UTF-8, or use the 'format' binary."
        except (ValueError, ArithmeticError, RecursionError) as error:
            failure = f"The body cannot be read as JSON: {error}. Correct the sender, or the trigger's 'format'."
        identity = self._identity(message, data)
        if identity is None and (path := self._trigger.settings.get("idFrom", "none")) != "none":
            failure = failure or f"The message has no text or number at '{path}'. Check the trigger's 'idFrom'."
        if body is not None:
            self._attach(body, data, is_raw=failure is not None or self._format == "binary")
        event = {"id": message.scope + (identity or str(uuid.uuid4())), "trigger": data, "failure": failure}
        if message.position is not None or identity is None:
            return event | {"position": message.position or {}}
        # The sender may correct the message, and send it again with the same id.
        suffix = f"/{hashlib.sha256(body or b'').hexdigest()[:12]}" if failure else ""
        return event | {"id": message.scope + identity + suffix}

    def _decoded(self, body: bytes | None) -> Json:
        if body is None or self._format == "binary" or len(body) > _PARSED_BYTES:
            return None
        text = body.decode().removeprefix("\ufeff")
        return text if self._format == "text" or not text else _plain(_DECODER.decode(text))

    def _identity(self, message: Message, data: Row) -> str | None:
        path = self._trigger.settings.get("idFrom")
        if path is None:
            return message.id
        value: Json = data
        for name in path.split("."):
            value = value.get(name) if isinstance(value, dict) else None
        return str(value) if type(value) in (str, int, Decimal) and value != "" else None

    def _attach(self, body: bytes, data: Row, *, is_raw: bool) -> None:
        size = len(body) * 4 // 3 if is_raw else len(body)
        if size <= _INLINE_BYTES and data["body"] is not None:
            # Escapes make a text longer, and a body without its id is there in both forms.
            written = len(json.dumps(data["body"], separators=(",", ":"), ensure_ascii=False, default=str).encode())
            size = written + size if is_raw else written
        if size > _INLINE_BYTES:
            path = f"{self._trigger.event_folder}/{hashlib.sha256(body).hexdigest()}"
            data["bodyPath"] = self._trigger.write_file(path, [body])["path"]
            del data["body"]
            reason = "The message's body is too large for a variable. Read the file 'bodyPath'"
            data["_omitted"] = {"body": reason, "bodyBase64": reason}
        elif is_raw:
            data["bodyBase64"] = _base64(body)


CONTENT_TYPES = {"json": "application/json", "text": "text/plain; charset=utf-8", "binary": "application/octet-stream"}


def body_of(job: Job) -> bytes:
    body = job.arguments["body"]
    kind = job.arguments["format"]
    if kind == "json":
        return dumps(body).encode()
    if not isinstance(body, str):
        raise Failure("INVALID", f"With the format {kind}, 'body' must be a text.", final=True)
    try:
        return body.encode() if kind == "text" else base64.b64decode(body, validate=True)
    except ValueError:
        raise Failure("INVALID", "With the format binary, 'body' must be in Base64.", final=True) from None


def text_of(value: Json) -> str:
    return value if isinstance(value, str) else dumps(value)


def text_headers(job: Job) -> list[tuple[str, str]]:
    """The job's headers and its idempotency key, for protocols whose headers have no types."""
    headers = {KEY_HEADER: job.idempotency_key} | job.arguments.get("headers", {})
    return [(name, text_of(value)) for name, value in headers.items()]
