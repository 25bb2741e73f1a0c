"""Follows the manual way to a secured cluster, from the page on certificates."""

import re
import unittest

from harness import PROJECT
from machines import Machines


class CertificatesGuideTests(unittest.TestCase):
    def test_it_leads_to_three_voters_a_renewed_certificate_and_an_adopted_cluster(self):
        machines = Machines(self.addCleanup, 3)
        single = f"--url http://127.0.0.1:{machines.port}"
        machines.replacements |= {
            "thalweg status": f"thalweg status {single}",
            "thalweg cluster id": f"thalweg cluster id {single}",
            "thalweg admin init": "echo 'my own password' | thalweg admin init",
            "--save-password": "--save-password <<< 'my own password'",
            "hostname -I": 'basename "$HOME"',
        }
        page = (PROJECT / "docs/reference/certificates.md").read_text()
        for on, commands in re.findall(r"<!-- on ([\d ]+) -->\n```sh\n(.*?)```", page, re.DOTALL):
            for machine in on.split():
                machines.run(int(machine), commands)

        self.assertEqual(machines.run(1, "thalweg cluster members").count("voter"), 3)
        self.assertIn("reloaded the node's certificates", (machines.home(2) / "log").read_text())
        self.assertIn("Node 3 of cluster", machines.run(3, "thalweg cluster setup --data data"))
        # That needs the CA's key in use on every member.
        self.assertIn("know the new CA", machines.run(1, "thalweg cluster replace-ca"))
        self.assertIn((machines.home(1) / "secrets.key").read_text().strip(), (machines.home(1) / "thalweg.recovery-kit").read_text())
        machines.run(2, "thalweg certs create-ca --out other")
        self.assertIn("Correct --ca", machines.run(2, "! thalweg cluster setup --data data --ca other"))
