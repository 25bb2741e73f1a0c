import BPMNModel
import Basics
import ProcessEngine
import StateStore

/// What may happen while instances run.
extension RandomWorld {
    func act(_ random: inout SplitMix64) throws {
        switch random.next(below: course.isChanged ? 32 : 24) {
        case 0...9: try work(&random)
        case 10:
            let time: Int64 = random.chance(50) ? 30_000 : 0
            note("message 'go', \(time) ms")
            try harness.publish("go", key: "k", ttl: time)
        case 11:
            note("signal 'alarm'")
            try harness.send(.broadcastSignal("alarm"))
        case 12, 13:
            let time = Int64.random(in: 1...70_000, using: &random)
            note("\(time) ms pass")
            try harness.pass(milliseconds: time)
        case 14:
            note("user tasks are completed")
            try completeUserTasks()
        case 15, 16:
            note("two chains go on")
            try harness.continueChains(limit: 2)
        case 17:
            note("incidents are resolved")
            try resolveIncidents()
        case 18: try setVariable(&random)
        case 19: try suspend(&random)
        case 20: try migrate(&random)
        case 21, 22:
            let saves = random.chance(50)
            note(saves ? "the state is saved" : "a crash")
            try crash(afterSaving: saves)
        case 23: try activateAdHoc(&random)
        default: try change(&random)
        }
    }

    private func work(_ random: inout SplitMix64) throws {
        for job in try harness.activate("agent", limit: 1) {
            let ids = try adHocElements(job.elementInstanceKey)
            let chosen = ids.filter { _ in random.chance(40) }
            note("agent job \(job.key) chooses \(chosen)")
            try attempt(
                .completeAdHocJob(
                    .init(
                        key: job.key,
                        elements: chosen.map { .init(elementID: $0) },
                        isFulfilled: chosen.isEmpty,
                        cancelsRemaining: random.chance(20)
                    )
                )
            )
        }
        for job in try harness.activate("work", limit: 3, timeout: 20_000) {
            // What came first may have ended what was handed out with it.
            guard try harness.state.job(job.key)?.state == .activated else { continue }
            let subject = "job \(job.key) of '\(job.elementID)'"
            do {
                if job.role.isTaskListener, random.chance(80) {
                    try answer(job, subject, &random)
                    continue
                }
                switch random.next(below: 12) {
                case 0:
                    note("\(subject) fails once")
                    try harness.fail(job.key, retries: 1, backOff: random.chance(50) ? 5_000 : 0)
                case 1:
                    note("\(subject) fails for good")
                    try harness.fail(job.key, retries: 0)
                case 2, 3:
                    let code = random.chance(70) ? "E" : "F"
                    note("\(subject) throws \(code)")
                    try harness.throwError(job.key, code, ["x": "1"])
                case 4: note("\(subject) takes too long")
                default:
                    let value = random.next(below: 9)
                    note("\(subject) is completed with r = \(value)")
                    try harness.complete(job.key, ["r": "\(value)"])
                }
            } catch let rejection as Rejection {
                note("    refused: \(rejection.reason.prefix(200))")
            }
        }
    }

    /// A listener of a user task agrees to what happens, corrects it or denies it.
    private func answer(_ job: Answer.ActivatedJob, _ subject: String, _ random: inout SplitMix64) throws {
        var answer = Command.CompleteTaskListener(key: job.key)
        if random.chance(25) {
            answer.isDenied = true
        } else if random.chance(25) {
            answer.corrections.priority = 7
        }
        let word = answer.isDenied ? "denies" : answer.corrections.priority == nil ? "agrees to" : "corrects"
        note("\(subject) \(word) what happens")
        try harness.send(.completeTaskListener(answer))
    }

    // MARK: Operators

    private func anyInstance(_ random: inout SplitMix64) throws -> ProcessInstanceRecord? {
        try active().randomElement(using: &random)
    }

