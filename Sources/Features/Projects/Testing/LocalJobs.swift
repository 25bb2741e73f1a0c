import Basics
import BuiltInJobs
import DMN
import Foundation
package import JSON
import JSONSchema
import JobKit
import JobSchema
import ProcessEngine
import ProcessKit

/// Runs the built-in jobs that only read and write files. They work on a copy of the test's folder, and are allowed no
/// host and no command. An object is the file `objects/COLLECTION/NAME` there.
final class LocalJobs {
    private static let kinds = ["transform", "file", "file-object", "pdf"]
    /// Arguments that hold data, in which a text is never a path.
    private static let dataArguments = ["data", "rows", "text", "variables", "items"]

    private let test: TestCase
    private let bench: TestBench
    private var scratch: String?

    init(_ test: TestCase, on bench: TestBench) { (self.test, self.bench) = (test, bench) }

    deinit { if let scratch { Files.removeTree(scratch) } }

    /// Nil for a job that needs another system.
    func run(_ job: Answer.ActivatedJob) async throws -> Reply? {
        let kind = String(job.type.dropFirst(JobDeclaration.typePrefix.count).prefix { $0 != "@" })
        guard job.type.hasPrefix(JobDeclaration.typePrefix), Self.kinds.contains(kind) else { return nil }
        let given = try job.variables.object()["with"] ?? .null
        let lookups = given.objectValue?["lookup"]?.objectValue?.members.map { $0.value.objectValue?["from"] } ?? []
        let parts = ([given, given.objectValue?["from"], given.objectValue?["to"]] + lookups).map { $0?.objectValue }
        guard parts.allSatisfy({ ($0?["connection"] ?? $0?["url"] ?? .null).isNull }) else { return nil }
        let folder = try folder()
        var allowances = Allowances()
        allowances.folders = [folder]
        let headers = try JSONParser.parse(job.customHeaders).objectValue
        let attempt = Attempt(
            jobKey: "\(job.key)",
            number: Int(job.activation),
            idempotencyKey: "test",
            warningPolicy: WarningPolicy { headers?[$0]?.stringValue },
            origin: JobOrigin(
                run: "\(job.rootProcessInstanceKey)",
                step: "\(job.processID)/\(job.elementID)",
                zone: headers?["timeZone"]?.stringValue
            ),
            leaseEnd: .max
        )
        do {
            let with = try given.mappingTexts(sparing: Self.dataArguments) { try location(of: $0) ?? $0 }
            let result = try await perform(kind, with: with, attempt, allowances).mappingTexts(sparing: []) { text in
                if text.hasPrefix(folder + "/objects/") {
                    let path = ObjectPath.scheme + text.dropFirst(folder.count + 9)
                    return (try? ObjectPath(path))?.plain ?? path
                }
                return String(text.trimmingPrefix(folder + "/"))
            }
            return .complete(JSONValue(members: ["result": result]).objectValue ?? JSONObject())
        } catch let failure as JobFailure {
            let message = failure.description.replacing(folder + "/", with: "")
            return .fail(message: message, retries: failure.isFinal ? 0 : nil, JSONObject())
        }
    }

    /// A file or object as the jobs have left it; nil if there is none.
    func content(of path: String) throws -> [UInt8]? { Files.contents(try location(of: path) ?? folder() + "/" + path) }

    private func perform(_ kind: String, with: JSONValue, _ attempt: Attempt, _ allowances: Allowances) async throws
        -> JSONValue
    {
        let type = try with.objectValue?["type"]?.stringValue.flatMap {
            try bench.sandbox.state.dataType(named: $0, tenantID: defaultTenantID)
        }
        let decisions = StandIns(test).decisionFiles + bench.decisionFiles
        let zones = bench.sandbox.environment.timeZoneRules
        return try await BuiltInJobs.with(allowances, zones: zones) { jobs in
            kind == "transform"
                ? try await jobs.transform(with: with, attempt, decisions: decisions, type: type)
                : try await jobs.perform(kind, with: with, attempt)
        }
    }

    /// Nil for a path that names no object.
    private func location(of path: String) throws -> String? {
        try ObjectPath(path).map { "\(try folder())/objects/\($0.collection)/\($0.name)" }
    }

    /// Most tests need none, so it is filled on first use.
    private func folder() throws -> String {
        if let scratch { return scratch }
        let folder = try Files.absolute(Files.makeTemporaryFolder())
        scratch = folder
        try copy(test.folder, to: folder)
        for (path, source) in test.files {
            guard !path.split(separator: "/").contains(".."), Files.exists("\(test.folder)/\(source)") else {
                throw TestFailure("'files.\(path)' needs a path without '..', and a file or folder that exists.")
            }
            try copy("\(test.folder)/\(source)", to: try location(of: path) ?? "\(folder)/\(path)")
        }
        return folder
    }

    /// Copies contents, so that no job can write through a link.
    private func copy(_ source: String, to target: String) throws {
        guard Files.exists(source + "/.") else {
            try Files.makeFolder(URL(filePath: target).deletingLastPathComponent().path(percentEncoded: false))
            return try Files.write(Files.read(source), to: target)
        }
        try Files.makeFolder(target)
        for name in Files.names(in: source) where !name.hasPrefix(".") && !name.hasSuffix(".test.yaml") {
            if name != "node_modules", "\(source)/\(name)" != scratch, Files.exists("\(source)/\(name)") {
                try copy("\(source)/\(name)", to: "\(target)/\(name)")
            }
        }
    }
}

extension JSONValue {
    /// The value with each text replaced, except below the keys in `spared`.
    package func mappingTexts(sparing spared: [String], _ change: (String) throws -> String) rethrows -> JSONValue {
        switch self {
        case .string(let text): return .string(try change(text))
        case .array(let items): return .array(try items.map { try $0.mappingTexts(sparing: spared, change) })
        case .object(var object):
            for member in object.members where !spared.contains(member.key) {
                object.set(member.key, try member.value.mappingTexts(sparing: spared, change))
            }
            return .object(object)
        default: return self
        }
    }
}
