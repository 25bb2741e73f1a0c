"""Installs what is missing, runs the linters, builds, and runs every kind of test with fixed seeds, as CI does."""

import argparse
import os
import random
import signal
import sys
from pathlib import Path

import suites
from scheduler import Job, Run, Scheduler
from summary import LONG, Skip, machine_seconds, report

LOGS = Path(".build/test-logs")
LONG_SEED_MINUTES = 40


def parse_arguments() -> argparse.Namespace:
    parts = list(suites.long_parts(0, 0))
    epilog = f"Each job's output is kept in {LOGS}. A run with new seeds prints THALWEG_SEED; set it to repeat the run."
    parser = argparse.ArgumentParser("scripts/test", description=__doc__, epilog=epilog)
    parser.add_argument(
        "--target",
        action="append",
        default=[],
        metavar="NAME",
        help="build and run only this Swift test target, such as ObjectsTests: the quick way from an edit to a result",
    )
    parser.add_argument(
        "--filter",
        action="append",
        default=[],
        metavar="REGEX",
        help="run only the Swift tests whose name (TARGET.SUITE/TEST) matches",
    )
    parser.add_argument(
        "--skip-slow",
        action="store_true",
        help="leave out cluster faults, packages, other servers and clients, the browser and the simulator",
    )
    parser.add_argument(
        "--long",
        nargs="?",
        const="all",
        choices=["all", *parts],
        metavar="PART",
        help=f"run the long tests, with new seeds. Without a part, all of them run, for hours: {', '.join(parts)}",
    )
    parser.add_argument(
        "--seed-minutes",
        type=int,
        metavar="N",
        help=f"simulate new seeds for N minutes (default: 0, or {LONG_SEED_MINUTES} with --long)",
    )
    arguments = parser.parse_args()
    for target in arguments.target:
        if not list(Path("Tests").glob(f"*/{target}")):
            parser.error(f"There is no test target '{target}'. Name a folder in Tests/*/, such as ObjectsTests.")
    return arguments


def plan(arguments: argparse.Namespace, seed: int) -> tuple[list[list[Job]], list[Skip]]:
    """The lists of jobs to run, one after the other, and what a complete run has in addition."""
    if arguments.target or arguments.filter:
        return [suites.selection(arguments.target, arguments.filter)], []
    if arguments.long:
        parts = suites.long_parts(seed, LONG_SEED_MINUTES if arguments.seed_minutes is None else arguments.seed_minutes)
        return [jobs() for name, jobs in parts.items() if arguments.long in ("all", name)], []
    minutes = arguments.seed_minutes or 0
    jobs = suites.everything(seed, minutes, skips_slow=arguments.skip_slow)
    left_out = [Skip("parts", name, LONG) for name in ("bench", "sanitizer", *suites.DRILL_PARTS, "fuzzing")]
    for job in suites.everything(seed, minutes, skips_slow=False):
        if job not in jobs:
            left_out.append(Skip(job.stage, job.name, "optional: left out by --skip-slow"))
    return [jobs], left_out


def main() -> int:
    arguments = parse_arguments()
    seed = int(os.environ.get("THALWEG_SEED", random.randrange(1 << 30)))
    if arguments.long or arguments.seed_minutes:
        print(f"THALWEG_SEED={seed}")
    if arguments.long:
        os.environ.update(THALWEG_LONG="1", THALWEG_CRASH_SEED=str(seed))
    # No test may reach a server through a context of whoever runs it, or test another binary than the one built here.
    os.environ.update(THALWEG_CONFIG=str(Path(".build/no-contexts.json").resolve()), PYTHONDONTWRITEBYTECODE="1")
    os.environ.pop("THALWEG_BINARY", None)
    # The jobs are in sessions of their own, so the scheduler has to pass a signal on.
    signal.signal(signal.SIGTERM, signal.default_int_handler)

    schedules, left_out = plan(arguments, seed)
    scheduler = Scheduler(LOGS, limit_seconds=3600)
    before = machine_seconds()
    runs: list[Run] = []
    not_run: list[Job] = []
    for jobs in schedules:
        ended = scheduler.run(jobs)
        runs += ended
        not_run += [job for job in jobs if all(run.job is not job for run in ended)]
    spent = ", ".join(f"{value - before[name]:.0f} s {name}" for name, value in machine_seconds().items())
    print(f"\nThe machine's cores: {spent}")
    has_passed = report(runs, not_run, left_out, is_strict=os.environ.get("CI") == "true")
    seconds = max(run.end for run in runs)
    print(f"all tests passed in {seconds:.0f} s" if has_passed else f"tests FAILED; the full output is in {LOGS}")
    return 0 if has_passed else 1


if __name__ == "__main__":
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit(130)
