"""`thalweg apply` makes a tenant match a folder, and `thalweg export` writes such a folder."""

import json
import random
import re
import subprocess
from unittest import mock

from ceremonies import Ceremonies
from harness import PROJECT, SEED, TIMEOUT_SECONDS, start_thalweg
from projects import OWN, Case, Folder, model, start_server, user_task

EXAMPLES = PROJECT / "docs/examples"
PIECES = [
    "a",
    "yes",
    "007",
    "1e3",
    "~",
    " ",
    ": ",
    " #",
    "'",
    '"',
    "\\",
    "\n",
    "\t",
    "${x}",
    "$$",
    "é",
    "😀",
    "\x85",
    "\u2028",
    "-",
    "{",
]


def generated(generator, depth=0):
    text = "".join(generator.choices(PIECES, k=generator.randrange(4)))
    kind = generator.randrange(6 if depth < 3 else 4)
    if kind == 4:
        return [generated(generator, depth + 1) for _ in range(generator.randrange(6))]
    if kind == 5:
        return {f"{text}{place}": generated(generator, depth + 1) for place in range(generator.randrange(6))}
    return [text, text * 20, generator.choice([True, False, 0.25]), generator.randrange(-(2**62), 2**62)][kind]


def everything(name):
    """One of each kind, all named after the project."""
    return {
        "thalweg.yaml": {
            "name": name,
            "values": {"host": "test.example", "parallel": 2},
            "environments": {"live": {"host": "live.example", "parallel": 8}},
            "resources": ["*.txt"],
        },
        f"models/{name}.bpmn": model(
            name, "start review end", user_task("review", f'<zeebe:formDefinition formId="{name}-form"/>')
        ),
        f"{name}-job.bundle.yaml": {"name": f"{name}-job", "steps": [{"job": "work"}]},
        f"{name}.form": {"id": f"{name}-form", "components": []},
        f"{name}-type.schema.json": {"type": "object"},
        f"{name}.dmn": re.sub('id="(markups?)"', f'id="{name}-\\1"', (EXAMPLES / "databases/markup.dmn").read_text()),
        f"{name}-offer.service.yaml": {"providers": [{"name": "a", "job": "a"}]},
        f"{name}.txt": "a letter",
        "settings.yaml": {
            "schedules": {
                f"{name}-a": {"processDefinitionId": f"{name}-job", "after": {"schedule": f"{name}-b"}},
                f"{name}-b": {
                    "processDefinitionId": f"{name}-job",
                    "cron": "@yearly",
                    "timeZone": "UTC",
                    "calendar": f"{name}-c",
                },
            },
            "calendars": {f"{name}-c": {"workdays": ["MON"]}},
            "subscriptions": {f"{name}-s": {"types": ["thalweg.incident.*"], "lagAlarm": "PT2H", "from": "earliest"}},
            "collections": {f"{name}-o": {"type": f"{name}-type", "keepVersions": 10, "timeToLive": "2d"}},
            "connections": {f"{name}-h": {"settings": {"url": "https://${host}/api"}, "concurrency": "${parallel}"}},
            "jobTypes": {f"{name}-t": {"rate": "60/min"}},
            "variables": {f"{name}_v": {"host": "${host}", "text": "$${host}"}},
        },
    }


