import Databases
package import JSON
package import JobKit
import JobSchema
import ProcessKit
package import Rows

extension BuiltInJobs {
    /// What the editor asks a runner about. Each is the only job of a dry run.
    package enum InspectionKind: String {
        case file = "file-inspection"
        case tables = "table-inspection"
    }

    private static let shownRows = 8

    /// Reads like a job, and is forwarded like one if it is not allowed here.
    package func inspect(_ kind: InspectionKind, with value: JSONValue, _ cluster: ClusterAccess) async throws
        -> JSONValue
    {
        let attempt = cluster.attempt
        _ = attempt.beginDryRun()
        let with = try JobArguments(value, path: "with")
        let context = context(for: cluster)
        let result: JSONValue
        switch kind {
        case .file:
            try await cluster.place(TransformJob.paths(in: value, context.allowances))
            let from = try JobArguments(with["from"] ?? .null, path: "from")
            result = try await onOwnThread { try Self.inspectFile(from, context) }
        case .tables:
            attempt.use(try await cluster.namedConnection())
            try await cluster.place(Self.databaseFiles(of: attempt))
            result = try await onDatabaseThread(attempt) { try TableInspection(with, context).json }
        }
        guard result.serialized().count <= JobLimits.resultBytes else { throw JobFailure.resultTooLarge }
        return attempt.masked(result)
    }

    /// A job never guesses an encoding. Here a person sees the rows, and the proposal is then written into the step.
    private static func inspectFile(_ from: JobArguments, _ context: JobContext) throws -> JSONValue {
        let file = try context.files.source(from.required("file"), isReadAgain: true)
        var options = JSONObject()
        for member in from.members where member.key != "file" { options.set(member.key, member.value) }
        do {
            return try Inspection(file, options: options, shownRows: shownRows).json
        } catch let failure as JobFailure where failure.isOfEncoding && options["encoding"] == nil {
            let proposal = JSONValue.string("windows-1252")
            options.set("encoding", proposal)
            guard var found = try? Inspection(file, options: options, shownRows: shownRows).json.objectValue else {
                throw failure
            }
            found.set("proposedEncoding", proposal)
            return .object(found)
        }
    }
}

extension JobFailure {
    fileprivate var isOfEncoding: Bool { code == "BAD_CONTENT" && text.firstRange(of: "Set 'encoding'") != nil }
}

extension Inspection {
    package var json: JSONValue {
        var (schema, doubts) = (JSONObject(), JSONObject())
        for column in columns where !column.field.isEmpty {
            schema.set(column.name, .object(column.field))
            if let doubt = column.doubt { doubts.set(column.name, .string(doubt)) }
        }
        func text(_ text: String?) -> JSONValue { text.map { .string($0) } ?? .null }
        return JSONValue(members: [
            "format": .string(format), "encoding": text(encoding),
            "byteOrderMark": .bool(hasByteOrderMark), "delimiter": text(delimiter),
            "sheet": text(sheet), "sheets": .array(sheets.map(text)),
            "headerLine": headerLine.map { .count($0) } ?? .null,
            "columns": .array(columns.map { text($0.name) }), "schema": .object(schema),
            "doubts": .object(doubts), "problems": .array(problems.map(text)),
            "sampledRows": .count(rowCount), "isComplete": .bool(isComplete), "rows": .array(rows),
            "isReadable": .bool(isReadable), "widths": .array(widths.map { .object($0) }),
        ])
    }
}
