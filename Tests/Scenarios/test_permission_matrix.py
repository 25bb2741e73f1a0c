"""Sends every operation of REST, gRPC, WebDAV and FTPS as each kind of caller, and compares the results with a table.

After adding a route, run this with THALWEG_REWRITE_GOLDEN=1, and review the difference in permission_matrix.txt.
"""

import contextlib
import ftplib
import os
import re
import unittest
from pathlib import Path

from harness import PROJECT, TIMEOUT_SECONDS, settled
from permission_samples import CALLERS, GRANTED_FOLDER, OWN, Site
from zeebe_clients import Gateway, field, grpc, grpc_port

TABLE = Path(__file__).with_name("permission_matrix.txt")
HEAD = """\
# What each caller gets from each operation. test_permission_matrix.py writes and checks this file.
#
# yes    it succeeds                    -    it is refused: 401 or 403; in FTPS 530 or 550
# empty  a search finds nothing         404  the caller is told that the thing does not exist
# Any other status means that the sample request was refused for its content.
#
# All things are in the default tenant. `folder` may do everything in the folder share/granted, and nothing else.
# `tenant` has all roles except `admin`, in another tenant. `task-worker` is a candidate for the user task.
"""
# Routes that the OpenAPI descriptions leave out. RouteWalkTests fails for one that has no row.
UNDESCRIBED = [
    *(
        f"{method} {path}"
        for method in ("GET", "HEAD")
        for path in ("/", "/assets/{version}/{file}", "/assets/{version}/{folder}/{file}")
    ),
    *(f"{method} /inbound/{{context}}" for method in ("GET", "POST", "PUT", "PATCH", "DELETE")),
    "GET /plugin-frame",
    # It stands for all unsupported operations, which share one declaration.
    "POST /v2/agent-instances",
]
FOLDERS = (GRANTED_FOLDER, "share/other")
GRPC_STATUSES = {"OK": 200, "UNAUTHENTICATED": 401, "PERMISSION_DENIED": 403, "NOT_FOUND": 404, "INVALID_ARGUMENT": 400}
DAV_BODIES = {
    "PUT": b"a",
    "LOCK": b'<lockinfo xmlns="DAV:"><lockscope><shared/></lockscope><locktype><write/></locktype></lockinfo>',
    "PROPPATCH": b'<propertyupdate xmlns="DAV:"><set><prop><a xmlns="a">a</a></prop></set></propertyupdate>',
}
# The others take no path.
FTP_FILE_VERBS = {"APPE", "DELE", "MDTM", "MLST", "RETR", "RNFR", "RNTO", "SIZE", "STOR", "STOU"}
FTP_FOLDER_VERBS = {"CWD", "LIST", "MKD", "MLSD", "NLST", "RMD"}
FTP_ARGUMENTS = {"MODE": "S", "OPTS": "UTF8 ON", "PBSZ": "0", "PROT": "P", "REST": "0", "STRU": "F", "TYPE": "I"}


def cell(status, result=None):
    if status < 300:
        return "empty" if isinstance(result, dict) and result.get("items") == [] else "yes"
    return "-" if status in (401, 403) else str(status)


def is_reading(name):
    return name.startswith(("GET", "HEAD")) or name.endswith("/search") or "/statistics/" in name


def rest_rows(site):
    operations = {name: ({}, {}) for name in UNDESCRIBED}
    for root in ("/v2", OWN):
        document = site.admin.call("GET", f"{root}/openapi.json")
        for pattern, methods in document["paths"].items():
            for method, operation in methods.items():
                operations[f"{method.upper()} {pattern}"] = (operation, document["components"]["schemas"])

    def ask(name, caller):
        method, pattern = name.split()
        status, result = settled(caller.send, method, site.path(pattern), *site.body(name, *operations[name]))
        if status < 300 and not is_reading(name):
            site.forget(pattern)
        return cell(status, result)

    # Members are added first and removed before their groups. Callers read before they create something of their own.
    def turn(name):
        return (
            not re.match("PUT .*member}", name),
            not is_reading(name),
            name.startswith("DELETE"),
            "member}" not in name,
        )

    for name in sorted(sorted(operations), key=turn):
        yield name, [ask(name, site.callers[caller]) for caller in CALLERS]


