"""The jobs of scripts/test: what is built, what is tested, and in which order."""

import os
import shlex
import sys
from collections.abc import Callable, Sequence
from dataclasses import replace
from fnmatch import fnmatch
from functools import partial
from pathlib import Path

from scheduler import CORES, SLOTS, Job, Lane

PRODUCTS = ".build/debug"
TOOLS, SERVER, BUNDLE, SIMULATOR = "setup", "build thalweg", "build thalwegPackageTests", "build thalweg-simulate"
RELEASE = "build the release"
# The long parts test this program instead of a release build, such as that of scripts/build-optimized.
GIVEN_RELEASE = os.environ.get("THALWEG_RELEASE_BINARY")
RELEASE_BINARY = GIVEN_RELEASE or ".build/release/thalweg"
BROWSER = "Web/ConsoleTests/browser"

# Swift test targets that use sockets, clocks or servers. All others only compute.
IN_PROCESS = "(BuiltInJobs|ClusterTransport|CommandLineClient|HTTPAPI|Networking|Node|NodeService)Tests"
NETWORK_TESTS = "ClusterTransportTests GRPCTests NetworkingTests"
AS_PROCESSES = "DrillsTests|EndToEndTests"
# About half of the computation runs in a second process. JSONTests has an exit test, after which Swift Testing spins on
# one core while any ended child is not waited for, so no target that starts programs belongs here.
SECOND_HALF = "(Architecture|JSON|ProcessEngine|RaftCore|RaftLog|ReplicaCore|Simulation)Tests"

# Suites of EndToEndTests that run as jobs of their own, longest first. --skip-slow leaves them out.
SLOW_SUITES = [
    "DisasterDrillTests", "GrowthTests", "PlacedGroupsTests", "DiskDrillTests", "DrillTests", "JobScenarioTests",
    "SnapshotTests", "SiteTests", "DamagedBackupTests", "CrashTests", "PoisonTests",
    "APIPropertyTests", "OfficialClientTests", "DiskFullTests",
]

# How many seeds every run takes. Swift tests run the first seeds of "groups" and "links".
SIMULATIONS = {
    "raft": 200,
    "links": 0,
    "node": 16,
    "node --groups 4 --added-groups 1": 2,
    "groups": 0,
}

# A drill belongs to the first part with a pattern for it.
DRILL_PARTS = {
    "upgrade": ["rolling-upgrade"],
    "drills-disks": ["amnesia", "damaged-*", "disk-*", "flip-bits", "power-*", "rotten-*", "slow-disk"],
    "drills-groups": ["add-groups-*", "drain-*", "grow-*", "kill-during-moves", "lose-node-*", "shrink-*", "wipe-*"],
    "drills-disasters": ["*-lost*", "detect-*", "majority-*", "no-false-alarm", "point-in-time"],
    "drills-standby": ["standby-*"],
    "drills-leaders": ["*"],
}


def tools() -> Job:
    return Job("setup and lint", TOOLS, ["scripts/setup", "--tests"], Lane.COMPUTE)


def build(product: str, *options: str) -> Job:
    stage = "build of the server" if product == "thalweg" else "build of the tests"
    return Job(stage, f"build {product}", ["scripts/build", *options, "--product", product], Lane.BUILD)


def swift(stage: str, name: str, lane: Lane, width: int, *options: str, products: str = PRODUCTS) -> Job:
    """Runs the Swift tests that the options select, `width` at a time."""
    return Job(
        stage,
        name,
        [f"{products}/thalwegPackageTests.xctest", "--testing-library", "swift-testing", *options],
        lane,
        needs=[TOOLS, BUNDLE],
        slots=width if lane == Lane.SERVERS else 1,
        environment={"NO_COLOR": "1", "SWT_EXPERIMENTAL_MAXIMUM_PARALLELIZATION_WIDTH": str(width)},
        has_tests=True,
        # Drills create network devices, and Chromium aborts its requests whenever one appears.
        after=[BROWSER] if lane == Lane.SERVERS else [],
    )


def python(stage: str, folder: str, pattern: str, interpreter: str = sys.executable) -> Job:
    name = folder if "*" in pattern else f"{folder}/{pattern}"
    command = [interpreter, "scripts/test.d/run_unittest.py", folder, pattern]
    binary = {"THALWEG_BINARY": str(Path(PRODUCTS, "thalweg").absolute())}
    name = name.removeprefix("Tests/")
    return Job(stage, name, command, Lane.SERVERS, [TOOLS, SERVER], environment=binary, has_tests=True)


