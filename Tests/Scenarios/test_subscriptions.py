"""Subscriptions, publishing and the trigger `event`, on one node."""

import base64
import json
import random
import ssl
import subprocess
import unittest
import urllib.request
from datetime import datetime

from harness import PROJECT, SEED, Api, long, make_certificate, start_thalweg, temporary_folder, wait_for
from servers import OPENER
from subscribers import ALLOW_LOOPBACK, OWN, Receiver, model, subscribe, verified, with_libraries


def numbers(events):
    return [event["data"]["n"] for event in events]


class Case(unittest.TestCase):
    """Each test has a subscription and an event type of its own name."""

    def setUp(self):
        self.name = self.id().rsplit(".test_", 1)[1][:60]
        self.path = f"{OWN}/subscriptions/{self.name}"
        self.addCleanup(self.api.send, "DELETE", f"{self.path}?discardUnread=true")

    def subscribe(self, **settings):
        return subscribe(self.api, self.name, **{"types": [self.name]} | settings)

    def publish(self, *values, **attributes):
        for value in values:
            self.api.call("POST", f"{OWN}/events", {"type": self.name, "data": {"n": value}} | attributes)

    def pull(self, **body):
        return self.api.call("POST", f"{self.path}/pull", body)

    def show(self):
        return self.api.call("GET", self.path)

    def assert_refused(self, status, text, method, path, body=None, api=None):
        found, result = (api or self.api).send(method, path, body)
        self.assertEqual(found, status, result)
        self.assertIn(text, result["detail"])


