"""Receivers for every kind of channel, good and bad. Prints its ports, then one line of JSON for whatever arrives.

Usage: alarm_receivers.py FOLDER SECRET. Ends with its standard input.
"""

import asyncio
import email
import email.policy
import http.server
import json
import socket
import ssl
import subprocess
import sys
import threading

from aiosmtpd.smtp import SMTP, AuthResult
from standardwebhooks import Webhook

folder, secret = sys.argv[1:]
lock = threading.Lock()


def note(**members):
    with lock:
        print(json.dumps(members), flush=True)


class Web(http.server.BaseHTTPRequestHandler):
    failed = set()

    def do_POST(self):
        body = self.rfile.read(int(self.headers.get("content-length", 0)))
        identifier = self.headers.get("webhook-id")
        if self.path in ("/ping", "/api/v2/alerts"):
            content = json.loads(body or "null")
        else:
            content = Webhook(secret).verify(body, dict(self.headers))
        note(at=self.path, id=identifier, body=content)
        if self.path == "/never":
            threading.Event().wait()
        status = 307 if self.path == "/redirect" else 200
        if self.path == "/fails-once" and identifier not in self.failed:
            self.failed.add(identifier)
            status = 500
        self.send_response(status)
        self.send_header("Location", "/elsewhere")
        self.end_headers()

    do_GET = do_POST


class Mail:
    dropped = set()

    async def handle_DATA(self, server, session, envelope):
        message = email.message_from_bytes(envelope.content, policy=email.policy.strict)
        recipient, identifier = envelope.rcpt_tos[0], message["Message-ID"]
        note(at=recipient, id=identifier, subject=message["Subject"], text=message.get_content(),
             year=message["Date"].datetime.year, secure=bool(session.ssl and session.authenticated))
        if recipient.startswith("drops-once") and identifier not in self.dropped:
            self.dropped.add(identifier)
            server.transport.abort()
        return "250 OK"


def mail_port(loop, context):
    def check(server, session, envelope, mechanism, data):
        return AuthResult(success=(data.login, data.password) == (b"ada", b"secret"), handled=False)

    def session():
        return SMTP(Mail(), hostname="localhost", tls_context=context, authenticator=check, loop=loop)

    return loop.run_until_complete(loop.create_server(session, "127.0.0.1", 0)).sockets[0].getsockname()[1]


def read_syslog():
    while True:
        note(at="syslog", text=syslog.recv(65536).decode())


subprocess.run(
    "openssl req -x509 -newkey ed25519 -nodes -keyout mail.key -out mail.pem -subj /CN=mail"
    " -addext subjectAltName=IP:127.0.0.1".split(), cwd=folder, check=True)
tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain(f"{folder}/mail.pem", f"{folder}/mail.key")
syslog = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
syslog.bind(f"{folder}/syslog")
web = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Web)
events = asyncio.new_event_loop()
note(at="start", web=web.server_port, mail=mail_port(events, tls), plainMail=mail_port(events, None))
for work in (web.serve_forever, events.run_forever, read_syslog):
    threading.Thread(target=work, daemon=True).start()
sys.stdin.read()
