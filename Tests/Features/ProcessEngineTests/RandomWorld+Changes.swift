import BPMNModel
import BPMNParsing
import Basics
import Changes
import ProcessEngine
import Records
import StateMachine
import StateStore

private typealias Variation = RandomModel.Variation

/// Rewinds and changes of the model, and what must hold after them.
extension RandomWorld {
    /// Follows each step. It has numbers of its own, so the steps are the same with and without changes.
    ///
    /// - Returns: what was wrong.
    func adapt(_ numbers: SplitMix64) throws -> [String] {
        guard let changes = course.modelChanges else { return [] }
        var random = numbers
        if random.chance(15) { try callWebhooks() }
        // In the other courses, all instances must end.
        if random.chance(10), course.seed.isMultiple(of: 2) { try steer(&random) }
        var faults: [String] = []
        if changes != .never, random.chance(changes == .equal ? 30 : 40) { faults = try changeModel(&random) }
        try harness.instances.save()
        return faults
    }

    func callWebhooks() throws {
        note("the webhooks are called")
        for name in ["hook-1", "hook-2"] { try harness.publish(name, key: "k") }
    }

    private func steer(_ random: inout SplitMix64) throws {
        guard let instance = try active().randomElement(using: &random),
            let step = try harness.elements(instance.key).suffix(12).randomElement(using: &random)
        else { return }
        let kinds: [ChangeInstanceState.Kind] = [.rewind, .rewind, .repetition, .rebinding]
        var command = ChangeInstanceState(kinds.randomElement(using: &random) ?? .rewind, of: instance.key, reason: "")
        (command.elementID, command.compensates) = (step.elementID, command.kind == .rewind && random.chance(50))
        note("\(command.kind) of '\(step.elementID)' in \(instance.key), compensating: \(command.compensates)")
        guard try refusal(of: Command(command)) == nil else { return }
        tally["\(command.kind)", default: 0] += 1
        steered.insert(instance.key)
    }

    private func refusal(of command: Command) throws -> String? {
        var reason: String?
        do {
            try harness.send(command)
        } catch let rejection as Rejection {
            reason = rejection.reason
        } catch let rehearsal as Rehearsal {
            reason = rehearsal.answer.as(ChangeReport.self)?.refusal ?? "a dry run"
        }
        if let reason { note("    refused: \(reason.prefix(300))") }
        return reason
    }

    // MARK: Changes

    private func changeModel(_ random: inout SplitMix64) throws -> [String] {
        guard let instance = try active().randomElement(using: &random),
            let definition = try harness.state.definition(instance.definitionKey),
            let layout = try harness.state.processLayout(definition.key)
        else { return [] }
        let isEqual = course.modelChanges == .equal
        let variation = Variation(seed: isEqual || random.chance(15) ? 0 : 1 + random.next() % 1_000)
        let text = course.file("changed", variation: variation.seed).text
        let models = try BPMNParser.parse(Array(text.utf8), resourceName: "random.bpmn").processes
        guard let target = models.first(where: { $0.id == definition.processID }) else { return ["no such process"] }
        let ids = Set(target.elements.map(\.id) + target.flows.map(\.id))
        // A forgotten mapping must be refused, or do no harm.
        let mappings = (layout.elementIDs.dropFirst() + layout.flowIDs)
            .map { MappingInstruction($0, to: variation.id(of: Variation.original(of: $0))) }
            .filter { ids.contains($0.targetID) && (isEqual || random.chance(95)) }
        // A version with another type would be the one that later calls start, and fail.
        let way = ["ad hoc", "to a version", "by a map"][variation.changesType ? 0 : Int(random.next(below: 3))]
        var change = ChangeModel(instance.key)
        change.options.mappings = mappings.filter { $0.sourceID != $0.targetID }
        change.options.allowsPast = !isEqual && random.chance(50)
        change.model = Array(text.utf8)
        var command = Command(change)
        if way != "ad hoc" {
            try deploy(text)
            guard let key = try harness.state.latestDefinition(processID: target.id, tenantID: instance.tenantID)?.key
            else { return ["no version"] }
            (change.model, change.definitionKey) = ([], key)
            command =
                way == "by a map" ? .migrateInstance(instance.key, to: key, mappings, accepting: "") : Command(change)
        }
        let before = try Holdings(of: instance.key, in: harness)
        note(
            "\(instance.key) is changed \(way), to variation \(variation.seed), at \(try harness.active(instance.key))"
        )
        let continues = exchange(&harness.continuesChains, with: false)
        let reason = try refusal(of: command)
        harness.continuesChains = continues
        try harness.instances.save()
        if let reason { return judge(refusal: reason, of: instance) }
        tally[way, default: 0] += 1
        var faults = try before.faults(in: Holdings(of: instance.key, in: harness), target)
        if variation.changesType { faults.append("a number was accepted as a text") }
        if !faults.isEmpty { note(text) }
        if continues { try harness.continueChains() }
        return faults
    }

