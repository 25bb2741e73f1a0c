"""Runners with disks and allowances of their own: a run sees only its own files, and a job finds a runner that may do it."""

import hashlib
import json
import os
import random
import shutil
import subprocess
import unittest

from harness import SEED, start_thalweg, temporary_folder, wait_for
from webdav import basic

OWN = "/thalweg/v1"
MARKS = {".thalweg-disk", ".thalweg-stamps"}


def write(path, content="=text"):
    return {"file": {"action": "write", "path": path, "content": content}}


def read(path):
    return {"id": "last", "file": {"action": "read", "path": path}}


# Waits until the test completes it.
GATE = {"job": "gate"}


class Runner:
    def __init__(self, test, *options, folder=None, prefix=()):
        self.thalweg, self.folder = test.thalweg, folder or temporary_folder(test.addCleanup)
        self.command = [*prefix, self.thalweg.binary, "runner", "--url", test.api.url, "--no-plugins"]
        self.command += ["--allow-folder", self.folder, *options]
        test.addCleanup(self.kill)
        self.start()

    def start(self):
        with (self.thalweg.root / "runners.log").open("a") as log:
            self.process = subprocess.Popen(self.command, env=self.thalweg.environment, stdout=log, stderr=log)
        self.name = wait_for("the runner", self.row)["name"]

    def row(self):
        rows = self.thalweg.api.search(f"{OWN}/runners")
        return next((row for row in rows if row["name"].endswith(f"-{self.process.pid}")), None)

    def kill(self):
        self.process.kill()
        self.process.wait()


class PlacementCase(unittest.TestCase):
    def serve(self, *options):
        self.thalweg = start_thalweg(self.addCleanup, runner=False, options=options)
        self.api = self.thalweg.api

    def deploy(self, name, *steps, inputs=None, **top):
        bundle = {"name": name, "inputs": inputs or {"text": "string"}, "steps": steps, "outputs": {"last": "=last"}} | top
        self.api.deploy({f"{name}.bundle.yaml": json.dumps(bundle)})

    def start(self, name, text=""):
        body = {"processDefinitionId": name, "variables": {"text": text}}
        return self.api.call("POST", "/v2/process-instances", body)["processInstanceKey"]

    def incidents(self, run):
        return self.api.search("/v2/incidents", processInstanceKey=run, state="ACTIVE")

    def ending(self, run):
        return self.api.search("/v2/variables", processInstanceKey=run, name="outputs") or self.incidents(run)

    def result(self, run):
        end = wait_for("the run", lambda: self.ending(run))[0]
        self.assertIsNone(end.get("errorMessage"))
        return json.loads(end["value"])["last"]

    def gate(self, run):
        job = wait_for("the gate", lambda: self.api.search("/v2/jobs", processInstanceKey=run, type="gate"))[0]
        return lambda: self.api.call("POST", f"/v2/jobs/{job['jobKey']}/completion", {})

    def log(self, run):
        return "".join(row["text"] for row in self.api.search(f"{OWN}/job-logs", processInstanceKey=run))

    def wait_for_alarm(self, kind):
        wait_for(kind, lambda: [row for row in self.api.call("GET", f"{OWN}/alarms")["items"] if row["kind"] == kind])


class BacklogTests(PlacementCase):
    def test_labels_count_apart_and_forwarded_jobs_not_at_all(self):
        self.serve()
        self.deploy("labelled", {"id": "last", "shell": ["true"], "runner": "plant"})
        self.deploy("plain", {"id": "last", "shell": ["true"]})
        for name in ("labelled", "labelled", "plain", "plain"):
            self.start(name)
        body = {"type": "thalweg:shell", "timeout": 600_000, "maxJobsToActivate": 1, "withLease": True}
        (job,) = self.api.call("POST", "/v2/jobs/activation", body)["jobs"]
        self.api.call("POST", f"{OWN}/jobs/{job['jobKey']}/forwarding", {"jobLeaseToken": job["jobLeaseToken"], "address": "home"})

        def backlog(query):
            return [(item["type"], item["label"], item["total"]) for item in self.api.call("GET", f"{OWN}/runners/backlog?{query}")["items"]]

        both = [("thalweg:shell", "plant", 2), ("thalweg:shell", "", 1)]
        wait_for("the backlog", lambda: backlog("type=thalweg:*&label=%2Cplant") == both)
        self.assertEqual([backlog("label=plant"), backlog("label="), backlog("type=thalweg:http")], [both[:1], both[1:], []])
        self.assertEqual(self.api.send("GET", f"{OWN}/runners/backlog?labels=plant")[0], 400)


