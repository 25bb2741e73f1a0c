"""Runs a single server or a cluster of any release, in a folder of its own."""

import fcntl
import json
import os
import random
import re
import signal
import socket
import subprocess
import tempfile
import time
import unittest
import urllib.error
import urllib.request
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, nullcontext
from functools import partial
from pathlib import Path
from typing import Any, TypeVar

Json = Any
Value = TypeVar("Value")

# In the order of their publication. Everything else that a release supports follows from its place here.
RELEASES = ("5354b82", "098963cf", "0.2.0", "0.3.0", "0.4.0", "0.5.0")
# The first two releases are named by their commits. The last one here is the default of scripts/build-release.
COMMITS = {"0.2.0": "d1dcdc2c", "0.3.0": "f740dc98", "0.4.0": "7cb6b1c2", "0.5.0": "be2f1340"}
# The feature level of the last release.
RELEASED_LEVEL = 5
# Releases whose binaries call themselves otherwise.
PRINTED_VERSIONS = {"0.4.0": "0.3.0"}
# The exit code with which that script says that a release cannot be had.
UNAVAILABLE = 77
TIMEOUT_SECONDS = 120
CLUSTER_ID = "00000000f1c70000"
# Members' addresses are part of a cluster's data, so they cannot be free ports. Nothing else uses these hosts.
MEMBERS = {node: (f"127.84.72.{node}", 29301) for node in (1, 2, 3)}
SECRETS_KEY = "0123456789abcdef" * 4
OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))
LONG = os.environ.get("THALWEG_LONG") == "1"
# Marks a test or class that only `scripts/test --long` runs. Its kind of fault must keep another test in CI.
long = unittest.skipUnless(LONG, "runs in scripts/test --long")


def free_port() -> int:
    """A port below those of outgoing connections, one of which could take it before its server does.

    An abstract socket with the port's name keeps other tests from choosing it until this process ends.
    """
    claim = socket.socket(socket.AF_UNIX)
    while True:
        port = random.SystemRandom().randrange(10_000, 15_000)
        with socket.socket() as probe:
            try:
                probe.bind(("127.0.0.1", port))
                claim.bind(f"\0thalweg-test-port-{port}")
            except OSError:
                continue
        claim.detach()
        return port


def freeze(process: subprocess.Popen[bytes]) -> None:
    """Stops a child process. Its threads run on for a while after the signal, so this waits for the last of them."""
    process.send_signal(signal.SIGSTOP)
    os.waitid(os.P_PID, process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)


def binary_under_test() -> Path:
    default = Path(__file__).resolve().parents[2] / ".build-quick/debug/thalweg"
    return Path(os.environ.get("THALWEG_BINARY", default)).resolve()


def past_release(name: str, *options: str) -> Path:
    """The binary of a release. Skips the test if it can be neither found nor built; `--stored` forbids building."""
    script = Path(__file__).resolve().parents[2] / "scripts/build-release"
    result = subprocess.run([script, *options, name], stdout=subprocess.PIPE, text=True, check=False)
    if result.returncode == UNAVAILABLE:
        raise unittest.SkipTest(f"optional: release {name} has no stored binary, and its packages cannot be fetched")
    result.check_returncode()
    return Path(result.stdout.strip())


def wait_for(subject: str, attempt: Callable[[], Value | None]) -> Value:
    """Repeats an attempt until it returns something true."""
    start = time.monotonic()
    while not (result := attempt()):
        waited = time.monotonic() - start
        if waited > TIMEOUT_SECONDS:
            raise TimeoutError(f"Timed out waiting for {subject}.")
        # Attempts take processor time from the servers, so they become rarer as the wait goes on.
        time.sleep(min(0.02 + waited / 10, 0.25))
    return result


def includes(actual: Json, expected: Json) -> bool:
    """Whether a value is the expected one, apart from fields that were added."""
    if isinstance(expected, dict) and isinstance(actual, dict):
        return all(name in actual and includes(actual[name], value) for name, value in expected.items())
    if isinstance(expected, list) and isinstance(actual, list):
        return len(actual) == len(expected) and all(map(includes, actual, expected))
    return bool(actual == expected)


