"""Restarts and upgrades: they page nobody, stop no node in vain, and leave the way back open."""

import json
import os
import select
import shutil
import threading
import unittest

from harness import LONG, PROJECT, binary_under_test, free_port, long, past_release, wait_for
from test_settings import Servers

OWN = "/thalweg/v1"


def install(site, program):
    os.rename(shutil.copy(program, site.root / "new"), site.root / "thalweg")
    site.binary = site.root / "thalweg"


def alarms(site):
    return sorted(item["id"] for item in site.api.call("GET", f"{OWN}/alarms")["items"])


def join(site, node, *options):
    place = ["--data", f"node{node}", "--certs", f"certs{node}", "--address", "{}:{}".format(*site.members[node])]
    site.run("cluster", "join", *place, "--server", site.api.url)
    site.serve(node, *options)


def found(site):
    site.issue_certificates()
    site.run("cluster", "init", "--data", "node1", "--certs", "certs1", "--members", "1={}:{}".format(*site.members[1]))


class Restarts(unittest.TestCase):
    def test_a_node_that_could_not_start_stays_up_and_a_held_one_restarts(self):
        site = Servers(self.addCleanup)
        (site.root / "backups").mkdir()
        site.serve(1, "--backup-dir", "backups")
        site.cli("backup")
        site.halt(1)
        shutil.rmtree(site.root / "node1")
        site.run("restore", "--from", "backups", "--data", "node1", "--trial")
        site.write_channel(type="syslog", match=["test"])
        site.serve(1, "--alarms", "alarms.json")
        site.cli("settings", "set", "history-retention", "400d")

        for name in ("alarms.json", "secrets.key") if LONG else ("alarms.json",):
            (site.root / name).rename(site.root / "away")
            refusal = site.cli("cluster", "restart", "--accept-pause", check=False).stderr
            self.assertRegex(refusal, f"Node 1: it could not start again: .*{name}")
            self.assertNotIn("--ignore-settings", refusal)
            (site.root / "away").rename(site.root / name)
        self.assertEqual(site.log().count("listening on"), 1)

        site.cli("cluster", "restart", "--accept-pause")
        self.assertEqual(site.log().count("listening on"), 2)
        self.assertEqual(site.api.call("GET", f"{OWN}/cluster/hold")["cause"], "TRIAL")

    @long
    def test_a_slow_trial_of_the_start_only_delays_a_restart(self):
        site = Servers(self.addCleanup)
        site.run("certs", "create-ca", "--out", "hooks")
        site.serve(1, "--webhook-ca-file", "hooks/ca.pem")
        file = site.root / "hooks/ca.pem"
        real = file.rename(site.root / "real")
        os.mkfifo(file)

        def answer_slowly():
            """Each trial waits 11 s for the file, until one is given up."""
            while True:
                with open(file, "wb", buffering=0) as pipe:
                    reader = select.poll()
                    reader.register(pipe, select.POLLERR)
                    if reader.poll(11_000):
                        return real.rename(file)
                    pipe.write(real.read_bytes())
                    file.unlink()
                    os.mkfifo(file)

        threading.Thread(target=answer_slowly, daemon=True).start()
        site.cli("cluster", "restart", "--accept-pause")
        self.assertFalse(real.exists())
        self.assertEqual(site.log().count("listening on"), 2)

    @long
    def test_a_restart_pages_nobody_and_does_without_a_standby_node(self):
        site = Servers(self.addCleanup, nodes=3)
        site.boot()
        site.members[4], site.http_ports[4] = ("127.0.0.1", free_port()), free_port()
        site.run("certs", "create-node", "--ca", "ca", "--node", "4", "--host", "127.0.0.1", "--out", "certs4")
        join(site, 4, "--site", "south")
        site.halt(4)

        output = site.cli("settings", "set", "history-retention", "50d", "--restart").stdout

        self.assertIn("node 4 was not restarted", output)
        self.assertEqual(site.in_force("history-retention"), dict.fromkeys((1, 2, 3), ("50d", "cluster", False)))
        self.assertNotIn("alarm raised", "".join(map(site.log, (1, 2, 3))))

    @long
    def test_a_step_without_a_quorum_can_be_repeated(self):
        site = Servers(self.addCleanup, nodes=3)
        site.boot()
        begun = wait_for("the restart", lambda: site.api.send("POST", f"{OWN}/cluster/restarts", {})[1].get("drillKey"))
        site.halt(3)
        site.halt(2)

        self.assertIn(site.api.send("POST", f"{OWN}/cluster/restarts/{begun}/step", {})[0], (503, 504))

    @long
    def test_a_node_that_does_not_return_is_down(self):
        site = Servers(self.addCleanup, nodes=3)
        install(site, binary_under_test())
        site.boot()
        wrapper = site.root / "wrapper"
        wrapper.write_text(f'#!/bin/sh\ncase "$*" in *check*) exec {binary_under_test()} "$@";; esac\nexit 1\n')
        wrapper.chmod(0o755)
        install(site, wrapper)
        site.binary = binary_under_test()

        self.assertIn("after the turn of", site.cli("cluster", "restart", "--timeout", "15s", check=False).stderr)

        (lost,) = [node for node in site.nodes if site.processes[node].poll() is not None]
        del site.apis[lost]
        self.assertEqual(wait_for("the alarm", lambda: alarms(site)), [f"node-down:node-{lost}"])


class WayBack(unittest.TestCase):
    def setUp(self):
        self.last = past_release("0.5.0", "--stored")
        self.site = site = Servers(self.addCleanup, nodes=3)
        install(site, self.last)
        found(site)
        (site.root / "backups").mkdir()
        site.write_channel(type="syslog", match=["test"])
        site.serve(1, "--backup-dir", "backups", "--backup-log-every", "1s", "--alarms", "alarms.json")
        install(site, binary_under_test())

    def upgrade(self, *options, check=True):
        return self.site.cli("cluster", "upgrade", "--keep-level", "--accept-pause", *options, check=check)

    def test_a_kept_level_allows_only_the_settings_of_the_last_release(self):
        site = self.site
        self.upgrade("--no-backup")

        site.write_channel(type="slack", url=f"http://127.0.0.1:{free_port()}/")
        self.assertIn("needs feature level 6", site.refusal("set", "alarms", "alarms.json"))

    @long
    def test_a_new_node_keeps_the_level_and_the_last_release_restores_all_before_the_finish(self):
        site = self.site
        site.api.deploy({"one-task.bpmn": (PROJECT / "docs/examples/one-task.bpmn").read_text()})
        (site.root / "alarms.json").rename(site.root / "away")
        self.assertIn("could not start again", self.upgrade(check=False).stderr)
        (site.root / "away").rename(site.root / "alarms.json")
        self.upgrade()
        join(site, 2)
        self.assertTrue(site.apis[2].call("GET", f"{OWN}/cluster/status")["isLevelKept"])
        site.cli("backup")
        site.cli("start", "one-task")

        backup = json.loads(site.cli("cluster", "upgrade", "--finish", "--json").stdout)["backup"]

        site.write_channel(type="slack", url=f"http://127.0.0.1:{free_port()}/")
        site.cli("settings", "set", "alarms", "alarms.json")
        site.halt(2)
        site.halt(1)
        shutil.rmtree(site.root / "node1")
        install(site, self.last)
        site.run("restore", "--from", backup, "--data", "node1", "--trial")
        site.serve(1)
        self.assertEqual(len(site.api.search("/v2/process-instances")), 1)
