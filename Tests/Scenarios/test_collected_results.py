"""What workers and called processes see of the results of a loop or an ad-hoc sub-process."""

import unittest

from harness import start_thalweg, wait_for
from services import ServiceCase, chain, flows, marker, tag, task

RESULT = "={id: toolCall._meta.id, content: toolCallResult}"
MESSAGE = tag(
    "message", tag("extensionElements", tag("zeebe:subscription", correlationKey="=key")), id="news", name="news"
)


def setUpModule():
    ServiceCase.thalweg = start_thalweg(unittest.addModuleCleanup, runner=False)


def agent(name, *tools):
    settings = tag("zeebe:adHoc", outputCollection="toolCallResults", outputElement=RESULT)
    extensions = tag("extensionElements", tag("zeebe:taskDefinition", type=name), settings)
    model = chain(name, tag("adHocSubProcess", extensions, *tools, id="agent"))
    return model.replace("<process ", MESSAGE + "<process ")


def calling(element_id, process_id):
    return tag("callActivity", tag("extensionElements", tag("zeebe:calledElement", processId=process_id)), id=element_id)


class CollectedResults(ServiceCase):
    def choose(self, job, *calls, **result):
        """Each call is an element and an id."""
        elements = [{"elementId": tool, "variables": {"toolCall": {"_meta": {"id": id}}}} for tool, id in calls]
        result |= {"type": "adHocSubProcess", "activateElements": elements}
        self.call(f"/v2/jobs/{job['jobKey']}/completion", {"result": result})

    def asked(self, key, name):
        job = self.job(key, name)
        return job, [(result["id"], result["content"]) for result in job["variables"]["toolCallResults"]]

    def test_a_worker_gets_more_than_250_results(self):
        self.deploy(agent("many", tag("task", id="note"), task("last", "many-last")))
        key = self.start("many")
        self.choose(self.job(key, "many"), *(("note", n) for n in range(260)), ("last", 260))
        wait_for("the notes", lambda: self.passed(key).count("agent") == 260)
        self.complete(self.job(key, "many-last"), toolCallResult="done")
        self.assertEqual(self.asked(key, "many")[1], [*((n, None) for n in range(260)), (260, "done")])

    def test_large_results_are_whole_or_an_incident(self):
        inside = calling("call", "large-inner") + task("after", "large-after") + flows("call", "after")
        self.deploy(agent("large", task("read", "large-read"), inside), chain("large-inner", task("t", "large-inner")))
        key, expected = self.start("large"), []
        job = self.job(key, "large")

        def read(job, size):
            self.choose(job, ("read", len(expected)))
            expected.append((len(expected), str(len(expected)) * size))
            self.complete(self.job(key, "large-read"), toolCallResult=expected[-1][1])

        for _ in range(3):
            read(job, 400_000)
            job, results = self.asked(key, "large")
            self.assertTrue(results == expected)

        # The called process gives back its copy, which lacks the result that comes meanwhile.
        self.choose(job, ("call", "c"), ("read", 3))
        called = self.job(key, "large-inner")
        self.assertEqual([len(each["content"]) for each in called["variables"]["toolCallResults"]], [400_000] * 3)
        self.complete(self.job(key, "large-read"), toolCallResult="late")
        self.complete(called)
        job, results = self.asked(key, "large")
        self.assertTrue(results == [*expected, (3, "late")])

        self.choose(job, ("read", 4))
        too_much = self.job(key, "large-read")
        self.set_variables(key, other="x" * 2_900_000)
        activation = f"/v2/element-instances/ad-hoc-activities/{job['elementInstanceKey']}/activation"
        self.call(activation, {"elements": [{"elementId": "call"}]})
        self.complete(too_much, toolCallResult="x" * 2_000_000)

        def stopped():
            return self.search("/v2/incidents", processInstanceKey=key, errorType="MESSAGE_SIZE_EXCEEDED")

        wait_for("both incidents", lambda: sorted(each["elementId"] for each in stopped()) == ["agent", "call"])

    def test_the_jobs_and_calls_of_a_long_loop_see_its_results(self):
        loop = marker(inputCollection="=for n in 1..251 return n", outputCollection="all", outputElement="=answer")
        loop = loop.replace("<multiInstanceLoopCharacteristics", '<multiInstanceLoopCharacteristics isSequential="true"')
        steps = tag("startEvent", id="in") + task("own", "long") + calling("call", "long-inner") + flows("in", "own", "call")
        self.deploy(chain("long", tag("subProcess", loop, steps, id="each")), chain("long-inner", task("t", "long")))
        key = self.start("long")
        for done in ([], [0], [0, 1]):
            for _ in ("own", "called"):
                job = self.job(key, "long")
                self.assertEqual(job["variables"]["all"], done + [None] * (251 - len(done)))
                self.complete(job, answer=len(done))

    def test_a_tool_without_a_result_reports_none(self):
        self.deploy(agent("quiet", task("tool", "quiet-tool")))
        key = self.start("quiet")
        self.choose(self.job(key, "quiet"), ("tool", 1))
        self.complete(self.job(key, "quiet-tool"), toolCallResult="first", other=1)
        self.choose(self.job(key, "quiet"), ("tool", 2))
        self.complete(self.job(key, "quiet-tool"))
        job, results = self.asked(key, "quiet")
        self.assertEqual(results, [(1, "first"), (2, None)])
        self.choose(job, isCompletionConditionFulfilled=True)
        self.assertEqual(sorted(self.ended(key)), ["other", "toolCallResults"])

    def test_the_same_in_a_loop_over_tool_calls(self):
        loop = marker(inputCollection="=calls", inputElement="toolCall", outputCollection="all", outputElement=RESULT)
        settings = tag("extensionElements", tag("zeebe:adHoc", activeElementsCollection='=["tool"]'))
        self.deploy(chain("looped", tag("adHocSubProcess", settings, loop, task("tool", "looped"), id="tools")))
        key = self.start("looped", calls=[{"_meta": {"id": n}} for n in (1, 2)])
        jobs = {job["variables"]["toolCall"]["_meta"]["id"]: job for job in (self.job(key, "looped") for _ in "12")}
        self.complete(jobs[1], toolCallResult="first")
        self.complete(jobs[2])
        self.assertEqual(self.ended(key)["all"], [{"id": 1, "content": "first"}, {"id": 2, "content": None}])

    def test_an_event_sub_process_reaches_the_worker(self):
        start = tag("startEvent", tag("messageEventDefinition", messageRef="news"), id="told", isInterrupting="false")
        output = tag("zeebe:output", source='="mapped " + toolCallResult', target="toolCallResult")
        for name, mapping, prefix in (("told", "", ""), ("mapped", tag("zeebe:ioMapping", output), "mapped ")):
            steps = tag("extensionElements", mapping) + start + task("handle", f"{name}-handle") + flows("told", "handle")
            events = tag("subProcess", steps, id="events", triggeredByEvent="true")
            self.deploy(agent(f"{name}-agent", task("tool", f"{name}-tool"), events))
            key = self.start(f"{name}-agent", key=name)
            self.choose(self.job(key, f"{name}-agent"), ("tool", 1))

            self.call("/v2/messages/correlation", {"name": "news", "correlationKey": name})
            self.complete(self.job(key, f"{name}-handle"), toolCallResult="news")
            self.assertEqual(self.asked(key, f"{name}-agent")[1], [(None, prefix + "news")])
            self.complete(self.job(key, f"{name}-tool"))
            job, results = self.asked(key, f"{name}-agent")
            self.assertEqual(results, [(None, prefix + "news"), (1, None)])
            self.choose(job, isCompletionConditionFulfilled=True)
            self.assertNotIn("toolCallResult", self.ended(key))


if __name__ == "__main__":
    unittest.main()
