"""What the scenarios share: Thalweg with a runner, other real servers, and free ports."""

import json
import os
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

PROJECT = Path(__file__).resolve().parents[2]
sys.path.append(str(PROJECT / "Tests/Upgrades"))

from servers import (  # noqa: F401
    LONG,
    RELEASED_LEVEL,
    TIMEOUT_SECONDS,
    Api,
    Installation,
    binary_under_test,
    free_port,
    freeze,
    long,
    past_release,
    wait_for,
)

# Where scripts/setup unpacks the servers that tests start, and the Python that has its `python_packages`.
TOOLS = PROJECT / ".build/tools/root"
PYTHON = PROJECT / ".build/tools/python/bin/python"
SEED = int(os.environ.get("THALWEG_CRASH_SEED", "1"))


def settled(send, *request):
    """Repeats a request until its outcome is known: leaders change on a busy machine. It may be executed twice."""
    return wait_for("a known outcome", lambda: (reply := send(*request))[0] not in (503, 504) and reply)


def change(send, *request):
    """Sends a request that must succeed. Only its repeat after an unknown outcome may be refused, as done already."""
    statuses = []

    def attempt():
        status, result = send(*request)
        statuses.append(status)
        return status, result

    status, result = settled(attempt)
    assert status < 300 or (504 in statuses and status in (401, 403, 404, 409)), (request[:2], status, result)


def is_listening(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def program(name):
    """The path of an unpacked or installed program. Without it the test is skipped."""
    folders = [str(TOOLS / folder) for folder in ("usr/bin", "usr/sbin")] + [os.environ["PATH"], "/usr/sbin"]
    found = shutil.which(name, path=":".join(folders))
    if not found:
        raise unittest.SkipTest(f"{name} is not installed; run scripts/setup --tests")
    return found


class Server:
    """Another program that listens on a port. `start` returns when it does."""

    def __init__(self, command, port, log, **options):
        self.command, self.port, self.log, self.options = [str(word) for word in command], port, Path(log), options
        self.process = None

    def start(self):
        with self.log.open("a") as log:
            self.process = subprocess.Popen(self.command, stdout=log, stderr=log, start_new_session=True, **self.options)
        wait_for(self.command[0], self._is_ready)
        return self

    def _is_ready(self):
        if self.process.poll() is not None:
            raise AssertionError(f"{self.command[0]} exited: {self.log.read_text()}")
        return is_listening(self.port)

    def stop(self, how=signal.SIGKILL):
        """Ends the program and its children."""
        if self.process and self.process.poll() is None:
            os.killpg(self.process.pid, how)
            self.process.wait(TIMEOUT_SECONDS)


class Thalweg(Installation):
    """One node or three, each with a runner that may use the folder `files` and the loopback address."""

    def __init__(self, root, nodes=1, options=(), runner=True):
        super().__init__(binary_under_test(), root, nodes, {node: ("127.0.0.1", free_port()) for node in (1, 2, 3)})
        self.files = root / "files"
        self.files.mkdir()
        self.options = ["--secrets-key-file", "secrets.key", *options]
        if runner:
            self.options += ["--runner", "--runner-allow-folder", str(self.files)]
            self.options += ["--runner-allow-host", "127.0.0.1", "--runner-allow-host", "localhost"]
        self.apis = {}

    def boot(self):
        if len(self.nodes) > 1:
            self.found_cluster()
        self.apis = dict(zip(self.nodes, self.start(self.options)))
        return self

    def boot_with(self, binary):
        """An older release, or one that upgrades a folder, is ready before its feature level has risen."""
        self.binary = binary
        wait_for("the feature level", self.boot().api.has_newest_level)
        return self

    def kill_node(self, node):
        self.processes[node].kill()
        self.processes[node].wait()
        del self.apis[node]

    def restart_node(self, node, is_ready=True):
        self.launch(node, self.options)
        self.apis[node] = Api(wait_for(f"node {node}", lambda: self._url(node)))
        if is_ready:
            self.apis[node].call("GET", "/thalweg/v1/ready")

    @property
    def api(self):
        """A client of a node that is up."""
        return next(iter(self.apis.values()))

    def leader(self):
        def leading():
            for node, api in self.apis.items():
                groups = api.call("GET", "/thalweg/v1/cluster/status")["groups"]
                if any(group["group"] == 1 and group.get("leader") == node for group in groups):
                    return node

        return wait_for("a leader", leading)

    def cli(self, *arguments, input=None, check=True):
        """Runs a subcommand against a node that is up."""
        result = subprocess.run(
            [self.binary, *map(str, arguments)],
            cwd=self.root,
            env=self.environment | {"THALWEG_URL": self.api.url},
            input=input,
            capture_output=True,
            text=True,
            timeout=5 * TIMEOUT_SECONDS,
            check=False,
        )
        if check and result.returncode != 0:
            raise AssertionError(f"thalweg {' '.join(map(str, arguments))} failed: {result.stdout}{result.stderr}")
        return result

    def set_connection(self, name, kind, settings, secrets=None):
        """Replaces all settings and secrets."""
        arguments = [word for key, value in settings.items() for word in ("--setting", f"{key}={value}")]
        shown = self.cli("connections", "show", name, "--json", check=False)
        if shown.returncode == 0 and (old := json.loads(shown.stdout))["type"] == kind:
            dropped = {*old["settings"], *old["secretNames"], "process"} - {*settings, *(secrets or {})}
            arguments += [word for key in sorted(dropped) for word in ("--unset", key)]
        for key, value in (secrets or {}).items():
            (self.root / f"secret-{key}").write_text(value)
            arguments += ["--secret-file", f"{key}=secret-{key}"]
        self.cli("connections", "set", name, "--type", kind, *arguments)

    def apply_schedules(self, **schedules):
        self.cli("schedules", "apply", "-", input=json.dumps({"schedules": schedules}))

    def runs(self, schedule, **conditions):
        return self.api.search("/thalweg/v1/schedule-runs", scheduleName=schedule, **conditions)

    def run_bundle(self, text, *options, check=True, **variables):
        """Deploys and runs a bundle. The result has `processInstanceKey`, `state`, `outputs` and `incidents`."""
        (self.root / "test.bundle.yaml").write_text(text)
        arguments = ["bundle", "run", "test.bundle.yaml", "--json", "--variables", json.dumps(variables), *options]
        result = self.cli(*arguments, check=check)
        if not result.stdout:
            raise AssertionError(f"The bundle did not start: {result.stderr}")
        return json.loads(result.stdout)


def temporary_folder(add_cleanup):
    """A folder that servers running as other users can enter. Pass `self.addCleanup` or `cls.addClassCleanup`."""
    folder = Path(tempfile.mkdtemp(prefix="thalweg-scenario-"))
    folder.chmod(0o755)
    add_cleanup(shutil.rmtree, folder, ignore_errors=True)
    return folder


def start_thalweg(add_cleanup, **settings):
    """A running `Thalweg` that ends with the test or its class."""
    thalweg = Thalweg(temporary_folder(add_cleanup), **settings)
    add_cleanup(thalweg.kill)
    return thalweg.boot()


def make_certificate(folder, names="DNS:localhost,IP:127.0.0.1"):
    """A self-signed certificate for the loopback address, and its key."""
    certificate, key = folder / "server.pem", folder / "server.key"
    command = ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2"]
    command += ["-subj", "/CN=localhost", "-addext", f"subjectAltName={names}"]
    subprocess.run([*command, "-out", certificate, "-keyout", key], check=True, capture_output=True)
    return certificate, key
