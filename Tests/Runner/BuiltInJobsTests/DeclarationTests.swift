import Foundation
import JSON
import JobKit
import JobSchema
import Testing

@testable import BuiltInJobs

/// What follows from the declarations of jobs: validation, defaults and the tables of the reference.
@Suite struct DeclarationTests {
    private static let page = (0..<4).reduce(URL(filePath: #filePath).resolvingSymlinksInPath()) { url, _ in
        url.deletingLastPathComponent()
    }.appending(path: "docs/reference/jobs.md")

    @Test(arguments: [
        ("lock", #"{}"#, "'with.name' is required"),
        ("lock", #"{"name":"a","permits":0}"#, "'with.permits' must be a whole number from 1 to 1000"),
        ("lock", #"{"name":"a","timeToLive":"soon"}"#, "'with.timeToLive' must be a duration"),
        ("alarm", #"{"name":"a","severity":"low"}"#, "'with.severity' must be one of info, warning, critical"),
        ("file", #"{"action":"delete","path":"a","to":"b"}"#, "'to' is not allowed in 'with' here"),
        ("file", #"{"action":"write","path":"a","format":"lines"}"#, "'with.format' must be one of text, base64"),
        ("shell", #"{"script":"a","limits":{"cpu":1}}"#, "'cpu' is not allowed in 'with.limits' here"),
        ("transform", #"{"from":{"rows":[]},"schema":{"a":{"type":"x"}}}"#, "'with.schema.a.type' must be one of"),
    ])
    func `arguments are validated before a job runs`(kind: String, with: String, message: String) async throws {
        try await Workbench.with { bench async throws in
            let failure = try await bench.failure(kind, with)

            #expect(failure.code == "INVALID" && failure.text.hasPrefix(message), "\(failure)")
        }
    }

    @Test func `every default is a valid value of its argument`() throws {
        func check(_ arguments: [JobArgument]) throws {
            for argument in arguments {
                try check(Self.members(of: argument.type).members)
                guard let value = argument.defaultValue else { continue }
                let alone = JobArgument("it", argument.type, "")
                _ = try JobArguments(JSONValue(members: ["it": value]), declared: [alone], path: argument.name)
            }
        }
        for declaration in BuiltInJobs.declarations { try check(declaration.arguments) }
    }

    @Test func `the reference has the declared tables`() throws {
        let published = try String(contentsOf: Self.page, encoding: .utf8)
        var text = Self.replacing("kinds", with: Self.overview, in: published)
        for job in BuiltInJobs.declarations {
            text = Self.replacing(job.name, with: Self.table(job.publicArguments), in: text)
        }
        if ProcessInfo.processInfo.environment["THALWEG_REWRITE_GOLDEN"] == "1" {
            return try text.write(to: Self.page, atomically: true, encoding: .utf8)
        }

        let isCurrent = text == published
        #expect(isCurrent, "Run this test with THALWEG_REWRITE_GOLDEN=1")
    }

    /// A new kind gets a section at the end.
    private static func replacing(_ name: String, with lines: [String], in text: String) -> String {
        let (open, close) = ("<!-- generated: \(name) -->\n", "<!-- end -->\n")
        let table = "\n" + lines.joined(separator: "\n") + "\n\n"
        guard let start = text.range(of: open), let end = text[start.upperBound...].range(of: close) else {
            return text + "\n## \(name)\n\n" + open + table + close
        }
        return text.replacingCharacters(in: start.upperBound..<end.lowerBound, with: table)
    }

    private static var overview: [String] {
        ["| kind | what it does | the runner needs |", "|---|---|---|"]
            + BuiltInJobs.declarations.map { job in
                let needs = job.needs.map { "`--allow-\($0.rawValue)` " } ?? ""
                return "| [`\(job.name)`](#\(job.name)) | \(job.summary) | \(needs)|"
            }
    }

    private static func table(_ arguments: [JobArgument]) -> [String] {
        let hidden = arguments.flatMap(\.internalWords)
        // An inner argument that repeats an outermost one, like a lookup's `from`, does not list its members again.
        let outlines = arguments.map(outline)
        func rows(_ arguments: [JobArgument], prefix: String) -> [String] {
            arguments.enumerated().flatMap { place, argument -> [String] in
                let others = arguments.filter { $0.group == argument.group && $0.name != argument.name }
                let need = others.isEmpty ? "required" : "this or " + list(others.map(\.name), " or ")
                let fallback = argument.defaultValue.map { code($0.stringValue ?? $0.compact) } ?? ""
                let actions = argument.actions.filter { !hidden.contains($0) }
                let scope = actions.isEmpty ? "" : "For \(list(actions, ", ")). "
                let inner = members(of: argument.type)
                let isRepeated = !prefix.isEmpty && !inner.members.isEmpty && outlines.contains(outline(argument))
                let (own, sharing) = unshared(inner.members, after: arguments[..<place])
                let note = isRepeated ? " It has the members of \(code(argument.name))." : sharing
                let cells = [
                    code(prefix + argument.name), phrase(argument.type), argument.group == nil ? fallback : need,
                    scope + argument.summary + note,
                ]
                return ["| " + cells.joined(separator: " | ") + " |"]
                    + rows(isRepeated ? [] : own, prefix: prefix + argument.name + inner.separator)
            }
        }
        return ["| argument | type | default | meaning |", "|---|---|---|---|"] + rows(arguments, prefix: "")
    }

    /// The members to list, and a sentence that names those which an earlier argument has described.
    private static func unshared(_ all: [JobArgument], after earlier: ArraySlice<JobArgument>)
        -> (own: [JobArgument], note: String)
    {
        func description(_ member: JobArgument) -> [String] {
            [member.name, phrase(member.type), member.summary, member.defaultValue?.compact ?? ""] + member.actions
        }
        let listed = all.filter(\.hasEffect)
        for other in earlier {
            let described = members(of: other.type).members.filter(\.hasEffect).map(description)
            let shared = listed.filter { $0.group == nil && described.contains(description($0)) }.map(\.name)
            guard shared.count >= 3 else { continue }
            let note = " It also has \(list(shared, ", ")), as in \(code(other.name))."
            return (listed.filter { !shared.contains($0.name) }, note)
        }
        return (listed, "")
    }

    private static func outline(_ argument: JobArgument) -> [String] {
        [argument.name] + members(of: argument.type).members.map(\.name)
    }

    private static func members(of type: JobArgument.ValueType) -> (members: [JobArgument], separator: String) {
        switch type {
        case .object(let members): (members, ".")
        case .map(.object(let members)): (members, ".NAME.")
        case .list(.object(let members)): (members, "[].")
        default: ([], "")
        }
    }

    private static func phrase(_ type: JobArgument.ValueType) -> String {
        switch type {
        case .any: "any"
        case .text, .script: "string"
        case .sql: "SQL"
        case .scalar: "string or number"
        case .boolean: "boolean"
        case .booleanOr(let words): "boolean or " + list(words, ", ")
        case .integer(let range):
            range.upperBound >= 1 << 30
                ? "integer from \(range.lowerBound)" : "\(range.lowerBound) to \(range.upperBound)"
        case .duration: "duration"
        case .words(let words): list(words, ", ")
        case .expression: "FEEL, as a string"
        case .connection: "[connection](../guides/connections.md)"
        case .list: "list"
        case .map(.words(let words)): "object of " + list(words, ", ")
        case .map, .object: "object"
        }
    }

    private static func list(_ words: [String], _ separator: String) -> String {
        words.map(code).joined(separator: separator)
    }

    private static func code(_ text: String) -> String {
        "`" + text.unicodeScalars.map { $0 == "\n" ? "\\n" : $0 == "\r" ? "\\r" : String($0) }.joined() + "`"
    }
}
