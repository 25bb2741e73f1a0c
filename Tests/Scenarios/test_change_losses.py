"""One check judges every way of giving a running instance another model."""

import json
import unittest

from change_models import Instance, boundary, compensation, definitions, findings, flow, process, scope, timer
from harness import LONG, start_thalweg, wait_for

UNDO = '<endEvent id="end"><compensateEventDefinition/></endEvent>'


def approval(name, exclusion=""):
    rule = f"<thalweg:exclude {exclusion}/>" if exclusion else ""
    return f'<userTask id="{name}"><extensionElements><zeebe:userTask/>{rule}</extensionElements></userTask>'


def script(name, expression, result):
    settings = f'<zeebe:script expression="={expression}" resultVariable="{result}"/>'
    return f'<scriptTask id="{name}"><extensionElements>{settings}</extensionElements></scriptTask>'


def approval_if(condition, then):
    """A gateway `large` that leads to `then`, by way of `approve` if the condition holds."""
    gateway = f'<exclusiveGateway id="large" default="large-{then}"/>'
    return gateway + approval("approve") + flow("large", "approve", condition) + flow("approve", then) + flow("large", then)


def order(total):
    return "start add wait large, end", script("add", "price * 3", total), approval_if(f"{total} > 1000", "end")


WITHDRAWAL = boundary("withdrawn", "wait", '<messageEventDefinition messageRef="m"/>')
MESSAGE = '<message id="m" name="m"><extensionElements><zeebe:subscription correlationKey="=1"/></extensionElements></message>'
# The finding, and the model before and after. Each instance has done `first`, if it has one, and is at `wait`.
LOSSES = {
    "COMP_UNMAPPED(first)": [("start first wait end", compensation("first"), UNDO), ("start wait end", UNDO)],
    "VAR_MISSING(large)": [order("total"), order("netTotal")],
    "PAST_INSERT(approve)": [("start first wait end",), ("start first large, wait end", approval_if("price > 1000", "wait"))],
    "EXCLUSION_LOST(release)": [("start wait release end", approval("release", rule)) for rule in ['requester="true"', ""]],
    "MESSAGE_LOST(withdrawn)": [("start wait end, withdrawn end2", WITHDRAWAL), ("start wait end",)],
}


