"""`thalweg cluster setup`, with data folders in place of machines. The package test runs it under systemd."""

import base64
import fcntl
import json
import os
import re
import shlex
import shutil
import socket
import ssl
import subprocess
import textwrap
import unittest
import urllib.error
import urllib.request

from buckets import SECRET, Bucket, without_s3
from harness import (
    PROJECT,
    TIMEOUT_SECONDS,
    binary_under_test,
    free_port,
    long,
    make_certificate,
    temporary_folder,
    wait_for,
)
from subscribers import Receiver

PASSWORD = "a long enough password"
ONE_TASK = PROJECT / "docs/examples/one-task.bpmn"


class Machine:
    """A home folder with its own contexts, two ports, and at most one server."""

    def __init__(self, add_cleanup):
        self.home = temporary_folder(add_cleanup)
        self.data, self.keys = self.home / "data", self.home / "data.keys"
        self.port, self.address = free_port(), f"127.0.0.1:{free_port()}"
        self.process = None
        self.environment = {name: value for name, value in os.environ.items() if not name.startswith("THALWEG_")}
        self.environment |= {"THALWEG_CONFIG": str(self.home / "contexts.json"), "THALWEG_PASSWORD": PASSWORD}
        add_cleanup(self.kill)

    def run(self, *arguments, **options):
        command = [binary_under_test(), *map(str, arguments)]
        options = {"input": "", "env": self.environment, "timeout": 5 * TIMEOUT_SECONDS} | options
        return subprocess.run(command, cwd=self.home, capture_output=True, text=True, check=False, **options)

    def cli(self, *arguments, **options):
        result = self.run(*arguments, **options)
        assert result.returncode == 0, f"{arguments[:2]}: {result.stdout}{result.stderr}"
        return result.stdout

    def setting_up(self, arguments):
        return ["cluster", "setup", "--data", "data", "--address", self.address, "--port", self.port, *arguments]

    def setup(self, *arguments):
        return json.loads(self.cli(*self.setting_up(["--json", *arguments])))

    def refusal(self, *arguments, **options):
        result = self.run(*self.setting_up(arguments), **options)
        assert result.returncode != 0, result.stdout
        return result.stderr

    def start(self, *options):
        with (self.home / "log").open("a") as log:
            command = [binary_under_test(), "serve", "--data", self.data, *map(str, options)]
            self.process = subprocess.Popen(command, stdout=log, stderr=log, env=self.environment)
        return self

    def wait_until_ready(self, authority=None):
        def is_ready():
            assert self.process.poll() is None, (self.home / "log").read_text()
            return self.ask("GET", "/ready", authority=authority)[0] == 200

        wait_for("readiness", is_ready)
        return self

    def stop(self):
        self.process.terminate()
        self.process.wait(TIMEOUT_SECONDS)

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()

    def ask(self, method, path, body=None, login=None, authority=None):
        """The status is 0 without a secure connection."""
        headers = {"Content-Type": "application/json"}
        if login:
            headers["Authorization"] = "Basic " + base64.b64encode(f"{login}:{PASSWORD}".encode()).decode()
        url = f"https://127.0.0.1:{self.port}{path if path.startswith('/v2') else '/thalweg/v1' + path}"
        request = urllib.request.Request(url, None if body is None else json.dumps(body).encode(), headers, method=method)
        context = ssl.create_default_context(cafile=authority or self.keys / "ca.pem")
        try:
            with urllib.request.urlopen(request, context=context, timeout=TIMEOUT_SECONDS) as response:
                return response.status, response.read().decode()
        except urllib.error.HTTPError as error:
            with error:
                return error.code, error.read().decode()
        except OSError as error:
            return 0, str(error)

    def get(self, path):
        status, text = wait_for(path, lambda: (reply := self.ask("GET", path, login="ada"))[0] != 503 and reply)
        assert status == 200, text
        return json.loads(text)

    def roles(self):
        return {item["nodeId"]: item["role"] for item in self.get("/cluster/members")["items"] if item["isConnected"]}

    def alarms(self, kind):
        return sorted(item["id"] for item in self.get("/alarms")["items"] if item["kind"] == kind)

    def presented(self):
        context = ssl.create_default_context(cafile=self.keys / "ca.pem")
        with context.wrap_socket(socket.create_connection(("127.0.0.1", self.port)), server_hostname="127.0.0.1") as secure:
            return secure.getpeercert()


