"""The plug-ins kafka, rabbitmq and mqtt, against RabbitMQ, Mosquitto and librdkafka's mock cluster."""

import base64
import json
import random
import shutil
import struct
import subprocess
import unittest
from contextlib import closing
from decimal import Decimal

from broker_support import OWN, Case, brokers, issued, java_partition, numbered, server, tls_front
from brokers import GRANTS, NAMES, connect, install, kafka, paho
from harness import PROJECT, SEED, TIMEOUT_SECONDS, Thalweg, free_port, start_thalweg, temporary_folder, wait_for

PRODUCE, FETCH, FIND_COORDINATOR = 0, 1, 10


def setUpModule():
    global KAFKA, RABBIT, MQTT
    KAFKA, RABBIT, MQTT = brokers()
    Case.thalweg = server(unittest.addModuleCleanup, [KAFKA, RABBIT, MQTT])


class AllBrokers(Case):
    def test_unreadable_messages_keep_their_bytes_and_hold_up_no_other(self):
        bad = [b"{", b"\xff\x00", b"NaN", b'{"a":1,"a":2}', b'"\\ud800"', b"[" * 200 + b"]" * 200, b"[" * 5000]
        bad += [b"9" * 2000, b"1e99999999999999999999", b"\x80" + random.Random(SEED).randbytes(300)]
        good = '\ufeff{"text": "a guest says sesame 😀", "sum": 12345678901234567.89}'.encode()
        for broker in (KAFKA, RABBIT, MQTT):
            with self.subTest(broker.name):
                self.name = f"unreadable-{broker.name}"
                self.watch(broker)
                broker.send(self.name, [*bad, good])
                expected = {"text": "a guest says sesame 😀", "sum": Decimal("12345678901234567.89")}
                self.assertEqual(self.bodies(1), [expected])
                kept = [letter["variables"]["trigger"]["bodyBase64"] for letter in self.letters(len(bad))]
                self.assertCountEqual(map(base64.b64decode, kept), bad)
                for reason in ("not UTF-8 at byte 0", "repeats the key 'a'", "half of a surrogate pair"):
                    self.assertIn(reason, " ".join(letter["failure"] for letter in self.letters(len(bad))))
                self.save(broker, broker.create(self.name) | {"format": "text"})
                self.post("dead-letters/replay")
                texts = [body.decode() for body in bad if body.isascii()]
                self.assertCountEqual(self.bodies(1 + len(texts))[1:], texts)

    def test_each_damaged_message_is_a_run_or_a_dead_letter(self):
        generator = random.Random(SEED)
        sample = '{"a": [1.50, -20, null], "text": "größe \\n of a box"}'.encode()
        places = [generator.randrange(len(sample)) for _ in range(80)]
        sent = [sample[:place] + generator.randbytes(generator.randrange(2)) + sample[place + 1 :] for place in places]
        good, bad = [], []
        for body in sent:
            try:
                good.append(json.loads(body.decode(), parse_float=Decimal))
            except ValueError:
                bad.append(base64.b64encode(body).decode())
        self.watch(KAFKA)
        KAFKA.send(self.name, sent, partition=0)
        self.assertEqual(self.bodies(len(good)), good)
        self.assertCountEqual([letter["variables"]["trigger"]["bodyBase64"] for letter in self.letters(len(bad))], bad)

    def test_tls_and_logins(self):
        folder = temporary_folder(self.addCleanup)
        office = issued(folder, "office", MQTT.certificate, MQTT.key)
        certificate, key = issued(folder, "client", *office)
        own = {"certificate": certificate.read_text() + office[0].read_text(), "secrets": {"key": key.read_text()}}
        address = KAFKA.settings["servers"].split(",")[0]
        front = tls_front(address, MQTT.certificate, MQTT.key, self.addCleanup)
        misnamed = {"servers": f"localhost:{tls_front(address, *office, self.addCleanup)}", "ca": MQTT.certificate.read_text()}
        for broker, port, signer, more in [
            (KAFKA, front, MQTT, own),
            (RABBIT, RABBIT.tls_port, RABBIT, {}),
            (MQTT, MQTT.tls_port, MQTT, own),
        ]:
            with self.subTest(broker.name):
                secure = {"servers": f"localhost:{port}", "tls": "true", **more}
                self.assert_connection(True, "connected|logged in", broker, ca=signer.certificate.read_text(), **secure)
                self.assert_connection(False, "certificate verify failed", broker, **secure)
                reason = "certificate verify failed" if broker is KAFKA else "Hostname mismatch"
                self.assert_connection(False, reason, broker, **secure | misnamed)
        for broker in (RABBIT, MQTT):
            self.assert_connection(False, "refused the login", broker, secrets={"password": "mistaken"})
        self.assert_connection(False, r"\d: \[Errno \d+\] Connection refused", RABBIT, servers=f"127.0.0.1:{free_port()}")
        self.assert_connection(False, "virtual host 'none'", RABBIT, virtualHost="none")
        url = ["--type", "mqtt.broker", "--setting", "servers=mqtt://a:1"]
        self.assertIn("Expected: Hosts with", self.thalweg.cli("connections", "set", "url", *url, check=False).stderr)
        self.assert_connection(True, "logged in", RABBIT, servers=f"127.0.0.1:{free_port()}, {RABBIT.settings['servers']}")
        # The mock refuses every login.
        advice = "2.6.1 or later" if kafka.libversion()[1] < 0x02060100 else "'mechanism'"
        self.assert_connection(False, advice, KAFKA, user="a", mechanism="SCRAM-SHA-256", secrets={"password": "mistaken"})

    def test_the_grant_is_for_one_plugin_and_the_allowed_hosts(self):
        folder = temporary_folder(self.addCleanup)
        settings = MQTT.settings | {"servers": f"127.0.0.1:{MQTT.port},127.0.0.1:{MQTT.tls_port}"}
        case = {"job": "publish", "with": {"connection": "it", "topic": "granted", "body": 1}, "result": {}}
        case["connection"] = {"type": "mqtt.broker", "settings": settings, "secrets": MQTT.secrets}
        (folder / "cases.json").write_text(json.dumps([case]))
        for plugin, host, expected in [
            ("mqtt", "127.0.0.1", " 0 failed"),
            ("mqtt", f"127.0.0.1:{MQTT.port}", f"does not allow the host '127.0.0.1:{MQTT.tls_port}'"),
            ("kafka", "127.0.0.1", "--allow-plugin-network mqtt"),
        ]:
            options = ["--cases", folder / "cases.json", "--allow-plugin-network", plugin, "--allow-host", host]
            self.assertIn(expected, self.thalweg.cli("plugins", "test", "mqtt", *options, check=False).stdout)

    def test_a_trigger_that_does_not_fit_its_plugin_is_saved_with_a_warning(self):
        path = f"/thalweg/v1/schedules/{self.name}"
        # No runner has this label, so nothing is watched.
        good = {"trigger": "kafka.messages", "connection": "kafka", "runner": "nobody", "with": {"topic": "a"}}
        for mistake, expected in [
            ({}, "^$"),
            ({"with": {"topic": "a", "fromat": "text"}}, r"do not fit its schema: .*fromat.*\[broken-schedule\]"),
            ({"connection": "mqtt"}, "'mqtt', which has the type 'mqtt.broker'"),
            ({"trigger": "kafka.mesages"}, "has no trigger 'kafka.mesages'"),
        ]:
            saved = self.thalweg.api.call("PUT", path, {"processDefinitionId": "note", "plugin": good | mistake})
            self.addCleanup(self.thalweg.api.send, "DELETE", f"{path}?discardUnread=true")
            self.assertRegex(" ".join(saved.get("warnings", [])), expected)

    def test_a_missing_library_is_named(self):
        kit = PROJECT / "Sources/Features/Plugins/Kit"
        for name, package in zip(NAMES, ["confluent-kafka", "pika", "paho-mqtt"]):
            command = ["/usr/bin/python3", "-BS", kit / name / f"{name}_plugin.py"]
            done = subprocess.run(command, env={"PYTHONPATH": f"{kit}/sdk:{kit}/messaging"}, capture_output=True, check=False)
            self.assertIn(f"apt install python3-{package}", done.stderr.decode())


