"""Reads topics from the positions in the trigger's cursor.

The cursor has `cluster`, `seek`, and for each partition the next offset, followed by the offset and fingerprint of the
last message that was read. Each message moves it in the transaction of its run, so no ids are remembered.
A topic that did not exist at first has the mark `absent`, and is read from its start.
"""

import hashlib
import time
from datetime import datetime, timedelta
from typing import Any

from broker_access import CONNECT_SECONDS
from broker_messages import BATCH_BYTES, BATCH_COUNT, RETRY_SECONDS, Feed, Message, grouped
from kafka_client import Access, Error, kafka
from thalweg_plugin import Failure, Json, Row, Trigger

_REVIEW_SECONDS = 3
# A cursor may have 64 KiB.
_PARTITION_LIMIT = 1000
_EPOCH = datetime.fromisoformat("1970-01-01T00:00:00Z")
_PROPERTIES = {
    "enable.auto.commit": False,
    "auto.offset.reset": "error",
    "isolation.level": "read_committed",
    "enable.partition.eof": True,
    "check.crcs": True,
    # These bound the memory, whatever the backlog.
    "queued.min.messages": 10_000,
    "queued.max.messages.kbytes": 4096,
    # Other requests wait behind a fetch.
    "fetch.wait.max.ms": 200,
}

# A topic and one of its partitions.
Place = tuple[str, int]


def _prefix(topic: str) -> str:
    return hashlib.sha256(topic.encode()).hexdigest()[:8] + "/"


def _listed(offsets: dict[Place, int]) -> list[Any]:
    return [kafka.TopicPartition(*place, offset) for place, offset in offsets.items()]


def _fingerprint(record: Any) -> str:
    head = repr((record.timestamp()[1], record.key(), (record.value() or b"")[:256]))
    return hashlib.sha256(head.encode()).hexdigest()[:8]


def _time(record: Any) -> str | None:
    milliseconds = record.timestamp()[1]
    if not 0 <= milliseconds < 253_402_300_800_000:
        return None
    return (_EPOCH + timedelta(milliseconds=milliseconds)).isoformat(timespec="milliseconds").replace("+00:00", "Z")


