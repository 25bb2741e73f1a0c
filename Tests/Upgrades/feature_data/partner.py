"""The outside system that a fixture's webhooks, connections and connectors call."""

import json
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from email.message import Message
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from servers import Json, exclusive

# The address is part of the fixtures' data. Their webhook is paused, so nothing calls it unless a test is serving it.
HOST, PORT = "127.84.72.4", 29301
URL = f"http://{HOST}:{PORT}"


@dataclass
class Request:
    path: str
    headers: Message
    body: bytes


class Partner(ThreadingHTTPServer):
    """Records requests. It responds with 500 to those whose body contains `refused`."""

    def __init__(self, address: tuple[str, int]) -> None:
        super().__init__(address, Handler)
        self.requests: list[Request] = []
        self.refused: bytes | None = None

    def received(self, path: str) -> list[Request]:
        return [request for request in list(self.requests) if request.path == path]

    def events(self) -> list[Json]:
        return [json.loads(request.body) for request in self.received("/events")]

    @contextmanager
    def running(self) -> Iterator["Partner"]:
        with self:
            threading.Thread(target=self.serve_forever, args=[0.02], daemon=True).start()
            try:
                yield self
            finally:
                self.shutdown()


class Handler(BaseHTTPRequestHandler):
    server: Partner

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", "0")))
        self.server.requests.append(Request(self.path, self.headers, body))
        self.send_response(500 if self.server.refused and self.server.refused in body else 204)
        self.end_headers()

    do_GET = do_POST

    def log_message(self, *arguments: object) -> None:
        pass


@contextmanager
def serving() -> Iterator[Partner]:
    with exclusive("upgrade-partner"), Partner((HOST, PORT)).running() as partner:
        yield partner
