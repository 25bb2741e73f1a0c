"""The file job's OpenPGP actions, judged by Sequoia's sqop, which shares no code with GnuPG."""

import json
import random
import re
import subprocess
import time

from file_jobs import FileCase
from harness import SEED, program, wait_for

CONTENT = random.Random(SEED).randbytes(200_000)
PASSPHRASE = "seven pairs of öld boots"
DAY = 86_400


class OpenPGP(FileCase):
    @classmethod
    def sqop(cls, *arguments, input=b""):
        command = [program("sqop"), *arguments]
        return subprocess.run(command, input=input, cwd=cls.thalweg.root, stdout=subprocess.PIPE, check=True).stdout

    @classmethod
    def keep(cls, name, key):
        (cls.thalweg.root / f"{name}.key").write_bytes(key)
        (cls.thalweg.root / f"{name}.pub").write_bytes(cls.sqop("extract-cert", input=key))

    @classmethod
    def connect(cls, name, partner=(), own=(), **secrets):
        def joined(names, extension):
            return "".join((cls.thalweg.root / f"{each}.{extension}").read_text() for each in names)

        settings = {"publicKey": joined(partner, "pub")} if partner else {}
        cls.thalweg.set_connection(name, "pgp", settings, secrets | ({"privateKey": joined(own, "key")} if own else {}))

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        for name in ("we", "bank", "stranger"):
            cls.keep(name, cls.sqop("generate-key", f"{name} <{name}@example.com>"))
        cls.connect("bank", ["bank"], ["we"])

    def gpg(self, *arguments, age=0, input=b""):
        """Makes what sqop cannot: keys that expire, a passphrase, and compression."""
        home = self.thalweg.root / "gnupg"
        if not home.exists():
            home.mkdir(mode=0o700)
            (home / "gpg-agent.conf").write_text("s2k-count 65536\n")
            self.addClassCleanup(subprocess.run, ["gpgconf", "--homedir", home, "--kill", "gpg-agent"], check=True)
        clock = ["--faked-system-time", str(int(time.time()) - age)]
        command = ["gpg", "--homedir", home, "--batch", "--pinentry-mode", "loopback", *clock, *arguments]
        return subprocess.run(command, input=input, cwd=self.thalweg.root, capture_output=True, check=True).stdout

    def make_key(self, name, days_left, passphrase=""):
        """Only its subkey, which encrypts, expires."""
        unlock = ["--passphrase", passphrase]
        self.gpg(*unlock, "--quick-generate-key", f"<{name}@example.com>", "ed25519", "sign", "never", age=100 * DAY)
        listing = self.gpg("--with-colons", "--list-keys", f"<{name}@example.com>").decode()
        fingerprint = next(line.split(":")[9] for line in listing.splitlines() if line.startswith("fpr"))
        self.gpg(*unlock, "--quick-add-key", fingerprint, "cv25519", "encr", f"{100 + days_left}d", age=100 * DAY)
        self.keep(name, self.gpg(*unlock, "--armor", "--export-secret-keys", fingerprint))
        return fingerprint

    def run_job(self, action, content, connection="bank", **arguments):
        return self.file(action, connection=connection, path=self.put("input", content), **arguments)

    def output(self, action, content, to="output", **arguments):
        """The signer, and what was written."""
        return self.run_job(action, content, to=to, **arguments).result()["signer"], (self.files / to).read_bytes()

    def refuses(self, pattern, action, content, **arguments):
        self.put("refused/file", b"as before")
        self.assertRegex(self.run_job(action, content, to="refused/file", **arguments).failure(), pattern)
        self.assertEqual(self.tree("refused"), {"file": b"as before"})

    def message(self, *signers, to="we"):
        signing = [word for signer in signers for word in ("--sign-with", f"{signer}.key")]
        return self.sqop("encrypt", "--no-armor", *signing, f"{to}.pub", input=CONTENT)

    def test_the_partner_decrypts_and_verifies(self):
        for to, start in (("file.pgp", b""), ("file.asc", b"-----BEGIN PGP MESSAGE")):
            signer, message = self.output("encrypt", CONTENT, to)
            self.assertEqual(message.startswith(b"-----"), bool(start))
            checks = ["--verify-with", "we.pub", "--verifications-out", f"{to}.verified"]
            self.assertEqual(self.sqop("decrypt", *checks, "bank.key", input=message), CONTENT)
            self.assertIn(signer, (self.thalweg.root / f"{to}.verified").read_text().split())
        self.connect("two", ["bank", "stranger"])
        signer, message = self.output("encrypt", b"", connection="two")
        self.assertEqual([signer, *(self.sqop("decrypt", f"{name}.key", input=message) for name in ("bank", "stranger"))], [None, b"", b""])

    def test_a_message_of_the_partner_is_decrypted(self):
        signer, content = self.output("decrypt", self.message("bank"))
        self.assertEqual(content, CONTENT)
        self.assertIn(f"publicKey {signer}", self.thalweg.cli("connections", "test", "bank").stdout)
        self.assertEqual(self.output("decrypt", self.message("stranger"), verify=False), (None, CONTENT))
        marked = b"\xef\xbb\xbf" + self.sqop("armor", input=self.message("bank"))
        self.assertEqual(self.output("decrypt", marked), (signer, CONTENT))

    def test_nothing_is_published_before_the_check_has_passed(self):
        whole = self.message("bank")
        changed = whole[:-30] + bytes([whole[-30] ^ 1]) + whole[-29:]
        only_signed = self.sqop("inline-sign", "--no-armor", "bank.key", input=CONTENT)
        for pattern, message in (
            ("^BAD_CONTENT.*damaged", changed),
            ("^BAD_CONTENT.*damaged", whole[:-100]),
            ("^BAD_CONTENT.*damaged", self.message() + only_signed),
            ("^BAD_CONTENT.*not one OpenPGP message", b"a,b\n1,2\n"),
            ("^BAD_CONTENT.*is not encrypted", only_signed),
            ("^BAD_CONTENT.*for another key", self.message("bank", to="stranger")),
            ("^UNTRUSTED.*is not signed.*verify: false", self.message()),
            ("^UNTRUSTED.*unknown key", self.message("stranger")),
            ("^UNTRUSTED.*your own key", self.message("we")),
        ):
            with self.subTest(pattern):
                self.refuses(pattern, "decrypt", message)
        self.refuses("^BAD_CONTENT.*damaged", "decrypt", changed, verify=False)
        old = self.gpg("--recipient-file", "we.pub", "--rfc2440", "--cipher-algo", "AES", "--encrypt", input=b"pay")
        self.refuses("^BAD_CONTENT.*no integrity protection", "decrypt", old, verify=False)
        packed = self.gpg("--recipient-file", "we.pub", "--compress-algo", "zlib", "--encrypt", input=bytes(3 << 20))
        self.refuses("^TOO_LARGE.*maxMegabytes", "decrypt", packed, verify=False, maxMegabytes=2)

    def test_the_partner_verifies_signatures(self):
        signer, signature = self.output("sign", CONTENT)
        (self.thalweg.root / "signature").write_bytes(signature)
        self.assertIn(signer.encode(), self.sqop("verify", "signature", "we.pub", input=CONTENT))
        for style, content in (("inline", CONTENT), ("clear", "Müller & Söhne\n- 5 €".encode())):
            _, message = self.output("sign", content, style=style)
            self.assertEqual(self.sqop("inline-verify", "we.pub", input=message).rstrip(), content.rstrip())

    def test_signatures_of_the_partner_are_verified(self):
        signature = self.put("input.sig", self.sqop("sign", "bank.key", input=CONTENT))
        result = self.run_job("verify", CONTENT, signature=signature).result()
        inline = self.sqop("inline-sign", "bank.key", input=CONTENT)
        self.assertEqual(self.output("verify", inline), (result["signer"], CONTENT))
        self.assertEqual(self.output("verify", CONTENT, "copy", signature=signature), (result["signer"], CONTENT))
        self.refuses("^UNTRUSTED.*was changed", "verify", CONTENT + b"!", signature=signature)
        self.refuses("^BAD_CONTENT.*no detached signature", "verify", b"other", signature=self.put("inline", inline))
        self.refuses("^UNTRUSTED.*is not signed", "verify", self.gpg("--store", input=CONTENT))
        self.refuses("^BAD_CONTENT.*is encrypted", "verify", self.message("bank"))

    def test_a_signature_of_an_expired_or_revoked_key_does_not_count(self):
        unlock = ["--passphrase", ""]
        for name, life in (("past", "1d"), ("lost", "never")):
            user = f"<{name}@example.com>"
            self.gpg(*unlock, "--quick-generate-key", user, "ed25519", "sign", life, age=9 * DAY)
            message = self.gpg("--local-user", user, "--sign", age=9 * DAY - 3_600, input=b"pay")
            if name == "lost":
                (revocation,) = (each for each in (self.thalweg.root / "gnupg").rglob("*.rev") if user in each.read_text())
                self.gpg("--import", input=revocation.read_bytes().replace(b":-----BEGIN", b"-----BEGIN"))
            (self.thalweg.root / f"{name}.pub").write_bytes(self.gpg("--armor", "--export", user))
            self.connect("gone", [name])
            self.refuses("^UNTRUSTED.*expired or is revoked", "verify", message, connection="gone")
        self.thalweg.cli("connections", "delete", "gone")

    def test_a_bundle_has_its_files_as_objects(self):
        self.connect("self", ["we"], ["we"])
        steps = [
            {"file": {"action": "write", "path": "work://plain", "content": "Grüße"}},
            {"file": {"action": "encrypt", "connection": "self", "path": "work://plain", "to": "work://secret"}},
            {"file": {"action": "decrypt", "connection": "self", "path": "work://secret", "to": "work://again"}},
            {"id": "again", "file": {"action": "read", "path": "work://again"}},
        ]
        bundle = json.dumps({"name": "round-trip", "steps": steps, "outputs": {"text": "=again.content"}})
        for options in ([], ["--dry-run"]):
            self.assertEqual(self.thalweg.run_bundle(bundle, *options)["outputs"], {"text": "Grüße"})

    def test_a_passphrase_opens_a_key_that_still_decrypts_after_its_end(self):
        self.make_key("locked", -1, PASSPHRASE)
        message = self.gpg("--recipient-file", "locked.pub", "--encrypt", age=50 * DAY, input=CONTENT)
        self.connect("locked", own=["locked", "we"], passphrase=PASSPHRASE)
        self.assertEqual(self.output("decrypt", message, connection="locked"), (None, CONTENT))
        for secrets in ({"passphrase": "another one"}, {}):
            self.connect("locked", own=["locked"], **secrets)
            self.refuses("^CONNECTION.*'passphrase'", "decrypt", message, connection="locked")
            self.refuses("^CONNECTION.*'passphrase'", "sign", CONTENT, connection="locked")
        self.thalweg.cli("connections", "delete", "locked")

    def test_an_alarm_comes_before_a_key_expires(self):
        def alarms():
            found = self.thalweg.api.call("GET", "/thalweg/v1/alarms")["items"]
            return {each["id"]: each for each in found if re.match("key-expiry:(?!.*(locked|gone))", each["id"])}

        soon, old = self.make_key("soon", 20), self.make_key("old", -1)
        self.connect("partner", ["bank", "soon"], ["we"])
        self.connect("own", own=["old", "soon"])
        self.connect("over", ["bank", "old"])
        self.connect("renewed", own=["old", "we"])
        self.refuses(f"^CONNECTION.*{old} expired on", "encrypt", CONTENT, connection="over")
        self.assertIn("expired on", self.thalweg.cli("connections", "test", "over", check=False).stderr)

        wait_for("the alarms", lambda: len(alarms()) >= 3)

        expected = {
            "key-expiry:connection-own": ("warning", f"privateKey {soon} expires on"),
            "key-expiry:connection-over": ("critical", f"publicKey {old} expired on"),
            "key-expiry:connection-partner": ("warning", f"publicKey {soon} expires on"),
        }
        self.assertEqual(alarms().keys(), expected.keys())
        for name, alarm in alarms().items():
            self.assertEqual(alarm["severity"].lower(), expected[name][0])
            self.assertIn(expected[name][1], alarm["summary"])
        # The private key stays when the partner's changes.
        self.thalweg.cli("connections", "set", "partner", "--setting", "publicKey=" + (self.thalweg.root / "bank.pub").read_text())
        self.assertIsNotNone(self.output("encrypt", b"", connection="partner")[0])

    def test_a_wrong_connection_is_explained(self):
        key = (self.thalweg.root / "we.key").read_text()
        for setting, problem in ((f"publicKey={key}", "has a private key"), ("publicKey=key.asc", "armored"), ("url=a", "only")):
            refused = self.thalweg.cli("connections", "set", "wrong", "--type", "pgp", "--setting", setting, check=False)
            self.assertIn(problem, refused.stderr)
        self.connect("public", ["bank"])
        self.refuses("^CONNECTION.*no secret 'privateKey'", "encrypt", CONTENT, connection="public", sign=True)
        self.connect("private", own=["we"])
        self.refuses("^CONNECTION.*no 'publicKey'", "decrypt", self.message("bank"), connection="private", verify=True)