class Losses(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.site = start_thalweg(cls.addClassCleanup, runner=False)
        cls.api = cls.site.api

    def prepare(self, name, old, new, price=2000):
        """An instance of the old model at `wait`, and the key of the new one."""
        done = ["first"] * ("first" in old[0])
        instance = Instance.start(self.api, definitions(process(name, *old), MESSAGE), *done, variables={"price": price})
        self.api.deploy({f"{name}.bpmn": definitions(process(name, *new), MESSAGE)})
        [target] = self.api.search("/v2/process-definitions", processDefinitionId=name, version=2)
        return instance, target["processDefinitionKey"]

    def said(self, *arguments):
        result = self.site.cli(*arguments, check=False)
        return result.stdout + result.stderr

    def test_each_way_leaves_the_instance_alone_until_the_loss_is_accepted(self):
        ways = {
            "change": lambda name, key, target: ["change", key, "--to", target, "--reason", "test"],
            "rule": lambda name, key, target: ["migrate", "--process", name, "--rule", f'IF (true) THEN MIGRATE TO "{name}"'],
            "map": lambda name, key, target: ["migrate", key, "--to", target, "--map", "wait"],
            "batch": lambda name, key, target: ["migrate", "--process", name, "--to", target, "--yes"],
        }
        for number, (finding, models) in enumerate(LOSSES.items()):
            # The ways share the check, so in the short run the findings take turns with them.
            for way in list(ways) if LONG and number == 0 else [list(ways)[number - 1]]:
                with self.subTest(finding=finding, way=way):
                    instance, target = self.prepare(f"{way}{number}", *models)
                    command = ways[way](f"{way}{number}", instance.key, target)
                    other = finding.replace("(", "(other_")
                    self.assertIn(finding, self.said(*command, "--accept", other))
                    self.assertEqual(instance.row()["processDefinitionVersion"], 1)
                    self.said(*command, "--accept", finding if number % 2 else finding.split("(")[0])
                    self.assertEqual(instance.row()["processDefinitionKey"], target)
                    [change] = instance.search("/thalweg/v1/instance-changes")
                    self.assertIn(finding, findings(change["details"]["warnings"]))
                    self.assertEqual(bool(change["batchOperationKey"]), way in ["rule", "batch"])

    def test_only_losses_can_be_accepted(self):
        instance, target = self.prepare("gone", ("start wait end",), ("start other end",))
        status, problem = instance.send_change(targetProcessDefinitionKey=target, accept=["ACTIVE_NODE_MISSING"])
        self.assertEqual(status, 400)
        self.assertIn("COMP_UNMAPPED", problem["detail"])

    def test_camundas_route_follows_its_map(self):
        instance, target = self.prepare("camunda", *LOSSES["COMP_UNMAPPED(first)"])
        plan = {"targetProcessDefinitionKey": target, "mappingInstructions": [{"sourceElementId": "wait", "targetElementId": "wait"}]}
        self.api.call("POST", f"/v2/process-instances/{instance.key}/migration", plan)
        self.assertEqual(instance.finish(), ["wait"])

    def test_a_map_keeps_what_has_the_same_id_and_does_not_jump_over_an_approval(self):
        def model(*steps):
            return f"start first {' '.join(steps)} end", compensation("first"), UNDO

        instance, target = self.prepare("kept", model("wait"), model("added", "wait"))
        self.assertIn("PAST_INSERT(added)", self.site.cli("migrate", instance.key, "--to", target, "--map", "wait").stderr)
        self.assertEqual(instance.finish(), ["wait", "undo_first"])

        steps = [(f"start wait check approve pay {end}", approval("approve")) for end in ["end", "end2"]]
        instance, target = self.prepare("jump", *steps)
        self.assertIn("ORDER(approve)", self.said("migrate", instance.key, "--to", target, "--map", "wait:pay"))

    def test_a_migration_needs_no_map_and_restarts_only_a_timer_that_has_changed(self):
        def model(changed):
            start = f'<startEvent id="start2" isInterrupting="false">{timer("PT0.001S")}</startEvent>'
            reminder = f'<subProcess id="reminder" triggeredByEvent="true">{start}</subProcess>'
            timers = boundary("same", "wait", timer("P1D")), boundary("changed", "wait", timer(changed))
            return "start wait end, same end2, changed end3", reminder, *timers

        def reminders():
            return instance.search("/v2/element-instances", elementId="reminder")

        def timers():
            return {row["elementId"]: row for row in instance.search("/thalweg/v1/timers")}

        instance, target = self.prepare("timers", model("P2D"), model("P3D"))
        wait_for("the reminder", reminders)
        before = timers()
        self.site.cli("migrate", instance.key, "--to", target)
        after = timers()
        self.assertEqual(instance.row()["processDefinitionKey"], target)
        self.assertEqual((sorted(after), len(reminders())), (["changed", "same"], 1))
        self.assertEqual(after["same"]["dueAt"], before["same"]["dueAt"])
        self.assertGreater(after["changed"]["dueAt"], before["changed"]["dueAt"])

    def test_an_approval_that_the_instance_would_not_have_needed_is_no_loss(self):
        instance, target = self.prepare("small", *LOSSES["PAST_INSERT(approve)"], price=5)
        self.assertEqual(instance.change(targetProcessDefinitionKey=target)["warnings"], [])

    def test_a_variable_is_missing_only_on_evidence(self):
        def model(condition, *steps):
            return f"start first wait {' '.join(steps)} large, end", approval_if(condition, "end")

        def change(condition, *steps):
            return {"model": definitions(process("reads", *model(condition, *steps))), "dry_run": True}

        instance, _ = self.prepare("reads", model("price > 1000"), model("true"))
        self.assertEqual(findings(instance.change(**change("netPrice > 1000"))["violations"]), ["VAR_MISSING(large)"])
        for harmless in [change("risk > 5", "rate"), change("price > 1000 and urgent"), change("count([{a: 1}][b > 1]) > 0")]:
            self.assertEqual(instance.change(**harmless)["violations"], [])
        self.assertEqual(instance.change(**change('completedBy("approve") = startedBy()'))["warnings"], [])

    def test_completed_work_follows_its_activity_into_a_new_sub_process(self):
        inner = ("start2 first wait end", compensation("first"), UNDO)
        old = ("start first wait end", compensation("first"), UNDO)
        instance, target = self.prepare("wrapped", old, ("start all end2", scope("all", *inner)))
        instance.change(targetProcessDefinitionKey=target)
        self.assertEqual(instance.finish(), ["wait", "undo_first"])

    def test_a_retry_skips_a_new_step_but_no_approval(self):
        def deploy(*steps):
            self.api.deploy({"retried.bundle.yaml": json.dumps({"name": "retried", "steps": steps})})

        post = {"id": "post", "job": "post"}
        deploy(post)
        created = self.api.call("POST", "/v2/process-instances", {"processDefinitionId": "retried"})
        run = Instance(self.api, created["processInstanceKey"])
        self.api.call("POST", f"/v2/jobs/{run.jobs()[0]['jobKey']}/failure", {"retries": 0})
        deploy({"id": "log", "job": "log"}, {"id": "release", "if": "=true", "approval": {"groups": ["desk"]}}, post)

        refusal = self.said("bundles", "retry", run.key)
        self.assertEqual(("PAST_INSERT(release)" in refusal, "(log)" in refusal), (True, False), refusal)
        self.site.cli("bundles", "retry", "--all", "retried", "--accept", "past_insert:release")
        self.assertEqual(run.finish(), ["post"])

    def test_a_retry_keeps_an_undo_and_what_it_reads(self):
        def deploy(first, undo, items="=[]"):
            book = {"id": "book", "job": "book"} | ({"undo": [{"job": "refund", "with": {"a": f"={first}"}}]} if undo else {})
            steps = [{"id": first, "set": 1}, book, {"id": "all", "each": items, "steps": [{"job": "send"}]}]
            self.api.deploy({"undone.bundle.yaml": json.dumps({"name": "undone", "steps": steps})})

        deploy("fee", undo=True, items='=get value({n: 7}, "n")')
        created = self.api.call("POST", "/v2/process-instances", {"processDefinitionId": "undone"})
        run = Instance(self.api, created["processInstanceKey"])
        run.complete("book")
        deploy("fee", undo=False)
        self.assertIn("COMP_UNMAPPED(book", self.said("bundles", "retry", run.key))
        deploy("charge", undo=True)
        self.assertIn("reads 'charge'", self.said("bundles", "retry", run.key))
