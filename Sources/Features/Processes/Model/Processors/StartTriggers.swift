import BPMNModel
import Records

/// What starts instances of a definition by itself: the events of its start events.
extension Execution {
    /// What start events wait for must have its value without any variable.
    func checkStartEvents(_ process: CompiledProcess) throws {
        do {
            _ = try startTriggers(of: process)
        } catch let failure as StepFailure {
            throw Rejection(
                .invalidArgument,
                "Expected start events of process '\(process.model.id)' that can be evaluated, but got: "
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
                    guard let open = try event.prepareStart(element, of: process, in: self) else { continue }
                    triggers.append(StartTrigger(kind: kind, open: open))
                }
            }
        }
        return triggers
    }

    /// Opens what starts instances of a new definition and closes what started those of the one before. Where there are
    /// several groups of instances, each has the start events of messages, which come to one of them only. The first
    /// has the others for all: each would start instances.
    func openStartTriggers(of definition: DefinitionRecord, replacing earlier: DefinitionRecord?) throws {
        guard group != EngineGroups.cluster else { return }
        let known = try earlier.map { try closeStartTriggers(of: $0.key) } ?? [:]
        let triggers: [StartTrigger]
        do {
            triggers = try startTriggers(of: try process(definition.key))
        } catch is StepFailure {
            // The deployment checked them, but an expression may read the clock. A definition that nothing starts by
            // itself is better than one that keeps all later ones out.
            return
        }
        for trigger in triggers
        where group == EngineGroups.instances || trigger.kind == ObjectIdentifier(MessageEvent.self) {
            try trigger.open(definition, known[trigger.kind] ?? [:])
        }
    }

    /// - Returns: for each kind, by name, the keys of what a later version may go on with.
    @discardableResult
    func closeStartTriggers(of definitionKey: Key) throws -> [ObjectIdentifier: [TextID: Key]] {
        var known: [ObjectIdentifier: [TextID: Key]] = [:]
        for kind in EventBehaviors.waiting {
            known[ObjectIdentifier(kind)] = try kind.closeStarts(of: definitionKey, in: self)
        }
        return known
    }
}
