"""OpenLDAP's slapd with a small company in it, and nginx with the shipped configuration."""

import base64
import subprocess

from databases import LIBRARIES
from harness import PROJECT, TOOLS, Api, Server, free_port, make_certificate, program, temporary_folder

BASE = "dc=example,dc=com"
SEARCHER, SEARCHER_PASSWORD = f"cn=thalweg,{BASE}", "search password"
PASSWORD = "Grüße aus: dem Verzeichnis"
# Its name has every character that a filter treats specially.
ODD_NAME = r"o*(d)\d"


def person(name, rdn=None, unit="people", password=PASSWORD):
    rdn = rdn or name
    attributes = [
        ("objectClass", "inetOrgPerson"),
        ("uid", name),
        ("cn", rdn),
        ("sn", name),
        ("userPassword", password),
    ]
    escaped = rdn.replace(",", r"\,")
    return f"cn={escaped},ou={unit},{BASE}", [*attributes, ("mail", "someone@example.com")]


def group(name, *members):
    members = [("member", f"{member},{BASE}") for member in members]
    return f"cn={name},ou=groups,{BASE}", [("objectClass", "groupOfNames"), ("cn", name), *members]


ENTRIES = [
    (BASE, [("objectClass", "domain"), ("dc", "example")]),
    *[
        (f"ou={unit},{BASE}", [("objectClass", "organizationalUnit")])
        for unit in ("people", "groups", "guests,ou=people", "retired")
    ],
    (SEARCHER, [("objectClass", "person"), ("sn", "Thalweg"), ("userPassword", SEARCHER_PASSWORD)]),
    person("grace", "Hopper, Grace (Ops)"),
    person("lin"),
    person("root"),
    person(ODD_NAME, "odd"),
    person("twin"),
    person("twin", unit="guests,ou=people"),
    person("gone", unit="retired"),
    group("night shift", r"cn=Hopper\, Grace (Ops),ou=people", "cn=operations,ou=groups"),
    group("on-call", "cn=night shift,ou=groups"),
    # These three contain each other in a circle.
    group("operations", "cn=on-call,ou=groups"),
    (f"cn=clerks,ou=groups,{BASE}", [("objectClass", "posixGroup"), ("gidNumber", "7"), ("memberUid", "lin")]),
]


class OpenLDAP:
    """Serves StartTLS at `port` and LDAPS at `secure_port`. As Active Directory does, it accepts an empty password."""

    def __init__(self, add_cleanup, certificate=None):
        self.folder, self.port, self.secure_port = temporary_folder(add_cleanup), free_port(), free_port()
        self.certificate, key = certificate or make_certificate(self.folder)
        lines = [
            f"include {TOOLS}/etc/ldap/schema/{name}.schema" for name in ("core", "cosine", "nis", "inetorgperson")
        ]
        lines += [f"modulepath {TOOLS}/usr/lib/ldap", "moduleload back_mdb", "allow bind_anon_dn", "security ssf=64"]
        lines += [f"TLSCertificateFile {self.certificate}", f"TLSCertificateKeyFile {key}"]
        lines += ["database mdb", f"suffix {BASE}", f"directory {self.folder}", "dbnosync"]
        lines += [f'access to * by dn.exact="{SEARCHER}" read by * auth']
        (self.folder / "slapd.conf").write_text("\n".join(lines) + "\n")
        (self.folder / "password").write_text(SEARCHER_PASSWORD + "\n")
        self.add(*ENTRIES)
        slapd, configuration = program("slapd"), ["-f", self.folder / "slapd.conf"]
        urls = f"ldap://127.0.0.1:{self.port} ldaps://127.0.0.1:{self.secure_port}"
        command = [slapd, *configuration, "-d", "stats", "-h", urls]
        self.server = Server(command, self.secure_port, self.folder / "log", env=LIBRARIES)
        add_cleanup(self.server.stop)
        self.server.start()

    def add(self, *entries):
        records = [[("dn", name), *attributes] for name, attributes in entries]
        text = "\n".join("".join(f"{k}:: {base64.b64encode(v.encode()).decode()}\n" for k, v in one) for one in records)
        self._write("add", text)

    def modify(self, name, action, attribute, value):
        self._write("modify", f"dn: {name}\nchangetype: modify\n{action}: {attribute}\n{attribute}: {value}\n")

    def delete(self, name):
        self._write("modify", f"dn: {name}\nchangetype: delete\n")

    def _write(self, tool, text):
        """The database allows that while the server runs."""
        command = [program("slapd"), "-T", tool, "-f", self.folder / "slapd.conf"]
        subprocess.run(command, input=text, text=True, check=True, env=LIBRARIES, stdout=subprocess.DEVNULL)

    def options(self, *urls):
        options = [word for url in urls for word in ("--ldap-url", url)]
        options += ["--ldap-bind-dn", SEARCHER, "--ldap-bind-password-file", str(self.folder / "password")]
        return [*options, "--ldap-user-base", f"ou=people,{BASE}", "--ldap-group-base", f"ou=groups,{BASE}"]


def logged_in(url, name, password):
    api = Api(url)
    api.authorization = "Basic " + base64.b64encode(f"{name}:{password}".encode()).decode()
    return api


def create_administrator(thalweg, name="root", password="correct horse battery"):
    """Logs the node's client and the command line in."""
    token = thalweg.root / "node1/setup-token"
    api = thalweg.apis[1].as_user(token.read_text().strip()) if token.exists() else thalweg.apis[1]
    api.call("POST", "/v2/setup/user", {"username": name, "password": password})
    thalweg.apis[1] = logged_in(api.url, name, password)
    thalweg.environment |= {"THALWEG_USER": name, "THALWEG_PASSWORD": password}
    return thalweg.apis[1]


def start_nginx(add_cleanup, upstream):
    """Runs cluster/proxy/nginx-path.conf, and returns its port and certificate. It connects from 127.0.0.1."""
    folder, port = temporary_folder(add_cleanup), free_port()
    certificate, _ = make_certificate(folder)
    site = (PROJECT / "cluster/proxy/nginx-path.conf").read_text()
    site = site.replace("/etc/nginx/tls/apps", f"{folder}/server").replace("listen 443", f"listen 127.0.0.1:{port}")
    run_nginx(add_cleanup, folder, port, site.replace("http://127.0.0.1:8080", upstream))
    return port, certificate


def run_nginx(add_cleanup, folder, port, site):
    paths = "".join(f"{kind}_temp_path {kind}.tmp;" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    head = f"daemon off; master_process off; pid nginx.pid; events {{}} http {{ access_log off; {paths}\n"
    (folder / "nginx.conf").write_text(head + site + "}\n")
    unpacked = TOOLS.parent / "nginx"
    command = [unpacked if unpacked.exists() else program("nginx"), "-p", folder, "-c", "nginx.conf", "-e", "stderr"]
    server = Server(command, port, folder / "log")
    add_cleanup(server.stop)
    server.start()
