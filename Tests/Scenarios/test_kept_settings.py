"""A command that changes one setting keeps the others. Each resource is created with every setting that it has."""

import copy
import json
import unittest

from harness import start_thalweg
from subscribers import ALLOW_LOOPBACK, OWN, Receiver, model

ICS = "BEGIN:VCALENDAR\nBEGIN:VEVENT\nSUMMARY:Closed\nDTSTART;VALUE=DATE:20900102\nEND:VEVENT\nEND:VCALENDAR\n"
DATABASE = {
    "type": "postgres",
    "settings": {"host": "db.example.com", "port": "5433", "database": "erp", "user": "ada", "timeZone": "Europe/Berlin"},
    "secrets": {"password": "a password of the database"},
    "processes": ["a", "b"],
}
VOLATILE = {"updatedAt", "changeDate", "cursor", "lagSeconds", "nextRunAt"}


class KeptSettings(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.thalweg = start_thalweg(cls.addClassCleanup, runner=False, options=ALLOW_LOOPBACK)
        cls.api = cls.thalweg.api
        cls.api.deploy({"a.bpmn": model("a"), "thing.schema.json": json.dumps({"type": "object"})})
        (cls.thalweg.root / "days.ics").write_text(ICS)

    def stored(self, path):
        kind, name = path.rsplit("/", 1)
        if kind in ("secrets", "connections"):
            (item,) = self.api.search(f"{OWN}/{kind}", name=name)
        elif kind.startswith("job-limits"):
            (item,) = self.api.call("GET", f"{OWN}/job-limits")["items"]
        else:
            item = self.api.call("GET", f"{OWN}/{path}")
        return {key: value for key, value in item.get("definition", item).items() if key not in VOLATILE}

    def resources(self):
        """For each: its path, all settings, its command, and options with the members that they change."""
        delivery = {"url": Receiver(self.addCleanup).url, "concurrency": 2, "maxAttempts": 3, "retryDelay": "4s", "timeout": "5s"}
        delivery |= {"headers": {"X-Shop": "north"}, "onClientError": "DEAD_LETTER"}
        yield "collections/c", {"indexes": ["a.b"], "keepVersions": 50, "timeToLive": 7_200_000, "type": "thing"}, "objects configure c", {
            "--time-to-live 1h": {"timeToLive": 3_600_000},
            "--keep-versions 7": {"keepVersions": 7},
            "--unset index --unset type": {"indexes": [], "type": None},
        }
        yield "job-limits/job-types/j", {"concurrency": 2, "rate": "10/s"}, "limits set --job-type j", {
            "--concurrency 3": {"concurrency": 3},
            "--rate 5/s": {"rate": "5/s"},
            "--unset rate": {"rate": None},
        }
        yield "secrets/S", {"value": "first", "hosts": ["a.example.com"], "processes": ["a"]}, "secrets set S", {
            "": {},
            "--host b.example.com": {"hosts": ["b.example.com"]},
            "--unset process": {"processes": []},
        }
        yield "connections/erp", DATABASE, "connections set erp", {
            "--setting timeZone=UTC": {"settings.timeZone": "UTC"},
            "--process a": {"processes": ["a"]},
            "--secret password": {},
            "--setting host=other.example.com --secret password": {"settings.host": "other.example.com"},
        }
        selection = {"types": ["a", "b"], "source": "/s", "subject": "x*", "filter": "data.n > 1", "lagAlarm": "7s"}
        yield "subscriptions/s", selection | {"webhook": delivery}, "subscriptions create s", {
            "--lag-alarm 9s": {"lagAlarm": "9s"},
            "--max-attempts 9": {"webhook.maxAttempts": 9},
            "--unset filter --unset header": {"filter": None, "webhook.headers": {}},
            "--unset webhook": {"webhook": None, "delivery": "PULL"},
        }
        days = {"description": "Plant", "workdays": ["SAT"], "extraWorkdays": ["2090-01-01"], "ics": ICS}
        yield "calendars/d", days, "calendars import d days.ics", {"": {}, "--workdays SUN": {"workdays": ["SUN"]}}
        trigger = {"processDefinitionId": "a", "description": "Orders", "variables": {"n": 1}, "maxQueued": 5, "rememberFor": "PT1H"}
        yield "schedules/t", trigger | {"webhook": {"secret": "whsec_" + "A" * 32}}, "schedules secret t", {"": {}}

    def test_every_command_changes_only_what_it_names(self):
        for path, settings, command, changes in self.resources():
            self.api.call("PUT", f"{OWN}/{path}", settings)
            for options, changed in changes.items():
                with self.subTest(command=command, options=options):
                    expected = copy.deepcopy(self.stored(path))
                    for name, value in changed.items():
                        outer, _, inner = name.rpartition(".")
                        (expected[outer] if outer else expected)[inner] = value
                    self.thalweg.cli(*command.split(), *options.split(), input="another long secret\n")
                    self.assertEqual(self.stored(path), expected)

    def test_a_secret_goes_nowhere_else_unless_it_is_given_again(self):
        self.api.call("PUT", f"{OWN}/connections/bank", DATABASE)
        before = self.stored("connections/bank")
        for options in ["--setting host=other.example.com", "--setting sslmode=disable", "--unset port", "--process c", "--unset process"]:
            refusal = self.thalweg.cli("connections", "set", "bank", *options.split(), check=False).stderr
            self.assertIn("Give them again: password", refusal, options)
        self.assertEqual(self.stored("connections/bank"), before)

    def test_put_replaces_the_whole(self):
        self.api.call("PUT", f"{OWN}/collections/whole", {"keepVersions": 50})
        self.api.call("PUT", f"{OWN}/collections/whole", {"indexes": ["a"]})
        self.assertEqual(self.stored("collections/whole")["keepVersions"], 10)
        refusal = self.thalweg.cli("objects", "configure", "whole", "--unset", "indexes", check=False).stderr
        self.assertIn("choose from: index,", refusal)
