"""scripts/test must not call a run a success when tests failed, were skipped or did not run."""

import contextlib
import io
import sys
import tempfile
import unittest
from pathlib import Path

PROJECT = Path(__file__).resolve().parents[2]
sys.path.append(str(PROJECT / "scripts/test.d"))

import suites
from scheduler import Job, Lane, Scheduler
from summary import LONG, report

SWIFT_END = "✔ Test a() passed after 0.1 seconds.\n✔ Test run with 2 tests in 1 suite passed after 0.1 seconds."


def printing(text, name="job", **settings):
    return Job("stage", name, ["printf", "%s\n", text], Lane.SERVERS, has_tests=True, **settings)


class Runner(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def verdict(self, *jobs, is_strict=True, limit=600):
        with contextlib.redirect_stdout(io.StringIO()) as output:
            runs = Scheduler(self.folder, limit).run(jobs)
            not_run = [job for job in jobs if job not in [run.job for run in runs]]
            return report(runs, not_run, [], is_strict=is_strict), output.getvalue()

    def python(self, source):
        (self.folder / "test_sample.py").write_text(f"import unittest\n{source}\n")
        command = [sys.executable, "-B", str(PROJECT / "scripts/test.d/run_unittest.py"), str(self.folder), "test_*.py"]
        return Job("stage", "job", command, Lane.SERVERS, has_tests=True)

    def test_a_skip_is_named_and_a_missing_tool_fails_in_ci(self):
        case = "class Needy(unittest.TestCase):\n"
        forms = [
            lambda reason: self.python(f"{case} def test_a(self): self.skipTest({reason!r})"),
            lambda reason: self.python(
                f"{case} def test_a(self): pass\n @classmethod\n def setUpClass(cls): raise unittest.SkipTest({reason!r})"
            ),
            lambda reason: printing(f'➜ Suite Needy skipped: "{reason}"\n{SWIFT_END}'),
            lambda reason: printing(f'➜ Test "Needy" was cancelled after 0.5 seconds: "{reason}"\n{SWIFT_END}'),
            lambda reason: printing(f"ok 1 - Needy # SKIP {reason}\n# fail 0"),
        ]
        reasons = [("no PostgreSQL", True, False), ("no PostgreSQL", False, True), (LONG, True, True)]
        for number, form in enumerate(forms):
            for reason, is_strict, passes in [*reasons, ("optional: no suite", True, True)]:
                with self.subTest(number=number, reason=reason, is_strict=is_strict):
                    has_passed, output = self.verdict(form(reason), is_strict=is_strict)
                    self.assertEqual(has_passed, passes, output)
                    self.assertRegex(output, rf"Skipped \({reason}\):\n  job: .*Needy")

    def test_a_run_without_all_its_tests_is_no_success(self):
        self.assertTrue(self.verdict(printing(SWIFT_END))[0])
        cases = {
            "it ran no test": lambda: printing("✔ Test run with 0 tests in 0 suites passed after 0.001 seconds."),
            "it ended before its tests did": lambda: printing("✔ Test a() passed after 0.1 seconds."),
            "1 != 2": lambda: self.python("class A(unittest.TestCase):\n def test_a(self): self.assertEqual(1, 2)"),
        }
        for message, job in cases.items():
            has_passed, output = self.verdict(job())
            self.assertEqual((has_passed, message in output), (False, True), output)

    def test_a_job_that_hangs_is_killed_and_those_that_need_it_are_named(self):
        hanging = Job("stage", "hanging", ["tail", "--follow", "/dev/null"], Lane.SERVERS)
        has_passed, output = self.verdict(hanging, printing(SWIFT_END, "next", needs=["hanging"]), limit=0.1)
        self.assertFalse(has_passed)
        self.assertRegex(output, r"(?s)hanging was killed after.*Not run, because .*: next")

    def test_a_job_waits_for_those_before_it_even_if_they_fail(self):
        first = Job("stage", "first", ["sh", "-c", f"touch {self.folder}/done; exit 1"], Lane.SERVERS)
        second = Job("stage", "second", ["test", "-e", f"{self.folder}/done"], Lane.SERVERS, after=["first", "absent"])
        _, output = self.verdict(second, first)
        self.assertRegex(output, r"FAILED first \(.*\n.* ok +second")

    def test_the_long_parts_have_every_test_and_each_drill_once(self):
        with contextlib.chdir(PROJECT):
            long = [job for jobs in suites.long_parts(1, 0).values() for job in jobs()]
            usual = [job for job in suites.everything(1, 0, skips_slow=False) if job.has_tests]
        drills = sorted(job.name for job in long if job.name.startswith("drill "))
        self.assertEqual(drills, sorted(f"drill {file.stem}" for file in (PROJECT / "chaos").glob("*.yaml")))
        commands = [job.command for job in long]
        missing = [job.name for job in usual if job.command not in commands and job.stage != "manual and scripts"]
        self.assertEqual(missing, [])