    private func setVariable(_ random: inout SplitMix64) throws {
        guard let instance = try anyInstance(&random) else { return }
        let value = random.next(below: 9)
        let tasks = try StateDump.userTasks(harness.state).filter { !$0.state.isFinal }
        // Whoever listens to a task is asked first.
        let task = random.chance(50) ? tasks.randomElement(using: &random) : nil
        let scope = task?.elementInstanceKey ?? instance.key
        note("r = \(value) in \(scope)")
        let variables = harness.document(["r": "\(value)"])
        try harness.send(.setVariables(scope: scope, variables: variables, isLocal: false))
    }

    private func suspend(_ random: inout SplitMix64) throws {
        guard let instance = try anyInstance(&random) else { return }
        let isSuspended = instance.suspendedAt != nil
        note("\(instance.key) is \(isSuspended ? "resumed" : "suspended")")
        let options = random.next(below: 4)
        let suspension = Command.suspendInstance(
            instance.key,
            includesCalled: options & 1 == 0,
            keepsSignals: options & 2 == 0
        )
        try harness.send(isSuspended ? .resumeInstance(instance.key) : suspension)
    }

    /// To the newest version, whose elements have the same ids.
    private func migrate(_ random: inout SplitMix64) throws {
        // Camunda's migration is not checked, so it must not lead to another model.
        guard course.modelChanges != .any, let instance = try anyInstance(&random),
            let id = try harness.state.definition(instance.definitionKey)?.processID,
            let target = try harness.state.latestDefinition(processID: id, tenantID: instance.tenantID),
            let layout = try harness.state.processLayout(instance.definitionKey)
        else { return }
        note("\(instance.key) is migrated")
        let mappings = (layout.elementIDs.dropFirst() + layout.flowIDs).map { MappingInstruction($0, to: $0) }
        try harness.send(.migrateInstance(instance.key, to: target.key, mappings))
    }

    private func adHocElements(_ key: Key) throws -> [String] {
        guard let scope = try harness.state.elementInstance(key),
            let choice = try harness.state.variable(
                "adHocSubProcessElements",
                scope: key,
                processInstance: scope.processInstanceKey
            )
        else { return [] }
        return String(decoding: choice.value, as: UTF8.self).split(separator: "\"").map(String.init)
            .filter { $0.hasPrefix("n") && $0.dropFirst().allSatisfy(\.isNumber) }
    }

    private func activateAdHoc(_ random: inout SplitMix64) throws {
        try harness.instances.save()
        let found = try StateDump.elementInstances(harness.state)
            .filter { $0.kind == .adHocSubProcess && !$0.state.isFinal }
        guard let scope = found.randomElement(using: &random),
            let element = try adHocElements(scope.key).randomElement(using: &random)
        else { return }
        note("'\(element)' is activated in \(scope.key)")
        let elements = [Command.ActivateAdHocElements.Element(elementID: element)]
        try harness.send(.activateAdHocElements(.init(key: scope.key, elements: elements)))
    }

    // MARK: Changes

    /// Has an instance go on elsewhere.
    private func change(_ random: inout SplitMix64) throws {
        guard let instance = try anyInstance(&random),
            let layout = try harness.state.processLayout(instance.definitionKey),
            let target = layout.elementIDs.randomElement(using: &random)
        else { return }
        let active = try harness.elements(instance.key).filter { !$0.state.isFinal }.randomElement(using: &random)
        switch random.next(below: 4) {
        case 0:
            note("'\(target)' is activated in \(instance.key)")
            try harness.modify(instance.key, activate: [.init(target)])
        case 1:
            note("'\(target)' is activated in \(instance.key) itself")
            try harness.modify(instance.key, activate: [.init(target, ancestorKey: instance.key)])
        case 2:
            guard let active else { return }
            let ancestors: [AncestorSelection] = [.onlyOne, .inferred, .sourceParent, .instance(instance.key)]
            let ancestor = ancestors.randomElement(using: &random) ?? .onlyOne
            note("'\(active.elementID)' \(active.key) is moved to '\(target)', \(ancestor)")
            try harness.modify(instance.key, move: [.init(.instance(active.key), to: target, ancestor: ancestor)])
        default:
            guard let active else { return }
            note("'\(active.elementID)' is terminated in \(instance.key)")
            try harness.modify(instance.key, terminate: [.element(active.elementID)])
        }
    }
}
