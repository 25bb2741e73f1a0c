"""Replays what Camunda's Java and Node clients send, and checks what they would read from the responses."""

import json
import re
import unittest
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace

import recordings
from harness import start_thalweg, wait_for

UNSUPPORTED = "The operation is listed in docs/reference/unsupported-operations.md."
# Each request that gets an error although its client expects none: the status, the requests and the reason.
REFUSED = [
    (501, ["java 174", "java 233", "java 234", "java 495", "node 151", "node 181"], UNSUPPORTED),
    (400, ["java 270", "java 535"], "Values are stored whole, so no row is marked as truncated."),
    (400, ["java 329", "java 330"], "Global listeners cannot be filtered by their event types."),
    (400, ["java 454", "java 457"], "The key of a batch operation is a number, which takes no pattern."),
    (400, ["java 455", "java 458"], "An instance can belong to several batch operations, so '$neq' is ambiguous."),
    (400, ["java 467"], "Instances cannot be filtered by the hash code of an incident's message."),
    (400, ["node 94", "node 95"], "Secrets go only to runners, so cluster variables hold no credentials."),
]
# Errors that the recordings do not mark: a denial by a listener, a wrong model, and two keys of the wrong kind.
PROVOKED = ["java 137", "node 32", "node 312", "node 343"]
# This run took the names that it had chosen from positions in the audit log, which depend on timing.
CHOSEN_NAMES = {"node 275": dict(zip((f"k{number}" for number in range(29, 37)), ["v", "l", "g", "bo", "t", "r", "m", "c"]))}

# By path, the members that the Java client parses as numbers without a test for null.
KEYS = {
    r"/deployments": "deploymentKey processDefinitionKey decisionDefinitionKey decisionRequirementsKey formKey resourceKey",
    r"/process-instances": "processDefinitionKey processInstanceKey",
    r"/messages/publication": "messageKey",
    r"/signals/broadcast": "signalKey",
    r"/conditionals/evaluation": "conditionalEvaluationKey",
    r"/authorizations": "authorizationKey",
    r"/decision-definitions/evaluation": "decisionDefinitionKey decisionEvaluationKey decisionInstanceKey decisionRequirementsKey",
    r"/decision-definitions/(search|\d+)": "decisionDefinitionKey decisionRequirementsKey",
    r"/decision-instances/(search|[\d-]+)": """decisionEvaluationKey decisionDefinitionKey rootDecisionDefinitionKey
        processDefinitionKey processInstanceKey elementInstanceKey""",
}
# By path, the members that it reads as enumerations.
WORDS = {
    r"/topology": {"role": "Partition.RoleEnum", "health": "Partition.HealthEnum"},
    r"/process-instances/(search|\d+)": {"state": "ProcessInstanceStateEnum"},
    r"/process-instances/.*": {"batchOperationType": "BatchOperationTypeEnum"},
    r"/element-instances/(search|\d+)": {"state": "ElementInstanceStateEnum", "type": "ElementInstanceResult.TypeEnum"},
    r".*/incidents/(search|\d+)|/incidents/(search|\d+)": {"state": "IncidentStateEnum", "errorType": "IncidentErrorTypeEnum"},
    r"/jobs/.*": {"state": "JobStateEnum", "kind": "JobKindEnum", "listenerEventType": "JobListenerEventTypeEnum"},
    r"/user-tasks/(search|\d+)": {"state": "UserTaskStateEnum"},
    r"/message-subscriptions/search": {"messageSubscriptionState": "MessageSubscriptionStateEnum"},
    r"/decision-instances/.*": {"state": "DecisionInstanceStateEnum", "decisionDefinitionType": "DecisionDefinitionTypeEnum"},
    r"/batch-operations/.*": {"state": "BatchOperationStateEnum", "batchOperationType": "BatchOperationTypeEnum"},
    r"/batch-operation-items/search": {"state": "BatchOperationItemResponse.StateEnum", "operationType": "BatchOperationTypeEnum"},
    r"/cluster-variables/.*": {"scope": "ClusterVariableScopeEnum"},
    r"/global-task-listeners.*": {"source": "GlobalListenerSourceEnum", "eventTypes": "GlobalTaskListenerEventTypeEnum"},
    r"/authorizations/.*": {"ownerType": "OwnerTypeEnum", "resourceType": "ResourceTypeEnum", "permissionTypes": "PermissionTypeEnum"},
    r"/documents.*": {"camunda.document.type": "DocumentReference.CamundaDocumentTypeEnum"},
    r"/audit-logs/.*": {
        "actorType": "AuditLogActorTypeEnum",
        "category": "AuditLogCategoryEnum",
        "entityType": "AuditLogEntityTypeEnum",
        "operationType": "AuditLogOperationTypeEnum",
        "result": "AuditLogResultEnum",
    },
}
# Values in the built-in roles that are newer than the Java client. It reads them as UNKNOWN_ENUM_VALUE.
NEWER_WORDS = {
    "ResourceTypeEnum": ["BACKUP", "EXPORTER", "SECRET"],
    "PermissionTypeEnum": ["PAUSE", "RESTORE", "REVEAL", "SUSPEND_PROCESS_INSTANCE", "CREATE_BATCH_OPERATION_UPDATE_JOB", "CREATE_BATCH_OPERATION_SUSPEND_PROCESS_INSTANCE"],
}

