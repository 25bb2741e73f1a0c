"""User tasks without `zeebe:userTask`, which are both a job and a task in the inbox."""

from connectors import ConnectorCase, model
from harness import start_thalweg

TYPE = "io.camunda.zeebe:userTask"
SETTINGS = """<zeebe:assignmentDefinition assignee="=clerk" candidateGroups="sales, support"/>
  <zeebe:taskSchedule dueDate="2031-01-31T12:00:00+01:00"/><zeebe:formDefinition formKey="app:refund"/>"""
LISTENER = '<zeebe:taskListeners><zeebe:taskListener eventType="creating" type="created"/></zeebe:taskListeners>'


class JobUserTaskTests(ConnectorCase):
    @classmethod
    def setUpClass(cls):
        cls.thalweg = start_thalweg(cls.addClassCleanup, runner=False)
        cls.api = cls.thalweg.api

    def deploy(self, name, extensions, task="task"):
        body = f"""<startEvent id="start"/><sequenceFlow id="flow" sourceRef="start" targetRef="{task}"/>
          <userTask id="{task}" name="Do {task}"><extensionElements>{extensions}</extensionElements></userTask>
          <boundaryEvent id="caught" attachedToRef="{task}"><errorEventDefinition/></boundaryEvent>"""
        self.api.deploy({f"{name}.bpmn": model(name, body)})
        return self.api.responses[-1][2]["deployments"][0]["processDefinition"]["processDefinitionKey"]

    def setUp(self):
        body = {"processDefinitionKey": self.deploy("jobs", SETTINGS), "variables": {"clerk": "ada"}}
        self.instance = self.api.call("POST", "/v2/process-instances", body)["processInstanceKey"]
        (self.task,) = self.search("/v2/user-tasks")
        self.key = self.task["userTaskKey"]

    def states(self):
        return [row["state"] for path in ("/v2/jobs", "/v2/user-tasks", "/v2/process-instances") for row in self.search(path)]

    def migrate(self, target, task="task"):
        plan = {"targetProcessDefinitionKey": target, "mappingInstructions": [{"sourceElementId": "task", "targetElementId": task}]}
        return self.api.send("POST", f"/v2/process-instances/{self.instance}/migration", plan)

    def test_a_person_completes_it(self):
        names = ["name", "assignee", "candidateGroups", "dueDate", "externalFormReference"]
        expected = ["Do task", "ada", ["sales", "support"], "2031-01-31T11:00:00.000Z", "app:refund"]
        self.assertEqual([self.task[name] for name in names], expected)
        listener = {"id": "all", "type": "listen", "eventTypes": ["all"]}
        self.api.call("POST", "/v2/global-task-listeners", listener)
        self.addCleanup(self.api.call, "DELETE", "/v2/global-task-listeners/all")
        self.api.call("POST", f"/v2/user-tasks/{self.key}/assignment", {"assignee": "bob"})
        self.api.call("POST", f"/thalweg/v1/inbox/tasks/{self.key}/completion", {"values": {"approved": True}})
        self.assertEqual(self.variables(), {"clerk": "ada", "approved": True})
        self.assertEqual(self.states(), ["COMPLETED"] * 3)
        self.assertEqual(self.api.send("POST", f"/v2/jobs/{self.key}/completion", {})[0], 404)

    def test_a_worker_completes_it(self):
        jobs = self.api.call("POST", "/v2/jobs/activation", {"type": TYPE, "timeout": 60_000, "maxJobsToActivate": 99})["jobs"]
        self.assertIn(self.key, [job["jobKey"] for job in jobs])
        self.api.call("POST", f"/v2/jobs/{self.key}/completion", {})
        self.assertEqual(self.states(), ["COMPLETED"] * 3)
        self.assertEqual(self.api.send("POST", f"/v2/user-tasks/{self.key}/completion", {})[0], 404)

    def test_an_error_cancels_the_task(self):
        self.api.call("POST", f"/v2/jobs/{self.key}/error", {"errorCode": "NO"})
        self.assertEqual(self.states()[1:], ["CANCELED", "COMPLETED"])

    def test_an_incident_blocks_the_task(self):
        self.api.call("POST", f"/v2/jobs/{self.key}/failure", {"retries": 0})
        self.assertEqual(self.api.send("POST", f"/v2/user-tasks/{self.key}/completion", {})[0], 409)
        self.api.call("POST", f"/v2/process-instances/{self.instance}/cancellation", {})
        self.assertEqual(self.states(), ["CANCELED", "CANCELED", "TERMINATED"])

    def test_a_migration_moves_both(self):
        self.assertEqual(self.migrate(self.deploy("other", "", "review"), "review")[0], 204)
        self.assertEqual([self.search(path)[0]["elementId"] for path in ("/v2/jobs", "/v2/user-tasks")], ["review"] * 2)

    def test_a_migration_makes_it_native(self):
        self.api.call("POST", f"/v2/user-tasks/{self.key}/assignment", {"assignee": "bob"})
        status, problem = self.migrate(self.deploy("native", '<zeebe:userTask/><zeebe:formDefinition formId="absent"/>'))
        self.assertEqual((status, self.states()), (409, ["CREATED", "CREATED", "ACTIVE"]), problem)
        settings = f'<zeebe:userTask/><zeebe:assignmentDefinition assignee="cy" candidateUsers="=[clerk]"/>{LISTENER}'
        self.assertEqual(self.migrate(self.deploy("native", settings))[0], 204)
        (listener,) = self.search("/v2/jobs", type="created")
        self.api.call("POST", f"/v2/jobs/{listener['jobKey']}/completion", {})
        old, new = sorted(self.search("/v2/user-tasks"), key=lambda task: int(task["userTaskKey"]))
        self.assertEqual([old["state"], self.search("/v2/jobs", type=TYPE)[0]["state"]], ["CANCELED"] * 2)
        self.assertEqual((new["state"], new["assignee"], new["candidateUsers"]), ("CREATED", "bob", ["ada"]))
        self.api.call("POST", f"/v2/user-tasks/{new['userTaskKey']}/completion", {})
        self.assertEqual(self.variables(), {"clerk": "ada"})
