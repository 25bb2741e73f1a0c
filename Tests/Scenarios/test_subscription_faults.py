"""Subscribers get every event, in order for each instance, through kills, a partition and added groups."""

import os
import socket
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from functools import partial
from http.client import HTTPException
from itertools import count
from pathlib import Path

from harness import LONG, Thalweg, change, free_port, temporary_folder, wait_for
from subscribers import ALLOW_LOOPBACK, OWN, Receiver, model, subscribe, verified

ROUNDS, PER_STEP = (4, 40) if LONG else (1, 5)
# Chosen here, because a response with a generated one can be lost with its leader.
SECRET = "whsec_" + "c2VjcmV0" * 4
TYPES = ["thalweg.instance.*", "thalweg.element.*"]
# The events of one instance, of those types.
STORY = [
    ("thalweg.instance.created", None),
    *((f"thalweg.element.{what}", element) for element in ("Start", "A", "B", "End") for what in ("activated", "completed")),
    ("thalweg.instance.completed", None),
]


class RelayedCluster(Thalweg):
    """Three nodes that reach each other through relays, which can cut one of them off. Clients still reach it."""

    def __init__(self, root):
        super().__init__(root, nodes=3, options=ALLOW_LOOPBACK, runner=False)
        self.isolated, self.listeners = None, []

    def found_cluster(self):
        self.issue_certificates()
        members = ",".join(f"{node}={host}:{port}" for node, (host, port) in self.members.items())
        for node in self.nodes:
            port = free_port()
            folders = ["--data", f"node{node}", "--certs", f"certs{node}"]
            self.run("cluster", "init", *folders, "--members", members, "--listen", f"127.0.0.1:{port}")
            self.listeners.append(socket.create_server(self.members[node]))
            threading.Thread(target=self._accept, args=[self.listeners[-1], node, port], daemon=True).start()

    def kill(self):
        super().kill()
        for listener in self.listeners:
            listener.shutdown(socket.SHUT_RDWR)
            listener.close()

    def _accept(self, listener, node, port):
        with suppress(OSError):
            while True:
                threading.Thread(target=self._relay, args=[listener.accept()[0], node, port], daemon=True).start()

    def _caller(self, client):
        """The node that has the other end of a connection."""
        ends = [f"0100007F:{port:04X}" for _, port in (client.getpeername(), client.getsockname())]
        rows = (line.split() for line in Path("/proc/net/tcp").read_text().splitlines())
        names = {f"socket:[{row[9]}]" for row in rows if row[1:3] == ends}
        for node, process in list(self.processes.items()):
            for file in Path(f"/proc/{process.pid}/fd").glob("*"):
                with suppress(OSError):
                    if os.readlink(file) in names:
                        return node
        raise ConnectionError("The caller is gone.")

    def _relay(self, client, node, port):
        def copy(source, target):
            with suppress(OSError):
                target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                while (data := source.recv(1 << 16)) and self.isolated not in ends:
                    target.sendall(data)
            with suppress(OSError):
                target.shutdown(socket.SHUT_RDWR)

        with client, suppress(OSError), socket.create_connection(("127.0.0.1", port)) as server:
            ends = (node, self._caller(client))
            back = threading.Thread(target=copy, args=[server, client], daemon=True)
            back.start()
            copy(client, server)
            back.join()


def stories(events):
    """The events of each instance in the order in which they first arrived."""
    found = {}
    for event in {event["id"]: event for event in events}.values():
        found.setdefault(event["partitionkey"], []).append((event["type"], event["data"].get("elementId")))
    return found


