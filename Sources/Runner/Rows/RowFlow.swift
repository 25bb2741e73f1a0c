import Basics
package import JSON
package import JobKit
import JobSchema

/// The rows of a source on their way through the rules. It counts them and deals with the bad ones.
package final class RowFlow {
    /// How far a flow has come. A later attempt can continue from here if the source still begins with the same rows.
    package struct Position {
        package var read = 0
        package var written = 0
        package var skipped = 0
        /// Rows that were kept or left out although a lookup has no match for them.
        package var unmatched = 0
        /// Of the rows that were read.
        package var checksum: UInt32 = 0

        package init(_ value: JSONValue) {
            func number(_ name: String) -> Int { Int(value.objectValue?[name]?.int64Value ?? 0) }
            (read, written, skipped) = (number("read"), number("written"), number("skipped"))
            unmatched = number("unmatched")
            checksum = UInt32(truncatingIfNeeded: number("checksum"))
        }

        package var json: JSONObject {
            var object = counts
            if unmatched > 0 { object.set("unmatched", .count(unmatched)) }
            object.set("checksum", .int(Int64(checksum)))
            return object
        }

        /// For a job's result.
        package var counts: JSONObject {
            var object = JSONObject()
            for (name, count) in [("read", read), ("written", written), ("skipped", skipped)] {
                object.set(name, .count(count))
            }
            return object
        }
    }

    /// How many bad rows, and how many warnings, are logged.
    private static let notedLimit = 100
    /// In rows. Reading the clock for each row would be a noticeable part of its cost.
    private static let intervals = (check: 32, progress: 8_192)

    package let source: RowSource
    package let rejects: Rejects?
    /// More bad rows than this fail the job. It is `Int.max` if the author has set no limit.
    package let errorLimit: Int
    /// The row that was read last, as it was read.
    package let input = Row()
    private let rules: RowRules
    private let lookups: [Lookup]
    private let attempt: Attempt
    private var (written, skipped, warnings) = (0, 0, 0)
    private var unmatched = 0
    private var hasEnded = false
    /// Of all rows, and of those since `takeBatchChecksum`. Nil unless the flow can be resumed.
    private var checksums: (all: CRC32C, batch: CRC32C)?
    private var seed = CRC32C()
    /// The last layout, and the checksum of its names.
    private var names: (layout: Layout, checksum: UInt32)?

    /// - Parameter version: of the rules' decision and type. One target never mixes the results of two versions.
    package init(
        _ source: RowSource,
        _ rules: RowRules,
        version: Int?,
        rejects: Rejects?,
        errorLimit: Int,
        _ attempt: Attempt
    ) {
        (self.source, self.rules, self.rejects) = (source, rules, rejects)
        (self.errorLimit, self.attempt) = (errorLimit, attempt)
        lookups = rules.lookups
        rules.warn(in: attempt)
        seed.add(version ?? 0)
        // Nor does it mix those of two states of a lookup.
        for lookup in lookups { seed.add(lookup.checksum) }
    }

    package var position: Position {
        var position = Position(.null)
        (position.read, position.written, position.skipped) = (source.position, written, skipped)
        position.unmatched = unmatched
        position.checksum = checksums?.all.value ?? 0
        return position
    }

    package var readsXML: Bool { source.isXML || lookups.contains(where: \.readsXML) }

    /// Whether a field of the written rows is the result of a calculation, and not a value of the source.
    package func computes(_ field: String) -> Bool { source.reader is GroupReader || rules.computes(field) }

    /// Of a field of the row that was passed on last. It holds as long as `input` keeps its layout.
    package func origin(of field: String) -> FieldOrigin? {
        source.reader is GroupReader ? nil : rules.origin(of: field)
    }

    package func isFormula(_ cell: Int) -> Bool { input.cells[cell].isFormula }

    /// See `RowSource.prepareLoad`.
    package func prepareLoad(numbers: [String], updates: Bool) -> [String] {
        source.prepareLoad(numbers: numbers, attempt) { updates && rules.derives(from: $0) }
    }

    /// The names that written rows would have had, for a result without any. Call it after the last row.
    ///
    /// - Parameter known: those of the source, if it is no file.
    package func columns(ofSource known: [String]?) -> [String] {
        let given = source.table?.layout?.names ?? source.format.columns?.map(\.name)
        return rules.columns(for: known ?? given ?? input.layout.names)
    }

    /// Reads one row, and passes on the rules' results, if any. `take` may throw a `RowFault`.
    ///
    /// - Returns: false after the last row.
    package func next(_ take: (Row) throws -> Void) throws -> Bool {
        guard try read() else {
            try source.giveClosingWarnings(attempt)
            for lookup in lookups { lookup.finish(attempt) }
            hasEnded = true
            warnIfManyRowsAreBad()
            try attempt.checkWarnings()
            return false
        }
        let number = source.position
        do {
            let row = try rules.apply(to: input, index: number) { warning in
                warnings += 1
                if warnings <= Self.notedLimit { attempt.note("row \(number): \(warning)") }
            }
            if lookups.contains(where: { $0.isMissing }) { unmatched += 1 }
            for lookup in lookups { try lookup.checkSpelling(row: number, attempt) }
            guard let row else { return true }
            try take(row)
            source.use(input, attempt)
            written += 1
            for further in rules.furtherRows {
                try take(further)
                written += 1
            }
        } catch let fault as RowFault {
            try rules.checkFunctions()
            rules.doubts?.discardRow()
            try skip(input, code: fault.code, reason: fault.describe(row: number, line: input.line))
        }
        return true
    }

    /// Where a file of no bytes would do harm, whatever its format. Call it after the last row.
    package func warnIfEmpty() throws {
        source.warnIfEmpty(attempt)
        try attempt.checkWarnings()
    }

    /// Counts a row as bad which was handed over, but which its target has refused.
    ///
    /// - Parameter row: as it was read. Only `rejects` needs it.
    package func refuse(_ row: Row?, reason: String) throws {
        written -= 1
        try skip(row, code: "BAD_ROW", reason: reason)
        // The last batch is delivered after the source has ended.
        guard hasEnded else { return }
        warnIfManyRowsAreBad()
        try attempt.checkWarnings()
    }

    /// The mistake is then more likely in the step than in the data, and the few other rows would replace the target.
    private func warnIfManyRowsAreBad() {
        let read = source.position
        if written == 0, skipped > 0, skipped >= read {
            attempt.warn("Every row was bad and was skipped. The job's log gives the reasons.", as: .onlyBadRows)
        } else if errorLimit == .max, skipped > 10, skipped * 4 > read {
            let text =
                "More than a quarter of the \(read) rows were bad and were skipped. The job's log gives the reasons. "
                + "To allow so many, set 'maxErrors'."
            attempt.warn(text, as: .onlyBadRows)
        }
    }

    private func skip(_ row: Row?, code: String, reason: String) throws {
        skipped += 1
        guard skipped <= errorLimit else { throw JobFailure(code, reason, isFinal: true) }
        if skipped <= Self.notedLimit { attempt.note("Skipped \(reason)") }
        if let row { try rejects?.add(row, reason: reason) }
    }

    private func read() throws -> Bool {
        guard try source.read(into: input) else { return false }
        if source.position % Self.intervals.check == 1 { try attempt.check() }
        if source.position % Self.intervals.progress == 0 { attempt.progress(source.progress) }
        guard checksums != nil else { return true }
        var sum = CRC32C()
        if input.layout !== names?.layout { names = (input.layout, Self.checksum(of: input.layout)) }
        sum.add(names?.checksum ?? 0)
        sum.add(UnsafeRawBufferPointer(input.bytes.all))
        for cell in input.cells { sum.add(cell.range.count << 8 | Int(cell.kind.rawValue)) }
        checksums?.all.add(sum.value)
        checksums?.batch.add(sum.value)
        return true
    }

    // MARK: Resuming

    private static func checksum(of layout: Layout) -> UInt32 {
        var sum = CRC32C()
        sum.add(Array(layout.names.joined(separator: "\n").utf8))
        return sum.value
    }

    /// Passes over the rows that an earlier attempt has delivered. Call it first, also if there are none.
    ///
    /// - Parameter refusals: the reasons of the rows among them that the target has refused, by their numbers.
    /// - Returns: false if they are not the same rows any more. The flow is of no use then.
    package func resume(at earlier: Position, refusals: [Int: String] = [:], take: (Row) throws -> Void = { _ in })
        throws -> Bool
    {
        checksums = (seed, seed)
        guard earlier.read > 0 else { return true }
        // The rejects file is written anew by each attempt, and the doubts about these rows still count.
        while source.position < earlier.read {
            guard try next(take) else { return false }
            if rejects != nil, let reason = refusals[source.position] { try refuse(input, reason: reason) }
        }
        guard position.checksum == earlier.checksum else { return false }
        (written, skipped) = (earlier.written, earlier.skipped)
        unmatched = earlier.unmatched
        checksums?.batch = seed
        attempt.note("Resuming after row \(earlier.read).")
        return true
    }

    /// The checksum of the rows that were read since the last call.
    package func takeBatchChecksum() -> UInt32 {
        defer { checksums?.batch = seed }
        return checksums?.batch.value ?? 0
    }
}
