import Basics
import ProcessEngine
import Records
import StateStore
import Testing

/// Three groups whose slots move. Requests find their group as they do at a gateway.
final class MovingGroups {
    let cluster: SeveralGroups
    private var move: SlotMove?

    init(founded: Int = 3, models: String = "receive", limits: EngineLimits = EngineLimits()) throws {
        var limits = limits
        limits.slotRowsPerStep = 4
        cluster = try SeveralGroups(3, founded: founded, limits: limits)
        _ = try cluster.deploy(models, "message-start")
        try cluster.settle()
    }

    /// Where group 0 knows the slots to be.
    func table() throws -> SlotTable { try #require(try cluster.groups[0].state.slotTable()).slots }

    func owner(_ key: String) throws -> Int {
        Int(try table().run(of: Slot(of: key, tenantID: defaultTenantID)).group.rawValue)
    }

    /// Has a key's slot and its neighbours begin to move, unless a move is under way.
    func beginMove(of key: String, to target: Int) throws {
        if let move, try table().holds(move.run) { return }
        let slot = Slot(of: key, tenantID: defaultTenantID)
        var run = try table().run(of: slot)
        guard Int(run.group.rawValue) != target else { return }
        run.slots = ((slot.number - 2_000)..<(slot.number + 2_000)).clamped(to: run.slots)
        try begin(SlotMove(run, to: GroupID(UInt32(target))))
    }

    func begin(_ next: SlotMove) throws {
        move = next
        try cluster.send(.moveSlots(next), to: Int(next.run.group.rawValue))
    }

    func finishMove(of key: String, to target: Int) throws {
        try beginMove(of: key, to: target)
        try cluster.settle()
        #expect(try owner(key) == target)
    }

    /// - Returns: nil while the answer is still to come, or the slot is between two groups.
    @discardableResult
    func ask(_ command: Command, key: String, at first: Int = 1) throws -> Answer? {
        var group = first
        for _ in 0..<4 {
            let request = RequestedCommand(id: .client(key), command: command)
            let (machine, state) = (cluster.groups[group].machine, cluster.groups[group].state)
            var answer: Answer?
            switch try machine.repetition(of: request, state: state, now: cluster.now) {
            case .none: answer = try cluster.send(command, to: group, key: key)
            case .answered(let known): answer = known
            case .pending, .closed: return nil
            }
            guard let next = answer?.as(Answer.Redirection.self)?.group else { return answer }
            group = Int(next.rawValue)
        }
        return nil
    }

    func wait(for key: String, in group: Int) throws -> Key {
        try cluster.start("receive", in: group, [("key", "\"\(key)\"")])
    }

    func cancel(_ instance: Key) throws {
        try cluster.send(.cancelInstance(instance), to: Int(instance.group?.rawValue ?? 1))
    }

    func state(of instance: Key) throws -> ProcessInstanceRecord? {
        try cluster.groups[Int(instance.group?.rawValue ?? 1)].state.processInstance(instance)
    }

    func rows<Row: Record>(_ type: Row.Type) throws -> [Row] {
        try cluster.groups.flatMap { try $0.state.rows(type).scan(limit: .max) }
    }

    func started(by key: String) throws -> [ProcessInstanceRecord] {
        try rows(ProcessInstanceRecord.self).filter { $0.startCorrelationKey == key }
    }

    /// Messages that no process has had.
    func kept(_ name: String, _ key: String) throws -> [MessageRecord] {
        try rows(MessageRecord.self).filter { $0.name == name && $0.correlationKey == key }
            .filter(\.correlatedProcessIDs.isEmpty)
    }
}

/// `go` is what instances of `receive` wait for; `order` starts one of `message-start`.
private func publication(_ name: String, _ key: String, id: String? = nil, value: Int = 0) -> Command {
    let variables = VariableDocument([.init(name: "value", value: Array("\(value)".utf8))])
    return .publishMessage(
        .init(name: name, correlationKey: key, timeToLiveMilliseconds: 60_000, messageID: id, variables: variables)
    )
}

/// What may go wrong while the slot of `c` moves. At the founding it is in group 2.
@Suite struct TroubledSlotMoveTests {
    /// The slot goes to and fro, and each move gets one transfer further before it is interrupted.
    @Test(arguments: [false, true])
    func `a move ends though either group restarts at any step, and all transfers are lost`(isTarget: Bool) throws {
        let groups = try MovingGroups()
        let cluster = groups.cluster
        for number in 0..<5 { try groups.ask(publication("go", "c", value: number), key: "p\(number)") }
        var (steps, isOver) = (0, false)
        while !isOver {
            try #require(steps < 100)
            let (source, target) = steps.isMultiple(of: 2) ? (2, 3) : (3, 2)
            // The move so far is not saved, and has to come from the log.
            let victim = cluster.groups[isTarget ? target : source]
            try victim.saveToDisk()
            try groups.beginMove(of: "c", to: target)
            for _ in 0..<steps where !cluster.underWay.isEmpty {
                let (command, receiver) = cluster.underWay.removeFirst()
                try cluster.run(.scheduled(command), in: Int(receiver.rawValue))
            }
            isOver = cluster.underWay.isEmpty

            cluster.underWay = []
            #expect(try victim.crash(cluster.environment), "step \(steps)")
            try cluster.settle()

            let kept = try groups.kept("go", "c")
            let values = kept.map { $0.variables.entries.first?.value }
            #expect(values == (0..<5).map { Array("\($0)".utf8) }, "step \(steps)")
            #expect(kept.allSatisfy { $0.key.group == GroupID(UInt32(target)) }, "step \(steps)")
            try #require(try groups.owner("c") == target, "step \(steps)")
            steps += 1
        }
        #expect(steps > 6, "copying and clearing take several steps each")
    }

