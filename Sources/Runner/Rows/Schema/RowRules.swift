import FEEL
import Glibc
import JSON
import JobKit
import JobSchema

/// What becomes of a row between reading and writing: its schema, `where` and `map`.
struct RowRules {
    /// A row that is not as it should be.
    struct Fault: Error {
        let text: String
    }

    private struct Field {
        let name: String
        let type: String
        let isRequired: Bool
        let hasDecimalComma: Bool
        let check: FEELExpression?
    }

    private struct Scope: FEELScope {
        let row: FEELValue
        let index: Int
        let variables: FEELContext

        /// What the author named comes first: a file cannot hide it with a column.
        func value(of name: String) -> FEELValue? {
            if name == "row" { return row }
            if let value = variables[name] { return value }
            if case .context(let fields) = row, let value = fields[name] { return value }
            return name == "index" ? .number(Decimal(Int64(index))) : nil
        }
    }

    static let schemaArgument = JobArgument(
        "schema",
        .map(
            .object([
                JobArgument(
                    "type",
                    .words(["string", "number", "integer", "boolean", "date"]),
                    "Strings are converted; empty ones become null.",
                    default: .string("string")
                ),
                JobArgument("required", .boolean, "Whether an empty value is an error.", default: .bool(false)),
                JobArgument("decimal", .words([".", ","]), "The decimal separator.", default: .string("."))
                    .checkedOnlyAtRunTime,
                JobArgument("check", .expression, "A condition that the row must meet, unless the value is empty."),
            ])
        ),
        "The fields to convert and check, by name."
    )

    private let fields: [Field]
    private let condition: FEELExpression?
    private let mapping: FEELExpression?
    private let variables: FEELContext
    private let environment: FEELEnvironment

    init(_ with: JobArguments, zones: any TimeZoneRules) throws {
        let schema = try with.object("schema")
        fields = try (schema?.members ?? []).compactMap { member in
            guard let field = try schema?.object(member.key) else { return nil }
            return Field(
                name: member.key,
                type: try field.word("type"),
                isRequired: try field.flag("required"),
                hasDecimalComma: try field.word("decimal") == ",",
                check: try Self.expression("check", in: field)
            )
        }
        condition = try Self.expression("where", in: with)
        mapping = try Self.expression("map", in: with) ?? Self.expression("expression", in: with)
        variables = FEELContext((with["variables"]?.objectValue?.members ?? []).map { ($0.key, FEELValue($0.value)) })
        environment = FEELEnvironment(nowEpochMilliseconds: Int64(time(nil)) * 1_000, timeZoneRules: zones)
    }

    private static func expression(_ name: String, in with: JobArguments) throws -> FEELExpression? {
        guard let text = try with.text(name) else { return nil }
        do {
            return try FEELExpression(String(text.trimmingPrefix("=")))
        } catch {
            throw JobFailure.invalid("'\(name)' is no FEEL: \(error)")
        }
    }

    /// - Returns: nil for a row that `where` leaves out.
    func apply(to input: JSONValue, index: Int, _ warn: (String) -> Void) throws(Fault) -> JSONValue? {
        let row = try typed(input)
        guard condition != nil || mapping != nil || fields.contains(where: { $0.check != nil }) else { return row }
        let scope = Scope(row: withDates(FEELValue(row)), index: index, variables: variables)
        for field in fields where row.objectValue?[field.name]?.isNull == false {
            guard let check = field.check, try evaluate(check, scope, warn) != .boolean(true) else { continue }
            throw Fault(text: "\(quoted(field.name)) does not pass \(quoted(check.source))")
        }
        if let condition, try evaluate(condition, scope, warn) != .boolean(true) { return nil }
        guard let mapping else { return row }
        return JSONValue(try evaluate(mapping, scope, warn))
    }

