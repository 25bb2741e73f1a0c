import FEEL
import JSON
package import JobKit
import Rows

/// FEEL on the rows of a table, with the names and functions that `transform` has.
package final class RowExpression {
    package let source: String
    /// The columns that it reads.
    package let inputs: [ColumnDescription]
    private let rules: RowRules
    private let row = Row()
    private let attempt: Attempt

    package init(_ text: String, on table: TableDescription, _ context: JobContext) throws {
        let names: [String]
        do {
            names = try FEELExpression(String(text.trimmingPrefix("="))).variableNames
        } catch {
            throw JobFailure.invalid("\(quoted(text)) is not valid FEEL: \(error)")
        }
        let used = names.compactMap(table.column)
        (source, attempt) = (text, context.attempt)
        inputs = table.columns.filter { names.contains("row") || used.contains($0) }
        let arguments = try JobArguments(JSONValue(members: ["map": .string(text)]), path: "with")
        rules = try RowRules(arguments, zones: context.zones)
        try rules.addFunctions(context)
        row.layout = Layout(inputs.map(\.name))
    }

    /// - Parameter values: one for each of `inputs`.
    /// - Throws: a `DatabaseError` of the kind `data` if it fails for this row only.
    package func value(for values: [SQLValue], isBinary: Bool = false) throws -> SQLValue {
        row.reset()
        for (column, value) in zip(inputs, values) { row.add(column.typed(value)) }
        do {
            let result = try rules.apply(to: row, index: 1) { attempt.noteOnce("In \(quoted(source)): \($0)") }
            guard let result, !result.layout.isObject else {
                return .json(String(decoding: (result?.json ?? .null).serialized(), as: UTF8.self))
            }
            let kind: ColumnDescription.Kind = isBinary ? .blob : .other
            let column = ColumnDescription(name: source, kind: kind, type: "", isNullable: true, hasDefault: false)
            return try result.value(at: 0, for: column)
        } catch let fault as RowFault {
            try rules.checkFunctions()
            guard !fault.text.hasPrefix("No variable found") else {
                throw JobFailure.invalid(
                    "\(fault.text.prefix { $0 != ";" }) in \(quoted(source)). Name a source column"
                )
            }
            throw DatabaseError(.data, "\(quoted(source)) has failed: \(fault.text)")
        }
    }
}

extension ColumnDescription {
    /// Gives a value of this column the type that the column declares. SQLite has only texts for times, and MySQL only
    /// numbers for booleans.
    package func typed(_ value: SQLValue) -> SQLValue {
        switch (kind, value) {
        case (.boolean, .integer(let number)) where number == 0 || number == 1: .boolean(number == 1)
        case (.date, .text(let text)) where Timestamp(text + "T00:00") != nil: .date(text)
        case (.timestamp, .text(let text)), (.zonedTimestamp, .text(let text)):
            Timestamp(text).map { .timestamp($0.text) } ?? value
        default: value
        }
    }
}