class Kafka(Case):
    def seek(self, position):
        self.thalweg.cli("schedules", "seek", self.name, "--to", position)

    def test_null_and_empty_values_and_a_change_of_topic(self):
        self.watch(KAFKA)
        KAFKA.send(self.name, [None, b""], partition=1, key=b"\xff", timestamp=1500, headers=[("a", "1"), ("a", None)])
        first, second = self.events(2)
        expected = {"topic": self.name, "partition": 1, "offset": 0, "key": {"base64": "/w=="}, "body": None, "size": None}
        self.assertEqual(first, expected | {"time": "1970-01-01T00:00:01.500Z", "headers": {"a": ["1", None]}})
        self.assertEqual((second["body"], second["size"]), ("", 0))
        self.save(KAFKA, KAFKA.create("other") | {"format": "text"})
        KAFKA.send("other", ["ON\r\n".encode("utf-8-sig")], partition=1)
        self.assertEqual(self.bodies(3), [None, "", "ON\r\n"])

    def test_several_topics_of_which_one_appears_later_and_a_filter(self):
        later = f"{self.name}-later"
        KAFKA.create(self.name, 1)
        KAFKA.create(later, 1)
        KAFKA.send(self.name, [b"9"], timestamp=1500)
        KAFKA.send(later, numbered([1, 2, 3]))
        KAFKA.mock("topic_set_error", later.encode(), kafka.KafkaError.UNKNOWN_TOPIC_OR_PART)
        self.save(KAFKA, {"topic": [self.name, later]}, filter="=body != 2")
        self.wait_for_reason(f"no topic '{later}' yet")
        KAFKA.send(self.name, numbered([0]))
        self.assertEqual(self.bodies(1), [0])
        KAFKA.mock("topic_set_error", later.encode(), 0)
        self.assertEqual(self.bodies(3), [0, 1, 3])
        self.wait_for_reason("filtered out: 1")
        self.seek(f"{later}:0=2")
        self.assertEqual(self.bodies(4), [0, 1, 3, 3])

    def test_the_group_only_says_where_to_begin(self):
        settings = KAFKA.create(self.name, 1) | {"group": "team"}
        KAFKA.send(self.name, numbered(range(4)))
        with closing(kafka.Consumer(KAFKA.properties | {"group.id": "team"})) as team:
            team.commit(offsets=[kafka.TopicPartition(self.name, 0, 2)], asynchronous=False)
            self.save(KAFKA, settings)
            wait_for("the group's offset", lambda: team.committed([kafka.TopicPartition(self.name, 0)])[0].offset == 4)
        self.save(KAFKA, settings | {"group": "renamed"})
        KAFKA.send(self.name, numbered([4]))
        self.assertEqual(self.bodies(3), [2, 3, 4])
        self.seek("0=99")
        self.wait_for_reason("no offset 99 in partition 0")
        self.seek("0=3")
        self.assertEqual(self.bodies(5), [2, 3, 4, 3, 4])
        self.assertEqual(self.post("seek", to="17")[0], 400)

    def test_an_expired_offset_stops_the_trigger_until_it_is_moved(self):
        KAFKA.create(self.name, 1)
        KAFKA.send(self.name, [b"before"])
        self.save(KAFKA, {"topic": self.name, "format": "text"})
        self.wait_for_reason("lag: 0")
        self.post("pause")
        # The mock keeps 5 MiB.
        KAFKA.send(self.name, [b"x" * 900_000] * 8)
        self.post("resumption")
        self.wait_for_reason("GAP: .* offsets 1 to 3 of partition 0.* --to retained")
        self.assertEqual(self.events(0), [])
        self.seek("retained")
        self.assertEqual([event["offset"] for event in self.events(5)], [4, 5, 6, 7, 8])

    def test_another_topic_of_the_same_name_is_noticed(self):
        self.watch(KAFKA)
        KAFKA.send(self.name, numbered([1]), partition=0)
        self.events(1)
        # The mock cannot delete a topic, so the cursor is made to remember another last message.
        self.edit_cursor(KAFKA, lambda cursor: {k: [*v[:2], "other"] if k.endswith("/0") else v for k, v in cursor.items()})
        self.wait_for_reason("was recreated")
        self.edit_cursor(KAFKA, lambda cursor: cursor | {"cluster": "other"})
        self.wait_for_reason("another Kafka cluster")
        self.seek("earliest")
        self.assertEqual(self.bodies(2), [1, 1])

    def test_a_full_queue_shows_its_lag_and_an_error_shows(self):
        KAFKA.refuse(FIND_COORDINATOR, kafka.KafkaError.GROUP_AUTHORIZATION_FAILED)
        self.watch(KAFKA, process="busy", overlap="queue-one")
        self.wait_for_reason("DENIED: .*Set the trigger's 'group'")
        KAFKA.send(self.name, numbered(range(5)), partition=0)
        self.wait_for_reason("lag: [3-5]")
        self.finish_jobs(5)
        self.assertEqual(self.bodies(5), list(range(5)))
        KAFKA.refuse(FETCH, *[kafka.KafkaError.UNSUPPORTED_COMPRESSION_TYPE] * 3)
        self.wait_for_reason("UNSUPPORTED_COMPRESSION_TYPE")

    def test_publishing(self):
        self.save(KAFKA, KAFKA.create(self.name, 7))
        keys = [f"customer-{number}" for number in range(6)]
        result = self.publish(KAFKA, *({"topic": self.name, "key": key, "body": {"for": key}} for key in keys))
        self.assertEqual(result["partition"], java_partition(keys[-1], 7))
        events = self.events(6)
        self.assertEqual({e["body"]["for"]: e["partition"] for e in events}, {key: java_partition(key, 7) for key in keys})
        self.assertEqual(len({event["headers"]["idempotency-key"] for event in events}), 6)
        self.assertIn("INVALID", self.publish(KAFKA, {"topic": self.name, "key": "a"}))
        self.publish(KAFKA, {"topic": self.name, "key": "a", "tombstone": True})
        self.assertIsNone(self.events(7)[-1]["size"])
        KAFKA.refuse(PRODUCE, kafka.KafkaError.TOPIC_AUTHORIZATION_FAILED)
        self.assertIn("DENIED", self.publish(KAFKA, {"topic": self.name, "body": 1}))


