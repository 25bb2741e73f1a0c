"""The event stream and the fleet as any client meets them, without a browser."""

import http.server
import json
import os
import pathlib
import tempfile
import threading
import unittest

from servers import Cluster, Node, eventually, example, thalweg

FLEET = "/thalweg/v1/fleet"


def kinds(events):
    return {kind for event in events for kind in event["kinds"]}


class EventTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(Node("--auth", "--multi-tenancy"))
        cls.ada = cls.node.client
        cls.ada.ask("POST", "/v2/tenants", {"tenantId": "north", "name": "North"})
        cls.ada.deploy(example("one-task"), example("one-task", "other"))
        cls.ada.deploy(example("one-task"), tenant="north")

    def test_filters_let_only_their_instance_process_kind_and_tenant_pass(self):
        wanted = self.ada.start("one-task")
        queries = [f"instance={wanted}", "process=one-task&tenant=%3Cdefault%3E", "kind=incident%2Ctask"]
        streams = [self.enterContext(self.ada.events(query)) for query in queries]

        self.ada.start("other")
        self.ada.start("one-task", tenant="north")
        self.ada.fail(wanted, "no")

        heard = [stream.until(wanted) for stream in streams]
        self.assertEqual([[event["processInstanceKeys"] for event in events] for events in heard], [[[wanted]]] * 3)
        self.assertEqual(kinds(heard[2]), {"incident"})
        self.assertEqual(self.ada.status("GET", "/thalweg/v1/events?kind=weather"), 400)

    def test_a_caller_hears_nothing_of_other_tenants_and_processes(self):
        north = self.ada.user("nora", "tenants/north", "roles/reader")
        narrow = self.ada.user("ned", "tenants/%3Cdefault%3E")
        grant = {"ownerType": "USER", "ownerId": "ned", "resourceType": "PROCESS_DEFINITION", "resourceId": "other"}
        self.ada.ask("POST", "/v2/authorizations", grant | {"permissionTypes": ["READ_PROCESS_INSTANCE"]})
        streams = [self.enterContext(client.events()) for client in [north, narrow]]

        self.ada.start("one-task")
        own = [self.ada.start("one-task", tenant="north"), self.ada.start("other")]

        for stream, instance, name in zip(streams, own, [("north", "one-task"), ("<default>", "other")]):
            heard = stream.until(instance)
            self.assertEqual({(event["tenantId"], event["processDefinitionId"]) for event in heard}, {name})

    def test_a_stream_ends_when_its_caller_loses_a_right(self):
        stream = self.enterContext(self.ada.user("rita", "tenants/north", "roles/reader").events("tenant=north"))

        self.ada.ask("DELETE", "/v2/roles/reader/users/rita")
        secret = self.ada.start("one-task", tenant="north")

        for _, data in iter(stream.next, (None, {})):
            self.assertNotIn(secret, data.get("processInstanceKeys", []))

    def test_a_quiet_stream_has_heartbeats_and_an_unknown_id_has_the_client_read_anew(self):
        with self.ada.events("process=none", last_id="elsewhere.1-5") as stream:
            self.assertEqual([stream.next()[0], stream.next()[0]], ["reset", "heartbeat"])


class SpreadEventTests(unittest.TestCase):
    def test_every_node_tells_of_all_groups_and_goes_on_where_a_lost_one_stopped(self):
        # Four nodes with three replicas of each group: some nodes have to ask others.
        cluster = self.enterContext(Cluster(count=4, groups=3))
        first, *others = [node.client for node in cluster.nodes]
        first.deploy(example("one-task"))
        by_group = {}
        eventually(lambda: by_group.update({int(key := first.start("one-task")) >> 51: key}) or len(by_group) == 3)
        instances = list(by_group.values())
        streams = [self.enterContext(node.client.events("kind=incident")) for node in cluster.nodes]
        for stream in streams:
            # Until the node knows where the groups on other nodes stand.
            while stream.last_id.count(".") < 3:
                stream.next()

        for instance in instances:
            first.fail(instance, "no")
            for stream in streams:
                self.assertEqual(kinds(stream.until(instance)), {"incident"})
        cluster.nodes[0].kill()

        for instance in instances:
            incident = eventually(lambda: others[0].search("incidents", processInstanceKey=instance))[0]
            others[0].ask("PATCH", f"/v2/jobs/{incident['jobKey']}", {"changeset": {"retries": 1}})
            others[0].ask("POST", f"/v2/incidents/{incident['incidentKey']}/resolution", {})
            for client in others:
                with client.events(f"kind=incident&instance={instance}", streams[0].last_id) as resumed:
                    self.assertEqual([event["event"] for event in resumed.until(instance)], ["change"])

    def test_a_node_that_had_no_listener_goes_on_from_its_log_after_a_restart(self):
        node = self.enterContext(Node())
        node.client.deploy(example("one-task"))
        old = node.client.start("one-task")
        with node.client.events() as stream:
            last_id = stream.last_id
        node.client.complete(old)
        node.restart()

        with node.client.events(last_id=last_id) as stream:
            heard = stream.until(old)

        self.assertEqual(kinds(heard), {"instance", "element", "job"})


class Trap(http.server.BaseHTTPRequestHandler):
    """Passes for a node when it is added, and then redirects, or answers with a page."""

    def do_GET(self):
        self.server.seen.append((self.path, dict(self.headers)))
        self.send_response(302 if self.path == "/v2/away" else 200)
        self.send_header("Location", "/v2/secret")
        self.send_header("Content-Type", "text/html")
        self.send_header("Set-Cookie", "thalweg_session=planted")
        self.end_headers()
        self.wfile.write(b'{"clusterId":"<script>"}')

    def log_message(self, *_):
        pass


class FleetTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.far = cls.enterClassContext(Node("--auth"))
        allowed = ["--fleet-allow", "http://127.0.0.1:*", "--fleet-allow", "https://127.0.0.1:*"]
        cls.node = cls.enterClassContext(Node("--auth", *allowed))
        cls.ada = cls.node.client
        cls.ada.ask("PUT", f"{FLEET}/far", {"addresses": [cls.far.address], "token": cls.far.client.token})

    def relayed(self, line, way="relay", body=None, name="far"):
        return ("GET" if line.startswith("GET") else "POST", f"{FLEET}/{name}/{way}", body, {"Thalweg-Request": line})

    def test_the_token_stays_in_a_file_of_the_node_and_outlasts_a_restart(self):
        self.node.restart()

        about = self.ada.ask(*self.relayed("GET /thalweg/v1/about"))

        self.assertEqual(about, self.far.client.ask("GET", "/thalweg/v1/about"))
        log = self.ada.ask("GET", "/thalweg/v1/nodes/1/log")
        told = json.dumps([self.ada.ask("GET", FLEET), self.ada.search("audit-logs"), log])
        self.assertNotIn(self.far.client.token, told)
        self.assertEqual(os.stat(f"{self.node.data}/fleet.json").st_mode & 0o777, 0o600)

    def test_a_large_answer_arrives_whole(self):
        for name in "abcdefghijkl":
            self.far.client.ask("PUT", f"/thalweg/v1/objects/large/{name}", {"text": name * 200_000})
        search = "/thalweg/v1/collections/large/search"

        relayed = self.ada.ask(*self.relayed(f"POST {search}", "search", {}))

        self.assertEqual(len(relayed["items"]), 12)
        self.assertTrue(relayed == self.far.client.ask("POST", search, {}))

    def test_only_administrators_reach_only_what_is_allowed(self):
        operator = self.ada.user("otto", "roles/operator")
        self.assertEqual([operator.status("GET", FLEET), operator.status(*self.relayed("GET /v2/topology"))], [403] * 2)
        for address, status in [
            ("http://127.0.0.2:80", 403),
            ("http://localhost:80", 403),
            ("http://127.0.0.1:80@127.0.0.2", 400),
            ("http://127.0.0.1:80/path", 400),
            ("file:///etc/passwd", 400),
        ]:
            self.assertEqual(self.ada.status("PUT", f"{FLEET}/x", {"addresses": [address]}), status, address)
        for line in ["GET /", "GET /v2/../x", "GET /v2/%2E%2E/x", "GET @evil/v2/", "GET /thalweg/v1/fleet", ""]:
            self.assertEqual(self.ada.status(*self.relayed(line)), 400, line)
        self.assertEqual(self.ada.status("PUT", f"{FLEET}/x", {"addresses": [self.far.address], "token": "no"}), 502)

    def test_the_token_cannot_be_exchanged_for_a_scoped_one(self):
        scope = {"operations": ["GET /thalweg/v1/fleet"]}

        self.assertEqual(self.ada.status(*self.relayed("POST /thalweg/v1/scoped-tokens", "relay", scope)), 400)

    def test_changes_are_in_the_audit_log_and_cannot_pass_for_searches(self):
        signal = {"signalName": "go"}

        self.assertEqual(self.ada.status(*self.relayed("POST /v2/signals/broadcast", "search", signal)), 400)
        self.ada.ask(*self.relayed("POST /v2/signals/broadcast", "relay", signal))

        entry = {"entityKey": "far", "relatedEntityKey": "POST /v2/signals/broadcast"}
        eventually(lambda: self.ada.search("audit-logs", **entry), "the entry in the audit log")

    def test_a_hostile_cluster_gets_no_credentials_and_plants_nothing(self):
        trap = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), Trap))
        trap.seen = []
        threading.Thread(target=trap.serve_forever, daemon=True).start()
        self.addCleanup(trap.shutdown)
        self.ada.ask("PUT", f"{FLEET}/trap", {"addresses": [f"http://127.0.0.1:{trap.server_port}"]})

        self.assertEqual(self.ada.status(*self.relayed("GET /v2/away", name="trap")), 502)
        with self.ada.open(*self.relayed("GET /v2/page", name="trap")) as page:
            self.assertEqual(page.getheader("Content-Type"), "text/plain; charset=utf-8")
            self.assertIsNone(page.getheader("Set-Cookie"))

        self.assertEqual([path for path, _ in trap.seen], ["/thalweg/v1/about", "/v2/away", "/v2/page"])
        self.assertNotIn(self.ada.token, str(trap.seen))

    def test_a_cluster_with_tls_is_trusted_only_by_its_authority_and_a_dead_node_is_passed_over(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        thalweg("certs", "create-ca", "--out", f"{folder}/ca")
        thalweg(
            "certs", "create-node", "--ca", f"{folder}/ca", "--node", 1, "--host", "127.0.0.1", "--out", f"{folder}/1"
        )
        secure = Node("--tls-cert", f"{folder}/1/node.pem", "--tls-key", f"{folder}/1/node.key")
        self.addCleanup(secure.__exit__)
        secure.launch()
        member = {"addresses": ["https://127.0.0.1:1", f"https://127.0.0.1:{secure.port}"]}
        authority = {"authority": pathlib.Path(f"{folder}/1/ca.pem").read_text()}

        eventually(lambda: self.ada.ask("PUT", f"{FLEET}/secure", member | authority) == "")

        self.assertEqual(self.ada.status("PUT", f"{FLEET}/secure", member), 502)
