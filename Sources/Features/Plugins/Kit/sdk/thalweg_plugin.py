"""The SDK for Thalweg plug-ins. It implements protocol 1, and needs only Python 3.11 or later.

Each call runs in its own thread, so handlers may block, and must lock any state that they share.
"""

from __future__ import annotations

import base64
import datetime
import itertools
import json
import os
import queue
import re
import sys
import threading
import traceback
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from decimal import Decimal
from typing import Any, TypeVar

PROTOCOL = 1
Json = Any
Row = dict[str, Any]
_Handler = TypeVar("_Handler", bound=Callable[..., Any])
_MESSAGE_BYTES = 16 << 20
_CHUNK_BYTES = 1 << 20
_CHUNK_ROWS = 1000
_MARK = os.urandom(12).hex()
_MARKED_NUMBER = re.compile(f'"{_MARK}([^"]*)"')


class Failure(Exception):
    """Fails the call with `CODE: message`. A job is retried, after `retry_after` seconds, unless it is `final`."""

    def __init__(self, code: str, message: str, *, final: bool = False, retry_after: float | None = None) -> None:
        super().__init__(message)
        self.code, self.final, self.retry_after = code, final, retry_after


class Cancelled(BaseException):
    """The call was cancelled or timed out. Like KeyboardInterrupt, it is not caught by `except Exception`."""


def _encodable(value: object) -> str:
    if isinstance(value, Decimal) and value.is_finite():
        return f"{_MARK}{value:f}" if abs(value.adjusted()) < 100 else f"{_MARK}{value}"
    if isinstance(value, (datetime.date, datetime.time)):
        return value.isoformat()
    raise TypeError(f"{value!r:.60} cannot be written as JSON")


def dumps(value: Json) -> str:
    """Compact JSON. A Decimal keeps its digits, and dates and times become ISO 8601 strings."""
    # The json module cannot write a Decimal as a number, so it writes a marked string that is then unquoted.
    text = json.dumps(value, separators=(",", ":"), allow_nan=False, default=_encodable)
    return _MARKED_NUMBER.sub(r"\1", text) if _MARK in text else text


@dataclass(frozen=True)
class Connection:
    type: str
    settings: Mapping[str, str]
    secrets: Mapping[str, str] = field(repr=False)


@dataclass(frozen=True)
class Response:
    status: int
    headers: Mapping[str, str]
    """The names are in lower case."""
    body: bytes

    def json(self) -> Json:
        """The parsed body. Numbers with a fraction are Decimals."""
        return json.loads(self.body, parse_float=Decimal)


class _Channel:
    """The pipes to the runner."""

    def __init__(self) -> None:
        # Neither print() nor a child process may touch the protocol's pipes.
        self.input = os.fdopen(os.dup(0), "rb")
        self._output = os.fdopen(os.dup(1), "wb")
        with open(os.devnull, "rb") as nothing:
            os.dup2(nothing.fileno(), 0)
        os.dup2(2, 1)
        sys.stdout = sys.stderr
        self._lock = threading.Lock()
        self.ids = itertools.count(1)
        self.waiting: dict[int, queue.SimpleQueue[Row | None]] = {}

    def send(self, **members: Json) -> None:
        line = dumps({"jsonrpc": "2.0", **members}).encode() + b"\n"
        if len(line) > _MESSAGE_BYTES:
            raise Failure("TOO_LARGE", "A message exceeds 16 MiB. Write large data as rows or to a file.", final=True)
        with self._lock:
            self._output.write(line)
            self._output.flush()


