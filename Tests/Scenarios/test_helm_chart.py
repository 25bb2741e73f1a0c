"""What the Helm chart makes of its values. Tests/Scripts/installed runs the containers."""

import json
import shutil
import subprocess
import unittest

from harness import PROJECT, long


@long
@unittest.skipUnless(shutil.which("helm"), "optional: helm is not in the PATH, and Debian has no package of it")
class ChartTests(unittest.TestCase):
    def render(self, values):
        command = ["helm", "template", "thalweg", PROJECT / "cluster/helm", "--values", "-"]
        result = subprocess.run(command, input=json.dumps(values), capture_output=True, text=True, check=False)
        return result.stdout + result.stderr

    def test_arguments_and_variables_are_strings(self):
        part = {"options": ["--a", 1000000, 0.5, True], "env": [{"name": "A", "value": 5}]}
        text = self.render({"node": part, "runner": part})
        self.assertEqual(text.count('args: ["--a","1000000","0.5","true"]'), 2)
        self.assertEqual(text.count('{"name":"A","value":"5"}'), 2)

    def test_keda_scales_by_the_jobs_that_the_runners_take(self):
        self.assertNotIn("keda.sh", self.render({}) + self.render({"runner": {"keda": None}}))
        options = ["--label", "plant", "--label=gpu", "--parallel", 4]
        text = self.render({"runner": {"replicas": 0, "options": options, "keda": {"enabled": True}}})
        url = "https://thalweg.default.svc:8080/thalweg/v1/runners/backlog?type=thalweg%3A%2A&label=%2Cplant%2Cgpu"
        for part in (f'url: "{url}"', 'targetValue: "4"', "minReplicaCount: 0", "maxReplicaCount: 10"):
            self.assertIn(part, text)
        # An upgrade would otherwise reset the number of runners.
        self.assertEqual(text.count("  replicas: "), 1)

    def test_the_files_of_runners_have_one_source(self):
        claim = {"persistentVolumeClaim": {"claimName": "a"}}
        for files in (claim, claim | {"emptyDir": {}}):
            self.assertIn('{"name":"files","persistentVolumeClaim":{"claimName":"a"}}', self.render({"runner": {"files": files}}))
        self.assertIn('{"emptyDir":{},"name":"files"}', self.render({}))

    def test_secrets_and_config_maps_are_mounted(self):
        mounts = {"ldap": {"secret": "a"}, "company": {"configMap": "b"}}
        text = self.render({"node": {"mounts": mounts}, "runner": {"mounts": mounts}})
        for part in ("mountPath: /etc/thalweg/ldap,", 'secretName: "a"', 'configMap: {name: "b"}'):
            self.assertEqual(text.count(part), 2, part)
        self.assertIn("{secret: NAME} or", self.render({"node": {"mounts": {"ldap": "a"}}}))
