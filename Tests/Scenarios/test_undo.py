"""Aborts, cancellation with compensation, and failover, case by case."""

import unittest

from harness import start_thalweg, wait_for
from services import ServiceCase, chain, flows, marker, node, own, process, provider, tag, task, three

ROOM = {"outputs": {"booking": "string"}}
BUNDLE = """
name: {name}
steps:
  - steps:
      - {{id: room, job: {name}-book, undo: [{{job: {name}-release, with: {{booking: =room.number}}}}]}}
      - {{id: more, call: {name}-inner}}
  - each: [a, b]
    steps:
      - {{id: seat, job: {name}-book, undo: [{{job: {name}-release, with: {{booking: =seat.number, who: =item}}}}]}}
  - job: {name}-wait
"""
INNER_BUNDLE = """
name: {name}-inner
steps:
  - {{id: car, job: {name}-book, undo: [{{job: {name}-release, with: {{booking: =car.number}}}}]}}
"""


def setUpModule():
    ServiceCase.thalweg = start_thalweg(unittest.addModuleCleanup, runner=False)


def handler(host, job_type):
    event = tag("boundaryEvent", tag("compensateEventDefinition"), id=f"{host}_done", attachedToRef=host)
    undo = task(f"undo_{host}", job_type).replace("<serviceTask", '<serviceTask isForCompensation="true"')
    return event + undo + tag("association", id=f"{host}_link", sourceRef=f"{host}_done", targetRef=f"undo_{host}")


def looping(element_id, job_type):
    loop = marker(inputCollection="=guests", inputElement="guest")
    return task(element_id, job_type).replace("</serviceTask>", loop + "</serviceTask>")


def in_region(name, *ids, content):
    settings = tag("extensionElements", own("region", isolation="exclusive"))
    region = tag("transaction", settings, tag("startEvent", id="begin"), content, flows("begin", *ids), id="trip")
    canceled = tag("boundaryEvent", tag("cancelEventDefinition"), id="off", attachedToRef="trip")
    ends = tag("startEvent", id="start") + tag("endEvent", id="end")
    return process(name, ends + region + canceled + flows("start", "trip") + flows("off", "end"))


def agency(name):
    """A process that books, and then confirms."""
    steps = task("book", f"{name}-book"), task("confirm", f"{name}-confirm")
    return chain(name, *steps, more=handler("book", f"{name}-release"))


class Case(ServiceCase):
    def release(self, key, job_type, *names):
        """Completes the next handler, and returns what it was told."""
        job = self.job(key, job_type)
        self.complete(job)
        return [job["variables"].get(name) for name in names]

    def throw(self, job):
        self.call(f"/v2/jobs/{job['jobKey']}/error", {"errorCode": "DECLINED"})

    def open_jobs(self, job_type):
        return [job for job in self.search("/v2/jobs", type=job_type) if not job["endTime"]]