class Call:
    """A request of the runner, and the services that the runner offers while it lasts."""

    def __init__(self, channel: _Channel, number: int, params: Row) -> None:
        self._channel, self._number, self._params = channel, number, params
        self._cancelled = threading.Event()
        self._inboxes: set[queue.SimpleQueue[Row | None]] = set()

    @property
    def connection(self) -> Connection:
        """The connection that the argument `connection` names, with its secrets."""
        given = self._params.get("connection")
        if not given:
            raise Failure("INVALID", "The argument 'connection' is required.", final=True)
        return Connection(given["type"], given.get("settings", {}), given.get("secrets", {}))

    def check_cancelled(self) -> None:
        """Raises Cancelled if it is time to stop. The other methods do too; call this one in long computations."""
        if self._cancelled.is_set():
            raise Cancelled

    def sleep(self, seconds: float) -> None:
        self._cancelled.wait(seconds)
        self.check_cancelled()

    def log(self, text: str) -> None:
        self._notify("log", text=text)

    def progress(self, text: str) -> None:
        """Reports progress, such as `40% prices`."""
        self._notify("progress", text=text)

    def http(
        self, url: str, method: str = "GET", headers: Mapping[str, str] | None = None, body: bytes | None = None
    ) -> Response:
        """Sends a request to a granted host. Any status is returned, and redirects are not followed."""
        content = {} if body is None else {"bodyBase64": base64.b64encode(body).decode()}
        result = self.request("http", url=url, method=method, headers=dict(headers or {}), **content)
        data = base64.b64decode(result["bodyBase64"]) if "bodyBase64" in result else result.get("body", "").encode()
        return Response(result["status"], result["headers"], data)

    def write_file(self, path: str, pieces: Iterable[bytes], *, overwrite: bool = True) -> Row:
        """Writes a file or an object, which appears only when it is complete. Returns its `path` and `bytes`."""
        stream = self.request("create", file=path, overwrite=overwrite)["stream"]
        buffer = bytearray()
        for piece in itertools.chain(pieces, [None]):
            buffer += piece or b""
            while len(buffer) >= (1 if piece is None else _CHUNK_BYTES):
                self.request("write", stream=stream, data=base64.b64encode(buffer[:_CHUNK_BYTES]).decode())
                del buffer[:_CHUNK_BYTES]
        return dict(self.request("close", stream=stream))

    def _notify(self, method: str, **params: Json) -> None:
        self.check_cancelled()
        self._channel.send(method=method, params={"call": self._number, **params})

    def request(self, name: str, /, **params: Json) -> Json:
        number = next(self._channel.ids)
        inbox = self._channel.waiting[number] = queue.SimpleQueue()
        self._inboxes.add(inbox)
        try:
            self.check_cancelled()
            self._channel.send(id=number, method=name, params={"call": self._number, **params})
            response = inbox.get()
        finally:
            self._inboxes.discard(inbox)
            del self._channel.waiting[number]
        if response is None:
            raise Cancelled
        if "error" in response:
            data = response["error"].get("data") or {}
            raise Failure(data.get("code", "FAILED"), response["error"]["message"], final=data.get("final", False))
        return response.get("result")

    def _cancel(self) -> None:
        self._cancelled.set()
        for inbox in list(self._inboxes):
            inbox.put(None)


class Job(Call):
    """One attempt of a job."""

    def __init__(self, channel: _Channel, number: int, params: Row) -> None:
        super().__init__(channel, number, params)
        self.arguments: Row = params.get("arguments") or {}
        self.key: str = params["jobKey"]
        self.attempt: int = params["attempt"]
        self.idempotency_key: str = params["idempotencyKey"]
        """The same in all attempts, so that a target system can detect repeats."""

    def read_rows(self, source: Mapping[str, Json]) -> Iterator[Row]:
        """Streams rows from a source like the `from` of a transform job, such as `{"file": "prices.csv"}`."""
        return itertools.chain.from_iterable(self._read("rows", rows=source))

    def write_rows(self, target: Mapping[str, Json], rows: Iterable[Row]) -> Row:
        """Streams rows to a target like the `to` of a transform job. With `{}`, the result contains them."""
        stream = self.request("create", rows=target)["stream"]
        chunk: list[Row] = []
        size = 0
        for row in rows:
            chunk.append(row)
            size += len(dumps(row))
            if len(chunk) == _CHUNK_ROWS or size >= _CHUNK_BYTES:
                self.request("write", stream=stream, rows=chunk)
                chunk, size = [], 0
        if chunk:
            self.request("write", stream=stream, rows=chunk)
        return dict(self.request("close", stream=stream))

    def read_file(self, path: str) -> Iterator[bytes]:
        """Streams a file or an object that the job's arguments name."""
        return map(base64.b64decode, self._read("data", file=path))

    def checkpoint(self) -> Json:
        """What an earlier attempt saved, or None."""
        return self._checkpoint().get("value")

    def save_checkpoint(self, value: Json) -> None:
        self._checkpoint(value=value)

    def _checkpoint(self, **params: Json) -> Json:
        # Under `thalweg plugins test` there is no cluster, and no later attempt.
        return {} if self.key == "0" else self.request("checkpoint", **params)

    def _read(self, member: str, **source: Json) -> Iterator[Json]:
        stream = self.request("open", **source)["stream"]
        while chunk := (answer := self.request("read", stream=stream)).get(member):
            yield chunk
            if answer.get("isLast"):
                break
        self.request("close", stream=stream)


