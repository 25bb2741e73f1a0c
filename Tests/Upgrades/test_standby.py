"""A standby node that a release has written can still take the main site's place."""

import json
import re
from contextlib import suppress
from functools import partial

import standby
import workload
from archives import FixtureCase, options, start, unpacked
from servers import CLUSTER_ID, RELEASES, free_port, wait_for

NAMES = [f"{release}/standby" for release in RELEASES if workload.has_level_3(release)]
TOO_EARLY = "is not connected|all nodes must run|has not caught up|stopped before it had taken over"


def insist(site, *arguments):
    """Repeats a command while it is refused because the nodes have only just started."""

    def attempt():
        try:
            return [site.run(*arguments)]
        except AssertionError as error:
            if not re.search(TOO_EARLY, str(error)):
                raise
            return None

    return wait_for(" ".join(arguments), attempt)[0]


def is_ready(api):
    with suppress(OSError):
        return api.send("GET", "/thalweg/v1/ready")[0] == 200


class StandbyTests(FixtureCase):
    def test_it_follows_and_gets_the_vote_in_a_switch_over(self):
        for name in NAMES:
            with self.subTest(name), unpacked(name) as (site, expected):
                site.node_options = standby.SITES
                north, south = start(site, expected)
                standby.wait_for_roles(north, voter=1, learner=2)
                self.check_answers(south, expected)
                site.environment["THALWEG_TOKEN"] = north.token
                insist(site, "cluster", "switch-over", "--to", "south", "--url", north.url)
                standby.wait_for_roles(south, voter=2, learner=1)
                workload.finish_untimed(south, expected["waiting"])
                # `cluster compare` needs two voters.
                self.assertEqual(north.search("/v2/process-instances"), south.search("/v2/process-instances"))

    def test_it_takes_over_when_the_main_site_never_returns(self):
        for name in NAMES:
            with self.subTest(name), unpacked(name) as (site, expected):
                site.node_options = standby.SITES
                # The server restarts itself, and must be found again.
                site.http_ports[2] = free_port()
                south = site.start_node(2, options(site, expected["release"]))
                south.authorization = expected["authorization"]
                report = json.loads(insist(site, "take-over", "--data", "node2", "--confirm", CLUSTER_ID, "--json"))
                self.assertEqual((report["lostNodes"], report["voters"]), ([1], [2]))
                wait_for("the restart", partial(is_ready, south))
                self.check_answers(south, expected)
                workload.finish_untimed(south, expected["waiting"])
