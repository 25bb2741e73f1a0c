"""aiosmtpd for the scenarios. It writes each mail to FOLDER/N.eml, and a line about it to FOLDER/mails.jsonl.

Usage: smtp_server.py FOLDER CERTIFICATE KEY, then the ports for STARTTLS, for TLS, without TLS, and for old logins.
A recipient's name chooses a fault.
"""

import asyncio
import base64
import collections
import hmac
import itertools
import json
import ssl
import sys
from pathlib import Path

from aiosmtpd.smtp import SMTP, AuthResult

folder = Path(sys.argv[1])
tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain(*sys.argv[2:4])
mail_numbers, session_numbers = itertools.count(), itertools.count()
attempts = collections.Counter()
login_file = folder / "login.json"
USER, PASSWORD = json.loads(login_file.read_text()) if login_file.exists() else ("ada", "sécret pass")


class Handler:
    def __init__(self):
        self.session = next(session_numbers)
        self.is_spent = False
        self.previous = ""

    async def handle_NOOP(self, server, session, envelope, argument):
        await self.stay_silent()
        return "250 OK"

    async def stay_silent(self):
        if self.previous.startswith("falls-silent"):
            await asyncio.Event().wait()

    async def handle_MAIL(self, server, session, envelope, address, options):
        await self.stay_silent()
        if self.is_spent:
            return "421 4.7.0 Too many mails in one session"
        envelope.mail_from = address
        return "250 OK"

    async def handle_RCPT(self, server, session, envelope, address, options):
        attempts[address] += 1
        if self.previous.startswith("tires"):
            return "421 4.7.0 Too many recipients in one session"
        if address.startswith("gone"):
            return "550 5.1.1 No such user"
        if address.startswith("greylisted") and attempts[address] == 1:
            return "450 4.2.0 Try again later"
        if len(envelope.rcpt_tos) == 100:
            return "452 4.5.3 Too many recipients"
        envelope.rcpt_tos.append(address)
        return "250 OK"

    async def handle_DATA(self, server, session, envelope):
        number, first = next(mail_numbers), envelope.rcpt_tos[0]
        (folder / f"{number}.eml").write_bytes(envelope.original_content)
        facts = {"number": number, "session": self.session, "from": envelope.mail_from, "to": envelope.rcpt_tos}
        facts["greeting"] = session.host_name
        facts |= {"login": session.auth_data, "isSecure": bool(server.transport.get_extra_info("ssl_object"))}
        with (folder / "mails.jsonl").open("a") as log:
            print(json.dumps(facts), file=log)
        self.previous = first
        self.is_spent = first.startswith(("last", "rationed"))
        if first.startswith("unconfirmed") and attempts[first] == 1:
            server.transport.abort()
        if first.startswith("hangs-up"):
            asyncio.get_running_loop().call_soon(server.transport.close)
        return f"250 OK queued as {number}"

    async def auth_XOAUTH2(self, server, arguments):
        if await server.challenge_auth("") == f"user={USER}\1auth=Bearer good-token\1\1".encode():
            return AuthResult(success=True, auth_data="XOAUTH2")
        await server.push("334 " + base64.b64encode(b'{"status":"401"}').decode())
        await server._reader.readline()
        return AuthResult(success=False, handled=False)

    async def auth_CRAM__MD5(self, server, arguments):
        expected = f"{USER} {hmac.new(PASSWORD.encode(), b'<1@test>', 'md5').hexdigest()}".encode()
        return AuthResult(success=await server.challenge_auth("<1@test>") == expected, handled=False, auth_data="CRAM-MD5")


def check(server, session, envelope, mechanism, data):
    is_right = (data.login.decode(), data.password.decode()) == (USER, PASSWORD)
    return AuthResult(success=is_right, handled=False, auth_data=mechanism)


async def serve(port, implicit=None, **options):
    def session():
        return SMTP(Handler(), hostname="localhost", authenticator=check, **options)

    await asyncio.get_running_loop().create_server(session, "127.0.0.1", int(port), ssl=implicit)


async def main(starttls, secure, plain, old):
    login = {"auth_required": True, "auth_require_tls": False}
    await serve(old, auth_exclude_mechanism=["PLAIN", "LOGIN"], **login)
    await serve(plain, data_size_limit=100_000)
    await serve(secure, implicit=tls, auth_exclude_mechanism=["PLAIN"], **login)
    await serve(starttls, tls_context=tls, auth_required=True, data_size_limit=200 << 20, enable_SMTPUTF8=True)
    await asyncio.Event().wait()


asyncio.run(main(*sys.argv[4:]))
