package import JSON
import Synchronization

/// A kind of job that can take part in a dry run. No other kind is executed in one.
///
/// What it writes through `JobFiles` stays within the run, and its database sessions are read-only. It must avoid every
/// other effect itself.
package protocol DryRunJob: BuiltInJob {
    /// - Throws: `DryRunSkip` if a job with these arguments would change something. Nothing has been contacted yet.
    static func admitToDryRun(_ with: JobArguments) throws

    /// Takes the place of `run`, which it is by default. It may throw `DryRunSkip` too.
    static func dryRun(_ with: JobArguments, _ context: JobContext) async throws -> JSONValue
}

extension DryRunJob {
    package static func dryRun(_ with: JobArguments, _ context: JobContext) async throws -> JSONValue {
        try await run(with, context)
    }
}

/// Leaves a job out of a dry run.
package struct DryRunSkip: Error {
    package let reason: String

    package init(_ reason: String) { self.reason = reason }
}

/// Collects what one job of a dry run would have written.
package final class DryRun: Sendable {
    package enum ValueType: String, CaseIterable, Sendable {
        case string, number, boolean, date, time, datetime, list, object, binary, error
        /// A text without characters, which is all that a file has for a missing value.
        case empty
    }

    private struct Target {
        let name: String
        var note: String?
        var bytes: Int?
        var rowCount = 0
        var rows: [JSONValue] = []
        /// How many values of each type there were.
        var columns: [(name: String, counts: [ValueType: Int])] = []
        /// The names of the last row, and their places in `columns`.
        var layout: (names: [String], places: [Int?]) = ([], [])

        mutating func count(_ names: [String], _ types: [ValueType?]) {
            if layout.names != names { layout = (names, names.map { place(of: $0) }) }
            for case (let place?, let type?) in zip(layout.places, types) {
                columns[place].counts[type, default: 0] += 1
            }
            rowCount += 1
        }

        private mutating func place(of name: String) -> Int? {
            if let known = columns.firstIndex(where: { $0.name == name }) { return known }
            guard columns.count < DryRun.columnLimit else {
                note = note ?? "Only the first \(DryRun.columnLimit) columns are shown."
                return nil
            }
            columns.append((name, [:]))
            return columns.count - 1
        }

        var json: JSONValue {
            let described = columns.map { column in
                var types = JSONObject()
                for type in ValueType.allCases {
                    if let count = column.counts[type] { types.set(type.rawValue, .count(count)) }
                }
                return JSONValue(members: ["name": .string(column.name), "types": .object(types)])
            }
            return JSONValue(members: [
                "name": .string(name), "note": note.map { .string($0) } ?? .null,
                "bytes": bytes.map(JSONValue.count) ?? .null, "rowCount": .count(rowCount), "rows": .array(rows),
                "columns": .array(described),
            ])
        }
    }

    /// Together they keep a preview far below the size of a variable.
    private static let rowLimit = 5
    private static let columnLimit = 200
    private static let textLimit = 200
    private static let targetLimit = 20

    private let state = Mutex<(targets: [Target], hasMore: Bool)>(([], false))

    package init() {}

    /// Counts a row.
    ///
    /// - Parameters:
    ///   - types: for each of `names`; nil for a null.
    ///   - values: is called only for the first rows.
    package func add(to target: String, names: [String], types: [ValueType?], values: () -> [JSONValue]) {
        var isShown = false
        change(target) {
            $0.count(names, types)
            isShown = $0.rows.count < Self.rowLimit
        }
        guard isShown else { return }
        var row = JSONObject()
        for (name, value) in zip(names, values()).prefix(Self.columnLimit) { row.set(name, value) }
        change(target) { [row] in $0.rows.append(.object(row)) }
    }

    /// Lists a target, even if it gets no rows.
    package func mention(_ target: String, note: String? = nil, bytes: Int? = nil) {
        change(target) {
            $0.note = note ?? $0.note
            $0.bytes = bytes ?? $0.bytes
        }
    }

    /// The members `targets` and `hasMoreTargets` of a preview.
    ///
    /// - Parameter masked: removes secrets. Values are shortened afterwards, or a part of one could remain.
    package func preview(masked: (JSONValue) -> JSONValue) -> JSONObject {
        let (targets, hasMore) = state.withLock { $0 }
        let shown = targets.map { target in
            var target = target
            target.rows = target.rows.map { Self.shortened(masked($0)) }
            return masked(target.json)
        }
        var preview = JSONObject()
        preview.set("targets", .array(shown))
        preview.set("hasMoreTargets", .bool(hasMore))
        return preview
    }

    private static func shortened(_ row: JSONValue) -> JSONValue {
        var short = JSONObject()
        for member in row.objectValue?.members ?? [] {
            let text = (member.value.stringValue ?? String(decoding: member.value.serialized(), as: UTF8.self))
                .unicodeScalars
            let isLong = !text.dropFirst(textLimit).isEmpty
            short.set(member.key, isLong ? .string(String(text.prefix(textLimit)) + "…") : member.value)
        }
        return .object(short)
    }

    private func change(_ name: String, _ body: (inout Target) -> Void) {
        state.withLock { state in
            if let place = state.targets.firstIndex(where: { $0.name == name }) { return body(&state.targets[place]) }
            guard state.targets.count < Self.targetLimit else {
                state.hasMore = true
                return
            }
            var target = Target(name: name)
            body(&target)
            state.targets.append(target)
        }
    }
}
