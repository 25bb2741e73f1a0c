"""Migrations by rule, on three nodes with three groups."""

import random
import unittest
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

from ceremonies import BEFORE_REGISTER, MIGRATIONS, Case, Ceremonies, ceremony, line, rule, steer
from change_models import remove
from harness import LONG, SEED, wait_for

site = None


def setUpModule():
    global site
    site = Case.site = Ceremonies(unittest.addModuleCleanup, nodes=3)


def start_many(name, count, *done, **variables):
    with ThreadPoolExecutor(8) as pool:
        return list(pool.map(lambda _: site.begin(name, *done, **variables), range(count)))


def counts(result, *names):
    return [result[name] for name in names]


class RuleMigrations(Case):
    def prepare(self, name):
        """Deploys a process, and a target `NAME2` with a new step between its two."""
        site.deploy(line(name, "a", "c"), line(f"{name}2", "a", "b", "c"))
        return ["migrate", "--process", name, "--rule", rule("size > 1", f"{name}2")]

    def test_a_security_check_for_large_ceremonies(self):
        unit = 50 if LONG else 2
        target = "Security_Ceremony_Service"
        site.deploy(
            ceremony("award_ceremony"), ceremony(target, added=["security_check"]), ceremony("other", added=["x"])
        )
        early = start_many("award_ceremony", 6 * unit, guests=150)
        late = start_many("award_ceremony", unit, *BEFORE_REGISTER, "register", guests=150)
        start_many("award_ceremony", unit, guests=100)
        start_many("award_ceremony", 12 * unit, guests=80)
        self.assertEqual(len({int(key) >> 51 for key in early}), 3)
        jobs = [site.jobs(key)["collect_info"]["jobKey"] for key in early]
        command = ["migrate", "--process", "award_ceremony", "--rule", rule("guests > 100", target)]

        preview = site.json(*command, "--dry-run")
        self.assertEqual(
            counts(preview, "matching", "consistent", "inconsistent", "unmatched"), [n * unit for n in (7, 6, 1, 13)]
        )
        self.assertEqual({item["processInstanceKey"] for item in preview["failures"]}, set(late))
        overlap = site.json(*command, "--rule", rule("guests > 120", "other"), "--reject-overlap")
        self.assertEqual(counts(overlap, "overlapping", "migrated"), [7 * unit, 0])
        self.assertEqual(site.api.search("/v2/process-instances", processDefinitionId=target), [])

        result = site.json(*command, "--reason", "Police regulation")
        self.assertEqual(counts(result, "migrated", "inconsistent", "unmatched"), [n * unit for n in (6, 1, 13)])
        self.assertIn("PAST_INSERT(security_check)", result["failures"][0]["errorMessage"])
        self.assertEqual(site.api.search("/v2/process-instances", state="SUSPENDED"), [])
        self.assertEqual([site.jobs(key)["collect_info"]["jobKey"] for key in early], jobs)
        (change,) = site.changes(early[0])
        batch = result["batchOperationKey"]
        self.assertEqual(
            counts(change, "kind", "author", "reason", "batchOperationKey"),
            ["MIGRATION", "root", "Police regulation", batch],
        )
        self.assertEqual(site.audited(batch, "Police regulation")["actorId"], "root")
        for key in early if LONG else early[:1]:
            site.complete(key, *BEFORE_REGISTER)
            self.finish(key, "register", "security_check", "bill")
        self.finish(late[0], "bill")
        relaxed = site.json(*command, "--allow-past")
        self.assertEqual(counts(relaxed, "migrated", "inconsistent"), [unit - 1, 0])

    def test_the_first_of_several_rules_wins_and_conditions_see_the_state(self):
        self.prepare("routed")
        site.deploy(line("routed", "a", "c", "d"))
        big, moved_on, small, unknown = (
            site.begin("routed", *done, **values)
            for done, values in [
                ((), {"size": 9}),
                (("a",), {"size": 9}),
                ((), {"size": 2, "active": True}),
                ((), {}),
            ]
        )
        private = site.begin("routed", size=9)
        self.assertEqual(steer(site.api, private, "changes", edits=[remove("d")], reason="Not needed")[0], 200)
        site.api.call("POST", f"/v2/process-instances/{big}/suspension")
        self.addCleanup(site.api.call, "POST", f"/v2/process-instances/{big}/cancellation")
        rules = [rule('size > 5 and active("a")', "routed2"), "if active or size > 5 then migrate to routed:1"]
        request = {"processDefinitionId": "routed", "rules": rules}
        preview = site.api.call("POST", MIGRATIONS + "?dryRun=true", request)
        self.assertEqual([counts(one, "matching", "consistent") for one in preview["rules"]], [[2, 1], [2, 2]])
        self.assertRegex(preview["warnings"][0], "Rule 1 is neither true nor false.*size")
        result = site.settled(site.api.call("POST", MIGRATIONS, request)["batchOperationKey"])
        self.assertEqual(counts(result, "migrated", "unmatched", "overlapping"), [3, 1, 1])
        found = [
            counts(site.instance(key), "processDefinitionId", "processDefinitionVersion")
            for key in (big, moved_on, small, unknown)
        ]
        self.assertEqual(found, [["routed2", 1], ["routed", 1], ["routed", 1], ["routed", 2]])
        self.assertEqual(site.instance(big)["state"], "SUSPENDED")

    def test_an_instance_that_is_past_a_new_step_is_migrated_after_a_rewind(self):
        command = self.prepare("late")
        key = site.begin("late", "a", size=2)
        self.assertEqual(steer(site.api, key, "repetition", elementId="a")[0], 200)
        self.assertIn("NOT_QUIESCENT(a)", site.json(*command)["failures"][0]["errorMessage"])
        self.assertEqual(steer(site.api, key, "rewind", to="a")[0], 200)
        self.assertEqual(site.json(*command)["migrated"], 1)
        self.finish(key, "a", "b", "c")

    def test_rules_are_checked_before_anything_runs(self):
        site.deploy(ceremony("checked"))
        before = len(site.api.search("/v2/batch-operations"))
        for text, status, detail in [
            ("guests > 100", 400, "is malformed"),
            (rule("guests >", "checked"), 400, "not valid FEEL"),
            (rule("guests + 1", "checked"), 400, "must be true or false"),
            (rule('guests > "many"', "checked"), 400, "must be true or false"),
            (rule("true", "nowhere"), 404, "'nowhere' is not deployed"),
            (rule("true", "checked:7"), 404, "'checked:7' is not deployed"),
        ]:
            self.expect_refusal(
                site.api.send("POST", MIGRATIONS, {"processDefinitionId": "checked", "rules": [text]}), status, detail
            )
        self.assertEqual(len(site.api.search("/v2/batch-operations")), before)
        generator = random.Random(SEED)
        for _ in range(2000 if LONG else 40):
            text = list(rule('active("bill") or guests > 1', "checked:1"))
            for _ in range(generator.randint(1, 4)):
                place = generator.randrange(len(text))
                text[place : place + generator.randint(0, 9)] = generator.choice(
                    ['"', ":", " ", "(", "ß", "\u0301", "\n", " TO "]
                )
            request = {"processDefinitionId": "checked", "rules": ["".join(text)]}
            self.assertIn(site.api.send("POST", MIGRATIONS + "?dryRun=true", request)[0], (200, 400, 404), request)

    def test_a_canary_is_exact_and_later_conditions_see_later_data(self):
        command = self.prepare("canary")
        keys = start_many("canary", 9, size=2)
        paused = site.json(*command, "--canary", "4")
        self.assertEqual(counts(paused, "state", "pausedBy", "migrated"), ["SUSPENDED", "CANARY", 4])
        waiting = [key for key in keys if site.instance(key)["processDefinitionId"] == "canary"]
        self.assertEqual(len(waiting), 5)
        steer(site.api, waiting[0], "variables", variables={"size": 1})
        steer(site.api, waiting[1], "termination")
        result = site.json("migrations", "resume", paused["batchOperationKey"])
        self.assertEqual(counts(result, "state", "migrated", "unmatched", "gone"), ["COMPLETED", 7, 1, 1])

    def test_the_failure_limit_is_exact(self):
        command = self.prepare("limited")
        start_many("limited", 9, "a", size=2)
        self.assertEqual(site.cli(*command, "--max-failures", "3", check=False).returncode, 1)
        key = site.api.search(MIGRATIONS, processDefinitionId="limited")[0]["batchOperationKey"]
        self.assertEqual(counts(site.settled(key), "pausedBy", "inconsistent"), ["FAILURE_LIMIT", 4])
        self.assertEqual(site.json("migrations", "resume", key, check=False)["inconsistent"], 8)
        site.cli("migrations", "cancel", key)

        def states():
            return Counter(
                item["state"] for item in site.api.search("/v2/batch-operation-items", batchOperationKey=key)
            )

        wait_for("the cancellation", lambda: states() == {"FAILED": 8, "CANCELED": 1})

    def test_a_slow_migration_is_paused_resumed_and_cancelled(self):
        self.prepare("slow")
        start_many("slow", 60)
        # A minute's work, one group at a time.
        request = {"processDefinitionId": "slow", "rules": [rule("true", "slow2")], "rate": 1, "maxFailures": 0}
        key = site.api.call("POST", MIGRATIONS, request)["batchOperationKey"]
        site.cli("migrations", "pause", key)
        paused = site.json("migrations", "show", key)
        self.assertEqual(counts(paused, "state", "pausedBy", "total"), ["SUSPENDED", "NONE", 60])
        site.api.call("POST", f"/v2/batch-operations/{key}/resumption")
        wait_for("progress", lambda: site.api.call("GET", f"{MIGRATIONS}/{key}")["migrated"] > paused["migrated"])
        site.api.call("POST", f"/v2/batch-operations/{key}/cancellation")
        self.assertEqual(site.settled(key)["state"], "CANCELED")
        self.assertTrue(site.api.search("/v2/process-instances", processDefinitionId="slow", state="ACTIVE"))


