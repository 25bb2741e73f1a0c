"""pyzeebe and Camunda's Python SDK through the death of the leader, and the statistics that the SDK reads."""

import asyncio
import logging
import unittest

from harness import TIMEOUT_SECONDS, start_thalweg, wait_for
from zeebe_clients import CHANNEL_OPTIONS, Gateway, grpc_port, one_task, pyzeebe

# isort: split
import camunda_orchestration_sdk as sdk
from camunda_orchestration_sdk import models

# Short, since a worker does not repeat a completion whose response was lost.
JOB_MILLISECONDS = 3_000
WITH, WITHOUT, ERRORS = (f"activeInstances{word}Count" for word in ("WithIncident", "WithoutIncident", "WithError"))


class LeaderChange(unittest.IsolatedAsyncioTestCase):
    def setUp(self):
        logging.disable(logging.CRITICAL)
        self.addCleanup(logging.disable, logging.NOTSET)
        self.thalweg = start_thalweg(self.addCleanup, nodes=3, runner=False, options=["--grpc-port", "0"])
        self.thalweg.api.deploy({f"{name}.bpmn": one_task(name) for name in ("pyzeebe", "sdk", "stream", "late")})

    async def start(self, client, process):
        """Repeats after the errors that say that the cluster may work again soon."""
        errors = pyzeebe.errors
        while True:
            try:
                return (await client.run_process(process)).process_instance_key
            except (errors.ZeebeBackPressureError, errors.ZeebeGatewayUnavailableError, errors.ProcessTimeoutError):
                await asyncio.sleep(0.05)

    async def test_workers_go_on(self):
        leader = self.thalweg.leader()
        survivor = next(node for node in self.thalweg.apis if node != leader)
        api, port = self.thalweg.apis[survivor], grpc_port(self.thalweg, survivor)
        channel = pyzeebe.create_insecure_channel(f"127.0.0.1:{port}", CHANNEL_OPTIONS)
        self.addAsyncCleanup(channel.close)
        # By default pyzeebe closes the channel after ten errors in all, which a slow election can cause.
        client = pyzeebe.ZeebeClient(channel, max_connection_retries=-1)
        worker = pyzeebe.ZeebeWorker(channel, stream_enabled=True, max_connection_retries=-1)
        settings = {"CAMUNDA_REST_ADDRESS": api.url, "CAMUNDA_AUTH_STRATEGY": "NONE"}
        official = await self.enterAsyncContext(sdk.CamundaAsyncClient(settings, logger=sdk.NullLogger()))

        async def work(job: pyzeebe.Job):
            return {"done": True}

        worker.task(task_type="pyzeebe", timeout_ms=JOB_MILLISECONDS)(work)
        config = sdk.WorkerConfig(job_type="sdk", job_timeout_milliseconds=JOB_MILLISECONDS)
        official.create_job_worker(config=config, callback=work, execution_strategy="async")
        for running in (worker.work(), official.run_workers()):
            self.addCleanup(asyncio.create_task(running).cancel)
        gateway = Gateway(port)
        self.addCleanup(gateway.close)

        streams = {}

        def open_stream(kind):
            streams[kind] = gateway.stream(kind, deadline=2 * TIMEOUT_SECONDS)

        def kill_leader():
            self.thalweg.kill_node(leader)
            # Its first activation finds no leader.
            open_stream("late")

        async def run_instances(before_their_end=lambda: None):
            keys = {str(await self.start(client, process)) for process in ("pyzeebe", "sdk") * 3}
            before_their_end()

            def have_ended():
                status, page = api.send("POST", "/v2/process-instances/search", {"filter": {"state": "COMPLETED"}})
                return status == 200 and keys <= {row["processInstanceKey"] for row in page["items"]}

            await asyncio.to_thread(wait_for, "the instances", have_ended)

        async with asyncio.timeout(2 * TIMEOUT_SECONDS):
            await run_instances()
            await self.start(client, "stream")
            open_stream("stream")
            before = await asyncio.to_thread(next, streams["stream"])
            await run_instances(kill_leader)
            await run_instances()
            # The same stream as before.
            await self.start(client, "stream")
            self.assertNotEqual((await asyncio.to_thread(next, streams["stream"])).key, before.key)
            await self.start(client, "late")
            self.assertEqual((await asyncio.to_thread(next, streams["late"])).type, "late")
        await asyncio.to_thread(wait_for, "the loss", lambda: api.send("GET", "/cluster/v2/status")[1]["status"] == "DEGRADED")
        brokers = {broker.node_id: broker.partitions[0] for broker in (await client.topology()).brokers}
        self.assertEqual((len(brokers), brokers[leader].health.name), (3, "DEAD"))


