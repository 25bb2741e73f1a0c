import Basics
import RaftCore
import ReplicaCore
import StateMachine
import Testing

/// The hosts of one group, each stepped only when an input comes or its `wakeTime` says so, on nodes that watch each
/// other. Messages and disks take no time.
final class SleepingGroup {
    final class Member {
        let harness: ReplicaHarness
        let host: GroupHost
        var presence = NodePresence(tick: HostTiming().tick)
        var inbox: [ReplicaInput] = []
        /// Its thread takes nothing, while its node goes on.
        var isHung = false
        var steps = 0
        var answers: [RequestID: RequestOutcome] = [:]
        var readyReads: [ReadRequestID] = []

        init(_ harness: ReplicaHarness, timing: HostTiming) {
            self.harness = harness
            host = GroupHost(replica: harness.replica, timing: timing, time: harness.time)
        }

        var id: NodeID { harness.id }
        var replica: Replica { harness.replica }
    }

    let members: [Member]
    private(set) var now: WallTime
    private(set) var messages = 0
    private(set) var pauses = 0
    /// Pairs of nodes between which nothing passes.
    var cuts: Set<Set<NodeID>> = []

    init(group: GroupID = 1, voters: [UInt64] = [1, 2, 3], sleep: SleepTiming? = SleepTiming()) throws {
        var timing = HostTiming()
        timing.sleep = sleep
        let members = try voters.map { id in
            Member(try ReplicaHarness(group: group, id: id, voters: voters), timing: timing)
        }
        self.members = members
        now = members[0].harness.time
    }

    var leaders: [Member] { members.filter { $0.replica.role == .leader } }
    var followers: [Member] { members.filter { $0.replica.role != .leader } }
    var sleepers: Int { members.filter { $0.replica.isAsleep }.count }

    /// Lets time pass until all sleep.
    ///
    /// - Returns: who leads.
    @discardableResult
    func fallAsleep() throws -> Member {
        for _ in 0..<80 where sleepers < members.count { try pass(100) }
        let (asleep, all, leader) = (sleepers, members.count, leaders.first)
        try #require(asleep == all)
        return try #require(leader)
    }

    func isolate(_ member: Member) {
        for other in members where other !== member { cuts.insert([member.id, other.id]) }
    }

    /// Gives the group a definition.
    func define(_ model: String, at leader: Member) throws {
        try leader.harness.define(model)
        send(leader.harness.takeOutgoing())
        try pass(10)
    }

    @discardableResult
    func submit(_ command: Command, at member: Member, waitsFor: Int64? = nil) -> RequestID {
        let id = member.harness.newRequest()
        let request = RequestedCommand(id: id, command: command)
        member.inbox.append(.submitted(SubmittedRequest(request: request, waitsUntil: waitsFor.map { now + $0 })))
        return id
    }

    func pass(_ milliseconds: Int64) throws {
        for _ in 0..<(milliseconds / 10) {
            now = now + 10
            if now.rawValue % 50 == 0 { watchNodes() }
            repeat {
                for member in members where !member.isHung && (!member.inbox.isEmpty || member.host.wakeTime <= now) {
                    try step(member)
                }
            } while members.contains(where: { !$0.isHung && !$0.inbox.isEmpty })
        }
    }

    private func reached(by node: NodeID) -> [Member] {
        members.filter { $0.id != node && !cuts.contains([node, $0.id]) }
    }

    private func watchNodes() {
        for member in members {
            let outcome = member.presence.tick(others: members.map(\.id).filter { $0 != member.id }, now: now)
            member.inbox += outcome.news
            guard outcome.isSignDue else { continue }
            for other in reached(by: member.id) { other.inbox += other.presence.heard(member.id, now: now) }
        }
    }

    private func send(_ sent: [RaftMessage]) {
        messages += sent.count
        for message in sent {
            for other in reached(by: message.from) where other.id == message.to {
                other.inbox.append(.received(message))
            }
        }
    }

    private func step(_ member: Member) throws {
        var inputs = member.inbox.map { HostInput.replica($0) }
        member.inbox = []
        member.steps += 1
        var results: [HostInput] = []
        repeat {
            results = []
            for action in try member.host.step(inputs, time: now) { results += perform(action, member) }
            inputs = []
            let violations = member.host.checkInvariants()
            #expect(violations == [])
        } while member.host.finishStep(results, isCheckpointDue: false, time: now)
    }

    private func perform(_ action: HostAction, _ member: Member) -> [HostInput] {
        switch action {
        case .write(let work):
            if let hardState = work.hardState { member.harness.storage.set(hardState) }
            member.harness.storage.append(work.append.entries)
            return [.written]
        case .replica(.save): return [.replica(.saved)]
        case .replica(.send(let sent)): send(sent)
        case .replica(.announce(let report)):
            for other in reached(by: member.id) { other.inbox.append(.stateReported(member.id, report)) }
        case .replica(.answer(let id, let outcome)): member.answers[id] = outcome
        case .replica(.readReady(let id)): member.readyReads.append(id)
        case .report(.paused): pauses += 1
        default: break
        }
        return []
    }
}
