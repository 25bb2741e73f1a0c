"""The calls of the Zeebe gateway protocol, and its framing, on one node."""

import asyncio
import gzip
import json
import os
import random
import subprocess
import unittest

from harness import LONG, PROJECT, PYTHON, SEED, start_thalweg, wait_for
from zeebe_clients import (
    CHANNEL_OPTIONS,
    BareClient,
    Gateway,
    field,
    framed,
    grpc,
    grpc_port,
    messages,
    model,
    one_task,
    pyzeebe,
)

EXAMPLES = PROJECT / "docs/examples"
SERVING, SERVICE_UNKNOWN = 1, 3
TASK_LISTENER, AD_HOC_SUB_PROCESS = 2, 3
CREATING, UNSPECIFIED = 3, 6


def setUpModule():
    global thalweg, port, gateway
    thalweg = start_thalweg(unittest.addModuleCleanup, runner=False, options=["--grpc-port", "0"])
    port = grpc_port(thalweg)
    gateway = Gateway(port)
    unittest.addModuleCleanup(gateway.close)


def deploy(name, text=None):
    resource = {"name": f"{name}.bpmn", "content": (text or one_task(name)).encode()}
    return gateway.call("DeployResource", resources=[resource]).deployments[0].process


def instance(key):
    return thalweg.api.call("GET", f"/v2/process-instances/{key}")


def variables(key):
    found = thalweg.api.search("/v2/variables", processInstanceKey=str(key))
    return {row["name"]: json.loads(row["value"]) for row in found}


def newer_fields(job):
    """The bytes of the fields that pyzeebe does not know."""
    rest = messages.ActivatedJob.FromString(job.SerializeToString())
    for known, _ in job.ListFields():
        rest.ClearField(known.name)
    return rest.SerializeToString()


