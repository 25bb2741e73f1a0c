"""No operation leads around an approval. Each is tried by the requester and the first approver, with the least rights.

A new operation that changes something fails the first test until it is listed here.
"""

import json
import re
import unittest
from itertools import count
from pathlib import Path
from xml.sax.saxutils import quoteattr

from ceremonies import MIGRATIONS, Ceremonies, flows, process, rule, task
from harness import Api, wait_for
from zeebe_clients import Gateway, grpc_port

OWN = "/thalweg/v1"
INSTANCE = "process-instances/{processInstanceKey}"
CREATE, UPDATE, MODIFY, CANCEL, READ = (f"{verb}_PROCESS_INSTANCE" for verb in ["CREATE", "UPDATE", "MODIFY", "CANCEL", "READ"])
PUBLISH, BATCH, STORE = "MESSAGE CREATE", "BATCH CREATE", "DOCUMENT CREATE"

# For each: the least rights, the path if it has parameters, and the body. `any` has every kind of start event.
STARTS = {
    "POST /v2/process-instances": ([CREATE], None, {"processDefinitionId": "any"}),
    f"POST {OWN}/inbox/processes/{{processDefinitionKey}}/instances": ([CREATE], None, {}),
    "POST /v2/messages/publication": ([PUBLISH], None, {"name": "any"}),
    "POST /v2/messages/correlation": ([PUBLISH], None, {"name": "any", "correlationKey": ""}),
    "POST /v2/signals/broadcast": ([CREATE, UPDATE], None, {"signalName": "any"}),
    "POST /v2/conditionals/evaluation": ([CREATE], None, {"variables": {"go": True}}),
    f"POST {OWN}/events": ([PUBLISH], None, {"type": "asked", "source": "/test"}),
    f"PUT {OWN}/objects/{{collection}}/{{name}}": ([STORE], f"{OWN}/objects/claims/one", {}),
    f"POST {OWN}/schedules/{{name}}/runs": ([CREATE], f"{OWN}/schedules/yearly/runs", {}),
    f"POST {OWN}/schedules/{{name}}/backfill": (
        [CREATE, UPDATE],
        f"{OWN}/schedules/yearly/backfill",
        {"from": "2011-01-01T00:00", "until": "2011-02-01T00:00"},
    ),
}
ONE = {"processInstanceKey": "KEY"}
BACK = [{"sourceElementId": "release", "targetElementId": "review"}]
SAME = {"targetProcessDefinitionKey": "TARGET", "mappingInstructions": [{"sourceElementId": "release", "targetElementId": "release"}]}
# For each: the rights that it needs besides the one to modify, and its body for an instance that waits at `release`.
MOVES = {
    f"POST /v2/{INSTANCE}/modification": ([], {"activateInstructions": [{"elementId": "review"}]}),
    "POST /v2/process-instances/modification": ([BATCH, READ], {"filter": ONE, "moveInstructions": BACK}),
    f"POST {OWN}/{INSTANCE}/rewind": ([], {"to": "review"}),
    f"POST {OWN}/{INSTANCE}/repetition": ([], {"elementId": "release"}),
    f"POST {OWN}/{INSTANCE}/changes": (
        ["RESOURCE CREATE"],
        {"edits": [{"operation": "REPLACE", "elementId": "release", "userTask": True}], "drop": ["release"], "reason": "Test"},
    ),
    f"POST /v2/{INSTANCE}/migration": ([UPDATE], SAME),
    "POST /v2/process-instances/migration": ([UPDATE, BATCH, READ], {"filter": ONE, "migrationPlan": SAME}),
    f"POST {MIGRATIONS}": ([UPDATE, BATCH, READ], {"processDefinitionId": "NAME", "rules": [rule("true", "TARGET_NAME")]}),
}
# These have tests of their own below.
OTHERS = rf"""
    {OWN}/{INSTANCE}/(retry|rerun) {OWN}/bundles/.*/retries {OWN}/regions/.*/abort /v2/element-instances/ad-hoc-activities/.*
    /v2/user-tasks/[^/]*(/assignment|/assignee|/completion)? {OWN}/inbox/tasks/.*/(delegation|completion)
    /v2/jobs/.*/(completion|error)
"""
# Other ways into a route above, and senders that are no people.
ALIASES = rf"""
    gRPC.* WebDAV.* FTPS.* /v2/documents.* /inbound/.* {OWN}/webhooks/.* {OWN}/schedules/.*/(events|dead-letters/replay)
"""
# They start nothing, move no token, and give no task to anybody.
HARMLESS = rf"""
    .*/(search|statistics/.*) /v2/(process-instances|{INSTANCE})/(cancellation|deletion|incident-resolution|resumption|suspension)
    {OWN}/inbox/requests/[^/]*/withdrawal
    /v2/{INSTANCE}/business-id-assignment {OWN}/{INSTANCE}/(rebinding|termination|variables) /v2/element-instances/[^/]*/variables
    .*/incidents/.*/(resolution|outcome) /v2/batch-operations/.* /v2/jobs/[^/]*(/failure)? {OWN}/inbox/(mail|.*/(files|form|draft))
    {OWN}/schedules/[^/]*(/(pause|resumption|seek|watch|dead-letters/deletion))? {OWN}/process-definitions/.*/promotion
    {OWN}/(objects/.*|events/read|dry-runs)
"""
AREAS = "process|user-task|inbox|element-instance|/v2/jobs|incident|batch|migration|bundle|region|schedules/|/runs|message|signal|condition"