class Survival(Case):
    """Its name sorts last, and it must run last: it leaves the cluster with two nodes."""

    def test_a_migration_and_a_rewind_survive_the_loss_of_a_leader(self):
        count = 1000 if LONG else 45
        site.deploy(line("long", "a"), line("long2", "a", "b"), ceremony("rewound"))
        start_many("long", count)
        rewound = site.begin("rewound", *BEFORE_REGISTER, "register")
        steer(site.api, rewound, "rewind", to="invite", compensate=True)
        # The failure limit makes the groups take turns, which must not get lost either.
        request = {
            "processDefinitionId": "long",
            "rules": [rule("true", "long2")],
            "rate": count // 3,
            "maxFailures": 0,
        }
        leader = site.leader()
        key = site.api.call("POST", MIGRATIONS, request | {"canary": 1})["batchOperationKey"]
        self.assertEqual(site.settled(key)["migrated"], 1)
        site.api.call("POST", f"/v2/batch-operations/{key}/resumption")
        site.kill_node(leader)

        def instances():
            status, found = site.api.send(
                "POST", "/v2/process-instances/search", {"filter": {"processDefinitionId": "long2"}}
            )
            return status == 200 and found["page"]["totalItems"]

        wait_for("all migrations", lambda: instances() == count)
        self.assertEqual(counts(site.settled(key), "state", "migrated", "unmatched"), ["COMPLETED", count, 0])
        self.assertEqual(len(site.api.search("/thalweg/v1/instance-changes", batchOperationKey=key)), count)
        self.finish(rewound, "undo_register", "undo_invite", "invite", "register", "bill")
