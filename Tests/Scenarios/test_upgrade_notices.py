"""Before an upgrade from the last release, an operator learns what may change for the deployed bundles, models and connections."""

import base64
import json
import shutil
import subprocess
import unittest

from harness import Thalweg, binary_under_test, past_release, temporary_folder
from subscribers import Receiver

NIGHTLY = """name: nightly
strict: true
steps:
  - {id: export, shell: "grep x in.txt | sort"}
  - {id: plain, shell: date}
  - parallel:
      - file: {action: move, path: in.csv, to: done/in.csv}
      - {id: kept, file: {action: move, path: in.csv, to: done/in.csv, overwrite: keep-both}}
  - {id: copy, sync: {from: {connection: a, table: t}, to: {connection: b, table: t}, mode: changes, where: active}}
  - {id: mirror, sync: {from: {connection: a, table: t}, to: {connection: b, table: u}, deletes: true, where: active}}
"""
QUIET = "name: {}\nstrict: true\nsteps: [{{job: work}}]\n"
DRAWN = """<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:zeebe="http://camunda.org/schema/zeebe/1.0"
 targetNamespace="test"><process id="{}" isExecutable="true"><startEvent id="start"/>
<sequenceFlow id="flow" sourceRef="start" targetRef="find"/><serviceTask id="find"><extensionElements>
<zeebe:taskDefinition type="{}"/><zeebe:ioMapping>
<zeebe:input source='={{action: "query", collection: "orders", filter: wanted}}' target="with"/>
</zeebe:ioMapping></extensionElements></serviceTask></process></definitions>"""
HOOK = """<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:zeebe="http://camunda.org/schema/zeebe/1.0"
 targetNamespace="test"><process id="hook" isExecutable="true"><startEvent id="start"><extensionElements><zeebe:properties>
<zeebe:property name="inbound.type" value="io.camunda:webhook:1"/><zeebe:property name="inbound.context" value="a"/>
<zeebe:property name="inbound.auth.type" value="JWT"/><zeebe:property name="inbound.auth.jwt.jwkUrl" value="{{secrets.KEYS}}"/>
</zeebe:properties></extensionElements></startEvent></process></definitions>"""
ZONED = "name: zoned\nstrict: true\ntimeZone: Asia/Tokyo\nsteps: [{sql: {connection: local, query: select 1}}]\n"
LOGIN = {"database": "erp", "user": "ada"}
CONNECTIONS = {
    "local": ("postgres", LOGIN | {"host": "localhost"}),
    "remote": ("postgres", LOGIN | {"host": "db.invalid"}),
    "chosen": ("postgres", LOGIN | {"host": "db.invalid", "sslmode": "require", "timeZone": "UTC"}),
    "source": ("odbc", {"dsn": "erp", "timeZone": "UTC"}),
    "file": ("sqlite", {"path": "erp.db"}),
}
EXPECTED = [
    ("alarm-pattern", "pager", ["runs-failed"]),
    ("argument-null", "drawn", ["find"]),
    ("bundle-strict", "lenient", []),
    ("connection-dsn", "source", []),
    ("connection-tls", "remote", []),
    ("connection-utc", "local", []),
    ("connection-utc", "remote", []),
    ("connector-tls", "jdbc", ["find"]),
    ("job-once", "drawn", ["find"]),
    ("job-strict", "drawn", ["find"]),
    ("move-refused", "nightly", ["line 7"]),
    ("outcome-unknown", "nightly", ["export", "plain"]),
    ("query-whole", "drawn", ["find"]),
    ("query-zone", "zoned", []),
    ("schedule-times", "plain", []),
    ("schedule-times", "yearly", []),
    ("schedule-variables", "yearly", ["region"]),
    ("schedule-zone", "plain", []),
    ("schedule-zone", "yearly", []),
    ("script-stops", "nightly", ["export"]),
    ("server-own-user", "this server", []),
    ("sync-compares", "nightly", ["copy"]),
    ("sync-digits", "nightly", ["copy", "mirror"]),
    ("sync-keeps", "nightly", ["copy"]),
    ("sync-quarantine", "nightly", ["copy", "mirror"]),
    ("trigger-older-file", "arrivals", []),
    ("trigger-order", "arrivals", []),
    ("trigger-pattern-case", "arrivals", []),
    ("webhook-token", "hook", ["start"]),
]


