import BPMNModel
import Basics
import FEEL
import JSON
package import Records

/// Starts a run of a bundle from its beginning, in the name of an earlier run (`docs/internals/runners.md`).
///
/// A node has read that run, which may have moved to the history. The command goes to its group, so that cancelling
/// it and starting the new one are one transaction, and a repeated request finds its receipt.
package struct RunAgain: EngineCommand, FieldCoded {
    package static let number: UInt16 = 3_810
    package static let name = "RUN_AGAIN"
    package static let since: FeatureLevel = 6
    package static let blank = Self(Key(0), as: .blank)

    private var key: Key
    /// With the inputs, tags, business id and requester of the earlier run.
    private var creation: Command.CreateInstance
    /// The inputs that the caller gives.
    package var inputs = VariableDocument()
    /// Whether the earlier run is cancelled; nil to do so if it has an incident.
    package var cancels: Bool?
    package var reason = ""
    /// Who has changed the inputs of the earlier run.
    package var editors = InputEditors()

    package init(_ key: Key, as creation: Command.CreateInstance) { (self.key, self.creation) = (key, creation) }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("processInstanceKey", &key)
        try visitor.field("inputs", &inputs)
        try visitor.field("cancel", &cancels)
        try visitor.field("reason", &reason)
        try visitor.text("editors", &editors.json)
        try creation.fields(&visitor)
    }

    package var culprit: Culprit { creation.culprit }
    package var place: CommandPlace { .keeper(of: key) }
    package var tenantID: String { creation.tenantID }
    package var byteCount: Int { creation.byteCount + inputs.byteCount }
    package var sizeRefusal: Rejection? { merged.sizeRefusal }

    /// The start of the new run, with the caller's inputs.
    package var merged: Command.CreateInstance {
        var merged = creation
        merged.variables.entries.removeAll { old in inputs.entries.contains { $0.name.hasSameBytes(as: old.name) } }
        merged.variables.entries += inputs.entries
        return merged
    }

    /// It acts in the name of the requester, so the permission to start a run is not enough.
    package func authorize(_ access: Access, in state: any GroupState) throws {
        try creation.authorize(access, in: state)
        guard case .key(let key) = creation.definition, let definition = try state.definition(key) else { return }
        try access.require(.updateInstance, on: definition.processID)
    }

    package func repetition(_ receipt: Receipt, in execution: Execution) throws -> Repetition {
        try creation.repetition(receipt, in: execution)
    }

    package func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        let isScheduled = execution.environment.observer?.follows(tags: creation.tags) ?? false
        if try replacesActiveRun(isScheduled: isScheduled, in: execution) {
            let (run, answer) = try start(merged, in: execution, as: request, replacing: key)
            if isScheduled { try execution.remoteStarts.report(.replaced(instance: key, by: run)) }
            _ = try execution.instances.cancelInstance(key)
            return answer
        }
        if !isScheduled, let slot = creation.slot {
            return try execution.slots.execute(self, as: request, in: slot) {
                try start(merged, in: execution, as: request).answer
            }
        }
        // Only the first group knows the schedules, and it never retires.
        guard execution.group == EngineGroups.instances else {
            return execution.slots.redirect(request, to: EngineGroups.instances)
        }
        var creation = merged
        let observer = isScheduled ? execution.environment.observer : nil
        let scheduled = try observer?.reopenRun(of: key, for: &creation, in: execution.transaction)
        let (run, answer) = try start(creation, in: execution, as: request)
        if let scheduled { try execution.remoteStarts.report(.started(run: scheduled, instance: run)) }
        return answer
    }

    private func replacesActiveRun(isScheduled: Bool, in execution: Execution) throws -> Bool {
        let state = execution.state
        guard try state.processInstance(key)?.state == .active else {
            guard cancels == true else { return false }
            throw Rejection(.invalidState, "Run \(key) has ended meanwhile. Look at it before you run it again")
        }
        guard try state.elementInstance(key)?.state != .terminating else {
            throw Rejection(.invalidState, "Run \(key) is ending. Wait until it has ended")
        }
        // The new run would repeat that step under another idempotency key.
        try execution.jobAttempts.checkOutcomesAreKnown(under: key)
        guard try cancels != nil || Engine.newestIncident(under: key, in: state) != nil else {
            throw Rejection(
                .invalidState,
                "Run \(key) is at work and has not failed. Wait for its end, or say whether to cancel it"
            )
        }
        guard cancels != false else {
            guard isScheduled else { return false }
            throw Rejection(
                .invalidState,
                "Run \(key) belongs to a schedule, where the new run takes its place. Have it cancelled"
            )
        }
        if let access = execution.transaction.access {
            try Command.CancelInstance(key: key).authorize(access, in: state)
        }
        try execution.authorization.authorize([.terminate], at: key)
        return true
    }

    private func start(
        _ creation: Command.CreateInstance,
        in execution: Execution,
        as request: RequestID,
        replacing replaced: Key? = nil
    ) throws -> (run: Key, answer: Answer?) {
        let definition = try execution.instances.wantedDefinition(creation.definition, tenantID: tenantID)
        try execution.state.requireNotRetired(definition.key)
        let answer = try execution.instances
            .start(definition, creation, request: request, keepsRequester: true, replacing: replaced)
        guard let run = answer?.createdInstance?.processInstanceKey else {
            throw ExecutionFault("No instance was created to run \(key) again")
        }
        let changed = try inputs.names(differingFrom: self.creation.variables)
        let details = JSONValue(members: [
            "processInstanceKey": .string(key.description), "changedInputs": .array(changed.map { .string($0) }),
            InputEditors.member: editors.adding(changed.isEmpty ? Party() : execution.transaction.caller).value,
        ])
        let others = changed.isEmpty ? "" : ", with other inputs: \(changed.prefix(20).joined(separator: ", "))"
        try execution.modelChanges.recordChange(
            of: try execution.instance(run),
            kind: "AGAIN",
            summary: "run \(key)\(others)",
            reason: reason,
            author: execution.transaction.subject,
            details: details.serialized()
        )
        return (run, answer)
    }
}

extension VariableDocument {
    /// Compares values, not their spelling. A missing variable is null.
    func names(differingFrom earlier: VariableDocument) throws -> [String] {
        try entries.filter { entry in
            let old = earlier.entries.first { $0.name.hasSameBytes(as: entry.name) }?.value ?? Array("null".utf8)
            return try old != entry.value
                && VariableConversion.value(of: old) != VariableConversion.value(of: entry.value)
        }.map(\.name)
    }
}
