"""Settings of the cluster, and retentions that a folder remembers."""

import base64
import hmac
import json
import os
import shutil
import time
import unittest

from harness import PROJECT, Thalweg, free_port, settled, temporary_folder, wait_for
from subscribers import Receiver

SETTINGS = "/thalweg/v1/settings"
PASSWORD = "a long enough password"
SECRET = "whsec_" + base64.b64encode(b"a secret of at least 24 bytes").decode()


class Servers(Thalweg):
    """Nodes that get no retention on their command line, and keep their ports."""

    def __init__(self, add_cleanup, nodes=1):
        super().__init__(temporary_folder(add_cleanup), nodes, runner=False)
        self.history_retention = None
        self.http_ports = {node: free_port() for node in (1, 2, 3)}
        add_cleanup(self.kill)

    def serve(self, node, *options):
        if node in self.apis:
            self.halt(node)
        self.node_options[node] = list(options)
        self.restart_node(node)

    def halt(self, node):
        self.processes[node].terminate()
        assert self.processes[node].wait() == 0, self.log(node)
        del self.apis[node]

    def in_force(self, name):
        (item,) = [item for item in self.api.call("GET", SETTINGS)["items"] if item["name"] == name]
        return {node["nodeId"]: (node["value"], node["source"], node["needsRestart"]) for node in item["nodes"]}

    def refusal(self, *arguments):
        result = self.cli("settings", *arguments, check=False)
        assert result.returncode != 0, result.stdout
        return result.stderr

    def wait_for_alarm(self, name):
        wait_for(name, lambda: name in json.dumps(self.api.call("GET", "/thalweg/v1/alarms")))

    def write_channel(self, **channel):
        (self.root / "alarms.json").write_text(json.dumps({"channels": [{"name": "pager", **channel}]}))


