import FEEL
import JSON
import JobKit
import Rows

/// `paging.more` or `paging.nextRequest`: FEEL on the last response.
struct PageExpression {
    private static let requestParts = ["url", "query", "headers", "body", "form"]

    private let name: String
    private let expression: FEELExpression

    /// Nil if the argument is absent.
    init?(_ name: String, of paging: JobArguments) throws {
        guard let source = try paging.text(name) else { return nil }
        self.name = "'paging.\(name)'"
        do { expression = try FEELExpression(String(source.trimmingPrefix("="))) } catch {
            throw JobFailure.invalid("'with.paging.\(name)' is not valid FEEL: \(error)")
        }
    }

    func condition(on page: Page, _ environment: FEELEnvironment) throws -> Bool {
        let result = try evaluate(page, environment)
        let value = JSONValue(feel: result.value)
        let flags = page.isXML ? ["true": true, "1": true, "false": false, "0": false] : [:]
        guard let holds = value.boolValue ?? value.stringValue.flatMap({ flags[$0] }) else {
            throw mismatch(result, on: page, "instead of true or false")
        }
        return holds
    }

    /// What the next request changes of the step's arguments; nil if there is none.
    func request(after page: Page, _ environment: FEELEnvironment) throws -> JSONObject? {
        let result = try evaluate(page, environment)
        let value = JSONValue(feel: result.value)
        if value.isNull, result.failures.isEmpty { return nil }
        guard let parts = value.objectValue, !parts.members.isEmpty, parts.keys.allSatisfy(Self.requestParts.contains)
        else {
            throw mismatch(result, on: page, "instead of a context with \(Self.requestParts.joined(separator: ", "))")
        }
        // A cursor of null would ask for the first page again.
        guard !Self.hasNull(value) else { throw mismatch(result, on: page, "that contains null") }
        return parts
    }

    /// The names that it reads and the page lacks.
    func absentNames(on page: Page, _ environment: FEELEnvironment) -> [String] {
        let warnings = (try? evaluate(page, environment))?.warnings ?? []
        return warnings.compactMap { $0.split(separator: "'").dropFirst().first.map(String.init) }
    }

    private static func hasNull(_ value: JSONValue) -> Bool {
        value.isNull || (value.objectValue?.members ?? []).contains { hasNull($0.value) }
    }

    private func evaluate(_ page: Page, _ environment: FEELEnvironment) throws -> FEELResult {
        let own: [(String, JSONValue)] = [
            ("body", page.body), ("headers", .object(HTTPJob.fields(of: page.headers))), ("items", .array(page.items)),
            ("pagesRead", .count(page.number)),
        ]
        let members = (page.body.objectValue?.members ?? []).filter { member in !own.contains { $0.0 == member.key } }
        let used = (own + members.map { ($0.key, $0.value) }).filter { expression.variableNames.contains($0.0) }
        do {
            return try expression.evaluate(
                FEELContext(used.map { ($0.0, FEELValue(json: $0.1)) }),
                environment: environment
            )
        } catch {
            throw JobFailure.badAnswer("\(name) has failed on page \(page.number): \(error)")
        }
    }

    private func mismatch(_ result: FEELResult, on page: Page, _ fault: String) -> JobFailure {
        let cause = result.warnings.first.map { " (\($0.prefix(200)))" } ?? ""
        return .badAnswer(
            "On page \(page.number), \(name) gives \(JSONValue(feel: result.value).kindName) \(fault)\(cause). Correct "
                + "it, and let 'paging.more' give false on the last page"
        )
    }
}