class Subscriptions(Case):
    @classmethod
    def setUpClass(cls):
        certificate, key = make_certificate(temporary_folder(cls.addClassCleanup))
        cls.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        cls.tls.load_cert_chain(certificate, key)
        cls.thalweg = start_thalweg(cls.addClassCleanup, options=[*ALLOW_LOOPBACK, "--webhook-ca-file", str(certificate)])
        cls.api = cls.thalweg.api
        subscribe(cls.api, "first", types=["nothing"])
        cls.api.deploy({f"{name}.bpmn": model(name) for name in ("quick", "other", "follower")})

    def start(self, process="quick"):
        return self.api.call("POST", "/v2/process-instances", {"processDefinitionId": process})["processInstanceKey"]

    def pull_lines(self, *options):
        output = self.thalweg.cli("subscriptions", "pull", self.name, "--json", *options).stdout
        return [json.loads(line) for line in output.splitlines()]

    def alarms(self):
        return json.dumps(self.api.call("GET", f"{OWN}/alarms"))

    def test_the_list_has_pages(self):
        for name, start in [("paged-b", "earliest"), ("paged-a", "latest")]:
            subscribe(self.api, name, types=["*"], **{"from": start})
            self.addCleanup(self.api.send, "DELETE", f"{OWN}/subscriptions/{name}?discardUnread=true")
        path = f"{OWN}/subscriptions?prefix=paged-&limit=1"
        for query, name, behind in [("", "a", "paged-a"), ("&after=paged-a", "b", None), ("&sort=urgency", "b", None)]:
            page = self.api.call("GET", path + query)
            self.assertEqual(([item["name"] for item in page["items"]], page["next"]), ([f"paged-{name}"], behind))
        self.assert_refused(400, "'sort' must be", "GET", f"{path}&sort=lag")

    # Pulling

    def test_the_command_prints_and_acknowledges(self):
        key = self.start()
        options = ["--type", "thalweg.instance.*", "--subject", key, "--from", "earliest"]
        self.assertIn("created", self.thalweg.cli("subscriptions", "create", self.name, *options).stdout)
        self.assertIn("unchanged", self.thalweg.cli("subscriptions", "create", self.name, *options).stdout)
        self.assertEqual([event["type"] for event in self.pull_lines("--limit", 1)], ["thalweg.instance.created"])
        self.assertEqual([event["type"] for event in self.pull_lines()], ["thalweg.instance.completed"])
        self.assertEqual(self.pull_lines("--wait", "50ms"), [])
        self.assertIn(self.name, self.thalweg.cli("subscriptions").stdout)
        self.thalweg.cli("subscriptions", "delete", self.name)
        self.assert_refused(404, "no subscription", "GET", self.path)

    def test_the_command_follows(self):
        self.subscribe()
        command = [self.thalweg.binary, "subscriptions", "pull", self.name, "--follow", "--limit", "2", "--url", self.api.url]
        follower = self.enterContext(subprocess.Popen(command, env=self.thalweg.environment, stdout=subprocess.PIPE, text=True))
        self.addCleanup(follower.kill)
        for number in (1, 2):
            self.publish(number)
            self.assertIn(f'{{"n":{number}}}', follower.stdout.readline())
        self.assertEqual((follower.wait(), self.pull()["events"]), (0, []))

    def test_the_command_follows_a_seek_before_its_acknowledgement(self):
        self.subscribe()
        # More than the pipe holds, so the command cannot acknowledge it until the test has read it.
        self.publish("x" * 30_000)
        command = [self.thalweg.binary, "subscriptions", "pull", self.name, "--follow", "--limit", "2", "--json"]
        options = {"env": self.thalweg.environment, "stdout": subprocess.PIPE, "bufsize": 0, "pipesize": 4096}
        follower = self.enterContext(subprocess.Popen([*command, "--url", self.api.url], **options))
        self.addCleanup(follower.kill)
        self.assertEqual(follower.stdout.read(1), b"{")
        self.api.call("POST", f"{self.path}/seek", {"to": "latest"})
        self.publish(2)
        output, _ = follower.communicate(timeout=120)
        self.assertEqual((follower.returncode, numbers([json.loads(output.splitlines()[1])])), (0, [2]))

    def test_events_come_again_until_they_are_acknowledged(self):
        self.publish(0)
        self.subscribe()
        self.publish(1, 2, 3)
        first = self.pull(limit=2)
        self.assertEqual((numbers(first["events"]), first["hasMore"]), ([1, 2], True))
        self.assertEqual(self.pull(limit=2)["events"], first["events"])
        second = self.pull(acknowledge=first["cursor"])
        self.assertEqual(numbers(second["events"]), [3])
        for page in (second, first):
            self.api.call("POST", f"{self.path}/acknowledgement", {"cursor": page["cursor"]})
        self.assertEqual(self.pull(wait=30)["events"], [])
        self.assertEqual(self.show()["lagSeconds"], 0)

    def test_seek_replays_and_outdates_cursors(self):
        self.subscribe()
        self.publish(1)
        # Events of one millisecond cannot be told apart by their time.
        time = datetime.fromisoformat(self.pull()["events"][0]["time"])
        wait_for("the next millisecond", lambda: (datetime.now(time.tzinfo) - time).total_seconds() > 0.01)
        self.publish(2, 3)
        page = self.pull()
        for position, expected in [(page["events"][1]["time"], [2, 3]), ("latest", []), ("earliest", [1, 2, 3])]:
            self.api.call("POST", f"{self.path}/seek", {"to": position})
            self.assertEqual(numbers(self.pull()["events"]), expected)
        self.assert_refused(409, "before a seek", "POST", f"{self.path}/pull", {"acknowledge": page["cursor"]})
        self.thalweg.cli("subscriptions", "seek", self.name, "--to", "1h")
        self.assertEqual(numbers(self.pull_lines()), [1, 2, 3])
        self.api.call("POST", f"{self.path}/pause")
        self.assert_refused(409, "paused", "POST", f"{self.path}/pull")

    def test_filters(self):
        self.subscribe(types=["fil*.paid", "filters"], source="/shop/*", subject="a*z", filter="data.n > 1")
        wanted = {"type": "filter.paid", "source": "/shop/1", "subject": "abzz"}
        self.publish(1, 2, **wanted)
        for other in [{"type": "filter.sent"}, {"source": "/shops"}, {"subject": "abzy"}, {"subject": None}, {"data": {}}]:
            self.publish(3, **wanted | other)
        self.publish(4, **wanted | {"type": "filters"})
        self.assertEqual(numbers(self.pull()["events"]), [2, 4])

    def letters(self):
        return self.api.call("GET", f"{self.path}/dead-letters")["items"]

    def test_an_event_on_which_the_filter_fails_is_a_dead_letter(self):
        values = [1, "250.00", 250, None, list(range(500))]
        costly = "count(for a in data.n, b in data.n return 1) > 0"
        for condition, wanted, failed in [
            ("data.n > 100", [250], 2),
            ("if data.n > 100 then true else false", [250], 2),
            ('data.other.member > 100 or data.other = "x"', [], 0),
            ("data.n instance of number and data.n > 100", [250], 0),
            (f"if data.n instance of list then {costly} else false", [], 1),
        ]:
            with self.subTest(condition):
                self.api.send("DELETE", f"{self.path}?discardUnread=true")
                self.subscribe(filter=condition)
                self.publish(*values)
                self.assertEqual((numbers(self.pull()["events"]), len(self.letters())), (wanted, failed))

        self.assertIn("steps", self.letters()[0]["failure"])
        self.assert_refused(409, "has dead letters: 1", "DELETE", self.path)
        self.thalweg.cli("subscriptions", "replay", self.name)
        self.assertEqual(numbers(self.pull()["events"]), values[-1:], "it comes again until it is acknowledged")
        self.assertEqual(numbers(self.pull_lines()), values[-1:])
        self.assertEqual(self.letters(), [])

    def test_a_filter_that_reads_a_large_value_fails(self):
        receiver, condition = Receiver(self.addCleanup), 'data.name = "order" and data.value.state = "paid"'
        self.subscribe(types=["thalweg.variable.created"], filter=condition, webhook={"url": receiver.url})
        large = {"state": "paid", "notes": "x" * 40_000}
        for variables in [{"order": large, "other": large}, {"order": {"state": "paid"}}]:
            self.api.call("POST", "/v2/process-instances", {"processDefinitionId": "quick", "variables": variables})
        self.assertEqual(receiver.wait_for(1)[0]["data"]["value"], {"state": "paid"})
        (letter,) = wait_for("the dead letter", self.letters)
        self.assertIn("more than 32 KiB", letter["failure"])
        self.thalweg.cli("subscriptions", "replay", self.name)
        self.assertEqual([event["data"]["isTruncated"] for event in receiver.wait_for(2)], [False, True])

    def test_a_trigger_keeps_an_event_on_which_its_filter_fails(self):
        self.trigger({"type": self.name, "filter": "data.n > 100"})
        self.publish(50, "250.00", None, 250)
        wait_for("the last event", lambda: self.thalweg.runs(self.name, state="COMPLETED"))
        self.assertIn("the filter has failed", self.thalweg.cli("schedules", "dead-letters", self.name, "--json").stdout)
        self.assertEqual(self.api.call("POST", f"{OWN}/schedules/{self.name}/dead-letters/replay", {}), {"count": 1})
        self.assertCountEqual(numbers(self.triggering_events(2)), [250, "250.00"])

    def test_unread_events_are_deleted_only_on_request(self):
        self.subscribe()
        self.publish(1)
        self.assertIn("has unread events", self.thalweg.cli("subscriptions", "delete", self.name, check=False).stderr)
        self.assertEqual(numbers(self.pull()["events"]), [1])
        self.thalweg.cli("subscriptions", "delete", self.name, "--discard-unread", "--tenant", "<default>")
        self.assert_refused(404, "no subscription", "GET", self.path)

    def test_server_sent_events(self):
        def connect(**headers):
            return OPENER.open(urllib.request.Request(f"{self.api.url}{self.path}/events", headers=headers), timeout=120)

        def receive(stream):
            fields = {}
            while "data" not in fields:
                line = stream.readline().decode()
                self.assertTrue(line, "the stream has ended")
                name, _, value = line.rstrip("\n").partition(": ")
                fields[name] = value
            return fields["id"], json.loads(fields["data"])["data"]["n"]

        self.subscribe()
        # Far more than a connection buffers.
        for number in range(40):
            self.publish(number, data={"n": number, "padding": "x" * 60_000})
        with connect() as stream:
            received = [receive(stream) for _ in range(40)]
            self.publish(40)
            received.append(receive(stream))
        self.assertEqual([number for _, number in received], list(range(41)))
        with connect(**{"Last-Event-ID": received[38][0]}) as stream:
            self.assertEqual(receive(stream)[1], 39)
        self.assertEqual(numbers(self.pull()["events"]), [39, 40])

    def test_bad_input(self):
        url = {"url": Receiver(self.addCleanup).url}
        for text, body in [
            ("FEEL", {"filter": "1 +"}),
            ("'from' must be", {"from": "yesterday"}),
            ("1 to 256 bytes", {"types": [""]}),
            ("from 1s to 365d", {"lagAlarm": "1ms"}),
            ("begins with https", {"webhook": {"url": "events"}}),
            ("no user name", {"webhook": {"url": url["url"].replace("//", "//a:b@")}}),
            ("24 to 64 bytes", {"webhook": url | {"secret": "whsec_YQ=="}}),
            ("from 1 to 64", {"webhook": url | {"concurrency": 0}}),
        ]:
            self.assert_refused(400, text, "PUT", self.path, body)
        self.assert_refused(400, "name has", "PUT", f"{OWN}/subscriptions/a%20b", {})

    def test_mutated_cursors(self):
        self.subscribe()
        self.publish(1)
        cursor, dice = self.pull()["cursor"], random.Random(SEED)
        for _ in range(60):
            at = dice.randrange(len(cursor))
            text = cursor[:at] + dice.choice(["", "-", "_", ".", "z" * 12, "z" * 14, "é", "0"]) + cursor[at + dice.randrange(3) :]
            self.assertIn(self.api.send("POST", f"{self.path}/pull", {"acknowledge": text})[0], (200, 400, 409, 410), text)

    # Webhooks

    def test_the_reference_libraries_accept_deliveries(self):
        receiver = Receiver(self.addCleanup, tls=self.tls)
        secret = json.loads(self.thalweg.cli("subscriptions", "create", self.name, "--webhook", receiver.url, "--json").stdout)["secret"]
        self.start()
        self.publish("Grüße \"aus\"\nKöln", id="1.2 ü")
        wait_for("both", lambda: {self.name, "thalweg.instance.completed"} <= {event["type"] for event in receiver.accepted})
        requests = list(receiver.requests)
        self.assertEqual(verified(requests, secret), [[request.event["id"], request.event["type"]] for request in requests])
        with self.assertRaisesRegex(AssertionError, "No matching signature"):
            verified(requests, "whsec_" + base64.b64encode(bytes(32)).decode())
        self.assertNotIn("secret", self.subscribe(webhook={"url": receiver.url}))
        self.assertNotIn(secret[6:], json.dumps(self.show()) + self.thalweg.log())
        self.assert_refused(409, "delivers to a webhook", "POST", f"{self.path}/pull")

    def test_a_failing_event_holds_back_only_its_successors(self):
        receiver = Receiver(self.addCleanup, lambda event: 500 if event["data"]["n"] == 1 else 200)
        self.subscribe(webhook={"url": receiver.url, "retryDelay": "10ms", "maxAttempts": 100})
        self.publish(1, 2, subject="a")
        self.publish(3, subject="b")
        wait_for("the failure", lambda: "500" in (self.show()["failure"] or ""))
        self.assertEqual(numbers(receiver.wait_for(1)), [3])
        receiver.respond = lambda event: 200
        self.assertEqual(numbers(receiver.wait_for(3)), [3, 1, 2])
        ids = {request.headers["webhook-id"] for request in receiver.requests if request.event["data"]["n"] == 1}
        self.assertEqual(len(ids), 1)
        wait_for("the cursor", lambda: [self.show()[name] for name in ("lagSeconds", "failure")] == [0, None])

    def test_dead_letters_and_alarms(self):
        receiver = Receiver(self.addCleanup, lambda event: 200 if event["data"]["n"] == 3 else (307, {"Location": "/moved"}))
        self.subscribe(webhook={"url": receiver.url, "retryDelay": "50ms", "maxAttempts": 3}, lagAlarm="2s")
        subscribe(self.api, "absent", types=[self.name], lagAlarm="1s")
        self.addCleanup(self.api.call, "DELETE", f"{OWN}/subscriptions/absent?discardUnread=true")
        self.publish(1, 2, 3)
        receiver.wait_for(1)
        self.assertEqual(numbers(request.event for request in receiver.requests), [1, 1, 1, 2, 2, 2, 3])
        self.assertGreater(receiver.requests[2].time - receiver.requests[1].time, 0.07)
        first, second = self.api.call("GET", f"{self.path}/dead-letters")["items"]
        self.assertEqual((first["eventId"], first["attempts"]), (receiver.requests[0].event["id"], 3))
        self.assertIn("redirects are not followed", self.thalweg.cli("subscriptions", "dead-letters", self.name, "--wide").stdout)
        wait_for("an alarm", lambda: f"subscription-failing:subscription-{self.name}" in self.alarms())
        wait_for("the lag alarm", lambda: "subscription-lag:subscription-absent" in self.alarms())

        receiver.respond = lambda event: 200
        self.thalweg.cli("subscriptions", "replay", self.name, "--letter", second["deadLetterKey"])
        wait_for("the replay", lambda: self.show()["deadLetters"] == 1)
        self.assertEqual(numbers(receiver.accepted), [3, 2])
        self.assertIn("discarded: 1", self.thalweg.cli("subscriptions", "discard", self.name).stdout)
        self.assertEqual(self.show()["deadLetters"], 0)

    @long
    def test_a_full_list_of_dead_letters_pauses_and_loses_nothing(self):
        receiver = Receiver(self.addCleanup, lambda event: 400)
        self.subscribe(webhook={"url": receiver.url, "maxAttempts": 1})
        for number in range(1_020):
            self.publish(number, subject=str(number % 8))
        wait_for("the pause", lambda: self.show()["state"] == "PAUSED")
        self.assert_refused(409, "is full", "POST", f"{self.path}/resumption")
        receiver.respond = lambda event: 200
        self.api.call("POST", f"{self.path}/dead-letters/replay")
        wait_for("the replay", lambda: self.show()["deadLetters"] < 100)
        self.api.call("POST", f"{self.path}/resumption")
        wait_for("all events", lambda: set(numbers(receiver.accepted)) == set(range(1_020)))

    def test_retry_after_and_gone(self):
        responses = [(429, {"Retry-After": "1"}), 410]
        receiver = Receiver(self.addCleanup, lambda event: responses.pop(0) if responses else 200)
        self.subscribe(webhook={"url": receiver.url, "retryDelay": "10ms"})
        self.publish(1)
        wait_for("the pause", lambda: self.show()["state"] == "PAUSED")
        self.assertIn("410", self.show()["failure"])
        self.assertGreater(receiver.requests[1].time - receiver.requests[0].time, 0.9)
        self.thalweg.cli("subscriptions", "resume", self.name)
        self.assertEqual(numbers(receiver.wait_for(1)), [1])

    # Publishing

    def test_publishing(self):
        self.subscribe()
        for _ in range(2):
            self.thalweg.cli("emit", self.name, "--data", '{"n": 1}', "--id", "one")
        script = """
from cloudevents.core.v1.event import CloudEvent
modes = [(http.to_structured_event, 2), (http.to_binary_event, 3)]
attributes = {"type": data, "source": "/shop", "subject": "für dich", "datacontenttype": "application/json"}
messages = [encode(CloudEvent(dict(attributes), {"n": n})) for encode, n in modes]
print(json.dumps([[message.headers, message.body.decode()] for message in messages]))
"""
        for headers, body in with_libraries(script, self.name):
            OPENER.open(urllib.request.Request(f"{self.api.url}{OWN}/events", body.encode(), headers)).close()
        steps = [{"id": "tell", "emit": {"type": self.name, "subject": 7, "data": {"n": 4}}}]
        self.thalweg.run_bundle(json.dumps({"name": "teller", "steps": steps}))
        found = [(event["data"]["n"], event["source"], event.get("subject")) for event in self.pull()["events"]]
        self.assertEqual(found, [(1, "/clients", None), (2, "/shop", "für dich"), (3, "/shop", "für dich"), (4, "/bundles", "7")])
        for status, text, event in [
            (409, "Use a new id", {"id": "one"}),
            (400, "reserved", {"type": "thalweg.instance.completed"}),
            (400, "control characters", {"subject": "a\nb"}),
            (400, "65536 bytes", {"data": "x" * 70_000}),
        ]:
            self.assert_refused(status, text, "POST", f"{OWN}/events", {"type": self.name} | event)

    def test_validation(self):
        schema = json.dumps({"type": "object", "properties": {"n": {"minimum": 1}}})
        self.api.deploy({"counted.schema.json": schema, f"{self.name}.schema.json": schema})
        self.subscribe(types=["valid*"])
        for attributes in [{}, {"type": "valid.other", "dataschema": "counted"}]:
            self.assert_refused(400, "/n", "POST", f"{OWN}/events", {"type": self.name, "data": {"n": 0}} | attributes)
            self.publish(1, **attributes)
        self.assert_refused(400, "unknown", "POST", f"{OWN}/events", {"type": "valid.other", "dataschema": "unknown"})
        expected = [f"urn:thalweg:type:{name}@1" for name in (self.name, "counted")]
        self.assertEqual([event["dataschema"] for event in self.pull()["events"]], expected)

    # Triggers

    def trigger(self, event, **definition):
        self.thalweg.apply_schedules(**{self.name: {"processDefinitionId": "follower", "event": event} | definition})
        self.addCleanup(self.api.send, "DELETE", f"{OWN}/schedules/{self.name}")

    def triggering_events(self, count):
        def completed():
            runs = self.thalweg.runs(self.name)
            return len(runs) >= count and all(run["state"] == "COMPLETED" for run in runs) and runs

        keys = sorted((run["processInstanceKey"] for run in wait_for("the runs", completed)), key=int)
        return [json.loads(self.api.search("/v2/variables", processInstanceKey=key, name="trigger")[0]["value"]) for key in keys]

    def test_each_event_starts_one_run_however_short_the_queue(self):
        self.publish(0)
        self.trigger({"type": self.name, "filter": "data.n != 3"}, overlap="queue-all", maxQueued=2)
        self.thalweg.cli("schedules", "pause", self.name)
        self.publish(*range(1, 8))
        # While none runs, the queue also has the room of the one that may.
        wait_for("a full queue", lambda: len(self.thalweg.runs(self.name)) == 3)
        self.thalweg.cli("schedules", "resume", self.name)
        self.assertEqual(numbers(self.triggering_events(6)), [1, 2, 4, 5, 6, 7])
        self.assert_refused(409, "belongs to a schedule", "DELETE", f"{OWN}/subscriptions/schedule:{self.name}")
        self.api.call("DELETE", f"{OWN}/schedules/{self.name}")
        self.assert_refused(404, "no subscription", "GET", f"{OWN}/subscriptions/schedule:{self.name}")

    def test_an_event_too_large_for_the_log_is_kept_whole(self):
        # It has twice the size in JSON.
        large = "\\" * 1_900_000
        self.thalweg.cli("deploy", PROJECT / "docs/examples/one-task.bpmn")
        self.trigger({"type": "thalweg.job.error-thrown"})
        for code in (large, "small"):
            [job] = self.api.search("/v2/jobs", processInstanceKey=self.start("one-task"))
            self.api.call("POST", f"/v2/jobs/{job['jobKey']}/error", {"errorCode": code})
        wait_for("the later event", lambda: self.thalweg.runs(self.name, state="COMPLETED"))
        self.assertEqual(self.api.call("POST", f"{OWN}/schedules/{self.name}/dead-letters/replay", {}), {"count": 1})
        path = self.triggering_events(2)[1]["eventPath"].removeprefix("object://").split("?")[0]
        self.assertTrue(self.api.call("GET", f"{OWN}/objects/{path}")["data"]["errorCode"] == large)

    def test_a_trigger_ignores_its_own_process(self):
        self.trigger({"type": "thalweg.instance.completed"})
        keys = [self.start("other")]
        self.triggering_events(1)
        keys.append(self.start("other"))
        self.assertEqual([event["subject"] for event in self.triggering_events(2)], keys)


