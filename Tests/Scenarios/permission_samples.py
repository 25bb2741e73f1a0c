"""A server with one of everything, its callers, and for each REST operation a request that gets past the syntax check."""

import http.client
import json
import re
import ssl
import time
from itertools import count

from ceremonies import RESTAURANTS, RULES, ceremony, flows, process
from ftps_nodes import Nodes
from harness import PROJECT, TIMEOUT_SECONDS, Api, wait_for
from plugin_support import zipped

OWN = "/thalweg/v1"
MODELS = PROJECT / "Tests/Whole/EndToEndTests/Models"
DECISIONS = PROJECT / "docs/examples/decisions"
ROLES = ("reader", "developer", "operator", "worker", "task-worker")
CALLERS = ("no-login", "no-grants", *ROLES, "admin", "folder", "tenant")
GRANTED_FOLDER = "share/granted"
NO_INSTANCE = {"processDefinitionId": "nothing"}
MOVES = [{"sourceElementId": "Work", "targetElementId": "Approve"}]
GRANT = {"ownerId": "a", "ownerType": "CLIENT", "resourceType": "BATCH", "resourceId": "*", "permissionTypes": ["READ"]}
PLUGIN = {"id": "sample", "version": "1", "protocol": 1, "pages": {"page": {"path": "page.html"}}}

# For required properties, by name. Others get a value that fits their schema.
VALUES = {
    "processDefinitionId": "instant",
    "elementId": "Work",
    "to": "Work",
    "filter": NO_INSTANCE,
    "moveInstructions": MOVES,
    "mappingInstructions": [],
    "variables": {"a": 1},
    "changeset": {"retries": 1},
    "eventTypes": ["canceling"],
    "operations": ["GET /v2/topology"],
    "rules": ["IF false THEN MIGRATE TO instant"],
    "nodeId": 99,
}
# By the end of the operation's name. An empty body stops an operation that would change the cluster, contact a host
# or hash a password.
BODIES = {
    "POST /v2/process-instances": {"processDefinitionId": "instant"},
    "POST /v2/jobs/activation": {"type": "none", "timeout": 1, "maxJobsToActivate": 1, "requestTimeout": -1},
    "Key}/modification": {"activateInstructions": [{"elementId": "Approve"}]},
    "Key}/changes": {"reason": "a", "edits": [{"operation": "INSERT", "elementId": "More", "after": "Work"}]},
    "/decision-definitions/evaluation": {"decisionDefinitionId": "discount"},
    "/events/read": {"after": "earliest", "limit": 1},
    "/schedules/{name}": {"processDefinitionId": "instant", "cron": "@yearly", "timeZone": "UTC"},
    "/backfill": {"from": "2020-01-01", "until": "2020-01-02"},
    "/schedule-preview": {"name": "sample"},
    "/seek": {"to": "latest"},
    "/calendars/{name}": {"workdays": ["MON"]},
    "/job-limits/connections/{name}": {"concurrency": 1000},
    "/job-limits/job-types/{name}": {"concurrency": 1000},
    "/connections/{name}": {"type": "plain"},
    "/services/selection": {"service": "restaurant"},
    "/v1/drills": {"scenario": "sample", "runId": "sample"},
    "/v1/settings": {"unset": ["console-name"]},
    "/v2/authorizations": GRANT,
    "/authorizations/{authorizationKey}": GRANT,
    "/impact": {"schema": {}},
    "/v1/validation": {"name": "a.bundle.yaml", "content": "steps: 1"},
    "/v1/session": {},
    "/setup/user": {},
    "/cluster/admissions": {},
    "/cluster/members": {},
    "/cluster/placement/groups": {},
    "/cluster/placement/drain-group": {},
    "/fleet/{name}": {},
}


def form(field, name, content):
    head = f'--part\r\nContent-Disposition: form-data; name="{field}"; filename="{name}"\r\n\r\n'
    return f"{head}{content}\r\n--part--\r\n".encode(), "multipart/form-data; boundary=part"


