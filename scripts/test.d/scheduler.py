"""Runs commands side by side, each as soon as the ones it needs have passed."""

import contextlib
import os
import signal
import subprocess
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from enum import Enum
from pathlib import Path
from queue import Empty, SimpleQueue
from threading import Thread

CORES = len(os.sched_getaffinity(0))
PROGRESS_SECONDS = 60


class Lane(Enum):
    """Jobs compete for slots only within their lane."""

    BUILD = "build"
    COMPUTE = "compute"
    # Tests with sockets, clocks or servers mostly wait, but have the deadlines that users have. They run a few at a
    # time, and the other lanes get the processor time that they leave.
    SERVERS = "servers"


SLOTS = {Lane.BUILD: 1, Lane.COMPUTE: CORES, Lane.SERVERS: 2 * CORES}
NICENESS = {Lane.BUILD: 10, Lane.COMPUTE: 5, Lane.SERVERS: 0}


@dataclass(frozen=True)
class Job:
    stage: str
    name: str
    command: Sequence[str]
    lane: Lane
    needs: Sequence[str] = ()
    slots: int = 1
    environment: Mapping[str, str] = field(default_factory=dict)
    # Whether the output must show that at least one test ran or was skipped.
    has_tests: bool = False
    # Jobs that must have ended before this one starts, whether they passed or not.
    after: Sequence[str] = ()


@dataclass(frozen=True)
class Run:
    """A job that has ended. Times are in seconds from the start of the schedule."""

    job: Job
    exit_code: int
    output: str
    start: float
    end: float
    processor_seconds: float


class Scheduler:
    """Starts jobs in the order of the list, so the longest should come first."""

    def __init__(self, logs: Path, limit_seconds: float) -> None:
        self.logs = logs
        self.limit_seconds = limit_seconds
        self.origin = time.monotonic()
        self.running: dict[str, tuple[Job, subprocess.Popen[bytes], float]] = {}
        self.ended: SimpleQueue[Run] = SimpleQueue()

    def run(self, jobs: Sequence[Job]) -> list[Run]:
        """Returns the jobs that ran. Those that need a failed one are left out."""
        self.logs.mkdir(parents=True, exist_ok=True)
        waiting = list(jobs)
        runs: list[Run] = []
        try:
            while True:
                passed = {run.job.name for run in runs if run.exit_code == 0}
                full: set[Lane] = set()
                unfinished = {job.name for job in waiting} | self.running.keys()
                ready = [job for job in waiting if passed.issuperset(job.needs) and unfinished.isdisjoint(job.after)]
                for job in ready:
                    # No job passes one that waits for several slots, which would otherwise start last.
                    if job.lane in full or not self._has_room(job):
                        full.add(job.lane)
                        continue
                    waiting.remove(job)
                    self._start(job)
                if not self.running:
                    return runs
                runs.append(run := self._next_run())
                verdict = "ok" if run.exit_code == 0 else "FAILED"
                times = f"{run.end - run.start:.0f} s, processor {run.processor_seconds:.0f} s"
                self._say(f"{verdict:6} {run.job.name} ({times})")
        finally:
            for _, process, _ in self.running.values():
                _signal_group(process, signal.SIGTERM)

    def log(self, job: Job) -> Path:
        return self.logs / f"{job.name.replace(' ', '-').replace('/', '-')}.log"

    def _now(self) -> float:
        return time.monotonic() - self.origin

    def _say(self, text: str) -> None:
        minutes, seconds = divmod(int(self._now()), 60)
        print(f"{minutes:3}:{seconds:02} {text}", flush=True)

    def _has_room(self, job: Job) -> bool:
        taken = sum(other.slots for other, _, _ in self.running.values() if other.lane == job.lane)
        return taken + job.slots <= SLOTS[job.lane]

    def _start(self, job: Job) -> None:
        niceness = str(NICENESS[job.lane])
        with self.log(job).open("wb") as log:
            process = subprocess.Popen(
                ["nice", "-n", niceness, *job.command],
                env=os.environ | job.environment,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
            )
        if NICENESS[job.lane]:
            # Where Linux schedules sessions as groups, a process's own nice value counts only within its session.
            with contextlib.suppress(OSError):
                Path(f"/proc/{process.pid}/autogroup").write_text(niceness)
        self.running[job.name] = (job, process, self._now())
        Thread(target=self._wait, args=self.running[job.name], daemon=True).start()

    def _wait(self, job: Job, process: subprocess.Popen[bytes], start: float) -> None:
        _, status, usage = os.wait4(process.pid, 0)
        process.returncode = os.waitstatus_to_exitcode(status)
        output = self.log(job).read_text(errors="replace")
        self.ended.put(Run(job, process.returncode, output, start, self._now(), usage.ru_utime + usage.ru_stime))

    def _next_run(self) -> Run:
        while True:
            self._end_overdue_jobs()
            try:
                run = self.ended.get(timeout=min(PROGRESS_SECONDS, self.limit_seconds))
            except Empty:
                self._say(f"still running: {', '.join(self._progress(job) for job, _, _ in self.running.values())}")
            else:
                del self.running[run.job.name]
                return run

    def _progress(self, job: Job) -> str:
        """The job's name, and for a build its last step, such as [12/340]."""
        if job.lane != Lane.BUILD:
            return job.name
        steps = [line.split()[0] for line in self.log(job).read_text(errors="replace").splitlines() if line[:1] == "["]
        return " ".join([job.name, *steps[-1:]])

    def _end_overdue_jobs(self) -> None:
        """A test that hangs fails with its output, instead of using up CI's time without a report."""
        for job, process, start in self.running.values():
            if job.lane != Lane.BUILD and self._now() - start > self.limit_seconds:
                with self.log(job).open("a") as log:
                    log.write(f"\nERROR: {job.name} was killed after {self.limit_seconds:.0f} s.\n")
                _signal_group(process, signal.SIGKILL)


def _signal_group(process: subprocess.Popen[bytes], number: signal.Signals) -> None:
    with contextlib.suppress(ProcessLookupError):
        os.killpg(process.pid, number)
