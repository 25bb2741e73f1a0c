"""Runs the commands of the Compose file and the Helm chart in the image's files, with namespaces as containers."""

import os
import re
import shutil
import subprocess
from dataclasses import dataclass, field
from pathlib import Path

import yaml
from harness import PROJECT, wait_for

USER = 65532
KEYS = ("secrets.key", "backup.key")
# Arguments: the image, then a source and a target for each mount, then "--" and the command.
ENTER = f"""root=$1; shift
mount --bind -o ro "$root" "$root" && mount -t proc proc "$root/proc" && mount --rbind /dev "$root/dev" || exit
mount -t tmpfs none "$root/etc/thalweg"
while [ "$1" != -- ]; do
    [ -e "$root$2" ] || if [ -d "$1" ]; then mkdir "$root$2"; else touch "$root$2"; fi
    mount --bind "$1" "$root$2" || exit
    shift 2
done
shift; exec /usr/sbin/chroot --userspec {USER}:{USER} "$root" "$@"
"""


def run(*command, **options):
    result = subprocess.run(command, capture_output=True, text=True, check=False, **options)
    assert result.returncode == 0, f"FAILED: {command}\n{result.stdout}{result.stderr}"
    return result.stdout


@dataclass
class Container:
    names: list
    command: list
    environment: dict
    # Sources by their target. None is an empty volume.
    mounts: dict
    probe: list = field(default_factory=list)


def make_certificates(hosts, folder):
    path = f"{Path(os.environ['THALWEG_BINARY']).parent}:{os.environ['PATH']}"
    run(PROJECT / "cluster/make-certificates", hosts, folder, env=os.environ | {"PATH": path})
    for name in KEYS:
        (folder / name).write_text(os.urandom(32).hex())
        (folder / name).chmod(0o600)
    run("chown", "-R", f"{USER}:{USER}", folder)


def from_compose(work):
    path = PROJECT / "cluster/compose/compose.yaml"
    if shutil.which("docker-compose"):
        run("docker-compose", "--file", path, "config")
    make_certificates(path.with_name("hosts"), work / "certs")
    # As Compose fills it in with FOUND=yes.
    text = re.sub(r"\$\{\w+:[-+](.*?)\}", r"\1", path.read_text()).replace("$$", "$")
    for name, service in yaml.safe_load(text)["services"].items():
        pairs = [volume.split(":")[:2] for volume in service["volumes"]]
        mounts = {target: work / source if source.startswith(".") else None for source, target in pairs} | {
            "/tmp": None
        }
        command, probe = service["entrypoint"] + service["command"], service["healthcheck"]["test"][1:]
        yield Container([name], command, service["environment"], mounts, probe)


def from_helm(work):
    chart = PROJECT / "cluster/helm"
    run("helm", "lint", "--strict", chart)
    make_certificates(chart / "hosts", work / "certs")
    secret = {"ca.pem": work / "certs/ca/ca.pem"} | {name: work / "certs" / name for name in KEYS}
    secret |= {f"{path.parent.name}{path.suffix}": path for path in work.glob("certs/node*/node.*")}
    for item in yaml.safe_load_all(run("helm", "template", "thalweg", chart, "--set", "found=true").replace("$$", "$")):
        for number in range(item["spec"].get("replicas", 0)):
            pod, name = item["spec"]["template"]["spec"], f"{item['metadata']['name']}-{number}"
            container, volumes = pod["containers"][0], {}
            for volume in (volume for volume in pod["volumes"] if "secret" in volume):
                # Kubernetes links to files that belong to root and the pod's group.
                folder = volumes[volume["name"]] = work / f"{name}-{volume['name']}"
                for entry in volume["secret"]["items"]:
                    mode, top = volume["secret"].get("defaultMode", 0o644), entry["path"].split("/")[0]
                    run(
                        "install",
                        "-D",
                        f"--group={USER}",
                        f"--mode={mode:o}",
                        secret[entry["key"]],
                        folder / "..data" / entry["path"],
                    )
                    run("ln", "-sfn", f"..data/{top}", folder / top)
            yield Container(
                [f"{name}.thalweg-peers", *(["thalweg"] if name == "thalweg-0" else [])],
                container["command"] + container["args"],
                {variable["name"]: variable.get("value", name) for variable in container["env"]},
                {mount["mountPath"]: volumes.get(mount["name"]) for mount in container["volumeMounts"]},
                container["livenessProbe"].get("exec", {"command": ["thalweg-node", "ready"]})["command"],
            )


class Engine:
    """Gives each container an address on the bridge, its volumes and its entry in /etc/hosts."""

    def __init__(self, image, work, containers, hosts, add_cleanup):
        self.image, self.work, self.add_cleanup = image, work, add_cleanup
        for folder in ("proc", "dev", "etc/thalweg"):
            (image / folder).mkdir(exist_ok=True)
        for number, container in enumerate(containers, 11):
            name, address = container.names[0], f"10.77.0.{number}"
            run("ip", "netns", "add", name)
            add_cleanup(run, "ip", "netns", "delete", name)
            run("ip", "link", "add", f"port{number}", "type", "veth", "peer", "name", "eth0", "netns", name)
            add_cleanup(run, "ip", "link", "delete", f"port{number}")
            run("ip", "link", "set", f"port{number}", "master", "bridge0", "up")
            run(
                "ip",
                "-n",
                name,
                "-batch",
                "-",
                input=f"link set lo up\naddress add {address}/24 dev eth0\nlink set eth0 up\n",
            )
            hosts += f"{address} {' '.join(container.names)}\n"
            for target in (target for target, source in container.mounts.items() if source is None):
                volume = container.mounts[target] = work / f"{name}{target.replace('/', '-')}"
                run("install", "--directory", f"--owner={USER}", f"--group={USER}", volume)
        (image / "etc/hosts").write_text(hosts)

    def _entering(self, container, command, variables):
        mounts = [word for target, source in container.mounts.items() for word in (source, target)]
        settings = [f"{name}={value}" for name, value in (container.environment | variables).items()]
        entry = ["ip", "netns", "exec", container.names[0], "unshare", "--mount", "sh", "-c", ENTER, "sh", self.image]
        return [*entry, *mounts, "--", "/usr/bin/env", "-i", "PATH=/usr/bin", *settings, *command]

    def start(self, container, *options, **variables):
        path = self.work / f"{container.names[0]}.log"
        with path.open("a") as log:
            process = subprocess.Popen(
                self._entering(container, [*container.command, *options], variables), stdout=log, stderr=log
            )
        self.add_cleanup(process.wait)
        self.add_cleanup(process.kill)
        process.log = path
        return process

    def execute(self, container, *command, typed="", **variables):
        return run(*self._entering(container, command, variables), input=typed, timeout=300)

    def wait_until_healthy(self, container, process):
        def is_healthy():
            assert process.poll() is None, f"FAILED: {Path(process.log).read_text()}"
            return (
                subprocess.run(
                    self._entering(container, container.probe, {}), capture_output=True, check=False
                ).returncode
                == 0
            )

        wait_for(container.names[0], is_healthy)
