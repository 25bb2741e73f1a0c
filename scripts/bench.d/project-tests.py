"""Times `thalweg test` on a hundred tests of a process with ten jobs, from the start of the program to its end."""

import argparse
import json
import resource
import statistics
import sys
import time
from contextlib import ExitStack
from importlib import import_module
from pathlib import Path

PROJECT = Path(__file__).resolve().parents[2]
STEPS = [f"step{number}" for number in range(10)]


def main() -> None:
    parser = argparse.ArgumentParser(prog="scripts/bench project-tests", description=__doc__)
    parser.add_argument("--quick", action="store_true", help="one run instead of five")
    runs = 1 if parser.parse_args().quick else 5
    sys.path.append(str(PROJECT / "Tests/Scenarios"))
    projects = import_module("projects")
    files = {"ten.bpmn": projects.model("ten", " ".join(["start", *STEPS, "end"]))}
    for number in range(100):
        files[f"{number}.test.yaml"] = {
            "process": "ten",
            "start": {"total": number},
            "jobs": {step: {"variables": {step: number}} for step in STEPS},
            "expect": {"variables": dict.fromkeys(STEPS, number), "path": STEPS},
        }
    seconds = []
    with ExitStack() as cleanup:
        folder = projects.Folder(cleanup.callback, files)
        for _ in range(runs):
            start = time.monotonic()
            result = projects.run_tests(folder, "--json")
            seconds.append(time.monotonic() - start)
            if json.loads(result.stdout)["passed"] != 100:
                sys.exit(f"Some tests failed: {result.stdout}")
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    processor = (usage.ru_utime + usage.ru_stime) / runs
    print(f"100 tests of 10 steps: {statistics.median(seconds):.2f} s, {processor:.2f} s of processor time (aim: 1 s)")


if __name__ == "__main__":
    main()