class Aborts(Case):
    def test_each_iteration_is_undone_with_its_own_item_and_result_newest_first(self):
        self.deploy(in_region("a1", "book", content=looping("book", "a1-book") + handler("book", "a1-release")))
        key = self.start("a1", guests=["a", "b", "c"])
        jobs = {job["variables"]["guest"]: job for job in (self.job(key, "a1-book") for _ in range(3))}
        self.complete(jobs["b"], booking="R-1")
        self.complete(jobs["a"], booking="R-2")
        self.throw(jobs["c"])
        told = [self.release(key, "a1-release", "guest", "booking") for _ in range(2)]
        self.assertEqual(told, [["a", "R-2"], ["b", "R-1"]])
        self.assertNotIn("booking", self.ended(key))

    def test_a_handler_for_the_whole_region_sees_the_results_of_an_unfinished_loop(self):
        loop = marker(inputCollection="=[1, 2]", outputCollection="bookings", outputElement="=booking")
        start = tag("startEvent", tag("compensateEventDefinition"), id="undone")
        whole = tag(
            "subProcess", start, task("undo", "a4-release"), flows("undone", "undo"), id="all", triggeredByEvent="true"
        )
        self.deploy(
            in_region("a4", "book", content=node("book", marker=loop, description="a4") + whole), a4=three("a4") | ROOM
        )
        key = self.start("a4")
        self.complete(self.job(key, "a4"), booking="R-1")
        self.throw(self.job(key, "a4"))
        self.assertEqual(self.release(key, "a4-release", "bookings"), [["R-1", None]])
        self.ended(key)

    def test_an_abort_reaches_a_completed_and_a_running_composite_service(self):
        content = node("first", description="a2") + node("second", description="a2")
        description = {"providers": [{"name": "Agency", "process": "a2-agency"}]}
        self.deploy(in_region("a2", "first", "second", content=content), agency("a2-agency"), a2=description)
        key = self.start("a2")
        self.complete(self.job(key, "a2-agency-book"), booking="R-1")
        self.complete(self.job(key, "a2-agency-confirm"))
        self.complete(self.job(key, "a2-agency-book"), booking="R-2")
        self.throw(self.job(key, "a2-agency-confirm"))
        self.assertEqual([self.release(key, "a2-agency-release", "booking") for _ in range(2)], [["R-2"], ["R-1"]])
        self.ended(key)

    def test_a_compensation_event_of_a_plain_model_runs_one_handler_for_a_loop_and_leaves_calls_alone(self):
        call = tag(
            "callActivity", tag("extensionElements", tag("zeebe:calledElement", processId="a3-agency")), id="call"
        )
        throw = tag("intermediateThrowEvent", tag("compensateEventDefinition"), id="regret")
        model = chain("a3", call, looping("book", "a3-book"), throw, more=handler("book", "a3-release"))
        self.deploy(model, agency("a3-agency"))
        key = self.start("a3", guests=["a", "b"])
        for job_type in ("a3-agency-book", "a3-agency-confirm", "a3-book", "a3-book"):
            self.complete(self.job(key, job_type))
        self.assertEqual(self.release(key, "a3-release", "guest"), [None])
        self.ended(key)
        self.assertEqual(self.search("/v2/jobs", type="a3-agency-release"), [])

    def test_a_compensation_event_undoes_each_call_of_a_service_node_with_its_own_result(self):
        book = node("book", marker=marker(inputCollection="=[1, 2]"), description="a5")
        throw = tag("intermediateThrowEvent", tag("compensateEventDefinition"), id="regret")
        self.deploy(chain("a5", book, throw, more=handler("book", "a5-release")), a5=three("a5") | ROOM)
        key = self.start("a5")
        for number in ("R-1", "R-2"):
            self.complete(self.job(key, "a5"), booking=number)
        jobs = [self.job(key, "a5-release") for _ in range(2)]
        self.assertEqual(sorted(job["variables"]["booking"] for job in jobs), ["R-1", "R-2"])
        for job in jobs:
            self.complete(job, booking="released")
        self.assertEqual(self.ended(key), {"booking": "released"})

    def test_a_rewind_undoes_a_completed_and_a_running_composite_service(self):
        model = chain("a6", task("plan", "a6-plan"), node("first", description="a6"), node("second", description="a6"))
        self.deploy(model, agency("a6-agency"), a6={"providers": [{"name": "Agency", "process": "a6-agency"}]})
        key = self.start("a6")
        self.complete(self.job(key, "a6-plan"))
        self.complete(self.job(key, "a6-agency-book"), booking="R-1")
        self.complete(self.job(key, "a6-agency-confirm"))
        self.complete(self.job(key, "a6-agency-book"), booking="R-2")
        self.thalweg.cli("rewind", key, "--to", "plan", "--compensate")
        self.assertEqual([self.release(key, "a6-agency-release", "booking") for _ in range(2)], [["R-2"], ["R-1"]])
        self.job(key, "a6-plan")
        self.thalweg.cli("cancel", key, "--compensate")
        self.ended(key, "TERMINATED")


class Cancellation(Case):
    def booked(self, name):
        model = chain(
            name, looping("book", f"{name}-book"), task("wait", "wait"), more=handler("book", f"{name}-release")
        )
        self.deploy(model)
        key = self.start(name, guests=["a", "b"])
        for job in sorted((self.job(key, f"{name}-book") for _ in range(2)), key=lambda job: job["variables"]["guest"]):
            self.complete(job, booking=f"R-{job['variables']['guest']}")
        self.thalweg.cli("cancel", key, "--compensate", "--reason", "Withdrawn")
        return key

    def test_the_instance_ends_after_its_handlers(self):
        key = self.booked("c1")
        self.assertEqual(self.release(key, "c1-release", "booking"), ["R-b"])
        self.assertEqual(self.api.call("GET", f"/v2/process-instances/{key}")["state"], "ACTIVE")
        self.assertEqual(self.release(key, "c1-release", "booking"), ["R-a"])
        self.ended(key, "TERMINATED")
        (change,) = self.search("/thalweg/v1/instance-changes", processInstanceKey=key)
        self.assertEqual((change["summary"], change["reason"]), ("the instance, with compensation", "Withdrawn"))

    def test_a_plain_cancellation_gives_up_on_the_handlers(self):
        key = self.booked("c2")
        self.fail_job(self.job(key, "c2-release") | {"retries": 1})
        self.thalweg.cli("cancel", key)
        self.ended(key, "TERMINATED")
        self.assertEqual(len(self.search("/v2/jobs", type="c2-release")), 1)

    def test_it_waits_for_a_handler_that_a_compensation_event_has_started(self):
        throw = tag("intermediateThrowEvent", tag("compensateEventDefinition"), id="regret")
        self.deploy(chain("c4", task("book", "c4-book"), throw, more=handler("book", "c4-release")))
        key = self.start("c4")
        self.complete(self.job(key, "c4-book"))
        job = self.job(key, "c4-release")
        self.thalweg.cli("cancel", key, "--compensate")
        self.assertEqual(self.answer(job)[0], 204)
        self.ended(key, "TERMINATED")
        self.assertEqual(len(self.search("/v2/jobs", type="c4-release")), 1)

    def test_a_bundle_undoes_its_steps_its_items_and_the_bundles_that_it_called(self):
        files = {"c3.bundle.yaml": BUNDLE.format(name="c3"), "inner.bundle.yaml": INNER_BUNDLE.format(name="c3")}
        self.deploy(files=files)
        key = self.start("c3")
        for number in range(1, 5):
            self.complete(self.job(key, "c3-book"), number=number)
        self.job(key, "c3-wait")
        self.thalweg.cli("cancel", key, "--compensate")
        told = [self.release(key, "c3-release", "booking", "who") for _ in range(4)]
        self.assertEqual(told, [[4, "b"], [3, "a"], [2, None], [1, None]])
        self.ended(key, "TERMINATED")


