"""A server with one of everything, its callers, and for each REST operation a request that gets past the syntax check."""

import base64
import http.client
import json
import re
import ssl
import time
from itertools import count

import connectors
import directories
from ceremonies import RESTAURANTS, RULES, ceremony, flows, process, task
from ftps_nodes import PASSWORD, Nodes
from harness import PROJECT, TIMEOUT_SECONDS, Api, temporary_folder, wait_for
from plugin_support import zipped
from providers import StandIn
from subscribers import ALLOW_LOOPBACK, Receiver
from webdav import basic

OWN = "/thalweg/v1"
MODELS = PROJECT / "Tests/Whole/EndToEndTests/Models"
DECISIONS = PROJECT / "docs/examples/decisions"
ROLES = ("reader", "developer", "operator", "worker", "task-worker")
CALLERS = ("no-login", "no-grants", *ROLES, "admin", "folder", "tenant")
KINDS = ("local", "directory", "provider")
HOOK_KEY = b"k" * 32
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
    "frames": "AAAA",
    "match": "process:nothing",
}
# By the end of the operation's name. An empty body stops an operation that would change the cluster.
BODIES = {
    "POST /v2/process-instances": {"processDefinitionId": "instant"},
    "POST /v2/jobs/activation": {"type": "none", "timeout": 1, "maxJobsToActivate": 1, "requestTimeout": -1},
    "Key}/modification": {"activateInstructions": [{"elementId": "Approve"}]},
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
    "/connections/{name}/check": {"type": "plain"},
    "/services/selection": {"service": "restaurant"},
    "/v1/settings": {"unset": ["console-name"]},
    "/alarm-channels/{name}": {"set": {"type": "syslog", "match": ["process:nothing"]}},
    "/v1/settings/check": {"unset": ["console-name"]},
    "/v2/authorizations": GRANT,
    "/authorizations/{authorizationKey}": GRANT,
    "/impact": {"schema": {}},
    "/v1/validation": {"name": "a.bundle.yaml", "content": "steps: 1"},
    "/setup/user": {},
    "/cluster/admissions": {},
    "/cluster/members": {},
    "/cluster/placement/groups": {},
    "/cluster/placement/drain-group": {},
}


def form(field, name, content):
    head = f'--part\r\nContent-Disposition: form-data; name="{field}"; filename="{name}"\r\n\r\n'
    return f"{head}{content}\r\n--part--\r\n".encode(), "multipart/form-data; boundary=part"


def patiently(send, *request, **headers):
    """Like `settled`, and also waits for the rate limit of single sign-on."""
    return wait_for("a known outcome", lambda: (reply := send(*request, **headers))[0] not in (429, 503, 504) and reply)


class Caller(Api):
    """Keeps its connection, because a TLS handshake costs more than a request."""

    def __init__(self, site, name, token, password=None, claims=None):
        super().__init__(site.api.url)
        self.name, self.password, self.claims, self.used_at = name, password, claims, 0
        self.authorization = basic(name, password) if password else token and f"Bearer {token}"
        context = ssl.create_default_context(cafile=site.certificate)
        address = self.url.removeprefix("https://")
        self.connection = http.client.HTTPSConnection(address, context=context, timeout=TIMEOUT_SECONDS)

    def send(self, method, path, body=None, content_type="application/json", **headers):
        data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
        headers = {"Authorization": self.authorization, "Content-Type": data is not None and content_type} | headers
        headers["Origin"] = headers.get("Origin") and self.url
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


def models():
    """What the recipes start."""

    def nested(kind, inside):
        return f'<{kind} id="inner">{inside}</{kind}>' + flows("start", "inner", "end")

    def extended(kind, name, inside):
        return f'<{kind} id="{name}"><extensionElements>{inside}</extensionElements></{kind}>' + flows("start", name, "end")

    work, picker = task("Work"), '<zeebe:formDefinition formId="files"/>'
    region = '<extensionElements><thalweg:region isolation="exclusive"/></extensionElements>'
    clerks = '<zeebe:userTask/><zeebe:assignmentDefinition candidateGroups="clerks"/>'
    bodies = {
        "old": work + flows("start", "Work", "end"),
        "new": work + flows("start", "Work", "end"),
        "isolated": nested("transaction", f'{region}<startEvent id="open"/>{work}' + flows("open", "Work")),
        "free": nested("adHocSubProcess", work),
        "steered": extended("serviceTask", "a", '<thalweg:serviceNode description="restaurant"/>'),
        "asked": extended("userTask", "a", clerks + "<thalweg:approval/>"),
        "filed": extended("userTask", "a", clerks + picker),
        "failing": extended("scriptTask", "a", '<zeebe:script expression="=1 / 0" resultVariable="a"/>'),
    }
    files = {f"{name}.bpmn": process(name, body) for name, body in bodies.items()}
    start = f'<startEvent id="start"><extensionElements>{picker}</extensionElements></startEvent>'
    files["filed.bpmn"] = files["filed.bpmn"].replace('<startEvent id="start"/>', start)
    files["files.form"] = json.dumps({"id": "files", "components": [{"type": "filepicker", "key": "files", "id": "a"}]})
    inbound = {"type": "io.camunda:webhook:1", "context": "sample", "method": "any", "auth.type": "NONE"}
    settings = connectors.properties({f"inbound.{key}": value for key, value in inbound.items()})
    files["inbound.bpmn"] = connectors.model("inbound", f'<startEvent id="start">{settings}</startEvent>')
    built_in = (MODELS / "built-in.bpmn").read_text()
    files["connector.bpmn"] = built_in.replace('"built-in"', '"connector"').replace('"thalweg:"', '"io.camunda:"')
    return files | {"event.bpmn": (PROJECT / "docs/examples/changes/event.bpmn").read_text()}


