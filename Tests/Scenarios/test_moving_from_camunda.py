"""`thalweg check`, and the commands of docs/guides/moving-from-camunda.md."""

import json
import re
import shlex
import shutil
import signal
import subprocess
import unittest

from connectors import MAIL, REST, model, properties, task_model
from harness import (
    PROJECT,
    PYTHON,
    TIMEOUT_SECONDS,
    Server,
    Thalweg,
    binary_under_test,
    free_port,
    start_thalweg,
    temporary_folder,
    wait_for,
)

PAGE = (PROJECT / "docs/guides/moving-from-camunda.md").read_text().split("\n## What does not move")[0]
REFERENCE = (PROJECT / "docs/reference/camunda.md").read_text()


class CheckTests(unittest.TestCase):
    def setUp(self):
        self.folder = temporary_folder(self.addCleanup)

    def check(self, *arguments):
        command = [binary_under_test(), "check", *arguments]
        return subprocess.run(command, cwd=self.folder, capture_output=True, text=True, check=False)

    def test_each_kind_of_finding(self):
        def inbound(kind, **more):
            values = {"inbound.type": kind, "inbound.context": "a"} | more
            return model("in", f'<startEvent id="start">{properties(values)}</startEvent>')

        calls = """<startEvent id="start"/><sequenceFlow id="flow" sourceRef="start" targetRef="call"/>
          <callActivity id="call"><extensionElements><zeebe:calledElement processId="absent"/>
            <zeebe:executionListeners><zeebe:executionListener eventType="end" type="audit"/></zeebe:executionListeners>
          </extensionElements></callActivity>"""
        token = {"inbound.auth.type": "JWT", "inbound.auth.jwt.jwkUrl": "{{secrets.KEYS}}", "inbound.auth.jwt.audience": "a"}
        files = {
            "rest.bpmn": (task_model("a", REST, {"url": "{{secrets.URL}}"}), "runs", ["runs", "setup"]),
            "faulty.bpmn": (task_model("b", REST, {"url": "=url"}, {"errorExpression": "=if"}), "unsupported", ["unsupported"]),
            "imap.bpmn": (task_model("c", MAIL, {"protocol": "imap", "data": "=data"}), "unsupported", ["unsupported"]),
            "slack.bpmn": (task_model("d", "io.camunda:slack:1", {}), "worker", ["worker"]),
            "deep/own.BPMN": (task_model("e", "own", {"key": "{{secrets.KEY}}"}), "worker", ["worker", "warning"]),
            "shell.bpmn": (task_model("f", "thalweg:shell@plant", {"with.script": "make"}), "runs", ["runs"]),
            "calls.bpmn": (model("g", calls), "worker", ["worker", "setup"]),
            "hook.bpmn": (inbound("io.camunda:webhook:1"), "runs", ["runs"]),
            "jwt.bpmn": (inbound("io.camunda:webhook:1", **{"inbound.auth.type": "JWT"}), "unsupported", ["unsupported"]),
            "roles.bpmn": (inbound("io.camunda:webhook:1", **token), "runs", ["runs", "setup"]),
            "more.bpmn": (inbound("io.camunda:webhook:1", **token, **{"inbound.auth.jwt.more": "a"}), "unsupported", ["unsupported"]),
            "upload.bpmn": (inbound("io.camunda:webhook:1", resultExpression="={a: documents}"), "runs", ["runs"]),
            "pom.xml": ("<artifactId>camunda-tasklist-client-java</artifactId><!-- java-client-operate -->", "unsupported", ["unsupported"]),
            "deep/build.gradle.kts": ('implementation("io.camunda.spring:java-client-operate:8.7.0")', "unsupported", ["unsupported"]),
            "package.json": ('{"dependencies": {"@camunda8/sdk": "^8.8"}}', "runs", ["warning"]),
            "stored.bpmn": (task_model("h", REST, {"url": "=url", "storeResponse": "=true"}), "runs", ["runs"]),
            "unmapped.bpmn": (task_model("i", REST, {"method": "GET"}), "unsupported", ["unsupported"]),
            "backoff.bpmn": (task_model("j", REST, {"url": "=url"}, {"retryBackoff": "soon"}), "unsupported", ["unsupported"]),
            "windows.form": ('{"id": "größe", "components": []}', "unsupported", ["unsupported"]),
            "kafka.bpmn": (inbound("io.camunda:connector-kafka-inbound:1"), "worker", ["worker"]),
            "rabbit.bpmn": (task_model("k", "io.camunda:connector-rabbitmq:1", {}), "worker", ["worker"]),
            "broken.bpmn": ("<definitions", "unsupported", ["unsupported"]),
            "broken.dmn": ("", "unsupported", ["unsupported"]),
            "broken.form": ("{", "unsupported", ["unsupported"]),
        }
        for name, (text, _, _) in (files | dict.fromkeys(["target/a.bpmn", ".git/a.bpmn", "a.txt", "deep/pom.xml"], ("", 0, 0))).items():
            (self.folder / name).parent.mkdir(exist_ok=True)
            (self.folder / name).write_text(text, encoding={"hook.bpmn": "utf-16", "windows.form": "cp1252"}.get(name, "utf-8"))
        (self.folder / "loop").symlink_to(".")
        result = self.check(".", "--json")
        self.assertEqual(result.returncode, 1, result.stderr)
        self.assertIn("the trigger kafka.messages", result.stdout)
        self.assertIn("the job thalweg:rabbitmq.publish", result.stdout)
        found = {
            report["file"]: (
                report["status"],
                [item["status"] for item in report["items"] if item["elementId"] or item["status"] != "runs"],
            )
            for report in map(json.loads, result.stdout.splitlines())
        }
        self.assertEqual(found, {name: (status, items) for name, (_, status, items) in files.items()})

    def test_nothing_to_check(self):
        for path, words in [(".", "no .bpmn, .dmn or .form file"), ("absent.bpmn", "cannot read absent.bpmn")]:
            result = self.check(path)
            self.assertEqual(result.returncode, 2)
            self.assertIn(words, result.stderr)


