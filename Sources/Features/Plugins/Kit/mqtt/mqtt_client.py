"""A connection to an MQTT broker that runs on its caller's thread, and never reconnects by itself."""

import secrets
import select
import socket
import time
from typing import Any

from broker_access import CONFIRM_SECONDS, CONNECT_SECONDS, first_reachable, library, tls_context, unconfirmed
from broker_messages import BATCH_COUNT, spooled
from thalweg_plugin import Connection, Failure

paho = library("paho.mqtt.client", "python3-paho-mqtt")
_codec = library("paho.mqtt.properties", "python3-paho-mqtt")
_KEEPALIVE_SECONDS = 30
_FIRST_ERROR = 0x80
_NOT_AUTHORIZED = 0x87
_NO_SUBSCRIBERS = 0x10
# In version 3.1.1 and in version 5.
_BAD_LOGIN = (4, 5, 0x86, _NOT_AUTHORIZED)


def new_client_id() -> str:
    """Every broker accepts 23 letters and digits."""
    return "thalweg" + secrets.token_hex(8)


def _properties(packet: int, **values: Any) -> Any:
    properties = paho.Properties(packet >> 4)
    for name, value in values.items():
        setattr(properties, name, value)
    return properties


class _Properties(_codec.Properties):  # type: ignore[name-defined,misc]
    """Paho drops the connection over properties that brokers pass on, such as a text with a byte order mark."""

    failure: str | None = None

    def unpack(self, buffer: bytes) -> Any:
        try:
            return super().unpack(buffer)
        except (_codec.MQTTException, _codec.MalformedPacket, ValueError) as error:
            object.__setattr__(self, "failure", f"The message's properties cannot be read: {error}.")
            return self, sum(_codec.VariableByteIntegers.decode(buffer))


paho.Properties = _Properties


class _Client(paho.Client):  # type: ignore[name-defined,misc]
    """Paho 1.6 acknowledges a message as soon as it has handed it over, and takes a refusal for a confirmation."""

    reason = 0

    def _send_puback(self, mid: int) -> int:
        return 0

    def acknowledge(self, mid: int) -> None:
        super()._send_puback(mid)

    def _handle_pubackcomp(self, cmd: str) -> Any:
        packet = self._in_packet["packet"]
        self.reason = packet[2] if len(packet) > 2 else 0
        return super()._handle_pubackcomp(cmd)

    def ping(self) -> None:
        """Unlike Paho's own ping, this expects no response."""
        self._send_simple_command(paho.PINGREQ)


class Session:
    """The broker keeps the session for `expiry` seconds. With 0, it also forgets an earlier one of the client."""

    def __init__(self, connection: Connection, client_id: str | None = None, expiry: int = 0) -> None:
        self.is_version_5 = connection.settings["version"] == "5"
        self.inbox: list[Any] = []
        self._responses: list[tuple[Any, ...]] = []
        self._keepalive = _KEEPALIVE_SECONDS
        self._last_ping = 0.0
        self._options: dict[str, Any] = {}
        if self.is_version_5:
            self._client = _Client(client_id=client_id or new_client_id(), protocol=paho.MQTTv5)
            properties = _properties(paho.CONNECT, SessionExpiryInterval=expiry, ReceiveMaximum=BATCH_COUNT)
            self._options = {"clean_start": not expiry, "properties": properties}
        else:
            self._client = _Client(client_id=client_id or new_client_id(), clean_session=not expiry)
        if context := tls_context(connection):
            self._client.tls_set_context(context)
        if "user" in connection.settings:
            self._client.username_pw_set(connection.settings["user"], connection.secrets.get("password"))
        self._client.on_message = self._on_message
        for callback in ("on_connect", "on_subscribe", "on_unsubscribe", "on_publish"):
            setattr(self._client, callback, lambda _client, _data, *response: self._responses.append(response))
        self.was_known = first_reachable(connection, self._connect)

    def _on_message(self, _client: Any, _data: Any, message: Any) -> None:
        message.payload = spooled(message.payload)
        self.inbox.append(message)

    def _connect(self, host: str, port: int) -> bool:
        self._client.connect(host, port, _KEEPALIVE_SECONDS, **self._options)
        try:
            flags, reason, *properties = self._response(CONNECT_SECONDS)
        except Failure:
            self.close()
            raise OSError("it does not respond in this 'version' of MQTT") from None
        if code := getattr(reason, "value", reason):
            self.close()
            if code in _BAD_LOGIN:
                raise Failure("LOGIN", "The broker has refused the login. Check 'user' and 'password'.")
            raise OSError(f"it refuses the connection ({reason}); an old broker needs version=3.1.1")
        if properties:
            self._keepalive = getattr(properties[0], "ServerKeepAlive", 0) or _KEEPALIVE_SECONDS
        self._client.socket().setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        return bool(flags["session present"])

    def _response(self, seconds: float = CONFIRM_SECONDS) -> tuple[Any, ...]:
        end = time.monotonic() + seconds
        while not self._responses:
            if time.monotonic() > end:
                raise unconfirmed()
            self.pump(0.5)
        return self._responses.pop(0)

    def pump(self, seconds: float) -> None:
        """Reads a packet, if one comes in time."""
        client = self._client
        if stream := client.socket():
            # Paho's own loop opens two more sockets, which only another thread would need.
            if not getattr(stream, "pending", int)():
                select.select([stream], [stream] if client.want_write() else [], [], seconds)
            client.loop_read()
            client.loop_write()
            client.loop_misc()
        if client.socket() is None and not self._responses:
            raise Failure("CONNECTION", "The broker has closed the connection. Its log has the reason.")

    def keep_alive(self) -> None:
        """Reads nothing, so that a backlog stays with the broker."""
        if time.monotonic() - self._last_ping > self._keepalive / 3:
            self._last_ping = time.monotonic()
            self._client.ping()

    def subscribe(self, topic: str, *, wants_retained: bool) -> None:
        # 1: only for a new subscription. 2: never.
        options = paho.SubscribeOptions(qos=1, retainHandling=1 if wants_retained else 2) if self.is_version_5 else 1
        self._client.subscribe([(topic, options)])
        granted = self._response()[1][0]
        if getattr(granted, "value", granted) != 1:
            raise Failure("DENIED", f"The broker does not grant QoS 1 for '{topic}' ({granted}). Check its rules.")

    def unsubscribe(self, topic: str) -> None:
        self._client.unsubscribe(topic)
        self._response()

    def acknowledge(self, message: Any) -> None:
        if message.qos == 1:
            self._client.acknowledge(message.mid)

    def publish(self, topic: str, body: bytes, *, retain: bool, **values: Any) -> bool:
        """Returns whether the broker says that nobody has subscribed."""
        self._client.publish(topic, body, 1, retain, _properties(paho.PUBLISH, **values) if self.is_version_5 else None)
        self._response()
        code = self._client.reason
        if code >= _FIRST_ERROR:
            reason = paho.ReasonCodes(paho.PUBACK >> 4, identifier=code)
            text = f"The broker has refused the message ({reason}). Check its rules and limits for '{topic}'."
            raise Failure("DENIED" if code == _NOT_AUTHORIZED else "REJECTED", text)
        return code == _NO_SUBSCRIBERS

    def check(self) -> None:
        self.pump(0)

    def close(self) -> None:
        self._client.disconnect()