class Caller(Api):
    """Keeps its connection, because a TLS handshake costs more than a request."""

    def __init__(self, site, name, token):
        super().__init__(site.api.url)
        self.name, self.used_at = name, 0
        self.authorization = token and f"Bearer {token}"
        context = ssl.create_default_context(cafile=site.certificate)
        address = self.url.removeprefix("https://")
        self.connection = http.client.HTTPSConnection(address, context=context, timeout=TIMEOUT_SECONDS)

    def send(self, method, path, body=None, content_type="application/json", **headers):
        data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
        headers |= {"Authorization": self.authorization, "Content-Type": data is not None and content_type}
        # The server closes idle connections.
        if self.connection.sock and time.monotonic() - self.used_at > 5:
            self.connection.close()
        self.used_at = time.monotonic()
        self.connection.request(method, path, data, {name: value for name, value in headers.items() if value})
        response = self.connection.getresponse()
        self.headers, kind = response.headers, response.headers.get("Content-Type", "")
        if "event-stream" in kind:
            self.connection.close()
            return response.status, ""
        content = response.read()
        return response.status, json.loads(content) if content and kind.endswith(("/json", "+json")) else content


class Site(Nodes):
    """All samples are in the default tenant. The caller `tenant` is in another."""

    def __init__(self, add_cleanup):
        super().__init__(add_cleanup, options=["--multi-tenancy", "--grpc-port", "0"])
        self.admin = Caller(self, "ada", self.token)
        self.numbers, self.known = count(), {}
        self.post("/v2/tenants", tenantId="south", name="south")
        self.post("/v2/groups", groupId="clerks", name="clerks")
        home = "tenants/%3Cdefault%3E"
        self.callers = {role: self.user(role, home, f"roles/{role}", "groups/clerks") for role in ROLES}
        self.callers |= {name: self.user(name, home) for name in ("no-grants", "folder")}
        self.callers["tenant"] = self.user("tenant", "tenants/south", *(f"roles/{role}" for role in ROLES))
        self.callers |= {"no-login": Caller(self, "no-login", None), "admin": self.admin}
        add_cleanup(lambda: [caller.connection.close() for caller in self.callers.values()])
        grant = {"ownerId": "folder", "ownerType": "USER", "resourceType": "DOCUMENT", "resourceId": GRANTED_FOLDER}
        self.post("/v2/authorizations", **grant, permissionTypes=["CREATE", "READ", "DELETE"])
        wait_for("the feature level", lambda: self.admin.send("PUT", f"{OWN}/subscriptions/sample", {})[0] == 200)
        self.fill()

    def post(self, path, /, **body):
        return self.admin.call("POST", path, body)

    def first(self, path, **conditions):
        return wait_for(path, lambda: self.admin.search(path, **conditions))[0]

    def user(self, name, *memberships):
        self.post("/v2/users", username=name)
        for membership in memberships:
            self.admin.call("PUT", f"/v2/{membership}/users/{name}")
        return Caller(self, name, self.post(f"{OWN}/tokens", username=name)["token"])

    def fresh(self):
        return f"fresh{next(self.numbers)}"

    def start_job(self, model, kind, **variables):
        self.post("/v2/process-instances", processDefinitionId=model, variables={"kind": kind, **variables})
        kind = f"thalweg:{kind}" if model == "built-in" else kind
        return self.post("/v2/jobs/activation", type=kind, timeout=3_600_000, maxJobsToActivate=1, withLease=True)[
            "jobs"
        ][0]

    def fill(self):
        """Gives every search something to find."""
        files = {path.name: path.read_text() for path in (DECISIONS / "discount.dmn", DECISIONS / "check-quote.form")}
        files["guarded.bpmn"] = (MODELS / "guarded.bpmn").read_text().replace('"guarded-work"', '"=kind"')
        files["built-in.bpmn"] = (MODELS / "built-in.bpmn").read_text()
        files["instant.bpmn"] = process("instant", flows("start", "end"))
        files["faulty.bundle.yaml"] = '{name: faulty, steps: [{id: a, set: "=1 / 0"}]}'
        files["ruled.bpmn"] = ceremony("ruled", rules=RULES.replace("group:sales", "*"), region=True)
        files |= {"guests.schema.json": '{"type": "integer"}', "restaurant.service.yaml": RESTAURANTS}
        body = b"".join(form("resources", *file)[0].removesuffix(b"--part--\r\n") for file in files.items())
        deployed = self.admin.call("POST", "/v2/deployments", body + b"--part--\r\n", form("", "", "")[1])
        self.known["formKey"] = next(item["form"]["formKey"] for item in deployed["deployments"] if item.get("form"))
        ruled = {"processDefinitionId": "ruled", "variables": {"budget": 1}}
        key = self.callers["developer"].call("POST", "/v2/process-instances", ruled)["processInstanceKey"]
        self.post(f"{OWN}/process-instances/{key}/variables", variables={"a": 1}, reason="a")
        self.post(f"/v2/jobs/{self.first('/v2/jobs', processInstanceKey=key)['jobKey']}/completion")
        job = self.start_job("built-in", "lock", arguments={})
        lease = {"jobLeaseToken": job["jobLeaseToken"]}
        self.post(f"{OWN}/jobs/{job['jobKey']}/lock", **lease, name="sample")
        self.post(f"{OWN}/jobs/{job['jobKey']}/log", **lease, entries=[{"sequence": 1, "text": "a"}])
        # A busy machine raises alarms too, so their lists cannot be expected to be empty.
        job = self.start_job("built-in", "alarm", arguments={})
        self.post(f"{OWN}/jobs/{job['jobKey']}/alarm", jobLeaseToken=job["jobLeaseToken"], name="sample", summary="a")
        for path in (f"{OWN}/alarms", f"{OWN}/alarms/history"):
            wait_for(path, lambda path=path: self.admin.call("GET", path)["items"])
        self.post(f"{OWN}/runners/heartbeat", token="sample", name="sample")
        self.start_job("guarded", self.fresh())
        self.post("/v2/messages/correlation", name="paid", correlationKey="k")
        for collection in self.makers():
            self.parameter(collection, "name")
        self.post(f"{OWN}/schedules/sample/runs")
        self.post("/v2/process-instances", processDefinitionId="faulty")
        for name in (
            "jobKey",
            "decisionEvaluationKey",
            "batchOperationKey",
            "documentId",
            "resourceKey",
            "auditLogKey",
        ):
            self.parameter("", name)

    # Parameters of paths

    def makers(self):
        """For `{name}` and `{id}`: the request that creates `sample`, by the collection in the path."""
        listener = {"id": "sample", "type": "sample", "eventTypes": ["canceling"]}
        rule = {"mappingRuleId": "sample", "name": "a", "claimName": "a", "claimValue": "a"}
        variable = {"name": "sample", "value": 1}
        makers = {
            f"{kind}s": ("POST", f"/v2/{kind}s", {f"{kind}Id": "sample", "name": "a"})
            for kind in ("group", "role", "tenant")
        }
        for collection in ("schedules", "calendars", "connections"):
            makers[collection] = ("PUT", f"{OWN}/{collection}/sample", BODIES[f"/{collection}/{{name}}"])
        return makers | {
            "users": ("POST", "/v2/users", {"username": "sample"}),
            "mapping-rules": ("POST", "/v2/mapping-rules", rule),
            "global-task-listeners": ("POST", "/v2/global-task-listeners", listener),
            "global": ("POST", "/v2/cluster-variables/global", variable),
            "{tenantId}": ("POST", "/v2/cluster-variables/tenants/%3Cdefault%3E", variable),
            "{collection}": ("PUT", f"{OWN}/objects/documents/sample", 1),
            "job-types": ("PUT", f"{OWN}/job-limits/job-types/sample", {"concurrency": 1000}),
            "drafts": ("PUT", f"{OWN}/drafts/sample", {"text": "a"}),
            "subscriptions": ("PUT", f"{OWN}/subscriptions/sample", {}),
            "secrets": ("PUT", f"{OWN}/secrets/sample", {"value": "a value"}),
            "plugins": ("POST", f"{OWN}/plugins", self.package(), "application/zip"),
        }

    @staticmethod
    def package():
        return zipped({"plugin.json": json.dumps(PLUGIN), "page.html": "a"})

    def parameter(self, collection, name):
        """Something that exists. `forget` has it made anew."""
        if name in ("name", "id", "member", "documentId"):
            collection = "{collection}" if name == "documentId" else collection
            if collection not in self.known and (maker := self.makers().get(collection)):
                status, result = self.admin.send(*maker)
                assert status < 300 or status == 409, (maker, result)
                self.known[collection] = True
            return "sample"
        if name not in self.known:
            self.known |= self.make(name)
        return self.known[name]

    def make(self, name):
        if re.fullmatch("(job|incident|userTask|variable)Key|(process|element|adHocSubProcess)InstanceKey", name):
            job = self.start_job("guarded", self.fresh())
            own = {"processInstanceKey": job["processInstanceKey"]}
            if name in job or name.startswith("adHoc"):
                return {name: job.get(name, job["elementInstanceKey"]), "jobLeaseToken": job["jobLeaseToken"]}
            return {name: self.first({"userTaskKey": "/v2/user-tasks"}.get(name, f"/v2/{name[:-3]}s"), **own)[name]}
        if name.startswith("decision"):
            result = self.post("/v2/decision-definitions/evaluation", decisionDefinitionId="discount")
            return {name: (result["evaluatedDecisions"][0] | result)[name]}
        if name == "resourceKey":
            deployed = self.admin.call("POST", "/v2/deployments", *form("resources", f"{self.fresh()}.txt", "a"))
            return {name: deployed["deployments"][0]["resource"][name]}
        if name == "batchOperationKey":
            rules = ["IF false THEN MIGRATE TO guarded"]
            key = self.post(f"{OWN}/migrations", processDefinitionId="built-in", rules=rules)[name]
            wait_for("the migration", lambda: self.admin.call("GET", f"/v2/batch-operations/{key}")["endDate"])
            return {name: key}
        makers = {
            "authorizationKey": lambda: self.post("/v2/authorizations", **GRANT)[name],
            "tokenId": lambda: self.user(self.fresh()).token.split("_")[1],
            "auditLogKey": lambda: self.first("/v2/audit-logs")[name],
            "processDefinitionKey": lambda: self.first("/v2/process-definitions", processDefinitionId="guarded")[name],
        }
        fixed = {"tenantId": "%3Cdefault%3E", "collection": "documents", "typeName": "guests", "nodeId": "99"}
        return {name: makers[name]() if name in makers else fixed.get(name, "1")}

    def path(self, pattern):
        segments = pattern.split("/")
        pairs = zip(["", *segments], segments, strict=False)
        return "/".join(self.parameter(before, one[1:-1]) if one.startswith("{") else one for before, one in pairs)

    def forget(self, pattern):
        """After a request that may have changed or removed what the path names."""
        for segment in pattern.split("/"):
            for name in (segment, segment.strip("{}")):
                self.known.pop(name, None)
        if re.search("{documentId}|{collection}", pattern):
            self.known.pop("{collection}", None)

    # Bodies

    def body(self, name, operation, schemas):
        """The body and its content type."""
        content = operation.get("requestBody", {}).get("content", {})
        if "multipart/form-data" in content:
            field = content["multipart/form-data"]["schema"]["required"][0]
            return form(field, f"{self.fresh()}.txt", "a")
        if "application/octet-stream" in content:
            return self.package(), "application/zip"
        if not content:
            return ()
        given = next((body for end, body in BODIES.items() if name.endswith(end)), None)
        return (given if given is not None else self.value("", content["application/json"]["schema"], schemas),)

    def value(self, name, schema, schemas):
        if name in VALUES or name == "jobLeaseToken":
            return VALUES.get(name) if name in VALUES else self.known[name]
        if name.endswith("rocessDefinitionKey"):
            return self.parameter("", "processDefinitionKey")
        while "$ref" in schema or "anyOf" in schema:
            schema = schemas[schema["$ref"].split("/")[-1]] if "$ref" in schema else schema["anyOf"][0]
        kind = schema.get("type")
        if "enum" in schema:
            return schema["enum"][0]
        if kind == "object":
            return {key: self.value(key, schema["properties"][key], schemas) for key in schema.get("required", [])}
        if kind == "array":
            return [self.value(name, schema["items"], schemas)]
        if kind == "integer":
            return min(max(1, schema.get("minimum", 1)), schema.get("maximum", 1 << 31))
        return "1" if name.endswith(("Key", "Keys")) else self.fresh()
