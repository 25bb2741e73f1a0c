"""What `cluster setup` of a release has made keeps its logins, settings, kit and hold."""

import json
import tarfile
import unittest

import secured
import workload
from archives import FIXTURES
from servers import RELEASES, binary_under_test, installation, wait_for


class SecuredTests(unittest.TestCase):
    def test_the_cluster_its_kit_and_its_held_copy(self):
        for release in filter(workload.has_level_4, RELEASES):
            with self.subTest(release), installation(binary_under_test(), nodes=3) as site:
                with tarfile.open(FIXTURES / release / "secured.tar.xz") as archive:
                    archive.extraction_filter = getattr(tarfile, "tar_filter", None)
                    archive.extractall(site.root)
                expected = json.loads((site.root / "expected.json").read_text())
                secured.relocate(site, secured.PLACEHOLDER, str(site.root))
                secured.log_in(site)
                # First, because the cluster will extend the backup.
                self.check_kit(site, expected)
                self.check_cluster(site, expected)
                self.check_hold(site)

    def check_content(self, site, expected):
        self.assertIn("ACTIVE", site.run("instance", expected["instance"]))
        listed = site.run("settings")
        for name, value in secured.SETTINGS.items():
            self.assertRegex(listed, f"{name} +{value}")
        if workload.has_level_5(expected["release"]):
            # This has to decrypt the secret, with the key of the fixture's own rotation.
            self.assertIn("re-encrypted: 1.", site.run("cluster", "rotate-secrets-key"))

    def check_kit(self, site, expected):
        restored = secured.set_up(site, 5, "--admin", "ada", "--kit", "node1.recovery-kit", "--restore", "backups", machine=1)
        self.assertNotEqual(restored["clusterId"], expected["clusterId"])
        site.launch(5)
        secured.use(site, 5, machine=1)
        self.check_content(site, expected)
        site.stop()

    def check_cluster(self, site, expected):
        for node in site.nodes:
            site.launch(node)
        secured.use(site, 2)
        self.check_content(site, expected)
        wait_for("the site", lambda: "site north (nodes 1, 2, 3)" in site.run("cluster", "status"))
        site.run("cluster", "compare")
        self.check_first_backup_key(site)
        old, new = (json.loads((site.root / name).read_text()) for name in ("node1.recovery-kit", "new-kit"))
        self.assertEqual(new["keyring"]["authorities"], old["keyring"]["authorities"])
        site.kill()

    def check_first_backup_key(self, site):
        def listed():
            return json.loads(site.run("backup", "list", "backups", "--kit", "new-kit", "--json"))["items"]

        wait_for("the alarm", lambda: "Backups are not encrypted" in site.run("alarms", "--json"))
        self.assertEqual(list(site.root.glob("node[123].keys/backup.key")), [])
        plain = {path.name for path in (site.root / "backups").glob("*-node*")}
        site.run("cluster", "recovery-kit", "new-kit")
        (key,) = json.loads((site.root / "new-kit").read_text())["backupKeys"]
        self.assertEqual([(site.root / f"node{node}.keys/backup.key").read_text().strip() for node in site.nodes], [key] * 3)
        site.run("backup")
        self.assertEqual({item["name"] for item in listed() if not item["keyId"]}, plain)
        self.assertTrue(listed()[-1]["keyId"])
        wait_for("the alarm's end", lambda: "recovery-kit-stale" not in site.run("alarms"))

        # The same kit restores a time before the key.
        moment = listed()[0]["time"]
        restored = site.run("restore", "--from", "backups", "--data", "earlier", "--kit", "new-kit", "--until", moment, "--trial")
        self.assertIn(listed()[0]["name"], restored)

    def check_hold(self, site):
        copy = site.start_node(4)
        site.environment["THALWEG_URL"] = copy.url
        copy.authorization = workload.basic_login()
        self.assertEqual(copy.call("GET", "/thalweg/v1/cluster/hold")["cause"], "TRIAL")
        kind = copy.search("/v2/jobs")[0]["type"]
        self.assertEqual(workload.activate(copy, kind), [])
        self.assertIn("the hold is lifted", site.run("hold", "lift"))
        self.assertEqual(len(wait_for("the job", lambda: workload.activate(copy, kind))), 1)
