import BPMNModel
import ChangeRules
import JSON
package import Records

/// Moves a failed run to another version of its bundle, and starts the failed steps afresh. All of it happens, or none.
package struct RetryRun: EngineCommand, FieldCoded {
    package static let number: UInt16 = 3_803
    package static let name = "RETRY_RUN_WITH_VERSION"
    package static let blank = Self(Key(0), with: nil, inputs: VariableDocument(), reason: "")

    fileprivate var key: Key
    fileprivate var definitionKey: Key?
    fileprivate var inputs: VariableDocument
    fileprivate var reason: String
    /// See `ChangeOptions.accepted`.
    package var accepted: String?

    /// - Parameter definitionKey: nil for the latest version.
    package init(_ key: Key, with definitionKey: Key?, inputs: VariableDocument, reason: String) {
        (self.key, self.definitionKey, self.inputs, self.reason) = (key, definitionKey, inputs, reason)
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("processInstanceKey", &key)
        try visitor.field("targetProcessDefinitionKey", &definitionKey)
        try visitor.field("variables", &inputs)
        try visitor.field("reason", &reason)
        try visitor.field("accept", &accepted, since: 6)
    }

    package var document: VariableDocument? { inputs }
    package var culprit: Culprit { .key(.elementInstance, key) }

    /// What a migration within one process and a repetition need. Whoever may deploy decides what a run does anyway.
    package func authorize(_ access: Access, in state: any GroupState) throws {
        try Command.AssignBusinessID(key: key).authorize(access, in: state)
        guard !access.allows(.deploy) else { return }
        try Command.modifyInstance(key, .init()).content.authorize(access, in: state)
    }

    package func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        try execution.runRetries.retry(self)
    }
}

/// A run, and the version that it is to continue with.
private struct Move {
    let run: InstanceContext
    let target: CompiledProcess
    let active: [ElementInstanceRecord]

    var version: String { "version \(target.definition.version)" }

    func refusal(_ reasons: [String], advice: String) -> Rejection {
        let lines = ["Run \(run.key) cannot continue with \(version):"] + reasons.prefix(20) + [advice]
        return Rejection(.invalidState, lines.joined(separator: "\n"))
    }
}

