"""A connection to RabbitMQ with one channel, and the meaning of its errors."""

import struct
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from datetime import UTC, datetime
from typing import Any

from broker_access import CONFIRM_SECONDS, CONNECT_SECONDS, first_reachable, library, tls_context, unconfirmed
from thalweg_plugin import Connection, Failure

pika = library("pika", "python3-pika")
errors = pika.exceptions
_NUMBERS = {b"b": ">b", b"B": ">B", b"l": ">q", b"f": ">f", b"d": ">d", b"T": ">Q"}
_decode_other = pika.data.decode_value
_REFUSALS = {
    403: ("DENIED", "Check the user's permissions."),
    404: ("NOT_FOUND", "Declare it in RabbitMQ, or correct its name."),
}


def _decode_value(encoded: bytes, offset: int) -> tuple[Any, int]:
    """Pika 1.2 cuts off fractions and loses signs in headers, and drops the connection over a time in milliseconds."""
    kind = encoded[offset : offset + 1]
    if layout := _NUMBERS.get(kind):
        value = struct.unpack_from(layout, encoded, offset + 1)[0]
        if kind == b"T":
            with suppress(ValueError, OverflowError, OSError):
                value = datetime.fromtimestamp(value, UTC)
        return value, offset + 1 + struct.calcsize(layout)
    try:
        value, end = _decode_other(encoded, offset)
    except RecursionError:
        if kind not in (b"A", b"F"):
            raise
        # The levels above it make the message a dead letter.
        return None, offset + 5 + struct.unpack_from(">I", encoded, offset + 1)[0]
    # Pika's own type for long integers prints with an L.
    return (int(value) if isinstance(value, int) and not isinstance(value, bool) else value), end


pika.data.decode_value = _decode_value


@contextmanager
def explained() -> Iterator[None]:
    try:
        yield
    except errors.UnroutableError:
        raise Failure("UNROUTABLE", "No queue takes the message. Check 'routingKey' and the bindings.") from None
    except errors.NackError:
        raise Failure("REJECTED", "RabbitMQ has rejected the message. Check whether its queue is full.") from None
    except errors.ChannelClosedByBroker as error:
        code, advice = _REFUSALS.get(error.reply_code, ("BROKER", ""))
        raise Failure(code, f"RabbitMQ says: {error.reply_text}. {advice}".strip()) from None
    except (errors.ShortStringTooLong, struct.error):
        text = "A name or property has more than 255 bytes, or a header's number is too large. Shorten it."
        raise Failure("INVALID", text, final=True) from None
    except errors.AMQPError as error:
        raise Failure("CONNECTION", f"The connection to RabbitMQ is lost: {error!r}") from None


class Session:
    def __init__(self, connection: Connection) -> None:
        self._connection = first_reachable(connection, lambda host, port: self._connect(connection, host, port))
        self.channel = self._connection.channel()
        self.channel.confirm_delivery()

    @staticmethod
    def _connect(connection: Connection, host: str, port: int) -> Any:
        settings = connection.settings
        context = tls_context(connection)
        if "user" in settings:
            credentials = pika.PlainCredentials(settings["user"], connection.secrets.get("password", ""))
        elif "certificate" in settings:
            credentials = pika.credentials.ExternalCredentials()
        else:
            raise Failure("INVALID", "The connection needs a 'user' or a 'certificate'.", final=True)
        parameters = pika.ConnectionParameters(
            host,
            port,
            settings["virtualHost"],
            credentials,
            ssl_options=context and pika.SSLOptions(context, host),
            heartbeat=15,
            socket_timeout=CONNECT_SECONDS / 2,
            stack_timeout=CONNECT_SECONDS,
            blocked_connection_timeout=CONFIRM_SECONDS - 5,
            client_properties={"connection_name": "thalweg"},
        )
        try:
            return pika.BlockingConnection(parameters)
        except (errors.AuthenticationError, errors.ProbableAuthenticationError):
            raise Failure("LOGIN", "RabbitMQ has refused the login. Check 'user' and 'password'.") from None
        except errors.ProbableAccessDeniedError:
            text = f"The user cannot open the virtual host '{settings['virtualHost']}'. Check its name and permissions."
            raise Failure("DENIED", text) from None
        except (errors.AMQPError, pika.adapters.utils.connection_workflow.AMQPConnectorException) as error:
            # Pika wraps the socket's error twice.
            cause = getattr(error.args[0], "exception", repr(error)) if error.args else "it accepts no connection"
            raise OSError(str(cause)) from None

    def pump(self, seconds: float) -> None:
        """Exchanges heartbeats, and runs callbacks. It returns early once one has run."""
        self._connection.process_data_events(seconds)
        if not self.channel.is_open:
            raise Failure("BROKER", "RabbitMQ has closed the channel. Its log has the reason.")

    def receive(self, handle: Callable[[Any, Any, bytes], None]) -> None:
        """Passes on each delivery as soon as it is read.

        Pika would collect them in memory during any other request, and reject those that follow a cancellation.
        """
        self.channel._impl._on_deliver = lambda method, header, body: handle(method.method, header.properties, body)

    def wake(self) -> None:
        """Ends the current `pump` early."""
        self._connection.call_later(0, lambda: None)

    def publish(self, exchange: str, routing_key: str, body: bytes, properties: Any) -> None:
        def give_up() -> None:
            raise unconfirmed()

        # Pika waits for a confirmation without a limit, and runs no public timer meanwhile.
        loop = self._connection._impl.ioloop
        timer = loop.call_later(CONFIRM_SECONDS, give_up)
        self.channel.basic_publish(exchange, routing_key, body, properties, mandatory=True)
        loop.remove_timeout(timer)

    def check(self) -> None:
        self.pump(0)

    def close(self) -> None:
        with suppress(errors.AMQPError, Failure):
            self._connection.close()