class Reader:
    def __init__(self, trigger: Trigger) -> None:
        self._trigger = trigger
        given = trigger.settings["topic"]
        # Positions in earlier topics stay, in case the trigger is changed back.
        self._prefixes = {topic: _prefix(topic) for topic in sorted([given] if isinstance(given, str) else given)}
        self._group: str | None = trigger.settings.get("group")
        self._cursor: Row = dict(trigger.cursor or {})
        self._places: list[Place] = []
        self._absent: list[str] = []
        # Where partitions have ended. The markers of transactions take offsets, but are no messages.
        self._ends: dict[Place, int] = {}
        # Those whose next message cannot be stored, and when they are tried again.
        self._stalled: set[Place] = set()
        self._retry_at = 0.0
        self._published: dict[Place, int] = {}
        self._warning: str | None = None
        self._feed = Feed(trigger, self._show_lag)
        self._access = Access(trigger.connection)
        own = {"group.id": self._group or "thalweg", "on_commit": self._note_commit}
        self._consumer = self._access.client(kafka.Consumer, _PROPERTIES | own)

    def run(self) -> None:
        try:
            with self._access.explained(self._consumer):
                while True:
                    self._review()
                    end = time.monotonic() + _REVIEW_SECONDS
                    while time.monotonic() < end:
                        self._read()
                        # Silence proves nothing. A commit counts as healthy by itself.
                        if len(self._ends) == len(self._places):
                            self._trigger.healthy()
        finally:
            self._consumer.close()

    # Positions

    def _key(self, place: Place) -> str:
        return f"{self._prefixes[place[0]]}{place[1]}"

    def _entry(self, place: Place) -> list[Json]:
        return list(self._cursor[self._key(place)])

    def _positions(self) -> dict[Place, int]:
        topics = {prefix: topic for topic, prefix in self._prefixes.items()}
        own = [(key[:9], key[9:], value) for key, value in self._cursor.items() if key[:9] in topics]
        return {(topics[prefix], int(rest)): value[0] for prefix, rest, value in own if rest.isdigit()}

    def _move(self, offsets: dict[Place, int]) -> None:
        self._cursor |= {self._key(place): [offset] for place, offset in offsets.items()}

    def _ask(self, request: Any, value: int, places: list[Place]) -> dict[Place, int]:
        """An offset for each partition that has one."""
        found = request(_listed(dict.fromkeys(places, value)), timeout=CONNECT_SECONDS) if places else []
        for one in found:
            if one.error:
                raise kafka.KafkaException(one.error)
        return {(one.topic, one.partition): one.offset for one in found if one.offset >= 0}

    def _offsets(self, when: str | int, places: list[Place] | None = None) -> dict[Place, int]:
        """At `earliest`, `latest` or a time."""
        places = self._places if places is None else places
        marks = {"earliest": kafka.OFFSET_BEGINNING, "latest": kafka.OFFSET_END}
        if isinstance(when, str) and when in marks:
            return self._ask(self._consumer.offsets_for_times, marks[when], places)
        if isinstance(when, str):
            when = max(0, (datetime.fromisoformat(when) - _EPOCH) // timedelta(milliseconds=1))
        return self._offsets("latest", places) | self._ask(self._consumer.offsets_for_times, when, places)

    def _survey(self) -> tuple[list[Place], str | None]:
        """The partitions that exist, and the id of their cluster."""
        places: list[Place] = []
        begun = {topic for topic, _ in self._positions()}
        self._absent = []
        for name, prefix in self._prefixes.items():
            metadata = self._consumer.list_topics(name, timeout=CONNECT_SECONDS)
            error = metadata.topics[name].error
            if error and error.code() == Error.UNKNOWN_TOPIC_OR_PART and name not in begun:
                self._absent.append(name)
                self._cursor[prefix + "absent"] = metadata.cluster_id
            elif error:
                failure = self._access.failure(error)
                raise Failure(failure.code, f"The topic '{name}' cannot be read: {failure}")
            else:
                places += [(name, partition) for partition in sorted(metadata.topics[name].partitions)]
        if len(places) > _PARTITION_LIMIT:
            raise Failure("TOO_LARGE", f"A trigger reads at most {_PARTITION_LIMIT} partitions.")
        return places, metadata.cluster_id

    def _review(self) -> None:
        places, cluster = self._survey()
        if not places:
            self._trigger.save_cursor(self._cursor)
            raise Failure("NOT_FOUND", f"There is no topic '{self._absent[0]}' yet. Create it, or correct its name.")
        if places != self._places or cluster != self._cursor.get("cluster"):
            self._places = places
            self._assign(cluster)
        elif self._stalled and time.monotonic() >= self._retry_at:
            self._stalled = set()
            self._fetch()
        for place, end in self._ends.items():
            following, *last = self._entry(place)
            self._cursor[self._key(place)] = [max(following, end), *last]
        self._trigger.save_cursor(self._cursor)
        self._show_lag()
        if self._group and self._positions() != self._published:
            self._published = self._positions()
            self._consumer.commit(offsets=_listed(self._published), asynchronous=True)

    def _assign(self, cluster: str | None) -> None:
        wanted = self._cursor.get("seek")
        is_afresh = bool(wanted) and wanted != "retained" and "=" not in str(wanted)
        if self._cursor.get("cluster", cluster) != cluster:
            if not is_afresh:
                raise self._gap("The connection leads to another Kafka cluster now", "earliest")
            self._cursor = {}
        if is_afresh:
            for place in self._positions():
                del self._cursor[self._key(place)]
            self._move(self._offsets(str(wanted)))
        for topic in sorted({topic for topic, _ in self._places} - {topic for topic, _ in self._positions()}):
            self._begin(topic, cluster)
        self._move(dict.fromkeys(sorted(set(self._places) - set(self._positions())), 0))
        first = self._offsets("earliest")
        end = self._offsets("latest")
        if wanted == "retained":
            self._move({place: low for place, low in first.items() if low > self._entry(place)[0]})
        elif wanted and not is_afresh:
            self._move(self._chosen(wanted, first, end))
        self._cursor |= {"cluster": cluster, "seek": None}
        self._trigger.save_cursor(self._cursor)
        self._check(first, end)
        self._fetch()

    def _begin(self, topic: str, cluster: str | None) -> None:
        """Finds the place in a topic that has not been read."""
        places = [place for place in self._places if place[0] == topic]
        is_younger = self._cursor.pop(self._prefixes[topic] + "absent", False) == cluster
        is_whole = is_younger or self._trigger.settings["from"] == "earliest"
        self._move(self._offsets("earliest" if is_whole else self._trigger.saved_at or "latest", places))
        if self._group:
            self._move(self._ask(self._consumer.committed, kafka.OFFSET_INVALID, places))

    def _fetch(self) -> None:
        """The last message is read again, to see that the topic is still the same one."""
        first = self._offsets("earliest")
        starts = {}
        for place in set(self._places) - self._stalled:
            following, *last = self._entry(place)
            starts[place] = last[0] if last and last[0] >= first[place] else following
        self._consumer.assign(_listed(starts))

    def _chosen(self, text: str, first: dict[Place, int], end: dict[Place, int]) -> dict[Place, int]:
        advice = "Seek again; --to retained keeps the earlier position."
        offsets = {}
        for one in text.split(","):
            topic, _, numbers = one.rpartition(":")
            if not topic and len(self._prefixes) > 1:
                raise Failure("INVALID", f"The trigger has several topics, so write TOPIC:{one}. {advice}")
            partition, offset = map(int, numbers.split("="))
            place = (topic or next(iter(self._prefixes)), partition)
            if place not in first or not first[place] <= offset <= end[place]:
                raise Failure("INVALID", f"'{place[0]}' has no offset {offset} in partition {partition}. {advice}")
            offsets[place] = offset
        return offsets

    def _check(self, first: dict[Place, int], end: dict[Place, int]) -> None:
        positions = self._positions()
        for place, offset in positions.items():
            if offset > end.get(place, -1):
                raise self._replaced(place[0])
        behind = {place: at for place, at in positions.items() if at < first[place]}
        gaps = [f"{at} to {first[place] - 1} of partition {place[1]} of '{place[0]}'" for place, at in behind.items()]
        if gaps:
            listed = ", ".join(gaps[:3]) + (f" and {len(gaps) - 3} more" if gaps[3:] else "")
            raise self._gap(f"Kafka has deleted unread messages: offsets {listed}", "retained")

    def _replaced(self, topic: str) -> Failure:
        if len(self._prefixes) == 1:
            return self._gap(f"The topic '{topic}' was recreated or truncated", "earliest")
        first = self._offsets("earliest", [place for place in self._places if place[0] == topic])
        offsets = ",".join(f"{topic}:{partition}={low}" for (_, partition), low in first.items())
        return self._gap(f"The topic '{topic}' was recreated or truncated", offsets)

    def _gap(self, text: str, remedy: str) -> Failure:
        return Failure("GAP", f"{text}. To go on: thalweg schedules seek {self._trigger.schedule} --to {remedy}")

    # Monitoring

    def _show_lag(self) -> None:
        positions = self._positions()
        lag = sum(max(0, end - positions[place]) for place, end in self._offsets("latest").items())
        notes = [f"there is no topic '{topic}' yet" for topic in self._absent]
        notes += [f"a message in partition {n} of '{topic}' cannot be stored" for topic, n in sorted(self._stalled)]
        self._feed.show(lag, "; ".join(filter(None, [self._warning, *notes])))

    def _note_commit(self, error: Any, places: list[Any]) -> None:
        error = error or next((place.error for place in places if place.error), None)
        self._warning = f"the group's offsets cannot be written: {error.str()}" if error else None
        if error:
            self._published = {}

    # Messages

    def _read(self) -> None:
        batch: list[Message] = []
        size = 0
        error = None
        while error is None and len(batch) < BATCH_COUNT and size < BATCH_BYTES:
            self._trigger.check_cancelled()
            record = self._consumer.poll(0 if batch else 0.5)
            if record is None:
                break
            if record.error() and record.error().code() == Error._PARTITION_EOF:
                self._ends[record.topic(), record.partition()] = record.offset()
            elif record.error():
                error = record.error()
            elif self._is_new(record):
                batch.append(self._message(record))
                size += len(record.value() or b"")
        if batch:
            self._commit(batch)
        if error is not None:
            self._check(self._offsets("earliest"), self._offsets("latest"))
            raise self._access.failure(error)
        self._access.check()

    def _commit(self, batch: list[Message]) -> None:
        waiting = self._feed.commit(batch)
        for message in batch:
            if message not in waiting:
                self._cursor |= message.position or {}
        if waiting:
            self._stalled |= {message.partition for message in waiting if message.partition}
            self._retry_at = time.monotonic() + RETRY_SECONDS
            # An end that was seen behind the message must not move the cursor past it.
            self._ends = {place: end for place, end in self._ends.items() if place not in self._stalled}
            self._fetch()

    def _is_new(self, record: Any) -> bool:
        place = (record.topic(), record.partition())
        following, *last = self._entry(place)
        if record.offset() < following and last != [record.offset(), _fingerprint(record)]:
            raise self._replaced(place[0])
        return bool(record.offset() >= following)

    def _message(self, record: Any) -> Message:
        topic, partition = place = (record.topic(), record.partition())
        offset = record.offset()
        message = Message(
            record.value(),
            {"topic": topic, "partition": partition, "offset": offset, "key": record.key(), "time": _time(record)},
            id=f"{topic}/{partition}/{offset}",
            position={self._key(place): [offset + 1, offset, _fingerprint(record)]},
            partition=place,
        )
        try:
            message.fields["headers"] = grouped(record.headers() or [])
        except (UnicodeDecodeError, SystemError):
            message.failure = "The name of a header is not UTF-8."
        return message