    private func evaluate(_ expression: FEELExpression, _ scope: Scope, _ warn: (String) -> Void) throws(Fault)
        -> FEELValue
    {
        var environment = environment
        if expression.usesRandomness { environment.randomSeed = .random(in: .min ... .max) }
        let (value, warnings): (FEELValue, [String])
        do {
            let result = try expression.evaluate(scope, environment: environment)
            (value, warnings) = (result.value, result.warnings)
        } catch {
            throw Fault(text: error.description)
        }
        // FEEL takes an unknown name for null, so a typo would empty a column or drop every row.
        if let unknown = warnings.first(where: { $0.hasPrefix("No variable found") }) {
            throw Fault(text: "\(unknown); correct it, or name it in 'schema' if rows may lack it")
        }
        if let warning = warnings.first { warn(warning) }
        return value
    }

    private func typed(_ row: JSONValue) throws(Fault) -> JSONValue {
        guard !fields.isEmpty else { return row }
        guard var object = row.objectValue else { throw Fault(text: "Expected an object, but got \(row.kindName)") }
        for field in fields {
            let given = object[field.name] ?? .null
            if given.isNull || given == .string("") {
                if field.isRequired { throw Fault(text: "\(quoted(field.name)) is required, but empty") }
                object.set(field.name, .null)
            } else if let value = Self.converted(given, field) {
                object.set(field.name, value)
            } else {
                let found = given.scalarText.map { quoted($0) } ?? given.kindName
                throw Fault(text: "Expected a value of type \(field.type) in \(quoted(field.name)), but got \(found)")
            }
        }
        return .object(object)
    }

    private static func converted(_ value: JSONValue, _ field: Field) -> JSONValue? {
        guard var text = value.scalarText else { return nil }
        if field.type == "string" { return .string(text) }
        text = text.split(separator: " ").joined(separator: " ")
        switch field.type {
        case "boolean":
            return ["true": true, "1": true, "false": false, "0": false][text.lowercased()].map { .bool($0) }
        case "date": return FEELDate(text).map { .string($0.description) }
        case "integer": return Int64(text).map { .int($0) }
        default:
            if field.hasDecimalComma, value.stringValue != nil {
                // 1.234 could mean two things there.
                guard !text.contains(".") else { return nil }
                text = text.replacing(",", with: ".")
            }
            return Decimal(text).map { JSONValue(.number($0)) }
        }
    }

    /// JSON has no dates, but expressions shall see them.
    private func withDates(_ row: FEELValue) -> FEELValue {
        guard case .context(let context) = row, fields.contains(where: { $0.type == "date" }) else { return row }
        let entries = context.entries.map { entry -> (String, FEELValue) in
            guard case .string(let text) = entry.value,
                fields.contains(where: { $0.name == entry.key && $0.type == "date" }),
                let date = FEELDate(text)
            else { return (entry.key, entry.value) }
            return (entry.key, .date(date))
        }
        return .context(FEELContext(entries))
    }
}

extension FEELValue {
    fileprivate init(_ json: JSONValue) {
        self =
            switch json {
            case .null: .null
            case .bool(let flag): .boolean(flag)
            case .number(let number): Decimal(number.text).map { .number($0) } ?? .null
            case .string(let text): .string(text)
            case .array(let items): .list(items.map { FEELValue($0) })
            case .object(let object): .context(FEELContext(object.members.map { ($0.key, FEELValue($0.value)) }))
            }
    }
}

extension JSONValue {
    /// As in variables: what JSON cannot hold becomes text.
    fileprivate init(_ value: FEELValue) {
        switch value {
        case .null, .function: self = .null
        case .boolean(let flag): self = .bool(flag)
        case .number(let number): self = JSONNumber(text: number.description).map { .number($0) } ?? .null
        case .string(let text): self = .string(text)
        case .list(let items): self = .array(items.map { JSONValue($0) })
        case .context(let context):
            var object = JSONObject()
            for entry in context.entries { object.set(entry.key, JSONValue(entry.value)) }
            self = .object(object)
        case .range(let range): self = .string(range.description)
        case .date(let date): self = .string(date.description)
        case .time(let time): self = .string(time.description)
        case .dateTime(let time): self = .string(time.description)
        case .daysTimeDuration(let duration): self = .string(duration.description)
        case .yearsMonthsDuration(let duration): self = .string(duration.description)
        }
    }
}
