"""A project shares its repository with the files of other programs."""

import random
import re
import subprocess

from harness import SEED, program
from projects import Case, Folder, model, run_tests

PIPELINE = "trigger: [main]\nvariables:\n  - name: a\n    value: ${{ parameters.a }}\nsteps:\n  - script: mvn verify\n"
SOURCES = {"order.bpmn": model("order", "start end"), "order.test.yaml": {"process": "order", "tests": [{"name": "a"}]}}


def below(folder, files):
    return {f"{folder}/{name}": content for name, content in files.items()}


class Repositories(Case):
    def test_build_output_and_pipelines_stop_no_command(self):
        files = below("src", SOURCES) | below("target/classes", SOURCES | {"stale.bpmn": model("stale", "start end")})
        files |= {"thalweg.yaml": {"name": "maven"}, "azure-pipelines.yml": PIPELINE, "ci/build.yml": PIPELINE}
        files |= {"generated/made.bpmn": model("made", "start end"), "src/late_test.yaml": SOURCES["order.test.yaml"]}
        folder = Folder(self.addCleanup, files)
        self.assertRegex(self.thalweg.cli("apply", folder, check=False).stderr, "same name.*'ignore' in thalweg.yaml")

        folder.write({".gitignore": "\ufefftarget/\r\n/generated \r\n"})
        result = run_tests(folder)
        self.assertEqual(result.returncode, 0, result.stdout + result.stderr)
        for text in ("ignored: target,", "used: generated,", "not run: src/late_test.yaml"):
            self.assertIn(text, result.stderr)
        self.assertEqual(self.apply(folder), ["create resource generated/made.bpmn", "create resource src/order.bpmn"])

        folder.write({"generated/made.bpmn": "<broken"})
        result = self.thalweg.cli("apply", folder, "--prune", check=False)
        self.assertEqual((result.returncode, self.versions("made")), (2, [1]))

    def test_the_same_files_are_ignored_as_by_git(self):
        generator = random.Random(SEED)
        parts = ["a", "b", "ab", "*", "**", "a*", "?", "[ab]", "*.form", "a.form"]

        def rules():
            lines = ["/".join(generator.choices(parts, k=generator.randint(1, 3))) for _ in range(3)]
            return "\n".join(generator.choice(["", "", "/", "!"]) + line + generator.choice(["", "/"]) for line in lines)

        # Each top folder is a sample of its own. All forms are invalid, so the one that is not ignored stops the command.
        folders = [f"t{top}/{inner}" for top in range(25) for inner in ("", "a/", "b/", "a/b/", "ab/a/b/")]
        forms = [f"{path}{name}.form" for path in folders for name in ("a", "b")]
        files = {f"{path}.gitignore": rules() for path in folders if path.count("/") < 3 and generator.random() < 0.7}
        folder = Folder(self.addCleanup, files | dict.fromkeys(forms, "invalid"))
        git = [program("git"), "-C", folder.path, "-c", "core.excludesFile=/dev/null"]
        subprocess.run([*git, "init", "-q"], check=True)
        listed = subprocess.run([*git, "ls-files", "-o", "--exclude-standard"], check=True, capture_output=True, text=True)
        skipped = re.findall(r"ignored: (\S+),", run_tests(folder).stderr)
        kept = [form for form in forms if not any(form == path or form.startswith(path + "/") for path in skipped)]
        self.assertEqual(sorted(kept), [path for path in sorted(listed.stdout.split()) if path.endswith(".form")])
        self.assertTrue(0 < len(kept) < len(forms))
