import BPMNModel
import Basics
import FEEL
import Records

/// Records the expressions that have failed where null is accepted. Where it is not, an incident has the reason.
extension Expressions {
    /// Evaluates an expression whose result may be null.
    ///
    /// - Parameter target: the variable that gets the result.
    func evaluateNotingFailures(
        _ expression: ModelExpression,
        into target: [String] = [],
        in active: ActiveElement,
        chain: [Key],
        overlay: [TextID: FEELValue] = [:]
    ) throws -> FEELValue {
        let value = try evaluate(expression, in: active, chain: chain, overlay: overlay)
        let failures = lastFailures
        guard !failures.isEmpty else { return value }
        for failure in failures where Self.isWorthNoting(failure, in: active.model) {
            var record = FailedExpressionRecord(processInstanceKey: active.instance.key, elementID: active.element.id)
            let path = failure.writtenPlace
            let separator = path.isEmpty || path.hasPrefix("[") || target.isEmpty ? "" : "."
            record.place = target.joined(separator: ".") + separator + path
            record.expression = failure.source[...].trimmingSpaces()
            try note(record, reason: failure.reason, source: failure.source)
        }
        return value
    }

    /// After a condition that is asked again and again, while its variables may still be missing.
    func noteErrorsOfCondition(at active: ActiveElement) throws {
        guard let failure = lastFailures.first(where: { $0.kind == .error }) else { return }
        var record = FailedExpressionRecord(processInstanceKey: active.instance.key, elementID: active.element.id)
        record.expression = failure.source[...].trimmingSpaces()
        try note(record, reason: failure.reason, source: failure.source)
    }

    /// - Parameter element: nil for an evaluation that a client asks for.
    func note(ofDecision failures: [FEELFailure], at element: ElementInstanceRecord?) throws {
        guard !failures.isEmpty else { return }
        let model = try element.map { try instance($0.processInstanceKey).process.model }
        for failure in failures where model.map({ Self.isWorthNoting(failure, in: $0) }) ?? true {
            if let model, let element, model.isBundle {
                let rules = WarningRules(at: element.elementID, in: model)
                try rules.enforce(.failedExpression, "In the decision '\(failure.owner ?? "")': \(failure.reason)")
                continue
            }
            var record = FailedExpressionRecord(decisionID: failure.owner, place: failure.part ?? "")
            record.processInstanceKey = element?.processInstanceKey ?? Key(0)
            record.elementID = element?.elementID ?? ""
            try note(record, reason: failure.reason, source: failure.source)
        }
    }

    /// In a bundle, the compiler has checked the names, so what is missing is the result of a step that was skipped.
    private static func isWorthNoting(_ failure: FEELFailure, in model: ProcessModel) -> Bool {
        failure.kind == .error || !model.isBundle
    }

    func note(_ subject: FailedExpressionRecord, reason: String, source: String) throws {
        var record = subject
        record.reason = reason
        record.shorten()
        record.time = now
        environment.onFailedExpression?(record, source)
        guard record.processInstanceKey != Key(0) else { return }
        guard try record.isNew(in: state) else { return }
        record.key = newKey()
        try emit(ExpressionFailed(record))
    }
}

extension FailedExpressionRecord {
    /// For each instance.
    private static let limit = 20
    private static let textLimit = 300

    mutating func shorten() {
        func short(_ text: String) -> String {
            let start = String(text.unicodeScalars.prefix(Self.textLimit))
            return start.utf8.count < text.utf8.count ? start + "…" : start
        }
        place = short(place)
        expression = short(expression)
        reason = short(reason)
    }

    /// False if the instance has it already, so that a loop adds nothing after its first turn, or has too many.
    func isNew(in state: any GroupState) throws -> Bool {
        let known = try state.rows(Self.self).scan(Self.process, [.key(processInstanceKey)], limit: Self.limit)
        return known.count < Self.limit && !known.contains(where: repeats)
    }

    /// The position in a list does not count.
    private func repeats(_ other: FailedExpressionRecord) -> Bool {
        elementID == other.elementID && decisionID == other.decisionID && expression == other.expression
            && reason == other.reason && place.prefix { $0 != "[" } == other.place.prefix { $0 != "[" }
    }
}
