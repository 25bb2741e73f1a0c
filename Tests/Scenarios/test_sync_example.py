"""Runs the commands of docs/examples/sync/README.md."""

import re
import shutil
import subprocess
import unittest

from databases import PASSWORD, USER, Postgres, SQLite
from harness import PROJECT, TIMEOUT_SECONDS, start_thalweg, wait_for

EXAMPLE = PROJECT / "docs/examples/sync"
# The first block starts the server that the harness starts.
_, ON_SQLITE, ON_POSTGRES, COPY, CHANGE = re.findall(r"```sh\n(.*?)```", (EXAMPLE / "README.md").read_text(), re.DOTALL)


class ExampleTests(unittest.TestCase):
    def setUp(self):
        self.thalweg = start_thalweg(self.addCleanup)
        shutil.copytree(EXAMPLE, self.thalweg.root, dirs_exist_ok=True)
        (self.thalweg.root / "thalweg").symlink_to(self.thalweg.binary)

    def shell(self, script, **variables):
        thalweg = self.thalweg
        variables |= {"THALWEG_URL": thalweg.api.url, "PATH": f"{thalweg.root}:{thalweg.environment['PATH']}"}
        result = subprocess.run(
            ["bash", "-euc", script],
            cwd=thalweg.root,
            env=thalweg.environment | variables,
            capture_output=True,
            text=True,
            timeout=TIMEOUT_SECONDS,
            check=False,
        )
        self.assertEqual(result.returncode, 0, result.stderr)
        return result.stdout

    def follow_the_page(self, erp, shop, triggers):
        self.assertRegex(self.shell(COPY), r'"inserted": 1,\s+"updated": 1')
        wait_for("the triggers of both the sync and the schedule", lambda: erp.count(triggers) == 2)
        self.assertIn("erp.customer to account (mode changes)", self.shell(CHANGE))
        accounts = [("1", "Ada", "ada@example.com"), ("2", "Robert", "bob@example.com")]
        wait_for("the new name", lambda: shop.sql("select * from account order by id") == accounts)

        def alarm():
            return "process:customers" in str(self.thalweg.api.call("GET", "/thalweg/v1/alarms")["items"])

        erp.sql("update customer set name = null where id = 1001")
        wait_for("the alarm", alarm)
        erp.sql("delete from customer where id = 1001")
        wait_for("the end of the alarm", lambda: not alarm())
        self.assertEqual(shop.sql("select * from account"), accounts[1:])

    def test_on_sqlite(self):
        self.shell(ON_SQLITE)
        erp, shop = (SQLite(self.thalweg, name) for name in ("erp", "shop"))
        self.follow_the_page(erp, shop, "sqlite_master where name like 'thalweg%delete'")

    def test_on_postgres(self):
        server = Postgres(self.addCleanup)
        erp, shop = server.database("erp"), server.database("shop")
        self.shell(ON_POSTGRES, PGPORT=str(server.port), PGUSER=USER, PGPASSWORD=PASSWORD)
        self.follow_the_page(erp, shop, "pg_trigger where tgname like 'thalweg%delete'")


if __name__ == "__main__":
    unittest.main()