def grpc_request(site, method):
    def key(name):
        value = field(1, int(site.parameter("", name)))
        site.forget(name)
        return value

    def stream():
        kind = site.fresh()
        site.post("/v2/process-instances", processDefinitionId="guarded", variables={"kind": kind})
        return field(1, kind) + field(3, 3_600_000)

    creation = field(2, "instant") + field(3, 1)
    resource = field(1, field(1, f"{site.fresh()}.txt") + field(2, "a"))
    target = field(2, field(1, int(site.parameter("", "processDefinitionKey"))))
    samples = {
        "ActivateJobs": lambda: field(1, "none") + field(3, 1) + field(4, 1) + field(6, 1),
        "StreamActivatedJobs": stream,
        "CompleteJob|FailJob": lambda: key("jobKey"),
        "ThrowError": lambda: key("jobKey") + field(2, "a"),
        "UpdateJob.*": lambda: key("jobKey") + field(2, 3_600_000),
        "CreateProcessInstance": lambda: creation,
        "CreateProcessInstanceWithResult": lambda: field(1, creation),
        "CancelProcessInstance": lambda: key("processInstanceKey"),
        "ModifyProcessInstance": lambda: key("processInstanceKey") + field(2, field(1, "Approve")),
        "MigrateProcessInstance": lambda: key("processInstanceKey") + target,
        "SetVariables": lambda: key("processInstanceKey") + field(2, '{"a":1}'),
        "ResolveIncident": lambda: key("incidentKey"),
        "PublishMessage|BroadcastSignal": lambda: field(1, "sample"),
        "EvaluateDecision": lambda: field(2, "discount"),
        "Deploy.*": lambda: resource,
        "DeleteResource": lambda: key("resourceKey"),
    }
    return next((make() for names, make in samples.items() if re.fullmatch(names, method)), b"")


def grpc_rows(site):
    gateways = [Gateway(grpc_port(site), site.certificate, site.callers[name].authorization) for name in CALLERS]

    def ask(gateway, path, request):
        call = gateway.channel.unary_stream(path)(request, timeout=TIMEOUT_SECONDS, metadata=gateway.metadata)
        try:
            next(call, None)
        except grpc.RpcError as error:
            return cell(GRPC_STATUSES.get(error.code().name, 409))
        call.cancel()
        return "yes"

    for file in sorted((PROJECT / "Sources/Features/GRPC/Messages").glob("*.proto")):
        text = file.read_text()
        service = ".".join(re.search(rf"^{word} ([\w.]+)", text, re.MULTILINE)[1] for word in ("package", "service"))
        for method in re.findall(r"^ *rpc (\w+)", text, re.MULTILINE):
            row, request = [], None
            for gateway in gateways:
                request = request if row and row[-1] != "yes" else grpc_request(site, method)
                row.append(ask(gateway, f"/{service}/{method}", request))
            yield f"gRPC {method}", row
    for gateway in gateways:
        gateway.close()


def shared_path(site, folder, is_folder=False):
    """A new file or empty folder. The tenant is named, or the caller `tenant` would use its own."""
    path = folder.replace("share", "share@<default>") + "/" + site.fresh()
    site.admin.call("MKCOL" if is_folder else "PUT", dav_url(path), None if is_folder else b"a", "text/plain")
    return path


def dav_url(path):
    return "/dav/" + path.replace("<", "%3C").replace(">", "%3E")


def dav_rows(site):
    site.admin.call("OPTIONS", "/dav/")
    methods = site.admin.headers["Allow"].split(", ")
    for folder in FOLDERS:
        site.admin.call("PUT", f"{OWN}/objects/{folder}%2Ffirst", 1)
        for method in methods:
            row = []
            for name in CALLERS:
                if not row or (row[-1] == "yes" and method in ("COPY", "DELETE", "LOCK", "MKCOL", "MOVE")):
                    url = dav_url(shared_path(site, folder))
                headers = {"Destination": f"{url}-2", "Depth": "0" if method == "PROPFIND" else None}
                headers["Lock-Token"] = "<urn:uuid:0>"
                target = f"{url}-folder" if method == "MKCOL" else url
                row.append(
                    cell(site.callers[name].send(method, target, DAV_BODIES.get(method), "text/xml", **headers)[0])
                )
            yield f"WebDAV {method} {folder}", row


def ftp_command(client, verb, path):
    try:
        if verb in ("LIST", "MLSD", "NLST", "RETR"):
            lines = []
            client.retrlines(f"{verb} {path}", lines.append)
            return "yes" if lines else "empty"
        if verb == "STOU":
            client.cwd(path.rpartition("/")[0])
        if verb in ("APPE", "STOR", "STOU"):
            client.put(path, b"a", verb)
        elif verb == "RNTO":
            client.rename(path, f"{path}-2")
        else:
            client.sendcmd(f"{verb} {path}-2" if verb == "MKD" else f"{verb} {path}".strip())
    except ftplib.Error as error:
        return "-" if str(error).startswith(("530", "550")) else str(error)[:3]
    return "yes"