class RabbitMQ(Case):
    def test_ids_and_a_queue_that_is_created_anew(self):
        self.watch(RABBIT)
        RABBIT.send(self.name, [b"{", b"1", b"1", b"0", b"1"], message_id="same")
        RABBIT.send(self.name, [b"2", b"2"])
        self.assertCountEqual(self.bodies(5), [1, 0, 1, 2, 2])
        self.wait_for_reason("duplicates: 1")
        self.assertEqual(self.post("seek", to="earliest")[0], 409)
        with RABBIT.channel() as channel:
            channel.queue_delete(self.name)
            channel.queue_declare(self.name)
        RABBIT.send(self.name, [b"3"])
        self.assertEqual(self.bodies(6)[5:], [3])

    def test_it_takes_only_what_has_room(self):
        # This queue drops a message that comes back even once.
        settings = RABBIT.create(self.name, {"x-queue-type": "quorum", "x-delivery-limit": 0})
        RABBIT.send(self.name, [b"{", *numbered(range(12))])
        self.save(RABBIT, settings, process="busy", overlap="queue-all", maxQueued=3)
        self.wait_for_reason("lag: 8")
        wait_for("the consumer to leave", lambda: RABBIT.status(self.name).consumer_count == 0)
        self.finish_jobs(12)
        self.assertEqual(self.bodies(12), list(range(12)))

    def test_headers_of_other_clients_and_a_large_body(self):
        deep = b"V"
        for _ in range(2000):
            deep = struct.pack(">cI", b"A", len(deep)) + deep
        values = {"d": 1.5, "l": -(2**40), "T": 1_800_000_000_000}
        headers = {kind: struct.pack(">cd" if kind == "d" else ">cq", kind.encode(), n) for kind, n in values.items()}
        # Beside a large body, these fit into an event only with their exponents.
        wide = struct.pack(">cI", b"A", 9 * 3000) + struct.pack(">cd", b"d", 1e30) * 3000
        self.watch(RABBIT)
        body = json.dumps("x" * 3_000_000)
        RABBIT.send_encoded(self.name, [(b"1", {"deep": deep}), (json.dumps("x" * 2_950_000), {"wide": wide}), (body, headers)])
        stored, event = self.events(2)
        self.assertIn("eventPath", stored)
        self.assertEqual(event["headers"], values)
        name = event["bodyPath"].removeprefix("object://events/").split("?")[0].replace("/", "%2F")
        self.assertEqual(self.thalweg.api.call("GET", f"{OWN}/objects/events/{name}"), body)
        self.assertIn("'headers' cannot be read", self.letters(1)[0]["failure"])

    def test_a_dead_letter_keeps_its_stored_body(self):
        api, events = self.thalweg.api, f"{OWN}/collections/events"
        api.call("PUT", events, {"timeToLive": 4000})
        self.addCleanup(api.call, "PUT", events, {})
        self.watch(RABBIT)
        RABBIT.send(self.name, [b"{" * 2_500_000])
        path = self.letters(1)[0]["variables"]["trigger"]["bodyPath"]
        api.call("PUT", f"{OWN}/objects/events/control", {})
        wait_for("the expiry of a later object", lambda: api.send("GET", f"{OWN}/objects/events/control")[0] == 404)
        name = path.removeprefix("object://").split("?")[0]
        self.assertEqual(self.thalweg.cli("objects", "get", name).stdout, "{" * 2_500_000)

    def test_a_backlog_of_large_messages_stays_within_the_memory(self):
        self.thalweg = server(self.addCleanup, [RABBIT])
        folder = temporary_folder(self.addCleanup)
        self.thalweg.cli("plugins", "pack", "rabbitmq", "--output", folder / "packed.zip")
        shutil.unpack_archive(folder / "packed.zip", folder / "small")
        manifest = json.loads((folder / "small/plugin.json").read_text())
        manifest["limits"]["memoryMegabytes"] = 128
        (folder / "small/plugin.json").write_text(json.dumps(manifest | {"version": "9.0.0"}))
        self.thalweg.cli("plugins", "install", folder / "small")
        self.thalweg.cli("plugins", "enable", "rabbitmq", "--yes")
        settings = RABBIT.create(self.name) | {"format": "binary"}
        RABBIT.send(self.name, [bytes(4 << 20)] * 40)
        self.save(RABBIT, settings)
        self.assertEqual([(event["size"], event["redelivered"]) for event in self.events(40)], [(4 << 20, False)] * 40)

    def test_a_message_reaches_a_waiting_instance(self):
        api = self.thalweg.api
        self.thalweg.cli("deploy", PROJECT / "docs/examples/message.bpmn")
        started = api.call("POST", "/v2/process-instances", {"processDefinitionId": "message", "variables": {"key": "7"}})
        self.watch(RABBIT, process="message", publish={"name": "message-arrived", "correlationKey": "=trigger.body.order"})
        RABBIT.send(self.name, [b"{}", b'{"order": 7}'])
        wait_for("its end", lambda: api.call("GET", f"/v2/process-instances/{started['processInstanceKey']}")["endDate"])
        self.assertEqual([letter["variables"]["trigger"]["body"] for letter in self.letters(1)], [{}])

    def test_publishing(self):
        RABBIT.create(self.name, {"x-max-length": 1, "x-overflow": "reject-publish"})
        message = {"routingKey": self.name, "body": "/wA=", "format": "binary", "headers": {"rate": 0.25}}
        result = self.publish(RABBIT, message | {"properties": {"correlationId": 7}})
        self.assertIn("REJECTED", self.publish(RABBIT, message))
        self.assertIn("UNROUTABLE", self.publish(RABBIT, message | {"routingKey": "nowhere"}))
        self.assertIn("NOT_FOUND", self.publish(RABBIT, message | {"exchange": "none"}))
        got, body = RABBIT.take(self.name)
        self.assertEqual((body, got.delivery_mode, got.correlation_id, got.headers), (b"\xff\0", 2, "7", {"rate": 0.25}))
        self.assertEqual(got.message_id, result["messageId"])
        self.assertRegex(got.message_id, r"^\d+/\d+-[0-9a-f]{10}$")

    def test_the_example(self):
        for name in ("orders", "order-results"):
            RABBIT.create(name)
        connect(self.thalweg, "rabbit", RABBIT)
        folder = PROJECT / "docs/examples/order-queue"
        self.thalweg.cli("deploy", folder / "price-order.bundle.yaml")
        self.thalweg.cli("schedules", "apply", folder / "schedule.yaml")
        self.addCleanup(self.thalweg.cli, "schedules", "delete", "orders")
        order = {"id": "A-16", "quantity": 1, "price": 2}
        RABBIT.send("orders", [json.dumps(order | {"note": "x" * 2_900_000})])
        self.assertEqual(json.loads(RABBIT.take("order-results")[1]), {"id": "A-16", "total": 2})
        RABBIT.send("orders", [json.dumps(order | {"id": "A-18", "note": "x" * 3_100_000})])
        wait_for("the incident", lambda: "Read the file 'bodyPath'" in self.thalweg.cli("incidents", "--json").stdout)
        RABBIT.send("orders", [b'{"id": "A-17", "quantity": 3, "price": 19.99}'])
        self.assertEqual(json.loads(RABBIT.take("order-results")[1]), {"id": "A-17", "total": 59.97})