class Trigger(Call):
    """Watches something for one schedule, until it is cancelled."""

    def __init__(self, channel: _Channel, number: int, params: Row) -> None:
        super().__init__(channel, number, params)
        self.settings: Row = params.get("settings") or {}
        self.schedule: str = params.get("schedule", "")
        self.schedule_key: str = params.get("scheduleKey", "")
        self.tenant_id: str = params.get("tenantId", "")
        self.event_folder: str = params.get("eventFolder", "")
        self.saved_at: int | None = params.get("savedAt")
        """When the settings were saved, in milliseconds since 1970. A trigger without a cursor should begin there."""
        self.cursor: Json = params.get("cursor")
        """The position that was saved last, or None."""

    def emit(self, event_id: str, data: Row, cursor: Json = None) -> bool:
        """Starts a run with `data` in its variable `trigger`. Returns False if that id has already started one."""
        is_new = self.request("emit", id=event_id, trigger=data, cursor=cursor)["isNew"]
        self.cursor = self.cursor if cursor is None else cursor
        return bool(is_new)

    def emit_all(self, events: Iterable[tuple[str, Row]]) -> int:
        """Like `emit` for pairs of an id and data, but commits up to 100 at once. Returns how many were new."""
        created, rest = 0, iter(events)
        while batch := list(itertools.islice(rest, 100)):
            items = [{"id": event_id, "trigger": data} for event_id, data in batch]
            created += self.request("emitAll", events=items)["created"]
        return created

    def save_cursor(self, cursor: Json) -> None:
        """Saves the position. Emit the events before it first, so that a crash loses none."""
        self.request("cursor", cursor=cursor)
        self.cursor = cursor

    def healthy(self) -> None:
        """Reports that the source was reached."""
        self._notify("healthy")

    def note(self, text: str) -> None:
        """Shows a text on the schedule, such as its lag."""
        self._notify("note", text=text)