class LoopHandlers(Case):
    """A plain model whose own compensation event would run the handler of a loop once."""

    def book(self, name, count, over=None):
        loop = marker(inputCollection="=guests", inputElement="guest", outputCollection="all", outputElement="=booking")
        book = task("book", f"{name}-book").replace("</serviceTask>", loop + "</serviceTask>")
        undo = handler("book", f"{name}-release")
        if over:
            undo = undo.replace("</serviceTask>", marker(inputCollection=over, inputElement="one") + "</serviceTask>")
        throw = tag("intermediateThrowEvent", tag("compensateEventDefinition"), id="regret")
        self.deploy(chain(name, task("plan", f"{name}-plan"), book, task("wait", f"{name}-wait"), throw, more=undo))
        key = self.start(name, guests=["a", "b", "c"])
        self.complete(self.job(key, f"{name}-plan"))
        jobs = {job["variables"]["guest"]: job for job in (self.job(key, f"{name}-book") for _ in range(3))}
        for guest in "cab"[:count]:
            self.complete(jobs[guest], booking=f"R-{guest}")
        return key

    def test_a_handler_that_repeats_the_list_undoes_each_completed_iteration_once(self):
        for name, over, count, told in [
            ("l1", "=guests", 3, [["b", 2], ["a", 1], ["c", 3]]),
            ("l2", "= all", 2, [["R-a", 1], ["R-c", 3]]),
        ]:
            key = self.book(name, count, over)
            self.thalweg.cli("cancel", key, "--compensate")
            self.assertEqual([self.release(key, f"{name}-release", "one", "loopCounter") for _ in told], told)
            self.ended(key, "TERMINATED")

    def test_another_handler_runs_once_and_sees_the_results_so_far(self):
        for name, count, results in [("l3", 3, ["R-a", "R-b", "R-c"]), ("l4", 2, ["R-a", None, "R-c"])]:
            key = self.book(name, count)
            self.thalweg.cli("cancel", key, "--compensate")
            self.assertEqual(self.release(key, f"{name}-release", "all", "guest"), [results, None])
            self.ended(key, "TERMINATED")

    def test_a_rewind_out_of_an_unfinished_loop(self):
        for name, over, told in [("l5", "=guests", [["a"], ["c"]]), ("l6", None, [[None]])]:
            key = self.book(name, 2, over)
            self.thalweg.cli("rewind", key, "--to", "plan", "--compensate")
            self.assertEqual([self.release(key, f"{name}-release", "one") for _ in told], told)
            self.job(key, f"{name}-plan")


class Migration(Case):
    def warnings(self, key, target, *mapped):
        """Of Camunda's route, which keeps only what is mapped."""
        mappings = [{"sourceElementId": name, "targetElementId": name} for name in mapped]
        plan = {"targetProcessDefinitionKey": target["processDefinitionKey"], "mappingInstructions": mappings}
        return " ".join(self.thalweg.api.call("POST", f"/v2/process-instances/{key}/migration?dryRun=true", plan)["warnings"])

    def test_it_warns_of_what_an_open_region_will_no_longer_undo(self):
        content = task("book", "m1-book") + task("pay", "m1-pay") + handler("book", "m1-release")
        self.deploy(in_region("m1", "book", "pay", content=content), in_region("m2", "book", "pay", content=content))
        key = self.start("m1")
        self.complete(self.job(key, "m1-book"))
        (target,) = self.search("/v2/process-definitions", processDefinitionId="m2")
        self.assertEqual(self.warnings(key, target, "trip", "pay", "book"), "")
        self.assertIn("'book' has completed in an open region", self.warnings(key, target, "trip", "pay"))

    def test_it_warns_of_a_compensation_outside_regions(self):
        content = task("book", "n1-book") + task("pay", "n1-pay") + handler("book", "n1-release")
        content += tag("startEvent", id="start") + flows("start", "book", "pay")
        self.deploy(process("n1", content), process("n2", content))
        key = self.start("n1")
        self.complete(self.job(key, "n1-book"))
        (target,) = self.search("/v2/process-definitions", processDefinitionId="n2")
        self.assertEqual(self.warnings(key, target, "pay", "book"), "")
        self.assertIn("'book' has completed", self.warnings(key, target, "pay"))


