"""Requests as Camunda's Java and Node clients write them, and responses as they can read them."""

import json
import unittest
from decimal import Decimal

from event_stream import READ, latest
from harness import start_thalweg, wait_for
from recordings import PASSWORD, Player, Request, basic
from zeebe_clients import Gateway, field, grpc_port, messages, model, one_task

JAVA, NODE, SCRIPT = "camunda-client-java/8.9.0", "camunda8-sdk-nodejs/8.8.13", "curl/8"
DECISIONS = """<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" id="{0}" name="g" namespace="urn:g">
    <decision id="{0}-a" name="a"><literalExpression><text>1</text></literalExpression></decision>
    <decision id="{0}-b" name="b"><literalExpression><text>2</text></literalExpression></decision></definitions>"""


def job_task(name, kind):
    return f'<serviceTask id="{name}"><extensionElements><zeebe:taskDefinition type="{kind}"/></extensionElements></serviceTask>'


class Dialects(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        thalweg = start_thalweg(cls.addClassCleanup, runner=False, options=["--auth", "--multi-tenancy", "--grpc-port", "0"])
        cls.api, cls.login = thalweg.api, basic("root", PASSWORD)
        cls.api.call("POST", "/v2/setup/user", {"username": "root", "password": PASSWORD})
        cls.api.authorization = cls.login
        cls.gateway = Gateway(grpc_port(thalweg), authorization=cls.login)
        cls.addClassCleanup(cls.gateway.close)

    def send(self, agent, path, body, kind="application/json"):
        headers = {"authorization": self.login, "user-agent": agent, "content-type": kind}
        text = body if isinstance(body, str) else json.dumps(body)
        return Player(self.api.url).send(Request("", "POST", f"/v2/{path}", headers, text, 200, encoding="latin-1"))

    def start(self, process, **more):
        return self.api.call("POST", "/v2/process-instances", {"processDefinitionId": process} | more)["processInstanceKey"]

    def activate(self, kind, agent=SCRIPT):
        return self.send(agent, "jobs/activation", {"type": kind, "timeout": 600_000, "maxJobsToActivate": 9}).body["jobs"]

    def complete(self, job):
        self.api.call("POST", f"/v2/jobs/{job['jobKey']}/completion", {})

    def state(self, key):
        return self.api.call("GET", f"/v2/process-instances/{key}")["state"]

    def test_only_the_java_clients_empty_lists_are_left_out_of_a_batch(self):
        self.api.deploy({"batch.bpmn": one_task("batch")})
        self.start("batch")

        def taken(agent, **conditions):
            body = {"filter": {"variables": [], "tags": [], "$or": []} | conditions}
            reply = self.send(agent, "process-instances/cancellation?dryRun=true", body)
            return reply.body.get("operationsTotalCount", reply.status)

        unused = {"$in": [], "$notIn": []}
        self.assertEqual([taken(agent, processDefinitionId=unused | {"$eq": "batch"}) for agent in (JAVA, SCRIPT)], [1, 0])
        self.assertEqual([taken(JAVA, processInstanceKey=unused), taken(JAVA), taken(SCRIPT)], [0, 400, 0])
        # Where a list that came out empty would leave nearly all instances.
        spared = unused | {"$notIn": ["7"]}
        for conditions in [
            {"processInstanceKey": spared},
            {"processDefinitionId": unused | {"$eq": "batch"}, "processInstanceKey": unused | {"$neq": "7"}},
            {"businessId": unused | {"$exists": True}},
            {"variables": [{"name": "v", "value": spared}]},
            {"$or": [{"processInstanceKey": spared}]},
            {"$or": [{"variables": [], "tags": []}]},
            {"state": {}},
        ]:
            self.assertEqual(taken(JAVA, **conditions), 400, conditions)
        named = {"processDefinitionId": unused | {"$like": "batc*"}, "parentProcessInstanceKey": unused | {"$exists": False}}
        self.assertEqual(taken(JAVA, **named), 1)

    def test_forms_and_posted_events_keep_points(self):
        fields = [{"type": "number", "key": key} for key in "abcd"] + [
            {"type": "number", "key": "whole", "decimalDigits": 0},
            {"type": "expression", "key": "product", "expression": "=a * 100000"},
        ]
        settings = '<extensionElements><zeebe:userTask/><zeebe:formDefinition formId="sums"/></extensionElements>'
        form = json.dumps({"id": "sums", "components": fields})
        self.api.deploy({"sums.form": form, "sums.bpmn": one_task("sums", "userTask", settings)})
        key = self.start("sums", variables={"a": 100.0})
        [task] = self.api.search("/v2/user-tasks", processInstanceKey=key)
        values = {"b": "5.00", "c": 6.0, "d": "10000000", "whole": "2.0"}
        self.api.call("POST", f"/thalweg/v1/inbox/tasks/{task['userTaskKey']}/completion", {"values": values})
        stored = {row["name"]: row["value"] for row in self.api.search("/v2/variables", processInstanceKey=key)}
        self.assertEqual(stored, {"a": "100.0", "b": "5.0", "c": "6.0", "d": "10000000", "whole": "2", "product": "10000000"})

        cursor = latest(self.api)
        self.api.call("POST", "/thalweg/v1/events", {"type": "order.paid", "data": {"sum": 100.0, "count": 2}, "rank": 3.0})
        [event] = wait_for("the event", lambda: self.api.call("POST", READ, {"after": cursor, "types": ["order.paid"]})["items"])
        self.assertEqual(repr([event["data"], event["rank"]]), "[{'sum': 100.0, 'count': 2}, 3]")

    def test_a_change_says_that_a_model_is_for_camunda_7(self):
        waiting = '<userTask id="a" xmlns:c="http://camunda.org/schema/1.0/bpmn" c:asyncBefore="true"/>'
        waiting += '<sequenceFlow id="g" sourceRef="a" targetRef="z"/><task id="z"/>'
        seven = model("seven", f'<startEvent id="s"/><sequenceFlow id="f" sourceRef="s" targetRef="a"/>{waiting}')
        self.api.deploy({"seven.bpmn": seven})
        path = f"/thalweg/v1/process-instances/{self.start('seven')}/changes"

        def warnings(query="", **change):
            report = self.api.call("POST", path + query, {"reason": "a"} | change)
            return [(item["rule"], item["message"].partition(", and")[0]) for item in report["warnings"]], report

        insertion = [{"operation": "INSERT", "elementId": "b", "after": "a"}]
        self.assertEqual(warnings("?dryRun=true", edits=insertion)[0], [("CAMUNDA_7", "This file is for Camunda 7")])
        adapted = seven.replace("c:asyncBefore", "c:assignee").replace('<task id="z"/>', job_task("z", "z"))
        found, report = warnings(model=adapted)
        self.assertEqual(found, [("CAMUNDA_7", "This file has settings for Camunda 7")])
        promoted = self.api.call("POST", f"/thalweg/v1/process-definitions/{report['targetProcessDefinitionKey']}/promotion", {})
        self.assertIn("does not read 'camunda:assignee'", promoted["warnings"][0])

    def test_numbers_keep_their_point_and_compare_by_value(self):
        self.api.deploy({"point.bpmn": one_task("point")})
        given = [{"v": value} for value in (100, 100.0, 100.5, "100", [1, 2.0], [1.0, 2], {"a": 1.0})]
        keys = [self.start("point", variables=variables) for variables in given]
        jobs = self.activate("point")
        self.assertEqual(repr([job["variables"] for job in jobs]), repr(given))

        def found(value):
            condition = [{"name": "v", "value": value}]
            rows = self.api.search("/v2/process-instances", processDefinitionId="point", variables=condition)
            return [keys.index(row["processInstanceKey"]) for row in rows]

        conditions = ["100", "1.0e2", "[1,2]", '{"a":1}', {"$neq": "100"}, {"$in": ["100.0", '"100"']}]
        self.assertEqual(list(map(found, conditions)), [[0, 1], [0, 1], [4, 5], [6], [2, 3, 4, 5, 6], [0, 1, 3]])

    def test_schedules_and_cluster_variables_keep_points(self):
        self.api.deploy({"planned.bpmn": one_task("planned")})
        schedule = {"processDefinitionId": "planned", "cron": "0 0 29 2 *", "timeZone": "UTC"}
        self.api.call("PUT", "/thalweg/v1/schedules/planned", schedule | {"variables": {"a": 1.0, "b": 2}})
        self.api.call("POST", "/thalweg/v1/schedules/planned/runs", {"variables": {"c": [3.0]}})
        [job] = wait_for("the run's job", lambda: self.activate("planned"))
        self.assertEqual(repr([job["variables"][name] for name in "abc"]), "[1.0, 2, [3.0]]")

        self.api.call("POST", "/v2/cluster-variables/global", {"name": "rate", "value": 4.0})
        self.assertEqual([row["value"] for row in self.api.search("/v2/cluster-variables", value="4")], ["4.0"])

    def test_only_node_gets_doubles(self):
        self.api.deploy({"double.bpmn": one_task("double")})
        exact = '{"third":0.33333333333333333333,"id":9007199254740993,"text":"0.33333333333333333333"}'

        def over_grpc(agent):
            gateway = Gateway(self.gateway.port, authorization=self.login, agent=agent)
            self.addCleanup(gateway.close)
            gateway.call("CreateProcessInstance", bpmnProcessId="double", version=-1, variables=exact)
            return json.loads(gateway.activate("double")[0].variables, parse_float=Decimal)

        expected = json.loads(exact, parse_float=Decimal)
        self.assertEqual(over_grpc("other"), expected)
        self.assertEqual(over_grpc("grpc-node-js/1.14.7"), expected | {"third": Decimal(repr(1 / 3))})

    def test_only_java_gets_keys_for_none(self):
        self.api.deploy({"none.dmn": DECISIONS.format("none")})
        self.api.call("POST", "/v2/decision-definitions/evaluation", {"decisionDefinitionId": "none-a"})
        body = {"filter": {"decisionDefinitionId": "none-a"}}
        rows = [self.send(agent, "decision-instances/search", body).body["items"][0] for agent in (JAVA, NODE)]
        self.assertEqual([row["processInstanceKey"] for row in rows], ["-1", None])

    def test_task_filters(self):
        def task(name, groups, local):
            extensions = f"""<extensionElements><zeebe:userTask/><zeebe:assignmentDefinition candidateGroups="{groups}"/>
                <zeebe:taskSchedule dueDate="2031-03-01T09:00:00Z"/>
                <zeebe:ioMapping><zeebe:input source="={local}" target="n"/></zeebe:ioMapping></extensionElements>"""
            return f'<userTask id="{name}">{extensions}</userTask><sequenceFlow id="to-{name}" sourceRef="s" targetRef="{name}"/>'

        body = '<startEvent id="s"/>' + task("a", "ops,sales", 1) + task("b", "sales", 2) + task("c", "=[]", 3)
        self.api.deploy({"tasks.bpmn": model("tasks", body)})
        key = self.start("tasks", variables={"n": 9})
        for conditions, expected in [
            ({"localVariables": [{"name": "n", "value": "2"}]}, "b"),
            ({"localVariables": [{"name": "n", "value": "9"}]}, ""),
            ({"candidateGroup": {"$neq": "ops"}}, "bc"),
            ({"candidateGroup": {"$notIn": ["x", "sales"]}}, "c"),
            ({"candidateGroup": {"$like": "o*"}}, "a"),
            ({"candidateGroup": {"$like": "o*sales"}}, ""),
            ({"candidateRole": {"$neq": "x"}, "state": "created"}, "abc"),
            ({"dueDate": {"$lte": "2031-03-01T10:00+01:00"}, "state": {"$like": "creat*"}}, "abc"),
        ]:
            rows = self.api.search("/v2/user-tasks", processInstanceKey=key, **conditions)
            self.assertEqual("".join(sorted(row["elementId"] for row in rows)), expected, conditions)

    def test_a_files_header_describes_it_in_latin_1(self):
        def upload(metadata):
            head = f'Content-Disposition: form-data; name=files; filename="März.txt"\r\nX-Document-Metadata: {metadata}'
            return self.send(JAVA, "documents/batch", f"--e\r\n{head}\r\n\r\nabc\r\n--e--\r\n", "multipart/form-data; boundary=e")

        stored = upload('{"customProperties":{"city":"Köln"}}').body["createdDocuments"][0]["metadata"]
        self.assertEqual((stored["fileName"], stored["customProperties"]), ("März.txt", {"city": "Köln"}))
        self.assertEqual(upload("[").status, 400)

    def test_a_grant_is_stored_once(self):
        def grant(*permissions):
            owner = {"ownerId": "shop", "ownerType": "CLIENT", "resourceType": "DOCUMENT", "resourceId": "*"}
            return owner | {"permissionTypes": permissions}

        grants = [grant("READ", "CREATE"), grant("CREATE", "READ"), grant("READ")]
        first, again, other = (self.api.call("POST", "/v2/authorizations", body)["authorizationKey"] for body in grants)
        self.assertEqual(first, again)
        self.assertEqual([self.api.send("PUT", f"/v2/authorizations/{key}", grants[0])[0] for key in (first, other)], [204, 409])
        self.assertEqual(len(self.api.search("/v2/authorizations", ownerId="shop", ownerType="client")), 2)

    def test_an_instance_starts_inside_an_ad_hoc_sub_process(self):
        listener = """<extensionElements><zeebe:executionListeners>
            <zeebe:executionListener eventType="start" type="listen"/></zeebe:executionListeners></extensionElements>"""
        inner = f'<subProcess id="sub"><startEvent id="in"/><sequenceFlow id="f" sourceRef="in" targetRef="deep"/>{job_task("deep", "hoc")}</subProcess>'
        body = f"""<startEvent id="s"/><sequenceFlow id="g" sourceRef="s" targetRef="free"/>
            <adHocSubProcess id="free">{job_task("flat", "hoc")}{inner}</adHocSubProcess>"""
        self.api.deploy({"hoc.bpmn": model("hoc", body), "held.bpmn": model("held", listener + body)})
        for process in ("hoc", "held"):
            key = self.start(process, startInstructions=[{"elementId": "flat"}, {"elementId": "deep"}])
            if process == "held":
                self.complete(self.activate("listen")[0])
            jobs = self.activate("hoc")
            self.assertEqual(sorted(job["elementId"] for job in jobs), ["deep", "flat"])
            for job in jobs:
                self.assertEqual(self.state(key), "ACTIVE")
                self.complete(job)
            self.assertEqual(self.state(key), "COMPLETED")
        key = self.start("hoc", startInstructions=[{"elementId": "flat"}], runtimeInstructions=[{"afterElementId": "flat"}])
        self.complete(self.activate("hoc")[0])
        states = {row["type"]: row["state"] for row in self.api.search("/v2/element-instances", processInstanceKey=key)}
        self.assertEqual((self.state(key), states["SERVICE_TASK"]), ("TERMINATED", "COMPLETED"))

    def test_decisions_come_first_over_grpc(self):
        files = [messages.Resource(name=f"{name}.dmn", content=DECISIONS.format(name).encode()) for name in "xy"]
        kinds = [item.WhichOneof("Metadata") for item in self.gateway.call("DeployResource", resources=files).deployments]
        self.assertEqual(kinds, ["decision", "decision", "decisionRequirements"] * 2)

    def test_grpc_has_assigned_tenants_and_deletes_history(self):
        self.api.call("POST", "/v2/tenants", {"tenantId": "shop", "name": "Shop"})
        self.api.call("PUT", "/v2/tenants/shop/users/root")
        self.api.deploy({"own.bpmn": one_task("own")}, "shop")
        definition = self.api.responses[-1][2]["deployments"][0]["processDefinition"]["processDefinitionKey"]
        poll = messages.ActivateJobsRequest(type="own", timeout=600_000, maxJobsToActivate=1).SerializeToString()
        stream = messages.StreamActivatedJobsRequest(type="own", timeout=600_000).SerializeToString()
        for name, request in [("ActivateJobs", poll + field(8, 1)), ("StreamActivatedJobs", stream + field(7, 1))]:
            key = self.start("own", tenantId="shop")
            method = self.gateway.channel.unary_stream(f"/gateway_protocol.Gateway/{name}")
            responses = method(request, metadata=self.gateway.metadata, timeout=120)
            self.assertIn(b"shop", next(responses))
            responses.cancel()
            self.api.call("POST", f"/v2/process-instances/{key}/cancellation")
        reply = self.gateway.raw("DeleteResource", field(1, int(definition)) + field(3, 1))
        self.assertTrue(reply.startswith(field(1, definition)), reply)
        wait_for("the deletion", lambda: not self.api.search("/v2/process-instances", processDefinitionId="own"))

    def test_an_unsupported_operation_says_so_whatever_the_query(self):
        self.assertEqual(self.api.send("GET", "/v2/system/usage-metrics?startTime=2027-01-01T00:00Z")[0], 501)
