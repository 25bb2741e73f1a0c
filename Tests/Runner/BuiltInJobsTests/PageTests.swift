import JSON
import ProcessKit
import Testing

@testable import BuiltInJobs
@testable import JobKit

/// The pages that loops over rows and files are made of.
@Suite struct PageTests {
    private static func pages(_ source: String, _ bench: Workbench) async throws -> [JSONValue] {
        try await bench.run("file", "{\(source)}")["pages"].arrayValue ?? []
    }

    private static func items(_ source: String, _ page: JSONValue, _ bench: Workbench) async throws -> [JSONValue] {
        try await bench.run("file", #"{\#(source),"page":\#(page.compact)}"#)["items"].arrayValue ?? []
    }

    @Test(arguments: [
        ("csv", "n\n", "#", "\r\n", ""), ("jsonl", "", #"{"n":#}"#, "\n", ""), ("json", "[", #"{"n":#}"#, ",", "]"),
        ("xml", "<a>", "<row><n>#</n></row>", "\n", "</a>"),
    ])
    func `pages have every row once, in whichever order they are asked for`(
        format: String,
        start: String,
        row: String,
        separator: String,
        end: String
    ) async throws {
        try await Workbench.with { bench async throws in
            let rows = (1...1_201).map { row.replacing("#", with: "\($0)") }
            try bench.write("a.\(format)", start + rows.joined(separator: separator) + end)
            let source = #""action":"rows","path":"a.\#(format)","schema":{"n":{"type":"integer"}}"#

            let pages = try await Self.pages(source, bench)

            try #require(pages.count == 3)
            for place in [1, 0, 1, 2, 2] {
                let numbers = try await Self.items(source, pages[place], bench).map { $0["n"].int64Value ?? 0 }
                #expect(numbers == Array(Int64(place * 500 + 1)...Int64(min(place * 500 + 500, 1_201))))
            }
        }
    }

    @Test func `the next page goes on where the last one ended`() async throws {
        try await Workbench.with { bench async throws in
            let text = (1...1_000).map { #"{"n":\#($0),"more":"\#(String(repeating: "x", count: 100))"}"# + "\n" }
                .joined()
            try bench.write("a.jsonl", text)
            let (source, path) = (#""action":"rows","path":"a.jsonl""#, "\(bench.folder)/a.jsonl")
            let pages = try await Self.pages(source, bench)
            _ = try await Self.items(source, pages[0], bench)

            // Only a job that reads the beginning again can notice this.
            try Files.write(("?" + text.dropFirst()).utf8, to: path + ".new")
            let script = "touch -r $0 $0.new && mv $0.new $0"
            try await onOwnThread { _ = try CommandResult.require(["sh", "-c", script, path]) }

            #expect(try await Self.items(source, pages[1], bench).count == 500)
            #expect(try await bench.failure("file", #"{\#(source),"page":\#(pages[0].compact)}"#).code == "BAD_CONTENT")
        }
    }

    @Test func `long rows make short pages, a bad row is found first, and a changed file is not mixed up`() async throws
    {
        try await Workbench.with { bench async throws in
            try bench.write("a.csv", "n\n" + String(repeating: String(repeating: "1", count: 140_000) + "\n", count: 3))
            let source = #""action":"rows","path":"a.csv""#
            let pages = try await Self.pages(source, bench)
            #expect(pages.map { $0.integer("count") } == [2, 1])

            try bench.write("a.csv", "n\n1\nx\n")

            let changed = try await bench.failure("file", #"{\#(source),"page":\#(pages[1].compact)}"#)
            #expect(changed.code == "CHANGED" && changed.isFinal)
            let bad = try await bench.failure("file", #"{\#(source),"schema":{"n":{"type":"integer"}}}"#)
            #expect(bad.description.hasPrefix("BAD_ROW: row 2"))
        }
    }

    @Test func `pages of files stay right when the files of earlier ones are gone`() async throws {
        try await Workbench.with { bench async throws in
            let names = (1_001...1_600).map { "\($0).csv" }
            for name in names + ["1100.txt"] { try bench.write(name, "") }
            let source = #""action":"files","path":"\#(bench.folder)","pattern":"*.csv""#
            let pages = try await Self.pages(source, bench)
            var seen: [String] = []

            for page in pages {
                seen += try await Self.items(source, page, bench).map { $0.text("name") }
                try await bench.run("file", #"{"action":"delete","path":"1001.csv"}"#)
            }

            #expect(pages.count == 2 && seen == names)
        }
    }

    @Test func `a page of files has nothing that the loop has made, and all that was only changed`() async throws {
        try await Workbench.with { bench async throws in
            for name in (1_001...1_500).map({ "a\($0).csv" }) + ["b.csv", "z.csv"] { try bench.write(name, "") }
            let source = #""action":"files","path":"\#(bench.folder)","pattern":"*.csv""#
            let pages = try await Self.pages(source, bench)
            try #require(pages.count == 2)

            try await bench.run("file", #"{"action":"move","path":"a1001.csv","to":"done-a1001.csv"}"#)
            try bench.write("b.csv", "changed")

            #expect(try await Self.items(source, pages[1], bench).map { $0.text("name") } == ["b.csv", "z.csv"])
        }
    }

    @Test func `a name that is not UTF-8 fails the jobs that would have left it out`() async throws {
        try await Workbench.with { bench async throws in
            let command = ["sh", "-c", #"mkdir $0/in && touch "$0/in/$(printf 'caf\351.csv')""#, bench.folder]
            try await onOwnThread { _ = try CommandResult.require(command) }
            // The usual way of tidying up goes by names, too.
            defer { _ = try? CommandResult.require(["rm", "-r", "\(bench.folder)/in"]) }

            for action in [#""files""#, #""list""#, #""files","pattern":"*.csv""#] {
                let failure = try await bench.failure("file", #"{"path":"in","action":\#(action)}"#)
                #expect(failure.description.hasPrefix("BAD_CONTENT: The name"))
            }
            #expect(try await Self.pages(#""action":"files","path":"in","pattern":"*.txt""#, bench).isEmpty)
        }
    }
}