def summary(report):
    return [(notice["change"], notice["name"], notice["places"]) for notice in report["mayChange"]]


class UpgradeNoticeTests(unittest.TestCase):
    def setUp(self):
        self.thalweg = Thalweg(temporary_folder(self.addCleanup), runner=False)
        self.addCleanup(self.thalweg.kill)
        self.installed = self.thalweg.root / "thalweg"
        shutil.copy(past_release("0.5.0"), self.installed)
        api = self.thalweg.boot_with(self.installed).api
        # Only the latest version counts, unless it is deleted.
        api.deploy({"repaired.bundle.yaml": NIGHTLY.replace("nightly", "repaired"), "nightly.bundle.yaml": NIGHTLY})
        api.deploy({"repaired.bundle.yaml": QUIET.format("repaired")})
        api.deploy({"nightly.bundle.yaml": QUIET.format("nightly")})
        (key,) = [row["processDefinitionKey"] for row in api.search("/v2/process-definitions", version=2, processDefinitionId="nightly")]
        api.call("POST", f"/v2/resources/{key}/deletion", {})
        api.deploy({"lenient.bundle.yaml": "name: lenient\nsteps: [{job: work}]\n"})
        api.deploy({"drawn.bpmn": DRAWN.format("drawn", "thalweg:object@north"), "own.bpmn": DRAWN.format("own", "find")})
        api.deploy({"hook.bpmn": HOOK, "jdbc.bpmn": DRAWN.format("jdbc", "io.camunda:connector-jdbc:1")})
        yearly = {"processDefinitionId": "own", "cron": "@yearly", "timeZone": "Europe/Berlin"}
        api.call("PUT", "/thalweg/v1/schedules/yearly", yearly | {"variables": {"region": "north"}})
        api.call("PUT", "/thalweg/v1/schedules/plain", yearly)
        api.call("PUT", "/thalweg/v1/schedules/arrivals", {"processDefinitionId": "own", "file": {"pattern": "*.csv"}})
        api.deploy({"zoned.bundle.yaml": ZONED})
        for name, (kind, settings) in CONNECTIONS.items():
            api.call("PUT", f"/thalweg/v1/connections/{name}", {"type": kind, "settings": settings})
        self.receiver = Receiver(self.addCleanup)
        pager = {"name": "pager", "type": "alertmanager", "url": self.receiver.url, "match": ["held", "runs-failed"]}
        api.call("PATCH", "/thalweg/v1/settings", {"set": [{"name": "alarms", "value": json.dumps({"channels": [pager]})}]})
        self.thalweg.binary = binary_under_test()

    def test_the_check_lists_them_from_the_folder(self):
        self.thalweg.stop()
        check = ["upgrade", "check", "--data", "node1"]

        report = json.loads(self.thalweg.run(*check, "--json"))

        self.assertEqual((summary(report), report["unchecked"]), (EXPECTED, []))
        self.assertRegex(self.thalweg.run(*check), r"first failed command.*\n.*\|\| true.*\n    - nightly: export\n")

    def test_the_upgrade_shows_them_before_the_first_restart(self):
        self.installed.unlink()
        shutil.copy(binary_under_test(), self.installed)

        result = self.thalweg.cli("cluster", "upgrade", "--no-backup", "--accept-pause", "--json")

        self.assertEqual(summary(json.loads(result.stdout)), EXPECTED)
        self.assertRegex(result.stderr, r"(?s)What may change.*- nightly: export.*restarting node 1")
        self.check_zones_after_the_upgrade()
        self.assertRegex(self.thalweg.cli("alarms", "test", "pager", check=False).stderr, "was delivered.*'run-failed'")
        self.assertTrue(self.receiver.requests)

    def check_zones_after_the_upgrade(self):
        """A stored connection keeps UTC, whichever way it is saved again."""
        project = self.thalweg.root / "project"
        project.mkdir()
        (project / "thalweg.yaml").write_text("name: erp\n")
        wanted = {name: {"type": "postgres", "settings": CONNECTIONS["local"][1]} for name in ("local", "new")}
        (project / "settings.yaml").write_text(json.dumps({"connections": wanted}))
        self.thalweg.cli("apply", project)
        self.thalweg.cli("apply", project, "--check")
        self.thalweg.cli("export", "exported")
        exported = "".join(file.read_text() for file in (self.thalweg.root / "exported").rglob("*.yaml"))
        self.assertEqual(exported.count("timeZone: UTC"), 4, exported)
        for name in ("local", "remote", "new"):
            self.thalweg.set_connection(name, *CONNECTIONS["local"])
        stored = {item["name"]: item["settings"] for item in self.thalweg.api.search("/thalweg/v1/connections")}
        self.assertEqual([stored[name]["timeZone"] for name in ("local", "remote", "new")], ["UTC", "UTC", "server"])


