import BPMNModel
import FEEL

/// The input mappings that give a built-in job in a drawn model its arguments.
extension Mappings {
    /// A variable that does not exist is an ordinary way to leave these out.
    private static let optionalArguments: Set = ["query", "parameters", "headers", "cc", "bcc", "replyTo", "inReplyTo"]

    /// Keeps the job from running with another argument than the model gives it. The runner could not tell the null of
    /// a failed expression from an argument that was left out. Call it right after the mapping was evaluated.
    func checkArgument(_ mapping: VariableMapping, of active: ActiveElement) throws {
        guard mapping.target[0] == "with", let source = mapping.source, let job = active.element.job,
            case .literal(let type) = job.type, type.hasPrefix("thalweg:"), !active.model.isBundle
        else { return }
        func refusal(_ problem: String) -> StepFailure {
            let target = mapping.target.joined(separator: ".")
            return StepFailure(type: .ioMapping, message: "The input '\(target)' of '\(active.element.id)' \(problem)")
        }
        let text =
            switch source {
            case .literal(let text), .feel(let text): text
            }
        // In a template, that is a dollar sign before a field.
        let isTemplate = type.hasPrefix("thalweg:pdf") && (mapping.target.last == "html" || mapping.target.count == 1)
        guard isTemplate || text.firstRange(of: "${{") == nil else {
            throw refusal(#"has '${{', which only bundles fill in. Write an expression, like ="Order " + string(id)"#)
        }
        func header(_ name: String) -> String { job.headers.first { $0.key == name }?.value ?? "" }
        guard header("strict") != "false", header("accept").firstRange(of: "failed-expression") == nil else { return }
        for failure in expressions.lastFailures {
            var path = mapping.target.dropFirst().map { FEELFailure.Step.key($0) }
            path += failure.path
            // Deeper down, a missing value is a null in the job's data.
            guard failure.kind == .error || path.count <= 1 else { continue }
            if failure.kind == .missing, case .key(let name)? = path.first, Self.optionalArguments.contains(name) {
                continue
            }
            let place = failure.path.isEmpty ? "" : " at '\(failure.writtenPlace)'"
            throw refusal(
                "has failed\(place): \(failure.reason). Correct it, or give a default with 'get or else'. A fixed "
                    + "text, and an expression that the job evaluates for each row, have no '=' before them"
            )
        }
    }
}
