import BPMNModel
import JSON
import Records

/// Why a run was terminated, if not by an operator. Each is a variable of the root instance, which tells the cause.
package enum RunEnding: String, CaseIterable, Sendable {
    case failed = "_failure"
    case rejected = "_rejection"
    case withdrawn = "_withdrawal"

    package static let rejectionCode = "REJECTED"
}

/// A rejection, or an error with `end: true` from a bundle's `fail` step or a built-in job. If nothing catches it, the
/// run is terminated instead of waiting at an incident that nobody could resolve.
struct RunFailure: EnginePart, QueuesSteps, UsesCleanups, UsesVariables {
    let core: Core<Self>

    /// - Parameter error: as `ErrorDescription` has it.
    /// - Returns: whether the run ends. A process that was drawn does not fail with a bundle that it calls.
    func endRun(at active: ActiveElement, with error: JSONValue?) throws -> Bool {
        guard let error = error?.objectValue, active.model.isBundle else { return false }
        let isRejection =
            error["code"] == .string(RunEnding.rejectionCode)
            && error["details"]?.objectValue?["approved"] == .bool(false)
        guard
            try isRejection
                || error["end"] == .bool(true) && located(active.instance.record.rootInstanceKey).model.isBundle,
            try cleanups.interruptedScope(around: active) == nil
        else { return false }
        if isRejection {
            try endAsRejected(
                at: active,
                step: error["step"]?.stringValue ?? "",
                message: error["message"]?.stringValue ?? ""
            )
        } else {
            try end(at: active, as: .failed, .object(error))
        }
        return true
    }

    func endAsRejected(at active: ActiveElement, step: String, message: String) throws {
        let code = JSONValue.string(RunEnding.rejectionCode)
        try end(
            at: active,
            as: .rejected,
            JSONValue(members: ["code": code, "message": .string(message), "step": .string(step)])
        )
    }

    func end(at active: ActiveElement, as ending: RunEnding, _ cause: JSONValue) throws {
        let root = try located(active.instance.record.rootInstanceKey)
        let entry = VariableDocument.Entry(name: ending.rawValue, value: CanonicalJSON.text(cause.serialized()[...]))
        try variables.setForClient(VariableDocument([entry]), at: root.record, isLocal: true)
        if cleanups.areEnabled, root.model.isBundle, root.record.state == .activated {
            try cleanups.interruptRun(root, after: active)
        } else {
            enqueueNext([.terminate(root.key)])
        }
    }

    /// The variables of an error event. That of a bundle's approval gets the answer as its `details`, which tells it
    /// from a job's error with the same code. The compiler cannot add that to deployed bundles.
    static func marking(_ payload: VariableDocument, thrownAt active: ActiveElement) -> VariableDocument {
        guard active.model.isBundle, active.element.id.hasSuffix(".rejected"),
            var error = ErrorDescription.passedOn(in: payload, code: RunEnding.rejectionCode)?.objectValue
        else { return payload }
        error.set("details", JSONValue(members: ["approved": .bool(false)]))
        let marked = VariableDocument.Entry(name: "error", value: JSONValue.object(error).serialized())
        return VariableDocument(payload.entries.map { $0.name == marked.name ? marked : $0 })
    }

    fileprivate static func reason(of root: Key, in state: any GroupState) throws -> String? {
        guard try state.processInstance(root)?.state == .terminated,
            let stored = try state.variable(RunEnding.failed.rawValue, scope: root, processInstance: root),
            let error = (try? JSONParser.parse(stored.shownValue))?.objectValue
        else { return nil }
        let parts = ["code", "message"].compactMap { error[$0]?.stringValue }.filter { !$0.isEmpty }
        return String(parts.joined(separator: ": ").unicodeScalars.prefix(500))
    }
}

extension Engine {
    /// The code and message with which a run has ended itself as failed; nil if it has not.
    package static func failure(ofRun root: Key, in state: any GroupState) throws -> String? {
        try RunFailure.reason(of: root, in: state)
    }
}
