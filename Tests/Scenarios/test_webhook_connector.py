"""Camunda's webhook connector."""

import base64
import hmac
import http.client
import json
import random
import subprocess
import time
import urllib.request

from connectors import ConnectorCase, Echo, model, multipart, properties
from harness import LONG, SEED, long, start_thalweg, temporary_folder, wait_for

KEY = "key-of-the-sender"


def webhook(context, settings):
    """What Camunda's template writes, with these changes."""
    usual = {"inbound.type": "io.camunda:webhook:1", "inbound.context": context, "inbound.method": "any"}
    usual |= {"inbound.shouldValidateHmac": "disabled", "inbound.auth.type": "NONE", "activationCondition": ""}
    return properties(usual | {"resultVariable": "call"} | settings)


def encoded(data):
    return base64.urlsafe_b64encode(data if isinstance(data, bytes) else json.dumps(data).encode()).decode().rstrip("=")


class Issuer:
    """Signs tokens with a new Ed25519 key."""

    def __init__(self, add_cleanup):
        self.folder = temporary_folder(add_cleanup)
        self.openssl("genpkey -algorithm ed25519 -out key")
        public = self.openssl("pkey -in key -pubout -outform DER")[-32:]
        self.keys = {"keys": [{"kty": "OKP", "crv": "Ed25519", "kid": "one", "x": encoded(public)}]}

    def openssl(self, arguments):
        return subprocess.run(["openssl", *arguments.split()], cwd=self.folder, capture_output=True, check=True).stdout

    def token(self, claims):
        signed = f"{encoded({'alg': 'EdDSA', 'kid': 'one'})}.{encoded(claims)}"
        (self.folder / "signed").write_text(signed)
        return f"{signed}.{encoded(self.openssl('pkeyutl -sign -rawin -inkey key -in signed'))}"