class GuideTests(unittest.TestCase):
    def test_a_v1_request_gets_the_operation_that_the_table_names(self):
        api = start_thalweg(self.addCleanup, runner=False).api
        paths = api.call("GET", "/v2/openapi.json")["paths"]
        rows = re.findall(r"^\| `(\w+) (/v1/\S+)` \| `(\w+) (/v2/\S+)`", REFERENCE, re.MULTILINE)
        self.assertGreater(len(rows), 25)
        for method, path, new_method, new_path in rows:
            status, problem = api.send(method, re.sub(r"{\w+}", "7", path))
            self.assertEqual((status, problem["detail"].partition("Use ")[2]), (501, f"{new_method} {new_path}"))
            self.assertIn(new_method.lower(), paths.get(new_path) or paths[new_path.removeprefix("/v2")])
        self.assertEqual(api.send("GET", "/v1/other")[0], 501)

    def test_from_the_check_to_a_completed_instance(self):
        if not list(PYTHON.parents[1].glob("lib/*/site-packages/pyzeebe")):
            self.skipTest("pyzeebe is not installed; run scripts/setup --tests")
        shop_port, grpc_port = free_port(), free_port()

        def with_ports(text):
            return text.replace("8099", str(shop_port)).replace("26500", str(grpc_port))

        check, serve, deploy, programs, start, approve, show = re.findall(r"```sh\n(.*?)```", with_ports(PAGE), re.DOTALL)
        thalweg = Thalweg(temporary_folder(self.addCleanup), runner=False)
        self.addCleanup(thalweg.kill)
        shutil.copytree(PROJECT / "docs/examples/refund", thalweg.root, dirs_exist_ok=True)
        for name in ("refund.bpmn", "orders_api.py", "worker.py"):
            (thalweg.root / name).write_text(with_ports((thalweg.root / name).read_text()))
        (thalweg.root / "thalweg").symlink_to(thalweg.binary)
        environment = thalweg.environment | {"PATH": f"{thalweg.root}:{thalweg.environment['PATH']}"}
        options = {"cwd": thalweg.root, "env": environment}

        def shell(script):
            command = ["bash", "-euc", script]
            result = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT_SECONDS, check=False, **options)
            self.assertEqual(result.returncode, 0, result.stderr)
            return result.stdout

        self.assertIn(f"```text\n{shell(check)}```", PAGE)
        make_key, server = serve.splitlines()
        shell(make_key)
        thalweg.options = shlex.split(server)[2:-1]
        environment["THALWEG_URL"] = thalweg.boot().api.url
        shell(deploy)
        shop, worker = ([PYTHON, line.split()[1]] for line in programs.splitlines())
        shop = Server(shop, shop_port, thalweg.root / "shop.log", **options)
        self.addCleanup(shop.stop)
        shop.start()
        worker = subprocess.Popen(worker, **options)
        self.addCleanup(worker.wait)
        self.addCleanup(worker.send_signal, signal.SIGKILL)

        environment["instance"] = shell(start + 'echo -n "$instance"')
        wait_for("the user task", lambda: thalweg.api.search("/v2/user-tasks", state="CREATED"))
        shell(approve)
        wait_for("the worker", lambda: thalweg.api.search("/v2/process-instances", state="COMPLETED"))
        output = shell(show)
        self.assertIn("COMPLETED", output)
        self.assertRegex(output, r"paid .*\b115\b")