    /// An equal model is refused only for the moment.
    private func judge(refusal: String, of instance: ProcessInstanceRecord) -> [String] {
        let rules = Set(refusal.split(separator: "\n").map { String($0.prefix { $0 != "(" }.prefix(20)) })
        for rule in rules { tally[rule, default: 0] += 1 }
        let isPassing =
            rules.isSubset(of: ["NOT_QUIESCENT", "REGION_ABORTING"])
            || instance.suspendedAt != nil && refusal.contains("suspended")
        return course.modelChanges == .equal && !isPassing ? ["an equal model is refused:", refusal] : []
    }

    // MARK: Approvals

    /// Those whom the original model excludes try first, whatever model the instance has by now.
    func complete(_ task: UserTaskRecord) throws {
        func completion(by name: String) -> Command {
            Command(
                Command.completeUserTask(task.key, variables: .init(), action: nil).content,
                by: Requester(subject: name)
            )
        }
        guard let review = model.reviews[Variation.original(of: task.elementID)] else {
            return try attempt(completion(by: "mona"))
        }
        let elements = try harness.elements(task.processInstanceKey)
        let scope = elements.first { $0.key == task.elementInstanceKey }?.scopeKey
        let isReviewed = elements.contains {
            Variation.original(of: $0.elementID) == review && $0.state == .completed && $0.scopeKey == scope
        }
        // A rewind can bring back a task that had been passed when its exclusion was removed.
        for name in steered.contains(task.processInstanceKey) ? [] : ["rita"] + (isReviewed ? ["mona"] : []) {
            do {
                try harness.send(completion(by: name))
                throw ExecutionFault("\(name) has completed '\(task.elementID)' despite the exclusion")
            } catch let rejection as Rejection {
                if rejection.code == .forbidden { tally["excluded", default: 0] += 1 }
            }
        }
        try attempt(completion(by: "fritz"))
    }

    // MARK: The outcome

    func tell() throws {
        try harness.instances.save()
        for instance in try StateDump.processInstances(harness.state) {
            let variables = try harness.variables(of: instance.key).sorted { $0.key < $1.key }
            story.append("\(instance.state) with \(variables.map { "\($0.key) = \($0.value)" })")
            story += try harness.elements(instance.key).map { "'\($0.elementID)' \($0.state) from \($0.startedAt)" }
                .sorted()
        }
    }
}

/// What an instance can undo, and the messages that it waits for.
private struct Holdings {
    private let elements: [ElementInstanceRecord]
    private var compensations: [CompensationRecord] = []
    private let subscriptions: [SubscriptionRecord]

    init(of key: Key, in harness: EngineHarness) throws {
        elements = try StateDump.elementInstances(harness.state).filter { $0.processInstanceKey == key }
        subscriptions = try StateDump.subscriptions(harness.state).filter { $0.processInstanceKey == key }
        var scopes = elements.filter { !$0.state.isFinal }.map(\.key)
        var seen: Set<Key> = []
        while let scope = scopes.popLast() {
            guard seen.insert(scope).inserted else { continue }
            let records = try harness.state.compensations(scope: scope)
            compensations += records.filter(\.hasHandler)
            scopes += records.map(\.elementInstanceKey)
        }
    }

    func faults(in after: Holdings, _ model: ProcessModel) -> [String] {
        // What goes on with the change may use up a compensation or a subscription.
        let known = Set(elements.map(\.key))
        guard after.elements.allSatisfy({ known.contains($0.key) || $0.kind == .subProcess }) else { return [] }
        let active = after.elements.filter { !$0.state.isFinal }
        var faults: [String] = []
        for old in compensations {
            guard let new = after.compensations.first(where: { $0.elementInstanceKey == old.elementInstanceKey }),
                let element = model.index(of: new.elementID).map({ model.elements[$0] }),
                element.boundaryEvents.contains(where: {
                    if case .compensation? = model.elements[$0].event { true } else { false }
                })
            else {
                faults.append("'\(old.elementID)' can no longer be compensated")
                continue
            }
            guard let scope = active.first(where: { $0.key == new.scopeKey }), scope.kind != .multiInstanceBody,
                let parent = element.parent.map({ model.elements[$0].id }), scope.elementID != parent,
                active.contains(where: { $0.elementID == parent })
            else { continue }
            faults.append("the compensation of '\(old.elementID)' is in '\(scope.elementID)', not in '\(parent)'")
        }
        for old in subscriptions {
            let isAwaited = after.subscriptions.contains {
                Variation.original(of: $0.elementID) == Variation.original(of: old.elementID)
                    || $0.messageName == old.messageName
            }
            if !isAwaited { faults.append("'\(old.elementID)' no longer waits for its message") }
        }
        return faults
    }
}
