import Basics
import ProcessEngine
import Records
import StateStore
import Testing

/// The slot of `c` is in group 2. Messages carry their number in `value`.
@Suite struct MessageOrderTests {
    private func publish(_ value: Int, _ name: String = "go", lasting: Int64 = 60_000, in groups: MovingGroups) throws {
        let variables = VariableDocument([.init(name: "value", value: Array("\(value)".utf8))])
        let command = Command.publishMessage(
            .init(name: name, correlationKey: "c", timeToLiveMilliseconds: lasting, variables: variables)
        )
        // The response may wait for the group that takes the message. With an idempotency key, a move would wait too.
        let owner = try groups.owner("c")
        let answer = try groups.cluster.send(command, to: owner)
        #expect(answer?.as(Answer.Redirection.self) == nil)
    }

    private func number(_ bytes: [UInt8]) -> Int? { Int(String(decoding: bytes, as: UTF8.self)) }

    private func taken(by instance: Key, in groups: MovingGroups) throws -> Int? {
        let rows = try groups.rows(VariableRecord.self)
        return rows.first { $0.processInstanceKey == instance && $0.name == "value" }.flatMap { number($0.value) }
    }

    private func left(in groups: MovingGroups) throws -> [Int] {
        try groups.kept("go", "c").compactMap { $0.variables.entries.first?.value }.compactMap { number($0) }
    }

    /// Message 0 is on its way to group 1, which hears nothing, and where its instance is gone.
    private func withMessageOnItsWay(limits: EngineLimits = EngineLimits()) throws -> MovingGroups {
        let groups = try MovingGroups(limits: limits)
        let gone = try groups.wait(for: "c", in: 1)
        try groups.cluster.settle()
        try publish(0, in: groups)
        try groups.cancel(gone)
        try groups.cluster.deliver(except: 1)
        return groups
    }

    /// The next one waits in the group of the last, in that of the slot, or in a third.
    @Test(arguments: [1, 2, 3], [false, true])
    func `a message that comes back is not overtaken by a younger one`(group: Int, waitsFirst: Bool) throws {
        let groups = try withMessageOnItsWay()
        if !waitsFirst { try publish(1, in: groups) }
        let next = try groups.wait(for: "c", in: group)
        try groups.cluster.deliver(except: 1)
        if waitsFirst { try publish(1, in: groups) }
        try groups.cluster.settle()

        #expect(try taken(by: next, in: groups) == 0)
        #expect(try left(in: groups) == [1])
        #expect(try groups.rows(MessageDeliveryRecord.self).isEmpty)
    }

    @Test(arguments: [[3], [3, 2], [3, 2, 3]])
    func `held messages keep their order while their slot moves`(targets: [Int]) throws {
        let groups = try withMessageOnItsWay()
        // Without a time to live, only the queue has it.
        try publish(1, lasting: 0, in: groups)
        for (place, target) in targets.enumerated() {
            try groups.beginMove(of: "c", to: target)
            try groups.cluster.deliver(except: 1)
            try #require(try groups.owner("c") == target)
            try publish(2 + place, in: groups)
        }
        let waiting = try (0..<3).map { _ in try groups.wait(for: "c", in: groups.owner("c")) }
        try groups.cluster.settle()

        #expect(try waiting.map { try taken(by: $0, in: groups) } == [0, 1, 2])
        #expect(try left(in: groups) == Array(3..<(2 + targets.count)))
        #expect(try groups.rows(MessageDeliveryRecord.self).isEmpty)
    }

    @Test func `who has asked the former group of a slot gets the kept message first`() throws {
        let groups = try MovingGroups()
        try publish(0, in: groups)
        let waiting = try groups.wait(for: "c", in: 3)
        let question = groups.cluster.underWay
        groups.cluster.underWay = []
        try groups.beginMove(of: "c", to: 3)
        try groups.cluster.deliver()
        try #require(try groups.owner("c") == 3)

        try publish(1, in: groups)
        groups.cluster.underWay += question
        try groups.cluster.settle()

        #expect(try taken(by: waiting, in: groups) == 0)
        #expect(try left(in: groups) == [1])
    }

    @Test(arguments: [false, true])
    func `a message that expires while it is held is offered once, and is not kept`(isAwaited: Bool) throws {
        let groups = try withMessageOnItsWay()
        let waiting = try (0..<(isAwaited ? 2 : 1)).map { _ in try groups.wait(for: "c", in: 2) }
        try publish(1, lasting: 1_000, in: groups)
        try publish(2, in: groups)
        groups.cluster.skip(milliseconds: 1_000)
        try groups.cluster.doDue(in: 2)
        try groups.cluster.settle()

        let values = try waiting.compactMap { try taken(by: $0, in: groups) }
        #expect(values == Array(waiting.indices))
        #expect(try left(in: groups) == [2])
        #expect(try groups.rows(MessageDeliveryRecord.self).isEmpty)
    }

