"""What a shared runner allows each tenant, and limits that are checked before their cost."""

import ftplib
import json
import sqlite3
import subprocess
import unittest
import zipfile
from contextlib import closing

from connectors import REST, Echo, task_model
from ftps_nodes import PASSWORD, Nodes
from harness import (
    TIMEOUT_SECONDS,
    binary_under_test,
    long,
    make_certificate,
    start_thalweg,
    temporary_folder,
    wait_for,
)
from plugin_support import Plugins, lab


class TenantTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder, cls.server = temporary_folder(cls.addClassCleanup), Echo(cls.addClassCleanup)
        for name in ("north", "south", "shared", "jobs"):
            (cls.folder / name).mkdir()
        (cls.folder / "jobs/before.csv").write_text("of whoever wrote it")
        folders = [cls.folder / "jobs", f"*={cls.folder}/shared", f"north={cls.folder}/north", f"south={cls.folder}/south"]
        certificate = make_certificate(cls.folder)
        cls.secure = Echo(cls.addClassCleanup, certificate)
        allowed = {
            "trust": certificate[:1],
            "allow-folder": folders,
            "allow-host": [f"north={cls.server.host}", f"north={cls.secure.host}"],
            "allow-command": ["north=/bin/sh", "west=/bin/sh", "<default>=/bin/sh", "/bin/sleep"],
            # No job of this tenant has to finish in time.
            "max-time": ["5m", "east=1s"],
            "max-memory-megabytes": ["256", "north=512"],
        }
        options = [f"--runner-{name}={value}" for name, values in allowed.items() for value in values]
        options += ["--runner", "--auth", "--multi-tenancy", "--camunda-connectors"]
        cls.thalweg = thalweg = start_thalweg(cls.addClassCleanup, options=options, runner=False)
        thalweg.api.call("POST", "/v2/setup/user", {"username": "ada", "password": PASSWORD})
        thalweg.environment |= {"THALWEG_USER": "ada", "THALWEG_PASSWORD": PASSWORD}
        token = json.loads(thalweg.cli("tokens", "create", "--name", "test", "--json").stdout)["token"]
        del thalweg.environment["THALWEG_USER"], thalweg.environment["THALWEG_PASSWORD"]
        thalweg.environment["THALWEG_TOKEN"] = token
        cls.api = thalweg.api
        cls.api.authorization = f"Bearer {token}"
        for tenant in ("north", "south", "east", "west"):
            thalweg.cli("tenants", "create", tenant)

    def run_step(self, tenant, **step):
        """The result of the step, or the message of its incident."""
        bundle = {"name": "limited", "steps": [{"id": "step", "retry": {"attempts": 1}, **step}], "outputs": {"step": "=step"}}
        end = self.thalweg.run_bundle(json.dumps(bundle), "--tenant", tenant, check=False)
        return end["incidents"][0]["errorMessage"] if end.get("incidents") else end["outputs"]["step"]

    def test_folders(self):
        self.run_step("north", file={"action": "write", "path": "own.txt", "content": "of the north"})
        self.assertEqual((self.folder / "north/own.txt").read_text(), "of the north")
        self.assertIn("NOT_ALLOWED", self.run_step("south", file={"action": "read", "path": f"{self.folder}/north/own.txt"}))
        (self.folder / "shared/all.txt").write_text("for all")
        read = self.run_step("south", file={"action": "read", "path": f"{self.folder}/shared/all.txt"})
        self.assertEqual(read["content"], "for all")

    def test_each_tenant_has_its_part_of_a_folder_that_names_none(self):
        jobs = self.folder / "jobs"
        for tenant in ("<default>", "west"):
            self.run_step(tenant, file={"action": "write", "path": "export.csv", "content": f"of {tenant}"})
        self.assertEqual([(jobs / name).read_text() for name in ("export.csv", "@west/export.csv")], ["of <default>", "of west"])
        for tenant, path in [("west", "export.csv"), ("south", "@west/export.csv"), ("<default>", "@west/export.csv")]:
            self.assertIn("NOT_ALLOWED", self.run_step(tenant, file={"action": "read", "path": f"{jobs}/{path}"}))
        self.assertIn("NOT_ALLOWED", self.run_step("<default>", file={"action": "move", "path": "@west", "to": "mine"}))
        listed = self.run_step("<default>", file={"action": "list", "path": ".", "pattern": "*"})
        self.assertEqual([word in json.dumps(listed) for word in ("before.csv", "@west", "tenants")], [True, False, False])
        for step in ({"action": "read"}, {"action": "write", "content": "more"}):
            self.assertIn(f"--allow-folder '*={jobs}'", self.run_step("west", file={"path": "before.csv", **step}))
        self.run_step("<default>", file={"action": "write", "path": "@archive/old.csv", "content": "no tenant's"})

    def test_a_program_reads_nothing_of_the_node_or_of_other_tenants(self):
        jobs, data = self.folder / "jobs", self.thalweg.root / "node1"
        self.assertTrue((data / "format").exists())
        (self.folder / "north/secret.txt").write_text("north")
        for tenant in ("<default>", "west"):
            self.run_step(tenant, file={"action": "write", "path": "secret.txt", "content": tenant})
        paths = [data / "format", self.folder / "north/secret.txt", jobs / "secret.txt", jobs / "@west/secret.txt"]
        # The paths are no part of the script, so that only the confinement keeps it from them.
        script = 'for p in $PATHS; do cat "/$p" /proc/*/root/"$p" 2>/dev/null | head -c 4 || true; done; mv "/$NODE" "/$NODE.x" || echo " $LD_X"'
        variables = {"PATHS": " ".join(str(path)[1:] for path in paths), "NODE": str(self.thalweg.root)[1:], "LD_X": "a $b"}
        for tenant, own in [("<default>", "<def"), ("west", "west"), ("north", "nort")]:
            self.assertEqual(self.run_step(tenant, shell={"script": script, "env": variables})["output"], f"{own} a $b")
        self.assertIn("Each tenant has a folder", self.run_step("west", shell={"script": f"cat {jobs}/secret.txt"}))
        own = {"script": f"echo more >> secret.txt; cat {jobs}/@west/secret.txt", "directory": "."}
        self.assertEqual(self.run_step("west", shell=own)["output"], "westmore")

    def test_the_id_of_a_deleted_tenant_is_refused_while_its_data_is_left(self):
        for _ in range(2):
            self.thalweg.cli("tenants", "create", "gone")
            self.thalweg.cli("tenants", "delete", "gone")
        self.thalweg.cli("tenants", "create", "gone")
        self.api.call("PUT", "/thalweg/v1/objects/notes/one?tenantId=gone", {"text": "private"})
        self.thalweg.cli("tenants", "delete", "gone")
        self.assertIn("thalweg tenants adopt gone", self.thalweg.cli("tenants", "create", "gone", check=False).stderr)
        self.thalweg.cli("tenants", "adopt", "gone")
        self.assertEqual(self.api.call("GET", "/thalweg/v1/objects/notes/one?tenantId=gone"), {"text": "private"})

    def test_hosts(self):
        before = len(self.server.requests)
        self.assertEqual(self.run_step("north", http={"url": self.server.url})["status"], 200)
        self.assertIn("NOT_ALLOWED", self.run_step("south", http={"url": self.server.url}))

        def works(tenant):
            def try_in_time():
                tried = self.thalweg.cli("connections", "test", "shop", "--tenant", tenant, check=False)
                return "no answer within" not in tried.stdout + tried.stderr and tried

            connection = {"type": "http", "settings": {"url": self.server.url}}
            self.api.call("PUT", f"/thalweg/v1/connections/shop?tenantId={tenant}", connection)
            return wait_for("the connection test", try_in_time).returncode == 0

        self.assertFalse(works("south"))
        self.assertEqual(len(self.server.requests) - before, 1)
        self.assertTrue(works("north"))
        self.assertGreater(len(self.server.requests) - before, 1)

    def test_no_redirect_leaves_tls(self):
        self.assertEqual(self.run_step("north", http={"url": f"{self.server.url}?to={self.secure.url}"})["status"], 200)
        before = len(self.server.requests)
        self.assertIn("has no TLS", self.run_step("north", http={"url": f"{self.secure.url}?to={self.server.url}"}))
        self.assertEqual(len(self.server.requests), before)

    def test_connectors(self):
        path = self.thalweg.root / "fetch.bpmn"
        path.write_text(task_model("fetch", REST, {"method": "GET", "url": self.server.url}))
        before = len(self.server.requests)
        for tenant in ("north", "south"):
            self.thalweg.cli("deploy", path, "--tenant", tenant)
            self.api.call("POST", "/v2/process-instances", {"processDefinitionId": "fetch", "tenantId": tenant})
        wait_for("the end", lambda: self.api.search("/v2/process-instances", processDefinitionId="fetch", state="COMPLETED"))
        (incident,) = wait_for("the refusal", lambda: self.api.search("/v2/incidents", processDefinitionId="fetch"))
        self.assertEqual((incident["tenantId"], "NOT_ALLOWED" in incident["errorMessage"]), ("south", True))
        self.assertEqual(len(self.server.requests) - before, 1)

    def test_watches(self):
        path = self.folder / "north/shop.db"
        self.run_step("north", job="none", **{"if": "false"})
        self.run_step("south", job="none", **{"if": "false"})
        with closing(sqlite3.connect(path, timeout=TIMEOUT_SECONDS, isolation_level=None)) as database:
            database.execute("create table orders (id integer primary key)")
            for tenant in ("north", "south"):
                self.thalweg.cli("connections", "set", "orders", "--type", "sqlite", "--setting", f"path={path}", "--tenant", tenant)
                trigger = {"processDefinitionId": "limited", "database": {"connection": "orders", "table": "orders"}}
                self.api.call("PUT", f"/thalweg/v1/schedules/orders?tenantId={tenant}", trigger)
            wait_for("the refusal", lambda: "NOT_ALLOWED" in str(self.api.call("GET", "/thalweg/v1/schedules/orders?tenantId=south")))
            wait_for("the watch", lambda: database.execute("select 1 from sqlite_master where type = 'trigger'").fetchall())
            database.execute("insert into orders values (1)")
        runs = wait_for("the run", lambda: self.thalweg.runs("orders"))
        self.assertEqual([run["tenantId"] for run in runs], ["north"])

    def test_plug_ins(self):
        plugins = Plugins(self.api)
        plugins.enable(lab(needs={"folders": [str(self.folder / "north")]}))
        plugins.wait("lab", "running")
        hello = {"lab.hello": {"name": "Ada"}}
        self.assertEqual(self.run_step("north", **hello)["greeting"], "Hello, Ada")
        self.assertIn("NOT_ALLOWED", self.run_step("south", **hello))

    def test_commands_and_memory(self):
        self.assertEqual(self.run_step("north", shell={"script": "ulimit -v"})["output"], str(512 << 10))
        self.assertIn("NOT_ALLOWED", self.run_step("south", shell={"script": "true"}))
        self.assertIn("512 MiB", self.run_step("north", shell={"script": "true", "limits": {"memoryMegabytes": 513}}))
        self.assertIn("256 MiB", self.run_step("south", pdf={"html": "a", "saveTo": "a.pdf", "limits": {"memoryMegabytes": 512}}))

    def test_time(self):
        self.assertIn("TIMEOUT", self.run_step("east", shell={"command": ["/bin/sleep", "600"]}))
        self.assertIn("300 s", self.run_step("north", shell={"script": "true"}, timeout="6m"))
        self.assertIn("300 s", self.run_step("north", pdf={"html": "a", "saveTo": "a.pdf", "limits": {"seconds": 301}}))

    def test_options_that_would_not_hold_are_refused(self):
        for options, reason in [
            (["--allow-folder=/srv/jobs", "--allow-folder=north=/srv/jobs/north"], "Other tenants could reach"),
            (["--allow-folder=south=/srv", "--allow-folder=north=/srv/north"], "Other tenants could reach"),
            (["--allow-folder=north=jobs"], "absolute paths"),
            (["--allow-host==shop"], "a host like"),
            (["--max-time=north=soon"], "a time limit"),
            (["--max-memory-megabytes=1"], "a memory limit"),
        ]:
            command = [binary_under_test(), "runner", "--url", self.server.url, *options]
            self.assertIn(reason, subprocess.run(command, capture_output=True, text=True, check=False, timeout=60).stderr)

    def test_an_archive_has_32_levels_of_folders(self):
        for levels in (32, 33):
            with zipfile.ZipFile(self.folder / f"north/{levels}.zip", "w") as archive:
                archive.writestr("d/" * levels + "deep.txt", "text")
        self.assertEqual(self.run_step("north", file={"action": "extract", "path": "32.zip", "to": "out"})["files"], 1)
        self.assertEqual(self.run_step("north", file={"action": "archive", "path": "out/d", "to": "again.zip"})["files"], 1)
        with zipfile.ZipFile(self.folder / "north/again.zip") as archive:
            self.assertEqual(archive.namelist(), ["d/" * 32 + "deep.txt"])
        self.assertIn("TOO_LARGE", self.run_step("north", file={"action": "extract", "path": "33.zip", "to": "out"}))

    @long
    def test_a_workbook_over_its_limit_fails_its_job(self):
        kinds = "http://schemas.openxmlformats.org/officeDocument/2006/relationships"
        parts = [("worksheet", "sheet.xml"), ("sharedStrings", "texts.xml")]
        relations = "".join(f'<Relationship Id="{kind}" Type="{kinds}/{kind}" Target="{name}"/>' for kind, name in parts)
        with zipfile.ZipFile(self.folder / "north/large.xlsx", "w", zipfile.ZIP_DEFLATED, compresslevel=1) as book:
            book.writestr("xl/workbook.xml", f'<workbook xmlns:r="{kinds}"><sheet name="A" r:id="worksheet"/></workbook>')
            book.writestr("xl/_rels/workbook.xml.rels", f"<Relationships>{relations}</Relationships>")
            book.writestr("xl/sheet.xml", "<worksheet/>")
            with book.open("xl/texts.xml", "w") as texts:
                texts.write(b"<sst>")
                for _ in range(513):
                    texts.write(b"<si><t>" + b"x" * (1 << 20) + b"</t></si>")
        self.assertIn("512 MiB of distinct text", self.run_step("north", transform={"from": {"file": "large.xlsx"}}))


class AddressRateTests(unittest.TestCase):
    def test_ftps_counts_logins_and_operations(self):
        nodes = Nodes(self.addCleanup)
        nodes.stop()
        nodes.options += ["--address-rate-limit", "1"]
        nodes.restart_node(1)

        def log_in():
            try:
                client = nodes.log_in()
            except (ftplib.error_temp, ConnectionRefusedError) as refusal:
                return str(refusal)
            self.addCleanup(client.close)
            return client

        client = wait_for("a login", lambda: isinstance(result := log_in(), ftplib.FTP) and result)
        wait_for("a refused operation", lambda: client.reply("CWD /").startswith("450 The address"))
        wait_for("a refused login", lambda: str(log_in()).startswith("421 The address"))
        wait_for("the next second", lambda: client.reply("CWD /").startswith("250"))