class Applying(Case):
    def test_the_plan_is_carried_out_once_and_drift_is_noticed(self):
        folder = Folder(self.addCleanup, everything("one"))
        before = self.written()
        plan = self.apply(folder, "--dry-run")
        self.assertEqual((len(plan), self.differs(folder), self.written()), (16, 1, before))
        self.assertEqual(self.apply(folder), plan)
        after = self.written()
        self.assertEqual((self.apply(folder, "--prune"), self.differs(folder), self.written()), ([], 0, after))
        variable = self.api.call("GET", "/v2/cluster-variables/tenants/%3Cdefault%3E/one_v")
        self.assertEqual(json.loads(variable["value"]), {"host": "test.example", "text": "${host}"})

        self.api.call("PUT", f"{OWN}/calendars/one-c", {"workdays": ["TUE"]})
        self.api.call("DELETE", f"{OWN}/subscriptions/one-s?discardUnread=true")
        self.api.deploy({"one.bpmn": model("one", "start end")})
        self.assertEqual(self.differs(folder), 1)
        repaired = ["create subscription one-s", "update calendar one-c", "update resource models/one.bpmn"]
        self.assertEqual(
            (self.apply(folder), self.versions("one"), self.versions("one-job")), (repaired, [1, 2, 3], [1])
        )

        live = ["update connection limit one-h", "update connection one-h", "update variable one_v"]
        self.assertEqual(self.apply(folder, "--env", "live"), live)
        self.assertEqual(
            self.api.search(f"{OWN}/connections", name="one-h")[0]["settings"], {"url": "https://live.example/api"}
        )
        self.assertEqual(self.differs(folder, "--set", "host=live.example", "--set", "parallel=8"), 0)

        after = self.written()
        forgotten = self.thalweg.cli("apply", folder, check=False)
        self.assertEqual((forgotten.returncode, self.written()), (1, after))
        self.assertIn("Add --env live", forgotten.stderr)
        self.assertEqual(self.apply(folder, "--env", "none"), live)

    def test_prune_removes_all_that_the_project_made_and_nothing_else(self):
        self.api.call("PUT", f"{OWN}/calendars/two-c", {"workdays": ["TUE"]})
        files = everything("two")
        folder, other = Folder(self.addCleanup, files), Folder(self.addCleanup, everything("other"))
        self.apply(folder), self.apply(other)
        self.api.deploy({"two.txt": "by hand"})
        self.api.call("DELETE", f"{OWN}/connections/two-h")
        self.api.call("PUT", f"{OWN}/connections/two-h", {"type": "plain"})
        self.api.call("PUT", f"{OWN}/objects/two-o/a", {})
        key = self.api.call("POST", "/v2/process-instances", {"processDefinitionId": "two"})["processInstanceKey"]
        folder.write(dict.fromkeys(files) | {"thalweg.yaml": {"name": "two"}})

        self.assertEqual({change.split()[0] for change in self.apply(folder)}, {"keep"})
        kept = [
            "keep collection two-o",
            "keep form two-form",
            "keep process two",
            "keep resource two-type.schema.json",
            "keep resource two.txt",
        ]
        changes = self.apply(folder, "--prune")
        self.assertEqual((changes[-5:], len(changes)), (kept, 14), changes)
        self.assertEqual(
            (self.apply(folder, "--prune"), self.differs(folder, "--prune"), self.differs(other)), (kept, 0, 0)
        )
        self.assertEqual(
            [
                len(self.api.search(f"{OWN}/{kind}", name=name))
                for kind, name in (("calendars", "two-c"), ("connections", "two-h"), ("schedules", "two-b"))
            ],
            [1, 1, 0],
        )
        self.assertEqual(self.api.call("GET", f"/v2/process-instances/{key}")["state"], "ACTIVE")

        self.api.call("POST", f"/v2/process-instances/{key}/cancellation")
        self.api.call("DELETE", f"{OWN}/objects/two-o/a")
        self.assertEqual(
            self.apply(folder, "--prune"), [line.replace("keep", "delete") for line in kept[:-1]] + kept[-1:]
        )
        self.assertEqual((self.versions("two"), self.versions("two-job")), ([], []))

    def test_an_interrupted_run_is_repeated_and_its_work_can_be_pruned(self):
        files = everything("three")
        folder = Folder(self.addCleanup, files)
        command = [self.thalweg.binary, "apply", folder.path, "--url", self.api.url]
        for _ in range(3):
            with subprocess.Popen(command, stdout=subprocess.PIPE, env=self.thalweg.environment) as run:
                run.stdout.readline()
                run.kill()
                run.wait(TIMEOUT_SECONDS)
        self.apply(folder)
        self.assertEqual((self.differs(folder), self.versions("three")), (0, [1]))
        folder.write(dict.fromkeys(files) | {"thalweg.yaml": {"name": "three"}})
        self.assertEqual([change.split()[0] for change in self.apply(folder, "--prune")], ["delete"] * 16)

    def test_secrets_come_from_the_environment_and_are_never_dropped(self):
        def connection(url, **more):
            return {"c.yaml": {"connections": {"my-shop": {"settings": {"url": url, "auth": "bearer"}, **more}}}}

        folder = Folder(
            self.addCleanup,
            connection("https://a.example", secrets=["token"]) | {"four.bpmn": model("four", "start end")},
            "four",
        )
        before = self.written()
        refusal = self.thalweg.cli("apply", folder, check=False)
        self.assertEqual((refusal.returncode, self.written()), (2, before))
        self.assertEqual(self.thalweg.cli("apply", folder, "--dry-run", check=False).stderr, refusal.stderr)
        self.assertIn("THALWEG_SECRET_MY_SHOP_TOKEN", refusal.stderr)
        with mock.patch.dict(self.thalweg.environment, THALWEG_SECRET_MY_SHOP_TOKEN="very secret"):
            self.assertNotIn("very secret", self.thalweg.cli("apply", folder).stdout)
        folder.write(connection("https://a.example"))
        self.assertEqual(self.apply(folder), [])
        folder.write(connection("https://b.example"))
        self.assertEqual(self.thalweg.cli("apply", folder, check=False).returncode, 2)
        self.assertEqual(self.api.search(f"{OWN}/connections", name="my-shop")[0]["secretNames"], ["token"])

    def test_the_plan_shows_the_impact_of_a_changed_type(self):
        files = {"five.schema.json": {"type": "object"}, "c.yaml": {"collections": {"five": {"type": "five"}}}}
        folder = Folder(self.addCleanup, files, "five")
        self.apply(folder)
        self.api.call("PUT", f"{OWN}/objects/five/ada", {})
        folder.write({"five.schema.json": {"type": "object", "required": ["name"]}})
        self.assertRegex(
            self.thalweg.cli("apply", folder, "--dry-run").stdout, r"(?s)Not compatible with five@1.*object five/ada"
        )

    def test_mistakes_are_found_before_anything_changes(self):
        before = self.written()
        for content, pattern in (
            (
                {"schedules": {"a": {"processDefinitionId": "six", "cron": "x", "timeZone": "UTC"}}},
                "'schedules.a' is invalid",
            ),
            ({"schedule": {}}, "Did you mean 'schedules'"),
            ({"collections": {"a": {"index": ["a"]}}}, "Did you mean 'indexes'"),
            ({"connections": {"a": {"secrets": {"token": "abcd"}}}}, "names only"),
            ({"jobTypes": {"a": {"rate": "fast"}}}, "must be like 10/s"),
            ({"variables": {"a": "${missing}"}}, r"uses \${missing}"),
            ({"variables": {"a b": 1}}, "needs a name"),
            ({"collections": {"a": {"timeToLive": 90}}}, "means 90 milliseconds"),
            ("schedules: [", "line"),
        ):
            folder = Folder(self.addCleanup, {"six.bpmn": model("six", "start end"), "s.yaml": content})
            result = self.thalweg.cli("apply", folder, check=False)
            self.assertEqual(result.returncode, 2, content)
            self.assertRegex(result.stderr, pattern)
        self.assertEqual(self.written(), before)

    def test_a_dry_run_refuses_what_the_server_would(self):
        def schedule(**changes):
            return {"schedules": {"a": {"processDefinitionId": "seven", **changes}}}

        daily = {"cron": "@daily", "timeZone": "UTC"}
        before = self.written()
        for content, pattern in (
            (schedule(cron="@daily", timeZone="Europe/Berln"), "Europe/Berln"),
            (schedule(**daily, processDefinitionId="nowhere"), "no process 'nowhere'"),
            (schedule(**daily, calendar="nowhere"), "no calendar 'nowhere'"),
            (schedule(at="2001-01-01T00:00", timeZone="UTC"), "in the future"),
            (schedule(after={"schedule": "nowhere"}), "no schedule 'nowhere'"),
            (schedule(database={"connection": "nowhere", "table": "a"}), "No connection named 'nowhere'"),
            ({"collections": {"a": {"type": "nowhere"}}}, "nowhere"),
            ({"connections": {"a": {"settings": {"ulr": "https://a.example"}}}}, "ulr|url"),
            ({"subscriptions": {"a": {"filter": "1 +"}}}, "not valid FEEL"),
            ({"subscriptions": {"-a": {}}}, "begins with a letter"),
        ):
            files = {"thalweg.yaml": {"name": "seven"} | content, "seven.bpmn": model("seven", "start end")}
            result = self.thalweg.cli("apply", Folder(self.addCleanup, files), "--dry-run", check=False)
            self.assertEqual(result.returncode, 1, content)
            self.assertRegex(result.stderr, pattern)
        folder = Folder(self.addCleanup, {"a.schema.json": {"$ref": "nowhere"}, "c.yaml": {"variables": {"seven": 1}}})
        self.assertIn("Nothing was changed", self.thalweg.cli("apply", folder, check=False).stderr)
        self.assertEqual(self.written(), before)

    def test_unused_values_and_bare_numbers_are_named(self):
        manifest = {
            "name": "eight",
            "values": {"shopUrl": "a"},
            "environments": {"live": {"shopURL": "b"}},
            "variables": {"eight": "${shopUrl}"},
            "collections": {"eight": {"timeToLive": 3_600_000}},
        }
        folder = Folder(self.addCleanup, {"thalweg.yaml": manifest})
        result = self.thalweg.cli("apply", folder, "--set", "port=1", "--strict", check=False)
        self.assertEqual(result.returncode, 1)
        for text in ("'shopURL' of the environment 'live'. Did you mean 'shopUrl'", "'port' of --set", "Write 1h"):
            self.assertIn(text, result.stderr)
        self.apply(folder)
        self.assertEqual(self.api.search(f"{OWN}/collections", name="eight")[0]["timeToLive"], 3_600_000)

    def test_the_guide_works_as_written(self):
        guide = (PROJECT / "docs/guides/projects.md").read_text().split("## Run it in CI")[0]
        script = "\n".join(re.findall(r"```sh\n(.*?)```", guide, re.DOTALL))
        tools = Folder(self.addCleanup)
        (tools.path / "thalweg").symlink_to(self.thalweg.binary)
        environment = self.thalweg.environment | {"THALWEG_URL": self.api.url, "PATH": f"{tools}:/usr/bin:/bin"}
        result = subprocess.run(
            ["sh", "-ec", script], cwd=tools.path, env=environment, capture_output=True, text=True, check=False
        )
        self.assertEqual(result.returncode, 0, result.stdout + result.stderr)
        self.assertEqual(self.versions("order"), [1])


