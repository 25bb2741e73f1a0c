"""A large file to and from Samba with the file job, beside smbclient; and the memory that the job needs.

Both encrypt, log in for each transfer, and sync what they download. The job's time runs from the start of its instance.
"""

import argparse
import filecmp
import os
import statistics
import subprocess
import sys
import time
from contextlib import ExitStack, suppress
from importlib import import_module
from pathlib import Path

# This folder has a databases.py too.
sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "Tests/Scenarios"))
harness, servers, jobs = map(import_module, ("harness", "file_servers", "database_jobs"))


class Transfers:
    def __init__(self, cleanup: ExitStack) -> None:
        self.server = servers.Samba(harness.temporary_folder(cleanup.callback) / "server")
        cleanup.callback(self.server.kill_sessions)
        self.server.start()
        self.thalweg = harness.start_thalweg(cleanup.callback)
        jobs.deploy_models(self.thalweg)
        settings = self.server.settings | {"keepOpen": "false"}
        self.thalweg.set_connection("share", "smb", settings, self.server.secrets)
        self.source, self.copy = self.thalweg.files / "source", self.thalweg.files / "copy"
        (self.runner,) = servers.children(self.thalweg.processes[1].pid)
        self.client_megabytes = 0

    def fill(self, mebibytes: int) -> None:
        with self.source.open("wb") as content:
            for _ in range(mebibytes):
                content.write(os.urandom(1 << 20))

    def job(self, is_upload: bool) -> None:
        paths = (str(self.source), "large") if is_upload else ("large", str(self.copy))
        action = "upload" if is_upload else "download"
        job = jobs.Job(self.thalweg, "file", {"connection": "share", "action": action, "path": paths[0], "to": paths[1]})
        while not job.has_ended():
            for client in Path(f"/proc/{self.runner}/task").glob("*/children"):
                with suppress(OSError, IndexError):
                    peaks = map(servers.peak_megabytes, client.read_text().split())
                    self.client_megabytes = max([self.client_megabytes, *peaks])
            time.sleep(0.05)
        job.result()

    def smbclient(self, is_upload: bool) -> None:
        command = self.server.smbclient("-c", f"put {self.source} large" if is_upload else f"get large {self.copy}")
        subprocess.run(command, env=servers.unpacked_libraries(), check=True, capture_output=True)
        if not is_upload:
            with self.copy.open("rb") as copy:
                os.fsync(copy.fileno())

    def seconds(self, is_own: bool) -> list[float]:
        """Up and down."""
        times = []
        for is_upload in (True, False):
            os.sync()
            start = time.monotonic()
            (self.job if is_own else self.smbclient)(is_upload)
            times.append(time.monotonic() - start)
        if not filecmp.cmp(self.source, self.copy, shallow=False):
            sys.exit("The download differs from the upload.")
        self.copy.unlink()
        (self.server.home / "large").unlink()
        return times

    def memory(self) -> str:
        return f"runner {servers.peak_megabytes(self.runner)} MiB, its SMB client {self.client_megabytes} MiB"


def main() -> None:
    parser = argparse.ArgumentParser(prog="scripts/bench smb", description=__doc__)
    parser.add_argument("--quick", action="store_true", help="256 MiB once instead of 1 GiB three times")
    mebibytes, rounds = (256, 1) if parser.parse_args().quick else (1_024, 3)
    with ExitStack() as cleanup:
        transfers = Transfers(cleanup)
        transfers.fill(mebibytes // 8)
        transfers.seconds(is_own=True)
        print(f"Peak memory after {mebibytes // 8} MiB: {transfers.memory()}")
        transfers.fill(mebibytes)
        pairs = [(transfers.seconds(is_own=True), transfers.seconds(is_own=False)) for _ in range(rounds)]
        print(f"Peak memory after {mebibytes} MiB: {transfers.memory()} (aim: the same)")
        print(f"{'MiB/s':10}{'Thalweg':>10}{'smbclient':>10}{'ratio':>8}{'aim':>6}")
        for index, direction in enumerate(("up", "down")):
            own, other = (mebibytes / statistics.median(pair[side][index] for pair in pairs) for side in (0, 1))
            print(f"{direction:10}{own:10.0f}{other:10.0f}{own / other:8.2f}{0.7:6}")


if __name__ == "__main__":
    main()