ENDED = ("COMPLETED", "TERMINATED")
# Which of the instances that a search finds each batch operation applies to.
TAKES = {
    "cancellation": lambda row: row["state"] not in ENDED and not row["parentProcessInstanceKey"],
    "deletion": lambda row: row["state"] in ENDED and not row["parentProcessInstanceKey"],
    "incident-resolution": lambda row: row["state"] == "ACTIVE" and row["hasIncident"],
    **dict.fromkeys(("migration", "modification", "suspension"), lambda row: row["state"] == "ACTIVE"),
}


def members(value, name):
    """The values of all members with this name, at any depth outside of users' own data."""
    if isinstance(value, list):
        return [found for item in value for found in members(item, name)]
    if not isinstance(value, dict):
        return []
    own = [] if name not in value else value[name] if isinstance(value[name], list) else [value[name]]
    return own + members([item for key, item in value.items() if key not in ("variables", "customHeaders")], name)


class Replay:
    """One run on its own server. It collects faults, so that one does not hide the next."""

    def __init__(self, url):
        self.player = recordings.Player(url)
        self.enumerations = recordings.enumerations()
        self.words = {word for words in self.enumerations.values() for word in words if word.isupper()}
        self.refused = {name: status for status, names, _ in REFUSED for name in names}
        self.faults = []

    def expect(self, request, subject, actual, expected):
        if actual != expected:
            self.faults.append(f"{request.name}, {request.path}: {subject} is {actual}, not {expected}")

    def ask(self, like, method, path, body=None):
        """A request of the test's own, as the same client."""
        return self.player.send(replace(like, method=method, path=path, body=body and json.dumps(body)))

    def play(self, requests):
        with ThreadPoolExecutor() as pool:
            waiting = None
            for request in requests:
                if request.waits:
                    waiting = request, pool.submit(self.player.send, request)
                    continue
                self.step(request)
                # The listener's job is completed, so the command that waited for it ends.
                if waiting and request.path.endswith("/completion"):
                    self.check(waiting[0], waiting[1].result())
                    waiting = None

    def step(self, request):
        operation = re.fullmatch(r"/v2/process-instances/([a-z-]+)", request.path)
        condition = json.loads(request.body).get("filter") if operation else None
        found = None if condition is None else self.compare_selections(request, condition)
        response = self.player.send(request)
        # The command that creates the job may be slower than the recorded poll is long.
        if request.saves and request.path == "/v2/jobs/activation" and response.body.get("jobs") == []:
            response = wait_for(f"a job for {request.name}", lambda: (one := self.player.send(request)).body["jobs"] and one)
        self.check(request, response)
        if response.status >= 300:
            return
        if request.name in CHOSEN_NAMES:
            self.player.values |= CHOSEN_NAMES[request.name]
            request = replace(request, saves={k: v for k, v in request.saves.items() if k not in CHOSEN_NAMES[request.name]})
        try:
            self.player.save(request, response)
        except (LookupError, StopIteration) as error:
            raise AssertionError(f"{request.name} lacks {request.saves}: {response.body}\n{self.faults}") from error
        if request.path.endswith("/search"):
            self.compare_lower_case(request, response)
        elif request.method == "POST" and (keys := members(response.body, "batchOperationKey")):
            taken = self.items_at_end(request, keys[0])
            if found is not None:
                self.expect(request, "what is taken", taken, {row["processInstanceKey"] for row in filter(TAKES[operation[1]], found)})

    def items_at_end(self, like, key):
        like = replace(like, headers=like.headers | {"content-type": "application/json"})
        wait_for("the end of a batch operation", lambda: self.ask(like, "GET", f"/v2/batch-operations/{key}").body["endDate"])
        items = self.ask(like, "POST", "/v2/batch-operation-items/search", {"filter": {"batchOperationKey": key}})
        return {item["processInstanceKey"] for item in items.body["items"]}

    def compare_selections(self, request, condition):
        """Tries a filter in a search, and in batch operations on active and on ended instances."""
        search = request, "POST", "/v2/process-instances/search", {"filter": condition, "page": {"limit": 1000}}
        found = self.ask(*search)
        for operation in ("suspension", "deletion"):
            tried = self.ask(request, "POST", f"/v2/process-instances/{operation}?dryRun=true", {"filter": condition})
            actual = tried.status, tried.body.get("operationsTotalCount", 0)
            expected = found.status, sum(map(TAKES[operation], found.body.get("items", [])))
            # Deleted instances leave the history a moment after their operation has ended.
            if actual != expected and self.ask(*search) != found:
                return self.compare_selections(request, condition)
            self.expect(request, f"the status and size of a {operation}", actual, expected)
        return found.body.get("items")

    def compare_lower_case(self, request, response):
        body = re.sub(r'"([A-Z_]+)"', lambda word: word[0].lower() if word[1] in self.words else word[0], request.body or "")
        if body == (request.body or ""):
            return
        actual = self.player.send(replace(request, body=body))
        # The difference counts only if the rows have not changed meanwhile.
        if actual != response and self.player.send(request) == response:
            self.expect(request, "the response in lower case", actual, response)

    def check(self, request, response):
        is_provoked = request.is_meant_to_fail or request.name in PROVOKED
        # A request that the recorded release refused, and that is not listed, must succeed now.
        status = self.refused.get(request.name, request.status if is_provoked or request.status < 300 else 200)
        self.expect(request, f"the status, with {str(response.body)[:300]},", response.status, status)
        if response.status >= 400:
            self.expect(request, "the error's form", (response.type, {"title", "detail"} <= set(response.body)), ("application/problem+json", True))
        elif request.name.startswith("java") and response.status != 204:
            self.check_for_java(request, self.player.filled(request.path).split("?")[0].removeprefix("/v2"), response)

    def check_for_java(self, request, path, response):
        if re.search("/(xml|content)$", path):
            return self.expect(request, "a readable type", response.type in ("text/xml", "text/plain"), True)
        if request.method == "GET" and path.startswith("/documents/"):
            return
        self.expect(request, "the type", response.type, "application/json")
        if path.endswith("/search"):
            self.expect(request, "a page", "items" in response.body and "totalItems" in response.body["page"], True)
        for name in (name for pattern, names in KEYS.items() if re.fullmatch(pattern, path) for name in names.split()):
            keys = members(response.body, name)
            wrong = [key for key in keys if not (isinstance(key, str) and re.fullmatch(r"-?\d+", key))]
            self.expect(request, f"what is unreadable of {name}", wrong, [])
            if path != "/deployments" and response.body.get("items") != []:
                self.expect(request, f"the presence of {name}", bool(keys), True)
        for name, kind in (pair for pattern, kinds in WORDS.items() if re.fullmatch(pattern, path) for pair in kinds.items()):
            unknown = set(members(response.body, name)) - {None, *self.enumerations[kind], *NEWER_WORDS.get(kind, [])}
            self.expect(request, f"what is unknown of {kind}", unknown, set())


class OneGroup(unittest.TestCase):
    options = ()

    def replay(self, run):
        thalweg = start_thalweg(self.addCleanup, runner=False, options=[*run.options, *self.options])
        if run.setup:
            thalweg.api.call("POST", "/v2/setup/user", run.setup)
        replay = Replay(thalweg.api.url)
        replay.play(run.requests)
        thalweg.kill()
        if replay.faults:
            self.fail("\n".join(replay.faults))

    def test_java(self):
        self.replay(recordings.java_run())

    def test_node(self):
        for run in recordings.node_runs():
            with self.subTest(run.client):
                self.replay(run)


class FourGroups(OneGroup):
    options = ("--groups", "4")