class HomeTests(PlacementCase):
    def test_runs_use_the_oldest_disk_and_jobs_find_the_runner_that_may_do_them(self):
        self.serve("--groups", "3")
        grown = temporary_folder(self.addCleanup)
        (grown / "template.txt").write_text("old")
        os.utime(grown / "template.txt", (1, 1))
        others = [Runner(self, "--allow-command", command) for command in ("/bin/true", "/usr/bin/printenv")]
        Runner(self, "--allow-command", "/bin/cat", folder=grown)
        cat = {"id": "last", "shell": {"command": ["/bin/cat", "template.txt", "${{ text }}.txt"], "directory": "."}}
        self.deploy("export", write("${{ text }}.txt"), cat)
        self.deploy("allowed", {"id": "last", "shell": ["/usr/bin/printenv", "THALWEG_ATTEMPT"], "retry": {"attempts": 1}})
        self.deploy("forbidden", {"id": "last", "shell": ["/bin/false"]})
        self.deploy("listing", {"id": "last", "file": {"action": "list", "path": ".", "pattern": ".*"}})
        self.api.call("PUT", f"{OWN}/job-limits/job-types/thalweg:file", {"concurrency": 2})
        texts = [str(number) for number in random.Random(SEED).sample(range(10**6), 12)]

        runs = [(self.start("export", text), self.start("allowed")) for text in texts]

        for text, (export, allowed) in zip(texts, runs):
            self.assertEqual((self.result(export)["output"], self.result(allowed)["output"]), ("old" + text, "1"))
        self.assertEqual([set(os.listdir(runner.folder)) for runner in others], [MARKS] * 2)
        self.assertIn("forwarded", (self.thalweg.root / "runners.log").read_text())
        self.assertEqual(self.result(self.start("listing"))["files"], [])
        run = self.start("forbidden")
        self.assertRegex(wait_for("the incident", lambda: self.incidents(run))[0]["errorMessage"], "^NOT_ALLOWED")

    def test_a_program_that_names_a_folder_runs_where_that_folder_is_read(self):
        self.serve()
        home, *_ = [Runner(self, "--allow-command", "/bin/sh", "--parallel", "1") for _ in range(3)]
        program = self.thalweg.root / "export"
        program.write_text(f"#!/bin/sh\necho $PPID > {home.folder}/$1\n")
        program.chmod(0o755)
        self.thalweg.cli("runners", "set-home", home.name)
        unplaced = {"id": "last", "shell": f"echo https://shop.example{home.folder} /opt{home.folder} > /dev/null"}
        self.deploy("unplaced", unplaced, GATE)
        # All runners share this machine's disk, so it is the binding that shows where a step has run.
        ways = {
            "script": {"script": f"true > '{home.folder}'/export.txt"},
            "argument": {"command": ["true", f"--to={home.folder}/export.txt"]},
            "option": {"command": ["true", f"-o{home.folder}"]},
            "variable": {"script": "true", "env": {"OUT": str(home.folder)}},
        }
        for name, shell in ways.items():
            self.deploy(name, {"id": "last", "shell": shell}, GATE)

        def bound(run):
            return [(row["folder"], row["disk"]) for row in self.api.search(f"{OWN}/folder-bindings", runKey=run)]

        disk = (home.folder / ".thalweg-disk").read_text().split()[0]
        for name in list(ways) * 3:
            run = self.start(name)
            self.gate(run)
            self.assertEqual(bound(run), [(str(home.folder), disk)], name)
        self.deploy("file", {"id": "last", "shell": [str(program), "out"], "runner": "alone"}, GATE)
        # The tests' folders are in /tmp, which only one machine has.
        self.deploy("near", {"id": "last", "shell": f"echo {home.folder}-old"}, GATE)
        Runner(self, "--allow-command", "/bin/sh", "--label", "alone", folder=home.folder)
        for name, expected in (("file", {str(home.folder), "machine:"}), ("near", {"machine:"}), ("unplaced", set())):
            run = self.start(name)
            self.gate(run)
            self.assertEqual({folder for folder, _ in bound(run)}, expected, name)

    def test_a_run_waits_for_its_disk_and_new_runs_move_on(self):
        self.serve("--test-mode")
        first = Runner(self)
        second = Runner(self, "--lease", "12s")
        (second.folder / "state.txt").write_text("outdated")
        self.thalweg.cli("runners", "set-home", first.name)
        self.deploy("export", write("state.txt"), GATE, read("state.txt"))
        self.deploy("look", read("state.txt"), accept=["folder-moved"])
        # Only the first runner allows this path.
        self.deploy("absolute", write(f"{first.folder}/own.txt"), GATE, read(f"{first.folder}/own.txt"))
        stranded, absolute = self.start("export", "current"), self.start("absolute", "own")
        gates = [self.gate(stranded), self.gate(absolute)]

        first.kill()
        for _ in range(4):
            seen = second.row()["seenAt"]
            self.api.call("POST", "/actuator/clock/add", {"offsetMilli": 30_000})
            wait_for("a heartbeat", lambda seen=seen: second.row()["seenAt"] != seen)
        for open_gate in gates:
            open_gate()

        for run in (absolute, stranded):
            (incident,) = wait_for("the incident", lambda run=run: self.incidents(run))
            self.assertRegex(incident["errorMessage"], f"^DISK_AWAY: .*{first.folder}")
        moved = self.start("look")
        self.assertEqual(self.result(moved)["content"], "outdated")
        self.assertIn("is older than the move", self.log(moved))
        self.wait_for_alarm("home-moved")
        first.start()
        self.thalweg.cli("resolve", incident["incidentKey"], "--retries", 1)
        self.assertEqual(self.result(stranded)["content"], "current")
        self.assertIn(str(second.folder), self.thalweg.cli("runners", "homes").stdout)
        self.thalweg.cli("runners", "set-home", first.name)
        back = self.start("look")
        self.assertEqual((self.result(back)["content"], self.log(back)), ("current", ""))

    def test_a_job_that_waits_for_its_home_counts_as_waiting(self):
        self.serve()
        home = Runner(self)
        self.thalweg.cli("runners", "set-home", home.name)
        home.kill()
        Runner(self)
        self.deploy("look", read("state.txt"))

        self.start("look")

        wait_for("the count", lambda: 'thalweg_jobs_waiting{type="thalweg:file"} 1' in self.api.call("GET", "/metrics"))

    def test_a_worker_for_other_jobs_cannot_become_a_home(self):
        self.serve("--auth")
        self.api.call("POST", "/v2/setup/user", {"username": "ada", "password": "my own password"})
        self.api.authorization = basic("ada", "my own password")
        self.thalweg.environment["THALWEG_TOKEN"] = self.api.call("POST", f"{OWN}/tokens", {})["token"]
        self.thalweg.cli("users", "create", "packer", "--no-password", "--role", "worker:pack")
        packer = self.api.as_user(self.api.call("POST", f"{OWN}/tokens", {"username": "packer"})["token"])
        oldest = {"folder": "/jobs", "id": "other", "since": 0}
        profile = {"address": "other", "host": "other", "types": ["thalweg:file"], "disks": [oldest]}
        packer.call("POST", f"{OWN}/runners/profile", {"profile": profile})
        Runner(self)
        self.deploy("export", write("state.txt"), read("state.txt"))

        self.assertEqual(self.result(self.start("export", "own"))["content"], "own")
        self.assertNotIn("forwarded", (self.thalweg.root / "runners.log").read_text())

    def test_a_clean_up_that_deletes_the_mark_strands_no_run(self):
        self.serve()
        mark = Runner(self).folder / ".thalweg-disk"
        before = mark.read_text()
        self.deploy("export", write("state.txt"), GATE, read("state.txt"))
        run = self.start("export", "current")
        open_gate = self.gate(run)

        mark.unlink()
        open_gate()

        self.assertEqual((self.result(run)["content"], mark.read_text()), ("current", before))

    def test_a_copy_of_a_disk_counts_as_another_and_a_shared_disk_as_the_same(self):
        if subprocess.run(["unshare", "--uts", "true"], check=False).returncode != 0:
            self.skipTest("needs the privilege to name a host")
        self.serve()
        first = Runner(self, "--lease", "6s")

        def disk(host, folder):
            prefix = ["unshare", "--uts", "sh", "-c", 'hostname "$0" && exec "$@"', host]
            Runner(self, folder=folder, prefix=prefix).kill()
            return (folder / ".thalweg-disk").read_text()

        mark = (first.folder / ".thalweg-disk").read_text()
        copy = shutil.copytree(first.folder, temporary_folder(self.addCleanup) / "copy")
        self.assertEqual(disk("neighbour", first.folder), mark)
        self.assertNotEqual(disk("clone", copy).split()[0], mark.split()[0])
        self.assertEqual((first.folder / ".thalweg-disk").read_text(), mark)

    def test_a_dropped_file_is_read_where_it_is_or_taken_into_the_cluster(self):
        if subprocess.run(["unshare", "--mount", "true"], check=False).returncode != 0:
            self.skipTest("needs the privilege to mount")
        folder = temporary_folder(self.addCleanup)
        self.serve("--drop-folder", str(folder))
        own_disk = ["unshare", "--mount", "sh", "-c", 'mount -t tmpfs none "$0" && exec "$@"', folder]
        self.thalweg.cli("runners", "set-home", Runner(self, folder=folder, prefix=own_disk).name)
        Runner(self, folder=folder)
        inputs = {"trigger": "object"}
        copy = {"file": {"action": "copy", "path": "=trigger.path", "to": "copy.txt"}}
        self.deploy("local", write("begun.txt", "yes"), copy, read("copy.txt"), inputs=inputs, accept=["folder-moved"])
        self.deploy("stored", {"id": "last", "file": {"action": "hash", "path": "=trigger.path"}}, inputs=inputs)
        self.thalweg.apply_schedules(
            local={"processDefinitionId": "local", "file": {"stableFor": "PT1S"}},
            stored={"processDefinitionId": "stored", "file": {"stableFor": "PT1S", "collection": "inbox"}},
        )
        large = random.Random(SEED).randbytes(5 << 20)
        results = {}
        for name, content in (("local", b"order"), ("stored", large)):
            (folder / name).mkdir(exist_ok=True)
            (folder / name / "März 1.csv").write_bytes(content)
            (run,) = wait_for("the run", lambda name=name: self.api.search("/v2/process-instances", processDefinitionId=name))
            results[name] = self.result(run["processInstanceKey"]) | {"log": self.log(run["processInstanceKey"])}

        self.assertEqual(results["local"]["content"], "order")
        self.assertIn("copy.txt' is written on this machine, but other runs look for it on", results["local"]["log"])
        self.assertRegex(results["stored"]["path"], "^object://inbox/stored/.*/März 1.csv")
        self.assertEqual(results["stored"]["hash"], hashlib.sha256(large).hexdigest())
        wait_for("the file to be settled", lambda: list(folder.glob("stored/.done/*")))