class Failover(Case):
    def test_an_invalid_answer_is_undone_before_the_next_provider_is_called(self):
        book = node("book", own("selection", failover="invalidAnswer"), description="f1")
        self.deploy(chain("f1", book, more=handler("book", "f1-release")), f1=three("f1-book") | ROOM)
        key = self.start("f1")
        self.assertEqual(self.answer(self.job(key, "f1-book"), booking=7)[0], 400)
        self.assertEqual(self.open_jobs("f1-book"), [])
        self.assertEqual(self.release(key, "f1-release", "booking"), [7])
        self.complete(self.job(key, "f1-book"), booking="R-2")
        self.assertEqual(self.ended(key), {"booking": "R-2"})
        self.assertEqual(self.outcomes(key), [("A", "FAILED"), ("B", "COMPLETED")])

    def composite(self, name, **selection):
        providers = [{"name": "Agency", "process": f"{name}-agency", "priority": 1}, provider("Inn", f"{name}-inn")]
        model = chain(name, node("book", own("selection", **selection), description=name))
        self.deploy(model, agency(f"{name}-agency"), **{name: {"providers": providers}})
        key = self.start(name)
        self.complete(self.job(key, f"{name}-agency-book"), booking="R-1")
        self.fail_job(self.job(key, f"{name}-agency-confirm") | {"retries": 1})
        return key

    def test_an_incident_inside_a_composite_provider_undoes_its_work_and_calls_the_next(self):
        key = self.composite("f2", failover="incident")
        self.assertEqual(self.open_jobs("f2-inn"), [])
        self.assertEqual(self.release(key, "f2-agency-release", "booking"), ["R-1"])
        self.complete(self.job(key, "f2-inn"))
        self.ended(key)
        self.assertIn("incident at 'confirm'", self.bindings(key)[0]["note"])

    def test_a_composite_provider_that_an_operator_replaces_is_undone(self):
        key = self.composite("f6")
        self.thalweg.cli("rebind", key, "book", "--provider", "Inn")
        self.assertEqual(self.release(key, "f6-agency-release", "booking"), ["R-1"])
        self.complete(self.job(key, "f6-inn"))
        self.ended(key)

    def test_a_composite_provider_with_a_refused_answer_is_undone_when_the_incident_is_resolved(self):
        description = {"providers": [{"name": "Agency", "process": "f7-agency"}]} | ROOM
        self.deploy(chain("f7", node("book", description="f7")), agency("f7-agency"), f7=description)
        key = self.start("f7")
        self.complete(self.job(key, "f7-agency-book"), booking=7)
        self.complete(self.job(key, "f7-agency-confirm"))
        self.resolve(self.incident(key, "INVALID_OUTPUT"))
        self.assertEqual(self.release(key, "f7-agency-release", "booking"), [7])
        self.complete(self.job(key, "f7-agency-book"), booking="R-2")
        self.complete(self.job(key, "f7-agency-confirm"))
        self.assertEqual(self.ended(key), {"booking": "R-2"})

    def test_without_failover_the_incident_stays(self):
        key = self.composite("f3")
        self.assertEqual(self.outcomes(key), [("Agency", "BOUND")])
        self.assertEqual(len(self.search("/v2/incidents", processDefinitionId="f3-agency", state="ACTIVE")), 1)

    def test_a_service_that_needs_itself_gets_an_incident(self):
        for name, mapping, depth in [("f4", "=n", 2), ("f5", "=n + 1", 11)]:
            inputs = tag("zeebe:ioMapping", tag("zeebe:input", source=mapping, target="n"))
            description = {"inputs": {"n": "integer"}, "providers": [{"name": "Itself", "process": name}]}
            self.deploy(chain(name, node("ask", beside=inputs, description=name)), **{name: description})
            self.start(name, n=0)
            (incident,) = wait_for(
                "the incident", lambda name=name: self.search("/v2/incidents", processDefinitionId=name)
            )
            self.assertRegex(incident["errorMessage"], "^SERVICE_CYCLE: ")
            self.assertEqual(len(self.search("/v2/process-instances", processDefinitionId=name)), depth)
