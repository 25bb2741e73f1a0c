"""The statistics and the forecast, compared with what Python makes of the same history."""

import collections
import json
import math
import random
import unittest

from harness import SEED, long, start_thalweg, wait_for
from insight import HOUR, Clock, flows, milliseconds, process, start, timer, wait, wait_until_ended

CLAIM = (
    f'<startEvent id="s"/>{timer("triage")}<parallelGateway id="fork"/>{timer("left")}{timer("right")}'
    '<parallelGateway id="join"/><exclusiveGateway id="size" default="size-small"/><endEvent id="small"/>'
    f'<subProcess id="sub"><startEvent id="b"/>{timer("review")}{flows("b", "review")}</subProcess>'
    '<task id="sign"><multiInstanceLoopCharacteristics><extensionElements>'
    '<z:loopCharacteristics inputCollection="=[1, 2]"/></extensionElements></multiInstanceLoopCharacteristics></task>'
    + flows("s", "triage", "fork", "left", "join", "size", "small")
    + flows("fork", "right", "join")
    + flows("size", "sub", condition="review != null")
    + flows("sub", "sign")
)


def percentile(values, percent):
    return sorted(values)[math.ceil(len(values) * percent / 100) - 1]


def summary(values):
    percentiles = {f"p{percent}": percentile(values, percent) for percent in (50, 90, 99)}
    mean = (sum(values) + len(values) // 2) // len(values)
    return {"count": len(values), "total": sum(values), "mean": mean, "max": max(values)} | percentiles


def length(row):
    return milliseconds(row["endDate"]) - milliseconds(row["startDate"])


def report(api, key, query=""):
    return api.call("GET", f"/thalweg/v1/process-definitions/{key}/insight?{query}")


def forecast(api, key):
    return api.call("GET", f"/thalweg/v1/process-instances/{key}/forecast")


def definition(api, name, version=1):
    return api.search("/v2/process-definitions", processDefinitionId=name, version=version)[0]["processDefinitionKey"]


class HistoryTests(unittest.TestCase):
    """Version 1 has 60 completed instances, every third with a long review, and a canceled one. Version 2 has 3."""

    @classmethod
    def setUpClass(cls):
        cls.thalweg = start_thalweg(cls.addClassCleanup, runner=False, options=["--test-clock"])
        cls.api = api = cls.thalweg.api
        chance, clock = random.Random(SEED), Clock(api)

        def claim(**more):
            hours = {name: f"PT{chance.randint(1, 3)}H" for name in ("triage", "left", "right")}
            return start(api, "claim", **hours | more)

        api.deploy(process("claim", CLAIM))
        for number in range(60):
            claim(review=f"PT{chance.randint(20, 24)}H" if number % 3 == 0 else None)
        api.call("POST", f"/v2/process-instances/{claim()}/cancellation", {})
        clock.run_timers(HOUR)
        api.deploy(process("claim", f'{CLAIM}<textAnnotation id="note"/>'))
        for _ in range(3):
            claim()
        clock.run_timers(HOUR)
        wait_until_ended(api, "claim")
        cls.key = definition(api, "claim")
        cls.completed = api.search("/v2/process-instances", processDefinitionKey=cls.key, state="COMPLETED")
        cls.report = report(api, cls.key)

    def steps(self, element):
        keys = {"$in": [row["processInstanceKey"] for row in self.completed]}
        return self.api.search("/v2/element-instances", processInstanceKey=keys, elementId=element)

    def start_first_version(self, **variables):
        body = {"processDefinitionKey": self.key, "variables": variables}
        return self.api.call("POST", "/v2/process-instances", body)["processInstanceKey"]

    def test_durations_and_throughput(self):
        self.assertEqual([self.report[name] for name in ("completed", "terminated", "isTruncated")], [60, 1, False])
        self.assertEqual(self.report["duration"], summary([length(row) for row in self.completed]))
        width, expected = self.report["intervalLength"], collections.defaultdict(list)
        for row in self.completed:
            expected[milliseconds(row["endDate"]) // width * width].append(length(row))
        intervals = {milliseconds(item["start"]): item for item in self.report["intervals"]}
        self.assertEqual(list(intervals), list(range(min(intervals), max(intervals) + 1, width)))
        self.assertLessEqual(len(intervals), 60)
        found = {time: item["duration"] for time, item in intervals.items() if item["completed"]}
        self.assertEqual(found, {time: summary(values) for time, values in expected.items()})
        self.assertEqual(sum(item["terminated"] for item in intervals.values()), 1)

    def test_waiting_times_leave_out_containers(self):
        waiting = {item["elementId"]: item["waiting"] for item in self.report["elements"]}
        for element in ("triage", "left", "right", "review"):
            self.assertEqual(waiting[element], summary([length(row) for row in self.steps(element)]))
        self.assertEqual(self.report["bottleneck"], "review")
        self.assertEqual(self.report["elements"][0]["elementName"], "Review")
        self.assertEqual(waiting.keys() & {"sub", "claim"}, set())
        self.assertEqual(waiting["sign"]["count"], 40)

    def test_paths_ignore_the_order_of_parallel_branches(self):
        short, long = self.report["paths"]
        self.assertEqual([short["duration"]["count"], long["duration"]["count"]], [40, 20])
        self.assertEqual(short["elementIds"][-2:], ["size", "small"])
        self.assertEqual(long["elementIds"][-4:], ["sub", "b", "review", "sign"])
        self.assertEqual([short["repeatedElementIds"], long["repeatedElementIds"]], [[], ["sign"]])

    def test_versions_and_periods(self):
        second = report(self.api, definition(self.api, "claim", 2))
        self.assertEqual((second["completed"], second["forecastAccuracy"]), (3, None))
        self.assertEqual(report(self.api, self.key, "allVersions=true")["completed"], 63)
        ends = sorted(row["endDate"] for row in self.completed)
        self.assertEqual(report(self.api, self.key, f"from={ends[40]}")["completed"], 20)
        self.assertEqual(report(self.api, self.key, f"to={ends[40]}")["completed"], 40)
        empty = report(self.api, self.key, "to=2001-01-01T00:00:00Z")
        self.assertEqual(
            [empty[name] for name in ("duration", "bottleneck", "intervals", "paths")], [None, None, [], []]
        )

    def test_bad_requests(self):
        for query, words in [
            ("from=yesterday", "must be a time like"),
            ("from=2026-02-01T00:00:00Z&to=2026-01-01T00:00:00Z", "earlier than"),
            ("since=2026-02-01T00:00:00Z", "since"),
        ]:
            status, problem = self.api.send("GET", f"/thalweg/v1/process-definitions/{self.key}/insight?{query}")
            self.assertEqual(status, 400)
            self.assertIn(words, problem["detail"])
        self.assertEqual(self.api.send("GET", "/thalweg/v1/process-definitions/987654/insight")[0], 404)

    def test_the_forecast_is_from_instances_at_the_same_point(self):
        key = self.start_first_version(triage="PT0S", left="PT0S", right="PT0S", review="P9D")
        wait_for(
            "the review", lambda: self.api.search("/v2/element-instances", processInstanceKey=key, elementId="review")
        )
        answer = forecast(self.api, key)
        completion, now = answer["completion"], milliseconds(answer["time"])
        # The server's clock is far ahead of this machine's, so the instance has only just arrived.
        remaining = [milliseconds(completion[name]) - now for name in ("earliest", "likely", "latest")]
        reviews = [length(row) for row in self.steps("review")]
        for found, percent in zip(remaining, (10, 50, 90), strict=True):
            self.assertAlmostEqual(found, percentile(reviews, percent), delta=HOUR / 60)
        self.assertEqual([completion[name] for name in ("basis", "sampleSize", "isOverdue")], ["POINT", 20, False])
        self.assertIn("Expected to complete between", self.thalweg.cli("forecast", key).stdout)

        self.api.call("POST", f"/v2/process-instances/{key}/suspension", {})
        self.assertIsNone(forecast(self.api, key)["completion"])
        self.assertIsNone(forecast(self.api, self.completed[0]["processInstanceKey"])["completion"])
        young = start(self.api, "claim", triage="P9D")
        self.assertEqual([forecast(self.api, young)[name] for name in ("state", "completion")], ["ACTIVE", None])

    def test_the_forecast_beats_a_plain_average(self):
        accuracy = self.report["forecastAccuracy"]
        self.assertEqual([accuracy[name] for name in ("learnedFrom", "heldBack", "forecasts")], [48, 12, 400])
        self.assertLess(accuracy["error"], accuracy["plainAverageError"])
        # The plain average's error over all moments of the held-back instances, in steps of a minute.
        durations = [length(row) for row in self.completed]
        mean = sum(durations[:48]) / 48
        errors = [abs(max(0, mean - age) - (end - age)) for end in durations[48:] for age in range(0, end, 60_000)]
        self.assertAlmostEqual(accuracy["plainAverageError"] / (sum(errors) / len(errors)), 1, delta=0.05)

    def test_an_export_without_a_lake_says_how_to_begin(self):
        result = self.thalweg.cli("lake", "export", "--format", "xes", "--output", "log.xes", check=False)
        self.assertIn("--lake", result.stderr)
        self.assertEqual((result.returncode, list(self.thalweg.root.glob("*log.xes"))), (1, []))

    def test_the_command(self):
        text = self.thalweg.cli("insight", "claim").stdout
        for words in ["63 completed, 1 canceled", "Bottleneck in 63 completed instances: Review", "a plain average by"]:
            self.assertIn(words, text)
        printed = self.thalweg.cli("insight", "claim", "--process-version", 1, "--from", "2020-01-01", "--json").stdout
        self.assertEqual(json.loads(printed), self.report)
        self.assertIn("was not found", self.thalweg.cli("insight", "nothing", check=False).stderr)


class RealTimeTests(unittest.TestCase):
    def test_an_instance_that_waits_longer_than_the_others_is_overdue(self):
        api = start_thalweg(self.addCleanup, runner=False).api
        api.deploy(wait("brief"))
        for _ in range(12):
            start(api, "brief", pause="PT0.05S")
        wait_until_ended(api, "brief")
        key = start(api, "brief", pause="PT1H")

        wait_for("an overdue instance", lambda: forecast(api, key)["completion"]["isOverdue"])

    @long
    def test_several_groups_and_pages(self):
        thalweg = start_thalweg(self.addCleanup, runner=False, options=["--groups", "3"])
        thalweg.api.deploy(wait("many"))
        thalweg.cli("start", "many", "--count", 10_500, "--variables", '{"pause": "PT0.01S"}')
        wait_until_ended(thalweg.api, "many")

        found = report(thalweg.api, definition(thalweg.api, "many"))

        self.assertEqual((found["completed"], found["analyzed"]), (10_500, 10_000))
        self.assertEqual([item["waiting"]["count"] for item in found["elements"]], [10_000] * 3)
