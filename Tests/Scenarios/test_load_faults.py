"""Loads take effect exactly once, whatever happens to runners, connections, targets and leaders."""

import random
import re
import signal
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from decimal import Decimal
from pathlib import Path
from threading import Event

from database_jobs import DatabaseCase, Shop, deploy_models, query, table
from databases import Postgres, Proxy
from harness import LONG, PROJECT, SEED, freeze, long, start_thalweg, wait_for

KILLS = 200 if LONG else 5


class RunnerCase(DatabaseCase):
    def start_runner(self, *options):
        thalweg = self.thalweg
        command = [thalweg.binary, "runner", "--url", ",".join(api.url for api in thalweg.apis.values())]
        command += ["--allow-host", "127.0.0.1", "--allow-folder", thalweg.files, *options]
        with (thalweg.root / "runners.log").open("a") as log:
            runner = subprocess.Popen(command, env=thalweg.environment, stdout=log, stderr=log)
        self.addCleanup(self.kill, runner)
        return runner

    @staticmethod
    def kill(runner):
        runner.kill()
        runner.wait()


class FaultTests(RunnerCase):
    @classmethod
    def setUpClass(cls):
        cls.thalweg = start_thalweg(cls.addClassCleanup, runner=False)
        cls.start_databases()

    def test_kills_at_random_moments(self):
        chance, kills, count = random.Random(SEED), 0, 3000 if LONG else 600
        source = self.write_numbers("numbers.csv", count)
        self.postgres.sql(f"create table numbers as select n as id from generate_series(1, {count}) n")
        for turn in range(1000):
            # No table has a key, so a row that is written twice shows.
            targets = [(database, f"killed{turn}", False) for database in self.all] + [
                (self.postgres, f"whole{turn}", True)
            ]
            jobs, shop = [], Shop(self.addCleanup)
            for database, name, is_atomic in targets:
                database.sql(f"create table {name} (id int, name text)")
                rows = query(self.postgres, "select id from numbers order by id") if database is self.maria else source
                jobs.append(self.transform(rows, table(database, name, atomic=is_atomic, batchSize=10), retries=1000))
            jobs.append(self.transform(source, {"url": shop.url, "batchSize": 10}, retries=1000))
            runner = self.start_runner()
            while kills < KILLS:
                database, name, _ = chance.choice(targets[:2])
                before = database.count(name)
                if before == count:
                    break
                goal = min(count, before + chance.randrange(1, 100 if LONG else 40))
                wait_for("progress", lambda database=database, name=name, goal=goal: database.count(name) >= goal)
                time.sleep(chance.random() / 200)
                self.kill(runner)
                kills += database.count(name) < count
                self.assertIn(self.postgres.count(f"whole{turn}"), [0, count])
                for job in jobs:
                    job.expire_lease()
                runner = self.start_runner()
            for job in jobs:
                self.assertEqual(job.result(), {"read": count, "written": count, "skipped": 0})
            self.kill(runner)
            for database, name, _ in targets:
                self.assert_numbers(database, name, count)
            self.assertEqual(sorted(int(row["id"]) for row in shop.rows), list(range(1, count + 1)))
            if kills == KILLS:
                return
        self.fail("The loads were too fast to be killed")

    def test_a_connection_drops_during_commit(self):
        self.start_runner()
        source = self.write_numbers("dropped.csv", 600)
        for database in self.servers:
            proxy = Proxy(self.addCleanup, database.server)
            database.register(self.thalweg, "flaky", port=proxy.port)
            # The first commit takes the epoch. After each loss, another one reads the progress.
            faults = [None, "response", None, "request", None, "silence"], [None, "silence", None, "response"]
            for is_atomic, plan in zip([False, True], faults):
                database.sql("drop table if exists dropped; create table dropped (id int, name text)")
                proxy.break_commits(*plan)
                job = self.transform(
                    source, {"connection": "flaky", "table": "dropped", "atomic": is_atomic, "batchSize": 150}
                )
                self.assertEqual(job.result()["written"], 600)
                self.assert_numbers(database, "dropped", 600)
            self.assertEqual(proxy.drops, 5)

    def blocked_load(self, database, name, retries):
        """A load that has committed 200 of its 400 rows, and waits in its transaction until the result is closed."""
        database.sql(f"create table {name} (id int primary key, name text)")
        obstacle = database.session()
        obstacle.sql(f"begin; insert into {name} values (250, 'obstacle')")
        target = table(database, name, atomic=False, batchSize=100)
        job = self.transform(self.write_numbers(f"{name}.csv", 400), target, retries)
        waiting = {
            self.postgres: "pg_stat_activity where wait_event_type = 'Lock'",
            self.maria: f"information_schema.processlist where info like 'insert into%{name}%'",
        }
        wait_for("the obstacle", lambda: database.count(name) == 200 and database.count(waiting[database]))
        return job, obstacle

    def test_a_frozen_runner_is_fenced(self):
        for database in self.servers:
            # With a free slot, its open request would be given the job again.
            zombie = self.start_runner("--parallel", "1")
            job, obstacle = self.blocked_load(database, "frozen", retries=2)
            freeze(zombie)
            obstacle.close()
            # Its transaction is open and holds locks, and by its own clock it still has the lease.
            job.expire_lease()
            successor = self.start_runner()
            self.assertEqual(job.result()["written"], 400)
            # A runner prints its report only after the cluster has taken it.
            reports = wait_for("the successor's report", lambda job=job: self.count_reports(job))
            self.kill(successor)
            zombie.send_signal(signal.SIGCONT)
            wait_for("the old attempt to end", lambda job=job, reports=reports: self.count_reports(job) > reports)
            self.kill(zombie)
            self.assert_numbers(database, "frozen", 400)
            self.assertEqual(job.record()["state"], "COMPLETED")

    def count_reports(self, job):
        key = job.record()["jobKey"]
        return sum(key in line for line in (self.thalweg.root / "runners.log").read_text().splitlines())

    def test_an_older_epoch_cannot_commit(self):
        self.start_runner()
        for database in self.servers:
            job, obstacle = self.blocked_load(database, "fenced", retries=1)
            # What a newer attempt does first. It must get the lock before the next batch does, and PostgreSQL grants
            # only table locks in the order of the requests.
            takeover = "update thalweg_state set epoch = epoch + 1"
            if database is self.postgres:
                takeover = f"begin; lock table thalweg_state in exclusive mode; {takeover}; commit"
                waiting = "pg_locks where relation = 'thalweg_state'::regclass and not granted"
            else:
                waiting = "information_schema.global_status where variable_name = 'innodb_row_lock_current_waits'"
                waiting += " and variable_value = 2"
            with ThreadPoolExecutor() as pool:
                pool.submit(database.session().sql, takeover)
                wait_for("the rival", lambda waiting=waiting, database=database: database.count(waiting))
                obstacle.close()
            self.assertRegex(job.failure(), "^FENCED")
            self.assertEqual(database.count("fenced"), 300)
            self.assertEqual(job.retry().result()["written"], 400)
            self.assert_numbers(database, "fenced", 400)

    def test_a_target_that_is_down(self):
        self.start_runner()
        outages = [(database, *self.blocked_load(database, "outage", retries=1)) for database in self.servers]
        for database, _, _ in outages:
            database.server.stop()
        for database, job, _ in outages:
            self.assertRegex(job.failure(), "^NETWORK")
            self.assertRegex(job.retry().failure(), "^NETWORK")
            database.server.start()
            self.assertEqual(job.retry().result()["written"], 400)
            self.assert_numbers(database, "outage", 400)


