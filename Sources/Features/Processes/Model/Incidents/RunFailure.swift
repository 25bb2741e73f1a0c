import BPMNModel
import JSON
import Records

/// An error with `end: true`, from a bundle's `fail` step or a built-in job. If nothing catches it, the run is
/// terminated instead of waiting at an incident that nobody could resolve.
struct RunFailure: EnginePart, QueuesSteps, UsesCleanups, UsesVariables {
    let core: Core<Self>

    /// In the root instance: the error that has ended it.
    private static let variable = "_failure"

    /// - Parameter error: as `ErrorDescription` has it.
    /// - Returns: whether the run ends. A process that was drawn is not ended by a bundle that it calls.
    func endRun(at active: ActiveElement, with error: JSONValue?) throws -> Bool {
        guard let error, error.objectValue?["end"] == .bool(true), active.model.isBundle else { return false }
        let root = try located(active.instance.record.rootInstanceKey)
        guard root.model.isBundle, try cleanups.interruptedScope(around: active) == nil else { return false }
        let document = VariableDocument([.init(name: Self.variable, value: CanonicalJSON.text(error.serialized()[...]))]
        )
        try variables.setForClient(document, at: root.record, isLocal: true)
        if cleanups.areEnabled, root.record.state == .activated {
            try cleanups.interruptRun(root, after: active)
        } else {
            enqueueNext([.terminate(root.key)])
        }
        return true
    }

    fileprivate static func reason(of root: Key, in state: any GroupState) throws -> String? {
        guard try state.processInstance(root)?.state == .terminated,
            let stored = try state.variable(variable, scope: root, processInstance: root),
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
