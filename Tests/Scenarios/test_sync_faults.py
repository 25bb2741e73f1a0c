"""The `sync` job and the `database` trigger, while runners, nodes, connections and databases fail."""

import json
import random
import signal
import time
import unittest
from contextlib import closing

from databases import MariaDB, Postgres, Proxy, SQLite
from harness import LONG, SEED, freeze, long, start_thalweg, wait_for
from syncs import Runner, Sync, insert, serial, unique, writes

KILLS = 200 if LONG else 8


class Customers:
    """A table on two sides, which `churn` changes. The target numbers its rows itself, so a doubled row would show."""

    def __init__(self, source, target):
        self.source, self.target, self.name, self.version = source.session(), target.session(), unique("customer"), 0
        for database in (self.source, self.target):
            database.sql(f"create table {self.name} (id {serial(database)}, name varchar(20), version int)")
        self.names = {self.source: [], self.target: []}

    def churn(self, chance, database=None, rows=20):
        """Changes only rows that were created on this side, and returns how many are new, changed and deleted."""
        database, self.version = database or self.source, self.version + 1
        names = self.names[database]
        chosen = chance.sample(names, min(len(names), rows // 2))
        changed, deleted = chosen[3:], chosen[:3]
        new = [f"c{self.version}-{number}" for number in range(rows)]
        insert(database, f"{self.name} (name, version)", [(name, self.version) for name in new])
        database.sql(f"update {self.name} set version = {self.version} where name in {('', '', *changed)}")
        database.sql(f"delete from {self.name} where name in {('', '', *deleted)}")
        self.names[database] = [name for name in names if name not in deleted] + new
        return len(new), len(changed), len(deleted)

    def check(self, test):
        rows = [sorted(side.sql(f"select name, version from {self.name}")) for side in (self.source, self.target)]
        test.assertEqual(rows[0], rows[1])
        test.assertEqual([name for name, _ in rows[0]], sorted(self.names[self.source] + self.names[self.target]))

    def sync(self, thalweg, options=None, **arguments):
        arguments = {"generatedKey": "id", "deletes": True, "batchSize": 4} | arguments
        return Sync(thalweg, self.source, self.target, self.name, options=options, **arguments)


class FaultTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.postgres, cls.maria = Postgres(cls.addClassCleanup), MariaDB(cls.addClassCleanup)
        cls.thalweg = thalweg = start_thalweg(cls.addClassCleanup)
        cls.pg, cls.pg2 = (cls.postgres.database(name).register(thalweg) for name in ("pg", "pg2"))
        cls.my = cls.maria.database("my").register(thalweg)
        cls.lite, cls.lite2 = (SQLite(thalweg, name).register(thalweg) for name in ("lite", "lite2"))

    def test_kills_at_random_moments_of_each_mode(self):
        cases = [
            (self.my, self.pg, {"mode": "full", "batchSize": 16}),
            (self.pg, self.lite, {"mode": "watermark", "watermark": "version", "lag": "PT0S"}),
            (self.lite2, self.my, {"mode": "changes"}),
            (self.pg, self.pg2, {"twoWay": True}),
        ]
        for case in cases:
            self.kill_repeatedly(KILLS // len(cases), *case)

    def kill_repeatedly(self, kills, source, target, arguments):
        chance, runner = random.Random(f"{SEED} {arguments}"), Runner(self.addCleanup, self.thalweg)
        table = Customers(source, target)
        sync = table.sync(self.thalweg, runner.options, **arguments)
        span = 0.3
        while kills:
            expected = table.churn(chance)
            if "twoWay" in arguments:
                table.churn(chance, table.target)
            run = sync.start()
            wait_for("the job's activation", lambda run=run: any(job.get("worker") for job in run.search("jobs")))
            time.sleep(chance.uniform(0, span))
            runner.kill()
            # Only a kill that has interrupted the job counts, and the span follows the machine's speed.
            kills, span = (kills, span / 2) if run.is_complete() else (kills - 1, span * 1.3)
            run.expire_lease()
            runner.start()
            result = run.result()
            table.check(self)
            self.assertEqual(result["quarantined"], 0)
            # A job that is killed just before it reports runs again, and finds nothing to do.
            self.assertIn(writes(result), [expected, (0, 0, 0)])
        runner.kill()

    def test_connections_that_drop_during_commit(self):
        chance = random.Random(SEED)
        for server, database, other in [(self.postgres, self.pg, self.lite), (self.maria, self.my, self.lite)]:
            proxy = Proxy(self.addCleanup, server)
            name = unique("proxied")
            database.register(self.thalweg, name, port=proxy.port)
            for side in ("to", "from"):
                with self.subTest(database.kind, side=side):
                    table = Customers(other, database) if side == "to" else Customers(database, other)
                    sync = table.sync(self.thalweg, twoWay=True)
                    sync.change(**{side: {"connection": name, "table": table.name}}).run()
                    expected = table.churn(chance, rows=12)
                    table.churn(chance, table.target, rows=20)
                    drops = proxy.drops
                    proxy.break_commits(None, None, *["response", None, None, "request", None] * 3)
                    self.assertEqual(writes(sync.run()), expected)
                    self.assertGreaterEqual(proxy.drops - drops, 4)
                    proxy.break_commits()
                    table.check(self)

    def test_a_frozen_runner_cannot_write_when_it_wakes(self):
        chance, frozen = random.Random(SEED), Runner(self.addCleanup, self.thalweg)
        table = Customers(self.lite, self.pg)
        table.churn(chance)
        with closing(self.pg.session()) as blocker:
            blocker.sql(f"begin; lock table {table.name} in share mode")
            run = table.sync(self.thalweg, frozen.options, mode="changes").start()
            waiting = f"select 1 from pg_locks where not granted and relation = '{table.name}'::regclass"
            wait_for("the first batch", lambda: self.pg.sql(waiting))
            zombie = frozen.process
            self.addCleanup(zombie.wait)
            self.addCleanup(zombie.kill)
            # It must stop while it waits here. Later it would hold a lock of SQLite, which no successor can break.
            freeze(zombie)
        run.expire_lease()
        frozen.start()
        self.assertEqual(writes(run.result()), (20, 0, 0))
        zombie.send_signal(signal.SIGCONT)
        zombie.terminate()
        zombie.wait()
        table.check(self)

    def test_a_changed_customer_reaches_the_shop_through_a_trigger(self):
        server = Postgres(self.addCleanup)
        proxy, erp, table = Proxy(self.addCleanup, server), self.pg, unique("customer")
        shop = server.database("shop").register(self.thalweg, port=proxy.port)
        for database in (erp, shop):
            database.sql(f"create table {table} (id int primary key, name text)")
        insert(erp, table, [(number, "old") for number in range(1, 211)])
        retry = {"retry": {"maxDuration": "1h", "delay": "100ms", "maxDelay": "500ms"}}
        sync = Sync(self.thalweg, erp, shop, table, options=retry, mode="changes", deletes=True)
        sync.run()
        self.watch(erp, table, sync.name, overlap="queue-one", pollEvery="PT1H")

        def update(numbers):
            for number in numbers:
                erp.sql(f"update {table} set name = 'new' where id = {number}")

        def wait_until_equal():
            query = f"select * from {table} order by id"
            wait_for("equal tables", lambda: erp.sql(query) == shop.sql(query))

        with closing(erp.session()) as late:
            late.sql(f"begin; update {table} set name = 'late' where id = 200")
            update(range(1, 100))
            erp.sql(f"delete from {table} where id in (201, 202, 203); update {table} set id = 300 where id = 204")
            wait_until_equal()
            late.sql("commit")
        wait_until_equal()

        server.stop()
        update(range(100, 150))
        wait_for(
            "a failed attempt",
            lambda: self.thalweg.api.search(
                "/thalweg/v1/job-logs", processDefinitionId=sync.name, text={"$like": "*NETWORK*"}
            ),
        )
        server.start()
        wait_until_equal()

        proxy.break_commits(None, None, "response", None, "request")
        update(range(150, 200))
        # A run that is already under way may copy these rows before its third commit.
        wait_for("a lost commit", lambda: proxy.drops)
        wait_until_equal()
        self.assertEqual(shop.value(f"select count(*) from {table} where name <> 'old'"), "200")

    def watch(self, database, table, process, overlap="allow", **settings):
        """Returns the schedule's name once its triggers exist."""
        name = unique("watch")
        trigger = {"connection": database.name, "table": table, **settings}
        self.thalweg.apply_schedules(
            **{name: {"processDefinitionId": process, "overlap": overlap, "database": trigger}}
        )
        self.addCleanup(self.thalweg.cli, "schedules", "delete", name)
        catalogue, column = {
            "postgres": ("pg_trigger", "tgname"),
            "odbc": ("information_schema.triggers", "trigger_name"),
            "sqlite": ("sqlite_master", "name"),
        }[database.kind]
        wait_for(
            "the triggers",
            lambda: database.sql(f"select 1 from {catalogue} where {column} like 'thalweg_{name}_%_delete'"),
        )
        return name

    def changes(self, process):
        """What the runs of a process have been told, in order."""
        api, changes = self.thalweg.api, []
        for instance in sorted(
            api.search("/v2/process-instances", processDefinitionId=process),
            key=lambda row: int(row["processInstanceKey"]),
        ):
            (found,) = api.search("/v2/variables", processInstanceKey=instance["processInstanceKey"], name="trigger")
            changes += json.loads(api.call("GET", f"/v2/variables/{found['variableKey']}")["value"])["changes"]
        return changes

    def recorder(self):
        name = unique("recorder")
        self.thalweg.api.deploy({f"{name}.bundle.yaml": f"name: {name}\nsteps: [{{id: seen, set: 1}}]"})
        return name

    def test_the_trigger_reports_the_keys_of_changed_rows(self):
        for database in (self.pg, self.my, self.lite):
            with self.subTest(database.kind):
                table, process = unique("stock"), self.recorder()
                database.sql(
                    f"create table {table} (site varchar(9), item int, n int); insert into {table} values ('a', 0, 0)"
                )
                self.watch(database, table, process, key=["site", "item"])
                database.sql(f"insert into {table} values ('a', 1, 0); update {table} set n = 1 where item = 1")
                database.sql(f"update {table} set site = 'A' where item = 1; delete from {table} where item = 0")
                expected = [
                    ("insert", "a", 1),
                    ("update", "a", 1),
                    ("delete", "a", 1),
                    ("insert", "A", 1),
                    ("delete", "a", 0),
                ]
                wait_for("all changes", lambda process=process: len(self.changes(process)) >= 5)
                self.assertEqual(
                    self.changes(process),
                    [{"operation": kind, "key": {"site": site, "item": item}} for kind, site, item in expected],
                )

    def test_the_trigger_reports_each_change_once_although_connections_drop(self):
        proxy, table, process = Proxy(self.addCleanup, self.postgres), unique("item"), self.recorder()
        database = self.postgres.database(table).register(self.thalweg, port=proxy.port)
        database.sql(f"create table {table} (id int primary key)")
        self.watch(database, table, process)
        proxy.break_commits("request", None, "response")
        database.sql(f"insert into {table} select generate_series(1, 1700)")
        wait_for("all changes", lambda: len(self.changes(process)) >= 1700)
        self.assertEqual(
            ([change["key"]["id"] for change in self.changes(process)], proxy.drops), (list(range(1, 1701)), 2)
        )

    @long
    def test_two_way_when_the_leader_dies_in_a_batch(self):
        cluster = start_thalweg(self.addCleanup, nodes=3, options=["--runner-lease", "2s"])
        for database in (self.pg, self.pg2):
            database.register(cluster)
        chance, table = random.Random(SEED), Customers(self.pg, self.pg2)
        sync = table.sync(cluster, {"retry": 20}, twoWay=True)
        sync.run()
        table.churn(chance)
        table.churn(chance, table.target)
        leader = cluster.leader()
        with closing(self.pg.session()) as blocker:
            # The way back waits here, with a transaction open on each side.
            blocker.sql(f"begin; lock table {table.name} in share mode")
            run = sync.start()
            waiting = f"select 1 from pg_locks where not granted and relation = '{table.name}'::regclass"
            wait_for("a batch", lambda: self.pg.sql(waiting))
            cluster.kill_node(leader)
        self.assertEqual(run.result()["quarantined"], 0)
        table.check(self)
        self.assertEqual(sync.command("verify")["different"], 0)


if __name__ == "__main__":
    unittest.main()
