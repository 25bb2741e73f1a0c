"""Sends every operation of REST, gRPC, WebDAV and FTPS as each kind of caller, and compares the results with a table.

After adding a route, run this with THALWEG_REWRITE_GOLDEN=1, and review the difference in permission_matrix.txt.
THALWEG_MATRIX_ROWS is a pattern that limits a run to some rows.

Users of the directory and of an identity provider must get what local ones get. They take a seeded share of the rows,
and all of them in a long run.
"""

import contextlib
import ftplib
import os
import random
import re
import unittest
from itertools import count
from pathlib import Path

from harness import LONG, PROJECT, SEED, TIMEOUT_SECONDS, free_port, long, wait_for
from permission_recipes import PERSONAL, migration, recipe_for
from permission_samples import CALLERS, GRANTED_FOLDER, KINDS, OWN, Site, patiently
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
WANTED = re.compile(os.environ.get("THALWEG_MATRIX_ROWS", ""))
SHARE = 1 if LONG else 0.08
# A single server refuses these for its state. `OnACluster` sends them to three nodes.
ON_A_CLUSTER = "/cluster/(comparison|members|members/{nodeId}|transfer-leadership|placement/(balance|drain.*|groups|pause))"
# The other rows in which nobody can succeed here, and where somebody does.
ELSEWHERE = {
    "/cluster/(admissions|invitations.*|ca-replacement|recovery-kit.*|secrets-key-rotation)": "test_cluster_setup.py",
    "/cluster/(members/{nodeId}/promote|placement/move)": "needs a fourth node",
    "/cluster/placement/switch-over": "test_standby.py",
    "/cluster/choose-state|/quarantine/lift": "needs damage or a crash",
    "/object-store/(move|clusters/{id})": "test_object_store.py",
    "/v2/setup/user": "works once, when the site is set up",
    "/v2/agent-instances": "is not supported",
}
# Where other kinds of account differ by design: they have no API tokens, and a scoped token needs their session.
OWN_TOKENS = {f"POST {OWN}/{name}" for name in ("tokens", "tokens/search", "scoped-tokens")}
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


def kinds_of(name):
    """The kinds of account that send an operation."""
    if not WANTED.search(name):
        return ()
    is_shared = random.Random(f"{SEED} {name}").random() < SHARE
    # FTPS cannot carry a provider's token.
    return KINDS[: 1 if not is_shared else 2 if name.startswith("FTPS") else 3]


def rest_rows(site):
    operations = {name: ({}, {}) for name in UNDESCRIBED}
    for root in ("/v2", OWN):
        document = site.admin.call("GET", f"{root}/openapi.json")
        for pattern, methods in document["paths"].items():
            for method, operation in methods.items():
                operations[f"{method.upper()} {pattern}"] = (operation, document["components"]["schemas"])

    samples = {}

    def ask(name, caller):
        (method, pattern), recipe = name.split(), recipe_for(name)
        site.operation = name
        if recipe and (name not in samples or recipe in PERSONAL):
            samples[name] = recipe(site, caller)
        if sample := samples.get(name):
            values = iter(sample.parameters)
            path = re.sub(r"{\w+}", lambda _: str(next(values)), pattern) + sample.query
            body = sample.body if isinstance(sample.body, tuple) else (sample.body,)
            status, result = patiently(caller.send, method, path, *body, **sample.headers)
        else:
            status, result = patiently(caller.send, method, site.path(pattern), *site.body(name, *operations[name]))
        if status < 300 and not is_reading(name):
            site.forget(pattern)
            samples.pop(name, None)
        if caller is site.admin and status >= 300:
            site.refusals[name] = result
        # Whether the answer lists a backup depends on how fast the previous caller's was made.
        return cell(status, None if name == f"POST {OWN}/backups" else result)

    # Members are added first and removed before their groups. Callers read before they create something of their own.
    def turn(name):
        return (
            not re.match("PUT .*member}", name),
            not is_reading(name),
            name.startswith("DELETE"),
            "member}" not in name,
        )

    for name in sorted(sorted(operations), key=turn):
        for kind in kinds_of(name):
            yield kind, name, [ask(name, site.kinds[kind][caller]) for caller in CALLERS]


