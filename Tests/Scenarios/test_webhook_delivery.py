"""Webhooks that refuse events or need headers, and the attributes of published events."""

import json
import random
import threading
import time
import unittest
from email.utils import formatdate
from urllib.parse import quote

from harness import SEED, TIMEOUT_SECONDS, long, start_thalweg, wait_for
from subscribers import ALLOW_LOOPBACK, OWN, Receiver, subscribe
from test_subscriptions import Case, numbers

TRACE = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"


class Delivery(Case):
    @classmethod
    def setUpClass(cls):
        cls.thalweg = start_thalweg(cls.addClassCleanup, options=ALLOW_LOOPBACK)
        cls.api = cls.thalweg.api
        subscribe(cls.api, "first", types=["nothing"])

    def letters(self):
        return [letter["eventId"] for letter in self.api.call("GET", f"{self.path}/dead-letters")["items"]]

    def post(self, body, headers, content_type="application/json"):
        return self.api.send("POST", f"{OWN}/events", body, content_type, headers)[0]

    def test_an_operator_skips_an_event(self):
        receiver = Receiver(self.addCleanup, lambda event: 400 if event["data"]["n"] == 1 else 200)
        self.subscribe(webhook={"url": receiver.url, "retryDelay": "1h"})
        self.assert_refused(409, "back-off", "POST", f"{self.path}/skip")
        self.publish(1, id=self.name)
        self.publish(2)
        wait_for("the failure", lambda: self.show()["failure"])
        self.assert_refused(409, "back-off", "POST", f"{self.path}/skip", {"eventId": "other"})
        self.assertIn(f"event {self.name} is a dead letter", self.thalweg.cli("subscriptions", "skip", self.name).stdout)
        self.assertEqual((numbers(receiver.wait_for(1)), self.letters()), ([2], [self.name]))
        wait_for("the end of the failure", lambda: not self.show()["failure"])

    def test_client_errors_become_dead_letters_at_once(self):
        responses = {1: [422], 2: [429, 408, 500, 200]}
        receiver = Receiver(self.addCleanup, lambda event: responses[event["data"]["n"]].pop(0))
        options = ["--type", self.name, "--webhook", receiver.url, "--retry-delay", "10ms"]
        self.thalweg.cli("subscriptions", "create", self.name, *options, "--dead-letter-client-errors")
        self.publish(1, id=self.name)
        self.publish(2)
        self.assertEqual((numbers(receiver.wait_for(1)), self.letters()), ([2], [self.name]))

    def test_a_refused_event_does_not_hold_up_all_others(self):
        receiver = Receiver(self.addCleanup, lambda event: 400 if event["id"] == "bad" else 200)
        self.subscribe(webhook={"url": receiver.url, "retryDelay": "1h"})
        self.publish(0, id="bad", subject="bad")
        # More than the 4 MiB that may wait behind one event.
        self.publish(*["x" * 60_000] * 90)
        receiver.wait_for(90)
        wait_for("the dead letter", lambda: self.letters() == ["bad"])

    def hold_responses(self, status=lambda number: 200):
        """Returns a receiver, the numbers that have reached it, and a semaphore that lets one response go."""
        arrived, responses = [], threading.Semaphore(0)

        def respond(event):
            arrived.append(event["data"]["n"])
            responses.acquire(timeout=TIMEOUT_SECONDS)
            return status(event["data"]["n"])

        self.addCleanup(responses.release, 100)
        return Receiver(self.addCleanup, respond), arrived, responses

    def test_a_change_lets_the_request_in_flight_finish(self):
        refused = {0}
        receiver, arrived, responses = self.hold_responses(lambda number: 500 if number in refused else 200)
        webhook = {"url": receiver.url, "maxAttempts": 1, "timeout": "5m"}
        self.subscribe(webhook=webhook)
        self.publish(0)
        responses.release()
        wait_for("the dead letter", self.letters)
        refused.clear()

        def pause_and_resume():
            for action in ("pause", "resumption"):
                self.api.call("POST", f"{self.path}/{action}", {})

        def save_and_replay():
            self.subscribe(webhook=webhook | {"concurrency": 1})
            self.api.call("POST", f"{self.path}/dead-letters/replay", {})

        for number, change in enumerate((pause_and_resume, save_and_replay), start=1):
            self.publish(number)
            wait_for("the request", lambda number=number: number in arrived)
            change()
            responses.release()
        wait_for("the replay", lambda: arrived.count(0) == 2)
        pause_and_resume()
        responses.release(100)
        wait_for("the end of the replay", lambda: not self.letters())
        self.publish(3)
        wait_for("the last event", lambda: 3 in arrived)
        self.assertEqual(arrived, [0, 1, 2, 0, 3])

    def test_a_change_repeats_no_event_that_has_overtaken_a_failing_one(self):
        receiver = Receiver(self.addCleanup, lambda event: 500 if event["subject"] == "failing" else 200)
        self.subscribe(webhook={"url": receiver.url, "retryDelay": "1h"})
        self.publish(1, subject="failing")
        self.publish(2, subject="other")
        wait_for("both requests", lambda: len(receiver.requests) == 2)
        receiver.respond = lambda event: 200
        self.subscribe(webhook={"url": receiver.url, "retryDelay": "59m"})
        wait_for("the repetition", lambda: 1 in numbers(receiver.accepted))
        self.publish(3, subject="other")
        wait_for("the last event", lambda: 3 in numbers(receiver.accepted))
        self.assertEqual(numbers(receiver.accepted), [2, 1, 3])
        self.api.call("POST", f"{self.path}/seek", {"to": "earliest"})
        self.assertEqual(sorted(numbers(receiver.wait_for(6)[3:])), [1, 2, 3])

    def test_retry_after_as_a_date(self):
        responses = [(503, {"Retry-After": formatdate(time.time() + 4, usegmt=True)})]
        earliest = int(time.time()) + 3
        receiver = Receiver(self.addCleanup, lambda event: responses.pop(0) if responses else 200)
        self.subscribe(webhook={"url": receiver.url, "retryDelay": "10ms"})
        self.publish(1)
        receiver.wait_for(1)
        self.assertGreater(receiver.requests[-1].time, earliest)

    def test_headers_from_a_secret(self):
        receiver = Receiver(self.addCleanup, lambda event: 200)
        headers = {"Authorization": "Bearer {{secrets.TOKEN}}", "X-Shop": "north"}
        self.assert_refused(400, "no secret 'TOKEN'", "PUT", self.path, {"webhook": {"url": receiver.url, "headers": headers}})
        for limit in [["--host", "erp.example.com"], ["--process", "order", "--unset", "host"]]:
            self.thalweg.cli("secrets", "set", "TOKEN", *limit, input="first-token\n")
            self.assert_refused(400, "limited", "PUT", self.path, {"webhook": {"url": receiver.url, "headers": headers}})
        for text, wrong in [("unencrypted", {"Authorization": "x"}), ("itself", {"Host": "x"}), ("ASCII", {"A": "a\nb"})]:
            self.assert_refused(400, text, "PUT", self.path, {"webhook": {"url": receiver.url, "headers": wrong}})

        self.thalweg.cli("secrets", "set", "TOKEN", "--host", "127.0.0.1", "--unset", "process", input="first-token\n")
        options = [word for pair in headers.items() for word in ("--header", ": ".join(pair))]
        self.thalweg.cli("subscriptions", "create", self.name, "--type", self.name, "--webhook", receiver.url, *options)
        self.publish(1)
        receiver.wait_for(1)
        self.assertEqual([receiver.requests[0].headers[name] for name in headers], ["Bearer first-token", "north"])
        self.assertEqual(self.show()["webhook"]["headers"], headers)

        self.thalweg.cli("secrets", "set", "TOKEN", input="second-token\n")
        wait_for("the new value", lambda: self.publish(2) or "second" in receiver.requests[-1].headers["Authorization"])

    def test_extension_attributes(self):
        self.subscribe()
        given = {"traceparent": TRACE, "partitionkey": "7", "urgent": True, "hops": -3}
        self.publish(1, **given, absent=None)
        self.thalweg.cli("emit", self.name, "--extension", f"traceparent={TRACE}")
        steps = [{"emit": {"type": self.name, "extensions": {"traceparent": TRACE}}}]
        self.thalweg.run_bundle(json.dumps({"name": "teller", "steps": steps}))
        events = self.pull()["events"]
        self.assertEqual(({name: events[0][name] for name in given}, "absent" in events[0]), (given, False))
        self.assertEqual([event["traceparent"] for event in events], [TRACE] * 3)
        for text, wrong in [
            ("itself", {"authid": "ada"}),
            ("lower-case", {"Shop": "x"}),
            ("32-bit", {"total": 1.5}),
            ("32-bit", {"order": {}}),
            ("Trace Context", {"traceparent": TRACE.replace("00-", "")}),
            ("URI reference", {"source": "gate|{north}%"}),
            ("URI reference", {"source": "1a:b"}),
            ("'time'", {"time": "noon"}),
        ]:
            self.assert_refused(400, text, "POST", f"{OWN}/events", {"type": self.name} | wrong)

    def test_headers_of_the_binary_mode_arrive_as_they_were_meant(self):
        self.subscribe()
        chance = random.Random(SEED)
        texts = ["".join(chance.choices('a "\\%2ü🦆,;', k=chance.randrange(1, 9))) for _ in range(40)]
        head = {"ce-specversion": "1.0", "ce-type": self.name, "ce-source": "/gate"}
        for text in texts:
            quoted = quote(text, safe=' "\\,;').replace("\\", "\\\\").replace('"', '\\"')
            self.assertEqual(self.post({}, head | {"ce-subject": quote(text), "ce-note": f'"{quoted}"'}), 200, text)
        self.assertEqual([(event["subject"], event["note"]) for event in self.pull()["events"]], list(zip(texts, texts)))
        for wrong in [{"ce-subject": "T%FCr"}, {"ce-subject": "Tür"}, {"ce-data": "1"}]:
            self.assertEqual(self.post({}, head | wrong), 400, wrong)
        self.assertEqual(self.post([], {}, "application/cloudevents-batch+json"), 415)

    def test_the_content_type_decides_the_mode(self):
        self.subscribe()
        headers = {"ce-specversion": "1.0", "ce-type": "other"}
        self.assertEqual(self.post({"type": self.name, "data": {"n": 1}}, headers, "application/cloudevents+json"), 200)
        self.assertEqual(numbers(self.pull()["events"]), [1])

    def test_an_id_is_published_once_whatever_the_keys(self):
        self.subscribe()
        for number, keys in enumerate([("a", "a"), ("b", "c"), (None, "d"), ("e", None)]):
            for key in keys:
                event = {"type": self.name, "id": f"once-{number}", "data": {"n": number}}
                self.assertEqual(self.post(event, {"Idempotency-Key": key} if key else {}), 200)
        for identity, key in [("once-0", "f"), ("new", "c")]:
            self.assertEqual(self.post({"type": self.name, "id": identity}, {"Idempotency-Key": key}), 409)
        self.assertEqual(numbers(self.pull()["events"]), [0, 1, 2, 3])


@long
class Cluster(Case):
    @classmethod
    def setUpClass(cls):
        cls.thalweg = start_thalweg(cls.addClassCleanup, nodes=3, runner=False, options=ALLOW_LOOPBACK)
        cls.api = cls.thalweg.api

    def test_any_node_takes_a_skip(self):
        receiver = Receiver(self.addCleanup, lambda event: 400)
        self.subscribe(webhook={"url": receiver.url, "retryDelay": "1h"})
        for number, api in self.thalweg.apis.items():
            self.publish(number, id=str(number))
            wait_for("the skip", lambda api=api: api.send("POST", f"{self.path}/skip")[0] == 200)
        self.assertEqual(self.show()["deadLetters"], 3)


if __name__ == "__main__":
    unittest.main()