def python_files(stage: str, folder: str) -> list[Job]:
    return [python(stage, folder, file.name) for file in sorted(Path(folder).glob("test_*.py"))]


def browser() -> list[Job]:
    return [python("console", f"Tests/{BROWSER}", "*_tests.py", ".build/tools/python/bin/python")]


def packages() -> list[Job]:
    return [python("packages", "Tests/Scripts", "test_packages.py")]


def console_pages() -> list[Job]:
    files = sorted(map(str, Path("Tests/Web/ConsoleTests/site").glob("*.test.mjs")))
    command = ["node", "--test", "--test-reporter", "tap", *files]
    return [Job("console", "Web/ConsoleTests/site", command, Lane.COMPUTE, needs=[TOOLS], has_tests=True)]


def computation() -> list[Job]:
    job = partial(swift, "Swift: computation")
    others = f"^({IN_PROCESS}|{AS_PROCESSES}|{SECOND_HALF})\\."
    return [
        job("computation, first half", Lane.COMPUTE, CORES, "--skip", others),
        job("computation, second half", Lane.COMPUTE, CORES, "--filter", f"^({SECOND_HALF})\\."),
    ]


def clusters() -> list[Job]:
    job = partial(swift, "Swift: faults and clients")
    return [job(suite, Lane.SERVERS, 1, "--filter", f"^EndToEndTests\\.{suite}/") for suite in SLOW_SUITES]


def servers() -> list[Job]:
    job, slow = partial(swift, "Swift: servers"), f"^EndToEndTests\\.({'|'.join(SLOW_SUITES)})/"
    return [
        job("servers as processes", Lane.SERVERS, CORES, "--filter", f"^({AS_PROCESSES})\\.", "--skip", slow),
        job("servers in one process", Lane.SERVERS, CORES, "--filter", f"^({IN_PROCESS})\\."),
    ]


def simulations(seed: int, minutes: float) -> list[Job]:
    """The first seeds of each scenario, and then new ones from `seed` on, for `minutes` in all."""
    jobs = []
    for scenario, seeds in SIMULATIONS.items():
        runs = {f"simulate {scenario}": ["--seeds", str(seeds)]} if seeds else {}
        if minutes:
            share = str(minutes / len(SIMULATIONS))
            runs[f"simulate {scenario}, new seeds"] = ["--first", str(seed), "--seeds", "1000000", "--minutes", share]
        command = [f"{PRODUCTS}/thalweg-simulate", "--scenario", *scenario.split(), "--jobs", str(CORES)]
        jobs += [Job("simulations", name, command + more, Lane.COMPUTE, [SIMULATOR]) for name, more in runs.items()]
    return jobs


def everything(seed: int, minutes: float, *, skips_slow: bool) -> list[Job]:
    """What CI runs. The Python tests need only the server, so they run while the Swift tests are being built."""
    lint = Job("setup and lint", "lint", ["scripts/lint"], Lane.COMPUTE, needs=[TOOLS])
    jobs = [tools(), lint, build("thalweg"), build("thalwegPackageTests"), *computation(), *console_pages()]
    quick = [
        *python_files("past releases", "Tests/Upgrades"),
        python("manual and scripts", "Tests/Manual", "test_*.py"),
        python("manual and scripts", "Tests/Scripts", "test_runner.py"),
    ]
    if skips_slow:
        return [*jobs, *servers(), *quick]
    jobs += [build("thalweg-simulate"), *simulations(seed, minutes), *browser(), *packages(), *servers(), *clusters()]
    return [*jobs, *python_files("scenarios", "Tests/Scenarios"), *quick]


def selection(targets: Sequence[str], filters: Sequence[str]) -> list[Job]:
    """Some Swift tests. Targets use the quick build."""
    options = [word for pattern in filters for word in ("--filter", pattern)]
    folder = ".build-quick" if targets else ".build"
    builds = [build(product, *(["--quick"] if targets else [])) for product in ("thalweg", "thalwegPackageTests")]
    if targets:
        environment = {"THALWEG_TEST_TARGETS": " ".join(targets)}
        needs_server = not set(targets).isdisjoint(AS_PROCESSES.split("|"))
        builds = [replace(job, environment=environment) for job in builds if needs_server or job.name == BUNDLE]
    tests = swift("tests", "selected tests", Lane.SERVERS, SLOTS[Lane.SERVERS], *options, products=f"{folder}/debug")
    return [tools(), *builds, replace(tests, needs=[TOOLS, *(job.name for job in builds)])]


