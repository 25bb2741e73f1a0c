import Alarms
import Basics
import PlainState
import Records
import StateMachine
import Testing

@Suite struct AlarmRegistryTests {
    @Test func `the registry stays bounded, and its events rebuild it on a follower`() throws {
        let machine = GroupMachine(group: .cluster, catalogue: Catalogue([.alarms]), runtimes: [])
        let (leader, follower) = (PlainState(), PlainState())
        let memory = try MemoryMachine(machine, on: leader, follower: follower)

        for round: Int64 in 0..<7 {
            let findings = (0..<100).map { AlarmKind.test.finding(.info, "\(round)-\($0)", "") }
            var changes: [AlarmChange] = findings.flatMap { [.seen($0), .gone(alarm: $0.id), .clear(alarm: $0.id)] }
            let time = GroupTime(round)
            changes.append(.silence(SilenceRecord(pattern: "*", startsAt: time, endsAt: time + 1, comment: "")))
            try memory.send(Command(ChangeAlarms(changes, at: time)), at: time)
        }

        #expect(try AlarmRegistry(reading: follower) == AlarmRegistry(reading: leader))
        #expect(try follower.rows(AlarmRecord.self).scan(limit: .max).count == AlarmRegistry.alarmLimit)
        #expect(try follower.rows(AlarmHistoryRecord.self).scan(limit: .max).count == AlarmRegistry.historyLimit)
        #expect(try follower.rows(SilenceRecord.self).scan(limit: .max).count == 1)
    }

    @Test(arguments: [(0, true), (900, true), (2_500, false)])
    func `the end of an inhibited alarm is kept quiet only if nobody can have been told of it`(
        inhibitedAt: Int64,
        isQuiet: Bool
    ) throws {
        var registry = AlarmRegistry()
        var finding = AlarmKind.nodeDown.finding(.critical, "node-2", "")
        if inhibitedAt > 0 { try registry.apply(.seen(finding), at: 0) }
        finding.inhibitedBy = "quorum-lost:cluster"

        for change in [AlarmChange.seen(finding), .gone(alarm: finding.id), .clear(alarm: finding.id)] {
            try registry.apply(change, at: GroupTime(inhibitedAt))
        }

        #expect(registry[finding.id]?.wasMuted == isQuiet)
    }

    @Test(arguments: [true, false])
    func `a clearing is owed again after a later notice that the alarm is open`(isRecordedFirst: Bool) throws {
        var registry = AlarmRegistry()
        let finding = AlarmKind.nodeDown.finding(.critical, "node-2", "")
        try registry.apply(.seen(finding), at: 0)
        var copy = try #require(registry[finding.id])
        copy.deliveries = [AlarmDelivery(of: copy, to: "pager", at: 30)]
        for change in [AlarmChange.gone(alarm: finding.id), .clear(alarm: finding.id)] {
            try registry.apply(change, at: 10)
        }
        let clearing = AlarmDelivery(of: try #require(registry[finding.id]), to: "pager", at: 20)

        let changes: [AlarmChange] = [.delivered(alarm: finding.id, clearing), .adopt(copy)]
        for change in isRecordedFirst ? changes : changes.reversed() { try registry.apply(change, at: 40) }

        #expect(registry[finding.id]?.revision == 3 && registry[finding.id]?.delivery(to: "pager")?.revision == 2)
    }

    @Test func `what users wrote cannot break out of a name or a line`() {
        let findings = ["a\r\nBcc: x", "a\r\nBcc:\tx", String(repeating: "ü", count: 999)].map {
            AlarmKind.jobsUnattended.finding(.warning, $0, $0)
        }

        #expect(findings.allSatisfy { $0.isWellFormed })
        #expect(Set(findings.map { $0.id }).count == 3)
    }

    @Test(arguments: [
        AlarmChange.acknowledge(alarm: "none", comment: ""), .unsilence(pattern: "none"), .seen(.blank), .adopt(.blank),
        .silence(SilenceRecord(pattern: "a b", startsAt: 0, endsAt: 20, comment: "")),
        .silence(SilenceRecord(pattern: "*", startsAt: 0, endsAt: 5, comment: "")),
        .silence(SilenceRecord(pattern: "*", startsAt: 0, endsAt: 20, comment: String(repeating: "x", count: 501))),
    ])
    func `a change that makes no sense is rejected`(change: AlarmChange) {
        var registry = AlarmRegistry()

        #expect(throws: Rejection.self) { try registry.apply(change, at: 10) }
        #expect(registry == AlarmRegistry())
    }
}
