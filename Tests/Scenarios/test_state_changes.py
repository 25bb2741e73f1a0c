"""State changes, and permissions that depend on state, on three nodes with three groups."""

import random
import re
import unittest

from ceremonies import (
    BEFORE_REGISTER,
    GUIDE,
    MIGRATIONS,
    RULES,
    Case,
    Ceremonies,
    ceremony,
    flows,
    line,
    process,
    rule,
    steer,
    task,
    undoable,
)
from harness import LONG, SEED, wait_for

site = None


def setUpModule():
    global site
    site = Case.site = Ceremonies(unittest.addModuleCleanup, nodes=3)


class StateChanges(Case):
    @classmethod
    def setUpClass(cls):
        site.deploy(ceremony("plain"), ceremony("regional", region=True))

    def test_variables_are_set_without_interruption_and_the_reason_is_kept(self):
        key = site.begin("plain", guests=80)
        job = site.jobs(key)["collect_info"]
        site.cli("variables", "set", key, '{"guests": 120}', "--reason", "More <b>acceptances")
        self.assertEqual([item["value"] for item in site.api.search("/v2/variables", processInstanceKey=key)], ["120"])
        self.assertEqual((site.instance(key)["state"], site.jobs(key)["collect_info"]), ("ACTIVE", job))
        self.expect_refusal(steer(site.api, key, "variables", variables={"guests": "many"}), 400, "guests")
        self.expect_refusal(steer(site.api, key, "variables", variables={}, reason="a" * 1001), 400, "Shorten")
        changes = [(one["kind"], one["summary"], one["author"], one["reason"]) for one in site.changes(key)]
        self.assertEqual(changes, [("VARIABLES", "guests", "root", "More <b>acceptances")])
        self.assertEqual(site.audited(key, "More <b>acceptances")["actorId"], "root")
        self.assertNotIn("BROKEN", site.cli("audit", "verify").stdout)

    def test_a_rewind_with_compensation_undoes_the_newest_first_and_spares_the_other_branch(self):
        key = site.begin("plain", *BEFORE_REGISTER, "register")
        site.cli("rewind", key, "--to", "invite", "--compensate", "--reason", "Wrong guest list")
        self.expect_refusal(steer(site.api, key, "rewind", to="collect_info"), 409, "still rewinding")
        self.finish(key, "undo_register", "undo_invite", "invite", "register", "bill")
        self.assertEqual(site.runs_of(key, "advertise"), ["COMPLETED"])
        self.assertEqual(site.runs_of(key, "bill"), ["TERMINATED", "COMPLETED"])
        self.assertEqual(site.changes(key)[0]["summary"], "to invite, with compensation")

    def test_a_rewind_without_compensation_runs_no_handler(self):
        key = site.begin("plain", *BEFORE_REGISTER, "register")
        site.cli("rewind", key, "--to", "invite")
        self.expect_refusal(steer(site.api, key, "rewind", to="register"), 409, "already before 'register'")
        # The join now has a token of advertise, which this takes back.
        site.cli("rewind", key, "--to", "advertise")
        self.expect_jobs(key, "advertise", "invite")
        site.complete(key, "invite")
        site.cli("rewind", key, "--to", "reserve_restaurant")
        site.complete(key, "reserve_restaurant", "advertise")
        self.finish(key, "invite", "register", "bill")

    def test_a_rewind_to_a_region(self):
        for done, compensate, handlers in [
            (BEFORE_REGISTER[:3], True, ["undo_advertise"]),
            (BEFORE_REGISTER[:3], False, []),
            ((*BEFORE_REGISTER, "register"), True, ["undo_register", "undo_invite", "undo_advertise"]),
        ]:
            with self.subTest(done=done, compensate=compensate):
                key = site.begin("regional", *done)
                if "register" in done:
                    self.expect_refusal(steer(site.api, key, "rewind", to="invite"), 409, "Choose 'booking'")
                self.assertEqual(steer(site.api, key, "rewind", to="booking", compensate=compensate)[0], 200)
                for element in (*handlers, "reserve_restaurant"):
                    self.expect_jobs(key, element)
                    site.complete(key, element)
                site.complete(key, "advertise")
                self.finish(key, "invite", "register", "bill")

    def test_a_rewind_in_a_cycle_undoes_only_the_last_pass(self):
        gateways = '<exclusiveGateway id="merge"/><exclusiveGateway id="again" default="again-end"/>'
        inside = (
            gateways
            + '<parallelGateway id="split"/><parallelGateway id="join"/>'
            + undoable("a")
            + task("b")
            + undoable("c")
        )
        inside += flows("start", "merge", "split", "a", "join", "c", "again", "end") + flows("split", "b", "join")
        site.deploy(process("cycle", inside + flows("again", "merge", condition="more")))
        key = site.begin("cycle", "a", "b", "c", "a", more=True)
        site.cli("rewind", key, "--to", "a", "--compensate")
        self.expect_jobs(key, "undo_a", "b")
        site.complete(key, "undo_a", "b", more=False)
        self.finish(key, "a", "c")

    def test_a_rewind_undoes_sub_processes_loops_and_calls_and_can_be_suspended_or_cancelled(self):
        inner = '<startEvent id="s"/>' + undoable("x") + undoable("y") + flows("s", "x", "y")
        twice = (
            "<multiInstanceLoopCharacteristics><loopCardinality>2</loopCardinality></multiInstanceLoopCharacteristics>"
        )
        call = '<extensionElements><zeebe:calledElement processId="plain"/></extensionElements>'
        inside = task("each", inside=twice) + f'<subProcess id="sub">{inner}</subProcess>'
        inside += f'<callActivity id="call">{call}</callActivity>' + flows("start", "each", "sub", "call", "end")
        site.deploy(process("nested", inside))
        key = site.begin("nested", "each", "each", "x", "y")
        steer(site.api, key, "rewind", to="each", compensate=True)
        (called,) = site.api.search("/v2/process-instances", parentProcessInstanceKey=key)
        self.assertEqual(called["state"], "TERMINATED")
        for action in ["suspension", "resumption"]:
            site.api.call("POST", f"/v2/process-instances/{key}/{action}")
        site.complete(key, "undo_y", "undo_x", "each", "each", "x")
        steer(site.api, key, "rewind", to="sub", compensate=True)
        self.expect_jobs(key, "undo_x")
        steer(site.api, key, "termination")
        self.assertEqual((site.instance(key)["state"], site.jobs(key)), ("TERMINATED", {}))

    def test_after_random_rewinds_an_instance_still_ends_once(self):
        generator = random.Random(SEED)
        for _ in range(40 if LONG else 2):
            key = site.begin(generator.choice(["plain", "regional"]))
            rewinds = 0
            while jobs := sorted(site.jobs(key)):
                if rewinds < 4 and generator.random() < 0.3:
                    target = generator.choice([*BEFORE_REGISTER, "register", "bill"])
                    status, problem = steer(site.api, key, "rewind", to=target, compensate=generator.random() < 0.5)
                    self.assertIn(status, (200, 409), problem)
                    rewinds += status == 200
                else:
                    site.complete(key, generator.choice(jobs))
            self.assertEqual((site.instance(key)["state"], site.runs_of(key, "end")), ("COMPLETED", ["COMPLETED"]))

    def test_a_repeated_node_runs_alone(self):
        key = site.begin("plain", *BEFORE_REGISTER)
        old = site.jobs(key)["register"]["jobKey"]
        site.cli("repeat", key, "advertise", "--reason", "A typo")
        site.cli("repeat", key, "register")
        self.assertEqual(site.api.send("POST", f"/v2/jobs/{old}/completion", {})[0], 404)
        site.complete(key, "register", "bill")
        self.finish(key, "advertise")
        self.assertEqual(site.runs_of(key, "advertise"), ["COMPLETED"] * 2)
        self.assertEqual(site.runs_of(key, "register"), ["TERMINATED", "COMPLETED"])

    def test_what_cannot_be_repeated_or_rewound_is_explained(self):
        key = site.begin("plain", "collect_info", "reserve_restaurant")
        for action, body, status, text in [
            ("rewind", {"to": "bill"}, 409, "has not reached 'bill'"),
            ("rewind", {"to": "nothing"}, 400, "'nothing' of process 'plain' cannot be activated"),
            ("rewind", {"to": "undo_invite"}, 400, "compensation handler"),
            ("repetition", {"elementId": "split"}, 400, "Only an activity"),
            ("rebinding", {"elementId": "reserve_restaurant"}, 409, "is not active"),
        ]:
            self.expect_refusal(steer(site.api, key, action, **body), status, text)
        self.assertEqual(site.changes(key), [])

    def test_another_provider_is_bound(self):
        key = site.begin("plain", "collect_info")
        old = site.jobs(key)["reserve_restaurant"]
        site.cli("rebind", key, "reserve_restaurant", "--provider", "R1", "--reason", "R2 is closed")
        self.assertEqual((old["type"], site.jobs(key)["reserve_restaurant"]["type"]), ("book-r2", "book-r1"))
        self.assertEqual(site.api.send("POST", f"/v2/jobs/{old['jobKey']}/completion", {})[0], 404)
        site.complete(key, "reserve_restaurant")
        self.expect_jobs(key, "advertise", "invite")

    def test_termination_cancels_all_jobs(self):
        key = site.begin("plain", "collect_info", "reserve_restaurant")
        site.cli("cancel", key, "--reason", "The event is off")
        self.assertEqual((site.instance(key)["state"], site.jobs(key)), ("TERMINATED", {}))
        self.assertEqual(
            [(one["kind"], one["reason"]) for one in site.changes(key)], [("TERMINATE", "The event is off")]
        )


