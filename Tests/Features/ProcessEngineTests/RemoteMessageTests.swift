import Basics
import ProcessEngine
import Records
import StateStore
import Testing
import Tiers

/// The slot of these messages is in group 1; who waits for them may be in any group.
@Suite struct RemoteMessageTests {
    private let publication = Command.publishMessage(
        .init(name: "go", correlationKey: "d", timeToLiveMilliseconds: 60_000)
    )
    private let correlation = Command.correlateMessage(.init(name: "go", correlationKey: "d"))

    private func ready(_ count: Int = 3) throws -> SeveralGroups {
        let cluster = try SeveralGroups(count)
        _ = try cluster.deploy("receive")
        try cluster.settle()
        return cluster
    }

    private func isActive(_ key: Key, in cluster: SeveralGroups) throws -> Bool {
        let group = Int(try #require(key.group).rawValue)
        return try cluster.groups[group].state.processInstance(key)?.state == .active
    }

    /// Messages that nobody of the process has had.
    private func keptMessages(_ cluster: SeveralGroups) throws -> Int {
        try cluster.groups[1].state.rows(MessageRecord.self).scan(limit: .max).count { $0.correlatedProcessIDs.isEmpty }
    }

    @Test func `a message reaches an instance in another group, and one that comes later takes what is kept`() throws {
        let cluster = try ready()
        let early = try cluster.start("receive", in: 2)
        try cluster.settle()
        try cluster.send(publication, to: 1)
        try cluster.settle()
        #expect(try !isActive(early, in: cluster))
        #expect(try keptMessages(cluster) == 0)

        try cluster.send(publication, to: 1)
        try cluster.settle()
        #expect(try keptMessages(cluster) == 1)
        let late = try cluster.start("receive", in: 3)
        try cluster.settle()

        #expect(try !isActive(late, in: cluster))
        #expect(try keptMessages(cluster) == 0)
        #expect(try cluster.groups[1].state.rows(RemoteSubscriptionRecord.self).scan(limit: 9).isEmpty)
        #expect(try cluster.groups[1].state.rows(MessageDeliveryRecord.self).scan(limit: 9).isEmpty)
    }

    @Test func `one answer says that a message was taken and that its subscription has ended`() throws {
        let cluster = try ready()
        _ = try cluster.create("receive", in: 2)
        try cluster.settle()

        try cluster.send(publication, to: 1)
        try cluster.settle()

        #expect(try cluster.groups[2].state.lastSequence(sentTo: 1) == 2)
        #expect(try cluster.groups[1].state.rows(RemoteSubscriptionRecord.self).scan(limit: 9).isEmpty)
    }

    @Test(arguments: [(3_000, 1_000), (1 << 20, 2)])
    func `kept messages reach another group in small entries, and are found there`(bytes: Int, count: Int) throws {
        var limits = EngineLimits()
        limits.contentBytesPerCommand = bytes
        limits.subscriptionsPerMessage = count
        let cluster = try SeveralGroups(2, limits: limits)
        _ = try cluster.deploy("boundary-message")
        try cluster.settle()
        let value = Array("\"\(String(repeating: "x", count: 1_000))\"".utf8)
        let variables = VariableDocument([.init(name: "note", value: value)])
        let information = Command.publishMessage(
            .init(name: "info", correlationKey: "d", timeToLiveMilliseconds: 60_000, variables: variables)
        )
        for _ in 0..<5 { try cluster.send(information, to: 1) }
        let before = cluster.groups[1].entries.count

        _ = try cluster.create("boundary-message", in: 2)
        try cluster.settle()

        let published = try cluster.groups[1].state.rows(MessageRecord.self).scan(limit: 9)
        let correlated = try cluster.groups[2].state.rows(CorrelatedSubscriptionRecord.self).scan(limit: 9)
        #expect(correlated.count == 5)
        #expect(correlated.map(\.messageKey) == published.map(\.key))
        #expect(cluster.groups[1].entries.dropFirst(before).allSatisfy { $0.bytes.count < 3_000 })
    }

    @Test func `kept messages reach an instance of their own group in small entries, too`() throws {
        var limits = EngineLimits()
        limits.contentBytesPerCommand = 3_000
        let cluster = try SeveralGroups(1, limits: limits)
        _ = try cluster.deploy("boundary-message")
        try cluster.settle()
        let value = Array("\"\(String(repeating: "x", count: 1_000))\"".utf8)
        let variables = VariableDocument([.init(name: "note", value: value)])
        let information = Command.publishMessage(
            .init(name: "info", correlationKey: "d", timeToLiveMilliseconds: 60_000, variables: variables)
        )
        for _ in 0..<5 { try cluster.send(information, to: 1) }
        let state = cluster.groups[1].state
        func correlated() throws -> Int { try state.rows(CorrelatedSubscriptionRecord.self).scan(limit: 9).count }

        _ = try cluster.create("boundary-message", in: 1)
        #expect(try correlated() == 2)

        for _ in 0..<20 {
            guard let next = try state.continuations(after: Key(0), limit: 1).first else { break }
            try cluster.run(.scheduled(.continueSteps(next.key)), in: 1)
        }
        #expect(try correlated() == 5)
    }

    @Test func `a message that is sent again has its variables`() throws {
        let cluster = try ready()
        _ = try cluster.create("receive", in: 2)
        try cluster.settle()
        let variables = VariableDocument([.init(name: "note", value: Array("7".utf8))])
        try cluster.send(.publishMessage(.init(name: "go", correlationKey: "d", variables: variables)), to: 1)

        let state = cluster.groups[1].state
        let record = try #require(try state.outbox(targetGroup: 2, limit: 1).first)
        #expect(record.content.heldBytes == 0)
        #expect(try record.withResources(from: state).content.heldBytes == variables.heldBytes)
    }

    @Test func `a message that finds nobody goes to the next who waits`() throws {
        let cluster = try ready()
        let first = try cluster.start("receive", in: 2)
        let second = try cluster.start("receive", in: 3)
        try cluster.settle()

        try cluster.send(publication, to: 1)
        // Before the message arrives the instance is gone.
        try cluster.send(.cancelInstance(first), to: 2)
        try cluster.settle()

        #expect(try !isActive(second, in: cluster))
        #expect(try keptMessages(cluster) == 0)
    }

    @Test func `a message that finds nobody at all is kept, and then taken by who waits where it is`() throws {
        let cluster = try ready()
        let first = try cluster.start("receive", in: 2)
        try cluster.settle()
        try cluster.send(publication, to: 1)
        let here = try cluster.start("receive", in: 1)
        #expect(try isActive(here, in: cluster), "the message is on its way to the other")
        try cluster.send(.cancelInstance(first), to: 2)
        try cluster.settle()
        #expect(try !isActive(here, in: cluster))

        let third = try cluster.start("receive", in: 2)
        try cluster.settle()
        try cluster.send(publication, to: 1)
        try cluster.send(.cancelInstance(third), to: 2)
        try cluster.settle()
        #expect(try keptMessages(cluster) == 1)
    }

    @Test func `a suspended instance takes its message when it is resumed`() throws {
        let cluster = try ready()
        let key = try cluster.start("receive", in: 2)
        try cluster.settle()
        try cluster.send(.suspendInstance(key), to: 2)
        try cluster.send(publication, to: 1)
        try cluster.settle()
        #expect(try isActive(key, in: cluster))
        #expect(try keptMessages(cluster) == 1)

        try cluster.send(.resumeInstance(key), to: 2)
        try cluster.settle()
        #expect(try !isActive(key, in: cluster))
    }

    @Test func `a correlation is answered by who takes the message, and a repetition gets the same`() throws {
        let cluster = try ready()
        let key = try cluster.start("receive", in: 3)
        try cluster.settle()

        #expect(try cluster.send(correlation, to: 1, key: "c") == nil)
        let request = RequestedCommand(id: .client("c"), command: correlation)
        let machine = cluster.groups[1].machine
        #expect(
            try machine.repetition(of: request, state: cluster.groups[1].state, now: cluster.now)
                == .pending(awaitedInstance: nil)
        )
        try cluster.settle()

        let answer = try #require(cluster.answers.last { $0.request == .client("c") }?.answer)
        #expect(answer.correlation?.processInstanceKey == key)
        #expect(
            try machine.repetition(of: request, state: cluster.groups[1].state, now: cluster.now) == .answered(answer)
        )
    }

    @Test func `a correlation that finds nobody is refused, at once or later`() throws {
        let cluster = try ready()
        #expect(throws: Rejection.self) { try cluster.send(correlation, to: 1) }
        let key = try cluster.start("receive", in: 3)
        try cluster.settle()
        #expect(try cluster.send(correlation, to: 1, key: "c") == nil)
        try cluster.send(.cancelInstance(key), to: 3)
        try cluster.settle()

        guard case .rejected(let rejection)? = cluster.answers.last(where: { $0.request == .client("c") })?.answer
        else {
            Issue.record("not refused")
            return
        }
        #expect(rejection.code == .notFound)
        let request = RequestedCommand(id: .client("c"), command: correlation)
        let state = cluster.groups[1].state
        #expect(try cluster.groups[1].machine.repetition(of: request, state: state, now: cluster.now) == .none)
    }

    @Test func `all that was lost between two groups is made up for in one go`() throws {
        let cluster = try ready(2)
        for _ in 0..<300 { _ = try cluster.create("receive", in: 2) }
        cluster.underWay = []

        cluster.underWay = try cluster.outgoing(2)
        try cluster.deliver()

        #expect(try cluster.groups[1].state.rows(RemoteSubscriptionRecord.self).scan(limit: .max).count == 300)
        #expect(try cluster.outgoing(2).isEmpty)
    }

    /// Whatever is lost, comes twice or out of order, each message ends one instance or is kept for one.
    @Test(arguments: Tier.seeds(16, of: 1...40))
    func `every message is correlated once or kept`(seed: UInt64) throws {
        var generator = SplitMix64(seed: seed)
        let cluster = try ready()
        var instances: [Key] = []
        var published = 0
        var cancelled: Set<Key> = []
        for _ in 0..<120 {
            switch generator.next(below: 12) {
            case 0: instances.append(try cluster.start("receive", in: 1 + generator.next(below: 3)))
            case 1:
                try cluster.send(publication, to: 1)
                published += 1
            case 2 where !instances.isEmpty && generator.chance(30):
                let key = instances[generator.next(below: instances.count)]
                let group = Int(key.group?.rawValue ?? 1)
                // It may be over already.
                if try isActive(key, in: cluster) {
                    try cluster.send(.cancelInstance(key), to: group)
                    cancelled.insert(key)
                }
            case 3:
                let group = generator.next(below: cluster.groups.count)
                cluster.underWay += try cluster.outgoing(group)
            default: try cluster.deliverCarelessly(&generator)
            }
        }
        try cluster.settle()

        let active = try instances.count { try isActive($0, in: cluster) }
        let ended = instances.count - active - cancelled.count
        let kept = try keptMessages(cluster)
        #expect(ended + kept == published)
        #expect(active == 0 || kept == 0, "\(active) wait, though \(kept) messages are kept")
        for group in cluster.groups {
            #expect(try group.state.rows(MessageDeliveryRecord.self).scan(limit: 9).isEmpty)
        }
        let known = try cluster.groups[1].state.rows(RemoteSubscriptionRecord.self).scan(limit: .max)
        #expect(try known.count == instances.count { try $0.group != 1 && isActive($0, in: cluster) })
    }
}
