"""The award ceremony in its variants, and a cluster with logins on which to change its instances."""

import json
import re
import unittest
from functools import partial
from itertools import count, pairwise
from xml.sax.saxutils import quoteattr

from change_models import GroupedThalweg
from harness import PROJECT, Api, change, temporary_folder, wait_for
from webdav import basic

MIGRATIONS = "/thalweg/v1/migrations"
PASSWORD = "correct horse battery staple"
GUIDE = (PROJECT / "docs/guides/changes.md").read_text()
RULES = re.search(r"```xml\n(.*?)```", GUIDE, re.DOTALL)[1]
RESTAURANTS = """
service: restaurant
providers: [{name: R1, job: book-r1, priority: 10}, {name: R2, job: book-r2, priority: 20}]
"""
BEFORE_REGISTER = ("collect_info", "reserve_restaurant", "advertise", "invite")


def task(name, attributes="", inside=""):
    job = f'<extensionElements><zeebe:taskDefinition type="{name}"/></extensionElements>'
    return f'<serviceTask id="{name}" {attributes}>{job}{inside}</serviceTask>'


def undoable(name):
    """A task whose compensation handler is `undo_NAME`."""
    event = f'<boundaryEvent id="{name}_undone" attachedToRef="{name}"><compensateEventDefinition/></boundaryEvent>'
    link = f'<association id="{name}_link" sourceRef="{name}_undone" targetRef="undo_{name}"/>'
    return task(name) + event + task(f"undo_{name}", 'isForCompensation="true"') + link


def flows(*path, condition=None):
    inside = f"<conditionExpression>={condition}</conditionExpression>" if condition else ""
    pairs = pairwise(path)
    return "".join(
        f'<sequenceFlow id="{a}-{b}" sourceRef="{a}" targetRef="{b}">{inside}</sequenceFlow>' for a, b in pairs
    )


def process(name, inside, extensions="", roots=""):
    return (
        '<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" id="definitions" targetNamespace="t" '
        'xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" xmlns:thalweg="urn:thalweg:bpmn:1">'
        f'{roots}<process id={quoteattr(name)} isExecutable="true"><extensionElements>{extensions}</extensionElements>'
        f'<startEvent id="start"/><endEvent id="end"/>{inside}</process></definitions>'
    )


def ceremony(name, *, added=(), rules="", region=False, ending=("register", "bill")):
    """collect_info, reserve_restaurant, advertise beside invite, register, the `added` tasks, and bill.

    With `region`, the three steps after collect_info are in the region `booking`. It needs `guests.schema.json`.
    """
    node = '<extensionElements><thalweg:serviceNode description="restaurant"/></extensionElements>'
    booking = f'<serviceTask id="reserve_restaurant">{node}</serviceTask><parallelGateway id="split"/><parallelGateway id="join"/>'
    booking += undoable("advertise") + undoable("invite")
    booking += flows("reserve_restaurant", "split", "advertise", "join") + flows("split", "invite", "join")
    first, last = "reserve_restaurant", "join"
    if region:
        booking += '<startEvent id="open"/><endEvent id="close"/>' + flows("open", first) + flows(last, "close")
        isolation = '<extensionElements><thalweg:region isolation="exclusive"/></extensionElements>'
        booking = f'<transaction id="booking">{isolation}{booking}</transaction>'
        first = last = "booking"
    inside = '<dataObject id="guests" itemSubjectRef="count"/>' + task("collect_info") + booking + undoable("register")
    inside += "".join(task(one) for one in (*added, "bill"))
    inside += flows("start", "collect_info", first) + flows(last, ending[0], *added, ending[1], "end")
    return process(name, inside, rules, '<itemDefinition id="count" structureRef="guests"/>')