class Api:
    """A client of one node."""

    def __init__(self, url: str, opener: urllib.request.OpenerDirector = OPENER) -> None:
        self.url = url
        self.opener = opener
        self.authorization: str | None = None
        # The method, path and response of every successful call.
        self.responses: list[tuple[str, str, Json]] = []

    def send(
        self, method: str, path: str, body: Json = None, content_type: str = "application/json", headers: Json = None
    ) -> tuple[int, Json]:
        data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
        request = urllib.request.Request(self.url + path, data, headers or {}, method=method)
        if data is not None:
            request.add_header("Content-Type", content_type)
        if self.authorization:
            request.add_header("Authorization", self.authorization)
        try:
            response = self.opener.open(request, timeout=TIMEOUT_SECONDS)
        except urllib.error.HTTPError as error:
            response = error
        with response:
            text = response.read().decode(errors="replace")
            is_json = text and "json" in response.headers.get("Content-Type", "")
            return response.status, json.loads(text) if is_json else text

    def call(self, method: str, path: str, body: Json = None, content_type: str = "application/json") -> Json:
        """Sends a request that must succeed. A 503 means that it was not executed, so it is repeated.

        After a 504 its outcome is unknown, so it is repeated only if executing it twice does no harm.
        """
        is_harmless = method == "GET" or path.endswith(("/search", "/v2/deployments"))

        def attempt() -> tuple[int, Json] | None:
            response = self.send(method, path, body, content_type)
            return None if response[0] == 503 or (response[0] == 504 and is_harmless) else response

        status, result = wait_for(f"{method} {path}", attempt)
        if status >= 300:
            raise AssertionError(f"{method} {path} returned {status}: {result}")
        self.responses.append((method, path, result))
        return result

    def search(self, path: str, **conditions: Json) -> list[Json]:
        return list(self.call("POST", f"{path}/search", {"filter": conditions, "page": {"limit": 1000}})["items"])

    def has_newest_level(self) -> bool:
        """Whether the cluster and its first group of instances have the highest feature level of the binary."""
        status = self.call("GET", "/thalweg/v1/cluster/status")
        if status["featureLevel"] != status["supportedFeatureLevel"]:
            return False
        # The status has only the cluster's level, which the group adopts a moment later. This command needs level 3,
        # and is refused for that before it finds that its key does not exist.
        unused_key = (2 << 51) - 1
        path = f"/v2/element-instances/{unused_key}/variables?withKey=true"
        return self.send("PUT", path, {"variables": {"probe": 1}})[0] not in (409, 503, 504)

    def deploy(self, files: dict[str, str], tenant: str | None = None) -> Any:
        head = '--part\r\nContent-Disposition: form-data; name="resources"; filename="{}"\r\n\r\n'
        body = "".join(f"{head.format(name)}{content}\r\n" for name, content in files.items())
        if tenant:
            body += f'--part\r\nContent-Disposition: form-data; name="tenantId"\r\n\r\n{tenant}\r\n'
        body += "--part--\r\n"
        return self.call("POST", "/v2/deployments", body.encode(), "multipart/form-data; boundary=part")

    def as_user(self, token: str) -> "Api":
        other = Api(self.url, self.opener)
        other.authorization = f"Bearer {token}"
        return other

    @property
    def token(self) -> str:
        return (self.authorization or "").removeprefix("Bearer ")


