import BPMNModel
import FEEL

/// What a bundle has said about the warnings at one of its elements (`docs/reference/run-warnings.md`).
struct WarningRules {
    let isStrict: Bool
    private let accepted: [String]

    init(at elementID: String, in model: ProcessModel) {
        let rules = model.elements[0][extension: "warnings"]
        // The elements that are generated for a step have its id before their first dot.
        let step = elementID.prefix { $0 != "." }
        let own = rules?.children.first { $0["element"]?.prefix { $0 != "." } == step }
        isStrict = rules?["strict"] == "true"
        accepted = own?.names("names") ?? rules?.names("accept") ?? []
    }

    func accepts(_ kind: FEELDoubt.Kind) -> Bool { accepted.contains(kind.rawValue) }

    /// - Parameter problem: has no value, because whoever may read the instance may read its incidents.
    func enforce(_ kind: FEELDoubt.Kind, _ problem: String) throws {
        guard isStrict else { return }
        throw StepFailure(
            type: .extractValue,
            message: "WARNING: \(problem). The bundle is strict; if this is expected, add 'accept: [\(kind.rawValue)]' "
                + "to the step"
        )
    }
}

/// Judges the results of a bundle's own expressions.
extension Expressions {
    /// Records the doubts about a result, or raises the first of them in a strict bundle.
    ///
    /// - Returns: the failures that the step does not accept.
    func judge(_ result: FEELResult, of source: String, at active: ActiveElement) throws -> [FEELFailure] {
        guard !result.doubts.isEmpty else { return result.failures }
        let rules = WarningRules(at: active.element.id, in: active.model)
        var failures = result.failures
        for doubt in result.doubts where Self.counts(doubt, in: result) {
            if let member = doubt.member, !member.isInList, !rules.isStrict || Self.isOptional(member, at: active) {
                continue
            }
            guard !rules.accepts(doubt.kind) else {
                failures.removeAll { $0.reason == doubt.reason }
                continue
            }
            let place = "In '\(active.element.id)', \(Self.quoted(source))"
            try rules.enforce(doubt.kind, "\(place): \(doubt.reason). \(doubt.advice)")
            guard !failures.contains(where: { $0.reason == doubt.reason }) else { continue }
            var record = FailedExpressionRecord(processInstanceKey: active.instance.key, elementID: active.element.id)
            // The expression of a job's arguments is generated.
            record.expression = active.element.job == nil ? source[...].trimmingSpaces() : ""
            try note(record, reason: "\(doubt.reason). \(doubt.advice). [\(doubt.kind.rawValue)]", source: source)
        }
        return failures
    }

    /// Whether even a strict bundle may read this from an object that lacks it. In a loop, other items may have it.
    /// A built-in job leaves out members like `warnings`, and the checker knows their names.
    private static func isOptional(_ member: FEELMember, at active: ActiveElement) -> Bool {
        let model = active.model
        let scopes = sequence(first: active.element) { $0.parent.map { model.elements[$0] } }
        if scopes.contains(where: { $0.loop != nil }) { return true }
        let names = member.path.split(separator: ".").map(String.init)
        guard names.count == 2, let step = model.index(of: names[0] + ".step") ?? model.index(of: names[0]) else {
            return false
        }
        return model.elements[step].job?.headers.contains { $0.key == "strict" } == true
    }

    private static func counts(_ doubt: FEELDoubt, in result: FEELResult) -> Bool {
        if let member = doubt.member { return result.foundMembers & member.bit == 0 }
        // The error says more than the sum that its null has emptied.
        if doubt.kind == .nullOperand { return !result.failures.contains { $0.kind == .error } }
        return !doubt.isHandled
    }
}