class SingleServer(unittest.TestCase):
    def test_a_retention_comes_back_with_the_folder_and_its_backups(self):
        site = Servers(self.addCleanup)
        (site.root / "backups").mkdir()
        site.serve(1, "--history-retention", "400d")
        site.api.deploy({"timer.bpmn": (PROJECT / "docs/examples/timer.bpmn").read_text()})
        # Overridden on the only node, and checked nevertheless.
        self.assertIn("not 'soon'", site.refusal("set", "history-retention", "soon"))
        site.cli("settings", "set", "backup-dir", site.root / "backups", "backup-retention", "90d")
        self.assertEqual(site.in_force("backup-retention"), {1: (None, "default", True)})

        site.serve(1)
        self.assertEqual(site.in_force("history-retention"), {1: ("400d", "remembered", False)})
        site.cli("settings", "unset", "backup-retention")
        site.cli("backup")
        site.halt(1)
        shutil.rmtree(site.root / "node1")
        site.run("restore", "--from", "backups", "--data", "node1")
        site.serve(1)
        self.assertNotIn("restarting", site.log())
        self.assertEqual(site.in_force("history-retention"), {1: ("400d", "remembered", False)})
        self.assertEqual(site.in_force("backup-retention"), {1: ("90d", "remembered", False)})
        self.assertEqual(site.in_force("backup-dir"), {1: (str(site.root / "backups"), "cluster", False)})

        # As release 0.3.0 leaves a folder.
        site.halt(1)
        shutil.rmtree(site.root / "node1/settings")
        site.serve(1, "--ignore-settings")
        self.assertEqual(site.in_force("history-retention"), {1: ("36500d", "unknown", False)})
        self.assertIn("--history-retention", site.log())

    def test_what_is_refused_and_what_is_kept_secret(self):
        site, receiver = Servers(self.addCleanup), Receiver(self.addCleanup)
        (site.root / "node1/settings").mkdir(parents=True)
        (site.root / "node1/settings/remembered.json").write_text('{"options": {"console-name": ["Plant"]}}')
        site.serve(1)
        self.assertEqual(site.in_force("console-name"), {1: ("Plant", "remembered", False)})
        for name, value, reason in [
            ("runner-allow-command", "/bin/sh", "belongs to each machine"),
            ("backup-key-file", "/etc/key", "belongs to each machine"),
            ("retention", "9d", "no setting"),
            ("auth", "maybe", "true or false"),
            ("multi-tenancy", "true", "require --auth"),
            ("backup-dir", "backups", "absolute path"),
            ("backup-dir", str(site.root / "missing"), "Create or mount"),
            ("backup-retention", "long", "a duration"),
            ("oidc-ca-file", "no certificate", "it has none"),
            ("lake", "s3://key:secret@bucket/lake", "credentials"),
            ("alarms", "[]", "alarms: An object is required"),
            ("alarms", '{"channels": [{"name": "a", "type": "command", "command": ["/bin/true"]}]}', "runs a program"),
        ]:
            with self.subTest(name=name, value=value):
                status, problem = site.api.send("PATCH", SETTINGS, {"set": [{"name": name, "value": value}]})
                self.assertEqual(status, 400)
                self.assertIn(reason, problem["detail"])
        self.assertIn("No node is at the site", site.refusal("set", "auth", "true", "--site", "east"))

        self.assertIn("from 30 days to 12 minutes", site.cli("settings", "set", "history-retention", "12m").stderr)
        self.assertEqual(site.cli("settings", "set", "history-retention", "1y").stderr, "")
        self.assertRegex(site.cli("settings").stdout, r"history-retention +1y")

        self.assertIn("thalweg settings set alarms FILE", site.cli("alarms", check=False).stdout)
        site.write_channel(type="webhook", url=receiver.url, secret=SECRET)
        self.assertNotIn("restart", site.cli("settings", "set", "alarms", "alarms.json").stdout)
        site.cli("alarms", "test", "pager")
        self.assertEqual(len(receiver.requests), 1)
        site.serve(1)
        site.cli("alarms", "test", "pager")
        self.assertEqual(site.in_force("alarms"), {1: ("(encrypted)", "cluster", False)})
        site.halt(1)
        for file in [site.root / "log1", *(site.root / "node1").rglob("*")]:
            self.assertFalse(file.is_file() and SECRET.encode() in file.read_bytes(), file)

        self.assertEqual(site.launch(1).wait(), 2)
        self.assertRegex(site.log(), r"a key that this node lacks[^$]*--ignore-settings")

    def test_one_channel_is_edited_and_everything_else_stays(self):
        site, receiver = Servers(self.addCleanup), Receiver(self.addCleanup)
        site.serve(1)
        hook = {"type": "webhook", "url": receiver.url + "?key=hidden", "secret": SECRET}
        document = {"clusterName": "plant-7", "channels": [{"name": "first", **hook}]}
        site.api.call("PATCH", SETTINGS, {"set": [{"name": "alarms", "value": json.dumps(document)}]})

        def edit(name, **body):
            return site.api.send("PATCH", f"{SETTINGS}/alarm-channels/{name}", body)

        edit("second", set=hook | {"user": "ada", "password": "hidden", "match": ["node-down"]})
        _, saved = edit("second", set={"minimumSeverity": "critical", "match": None})
        shown = {"type": "webhook", "host": receiver.url.split("/")[2]}
        second = shown | {"name": "second", "user": "ada", "minimumSeverity": "critical"}
        self.assertEqual(saved["alarmChannels"], [shown | {"name": "first"}, second])
        for name, body, status, reason in [
            ("third", {"set": {"type": "command", "command": ["/bin/true"]}}, 400, "runs a command"),
            ("third", {"set": {"type": "syslog", "socket": str(site.root / "s")}}, 400, "socket"),
            ("third", {"set": {"type": "mail"}}, 400, "'url' of the channel is missing"),
            ("third", {"remove": True}, 404, "no channel"),
            ("second", {"set": {"url": receiver.url}}, 400, "give the password again"),
            ("second", {"set": {"name": "first"}}, 400, "renamed"),
            ("second", {"set": {"match": ["runs-failed"]}}, 400, "Did you mean 'run-failed'?"),
            ("second", {"set": {"match": ["*-failed"]}}, 400, "'*' only at the end"),
            ("second", {"set": {"colour": "red"}}, 400, "unknown"),
            ("second", {"set": {}, "remove": True}, 400, "either"),
            ("second", {"set": hook, "site": "east"}, 409, "of its own"),
        ]:
            with self.subTest(body=body):
                found, problem = edit(name, **body)
                self.assertEqual(found, status)
                self.assertIn(reason, problem["detail"])
        site.write_channel(**hook, match=["node-dwon"])
        self.assertIn("'node-down'", site.refusal("set", "alarms", site.root / "alarms.json"))
        self.assertIn("'node-down'", site.cli("alarms", "silence", "node-dwon", "--for", "1h", check=False).stderr)
        self.assertEqual(edit("first", remove=True)[1]["alarmChannels"], [second])

        site.cli("alarms", "test", "second")
        self.assertIn("plant-7", str(receiver.requests[-1]))
        self.assertIn(base64.b64encode(b"ada:hidden").decode(), str(receiver.requests[-1]))
        self.assertNotRegex(json.dumps(saved) + site.log(), "hidden|whsec_")

    def test_after_a_rotation_everything_works_without_the_old_key(self):
        site, receiver = Servers(self.addCleanup), Receiver(self.addCleanup)
        options = ["--webhook-allow-network", "127.0.0.1"]
        site.serve(1, *options)
        api, own, names = site.api, "/thalweg/v1", [f"s{number}" for number in range(33)]
        for name in names:
            api.call("PUT", f"{own}/secrets/{name}", {"value": f"value of {name}"})
        api.call("PUT", f"{own}/connections/shop", {"type": "plain", "secrets": {"key": "a credential"}})
        api.deploy({"one-task.bpmn": (PROJECT / "docs/examples/one-task.bpmn").read_text()})
        api.call("PUT", f"{own}/schedules/hook", {"processDefinitionId": "one-task", "webhook": {"secret": SECRET}})
        headers = {name: "{{secrets." + name + "}}" for name in names[::16]}
        api.call("PUT", f"{own}/subscriptions/all", {"webhook": {"url": receiver.url, "secret": SECRET, "headers": headers}})
        site.write_channel(type="syslog", match=["process:nothing"])
        site.cli("settings", "set", "alarms", "alarms.json")

        file, new = site.root / "secrets.key", os.urandom(32).hex()
        old = file.read_text()
        for keys, reason in [(old, "There is no new key"), (new, "lacks the key in use")]:
            file.write_text(keys)
            self.assertIn(reason, site.cli("cluster", "rotate-secrets-key", check=False).stderr)
        file.write_text(f"{new}\n{old}")
        self.assertEqual(json.loads(site.cli("cluster", "rotate-secrets-key", "--json").stdout)["reencrypted"], len(names) + 4)
        self.assertEqual(site.in_force("alarms"), {1: ("(encrypted)", "cluster", False)})

        def unreadable():
            return [item["problem"] for item in site.api.call("GET", f"{own}/checkup")["findings"] if item["check"] == "secrets"]

        file.write_text(new)
        site.serve(1, *options)
        self.assertEqual(unreadable(), [])
        site.api.call("POST", f"{own}/connections/shop/test")
        now, key = str(int(time.time())), base64.b64decode(SECRET.removeprefix("whsec_"))
        signature = base64.b64encode(hmac.digest(key, f"a.{now}.{{}}".encode(), "sha256")).decode()
        fields = {"webhook-id": "a", "webhook-timestamp": now, "webhook-signature": f"v1,{signature}"}
        self.assertEqual(site.api.send("POST", f"{own}/webhooks/hook", {}, headers=fields)[0], 200)
        delivery = wait_for("a delivery", lambda: [request for request in receiver.requests if "instance" in request.event["type"]])[0]
        self.assertEqual({name: delivery.headers[name] for name in headers}, {name: f"value of {name}" for name in headers})

        file.write_text(old)
        site.serve(1, *options)
        self.assertRegex(unreadable()[0], f"setting 'alarms', .*secret 's0' .* and {len(names) - 1} more")
        self.assertIn("runs without 'alarms'", site.cli("settings").stdout)
        site.write_channel(type="syslog", match=["test"])
        site.cli("settings", "set", "alarms", "alarms.json")
        self.assertEqual(site.in_force("alarms"), {1: ("(encrypted)", "cluster", False)})
        self.assertNotIn("alarms", unreadable()[0])


