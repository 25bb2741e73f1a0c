import FEEL
import JSON
import JobKit
import Rows

/// The argument `to.refused`, which finds the rows that a server has refused in a successful response.
struct Refusals {
    private static let reasonLimit = 300

    private let expression: FEELExpression
    private let variables: [(String, FEELValue)]
    private let context: JobContext

    init(_ source: String, variables: JSONValue?, _ context: JobContext) throws {
        do {
            expression = try FEELExpression(String(source.trimmingPrefix("=")))
        } catch {
            throw JobFailure.invalid("'with.to.refused' is not valid FEEL: \(error)")
        }
        self.variables = (variables?.objectValue?.members ?? []).map { ($0.key, FEELValue(json: $0.value)) }
        self.context = context
    }

    /// - Parameter answer: has `status`, `headers` and `body`.
    /// - Returns: the reason for each refused row, by its place in `sent`.
    func find(in answer: JSONObject, to sent: [JSONValue]) throws -> [Int: String] {
        let result = try evaluate(answer, sent)
        guard let entries = JSONValue(feel: result.value).arrayValue else {
            let cause = result.warnings.first.map { " (\($0))" } ?? ""
            throw failure(
                "gives \(JSONValue(feel: result.value).kindName) instead of a list\(cause)",
                advice: "Correct it, or use get or else(…, []) if the server leaves out an empty list",
                answer
            )
        }
        // Such a null would be ignored, and its row would count as written.
        if let failed = result.failures.first(where: { $0.kind == .error && $0.path.count == 1 }) {
            throw failure("has failed: \(failed.reason)", advice: "Correct it", answer)
        }
        // A filter whose condition fails leaves no null.
        let unknown = result.warnings.first { $0.hasPrefix(RowFault.unknownVariable) }
        if entries.isEmpty, let warning = unknown ?? (result.errorCount > 0 ? result.warnings.first : nil) {
            context.attempt.noteOnce("In 'to.refused': \(warning)")
        }
        var reasons: [Int: String] = [:]
        var index = RowIndex(sent)
        for entry in entries where !entry.isNull {
            let places = entry.objectValue?["row"].map { index.places(of: $0) } ?? []
            guard !places.isEmpty else {
                throw failure(
                    "gives \(excerpt(of: entry)), which names no row of the batch",
                    advice:
                        "Give {row: POSITION, reason: TEXT}, counting from 1, or {row: {FIELD: VALUE}, reason: TEXT}",
                    answer
                )
            }
            let reason = entry.objectValue?["reason"].flatMap { $0.isNull ? nil : excerpt(of: $0) } ?? "no reason given"
            for place in places where reasons[place] == nil { reasons[place] = "The server has refused it: \(reason)" }
        }
        return reasons
    }

    private func evaluate(_ answer: JSONObject, _ sent: [JSONValue]) throws -> FEELResult {
        var names = answer.members.map { ($0.key, FEELValue(json: $0.value)) }
        if expression.variableNames.contains("sent") { names.append(("sent", FEELValue(json: .array(sent)))) }
        let scope = FEELContext(variables.filter { variable in !names.contains { $0.0 == variable.0 } } + names)
        let environment = context.feelEnvironment
        do {
            return try expression.evaluate(scope, environment: environment)
        } catch {
            throw failure("has failed: \(error)", advice: "Correct it", answer)
        }
    }

    private func excerpt(of value: JSONValue) -> String {
        let text = context.attempt.secrets.masked(String(decoding: value.contentBytes, as: UTF8.self))
        return String(text.prefix(Self.reasonLimit))
    }

    private func failure(_ problem: String, advice: String, _ answer: JSONObject) -> JobFailure {
        let body = excerpt(of: answer["body"] ?? .null)
        return JobFailure("BAD_ANSWER", "'to.refused' \(problem). \(advice). The response was: \(body)", isFinal: true)
    }
}

/// Finds rows of a batch by their position, or by some of their fields.
private struct RowIndex {
    private let rows: [JSONValue]
    /// For each list of names that was asked for, the rows by their values.
    private var byFields: [[String]: [[String]: [Int]]] = [:]

    init(_ rows: [JSONValue]) { self.rows = rows }

    mutating func places(of wanted: JSONValue) -> [Int] {
        guard let fields = wanted.objectValue else {
            guard let position = wanted.int64Value, position >= 1, position <= rows.count else { return [] }
            return [Int(position) - 1]
        }
        let names = fields.members.map(\.key)
        guard !names.isEmpty, let key = Self.key(of: wanted, names) else { return [] }
        if byFields[names] == nil {
            var found: [[String]: [Int]] = [:]
            for (place, row) in rows.enumerated() {
                if let key = Self.key(of: row, names) { found[key, default: []].append(place) }
            }
            byFields[names] = found
        }
        return byFields[names]?[key] ?? []
    }

    /// As texts, because servers often answer with `"7"` for `7`. Nil if a field has no value.
    private static func key(of row: JSONValue, _ names: [String]) -> [String]? {
        let texts = names.compactMap { name in
            row.objectValue?[name].flatMap { JSONValue(feel: FEELValue(json: $0)).scalarText }
        }
        return texts.count == names.count ? texts : nil
    }
}
