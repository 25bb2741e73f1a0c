"""Login with OpenLDAP, and with Samba as an Active Directory."""

import json
import os
import random
import signal
import socket
import subprocess
import sys
import unittest
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path

from directories import BASE, ODD_NAME, PASSWORD, OpenLDAP, create_administrator, logged_in
from harness import (
    SEED,
    TOOLS,
    Api,
    Server,
    free_port,
    long,
    make_certificate,
    program,
    start_thalweg,
    temporary_folder,
    wait_for,
)
from servers import OPENER

ME = "/v2/authentication/me"
APPROVAL = """<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:z="http://camunda.org/schema/zeebe/1.0"
id="d" targetNamespace="t"><process id="approval" isExecutable="true"><startEvent id="start"/><userTask id="approve">
<extensionElements><z:userTask/><z:assignmentDefinition candidateGroups="on-call"/></extensionElements></userTask>
<sequenceFlow id="flow" sourceRef="start" targetRef="approve"/></process></definitions>"""


class OpenLDAPTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.directory = OpenLDAP(cls.addClassCleanup)
        # Nothing listens at the first address.
        cls.urls = [f"ldaps://127.0.0.1:{free_port()}", f"ldap://127.0.0.1:{cls.directory.port}"]
        options = ["--auth", "--multi-tenancy", "--trusted-proxy", "127.0.0.1", *cls.directory.options(*cls.urls)]
        options += ["--ldap-ca-file", str(cls.directory.certificate)]
        cls.thalweg = start_thalweg(cls.addClassCleanup, options=options, runner=False)
        cls.admin = create_administrator(cls.thalweg)
        cls.url = cls.admin.url
        for path, body in [
            ("groups", {"groupId": "operations", "name": "Operations"}),
            ("groups", {"groupId": "clerks", "name": "Clerks"}),
            ("tenants", {"tenantId": "plant", "name": "Plant"}),
            (
                "mapping-rules",
                {"mappingRuleId": "night", "name": "N", "claimName": "groups", "claimValue": "night shift"},
            ),
        ]:
            cls.admin.call("POST", f"/v2/{path}", body)
        for path in [
            "roles/task-worker/groups/operations",
            "roles/task-worker/groups/clerks",
            "tenants/plant/groups/clerks",
        ]:
            cls.admin.call("PUT", f"/v2/{path}")
        cls.admin.call("PUT", "/v2/tenants/plant/mapping-rules/night")

    def attempt(self, name, password, source=None):
        """Each comes from an address of its own, so that it is not throttled."""
        source = source or "127.1.{}.{}".format(*random.SystemRandom().sample(range(1, 255), 2))
        return logged_in(self.url, name, password).send("GET", ME, headers={"X-Forwarded-For": source})

    def test_nested_groups_give_roles_and_tenants(self):
        me = logged_in(self.url, "GRACE", PASSWORD).call("GET", ME)
        self.assertEqual((me["username"], me["displayName"]), ("grace", "Hopper, Grace (Ops)"))
        self.assertEqual(sorted(me["groups"]), ["night shift", "on-call", "operations"])
        self.assertEqual((me["roles"], [tenant["tenantId"] for tenant in me["tenants"]]), (["task-worker"], ["plant"]))
        self.assertEqual(logged_in(self.url, "lin", PASSWORD).call("GET", ME)["groups"], ["clerks"])

    def test_a_group_is_a_candidate_group(self):
        self.admin.deploy({"approval.bpmn": APPROVAL}, tenant="plant")
        self.admin.call("POST", "/v2/process-instances", {"processDefinitionId": "approval", "tenantId": "plant"})
        grace, lin = (logged_in(self.url, name, PASSWORD) for name in ("grace", "lin"))
        key = wait_for("the task", lambda: grace.search("/v2/user-tasks"))[0]["userTaskKey"]
        self.assertEqual(lin.search("/v2/user-tasks"), [])
        self.assertIn(lin.send("POST", f"/v2/user-tasks/{key}/completion", {})[0], (403, 404))
        grace.call("POST", f"/v2/user-tasks/{key}/assignment", {"assignee": "grace"})
        grace.call("POST", f"/v2/user-tasks/{key}/completion", {})
        wait_for("the audit entry", lambda: self.admin.search("/v2/audit-logs", actorId="ldap:grace"))

    def test_wrong_empty_and_ambiguous_logins_fail(self):
        for name, password in [("grace", ""), ("grace", "\0"), ("grace", PASSWORD + "\0x"), ("", ""), ("", PASSWORD)]:
            self.assertEqual(self.attempt(name, password)[0], 401, (name, password))
        for name in ("twin", "gone", "nobody"):
            self.assertEqual(self.attempt(name, PASSWORD)[0], 401, name)

    def test_a_name_stays_text_in_the_filter(self):
        self.assertEqual(self.attempt(ODD_NAME, PASSWORD)[1]["username"], ODD_NAME)
        chance = random.Random(SEED)
        pieces = ["*", "(", ")", "\\", "\\2a", "|", "&", "=", "uid=", "gr", "ace", "{user}"]
        names = ["gr*", "grace)(uid=*", "grace\0", r"gr\61ce"]
        for name in names + ["*" + "".join(chance.choices(pieces, k=4)) for _ in range(25)]:
            self.assertEqual(self.attempt(name, PASSWORD)[0], 401, name)

    def test_the_directory_cannot_give_the_name_of_a_local_user(self):
        self.assertEqual([self.attempt(name, PASSWORD)[0] for name in ("root", "ROOT")], [401, 401])

    def test_guessing_is_throttled(self):
        def guess(_):
            return self.attempt("lin", os.urandom(8).hex(), "127.2.0.1")[0]

        # Several at once, because a slow machine makes hardly more guesses in a second than the throttle allows.
        with ThreadPoolExecutor(8) as pool:
            wait_for("a refusal", lambda: 429 in list(pool.map(guess, range(8))))
        self.assertEqual(self.attempt("lin", PASSWORD, "127.2.0.2")[0], 200)

    def test_sessions_and_local_users_outlast_the_directory(self):
        body = json.dumps({"username": "grace", "password": PASSWORD}).encode()
        request = urllib.request.Request(f"{self.url}/thalweg/v1/session", body, {"Content-Type": "application/json"})
        with OPENER.open(request) as response:
            cookie = response.headers["Set-Cookie"].split(";")[0]
        self.directory.server.stop(signal.SIGTERM)
        self.addCleanup(self.directory.server.start)
        self.assertEqual(self.attempt("lin", PASSWORD)[0], 503)
        self.assertEqual(self.attempt("root", "correct horse battery")[0], 200)
        self.assertIn("operations", Api(self.url).send("GET", ME, headers={"Cookie": cookie})[1]["groups"])
        findings = json.loads(self.thalweg.cli("doctor", "--json", check=False).stdout)["findings"]
        self.assertIn("directory", [finding["check"] for finding in findings])

    def test_doctor_names_a_server_that_is_down_and_a_malformed_filter(self):
        def problems(admin):
            findings = admin.call("GET", "/thalweg/v1/checkup")["findings"]
            return [finding["problem"] for finding in findings if finding["check"] == "directory"]

        self.assertEqual([self.urls[0] in problem for problem in problems(self.admin)], [True])
        options = ["--auth", *self.directory.options(self.urls[1]), "--ldap-ca-file", str(self.directory.certificate)]
        options += ["--ldap-user-filter", "(&(uid={user})(objectClass=person)"]
        broken = create_administrator(start_thalweg(self.addCleanup, options=options, runner=False))
        self.assertIn("Correct --ldap-user-filter", problems(broken)[0])
        for admin, severity in [(self.admin, "warning"), (broken, "critical")]:
            alarms = wait_for("the alarm", lambda admin=admin: [alarm for alarm in admin.call("GET", "/thalweg/v1/alarms")["items"] if alarm["kind"] == "directory-failing"])
            self.assertEqual(alarms[0]["severity"].lower(), severity)

    def test_a_setting_is_tried_before_it_is_saved(self):
        def attempt(**values):
            changes = [{"name": name.replace("_", "-"), "value": value} for name, value in values.items()]
            status, body = self.admin.send("POST", "/thalweg/v1/settings/check", {"set": changes})
            return status, json.dumps(body)

        for values, status, text in [
            ({"ldap_bind_password_file": "wrong"}, 400, "password of --ldap-bind-dn was refused"),
            ({"ldap_user_base": f"ou=nobody,{BASE}"}, 400, "cannot search"),
            ({"ldap_url": self.urls[0]}, 200, "the directory cannot be reached"),
            ({"ldap_url": self.urls[1]}, 200, '"warnings": []'),
            ({"oidc_issuer": f"http://127.0.0.1:{free_port()}", "oidc_audience": "a"}, 200, "provider cannot be reached"),
            ({"oidc_issuer": self.url, "oidc_audience": "a"}, 400, "provider cannot be used"),
        ]:
            with self.subTest(values):
                found = attempt(**values)
                self.assertEqual(found[0], status, found)
                self.assertIn(text, found[1])

        self.admin.call("POST", "/v2/users", {"username": "thalweg-runner"})
        self.thalweg.cli("settings", "set", "multi-tenancy", "true")
        self.assertIn("already", self.thalweg.cli("tenants", "add", "<default>", "--user", "thalweg-runner").stdout)

    def test_logins_stay_with_the_server_that_answers(self):
        first = self.enterContext(socket.create_server(("127.0.0.1", int(self.urls[0].rpartition(":")[2]))))
        self.assertEqual(self.attempt("lin", PASSWORD)[0], 200)
        first.setblocking(False)
        with suppress(BlockingIOError):
            first.accept()[0].close()
        self.assertEqual(self.attempt("grace", PASSWORD)[0], 200)
        self.assertRaises(BlockingIOError, first.accept)

    def test_only_a_trusted_certificate_gets_the_password(self):
        other, _ = make_certificate(temporary_folder(self.addCleanup))
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        urls = [f"ldaps://127.0.0.1:{port}" for port in (silent.getsockname()[1], self.directory.secure_port)]
        options = ["--auth", *self.directory.options(*urls, self.urls[1]), "--ldap-ca-file", str(other)]
        binds = self.directory.server.log.read_text().count("BIND dn=")
        thalweg = start_thalweg(self.addCleanup, options=options, runner=False)
        self.assertEqual(logged_in(thalweg.api.url, "grace", PASSWORD).send("GET", ME)[0], 503)
        self.assertIn("--ldap-ca-file", thalweg.log())
        self.assertEqual(self.directory.server.log.read_text().count("BIND dn="), binds)


