"""Makes seeded HTTP/1.1 input, and prints how h11 reads it: judge_http.py SEED

A line has "whole" or "damaged", the input, and each complete request that h11 found, all in hexadecimal.
"""

import random
import sys

import h11

chance = random.Random(int(sys.argv[1]))
SIGNS = [b"\r", b"\n", b"\r\n", b" ", b"\t", b":", b";", b",", b"\0", b"0", b"1", b"f", b"-", b"+", b"x", b"\x7f"]
LINES = [b"Content-Length: 3", b"Transfer-Encoding: chunked", b"Transfer-Encoding: identity", b"Host: b", b" folded", b""]


def spelled(text):
    return bytes(chance.choice([byte, bytes([byte]).swapcase()[0]]) for byte in text)


def field(name, value):
    blanks = [chance.choice([b"", b" ", b" \t "]) for _ in range(2)]
    return spelled(name) + b":" + blanks[0] + value + blanks[1] + b"\r\n"


def others():
    values = [b"", b"a", b"a, b;c=\"d\"", "Grüße".encode(), b"a\tb"]
    return [field(chance.choice([b"Accept", b"X-a_1"]), chance.choice(values)) for _ in range(chance.randrange(3))]


def content():
    return b"".join(chance.choice([*SIGNS, b"GET / HTTP/1.1\r\n", b"\xff"]) for _ in range(chance.randrange(1, 12)))


def chunk_line(size):
    digits = b"0" * chance.randrange(3) + spelled(b"%x" % size)
    return digits + chance.choice([b"", b"", b";a", b';a="b c";d=1']) + b"\r\n"


def request():
    version = chance.choice([b"1.1", b"1.1", b"1.0"])
    fields, body = [field(b"Host", b"a"), *others()], b""
    framing = chance.choice(["none", "length", "chunks"] if version == b"1.1" else ["none", "length"])
    if framing == "length":
        body = chance.choice([b"", content(), content()])
        fields.append(field(b"Content-Length", b"0" * chance.randrange(2) + b"%d" % len(body)))
    elif framing == "chunks":
        fields.append(field(b"Transfer-Encoding", spelled(b"chunked")))
        pieces = [content() for _ in range(chance.randrange(3))]
        body = b"".join(chunk_line(len(piece)) + piece + b"\r\n" for piece in pieces)
        body += chunk_line(0) + b"".join(others()) + b"\r\n"
    chance.shuffle(fields)
    line = [chance.choice([b"GET", b"POST", b"PROPFIND"]), chance.choice([b"/", b"/a/../b?c=%20{}"]), b"HTTP/" + version]
    return b" ".join(line) + b"\r\n" + b"".join(fields) + b"\r\n" + body + chance.choice([b"", b"", b"\r\n"])


def damaged(data):
    place = chance.randrange(len(data))
    if chance.random() < 0.3:
        place = data.find(b"\n", place) + 1
        return data[:place] + chance.choice(LINES) + b"\r\n" + data[place:]
    return data[:place] + chance.choice([b"", *SIGNS]) + data[place + chance.randrange(3) :]


def requests(data):
    """A connection for each request, because h11 would want a response in between."""
    while data := data.lstrip(b"\r\n"):
        reader, lines, body = h11.Connection(h11.SERVER), [], b""
        reader.receive_data(data)
        try:
            while not isinstance(event := reader.next_event(), h11.EndOfMessage):
                if isinstance(event, h11.Request):
                    lines = [b" ".join([event.method, event.target, event.http_version])]
                    lines += [name + b":" + value for name, value in event.headers]
                elif isinstance(event, h11.Data):
                    body += event.data
                else:
                    return
        except h11.RemoteProtocolError:
            return
        yield b"\n".join(lines).lower() + b"\n\n" + body
        data = reader.trailing_data[0]


for number in range(600):
    data = b"".join(request() for _ in range(chance.randrange(1, 3)))
    for _ in range(number % 3):
        data = damaged(data)
    print("damaged" if number % 3 else "whole", data.hex(), *(found.hex() for found in requests(data)))