class Cluster(unittest.TestCase):
    def test_settings_reach_running_returning_and_joining_nodes(self):
        site = Servers(self.addCleanup, nodes=3)
        site.issue_certificates()
        address = {node: "{}:{}".format(*site.members[node]) for node in site.nodes}
        site.run("cluster", "init", "--data", "node1", "--certs", "certs1", "--members", f"1={address[1]}")
        site.serve(1, "--history-retention", "400d", "--site", "north")

        def join(node):
            place = ["--data", f"node{node}", "--certs", f"certs{node}", "--address", address[node]]
            site.run("cluster", "join", *place, "--server", site.api.url)

        join(2)
        join(3)
        site.serve(2, "--site", "south")
        self.assertEqual(site.in_force("history-retention")[2], ("400d", "remembered", False))
        # Through node 2, which must catch up for it. Otherwise it would restart itself for these changes.
        site.apis[2].call("PATCH", SETTINGS, {"set": [{"name": "console-name", "value": "All"}]})
        site.cli("settings", "set", "console-name", "South", "--site", "south")
        self.assertEqual(site.in_force("console-name"), {1: (None, "default", True), 2: (None, "default", True)})

        # Node 2 misses both changes, and cannot use the first.
        site.halt(2)
        site.write_channel(type="syslog", minimumSeverity="critical", match=["process:nothing"])
        self.assertIn("node 2 did not answer", site.cli("settings", "set", "alarms", "alarms.json").stdout)
        self.assertIn("restart node 1", site.cli("settings", "set", "auth", "true").stdout)
        site.apis[2] = site.start_node(2)
        site.wait_for_alarm("settings-unusable:node-2")
        site.wait_for_alarm("settings-differ:secrets-key-file")
        site.cli("settings", "unset", "alarms")
        site.write_channel(type="syslog", match=["process:nothing"])
        self.assertIn("The change is refused, as node 2 could not start", site.refusal("set", "alarms", "alarms.json"))
        site.cli("settings", "unset", "auth")
        site.halt(2)
        site.cli("settings", "set", "auth", "true")

        site.restart_node(2, is_ready=False)
        wait_for("node 2 to restart itself", lambda: site.log(2).count("listening on") == 2)
        site.serve(3)
        self.assertEqual(site.log(3).count("listening on"), 1)
        self.assertEqual([settled(site.apis[node].send, "GET", SETTINGS)[0] for node in (1, 2, 3)], [200, 401, 401])
        names = site.in_force("console-name")
        self.assertEqual((names[2], names[3]), (("South", "site", False), ("All", "cluster", False)))
        site.wait_for_alarm("settings-differ:auth")

        admin = site.apis[3]
        admin.call("POST", "/v2/setup/user", {"username": "ada", "password": PASSWORD})
        admin.authorization = "Basic " + base64.b64encode(f"ada:{PASSWORD}".encode()).decode()
        admin.call("PATCH", SETTINGS, {"set": [{"name": "history-retention", "value": "500d"}]})
        wait_for("the audit entry", lambda: "set history-retention to 500d" in str(admin.search("/v2/audit-logs")))
