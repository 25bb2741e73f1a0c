"""A file that a partner delivers by FTPS is booked exactly once, despite broken uploads and the leader's death."""

import ftplib
import re
import subprocess
import time
import unittest
from contextlib import suppress

from databases import Postgres
from ftps_nodes import Nodes
from harness import freeze, long, program, wait_for

BUNDLE = """
name: book
inputs: {trigger: object}
steps:
  - retry: 10
    transform:
      from: {file: =trigger.path}
      schema: {id: {type: integer, required: true}, amount: {type: number, required: true}, note: {type: string}}
      to: {connection: ledger, table: booking, atomic: false, batchSize: 50}
  - retry: 10
    file: {action: move, path: =trigger.path, to: "object://bank/.done/bookings.csv"}
"""
CONTENT = "id,amount,note\n" + "".join(f"{n},{n}.25,{'x' * 2000}\n" for n in range(1, 501))
PATH = "/bank/in/bookings.csv"
UPLOAD = f"put -c bookings.csv -o {PATH}"


@long
class Bookings(unittest.TestCase):
    def setUp(self):
        self.nodes = nodes = Nodes(self.addCleanup, nodes=3, options=["--runner-lease", "3s"], runner=True)
        self.ledger = Postgres(self.addCleanup).database("ledger").register(nodes)
        # Without a key, a row that is written twice shows. The rows after 250 wait for a lock that the test holds.
        self.ledger.sql("""
            create table booking (id int, amount numeric, note text);
            create function hold() returns trigger language plpgsql as
                'begin perform pg_advisory_xact_lock(7); return new; end';
            create trigger hold before insert on booking for each row when (new.id > 250) execute function hold()
        """)
        nodes.api.deploy({"book.bundle.yaml": BUNDLE})
        trigger = {"collection": "bank", "prefix": "in/", "deduplicateBy": "nameAndContent"}
        nodes.apply_schedules(bookings={"processDefinitionId": "book", "object": trigger})
        with nodes.log_in() as client:
            client.mkd("bank")
            client.mkd("bank/in")
        (nodes.files / "bookings.csv").write_text(CONTENT)

    def send_a_part(self, node, start, pause):
        """Kills lftp in the middle of its upload, and returns how many bytes the cluster has by then."""
        script = self.nodes.lftp_command(f"set net:limit-rate 8000; {UPLOAD} &", node=node)[-1]
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True, "bufsize": 1}
        with subprocess.Popen([program("lftp")], cwd=self.nodes.files, env=self.nodes.tool_environment, **pipes) as lftp:

            def has_sent():
                print("jobs -v; echo end", file=lftp.stdin)
                found = re.search(r"' at (\d+) .*Sending data", "".join(iter(lftp.stdout.readline, "end\n")))
                return found and int(found[1]) > start + 16_384

            try:
                print(script, file=lftp.stdin)
                wait_for("lftp", has_sent)
                freeze(lftp)
                time.sleep(pause)
            finally:
                lftp.kill()
        with self.nodes.log_in(node=node) as client:

            def kept():
                with suppress(ftplib.error_perm):
                    return (size := client.size(PATH)) > start and size

            size = wait_for("the interrupted upload", kept)
            self.assertEqual((client.nlst("bank/in"), self.nodes.runs("bookings")), ([], []))
        return size

    def states(self):
        return sorted(run["state"] for run in self.nodes.runs("bookings"))

    def assert_booked_once(self):
        found = self.ledger.sql("select count(*), count(distinct id), sum(amount) from booking")
        self.assertEqual(found, [("500", "500", "125375.00")])

    def test_a_file_is_booked_once(self):
        nodes, obstacle = self.nodes, self.ledger.session()
        obstacle.sql("select pg_advisory_lock(7)")
        size = self.send_a_part(node=1, start=0, pause=5)
        size = self.send_a_part(node=2, start=size, pause=0)
        self.assertIn(f"REST {size}", nodes.lftp(f"debug -o /dev/stdout 5; {UPLOAD}", node=3))

        wait_for("half of the rows", lambda: self.ledger.count("booking") == 250)
        nodes.kill_node(nodes.leader())
        obstacle.close()
        wait_for("the run", lambda: self.states() == ["COMPLETED"])
        self.assert_booked_once()
        survivor = nodes.leader()
        with nodes.log_in(node=survivor) as client:
            self.assertEqual((client.nlst("bank/in"), client.get("bank/.done/bookings.csv")), ([], CONTENT.encode()))

        nodes.lftp(UPLOAD, node=survivor)
        wait_for("the duplicate", lambda: len(self.states()) == 2)
        self.assertEqual(self.states(), ["COMPLETED", "SKIPPED"])
        self.assert_booked_once()