class Tenants(Case):
    @classmethod
    def setUpClass(cls):
        cls.thalweg = Ceremonies(cls.addClassCleanup, nodes=1, options=["--multi-tenancy"])
        cls.api = cls.thalweg.api

    def test_an_operator_applies_and_prunes_in_one_tenant_only(self):
        files = everything("one")
        folder = Folder(self.addCleanup, files)
        self.apply(folder)
        user = self.thalweg.user("ci", "tenants/south")
        with mock.patch.dict(self.thalweg.environment, THALWEG_TOKEN=user.token, THALWEG_TENANT="south"):
            self.assertEqual([change.split()[0] for change in self.apply(folder)], ["create"] * 16)
            self.assertEqual(self.differs(folder), 0)
            folder.write(dict.fromkeys(files) | {"thalweg.yaml": {"name": "one"}})
            self.assertEqual([change.split()[0] for change in self.apply(folder, "--prune")], ["delete"] * 16)
        folder.write(files)
        self.assertEqual(self.differs(folder), 0)

    def test_a_rename_is_refused_while_permissions_name_only_the_old_id(self):
        def grant(name):
            owner = {"ownerType": "USER", "ownerId": "clerk", "resourceType": "PROCESS_DEFINITION"}
            self.api.call("POST", "/v2/authorizations", owner | {"resourceId": name, "permissionTypes": ["READ_USER_TASK"]})

        def files(name, *allowed):
            connection = {"type": "plain", "processes": allowed}
            return {f"{name}.bpmn": model(name, "start check end"), "c.yaml": {"connections": {"erp": connection}}}

        self.api.call("POST", "/v2/users", {"username": "clerk"})
        folder = Folder(self.addCleanup, files("claim", "claim"), "claims")
        self.apply(folder)
        grant("claim")
        folder.write({"claim.bpmn": None} | files("expense", "claim"))
        with self.assertRaisesRegex(AssertionError, "(?s)renamed to 'expense'.*clerk.*the connection 'erp'"):
            self.apply(folder, "--prune")
        # The same in two steps.
        self.apply(folder)
        folder.write(files("expense", "claim", "expense"))
        with self.assertRaisesRegex(AssertionError, "clerk"):
            self.apply(folder, "--prune")
        grant("expense")
        self.assertEqual(self.apply(folder, "--prune"), ["delete process claim", "update connection erp"])

    def test_a_caller_who_cannot_see_the_tenant_is_warned(self):
        folder = Folder(self.addCleanup, {"blind.bpmn": model("blind", "start end")}, "blind")
        self.api.call("POST", "/v2/users", {"username": "blind"})
        self.api.call("PUT", "/v2/tenants/%3Cdefault%3E/users/blind")
        token = self.api.call("POST", "/thalweg/v1/tokens", {"username": "blind"})["token"]
        with mock.patch.dict(self.thalweg.environment, THALWEG_TOKEN=token):
            self.assertRegex(self.thalweg.cli("apply", folder, "--dry-run").stderr, "may be wrong.*READ on RESOURCE")