class Permissions(Case):
    """With the rules that the manual shows."""

    @classmethod
    def setUpClass(cls):
        site.deploy(cls.model())
        cls.intern = site.user("ian", "groups/sales")
        cls.manager = site.user("mia", "roles/case-manager")
        cls.planner = site.user("pia", "roles/planner")
        cls.owner = site.user("olga", "roles/planner", "roles/process-owner")

    @staticmethod
    def model(name="ruled", rules=RULES, **options):
        return ceremony(name, rules=rules, region=True, **options)

    def test_initiators_depend_on_the_input(self):
        def start(client, budget):
            body = {"processDefinitionId": "ruled", "variables": {"budget": budget}}
            return client.send("POST", "/v2/process-instances", body)

        self.expect_refusal(start(self.intern, 60_000), 403, "rule 'small-budgets' requires budget < 50000")
        self.expect_refusal(start(self.manager, 40_000), 403, "rule 'small-budgets' is for group:sales")
        key = start(self.intern, 40_000)[1]["processInstanceKey"]
        (decision,) = site.api.search("/thalweg/v1/authorization-decisions", processInstanceKey=key)
        facts = {"variables": {"budget": 40_000}}
        self.assertEqual(
            [decision[name] for name in ("actorId", "operation", "rules", "facts")],
            ["ian", "start", ["small-budgets"], facts],
        )

    def test_state_modifiers_depend_on_the_state_and_every_decision_is_kept(self):
        key = site.begin("ruled", *BEFORE_REGISTER, guests=80)
        self.assertEqual(steer(self.manager, key, "variables", variables={"guests": 120})[0], 200)
        self.expect_refusal(steer(self.manager, key, "variables", variables={"budget": 1}), 403, "does not cover")
        self.expect_refusal(steer(self.planner, key, "rewind", to="register"), 403, "is for role:case-manager")
        site.complete(key, "register")
        denial = re.search("DENIED: .*", GUIDE)[0]
        self.expect_refusal(steer(self.manager, key, "variables", variables={"guests": 90}), 403, denial)
        self.assertEqual(site.audited(key, denial)["actorId"], "mia")
        (decision,) = site.api.search("/thalweg/v1/authorization-decisions", processInstanceKey=key)
        self.assertEqual((decision["rules"], decision["facts"]["active"]), (["before-billing"], ["register"]))
        self.assertEqual(steer(site.api, key, "termination")[0], 200)

    def test_no_other_route_gets_around_the_rules(self):
        site.deploy(self.model("unruled", rules=""))
        (target,) = site.api.search("/v2/process-definitions", processDefinitionId="unruled")
        key = site.begin("ruled", *BEFORE_REGISTER, "register")
        same = [{"sourceElementId": "bill", "targetElementId": "bill"}]
        plan = {"targetProcessDefinitionKey": target["processDefinitionKey"], "mappingInstructions": same}
        for method, path, body in [
            ("PUT", f"element-instances/{key}/variables", {"variables": {"guests": 1}}),
            ("POST", f"process-instances/{key}/cancellation", {}),
            ("POST", f"process-instances/{key}/modification", {"terminateInstructions": [{"elementId": "bill"}]}),
            ("POST", f"process-instances/{key}/migration", plan),
        ]:
            self.expect_refusal(self.manager.send(method, f"/v2/{path}", body), 403, "DENIED")
        # One in each group, because each checks for itself.
        late = {int(key) >> 51: key}
        while len(late) < 3:
            key = site.begin("ruled")
            late[int(key) >> 51] = key
        selection = {"filter": {"processInstanceKey": {"$in": list(late.values())}}}
        batch = self.planner.call("POST", "/v2/process-instances/cancellation", selection)["batchOperationKey"]
        wait_for("the batch", lambda: site.api.call("GET", f"/v2/batch-operations/{batch}")["endDate"])
        items = site.api.search("/v2/batch-operation-items", batchOperationKey=batch)
        self.assertEqual([item["errorMessage"][:13] for item in items], ["DENIED: 'pia'"] * 3)

    def test_changes_of_nodes_and_of_the_flow_need_their_own_rules(self):
        def insert(name):
            return [{"operation": "INSERT", "elementId": name, "after": "register", "jobType": name}]

        def change(client, **body):
            return steer(client, key, "changes", reason="A wish", **body)

        key = site.begin("ruled", "collect_info")
        rewired = self.model(added=["catering"], ending=("bill", "register"))
        self.expect_refusal(change(self.manager, edits=insert("catering")), 403, "rule 'planning' is for role:planner")
        self.expect_refusal(change(self.planner, edits=insert("fireworks")), 403, "the node 'fireworks'")
        self.expect_refusal(change(self.planner, model=rewired), 403, "may not change the flow")
        self.expect_refusal(change(self.owner, model=rewired), 403, 'requires not(inRegion("booking"))')
        self.expect_refusal(change(self.owner, model=self.model(rules="")), 403, "the authorization rules")
        self.assertEqual(site.changes(key), [])
        self.assertEqual(change(self.planner, edits=insert("catering"))[0], 200)
        self.assertEqual(site.audited(key, "A wish")["actorId"], "pia")
        key = site.begin("ruled")
        self.assertEqual(change(self.owner, model=rewired)[0], 200)

    def test_a_migration_is_authorized_for_each_instance(self):
        rules = '<thalweg:authorization><thalweg:authorizedNodeModificators who="*" when="= actor() = owner"/></thalweg:authorization>'
        site.deploy(line("owned", "a", extensions=rules), line("owned2", "a", "b", extensions=rules))
        keys = [site.begin("owned", owner=owner) for owner in ["pia", "mia"] * 3]
        request = {"processDefinitionId": "owned", "rules": [rule("true", "owned2")]}
        preview = self.planner.call("POST", MIGRATIONS + "?dryRun=true", request)
        self.assertEqual((preview["consistent"], preview["denied"]), (3, 3))
        result = site.settled(self.planner.call("POST", MIGRATIONS, request)["batchOperationKey"])
        self.assertEqual((result["migrated"], result["denied"], result["actorId"]), (3, 3, "pia"))
        self.assertEqual(self.planner.search(MIGRATIONS)[0]["migrated"], 3)
        self.assertEqual([site.instance(key)["processDefinitionId"] for key in keys], ["owned2", "owned"] * 3)

    def test_faulty_rules_are_refused_at_deployment(self):
        for old, new, text in [
            ("group:sales", "sales", "'group:NAME'"),
            ("rebind", "bind", "'rebind'"),
            ("&lt; 50000", "&lt;", "when"),
        ]:
            with self.assertRaisesRegex(AssertionError, "400.*" + text):
                site.deploy(self.model("faulty", rules=RULES.replace(old, new)))
