"""Finds the environment variables that a binary sets or obeys, by running it."""

import json
import os
import pty
import re
import ssl
import subprocess
from collections.abc import Iterator
from contextlib import suppress

from feature_data import jobs
from feature_data.cases import create
from feature_data.copies import result
from feature_data.partner import Partner
from servers import TIMEOUT_SECONDS, Api, Installation, Json, wait_for
from workload import OWN

# What the alarm channel `command` runs, in the installation's folder.
ALARM_COMMAND = ["/bin/sh", "-c", "env > alarm.new && mv alarm.new alarm.env"]


def names(text: str) -> list[str]:
    return re.findall(r"^(THALWEG_\w+)=", text, re.MULTILINE)


def attempt(site: Installation, variables: dict[str, str], *arguments: str, **options: Json) -> None:
    """Runs a command for its effect. It may fail."""
    options = {"stdin": subprocess.DEVNULL, "stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL} | options
    environment = site.environment | variables
    subprocess.run(
        [site.binary, *arguments], cwd=site.root, env=environment, timeout=TIMEOUT_SECONDS, check=False, **options
    )


def of_programs(site: Installation, api: Api) -> Iterator[tuple[str, str]]:
    """What workers, shell jobs, plug-ins and alarm commands get, and what `restore` writes for systemd."""
    inherited = {*site.environment, "THALWEG_TOKEN"}
    login = {"THALWEG_TOKEN": api.token}
    steps = [{"job": "print-environment"}, {"id": "printed", "shell": "env"}, jobs.GREETING]
    with jobs.runner(site, api, "--allow-command", "/bin/sh"):
        jobs.install_plugin(site, api)
        api.deploy({"environment.bundle.yaml": json.dumps({"name": "environment", "steps": steps})})
        key = create(api, "environment")
        attempt(
            site, login, "work", "print-environment", "--url", api.url, "--max-jobs", "1", "--exec", "env > work.env"
        )
        variables = result(api, key)
    if variables["greeting"]["id"] == "acme":
        yield "plug-ins", "THALWEG_PLUGIN"
    api.call("POST", f"{OWN}/alarms/test", {"channel": "command"})
    wait_for("the alarm command", (site.root / "alarm.env").exists)
    attempt(site, login, "backup", "create", "--url", api.url)
    site.run("restore", "--from", "backups", "--data", "restored")
    for subject, text in {
        "shell jobs": variables["printed"]["output"],
        "workers": (site.root / "work.env").read_text(),
        "alarm commands": (site.root / "alarm.env").read_text(),
        "systemd": (site.root / "restored/thalweg.env").read_text(),
    }.items():
        yield from ((subject, name) for name in names(text) if name not in inherited)


def tls_server(site: Installation) -> tuple[Partner, str]:
    """A server that insists on a client certificate, and its URL."""
    context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=site.root / "ca/ca.pem")
    context.load_cert_chain(site.root / "local/node.pem", site.root / "local/node.key")
    context.verify_mode = ssl.CERT_REQUIRED
    server = Partner(("127.0.0.1", 0))
    server.socket = context.wrap_socket(server.socket, server_side=True)
    return server, f"https://127.0.0.1:{server.server_port}"


def of_connections(site: Installation) -> Iterator[str]:
    """Starts an instance with some variables set, and looks at which server gets what."""
    site.run("certs", "create-node", "--ca", "ca", "--out", "local", "--node", "9", "--host", "127.0.0.1")
    (usual, url), (other, other_url) = tls_server(site), tls_server(site)
    files = ["--ca-file", "ca/ca.pem", "--cert-file", "local/node.pem", "--key-file", "local/node.key"]
    for name in ("named", "current"):
        site.run("context", "set", name, "--url", url, "--tenant", f"of-{name}", *files)
    site.run("context", "use", "current")
    if (site.root / "contexts.json").exists():
        yield "THALWEG_CONFIG"
    # The current context does not apply to another server, so only the variables can supply its files.
    tls = {"THALWEG_CA_FILE": "ca/ca.pem", "THALWEG_CERT_FILE": "local/node.pem", "THALWEG_KEY_FILE": "local/node.key"}
    probes = [
        ({"THALWEG_CONTEXT": "named"}, usual, "of-named"),
        ({"THALWEG_TENANT": "of-variable"}, usual, "of-variable"),
        ({"THALWEG_TOKEN": "sesame"}, usual, "Bearer sesame"),
        ({"THALWEG_USER": "a", "THALWEG_PASSWORD": "b"}, usual, "Basic YTpi"),
        ({"THALWEG_URL": other_url} | tls, other, "processDefinitionId"),
    ]
    with usual.running(), other.running():
        for variables, server, sign in probes:
            server.requests.clear()
            attempt(site, variables, "start", "empty")
            if any(sign in f"{request.headers}{request.body.decode()}" for request in server.requests):
                yield from variables


def is_coloured(site: Installation, api: Api, variables: dict[str, str]) -> bool:
    controller, terminal = pty.openpty()
    variables = variables | {"THALWEG_TOKEN": api.token, "TERM": "xterm"}
    attempt(site, variables, "cluster", "members", "--url", api.url, stdout=terminal)
    os.close(terminal)
    output = b""
    # Reading a terminal that has been closed ends with an error.
    with open(controller, "rb", buffering=0) as screen, suppress(OSError):
        while part := screen.read(4096):
            output += part
    return b"\x1b[" in output


def of_output(site: Installation, api: Api) -> Iterator[str]:
    site.environment.pop("NO_COLOR", None)
    if is_coloured(site, api, {}) and not is_coloured(site, api, {"NO_COLOR": "1"}):
        yield "NO_COLOR"
    python = site.root / "python"
    python.write_text(f"#!/bin/sh\ntouch '{python}.ran'\n")
    python.chmod(0o755)
    (site.root / "page.html").write_text("<p>page</p>")
    attempt(site, {"THALWEG_PDF_PYTHON": str(python)}, "pdf", "preview", "page.html")
    if (site.root / "python.ran").exists():
        yield "THALWEG_PDF_PYTHON"


def variables(site: Installation, api: Api) -> Iterator[tuple[str, str]]:
    for subject, name in of_programs(site, api):
        yield "environment variables", name
        yield f"environment of {subject}", name
    yield from (("environment variables", name) for name in [*of_output(site, api), *of_connections(site)])
