"""Seeded models that nest regions, loops and services, and providers that keep a ledger of their own.

Every region attempt and every run of a composite provider adds a random token to the variable `path`, which each call
receives. A `confirm` job behind it reports the token if it succeeded. So the ledger alone says which bookings must
stand: those whose whole path was confirmed.
"""

import itertools
import json
from dataclasses import dataclass
from xml.sax.saxutils import escape

from regions import (
    Block,
    access,
    body,
    cancel,
    extensions,
    flow,
    model,
    node,
    on,
    parallel,
    script,
    sequence,
    tag,
    undone_by,
)

ISOLATIONS = ["none", "readCommitted", "snapshot", "serializable", "exclusive"]
READS, WRITES = "path approved amount", "booking note"
VARIABLES = {"path": [], "amount": 900, "approved": 300, "secret": "s"}
BOOKING_TYPE = json.dumps({"type": "string", "pattern": "^B-"})


def mappings(inputs=(), outputs=()):
    pairs = [("z:input", dict(inputs)), ("z:output", dict(outputs))]
    entries = [tag(kind, source=f"={source}", target=name) for kind, names in pairs for name, source in names.items()]
    return tag("z:ioMapping", "".join(entries))


def each(sequential=False, **settings):
    inside = extensions(tag("z:loopCharacteristics", **settings))
    return tag("multiInstanceLoopCharacteristics", inside, isSequential=str(sequential).lower())


def ended(*blocks):
    """With an end event, so that a change can insert a task after any of them."""
    return [*blocks, node("endEvent")] if blocks[-1].last else blocks


def scope(*blocks, loop="", **local):
    return node("subProcess", extensions(mappings(local) if local else "") + loop + body(*ended(*blocks)))


