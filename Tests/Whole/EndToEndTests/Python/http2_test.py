"""What no ordinary client of HTTP/2 sends: http2_test.py PORT CA_FILE"""

import socket
import ssl
import struct
import sys

PORT, AUTHORITY = int(sys.argv[1]), sys.argv[2]
DATA, HEADERS, RESET, SETTINGS, PING, GOAWAY, CONTINUATION = 0, 1, 3, 4, 6, 7, 9
END_STREAM, END_HEADERS = 1, 4


def frame(kind, flags, stream, payload=b""):
    return len(payload).to_bytes(3, "big") + struct.pack(">BBI", kind, flags, stream) + payload


def block(method, path):
    """Header fields as literals, which need no table."""
    fields = [(":method", method), (":scheme", "https"), (":authority", "127.0.0.1"), (":path", path)]
    return b"".join(bytes([0, len(name)]) + name.encode() + bytes([len(text)]) + text.encode() for name, text in fields)


def request(stream, method="GET", path="/thalweg/v1/live", flags=END_STREAM | END_HEADERS):
    return frame(HEADERS, flags, stream, block(method, path))


def exchange(frames, until=lambda kind, stream: False):
    """What the server sends until it closes, or until a frame is the wanted one: (kind, stream, payload)."""
    context = ssl.create_default_context(cafile=AUTHORITY)
    context.set_alpn_protocols(["h2"])
    with context.wrap_socket(socket.create_connection(("127.0.0.1", PORT), 50), server_hostname="127.0.0.1") as tls:
        assert tls.selected_alpn_protocol() == "h2"
        received, reader = [], tls.makefile("rb")
        try:
            tls.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(SETTINGS, 0, 0))
            while (head := reader.read(9)) and len(head) == 9:
                kind, flags, stream = struct.unpack(">BBI", head[3:])
                received.append((kind, stream, reader.read(int.from_bytes(head[:3], "big"))))
                if kind == SETTINGS and not flags:
                    tls.sendall(frame(SETTINGS, 1, 0) + frames)
                if until(kind, stream):
                    return received
        except (ConnectionError, ssl.SSLError):
            pass
        return received + [("closed", 0, b"")]


def is_refused(frames):
    """Whether the server ends the connection, or a stream, before it answers a ping behind the frames."""
    return exchange(frames + frame(PING, 0, 0, bytes(8)), lambda kind, _: kind in [PING, RESET])[-1][0] != PING


def resets(count):
    return b"".join(request(n) + frame(RESET, 0, n, struct.pack(">I", 8)) for n in range(1, 2 * count, 2))


def open_streams(count):
    return b"".join(request(n, "POST", "/thalweg/v1/echo", END_HEADERS) for n in range(1, 2 * count, 2))


assert not is_refused(resets(50)), "a few resets"
assert is_refused(resets(300)), "rapid reset"
assert not is_refused(open_streams(100)), "as many streams as were announced"
assert is_refused(open_streams(101)), "one stream more"
assert is_refused(request(1, flags=END_STREAM) + frame(CONTINUATION, 0, 1) * 100), "endless continuations"
assert is_refused(open_streams(1) + frame(DATA, 0, 1) * 100), "empty frames"
# A body that is cut off by a reset would start an instance if it counted; the caller looks.
body = b'{"processDefinitionId":"one-task"}'
cut = request(1, "POST", "/v2/process-instances", END_HEADERS) + frame(DATA, 0, 1, body)
answer = exchange(cut + frame(RESET, 0, 1, struct.pack(">I", 8)) + request(3), lambda k, n: (k, n) == (DATA, 3))
assert answer[-1] == (DATA, 3, b"live\n"), answer
print("all steps passed")
