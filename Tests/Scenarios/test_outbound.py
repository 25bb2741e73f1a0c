"""Where a node sends its own requests, and what jobs show of the secrets that they send."""

import base64
import html
import json
import os
import quopri
import random
import unittest
import urllib.parse
from pathlib import Path
from xml.sax.saxutils import escape

from connectors import REST, ConnectorCase, Echo, model, properties
from harness import LONG, SEED, Thalweg, long, past_release, start_thalweg, temporary_folder

NOTE = "contained a credential"
# So many characters of a longer secret are hidden even without the rest.
HIDDEN_PREFIX = 64
# Has the form of a token, which is enough to have the keys fetched.
TOKEN = ".".join(base64.urlsafe_b64encode(part).decode().rstrip("=") for part in (b'{"alg":"RS256"}', b"{}", b"s" * 256))


def deploy_webhook(api, name, address):
    settings = {"type": "io.camunda:webhook:1", "context": name, "auth.type": "JWT", "auth.jwt.jwkUrl": address}
    settings["auth.jwt.audience"] = "hooks"
    start = properties({f"inbound.{key}": text for key, text in settings.items()})
    api.deploy({f"{name}.bpmn": model(name, f'<startEvent id="start">{start}</startEvent>')})


def fetches_keys(api, name, server):
    """Whether a call of the webhook makes the node send a request to the server."""
    before = len(server.requests)
    api.authorization = f"Bearer {TOKEN}"
    status, problem = api.send("POST", f"/inbound/{name}", {})
    api.authorization = None
    assert status == 503, problem
    return len(server.requests) > before


def in_json(text, **options):
    return json.dumps(text, **options)[1:-1]


ESCAPES = {
    "plain": lambda text: text,
    "JSON": lambda text: in_json(text, ensure_ascii=False),
    "JSON in ASCII": in_json,
    "JSON of PHP": lambda text: in_json(text).replace("/", "\\/"),
    "JSON of .NET": lambda text: "".join(f"\\u{ord(c):04X}" if c in "+&<>'\"" else in_json(c) for c in text),
    "JSON in JSON": lambda text: in_json(in_json(text).replace("/", "\\/")),
    "URL": urllib.parse.quote,
    "form": urllib.parse.quote_plus,
    "URL in a URL": lambda text: urllib.parse.quote(urllib.parse.quote(text, safe="")),
    "every byte": lambda text: "".join(f"%{byte:02x}" for byte in text.encode()),
    "HTML": html.escape,
    "XML in ASCII": lambda text: escape(text).encode("ascii", "xmlcharrefreplace").decode(),
    "Python": lambda text: ascii(text)[1:-1],
    "Python bytes": lambda text: repr(text.encode())[2:-1],
    "SQL": lambda text: text.replace("'", "''"),
    "quoted-printable": lambda text: quopri.encodestring(text.encode()).decode().replace("=\n", ""),
    "read as Latin-1": lambda text: text.encode().decode("latin-1"),
    "hexadecimal": lambda text: text.encode().hex(),
    "Base64": lambda text: base64.b64encode(text.encode()).decode(),
}


