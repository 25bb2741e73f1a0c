import FEEL
package import JSON
package import JobKit
import Synchronization

/// Functions that expressions call as `GROUP.NAME(…)`, such as those of plug-ins.
package final class FunctionLibrary: JobResource {
    package struct Function: Sendable {
        let name: String
        let parameters: [String]
        let body: @Sendable ([JSONValue]) async throws -> JSONValue

        package init(
            _ name: String,
            parameters: [String],
            body: @escaping @Sendable ([JSONValue]) async throws -> JSONValue
        ) {
            (self.name, self.parameters, self.body) = (name, parameters, body)
        }
    }

    /// Gives the functions of a group to one job; none if there is no such group.
    package typealias Source = @Sendable (_ group: String, JobContext) throws -> [Function]

    fileprivate let source = Mutex<Source?>(nil)

    package init(_ allowances: Allowances) {}

    package func use(_ source: @escaping Source) { self.source.withLock { $0 = source } }

    package func shutDown() async { source.withLock { $0 = nil } }
}

/// The functions of the library that one job uses.
final class AddedFunctions: Sendable {
    /// These say nothing about the row, so it must not be skipped as a bad one.
    private static let jobCodes = [
        "PLUGIN_FAILED", "STOPPED", "NETWORK", "UNAVAILABLE", "NOT_ALLOWED", "NOT_SUPPORTED",
    ]

    private let failure = Mutex<(any Error)?>(nil)

    /// Throws the error that made a function fail, if any.
    func check() throws { if let error = failure.withLock({ $0 }) { throw error } }

    /// A context of functions for each group that the expressions call.
    ///
    /// - Parameter variables: hide groups of the same name.
    func groups(for expressions: [FEELExpression], beside variables: FEELContext, _ context: JobContext) throws
        -> [(String, FEELValue)]
    {
        guard let source = context.shared(FunctionLibrary.self).source.withLock({ $0 }) else { return [] }
        let calls = expressions.flatMap(Self.calls).filter { variables[$0.group] == nil }
        return try Set(calls.map(\.group)).sorted().compactMap { group in
            let functions = try source(group, context)
            guard !functions.isEmpty else { return nil }
            // FEEL would take an unknown function for null, and so empty a column.
            let names = functions.map(\.name)
            if let call = calls.first(where: { $0.group == group && !names.contains($0.name) }) {
                let known = names.map { "\(group).\($0)" }.joined(separator: ", ")
                throw JobFailure.invalid("There is no function \(quoted("\(group).\(call.name)")). Use one of \(known)")
            }
            let values = functions.map { ($0.name, value(of: $0, in: group, context.attempt)) }
            return (group, .context(FEELContext(values)))
        }
    }

    /// What is called as `GROUP.NAME(`, outside of strings. Elsewhere a group does not hide a column of its name.
    private static func calls(in expression: FEELExpression) -> [(group: String, name: String)] {
        var (calls, word, isEnded) = ([(group: String, name: String)](), "", false)
        var (isInString, isEscaped) = (false, false)
        for character in expression.source {
            if isInString {
                (isInString, isEscaped) = (isEscaped || character != "\"", !isEscaped && character == "\\")
            } else if character.isWhitespace {
                isEnded = true
            } else if character.isLetter || character.isNumber || "_.".contains(character) {
                word = (exchange(&isEnded, with: false) ? "" : word) + String(character)
            } else {
                let parts = exchange(&word, with: "").split(separator: ".").map(String.init)
                if character == "(", parts.count == 2 { calls.append((parts[0], parts[1])) }
                isInString = character == "\""
            }
        }
        return calls.filter { expression.variableNames.contains($0.group) }
    }

    private func value(of function: FunctionLibrary.Function, in group: String, _ attempt: Attempt) -> FEELValue {
        let body: FEELFunction.HostBody = { _, values throws(FEELEvaluationError) in
            let arguments = values.map { JSONValue(feel: $0) }
            do {
                return FEELValue(json: try attempt.wait { try await function.body(arguments) })
            } catch {
                let own = error as? JobFailure
                if own.map({ Self.jobCodes.contains($0.code) || $0.backoff > .zero }) ?? true {
                    self.failure.withLock { $0 = error }
                }
                throw .failed("\(group).\(function.name): \(own?.text ?? "\(error)")")
            }
        }
        return .function(FEELFunction(parameters: function.parameters.map { FEELParameter(name: $0) }, body: body))
    }
}