class Permissions(Case):
    @classmethod
    def setUpClass(cls):
        options = ["--auth", "--multi-tenancy", *ALLOW_LOOPBACK]
        cls.thalweg = start_thalweg(cls.addClassCleanup, runner=False, options=options)
        cls.api = cls.thalweg.api
        cls.api.call("POST", "/v2/setup/user", {"username": "ada", "password": "a long password"})
        cls.api.authorization = "Basic " + base64.b64encode(b"ada:a long password").decode()
        cls.api.authorization = "Bearer " + cls.api.call("POST", f"{OWN}/tokens", {"name": "test"})["token"]
        cls.api.call("POST", "/v2/tenants", {"tenantId": "north", "name": "North"})
        subscribe(cls.api, "first", types=["nothing"])
        cls.api.deploy({f"{name}.bpmn": model(name) for name in ("open", "closed")})

    def account(self, name, *readable):
        self.api.call("POST", "/v2/users", {"username": name})
        self.api.call("PUT", f"/v2/tenants/%3Cdefault%3E/users/{name}")
        grant = {"ownerType": "USER", "ownerId": name, "resourceType": "PROCESS_DEFINITION"}
        for resource in readable:
            self.api.call("POST", "/v2/authorizations", grant | {"resourceId": resource, "permissionTypes": ["READ_PROCESS_INSTANCE"]})
        api = Api(self.api.url)
        api.authorization = "Bearer " + self.api.call("POST", f"{OWN}/tokens", {"username": name})["token"]
        return api

    def test_pulling(self):
        grace, other = self.account("grace", "open", "event:pulling"), self.account("other", "*")
        subscribe(grace, self.name, types=["thalweg.instance.completed", "pull*"])
        subscribe(self.api, self.name, "?tenantId=north", types=["pull*"])
        for process in ("closed", "open"):
            self.api.call("POST", "/v2/process-instances", {"processDefinitionId": process})
        self.publish(1, type="pull.secret")
        self.api.call("POST", f"{OWN}/events?tenantId=north", {"type": self.name, "data": {"n": 2}})
        self.publish(3)
        first, second = grace.call("POST", f"{self.path}/pull")["events"]
        self.assertEqual((first["data"]["processDefinitionId"], second["data"], second["authid"]), ("open", {"n": 3}, "ada"))
        self.assertEqual(numbers(self.api.call("POST", f"{self.path}/pull?tenantId=north")["events"]), [2])

        self.assertEqual(other.call("GET", f"{OWN}/subscriptions")["items"], [])
        for method, action in [("GET", ""), ("PUT", ""), ("DELETE", ""), ("POST", "/pull"), ("GET", "/events")]:
            self.assert_refused(403, "another owner", method, self.path + action, api=other)
        self.assert_refused(403, "not a member", "POST", f"{self.path}/pull?tenantId=north", api=grace)
        self.assert_refused(403, "admin", "PUT", self.path, {"owner": "ada"}, api=grace)
        self.assert_refused(403, "RESOURCE", "PUT", self.path, {"webhook": {"url": Receiver(self.addCleanup).url}}, api=grace)
        self.assert_refused(403, "MESSAGE", "POST", f"{OWN}/events", {"type": "a"}, api=grace)

    def test_webhooks(self):
        self.account("erp", "event:webhooks")
        receiver = Receiver(self.addCleanup)
        self.subscribe(types=["webhooks*"], owner="erp", webhook={"url": receiver.url})
        self.publish(1, type="webhooks.secret")
        self.publish(2)
        self.assertEqual(numbers(receiver.wait_for(1)), [2])
        self.api.call("DELETE", "/v2/users/erp")
        self.publish(3)
        wait_for("the hold", lambda: "'erp' was deleted" in (self.show()["failure"] or ""))
        self.assertEqual(numbers(receiver.accepted), [2])
        self.subscribe(owner="ada", webhook={"url": receiver.url})
        wait_for("the event that was held", lambda: 3 in numbers(receiver.accepted))

    def test_events_wait_for_a_lost_permission(self):
        self.api.call("POST", "/v2/roles", {"roleId": "shipping", "name": "Shipping"})
        grant = {"ownerType": "ROLE", "ownerId": "shipping", "resourceType": "PROCESS_DEFINITION", "resourceId": "*"}
        rights = [f"{verb}_PROCESS_INSTANCE" for verb in ("READ", "CREATE", "UPDATE")]
        self.api.call("POST", "/v2/authorizations", grant | {"permissionTypes": rights})
        dana, role = self.account("dana", "closed"), "/v2/roles/shipping/users/dana"
        self.api.call("PUT", role)
        receiver, trigger, pushed = Receiver(self.addCleanup), f"{OWN}/schedules/{self.name}", f"{OWN}/subscriptions/pushed"
        subscribe(dana, self.name, types=[self.name])
        subscribe(self.api, "pushed", types=[self.name], owner="dana", webhook={"url": receiver.url})
        dana.call("PUT", trigger, {"processDefinitionId": "open", "event": {"type": self.name}})
        self.publish(1)
        receiver.wait_for(1)
        wait_for("the first run", lambda: self.thalweg.runs(self.name))
        cursor = dana.call("POST", f"{self.path}/pull")["cursor"]

        self.api.call("DELETE", role)
        self.publish(2, 3)
        self.assert_refused(403, "lost the permission", "POST", f"{self.path}/pull", {"acknowledge": cursor}, api=dana)
        subscribe(dana, self.name, types=[self.name], lagAlarm="1h")
        wait_for("the webhook's failure", lambda: "lost the permission" in (self.api.call("GET", pushed)["failure"] or ""))
        wait_for("the trigger's state", lambda: self.api.call("GET", trigger)["state"] == "BROKEN")
        self.assertEqual((len(receiver.accepted), len(self.thalweg.runs(self.name))), (1, 1))

        self.api.call("PUT", role)
        self.assertEqual(numbers(dana.call("POST", f"{self.path}/pull")["events"]), [2, 3])
        self.assertEqual(numbers(receiver.wait_for(3)), [1, 2, 3])
        wait_for("the runs", lambda: len(self.thalweg.runs(self.name)) == 3)
        self.assertEqual(self.api.call("GET", trigger)["state"], "ACTIVE")

    def test_triggers(self):
        author = self.account("author", "event:triggers")
        grant = {"ownerType": "USER", "ownerId": "author", "resourceType": "PROCESS_DEFINITION", "resourceId": "open"}
        self.api.call("POST", "/v2/authorizations", grant | {"permissionTypes": ["CREATE_PROCESS_INSTANCE", "UPDATE_PROCESS_INSTANCE"]})
        path, schedule = f"{OWN}/schedules/{self.name}", {"processDefinitionId": "open", "event": {"type": "triggers*"}}
        self.assert_refused(403, "event:secret", "PUT", path, schedule | {"event": {"type": "secret"}}, api=author)
        author.call("PUT", path, schedule)
        self.addCleanup(self.api.call, "DELETE", path)
        self.publish(1, id="1", type="triggers.secret")
        self.publish(2, id="2")
        wait_for("a run", lambda: self.thalweg.runs(self.name))
        self.api.call("DELETE", "/v2/users/author")
        self.publish(3, id="3")
        wait_for("the hold", lambda: self.api.call("GET", f"{OWN}/subscriptions/schedule:{self.name}")["failure"])
        self.assertEqual([run["runId"] for run in self.thalweg.runs(self.name)], ["triggers@2"])
        self.api.call("PUT", path, schedule)
        wait_for("the event that was held", lambda: "triggers@3" in [run["runId"] for run in self.thalweg.runs(self.name)])


