"""A delegated task with the drafts of two people."""

from unittest import TestCase

import models
from servers import Api, Json, wait_for
from workload import OWN

from feature_data.cases import create
from feature_data.copies import result

DRAFTS = {"ada": {"amount": 12.5, "note": "Grüße"}, "grace": {"amount": 7}}


def new_task(api: Api) -> Json:
    key = create(api, "claim")
    return wait_for("the task", lambda: api.search("/v2/user-tasks", processInstanceKey=key, state="CREATED"))[0]


def record(api: Api, grace: str) -> Json:
    api.deploy({"claim.bpmn": models.bpmn("claim", models.chain(models.user_task()))})
    task = new_task(api)
    path = f"{OWN}/inbox/tasks/{task['userTaskKey']}"
    api.call("POST", f"{path}/delegation", {"assignee": "grace"})
    for name, person in (("ada", api), ("grace", api.as_user(grace))):
        person.call("PUT", f"{path}/draft", {"values": DRAFTS[name]})
    return {"task": task["userTaskKey"], "instance": task["processInstanceKey"]}


def finish(test: TestCase, api: Api, notes: Json, grace: str) -> None:
    path = f"{OWN}/inbox/tasks/{notes['task']}"
    for name, person in (("ada", api), ("grace", api.as_user(grace))):
        test.assertEqual(person.call("GET", f"{path}/draft")["values"], DRAFTS[name])
    api.call("DELETE", f"{path}/delegation")
    test.assertEqual(api.call("GET", f"/v2/user-tasks/{notes['task']}")["assignee"], "ada")
    api.call("PUT", f"{path}/draft", {"values": {"amount": 13}})
    test.assertEqual(api.call("GET", f"{path}/draft")["values"], {"amount": 13})
    api.call("POST", f"{path}/completion", {})
    result(api, notes["instance"])