class Mqtt(Case):
    def test_retained_messages_are_skipped_in_both_versions(self):
        for version in ("5", "3.1.1"):
            self.name = f"retained-{version}"
            MQTT.send(self.name, [b"0"], retain=True)
            connect(self.thalweg, self.name, MQTT, version=version)
            self.watch(MQTT, connection=self.name)
            self.publish(MQTT, {"connection": self.name, "topic": self.name, "body": 1})
            self.assertEqual(self.bodies(1), [1])
        self.save(MQTT, {"topic": ["retained-5"], "retained": True})
        self.assertEqual(self.bodies(2), [1, 0])

    def test_unreadable_properties_and_a_missing_id(self):
        filters = [self.name, "$SYS/none/b", "+/none", "+/none/+", "a/+/b/#"]
        self.save(MQTT, {"topic": filters})
        self.wait_for_reason(r"matches both '\+/none/\+' and 'a/\+/b/#'")
        self.save(MQTT, {"topic": filters, "idFrom": "headers.id"})
        MQTT.wait_for_subscription(self.name)
        for number, header in enumerate([("id", "\ufeff"), ("other", "a"), ("id", "a"), ("id", "a"), ("id", "b")]):
            properties = paho.Properties(paho.PUBLISH >> 4)
            properties.UserProperty = header
            MQTT.send(self.name, numbered([number]), properties=properties)
        self.assertEqual(self.bodies(2), [2, 4])
        self.assertCountEqual([letter["variables"]["trigger"]["body"] for letter in self.letters(2)], [0, 1])

    def test_a_forgotten_client_is_reported(self):
        self.save(MQTT, {"topic": self.name, "clientId": "forgotten"})
        MQTT.wait_for_subscription(self.name)
        # The list of dead letters is full, so the watcher that notices the loss ends before it can report it.
        MQTT.send(self.name, [b"{"] * 1000)
        self.letters(1000)
        MQTT.restart(forgets=True)
        wait_for("its return", lambda: MQTT.server.log.read_text().count(" as forgotten ") > 1)
        self.post("pause")
        self.assertEqual(self.post("dead-letters/deletion"), (200, {"count": 1000}))
        self.post("resumption")
        self.assertIn("has forgotten the client", self.letters(1)[0]["failure"])
        self.assertEqual(self.post("dead-letters/replay"), (200, {"count": 0}))
        wait_for("the alarm", lambda: "dead-letters" in str(self.thalweg.api.call("GET", f"{OWN}/alarms")))
        MQTT.wait_for_subscription(self.name, 2)
        MQTT.send(self.name, [b"1"])
        self.assertEqual(self.bodies(1), [1])

    def test_publishing(self):
        message = {"topic": self.name, "body": "größer", "format": "text"}
        self.assertTrue(self.publish(MQTT, message)["noSubscribers"])
        self.assertIn("DENIED", self.publish(MQTT, message | {"topic": "closed"}))
        with MQTT.client() as client:
            client.subscribe(self.name, 1)
            client.received.get(timeout=TIMEOUT_SECONDS)
            self.assertFalse(self.publish(MQTT, message)["noSubscribers"])
            got = client.received.get(timeout=TIMEOUT_SECONDS)
        self.assertEqual((got.payload.decode(), got.qos), ("größer", 1))
        self.assertRegex(dict(got.properties.UserProperty)["idempotency-key"], r"^\d+/\d+-[0-9a-f]{10}$")


