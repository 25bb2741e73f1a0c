"""The `mail` job against aiosmtpd."""

import collections
import datetime
import json
import random
import unittest
import urllib.parse
import zoneinfo

from database_jobs import Job, deploy_models
from harness import LONG, PROJECT, SEED, long, start_thalweg, temporary_folder, wait_for
from mail_servers import PASSWORD, USER, Proxy, SMTPServer, TokenServer, runner_peak_megabytes

SEND = "name: send\ninputs: {mail: object}\nsteps: [{id: sent, mail: {%s}}]\noutputs: {sent: =sent}\n"


class SendingCase(unittest.TestCase):
    options = ()

    @classmethod
    def setUpClass(cls):
        cls.smtp = SMTPServer(cls.addClassCleanup)
        cls.thalweg = start_thalweg(cls.addClassCleanup, options=cls.options)
        cls.connect("office", cls.smtp.settings())

    @classmethod
    def connect(cls, name, settings, secrets=None):
        secrets = {"password": PASSWORD} if secrets is None else secrets
        cls.thalweg.set_connection(name, "smtp", settings, secrets)


class Sending(SendingCase):
    def run_job(self, connection="office", **arguments):
        arguments["connection"] = connection
        step = ", ".join(f"{name}: =mail.{name}" for name in arguments)
        return self.thalweg.run_bundle(SEND % step, check=False, mail=arguments)

    def send(self, **arguments):
        run = self.run_job(**arguments)
        self.assertEqual(run["state"], "COMPLETED", run)
        return run["outputs"]["sent"]

    def failure(self, **arguments):
        run = self.run_job(**arguments)
        self.assertTrue(run.get("incidents"), run)
        return run["incidents"][0]["errorMessage"]

    def received(self, prefix):
        (mail,) = self.smtp.mails(prefix)
        return self.smtp.message(mail)

    def test_a_mail_with_everything(self):
        content = random.Random(SEED).randbytes(57 * 4096 + 1)
        (self.thalweg.files / "Rechnung März.pdf").write_bytes(content)
        (self.thalweg.files / "empty.txt").touch()
        self.thalweg.api.call("PUT", "/thalweg/v1/objects/assets/logo.png", b"a logo", "image/png")
        text = "Grüße = 1 \n.\n..two\n\ttab\n" + "long ." * 300 + "\nend"
        long_name = "ä" * 100 + ".csv"
        result = self.send(
            to=["Müller, Jörg <all@müller.example>", '"Ada (\\"x\\")" <ada@example.com>'],
            cc="cc@example.com",
            bcc=["hidden@example.com", "cc@example.com"],
            replyTo="help@example.com",
            subject="Rechnung für " + "Müller & Söhne 😀 " * 6 + "!",
            text=text,
            html='<p>Hi <img src="cid:logo"></p>',
            attachments=[
                "Rechnung März.pdf",
                {"path": "empty.txt", "name": long_name},
                {"path": "object://assets/logo.png", "contentId": "logo"},
            ],
            inReplyTo="<1@example.com>",
        )
        everybody = ["all@xn--mller-kva.example", "ada@example.com", "cc@example.com", "hidden@example.com"]
        self.assertEqual(result["accepted"], everybody)
        (mail,) = self.smtp.mails("all@")
        self.assertEqual((mail["from"], mail["to"]), ("office@example.com", everybody))
        self.assertEqual((mail["isSecure"], mail["login"]), (True, "PLAIN"))
        self.assertEqual(result["response"], f"OK queued as {mail['number']}")
        raw, message = self.smtp.raw(mail), self.smtp.message(mail)
        self.assertTrue(raw.isascii() and b"hidden" not in raw)
        self.assertEqual(message["Message-ID"], result["messageId"])
        self.assertEqual(message["From"], "Büro <office@example.com>")
        self.assertEqual([to.display_name for to in message["To"].addresses], ["Müller, Jörg", 'Ada ("x")'])
        self.assertEqual((message["Reply-To"], message["In-Reply-To"]), ("help@example.com", "<1@example.com>"))
        self.assertEqual(message["Subject"], "Rechnung für " + "Müller & Söhne 😀 " * 6 + "!")
        self.assertEqual(message.get_body(["plain"]).get_content().replace("\r\n", "\n"), text)
        parts = [(part.get_content_type(), part.get_filename()) for part in message.walk()]
        expected = [("multipart/mixed", None), ("multipart/alternative", None), ("text/plain", None)]
        expected += [("multipart/related", None), ("text/html", None), ("image/png", "logo.png")]
        self.assertEqual(parts, expected + [("application/pdf", "Rechnung März.pdf"), ("text/csv", long_name)])
        contents = [part.get_payload(decode=True) for part in message.walk() if part.get_filename()]
        self.assertEqual(contents, [b"a logo", content, b""])

    def test_values_add_no_header_and_no_markup(self):
        bundle = """
            name: hostile
            inputs: {value: string}
            steps:
              - mail:
                  connection: office
                  to: hostile@example.com
                  subject: "Order ${{ value }}"
                  text: =value
                  html: '<p title="${{ value }}">${{ value }}</p>'
                  attachments: [{path: a.txt, name: =value}]
              - mail: {connection: office, to: alone@example.com, html: "${{ value }}"}
        """
        (self.thalweg.files / "a.txt").write_text("a")
        value = '1\r\nBcc: x@example.com\r\n.\r\nQUIT\r\n"><b>&\' =?utf-8?q?=0A?='
        self.thalweg.run_bundle(bundle.replace("\n            ", "\n"), value=value)
        message = self.received("hostile")
        self.assertEqual(message["Subject"], "Order " + value.replace("\r\n", " "))
        self.assertFalse(any("Bcc" in part for part in message.walk()))
        self.assertEqual(message.get_body(["plain"]).get_content(), value)
        escaped = value.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;")
        escaped = escaped.replace('"', "&quot;").replace("'", "&#39;")
        self.assertEqual(message.get_body(["html"]).get_content(), f'<p title="{escaped}">{escaped}</p>')
        self.assertEqual(self.received("alone").get_content(), escaped)

    def test_bad_arguments_send_nothing(self):
        (self.thalweg.files / "a.txt").write_text("a")
        to = "never@example.com"
        for arguments, complaint in [
            ({"to": to + "\r\nBcc: x@example.com"}, "not one address"),
            ({"to": f"A <{to}>, B <x@example.com>"}, "not one address"),
            ({"to": f'"A" <{to}>, "B" <x@example.com>'}, "not one address"),
            ({"to": [to, None]}, "not one address"),
            ({"to": []}, "no recipient"),
            ({"to": "", "bcc": to}, "not one address"),
            ({"to": None, "bcc": to}, "'with.to' is null"),
            ({"to": to, "from": "nobody"}, "not one address"),
            ({"to": to, "inReplyTo": "<a>\r\nBcc: x"}, "one identifier"),
            ({"to": to, "attachments": [{"path": "a.txt", "contentType": "a/b\r\nX: y"}]}, "contentType"),
            ({"to": to, "attachments": ["missing.pdf"]}, "NOT_FOUND"),
        ]:
            with self.subTest(arguments):
                self.assertIn(complaint, self.failure(**arguments))
        self.assertEqual(self.smtp.mails("never"), [])

    def test_a_sender_of_its_own_and_empty_copies(self):
        self.send(to="own@example.com", cc="", bcc=[None, " "], replyTo="", **{"from": "Sales <sales@shop.example>"})
        (mail,) = self.smtp.mails("own@")
        message = self.smtp.message(mail)
        self.assertEqual((mail["from"], mail["to"]), ("sales@shop.example", ["own@example.com"]))
        self.assertEqual([message[name] for name in ("From", "Cc", "Reply-To")], ["Sales <sales@shop.example>", None, None])

    def test_the_greeting_has_a_full_name_or_an_address(self):
        self.connect("named", self.smtp.settings(ehloName="runner.example.com"))
        self.send(to="greeted1@example.com")
        self.send(to="greeted2@example.com", connection="named")
        usual, named = (mail["greeting"] for mail in self.smtp.mails("greeted"))
        self.assertRegex(usual, r"^(\[127\.0\.0\.1\]|[\w-]+(\.[\w-]+)+)$")
        self.assertEqual(named, "runner.example.com")

    def test_a_value_in_a_file_name_stays_one_name(self):
        cases = {
            "a/invoice-${{ id }}.txt": "a/invoice-2026%2F17.txt",
            "b/${{ id }}.txt": "b/2026%2F17.txt",
            "c-${{ id }}/${{ id }}-${{ id }}": "c-2026%2F17/2026%2F17-2026%2F17",
            "d/${{ id }}/x.txt": "d/2026/17/x.txt",
            "e/${{ id }}": "e/2026/17",
            "${{ id }}.txt": "2026/17.txt",
            '="f/" + id + ".txt"': "f/2026/17.txt",
            'g/${{ "x/" + id }}.txt': "g/x/2026/17.txt",
            "h/${{ subPath }}.txt": "h/2026/17.txt",
            "i/${{ trigger.name }}.txt": "i/2026/17.txt",
        }
        steps = [{"file": {"action": "write", "path": path, "content": "x"}} for path in cases]
        attachments = ["a/invoice-${{ id }}.txt", {"path": "b/${{ id }}.txt", "name": "Invoice ${{ id }}.txt"}]
        steps.append({"mail": {"connection": "office", "to": "named@example.com", "attachments": attachments}})
        bundle = {"name": "names", "inputs": {"id": "string", "subPath": "string", "trigger": "object"}, "steps": steps}
        self.thalweg.run_bundle(json.dumps(bundle), id="2026/17", subPath="2026/17", trigger={"name": "2026/17"})
        self.assertEqual([path for path in cases.values() if not (self.thalweg.files / path).is_file()], [])
        names = [part.get_filename() for part in self.received("named@").iter_attachments()]
        self.assertEqual(names, ["invoice-2026%2F17.txt", "Invoice 2026_17.txt"])

    def test_templates(self):
        (self.thalweg.files / "mail.txt").write_text("Dear {{name}}, {{number(total)}}")
        self.thalweg.api.call("PUT", "/thalweg/v1/objects/assets/mail.html", b"<p>{{name}}</p>", "text/html")
        arguments = {"textTemplate": "mail.txt", "htmlTemplate": "object://assets/mail.html", "locale": "de-DE"}
        self.send(to="filled@example.com", data={"name": "<M & S>", "total": 1234.5}, **arguments)
        bodies = [part.get_content() for part in self.received("filled").iter_parts()]
        self.assertEqual(bodies, ["Dear <M & S>, 1.234,5", "<p>&lt;M &amp; S&gt;</p>"])
        self.assertRegex(self.failure(to="filled@example.com", data={"name": "a"}, **arguments), "TEMPLATE.*total")

    def test_recipients(self):
        deploy_models(self.thalweg)
        arguments = {"connection": "office", "to": ["partly@example.com", "gone@example.com", "jörg@example.com"]}
        job = Job(self.thalweg, "mail", arguments, retries=3)
        self.assertRegex(job.failure(), r"^PARTLY_SENT: .* gone@example.com \(550 5.1.1 No such user\).* 2 of 3")
        arguments["to"][1] = "partly-corrected@example.com"
        self.thalweg.cli("variables", "set", job.record()["elementInstanceKey"], json.dumps({"with": arguments}), "--local")
        self.assertCountEqual(job.retry().result()["accepted"], arguments["to"])
        expected = [["partly@example.com", "jörg@example.com"], ["partly-corrected@example.com"]]
        self.assertEqual([mail["to"] for mail in self.smtp.mails("partly")], expected)
        many = [f"many{number}@example.com" for number in range(230)]
        self.assertEqual(self.send(bcc=many)["accepted"], many)
        self.assertEqual([name for mail in self.smtp.mails("many") for name in mail["to"]], many)
        # The server refuses the second batch.
        rationed = [f"rationed{number}@example.com" for number in range(102)]
        job = Job(self.thalweg, "mail", {"connection": "office", "bcc": rationed})
        self.assertRegex(job.failure(), r"^PARTLY_SENT: .* rationed100@example.com \(421 .* 100 of 102")
        job.retry().result()
        self.assertEqual([name for mail in self.smtp.mails("rationed") for name in mail["to"]], rationed)

    def test_a_deferred_recipient_delays_the_mail_for_all(self):
        step = "mail: {connection: office, to: [patient@example.com, greylisted@example.com]}, retry: {delay: 10ms}"
        self.thalweg.run_bundle(f"name: deferred\nsteps: [{{{step}}}]")
        recipients = [mail["to"] for mail in self.smtp.mails("patient")]
        self.assertEqual(recipients, [["patient@example.com", "greylisted@example.com"]])

    def test_a_session_that_the_server_has_ended_costs_no_attempt(self):
        names = ["last", "hangs-up", "tires", "falls-silent", "afterwards"]
        # The timeout is below the minute that a new session's server gets for a response.
        steps = [{"mail": {"connection": "office", "to": f"{name}@example.com"}, "timeout": "50s"} for name in names]
        self.thalweg.run_bundle(json.dumps({"name": "ended", "steps": steps}))
        self.assertEqual(len({mail["session"] for name in names for mail in self.smtp.mails(name)}), len(names))

    def test_logins_and_tls(self):
        for port, changes, expected in [
            ("tls", {}, (True, "LOGIN")),
            ("old", {"tls": "false"}, (False, "CRAM-MD5")),
            ("plain", {"tls": "false", "user": None}, (False, None)),
        ]:
            self.connect(port, self.smtp.settings(port, **changes), {} if port == "plain" else None)
            self.send(connection=port, to=f"via-{port}@example.com")
            self.assertEqual([(mail["isSecure"], mail["login"]) for mail in self.smtp.mails(f"via-{port}")], [expected])
        self.assertIn("accepted the login", self.thalweg.cli("connections", "test", "office").stdout)
        (self.thalweg.files / "large.bin").write_bytes(bytes(100_000))
        self.assertIn("TOO_LARGE", self.failure(connection="plain", to="a@example.com", attachments=["large.bin"]))

    def test_unsafe_servers_get_nothing(self):
        for settings, password, complaint in [
            (self.smtp.settings("plain"), PASSWORD, "does not offer STARTTLS"),
            (self.smtp.settings(ca=None), PASSWORD, "is not trusted"),
            (self.smtp.settings(url=f"smtp://127.0.0.2:{self.smtp.ports['plain']}"), PASSWORD, "NOT_ALLOWED"),
            (self.smtp.settings(), "wrong-password", "LOGIN"),
        ]:
            with self.subTest(complaint):
                self.connect("unsafe", settings, {"password": password})
                message = self.failure(connection="unsafe", to="unsafe@example.com")
                self.assertIn(complaint, message)
                self.assertNotIn(password, message)
        self.assertEqual(self.smtp.mails("unsafe"), [])

    def test_bad_settings_are_refused(self):
        for changes, complaint in [
            ({"url": "smtp://ada:secret@localhost"}, "without a login"),
            ({"from": "nobody"}, "one address"),
            ({"ehloName": "two words"}, "runner.example.com"),
            ({"tls": "no"}, "true or false"),
            ({"user": None}, "needs the setting 'user'"),
            ({"host": "a"}, "'host' is unknown"),
        ]:
            with self.subTest(changes), self.assertRaisesRegex(AssertionError, complaint):
                self.connect("bad", self.smtp.settings(**changes))

    def test_oauth2_renews_a_refused_token(self):
        tokens = TokenServer(self.addCleanup)
        tokens.queue.append("revoked-token")
        secrets = {"clientSecret": "client-secret", "refreshToken": "1//refresh"}
        self.connect("oauth", self.smtp.settings(**tokens.settings), secrets)
        self.send(connection="oauth", to="oauth@example.com")
        self.assertEqual(self.smtp.mails("oauth")[0]["login"], "XOAUTH2")
        self.assertEqual(tokens.forms, [{"grant_type": "refresh_token", "refresh_token": "1//refresh"}] * 2)

    def test_oauth2_says_why_no_token_is_issued(self):
        tokens = TokenServer(self.addCleanup)
        tokens.queue += [{"error": "invalid_client", "error_description": "The secret client-secret\r\nhas expired"}] * 9
        self.connect("expired", self.smtp.settings(**tokens.settings), {"clientSecret": "client-secret"})
        message = self.failure(connection="expired", to="expired@example.com")
        self.assertRegex(message, r"invalid_client.*The secret \*+ has expired")

    def send_many(self, connection, prefix, count):
        bundle = {"name": prefix, "inputs": {"names": "list"}}
        mail = {"connection": connection, "to": "${{ item }}@example.com", "subject": "=item", "text": "Hello"}
        step = {"mail": mail, "timeout": "2s", "onError": [{"id": "ignored", "set": 0}]} if prefix == "mutated" else {"mail": mail}
        bundle["steps"] = [{"each": "names", "concurrency": 20, "steps": [step]}]
        return self.thalweg.run_bundle(json.dumps(bundle), names=[f"{prefix}{number}" for number in range(count)])

    def test_many_mails_share_few_connections(self):
        count = 1_000 if LONG else 40
        self.send_many("office", "bulk", count)
        mails = self.smtp.mails("bulk")
        self.assertEqual(len(mails), count)
        self.assertEqual(len({self.smtp.message(mail)["Message-ID"] for mail in mails}), count)
        self.assertLessEqual(len({mail["session"] for mail in mails}), 3)

    @long
    def test_mutated_replies_do_not_crash_the_runner(self):
        proxy, chance = Proxy(self.addCleanup, self.smtp.ports["plain"]), random.Random(SEED)

        def mutate(data):
            place = chance.randrange(len(data) - 2)
            junk = chance.choice([b"", b"\xff", b"-", b"\r\n", b"9" * 30, b" =", b"\0"])
            return data if chance.random() < 0.8 else data[:place] + junk + data[-2:]

        proxy.rewrite = mutate
        settings = self.smtp.settings(url=f"smtp://127.0.0.1:{proxy.port}", tls="false", user=None, maxConnections=20)
        self.connect("mutated", settings, {})
        self.assertEqual(self.send_many("mutated", "mutated", 200)["state"], "COMPLETED")
        self.assertTrue(self.smtp.mails("mutated"))
        self.assertNotRegex(self.thalweg.log(), "Fatal error|signal")

    @long
    def test_a_large_attachment_needs_little_memory(self):
        content = random.Random(SEED).randbytes(1_000_000) * 100
        (self.thalweg.files / "huge.bin").write_bytes(content)
        self.send(to="warm@example.com")
        before = runner_peak_megabytes(self.thalweg)
        self.send(to="huge@example.com", attachments=["huge.bin"])
        self.assertLess(runner_peak_megabytes(self.thalweg) - before, 15)
        self.assertTrue(next(self.received("huge").iter_attachments()).get_content() == content)


