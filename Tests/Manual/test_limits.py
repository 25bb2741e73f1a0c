"""The limits in the manual are those of the sources, and a server enforces the one for deployments to the byte."""

import re
import unittest

from reference_support import constant, page, request, rows, server

PAGE = "reference/limits.md"
UNITS = {"": 1, "KiB": 1 << 10, "MiB": 1 << 20, "GiB": 1 << 30, "ms": 0.001, "s": 1, "h": 3600}
DEPLOYMENT = "Deployment, after its bundles are compiled"
BODY = "Body of a deployment"
CONSTANTS = {
    "JSON body": "HTTPAPIConfiguration.bodyBytes",
    BODY: "RequestSize.byteLimit",
    DEPLOYMENT: "RequestSize.byteLimit",
    "Files in a deployment": "DeploymentRoutes.resourceLimit",
    "Variables in a request": "CommandSize.variableLimit",
    "Size of those variables": "CommandSize.variableBytes",
    "JSON nesting depth": "HTTPAPIConfiguration.jsonDepth",
    "Size of the headers": "HTTPAPIConfiguration.headerBytes",
    "Number of headers in HTTP/1.1": "HTTPAPIConfiguration.headerCount",
    "Size of a page of search results": "PartedPage.pageBytes",
    "Time to send a body": "HTTPAPIConfiguration.bodyTimeout",
    "Time for a command": "HTTPAPIConfiguration.commandTimeout",
    "Time for a membership change": "HTTPAPIConfiguration.administrationTimeout",
    "Long poll": "HTTPAPIConfiguration.longestWait",
    "Connections and HTTP/2 streams (`--max-connections`)": "HTTPAPIConfiguration.connectionCount",
    "The same per address (`--max-connections-per-address`)": "HTTPAPIConfiguration.connectionsPerAddress",
    "Streams per HTTP/2 connection": "HTTPAPIConfiguration.streamCount",
    "TLS handshake": "HTTPAPIConfiguration.handshakeTimeout",
    "Idle or stalled client": "HTTPAPIConfiguration.idleTimeout",
    "Large bodies buffered on disk": "HTTPAPIConfiguration.spoolBytes",
    "Request bodies over 16 KiB in memory": "HTTPAPIConfiguration.bytesInFlight",
    "Queued commands per group": "ReplicaLimits.queuedCommands",
    "Stored idempotency keys": "ReplicaLimits.rememberedKeys",
    "Messages of one name and key that wait for another group": "EngineLimits.heldMessages",
    "Signals kept for a suspended instance": "EngineLimits.keptSignals",
    "Items in a batch operation": "EngineLimits.batchItems",
    "Stored batch operations": "EngineLimits.batchOperations",
    "Items of all stored batch operations": "EngineLimits.batchItemsInAll",
    "Members": "Membership.memberLimit",
    "Groups of instances": "GroupCounts.limit",
    "Free disk space needed for commands": "SpaceLimit.mark",
    "API tokens per user": "IdentityEditor.tokenLimit",
    "Console session": "LoginRoutes.sessionSeconds",
}
MILLISECONDS = {
    "Lifetime of an idempotency key": "ReplicaLimits.rememberedMilliseconds",
    "Clock offset": "RightToLead.clockLimit",
}
PAGE_ROWS = "Rows in a page of search results"


def documented():
    values = {}
    for label, value, _ in rows(PAGE):
        number, _, unit = value.replace(",", "").partition(" ")
        values[label] = float(number) * UNITS[unit]
    return values


def deploy(url, size):
    head = '--edge\r\nContent-Disposition: form-data; name="resources"; filename="large.txt"\r\n\r\n'
    tail = "\r\n--edge--\r\n"
    body = head + "x" * (size - len(head) - len(tail)) + tail
    return request(f"{url}/v2/deployments", body.encode(), "multipart/form-data; boundary=edge")[0]


class Limits(unittest.TestCase):
    def test_values_match_the_sources(self):
        actual = {label: constant(path) for label, path in CONSTANTS.items()}
        actual |= {label: constant(path) / 1000 for label, path in MILLISECONDS.items()}
        self.assertEqual({label: value for label, value in documented().items() if label != PAGE_ROWS}, actual)

    def test_a_server_accepts_the_limit_and_no_more(self):
        size, count = int(documented()[BODY]), int(documented()[PAGE_ROWS])
        with server() as url:
            self.assertEqual([deploy(url, size), deploy(url, size + 1)], [200, 413])
            for limit, status in ((count, 200), (count + 1, 400)):
                body = b'{"page": {"limit": %d}}' % limit
                self.assertEqual(request(f"{url}/v2/process-instances/search", body)[0], status)

    def test_other_pages_repeat_the_deployment_limit_correctly(self):
        for name in ("configuration.md", "reference/configuration.md"):
            stated = re.search(r"deployment limit of ([\d.]+) MiB", page(name))
            self.assertEqual(float(stated[1]) * UNITS["MiB"], documented()[DEPLOYMENT])
