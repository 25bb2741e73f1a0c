"""Whom a server without logins serves, and the protection that a data folder remembers."""

import ftplib
import io
import json
import os
import secrets
import shutil
import socket
import ssl
import unittest
import urllib.request
from contextlib import contextmanager

from harness import TIMEOUT_SECONDS, Api, Thalweg, free_port, make_certificate, temporary_folder, wait_for
from zeebe_clients import Gateway, grpc, grpc_port

STRANGER = 4_711
ADMIN = {"username": "ada", "password": "a long enough password"}
SETTINGS = "/thalweg/v1/settings"
as_root = unittest.skipUnless(os.geteuid() == 0, "only root can act as another user")


@contextmanager
def as_stranger():
    """The sockets that are opened meanwhile are another user's."""
    os.seteuid(STRANGER)
    try:
        yield
    finally:
        os.seteuid(0)


class Server(Thalweg):
    def __init__(self, add_cleanup):
        super().__init__(temporary_folder(add_cleanup), runner=False)
        add_cleanup(self.kill)

    def serve(self, *options, is_ready=True):
        self.stop()
        self.options = list(map(str, options))
        self.restart_node(1, is_ready)
        return self.api

    def refusal(self, *options):
        self.stop()
        result = self.cli("serve", "--data", "node1", "--port", 0, *options, check=False)
        assert result.returncode == 2, result
        return result.stderr


class CallerTests(unittest.TestCase):
    @as_root
    def test_every_port_serves_only_the_owner(self):
        server, ftps_port = Server(self.addCleanup), free_port()
        certificate, key = make_certificate(server.root)
        trust = ssl.create_default_context(cafile=certificate)
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=trust))

        def start(*options):
            ports = ["--grpc-port", 0, "--ftps-port", ftps_port]
            api = Api(server.serve("--tls-cert", certificate, "--tls-key", key, *ports, *options, is_ready=False).url, opener)
            api.call("GET", "/thalweg/v1/ready")
            return api, grpc_port(server)

        def grpc_status(port, *metadata):
            gateway = Gateway(port, certificate)
            self.addCleanup(gateway.close)
            try:
                gateway.raw("Topology", b"", metadata=metadata)
                return "OK"
            except grpc.RpcError as error:
                return error.code().name

        def log_in():
            client = ftplib.FTP_TLS(context=trust, timeout=TIMEOUT_SECONDS)
            self.addCleanup(client.close)
            client.connect("127.0.0.1", ftps_port)
            client.login("any", "any")
            client.prot_p()
            return client

        certificate.chmod(0o644)
        api, port = start()
        self.assertEqual((api.send("GET", "/v2/topology")[0], api.send("OPTIONS", "/dav/")[0], grpc_status(port)), (200, 200, "OK"))
        own = log_in()
        own.mkd("files")
        own.storbinary("STOR files/a", io.BytesIO(b"private"))
        with as_stranger():
            status, problem = api.send("GET", "/v2/topology")
            self.assertEqual(status, 403)
            self.assertRegex(problem["detail"], f"only its own user and root.*{STRANGER}.*--auth.*token.*--insecure")
            self.assertEqual(api.send("GET", "/dav/files/a")[0], 403)
            self.assertEqual(api.send("POST", "/v2/setup/user", ADMIN)[0], 403)
            self.assertEqual(api.send("GET", "/thalweg/v1/ready")[0], 200)
            self.assertEqual(grpc_status(port), "PERMISSION_DENIED")
            self.assertRaisesRegex(ftplib.error_perm, "^530 .*only its own user", log_in)
            with socket.create_connection(own.makepasv(), TIMEOUT_SECONDS) as data:
                self.assertRaises(OSError, trust.wrap_socket, data, server_hostname="127.0.0.1")
        for header in ("X-Forwarded-For", "Forwarded", "Via", "X-Real-IP"):
            status, problem = api.send("GET", "/v2/topology", headers={header: "192.0.2.7"})
            self.assertEqual((status, "proxy" in problem["detail"]), (403, True), header)
            self.assertEqual(grpc_status(port, (header.lower(), "192.0.2.7")), "PERMISSION_DENIED")
        # Java's clients connect like this.
        with socket.socket(socket.AF_INET6) as plain:
            plain.connect(("::ffff:127.0.0.1", int(api.url.rpartition(":")[2])))
            with trust.wrap_socket(plain, server_hostname="127.0.0.1") as secure:
                secure.sendall(b"GET /v2/topology HTTP/1.1\r\nHost: localhost\r\n\r\n")
                self.assertEqual(secure.recv(12), b"HTTP/1.1 200")
        own.quit()

        api, port = start("--insecure")
        with as_stranger():
            self.assertEqual(api.send("GET", "/v2/topology", headers={"X-Forwarded-For": "192.0.2.7"})[0], 200)
            self.assertEqual(grpc_status(port), "OK")
            with log_in() as client:
                self.assertEqual(len(client.nlst("files")), 1)

    @as_root
    def test_others_need_the_setup_token_and_the_packages_runner_gets_an_account(self):
        server, token = Server(self.addCleanup), f"thw_{secrets.token_hex(8)}_{secrets.token_hex(32)}"
        waiting = server.root / "node1.runner-token"
        waiting.write_text(token + "\n")
        api = server.serve("--auth")
        wait_for("the runner's account", lambda: not waiting.exists())
        me = api.as_user(token).call("GET", "/v2/authentication/me")
        self.assertEqual((me["username"], me["roles"]), ("thalweg-runner", ["worker"]))

        self.assertEqual(api.send("POST", "/v2/setup/user", ADMIN, headers={"X-Forwarded-For": "192.0.2.7"})[0], 403)
        holder = api.as_user((server.root / "node1/setup-token").read_text().strip())
        with as_stranger():
            self.assertIn("setup-token", api.send("POST", "/v2/setup/user", ADMIN)[1]["detail"])
            self.assertEqual(holder.send("POST", "/v2/setup/user", ADMIN)[0], 201)