def grpc_request(site, method):
    def key(name):
        value = field(1, int(site.parameter("", name)))
        site.forget(name)
        return value

    def stream():
        kind = site.fresh()
        site.post("/v2/process-instances", processDefinitionId="guarded", variables={"kind": kind})
        return field(1, kind) + field(3, 3_600_000)

    def migrated():
        (instance,), body, *_ = migration(site, None)
        plan = field(1, int(body["targetProcessDefinitionKey"])) + field(2, field(1, "Work") + field(2, "Work"))
        return field(1, int(instance)) + field(2, plan)

    creation = field(2, "instant") + field(3, 1)
    resource = field(1, field(1, f"{site.fresh()}.txt") + field(2, "a"))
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
        "MigrateProcessInstance": migrated,
        "SetVariables": lambda: key("processInstanceKey") + field(2, '{"a":1}'),
        "ResolveIncident": lambda: key("incidentKey"),
        "PublishMessage|BroadcastSignal": lambda: field(1, "sample"),
        "EvaluateDecision": lambda: field(2, "discount"),
        "Deploy.*": lambda: resource,
        "DeleteResource": lambda: key("resourceKey"),
    }
    return next((make() for names, make in samples.items() if re.fullmatch(names, method)), b"")


def grpc_rows(site):
    gateways = {
        kind: [Gateway(grpc_port(site), site.certificate, callers[name].authorization) for name in CALLERS]
        for kind, callers in site.kinds.items()
    }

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
            for kind in kinds_of(f"gRPC {method}"):
                row, request = [], None
                for gateway in gateways[kind]:
                    request = request if row and row[-1] != "yes" else grpc_request(site, method)
                    row.append(ask(gateway, f"/{service}/{method}", request))
                yield kind, f"gRPC {method}", row
    for gateway in (gateway for some in gateways.values() for gateway in some):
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
            for kind in kinds_of(f"WebDAV {method} {folder}"):
                yield kind, f"WebDAV {method} {folder}", dav_row(site, site.kinds[kind], method, folder)


def dav_row(site, callers, method, folder):
    row = []
    for name in CALLERS:
        if not row or (row[-1] == "yes" and method in ("COPY", "DELETE", "LOCK", "MKCOL", "MOVE")):
            url = dav_url(shared_path(site, folder))
        headers = {"Destination": f"{url}-2", "Depth": "0" if method == "PROPFIND" else None}
        if method == "UNLOCK":
            is_locked = callers[name].send("LOCK", url, DAV_BODIES["LOCK"], "text/xml")[0] == 200
            headers["Lock-Token"] = callers[name].headers["Lock-Token"] if is_locked else "<urn:uuid:0>"
        target = f"{url}-folder" if method == "MKCOL" else url
        row.append(cell(callers[name].send(method, target, DAV_BODIES.get(method), "text/xml", **headers)[0]))
    return row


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
    if not caller.authorization:
        return client, "-"
    client.sendcmd(f"USER {caller.name}")
    return client, ftp_command(client, "PASS", caller.password or caller.token)


def ftps_rows(site):
    for kind in KINDS[:2]:
        yield from ((kind, name, row) for name, row in ftps_rows_of(site, kind))


def ftps_rows_of(site, kind):
    callers = site.kinds[kind]
    sessions = {name: ftps_login(site, callers[name]) for name in CALLERS}
    yield "FTPS USER, PASS", [result for _, result in sessions.values()]

    def ask(name, verb, argument):
        # The server closes a connection that does not log in, which a busy machine may let happen.
        with contextlib.suppress(EOFError, OSError):
            if (result := ftp_command(sessions[name][0], verb, argument)) != "421":
                return result
        sessions[name][0].close()
        sessions[name] = ftps_login(site, callers[name])
        return ftp_command(sessions[name][0], verb, argument)

    verbs = set(re.findall(r"\b[A-Z]{3,4}\b", sessions["admin"][0].sendcmd("HELP")))
    for verb in sorted(verbs - {"AUTH", "USER", "PASS", "QUIT"}):
        if verb not in FTP_FILE_VERBS | FTP_FOLDER_VERBS:
            if kind in kinds_of(f"FTPS {verb}"):
                yield f"FTPS {verb}", [ask(name, verb, FTP_ARGUMENTS.get(verb, "")) for name in CALLERS]
            continue
        for folder in (folder for folder in FOLDERS if kind in kinds_of(f"FTPS {verb} {folder}")):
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


def recorded():
    lines = [line.split() for line in TABLE.read_text().removeprefix(HEAD).splitlines()[2:]]
    return {" ".join(words[len(CALLERS) :]): words[: len(CALLERS)] for words in lines}