class Statistics(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        api = cls.api = start_thalweg(cls.addClassCleanup, runner=False).api
        settings = {"CAMUNDA_REST_ADDRESS": api.url, "CAMUNDA_AUTH_STRATEGY": "NONE"}
        cls.client = cls.enterClassContext(sdk.CamundaClient(settings, logger=sdk.NullLogger()))

        def start(process, end=None, body=None, **variables):
            created = api.call("POST", "/v2/process-instances", {"processDefinitionId": process, "variables": variables})
            if end:
                [job] = api.search("/v2/jobs", processInstanceKey=created["processInstanceKey"])
                api.call("POST", f"/v2/jobs/{job['jobKey']}/{end}", body or {})
            return created["processDefinitionKey"]

        api.deploy({"a.bpmn": one_task("a"), "b.bpmn": one_task("b")})
        cls.first = start("a", "failure", {"errorMessage": "timeout"}, amount=1)
        start("a", "completion", amount=2, address="x")
        start("b", "failure", {"errorMessage": "refused"}, other=1)
        api.deploy({"a.bpmn": one_task("a").replace('<process id="a"', '<process id="a" name="Second"')})
        start("a", later=1)
        for _ in range(2):
            start("a", "failure", {"errorMessage": "timeout"})

    def rows(self, result, *names):
        return [tuple(item[name] for name in names) for item in result.to_dict()["items"]]

    def test_instances_by_process_and_version(self):
        query = models.ProcessDefinitionInstanceStatisticsQuery.from_dict({"sort": [{"field": WITH, "order": "DESC"}]})
        result = self.client.get_process_definition_instance_statistics(data=query)
        names = ["processDefinitionId", "latestProcessDefinitionName", "hasMultipleVersions", WITH, WITHOUT]
        self.assertEqual(self.rows(result, *names), [("a", "Second", True, 3, 1), ("b", None, False, 1, 0)])
        body = {"filter": {"processDefinitionId": "a"}}
        query = models.ProcessDefinitionInstanceVersionStatisticsQuery.from_dict(body)
        result = self.client.get_process_definition_instance_version_statistics(data=query)
        self.assertEqual(self.rows(result, "processDefinitionVersion", WITH, WITHOUT), [(1, 1, 0), (2, 2, 1)])

    def test_incidents_by_message_and_definition(self):
        query = models.IncidentProcessInstanceStatisticsByErrorQuery.from_dict({})
        result = self.client.get_process_instance_statistics_by_error(data=query)
        self.assertEqual(self.rows(result, "errorMessage", ERRORS), [("timeout", 3), ("refused", 1)])
        body = {"filter": {"errorHashCode": result.items[0].error_hash_code}}
        query = models.IncidentProcessInstanceStatisticsByDefinitionQuery.from_dict(body)
        result = self.client.get_process_instance_statistics_by_definition(data=query)
        self.assertEqual(self.rows(result, "processDefinitionName", ERRORS), [("a", 1), ("Second", 2)])

    def test_variable_names_page_by_page(self):
        path = f"/v2/process-definitions/{self.first}/variable-names/search"
        first = self.api.call("POST", path, {"page": {"limit": 1}})
        rest = self.api.call("POST", path, {"page": {"after": first["page"]["endCursor"]}})
        self.assertEqual(first["items"] + rest["items"], [{"name": "amount"}, {"name": "address"}])
        self.assertEqual(self.api.call("POST", path, {"filter": {"name": {"$like": "ad*"}}})["items"], rest["items"])
        self.assertEqual(self.api.send("POST", path.replace(self.first, "1"), {})[0], 404)

    def test_the_cluster_is_healthy(self):
        self.assertEqual(self.client.get_cluster_status().to_dict(), {"status": "HEALTHY"})