    @Test func `a message whose acknowledgement is lost while its slot moves is correlated once`() throws {
        let groups = try MovingGroups()
        let (first, second) = (try groups.wait(for: "c", in: 1), try groups.wait(for: "c", in: 1))
        try groups.cluster.settle()
        // Without an idempotency key, or the move would wait for the response.
        try groups.cluster.send(publication("go", "c"), to: 2)
        try groups.cluster.deliver(except: 2)
        #expect(try groups.state(of: first)?.state == .completed)
        #expect(try groups.rows(MessageDeliveryRecord.self).count == 1, "the slot has not heard of it")

        try groups.beginMove(of: "c", to: 3)
        try groups.cluster.deliver(except: 1)
        #expect(try groups.owner("c") == 3)
        try groups.cluster.settle()

        #expect(try groups.state(of: second)?.state == .active)
        #expect(try groups.kept("go", "c").isEmpty)
        #expect(try groups.rows(MessageDeliveryRecord.self).isEmpty)
        try groups.ask(publication("go", "c"), key: "second")
        try groups.cluster.settle()
        #expect(try groups.state(of: second)?.state == .completed)
    }

    @Test func `a subscription and a message meet though both were sent by an old slot table`() throws {
        let groups = try MovingGroups()
        func ownerKnownToFirstGroup() throws -> GroupID {
            let table = try #require(try groups.cluster.groups[1].state.slotTable()).slots
            return table.run(of: Slot(of: "c", tenantID: defaultTenantID)).group
        }
        try groups.finishMove(of: "c", to: 3)
        #expect(try ownerKnownToFirstGroup() == 2)

        let waiting = try groups.wait(for: "c", in: 1)
        try groups.ask(publication("go", "c"), key: "go", at: 1)
        try groups.cluster.settle()

        #expect(try groups.state(of: waiting)?.state == .completed)
        #expect(try ownerKnownToFirstGroup() == 3)
    }
}

/// At the founding the slot of `d` is in group 1, that of `c` in group 2, and that of `a` in group 3.
@Suite struct SlotTests {
    private let correlation = Command.correlateMessage(.init(name: "go", correlationKey: "c"))

    @Test func `a group names another one for a slot that it does not serve, and keeps its word`() throws {
        let groups = try MovingGroups()
        let id = RequestID.gateway(GatewayID(.commands, incarnation: 9), sequence: 1)
        let request = RequestedCommand(id: id, command: publication("go", "c"))
        let redirection = Answer.content(Answer.Redirection(to: 2))

        #expect(try groups.cluster.run(.client(request), in: 1).answer == redirection)
        try groups.finishMove(of: "c", to: 1)

        let group = groups.cluster.groups[1]
        let repetition = try group.machine.repetition(of: request, state: group.state, now: groups.cluster.now)
        #expect(repetition == .answered(redirection))
        #expect(try groups.rows(MessageRecord.self).isEmpty)
    }

