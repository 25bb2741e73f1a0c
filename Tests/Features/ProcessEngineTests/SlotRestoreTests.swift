import BackupCore
import Basics
import ProcessEngine
import Records
import StateStore
import TestCatalogue
import Testing

/// The logs of a move of the slot of `a` from group 3 to group 1, during which instances of group 2 take its messages.
private final class RecordedMove {
    typealias Log = [(position: StatePosition, bytes: [UInt8])]

    static let messageCount = 7

    let groups: MovingGroups
    /// After each step, how many entries each group had.
    private(set) var moments: [[Int]] = []
    /// Of the messages that were published before the move.
    private(set) var answers: [Answer?] = []
    private var logs: [Log] = []
    private var cut = ConsistentCut()
    private let move: SlotMove

    init() throws {
        let groups = try MovingGroups()
        self.groups = groups
        move = SlotMove(try #require(try groups.table().runs.last), to: 1)
        let cluster = groups.cluster
        for number in 0..<5 { answers.append(try publish(number)) }
        for number in 0..<2 { try order(number) }
        noteMoment()
        try groups.begin(move)
        noteMoment()
        while !cluster.underWay.isEmpty {
            switch moments.count {
            case 4: try publish(5)
            case 6, 18: _ = try groups.wait(for: "a", in: 2)
            case 14: try publish(6)
            default:
                let (command, target) = cluster.underWay.removeFirst()
                try cluster.run(.scheduled(command), in: Int(target.rawValue))
            }
            noteMoment()
        }
        try #require(try groups.owner("a") == 1)
        logs = cluster.groups.map(\.entries)
        for group in cluster.groups { noteTransfers(of: group.number, try events(of: group)) }
    }

    private func noteMoment() { moments.append(groups.cluster.groups.map(\.entries.count)) }

    private func events(of group: EngineGroup) throws -> [[Event]] {
        try group.entries.map { entry -> [Event] in
            var reader = ByteReader(entry.bytes)
            var events: [Event] = []
            while !reader.isAtEnd { events.append(try Catalogue.installed.event(from: &reader)) }
            return events
        }
    }

    private func noteTransfers(of group: GroupID, _ entries: [[Event]]) {
        for (place, events) in entries.enumerated() {
            let index = LogIndex(UInt64(place + 1))
            for event in events {
                if let row = event.as(TransferQueued.self)?.row {
                    cut.note(.sent, row.sequence, on: .init(from: group, to: row.targetGroup), at: index)
                } else if let event = event.as(TransferReceived.self) {
                    cut.note(.received, event.sequence, on: .init(from: event.sourceGroup, to: group), at: index)
                } else if let event = event.as(TransferAcknowledged.self) {
                    cut.note(.acknowledged, event.sequence, on: .init(from: group, to: event.targetGroup), at: index)
                }
            }
        }
    }

    @discardableResult
    func publish(_ number: Int) throws -> Answer? { try send("go", key: "p\(number)") }

    /// One instance of `message-start` runs at a time.
    func order(_ number: Int) throws { _ = try send("order", key: "o\(number)") }

    private func send(_ name: String, key: String) throws -> Answer? {
        let message = Command.publishMessage(.init(name: name, correlationKey: "a", timeToLiveMilliseconds: 60_000))
        return try groups.ask(message, key: key)
    }

    /// Where the logs may end if that of one group is some steps behind the others.
    ///
    /// - Parameter mayGoBack: false for survivors, of which there is only the state.
    func ends(
        at moment: Int,
        lagging: Int,
        by steps: Int,
        mayGoBack: Bool
    ) -> (ends: [GroupID: LogIndex], gaps: [ConsistentCut.Gap]) {
        var bounds: [GroupID: ClosedRange<LogIndex>] = [:]
        for group in logs.indices {
            let last = moments[group == lagging ? max(0, moment - steps) : moment][group]
            let first = mayGoBack ? moments[0][group] : last
            bounds[GroupID(UInt32(group))] = LogIndex(UInt64(first))...LogIndex(UInt64(last))
        }
        return cut.latest(within: bounds)
    }

    func restore(_ ends: [GroupID: LogIndex]) throws {
        groups.cluster.underWay = []
        for (group, log) in zip(groups.cluster.groups, logs) {
            let count = Int(try #require(ends[group.number]).rawValue)
            try group.restore(Array(log.prefix(count)), founded: 3, groups.cluster.environment)
        }
    }

    /// What a recovery does about lost transfers.
    func close(_ gaps: [ConsistentCut.Gap]) throws {
        var states: [GroupID: any GroupState] = [:]
        for group in groups.cluster.groups {
            try group.state.begin()
            states[group.number] = group.state
        }
        for gap in gaps {
            let (source, target) = (gap.link.source, gap.link.target)
            let state = groups.cluster.groups[Int((gap.missing == .sent ? source : target).rawValue)].state
            var link = GroupLinkRecord.blank
            link.group = gap.missing == .sent ? target : source
            link = try state.rows(GroupLinkRecord.self).get(link.id) ?? link
            let last = gap.sequences.upperBound
            if gap.missing == .sent { link.lastSent = last } else { link.lastReceived = last }
            try state.rows(GroupLinkRecord.self).put(link)
        }
        try SlotRepair.apply(to: states)
        for group in groups.cluster.groups {
            try group.state.commit(group.state.position)
            try group.restart(groups.cluster.environment)
        }
        for group in groups.cluster.groups.indices { try groups.cluster.continueSteps(in: group) }
    }

    /// The groups that take themselves for the one that serves the slot.
    func servers() throws -> [GroupID] {
        let slot = Slot(of: "a", tenantID: defaultTenantID)
        return try groups.cluster.groups.filter { try $0.state.slotTable()?.slots.run(of: slot).group == $0.number }
            .map(\.number)
    }

    /// A move that has begun ends by itself; for one that has not, group 0 asks again.
    func resume(_ comment: Comment) throws {
        #expect(try servers().count <= 1, comment)
        try groups.cluster.settle()
        #expect(try groups.rows(SlotMoveRecord.self).isEmpty, comment)
        #expect(try servers().map { Int($0.rawValue) } == [groups.owner("a")], comment)
        try groups.begin(move)
        try groups.cluster.settle()
        #expect(try servers() == [1], comment)
        #expect(try groups.owner("a") == 1, comment)
    }
}

@Suite struct SlotRestoreTests {
    @Test func `a restore to any step of a move loses and doubles nothing, and the move ends`() throws {
        let recorded = try RecordedMove()
        let groups = recorded.groups
        var seen: Set<[GroupID: LogIndex]> = []
        try #require(recorded.moments.count > 20)
        for moment in recorded.moments.indices {
            // Logs are archived one after the other, and `--until` goes by the clocks of several leaders.
            let (ends, gaps) = recorded.ends(at: moment, lagging: moment % 4, by: 1, mayGoBack: true)
            let comment: Comment = "at step \(moment)"
            #expect(gaps.isEmpty, comment)
            guard seen.insert(ends).inserted else { continue }
            try recorded.restore(ends)
            try recorded.resume(comment)

            let answers = try (0..<RecordedMove.messageCount).map { try recorded.publish($0) }
            for number in 0..<3 { try recorded.order(number) }
            try groups.cluster.settle()

            #expect(Array(answers.prefix(recorded.answers.count)) == recorded.answers, comment)
            let waiters = try groups.rows(ProcessInstanceRecord.self).filter { $0.startCorrelationKey == nil }
            let kept = try groups.kept("go", "a")
            #expect(waiters.allSatisfy { $0.state == .completed }, comment)
            #expect(waiters.count + kept.count == RecordedMove.messageCount, comment)
            #expect(kept.allSatisfy { $0.key.group == 1 }, comment)
            #expect(try groups.started(by: "a").count == 1, comment)
            #expect(try groups.kept("order", "a").count == 2, comment)
            #expect(try groups.rows(SlotLockRecord.self).count == 1, comment)
        }
    }

    /// The new group, or the old one, has lost its last steps.
    @Test(arguments: [1, 3])
    func `a recovery that loses transfers of a move leaves the slots with one group`(lagging: Int) throws {
        let recorded = try RecordedMove()
        var count = 0
        for moment in stride(from: 1, to: recorded.moments.count, by: 4) {
            // Far enough for both a transfer and its acknowledgement; every other time, for the whole move.
            let steps = moment % 8 == 1 ? 8 : moment
            let (ends, gaps) = recorded.ends(at: moment, lagging: lagging, by: steps, mayGoBack: false)
            // A recovery refuses groups that disagree with group 0.
            guard !gaps.isEmpty, gaps.allSatisfy({ $0.link.target != EngineGroups.cluster }) else { continue }
            count += 1
            try recorded.restore(ends)
            try recorded.close(gaps)
            try recorded.resume("at step \(moment)")

            // Two may go to those who wait from before.
            for number in 10..<13 { try recorded.publish(number) }
            try recorded.groups.cluster.settle()
            let waiter = try recorded.groups.wait(for: "a", in: 2)
            try recorded.groups.cluster.settle()
            #expect(try recorded.groups.state(of: waiter)?.state == .completed, "at step \(moment)")
        }
        #expect(count >= 3)
    }
}