@long
class ActiveDirectoryTests(unittest.TestCase):
    def test_samba(self):
        """Samba has fixed ports and paths, so the test runs again in namespaces where the unpacked programs are in /usr."""
        program("samba")
        if "THALWEG_IN_NAMESPACES" in os.environ:
            return self.check_logins()
        enter = f'ip link set lo up && mount -t overlay -o lowerdir=/usr:{TOOLS}/usr none /usr && mount -t tmpfs none /run && "$@"'
        command = [
            "unshare",
            "--net",
            "--mount",
            "--pid",
            "--fork",
            "--kill-child",
            "--mount-proc",
            "sh",
            "-c",
            enter,
            "sh",
        ]
        environment = os.environ | {"THALWEG_IN_NAMESPACES": "1"}
        command += [sys.executable, "-B", "-m", "unittest", self.id()]
        result = subprocess.run(
            command, env=environment, cwd=Path(__file__).parent, capture_output=True, text=True, check=False
        )
        return self.assertEqual(result.returncode, 0, result.stderr)

    def check_logins(self):
        folder, password = temporary_folder(self.addCleanup), "Long-enough-1"
        certificate, key = make_certificate(folder)
        settings = folder / "etc/smb.conf"

        def tool(*arguments):
            arguments += ("-s", settings) if settings.exists() else ()
            result = subprocess.run(["samba-tool", *arguments], capture_output=True, text=True, check=False)
            self.assertEqual(result.returncode, 0, result.stderr)

        options = ["server services=ldap", "interfaces=lo", "bind interfaces only=yes", f"log file={folder}/samba.log"]
        options += [f"tls certfile={certificate}", f"tls keyfile={key}", "tls cafile=", "netbios name=DC1"]
        options += ["vfs objects=dfs_samba4 acl_xattr xattr_tdb", f"xattr_tdb:file={folder}/xattr.tdb"]
        domain = [
            "--realm=EXAMPLE.COM",
            "--domain=EXAMPLE",
            "--host-name=dc1",
            "--host-ip=127.0.0.1",
            "--dns-backend=NONE",
        ]
        tool("domain", "provision", f"--targetdir={folder}", *domain, *(f"--option={option}" for option in options))
        for name in ("thalweg", "grace", "left"):
            tool("user", "create", name, password)
        tool("user", "disable", "left")
        for group, member in [("Night Shift", "grace"), ("operations", "Night Shift")]:
            tool("group", "add", group)
            tool("group", "addmembers", group, member)
        server = Server(
            ["samba", "--interactive", "--model=single", "-s", settings], 636, folder / "log", stdin=subprocess.PIPE
        )
        self.addCleanup(server.stop)
        server.start()
        (folder / "password").write_text(password)
        for address in ("ldaps://127.0.0.1", "ldap://127.0.0.1"):
            options = ["--auth", "--ldap-url", address, "--ldap-ca-file", str(certificate), "--ldap-user-base", BASE]
            options += ["--ldap-bind-dn", "thalweg@example.com", "--ldap-bind-password-file", str(folder / "password")]
            url = start_thalweg(self.addCleanup, options=[*options, "--ldap-group-base", BASE], runner=False).api.url
            for name in ("Grace", "grace@example.com", "EXAMPLE\\grace"):
                me = logged_in(url, name, password).call("GET", ME)
                self.assertEqual((me["username"], sorted(me["groups"])), ("grace", ["Night Shift", "operations"]))
            for name, wrong in [("grace", ""), ("grace", "other"), ("left", password), ("gr*", password)]:
                self.assertEqual(logged_in(url, name, wrong).send("GET", ME)[0], 401, name)