def sanitized() -> list[Job]:
    """The tests of the modules that hand pointers to the network's C libraries, under the address sanitizer."""
    folder = ".build-sanitized"
    bundle = build("thalwegPackageTests", "--scratch-path", folder, "--sanitize", "address")
    tests = swift("sanitizer", "address sanitizer", Lane.SERVERS, CORES, products=f"{folder}/debug")
    # The test library and the shared loops keep memory until the process ends.
    options = {**tests.environment, "ASAN_OPTIONS": "detect_leaks=0"}
    return [
        tools(),
        replace(bundle, environment={"THALWEG_TEST_TARGETS": NETWORK_TESTS, "THALWEG_QUICK": "1"}),
        replace(tests, environment=options),
    ]


def release() -> Job:
    command = ["swift", "build", "--configuration", "release", "--static-swift-stdlib", "--product", "thalweg"]
    return Job("release build", RELEASE, [GIVEN_RELEASE, "--version"] if GIVEN_RELEASE else command, Lane.BUILD)


def on_release(jobs: Sequence[Job]) -> list[Job]:
    """Python tests on the program that users get. CI tests a debug build, which hides faults of optimised code."""
    binary = {"THALWEG_BINARY": str(Path(RELEASE_BINARY).absolute())}
    return [replace(job, needs=[TOOLS, RELEASE], environment=binary) for job in jobs]


def on_given_release(jobs: Sequence[Job]) -> list[Job]:
    """Tests that start the debug build, unless a program is given. Those that link the server's code cannot change."""
    binary = {"THALWEG_BINARY": str(Path(GIVEN_RELEASE).absolute())} if GIVEN_RELEASE else {}
    return [replace(job, environment={**job.environment, **binary}) for job in jobs]


def drills(part: str) -> list[Job]:
    """At full length and one at a time, on a release build, because they have time limits."""
    builds = [release()]
    prelude = previous = ""
    if part == "upgrade":
        # Exit code 77: the release cannot be had.
        obtain = ["sh", "-c", "scripts/build-release || [ $? = 77 ]"]
        builds.append(Job("release build", "get the previous release", obtain, Lane.BUILD))
        skip = "echo 'SKIPPED the drill: optional: the previous release cannot be had'"
        prelude = f"previous=$(scripts/build-release) || {{ [ $? = 77 ] && {skip}; exit; }}; "
        previous = '--upgrade-from "$previous"'
    jobs = []
    for name in sorted(file.stem for file in Path("chaos").glob("*.yaml")):
        if part == next(key for key, patterns in DRILL_PARTS.items() if any(fnmatch(name, p) for p in patterns)):
            binary = shlex.quote(RELEASE_BINARY)
            line = f"{prelude}exec {binary} drill chaos/{name}.yaml --report drill-report/{name} {previous}"
            needs = [job.name for job in builds]
            jobs.append(Job(part, f"drill {name}", ["sh", "-c", line], Lane.SERVERS, needs, SLOTS[Lane.SERVERS]))
    return builds + jobs


def long_parts(seed: int, minutes: float) -> dict[str, Callable[[], list[Job]]]:
    """The parts of --long, by name."""
    for_python = [tools(), release()]
    for_swift = [tools(), build("thalweg"), build("thalwegPackageTests")]

    def scenarios(letters: str) -> list[Job]:
        jobs = python_files("scenarios", "Tests/Scenarios")
        return for_python + on_release([job for job in jobs if fnmatch(job.name, f"Scenarios/test_[{letters}]*")])

    return {
        "computation": lambda: for_swift + computation(),
        "servers": lambda: for_swift + on_given_release(servers()),
        "clusters": lambda: for_swift + on_given_release(packages() + clusters()),
        "scenarios-a-l": partial(scenarios, "a-l"),
        "scenarios-m-z": partial(scenarios, "!a-l"),
        "console": lambda: for_python + on_release(browser()) + console_pages(),
        "past-releases": lambda: for_python + on_release(python_files("past releases", "Tests/Upgrades")),
        "bench": partial(selection, ["ThalwegBenchTests"], []),
        "sanitizer": sanitized,
        "simulation": lambda: [build("thalweg-simulate"), *simulations(seed, minutes)],
        **{part: partial(drills, part) for part in DRILL_PARTS},
        "fuzzing": lambda: [Job("fuzzing", "fuzzing", ["scripts/fuzz", "--minutes", "0.5"], Lane.BUILD)],
    }