class MemoryTests(unittest.TestCase):
    def test_a_protection_goes_only_by_a_command(self):
        server = Server(self.addCleanup)
        (server.root / "backups").mkdir()
        (server.root / "backup.key").write_text(secrets.token_hex(32))
        (server.root / "backup.key").chmod(0o600)
        places = ["--backup-dir", "backups", "--backup-every", "never", "--lake", "lake"]
        key, masks = ["--backup-key-file", "backup.key"], ["--lake-mask-variable", "IBAN,pin"]
        server.serve("--auth", *places, *key, *masks)
        self.assertIn("stop it first", server.cli("unprotect", "logins", "--data", "node1", check=False).stderr)

        self.assertIn("Add --auth, or turn that off with: thalweg unprotect logins", server.refusal(*places, *key, *masks))
        self.assertIn("has had logins", server.refusal("--ignore-settings", "--insecure"))
        self.assertIn("has had a backup key", server.refusal("--auth", *places, *masks))
        self.assertIn("Add --lake-mask-variable 'pin',", server.refusal("--auth", *places, *key, masks[0], "iban"))
        # Without backups and a lake, nothing is exposed and nothing is forgotten.
        server.serve("--auth")
        self.assertRegex(server.refusal("--auth", *places), "backup key.*\n.*masks for the lake")
        server.serve("--auth", *places, *key, "--lake-exclude-variable", "p*", masks[0], "iban")

        # As release 0.5.0 leaves a folder.
        server.stop()
        shutil.rmtree(server.root / "node1/settings")
        self.assertRegex(server.refusal(*places), r"logins.*\n.*backup key.*\n.*--lake-exclude-variable 'p\*'")
        for name in ("logins", "backup-key", "lake-masks"):
            self.assertIn("may now start", json.loads(server.run("unprotect", name, "--data", "node1", "--json"))["result"])
        self.assertEqual(server.serve(*places).send("GET", "/v2/topology")[0], 200)

    def test_a_setting_is_remembered_until_it_is_unset(self):
        server = Server(self.addCleanup)
        server.serve().call("PATCH", SETTINGS, {"set": [{"name": "auth", "value": "true"}]})
        server.serve()
        self.assertIn("has had logins", server.refusal("--ignore-settings"))
        server.serve()
        server.cli("admin", "init", "ada", "--wait", "1m", input=ADMIN["password"] + "\n")
        server.environment |= {"THALWEG_USER": "ada", "THALWEG_PASSWORD": ADMIN["password"]}
        server.cli("settings", "unset", "auth")
        self.assertEqual(server.serve().send("GET", "/v2/topology")[0], 200)