class Generator:
    """`files` is a deployment with the processes `root` and `twin`, which differ only in their ids."""

    def __init__(self, random, name):
        self.random, self.name, self.numbers = random, name, itertools.count(1)
        self.root, self.twin = f"{name}_root", f"{name}_twin"
        self.files = {"booking.schema.json": BOOKING_TYPE}
        # The ids of the nodes that take the next provider after an invalid answer, and of the root's tasks.
        self.failovers, self.tasks = set(), []
        self.describe_services()
        content = self.blocks(random.choice([3, 3, 4]), calls=2, is_listed=False, is_root=True)
        self.add_process(self.root, content)
        self.files[f"{self.twin}.bpmn"] = self.files[f"{self.root}.bpmn"].replace(self.root, self.twin)

    def describe(self, service, **description):
        self.files[f"{self.name}_{service}.service.yaml"] = json.dumps(description)

    def describe_services(self):
        inputs = {"ticket": "string", "path": "list", "amount": "number"}
        outputs = {"booking": {"schema": "booking"}, "note": {"type": "string", "required": False}}
        pairs = {
            "inputs": {"ticket": "ticket", "path": "path", "amount": "approved"},
            "outputs": {n: n for n in outputs},
        }
        for service in ("room", "band"):
            self.describe(
                service,
                inputs=inputs,
                outputs=outputs,
                pools=[self.name],
                providers=[{"name": letter, "job": self.name} for letter in "ABC"],
                mappings=[{"process": self.root} | pairs],
            )
        self.describe("notice", inputs={"approved": "number"}, providers=[{"name": "A", "job": self.name}])

    def add_process(self, process, blocks):
        declaration = tag("dataObject", id="declared", name="booking", itemSubjectRef="item")
        first = script("started", "true")
        first.xml += declaration
        roots = tag("itemDefinition", id="item", structureRef="booking") + tag("error", id="leave", errorCode="LEAVE")
        self.files[f"{process}.bpmn"] = model(*ended(first, *blocks), process=process, roots=roots)[1]

    def id(self, role):
        return f"{role}_{next(self.numbers)}"

    def job(self, role, read, write="", *more, is_held=True, loop="", **attributes):
        """A task with a fixed job type. `read` is None if it has no lists of its own."""
        parts = [tag("z:taskDefinition", type=self.name, retries=1), tag("t:serviceNode") if is_held else "", *more]
        parts.append("" if read is None else access(read, write))
        return node("serviceTask", extensions(*parts) + loop, self.id(role), **attributes)

    def blocks(self, depth, **place):
        return [self.block(depth, **place) for _ in range(self.random.choice([1, 2, 2]))]

    def block(self, depth, **place):
        kinds = [self.booking, self.booking, self.multiservice]
        if depth > 0:
            kinds = [self.booking, self.multiservice, self.region, self.region, self.branches, self.items, self.passes]
            kinds += [self.interrupted] + [self.composite, self.composite, self.call] * (place["calls"] > 0)
        return self.random.choice(kinds)(depth - 1, **place)

    # Work

    def undoable(self, block, is_root, lists=()):
        """The handler may loop over one of the lists, which have an item for each iteration of the block."""
        if is_root:
            self.tasks.append(block.first)
        over = self.random.choice([None, *lists])
        loop = each(self.random.random() < 0.3, inputCollection=over, inputElement="undone") if over else ""
        return undone_by(block, self.job("undo", "booking ticket path", loop=loop, isForCompensation="true"))

    def service_node(self, is_listed, *beside, loop="", **attributes):
        name = self.id("call")
        fails_over = self.random.random() < 0.6
        if fails_over:
            self.failovers.add(name)
        selection = tag(
            "t:selection",
            onEmpty=self.random.choice(["skip", "incident"]),
            failover="invalidAnswer" if fails_over else None,
        )
        lists = "" if is_listed and self.random.random() < 0.5 else access(READS, WRITES)
        parts = extensions(
            tag("t:serviceNode", lists + selection, **attributes), mappings({"ticket": "uuid()"}), *beside
        )
        return node("serviceTask", parts + loop, name)

    def booking(self, _depth, is_listed, is_root, **_):
        ticket = mappings({"ticket": "uuid()"})
        match self.random.randrange(5):
            case 4:
                loop = each(self.random.random() < 0.3, inputCollection="=[1, 2]", inputElement="item")
                block = self.job("plain", READS, WRITES, ticket, is_held=False, loop=loop)
                return self.undoable(block, is_root, ["=[1, 2]"] * 2)
            case 0:
                block = self.job("held", None if is_listed else READS, WRITES, ticket)
            case 1:
                block = self.job("plain", READS, WRITES, ticket, is_held=False)
            case _:
                block = self.service_node(is_listed, description=f"{self.name}_room")
        return self.undoable(block, is_root)

    def multiservice(self, _depth, is_listed, is_root, **_):
        results = {"outputCollection": "results", "outputElement": "=[ticket, booking, note]"}
        room, sequential = f"{self.name}_room", self.random.random() < 0.3
        match self.random.randrange(3):
            case 0:
                loop = each(sequential, inputCollection="=[1, 2]", inputElement="item", **results)
                block = self.service_node(is_listed, loop=loop, description=room)
            case 1:
                activation = tag("t:activation", mode="by_providers", max=2)
                block = self.service_node(is_listed, activation, loop=each(sequential, **results), description=room)
            case _:
                generic = tag("t:genericNode", pool=self.name, selectionVar="wishes")
                block = self.service_node(is_listed, generic, loop=each(sequential, **results))
        wishes = json.dumps([room, f"{self.name}_band"])
        block = self.undoable(block, is_root, ["=results"])
        return scope(block, self.job("report", "results"), results="null", wishes=wishes)

    # Scopes

    def confirmed(self, block):
        """The block sets `sealed` if it succeeds, and any other way out of it skips the confirmation."""
        return scope(block, self.job("confirm", "sealed"), sealed="null")

    def region(self, depth, is_listed, **place):
        has_lists = self.random.random() < 0.5
        gate = self.job("gate", "")
        if self.random.random() < 0.5:
            gate = on(gate, tag("errorEventDefinition"), cancel())
        inside = [*self.blocks(depth, is_listed=is_listed or has_lists, **place), gate]
        settings = {"order": self.random.choice(["reverse", "parallel"]), "retry": 1}
        settings |= {
            "isolation": self.random.choice(ISOLATIONS),
            "locking": self.random.choice(["upfront", "incremental"]),
        }
        parts = extensions(
            tag("t:region", **settings),
            access(READS, WRITES) if has_lists else "",
            mappings({"path": "append(path, uuid())"}, {"sealed": "path[-1]"}),
        )
        block = node("transaction", parts + body(*inside), self.id("region"))
        return self.confirmed(on(block, tag("cancelEventDefinition"), node("endEvent")))

    def branches(self, depth, **place):
        return parallel(self.blocks(depth, **place), [self.block(depth, **place)])

    def items(self, depth, **place):
        loop = each(self.random.random() < 0.3, inputCollection="=[1, 2]", inputElement="item")
        return scope(*self.blocks(depth, **place), loop=loop)

    def passes(self, depth, **place):
        merge, choice, end = node("exclusiveGateway"), self.id("choice"), node("endEvent")
        loop = sequence(merge, self.block(depth, **place), script("round", "round + 1"))
        again = tag("conditionExpression", escape("=round < 2"))
        loop.xml += tag("exclusiveGateway", id=choice, default=f"{choice}_out") + end.xml + flow(loop.last, choice)
        loop.xml += tag("sequenceFlow", again, id=f"{choice}_again", sourceRef=choice, targetRef=merge.first)
        loop.xml += tag("sequenceFlow", id=f"{choice}_out", sourceRef=choice, targetRef=end.first)
        return scope(Block(loop.xml, loop.first, None), round="0")

    def interrupted(self, depth, **place):
        """A sub-process that an error may leave. What it has booked stands, unless something around it aborts."""
        inner = scope(self.block(depth, **place), self.job("exit", ""))
        return scope(on(inner, tag("errorEventDefinition", errorRef="leave"), node("endEvent")))

    def called_process(self, depth, calls, *first):
        process = self.id(self.name)
        self.add_process(
            process, [*first, *self.blocks(min(depth, 1), calls=calls - 1, is_listed=False, is_root=False)]
        )
        return process

    def composite(self, depth, calls, **_):
        service = self.id("agency")
        start = [script("path", "append(path, uuid())"), script("sealed", "path[-1]"), script("approved", "amount")]
        providers = [{"name": letter, "process": self.called_process(depth, calls, *start)} for letter in "AB"]
        pairs = {"inputs": {"path": "path", "amount": "approved"}, "outputs": {"sealed": "sealed"}}
        ports = {"inputs": {"path": "list", "amount": "number"}, "outputs": {"sealed": "string"}}
        self.describe(service, providers=providers, mappings=[pairs], **ports)
        selection = tag("t:selection", failover=self.random.choice(["incident", "incident", None]))
        settings = tag("t:serviceNode", access(READS, "sealed") + selection, description=f"{self.name}_{service}")
        return self.confirmed(node("serviceTask", extensions(settings), self.id("composite")))

    def call(self, depth, calls, **_):
        process = self.called_process(depth, calls)
        called = tag("z:calledElement", processId=process, propagateAllChildVariables="false")
        return node("callActivity", extensions(called, access(READS, ""), mappings({"amount": "approved"})))


