"""The job `ssh` on OpenSSH."""

import os
import signal
import time
import unittest
from contextlib import suppress
from pathlib import Path

from database_jobs import MODEL, Job, deploy_models
from file_servers import PASSWORD, OpenSSH, SSHServer, children
from harness import long, program, start_thalweg, temporary_folder, wait_for

ODD = ["", "a b", "it's", '"b" \\', "$(id) `id` *", "-n", "two\nlines", "Grüße %s"]
STUBBORN = "echo run >> runs; (trap '' TERM; exec sleep 600) & echo $$ $! > new; mv new pids; wait"


def is_running(pid):
    with suppress(OSError):
        return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] != "Z"
    return False


class SSHJobs(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.thalweg = start_thalweg(cls.addClassCleanup)
        deploy_models(cls.thalweg)
        usual = MODEL.format(name="usual", timeout="PT1H", more="").replace(' retries="=retries"', "")
        cls.thalweg.api.deploy({"usual.bpmn": usual})
        cls.server = cls.start_server("server", SSHServer)

    @classmethod
    def start_server(cls, name, kind, *options, **changes):
        server = kind(temporary_folder(cls.addClassCleanup) / "server", *options)
        cls.addClassCleanup(server.stop)
        settings = server.start().settings | {"url": f"ssh://127.0.0.1:{server.port}"} | changes
        cls.thalweg.set_connection(name, "ssh", settings, server.secrets)
        return server

    def start(self, retries=1, model="patient", **arguments):
        return Job(self.thalweg, "ssh", {"connection": "server"} | arguments, retries, model)

    def output(self, **arguments):
        return self.start(**arguments).result()["output"]

    def start_stubborn(self, **options):
        """The job, its folder, and the processes of a script whose child ignores SIGTERM."""
        folder = self.server.put(f"{self.id()}/runs", b"").parent
        (folder / "runs").chmod(0o666)
        job = self.start(script=STUBBORN, directory=str(folder), **options)
        wait_for("the command", (folder / "pids").exists)
        return job, folder, (folder / "pids").read_text().split()

    def await_end(self, pids):
        wait_for("the end of the command", lambda: not any(map(is_running, pids)))

    def cut_connections(self, how=signal.SIGKILL):
        """Each login has a monitor, whose child holds the connection."""
        for session in [pid for monitor in children(self.server.process.pid) for pid in children(monitor)]:
            with suppress(ProcessLookupError):
                os.kill(session, how)

    def test_values_stay_text(self):
        expected = "".join(f"[{word}]" for word in ODD)
        result = self.start(command=["printf", "[%s]", *ODD]).result()
        self.assertEqual(result, {"exitCode": 0, "status": "ok", "output": expected})
        self.assertEqual(self.output(script='printf "[%s]" "$@" "$A"', arguments=ODD, env={"A": expected}), f"{expected}[{expected}]")
        text = "-\0\\0 %d\x01\x7f" + expected * 5_000
        self.assertEqual(self.output(command=["cat"], input=text), text)
        self.assertEqual(self.output(command=["cat"], input={"a": [1]}, output="json"), {"a": [1]})

    def test_no_command_line_shows_input_or_variables(self):
        script = 'cat /proc/[0-9]*/cmdline 2>/dev/null | grep -ac "con[f]idential" || true; echo $THALWEG_ATTEMPT; env | grep -c CONNECTION_ || true'
        lines = self.output(script=script, env={"A": "confidential"}, input="confidential" * 20_000, output="lines")
        self.assertEqual(lines, ["0", "1", "0"])

    def test_endings(self):
        for arguments, pattern in [
            ({"script": "echo wrong >&2; exit 3"}, "^EXIT_3.*wrong"),
            ({"script": "false; echo done"}, "^EXIT_1"),
            ({"script": "kill -9 $$"}, "^SIGNAL_9"),
            ({"command": ["nonesuch"], "exitCodes": {"127": "ok"}}, "^NOT_STARTED.*nonesuch"),
            ({"command": ["true"], "directory": "/none", "exitCodes": {"2": "ok"}}, "^NOT_STARTED.*/none"),
            ({"command": ["true"], "env": {"1A": "b"}}, "^INVALID"),
        ]:
            with self.subTest(arguments):
                self.assertRegex(self.start(**arguments).failure(), pattern)
        self.assertEqual(self.start(script="exit 24", exitCodes={"24": "warn"}).result()["status"], "warn")

    def test_output_is_whole_and_a_child_in_the_background_is_neither_awaited_nor_ended(self):
        output = self.output(script="sleep 600 & echo $!; seq 40000 >&2; seq 150000").split()
        self.addCleanup(os.kill, int(output[0]), signal.SIGKILL)
        self.assertEqual(output[1:], [str(number) for number in range(1, 150_001)])
        wait_for("the logout", lambda: not any(map(is_running, children(self.server.process.pid))))
        self.assertTrue(is_running(output[0]))

    def test_cancelling_ends_the_command_and_its_children(self):
        job, _, pids = self.start_stubborn()
        self.thalweg.api.call("POST", f"/v2/process-instances/{job.instance}/cancellation", {})
        self.await_end(pids)

    def test_a_lost_connection_is_an_unknown_outcome(self):
        job, folder, pids = self.start_stubborn(model="usual")
        self.cut_connections()
        self.assertRegex(job.failure(), "^OUTCOME_UNKNOWN")
        self.await_end(pids)
        self.assertEqual((folder / "runs").read_text(), "run\n")

    def test_a_timeout_is_an_unknown_outcome_unless_the_server_confirms_the_end(self):
        job = self.start(script="touch silent; sleep 600", model="hasty")
        self.addCleanup(self.cut_connections)
        wait_for("the command", lambda: (self.server.home / "silent").exists() or job.has_ended())
        self.cut_connections(signal.SIGSTOP)
        failure = job.failure()
        # On a busy machine, the time may be up before the command starts.
        self.assertRegex(failure, "^OUTCOME_UNKNOWN" if (self.server.home / "silent").exists() else "^TIMEOUT")
        self.assertRegex(self.start(command=["sleep", "600"], model="hasty").failure(), "^TIMEOUT")

    def test_a_step_that_allows_it_is_repeated_after_a_lost_connection(self):
        job = self.start(script="if [ $THALWEG_ATTEMPT = 1 ]; then touch first; sleep 600; fi; echo again", retries=2)
        wait_for("the command", (self.server.home / "first").exists)
        self.cut_connections()
        self.assertEqual(job.result()["output"], "again")

    def test_permission_to_fetch_files_is_not_permission_to_run_commands(self):
        files = self.start_server("forced", OpenSSH)
        self.assertRegex(self.start(command=["true"], connection="forced").failure(), "^CONNECTION.*has not started a shell")
        self.thalweg.set_connection("files", "sftp", files.settings, files.secrets)
        self.assertRegex(self.start(command=["true"], connection="files").failure(), "^CONNECTION.*must be of type ssh")
        listing = Job(self.thalweg, "file", {"connection": "server", "action": "list", "path": "."})
        self.assertRegex(listing.failure(), "^CONNECTION.*not 'ssh'")

    def test_the_host_key_is_checked_and_a_password_works(self):
        self.thalweg.set_connection("other", "ssh", self.server.settings, {"password": PASSWORD})
        self.assertIn("started a shell", self.thalweg.cli("connections", "test", "other").stdout)
        self.thalweg.set_connection("other", "ssh", self.server.settings | {"hostKey": "SHA256:" + "A" * 43}, self.server.secrets)
        self.assertRegex(self.start(command=["true"], connection="other").failure(), "^UNTRUSTED")

    @long
    def test_a_command_may_be_silent_for_long(self):
        job = self.start(script="sleep 130; echo done")
        time.sleep(125)
        self.assertEqual(job.result()["output"], "done")

    @long
    def test_powershell(self):
        path = f"{Path(program('pwsh')).parent}:/usr/bin:/bin"
        self.start_server("windows", SSHServer, f"ForceCommand none\nSetEnv PATH={path}", shell="pwsh")
        script = '($args + $env:A + [Console]::In.ReadToEnd() | ForEach-Object { "[$_]" }) -join ""; exit 3'
        expected = "".join(f"[{word}]" for word in ODD)
        more = {"env": {"A": "ä"}, "input": "ö", "exitCodes": {"3": "ok"}}
        self.assertEqual(self.output(connection="windows", script=script, arguments=ODD, **more), expected + "[ä][ö]")
        self.assertEqual(self.output(connection="windows", command=["printf", "[%s]", *ODD], directory="/"), expected)
        self.assertRegex(self.start(connection="windows", script="Get-Item /none; 1").failure(), "^EXIT_1.*/none")
        self.assertRegex(self.start(connection="windows", command=["nonesuch"]).failure(), "^NOT_STARTED")


if __name__ == "__main__":
    unittest.main()
