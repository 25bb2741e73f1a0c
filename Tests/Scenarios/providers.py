"""A stand-in for an OpenID Connect provider, which signs whatever claims a test asks for."""

import base64
import http.server
import json
import ssl
import subprocess
import threading
import time
import urllib.parse

from harness import make_certificate, temporary_folder


def encoded(data):
    return base64.urlsafe_b64encode(data if isinstance(data, bytes) else json.dumps(data).encode()).decode().rstrip("=")


class Replies(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        status, body = self.server.replies[self.path]
        content = json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)

    do_POST = do_GET

    def log_message(self, *_):
        pass


class StandIn:
    """Its certificate is self-signed. It publishes `key`, and also has the key `other`."""

    def __init__(self, add_cleanup):
        self.folder, self.issued = temporary_folder(add_cleanup), 0
        for name in ["key", "other"]:
            self.openssl(f"genpkey -algorithm ed25519 -out {name}")
        public = self.openssl("pkey -in key -pubout -outform der")[-32:]
        self.certificate, key = make_certificate(self.folder)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.certificate, key)
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Replies)
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=[0.02], daemon=True).start()
        add_cleanup(server.server_close)
        add_cleanup(server.shutdown)
        self.issuer = f"https://127.0.0.1:{server.server_port}"
        discovery = {f"{name}_endpoint": f"{self.issuer}/{name}" for name in ["authorization", "token", "userinfo"]}
        discovery |= {"issuer": self.issuer, "jwks_uri": f"{self.issuer}/keys"}
        self.replies = server.replies = {
            "/.well-known/openid-configuration": (200, discovery),
            "/keys": (200, {"keys": [{"kty": "OKP", "crv": "Ed25519", "x": encoded(public)}]}),
        }

    def openssl(self, arguments):
        return subprocess.check_output(["openssl", *arguments.split()], cwd=self.folder)

    def options(self, username_claim):
        options = ["--oidc-issuer", self.issuer, "--oidc-ca-file", str(self.certificate), "--oidc-groups-claim", "groups"]
        options += ["--oidc-audience", "console", "--oidc-client-id", "console"]
        return [*options, "--oidc-username-claim", username_claim]

    def token(self, claims, key="key"):
        """Each is issued later than the one before."""
        self.issued = max(int(time.time()), self.issued + 1)
        usual = {"iss": self.issuer, "aud": "console", "sub": "1", "iat": self.issued, "exp": self.issued + 7200}
        signed = f"{encoded({'alg': 'EdDSA'})}.{encoded(usual | dict(claims))}"
        (self.folder / "signed").write_text(signed)
        return f"{signed}.{encoded(self.openssl(f'pkeyutl -sign -rawin -inkey {key} -in signed'))}"

    def approve(self, begun, claims=(), info=(), key="key", status=200):
        """Prepares the replies for a single sign-on that has begun, and returns the body that completes it."""
        nonce = urllib.parse.parse_qs(urllib.parse.urlsplit(begun["url"]).query)["nonce"][0]
        token = self.token({"nonce": nonce} | dict(claims), key)
        self.replies["/token"] = (status, {"id_token": token, "access_token": "a"})
        self.replies["/userinfo"] = (200, {"sub": "1"} | dict(info))
        return {"code": "c", "state": begun["state"]}
