"""`apply --rehearse` says what changed files would have done to finished instances, and changes nothing."""

import json

from change_models import Instance, boundary, flow, scope, task, timer
from harness import LONG, long, wait_for
from projects import Case, Folder, call, decisions, message, model, user_task

PAID = '<intermediateCatchEvent id="paid"><messageEventDefinition messageRef="m_paid"/></intermediateCatchEvent>'
RULE = """<businessRuleTask id="rate"><extensionElements><zeebe:calledDecision decisionId="rating" resultVariable="rate"/>
    </extensionElements></businessRuleTask>"""
AMOUNTS = (10, 50, 200, 2000)


def purchase(condition="amount > 100", rest="xor2 paid rate book end", *more):
    return model(
        "purchase",
        f"start quote xor1, approve xor2, {rest}",
        '<exclusiveGateway id="xor1" default="xor1-xor2"/>',
        flow("xor1", "approve", condition),
        flow("xor1", "xor2"),
        user_task("approve", '<zeebe:formDefinition formId="approval"/>'),
        PAID,
        RULE,
        *more,
        roots=message("paid"),
    )


def approval(*more, **validate):
    note = {"type": "textfield", "key": "note", "validate": validate}
    return json.dumps({"id": "approval", "type": "default", "components": [note, *more]})


def waiting(pause="PT0.05S", late="PT0.05S"):
    return model(
        "waiting",
        "start pause first second end, late end_late",
        f'<intermediateCatchEvent id="pause">{timer(pause)}</intermediateCatchEvent>',
        boundary("late", "second", timer(late)),
    )


FILES = {
    "purchase.bpmn": purchase(),
    "approval.form": approval(),
    "rating.dmn": decisions("ratings", rating="if amount > 1000 then 2 else 1"),
    "waiting.bpmn": waiting(),
    "outer.bpmn": model("outer", "start inner end", call("inner", "called")),
    "called.bundle.yaml": '{"name": "called", "steps": [{"id": "a", "job": "a"}]}',
}