class ServerOptions(Case):
    @classmethod
    def setUpClass(cls):
        cls.thalweg = start_thalweg(cls.addClassCleanup, runner=False, options=["--history-megabytes", "8", *ALLOW_LOOPBACK])
        cls.api = cls.thalweg.api

    def test_falling_behind_the_retention_is_an_error(self):
        self.subscribe()
        self.api.deploy({"heavy.bpmn": model("heavy")})
        receiver = Receiver(self.addCleanup, lambda event: 400)
        subscribe(self.api, "refusing", types=[self.name], webhook={"url": receiver.url, "maxAttempts": 1})
        self.publish(1, shop="north")
        dice = random.Random(SEED)

        def has_expired():
            variables = {"noise": base64.b64encode(dice.randbytes(500_000)).decode()}
            self.api.call("POST", "/v2/process-instances", {"processDefinitionId": "heavy", "variables": variables})
            return self.show()["state"] == "EXPIRED"

        wait_for("the expiry", has_expired)
        for method, action in [("POST", "pull"), ("GET", "events")]:
            self.assert_refused(410, "seek", method, f"{self.path}/{action}")
        # A dead letter has a copy of its event.
        receiver.respond = lambda event: 200
        self.thalweg.cli("subscriptions", "replay", "refusing")
        self.assertEqual(receiver.wait_for(1), [receiver.requests[0].event])
        self.api.call("POST", f"{self.path}/seek", {"to": "latest"})
        self.publish(2)
        self.assertEqual(numbers(self.pull()["events"]), [2])

    def test_private_addresses_need_to_be_allowed(self):
        receiver = Receiver(self.addCleanup)
        self.subscribe(webhook={"url": receiver.url})
        self.thalweg.kill_node(1)
        self.thalweg.options = self.thalweg.options[: -len(ALLOW_LOOPBACK)]
        self.thalweg.restart_node(1)
        self.api.url = self.thalweg.api.url
        for url in (receiver.url, receiver.url.replace("127.0.0.1", "localhost")):
            self.assert_refused(400, "--webhook-allow-network", "PUT", self.path, {"webhook": {"url": url}})
        self.publish(1)
        wait_for("the refusal", lambda: "not a public address" in (self.show()["failure"] or ""))
        self.assertEqual(receiver.requests, [])
