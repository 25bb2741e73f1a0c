import Foundation
import Glibc
import JSON
import ProcessKit
import Testing

/// Objects on a single server.
@Suite(.timeLimit(.minutes(10))) struct ObjectStoreTests {
    private static let root = "/thalweg/v1"
    private static let chunk = 4 << 20

    @Test func `content comes back whole and in ranges, after a crash too, and equal chunks are stored once`()
        async throws
    {
        try await TestServer.with { server in
            try await server.start()
            let sizes = [0, 1, 16 << 10, 16 << 10 + 1, Self.chunk, 2 * Self.chunk + 5]
            for size in sizes { try await server.put("n%2F\(size)", blobContent(bytes: size, seed: 1)) }
            try await server.kill()
            try await server.start()

            for size in sizes {
                #expect(try await server.has("n%2F\(size)", blobContent(bytes: size, seed: 1)), "\(size)")
            }
            #expect(server.chunkFiles.count == 4)
            let (name, content) = ("n%2F\(sizes[5])", blobContent(bytes: sizes[5], seed: 1))
            let ranges = [
                "4190000-4200000": 4_190_000..<4_200_001, "-9000": sizes[5] - 9_000..<sizes[5],
                "8388608-": 2 * Self.chunk..<sizes[5],
            ]
            for (field, range) in ranges {
                let reply = try await server.object("GET", name, [], "Range: bytes=\(field)")
                #expect(reply.status == 206 && reply.body == Array(content[range]), "\(field)")
                #expect(
                    reply.header("content-range") == "bytes \(range.lowerBound)-\(range.upperBound - 1)/\(sizes[5])"
                )
            }
            #expect(try await server.object("GET", "n%2F16384", [], "Range: bytes=4099-4100").body == [1, 1])
            #expect(try await server.object("GET", name, [], "Range: bytes=9999999-").status == 416)
            let head = try await server.object("GET", "n%2F1")
            #expect(
                head.header("content-type") == "image/png"
                    && head.header("content-security-policy")?.contains("sandbox") == true
            )
            let tag = try #require(head.header("etag"))
            #expect(try await server.object("PUT", "n%2F1", [2], "If-None-Match: *").status == 412)
            #expect(try await server.object("PUT", "n%2F1", [2], "If-Match: \(tag)").json.integer("version") == 2)
            #expect(try await server.object("DELETE", "n%2F1", [], "If-Match: \(tag)").status == 412)
            #expect(try await server.object("GET", "n%2F1?version=1").body == [0])
            let cached = ["curl", "-s", "-w", "%{http_code}", "-H", "If-None-Match: \(tag)"]
            #expect(try await run(cached + ["\(server.url)\(Self.root)/objects/c/n%2F1?version=1"]).output == "304")
        }
    }

    @Test func `the command line puts, lists, queries, gets and deletes`() async throws {
        try await TestServer.with { server in
            try await server.start(TestServer.tidying)
            let user = Account(server)
            let (file, copy) = ("\(server.folder)/large.pdf", "\(server.folder)/copy")
            try Files.write(blobContent(bytes: Self.chunk + 70_000, seed: 2), to: file)
            #expect(
                try await user.client("objects", "put", "c/2027/é.pdf", file, "--metadata", #"{"by":"Zoë"}"#).contains(
                    "version 1"
                )
            )
            try await user.client("objects", "get", "c/2027/é.pdf", "--output", copy)
            #expect(try await run(["cmp", file, copy]).isSuccess)
            try await Self.expectCarefulOutput(of: "c/2027/é.pdf", content: file, server)
            let shown = try await server.report(["objects", "show", "c/2027/é.pdf"])
            #expect(
                shown["metadata"].text("by") == "Zoë"
                    && shown["document"]["metadata"].text("contentType") == "application/pdf"
            )
            try await server.expectRefusal(["objects", "put", "c/2027/é.pdf", file, "--new"], "requires no object")

            for (name, total) in [("a", "9"), ("b", "100.5"), ("c", "20"), ("d", #""many""#), ("e", "null")] {
                try await user.client(
                    "objects",
                    "put",
                    "orders/\(name).json",
                    "-",
                    input: #"{"sum":{"net":\#(total)}}"#
                )
            }
            try await server.expectRefusal(["objects", "query", "orders", "--sort", "sum.net"], "objects configure")
            try await user.client("objects", "configure", "orders", "--index", "sum.net")
            func names(_ arguments: String...) async throws -> String {
                let result = try await server.client(["objects"] + arguments + ["--json"])
                #expect(result.isSuccess, "\(result)")
                return try result.lines.map { try JSONParser.parse(String($0)).text("name").prefix(1) }.joined()
            }
            #expect(
                try await names(
                    "query",
                    "orders",
                    "--filter",
                    #"{"sum.net":{"$gt":8}}"#,
                    "--sort",
                    "sum.net",
                    "--descending"
                ) == "bca"
            )
            #expect(try await names("query", "orders", "--filter", #"{"sum.net":{"$in":[20.0,"many"]}}"#) == "cd")
            #expect(try await names("query", "orders", "--filter", #"{"sum.net":{"$exists":false}}"#) == "e")
            #expect(try await names("list", "orders") == "abcde")
            #expect(try await names("list", "orders/b") == "b")
            #expect(try await names("collections") == "co")
            let (path, order) = ("\(Self.root)/collections/orders/search", #""sort":[{"field":"sum.net"}]"#)
            let cursor = try await user.call("POST", path, #"{\#(order),"page":{"limit":2}}"#)["page"].text("endCursor")
            let next = try await user.call("POST", path, #"{\#(order),"page":{"limit":1,"after":"\#(cursor)"}}"#)
            #expect(next.items.map { $0["value"]["sum"].integer("net") } == [20])
            #expect(try await user.status("PUT", "\(Self.root)/objects/orders/f", "{") == 400)

            try await user.client("objects", "delete", "c/2027/é.pdf")
            try await server.untilChunks(0)
        }
    }

    /// Links stay links, private files private, standard output has only the content, and Ctrl-C leaves nothing.
    private static func expectCarefulOutput(of object: String, content: String, _ server: TestServer) async throws {
        let folder = "\(server.folder)/outputs"
        try Files.makeFolder(folder)
        let get = [Locations.binary, "objects", "get", object, "--url", server.url, "--output"]
        let script = """
            set -e; touch private; chmod 600 private; ln -s private link; ln -s /dev/stdout out
            "$@" link > /dev/null; cmp private "$0"
            "$@" out | cmp - "$0"
            "$@" out > copy; cmp copy "$0"
            stat -c %a private; readlink link out
            """
        let result = try await run(["sh", "-c", script, content] + get, directory: folder)
        #expect(result.output == "600\nprivate\n/dev/stdout\n", "\(result)")

        let names = Files.names(in: folder)
        try await server.process?.freeze()
        defer { server.process?.signal(SIGCONT) }
        let client = try ChildProcess(get + ["\(folder)/new"], errors: "\(server.folder)/get.log")
        defer { client.kill() }
        _ = try await eventually("a draft") { Files.names(in: folder) != names ? true : nil }
        _ = try await eventually("the end of the draft") { () -> Bool? in
            client.signal(SIGINT)
            return Files.names(in: folder) == names ? true : nil
        }
    }

    @Test func `a put that is cut off in the middle leaves nothing, and sweeps meanwhile take nothing of another`()
        async throws
    {
        try await TestServer.with { server in
            try await server.start(TestServer.tidying)
            func begin(_ name: String) throws -> ChildProcess {
                let script =
                    "(head -c 9000000 /dev/urandom | tee \(name); while [ -d \"$PWD\" -a ! -e go ]; do sleep 0.1; done) | curl -sSf -T - \"$0\""
                return try ChildProcess(
                    ["sh", "-c", "cd \(server.folder); " + script, "\(server.url)\(Self.root)/objects/c/\(name)"],
                    errors: "\(server.folder)/\(name).log"
                )
            }
            let (cut, slow) = (try begin("cut"), try begin("slow"))
            defer { for process in [cut, slow] { process.kill() } }
            try await server.untilChunks(4)

            cut.kill()

            try await server.untilChunks(2)
            #expect(try await server.object("GET", "cut").status == 404)
            try Files.write([], to: "\(server.folder)/go")
            #expect(try await onOwnThread { try slow.requireEnd(seconds: 90) } == .exited(0))
            #expect(try await server.has("slow", Files.read("\(server.folder)/slow")))
            #expect(server.chunkFiles.count == 3 && Files.names(in: "\(server.data)/objects/incoming").isEmpty)
        }
    }

    @Test(.enabled(if: SmallDisk.isAvailable, "mounting a tmpfs needs root"))
    func `a full disk refuses objects clearly while everything else goes on`() async throws {
        let disk = try SmallDisk(megabytes: 96)
        defer { disk.remove() }
        try await TestServer.with(data: "\(disk.path)/data") { server in
            try await server.start(TestServer.tidying)
            let script = "head -c 90000000 /dev/urandom | curl -s -T - \(server.url)\(Self.root)/objects/c/large"

            let refusal = try await run(["sh", "-c", script]).output

            #expect(
                refusal.contains("INSUFFICIENT_STORAGE") && refusal.contains("Delete objects or add space"),
                "\(refusal)"
            )
            try await server.deploy(Locations.example("one-task"))
            try await server.untilChunks(0)
            try await server.put("small", blobContent(bytes: 100_000, seed: 1))
        }
    }

    @Test func `a restore has the objects of its moment, and tells of those that are damaged`() async throws {
        try await TestServer.with { server in
            try await server.start(server.backupOptions())
            let (first, later) = (blobContent(bytes: Self.chunk + 1, seed: 1), blobContent(bytes: 50_000, seed: 2))
            try await server.put("first", first)
            let backup = try await server.backUp()
            try await server.put("later", later)
            let moment = try await server.untilArchived()
            #expect(try await server.object("DELETE", "later").status == 204)
            try await server.untilArchived()

            try await server.restore(from: backup, ["--until", moment])
            #expect(try await server.has("first", first))
            #expect(try await server.has("later", later))

            for file in TestServer.chunkFiles(in: backup) { try TestServer.flipBit(in: file) }
            try await server.expectRefusal(["backup", "verify", backup], "'c/first'")
            #expect(try await server.restore(from: backup)["lostObjects"].arrayValue?.count == 1)
            #expect(try await server.object("GET", "first").json.text("title") == "DATA_LOSS")
            _ = try await eventually("an alarm") {
                try await server.send(.get("\(Self.root)/alarms")).text.contains("file-damage") ? true : nil
            }
            #expect(server.log.contains("'c/first'"))
            try await server.put("first", first)
            #expect(try await server.object("GET", "first?version=1").body.count == first.count)
        }
    }

    @Test func `rights go by collection, tenants are apart, and a quota counts objects`() async throws {
        try await TestServer.withLogin(["--multi-tenancy"]) { root in
            for tenant in ["north", "south"] { try await root.client("tenants", "create", tenant) }
            try await root.client("tenants", "quota", "north", "--stored-bytes", "150000")
            let (ada, spy) = (
                try await root.user("ada", in: "tenants/north"),
                try await root.user("spy", in: "tenants/south", "roles/developer")
            )
            try await root.grant("ada", "DOCUMENT", "mine", "CREATE", "READ")
            let text = JSONValue.quoted(String(repeating: "x", count: 100_000))
            func path(_ name: String) -> String { "\(Self.root)/objects/\(name)?tenantId=north" }
            try await root.call("PUT", path("other/a"), "1")

            #expect(try await ada.status("PUT", path("mine/a"), text) == 201)

            #expect(try await ada.status("PUT", path("mine/b"), text) == 429)
            for method in ["PUT", "GET"] { #expect(try await ada.status(method, path("other/a"), "1") == 403) }
            #expect(try await ada.status("DELETE", path("mine/a")) == 403)
            #expect(
                try await ada.call("POST", "\(Self.root)/objects/search").items.map { $0.text("collection") } == [
                    "mine"
                ]
            )
            #expect(try await ada.send("GET", "/v2/documents/a?storeId=mine").text == text)
            #expect(try await spy.status("GET", "/v2/documents/a?storeId=mine") == 404)
            #expect(try await spy.status("GET", "/v2/documents/a?storeId=mine@north") == 403)
            #expect(try await spy.call("POST", "\(Self.root)/collections/search").items == [])
            let watcher = #"{"processDefinitionId":"one-task","object":{"collection":"other"}}"#
            try await root.client("deploy", Locations.example("one-task"), "--tenant", "north")
            try await root.grant("ada", "PROCESS_DEFINITION", "*", "CREATE_PROCESS_INSTANCE", "UPDATE_PROCESS_INSTANCE")
            #expect(try await ada.status("PUT", "\(Self.root)/schedules/s?tenantId=north", watcher) == 403)

            let url = try await ada.call("POST", "/v2/documents/a/links?storeId=mine").text("url")
            let (link, stranger) = (String(url.dropFirst(root.server.url.count)), Account(root.server))
            #expect(try await stranger.send("GET", link).text == text)
            #expect(try await stranger.status("GET", link.replacing("until=", with: "until=1")) == 404)
            try await root.call("DELETE", path("mine/a"))
            #expect(try await stranger.status("GET", link) == 404)
        }
    }

    @Test func `the bundle of the docs is started by an object, and jobs move files, values and references`()
        async throws
    {
        try await TestServer.with { server in
            let files = "\(server.folder)/files"
            try Files.makeFolder(files)
            try await server.start(["--runner", "--runner-allow-folder", files])
            let (user, examples) = (Account(server), "\(Locations.package)/docs/examples")
            try await user.client("deploy", "\(examples)/objects/receipt.bundle.yaml")
            try await user.client("schedules", "apply", "\(examples)/objects/schedule.yaml")

            for (name, total) in [("new/7", 1), ("old/8", 2), ("new/7", 3)] {
                try await user.call(
                    "PUT",
                    "\(Self.root)/objects/orders/\(name.replacing("/", with: "%2F"))",
                    #"{"total":\#(total)}"#
                )
            }

            try await ScheduleTests.expectRuns("COMPLETED COMPLETED", of: "receipts", user)
            #expect(try await user.client("objects", "get", "receipts/new/7") == "Received 3.")
            #expect(try await user.client("objects", "get", "receipts/new/7", "--at", "1") == "Received 1.")

            try await user.deployBuiltIn()
            let (file, copy) = ("\(files)/in", "\(files)/out")
            try Files.write(blobContent(bytes: 300_000, seed: 3), to: file)
            let stored = try await user.outcome(
                "object",
                #"{"action":"put","collection":"c","name":"f","path":"\#(file)"}"#
            )
            try await server.put("f", [1])
            let reference = String(decoding: stored["document"].serialized(), as: UTF8.self)
            let got = try await user.outcome(
                "object",
                #"{"action":"get","document":\#(reference),"saveTo":"\#(copy)"}"#
            )
            #expect(got.integer("version") == 1, "\(got)")
            #expect(try await run(["cmp", file, copy]).isSuccess)
            #expect(
                try await user.outcome("object", #"{"action":"query","collection":"orders"}"#).integer("totalItems")
                    == 2
            )
            let foreign = #"{"storeId":"c@other","documentId":"f"}"#
            let stale = #""collection":"c","name":"f","ifMatch":"\#(stored.text("objectKey"))""#
            for (with, code) in [
                (#""delete","document":\#(reference)"#, "CONFLICT"), (#""delete",\#(stale)"#, "CONFLICT"),
                (#""put","text":"late",\#(stale)"#, "CONFLICT"), (#""get","document":\#(foreign)"#, "INVALID"),
            ] {
                let failure = try await user.outcome("object", #"{"action":\#(with)}"#)
                #expect(failure.stringValue?.hasPrefix(code) == true, "\(with): \(failure)")
            }
            let latest = try await user.call("GET", "\(Self.root)/objects/c/f/metadata")["document"].serialized()
            let deletion = #"{"action":"delete","document":\#(String(decoding: latest, as: UTF8.self))}"#
            for isThere in [true, false] {
                #expect(try await user.outcome("object", deletion)["deleted"] == .bool(isThere))
            }
            for (with, code) in [
                (#""action":"get""#, "NOT_FOUND"), (#""action":"put","path":"/etc/passwd""#, "NOT_ALLOWED"),
            ] {
                let failure = try await user.outcome("object", #"{\#(with),"collection":"c","name":"f"}"#)
                #expect(failure.stringValue?.hasPrefix(code) == true, "\(failure)")
            }
        }
    }
}
