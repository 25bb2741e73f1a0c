import FEEL
import JSON
package import JobKit
import Rows

/// FEEL on the rows of a table, with the names and functions that `transform` has.
package final class RowExpression {
    package let source: String
    /// The columns that it reads.
    package let inputs: [ColumnDescription]
    /// Whether its value is a key by which rows are deleted, so that it must not come from an error.
    package var isKey = false
    private let rules: RowRules
    private let row = Row()
    private let attempt: Attempt

    package init(_ text: String, on table: TableDescription, in dialect: Dialect, _ context: JobContext) throws {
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
        rules = try RowRules(arguments, environment: context.feelEnvironment)
        try rules.addFunctions(context)
        rules.warn(in: attempt, countsRows: false)
        let forms = inputs.map { ($0.name, $0.storedForm) }
        rules.view = DatabaseView(forms, table.columns.first?.zone ?? .utc, dialect, isDeclaredFirst: true)
        row.layout = Layout(inputs.map(\.name))
    }

    /// Throws if the last value came from an error, such as a comparison of different types inside `if`.
    package func checkHiddenError() throws {
        guard let error = rules.takeHiddenError() else { return }
        throw DatabaseError(.data, "\(quoted(source)) has failed: \(error)")
    }

    /// - Parameter values: one for each of `inputs`.
    /// - Throws: a `DatabaseError` of the kind `data` if it fails for this row only.
    package func value(for values: [SQLValue], isBinary: Bool = false) throws -> SQLValue {
        row.reset()
        for value in values { row.add(value) }
        do {
            let result = try rules.apply(to: row, index: 1) { attempt.noteOnce("In \(quoted(source)): \($0)") }
            if isKey { try checkHiddenError() }
            guard let result, !result.layout.isObject else {
                return .json(String(decoding: (result?.json ?? .null).serialized(), as: UTF8.self))
            }
            let kind: ColumnDescription.Kind = isBinary ? .blob : .other
            let column = ColumnDescription(name: source, kind: kind, type: "", isNullable: true, hasDefault: false)
            return try result.value(at: 0, for: column)
        } catch let fault as RowFault {
            try rules.checkFunctions()
            let unknown = "\(fault.text.prefix { $0 != ";" }) in \(quoted(source))"
            if fault.text.hasPrefix(RowFault.unknownVariable) {
                throw JobFailure.invalid("\(unknown). Name a source column")
            }
            if fault.text.hasPrefix(RowFault.unknownFunction) { throw JobFailure.invalid("\(unknown). Correct it") }
            let isNamed = fault.text.firstRange(of: "' has failed: ") != nil
            throw DatabaseError(.data, isNamed ? fault.text : "\(quoted(source)) has failed: \(fault.text)")
        }
    }
}