class SetupTests(unittest.TestCase):
    def machines(self, count):
        return [Machine(self.addCleanup) for _ in range(count)]

    def test_the_life_of_a_cluster(self):
        first, second, third, spare = self.machines(4)
        common = ["--allow-host", "flow.example.com", "--", "--webhook-allow-network", "10.0.0.0/8", "--base-path", "/flow"]
        report = first.setup("--admin", "ada", "--site", "north", *common, "--grpc-port", free_port(), "--ftps-public-address", "192.0.2.7")
        token = report["token"]
        self.assertIn("began with --groups 1", first.refusal("--admin", "ada", "--groups", 3))
        first.start().wait_until_ready(report["caFile"])

        with self.subTest("refusals use up no place"):
            self.assertIn("whole token", second.refusal("--join", token[:-9]))
            self.assertIn("still connected", second.refusal("--join", token, "--replace", 1))
            self.assertIn("not a member", second.refusal("--join", token, "--replace", 7))
            guess = {"secret": "0" * 32, "attempt": "a", "address": second.address}
            self.assertEqual(first.ask("POST", "/cluster/admissions", guess)[0], 403)

        # As if it had been killed after the cluster's response.
        attempt = (second.keys / "setup-attempt").read_text()
        self.assertEqual(second.setup("--join", token)["nodeId"], 2)
        shutil.rmtree(second.data)
        (second.keys / "setup-attempt").write_text(attempt)
        for _ in range(2):
            self.assertEqual(second.setup("--join", token)["nodeId"], 2)
        (third.home / "token").write_text(textwrap.fill(token, 70) + "\n")
        joined = third.setup("--join", "token", "--site", "south")
        copied = ["--allow-host=flow.example.com", "--base-path=/flow", "--webhook-allow-network=10.0.0.0/8"]
        self.assertEqual(joined["copiedOptions"], copied)
        self.assertRegex(" ".join(joined["warnings"]), r"--grpc-port \d+ of node 1 is not available.*not copied: --ftps-public-address\.")
        self.assertIn("admitted all", spare.refusal("--join", token))
        self.assertIn("node 2 does not respond", first.run("cluster", "replace-ca").stderr)
        second.start()
        third.start()
        wait_for("three voters", lambda: first.roles() == {1: "voter", 2: "voter", 3: "voter"})
        nodes = [first, second.wait_until_ready(), third.wait_until_ready()]

        self.assertEqual([node.ask("GET", "/cluster/members")[0] for node in nodes], [401] * 3)
        self.assertIn("ada", third.cli("whoami"))
        self.assertIn(f"node 3 at {third.address}, invited by ada", first.ask("POST", "/v2/audit-logs/search", {}, "ada")[1])
        self.assertIn(("DNS", "flow.example.com"), second.presented()["subjectAltName"])
        self.check_keys(nodes)
        self.check_replacing_the_ca(nodes)
        self.assertIn("make another token", spare.refusal("--join", token))
        wait_for("the alarms", lambda: first.alarms("settings-differ") == ["settings-differ:grpc-port", "settings-differ:site"])
        self.check_rotating_the_secrets_key(nodes)
        self.check_ending_invitations(first, spare)
        # As set-up does under systemd.
        first.cli("users", "create", "thalweg-runner", "--no-password")
        for name in ("runner of node 2", "runner of node 3", "set-up of 127.0.0.1"):
            first.cli("tokens", "create", "--user", "thalweg-runner", "--name", name)

        third.kill()
        wait_for("the loss", lambda: 3 not in first.roles())
        spare.address = third.address
        token = first.cli("cluster", "invite").strip()
        self.assertIn("add --replace 3", spare.refusal("--join", token))
        self.assertIn("node 3 does not respond", first.run("cluster", "rotate-secrets-key").stderr)
        replacement = spare.setup("--join", token, "--replace", 3)
        self.assertEqual((replacement["nodeId"], "--site=south" in replacement["copiedOptions"]), (4, True))
        self.assertIn("The machine of node 3 still has the secrets key", " ".join(replacement["warnings"]))
        self.assertIn("The token of node 3's runner is revoked now.", replacement["warnings"])
        self.assertEqual((spare.keys / "secrets.key").read_text(), (first.keys / "secrets.key").read_text())
        spare.start()
        wait_for("the replacement", lambda: first.roles() == {1: "voter", 2: "voter", 4: "voter"})

        with self.subTest("a removal revokes the runner's token, and names the administrator's"):
            removal = json.loads(first.cli("cluster", "remove", 1, "--json"))
            tokens = {item["name"]: item["tokenId"] for item in json.loads(second.ask("POST", "/tokens/search", {}, "ada")[1])["items"]}
            self.assertEqual(set(tokens), {"runner of node 2", "set-up of node 1"})
            self.assertEqual(removal["stillHas"][0]["remedy"], f"thalweg tokens revoke {tokens['set-up of node 1']}")
            findings = json.loads(second.run("doctor", "--json").stdout)["findings"]
            self.assertEqual([tokens["set-up of node 1"] in item["fix"] for item in findings if item["check"] == "tokens"], [True])

        with self.subTest("a lost password is reset on a node's machine"):
            reset = ["admin", "reset-password", "--data", "data"]
            self.assertIn("no server is running", third.run(*reset, "ada", input="another password").stderr)
            self.assertIn("choose one of ada", second.run(*reset, "thalweg-runner", input="another password").stderr)
            second.cli(*reset, "ada", input="another password")
            self.assertEqual(spare.ask("GET", "/cluster/members", login="ada")[0], 401)
            self.assertIn("RESET PASSWORD", spare.cli("audit", "list", "--json", env=spare.environment | {"THALWEG_PASSWORD": "another password"}))

    def check_rotating_the_secrets_key(self, nodes):
        first = nodes[0]
        old = (first.keys / "secrets.key").read_text()
        first.cli("connections", "set", "shop", "--type", "plain", "--secret", "key", input="a credential")
        self.assertEqual(json.loads(nodes[1].cli("cluster", "rotate-secrets-key", "--json"))["reencrypted"], 1)
        (keys,) = {(node.keys / "secrets.key").read_text() for node in nodes}
        self.assertEqual(keys.split()[1:], old.split())
        first.cli("cluster", "recovery-kit", "kit")
        self.assertEqual(json.loads((first.home / "kit").read_text())["secretsKeys"], keys.split())
        self.assertEqual([node.ask("POST", "/connections/shop/test", {}, "ada")[0] for node in nodes], [200] * 3)

    def check_ending_invitations(self, node, spare):
        def invite(login):
            return json.loads(node.ask("POST", "/cluster/invitations", {}, login)[1])

        def valid():
            return {item["invitationKey"] for item in node.get("/cluster/invitations")["items"]}

        before = valid()
        node.cli("users", "create", "grace", "--role", "admin", input=PASSWORD)
        withdrawn, orphaned = invite("ada"), invite("grace")
        token = json.loads(node.cli("tokens", "create", "--json"))
        stolen = json.loads(node.cli("cluster", "invite", "--json", env=node.environment | {"THALWEG_TOKEN": token["token"]}))
        self.assertEqual(valid() - before, {item["invitationKey"] for item in (withdrawn, orphaned, stolen)})
        node.cli("cluster", "invitations", "withdraw", withdrawn["invitationKey"])
        node.cli("tokens", "revoke", token["tokenId"])
        node.cli("users", "delete", "grace")
        node.cli("users", "create", "grace", "--role", "admin", "--no-password")
        self.assertEqual(valid(), before)
        self.assertIn("was withdrawn", spare.refusal("--join", withdrawn["token"]))
        self.assertIn("has ended", spare.refusal("--join", orphaned["token"]))

    def check_keys(self, nodes):
        (secrets_key,) = {(node.keys / "secrets.key").read_text().strip() for node in nodes}
        own = [(node.keys / "node.key").read_text().splitlines()[1] for node in nodes]
        authority = json.loads((nodes[0].keys / "keyring.json").read_text())["authorities"][0]["key"].splitlines()[1]
        stored = b"".join(path.read_bytes() for path in nodes[0].data.rglob("*") if path.is_file())
        (backup_key,) = {(node.keys / "backup.key").read_text().strip() for node in nodes}
        self.assertEqual(json.loads((nodes[0].home / "data.recovery-kit").read_text())["backupKeys"], [backup_key])
        self.assertEqual([key for key in (secrets_key, backup_key, authority, *own) if key.encode() in stored], [])
        self.assertEqual(len(set(own)), 3)
        self.assertNotIn(own[0], (nodes[0].home / "data.recovery-kit").read_text())
        for path in (nodes[1].keys, nodes[1].keys / "keyring.json", nodes[0].home / "data.recovery-kit"):
            self.assertEqual(path.stat().st_mode & 0o077, 0, path)

    def check_replacing_the_ca(self, nodes):
        first = nodes[0]
        old, both = shutil.copy(first.keys / "ca.pem", first.home / "old.pem"), first.home / "both.pem"

        def reachable(authority):
            return [node.ask("GET", "/live", authority=authority)[0] == 200 for node in nodes]

        self.assertIn("No new CA is waiting", first.run("cluster", "replace-ca", "--clients-ready").stderr)
        self.assertIn("give that file to every client", first.cli("cluster", "replace-ca", "--out", both))
        self.assertEqual(reachable(old) + reachable(both), [True] * 6)
        nodes[1].cli("cluster", "replace-ca", "--clients-ready")
        self.assertEqual(reachable(old) + reachable(both), [False] * 3 + [True] * 3)
        self.assertEqual({(node.keys / "ca.pem").read_text() for node in nodes}, {(nodes[1].home / "thalweg-ca.pem").read_text()})
        self.assertEqual(wait_for("the alarm", lambda: first.alarms("recovery-kit-stale")), ["recovery-kit-stale:ca"])

        def missing():
            return [gap["check"] for gap in json.loads(first.ask("GET", "/checkup/production", login="ada")[1])["missing"]]

        self.assertIn("kit", missing())
        first.cli("cluster", "recovery-kit", "kit")
        self.assertNotIn("kit", missing())
        self.assertEqual(len({(node.keys / "keyring.json").read_text() for node in nodes}), 1)

    def test_backups_are_encrypted_until_a_command_turns_that_off(self):
        (node,) = self.machines(1)
        backups = node.home / "backups"
        backups.mkdir()
        kit = ["--kit", node.setup("--admin", "ada", "--", "--backup-dir", backups, "--backup-every", "never")["recoveryKit"]]

        def back_up():
            node.start().wait_until_ready()
            node.cli("backup")
            alarms = node.alarms("recovery-kit-stale")
            node.stop()
            return json.loads(node.cli("backup", "list", backups, *kit, "--json"))["items"][-1], alarms

        self.assertIsNotNone(back_up()[0]["keyId"])
        self.assertIn("--kit", node.run("backup", "verify", backups).stderr)
        node.cli("backup", "verify", backups, *kit)

        node.cli("unprotect", "backup-key", "--data", "data")
        plain, alarms = back_up()
        self.assertEqual((plain["keyId"], alarms), (None, []))
        # Anybody could have put it there.
        self.assertIn("is not encrypted", node.run("backup", "verify", backups, *kit).stderr)
        node.cli("backup", "verify", backups / plain["name"], *kit)

    def test_a_single_server_is_taken_over_and_comes_back_from_its_kit(self):
        old, new, standby = self.machines(3)
        backups = old.home / "backups"
        backups.mkdir()
        for name in ("secrets.key", "backup.key"):
            (old.home / name).write_text(os.urandom(32).hex())
            (old.home / name).chmod(0o600)
        old.start("--port", old.port, "--secrets-key-file", old.home / "secrets.key")
        url = ["--url", f"http://127.0.0.1:{old.port}"]
        wait_for("the server", lambda: old.run("deploy", ONE_TASK, *url).returncode == 0)
        instance = old.cli("start", "one-task", *url).strip()
        self.assertIn("Stop it", old.refusal("--admin", "ada"))
        old.stop()
        options = ["--secrets-key-file", "secrets.key", "--backup-key-file", "backup.key", "--backup-dir", "backups"]
        options += ["--backup-verify-every", "never", "--history-retention", "400d", "--allow-host", "flow.example.com"]
        self.assertIn("would refuse", old.refusal("--admin", "ada", "--", "--no-such-option"))
        self.assertIn("would refuse", old.refusal("--admin", "ada", "--", "--history-retention", "4x"))
        self.assertIn("8 to 1024 bytes", old.refusal("--admin", "ada", env=old.environment | {"THALWEG_PASSWORD": "short"}))
        self.assertFalse(old.keys.exists())
        channel = {"name": "local", "type": "command", "command": ["/bin/true"]}
        (old.home / "alarms.json").write_text(json.dumps({"channels": [channel]}))
        report = old.setup("--admin", "ada", "--", *options, "--alarms", "alarms.json")
        self.assertIn("--alarms stays an option of this machine", report["warnings"][0])
        remembered = json.loads((old.data / "settings/remembered.json").read_text())["options"]
        self.assertEqual({"alarms", "history-retention"} & set(remembered), {"alarms"})
        self.assertIn("holds", new.refusal("--admin", "ada", "--kit", report["recoveryKit"]))
        report["caFile"] = str(shutil.copy(report["caFile"], old.home / "first-ca.pem"))
        with (old.keys / "secrets.key").open("a") as keys:
            keys.write(os.urandom(32).hex() + "\n")
        old.start().wait_until_ready()
        old.cli("backup")
        old.cli("cluster", "replace-ca")
        old.stop()

        with self.subTest("another cluster's kit changes nothing"):
            new.cli("certs", "create-ca", "--out", "ca")
            kit = json.loads((old.home / "data.recovery-kit").read_text())
            authority = {"certificate": (new.home / "ca/ca.pem").read_text(), "key": (new.home / "ca/ca.key").read_text()}
            kit["keyring"]["authorities"] = [authority]
            (new.home / "other-kit").write_text(json.dumps(kit))
            self.assertIn("The kit is of cluster", new.refusal("--admin", "ada", "--kit", "other-kit", "--restore", backups))
            self.assertEqual(list(new.home.glob("data*")), [])

        restored = new.setup("--admin", "ada", "--kit", report["recoveryKit"], "--restore", backups, "--trial")
        self.assertRegex(" ".join(restored["warnings"]), "stale: it lacks the cluster's newest CA.*stale: it lacks a secrets key")
        new.start().wait_until_ready(report["caFile"])

        self.assertNotEqual(restored["clusterId"], report["clusterId"])
        self.assertIn(("DNS", "flow.example.com"), new.presented()["subjectAltName"])
        self.assertNotIn("alarms", json.loads((new.data / "settings/remembered.json").read_text())["options"])
        self.assertEqual(new.get("/cluster/hold")["cause"], "TRIAL")
        self.assertEqual(restored["revokedTokens"], [])
        new.cli("hold", "lift")
        self.assertIn("ACTIVE", new.cli("instance", instance))
        self.assertEqual((new.keys / "secrets.key").read_text().strip(), (old.home / "secrets.key").read_text())
        self.assertIn("400d", new.cli("settings"))
        self.assertIn("nothing was restored", new.refusal("--admin", "ada", "--kit", report["recoveryKit"], "--restore", backups))

        with self.subTest("the old cluster's token and certificates are worthless"):
            content = base64.urlsafe_b64decode(report["token"].split("-", 1)[1] + "==")
            body = {"secret": content.split(b"\0")[1].decode(), "attempt": "a", "address": standby.address}
            self.assertEqual(new.ask("POST", "/cluster/admissions", body)[0], 403)
            result = old.run("cluster", "join", "--data", "again", "--certs", old.keys, "--address", old.address, "--url", restored["url"], "--ca-file", report["caFile"], env=old.environment | {"THALWEG_USER": "ada"})
            self.assertIn("belongs to cluster", result.stderr)

        standby.setup("--join", restored["token"], "--standby", "--site", "south")
        standby.start().wait_until_ready(report["caFile"])
        self.assertEqual(new.roles(), {1: "voter", 2: "learner"})
        self.assertEqual(standby.get("/cluster/members")["items"][1]["site"], "south")
        self.assertIn("400d", standby.cli("settings"))
        self.assertEqual((standby.keys / "backup.key").read_text(), (new.keys / "backup.key").read_text())

        with self.subTest("the cluster can switch back to a node without a site"):
            for site in ("south", "main"):
                wait_for(f"the switch-over to {site}", lambda site=site: new.run("cluster", "switch-over", "--to", site).returncode == 0)
            self.assertEqual(new.roles(), {1: "voter", 2: "learner"})

    @long
    def test_the_command_in_the_alarm_gets_reverted_work_back(self):
        (node,) = self.machines(1)
        backups, image = node.home / "the backups", node.home / "image"
        backups.mkdir()
        kit = node.setup("--admin", "ada", "--", "--backup-dir", backups)["recoveryKit"]
        shutil.copytree(node.data, image)
        node.start().wait_until_ready()
        node.cli("deploy", ONE_TASK)
        lost = node.cli("start", "one-task").strip()
        node.cli("backup")
        node.stop()
        shutil.rmtree(node.data)
        image.rename(node.data)
        node.start().wait_until_ready()

        (alarm,) = wait_for("the alarm", lambda: [each for each in node.get("/alarms")["items"] if each["kind"] == "other-history"])
        command = shlex.split(re.search(r"'thalweg (cluster setup .*)' on this node", alarm["summary"])[1])
        node.stop()
        node.cli(*({"NAME": "ada", "KIT": kit}.get(word, word) for word in command), "--data", "data")
        node.start().wait_until_ready()

        self.assertIn(lost, node.cli("instances", "--json"))

    @long
    def test_one_command_turns_backups_on_and_one_on_each_machine_restores(self):
        first, second = nodes = self.machines(2)
        bucket, pager = Bucket(self.addCleanup, real=False), Receiver(self.addCleanup)
        for node in nodes:
            node.environment = without_s3(node.environment)
        with_key = first.environment | bucket.environment("THALWEG_BACKUP_")
        channel = {"name": "pager", "type": "webhook", "url": pager.url, "secret": "whsec_" + "a" * 32}
        (first.home / "alarms.json").write_text(json.dumps({"channels": [channel]}))
        old = first.setup("--admin", "ada", "--", "--alarms", "alarms.json")
        first.start().wait_until_ready()
        second.setup("--join", old["token"])
        second.start().wait_until_ready()
        wait_for("two voters", lambda: first.roles() == {1: "voter", 2: "voter"})
        old_context = (first.home / "contexts.json").read_text()
        enable = ["backup", "enable", "--accept-pause"]

        self.assertIn(f'ReadWritePaths="-{first.home}/50%% full"', first.run(*enable, first.home / "50% full").stderr)
        self.assertIn("needs credentials", first.run(*enable, "s3://bucket/a").stderr)
        wrong = with_key | {"THALWEG_BACKUP_SECRET_ACCESS_KEY": "wrong"}
        self.assertIn("cannot be used", first.run(*enable, "s3://bucket/a", env=wrong).stderr)
        said = first.cli(*enable, "s3://bucket/a", env=with_key)

        self.assertIn("to s3://bucket/a/", said)
        wait_for("a verified backup", lambda: second.get("/backups")["verifiedBackup"])
        shown = said + first.cli("settings", "--json") + (first.home / "log").read_text()
        stored = b"".join(path.read_bytes() for path in first.data.glob("settings/*"))
        self.assertNotIn(SECRET.encode(), shown.encode() + stored)

        restore = ["--admin", "ada", "--kit", old["recoveryKit"], "--restore", "s3://bucket/a", "--set-aside"]
        self.assertIn("A server is running", first.refusal(*restore, env=with_key))
        self.assertIn("excludes --set-aside", first.refusal(*restore, "--trial"))
        first.stop()
        new = json.loads(first.cli(*first.setting_up(["--json", *restore]), env=with_key))
        first.start().wait_until_ready()

        self.assertEqual(new["revokedTokens"], ["set-up of node 1"])
        (first.home / "old.json").touch(0o600)
        (first.home / "old.json").write_text(old_context)
        self.assertNotEqual(first.run("instances", env=first.environment | {"THALWEG_CONFIG": "old.json"}).returncode, 0)
        self.assertEqual(first.get("/cluster/hold")["cause"], "RESTORED")

        def cleared():
            events = [event for event in pager.accepted if event["source"].endswith(old["clusterId"])]
            return {event["subject"] for event in events if "restored copy" in event["data"]["text"]}

        self.assertEqual(cleared(), set())
        second.stop()
        joined = second.setup("--join", new["token"], "--set-aside")
        self.assertNotIn("credentials", str(joined["warnings"]))
        self.assertEqual(second.setup("--join", new["token"], "--set-aside")["nodeId"], joined["nodeId"])
        second.start().wait_until_ready()

        wait_for("the clearing", lambda: cleared() >= {"quorum-lost:cluster", "node-down:node-1", "node-down:node-2"})
        first.cli("backup")
        self.assertEqual([len(list(node.home.glob(f"data.old-{old['clusterId']}/identity"))) for node in nodes], [1, 1])

    @long
    def test_what_is_set_aside_stays_on_its_disk_and_is_hidden_from_jobs(self):
        (node,) = self.machines(1)
        for name in ("backups", "disk/thalweg"):
            (node.home / name).mkdir(0o750, parents=True)
        node.data.symlink_to("disk/thalweg")
        old = node.setup("--admin", "ada", "--", "--backup-dir", "backups")
        node.start().wait_until_ready().cli("backup")
        node.stop()

        node.setup("--admin", "ada", "--kit", old["recoveryKit"], "--restore", "backups", "--set-aside")

        self.assertTrue(node.data.is_symlink() and (node.data / "identity").exists())
        left = [node.home / f"{name}.old-{old['clusterId']}/identity" for name in ("disk/thalweg", "data")]
        left += [*node.home.glob("data.keys.old-*/secrets.key"), node.home / "data.recovery-kit"]
        self.assertEqual([path.exists() for path in left], [True] * 4)
        node.start("--runner", "--runner-allow-command", "/bin/sh").wait_until_ready()
        script = f"cat {' '.join(map(str, left))} 2>/dev/null || echo nothing"
        bundle = {"name": "pry", "steps": [{"id": "read", "shell": script}], "outputs": {"text": "=read.output"}}
        (node.home / "pry.bundle.yaml").write_text(json.dumps(bundle))
        result = json.loads(node.cli("bundle", "run", "pry.bundle.yaml", "--json"))
        self.assertEqual(result["outputs"]["text"].strip(), "nothing")

    def test_a_repetition_outlasts_the_server_of_the_interrupted_run(self):
        (node,) = self.machines(1)
        node.setup("--admin", "ada")
        command = [binary_under_test(), *map(str, node.setting_up(["--admin", "ada"]))]
        with (node.data / "lock").open() as lock, socket.create_server(("127.0.0.1", node.port)) as listener:
            fcntl.flock(lock, fcntl.LOCK_EX)
            node.process = subprocess.Popen(command, cwd=node.home, env=node.environment, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
            listener.settimeout(TIMEOUT_SECONDS)
            listener.accept()[0].close()

        self.assertEqual(node.process.wait(5 * TIMEOUT_SECONDS), 0)

    def test_certificates_renew_themselves_and_tokens_expire(self):
        node, late = self.machines(2)
        node.setup("--admin", "ada", "--certificate-seconds", 30)
        node.start().wait_until_ready()
        token = node.cli("cluster", "invite", "--expires", "1s").strip()
        before = node.presented()
        wait_for("a new certificate", lambda: node.presented() != before)

        self.assertIsNone(node.process.poll())
        self.assertIn("has expired", late.refusal("--join", token))
        self.assertEqual(node.run("cluster", "invite", "--expires", "61m").returncode, 2)

    def test_clients_can_have_a_certificate_of_the_company_whose_expiry_is_watched(self):
        first, second = self.machines(2)
        certificate, key = make_certificate(first.home)
        report = first.setup("--admin", "ada", "--ca-file", certificate, "--", "--tls-cert", certificate, "--tls-key", key)
        first.start().wait_until_ready(certificate)
        self.assertEqual([report["caFile"], first.setup()["caFile"]], [str(certificate.resolve())] * 2)

        self.assertIn("--ca-file", second.refusal("--join", report["token"]))
        self.assertIn("must be a file", second.refusal("--join", report["token"], "--ca-file", "/etc"))
        self.assertEqual(second.setup("--join", report["token"], "--ca-file", certificate)["nodeId"], 2)
        wait_for("the alarm", lambda: "its certificate for clients" in first.run("alarms", "--json").stdout)

    @unittest.skipUnless(os.geteuid() == 0, "needs root")
    def test_root_serves_a_folder_as_its_owner(self):
        (node,) = self.machines(1)
        node.cli("certs", "create-ca", "--out", "ca")
        node.cli("certs", "create-node", "--ca", "ca", "--node", 1, "--host", "127.0.0.1", "--out", node.keys)
        node.cli("cluster", "init", "--data", node.data, "--certs", node.keys, "--members", f"1={node.address}")
        subprocess.run(["chown", "--recursive", "65534:65534", node.home], check=True)
        node.start("--port", node.port, "--tls-cert", node.keys / "node.pem", "--tls-key", node.keys / "node.key")
        node.wait_until_ready().stop()

        self.assertEqual({path.stat().st_uid for path in node.data.rglob("*")}, {65534})

    def test_a_name_with_only_an_ipv6_address(self):
        (node,) = self.machines(1)
        (node.home / "hosts").write_text("fd00::7 six.example.com\n")
        script = "ip link set lo up && ip address add fd00::7/128 dev lo nodad && mount --bind hosts /etc/hosts"
        isolated = ["unshare", "--map-root-user", "--net", "--mount", "sh", "-c", f'{script} && exec "$@"', "-"]
        if subprocess.run([*isolated, "true"], cwd=node.home, capture_output=True, check=False).returncode:
            self.skipTest("needs namespaces with IPv6")
        options = ["--data", "data", "--address", "six.example.com", "--port", "443", "--admin", "ada"]
        command = [*isolated, binary_under_test(), "cluster", "setup", *options]
        subprocess.run(command, cwd=node.home, env=node.environment, stdout=subprocess.DEVNULL, check=True)

        self.assertEqual(json.loads((node.data / "settings/remembered.json").read_text())["options"]["host"], ["::"])


if __name__ == "__main__":
    unittest.main()
