"""Reads the output of the jobs, and reports their failures, everything that was skipped, and the time of each stage."""

import os
import re
from collections import defaultdict
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from scheduler import Job, Run

# Tiers in Swift and harness.long in Python give this reason.
LONG = "runs in scripts/test --long"
# A reason that begins like this names something that scripts/setup cannot install, such as a public test suite.
OPTIONAL = "optional:"

SKIPS = [
    # Swift Testing
    r'^➜ (?:Test|Suite) (?P<name>.+?) (?:skipped|was cancelled after [\d.]+ seconds)(?:: "(?P<reason>.*)"|\.)?$',
    # Node.js, in TAP
    r"^ *ok \d+ - (?P<name>.+?) # SKIP ?(?P<reason>.*)$",
    # run_unittest.py, and tests that skip one of their steps
    r"^SKIPPED (?P<name>.+?): (?P<reason>.*)$",
]
PASSES = r"^✔ Test (?!run with ).* passed after|^━ Test (?!run with )|^ *ok \d+ - (?!.*# SKIP)|^PASSED "
FAILURES = r"^✘ Test (?!run with ).* failed after|^ *not ok \d+ - |^(?:FAIL|ERROR): "
# A process that exits with 0 in the middle of its tests has not passed them.
ENDINGS = r"^[✔━] Test run with \d+ test.* passed after|^# fail 0$|^Ran \d+ tests$"
ISSUES = r"^✘ (?:Test|Suite) .* recorded an issue.*(?:\n(?![✔✘◇➜━]).*){0,12}|^.*(?:error|Fatal error): .*"


@dataclass(frozen=True)
class Skip:
    job: str
    name: str
    reason: str

    @property
    def is_expected(self) -> bool:
        return self.reason == LONG or self.reason.startswith(OPTIONAL)


def skips(run: Run) -> list[Skip]:
    matches = [match for pattern in SKIPS for match in re.finditer(pattern, run.output, re.MULTILINE)]
    return [Skip(run.job.name, match["name"], match["reason"] or "no reason given") for match in matches]


def count(pattern: str, run: Run) -> int:
    return len(re.findall(pattern, run.output, re.MULTILINE)) if run.job.has_tests else 0


def failure(run: Run) -> str | None:
    """What is wrong with a run, if anything."""
    if run.exit_code != 0:
        return f"exit code {run.exit_code}"
    if run.job.has_tests and not count(ENDINGS, run):
        return "it ended before its tests did"
    if run.job.has_tests and not count(PASSES, run) and not skips(run):
        return "it ran no test"
    return None


def excerpt(run: Run) -> str:
    """Swift's issues and errors, which are scattered over the output, or else its end."""
    lines = "\n".join(dict.fromkeys(re.findall(ISSUES, run.output, re.MULTILINE))).splitlines()[:60]
    if not lines or "Traceback (most recent call last)" in run.output:
        lines = [line for line in run.output.splitlines() if not line.startswith("PASSED ")][-60:]
    return "\n".join(line[:500] for line in lines)


def print_skips(found: Sequence[Skip]) -> None:
    by_reason: dict[str, list[Skip]] = defaultdict(list)
    for skip in sorted(found, key=lambda skip: (not skip.is_expected, skip.reason, skip.job)):
        by_reason[skip.reason].append(skip)
    for reason, group in by_reason.items():
        print(f"\nSkipped ({reason}):")
        for skip in group:
            print(f"  {skip.job}: {skip.name}")


def print_stages(runs: Sequence[Run]) -> None:
    print(f"\n{'Stage':34} {'from':>7} {'to':>7} {'processor':>10}")
    for stage in dict.fromkeys(run.job.stage for run in sorted(runs, key=lambda run: run.start)):
        own = [run for run in runs if run.job.stage == stage]
        start, end = min(run.start for run in own), max(run.end for run in own)
        print(f"{stage:34} {start:5.0f} s {end:5.0f} s {sum(run.processor_seconds for run in own):8.0f} s")


def machine_seconds() -> dict[str, float]:
    """How the machine's cores have spent their time since its start. A stage's figure lacks the processes that nobody
    waits for, such as Chromium's."""
    user, nice, system, idle, disk, hard, soft, stolen = map(int, Path("/proc/stat").read_text().split()[1:9])
    ticks = {"busy": user + nice + system + hard + soft, "idle": idle + disk, "taken by its host": stolen}
    return {name: value / os.sysconf("SC_CLK_TCK") for name, value in ticks.items()}


def report(runs: Sequence[Run], not_run: Sequence[Job], left_out: Sequence[Skip], *, is_strict: bool) -> bool:
    """Returns whether all is well. When `is_strict`, a test that lacks a tool or a privilege counts as failed."""
    skipped = [*left_out, *(skip for run in runs for skip in skips(run))]
    print_skips(skipped)
    print_stages(runs)
    failed = 0
    for run in runs:
        if cause := failure(run):
            print(f"\nFAILED {run.job.name}: {cause}\n{excerpt(run)}")
            failed += max(1, count(FAILURES, run))
    if not_run:
        print(f"\nNot run, because a job that they need failed: {', '.join(job.name for job in not_run)}")
    missing = [skip for skip in skipped if is_strict and not skip.is_expected]
    for skip in missing:
        print(f"\nFAILED {skip.job}: {skip.name} may not be skipped when CI=true ({skip.reason})")
    passed = sum(count(PASSES, run) for run in runs)
    print(f"\n{passed} passed, {failed + len(missing)} failed, {len(skipped) - len(missing)} skipped")
    return not (failed or missing or not_run)