def ftps_login(site, caller):
    client = site.connect()
    client.auth()
    client.prot_p()
    if not caller.token:
        return client, "-"
    client.sendcmd(f"USER {caller.name}")
    return client, ftp_command(client, "PASS", caller.token)


def ftps_rows(site):
    sessions = {name: ftps_login(site, site.callers[name]) for name in CALLERS}
    yield "FTPS USER, PASS", [result for _, result in sessions.values()]

    def ask(name, verb, argument):
        # The server closes a connection that does not log in, which a busy machine may let happen.
        with contextlib.suppress(EOFError, OSError):
            if (result := ftp_command(sessions[name][0], verb, argument)) != "421":
                return result
        sessions[name][0].close()
        sessions[name] = ftps_login(site, site.callers[name])
        return ftp_command(sessions[name][0], verb, argument)

    verbs = set(re.findall(r"\b[A-Z]{3,4}\b", sessions["admin"][0].sendcmd("HELP")))
    for verb in sorted(verbs - {"AUTH", "USER", "PASS", "QUIT"}):
        if verb not in FTP_FILE_VERBS | FTP_FOLDER_VERBS:
            yield f"FTPS {verb}", [ask(name, verb, FTP_ARGUMENTS.get(verb, "")) for name in CALLERS]
            continue
        for folder in FOLDERS:
            row = []
            for name in CALLERS:
                if not row or (row[-1] == "yes" and verb in ("DELE", "MKD", "RMD", "RNTO")):
                    path = "/" + shared_path(site, folder, is_folder=verb in FTP_FOLDER_VERBS)
                row.append(ask(name, verb, path.rpartition("/")[0] if verb in ("LIST", "MLSD", "NLST") else path))
            yield f"FTPS {verb} {folder}", row
    for client, _ in sessions.values():
        client.close()


def text_of(rows):
    def line(cells, name):
        return "".join(f"{one:<{max(len(caller), 5) + 1}}" for one, caller in zip(cells, CALLERS, strict=True)) + name

    def place(name):
        kind, _, rest = name.partition(" ")
        return (1, name, "") if kind in ("gRPC", "WebDAV", "FTPS") else (0, rest, kind)

    lines = [line(CALLERS, "operation")] + [line(rows[name], name) for name in sorted(rows, key=place)]
    return HEAD + "\n" + "\n".join(lines) + "\n"


class PermissionMatrix(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.site = Site(cls.addClassCleanup)
        cls.rows = {name: row for rows in (rest_rows, grpc_rows, dav_rows, ftps_rows) for name, row in rows(cls.site)}

    def column(self, caller):
        return {name: row[CALLERS.index(caller)] for name, row in self.rows.items()}

    def test_the_table_says_what_happens(self):
        found = text_of(self.rows)
        if os.environ.get("THALWEG_REWRITE_GOLDEN") == "1":
            TABLE.write_text(found)
        known, found = set(TABLE.read_text().splitlines()), set(found.splitlines())
        self.assertEqual(known, found, "See the top of this file")

    # What follows holds however the table is rewritten.

    def test_a_folder_grant_opens_nothing_but_its_folder(self):
        nobody = self.column("no-grants")
        differing = [name for name, one in self.column("folder").items() if one != nobody[name]]
        own_grants = "POST /v2/authentication/me/authorizations/search"
        self.assertEqual([name for name in differing if not name.startswith(("WebDAV", "FTPS"))], [own_grants])
        self.assertEqual([name for name in differing if re.search("(?<!OPTIONS) share/other", name)], [])

    def test_neither_another_tenant_nor_a_user_without_grants_reaches_what_a_path_names(self):
        for_all_tenants = {f"GET {OWN}/plugins/{{id}}/package", "GET /v2/cluster-variables/global/{name}"}
        for caller, expected in [("tenant", for_all_tenants), ("no-grants", set())]:
            reached = {name for name, one in self.column(caller).items() if one == "yes"}
            self.assertEqual({name for name in reached if re.search("{|(?<!OPTIONS) share/", name)}, expected)

    def test_a_user_without_grants_sees_only_their_own_tokens(self):
        tokens = self.site.callers["no-grants"].search(f"{OWN}/tokens")
        self.assertEqual({token["username"] for token in tokens}, {"no-grants"})