class Faults(Case):
    def test_each_message_starts_one_instance(self):
        self.thalweg = cluster = start_thalweg(self.addCleanup, nodes=3, options=[*GRANTS, "--runner-lease", "6s"])
        install(cluster, KAFKA, RABBIT, MQTT)
        cluster.cli("deploy", PROJECT / "docs/examples/one-task.bpmn")
        names = {f"faults-{broker.name}": broker for broker in (KAFKA, RABBIT, MQTT)}
        generator = random.Random(SEED)
        sent = []

        def save(**definition):
            for self.name, broker in names.items():
                settings = broker.create(self.name) | ({} if broker is KAFKA else {"idFrom": "body"})
                self.save(broker, settings, process="one-task", overlap="allow", **definition)

        def send():
            numbers = range(len(sent), len(sent) + generator.randint(20, 40))
            sent.extend(numbers)
            for name, broker in names.items():
                broker.send(name, numbered(numbers))

        def check():
            for self.name in names:
                self.assertEqual(sorted(self.bodies(len(sent))), sent, self.name)

        # With full queues, the plug-ins die between receiving messages and committing them.
        save(maxRunning=2, maxQueued=3)
        MQTT.wait_for_subscription("faults-mqtt")
        send()
        for self.name in names:
            self.events(2)
        cluster.kill()
        cluster.apis = dict(zip(cluster.nodes, cluster.start(cluster.options)))
        save(maxRunning=1000, maxQueued=7)
        check()

        leader = cluster.leader()
        send()
        cluster.kill_node(leader)
        send()
        check()

        send()
        for broker in names.values():
            broker.restart()
        send()
        check()
        self.assertEqual(cluster.api.search(f"{OWN}/schedule-dead-letters"), [])

    def test_a_message_that_cannot_be_stored_waits_and_costs_no_other(self):
        self.thalweg = node = start_thalweg(self.addCleanup, runner=False, options=["--auth"])
        api = node.api
        api.call("POST", "/v2/setup/user", {"username": "ada", "password": "a long password"})
        api.authorization = "Basic " + base64.b64encode(b"ada:a long password").decode()
        node.environment["THALWEG_TOKEN"] = api.call("POST", f"{OWN}/tokens", {"name": "test"})["token"]
        api.authorization = "Bearer " + node.environment["THALWEG_TOKEN"]
        api.call("POST", "/v2/users", {"username": "runner"})
        api.call("PUT", "/v2/roles/worker/users/runner")
        grant = {"ownerType": "USER", "ownerId": "runner", "resourceId": "*"}
        api.call("POST", "/v2/authorizations", grant | {"resourceType": "SECRET", "permissionTypes": ["REVEAL"]})
        install(node, KAFKA, RABBIT, MQTT)
        node.cli("deploy", PROJECT / "docs/examples/one-task.bpmn")
        command = [node.binary, "runner", "--url", api.url, "--allow-host", "127.0.0.1"]
        command += [f"--allow-plugin-network={name}" for name in NAMES]
        token = api.call("POST", f"{OWN}/tokens", {"username": "runner"})["token"]
        runner = subprocess.Popen(command, env=node.environment | {"THALWEG_TOKEN": token}, stderr=subprocess.DEVNULL)
        self.addCleanup(runner.wait)
        self.addCleanup(runner.terminate)

        bodies = [b"1", b"7" * 3_100_000, b"2"]
        # This queue drops a message that comes back even once.
        RABBIT.create("unstored-rabbitmq", {"x-queue-type": "quorum", "x-delivery-limit": 0})
        RABBIT.send("unstored-rabbitmq", bodies)
        settings = {RABBIT: {"queue": "unstored-rabbitmq"}, KAFKA: KAFKA.create("unstored-kafka"), MQTT: {"topic": "unstored"}}
        for broker, own in settings.items():
            self.name = f"unstored-{broker.name}"
            self.save(broker, own | {"format": "text"}, process="one-task", overlap="allow")
        KAFKA.send("unstored-kafka", bodies, partition=0)
        MQTT.wait_for_subscription("unstored")
        MQTT.send("unstored", bodies)
        for broker in settings:
            self.name = f"unstored-{broker.name}"
            self.assertIn("3100000 bytes cannot be stored", self.letters(1)[0]["failure"])
            if broker is KAFKA:
                KAFKA.send(self.name, [b"3"], partition=1)
            self.assertEqual(self.bodies(2), ["1", "3" if broker is KAFKA else "2"])

        api.call("POST", "/v2/authorizations", grant | {"resourceType": "DOCUMENT", "permissionTypes": ["CREATE"]})
        for broker in settings:
            self.name = f"unstored-{broker.name}"
            expected = [1, 1, 3_100_000] + [1] * (broker is KAFKA)
            self.assertEqual([event["size"] for event in self.events(len(expected))], expected)
            self.assertEqual(len(self.letters(1)), 1)

    def test_a_restored_copy_takes_nothing_until_its_hold_is_lifted(self):
        backups = temporary_folder(self.addCleanup)
        options = ["--backup-dir", str(backups), "--backup-every", "never", "--runner-lease", "6s"]
        self.thalweg = original = server(self.addCleanup, [KAFKA, RABBIT, MQTT], options)
        names = {f"held-{broker.name}": broker for broker in (KAFKA, RABBIT, MQTT)}
        for self.name, broker in names.items():
            self.watch(broker)
            broker.send(self.name, [b"1"])
            self.events(1)
        original.cli("backup")
        original.stop()
        for name, broker in names.items():
            broker.send(name, [b"2"])
        self.thalweg = copy = Thalweg(temporary_folder(self.addCleanup), options=GRANTS)
        self.addCleanup(copy.kill)
        copy.run("restore", "--from", str(backups), "--data", "node1", "--trial")
        copy.boot()
        wait_for("the alarm", lambda: "held:" in str(copy.api.call("GET", f"{OWN}/alarms")))
        self.assertEqual(RABBIT.status("held-rabbitmq").message_count, 1)
        copy.cli("hold", "lift")
        for self.name in names:
            self.assertEqual(self.bodies(2), [1, 2])


if __name__ == "__main__":
    unittest.main()