    private func deployReceive(in groups: MovingGroups, edit: (String) -> String) throws {
        let model = try EngineHarness.resource("receive")
        let text = edit(String(decoding: model.content, as: UTF8.self))
        let resource = DeploymentResource(name: model.name, content: Array(text.utf8))
        try groups.cluster.send(.deploy(resources: [resource], tenantID: defaultTenantID), to: 0)
        try groups.cluster.settle()
    }

    /// An instance in group 1 that waits again after each message.
    private func looping(stepsPerCommand: Int = 500) throws -> (groups: MovingGroups, instance: Key) {
        var limits = EngineLimits()
        limits.stepsPerCommand = stepsPerCommand
        let groups = try MovingGroups(models: "service-task", limits: limits)
        try deployReceive(in: groups) { text in
            text.replacing("<bpmn:endEvent id=\"end\"/>", with: "<bpmn:task id=\"again\"/>")
                .replacing(
                    "targetRef=\"end\"/>",
                    with: "targetRef=\"again\"/><bpmn:sequenceFlow id=\"back\" sourceRef=\"again\" targetRef=\"wait\"/>"
                )
        }
        let instance = try groups.wait(for: "c", in: 1)
        try groups.cluster.continueSteps(in: 1)
        try groups.cluster.settle()
        return (groups, instance)
    }

    @Test func `an instance that loops in another group gets held messages that have no time to live`() throws {
        let (groups, instance) = try looping()
        for value in 0..<3 { try publish(value, lasting: 0, in: groups) }
        let correlation = Command.correlateMessage(.init(name: "go", correlationKey: "c"))
        #expect(try groups.ask(correlation, key: "late", at: 2) == nil)
        try groups.cluster.settle()

        let messages = try groups.rows(CorrelatedSubscriptionRecord.self).map(\.messageKey)
        let answer = try groups.ask(correlation, key: "late", at: 2)
        #expect(messages.count == 4)
        #expect(messages == messages.sorted())
        #expect(answer?.correlation?.processInstanceKey == instance)
        #expect(try groups.rows(MessageDeliveryRecord.self).isEmpty)
    }

    @Test func `the slot hears that a message was taken though the steps of its instance are put off`() throws {
        let (groups, _) = try looping(stepsPerCommand: 1)
        try publish(0, in: groups)
        try groups.cluster.settle()

        #expect(try !groups.rows(ContinuationRecord.self).isEmpty)
        #expect(try groups.rows(MessageDeliveryRecord.self).isEmpty)
    }

    @Test(arguments: [false, true])
    func `a full queue refuses messages until it has room again`(isMoved: Bool) throws {
        var limits = EngineLimits()
        limits.heldMessages = 3
        let groups = try withMessageOnItsWay(limits: limits)
        for value in 1...3 { try publish(value, in: groups) }
        if isMoved {
            try groups.beginMove(of: "c", to: 3)
            try groups.cluster.deliver(except: 1)
        }
        let owner = try groups.owner("c")
        let correlation = Command.correlateMessage(.init(name: "go", correlationKey: "c"))

        let published = #expect(throws: Rejection.self) { try publish(4, in: groups) }
        let correlated = #expect(throws: Rejection.self) { try groups.ask(correlation, key: "late", at: owner) }
        #expect(published?.code == .resourceExhausted && correlated?.code == .resourceExhausted)
        try publish(5, "other", in: groups)
        try groups.cluster.settle()
        #expect(try left(in: groups) == [0, 1, 2, 3])

        // Under the same idempotency key: the refusal has left no receipt.
        try publish(4, in: groups)
        #expect(try left(in: groups) == [0, 1, 2, 3, 4])
    }

    @Test func `a long queue is worked off in several entries, in its order`() throws {
        var limits = EngineLimits()
        limits.stepsPerCommand = 16
        let groups = try withMessageOnItsWay(limits: limits)
        for value in 1..<24 { try publish(value, in: groups) }
        try groups.cluster.settle()
        #expect(try !groups.rows(MessageDeliveryRecord.self).isEmpty)

        let next = try groups.wait(for: "c", in: 3)
        try groups.cluster.deliver()
        for _ in 0..<3 {
            for group in 1...3 { try groups.cluster.continueSteps(in: group) }
            try groups.cluster.settle()
        }

        #expect(try taken(by: next, in: groups) == 0)
        #expect(try left(in: groups) == Array(1..<24))
    }

    @Test func `a stored turn that has ended the server is quarantined`() throws {
        var limits = EngineLimits()
        limits.stepsPerCommand = 16
        let groups = try withMessageOnItsWay(limits: limits)
        for value in 1..<24 { try publish(value, in: groups) }
        try groups.cluster.settle()
        let keeper = groups.cluster.groups[2]
        let stored = try #require(try keeper.state.continuations(after: Key(0), limit: 1).first)

        let mark = ExecutionMark(kind: .continuation, id: stored.key.rawValue)
        let command = try #require(try keeper.machine.quarantine(mark, reason: "It traps.", in: keeper.state))
        try groups.cluster.run(.scheduled(command), in: 2)

        #expect(throws: Rejection.self) { try groups.cluster.continueSteps(in: 2) }
        #expect(try !groups.rows(MessageDeliveryRecord.self).isEmpty)
    }

