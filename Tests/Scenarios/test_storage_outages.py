"""Shares that hang or are missing stop no node, and a cluster whose disks are full says that it does not work."""

import ctypes
import json
import os
import subprocess
import unittest

from harness import Thalweg, long, temporary_folder, wait_for

BUNDLE = {"work.bundle.yaml": "name: work\nsteps: [{job: work}]\n"}
START = ("POST", "/v2/process-instances", {"processDefinitionId": "work"})
needs_root = unittest.skipUnless(os.geteuid() == 0, "mounts need root")


class Shares(unittest.TestCase):
    def setUp(self):
        root = temporary_folder(self.addCleanup)
        self.share = root / "share"
        self.share.mkdir()
        self.folders = {option: self.share / option[2:] for option in ("--backup-dir", "--lake", "--drop-folder")}
        options = [str(word) for pair in self.folders.items() for word in pair]
        self.site = Thalweg(root, options=options, runner=False)
        self.addCleanup(self.site.kill)

    def hang(self):
        """Covers the share with a file system whose server never responds. Returns what uncovers it."""
        try:
            device = os.fdopen(os.open("/dev/fuse", os.O_RDWR), "rb", 0)
        except OSError:
            self.skipTest("needs FUSE")
        libc, path = ctypes.CDLL(None), bytes(self.share)

        def release():
            libc.umount2(path, 2)  # MNT_DETACH
            device.close()

        self.addCleanup(release)
        self.assertEqual(libc.mount(b"none", path, b"fuse", 0, b"fd=%d,rootmode=40000,user_id=0,group_id=0" % device.fileno()), 0)
        return release

    def serve(self):
        self.site.boot().api.deploy(BUNDLE)
        self.site.apply_schedules(arrivals={"processDefinitionId": "work", "file": {}})
        self.site.api.call(*START)

    def alarm(self):
        alarms = self.site.api.call("GET", "/thalweg/v1/alarms")["items"]
        return next((item["summary"] for item in alarms if item["kind"] == "share-unavailable" and item["present"]), None)

    def test_missing_folders_raise_an_alarm_and_are_not_made(self):
        self.serve()

        self.assertRegex(wait_for("the alarm", self.alarm), r"\(--backup-dir\) is missing; .*\(--drop-folder\) is missing")
        self.assertFalse(self.folders["--backup-dir"].exists() or self.folders["--drop-folder"].exists())

    @needs_root
    def test_a_read_only_folder_raises_the_alarm(self):
        for folder in self.folders.values():
            folder.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "-o", "ro", "none", self.folders["--backup-dir"]], check=True)
        self.addCleanup(subprocess.run, ["umount", "--lazy", self.folders["--backup-dir"]], check=True)
        self.serve()

        self.assertIn("(--backup-dir) is read-only", wait_for("the alarm", self.alarm))

    @needs_root
    def test_a_node_starts_and_serves_while_its_share_hangs(self):
        self.hang()

        self.serve()

        self.assertEqual(self.site.api.call("GET", "/thalweg/v1/cluster/health")["verdict"], "healthy")

    @long
    @needs_root
    def test_a_running_node_reports_a_hang_and_stops_and_starts_in_it(self):
        for folder in self.folders.values():
            folder.mkdir()
        # As the package has it.
        self.site.options += ["--runner", "--runner-allow-folder", str(self.folders["--drop-folder"])]
        self.serve()
        self.site.cli("backup")
        release = self.hang()

        wait_for("the alarm", lambda: (self.alarm() or "").count("does not respond") == 3)
        self.site.api.call(*START)
        self.site.api.call("GET", "/metrics")
        self.assertIn("does not respond", self.site.cli("doctor", check=False).stdout)
        self.assertEqual(self.site.api.send("GET", "/thalweg/v1/lake/event-log")[0], 503)
        self.assertIn("does not respond", self.site.cli("settings", "set", "lake", self.share / "new", check=False).stderr)
        self.site.processes[1].terminate()
        self.assertEqual(self.site.processes[1].wait(30), 0)
        self.site.restart_node(1)
        self.site.api.call(*START)
        self.site.run_bundle("name: plain\nsteps: [{alarm: {name: none, action: clear}}]\n")

        release()
        wait_for("the share", lambda: not self.alarm())
        self.site.cli("backup")


class FullDisks(unittest.TestCase):
    @long
    @needs_root
    def test_an_idle_cluster_with_two_full_disks_is_not_ready_until_one_has_space(self):
        site = Thalweg(temporary_folder(self.addCleanup), nodes=3, runner=False)
        for node in (1, 2, 3):
            disk = site.root / f"node{node}"
            disk.mkdir()
            subprocess.run(["mount", "-t", "tmpfs", "-o", "size=200M,mode=700", "none", disk], check=True)
            self.addCleanup(subprocess.run, ["umount", "--lazy", disk])
        self.addCleanup(site.kill)
        site.boot().api.deploy(BUNDLE)
        leader = site.leader()
        api = site.apis[leader]
        fillers = [site.root / f"node{node}/filler" for node in site.apis if node != leader]

        for filler in fillers:
            subprocess.run(["dd", "if=/dev/zero", f"of={filler}", "bs=1M"], check=False, capture_output=True)

        wait_for("the standstill", lambda: "nothing can be committed" in str(api.send("GET", "/thalweg/v1/ready")))
        for other in site.apis.values():
            self.assertEqual(other.send("GET", "/cluster/v2/status"), (503, {"status": "DOWN"}))
        for command in (["status"], ["cluster", "status"]):
            result = site.cli(*command, "--json", check=False)
            self.assertEqual((result.returncode, json.loads(result.stdout)["verdict"]), (1, "unhealthy"))

        fillers[0].unlink()
        wait_for("commits", lambda: api.send(*START)[0] == 200)
        wait_for("the verdict", lambda: api.call("GET", "/thalweg/v1/cluster/health")["verdict"] == "degraded")
