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