/// Carries out `RetryRun`.
struct RunRetries: EnginePart, QueuesSteps, UsesTransaction, UsesChangeChecks, UsesExpressions, UsesIncidentResolution,
    UsesInstanceAuthorization,
    UsesInstances, UsesJobAttempts, UsesLifecycle, UsesMappings, UsesModelChanges, UsesModifications, UsesPlacements,
    UsesVariables, UsesSensitiveValues
{
    let core: Core<Self>

    fileprivate func retry(_ command: RetryRun) throws -> Answer {
        let move = try self.move(of: command)
        let (run, target) = (move.run, move.target.definition.key)
        let failed = move.active.filter { $0.incidentKey != nil }
        guard !failed.isEmpty else {
            throw Rejection(
                .invalidState,
                "Run \(run.key) has no failed step. If a run that it calls has one, retry that"
            )
        }
        for record in failed { try jobAttempts.checkOutcomeIsKnown(incident: record.incidentKey) }
        try authorization.authorizeMigration(of: run.key, to: target, [])
        try authorization.authorize(.repeatNode, on: run)
        let given = try sensitiveValues.unmasked(command.inputs, at: try located(run.key).record)
        let inputs = try self.inputs(of: move, given: given)
        let editors = try self.editors(giving: given, to: run)
        var options = ChangeOptions()
        (options.manner, options.accepted) = (.retry, command.accepted)
        options.provided = Set(inputs.entries.map(\.name))
        let checked = try changeChecks.checkChange(of: run.key, to: move.target, options: options)
        guard checked.violations.isEmpty else {
            throw move.refusal(checked.violations.map(\.text), advice: "Change the bundle, or start a new run")
        }
        let skipped = checked.skipped
        try modelChanges.carryOut(checked)
        try variables.setForClient(inputs, at: try located(run.key).record, isLocal: true)
        var seen: Set<String> = []
        let steps = failed.map(\.elementID).filter { seen.insert($0).inserted }
        let passed =
            skipped.isEmpty ? "" : "; these new steps do not run: \(skipped.prefix(20).joined(separator: ", "))"
        var details =
            JSONValue(members: [
                "elementIds": .array(steps.map { .string($0) }),
                "skippedElementIds": .array(skipped.map { .string($0) }),
            ]).objectValue ?? JSONObject()
        details.set("warnings", try JSONParser.parse(checked.description.details).objectValue?["warnings"] ?? .null)
        if let editors { details.set(InputEditors.member, editors.value) }
        let change = try modelChanges.recordChange(
            of: run,
            kind: "RETRY",
            summary: "\(steps.prefix(20).joined(separator: ", ")) with \(move.version)\(passed)",
            reason: command.reason,
            author: transaction.subject,
            details: JSONValue.object(details).serialized()
        )
        for record in failed { try restart(record, in: move) }
        return .made(key: change, tenantID: run.record.tenantID)
    }

    /// Nil unless the caller changes an input.
    private func editors(giving inputs: VariableDocument, to run: InstanceContext) throws -> InputEditors? {
        guard transaction.featureLevel >= 6 else { return nil }
        let names = inputs.entries.map(\.name)
        let earlier = try variables.visibleVariables(chain: [run.key], instance: run.key, only: names)
        return try inputs.names(differingFrom: earlier).isEmpty ? nil : InputEditors().adding(transaction.caller)
    }

    private func move(of command: RetryRun) throws -> Move {
        let run = try modifications.changeable(command.key)
        let id = run.process.definition.processID
        let wanted: DefinitionReference = command.definitionKey.map { .key($0) } ?? .processID(id, version: nil)
        let target = try process(instances.wantedDefinition(wanted, tenantID: run.record.tenantID).key)
        guard run.process.model.isBundle, target.model.isBundle, target.definition.processID.hasSameBytes(as: id) else {
            throw Rejection(
                .invalidArgument,
                "Only the run of a bundle can be retried, and only with a version of that bundle. Migrate process "
                    + "instance \(run.key) instead"
            )
        }
        return Move(run: run, target: target, active: try placements.activeElements(of: run.key).records)
    }

    /// The inputs of the target: those that are given, else those of the run, else their defaults.
    private func inputs(of move: Move, given: VariableDocument) throws -> VariableDocument {
        let (names, run) = (move.target.model.elements[0].inputs.map(\.name), move.run)
        if let strange = given.entries.first(where: { !names.contains($0.name) }) {
            throw Rejection(
                .invalidArgument,
                "The bundle has no input '\(strange.name.prefix(200))' in \(move.version)"
            )
        }
        var all = given
        // A variable with a reserved name is the result of a step.
        for name in names where !run.process.reservedVariables.contains(name) {
            guard !given.entries.contains(where: { $0.name == name }),
                let own = try state.variable(name, scope: run.key, processInstance: run.key)
            else { continue }
            all.entries.append(.init(name: name, value: own.value))
        }
        do {
            return try mappings.withInputs(all, of: move.target, runZone: expressions.zoneOfRun(run.record))
        } catch let failure as StepFailure {
            throw move.refusal([failure.message], advice: "Pass these inputs with the retry")
        }
    }

    /// A step gets a new element instance, so that nothing is left of its old arguments. Anything else, such as a
    /// condition or a loop's list, is evaluated again where it stands.
    private func restart(_ record: ElementInstanceRecord, in move: Move) throws {
        let failed = try located(record.key)
        let traits = failed.element.kind.traits
        guard traits.role == .activity, !traits.hasChildren, let scope = failed.record.scopeKey else {
            do {
                _ = try record.incidentKey.map { try incidentResolution.resolveIncident($0) }
            } catch is Rejection where record.kind == .endEvent {
                throw move.refusal(["Its error has left the step, and nothing catches it"], advice: "Start a new run")
            }
            return
        }
        guard !failed.isLoopInstance else {
            throw move.refusal(
                ["'\(record.elementID)' has failed for one of several providers"],
                advice: "Retry the step"
            )
        }
        let copy = lifecycle.newElement(failed.index, scope: scope, instance: failed.instance, consumedFlows: 0)
        try lifecycle.enterActivating(copy)
        try lifecycle.terminate(record.key)
        enqueue(.activate(copy.key))
    }
}