class Faults(unittest.TestCase):
    def setUp(self):
        self.cluster = RelayedCluster(temporary_folder(self.addCleanup))
        self.addCleanup(self.cluster.kill)
        self.cluster.boot()
        self.started, self.published, self.pulled, self.background = [], [], [], []
        self.turns, self.is_loading, self.is_pulling = count(), True, True

    def attempt(self, path, body):
        """Sends a request to the next node. None if a fault has got in its way."""
        apis = [api for node, api in list(self.cluster.apis.items()) if node != self.cluster.isolated]
        try:
            status, result = apis[next(self.turns) % len(apis)].send("POST", path, body)
        except (OSError, HTTPException):
            return None
        self.assertIn(status, (200, 503, 504), result)
        return result if status == 200 else None

    def load(self):
        number = 0
        while self.is_loading:
            if instance := self.attempt("/v2/process-instances", {"processDefinitionId": "slow"}):
                self.started.append(instance["processInstanceKey"])
            event = {"type": "tick", "id": str(number := number + 1)}
            wait_for("a publication", partial(self.attempt, f"{OWN}/events", event))
            self.published.append(event["id"])
            # The load keeps pace with the subscribers, however slow the machine is.
            wait_for("the subscriber", lambda: not self.is_loading or len(self.pulled) >= (len(self.started) - 10) * len(STORY))

    def pull(self):
        body = {"limit": 17, "wait": 200}
        while self.is_pulling:
            if page := self.attempt(f"{OWN}/subscriptions/pulled/pull", body):
                self.pulled += page["events"]
                body["acknowledge"] = page["cursor"]

    def wait(self, subject, condition):
        """Also raises what has gone wrong in the background."""

        def check():
            for work in self.background:
                if work.done():
                    work.result()
            return condition()

        wait_for(subject, check)

    def assert_receives(self, events, keys):
        def completed():
            return {event["subject"] for event in events() if event["type"] == "thalweg.instance.completed"}

        self.wait("all events", lambda: keys <= completed())
        self.assertEqual(stories(events()), dict.fromkeys(keys, STORY))


    def go_on(self):
        goal = len(self.started) + PER_STEP
        self.wait("more instances", lambda: len(self.started) >= goal)

    def inflict_faults(self, groups):
        """Each hits the node that delivers."""
        cluster = self.cluster
        self.go_on()
        cluster.isolated = cluster.leader()
        self.wait("another leader", lambda: cluster.leader() != cluster.isolated)
        self.go_on()
        cluster.isolated = None
        self.go_on()
        self.wait("new groups", lambda: cluster.cli("cluster", "groups", "add", "--total", groups, check=False).returncode == 0)
        self.wait("an instance in the last group", lambda: any(int(key) >> 51 == groups for key in self.started))
        cluster.kill_node(victim := cluster.leader())
        self.go_on()
        cluster.restart_node(victim)

    def test_every_event_arrives_in_order(self):
        cluster = self.cluster
        requests = count(1)
        receiver = Receiver(self.addCleanup, lambda event: 503 if next(requests) % 13 == 0 else 200)
        subscribe(cluster.api, "pulled", types=TYPES)
        webhook = {"url": receiver.url, "retryDelay": "10ms", "secret": SECRET}
        subscribe(cluster.api, "posted", types=TYPES, webhook=webhook)
        cluster.api.deploy({"slow.bpmn": model("slow", wait="PT0.3S"), "follower.bpmn": model("follower")})
        ticks = {"processDefinitionId": "follower", "event": {"type": "tick"}, "keepRuns": 1_000}
        change(cluster.api.send, "PUT", f"{OWN}/schedules/ticks", ticks)
        pool = self.enterContext(ThreadPoolExecutor())
        self.addCleanup(vars(self).update, is_loading=False, is_pulling=False)
        load, puller = self.background = pool.submit(self.load), pool.submit(self.pull)

        for turn in range(ROUNDS):
            self.inflict_faults(groups=turn + 2)
        self.go_on()
        self.is_loading = False
        load.result()

        def instances(process):
            found, page = [], {"limit": 1_000}
            search = {"filter": {"processDefinitionId": process}, "page": page}
            while (result := cluster.api.call("POST", "/v2/process-instances/search", search))["items"]:
                found += result["items"]
                page["after"] = result["page"]["endCursor"]
            return found

        self.wait("the runs", lambda: len(instances("follower")) >= len(self.published))
        # Instances whose start was never acknowledged count too.
        keys = {item["processInstanceKey"] for process in ("slow", "follower") for item in instances(process)}
        self.assertLessEqual(set(self.started), keys)
        self.assert_receives(lambda: self.pulled, keys)
        self.assert_receives(lambda: receiver.accepted, keys)
        self.is_pulling = False
        puller.result()
        self.assertEqual({event["id"]: event for event in self.pulled}, {event["id"]: event for event in receiver.accepted})
        self.assertCountEqual([item["businessId"] for item in instances("follower")], [f"ticks@{id}" for id in self.published])
        # The library refuses signatures that are older than five minutes.
        recent = receiver.requests[-200:]
        self.assertEqual(len(verified(recent, SECRET)), len(recent))