    @Test func `a message that a suspended instance has refused comes first when that is resumed`() throws {
        let groups = try MovingGroups()
        let waiting = try groups.wait(for: "c", in: 1)
        try groups.cluster.settle()
        try groups.cluster.send(.suspendInstance(waiting), to: 1)
        try publish(0, in: groups)
        try groups.cluster.settle()

        try publish(1, in: groups)
        try groups.cluster.send(.resumeInstance(waiting), to: 1)
        try groups.cluster.settle()

        #expect(try taken(by: waiting, in: groups) == 0)
        #expect(try left(in: groups) == [1])
    }

    @Test(arguments: [(home: 3, target: 1), (home: 1, target: 3)])
    func `a slot that moves during a resumption leaves its message to the oldest subscription`(home: Int, target: Int)
        throws
    {
        let groups = try MovingGroups(models: "service-task")
        let second = """
            <bpmn:receiveTask id="second" messageRef="m"/>\
            <bpmn:sequenceFlow id="fork" sourceRef="start" targetRef="second"/></bpmn:process>
            """
        try deployReceive(in: groups) { $0.replacing("</bpmn:process>", with: second) }
        _ = try groups.cluster.create("receive", in: home, [("key", "\"c\"")])
        try groups.cluster.settle()
        let waiting = try #require(try groups.rows(ProcessInstanceRecord.self).first).key
        let subscriptions = try groups.rows(SubscriptionRecord.self).map(\.key).sorted()
        try groups.cluster.send(.suspendInstance(waiting), to: home)
        let message = Command.PublishMessage(name: "go", correlationKey: "c", timeToLiveMilliseconds: 60_000)
        try groups.cluster.send(.publishMessage(message), to: 2)
        try groups.cluster.settle()

        // Only the first lookup reaches the slot before it moves.
        try groups.cluster.send(.resumeInstance(waiting), to: home)
        let first = try #require(groups.cluster.underWay.first)
        groups.cluster.underWay = [first]
        try groups.cluster.deliver(except: GroupID(UInt32(home)))
        try groups.beginMove(of: "c", to: target)
        try groups.cluster.deliver(except: GroupID(UInt32(home)))
        try #require(try groups.owner("c") == target)
        try groups.cluster.settle()

        #expect(try groups.rows(SubscriptionRecord.self).map(\.key) == [subscriptions[1]])
        #expect(try groups.rows(MessageLookupRecord.self).isEmpty)
    }

    @Test(arguments: [false, true])
    func `a held correlation is answered in its turn, or sent after its slot`(isMoved: Bool) throws {
        let groups = try withMessageOnItsWay()
        let waiting = try (0..<2).map { _ in try groups.wait(for: "c", in: 2) }
        let correlation = Command.correlateMessage(.init(name: "go", correlationKey: "c"))
        #expect(try groups.ask(correlation, key: "late", at: 2) == nil)
        if isMoved {
            try groups.beginMove(of: "c", to: 3)
            try groups.cluster.deliver(except: 1)
        }
        try groups.cluster.settle()
        try groups.ask(correlation, key: "late", at: groups.owner("c"))
        try groups.cluster.settle()

        let answer = try groups.ask(correlation, key: "late", at: groups.owner("c"))
        #expect(try taken(by: waiting[0], in: groups) == 0)
        #expect(answer?.correlation?.processInstanceKey == waiting[1])
    }

    @Test func `a group that does not answer holds up no other process`() throws {
        let groups = try MovingGroups(models: "boundary-message")
        _ = try groups.cluster.create("boundary-message", in: 1, [("key", "\"c\"")])
        let model = try EngineHarness.resource("receive")
        let text = String(decoding: model.content, as: UTF8.self).replacing("\"go\"", with: "\"info\"")
        let resource = DeploymentResource(name: model.name, content: Array(text.utf8))
        try groups.cluster.send(.deploy(resources: [resource], tenantID: defaultTenantID), to: 0)
        try groups.cluster.settle()

        for value in 0..<2 {
            let other = try groups.wait(for: "c", in: 3)
            try publish(value, "info", in: groups)
            try groups.cluster.deliver(except: 1)
            #expect(try taken(by: other, in: groups) == value)
        }
        try groups.cluster.settle()

        let state = groups.cluster.groups[1].state
        let correlated = try state.rows(CorrelatedSubscriptionRecord.self).scan(limit: 9).map(\.messageKey)
        #expect(try correlated == groups.rows(MessageRecord.self).map(\.key))
    }
}
