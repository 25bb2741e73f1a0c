"""Machines are imaged under load, and then reverted or cloned. No acknowledged instance is lost, and no key repeats."""

import itertools
import json
import random
import re
import shutil
import signal
import threading
import unittest
from contextlib import contextmanager, suppress

from backups import Site, archived
from harness import LONG, SEED, Api, free_port, freeze, long, wait_for
from servers import CLUSTER_ID
from sites import Sites

ACCIDENT_ALARMS = ("old-copy", "other-history", "backups-gone", "held")


def ask(api, *request):
    """The body of a successful response, or None: a node may be down, frozen or without a leader."""
    with suppress(OSError):
        status, body = api.send(*request)
        return body if status == 200 else None


def instances(api):
    body = ask(api, "POST", "/v2/process-instances/search", {"page": {"limit": 10_000}})
    return body and {item["businessId"]: item["processInstanceKey"] for item in body["items"]}


def alarms(*apis):
    lists = [ask(api, "GET", "/thalweg/v1/alarms") or {"items": []} for api in apis]
    return {item["id"]: item["summary"] for found in lists for item in found["items"] if item["present"]}


class Ledger:
    """What clients were told, by any copy."""

    def __init__(self):
        self.keys, self.numbers = {}, itertools.count()

    def start(self, api):
        name = f"order-{next(self.numbers)}"
        body = ask(api, "POST", "/v2/process-instances", {"processDefinitionId": "one-task", "businessId": name})
        if body:
            self.keys[name] = body["processInstanceKey"]
        return body and name

    def add(self, api, count):
        return [wait_for("an acknowledged start", lambda: self.start(api)) for _ in range(count)]

    @contextmanager
    def load(self, api):
        done = threading.Event()

        def work():
            while not done.wait(0.02):
                self.start(api)

        thread = threading.Thread(target=work)
        thread.start()
        try:
            yield
        finally:
            done.set()
            thread.join()


class Machines(Site):
    def halt(self, node, how=signal.SIGKILL):
        self.processes[node].send_signal(how)
        self.processes[node].wait()

    def boot_node(self, node):
        """A reverted node may exit instead."""
        process = self.launch(node, self.options)
        found = wait_for(f"node {node}", lambda: re.search(r"listening on (\S+) ", self.log(node)) or process.poll())
        if isinstance(found, re.Match):
            self.apis[node] = Api(found[1])

    def image(self, node):
        """What a disk's snapshot has: one moment, without the memory."""
        freeze(self.processes[node])
        shutil.copytree(self.root / f"node{node}", self.root / f"image{node}")
        self.processes[node].send_signal(signal.SIGCONT)

    def put_back(self, node):
        (self.root / f"node{node}").rename(self.root / f"discarded{node}")
        (self.root / f"image{node}").rename(self.root / f"node{node}")

    def rescue(self, *command):
        """The instances in the data folder that a command makes, and the backups that it names."""
        node = next(self.numbers) + 100
        report = json.loads(self.run(*command, "--data", f"node{node}", "--json"))
        api = self.start_node(node)
        found = wait_for("the rescued data", lambda: instances(api))
        self.halt(node)
        return found, [history["backup"] for history in report["histories"] or []]


