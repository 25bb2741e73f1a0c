"""The life of the reference installation: an upgrade, two days of work, a power cut, a new CA and a restore.

scripts/package.d/check runs this. Results are judged by what databases, mailboxes, shops, disks and the API show.
"""

import json
import os
import unittest
from itertools import count
from pathlib import Path

import closed
import examples
from harness import LONG, wait_for
from load import Load, LongJob
from network import HERE, Machines, enter_network
from reference import GUIDES, Reference, previous_package

(PACKAGE,) = Path(os.environ["CHECK_PACKAGES"]).glob("thalweg_*.deb")
LOCAL_FILE, WORK_FILE, OBJECT = "export.txt", "work://export.txt", "object://exports/export.txt"
# No two runs have the same data, not even in different tenants.
DAYS = count(2)


class Export:
    """A run that has written a file, and waits before it reads it."""

    def __init__(self, tenant, path):
        self.tenant, self.path, self.text = tenant, path, f"day {next(DAYS)}"
        bundle = HERE / "export.bundle.yaml"
        tenant.api.deploy({bundle.name: bundle.read_text().replace(LOCAL_FILE, path)}, tenant.name)
        self.run = tenant.start("export", text=self.text)
        wait_for("the file", lambda: tenant.find("element-instances", self.run, elementId="pause") or self.incidents())
        assert not self.incidents(), self.incidents()

    def incidents(self):
        return self.tenant.find("incidents", self.run, state="ACTIVE")

    def machine(self):
        (machine,) = (machine for machine, text in self.tenant.copies(LOCAL_FILE).items() if text == self.text)
        return machine

    def go_on(self):
        message = {"name": "go-on", "correlationKey": self.text, "timeToLive": 600_000, "tenantId": self.tenant.name}
        self.tenant.api.call("POST", "/v2/messages/publication", message)
        return self

    def finish(self):
        read = self.tenant.finish(self.run)["text"]
        assert read == self.text, f"The run wrote '{self.text}', but read '{read}'"


class Trial(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.previous = previous_package()
        enter_network()

    def test_this_build_founds_a_cluster(self):
        if not self.previous:
            self.skipTest("the previous release cannot be had, so the reference installation begins on this build")
        machines = Machines(self.addCleanup, 3, PACKAGE)
        machines.follow("from-package", GUIDES / "cluster.md", HERE / "three-of-each.md")

    def test_the_reference_installation(self):
        self.site = site = Reference(self.addCleanup, self.previous or PACKAGE)
        self.upgrade()
        site.turn_on_backups()
        for tenant in site.tenants:
            examples.prepare(tenant)
        self.work()
        self.lose_a_machine()
        old_token = site.shell(2, "grep ^THALWEG_TOKEN= /etc/thalweg/runner.env").strip()
        site.follow(
            "from-package", HERE / "after-the-cluster-guide.md", GUIDES / "backup.md", HERE / "three-of-each.md"
        )
        for machine in site.numbers:
            site.wait_for_runner(machine)
        self.assertIn("refused", site.shell(1, f"{old_token} thalweg runners || echo refused"))
        closed.check(self, site)

    def upgrade(self):
        site = self.site
        waiting = [Export(tenant, OBJECT) for tenant in site.tenants]
        site.hand_out(PACKAGE)
        with Load(site.tenants[0]) as load:
            site.upgrade()
            wait_for("the feature level", site.api.as_user(site.token).has_newest_level)
            site.shell(2, "echo '# changed' | tee --append /etc/thalweg/{thalweg,runner}.env")
            with LongJob(site.tenants[0]) as long_job:
                restart = json.loads(site.shell(1, "thalweg cluster restart --json"))
        long_job.check(self)
        load.check(self)
        self.assertEqual(len(restart["restarted"]), 6)
        self.assertRegex("\n".join(note for note in restart["notes"] if "daemon-reload" in note), r"^.* node 2 .* thalweg\n.*machine2.* thalweg-runner$")
        for machine in self.site.numbers:
            for unit in ("thalweg", "thalweg-runner"):
                with self.subTest("runs the installed program", unit=unit, machine=machine):
                    process = f"/proc/$(systemctl show --value --property MainPID {unit})"
                    self.site.shell(machine, f"test {process}/exe -ef /usr/bin/thalweg")
        for export in waiting:
            export.go_on().finish()

    def work(self):
        for tenant in self.site.tenants:
            # With these, a read on the wrong machine succeeds, as it does after some days of use.
            for machine in self.site.numbers:
                script = f"install --owner thalweg-runner /dev/stdin {tenant.folder}/{LOCAL_FILE}"
                self.site.shell(machine, script, typed="an earlier day")
            homes = []
            # Each example runs in both tenants. Those with files run again, to meet what they have left behind.
            for chosen in (examples.WITH_FILES + examples.OTHERS, examples.WITH_FILES):
                day = next(DAYS)
                for example in chosen:
                    with self.subTest(example.__name__, tenant=tenant.name, day=day):
                        example(self, tenant, day)
                with self.subTest("a run reads the file that it wrote", tenant=tenant.name, day=day):
                    export = Export(tenant, LOCAL_FILE)
                    homes.append(export.machine())
                    self.site.move_leaders(away_from=homes[-1])
                    export.go_on().finish()
                    self.assertEqual(homes[-1], homes[0], "Local files must stay on one machine")

    def lose_a_machine(self):
        tenant = self.site.tenants[-1]
        stranded = Export(tenant, LOCAL_FILE)
        home = stranded.machine()
        self.site.lead_from(home)
        portable = [Export(tenant, OBJECT)]
        with self.subTest("a run writes a work file"):
            portable.append(Export(tenant, WORK_FILE))

        self.site.cut_power(home)

        stranded.go_on()
        wait_for("the job that reads", lambda: tenant.find("jobs", stranded.run, elementId="sent"))
        for export in portable:
            with self.subTest("a file in the cluster survives", path=export.path):
                export.go_on().finish()
        with self.subTest("new runs without local files go on"):
            examples.bank_statement(self, tenant, next(DAYS))
        # The incident takes a minute and a half.
        if LONG:
            with self.subTest("a disk that stays away is given up"):
                self.assertIn("DISK_AWAY", str(wait_for("the incident", stranded.incidents)))
                Export(tenant, LOCAL_FILE).go_on().finish()

        self.site.restore_power(home)

        self.site.wait_until_healthy()
        with self.subTest("a run waits for its disk"):
            for incident in stranded.incidents():
                self.assertIn("DISK_AWAY", str(incident))
                self.site.wait_for_runner(home)
                self.site.shell(1, f"thalweg resolve --process export --tenant {tenant.name} --yes")
            stranded.finish()


if __name__ == "__main__":
    unittest.main(warnings="ignore")