class Plugin:
    """Registers a handler for each part that plugin.json declares, and serves them.

    With `decimals`, numbers with a fraction arrive as Decimals instead of floats.
    """

    def __init__(self, *, decimals: bool = False) -> None:
        self._decoder = json.JSONDecoder(parse_float=Decimal if decimals else float)
        self._handlers: dict[tuple[str, str], Callable[..., Json]] = {}
        self._calls: dict[int, Call] = {}
        self._tasks: queue.SimpleQueue[tuple[Callable[..., Json], Call]] = queue.SimpleQueue()
        self._idle_threads = threading.Semaphore(0)

    def job(self, name: str) -> Callable[[Callable[[Job], Json]], Callable[[Job], Json]]:
        """The handler returns the job's result."""
        return self._register("job", name)

    def trigger(self, name: str) -> Callable[[Callable[[Trigger], None]], Callable[[Trigger], None]]:
        """The handler runs until it is cancelled."""
        return self._register("trigger", name)

    def connection_test(self, name: str) -> Callable[[Callable[[Call], str]], Callable[[Call], str]]:
        """The handler tries `call.connection`, and returns what it found or raises Failure."""
        return self._register("testConnection", name)

    def function(self, name: str) -> Callable[[_Handler], _Handler]:
        """The handler is a plain function of the declared parameters."""
        return self._register("function", name)

    def broker(self, name: str) -> Callable[[Callable[[Row], list[Json]]], Callable[[Row], list[Json]]]:
        """The handler gets the broker's request, and returns the selected services, best first."""
        return self._register("broker", name)

    def run(self) -> None:
        """Serves the runner until it closes standard input."""
        if sys.stdin.isatty():
            sys.exit("This is a Thalweg plug-in. Try it with 'thalweg plugins test'.")
        channel = _Channel()
        for line in channel.input:
            message = self._decoder.decode(line.decode())
            if "method" in message:
                self._receive(channel, message)
            elif inbox := channel.waiting.get(message["id"]):
                inbox.put(message)

    def _register(self, method: str, name: str) -> Callable[[_Handler], _Handler]:
        def register(handler: _Handler) -> _Handler:
            self._handlers[method, name] = handler
            return handler

        return register

    def _receive(self, channel: _Channel, message: Row) -> None:
        method, number, params = message["method"], message.get("id"), message.get("params") or {}
        if number is None:
            if method == "cancel" and (cancelled := self._calls.get(params["call"])):
                cancelled._cancel()
        elif method == "initialize":
            channel.send(id=number, result={"protocol": PROTOCOL})
        elif method == "ping":
            channel.send(id=number, result={})
        elif method == "describe":
            channel.send(id=number, result={"handlers": [" ".join(key) for key in self._handlers]})
        elif handler := self._handlers.get((method, params.get("name", ""))):
            kinds: dict[str, type[Call]] = {"job": Job, "trigger": Trigger}
            call = self._calls[number] = kinds.get(method, Call)(channel, number, params)
            self._tasks.put((_adapted(method, handler), call))
            if not self._idle_threads.acquire(blocking=False):
                threading.Thread(target=self._work, daemon=True).start()
        else:
            text = f"The plug-in has no handler for {method} '{params.get('name', '')}'."
            error = {"code": -32601, "message": text, "data": {"code": "NOT_SUPPORTED", "final": True}}
            channel.send(id=number, error=error)

    def _work(self) -> None:
        while True:
            handler, call = self._tasks.get()
            try:
                call._channel.send(id=call._number, result=handler(call))
            except BaseException as error:  # noqa: BLE001 - every request needs a response
                call._channel.send(id=call._number, error=_reported(error, call))
            del self._calls[call._number], call
            self._idle_threads.release()


def _adapted(method: str, handler: Callable[..., Json]) -> Callable[[Call], Json]:
    def test(call: Call) -> Row:
        try:
            return {"works": True, "detail": handler(call)}
        except Failure as failure:
            return {"works": False, "detail": str(failure)}

    if method == "function":
        return lambda call: handler(*call._params["arguments"])
    if method == "broker":
        return lambda call: {"services": handler(call._params["request"])}
    return test if method == "testConnection" else handler


def _reported(error: BaseException, call: Call) -> Row:
    """The error as JSON-RPC. The traceback of an unexpected one goes to the job's log."""
    data: Row = {"code": "FAILED"}
    text = f"{type(error).__name__}: {error}"
    if isinstance(error, Failure):
        text, data = str(error), {"code": error.code, "final": error.final}
        if error.retry_after is not None:
            data["retryAfter"] = round(error.retry_after * 1000)
    elif isinstance(error, Cancelled):
        text, data = "The call was cancelled.", {"code": "CANCELLED"}
    else:
        for line in traceback.format_exc()[-20_000:].splitlines():
            call._channel.send(method="log", params={"call": call._number, "text": line})
    return {"code": -32000, "message": text[:4000], "data": data}