class Pyzeebe(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self):
        self.channel = pyzeebe.create_insecure_channel(f"127.0.0.1:{port}", CHANNEL_OPTIONS)
        self.addAsyncCleanup(self.channel.close)
        self.client = pyzeebe.ZeebeClient(self.channel)

    async def test_the_example_worker_completes_an_awaited_instance(self):
        await self.client.deploy_resource(EXAMPLES / "one-task.bpmn")
        environment = os.environ | {"ZEEBE_ADDRESS": f"127.0.0.1:{port}", "no_proxy": "127.0.0.1"}
        worker = await asyncio.to_thread(subprocess.Popen, [PYTHON, EXAMPLES / "workers/grpc-worker.py"], env=environment)
        self.addCleanup(worker.wait)
        self.addCleanup(worker.kill)
        given = {"name": 'Zoë "\\', "large": 2**70, "nested": {"a": [None, 1.5]}}
        result = await self.client.run_process_with_result("one-task", given, timeout=100_000)
        self.assertEqual(result.variables, given | {"greeting": 'Hello, Zoë "\\'})
        self.assertEqual((result.bpmn_process_id, result.version, result.tenant_id), ("one-task", 1, "<default>"))

    async def test_a_polling_worker_fails_a_job_and_throws_an_error(self):
        deploy("faulty")
        worker, retries, done = pyzeebe.ZeebeWorker(self.channel), [], asyncio.Event()

        @worker.task(task_type="faulty", timeout_ms=100_000)
        async def work(job: pyzeebe.Job):
            retries.append((job.retries, dict(job.custom_headers)))
            if len(retries) == 1:
                raise RuntimeError("once")
            done.set()
            raise pyzeebe.errors.BusinessError("SOLD_OUT")

        key = (await self.client.run_process("faulty")).process_instance_key
        with self.assertLogs("pyzeebe"):
            working = asyncio.create_task(worker.work())
            await asyncio.wait_for(done.wait(), 100)
            await worker.stop()
            await working
        self.assertEqual(retries, [(3, {"size": "größer"}), (2, {"size": "größer"})])
        [incident] = thalweg.api.search("/v2/incidents", processInstanceKey=str(key))
        self.assertIn("SOLD_OUT", incident["errorMessage"])

    async def test_decisions_and_forms(self):
        files = [EXAMPLES / "decisions" / name for name in ("discount.dmn", "check-quote.form")]
        deployed = (await self.client.deploy_resource(*files, EXAMPLES / "workers/greet.sh")).deployments
        kinds = sorted(type(entry).__name__.removesuffix("Metadata") for entry in deployed)
        self.assertEqual(kinds, ["Decision", "Decision", "DecisionRequirements", "Form"])
        given = {"customer": "business", "total": 2000}
        result = await self.client.evaluate_decision(None, "discount", given)
        body = {"decisionDefinitionId": "discount", "variables": given}
        expected = thalweg.api.call("POST", "/v2/decision-definitions/evaluation", body)
        self.assertEqual(result.decision_output, json.loads(expected["output"]))
        [decision] = result.evaluated_decisions
        self.assertEqual([entry.input_value for entry in decision.evaluated_inputs], ["business", 2000])
        self.assertEqual(decision.matched_rules[0].evaluated_outputs[0].output_value, result.decision_output)
        self.assertIn(result.decision_key, [getattr(entry, "decision_key", None) for entry in deployed])
        self.assertEqual((await self.client.evaluate_decision(result.decision_key, None, given)).decision_id, "discount")
        answer = gateway.raw("EvaluateDecision", field(2, "discount") + field(3, json.dumps(given)))
        key = messages.EvaluateDecisionResponse.FromString(answer).decisionInstanceKey
        self.assertTrue(answer.endswith(field(13, key)))
        self.assertIn(field(10, f"{key}-1"), answer)

    async def test_messages_signals_topology_and_health(self):
        await self.client.deploy_resource(EXAMPLES / "message.bpmn")
        key = (await self.client.run_process("message", {"key": "a"})).process_instance_key
        self.assertGreater((await self.client.publish_message("message-arrived", "a", {"x": 1}, message_id="m")).key, 0)
        wait_for("the correlation", lambda: instance(key)["state"] == "COMPLETED")
        self.assertEqual(variables(key)["x"], 1)
        with self.assertRaises(pyzeebe.errors.MessageAlreadyExistsError):
            await self.client.publish_message("message-arrived", "a", message_id="m")
        self.assertGreater((await self.client.broadcast_signal("anything")).key, 0)
        topology = await self.client.topology()
        self.assertEqual((topology.cluster_size, topology.gateway_version), (1, "8.10.0"))
        self.assertEqual(topology.brokers[0].partitions[0].role.name, "LEADER")
        self.assertEqual((await self.client.healthcheck()).status, SERVING)

    async def test_errors_become_the_exceptions_that_callers_catch(self):
        deploy("unattended")
        errors = pyzeebe.errors
        for expected, call in [
            (errors.ProcessDefinitionNotFoundError, self.client.run_process("missing")),
            (errors.ProcessInstanceNotFoundError, self.client.cancel_process_instance(1)),
            (errors.ProcessTimeoutError, self.client.run_process_with_result("unattended", timeout=50)),
            (errors.JobNotFoundError, self.client.zeebe_adapter.complete_job(1, {})),
            (errors.DecisionNotFoundError, self.client.evaluate_decision(None, "missing")),
        ]:
            with self.subTest(expected.__name__), self.assertRaises(expected):
                await call