class Rehearsals(Case):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.folder = Folder(cls.addClassCleanup, FILES)
        cls.thalweg.cli("apply", cls.folder)
        cls.keys = {amount: cls.buy(amount) for amount in AMOUNTS}
        cls.start("purchase", key="still running")
        slow = cls.start("waiting")
        wait_for("the job", slow.jobs)
        slow.complete("first")
        wait_for("the timer", lambda: slow.row()["state"] == "COMPLETED")
        cls.start("outer")
        (job,) = cls.api.search("/v2/jobs", type="a")
        slow.complete_job(job)

    @classmethod
    def start(cls, name, **variables):
        body = {"processDefinitionId": name, "variables": variables}
        return Instance(cls.api, cls.api.call("POST", "/v2/process-instances", body)["processInstanceKey"])

    @classmethod
    def buy(cls, amount):
        instance = cls.start("purchase", key=str(amount))
        instance.complete("quote", amount=amount)
        for item in instance.search("/v2/user-tasks"):
            cls.api.call("POST", f"/v2/user-tasks/{item['userTaskKey']}/completion", {"variables": {"note": "fine"}})
        cls.api.call("POST", "/v2/messages/publication", {"name": "paid", "correlationKey": str(amount)})
        instance.finish()
        return instance.key

    def rehearse(self, changed, *options):
        """The counts of same, different and not known, and the groups."""
        self.folder.write(FILES | changed)
        before = self.written()
        self.apply(self.folder, "--rehearse", *options)
        self.assertEqual(self.written(), before)
        self.report = report = self.result["rehearsal"]
        groups = [(group["count"], group["reason"], group["elementId"], group["other"]) for group in report["groups"]]
        return (report["same"], report["different"], report["unknown"]), groups

    def test_what_only_routes_or_groups_is_the_same_path(self):
        wrapped = purchase("amount >= 101", "xor2 paid rate xor3 sub end", scope("sub", "start_1 book end_1"))
        self.assertEqual(self.rehearse({"purchase.bpmn": wrapped}), ((4, 0, 0), []))
        self.assertEqual(self.report["processDefinitionIds"], ["purchase"])
        self.assertEqual(self.rehearse({"purchase.bpmn": wrapped}, "--instances", "3"), ((3, 0, 0), []))
        self.assertEqual(self.rehearse({}), ((0, 0, 0), []))

    def test_differences_are_grouped_by_the_first(self):
        cases = [
            (purchase("amount > 1000"), (3, 1, 0), [(1, "OTHER_STEP", "paid", "approve")]),
            (purchase(rest="xor2 paid book end").replace(RULE, ""), (0, 4, 0), [(4, "SKIPPED_STEP", "rate", None)]),
            (purchase("amount > 5"), (2, 2, 0), [(2, "OTHER_STEP", "approve", "paid")]),
            (purchase(rest="xor2 book paid rate end"), (0, 4, 0), [(4, "OTHER_STEP", "book", "paid")]),
            (purchase("assert(amount, 1000 > amount) > 100"), (3, 1, 0), [(1, "INCIDENT", "xor1", None)]),
            (purchase().replace("=key", "=amount + 1"), (0, 4, 0), [(4, "WAITS", "paid", None)]),
            (purchase("amount > 100", "xor2 paid rate book log end", '<task id="log"/>'), (0, 4, 0), [(4, "ADDED_STEP", "log", None)]),
        ]  # fmt: skip
        for text, counts, groups in cases if LONG else cases[:2]:
            with self.subTest(groups):
                self.assertEqual(self.rehearse({"purchase.bpmn": text}), (counts, groups))

    def test_a_new_task_is_not_known_and_each_group_has_an_example(self):
        self.folder.write(FILES | {"purchase.bpmn": purchase("amount > 1000", "xor2 paid rate audit book end")})
        lines = self.thalweg.cli("apply", self.folder, "--rehearse").stdout.splitlines()
        expected = [
            "rehearsed 4 finished instances of purchase",
            "  same path: 0",
            "  different: 1",
            "    1 × goes to 'paid' instead of 'approve'",
            f"      for example {self.keys[200]}",
            "  not known: 3",
            "    3 × reaches 'audit', which is new and has no recorded answer",
            f"      for example {self.keys[2000]}",
        ]
        self.assertEqual(lines[-9:-1], expected)

    def test_decisions_and_forms_affect_the_processes_that_use_them(self):
        changed = {"rating.dmn": decisions("ratings", rating="if amount > 100 then 2 else 1")}
        self.assertEqual(self.rehearse(changed), ((4, 0, 0), [(1, "OTHER_VALUE", None, "rate")]))
        self.assertEqual(self.report["groups"][0]["example"]["detail"], "1 → 2")
        changed = {"approval.form": approval(minLength=10)}
        self.assertEqual(self.rehearse(changed), ((2, 2, 0), [(2, "FORM_REFUSES", "approve", "note")]))
        changed = {"approval.form": approval({"type": "textfield", "key": "unit", "validate": {"required": True}})}
        self.assertEqual(self.rehearse(changed), ((2, 0, 2), [(2, "NEW_FIELD", "approve", "unit")]))

    @long
    def test_longer_timers(self):
        self.assertEqual(self.rehearse({"waiting.bpmn": waiting(pause="P1D")}), ((1, 0, 0), []))
        later = ((0, 0, 1), [(1, "LATER_TIMER", "late", None)])
        self.assertEqual(self.rehearse({"waiting.bpmn": waiting(late="P1D")}), later)

    def test_a_called_bundle_is_replayed_with_its_caller_and_runs_no_job(self):
        target = self.folder.path.parent / "written.txt"
        steps = [{"id": "a", "job": "a"}, {"id": "b", "file": {"action": "write", "path": str(target), "content": "a"}}]
        changed = {"called.bundle.yaml": {"name": "called", "steps": steps}}
        self.assertEqual(self.rehearse(changed), ((0, 0, 1), [(1, "NEW_STEP", "b", None)]))
        self.assertFalse(target.exists())

    @long
    def test_versions_that_are_named_by_number_or_tag(self):
        for number in (1, 2):
            tag = f'<extensionElements><zeebe:versionTag value="v{number}"/></extensionElements>'
            schema = json.dumps({"type": "integer", "minimum": number})
            self.api.deploy({"tagged.bpmn": model("tagged", f"start end{number}", tag), "count.schema.json": schema})

        def pinned(last):
            bound = call("sub", "tagged").replace("/>", ' bindingType="versionTag" versionTag="v1"/>')
            typed = '<dataObject id="n" name="n" itemSubjectRef="item"/>'
            item = '<itemDefinition id="item" structureRef="count@2"/>'
            return model("pinned", f"start sub {last}", bound, typed, roots=item)

        Instance.start(self.api, pinned("end"), variables={"n": 5})
        self.addCleanup(self.folder.write, {"pinned.bpmn": None})
        self.assertEqual(self.rehearse({"pinned.bpmn": pinned("xor end")}), ((1, 0, 0), []))

    def test_the_change_is_not_blamed_for_what_an_operator_did(self):
        instance = Instance.start(self.api, model("moved", "start a b c end"))
        move = {"sourceElementInstruction": {"sourceElementId": "a"}, "targetElementId": "c"}
        self.api.call("POST", f"/v2/process-instances/{instance.key}/modification", {"moveInstructions": [move]})
        instance.finish()
        self.addCleanup(self.folder.write, {"moved.bpmn": None})
        changed = {"moved.bpmn": model("moved", "start a b c xor end", task("a"))}
        self.assertEqual(self.rehearse(changed), ((0, 0, 1), [(1, "NOT_REPLAYABLE", None, None)]))
