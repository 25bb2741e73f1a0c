"""The reference installation: three systems that are set up by the guides, and the servers that their jobs use."""

import ssl
import subprocess
import urllib.request

import databases
import mail_servers
from change_models import PatientApi
from containers import run
from harness import PROJECT, wait_for
from network import HERE, ROOT, WORK, Machines, make_certificate, publish
from servers import UNAVAILABLE
from tenants import Tenant

GUIDES = PROJECT / "docs/guides"
TENANTS = [("<default>", "grace", "/var/lib/thalweg-runner"), ("south", "sam", "/srv/south")]


def previous_package():
    """The program of the last release in today's packaging, or None if it cannot be had. Needs the real network."""
    found = subprocess.run(
        [PROJECT / "scripts/build-release", "--stored"], stdout=subprocess.PIPE, text=True, check=False
    )
    if found.returncode == UNAVAILABLE:
        return None
    found.check_returncode()
    run(PROJECT / "scripts/package", "--quick", "--binary", found.stdout.strip(), "--out", WORK / "previous")
    (package,) = WORK.glob("previous/*.deb")
    # It may need a library that this build does not.
    satisfy = 'apt-get satisfy --yes --no-install-recommends "$0"'
    script = f"unset TMPDIR; {satisfy} || {{ apt-get update && {satisfy}; }}"
    run("chroot", ROOT, "sh", "-c", script, run("dpkg-deb", "--field", package, "Depends").strip())
    return package


class Reference(Machines):
    def __init__(self, add_cleanup, package):
        self.powered = set()
        super().__init__(add_cleanup, 3, package)
        self.follow("from-package", GUIDES / "cluster.md", HERE / "three-of-each.md")
        self.follow("before-backups", HERE / "reference.md")
        if "backup enable" in self.shell(1, "thalweg backup --help"):
            self.turn_on_backups()
        else:
            self.follow("earlier-backups", HERE / "reference.md")
        self.follow("after-backups", HERE / "reference.md")
        self.token = self.shell(1, "thalweg tokens create").strip()
        self.authority = self.shell(1, "cat /etc/thalweg-ca.pem")
        secure = urllib.request.HTTPSHandler(context=ssl.create_default_context(cadata=self.authority))
        self.opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), secure)

        self.certificate = certificate = make_certificate(self.folder)
        self.postgres = databases.Postgres(add_cleanup, certificate=certificate)
        self.smtp = mail_servers.SMTPServer(add_cleanup, certificate)
        self.imap = mail_servers.Dovecot(add_cleanup, certificate=certificate)
        for port, target in {5432: self.postgres.port, 587: self.smtp.ports["starttls"], 143: self.imap.port}.items():
            publish(port, target)
        self.tenants = [Tenant(self, *tenant) for tenant in TENANTS]

    def turn_on_backups(self):
        said = self.follow("backups", GUIDES / "backup.md")
        assert "backups are on" in said, said

    def client(self, token, machine=None):
        """By default, of a machine that has power."""
        api = PatientApi(f"https://10.77.0.{machine or min(self.powered)}:8080", self.opener)
        api.authorization = f"Bearer {token}"
        return api

    @property
    def api(self):
        return self.client(self.token)

    def cut_power(self, number):
        self.powered.discard(number)
        super().cut_power(number)

    def restore_power(self, number):
        super().restore_power(number)
        self.powered.add(number)

    def upgrade(self):
        """By the guide. The package may be installed already, so its program is replaced by a copy."""
        for number in self.numbers:
            self.shell(number, 'file=$(realpath /usr/bin/thalweg); cp "$file" "$file.new"; mv "$file.new" "$file"')
        self.follow("from-package", PROJECT / "docs/upgrade.md")

    def wait_until_healthy(self):
        wait_for("health", lambda: self.shell(1, "thalweg cluster status --strict >&2 && echo healthy || true"))

    def wait_for_runner(self, number):
        """Until the machine's present runner has reported."""

        def is_listed():
            process = self.shell(number, "systemctl show --value --property MainPID thalweg-runner").strip()
            return f"runner-machine{number}-{process}" in self.shell(1, "thalweg runners").split()

        wait_for(f"the runner of machine {number}", is_listed)

    def leaders(self):
        return [group["leader"] for group in self.api.call("GET", "/thalweg/v1/cluster/status")["groups"]]

    def lead_from(self, number):
        def leads():
            self.api.send("POST", "/thalweg/v1/cluster/transfer-leadership", {"nodeId": number})
            return set(self.leaders()) == {number}

        wait_for(f"node {number} to lead all groups", leads)

    def move_leaders(self, away_from=None):
        """Sends the next jobs to another runner, unless something ties them to theirs.

        With several groups, all nodes hear of a job and race for it, and the runner beside the group's leader mostly
        wins. So an undisturbed run stays on one machine by luck.
        """
        self.lead_from((away_from or self.leaders()[1] or 1) % 3 + 1)

    def mail_for(self, recipient):
        (mail,) = self.smtp.mails(recipient)
        return self.smtp.message(mail)
