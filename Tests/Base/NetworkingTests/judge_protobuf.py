"""Prints seeded inputs for sample.Record, one a line, and after a space what Python's protobuf makes of each."""

import random
import subprocess
import sys
import tempfile
from pathlib import Path

from google.protobuf import descriptor_pb2, descriptor_pool, message_factory, unknown_fields
from google.protobuf.message import DecodeError

with tempfile.NamedTemporaryFile() as output:
    folder = Path(__file__).parent
    subprocess.run(["protoc", f"--descriptor_set_out={output.name}", f"-I{folder}", "Sample.proto"], check=True)
    pool = descriptor_pool.DescriptorPool()
    pool.Add(descriptor_pb2.FileDescriptorSet.FromString(output.read()).file[0])
Record = message_factory.GetMessageClass(pool.FindMessageTypeByName("sample.Record"))
chance = random.Random(int(sys.argv[1]))


def unsigned(bits):
    return chance.getrandbits(bits) >> chance.choice([0, chance.randint(0, bits)])


def signed(bits):
    return chance.choice([unsigned(bits - 1), -1 - unsigned(bits - 1)])


def text():
    return "".join(chance.choices("ab\0ü€😀", k=chance.choice([0, 1, 3, 3, 70])))


def some(make):
    return [make() for _ in range(chance.randint(0, 3))]


def part():
    return {"id": signed(64), "names": some(text)}


def fields(depth=0):
    makers = {
        "small": lambda: signed(32),
        "large": lambda: signed(64),
        "unsigned_small": lambda: unsigned(32),
        "unsigned_large": lambda: unsigned(64),
        "fixed_small": lambda: unsigned(32),
        "fixed_large": lambda: unsigned(64),
        "flag": lambda: chance.random() < 0.5,
        "text": text,
        "content": lambda: chance.randbytes(chance.randint(0, 9)),
        "color": lambda: chance.randint(-2, 2),
        "part": part,
        "maybe_number": lambda: chance.choice([0, signed(32)]),
        "maybe_text": text,
        "numbers": lambda: some(lambda: unsigned(64)),
        "checksums": lambda: some(lambda: unsigned(32)),
        "texts": lambda: some(text),
        "colors": lambda: some(lambda: chance.randint(-2, 2)),
        "children": lambda: some(lambda: fields(depth + 1)) if depth < 2 else [],
    }
    chosen = {name: make() for name, make in makers.items() if chance.random() < 0.3}
    return chosen | chance.choice([{}, {"first": part()}, {"second": part()}, {"neither": {}}])


def valid():
    return Record(**fields()).SerializeToString()


def varint(value):
    return bytes([value]) if value < 128 else bytes([value & 127 | 128]) + varint(value >> 7)


def any_field():
    """Known or not, in any wire type: this also makes lists that are not packed."""
    number, kind = chance.randint(1, 24), chance.choice([0, 1, 2, 3, 5])
    if kind == 3:
        return varint(number << 3 | 3) + b"".join(some(any_field)[:2]) + varint(number << 3 | 4)
    value = {0: varint(unsigned(70)), 1: chance.randbytes(8), 2: b"\x02\x08\x01", 5: chance.randbytes(4)}
    return varint(number << 3 | kind) + value[kind]


def damaged(data):
    data = bytearray(data)
    for _ in range(chance.randint(1, 3)):
        place = chance.randint(0, len(data))
        data[place : place + chance.randint(0, 1)] = chance.randbytes(chance.randint(0, 1))
    return bytes(data)


def nested(depth):
    data = b""
    for _ in range(depth):
        data = varint(18 << 3 | 2) + varint(len(data)) + data
    return data


def inputs():
    for _ in range(12):
        data = valid() + any_field()
        yield from (data[:length] for length in range(len(data) + 1))
    for _ in range(400):
        yield valid()
        # Messages that follow each other are merged.
        yield valid() + valid()
        yield any_field() + valid() + any_field()
        yield from (damaged(valid() + any_field()) for _ in range(4))
    for length in [124, 125, 126, 16_379, 16_380, 16_381]:
        yield Record(part={"names": ["a" * length]}).SerializeToString()
    for depth in [100, 101]:
        yield from [nested(depth), b"\x6b" * depth + b"\x6c" * depth]
    # Overlong, a surrogate and beyond Unicode; then numbers, keys and lengths that are too large.
    yield from map(bytes.fromhex, ["4202c080", "4203eda080", "4204f4908080"])
    yield from map(bytes.fromhex, ["08" + "80" * 10 + "00", "88808080800001", "888080801001", "4a" + "ff" * 9 + "01"])


def verdict(data):
    try:
        record = Record.FromString(data)
    except DecodeError:
        return "refused"
    has_unknown_fields = len(unknown_fields.UnknownFieldSet(record)) > 0
    record.DiscardUnknownFields()
    # The values, because a reader and a writer with the same fault would give the right bytes.
    names = ["small", "large", "unsigned_small", "unsigned_large", "fixed_small", "fixed_large", "flag", "color"]
    values = [*(int(getattr(record, name)) for name in names), len(record.text), int(has_unknown_fields)]
    return " ".join([*map(str, values), record.SerializeToString(deterministic=True).hex()])


for case in inputs():
    print(case.hex(), verdict(case))
