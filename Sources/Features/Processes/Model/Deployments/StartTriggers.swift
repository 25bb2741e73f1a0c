import BPMNModel
import Records

/// Opens and closes the start events of a definition.
struct StartTriggers: EnginePart, CallsBehaviors {
    /// For each kind of event, by name, the keys that a later version may reuse.
    typealias Keys = [ObjectIdentifier: [TextID: Key]]

    let core: Core<Self>

    /// The expressions of start events must be evaluable without any variables.
    func checkStartEvents(_ process: CompiledProcess) throws {
        do {
            _ = try startTriggers(of: process)
        } catch let failure as StepFailure {
            throw Rejection(
                .invalidArgument,
                "The start events of process '\(process.model.id)' cannot be evaluated: "
                    + failure.message
            )
        }
    }

    private struct StartTrigger {
        var kind: ObjectIdentifier
        var open: PreparedStart
    }

    /// In the order of their kinds.
    private func startTriggers(of process: CompiledProcess) throws -> [StartTrigger] {
        var triggers: [StartTrigger] = []
        let elements = process.model.instantiatingElements
        for kind in EventBehaviors.waiting.map({ ObjectIdentifier($0) }) {
            for element in elements.map({ process.model.elements[$0] }) {
                for event in element.eventBehaviors where ObjectIdentifier(type(of: event)) == kind {
                    guard let open = try event.prepareStart(element, of: process, in: execution) else { continue }
                    triggers.append(StartTrigger(kind: kind, open: open))
                }
            }
        }
        return triggers
    }

    /// Opens the start subscriptions of a new definition and closes those of the previous one. Every group of instances
    /// has the message start events, since a message reaches only one group. Only the first group has the other kinds,
    /// or each group would start instances.
    ///
    /// - Parameter retired: by recipient, the keys of the processes that the same deployment has retired.
    func openStartTriggers(
        of definition: DefinitionRecord,
        replacing earlier: DefinitionRecord?,
        retired: [TextID: Keys] = [:]
    ) throws {
        guard group != EngineGroups.cluster else { return }
        let own = try earlier.map { try closeStartTriggers(of: $0.key) } ?? [:]
        let known = retired[TextID(definition.recipient)] ?? own
        guard try state.retirement(of: definition.key) == nil else { return }
        let triggers: [StartTrigger]
        do {
            triggers = try startTriggers(of: try process(definition.key))
        } catch is StepFailure {
            // The deployment checked them, but an expression may read the clock. A definition without start
            // subscriptions is better than one that blocks all later transfers.
            return
        }
        for trigger in triggers
        where group == EngineGroups.instances || trigger.kind == ObjectIdentifier(MessageEvent.self) {
            try trigger.open(definition, known[trigger.kind] ?? [:])
        }
    }

    @discardableResult
    func closeStartTriggers(of definitionKey: Key) throws -> Keys {
        var known: Keys = [:]
        for kind in EventBehaviors.waiting {
            known[ObjectIdentifier(kind)] = try kind.closeStarts(of: definitionKey, in: execution)
        }
        return known
    }
}