class WebhookTests(ConnectorCase):
    @classmethod
    def setUpClass(cls):
        options = ["--camunda-connectors", "--groups", "2", "--webhook-allow-network", "127.0.0.1"]
        cls.thalweg = start_thalweg(cls.addClassCleanup, options=options, runner=False)

    def deploy(self, name, settings, context=None):
        start = f'<startEvent id="start">{webhook(context or name, settings)}</startEvent>'
        return self.thalweg.api.deploy({f"{name}.bpmn": model(name, start)})

    def call(self, path, body=b"{}", method="POST", headers=None):
        connection = http.client.HTTPConnection(self.thalweg.api.url.removeprefix("http://"))
        self.addCleanup(connection.close)
        connection.request(method, f"/inbound/{path}", body, {"Content-Type": "application/json"} | (headers or {}))
        self.response = connection.getresponse()
        self.text = self.response.read().decode()
        return self.response.status

    def started(self, *arguments, **options):
        self.assertEqual(self.call(*arguments, **options), 200, self.text)
        self.instance = str(json.loads(self.text)["processInstanceKey"])
        return self.variables()

    def instances(self, name):
        return self.thalweg.api.search("/v2/process-instances", processDefinitionId=name)

    def test_a_start_event(self):
        settings = {"inbound.method": "post", "activationCondition": '=request.body.state = "new"'}
        self.deploy("plain", settings | {"resultExpression": "={id: request.body.id, from: request.params.from}"})
        headers = {"X-Event": "order", "Cookie": "session=1", "Authorization": "Bearer user"}
        variables = self.started("plain?from=a+b%21", b'{"state": "new", "id": 7.0}', headers=headers)
        self.assertEqual(repr((variables["id"], variables["from"])), repr((7, "a b!")))
        self.assertIsInstance(variables["call"]["request"]["body"]["id"], float)
        seen = variables["call"]["request"]["headers"]
        self.assertEqual([seen.get(name.lower()) for name in headers], ["order", None, None])
        form = {"Content-Type": "application/x-www-form-urlencoded"}
        self.assertEqual(self.started("plain", b"state=new&id=%C3%A4", headers=form)["id"], "ä")
        refused = [self.call("plain"), self.call("plain", method="PUT"), self.call("plain", b"{"), self.call("absent")]
        self.assertEqual(refused + [self.call("plain?tenantId=north")], [422, 405, 400, 404, 404])
        self.assertEqual(len(self.instances("plain")), 2)
        self.assertEqual((self.call("plain", method="PUT"), self.response.headers["Allow"]), (405, "POST"))

    def test_messages(self):
        key = {"correlationKeyExpression": "=request.body.id", "messageTtl": "PT1H"}
        first = key | {"messageIdExpression": "=request.body.id", "resultExpression": "={id: request.body.id}"}
        first |= {"activationCondition": '=request.body.kind = "order"'}
        second = key | {"activationCondition": '=request.body.kind = "payment"', "consumeUnmatchedEvents": "true"}
        body = f"""<startEvent id="start">{webhook("shop", first)}<messageEventDefinition messageRef="a"/></startEvent>
          <sequenceFlow id="flow" sourceRef="start" targetRef="wait"/>
          <intermediateCatchEvent id="wait">{webhook("shop", second)}<messageEventDefinition messageRef="b"/>
          </intermediateCatchEvent>"""
        roots = """<message id="a" name="5e0c6f5e"/><message id="b" name="9d1b22aa">
          <extensionElements><zeebe:subscription correlationKey="=id"/></extensionElements></message>"""
        self.thalweg.api.deploy({"messages.bpmn": model("messages", body, roots)})
        for kind, fields in [("order", 2), ("order", 0), ("other", 0), ("payment", 2)]:
            self.assertEqual(self.call("shop", json.dumps({"kind": kind, "id": 31})), 200, self.text)
            self.assertEqual(len(json.loads(self.text)), fields)
        (instance,) = wait_for("the instance", lambda: self.instances("messages"))
        self.instance = instance["processInstanceKey"]
        self.assertEqual(self.variables()["call"]["request"]["body"]["kind"], "payment")
        self.assertEqual(self.call("shop", b'{"kind": "payment"}'), 422)

    def deploy_waiting(self, name, message, settings=None):
        """A process that waits for a job, and then for the webhook."""
        settings = {"correlationKeyExpression": "=request.body.id"} | (settings or {})
        body = f"""<startEvent id="start"/><sequenceFlow id="one" sourceRef="start" targetRef="ask"/>
          <serviceTask id="ask"><extensionElements><zeebe:taskDefinition type="ask"/></extensionElements></serviceTask>
          <sequenceFlow id="two" sourceRef="ask" targetRef="wait"/>
          <receiveTask id="wait" messageRef="a">{webhook(name, settings)}</receiveTask>"""
        subscription = '<extensionElements><zeebe:subscription correlationKey="=id"/></extensionElements>'
        self.thalweg.api.deploy({f"{name}.bpmn": model(name, body, f'<message id="a" name="{message}">{subscription}</message>')})

    def start_waiting(self, name, order):
        body = {"processDefinitionId": name, "variables": {"id": order}}
        return self.thalweg.api.call("POST", "/v2/process-instances", body)["processInstanceKey"]

    def advance(self, instance):
        self.instance = instance
        self.thalweg.api.call("POST", f"/v2/jobs/{self.search('/v2/jobs')[0]['jobKey']}/completion", {})

    def await_subscriptions(self, name, count):
        wait_for("the subscriptions", lambda: len(self.thalweg.api.search("/v2/message-subscriptions", processDefinitionId=name)) == count)

    def test_failed_expressions_are_listed_with_the_instance(self):
        def failures():
            return [(row["elementId"], row["place"]) for row in self.search("/thalweg/v1/failed-expressions")]

        settings = {"resultExpression": "={gross: request.body.id * 1.19}"}
        self.deploy("failing", settings)
        self.assertIsNone(self.started("failing", b'{"id": "a"}')["gross"])
        self.assertEqual(failures(), [("start", "gross in resultExpression")])
        self.deploy_waiting("failed", "failed", settings)
        self.advance(self.start_waiting("failed", "a"))
        self.await_subscriptions("failed", 1)
        self.assertEqual(self.call("failed", b'{"id": "a"}'), 200, self.text)
        self.assertEqual(failures(), [("wait", "gross in resultExpression")])
        for mode in ("asynchronous", "synchronous"):
            more = {"correlationKeyExpression": "=request.body.id", "synchronousResponse": str(mode == "synchronous").lower()}
            body = f'<startEvent id="start">{webhook(mode, settings | more)}<messageEventDefinition messageRef="a"/></startEvent>'
            self.thalweg.api.deploy({f"{mode}.bpmn": model(mode, body, f'<message id="a" name="{mode}"/>')})
            self.assertEqual(self.call(mode, b'{"id": "a"}'), 200, self.text)
            self.instance = wait_for("the instance", lambda mode=mode: self.instances(mode))[0]["processInstanceKey"]
            self.assertEqual(failures(), [("start", "gross in resultExpression")])

    def test_older_versions_get_their_callbacks(self):
        self.deploy_waiting("renamed", "first")
        waiting, early = self.start_waiting("renamed", "a"), self.start_waiting("renamed", "b")
        self.advance(waiting)
        self.deploy_waiting("renamed", "second")
        self.deploy_waiting("renamed", "third")
        new = self.start_waiting("renamed", "c")
        self.advance(new)
        self.await_subscriptions("renamed", 2)
        path, conditions = "/v2/process-definitions/statistics/message-subscriptions", {"processDefinitionId": "renamed"}
        first = self.thalweg.api.call("POST", path, {"filter": conditions, "page": {"limit": 1}})
        rest = self.thalweg.api.call("POST", path, {"filter": conditions, "page": {"after": first["page"]["endCursor"]}})
        counts = {"processDefinitionId": "renamed", "tenantId": "<default>", "activeSubscriptions": 1, "processInstancesWithActiveSubscriptions": 1}
        keys = sorted({row["processDefinitionKey"] for row in self.instances("renamed")})
        self.assertEqual(first["items"] + rest["items"], [counts | {"processDefinitionKey": key} for key in keys])
        for order in "abc":
            self.assertEqual(self.call("renamed", json.dumps({"id": order})), 200, self.text)
        self.advance(early)
        for self.instance, order in [(waiting, "a"), (early, "b"), (new, "c")]:
            self.assertEqual(self.variables()["call"]["request"]["body"], {"id": order})

    def test_changed_and_migrated_instances_get_their_callbacks(self):
        api = self.thalweg.api
        self.deploy_waiting("redrawn", "before")
        # Two of each, so that both groups have one.
        instances = [self.start_waiting("redrawn", order) for order in "abcd"]
        for instance in instances[2:]:
            edit = {"operation": "INSERT", "elementId": "extra", "after": "ask"}
            api.call("POST", f"/thalweg/v1/process-instances/{instance}/changes", {"reason": "a", "edits": [edit]})
        for instance in instances + instances[2:]:
            (job,) = api.search("/v2/jobs", processInstanceKey=instance, state="CREATED")
            api.call("POST", f"/v2/jobs/{job['jobKey']}/completion", {})
        self.await_subscriptions("redrawn", 4)
        self.deploy_waiting("redrawn", "after")
        old, new = sorted(row["processDefinitionKey"] for row in api.search("/v2/process-definitions", processDefinitionId="redrawn") if row["version"] > 0)
        for instance in instances[:2]:
            mappings = [{"sourceElementId": "wait", "targetElementId": "wait"}]
            api.call("POST", f"/v2/process-instances/{instance}/migration", {"targetProcessDefinitionKey": new, "mappingInstructions": mappings})
        api.call("POST", f"/v2/resources/{old}/deletion", {})
        # The private versions go first, since they alone still have the old name.
        for self.instance, order in reversed(list(zip(instances, "abcd"))):
            self.assertEqual(self.call("redrawn", json.dumps({"id": order})), 200, self.text)
            self.assertEqual(self.variables()["call"]["request"]["body"], {"id": order})

    def test_the_latest_version_guards_a_message_that_it_shares(self):
        self.deploy_waiting("guarded", "shared")
        self.advance(self.start_waiting("guarded", "a"))
        key = {"inbound.auth.type": "APIKEY", "inbound.auth.apiKeyLocator": "=request.body.key", "inbound.auth.apiKey": "right"}
        self.deploy_waiting("guarded", "shared", key)
        self.assertEqual([self.call("guarded", json.dumps({"id": "a", "key": key})) for key in ("wrong", "right")], [401, 200])
        self.variables()

    def test_synchronous_responses(self):
        self.deploy("now", {"synchronousResponse": "true", "resultVariable": "", "resultExpression": "={id: request.body.id}"})
        self.assertEqual((self.call("now", b'{"id": 7}'), json.loads(self.text)["variables"]), (200, {"id": 7}))
        self.deploy_waiting("taken", "taken", {"synchronousResponse": "true"})
        self.assertEqual(self.call("taken", b'{"id": "a"}'), 404)
        self.advance(self.start_waiting("taken", "a"))
        # The group of the correlation key learns of the subscription a moment after the instance's group.
        wait_for("the subscription", lambda: self.call("taken", b'{"id": "a"}') != 404)
        self.assertEqual(self.response.status, 200, self.text)
        self.assertEqual(str(json.loads(self.text)["processInstanceKey"]), self.instance)

    def test_a_message_outlasts_the_suspension_of_its_instance(self):
        for name, settings in [("paused", {"messageTtl": "PT0S"}), ("paused-now", {"synchronousResponse": "true"})]:
            self.deploy_waiting(name, name, settings)
            self.advance(self.start_waiting(name, "a"))
            self.await_subscriptions(name, 1)
            self.thalweg.cli("suspend", "--process", name, "--keep-signals", "--yes")
            self.assertEqual(self.call(name, b'{"id": "a"}'), 200, self.text)
            self.assertEqual([row["state"] for row in self.instances(name)], ["SUSPENDED"])
            self.thalweg.cli("resume", "--process", name, "--yes")
            wait_for("the end", lambda name=name: self.instances(name)[0]["state"] == "COMPLETED")

    def test_large_bodies_and_uploads(self):
        self.deploy("large", {"resultVariable": "", "resultExpression": "={body: request.body, files: documents}"})
        body = {"rows": [{"id": number, "text": "a" * 600} for number in range(5_000)]}
        self.assertEqual(self.call("large", json.dumps(body)), 200, self.text)
        self.instance = str(json.loads(self.text)["processInstanceKey"])
        (row,) = wait_for("the variable", lambda: self.search("/v2/variables", name="body"))
        self.assertEqual(json.loads(self.thalweg.api.call("GET", f"/v2/variables/{row['variableKey']}")["value"]), body)
        chance = random.Random(SEED)
        files = [("scan", f"größe {size}.bin", chance.randbytes(size)) for size in (0, 100, 300_000)]
        body, kind = multipart(("note", None, "ä".encode()), *files, ("tag", None, b"a"), ("tag", None, b"b"), ("none", "", b""))
        variables = self.started("large", body, headers={"Content-Type": kind})
        self.assertEqual(variables["body"], {"note": "ä", "tag": ["a", "b"]})
        for document, (_, name, content) in zip(variables["files"], files, strict=True):
            with urllib.request.urlopen(f"{self.thalweg.api.url}/v2/documents/{document['documentId']}") as response:
                self.assertEqual((document["metadata"]["fileName"], response.read()), (name, content))
        self.deploy("large", {"inbound.auth.type": "BASIC", "inbound.auth.username": "a", "inbound.auth.password": "b"})
        self.assertEqual([self.call("large", data, headers={"Content-Type": kind}) for data in (body, body[:-20])], [401, 400])
        self.assertEqual(len(self.thalweg.api.search("/thalweg/v1/objects", collection="documents")), len(files))

    def test_signatures(self):
        body = b'{"a":  1}'
        signed = {"inbound.shouldValidateHmac": "enabled", "inbound.hmacHeader": "X-Signature"}
        for bits, key in [(1, KEY), (256, "k" * 65), (512, "k" * 65)]:
            self.set_secret("HMAC", key)
            self.deploy("signed", signed | {"inbound.hmacAlgorithm": f"sha_{bits}", "inbound.hmacSecret": "{{secrets.HMAC}}"})
            digest = hmac.digest(key.encode(), body, f"sha{bits}")
            for text in (digest.hex(), f"sha{bits}={digest.hex()}", base64.b64encode(digest).decode()):
                self.assertEqual(self.call("signed", body, headers={"X-Signature": text}), 200, self.text)
            self.assertEqual(self.call("signed", b'{"a": 1}', headers={"X-Signature": digest.hex()}), 401)
        self.assertEqual([self.call("signed", body), self.call("signed", body, headers={"X-Signature": ""})], [401, 401])
        self.assertEqual(len(self.instances("signed")), 9)

    def test_credentials(self):
        self.set_secret("KEY", KEY)
        settings = {"inbound.auth.type": "APIKEY", "inbound.auth.apiKeyLocator": "=request.headers.key"}
        self.deploy("keyed", settings | {"inbound.auth.apiKey": "{{secrets.KEY}}"})
        self.assertEqual(self.started("keyed", headers={"Key": KEY})["call"]["request"]["headers"]["key"], "***")
        self.assert_not_stored(KEY)
        self.assertEqual([self.call("keyed"), self.call("keyed", headers={"Key": "{{secrets.KEY}}"})], [401, 401])
        self.deploy("keyed", settings | {"inbound.auth.apiKey": "=camunda.secrets.KEY"})
        self.assertEqual([self.call("keyed", headers={"Key": key}) for key in (KEY, "camunda.secrets.KEY")], [200, 401])
        self.deploy("keyed", settings | {"inbound.auth.apiKey": "{{secrets.UNSET}}"})
        self.assertEqual(self.call("keyed", headers={"Key": ""}), 503)
        basic = {"inbound.auth.type": "BASIC", "inbound.auth.username": "ada", "inbound.auth.password": "{{secrets.KEY}}"}
        self.deploy("keyed", basic)
        for password, status in [(KEY, 200), ("wrong", 401)]:
            login = "Basic " + base64.b64encode(f"ada:{password}".encode()).decode()
            self.assertEqual(self.call("keyed", headers={"Authorization": login}), status)
        self.deploy("keyed", {"inbound.auth.type": "JWT"})
        self.assertEqual(self.call("keyed"), 501)
        self.assertEqual(len(self.instances("keyed")), 3)

    def test_the_payload_keeps_the_user_name_and_loses_the_password(self):
        for name, value in [("USER", "ada@example.com"), ("KEY", KEY)]:
            self.set_secret(name, value)
        body = {"by": "ada@example.com"}
        basic = {"inbound.auth.type": "BASIC", "inbound.auth.username": "{{secrets.USER}}"}
        self.deploy("masked", basic | {"inbound.auth.password": "{{secrets.KEY}}"})
        login = base64.b64encode(f"ada@example.com:{KEY}".encode()).decode()
        headers = {"Authorization": f"Basic {login}", "X-Forwarded-Login": login}
        request = self.started("masked", json.dumps(body | {"repeated": KEY}), headers=headers)["call"]["request"]
        self.assertEqual(request["body"], body | {"repeated": "***"})
        self.assert_not_stored(KEY, login)

    def test_a_short_password_stays_in_the_body_where_it_may_be_data(self):
        self.set_secret("WORD", "acme")
        basic = {"inbound.auth.type": "BASIC", "inbound.auth.username": "ada"}
        self.deploy("short", basic | {"inbound.auth.password": "{{secrets.WORD}}"})
        headers = {"Authorization": "Basic " + base64.b64encode(b"ada:acme").decode(), "X-Password": "acme"}
        body = {"mail": "anna@acme.example"}
        request = self.started("short", json.dumps(body), headers=headers)["call"]["request"]
        self.assertEqual((request["body"], request["headers"]["x-password"]), (body, "***"))

    def test_tokens(self):
        issuer, stranger, server = Issuer(self.addCleanup), Issuer(self.addCleanup), Echo(self.addCleanup)

        def deploy(**settings):
            self.deploy("token", {"inbound.auth.type": "JWT"} | {f"inbound.auth.jwt.{key}": text for key, text in settings.items()})

        def status(token):
            return self.call("token", headers={"Authorization": f"Bearer {token}"})

        self.set_secret("KEYS", server.serve("/keys", issuer.keys))
        roles = {"permissionsExpression": '=if boss = true then ["a", "b"] else roles', "requiredPermissions": '=["a", "b"]'}
        deploy(jwkUrl="{{secrets.KEYS}}", issuer="shop", audience="hooks", **roles)
        good = {"iss": "shop", "aud": ["hooks"], "exp": time.time() + 3600, "roles": ["b", "c", "a"]}
        token = issuer.token(good)
        self.started("token", headers={"Authorization": f"Bearer {token}", "X-Forwarded-Access-Token": token})
        self.assert_not_stored(token)
        for change, expected in [
            ({"roles": [], "boss": True}, 200),
            ({"roles": ["a"]}, 403),
            ({"roles": None}, 403),
            ({"exp": 1}, 401),
            ({"exp": "never"}, 401),
            ({"nbf": good["exp"]}, 401),
            ({"iss": "other"}, 401),
            ({"aud": "other"}, 401),
        ]:
            self.assertEqual(status(issuer.token(good | change)), expected, change)
        unsigned = f"{encoded({'alg': 'none'})}.{encoded(good)}."
        self.assertEqual([status(stranger.token(good)), status(unsigned), status("a.b"), self.call("token")], [401] * 4)
        self.assertEqual(len(self.instances("token")), 2)
        # A signature alone does not say that a token is meant for this webhook.
        for settings, expected in [({}, 501), ({"requiredPermissions": "=[]"}, 501), ({"issuer": "shop"}, 200)]:
            deploy(jwkUrl=f"{server.url}/keys", **settings)
            self.assertEqual(status(issuer.token({"iss": "shop"})), expected, settings)
        deploy(jwkUrl=server.serve("/none", {"keys": []}), audience="hooks")
        self.assertEqual(status(token), 503)
        # An address is never read as a path.
        (issuer.folder / "keys").write_text(json.dumps(issuer.keys))
        self.set_secret("KEYS", str(issuer.folder / "keys"))
        for address, expected in [(str(issuer.folder / "keys"), 501), ("{{secrets.KEYS}}", 503)]:
            deploy(jwkUrl=address, audience="hooks")
            self.assertEqual(status(token), expected)

    def test_responses(self):
        reply = """={statusCode: 201, body: "<b>" + correlation.tenantId,
            headers: {"Content-Type": "text/html", "X-Id": 1, "X-Split": "a\\r\\nb: c", "Set-Cookie": "a=b"}}"""
        check = "=if request.params.challenge != null then {body: {echo: request.params.challenge}} else null"
        self.deploy("replies", {"inbound.responseExpression": reply, "inbound.verificationExpression": check})
        self.assertEqual((self.call("replies?challenge=x", None, "GET"), self.text), (200, '{"echo":"x"}'))
        self.assertEqual(self.instances("replies"), [])
        self.assertEqual((self.call("replies"), self.text), (201, "<b><default>"))
        names = ["Content-Type", "X-Id", "X-Split", "Set-Cookie"]
        self.assertEqual([self.response.headers[name] for name in names], ["text/html", "1", None, None])
        self.assertIn("sandbox", self.response.headers["Content-Security-Policy"])

    def test_deployments_and_deletions_take_effect_at_once(self):
        self.deploy("moving", {}, "old")
        self.assertEqual(self.call("old"), 200)
        self.deploy("rival", {}, "new")
        self.assertIn("belongs to the process 'rival'", str(self.deploy("moving", {}, "new")["warnings"]))
        self.assertEqual([self.call("old"), self.call("new")], [404, 200])
        wait_for("the end", lambda: self.thalweg.api.search("/v2/process-instances", processDefinitionId="rival", state="COMPLETED"))
        (rival,) = self.thalweg.api.search("/v2/process-definitions", processDefinitionId="rival")
        self.thalweg.api.call("POST", f"/v2/resources/{rival['processDefinitionKey']}/deletion", {})
        self.assertEqual(self.call("new"), 200)
        self.assertEqual([len(self.instances(name)) for name in ("rival", "moving")], [1, 2])

    @long
    def test_a_tenant_on_a_server_with_login(self):
        self.thalweg = start_thalweg(self.addCleanup, options=["--camunda-connectors", "--auth", "--multi-tenancy"])
        api = self.thalweg.api
        api.call("POST", "/v2/setup/user", {"username": "root", "password": "a long password"})
        api.authorization = "Basic " + base64.b64encode(b"root:a long password").decode()
        self.thalweg.environment["THALWEG_TOKEN"] = api.call("POST", "/thalweg/v1/tokens", {})["token"]
        self.thalweg.cli("tenants", "create", "north")
        api.send("PUT", "/v2/tenants/north/users/root")
        key = {"correlationKeyExpression": "=request.body.id", "messageTtl": "PT1H"}
        first = {"inbound.auth.type": "APIKEY", "inbound.auth.apiKeyLocator": "=request.body.key"}
        first |= {"inbound.auth.apiKey": "{{secrets.KEY}}", "resultExpression": "={id: request.body.id}"}
        body = f"""<startEvent id="start">{webhook("start", first)}</startEvent>
          <sequenceFlow id="one" sourceRef="start" targetRef="wait"/>
          <receiveTask id="wait" messageRef="a">{webhook("receive", key)}</receiveTask>
          <sequenceFlow id="two" sourceRef="wait" targetRef="task"/><userTask id="task"/>
          <boundaryEvent id="stop" attachedToRef="task">{webhook("stop", key)}<messageEventDefinition messageRef="b"/>
          </boundaryEvent>"""
        subscription = '<extensionElements><zeebe:subscription correlationKey="=id"/></extensionElements>'
        roots = "".join(f'<message id="{name}" name="{name}">{subscription}</message>' for name in "ab")
        (self.thalweg.root / "north.bpmn").write_text(model("north", body, roots))
        self.thalweg.cli("deploy", "north.bpmn", "--tenant", "north")
        request = json.dumps({"id": "a", "key": KEY})
        self.set_secret("KEY", KEY)
        self.assertEqual([self.call("start", request), self.call("start?tenantId=north", request)], [404, 503])
        self.thalweg.cli("secrets", "set", "KEY", "--tenant", "north", input=KEY)
        self.assertEqual([self.call(f"{path}?tenantId=north", b'{"id": "a"}') for path in ("receive", "stop")], [200, 200])
        self.assertEqual(self.started("start?tenantId=north", request)["id"], "a")

    def test_mutated_requests_cause_no_server_error(self):
        self.deploy("fuzzed", {})
        chance, pieces = random.Random(SEED), ["%", "%ff", "%00", "&", "=", "+", "a", '"', "[" * 70, "{", "1e999"]
        for _ in range(2000 if LONG else 30):
            text = "".join(chance.choices(pieces, k=chance.randrange(6)))
            kind = chance.choice(["application/json", "application/x-www-form-urlencoded", "text/plain"])
            self.assertIn(self.call(f"fuzzed?{text}", text, headers={"Content-Type": kind}), (200, 400), text)
            self.doCleanups()
