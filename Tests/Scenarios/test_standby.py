"""A standby site follows all groups, and takes their place with and without the main site. A single server grows."""

import json
import random
import re
import time
import unittest

from event_stream import latest
from harness import LONG, free_port, start_thalweg, wait_for
from sites import MODEL, PLACEMENT, STATUS, Load, Sites, announced_loss, assert_has, business_ids


class StandbyTests(unittest.TestCase):
    def switch_over(self, sites, node, name):
        with Load(list(sites.apis.values())) as load:
            load.wait_for_more()
            began = time.monotonic()
            sites.insist(node, "switch-over", "--to", name)
            print(f"The switch-over to {name} took {time.monotonic() - began:.1f} s.")
            load.wait_for_more()
        return load

    def lose_and_regain(self, sites, before):
        """The main site `south` is cut off but alive. `north` takes over, and hands back when the link returns."""
        north, south = sites.apis[1], sites.apis[sites.south[0]]
        with self.assertRaisesRegex(AssertionError, "still responds"):
            sites.take_over(1)
        with self.assertRaisesRegex(AssertionError, "not a standby node"):
            sites.take_over(sites.south[0])

        sites.wait_for_copies(1, sites.south[0])
        wait_for("the standby's digests", lambda: all(group.get("digest") for group in north.call("GET", STATUS)["groups"]))
        sites.link.is_cut = True
        with Load([south]) as lost:
            lost.wait_for_more()
            wait_for("the silence", lambda: sites.connected(1) == sites.north)
            report = sites.take_over(1)
            with Load([north]) as after:
                after.wait_for_more()
            lost.wait_for_more()
        kept = {group["group"]: group["index"] for group in report["groups"][1:]}
        self.assertEqual(announced_loss(north, latest(south)), kept)
        self.assertEqual((report["lostNodes"], report["voters"]), (sites.south, sites.north))
        assert_has(north, *before, after)

        sites.link.is_cut = False
        sites.wait_for_roles(sites.north, sites.south)
        assert_has(south, *before, after)

        def summaries(kind):
            return [item["summary"] for item in north.call("GET", "/thalweg/v1/alarms?all=true")["items"] if item["kind"] == kind]

        self.assertIn("Site north has taken over", summaries("takeover")[0])
        count = int(re.search(r"(\d+) started instances", wait_for("the count", lambda: summaries("work-set-aside"))[0])[1])
        self.assertLessEqual(0, count - len(lost.acknowledged))
        self.assertLessEqual(count - len(lost.acknowledged), len(lost.unknown))

        # The node has locked this log while it counted.
        folder = f"node{sites.south[0]}/{report['keptIn']}"
        entries = "".join(
            sites.run("log", "show", "--data", folder, "--group", str(group), "--from", str(index + 1), "--all", "--events")
            for group, index in kept.items()
        )
        self.assertEqual({name for name in lost.acknowledged if f'"{name}"' not in entries}, set())

        back = self.switch_over(sites, 1, "south")
        sites.wait_for_roles(sites.south, sites.north)
        assert_has(south, *before, after, back)

    def wait_over_a_thin_link(self, sites):
        """One large entry keeps the standby from getting votes, and the main site serves meanwhile."""
        north = sites.apis[1]
        sites.link.rate = 20_000
        scan = random.Random(1).randbytes(1 << 20).hex()
        large = {"processDefinitionId": "one-task", "businessId": "large", "variables": {"scan": scan}}
        north.call("POST", "/v2/process-instances", large)
        wait_for("the lag", lambda: north.call("GET", PLACEMENT)["missingData"])
        with Load([north]) as load:
            status, problem = north.send("POST", PLACEMENT + "/switch-over", {"sites": ["south"]})
            load.wait_for_more()
        self.assertEqual((status, problem["title"]), (409, "NOT_CAUGHT_UP"))
        self.assertIn("0 of 2 groups have moved, and all have a leader", problem["detail"])
        sites.cluster(1, "switch-over", "--to", "north")
        self.assertEqual([group["voters"] for group in north.call("GET", PLACEMENT)["groups"]], [[1]])
        sites.link.rate = None
        load.acknowledged.add("large")
        return load

    def test_four_groups(self):
        sites = Sites(self.addCleanup, nodes=6 if LONG else 2, groups=2)
        with Load([sites.apis[1]]) as growing:
            sites.wait_for_roles(sites.north, sites.south)
            sites.insist(1, "groups", "add", "--total", "4")
            sites.wait_for_roles(sites.north, sites.south)
        with self.assertRaisesRegex(AssertionError, "no member runs with '--site west'"):
            sites.cluster(1, "switch-over", "--to", "west")
        moved = self.switch_over(sites, sites.north[-1], "south")
        sites.insist(sites.south[-1], "switch-over", "--to", "south")
        sites.wait_for_roles(sites.south, sites.north)
        assert_has(sites.apis[sites.south[0]], growing, moved)
        self.lose_and_regain(sites, [growing, moved])

    def test_one_group_and_then_two(self):
        sites = Sites(self.addCleanup, nodes=2, groups=1)
        sites.wait_for_roles([1], [2])
        waited = self.wait_over_a_thin_link(sites)
        moved = self.switch_over(sites, 1, "south")
        sites.wait_for_roles([2], [1])
        self.lose_and_regain(sites, [waited, moved])
        sites.insist(2, "groups", "add", "--total", "2")
        wait_for(
            "the standby's replicas",
            lambda: [(group["voters"], group["learners"]) for group in sites.apis[2].call("GET", PLACEMENT)["groups"]]
            == [([2], [1])] * 2,
        )


class SingleServerTests(unittest.TestCase):
    def test_it_gets_more_groups_and_then_becomes_a_cluster(self):
        def groups_with_instances():
            return {int(item["processInstanceKey"]) >> 51 for item in server.api.search("/v2/process-instances")}

        def has_reported():
            placement = server.api.call("GET", PLACEMENT)
            return placement["version"] and placement["nodes"][0]["state"] == "active"

        server = start_thalweg(self.addCleanup, options=["--groups", "1"], runner=False)
        server.api.deploy(MODEL)
        with Load([server.api]) as before:
            before.wait_for_more()
            server.cli("cluster", "groups", "add", "--total", "3", "--no-wait")
        server.kill_node(1)
        server.restart_node(1)
        with Load([server.api]) as after:
            wait_for("the new groups", lambda: server.api.call("GET", PLACEMENT)["isSettled"])
            wait_for("instances in all groups", lambda: groups_with_instances() == {1, 2, 3})
        server.kill_node(1)
        server.restart_node(1)
        self.assertEqual(business_ids(server.api) - before.unknown - after.unknown, before.acknowledged | after.acknowledged)

        server.cli("certs", "create-ca", "--out", "ca", "--cluster-id", server.cli("cluster", "id").stdout.strip())
        server.cli("certs", "create-node", "--ca", "ca", "--node", 1, "--host", "127.0.0.1", "--out", "certs1")
        server.cli("cluster", "open", "--data", "node1", "--certs", "certs1", "--address", f"127.0.0.1:{free_port()}")
        # The restarted node counts as absent until its first report.
        wait_for("the node's report", has_reported)
        placement = json.loads(server.cli("cluster", "groups", "add", "--total", "4", "--json").stdout)
        self.assertEqual([group["state"] for group in placement["groups"]], ["serving"] * 4)
        self.assertLessEqual(before.acknowledged | after.acknowledged, business_ids(server.api))