class Installation:
    """The data folders `node1`, `node2` and so on below `root`, and the processes that serve them."""

    def __init__(self, binary: Path, root: Path, nodes: int = 1, members: dict[int, tuple[str, int]] = MEMBERS) -> None:
        self.binary = binary
        self.members = members
        self.root = root
        self.nodes = range(1, nodes + 1)
        # HTTP ports by node. The others take any free port.
        self.http_ports: dict[int, int] = {}
        # Options of `serve` that differ between nodes.
        self.node_options: dict[int, list[str]] = {}
        # The longest there is, so that a fixture's history does not expire.
        self.history_retention: str | None = "36500d"
        # The servers' standard input.
        self.standard_input: int | None = None
        self.processes: dict[int, subprocess.Popen[bytes]] = {}
        self.environment = {name: value for name, value in os.environ.items() if not name.startswith("THALWEG_")}
        self.environment["THALWEG_CONFIG"] = str(root / "contexts.json")
        (root / "secrets.key").touch(mode=0o600)
        (root / "secrets.key").write_text(SECRETS_KEY + "\n")

    def run(self, *arguments: str) -> str:
        result = subprocess.run(
            [self.binary, *arguments], cwd=self.root, env=self.environment, capture_output=True, text=True, check=False
        )
        if result.returncode != 0:
            raise AssertionError(f"thalweg {' '.join(arguments)} failed: {result.stdout}{result.stderr}")
        return result.stdout

    def issue_certificates(self) -> None:
        """Fixtures contain no certificates, which would expire."""
        self.run("certs", "create-ca", "--out", "ca", "--cluster-id", CLUSTER_ID)
        for node in self.nodes:
            names = ["--node", str(node), "--host", self.members[node][0]]
            self.run("certs", "create-node", "--ca", "ca", "--out", f"certs{node}", *names)

    def found_cluster(self) -> None:
        self.issue_certificates()
        members = ",".join(f"{node}={host}:{port}" for node, (host, port) in self.members.items())
        for node in self.nodes:
            self.run("cluster", "init", "--data", f"node{node}", "--certs", f"certs{node}", "--members", members)

    def point_at_certificates(self, parent: Path) -> None:
        for node in self.nodes:
            file = self.root / f"node{node}/cluster"
            settings = json.loads(file.read_text()) | {"certificates": str(parent / f"certs{node}")}
            file.write_text(json.dumps(settings) + "\n")

    def launch(self, node: int, options: Sequence[str] = (), prefix: Sequence[str] = ()) -> subprocess.Popen[bytes]:
        port = str(self.http_ports.get(node, 0))
        command = [*prefix, str(self.binary), "serve", "--data", f"node{node}", "--port", port, *options]
        command += ["--history-retention", self.history_retention] if self.history_retention else []
        command += self.node_options.get(node, [])
        with (self.root / f"log{node}").open("w") as log:
            self.processes[node] = subprocess.Popen(
                command, cwd=self.root, env=self.environment, stdin=self.standard_input, stdout=log, stderr=log
            )
        return self.processes[node]

    def log(self, node: int = 1) -> str:
        return (self.root / f"log{node}").read_text()

    def start(self, options: Sequence[str] = ()) -> list[Api]:
        for node in self.nodes:
            self.launch(node, options)
        apis = [Api(wait_for(f"node {node}", partial(self._url, node))) for node in self.nodes]
        for api in apis:
            api.call("GET", "/thalweg/v1/ready")
        return apis

    def start_node(self, node: int, options: Sequence[str] = ()) -> Api:
        """Returns when the node listens. Without the others it may never be ready."""
        self.launch(node, options)
        return Api(wait_for(f"node {node}", partial(self._url, node)))

    def _url(self, node: int) -> str | None:
        if self.processes[node].poll() is not None:
            raise AssertionError(f"Node {node} exited: {self.log(node)}")
        found = re.search(r"listening on (\S+) ", self.log(node))
        return found[1] if found else None

    def stop(self) -> None:
        """Shuts the nodes down gracefully, one after the other."""
        for node, process in self.processes.items():
            process.terminate()
            if process.wait(TIMEOUT_SECONDS) != 0:
                raise AssertionError(f"Node {node} exited with {process.returncode}: {self.log(node)}")

    def kill(self) -> None:
        for process in self.processes.values():
            process.send_signal(signal.SIGKILL)
        for process in self.processes.values():
            process.wait()


@contextmanager
def exclusive(name: str) -> Iterator[None]:
    """Waits until no other test on this machine uses the fixed addresses of this name."""
    # Not in TMPDIR, which may differ between processes that share the loopback interface.
    path = f"/tmp/thalweg-{name}.lock"
    try:
        descriptor = os.open(path, os.O_RDONLY | os.O_CREAT | os.O_EXCL, 0o644)
        os.fchmod(descriptor, 0o644)
    except FileExistsError:
        # Linux refuses O_CREAT for another user's file in /tmp.
        descriptor = os.open(path, os.O_RDONLY)
    with open(descriptor, "rb") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


@contextmanager
def installation(binary: Path, nodes: int = 1) -> Iterator[Installation]:
    """An empty installation in a temporary folder. Clusters share their addresses, so only one exists at a time."""
    addresses = exclusive("upgrade") if nodes > 1 else nullcontext()
    with addresses, tempfile.TemporaryDirectory(prefix="thalweg-upgrade-") as root:
        site = Installation(binary, Path(root), nodes)
        try:
            yield site
        finally:
            site.kill()