class Exporting(Case):
    def test_an_export_makes_another_server_the_same(self):
        self.apply(Folder(self.addCleanup, everything("one")))
        self.api.call("PUT", f"{OWN}/connections/db", {"type": "plain", "secrets": {"password": "very secret"}})
        for name in ("first", "second"):
            self.api.deploy({"diagram.bpmn": model(name, "start end")})
        generator = random.Random(SEED)
        values = {f"v{number}": generated(generator) for number in range(40)}
        for name, value in values.items():
            self.api.call("POST", "/v2/cluster-variables/tenants/%3Cdefault%3E", {"name": name, "value": value})
        first, second = Folder(self.addCleanup), Folder(self.addCleanup)
        self.assertEqual(self.thalweg.cli("export", first).stderr, "")
        self.assertEqual(self.apply(first, "--check"), [])
        self.assertIn("the project one has these too", self.result["warnings"][0])
        self.assertEqual(self.thalweg.cli("export", first, check=False).returncode, 2)

        copy = start_server(self.addCleanup)
        copy.environment["THALWEG_SECRET_DB_PASSWORD"] = "another"
        copy.cli("apply", first), copy.cli("export", second)

        def contents(folder):
            return {
                str(path.relative_to(folder.path)): path.read_text()
                for path in folder.path.rglob("*")
                if path.is_file()
            }

        self.assertEqual(contents(first), contents(second))
        self.assertNotIn("very secret", json.dumps(contents(first)))
        self.assertEqual(json.loads(contents(first)["resources/one-job.bundle.yaml"])["name"], "one-job")
        for name, value in values.items():
            stored = copy.api.call("GET", f"/v2/cluster-variables/tenants/%3Cdefault%3E/{name}")["value"]
            self.assertEqual(json.loads(stored), value)

        self.apply(first)
        first.write({"resources/diagram.bpmn": None, "resources/one.txt": None, "thalweg.yaml": {"name": "project"}})
        self.assertEqual(self.apply(first, "--prune"), ["delete process first", "keep resource one.txt"])

    def test_a_file_name_cannot_lead_out_of_the_folder(self):
        server = start_thalweg(self.addCleanup, runner=False)
        server.api.deploy({"../../up.txt": "a", "up.txt": "b"})
        folder = Folder(self.addCleanup)
        self.assertIn("applying the folder would", server.cli("export", folder).stderr)
        self.assertEqual(sorted(path.read_text() for path in folder.path.glob("resources/*up.txt")), ["a", "b"])
        self.assertEqual([path.name for path in folder.path.parent.iterdir()], ["project"])