class ConnectionTestTests(PlacementCase):
    def test_a_connection_is_tested_by_a_runner_that_may_use_it(self):
        def tested():
            return self.api.call("POST", f"{OWN}/connections/books/test")

        self.serve()
        folder = temporary_folder(self.addCleanup)
        (folder / "books.db").touch()
        connection = {"type": "sqlite", "settings": {"path": str(folder / "books.db")}, "processes": ["closing"]}
        self.api.call("PUT", f"{OWN}/connections/books", connection)
        self.assertIn("no runner has taken the job", tested()["detail"])
        Runner(self)
        self.assertRegex(tested()["detail"], "^NOT_ALLOWED: .*--allow-folder")
        Runner(self, "--label", "office", folder=folder)
        for _ in range(4):
            self.assertRegex("{works} {detail}".format(**tested()), "^True connected to SQLite")
        self.assertEqual(self.api.search("/v2/process-instances", state="ACTIVE"), [])
        self.assertEqual(self.api.search("/v2/process-definitions"), [])
        self.assertEqual(self.api.search(f"{OWN}/connections")[0]["usedBy"], [])


class WorkFileTests(PlacementCase):
    def test_they_belong_to_their_run_and_end_with_it(self):
        self.serve("--groups", "2")
        runner = Runner(self, "--allow-command", "/bin/sh")
        files = {"inputFiles": {"in": "work://a/ü.txt"}, "outputFiles": {"out": "work://b.txt"}}
        self.deploy("shout", {"id": "last", "shell": {"script": "tr a-z A-Z <in >out", **files}})
        move = {"file": {"action": "move", "path": "work://b.txt", "to": "work://c.txt"}}
        self.deploy("whole", write("work://a/ü.txt"), {"call": "shout", "with": {"text": ""}}, move, GATE, read("work://c.txt"))
        runs = {text: self.start("whole", text) for text in ("one", "two")}
        gates = [self.gate(run) for run in runs.values()]
        places = [f"{OWN}/process-instances/{run}/files" for run in runs.values()]

        self.assertEqual(self.api.call("GET", places[0])["items"], [{"name": "a/ü.txt", "size": 3}, {"name": "c.txt", "size": 3}])
        self.assertEqual([self.api.call("GET", place + "/c.txt") for place in places], ["ONE", "TWO"])
        self.assertEqual(self.api.search(f"{OWN}/objects") + self.api.search(f"{OWN}/collections"), [])
        for path in (f"{OWN}/objects/.work/{runs['one']}%2Fc.txt", f"/dav/.work/{runs['one']}/c.txt"):
            self.assertIn(self.api.send("GET", path)[0], (400, 404), path)
        events = self.api.call("POST", f"{OWN}/events/read", {"after": "earliest", "limit": 1_000})["items"]
        self.assertEqual([event for event in events if "object" in event["type"]], [])

        gates[0]()
        self.assertEqual(self.result(runs["one"])["content"], "ONE")
        wait_for("the deletion", lambda: not self.api.call("GET", places[0])["items"])
        gates[1]()
        self.assertEqual(self.result(runs["two"])["content"], "TWO")
        self.assertEqual(set(os.listdir(runner.folder)), MARKS)
        self.deploy("twice", {"id": "last", "shell": {"script": "touch a b", "outputFiles": dict.fromkeys("ab", "work://c")}})
        run = self.start("twice")
        self.assertIn("saves two files as 'work://c'", wait_for("the incident", lambda: self.incidents(run))[0]["errorMessage"])