class ImageTests(unittest.TestCase):
    def play(self, accident, nodes, seed):
        chance, ledger = random.Random(f"{accident} {nodes} {seed}"), Ledger()
        site = Machines(self.addCleanup, nodes=nodes).serve(log="1s")
        chosen = chance.sample(site.nodes, chance.randint(1, nodes))
        has_share = chance.random() < 0.6
        with self.subTest(accident=accident, nodes=nodes, seed=seed, chosen=chosen, has_share=has_share):
            ledger.add(site.api, 1)
            wait_for("a backup", lambda: site.cli("backup", check=False).returncode == 0)
            with ledger.load(site.api):
                for node in chosen:
                    ledger.add(site.api, chance.randint(0, 5))
                    site.image(node)
            ledger.add(site.api, chance.randint(1, 20))
            # A revert of everything before that leaves no evidence.
            archived(site.api)
            trials = getattr(self, accident)(site, chosen, has_share, chance, ledger) or []
            self.assertEqual(len(set(ledger.keys.values())), len(ledger.keys), "a key has two meanings")
            found = self.find_all(site, {name: key for name, key in ledger.keys.items() if name not in trials})
            self.assertEqual(len(set(found.values())), len(found), "a key has two meanings")
        site.kill()

    def find_all(self, site, expected):
        """Follows the open alarms if something is not served."""

        def served():
            return {name: key for api in site.apis.values() for name, key in (instances(api) or {}).items()}

        def is_whole(found):
            return expected.items() <= found.items()

        def outcome():
            named = {name: text for name, text in alarms(*site.apis.values()).items() if name.startswith(("old-copy", "other-history"))}
            exited = [node for node in site.nodes if site.processes[node].poll() is not None]
            is_stuck = 2 * len(exited) > len(site.nodes) and any("quorum-lost" in name for name in alarms(*site.apis.values()))
            if is_stuck or any(name.startswith("old-copy") for name in named):
                return "recover", named
            found = served()
            return ("served", named) if is_whole(found) else named and found and ("restore", named)

        step, named = wait_for("all instances, or an alarm", outcome)
        found = served() if step != "recover" else {}
        site.kill()
        backups = re.findall(r"thalweg restore --from (\S+) ", " ".join(named.values()))
        for node in site.nodes if step == "recover" else ():
            if not is_whole(found):
                recovered, others = site.rescue("recover", "--from", f"node{node}", "--confirm", CLUSTER_ID, "--wait", "1")
                found, backups = found | recovered, backups + others
        for backup in dict.fromkeys(backups):
            if not is_whole(found):
                found |= site.rescue("restore", "--from", backup, "--trial")[0]
        self.assertEqual({name: found.get(name) for name in expected}, expected, f"after {step}: {named}")
        return found

    def expect_no_alarm(self, site):
        """The archive has compared the histories by the time that it moves."""
        for api in site.apis.values():
            wait_for("the hold's end", lambda api=api: not api.call("GET", "/thalweg/v1/cluster/hold")["isHeld"])
        archived(site.api)
        self.assertEqual([name for name in alarms(*site.apis.values()) if name.startswith(ACCIDENT_ALARMS)], [])
        self.assertEqual((site.status()["otherHistories"], site.status()["areGone"]), ([], False))

    def restart(self, site, chosen, _has_share, chance, ledger):
        for node in chosen:
            site.halt(node, chance.choice([signal.SIGKILL, signal.SIGTERM]))
            if chance.random() < 0.5:
                # A move to another machine.
                shutil.rmtree(site.root / f"image{node}")
                shutil.copytree(site.root / f"node{node}", site.root / f"image{node}")
                site.put_back(node)
        for node in chosen:
            site.boot_node(node)
        ledger.add(site.api, 3)
        self.expect_no_alarm(site)

    def revert(self, site, chosen, has_share, chance, ledger):
        # The other machines may be down for a while too.
        late = [node for node in site.nodes if node not in chosen and chance.random() < 0.6]
        for node in chosen + late:
            site.halt(node)
        if not has_share:
            (site.root / "backups").rename(site.root / "share")
            (site.root / "backups").mkdir()
        for node in chosen:
            site.put_back(node)
            site.boot_node(node)
        if 2 * len(chosen) > len(site.nodes) and len(chosen + late) == len(site.nodes):
            ledger.add(site.apis[chosen[0]], chance.randint(1, 40))
        for node in late:
            site.boot_node(node)
        if not has_share:
            (site.root / "backups").rename(site.root / "covered")
            (site.root / "share").rename(site.root / "backups")

    def clone(self, site, chosen, has_share, chance, ledger):
        """Returns the instances that only the clones have."""
        clones, trials = Machines(self.addCleanup), []
        clones.options = site.options
        if has_share:
            (clones.root / "backups").rmdir()
            (clones.root / "backups").symlink_to(site.root / "backups")
        members = ",".join(f"{node}=127.0.0.1:{free_port()}" for node in site.nodes)
        is_apart = len(site.nodes) == 1 or chance.random() < 0.5
        for node in chosen:
            (site.root / f"image{node}").rename(clones.root / f"node{node}")
            if len(site.nodes) > 1:
                addresses = ["--members", members] if is_apart else ["--address", f"127.0.0.1:{free_port()}"]
                clones.run("cluster", "set-address", "--data", f"node{node}", *addresses)
            clones.boot_node(node)
        if is_apart and 2 * len(chosen) > len(site.nodes):
            trials = ledger.add(clones.api, 3)
        if has_share:
            for api in clones.apis.values():
                wait_for("the hold", lambda api=api: api.call("GET", "/thalweg/v1/cluster/hold")["cause"] == "ORIGINAL_RUNS")
            work = {"type": "work", "timeout": 60_000, "maxJobsToActivate": 1, "requestTimeout": -1}
            self.assertEqual((ask(clones.api, "POST", "/v2/jobs/activation", work) or {"jobs": []})["jobs"], [])
        ledger.add(site.api, 3)
        self.expect_no_alarm(site)
        clones.kill()
        restored, _ = site.rescue("restore", "--from", "backups", "--trial")
        self.assertEqual(set(ledger.keys) - set(restored), set(trials))
        return trials

    def play_seeds(self, accident, first, long_count):
        """With the default seed, the first revert and the first clone concern two of three nodes."""
        for nodes in (3, 1) if LONG else (3,):
            for seed in range(long_count if LONG else 1):
                self.play(accident, nodes, SEED - 1 + first + seed)

    def test_restarts_and_moves_raise_no_alarm(self):
        self.play_seeds("restart", 1, 5)

    def test_reverts(self):
        self.play_seeds("revert", 9, 15)

    def test_clones(self):
        self.play_seeds("clone", 3, 8)

    @long
    def test_a_standby_site_keeps_the_work_that_a_reverted_main_site_lacks(self):
        sites, ledger = Sites(self.addCleanup, nodes=3, groups=1, north=2), Ledger()
        sites.wait_for_roles([1, 2], [3])
        for node in sites.north:
            Machines.image(sites, node)
        ledger.add(sites.apis[1], 5)
        wait_for("the standby", lambda: len(instances(sites.apis[3]) or {}) == 5)
        kept = dict(ledger.keys)
        for node in sites.north:
            sites.kill_node(node)
            Machines.put_back(sites, node)
        for node in sites.north:
            sites.serve(node)
        ledger.add(sites.apis[1], 20)
        wait_for("the alarm", lambda: "old-copy:node-3" in alarms(*sites.apis.values()))
        sites.kill()
        sites.run("recover", "--from", "node3", "--data", "node4", "--confirm", CLUSTER_ID, "--wait", "1")
        api = sites.start_node(4)
        self.assertEqual(wait_for("the data", lambda: instances(api)), kept)


if __name__ == "__main__":
    unittest.main()
