"""Each row reaches the lake exactly once, whatever fails."""

import http.client
import random
import shutil
import signal
import subprocess
import threading
import unittest

from buckets import Bucket, without_s3
from event_stream import latest, start
from harness import (
    LONG,
    SEED,
    Thalweg,
    freeze,
    long,
    start_thalweg,
    temporary_folder,
    wait_for,
)
from lakes import LAKE, TABLES, Reader, failure, flush, has_alarm, instant, table_status

OPTIONS = ["--lake", "lake", "--lake-every", "1s"]


class Faults(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.reader = Reader(cls.addClassCleanup)

    def boot(self, nodes=1, options=OPTIONS):
        self.adopt(start_thalweg(self.addCleanup, nodes=nodes, runner=False, options=options))

    def adopt(self, thalweg):
        self.thalweg, self.lake, self.storage, self.keys = thalweg, thalweg.root / "lake", None, []
        latest(thalweg.api)
        thalweg.api.deploy(instant("instant"))

    def run_some(self, count=3, **request):
        """Repeats a start whose outcome is unknown. The lake may then have more instances than `keys`."""

        def attempt():
            body = {"processDefinitionId": "instant", **request}
            status, answer = self.thalweg.api.send("POST", "/v2/process-instances", body)
            return status == 200 and int(answer["processInstanceKey"])

        self.keys += [wait_for("an instance", attempt) for _ in range(count)]

    def sql(self, query):
        return self.reader("sql", self.lake, query, self.storage)

    def check(self):
        """The lake has what clients were told, and just as many instances as the engine."""
        api = self.thalweg.api
        flush(api)
        found = [key for (key,) in self.sql("SELECT process_instance_key FROM instances")]
        self.assertEqual(len(found), len(set(found)))
        self.assertEqual(set(self.keys) - set(found), set())
        page = api.call("POST", "/v2/process-instances/search", {"page": {"limit": 1}})["page"]
        self.assertEqual(len(found), page["totalItems"])
        self.assertEqual(self.sql("SELECT count(*) FROM elements"), [[2 * len(found)]])
        counts = self.sql("SELECT count(*), count(DISTINCT id) FROM events WHERE process_instance_key IS NOT NULL")
        self.assertEqual(counts, [[6 * len(found)] * 2])

    def restart(self, node=1):
        self.thalweg.kill_node(node)
        self.thalweg.restart_node(node)

    def writer(self):
        return self.thalweg.api.call("GET", LAKE)["writer"]

    def test_failover(self):
        self.boot(nodes=3)
        self.run_some()
        for api in self.thalweg.apis.values():
            flush(api)
        self.run_some()
        self.thalweg.kill_node(self.writer())
        self.run_some()
        # Without a flush.
        wait_for("the rows", lambda: self.sql("SELECT count(*) FROM instances")[0][0] >= len(self.keys))
        self.check()

    @long
    def test_a_leader_without_the_option_says_so_and_logs_nothing(self):
        thalweg = start_thalweg(self.addCleanup, nodes=3, runner=False)

        def leader():
            groups = thalweg.api.call("GET", "/thalweg/v1/cluster/status")["groups"]
            return next(group.get("leader") for group in groups if group["group"] == 0)

        leading = wait_for("a leader", leader)
        follower = leading % 3 + 1
        thalweg.kill_node(follower)
        thalweg.options += OPTIONS
        thalweg.restart_node(follower)

        api, reason = thalweg.apis[follower], f"Node {leading} leads the cluster but has no --lake"

        def while_it_leads(is_shown):
            if leader() != leading:
                thalweg.cli("cluster", "transfer-leader", "--to", leading, check=False)
            return is_shown()

        wait_for("the reason", lambda: while_it_leads(lambda: reason in api.send("GET", LAKE)[1].get("detail", "")))
        wait_for("the alarm", lambda: while_it_leads(lambda: has_alarm(api)))
        self.assertNotIn("refused a request", thalweg.log(leading))

    def test_a_commit_that_reached_only_the_journal_is_finished(self):
        self.boot(options=["--lake", "lake", "--lake-every", "1h"])
        flush(self.thalweg.api)
        self.run_some()
        flush(self.thalweg.api)
        self.thalweg.kill_node(1)
        max((self.lake / "elements/_delta_log").glob("*.json")).unlink()
        (orphan,) = [file.with_name("part-0-99-0.zstd.parquet") for file in self.lake.glob("instances/day=*/*")][:1]
        orphan.write_text("never committed")
        self.thalweg.restart_node(1)
        self.check()
        self.assertFalse(orphan.exists())

    def test_a_frozen_writer_is_fenced(self):
        self.boot(nodes=3)
        for _ in range(3 if LONG else 1):
            self.run_some(20)
            node = self.writer()
            api, process = self.thalweg.apis.pop(node), self.thalweg.processes[node]
            freeze(process)
            self.run_some(20)
            flush(self.thalweg.api)
            process.send_signal(signal.SIGCONT)
            self.thalweg.apis[node] = api
            flush(api)
            self.check()

    @long
    def test_kills_under_load(self):
        self.boot(nodes=3, options=[*OPTIONS, "--lake-keep-replaced", "1s"])
        wait_for("groups", lambda: self.thalweg.cli("cluster", "groups", "add", "--total", 2, check=False).returncode == 0)
        chance, done = random.Random(SEED), threading.Event()

        def repeat(work):
            while not done.is_set():
                try:
                    work()
                except (OSError, http.client.HTTPException, RuntimeError):
                    pass

        # Constant flushes keep the writer inside a commit for most of the time.
        works = [lambda: self.run_some(1), lambda: self.thalweg.api.send("POST", f"{LAKE}/flush", {})]
        threads = [threading.Thread(target=repeat, args=[work]) for work in works]
        for thread in threads:
            thread.start()
        try:
            for _ in range(15):
                goal = len(self.keys) + chance.randrange(20, 100)
                wait_for("load", lambda goal=goal: len(self.keys) >= goal)
                self.restart(self.writer())
        finally:
            done.set()
            for thread in threads:
                thread.join()
        self.check()

    @long
    def test_a_full_disk_raises_the_alarm(self):
        thalweg = Thalweg(temporary_folder(self.addCleanup), runner=False, options=OPTIONS)
        (thalweg.root / "lake").mkdir()
        mount = ["mount", "-t", "tmpfs", "-o", "size=2m", "tmpfs", thalweg.root / "lake"]
        if subprocess.run(mount, capture_output=True, check=False).returncode != 0:
            self.skipTest("This user may not mount a small file system")
        self.addCleanup(subprocess.run, ["umount", thalweg.root / "lake"], check=True)
        self.addCleanup(thalweg.kill)
        self.adopt(thalweg.boot())
        flush(thalweg.api)
        with self.assertRaises(OSError):
            (self.lake / "filler").write_bytes(bytes(4 << 20))
        self.run_some()
        self.assertIn("No space left", failure(thalweg.api))
        wait_for("the alarm", lambda: has_alarm(thalweg.api))
        (self.lake / "filler").unlink()
        self.check()

    @long
    def test_a_lost_lake_is_begun_again_only_when_asked(self):
        self.boot()
        self.run_some()
        flush(self.thalweg.api)
        self.thalweg.kill_node(1)
        shutil.rmtree(self.lake)
        self.thalweg.restart_node(1)
        wait_for("the alarm", lambda: has_alarm(self.thalweg.api))
        self.assertFalse(self.lake.exists())
        self.thalweg.cli("lake", "resume")
        self.check()
        wait_for("the end of the alarm", lambda: not has_alarm(self.thalweg.api))

        other = start_thalweg(self.addCleanup, runner=False, options=["--lake", str(self.lake)])
        wait_for("the refusal", lambda: "another cluster" in failure(other.api))
        self.check()
        self.thalweg.kill()
        other.cli("lake", "resume")
        other.api.deploy(instant("successor"))
        start(other.api, "successor")
        flush(other.api)
        counts = self.sql("SELECT process_id, count(*) FROM instances GROUP BY ALL ORDER BY ALL")
        self.assertEqual(counts, [["instant", len(self.keys)], ["successor", 1]])

    @long
    def test_a_day_that_is_over_becomes_one_file(self):
        self.boot(options=["--lake", "lake", "--lake-every", "1h", "--test-clock"])
        # The last minutes of 2099, then the next day.
        for time in [4_102_444_200_000, 4_102_444_800_000]:
            self.thalweg.api.call("PUT", "/v2/clock", {"timestamp": time})
            for _ in range(3):
                self.run_some(1)
                flush(self.thalweg.api)
        self.check()
        days = self.sql("SELECT day, count(*) FROM instances GROUP BY ALL ORDER BY ALL")
        self.assertEqual(days, [["2099-12-31", 3], ["2100-01-01", 3]])
        self.assertEqual(table_status(self.thalweg.api, "instances")["files"], 1 + 3)

    @long
    def test_expired_events_are_no_silent_gap(self):
        self.boot(options=[*OPTIONS, "--history-megabytes", "8"])
        api, chance = self.thalweg.api, random.Random(SEED)
        flush(api)
        cursor, away = latest(api), self.lake.rename(self.lake.with_name("away"))

        def has_expired():
            start(api, "instant", variables={"noise": chance.randbytes(200_000).hex()})
            return api.send("POST", "/thalweg/v1/events/read", {"after": cursor, "limit": 1})[0] == 410

        wait_for("the retention", has_expired)
        away.rename(self.lake)
        wait_for("the refusal", lambda: "have expired" in failure(api))
        self.run_some(1)
        api.call("POST", f"{LAKE}/resume", {})
        self.assertIn(self.keys, self.sql("SELECT process_instance_key FROM instances"))

    @long
    def test_the_logs_stay_short_and_an_older_schema_grows(self):
        self.boot(options=["--lake", "lake", "--lake-every", "1h"])
        flush(self.thalweg.api)
        self.thalweg.kill_node(1)
        first = self.lake / f"instances/_delta_log/{0:020}.json"
        first.write_text(first.read_text().replace("business_id", "from_another_release"))
        self.thalweg.restart_node(1)
        for _ in range(300):
            self.run_some(1, businessId="a")
            flush(self.thalweg.api)
        self.restart()
        self.check()
        self.assertEqual(self.sql("SELECT DISTINCT business_id, from_another_release FROM instances"), [["a", None]])
        self.assertLess(len(list(first.parent.iterdir())), 150)
        self.assertLessEqual(len(list((self.lake / "_journal").iterdir())), 100)

    @long
    def test_large_files_are_as_small_as_pyarrows(self):
        self.boot(options=["--lake", "lake", "--lake-every", "1h"])
        chance = random.Random(SEED)
        for turn in range(4):
            for _ in range(100):
                self.run_some(1, variables={f"v{n}": chance.randrange(10 ** (n % 9)) for n in range(400)})
            if turn != 1:
                flush(self.thalweg.api)
        digest = "SELECT count(*), sum(hash(variable_key, name, value, is_masked, actor, occurred_at))::TEXT FROM variables"
        before = self.sql(digest)
        self.thalweg.cli("lake", "compact")
        self.assertEqual((self.sql(digest), before[0][0]), (before, 160_000))
        for name in ["instances", "elements", "variables", "events"]:
            self.assertEqual(self.reader("counts", self.lake, name), [table_status(self.thalweg.api, name)["rows"]] * 3)
            own, pyarrows = self.reader("sizes", self.lake, name)
            self.assertLessEqual(own, 1.2 * pyarrows, name)

    @long
    def test_damaged_files_are_reported_and_never_copied(self):
        self.boot(options=["--lake", "lake", "--lake-every", "1h"])
        api, chance = self.thalweg.api, random.Random(SEED)
        self.run_some(12)
        api.call("POST", f"{LAKE}/compaction", {"vacuum": True})
        refusals = 0
        for _ in range(300):
            file = chance.choice(list(self.lake.glob("instances/day=*/*.parquet")))
            sound = file.read_bytes()
            damaged = bytearray(sound)
            damaged[chance.randrange(len(sound))] ^= 1 << chance.randrange(8)
            file.write_bytes(damaged if chance.random() < 0.9 else sound[: chance.randrange(len(sound))])
            self.run_some(1)
            api.call("POST", f"{LAKE}/compaction", {"vacuum": True})
            if file.exists():
                refusals += 1
                self.assertIn(file.name, failure(api))
                file.write_bytes(sound)
                api.call("POST", f"{LAKE}/compaction", {"vacuum": True})
        self.assertGreater(refusals, 100)
        self.check()
        self.assertEqual(self.sql("SELECT DISTINCT process_id, state, duration_ms FROM instances"), [["instant", "COMPLETED", 0]])

    @long
    def test_a_bucket_that_checks_signatures(self):
        root, bucket = temporary_folder(self.addCleanup), Bucket(self.addCleanup, real=False)
        access = bucket.environment() | {"AWS_SESSION_TOKEN": "token"}
        thalweg = Thalweg(root, runner=False, options=["--lake", "s3://bucket/our/lake", "--lake-every", "1s"])
        thalweg.environment = without_s3(thalweg.environment) | access
        self.addCleanup(thalweg.kill)
        self.adopt(thalweg.boot())
        direct = {"AWS_ENDPOINT_URL": f"http://127.0.0.1:{bucket.port}", "AWS_ALLOW_HTTP": "true"}
        self.lake, self.storage = "s3://bucket/our/lake", access | direct
        for turn in range(25):
            self.run_some(2)
            flush(thalweg.api)
            if turn % 12 == 11:
                self.restart()
        self.check()
        self.assertEqual([table["name"] for table in thalweg.api.call("GET", LAKE)["tables"]], TABLES)
        thalweg.cli("lake", "erase", self.keys[0])
        self.assertEqual(self.sql("SELECT count(*) FROM instances"), [[49]])

        thalweg.environment["AWS_SECRET_ACCESS_KEY"] = "wrong-secret"
        self.restart()
        wait_for("the refusal", lambda: "403 SignatureDoesNotMatch" in failure(thalweg.api))
        self.assertNotIn("wrong-secret", thalweg.log())


if __name__ == "__main__":
    unittest.main()