class AlarmMail(unittest.TestCase):
    @long
    def test_channels(self):
        smtp = SMTPServer(self.addCleanup)
        login = f"{USER}:{urllib.parse.quote(PASSWORD)}"
        channels = {
            "settings": {"url": smtp.settings()["url"], "user": USER, "password": PASSWORD},
            "url": {"url": f"smtps://{login}@localhost:{smtp.ports['tls']}/node.example.com"},
            "plain": {"url": smtp.settings("plain")["url"]},
        }
        for name, channel in channels.items():
            recipients = [f"{name}@example.com", "gone@example.com", f"greylisted-{name}@example.com"]
            channel |= {"name": name, "type": "mail", "from": "a@example.com", "to": recipients}
            channel |= {"caFile": str(smtp.certificate), "timeoutSeconds": 60, "match": ["test"]}
        file = temporary_folder(self.addCleanup) / "alarms.json"
        file.touch(mode=0o600)
        file.write_text(json.dumps({"allowedNetworks": ["127.0.0.1"], "channels": list(channels.values())}))
        thalweg = start_thalweg(self.addCleanup, options=["--alarms", str(file)], runner=False)
        for name in ("settings", "url"):
            thalweg.cli("alarms", "test", name)
            mail = smtp.mails(name)[0]
            self.assertEqual((mail["to"], mail["isSecure"]), ([f"{name}@example.com"], True))
            self.assertIn("Next step:", smtp.message(mail).get_content())
        self.assertIn("STARTTLS", thalweg.cli("alarms", "test", "plain", check=False).stderr)