@long
class NightlyPricesTests(RunnerCase):
    def test_prices_reach_the_shop_through_refusals_a_crash_and_a_new_leader(self):
        count = 500_000
        thalweg = self.thalweg = start_thalweg(self.addCleanup, nodes=3, runner=False)
        deploy_models(thalweg)
        thalweg.api.deploy({"markup.dmn": (PROJECT / "docs/examples/databases/markup.dmn").read_text()})
        erp = Postgres(self.addCleanup).database("erp").register(thalweg)
        erp.sql(
            f"create table price as select n as id, 'tools' as category, n / 50.0 as cost from generate_series(1, {count}) n"
        )
        shop, gates = Shop(self.addCleanup), {count // 3000 + 4: Event(), count // 1500 + 4: Event()}
        for gate in gates.values():
            self.addCleanup(gate.set)
        refusals, held = {1: (503, {}), 2: (503, {}), 3: (429, {"Retry-After": "1"})}, []

        def interfere(number):
            if number in gates and number not in held:
                held.append(number)
                gates[number].wait()
            return refusals.get(number)

        def send_until(is_there):
            """The time limit applies to each request."""
            while not is_there():
                seen = len(shop.requests)
                wait_for("the next request", lambda seen=seen: len(shop.requests) > seen or is_there())

        def log_bytes():
            return sum(len(file.read_bytes().rstrip(b"\0")) for file in (thalweg.root / "node1/log").iterdir())

        shop.interfere, before, runner = interfere, log_bytes(), self.start_runner()
        mapping = "{id: id, price: decimal(cost * (100 + decision) / 100, 2)}"
        job = self.transform(
            query(erp, "select * from price order by id"), {"url": shop.url}, 5, decide="markup", map=mapping
        )
        send_until(lambda: len(held) == 1)
        wait_for("a checkpoint", lambda: thalweg.api.search("/v2/variables", name="thalwegCheckpoint"))
        self.kill(runner)
        gates[held[0]].set()
        job.expire_lease()
        runner = self.start_runner()
        send_until(lambda: len(held) == 2)
        thalweg.kill_node(thalweg.leader())
        gates[held[1]].set()
        send_until(job.has_ended)

        self.assertEqual(job.result(), {"read": count, "written": count, "skipped": 0, "decisionVersion": 1})
        prices = [
            (Decimal(n) / 50 * Decimal("1.25" if n >= 5_000 else "1.4")).quantize(Decimal("0.01"))
            for n in range(1, count + 1)
        ]
        self.assertEqual(sorted((row["id"], row["price"]) for row in shop.rows), list(enumerate(prices, 1)))
        self.assertEqual([key for key, _ in shop.requests].count(shop.requests[0][0]), 1, "it has started again")
        self.assertLess(log_bytes() - before, 5 << 20)
        peak = re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{runner.pid}/status").read_text())
        self.assertLess(int(peak[1]) << 10, 300 << 20)