class Site(Nodes):
    """All samples are in the default tenant. The caller `tenant` is in another.

    `kinds` has the callers of each kind of account. Those of the directory and the provider get from a group what
    the local ones have themselves.
    """

    def __init__(self, add_cleanup, nodes=1):
        self.directory, self.provider = directories.OpenLDAP(add_cleanup), StandIn(add_cleanup)
        self.refuser = Receiver(add_cleanup, lambda event: 400)
        super().__init__(add_cleanup, nodes, options=self.make_options(add_cleanup))
        self.admin = Caller(self, "ada", self.token)
        self.numbers, self.known, self.time = count(), {}, 0
        # The row that is being sent, and why the administrator was refused in each.
        self.operation, self.refusals = "", {}
        self.post("/v2/tenants", tenantId="south", name="south")
        self.post("/v2/groups", groupId="clerks", name="clerks")
        home = "tenants/%3Cdefault%3E"
        memberships = {role: [home, f"roles/{role}"] for role in ROLES} | {"no-grants": [home], "folder": [home]}
        memberships |= {"tenant": ["tenants/south", *(f"roles/{role}" for role in ROLES)], "admin": ["roles/admin"]}
        nobody = Caller(self, "no-login", None)
        self.kinds = {kind: {"no-login": nobody} for kind in KINDS}
        self.callers = self.kinds["local"]
        self.add_callers(memberships)
        add_cleanup(lambda: [one.connection.close() for callers in self.kinds.values() for one in callers.values()])
        for kind, owner in [("USER", "folder"), ("GROUP", "of-folder")]:
            grant = {"ownerId": owner, "ownerType": kind, "resourceType": "DOCUMENT", "resourceId": GRANTED_FOLDER}
            self.post("/v2/authorizations", **grant, permissionTypes=["CREATE", "READ", "DELETE"])
        wait_for("the subscription", lambda: self.admin.send("PUT", f"{OWN}/subscriptions/sample", {})[0] == 200)

    def make_options(self, add_cleanup):
        folder = temporary_folder(add_cleanup)
        channel = {"name": "sample", "type": "webhook", "url": Receiver(add_cleanup).url}
        channel["secret"] = "whsec_" + base64.b64encode(HOOK_KEY).decode()
        (folder / "alarms.json").write_text(json.dumps({"channels": [channel]}))
        (folder / "backups").mkdir()
        options = ["--multi-tenancy", "--grpc-port", "0", "--test-clock", "--camunda-connectors", *ALLOW_LOOPBACK]
        options += ["--alarms", folder / "alarms.json", "--lake", folder / "lake", "--fleet-allow", "https://127.0.0.1:*"]
        options += ["--backup-dir", folder / "backups", "--backup-every", "never", *self.provider.options("nick")]
        options += self.directory.options(f"ldap://127.0.0.1:{self.directory.port}")
        return [str(word) for word in (*options, "--ldap-ca-file", self.directory.certificate)]

    def add_callers(self, memberships):
        entries = []
        for name, containers in memberships.items():
            clerks = ["clerks"] if name in ROLES else []
            own = [*containers, *(f"groups/{group}" for group in clerks)]
            self.callers[name] = self.admin if name == "admin" else self.user(name, *own)
            self.post("/v2/groups", groupId=f"of-{name}", name=name)
            for container in containers:
                self.admin.call("PUT", f"/v2/{container}/groups/of-{name}")
            entries += [directories.person(f"d-{name}"), directories.group(f"of-{name}", f"cn=d-{name},ou=people")]
            self.kinds["directory"][name] = Caller(self, f"d-{name}", None, directories.PASSWORD)
            claims = {"sub": name, "nick": f"p-{name}", "groups": [f"of-{name}", *clerks]}
            self.kinds["provider"][name] = Caller(self, f"p-{name}", self.provider.token(claims), claims=claims)
        self.directory.add(*entries)
        for role in ROLES:
            self.directory.modify(f"cn=clerks,ou=groups,{directories.BASE}", "add", "memberUid", f"d-{role}")

    def begin_sign_on(self, claims):
        """The body and the header fields that complete it."""
        path = f"{OWN}/session/sign-on"
        begun = patiently(self.admin.send, "POST", path, Origin=True)[1]
        headers = {"Cookie": self.admin.headers["Set-Cookie"].split(";")[0], "Origin": True}
        return self.provider.approve(begun, claims, {"sub": claims.get("sub", "1")}), headers

    def session(self, caller):
        """The cookie of a new session."""
        if caller.claims:
            body, headers = self.begin_sign_on(caller.claims)
            patiently(self.admin.send, "POST", f"{OWN}/session/sign-on/completion", body, **headers)
        else:
            if not caller.password:
                self.admin.call("PUT", f"/v2/users/{caller.name}", {"password": PASSWORD})
            self.post(f"{OWN}/session", username=caller.name, password=caller.password or PASSWORD)
        return self.admin.headers["Set-Cookie"].split(";")[0]

    def next_time(self):
        """A little ahead of the server's clock."""
        self.time = max(self.time, int(time.time() * 1000)) + 2000
        return self.time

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
        return self.activate(f"thalweg:{kind}" if model == "built-in" else kind)

    def activate(self, kind):
        body = {"type": kind, "timeout": 3_600_000, "maxJobsToActivate": 1, "withLease": True}
        return self.post("/v2/jobs/activation", **body)["jobs"][0]

    def fill(self):
        """Gives every search something to find."""
        files = {path.name: path.read_text() for path in (DECISIONS / "discount.dmn", DECISIONS / "check-quote.form")}
        files["guarded.bpmn"] = (MODELS / "guarded.bpmn").read_text().replace('"guarded-work"', '"=kind"')
        files["built-in.bpmn"] = (MODELS / "built-in.bpmn").read_text()
        files["instant.bpmn"] = process("instant", flows("start", "end"))
        files["plain.bundle.yaml"] = "{name: plain, steps: [{id: a, set: 1}]}"
        files["ruled.bpmn"] = ceremony("ruled", rules=RULES.replace("group:sales", "*"), region=True)
        files |= {"guests.schema.json": '{"type": "integer"}', "restaurant.service.yaml": RESTAURANTS}
        body = b"".join(form("resources", *file)[0].removesuffix(b"--part--\r\n") for file in files.items())
        deployed = self.admin.call("POST", "/v2/deployments", body + b"--part--\r\n", form("", "", "")[1])
        self.known["formKey"] = next(item["form"]["formKey"] for item in deployed["deployments"] if item.get("form"))
        self.admin.deploy({"retired.bundle.yaml": "{name: retired, steps: [{id: a, set: 1}]}"})
        retirement = b'--part\r\nContent-Disposition: form-data; name="retire"\r\n\r\nretired\r\n'
        body, content_type = form("resources", "retired.txt", "a")
        self.admin.call("POST", "/v2/deployments", retirement + body, content_type)
        self.admin.deploy(models())
        webhook = {"secret": "whsec_" + base64.b64encode(HOOK_KEY).decode()}
        self.admin.call("PUT", f"{OWN}/schedules/hooked", {"processDefinitionId": "instant", "webhook": webhook})
        # It lacks the input, so its event becomes a dead letter.
        self.admin.deploy({"needy.bundle.yaml": "{name: needy, inputs: {a: string}, steps: [{id: b, set: 1}]}"})
        self.admin.call("PUT", f"{OWN}/schedules/needy", {"processDefinitionId": "needy", "message": {"name": "needy"}})
        self.post("/v2/messages/publication", name="needy")
        ruled = {"processDefinitionId": "ruled", "variables": {"budget": 1}}
        key = self.callers["developer"].call("POST", "/v2/process-instances", ruled)["processInstanceKey"]
        self.post(f"{OWN}/process-instances/{key}/variables", variables={"a": 1}, reason="a")
        self.post(f"/v2/jobs/{self.first('/v2/jobs', processInstanceKey=key)['jobKey']}/completion")
        job = self.start_job("built-in", "lock", arguments={})
        lease = {"jobLeaseToken": job["jobLeaseToken"]}
        self.post(f"{OWN}/jobs/{job['jobKey']}/lock", **lease, name="sample")
        self.post(f"{OWN}/jobs/{job['jobKey']}/log", **lease, entries=[{"sequence": 1, "text": "a"}])
        self.post(f"{OWN}/jobs/{job['jobKey']}/whole-log", **lease, offset=0, length=1, frames="AAAA")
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
        self.post("/v2/process-instances", processDefinitionId="failing")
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
            for kind in ("group", "role")
        }
        makers["tenants"] = ("POST", "/v2/tenants", {"tenantId": "sample", "name": "a", "adoptData": True})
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
            "subscriptions": ("PUT", f"{OWN}/subscriptions/sample", {}),
            "secrets": ("PUT", f"{OWN}/secrets/sample", {"value": "a value"}),
            "plugins": ("POST", f"{OWN}/plugins", self.package(), "application/zip"),
        }

    @staticmethod
    def package(name="sample"):
        return zipped({"plugin.json": json.dumps(PLUGIN | {"id": name}), "page.html": "a"})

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
