package import JobKit
import JobSchema

/// Why the absence of an optional field is probably a mistake.
enum Absence: CustomStringConvertible {
    /// A near name.
    case beside(String)
    case among(rows: Int)
    /// The result depends on it, and these columns are unread.
    case deciding(beside: [String])

    var description: String {
        switch self {
        case .beside(let name): "but there is \(quoted(name)), which nothing reads"
        case .among(let rows): "although there are \(rows) rows"
        case .deciding(let names): "on which 'where' or 'group' depends, but nothing reads \(listed(names))"
        }
    }
}

/// The signs that a source has been misread, or is not what the step expects.
extension RowSource {
    /// Call it before the first row. An optional column may be absent, but not beside one that was probably meant.
    package func checkColumns(_ attempt: Attempt) {
        guard let layout = table?.layout else { return }
        for field in (try? schema.bind(layout))?.missing.map({ schema.fields[$0] }) ?? [] {
            var doubt = schema.rival(of: field, among: layout.names).map(Absence.beside)
            if doubt == nil, case let others = schema.successors(of: field, among: layout.names), !others.isEmpty {
                doubt = .deciding(beside: others)
            }
            report("\(path.map { quoted($0) } ?? "The table") has no column", field.name, doubt, attempt)
        }
    }

    /// Prepares for a load into a table.
    ///
    /// - Parameters:
    ///   - numbers: the table's columns for numbers.
    ///   - mayEmpty: whether the absence of a field could empty a column of a stored row.
    /// - Returns: the fields that the load must not write, because the source has no such column.
    func prepareLoad(numbers: [String], _ attempt: Attempt, mayEmpty: (String) -> Bool) -> [String] {
        let missing = table?.layout.flatMap { try? schema.bind($0) }?.missing.map { schema.fields[$0] }
        // In JSON and XML, each row has its own members.
        let fields = missing ?? (reader is DocumentReader ? [] : census?.missing ?? [])
        let absent = fields.filter { !$0.hasDefault }.map(\.name)
        guard schema.usage.isComputed else {
            expectNumbers(in: numbers)
            return absent
        }
        // What an expression makes of the null cannot be told from a value that is meant.
        for name in absent {
            let others = schema.leftOut(beside: name, among: table?.layout?.names ?? [])
            let start = "The source has no column \(quoted(name))"
            if mayEmpty(name) {
                let text = "\(start), so the update could empty it in the table."
                attempt.warn("\(text) If that is meant, give the field a 'default'.", as: .missingField, field: name)
            } else if !others.isEmpty {
                let text = "\(start), which 'map' reads, but nothing reads \(listed(others)). Correct the name."
                attempt.warn(text, as: .missingField, field: name)
            }
        }
        return []
    }

    /// For a load whose `replace` has deleted rows. Only an empty list or null says that there are none.
    package func checkSplitBeforeDeleting(_ attempt: Attempt) throws {
        guard let selection, let split = selection.unseenSplit, !selection.isEmptied(split) else { return }
        let text =
            "No row has \(quoted(split.source)), so 'replace' would only delete the stored rows. Correct 'split'."
        attempt.warn(text, as: .missingField, field: split.source)
        try attempt.checkWarnings()
    }

    /// Notes that the row that was read last has counted towards the step's result.
    package func use(_ row: Row, _ attempt: Attempt) {
        guard let table, !isLookup else { return }
        if row.line == table.unitsLine {
            let text = "Line \(row.line) looks like a row of units or a second header. Leave it out with 'where'."
            attempt.warn(text, as: .unitsRow)
        }
        totals.add(row)
    }

    /// Call it once all rows have been read.
    package func giveClosingWarnings(_ attempt: Attempt) throws {
        checkMembers(attempt)
        if let names = xmlFields?.dropped, !names.isEmpty {
            attempt.note("The attributes \(listed(names)) were left out. To keep one, add that name to the schema.")
        }
        if let text = fixed?.warning { attempt.warn(text, as: .cutOffFile) }
        guard let table else { return }
        if table.layout == nil, format.hasHeader { warnIfEmpty(attempt) }
        if let line = table.strayQuoteLine {
            let text =
                "A quote in line \(line) encloses lines that look like rows. Remove it, or double it within quotes."
            attempt.warn(text, as: .cutOffFile)
        }
        if let line = try totals.firstLine(lastLine: table.line, reopenedTable) {
            let text = "Line \(line) is a row of totals, by its label or its numbers. Leave it out with 'where'."
            attempt.warn(text, as: .totalsRow)
        }
    }

    /// For a file that has neither rows nor anything that says so, such as a header or `[]`.
    func warnIfEmpty(_ attempt: Attempt) {
        let hasNothing = table.map { $0.layout == nil } ?? (size == 0)
        guard let path, position == 0, hasNothing, !format.allowsEmpty, !isOwn else { return }
        let text = "\(quoted(path)) is empty. If such a file means that there are no rows, set allowEmpty: true."
        attempt.warn(text, as: .emptyFile)
    }

    private func checkMembers(_ attempt: Attempt) {
        // The rows of a query or of fixed widths all have the same columns, so their number shows nothing.
        let isMany = position >= FieldCensus.manyRows && reader is DocumentReader && fixed == nil
        for field in census?.missing ?? [] {
            var doubt = schema.rival(of: field, among: census?.found ?? []).map(Absence.beside)
            if doubt == nil, isMany, !field.hasDefault { doubt = .among(rows: position) }
            if let selection { doubt = selection.doubt(about: field) }
            report("No row has the field", field.name, doubt, attempt)
        }
        guard let split = selection?.unseenSplit, let doubt = selection?.doubt(about: split, hasDefault: false) else {
            return
        }
        let text = "No row has \(quoted(split.source)), at which it would be split, \(doubt). Correct 'split'."
        attempt.warn(text, as: .missingField, field: split.source)
    }

    private func report(_ subject: String, _ name: String, _ doubt: Absence?, _ attempt: Attempt) {
        guard let doubt else { return attempt.note("\(subject) \(quoted(name)).") }
        let advice = if case .beside = doubt { "" } else { ", or give the field a 'default', which may be null" }
        attempt.warn("\(subject) \(quoted(name)), \(doubt). Correct the name\(advice).", as: .missingField, field: name)
    }
}