class OutboundTests(ConnectorCase):
    @classmethod
    def setUpClass(cls):
        cls.pager = Echo(cls.addClassCleanup)
        hook = {"type": "webhook", "secret": "whsec_" + "A" * 32, "user": "ada", "password": "a:b"}
        channels = [
            hook | {"name": "hook", "url": cls.pager.url + "/hook", "minimumSeverity": "critical"},
            {"name": "manager", "type": "alertmanager", "url": f"http://bo:c%40d@{cls.pager.host}"},
        ]
        alarms = temporary_folder(cls.addClassCleanup) / "alarms.json"
        alarms.write_text(json.dumps({"channels": channels}))
        cls.thalweg = start_thalweg(cls.addClassCleanup, options=["--camunda-connectors", "--alarms", str(alarms)])

    def setUp(self):
        self.server = Echo(self.addCleanup)

    def log(self):
        return "".join(entry["text"] for entry in self.search("/thalweg/v1/job-logs"))

    def test_a_private_key_address_is_refused(self):
        for name, address in [("literal", self.server.url), ("named", self.server.url.replace("127.0.0.1", "localhost"))]:
            deploy_webhook(self.thalweg.api, name, address)
            self.assertFalse(fetches_keys(self.thalweg.api, name, self.server))
        self.assertIn("--webhook-allow-network 127.0.0.1", self.thalweg.log())

    def test_a_secret_in_a_key_address_goes_only_to_its_hosts(self):
        other = Echo(self.addCleanup)
        self.set_secret("BOUND", "bound-value", hosts=[self.server.host])
        self.set_secret("WILD", "wild-value", hosts=["*"])
        for name, server, secret, is_sent in [
            ("own", self.server, "BOUND", True),
            ("other", other, "BOUND", False),
            ("wild", other, "WILD", False),
        ]:
            deploy_webhook(self.thalweg.api, name, f"{server.url}/keys?of={{{{secrets.{secret}}}}}")
            self.assertEqual(fetches_keys(self.thalweg.api, name, server), is_sent, name)
        self.assertEqual(self.server.requests[0]["query"], {"of": "bound-value"})

    def test_alarm_channels_reach_private_addresses_and_log_in(self):
        for channel, path, login in [("hook", "/hook", b"ada:a:b"), ("manager", "/api/v2/alerts", b"bo:c@d")]:
            self.thalweg.cli("alarms", "test", channel)
            request = next(request for request in self.pager.requests if request["path"] == path)
            self.assertEqual(request["headers"]["authorization"], "Basic " + base64.b64encode(login).decode())

    def test_an_echo_is_hidden_however_it_is_escaped(self):
        generator = random.Random(SEED)
        for _ in range(30 if LONG else 3):
            pieces = generator.choices([*"/+&<>'\"\\%= ü€😀", "%41", "&amp;", "\\n", "q7", "Z"], k=8)
            secret = generator.choice(["k", "/", "ü"]) + "".join(pieces) + "Lm93vRt2"
            self.set_secret("ECHOED", secret)
            echoes = {name: f"[{write(secret)}]" for name, write in ESCAPES.items()}
            is_long = len(urllib.parse.quote(secret)) > HIDDEN_PREFIX
            near = f"{secret[:4]}x{secret[5:]}" if is_long else secret[:-1] + "3"
            others = {name: f"[{write(near)}]" for name, write in ESCAPES.items() if name != "Base64"}
            inner = [base64.urlsafe_b64encode(f"{user}:{secret}!".encode()).decode() for user in ("a", "ab", "abc")]
            url = self.server.serve("/data", {"echoes": echoes, "others": others, "inner": inner})
            body = self.complete(REST, {"url": url, "queryParameters": '={key: "{{secrets.ECHOED}}"}'})["result"]["body"]
            self.assertEqual(body["echoes"], dict.fromkeys(ESCAPES, "[***]"), secret)
            self.assertEqual(body["others"], others, secret)
            for text in body["inner"]:
                self.assertRegex(text, r"^[\w-]{2,6}\*\*\*[\w=-]{0,6}$", secret)
            self.assertEqual(self.log().count(NOTE), 1)

    def test_the_start_of_a_long_secret_is_hidden_without_its_end(self):
        for secret in ["Lm93vRt2" * 10, "k" + "😀" * 6 + "Lm93vRt2"]:
            self.set_secret("ECHOED", secret)
            start = urllib.parse.quote(secret)[:HIDDEN_PREFIX]
            url = self.server.serve("/data", [f"{start}...", f"{start[:-1]}..."])
            result = self.complete(REST, {"url": url, "queryParameters": '={key: "{{secrets.ECHOED}}"}'})["result"]
            self.assertEqual(result["body"], ["***...", f"{start[:-1]}..."], secret)
            self.assertEqual(self.log().count(NOTE), 1)

    def test_the_failure_of_an_http_job_has_no_echo(self):
        secret = "Zk41/Lm93vRt2+ü"
        self.server.serve("/refusal", f'"unknown key {ESCAPES["JSON of PHP"](secret)}"'.encode())
        self.thalweg.set_connection("shop", "http", {"url": self.server.url, "auth": "basic", "user": "a"}, {"password": secret})
        bundle = "name: refused\nsteps:\n  - http: {connection: shop, url: 'refusal?status=401'}\n"
        (incident,) = self.thalweg.run_bundle(bundle, check=False)["incidents"]
        self.assertIn('"unknown key ***"', incident["errorMessage"])

    def test_ordinary_data_is_not_rewritten(self):
        for name, value in [("ACCOUNT", "acme"), ("WORD", "test"), ("PIN", "4711"), ("PATH_KEY", "k3y5")]:
            self.set_secret(name, value)
        data = {"mail": "bo@acme.example", "state": "latest contest", "order": 9047110}
        self.server.serve("/acme/users", data)
        inputs = {"url": self.server.url + "/{{secrets.ACCOUNT}}/users"}
        inputs |= {"headers": '={a: "{{secrets.WORD}}", b: "{{secrets.PIN}}"}'}
        self.assertEqual(self.complete(REST, inputs)["result"]["body"], data)
        self.assertNotIn(NOTE, self.log())
        self.server.serve("/acme/users", ["sent%20test", "pin=4711&"])
        accepted = {"resultVariable": "result", "accept": "masked-data"}
        self.assertEqual(self.complete(REST, inputs, accepted)["result"]["body"], ["sent%20***", "pin=***&"])
        inputs = {"url": self.server.url + "/{{secrets.PATH_KEY}}"}
        self.assertEqual(self.complete(REST, inputs, accepted)["result"]["body"]["path"], "/***")

    def test_a_short_password_in_the_data_fails_the_step_instead_of_changing_the_data(self):
        mails = ["anna@acme.example", "bert@other.example"]
        self.server.serve("/mails", mails, ("Content-Type", "application/json"))
        settings = {"url": self.server.url, "auth": "basic", "user": "batch"}
        step = "name: mails\noutputs: {body: =got.body}\nsteps:\n  - id: got\n    http: {connection: crm, url: %s}\n"
        self.thalweg.set_connection("crm", "http", settings, {"password": "acme"})
        (incident,) = self.thalweg.run_bundle(step % "mails", check=False)["incidents"]
        self.assertRegex(incident["errorMessage"], "also a password .* 16 bytes or more.*masked-data")
        # The whole login is long enough to be no data.
        self.assertIn('"Basic ***"', self.thalweg.run_bundle(step % "echo")["outputs"]["body"])
        self.thalweg.set_connection("crm", "http", settings, {"password": "acme-k3Jd8sLq0Zr7"})
        self.assertEqual(self.thalweg.run_bundle(step % "mails")["outputs"]["body"], mails)


@long
class OlderModelTests(unittest.TestCase):
    def test_an_older_model_keeps_its_private_key_address(self):
        older = os.environ.get("THALWEG_OLDER_BINARY") or past_release("0.2.0")
        thalweg = Thalweg(temporary_folder(self.addCleanup), options=["--camunda-connectors"], runner=False)
        self.addCleanup(thalweg.kill)
        server, current = Echo(self.addCleanup), thalweg.binary
        deploy_webhook(thalweg.boot_with(Path(older)).api, "old", server.url + "/keys")
        thalweg.stop()
        thalweg.boot_with(current)
        self.assertTrue(fetches_keys(thalweg.api, "old", server))
        self.assertRegex(thalweg.log(), "older model.*--webhook-allow-network|--webhook-allow-network.*older model")
        deploy_webhook(thalweg.api, "new", server.url + "/keys")
        self.assertFalse(fetches_keys(thalweg.api, "new", server))
