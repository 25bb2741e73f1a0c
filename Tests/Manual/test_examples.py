"""Every bundle, step, trigger and schedule that the manual prints is accepted as printed."""

import json
import os
import re
import subprocess
import tempfile
import textwrap
import unittest
from pathlib import Path

from reference_support import ROOT, binary, server

# What the pages tell their readers to set up first.
PLUGINS = ["kafka", "rabbitmq", "shop"]
HOST_KEY = "SHA256:" + "A" * 43
CONNECTIONS = {
    "erp": ("sqlite", {"path": "/srv/erp.db"}, []),
    "partner": ("sftp", {"url": "sftp://127.0.0.1", "user": "ada", "hostKey": HOST_KEY}, ["password"]),
    "billing": ("ssh", {"url": "ssh://127.0.0.1", "user": "ada", "hostKey": HOST_KEY}, ["password"]),
    "orders": ("imap", {"url": "imaps://127.0.0.1", "user": "ada"}, ["password"]),
    "office": ("imap", {"url": "imaps://127.0.0.1", "user": "ada"}, ["password"]),
    "kafka": ("kafka.broker", {"servers": "127.0.0.1:9093"}, []),
    "rabbit": ("rabbitmq.broker", {"servers": "127.0.0.1:5671", "user": "ada"}, ["password"]),
    "shop": ("shop.woocommerce", {"url": "https://127.0.0.1"}, ["consumerKey", "consumerSecret"]),
}


def examples():
    """Each block of YAML, and each YAML file that a shell block writes, with its page and line."""
    for path in [ROOT / "README.md", *sorted((ROOT / "docs").rglob("*.md"))]:
        # The tutorials have mistakes on purpose, and tests of their own.
        if path.parent.name == "getting-started":
            continue
        text = path.read_text(encoding="utf-8")
        for pattern in (r"^ *```yaml\n(.*?)^ *```", r"^cat > \S+\.yaml <<'?END'?\n(.*?)^END$"):
            for block in re.finditer(pattern, text, re.MULTILINE | re.DOTALL):
                line = text.count("\n", 0, block.start()) + 1
                yield f"{path.relative_to(ROOT)}:{line}", textwrap.dedent(block[1])


def has(key, text):
    return re.search(rf"^{key}:", text, re.MULTILINE)


class ExampleTests(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def thalweg(self, *arguments, url=""):
        environment = {"PATH": os.environ["PATH"], "HOME": str(self.folder), "THALWEG_URL": url}
        command = [binary(), *arguments]
        return subprocess.run(command, cwd=self.folder, env=environment, capture_output=True, text=True, check=False)

    def lint(self, text):
        (self.folder / "example.bundle.yaml").write_text(text, encoding="utf-8")
        result = self.thalweg("lint", "example.bundle.yaml")
        return result.returncode, result.stdout + result.stderr

    def succeed(self, *arguments, url):
        result = self.thalweg(*arguments, url=url)
        self.assertEqual(result.returncode, 0, result.stdout + result.stderr)

    def set_connection(self, name, kind, settings, secrets, url):
        options = [f"--setting={key}={value}" for key, value in settings.items()]
        options += [f"--secret-file={key}=key" for key in secrets]
        self.succeed("connections", "set", name, "--type", kind, *options, url=url)

    def deploy_stand_in(self, name, url):
        """A model, because it takes any variables."""
        (self.folder / "model.bpmn").write_text(
            f'<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" targetNamespace="examples">'
            f'<process id="{name}" isExecutable="true"><startEvent id="start"/></process></definitions>'
        )
        self.succeed("deploy", "model.bpmn", url=url)

    def test_bundles_and_steps(self):
        count = 0
        for place, text in examples():
            if text.startswith("- "):
                text = "steps:\n" + textwrap.indent(text, "  ")
            elif has("onError", text) and not has("steps", text):
                text += "steps: [{job: work}]\n"
            if not has("steps", text):
                continue
            count += 1
            with self.subTest(place):
                status, output = self.lint(text if has("name", text) else "name: example\n" + text)
                # An excerpt may use what its page says comes from earlier steps.
                if status and not has("name", text) and not has("inputs", text):
                    inputs = dict.fromkeys(re.findall(r"The name '(\w+)' has no value", output), "any")
                    status, output = self.lint(f"name: example\ninputs: {json.dumps(inputs)}\n{text}")
                self.assertEqual(status, 0, output)
        self.assertGreater(count, 40)

    def test_schedules_and_triggers(self):
        found = [(place, text) for place, text in examples() if has("schedules", text) or has("calendars", text)]
        self.assertGreater(len(found), 10)
        # Calendars come first, because schedules name them.
        found.sort(key=lambda example: not has("calendars", example[1]))
        (self.folder / "key").write_text("0123456789abcdef" * 4)
        (self.folder / "key").chmod(0o600)
        (self.folder / "drop").mkdir()
        with server("--secrets-key-file", str(self.folder / "key"), "--drop-folder", str(self.folder / "drop")) as url:
            for name in PLUGINS:
                self.succeed("plugins", "install", name, url=url)
                self.succeed("plugins", "enable", name, url=url)
            for name, connection in CONNECTIONS.items():
                self.set_connection(name, *connection, url)
            for name in {name for _, text in found for name in re.findall(r"processDefinitionId: ([\w-]+)", text)}:
                self.deploy_stand_in(name, url)
            for place, text in found:
                with self.subTest(place):
                    # A project's settings have other sections too.
                    own = re.findall(r"^(?:schedules|calendars):.*\n(?:[ #].*\n|\n)*", text, re.MULTILINE)
                    (self.folder / "schedules.yaml").write_text("".join(own), encoding="utf-8")
                    self.succeed("schedules", "apply", "schedules.yaml", url=url)