class Ceremonies(GroupedThalweg):
    """A server with logins and three groups of instances. `api` is its administrator."""

    def __init__(self, add_cleanup, nodes, options=(), runner=False):
        options = ["--auth", *options] + (["--groups", "3"] if nodes == 1 else [])
        super().__init__(temporary_folder(add_cleanup), nodes, options, runner=runner)
        add_cleanup(self.kill)
        self.boot()
        self._change_accounts("POST", "/v2/setup/user", {"username": "root", "password": PASSWORD})
        self.api.authorization = basic("root", PASSWORD)
        token = self.api.call("POST", "/thalweg/v1/tokens", {})["token"]
        self.environment["THALWEG_TOKEN"] = token
        for api in self.apis.values():
            api.authorization = f"Bearer {token}"
            wait_for("the token", lambda api=api: api.send("GET", "/v2/topology")[0] == 200)
        self.roles, self.numbers = set(), count()
        files = {"guests.schema.json": '{"type": "integer"}', "restaurant.service.yaml": RESTAURANTS}
        self.api.deploy(files)

    def _change_accounts(self, *request):
        """These requests ignore idempotency keys, so a repeat may be refused as done already."""
        change(partial(Api.send, self.api), *request)

    def deploy(self, *models):
        self.api.deploy({f"{number}.bpmn": model for number, model in enumerate(models)})

    def user(self, name, *memberships):
        """A client of a new operator and developer, who is also in these roles and groups, such as `roles/planner`."""
        self._change_accounts("POST", "/v2/users", {"username": name})
        for membership in set(memberships) - self.roles:
            kind, identifier = membership.split("/")
            self._change_accounts("POST", f"/v2/{kind}", {f"{kind[:-1]}Id": identifier, "name": identifier})
            self.roles.add(membership)
        for membership in ("roles/operator", "roles/developer", *memberships):
            self._change_accounts("PUT", f"/v2/{membership}/users/{name}")
        client = self.client(self.api.url)
        client.authorization = "Bearer " + self.api.call("POST", "/thalweg/v1/tokens", {"username": name})["token"]
        wait_for("the token", lambda: client.send("GET", "/v2/topology")[0] == 200)
        return client

    def begin(self, name, *done, **variables):
        """Starts an instance, and completes these tasks."""
        # Business ids spread instances over the groups, which are otherwise chosen by their load.
        body = {"processDefinitionId": name, "variables": variables, "businessId": str(next(self.numbers))}
        key = self.api.call("POST", "/v2/process-instances", body)["processInstanceKey"]
        self.complete(key, *done)
        return key

    def jobs(self, key):
        """The open jobs by their element."""
        found = self.api.search("/v2/jobs", processInstanceKey=key, state="CREATED")
        return {job["elementId"]: job for job in found}

    def complete(self, key, *elements, **variables):
        for element in elements:
            job = wait_for(f"a job of {element}", lambda element=element: self.jobs(key).get(element))
            self.api.call("POST", f"/v2/jobs/{job['jobKey']}/completion", {"variables": variables})

    def instance(self, key):
        return self.api.call("GET", f"/v2/process-instances/{key}")

    def runs_of(self, key, element):
        """The states of the element's instances, oldest first."""
        found = self.api.search("/v2/element-instances", processInstanceKey=key, elementId=element)
        return [item["state"] for item in found]

    def changes(self, key):
        return self.api.search("/thalweg/v1/instance-changes", processInstanceKey=key)

    def audited(self, key, description):
        """Waits for an entry of the audit log."""

        def entries():
            found = self.api.search("/v2/audit-logs", entityKey=key)
            return [entry for entry in found if description in (entry["entityDescription"] or "")]

        return wait_for(f"an audit entry with {description}", entries)[0]

    def json(self, *arguments, **options):
        return json.loads(self.cli(*arguments, "--json", **options).stdout)

    def settled(self, key):
        """A migration when it has ended or paused."""

        def state():
            status, found = self.api.send("GET", f"/v2/batch-operations/{key}")
            return status == 200 and (found["endDate"] or found["state"] == "SUSPENDED") and found["state"]

        return {"state": wait_for("the migration", state)} | self.api.call("GET", f"{MIGRATIONS}/{key}")


def steer(client, key, action, **body):
    """A 503 means that the request was not executed, so it is repeated."""
    path = f"/thalweg/v1/process-instances/{key}/{action}"
    return wait_for(path, lambda: (reply := client.send("POST", path, body))[0] != 503 and reply)


def rule(condition, target):
    return f'IF ({condition}) THEN MIGRATE TO "{target}"'


def line(name, *steps, extensions=""):
    return process(name, "".join(map(task, steps)) + flows("start", *steps, "end"), extensions)


class Case(unittest.TestCase):
    """The classes of one file share a cluster of three nodes."""

    site = None

    def expect_jobs(self, key, *elements):
        self.assertEqual(sorted(self.site.jobs(key)), sorted(elements))

    def finish(self, key, *elements):
        """Completes these tasks, each of which must be the only one that is open."""
        for element in elements:
            self.expect_jobs(key, element)
            self.site.complete(key, element)
        self.assertEqual(self.site.instance(key)["state"], "COMPLETED")

    def expect_refusal(self, reply, status, text):
        self.assertEqual(reply[0], status, reply)
        self.assertIn(text, reply[1]["detail"])