class AccessNoticeTests(unittest.TestCase):
    FILES = """name: files
strict: true
steps:
  - {id: local, file: {action: read, path: in.csv}}
  - {id: stored, file: {action: read, path: "object://in/in.csv"}}
  - {id: raised, shell: sudo true}
  - {id: told, message: {name: done, correlationKey: a}}
"""
    LOOP = """<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:zeebe="http://camunda.org/schema/zeebe/1.0"
 xmlns:thalweg="urn:thalweg:bpmn:1" targetNamespace="test"><process id="loop" isExecutable="true"><startEvent id="start"/>
<sequenceFlow id="flow" sourceRef="start" targetRef="sign"/><userTask id="sign"><extensionElements><zeebe:userTask/>
<thalweg:exclude approvers="sign"/></extensionElements><multiInstanceLoopCharacteristics><extensionElements>
<zeebe:loopCharacteristics inputCollection="=items"/></extensionElements></multiInstanceLoopCharacteristics></userTask>
</process></definitions>"""

    def test_a_server_whose_logins_are_a_setting(self):
        thalweg = Thalweg(temporary_folder(self.addCleanup), options=["--lake", "lake"])
        self.addCleanup(thalweg.kill)
        thalweg.boot_with(past_release("0.5.0")).api.deploy({"loop.bpmn": self.LOOP, "files.bundle.yaml": self.FILES})
        thalweg.cli("settings", "set", "auth", "true")
        thalweg.cli("settings", "set", "multi-tenancy", "true")
        thalweg.stop()
        api = thalweg.boot().api
        api.call("POST", "/v2/setup/user", {"username": "ada", "password": "my own password"})
        api.authorization = "Basic " + base64.b64encode(b"ada:my own password").decode()
        api.call("POST", "/v2/tenants", {"tenantId": "south", "name": "South"})
        api.call("PUT", "/v2/tenants/south/users/ada")
        api.deploy({"files.bundle.yaml": self.FILES}, "south")
        thalweg.stop()
        thalweg.binary = binary_under_test()

        report = json.loads(thalweg.run("upgrade", "check", "--data", "node1", "--json"))

        found = [(item["change"], item["tenantId"], item["places"]) for item in report["mayChange"]]
        expected = [
            ("approval-item", "<default>", []),
            ("requester-kept", "<default>", ["told"]),
            ("requester-kept", "south", ["told"]),
            ("script-confined", "<default>", ["raised"]),
            ("script-confined", "south", ["raised"]),
            ("server-lake", "<default>", []),
            ("server-own-runner", "<default>", []),
            ("tenant-folder", "south", ["local", "raised"]),
        ]
        self.assertEqual([item for item in found if item[0] not in ("message-buffered", "outcome-unknown")], expected)
        rescue = [thalweg.binary, "serve", "--data", "node1", "--port", "0", "--ignore-settings"]
        refused = subprocess.run(rescue, cwd=thalweg.root, capture_output=True, text=True, timeout=120, check=False)
        self.assertIn("has had logins", refused.stderr)


if __name__ == "__main__":
    unittest.main()