def approval(name, exclude='requester="true"', inside=""):
    settings = f'<zeebe:assignmentDefinition candidateGroups="desk"/><thalweg:exclude {exclude}/>'
    return f'<userTask id="{name}"><extensionElements>{settings}</extensionElements>{inside}</userTask>'


def script(name, expression):
    inside = f'<zeebe:script expression={quoteattr(expression)} resultVariable="{name}"/>'
    return f'<scriptTask id="{name}"><extensionElements>{inside}</extensionElements></scriptTask>'


def claim(name, first="review", more="", roots=""):
    """Two approvals, a note of who gave the first, and the payment."""
    inside = approval(first) + approval("release", f'requester="true" approvers="{first}"')
    inside += script("reviewer", f'=completedBy("{first}")') + task("pay")
    return process(name, inside + more + flows("start", first, "release", "reviewer", "pay", "end"), roots=roots)


def step(name, **more):
    return {"id": name, "approval": {"groups": ["desk"], **more}}


class Approvals(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.site = Ceremonies(cls.addClassCleanup, nodes=1, options=["--grpc-port", "0"], runner=True)
        cls.api, cls.numbers = cls.site.api, count()
        cls.api.call("POST", "/v2/groups", {"groupId": "desk", "name": "Desk"})
        cls.mona, cls.fritz = cls.user(), cls.user()
        events = {
            "message": '<messageEventDefinition messageRef="m"/>',
            "signal": '<signalEventDefinition signalRef="s"/>',
            "condition": "<conditionalEventDefinition><condition>=go</condition></conditionalEventDefinition>",
        }
        starts = "".join(f'<startEvent id="{kind}">{event}</startEvent>' + flows(kind, "review") for kind, event in events.items())
        cls.site.deploy(claim("any", more=starts, roots='<message id="m" name="any"/><signal id="s" name="any"/>'), claim("claim"))
        cls.api.call("PUT", f"{OWN}/collections/claims", {})
        for name, trigger in {
            "yearly": {"cron": "0 0 1 1 *", "timeZone": "UTC"},
            "asked": {"event": {"type": "asked"}},
            "stored": {"object": {"collection": "claims"}},
            "ended": {"event": {"type": "thalweg.instance.completed", "filter": 'data.processDefinitionId = "ask-end"'}},
        }.items():
            cls.api.call("PUT", f"{OWN}/schedules/{name}", {"processDefinitionId": "any", "overlap": "allow"} | trigger)

    @classmethod
    def user(cls, *rights):
        """A new candidate for all tasks."""
        client = Api(cls.api.url)
        client.name = f"user{next(cls.numbers)}"
        cls.api.call("POST", "/v2/users", {"username": client.name})
        for membership in ["roles/task-worker", "groups/desk"]:
            cls.api.call("PUT", f"/v2/{membership}/users/{client.name}")
        client.authorization = "Bearer " + cls.api.call("POST", f"{OWN}/tokens", {"username": client.name})["token"]
        cls.grant(client, *rights)
        return client

    @classmethod
    def grant(cls, client, *rights):
        """Returns the keys of the grants."""
        keys = []
        for right in rights:
            kind, _, permission = right.rpartition(" ")
            body = {"ownerId": client.name, "ownerType": "USER", "resourceType": kind or "PROCESS_DEFINITION", "resourceId": "*"}
            keys.append(cls.api.call("POST", "/v2/authorizations", body | {"permissionTypes": [permission]})["authorizationKey"])
        return keys

    def bundle(self, name, *steps, **more):
        self.api.deploy({f"{name}.bundle.yaml": json.dumps({"name": name, "steps": steps, **more})})

    def start(self, client, name, **variables):
        return client.call("POST", "/v2/process-instances", {"processDefinitionId": name, "variables": variables})["processInstanceKey"]

    def latest(self, name):
        return self.api.search("/v2/process-definitions", processDefinitionId=name, isLatestVersion=True)[0]["processDefinitionKey"]

    def tasks(self, key, element, least=1):
        def found():
            tasks = self.api.search("/v2/user-tasks", processInstanceKey=key, elementId=element, state="CREATED")
            return len(tasks) >= least and sorted((task["userTaskKey"] for task in tasks), key=int)

        return wait_for(f"the task {element}", found)

    def answer(self, client, key, element, place=0):
        path = f"/v2/user-tasks/{self.tasks(key, element)[place]}/completion"
        return client.send("POST", path, {"variables": {"approved": True}})[0]

    def variable(self, key, name):
        return json.loads(wait_for(name, lambda: self.api.search("/v2/variables", scopeKey=key, name=name))[0]["value"])

    def reviewed(self, name, *rights):
        """An instance after its first approval, its requester and that approver. Both have these rights."""
        requester, approver = self.user(CREATE, *rights), self.user(*rights)
        key = self.start(requester, name)
        self.assertEqual(self.answer(approver, key, "review"), 204)
        return key, requester, approver

    def expect_requester(self, client):
        def found():
            return self.api.search("/v2/process-instances", processDefinitionId="any", startedBy=client.name)

        [instance] = wait_for("the instance", found)
        self.assertEqual(self.answer(client, instance["processInstanceKey"], "review"), 403)

    def test_every_operation_is_accounted_for(self):
        rows = Path(__file__).with_name("permission_matrix.txt").read_text().splitlines()
        names = [" ".join(row.split()[10:]) for row in rows if not row.startswith("#")]
        patterns = (OTHERS + ALIASES + HARMLESS).split()
        unknown = [
            name
            for name in names
            if re.match(f"(POST|PUT|PATCH|DELETE) .*({AREAS})", name)
            and name not in STARTS | MOVES
            and not any(re.fullmatch(pattern, name.split()[1]) for pattern in patterns)
        ]
        self.assertEqual(unknown, [])
        self.assertLessEqual(set(STARTS | MOVES), set(names))

    def test_whoever_starts_is_the_requester(self):
        for name, (rights, path, body) in STARTS.items():
            with self.subTest(name):
                client, (method, pattern) = self.user(*rights), name.split()
                client.call(method, path or pattern.format(processDefinitionKey=self.latest("any")), body)
                self.expect_requester(client)

    def test_what_a_run_starts_keeps_its_requester(self):
        for name, how in {
            "start": {"start": "any"},
            "message": {"message": "any"},
            "emit": {"emit": "asked"},
            "object": {"object": {"action": "put", "collection": "claims", "name": "two", "text": "a"}},
            "end": {"id": "one", "set": 1},
        }.items():
            with self.subTest(name):
                self.bundle(f"ask-{name}", how)
                self.start(client := self.user(CREATE), f"ask-{name}")
                self.expect_requester(client)

    def test_only_the_lease_of_such_a_step_names_another_requester(self):
        self.site.deploy(process("simple", task("plain") + flows("start", "plain", "end")))
        self.start(self.user(CREATE), "simple")
        client = self.user(CREATE, UPDATE)
        poll = {"type": "plain", "timeout": 600_000, "maxJobsToActivate": 1, "withLease": True}
        [job] = client.call("POST", "/v2/jobs/activation", poll)["jobs"]
        for field, status in [(f"{job['jobKey']} {job['jobLeaseToken']}", 400), (f"{job['jobKey']} guessed", 409), ("1", 400)]:
            reply = client.send("POST", "/v2/process-instances", {"processDefinitionId": "claim"}, headers={"Thalweg-Job": field})
            self.assertEqual(reply[0], status, reply)

    def test_instructions_at_a_start_need_their_permission_and_are_audited(self):
        client = self.user(CREATE)
        gateway = Gateway(grpc_port(self.site), authorization=client.authorization)
        self.addCleanup(gateway.close)
        middle = {"startInstructions": [{"elementId": "pay"}]}
        request = {"bpmnProcessId": "claim", "version": -1} | middle
        self.assertEqual(gateway.status("CreateProcessInstance", **request), "PERMISSION_DENIED")
        self.assertEqual(gateway.status("CreateProcessInstanceWithResult", request=request), "PERMISSION_DENIED")
        for more, right, text in [
            (middle, MODIFY, "startInstructions: pay"),
            ({"runtimeInstructions": [{"afterElementId": "review"}]}, CANCEL, "runtimeInstructions: review"),
        ]:
            for definition in [{"processDefinitionId": "claim"}, {"processDefinitionKey": self.latest("claim")}]:
                status, problem = client.send("POST", "/v2/process-instances", definition | more)
                self.assertEqual((status, right in problem["detail"]), (403, True))
            self.grant(client, right)
            key = client.call("POST", "/v2/process-instances", definition | more)["processInstanceKey"]
            self.assertEqual(self.site.audited(key, text)["actorId"], client.name)
        self.site.audited(str(gateway.call("CreateProcessInstance", **request).processInstanceKey), "startInstructions: pay")

    def move(self, client, operation, body):
        """Whether it has changed the instance."""
        status, reply = client.send(*operation.split(), body)
        self.assertIn(status, [200, 204, 403], reply)
        if status != 200 or "batchOperationKey" not in reply:
            return status != 403
        path = f"/v2/batch-operations/{reply['batchOperationKey']}"
        return wait_for("its end", lambda: (found := self.api.call("GET", path))["endDate"] and found)["operationsCompletedCount"] > 0

    def test_moving_needs_the_permission_to_modify_and_keeps_the_exclusions(self):
        for name, (rights, body) in MOVES.items():
            people = [self.user(CREATE, "COMPLETE_USER_TASK", *rights), self.user("COMPLETE_USER_TASK", *rights)]
            for client in people:
                with self.subTest(name, is_requester=client is people[0]):
                    source = f"moved{next(self.numbers)}"
                    self.site.deploy(claim(source), claim(f"{source}b"))
                    key = self.start(people[0], source)
                    self.answer(people[1], key, "review")
                    text = json.dumps(body).replace("TARGET_NAME", f"{source}b").replace("TARGET", self.latest(f"{source}b"))
                    request = name.format(processInstanceKey=key), json.loads(text.replace("KEY", key).replace("NAME", source))

                    self.assertFalse(self.move(client, *request))
                    self.grant(client, MODIFY)
                    self.assertTrue(self.move(client, *request))

                    if "ACTIVE" in self.site.runs_of(key, "review"):
                        self.assertEqual([self.answer(one, key, "review") for one in [people[0], self.mona]], [403, 204])
                    self.assertEqual([self.answer(one, key, "release") for one in people], [403, 403])

    def test_a_retry_keeps_the_exclusions(self):
        def deploy(name, divisor):
            steps = step("review"), {"id": "sum", "set": f"=1 / ({divisor} * count([review]))"}
            self.bundle(name, *steps, step("release", excludeRequester=True, excludeApprovers=["review"]))

        for place, path in enumerate([f"{OWN}/process-instances/{{key}}/retry", f"{OWN}/bundles/{{version}}/retries"] * 2):
            deploy(name := f"retried{place}", 0)
            key, *people = self.reviewed(name, READ, "READ_PROCESS_DEFINITION", UPDATE)
            deploy(name, 1)
            client, request = people[place // 2], ("POST", path.format(key=key, version=self.latest(name)), {})
            self.assertEqual(client.send(*request)[0], 403)
            self.grant(client, MODIFY)
            client.call(*request)
            self.assertEqual([self.answer(one, key, "release") for one in [*people, self.mona]], [403, 403, 204])

    def test_running_again_keeps_the_requester_and_excludes_whoever_changes_the_inputs(self):
        steps = step("review", excludeRequester=True), step("release", excludeApprovers=["review"])
        self.bundle("again", *steps, inputs={"total": {"default": 1}})
        for place in range(2):
            key, *people = self.reviewed("again", CREATE, READ, UPDATE, CANCEL)
            body = {"variables": {"total": 9000}, "cancel": True}
            new = people[place].call("POST", f"{OWN}/process-instances/{key}/rerun", body)["processInstanceKey"]
            self.assertEqual(self.site.instance(new)["startedBy"], people[0].name)
            self.assertEqual([self.answer(one, new, "review") for one in [people[0], people[place], self.mona]], [403, 403, 204])

    def test_activating_a_task_keeps_its_exclusions_and_aborting_needs_the_permission_to_modify(self):
        tasks = approval("review") + approval("release", 'requester="true" approvers="review"')
        inside = f'<adHocSubProcess id="free">{tasks}<completionCondition>=false</completionCondition></adHocSubProcess>'
        self.site.deploy(process("loose", inside + flows("start", "free", "end")))
        people = [self.user(CREATE, UPDATE), self.user(UPDATE)]
        key = self.start(people[0], "loose")
        scope = self.api.search("/v2/element-instances", processInstanceKey=key, elementId="free")[0]["elementInstanceKey"]
        for client in people:
            elements = [{"elementId": "review"}, {"elementId": "release"}]
            client.call("POST", f"/v2/element-instances/ad-hoc-activities/{scope}/activation", {"elements": elements})
            self.assertEqual(client.send("POST", f"{OWN}/regions/{scope}/abort", {})[0], 403)

        self.assertEqual([self.answer(one, key, "review") for one in people], [403, 204])
        self.assertEqual([self.answer(one, key, "release") for one in people], [403, 403])

    def test_no_change_of_a_task_gives_it_to_an_excluded_person(self):
        key, *people = self.reviewed("claim", "UPDATE_USER_TASK", "READ_USER_TASK", UPDATE)
        [open_task] = self.tasks(key, "release")
        path, inbox = f"/v2/user-tasks/{open_task}", f"{OWN}/inbox/tasks/{open_task}"
        for client in people:
            client.call("PATCH", path, {"changeset": {"candidateUsers": [client.name], "candidateGroups": []}})
            client.call("POST", f"{inbox}/delegation", {"assignee": self.mona.name})
            self.assertEqual(client.send("DELETE", f"{inbox}/delegation")[0], 403)
            client.call("DELETE", f"{path}/assignee")
            for target in [f"{path}/assignment", f"{inbox}/delegation"]:
                self.assertEqual(client.send("POST", target, {"assignee": client.name})[0], 403)
            for target in [path, inbox]:
                self.assertEqual(client.send("POST", f"{target}/completion", {})[0], 403)
            for action, body in [("completion", {}), ("error", {"errorCode": "a"})]:
                self.assertEqual(client.send("POST", f"/v2/jobs/{open_task}/{action}", body)[0], 404)
        self.assertEqual(self.tasks(key, "release"), [open_task])

    def test_reassigning_does_not_overwrite_a_claim(self):
        [open_task] = self.tasks(self.start(self.api, "claim"), "review")
        path, delegation = f"/v2/user-tasks/{open_task}", f"{OWN}/inbox/tasks/{open_task}/delegation"
        mona, fritz = self.mona.name, self.fritz.name
        self.mona.call("POST", f"{path}/assignment", {"assignee": mona})

        for seen in ["", fritz]:
            self.assertEqual(self.api.send("POST", delegation, {"assignee": fritz, "basedOn": seen})[0], 409)
            self.assertEqual(self.api.send("DELETE", f"{path}/assignee?basedOn={seen}")[0], 409)

        self.api.call("DELETE", f"{path}/assignee?basedOn={mona}")
        self.api.call("POST", delegation, {"assignee": fritz, "basedOn": ""})
        self.assertEqual(self.api.call("GET", path)["assignee"], fritz)

    def test_a_completed_task_counts_under_the_id_that_it_is_mapped_to(self):
        self.site.deploy(claim("renamed", first="check"))
        key, _, approver = self.reviewed("claim")
        path, plan = f"/v2/process-instances/{key}/migration", SAME | {"targetProcessDefinitionKey": self.latest("renamed")}
        status, problem = self.api.send("POST", path, plan)
        self.assertEqual((status, "Map 'review'" in problem["detail"]), (409, True))

        mappings = [*SAME["mappingInstructions"], {"sourceElementId": "review", "targetElementId": "check"}]
        self.user(UPDATE).call("POST", path, plan | {"mappingInstructions": mappings})

        self.api.call("POST", f"{OWN}/process-instances/{key}/repetition", {"elementId": "release"})
        self.assertEqual([self.answer(one, key, "release") for one in [approver, self.mona]], [403, 204])
        self.assertEqual(self.variable(key, "reviewer"), approver.name)

    def test_in_a_loop_an_approval_is_that_of_the_same_item(self):
        steps = [step("review"), step("release", excludeApprovers=["review"]), {"id": "who", "set": '=completedBy("review")'}]
        self.bundle("items", {"id": "all", "each": "[1, 2]", "concurrency": 2, "steps": steps, "collect": "who"})
        key = self.start(self.api, "items")
        self.tasks(key, "review", least=2)
        self.assertEqual([self.answer(one, key, "review") for one in [self.mona, self.fritz]], [204, 204])

        turns = [self.mona, self.fritz, self.fritz, self.mona]
        self.assertEqual([self.answer(one, key, "release") for one in turns], [403, 204, 403, 204])
        self.assertEqual(self.variable(key, "all"), [self.mona.name, self.fritz.name])

    def test_a_task_that_lists_itself_needs_another_person_in_each_turn(self):
        loop = "<multiInstanceLoopCharacteristics><loopCardinality>2</loopCardinality></multiInstanceLoopCharacteristics>"
        for approvers in ["sign", "*"]:
            self.site.deploy(process("board", approval("sign", f'approvers="{approvers}"', loop) + flows("start", "sign", "end")))
            key = self.start(self.api, "board")
            self.assertEqual([self.answer(one, key, "sign") for one in [self.mona, self.mona, self.fritz]], [204, 403, 204])

    def test_parallel_approvals_need_two_people_in_either_order(self):
        inside = approval("left") + approval("right", 'approvers="left"')
        self.site.deploy(process("both", inside + flows("start", "left", "end") + flows("start", "right", "end")))
        key = self.start(self.api, "both")
        self.assertEqual(self.answer(self.mona, key, "right"), 204)
        self.assertEqual([self.answer(one, key, "left") for one in [self.mona, self.fritz]], [403, 204])

    def test_a_computed_id_that_names_no_task_is_an_incident(self):
        self.site.deploy(process("computed", script("who", "=completedBy(id)") + approval("review") + flows("start", "who", "review", "end")))
        self.assertIsNone(self.variable(self.start(self.api, "computed", id="review"), "who"))
        for wrong, text in [("reveiw", "no user task 'reveiw'"), ("end", "no user task 'end'"), (None, "needs the id")]:
            [incident] = self.api.search("/v2/incidents", processInstanceKey=self.start(self.api, "computed", id=wrong))
            self.assertIn(text, incident["errorMessage"])

    def test_jobs_are_not_in_the_audit_trail_of_approvals(self):
        (self.site.files / "shop.db").touch()
        self.api.call("PUT", f"{OWN}/connections/shop", {"type": "sqlite", "settings": {"path": str(self.site.files / "shop.db")}})
        self.bundle("busy", {"sql": {"connection": "shop", "query": "select 1 as one"}}, {"start": "claim"}, step("review"))
        key = self.start(self.api, "busy")
        [open_task] = self.tasks(key, "review")
        self.answer(self.mona, key, "review")

        [entry] = wait_for("the entry", lambda: self.api.search("/v2/audit-logs", entityKey=open_task))
        self.assertEqual(entry["trail"], "PROCESSES")
        for operation in [f"POST {OWN}/jobs/{{jobKey}}/connection", "POST /v2/process-instances"]:
            wait_for(operation, lambda name=operation: self.api.search("/v2/audit-logs", trail="JOBS", operation=name))
        self.assertEqual(self.api.search("/v2/audit-logs", actorId="node:runner", trail="PROCESSES"), [])

    def test_a_batch_operation_ends_with_the_permission_of_its_creator(self):
        self.site.deploy(claim("old"), claim("new"))
        for _ in range(6):
            self.start(self.api, "old")
        clients = [self.user(BATCH, READ) for _ in range(3)]
        grants = [self.grant(client, UPDATE)[0] for client in clients]
        body = {"processDefinitionId": "old", "rules": [rule("true", "new")], "canary": 1}
        keys = []
        for client in clients:
            keys.append(client.call("POST", MIGRATIONS, body)["batchOperationKey"])
            self.assertEqual(self.site.settled(keys[-1])["state"], "SUSPENDED")

        def states():
            return [self.api.call("GET", f"/v2/batch-operations/{key}")["state"] for key in keys]

        self.api.call("DELETE", f"/v2/authorizations/{grants[1]}")
        self.api.call("DELETE", f"/v2/users/{clients[2].name}")

        wait_for("the cancellations", lambda: states() == ["SUSPENDED", "CANCELED", "CANCELED"])
