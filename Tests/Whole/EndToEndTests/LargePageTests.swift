import Foundation
import JSON
import ProcessKit
import Testing
import Tiers

/// Pages that are larger than what the server reads at a time.
@Suite(.long, .timeLimit(.minutes(10))) struct LargePageTests {
    private static let whole = "/v2/variables/search?truncateValues=false"

    /// Instances with one variable each, named by their number in three digits.
    private static func fill(_ server: TestServer, count: Int, bytes: Int) async throws -> [String] {
        try await server.deploy(Locations.example("one-task"))
        let (names, value) = ((100..<100 + count).map { "v\($0)" }, String(repeating: "x", count: bytes))
        for name in names { _ = try await server.create("one-task", variables: #"{"\#(name)":"\#(value)"}"#) }
        return names
    }

    @Test(arguments: [1, 3])
    func `a page that is read in parts has each row once, from an offset and from both sides of a cursor`(
        groups: Int
    ) async throws {
        try await TestServer.with { server in
            try await server.start(["--groups", "\(groups)"])
            let names = try await Self.fill(server, count: 18, bytes: 700_000)
            func page(_ page: String) async throws -> (names: [String], first: String, last: String) {
                let body = #"{"sort":[{"field":"name"}],"page":{\#(page)}}"#
                let answer = try await server.call(.post(Self.whole, body))
                let page = try #require(answer.objectValue?["page"])
                #expect(answer.items.allSatisfy { $0.text("value").utf8.count == 700_002 })
                #expect(page.objectValue?["totalItems"]?.int64Value == 18)
                return (answer.items.map { $0.text("name") }, page.text("startCursor"), page.text("endCursor"))
            }

            let middle = try await page(#""from":8,"limit":5"#)
            let after = try await page(#""after":"\#(middle.last)","limit":100"#)
            let before = try await page(#""before":"\#(middle.first)","limit":7"#)
            let rest = try await page(#""before":"\#(before.first)","limit":100"#)

            #expect(middle.names == Array(names[8..<13]) && before.names == Array(names[1..<8]))
            #expect(rest.names + before.names + middle.names + after.names == names)
        }
    }

    @Test func `a query of objects and a search of wait states are whole and in order, though read in parts`()
        async throws
    {
        try await TestServer.with { server in
            try await server.start()
            _ = try await server.client(["objects", "configure", "c", "--index", "rank"])
            let filling = String(repeating: "x", count: 250_000)
            for rank in (0..<20).map({ $0 * 7 % 20 }) {
                let body = Array(#"{"rank":\#(rank),"text":"\#(filling)"}"#.utf8)
                let path = "/thalweg/v1/objects/c/n\(rank)"
                try await server.call(
                    HTTPRequest(method: "PUT", path: path, body: body, contentType: "application/json")
                )
            }
            try await server.deploy(DialectTests.models + "/multi-instance.bpmn")
            let items = (0..<3_000).map(String.init).joined(separator: ",")
            _ = try await server.create("each", variables: #"{"key":"k","items":[\#(items)]}"#)

            let objects = try await server.call(
                .post("/thalweg/v1/collections/c/search", #"{"sort":[{"field":"rank"}]}"#)
            )
            let jobs = try await eventually("a job for each item") {
                let found = try await server.search(
                    "element-instances/wait-states",
                    #"{"waitStateType":"JOB"}"#,
                    limit: 10_000
                )
                return found.count >= 3_000 ? found.map { $0["details"].text("jobKey") } : nil
            }

            #expect(objects.items.map { $0["value"].integer("rank") } == Array(0..<20))
            #expect(jobs.count == 3_000 && Set(jobs).count == 3_000)
        }
    }

    @Test func `a page of 120 MB is never in memory whole, and a larger one is refused`() async throws {
        try await TestServer.with { server in
            try await server.start()
            _ = try await Self.fill(server, count: 90, bytes: 1_500_000)
            // The peak of memory begins anew with the process.
            _ = try await server.stop()
            try await server.start()
            func peakMegabytes() throws -> Int {
                let status = Files.text("/proc/\(try #require(server.process).identifier)/status") ?? ""
                let line = try #require(status.split(separator: "\n").first { $0.hasPrefix("VmHWM") })
                return try #require(Int(line.filter(\.isNumber))) >> 10
            }
            #expect(try await server.search("variables", "{}", limit: 100).count == 90)
            let before = try peakMegabytes()

            let served = try await server.send(.post(Self.whole, #"{"page":{"limit":80}}"#))

            #expect(served.status == 200 && served.body.count > 120_000_000)
            #expect(try peakMegabytes() - before < 80 && before < 400)
            let refused = try await server.send(.post(Self.whole, "{}"))
            #expect(refused.status == 400 && refused.text.prefix(500).contains("larger than 128 MiB"))
        }
    }
}
