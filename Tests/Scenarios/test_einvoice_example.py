"""The example from a mailbox to DATEV, with the commands of its page."""

import json
import re
import subprocess
import unittest
from email.message import EmailMessage
from email.policy import SMTP

from einvoices import copy_sources
from harness import PROJECT, start_thalweg, temporary_folder, wait_for
from mail_servers import PASSWORD, Dovecot

EXAMPLE = PROJECT / "docs/examples/incoming-invoices"


class IncomingInvoices(unittest.TestCase):
    def setUp(self):
        self.dovecot = Dovecot(self.addCleanup)
        self.thalweg = start_thalweg(self.addCleanup, options=["--runner-trust", str(self.dovecot.certificate)])
        mailbox = {"url": f"imaps://localhost:{self.dovecot.tls_port}", "user": "invoices"}
        self.thalweg.set_connection("invoices", "imap", mailbox, {"password": PASSWORD})
        script = re.search(r"```sh\n(.*?)```", (EXAMPLE / "README.md").read_text(), re.DOTALL)[1]
        script = script.replace("install $name", f"install ${{name/einvoice/{copy_sources(temporary_folder(self.addCleanup))}}}")
        done = subprocess.run(
            ["bash", "-ec", f'thalweg() {{ "$0" "$@"; }}\n{script}', self.thalweg.binary],
            cwd=EXAMPLE,
            env=self.thalweg.environment | {"THALWEG_URL": self.thalweg.api.url},
            capture_output=True,
            text=True,
            check=False,
        )
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.seen = set()

    def sample(self, **inputs):
        self.thalweg.run_bundle((EXAMPLE / "sample-invoice.bundle.yaml").read_text(), **inputs)
        return self.thalweg.cli("objects", "get", "samples/invoice.xml").stdout

    def mail(self, *attachments):
        """Returns the task that it leads to."""
        message = EmailMessage(SMTP)
        message["From"], message["Subject"], message["Message-ID"] = "ada@example.com", "Invoice", f"<{len(self.seen)}@example.com>"
        message.set_content("Attached.")
        for number, xml in enumerate(attachments):
            message.add_attachment(xml.encode(), "application", "xml", filename=f"{number}.XML")
        with self.dovecot.client("invoices") as client:
            client.append("INBOX", None, None, message.as_bytes())
        return self.next_task()

    def next_task(self):
        def new():
            self.assertEqual(self.thalweg.api.search("/v2/incidents"), [])
            return [task for task in self.thalweg.api.search("/v2/user-tasks") if task["userTaskKey"] not in self.seen]

        (task,) = wait_for("a task", new)
        self.seen.add(task["userTaskKey"])
        return task

    def answer(self, task, **variables):
        self.assertEqual(task["candidateGroups"], ["purchasing"])
        self.thalweg.api.call("POST", f"/v2/user-tasks/{task['userTaskKey']}/completion", {"variables": variables})

    def assert_stopped(self, task, pattern):
        self.assertEqual(task["candidateGroups"], ["bookkeeping"])
        (reason,) = self.thalweg.api.search("/v2/variables", processInstanceKey=task["processInstanceKey"], name="reason")
        self.assertRegex(reason["value"], pattern)

    def batches(self):
        return [json.loads(line) for line in self.thalweg.cli("objects", "list", "datev", "--json").stdout.splitlines()]

    def test_an_invoice_is_booked_once_and_only_with_the_known_account(self):
        invoice = self.sample()
        self.assert_stopped(self.mail(self.sample(iban="DE89370400440532013000")), "DE89370400440532013000 is new")
        self.assert_stopped(self.mail(invoice.replace("DE123456789", "DE999999999")), "not known")
        self.assert_stopped(self.mail(invoice.replace(">345.00<", ">354.00<")), "BR-CO-15")
        self.assertEqual(self.mail("<terms/>")["elementId"], "review")
        self.answer(self.mail(invoice), approved=False, comment="Not ordered")
        self.assert_stopped(self.next_task(), "rejected: Not ordered")

        waiting = self.mail("<terms/>", invoice)
        self.assert_stopped(self.mail(invoice), "R-2027/17 of Müller & Söhne GmbH has come before")
        self.assertEqual(self.batches(), [])
        self.answer(waiting, approved=True)
        self.answer(self.mail(self.sample(kind="credit-note", number="G 1")), approved=True)
        wait_for("two batches", lambda: len(self.batches()) == 2)
        bookings = []
        for batch in self.batches():
            self.thalweg.cli("objects", "get", f"datev/{batch['name']}", "--output", batch["name"])
            rows = (self.thalweg.root / batch["name"]).read_text("cp1252").splitlines()[2:]
            bookings += [";".join(row.split(";")[:11]).replace('"', "") for row in rows]
        expected = ["107,00;H;;;;;70001;4900;8;0401;R-2027/17", "238,00;H;;;;;70001;4900;9;0401;R-2027/17"]
        expected += ["107,00;S;;;;;70001;4900;8;0401;G-1", "238,00;S;;;;;70001;4900;9;0401;G-1"]
        self.assertCountEqual(bookings, expected)


if __name__ == "__main__":
    unittest.main()
