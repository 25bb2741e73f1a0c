"""The example of payment reminders on generated invoices, and what it relies on: formats, time zones and failed runs."""

import datetime
import json
import random
import re
import subprocess
import unittest
from decimal import ROUND_HALF_UP, Decimal
from zoneinfo import ZoneInfo

from database_jobs import Job, deploy_models
from databases import SQLite
from harness import PROJECT, SEED, program, start_thalweg, temporary_folder, wait_for
from mail_servers import PASSWORD, SMTPServer
from syncs import insert

EXAMPLE = PROJECT / "docs/examples/reminders"
MONTHS = ["Januar", "Februar", "März", "April", "Mai", "Juni", "Juli", "August", "September", "Oktober", "November", "Dezember"]
WEEKDAYS = ["Montag", "Dienstag", "Mittwoch", "Donnerstag", "Freitag", "Samstag", "Sonntag"]
BOOKING = """
name: book
inputs: {trigger: object}
steps:
  - file: {action: read, path: ready}
onError:
  - fail: {code: =error.code, message: "${{ trigger.name }} was not booked", end: true}
finally:
  - file: {action: write, path: cleaned, content: yes}
"""


def german(amount):
    return f"{amount:,.2f}".translate(str.maketrans(",.", ".,"))


def long_date(day):
    return f"{day.day}. {MONTHS[day.month - 1]} {day.year}"


class ReminderTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.drop = temporary_folder(cls.addClassCleanup)
        cls.thalweg = start_thalweg(cls.addClassCleanup, options=["--drop-folder", str(cls.drop), "--groups", "2"])
        cls.files = cls.thalweg.files
        deploy_models(cls.thalweg)

    def transform(self, rows, target, **arguments):
        return Job(self.thalweg, "transform", {"from": {"rows": rows}, "to": target} | arguments)

    def test_each_overdue_customer_gets_the_right_letter(self):
        chance, pdftotext = random.Random(SEED), program("pdftotext")
        smtp, erp = SMTPServer(self.addCleanup), SQLite(self.thalweg, "erp").register(self.thalweg)
        self.thalweg.set_connection("office", "smtp", smtp.settings(), {"password": PASSWORD})
        (self.files / "templates").mkdir()
        (self.files / "templates/reminder.html").write_text((EXAMPLE / "reminder.html").read_text())
        day = datetime.date(2027, 1, 1) + datetime.timedelta(chance.randrange(365))
        # Customer 1 has no address for mail, and customer 4 owes nothing yet.
        customers = [(n, f"Müller & Söhne <{n}>", "Hafenweg 7", f"c{n}@example.com" if n > 1 else None) for n in (1, 2, 3, 4)]
        invoices = []
        for customer in (1, 2, 3, 4):
            for place in range(8):
                cents = chance.randrange(100, 10 ** chance.randrange(3, 10))
                paid = chance.choice([0, cents, chance.randrange(cents)]) if place else 0
                late = chance.randrange(-3, 1) if customer == 4 else chance.randrange(-2, 90) if place else 1
                due = day - datetime.timedelta(late)
                invoices.append((f"R-{customer}{place}", customer, due, Decimal(cents) / 100, Decimal(paid) / 100))
        erp.sql((EXAMPLE / "tables.sql").read_text())
        insert(erp, "customer", customers)
        insert(erp, "invoice", [(number, customer, *map(str, rest)) for number, customer, *rest in invoices])

        run = self.thalweg.run_bundle((EXAMPLE / "reminders.bundle.yaml").read_text(), day=str(day))

        problems = [(entry["customer"], entry["problem"]) for entry in run["outputs"]["reminded"]]
        self.assertEqual(problems, [(1, "INVALID"), (2, None), (3, None)])
        self.assertEqual([mail["to"] for mail in smtp.mails()], [["c2@example.com"], ["c3@example.com"]])
        self.assertEqual(list(self.files.rglob("*.pdf")), [])
        deadline = day + datetime.timedelta(14)
        for customer, mail in zip((2, 3), map(smtp.message, smtp.mails())):
            unpaid = [(due, number, amount - paid) for number, owner, due, amount, paid in invoices if owner == customer]
            overdue = sorted(line for line in unpaid if line[0] < day and line[2] > 0)
            total = german(sum(line[2] for line in overdue))
            self.assertEqual(mail["Subject"], f"Zahlungserinnerung vom {day:%d.%m.%Y}")
            request = f"Sie {total} € bis {WEEKDAYS[deadline.weekday()]}, {long_date(deadline)}."
            self.assertIn(request, " ".join(mail.get_body().get_content().split()))
            (letter,) = mail.iter_attachments()
            self.assertEqual(letter.get_filename(), "Zahlungserinnerung.pdf")
            text = subprocess.check_output([pdftotext, "-layout", "-", "-"], input=letter.get_content()).decode()
            text = " ".join(text.split())
            lines = [(number, f"{due:%d.%m.%Y}", german(amount)) for due, number, amount in overdue]
            self.assertEqual(re.findall(r"(R-\d+) (\S+) (\S+) €", text), lines)
            for part in (f"Müller & Söhne <{customer}>", long_date(day), f"Summe {total} €", long_date(deadline)):
                self.assertIn(part, text)

    def test_fields_are_written_by_their_patterns(self):
        chance = random.Random(SEED)
        amounts = [Decimal(chance.randrange(-(10**n), 10**n)) / 1000 for n in range(1, 16) for _ in range(10)]
        start = datetime.datetime(2027, 1, 1, tzinfo=datetime.UTC)
        times = [start + datetime.timedelta(minutes=chance.randrange(525_600)) for _ in amounts]
        rows = [{"sum": float(amount), "at": time.isoformat()} for amount, time in zip(amounts, times)]
        formats = {"sum": "#,##0.00", "at": "d. MMMM yyyy HH:mm"}
        target = {"format": "csv", "delimiter": ";", "formats": formats, "locale": "de-DE", "timeZone": "Europe/Berlin"}
        text = self.transform([*rows, {"sum": None, "at": None}], target).result()["text"]
        # Adding zero removes the sign of a zero.
        rounded = [amount.quantize(Decimal("0.01"), ROUND_HALF_UP) + 0 for amount in amounts]
        local = [time.astimezone(ZoneInfo("Europe/Berlin")) for time in times]
        lines = [f"{german(amount)};{long_date(time)} {time:%H:%M}" for amount, time in zip(rounded, local)]
        self.assertEqual(text.splitlines(), ["sum;at", *lines, ";"])
        # None of the first three is a formula.
        row = {"a": -1234.5, "b": -0.05, "c": -2, "d": "-5+A1 kg", "e": "-A1", "f": "-x"}
        swiss = target | {"formats": {"a": "#,##0.00 €", "b": "0%", "c": "0 kg"}, "locale": "de-CH"}
        line = self.transform([row], swiss).result()["text"].splitlines()[1]
        self.assertEqual(line, "-1'234.50 €;-5%;-2 kg;'-5+A1 kg;'-A1;'-x")
        for change, message in [
            ({"locale": "de-XX"}, "^INVALID: The locale 'de-XX' is unknown"),
            ({"formats": {"sum": "#.##0,00"}}, "^INVALID: The pattern .* is not like"),
            ({"formats": {"summ": "0"}}, "^INVALID: No row has the field 'summ'"),
            ({"formats": {"at": "0"}}, "^BAD_ROW: row 1: 'at' is .* cannot format"),
            ({"formats": None}, "^INVALID: 'with.to.locale' has no effect alone"),
        ]:
            self.assertRegex(self.transform(rows[:1], target | change).failure(), message)

    def test_a_bundle_without_a_zone_takes_that_of_its_schedule(self):
        late = '"2027-01-31T23:30:00Z"'
        to = {"format": "jsonl", "formats": {"at": "dd. HH:mm"}}
        steps = [
            {"id": "made", "transform": {"from": {"rows": [{}]}, "map": f"{{now: string(now()), at: {late}}}", "to": to}},
            {"id": "seen", "set": f'=[string(now()), format date({late}, "dd. HH:mm"), from json(made.text)]'},
        ]
        times = {"cron": "30 0 * * *", "timeZone": "Pacific/Kiritimati", "startsAt": "2099-01-01T00:00"}
        for name, own, offset, shown in (("follows", {}, "+14:00", "01. 13:30"), ("stays", {"timeZone": "Asia/Tokyo"}, "+09:00", "01. 08:30")):
            self.thalweg.api.deploy({f"{name}.bundle.yaml": json.dumps({"name": name, "steps": steps} | own)})
            self.thalweg.apply_schedules(**{name: {"processDefinitionId": name} | times})
            self.thalweg.cli("schedules", "run", name)
            (run,) = wait_for("the run", lambda name=name: self.thalweg.runs(name, state="COMPLETED"))
            (seen,) = self.thalweg.api.search("/v2/variables", processInstanceKey=run["processInstanceKey"], name="seen")
            now, formatted, row = json.loads(seen["value"])
            self.assertEqual([now[-6:], row["now"][-6:], formatted, row["at"]], [offset, offset, shown, shown])

    def test_the_default_of_an_input_has_the_zone_of_the_schedule(self):
        inputs = {"at": {"type": "string", "default": "=string(now())"}, "day": {"type": "date", "default": "=today()"}}
        inner = {"name": "inner", "inputs": inputs, "steps": [{"id": "seen", "set": "=[at, day]"}]}
        outer = inner | {"name": "outer", "steps": [{"id": "called", "call": "inner"}, {"id": "both", "set": "=[[at, day], called.seen]"}]}
        times = {"processDefinitionId": "outer", "cron": "30 0 * * *", "startsAt": "2099-01-01T00:00"}
        self.thalweg.api.deploy({f"{bundle['name']}.bundle.yaml": json.dumps(bundle) for bundle in (inner, outer)})
        # At any hour, one of the two has another day than UTC.
        for name, zone, offset in (("east", "Pacific/Kiritimati", "+14:00"), ("west", "Pacific/Pago_Pago", "-11:00")):
            self.thalweg.apply_schedules(**{name: times | {"timeZone": zone}})
            self.thalweg.cli("schedules", "run", name)
            (run,) = wait_for("the run", lambda name=name: self.thalweg.runs(name, state="COMPLETED"))
            (both,) = self.thalweg.api.search("/v2/variables", processInstanceKey=run["processInstanceKey"], name="both")
            self.assertEqual([(at[-6:], at[:10] == day) for at, day in json.loads(both["value"])], [(offset, True)] * 2)

    def test_a_bundle_has_a_time_zone(self):
        late = '"2027-01-31T23:30:00Z"'
        row = {"from": {"rows": [{}]}, "map": f"{{day: today ( ), at: {late}}}"}
        bundle = {
            "name": "zoned",
            "inputs": {"day": {"type": "date", "default": "=today()"}},
            "steps": [
                {"id": "made", "transform": row | {"to": {"format": "jsonl", "formats": {"at": "dd. HH:mm"}}}},
                {"transform": row | {"map": f"{{at: date and time({late})}}", "to": {"file": "zoned.xlsx"}}},
                {"id": "book", "transform": {"from": {"file": "zoned.xlsx"}}},
            ],
            "outputs": {
                "day": "=day",
                "now": '=[now(), string(now() - duration("PT1H"))]',
                "row": "=from json(made.text)",
                "cell": '=format date(book.rows[1].at, "dd. HH:mm")',
                "kept": '="today()" + {today: function() "!"}.today()',
                "shown": f'${{{{ format date({late}, "dd. HH:mm") }}}}',
                "named": f'=format date(pattern: "dd. HH:mm", date: {late})',
                "own": f'=format date({late}, "dd. HH:mm", "de", "UTC")',
            },
        }
        # At any time, one of them has another date than UTC.
        for zone, shown in (("Pacific/Kiritimati", "01. 13:30"), ("Pacific/Pago_Pago", "31. 12:30")):
            before = datetime.datetime.now(ZoneInfo(zone))
            outputs = self.thalweg.run_bundle(json.dumps(bundle | {"timeZone": zone}))["outputs"]
            days = {str(time.date()) for time in (before, datetime.datetime.now(ZoneInfo(zone)))}
            self.assertLessEqual({outputs["day"], outputs["row"]["day"]}, days)
            self.assertEqual([outputs["shown"], outputs["named"], outputs["row"]["at"], outputs["cell"]], [shown] * 4)
            offsets = [datetime.datetime.fromisoformat(text).utcoffset() for text in outputs["now"]]
            self.assertEqual(offsets, [before.utcoffset()] * 2)
            self.assertEqual([outputs["kept"], outputs["own"]], ["today()!", "31. 23:30"])
        run = self.thalweg.run_bundle(json.dumps(bundle | {"timeZone": "Europe/Berln"}), check=False, day="2027-01-31")
        self.assertIn("'Europe/Berln' is unknown", run["incidents"][0]["errorMessage"])

    def test_the_file_of_a_failed_run_can_be_dropped_again(self):
        self.thalweg.api.deploy({"book.bundle.yaml": BOOKING})
        self.thalweg.apply_schedules(book={"processDefinitionId": "book", "file": {"stableFor": "PT1S"}})
        folder, names = self.drop / "book", [f"{number}.csv" for number in range(6)]

        def deliver(place):
            folder.mkdir(exist_ok=True)
            for name in names:
                (self.drop / "new").write_text(name)
                (self.drop / "new").rename(folder / name)
            wait_for(place, lambda: len(list(folder.glob(f"{place}/*.csv"))) == len(names))

        deliver(".failed")
        reasons = [run["reason"] for run in self.thalweg.runs("book", state="FAILED")]
        self.assertCountEqual(reasons, [f"NOT_FOUND: {name} was not booked" for name in names])
        self.assertIn("0.csv was not booked", next(folder.glob(".failed/*-0.csv.error")).read_text())
        self.assertTrue((self.files / "cleaned").exists())
        self.assertEqual(self.thalweg.api.search("/v2/incidents", processDefinitionId="book"), [])
        (self.files / "ready").touch()
        deliver(".done")
        self.assertEqual(len(self.thalweg.runs("book", state="COMPLETED")), len(names))

    def test_a_run_ends_only_if_nothing_handles_its_error(self):
        self.thalweg.api.deploy({"stop.bundle.yaml": "name: stop\nsteps: [fail: {code: STALE, message: old, end: true}]"})
        run = self.thalweg.run_bundle("name: caller\nsteps: [call: stop]", check=False)
        self.assertEqual((run["state"], run["failure"]["code"], run["incidents"]), ("TERMINATED", "STALE", []))
        run = self.thalweg.run_bundle("name: caller\nsteps: [{call: stop, onError: [{id: a, set: 1}]}]")
        self.assertEqual((run["state"], run["failure"]), ("COMPLETED", None))
        self.thalweg.apply_schedules(stop={"processDefinitionId": "stop", "cron": "0 0 29 2 *", "timeZone": "UTC"})
        self.thalweg.cli("schedules", "run", "stop")
        self.assertEqual([(run["state"], run["reason"]) for run in self.thalweg.runs("stop")], [("FAILED", "STALE: old")])

    def test_a_run_fails_after_a_top_level_handler_that_only_notifies(self):
        bundle = {"name": "told", "steps": [{"file": {"action": "read", "path": "missing"}}]}
        bundle["onError"] = [{"file": {"action": "write", "path": "told", "content": "=error.code"}}]
        last = {"finally": [{"file": {"action": "write", "path": "last", "content": "=error.code"}}]}
        for more in ({}, last):
            run = self.thalweg.run_bundle(json.dumps(bundle | more), check=False)
            self.assertEqual((run["state"], run["failure"]["code"], run["incidents"]), ("TERMINATED", "NOT_FOUND", []))
        self.assertEqual([(self.files / name).read_text() for name in ("told", "last")], ["NOT_FOUND"] * 2)

    def test_a_folder_is_deleted_without_what_its_links_point_to(self):
        def delete(path, **arguments):
            return Job(self.thalweg, "file", {"action": "delete", "path": path, "recursive": True} | arguments)

        for name in ("scratch/a/.b/c", "precious/c"):
            (self.files / name).parent.mkdir(parents=True)
            (self.files / name).touch()
        (self.files / "scratch/a/link").symlink_to(self.files / "precious")
        self.assertRegex(delete("scratch", recursive=False).failure(), "^FILE")
        self.assertRegex(delete("precious/").failure(), "^INVALID: .* does not end in a name")
        self.assertRegex(delete(str(self.files)).failure(), "^NOT_ALLOWED: .* is an allowed folder")
        self.assertEqual([delete("scratch").result()["existed"] for _ in range(2)], [True, False])
        self.assertTrue((self.files / "precious/c").exists())