class Calls(unittest.TestCase):
    def test_an_incident_is_repaired(self):
        process = deploy("repair")
        key = gateway.start("repair", a=1, b=2)
        [job] = gateway.activate("repair", fetchVariable=["b"])
        self.assertEqual((job.processInstanceKey, job.processDefinitionKey), (key, process.processDefinitionKey))
        self.assertEqual((job.elementId, job.worker, job.variables), ("task", "tester", '{"b":2}'))
        gateway.call("UpdateJobTimeout", jobKey=job.key, timeout=0)
        self.assertEqual(gateway.activate("repair")[0].key, job.key)
        gateway.call("FailJob", jobKey=job.key, retries=-1, errorMessage="broken")
        self.assertEqual(gateway.status("CompleteJob", jobKey=job.key), "FAILED_PRECONDITION")
        [incident] = thalweg.api.search("/v2/incidents", processInstanceKey=str(key), errorMessage="broken")
        change = {"elementInstanceKey": job.elementInstanceKey, "variables": '{"c": 3}', "local": True}
        first, second = (gateway.call("SetVariables", **change).key for _ in "12")
        self.assertTrue(job.key < first < second)
        gateway.call("UpdateJobRetries", jobKey=job.key, retries=5)
        gateway.call("ResolveIncident", incidentKey=int(incident["incidentKey"]))
        [job] = gateway.activate("repair")
        self.assertEqual((job.retries, json.loads(job.variables)), (5, {"a": 1, "b": 2, "c": 3}))
        # With an empty result.
        gateway.call("CompleteJob", jobKey=job.key, variables='{"d": 4}', more=field(3, field(1, 0)))
        self.assertEqual((instance(key)["state"], variables(key)["d"]), ("COMPLETED", 4))

    def test_an_instance_is_modified_migrated_and_canceled(self):
        first = deploy("old")
        legacy = {"name": 'a "b" \\ é.bpmn', "definition": one_task("new").encode()}
        [second] = gateway.call("DeployProcess", processes=[legacy]).processes
        self.assertEqual(second.resourceName, legacy["name"])
        created = gateway.call("CreateProcessInstance", processDefinitionKey=first.processDefinitionKey)
        key, [job] = created.processInstanceKey, gateway.activate("old")
        again = {"elementId": "task", "ancestorElementInstanceKey": -1, "variableInstructions": [{"variables": '{"n":2}'}]}
        ended = {"elementInstanceKey": job.elementInstanceKey}
        change = {"processInstanceKey": key, "activateInstructions": [again], "terminateInstructions": [ended]}
        self.assertEqual(gateway.status("ModifyProcessInstance", **change, more=field(9, "newer")), "UNIMPLEMENTED")
        gateway.call("ModifyProcessInstance", **change)
        # Once more, terminating by id.
        by_id = field(3, field(1, 0) + field(2, "task"))
        gateway.call("ModifyProcessInstance", processInstanceKey=key, activateInstructions=[again], more=by_id)
        self.assertEqual([job.variables for job in gateway.activate("old", 9)], ['{"n":2}'])
        move = field(2, "task") + field(3, "task") + field(4, field(1, '{"n":3}')) + field(7, 1)
        gateway.call("ModifyProcessInstance", processInstanceKey=key, more=field(5, move))
        [moved] = gateway.activate("old", 9)
        self.assertEqual(moved.variables, '{"n":3}')
        move = field(1, moved.elementInstanceKey) + field(3, "task") + field(5, key)
        both = field(5, move + field(6, 1))
        self.assertEqual(gateway.status("ModifyProcessInstance", processInstanceKey=key, more=both), "INVALID_ARGUMENT")
        gateway.call("ModifyProcessInstance", processInstanceKey=key, more=field(5, move))
        self.assertGreater(gateway.activate("old", 9)[0].elementInstanceKey, moved.elementInstanceKey)
        mapping = {"sourceElementId": "task", "targetElementId": "task"}
        plan = {"targetProcessDefinitionKey": second.processDefinitionKey, "mappingInstructions": [mapping]}
        gateway.call("MigrateProcessInstance", processInstanceKey=key, migrationPlan=plan)
        gateway.call("CancelProcessInstance", processInstanceKey=key)
        self.assertEqual((instance(key)["processDefinitionId"], instance(key)["state"]), ("new", "TERMINATED"))
        gateway.call("DeleteResource", resourceKey=first.processDefinitionKey)
        self.assertEqual(gateway.status("CreateProcessInstance", bpmnProcessId="old"), "NOT_FOUND")

    def test_instructions_tags_and_idempotency_keys(self):
        deploy("tagged")
        more = field(8, field(1, field(1, "task"))) + field(9, "red") + field(10, "order-7")
        request = field(2, "tagged") + field(5, field(1, "task")) + more
        first, second = (gateway.raw("CreateProcessInstance", request, metadata=[("idempotency-key", "k")]) for _ in "12")
        self.assertEqual(first, second)
        self.assertTrue(first.endswith(field(6, "red") + field(7, "order-7")))
        [job] = gateway.activate("tagged")
        self.assertEqual(newer_fields(job), field(17, UNSPECIFIED) + field(18, "red"))
        gateway.call("CompleteJob", jobKey=job.key)
        key = messages.CreateProcessInstanceResponse.FromString(first).processInstanceKey
        self.assertEqual(instance(key)["state"], "TERMINATED")

    def test_a_condition_starts_an_instance(self):
        event = "<conditionalEventDefinition><condition>= heat > 30</condition></conditionalEventDefinition>"
        process = deploy("hot", model("hot", f'<startEvent id="start">{event}</startEvent>'))
        answer = gateway.raw("EvaluateConditional", field(3, '{"heat": 31}'))
        [started] = thalweg.api.search("/v2/process-instances", processDefinitionId="hot")
        keys = field(1, process.processDefinitionKey) + field(2, int(started["processInstanceKey"]))
        self.assertTrue(answer.startswith(field(1, keys)))

    def test_a_listener_corrects_a_user_task(self):
        listener = '<zeebe:taskListeners><zeebe:taskListener eventType="creating" type="listen"/></zeebe:taskListeners>'
        inside = f'<zeebe:userTask/><zeebe:assignmentDefinition candidateUsers="cy,di"/>{listener}'
        inside += '<zeebe:formDefinition formId="empty"/>'
        thalweg.api.deploy({"empty.form": '{"id": "empty"}'})
        deploy("ask", one_task("ask", "userTask", f"<extensionElements>{inside}</extensionElements>"))
        key = gateway.start("ask")
        [job] = gateway.activate("listen")
        corrections = field(1, "ada") + field(5, field(1, "sales")) + field(6, 0)
        gateway.call("CompleteJob", jobKey=job.key, more=field(3, field(2, corrections)))
        [task] = thalweg.api.search("/v2/user-tasks", processInstanceKey=str(key))
        self.assertEqual((task["assignee"], task["candidateGroups"], task["priority"]), ("ada", ["sales"], 0))
        newer = newer_fields(job)
        self.assertIn(field(4, "cy") + field(4, "di"), newer)
        last = field(8, int(task["formKey"])) + field(9, 50) + field(10, int(task["userTaskKey"]))
        self.assertTrue(newer.endswith(last + field(16, TASK_LISTENER) + field(17, CREATING)), newer)

    def test_a_worker_chooses_the_elements_of_an_ad_hoc_sub_process(self):
        def job(kind):
            return f'<extensionElements><zeebe:taskDefinition type="{kind}"/></extensionElements>'

        deploy("agent", one_task("agent", "adHocSubProcess", f'{job("agent")}<serviceTask id="tool">{job("tool")}</serviceTask>'))
        key = gateway.start("agent")
        [first] = gateway.activate("agent")
        self.assertEqual(newer_fields(first), field(16, AD_HOC_SUB_PROCESS) + field(17, UNSPECIFIED))
        result = field(4, "adHocSubProcess") + field(5, field(1, "tool") + field(2, '{"n": 1}'))
        unknown = field(3, result + field(99, 1))
        self.assertEqual(gateway.status("CompleteJob", jobKey=first.key, more=unknown), "UNIMPLEMENTED")
        gateway.call("CompleteJob", jobKey=first.key, more=field(3, result + field(5, field(1, "tool"))))
        tools = gateway.activate("tool", 2, fetchVariable=["n"])
        self.assertEqual([tool.variables for tool in tools], ['{"n":1}', "{}"])
        gateway.call("CompleteJob", jobKey=tools[0].key)
        # Fulfilled, and the other tool is canceled.
        done = field(4, "adHocSubProcess") + field(6, 1) + field(7, 1)
        gateway.call("CompleteJob", jobKey=gateway.activate("agent")[0].key, more=field(3, done))
        self.assertEqual(instance(key)["state"], "COMPLETED")

    def test_brackets_and_quotes_in_variables_do_not_split_jobs(self):
        deploy("odd")
        given = [{"a": '}"{', "b": {"c": [{}]}}, {"a": "\\", "}": '\\"}'}]
        for values in given:
            gateway.start("odd", **values)
        self.assertEqual([json.loads(job.variables) for job in gateway.activate("odd", 9)], given)

    def test_requests_may_be_compressed(self):
        deploy("packed")
        for compression, size in [(grpc.Compression.Gzip, 1_000), (grpc.Compression.Deflate, 100_000)]:
            given = {"text": "x" * size}
            gateway.raw("CreateProcessInstance", field(2, "packed") + field(4, json.dumps(given)), compression=compression)
            self.assertEqual(json.loads(gateway.activate("packed")[0].variables), given)

    def test_variables_are_one_json_object(self):
        deploy("strict")
        for text in ["[1]", "{", '{}, "tags": ["smuggled"]', '{"a": 1, "a": 2}', "[" * 500 + "]" * 500]:
            status = gateway.status("CreateProcessInstance", bpmnProcessId="strict", variables=text)
            self.assertEqual(status, "INVALID_ARGUMENT", text[:30])
        for name in ["a\r\nb.bpmn", ""]:
            resource = {"name": name, "content": one_task("strict").encode()}
            self.assertEqual(gateway.status("DeployResource", resources=[resource]), "INVALID_ARGUMENT")
        with self.assertRaises(grpc.RpcError) as raised:
            gateway.start("größe 100%")
        self.assertIn("'größe 100%'", raised.exception.details())

    def test_large_jobs_come_in_several_messages(self):
        deploy("large")
        for _ in range(2):
            gateway.start("large", text="x" * 600_000)
        sizes = [[len(job.variables) for job in response.jobs] for response in gateway.poll("large", 9)]
        self.assertEqual(sizes, [[600_011], [600_011]])
        text = json.dumps({"text": "x" * (5 << 20)})
        status = gateway.status("CreateProcessInstance", bpmnProcessId="large", variables=text)
        self.assertEqual(status, "RESOURCE_EXHAUSTED")
        self.assertEqual(gateway.activate("large", wait=-1), [])

    def test_health_is_watched(self):
        watch = gateway.channel.unary_stream("/grpc.health.v1.Health/Watch")
        for service, status in [("", SERVING), ("other", SERVICE_UNKNOWN)]:
            reports = watch(field(1, service))
            self.assertEqual(next(reports), field(1, status))
            reports.cancel()
        with self.assertRaises(grpc.RpcError) as raised:
            gateway.raw("Check", field(1, "other"), "grpc.health.v1.Health")
        self.assertEqual(raised.exception.code().name, "NOT_FOUND")


