import BPMNModel
import JSON
import Records

/// A bundle's `fail` step with `end: true`. If nothing catches its error, the run is terminated instead of waiting at
/// an incident that nobody could resolve.
enum RunFailure {
    /// In the root instance: the error that has ended it.
    private static let variable = "_failure"

    /// - Parameter error: as `ErrorDescription` has it.
    /// - Returns: whether the run ends. A process that was drawn is not ended by a bundle that it calls.
    static func endRun(at active: ActiveElement, with error: JSONValue?, in execution: Execution) throws -> Bool {
        guard let error, error.objectValue?["end"] == .bool(true), active.model.isBundle else { return false }
        let root = try execution.located(active.instance.record.rootInstanceKey)
        guard root.model.isBundle else { return false }
        let document = VariableDocument([.init(name: variable, value: CanonicalJSON.text(error.serialized()[...]))])
        try execution.variables.setForClient(document, at: root.record, isLocal: true)
        execution.enqueueNext([.terminate(root.key)])
        return true
    }

    fileprivate static func reason(of root: Key, in state: any GroupState) throws -> String? {
        guard try state.processInstance(root)?.state == .terminated,
            let stored = try state.variable(variable, scope: root, processInstance: root),
            let error = (try? JSONParser.parse(stored.value))?.objectValue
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