    @Test func `kept messages move with their order, their ids and their receipts`() throws {
        let groups = try MovingGroups()
        func publish(_ number: Int) throws -> Answer? {
            try groups.ask(publication("go", "a", id: "\(number)", value: number), key: "p\(number)")
        }
        var answers = try (0..<6).map(publish)
        try groups.beginMove(of: "a", to: 1)
        answers += try (6..<8).map(publish)
        try groups.cluster.settle()
        answers.append(try publish(8))

        let values = try groups.cluster.groups[1].state.rows(MessageRecord.self).scan(limit: 99)
            .map { $0.variables.entries.first?.value }
        #expect(values == (0..<9).map { Array("\($0)".utf8) })
        #expect(try groups.rows(MessageRecord.self).count == 9, "the old group has let go of them")
        #expect(try (0..<9).map(publish) == answers)
        #expect(throws: Rejection.self) { try groups.ask(publication("go", "a", id: "0"), key: "other") }
    }

    @Test func `a copy learns that its message was taken, though that has expired before it is told`() throws {
        let groups = try MovingGroups()
        for number in 0..<6 { try groups.ask(publication("go", "a"), key: "p\(number)") }
        try groups.beginMove(of: "a", to: 1)
        try groups.cluster.deliver(except: 3)
        _ = try groups.wait(for: "a", in: 3)
        groups.cluster.underWay = []

        groups.cluster.skip(milliseconds: 60_000)
        try groups.cluster.doDue(in: 3)
        try groups.cluster.settle()

        #expect(try groups.kept("go", "a").count == 3, "four were copied, and one of them was taken")
    }

    @Test func `a server alone creates an instance only in the slot of its business id`() throws {
        let groups = try MovingGroups(models: "service-task")
        let creation = Command.createInstance(
            .init(definition: .processID("service-task", version: nil), businessID: "c")
        )
        let id = RequestID.gateway(GatewayID(.local, incarnation: 9), sequence: 1)

        let result = try groups.cluster.run(.client(RequestedCommand(id: id, command: creation)), in: 1)

        #expect(result.answer == Answer.content(Answer.Redirection(to: 2)))
    }

