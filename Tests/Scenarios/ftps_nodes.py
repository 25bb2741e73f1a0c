"""Thalweg with TLS, logins and FTPS, and clients for it."""

import ftplib
import io
import json
import os
import ssl
import subprocess

from harness import (
    TIMEOUT_SECONDS,
    Thalweg,
    change,
    free_port,
    is_listening,
    make_certificate,
    program,
    temporary_folder,
    wait_for,
)

PASSWORD = "correct horse battery"


class Client(ftplib.FTP_TLS):
    def put(self, path, content, verb="STOR", rest=None):
        return self.storbinary(f"{verb} {path}", io.BytesIO(content), 1 << 18, rest=rest)

    def get(self, path, rest=None):
        content = io.BytesIO()
        self.retrbinary(f"RETR {path}", content.write, 1 << 18, rest=rest)
        return content.getvalue()

    def reply(self, line=None):
        """The next reply, whatever its code."""
        if line is not None:
            self.putcmd(line)
        return self.getmultiline()


class Nodes(Thalweg):
    """The administrator is `ada`. All users have the same password."""

    def __init__(self, add_cleanup, nodes=1, options=(), runner=False):
        root = temporary_folder(add_cleanup)
        self.certificate, key = make_certificate(root)
        tls = ["--tls-cert", str(self.certificate), "--tls-key", str(key), "--auth"]
        super().__init__(root, nodes, [*tls, *options], runner)
        self.ports = {node: free_port() for node in self.nodes}
        self.environment["THALWEG_CA_FILE"] = str(self.certificate)
        # The API client trusts this file, which collects the certificates of all clusters of the process.
        with open(os.environ.setdefault("SSL_CERT_FILE", str(root / "trusted.pem")), "a") as trusted:
            trusted.write(self.certificate.read_text())
        if os.environ["SSL_CERT_FILE"].startswith(str(root)):
            add_cleanup(os.environ.pop, "SSL_CERT_FILE")
        add_cleanup(self.kill)
        self.boot()
        change(self.api.send, "POST", "/v2/setup/user", {"username": "ada", "password": PASSWORD})
        self.environment |= {"THALWEG_USER": "ada", "THALWEG_PASSWORD": PASSWORD}
        self.environment["THALWEG_TOKEN"] = self.token = self.create_token("ada")
        del self.environment["THALWEG_USER"], self.environment["THALWEG_PASSWORD"]
        for node, api in self.apis.items():
            api.authorization = f"Bearer {self.token}"
            wait_for("FTPS", lambda node=node: is_listening(self.ports[node]))

    def launch(self, node, options=(), prefix=()):
        return super().launch(node, [*options, "--ftps-port", str(self.ports[node])], prefix)

    def create_token(self, user):
        return json.loads(self.cli("tokens", "create", "--user", user, "--name", "test", "--json").stdout)["token"]

    def create_user(self, name, grants):
        change(self.api.send, "POST", "/v2/users", {"username": name, "password": PASSWORD})
        for folder, permissions in grants.items():
            self.cli("permissions", "grant", "--user", name, "DOCUMENT", folder, *permissions.split())

    def connect(self, node=1):
        client = Client(context=ssl.create_default_context(cafile=self.certificate), timeout=TIMEOUT_SECONDS)
        try:
            client.connect("127.0.0.1", self.ports[node])
        except ftplib.Error:
            client.close()
            raise
        return client

    def log_in(self, user="ada", password=None, node=1):
        client = self.connect(node)
        try:
            client.login(user, password or (self.token if user == "ada" else PASSWORD))
        except ftplib.Error:
            client.close()
            raise
        client.prot_p()
        return client

    def url(self, path="", node=1):
        return f"ftp://127.0.0.1:{self.ports[node]}/{path}"

    def curl(self, *arguments):
        command = ["curl", "-sS", "--noproxy", "*", "--ssl-reqd", "--cacert", self.certificate]
        return self.tool(*command, "--user", f"ada:{self.token}", *arguments)

    def lftp_command(self, script, user="ada", node=1):
        settings = f"set ssl:ca-file {self.certificate}; set net:max-retries 1; set cmd:fail-exit yes"
        login = f'open -u "{user},{self.token if user == "ada" else PASSWORD}" {self.url(node=node)}'
        return [program("lftp"), "-c", f"{settings}; {login}; {script}"]

    def lftp(self, script, **options):
        return self.tool(*self.lftp_command(script, **options))

    def rclone(self, *arguments, user="ada", node=1):
        """The remote is called `:ftp:`."""
        password = self.tool(program("rclone"), "obscure", self.token if user == "ada" else PASSWORD).strip()
        options = ["--ftp-host", "127.0.0.1", "--ftp-port", self.ports[node], "--ftp-explicit-tls", "--ftp-user", user]
        options += ["--ftp-pass", password, "--config", "", "--retries", "1"]
        return self.tool("env", f"SSL_CERT_FILE={self.certificate}", program("rclone"), *options, *arguments)

    def tool(self, *command):
        result = subprocess.run(
            [*map(str, command)],
            cwd=self.files,
            env=self.tool_environment,
            capture_output=True,
            text=True,
            timeout=5 * TIMEOUT_SECONDS,
            check=False,
        )
        if result.returncode != 0:
            raise AssertionError(f"{command[0]} failed: {result.stdout}{result.stderr}")
        return result.stdout

    @property
    def tool_environment(self):
        """Without proxies and the user's own settings."""
        return {"PATH": os.environ["PATH"], "HOME": str(self.root), "LANG": "C.UTF-8"}