class Framing(unittest.TestCase):
    def setUp(self):
        self.client = BareClient(port)
        self.addCleanup(self.client.close)

    def test_faulty_requests_leave_the_connection_usable(self):
        for expected, name, body, options in [
            # Refused by its prefix, before the rest has come.
            ("RESOURCE_EXHAUSTED", "Topology", b"\0\xff\xff\xff\xff", {"is_complete": False}),
            ("UNIMPLEMENTED", "Topology", b"\1\0\0\0\0", {}),
            ("UNIMPLEMENTED", "Other", framed(b""), {}),
            ("INTERNAL", "Topology", b"", {}),
            ("INTERNAL", "Topology", framed(b"ab")[:-1], {}),
            ("INTERNAL", "Topology", framed(b"") * 2, {}),
            ("INVALID_ARGUMENT", "CompleteJob", framed(b"\xff"), {}),
            ("415", "Topology", framed(b""), {"headers": {"content-type": "text/plain"}}),
            ("OK", "Topology", framed(b""), {"headers": {"grpc-timeout": "99999999H"}}),
        ]:
            self.assertEqual(self.client.result(self.client.send(name, body, **options))[0], expected, body)

    def test_compressed_messages_are_checked(self):
        request = gzip.compress(field(1, 7))
        for expected, encoding, data in [
            ("NOT_FOUND", "gzip", request),
            ("UNIMPLEMENTED", "snappy", request),
            ("INTERNAL", "gzip", b""),
            ("INTERNAL", "gzip", request[:-1]),
            ("INTERNAL", "gzip", request + b"more"),
            ("INTERNAL", "gzip", request[:-8] + bytes(8)),
            ("RESOURCE_EXHAUSTED", "gzip", gzip.compress(bytes(10 << 20))),
        ]:
            stream = self.client.send("CompleteJob", b"\1" + framed(data)[1:], headers={"grpc-encoding": encoding})
            self.assertEqual(self.client.result(stream)[0], expected, data[:40])

    def test_the_server_keeps_to_the_deadline(self):
        stream = self.client.stream_jobs("nothing", headers={"grpc-timeout": "50m"})
        self.assertEqual(self.client.result(stream)[0], "DEADLINE_EXCEEDED")

    def test_mutated_requests_are_answered(self):
        chance = random.Random(SEED)
        seeds = {
            "CreateProcessInstance": field(2, "missing") + field(4, '{"a":[1]}') + field(5, field(1, "task")),
            "CompleteJob": field(1, 7) + field(2, "{}") + field(3, field(2, field(4, field(1, "a")))),
            "DeployResource": field(1, field(1, "a.bpmn") + field(2, "<a/>")) + field(2, "a b"),
            "ModifyProcessInstance": field(1, 7) + field(2, field(1, "a") + field(3, field(1, "{}"))),
        }
        for _ in range(20 if LONG else 1):
            client = BareClient(port)
            self.addCleanup(client.close)
            for name, seed in list(seeds.items()) * 40:
                body = bytearray(framed(seed))
                for _ in range(chance.randint(1, 3)):
                    body[chance.randrange(len(body))] = chance.randrange(256)
                status, message = client.result(client.send(name, bytes(body)))
                self.assertNotEqual(status, "UNKNOWN", body)
                self.assertNotIn("internal error", message, body)
        self.assertEqual(gateway.status("Topology"), "OK")


class Options(unittest.TestCase):
    def test_a_port_that_is_taken_is_reported(self):
        result = thalweg.cli("serve", "--data", "other", "--port", "0", "--grpc-port", port, check=False)
        self.assertIn(f"cannot listen on --grpc-port {port}", result.stderr)