    @Test func `a start lock survives a move, and its release starts the next instance there`() throws {
        let groups = try MovingGroups()
        try groups.ask(publication("order", "c"), key: "first")
        try groups.finishMove(of: "c", to: 3)
        try groups.ask(publication("order", "c"), key: "second")
        try groups.finishMove(of: "c", to: 1)
        #expect(try groups.started(by: "c").map(\.key.group) == [2])

        try groups.cancel(try #require(try groups.started(by: "c").first).key)
        try groups.cluster.settle()

        #expect(try groups.started(by: "c").filter { $0.state == .active }.map(\.key.group) == [1])
        #expect(try groups.rows(SlotLockRecord.self).isEmpty)
    }

    @Test func `a message that is older than a start event starts nothing after a move either`() throws {
        let groups = try MovingGroups()
        let definition = try #require(
            try groups.cluster.groups[0].state.latestDefinition(processID: "message-start", tenantID: defaultTenantID)
        )
        try groups.cluster.send(.deleteResource(definition.key), to: 0)
        try groups.cluster.settle()
        try groups.ask(publication("order", "c"), key: "early")
        _ = try groups.cluster.deploy("message-start", key: "again")
        try groups.cluster.settle()
        try groups.finishMove(of: "c", to: 3)

        try groups.ask(publication("order", "c"), key: "late")
        try groups.cancel(try #require(try groups.started(by: "c").first).key)
        try groups.cluster.settle()

        #expect(try groups.started(by: "c").count == 1)
    }

    @Test(arguments: [false, true])
    func `a correlation whose answer is lost while its slot moves is executed once`(isCancelled: Bool) throws {
        let groups = try MovingGroups()
        let (first, second) = (try groups.wait(for: "c", in: 1), try groups.wait(for: "c", in: 1))
        try groups.cluster.settle()
        #expect(try groups.ask(correlation, key: "c") == nil)
        if isCancelled { try groups.cancel(first) }
        try groups.beginMove(of: "c", to: 3)
        try groups.cluster.deliver(except: 1)
        #expect(try groups.owner("c") == 3)
        #expect(try groups.ask(correlation, key: "c", at: 3) == nil)

        try groups.cluster.settle()
        try groups.ask(correlation, key: "c", at: 3)
        try groups.cluster.settle()

        let taker = try groups.ask(correlation, key: "c", at: 3)?.correlation?.processInstanceKey
        #expect(taker == (isCancelled ? second : first))
        #expect(try groups.state(of: second)?.state == (isCancelled ? .completed : .active))
    }

    @Test func `a unique business id stays taken when its slot moves, until its instance ends`() throws {
        let groups = try MovingGroups(models: "service-task")
        try groups.cluster.send(
            .changeSetting(.update, .options(EngineOptionsRecord(hasUniqueBusinessIDs: true))),
            to: 0
        )
        try groups.cluster.settle()
        let creation = Command.createInstance(
            .init(definition: .processID("service-task", version: nil), businessID: "c")
        )
        let first = try #require(try groups.ask(creation, key: "first")?.createdInstance)
        try groups.finishMove(of: "c", to: 3)

        #expect(throws: Rejection.self) { try groups.ask(creation, key: "second") }
        #expect(try groups.ask(creation, key: "first", at: 3)?.createdInstance == first)
        try groups.cancel(first.processInstanceKey)
        try groups.cluster.settle()
        #expect(try groups.ask(creation, key: "second")?.createdInstance?.processInstanceKey.group == 3)
    }

    @Test func `a cluster that began with one group gives what it has to an added one`() throws {
        let groups = try MovingGroups(founded: 1)
        let creation = Command.createInstance(
            .init(
                definition: .processID("receive", version: nil),
                variables: VariableDocument([.init(name: "key", value: Array("\"c\"".utf8))])
            )
        )
        let waiting = try #require(try groups.ask(creation, key: "c")?.createdInstance)
        var counts = GroupCounts(founded: 1)
        counts.total = 2
        try groups.cluster.send(.changeLayout(ClusterLayoutRecord(version: 1, counts: counts)), to: 0)
        try groups.cluster.settle()
        try groups.finishMove(of: "c", to: 2)

        #expect(try groups.ask(creation, key: "c", at: 2)?.createdInstance == waiting)
        try groups.ask(publication("go", "c"), key: "go")
        try groups.ask(publication("order", "c"), key: "order")
        try groups.cluster.settle()
        #expect(try groups.state(of: waiting.processInstanceKey)?.state == .completed)
        #expect(try groups.started(by: "c").map(\.key.group) == [2])
    }

    @Test func `a group retires without slots and running instances, and takes no instance afterwards`() throws {
        let groups = try MovingGroups()
        func retire(_ group: Int) throws { try groups.cluster.send(.retireGroup(GroupID(UInt32(group))), to: group) }
        #expect(throws: Rejection.self) { try retire(3) }
        let instance = try groups.wait(for: "a", in: 3)
        try groups.begin(SlotMove(try #require(try groups.table().runs.last), to: 2))
        try groups.cluster.settle()
        #expect(throws: Rejection.self) { try retire(3) }

        try groups.ask(publication("go", "a"), key: "go")
        try groups.cluster.settle()
        try retire(3)

        #expect(try groups.state(of: instance)?.state == .completed)
        #expect(try groups.cluster.create("receive", in: 3) == Answer.content(Answer.Redirection(to: 1)))
        #expect(throws: Rejection.self) { try retire(1) }
    }

    @Test func `a group looks at only so many ended instances to retire`() throws {
        var limits = EngineLimits()
        limits.endedInstancesAtRetirement = 2
        let groups = try MovingGroups(limits: limits)
        for _ in 0..<3 { try groups.cancel(try groups.wait(for: "d", in: 3)) }
        try groups.begin(SlotMove(try #require(try groups.table().runs.last), to: 2))
        try groups.cluster.settle()
        #expect(throws: Rejection.self) { try groups.cluster.send(.retireGroup(3), to: 3) }

        let state = groups.cluster.groups[3].state
        try state.begin()
        try state.removeArchived(instances: state.finishedInstances(limit: 1))
        try state.commit(state.position)

        #expect(try groups.cluster.send(.retireGroup(3), to: 3) == .done)
    }

    @Test func `a step of a move copies only so many rows, whatever it passes besides`() throws {
        var limits = EngineLimits()
        limits.slotChangesPerStep = 2
        let groups = try MovingGroups(limits: limits)
        try groups.ask(publication("go", "d"), key: "stays")
        try groups.finishMove(of: "d", to: 3)
        for number in 0..<3 { try groups.ask(publication("go", "a"), key: "p\(number)") }

        try groups.beginMove(of: "a", to: 1)
        try groups.cluster.deliver(except: 3)

        #expect(try groups.kept("go", "a").count { $0.key.group == 1 } == 2)
    }

    @Test func `an awaited request whose group has forgotten it is told its instance by the receipt that moved`() throws
    {
        let groups = try MovingGroups(models: "service-task")
        let cluster = groups.cluster
        let creation = Command.createInstance(
            .init(definition: .processID("service-task", version: nil), awaitedResult: .init(fetchVariables: []))
        )
        try cluster.send(creation, to: 2, key: "c")
        try groups.finishMove(of: "c", to: 3)
        try cluster.run(.scheduled(.forgetRequests(.client, through: cluster.now)), in: 2)

        let request = RequestedCommand(id: .client("c"), command: creation)
        let moved = try cluster.groups[3].machine.repetition(
            of: request,
            state: cluster.groups[3].state,
            now: cluster.now
        )
        let instance = try #require(try groups.rows(ProcessInstanceRecord.self).first).key
        let (there, back) = (Answer.Redirection(to: 2, instance: instance), Answer.Redirection(to: 3))
        #expect(moved == .answered(.content(there)))
        #expect(try cluster.send(creation, to: 2, key: "c") == Answer.content(back))

        var trail = RedirectionTrail(from: 2)
        let steps = [back, there, back].map { trail.step(after: $0) }
        let expected: [RedirectionTrail.Step] = [
            .ask(3, afterMilliseconds: 0), .ask(2, afterMilliseconds: 0), .answer(.resultLost(instance)),
        ]
        #expect(steps == expected)
    }

    @Test func `a request waits for a hand-over at the new group, and looks back at the old one now and then`() {
        var trail = RedirectionTrail(from: 1)
        let named: [GroupID] = [2, 1, 1, 1, 1, 2, 1]

        let steps = named.map { trail.step(after: Answer.Redirection(to: $0)) }

        let expected: [(GroupID, Int)] = [(2, 0), (2, 2), (2, 4), (2, 6), (1, 8), (2, 0), (2, 10)]
        #expect(steps == expected.map { RedirectionTrail.Step.ask($0.0, afterMilliseconds: $0.1) })
    }

    @Test func `the first group hears of the messages that it watches, from added groups too`() throws {
        let groups = try MovingGroups(founded: 2)
        let cluster = groups.cluster
        try cluster.run(.scheduled(InternalCommand(Watch(name: "go"))), in: 1)
        var counts = GroupCounts(founded: 2)
        counts.total = 3
        try cluster.send(.changeLayout(ClusterLayoutRecord(version: 1, counts: counts)), to: 0)
        try cluster.settle()
        try groups.finishMove(of: "c", to: 3)

        for (name, key, group) in [("go", "a", 2), ("go", "c", 3), ("other", "c", 3)] {
            try cluster.send(publication(name, key), to: group)
        }

        #expect(cluster.underWay.map(\.to) == [1, 1])
    }

    /// Whatever is lost, comes twice or out of order, whoever restarts, and wherever the slots are meanwhile.
    @Test(arguments: UInt64(1)...8)
    func `every message is correlated once or is in one buffer while slots move`(seed: UInt64) throws {
        var traffic = try Traffic(seed: seed)
        for _ in 0..<220 { try traffic.step() }
        // A publication that is first executed here may be answered only after other groups have had it.
        for _ in 0..<2 {
            try traffic.groups.cluster.settle()
            for request in traffic.requests.indices { try traffic.send(request) }
        }
        try traffic.groups.cluster.settle()

        let groups = traffic.groups
        #expect(traffic.requests.allSatisfy { $0.answer != nil })
        #expect(try groups.table().runs.contains { $0.epoch > 0 })
        for key in Traffic.keys {
            func published(_ name: String) -> Int { traffic.requests.count { $0.name == name && $0.key == key } }
            let waiters = try traffic.waiters.filter { $0.key == key }.compactMap { try groups.state(of: $0.instance) }
            let (kept, active) = (try groups.kept("go", key), waiters.count { $0.state == .active })
            #expect(waiters.count { $0.state == .completed } + kept.count == published("go"), "\(key)")
            #expect(active == 0 || kept.isEmpty, "\(active) wait for \(key), though \(kept.count) are kept")

            let (started, queued) = (try groups.started(by: key), try groups.kept("order", key))
            #expect(started.count + queued.count == published("order"), "\(key)")
            #expect(queued.isEmpty || started.contains { $0.state == .active }, "\(key)")

            let owner = GroupID(UInt32(try groups.owner(key)))
            #expect((kept + queued).allSatisfy { $0.key.group == owner }, "\(key)")
            let remote = try groups.rows(RemoteSubscriptionRecord.self).count { $0.correlationKey == key }
            #expect(remote == waiters.count { $0.state == .active && $0.key.group != owner }, "\(key)")
        }
        #expect(try groups.rows(MessageDeliveryRecord.self).isEmpty)
        #expect(try groups.rows(SlotMoveRecord.self).isEmpty)
    }
}

/// Clients, an operator and a bad network, by chance.
private struct Traffic {
    static let keys = ["a", "c", "d"]

    let groups: MovingGroups
    private(set) var requests: [(name: String, key: String, answer: Answer?)] = []
    private(set) var waiters: [(key: String, instance: Key)] = []
    private var generator: SplitMix64

    init(seed: UInt64) throws {
        groups = try MovingGroups()
        generator = SplitMix64(seed: seed)
    }

    mutating func step() throws {
        let (key, group) = (Self.keys[generator.next(below: Self.keys.count)], 1 + generator.next(below: 3))
        let cluster = groups.cluster
        switch generator.next(below: 20) {
        case 0, 1: waiters.append((key, try groups.wait(for: key, in: group)))
        case 2, 3, 4:
            requests.append((generator.chance(60) ? "go" : "order", key, nil))
            try send(requests.count - 1)
        case 5 where !requests.isEmpty:
            let place = generator.next(below: requests.count)
            try send(place)
        case 6:
            let running = try groups.rows(ProcessInstanceRecord.self).filter { $0.state == .active }
            if !running.isEmpty { try groups.cancel(running[generator.next(below: running.count)].key) }
        case 7, 8, 9: try groups.beginMove(of: key, to: group)
        case 10: try cluster.groups[group].restart(cluster.environment)
        case 11, 12: cluster.underWay += try cluster.outgoing(group)
        case 13: try cluster.deliver(except: GroupID(UInt32(group)))
        default: for _ in 0..<4 { try cluster.deliverCarelessly(&generator) }
        }
        let running = try groups.started(by: key).count { $0.state == .active }
        #expect(running <= 1, "instances started by \(key)")
    }

    /// Sends a publication, perhaps not for the first time, to any group.
    mutating func send(_ place: Int) throws {
        let request = requests[place]
        let command = publication(request.name, request.key)
        guard let answer = try groups.ask(command, key: "p\(place)", at: 1 + generator.next(below: 3)) else { return }
        #expect(answer == request.answer ?? answer, "a repetition was executed again")
        requests[place].answer = answer
    }
}

/// What saving a schedule with a message trigger does.
private struct Watch: InternalCommandKind {
    static let number: UInt16 = 255

    var name: String
    var mark: ExecutionMark { .none }

    init(name: String) { self.name = name }
    init(from reader: inout ByteReader) throws { name = try reader.string() }
    func write(to writer: inout ByteWriter) { writer.write(name) }

    func execute(in transaction: Transaction) throws {
        try Engine.watchMessages(named: name, tenantID: defaultTenantID, in: transaction)
    }
}