class PermissionMatrix(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.site = Site(cls.addClassCleanup)
        cls.site.fill()
        cls.tables = {kind: {} for kind in KINDS}
        for rows in (rest_rows, grpc_rows, dav_rows, ftps_rows):
            for kind, name, row in rows(cls.site):
                cls.tables[kind][name] = row
        cls.rows = cls.tables["local"]

    def column(self, caller):
        return {name: row[CALLERS.index(caller)] for name, row in (recorded() | self.rows).items()}

    def test_the_table_says_what_happens(self):
        known = recorded()
        if os.environ.get("THALWEG_REWRITE_GOLDEN") == "1":
            TABLE.write_text(text_of(known | self.rows if WANTED.pattern else self.rows))
            known = recorded()
        known = {name: row for name, row in known.items() if WANTED.search(name) or name in self.rows}
        self.assertEqual(*(set(text_of(rows).splitlines()) for rows in (known, self.rows)), "See the top of this file")

    # What follows holds however the table is rewritten.

    def test_every_kind_of_account_gets_the_same(self):
        differing = {
            f"{kind} {name}": f"{' '.join(row)}, not {' '.join(self.rows[name])}"
            for kind in KINDS[1:]
            for name, row in self.tables[kind].items()
            if row != self.rows[name] and name not in OWN_TOKENS
        }
        self.assertEqual(differing, {})

    def test_somebody_succeeds_in_every_row(self):
        """A row of refusals would also pass if a guard admitted nobody."""
        excused = re.compile("(" + "|".join([ON_A_CLUSTER, *ELSEWHERE]) + ")$")
        failing = [name for name, row in self.rows.items() if not {"yes", "empty"} & set(row) and not excused.search(name)]
        self.assertEqual({name: self.site.refusals.get(name) for name in failing}, {}, "Add a recipe")

    def test_a_folder_grant_opens_nothing_but_its_folder(self):
        nobody = self.column("no-grants")
        differing = [name for name, one in self.column("folder").items() if one != nobody[name]]
        own_grants = "POST /v2/authentication/me/authorizations/search"
        self.assertEqual([name for name in differing if not name.startswith(("WebDAV", "FTPS"))], [own_grants])
        self.assertEqual([name for name in differing if re.search("(?<!OPTIONS) share/other", name)], [])

    def test_neither_another_tenant_nor_a_user_without_grants_reaches_what_a_path_names(self):
        for_all_tenants = {f"GET {OWN}/plugins/{{id}}/package", "GET /v2/cluster-variables/global/{name}"}
        # These are public, need a signature instead of a login, or name something of the caller's own.
        pattern = "/(assets|inbound|object-links|webhooks|plugin-pages|drafts)/"
        for_all = {name for name in self.column("admin") if re.search(pattern, name)}
        for caller, expected in [("tenant", for_all_tenants), ("no-grants", set())]:
            reached = {name for name, one in self.column(caller).items() if one == "yes"} - for_all
            self.assertEqual({name for name in reached if re.search("{|(?<!OPTIONS) share/", name)}, expected)

    def test_a_user_without_grants_sees_only_their_own_tokens(self):
        tokens = self.site.callers["no-grants"].search(f"{OWN}/tokens")
        self.assertEqual({token["username"] for token in tokens}, {"no-grants"})


@long
class OnACluster(unittest.TestCase):
    def test_whoever_passes_the_guard_on_a_single_server_succeeds(self):
        site, known = Site(self.addCleanup, nodes=3), recorded()
        cluster, placement = f"{OWN}/cluster", f"{OWN}/cluster/placement"
        groups, added, learners = count(2), [], []

        def add(things, thing):
            things.append(thing)
            return thing

        def member():
            node = 10 + next(site.numbers)
            return {"nodeId": add(learners, node), "address": f"127.0.0.1:{free_port()}"}

        # Each function gives the body. They are called again after each success.
        requests = [
            (f"POST {cluster}/comparison", dict),
            (f"GET {cluster}/comparison", lambda: None),
            (f"POST {placement}/groups", lambda: {"total": add(added, next(groups))}),
            (f"POST {placement}/pause", lambda: {"isPaused": False}),
            (f"POST {placement}/balance", dict),
            (f"POST {placement}/drain", lambda: {"nodeId": 3, "isDraining": False}),
            (f"POST {placement}/drain-group", lambda: {"group": added.pop()}),
            (f"POST {cluster}/members", member),
            (f"DELETE {cluster}/members/{{nodeId}}", lambda: None),
            (f"POST {cluster}/transfer-leadership", dict),
        ]
        excused = {name for name in known if re.search(f"{ON_A_CLUSTER}$", name) and "yes" not in known[name]}
        self.assertEqual({name for name, _ in requests}, excused)
        for name, make in requests:
            method, path = name.split()
            for callers in site.kinds.values():
                for caller, expected in zip(CALLERS, known[name], strict=True):
                    if expected == "-":
                        continue
                    request = (method, path.format(nodeId=learners.pop(0) if "{" in path else 0), make())
                    # An earlier change may still be under way.
                    wait_for(f"{name} as {callers[caller].name}", lambda: callers[caller].send(*request)[0] < 300)  # noqa: B023