@dataclass
class Booking:
    ticket: str
    path: list
    note: str | None
    is_given_up: bool = False
    undone: int = 0


class Ledger:
    """What the providers have done. Every method asserts what they can see of a job."""

    def __init__(self):
        self.bookings, self.confirmed, self.numbers = {}, set(), itertools.count(1)

    def check_call(self, role, variables):
        if role == "call":
            assert set(variables) == {"ticket", "path", "amount"} and variables["amount"] == 300, variables
        elif role == "held":
            assert "secret" not in variables and "booking" not in variables, variables
        elif role == "notice":
            assert variables == {"approved": 300}, variables
        elif role == "undo":
            assert set(variables) - {"undone", "loopCounter"} == {"booking", "ticket", "path"}, variables
            item = variables.get("undone")
            if isinstance(item, list):
                assert item[:2] == [variables["ticket"], variables["booking"]], variables
            elif item:
                assert item == variables["loopCounter"], variables

    def undo(self, variables):
        booking = self.bookings[variables["booking"]]
        assert (booking.ticket, booking.path) == (variables["ticket"], variables["path"]), (booking, variables)
        booking.undone += 1

    def report(self, rows):
        for ticket, number, note in rows:
            own = {n: b.note for n, b in self.bookings.items() if b.ticket == ticket and not b.is_given_up}
            assert own == ({} if number is None else {number: note}) and (number or not note), (
                ticket,
                number,
                note,
                own,
            )

    def faults(self, is_canceled):
        def must_be_undone(booking):
            return is_canceled or booking.is_given_up or not self.confirmed.issuperset(booking.path)

        return {number: one for number, one in self.bookings.items() if one.undone != int(must_be_undone(one))}