class StatusReports(SendingCase):
    """One mail for each customer on Bavarian working days at 07:30, while the mail server misbehaves."""

    options = ("--test-clock",)

    def test_across_daylight_saving_and_holidays(self):
        customers = [f"customer{number}" for number in range(47 if LONG else 7)]
        customers += ["unconfirmed1", "unconfirmed2", "gone"]
        mail = {"connection": "office", "to": "${{ item }}@example.com", "subject": "=schedule.scheduledAt"}
        steps = [{"each": "customers", "concurrency": 50, "steps": [{"mail": mail, "retry": {"delay": "10ms"}}]}]
        bundle = {"name": "report", "inputs": {"customers": "list", "schedule": "object"}, "steps": steps}
        self.thalweg.api.deploy({"report.bundle.yaml": json.dumps(bundle)})
        self.thalweg.cli("schedules", "apply", PROJECT / "docs/examples/schedules/calendars.yaml")

        def set_clock(time):
            seconds = datetime.datetime.fromisoformat(time).timestamp()
            self.thalweg.api.call("PUT", "/v2/clock", {"timestamp": int(seconds * 1000)})

        search = self.thalweg.api.search

        # 2093 has the calendar of 2026, with clock changes on 29 March and 25 October, but Easter on 12 April.
        days = ["03-27T06", "03-30T05", "04-09T05", "04-14T05", "10-23T05", "10-26T06"]
        instants = [f"2093-{day}:30:00Z" for day in days]
        schedule = {"processDefinitionId": "report", "cron": "30 7 * * *", "timeZone": "Europe/Berlin"}
        schedule |= {"calendar": "de-by", "overlap": "allow", "variables": {"customers": customers}}
        for number, instant in enumerate(instants):
            if number % 2 == 0:
                set_clock(instant[:11] + "00:00:00Z")
                self.thalweg.apply_schedules(**{f"report{number}": schedule | {"endsAt": instants[number + 1]}})
            set_clock(instant)
            expected = (number + 1) * (len(customers) - 1) + 2
            wait_for(f"the mails of {instant}", lambda count=expected: len(self.smtp.mails()) >= count)
            wait_for("the incident", lambda count=number + 1: len(search("/v2/incidents")) == count)
            # The clock must not leap past the lease of a job.
            wait_for("the jobs", lambda count=expected - 2: len(search("/v2/jobs", state="COMPLETED")) == count)

        identifiers = collections.defaultdict(list)
        for message in map(self.smtp.message, self.smtp.mails()):
            identifiers[message["Subject"], message["To"]].append(message["Message-ID"])
        everybody = [f"{name}@example.com" for name in customers[:-1]]
        berlin = zoneinfo.ZoneInfo("Europe/Berlin")
        instants = [datetime.datetime.fromisoformat(instant).astimezone(berlin).isoformat() for instant in instants]
        self.assertEqual(set(identifiers), {(instant, name) for instant in instants for name in everybody})
        repeated = {key: len(set(all)) for key, all in identifiers.items() if len(all) > 1}
        self.assertEqual(repeated, {(instants[0], name): 1 for name in everybody[-2:]})
        self.assertEqual(len({all[0] for all in identifiers.values()}), len(identifiers))
        for incident in search("/v2/incidents"):
            self.assertRegex(incident["errorMessage"], "SMTP_550: .* rejected gone@example.com")
