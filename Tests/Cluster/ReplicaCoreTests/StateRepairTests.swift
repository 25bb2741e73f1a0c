import Basics
import ProcessEngine
import RaftCore
import Records
import SQLite
import StateMachine
import TestCatalogue
import Testing

@testable import ReplicaCore
@testable import StateStore

/// A state that is wrong, the leader's too, must not take the group along.
@Suite struct StateRepairTests {
    private func started() throws -> (trio: Trio, leader: ReplicaHarness, others: [ReplicaHarness]) {
        let trio = try Trio()
        let leader = try trio.elect(among: [1, 2, 3])
        try leader.define()
        try trio.settle()
        let id = try leader.submit(ReplicaHarness.create("1"))
        try settle(trio)
        #expect(leader.created(id) != nil)
        return (trio, leader, trio.members.filter { $0.id != leader.id })
    }

    /// Lets some time pass for everybody.
    private func settle(_ trio: Trio, milliseconds: Int64 = 100) throws {
        for member in trio.members {
            try member.pass(milliseconds: milliseconds)
            try member.tick()
        }
        try trio.settle()
        for member in trio.members { try member.tick() }
        try trio.settle()
    }

    /// Changes a row behind the digest's back, as damage does.
    private func rot(_ member: ReplicaHarness, _ statement: String) throws {
        try member.save()
        let state = member.state.inner
        let content = state.tracker.content
        try state.database.execute(statement)
        state.tracker.content = content
        state.forgetRecentRows()
    }

    /// What all entries of a member's log come to, made anew.
    private func soundState(like member: ReplicaHarness, without voided: Set<LogIndex> = []) throws -> SQLiteState {
        let state = try SQLiteState.inMemory()
        var position = StatePosition()
        try state.begin()
        let last = member.replica.appliedIndex.next
        for entry in try member.storage.entries(from: member.storage.firstIndex, to: last, maxBytes: .max) {
            position.appliedIndex = entry.index
            position.appliedTerm = entry.term
            guard entry.kind == .normal, !entry.payload.isEmpty, !MarkerEntry.isMarker(entry.payload) else { continue }
            let isVoid = voided.contains(entry.index)
            let header = try BatchEntry.decode(entry.payload, by: .installed) { if !isVoid { try $0.apply(to: state) } }
            position.chain = header.chain
            if isVoid {
                position.voidedIndex = entry.index
            } else {
                position.time = header.time
                position.keyCounter = header.keyCounter
            }
        }
        try state.commit(position)
        return state
    }

    @Test func `a leader stays ready while it has the states compared`() throws {
        let (trio, leader, _) = try started()
        try settle(trio)

        try leader.pass(milliseconds: 1_000)
        try leader.tick()

        #expect(leader.storage.lastIndex > leader.replica.appliedIndex, "the comparison is under way")
        #expect(leader.replica.isReady, "commands only wait for it for a moment")
        try trio.settle()
        #expect(leader.replica.confirmedIndex == leader.replica.appliedIndex)
    }

    @Test func `states are compared only after something was applied`() throws {
        let (trio, leader, _) = try started()
        try settle(trio, milliseconds: 1_000)
        let index = leader.replica.appliedIndex
        #expect(leader.replica.confirmedIndex == index)
        for _ in 0..<5 { try settle(trio, milliseconds: 1_000) }
        #expect(leader.replica.appliedIndex == index, "an idle group writes nothing")
        for member in trio.members { #expect(member.replica.confirmedIndex == index) }
    }

    @Test func `members tell the digest of the last check before any of them has saved it`() throws {
        let (trio, leader, _) = try started()

        try settle(trio, milliseconds: 1_000)

        for member in trio.members {
            #expect(member.replica.hasUnsaved)
            #expect(member.replica.knownDigest == (leader.replica.appliedIndex, leader.replica.digest))
        }
    }

    @Test func `a leader with a rotten row is outvoted, the others go on, and it is repaired`() throws {
        let (trio, old, others) = try started()
        try rot(old, "UPDATE job SET activations = activations + 5")
        let poll = try old.submit(ReplicaHarness.activate())
        try settle(trio)
        #expect(old.jobs(poll)?.count == 1, "what a leader decided and a quorum has got counts")

        try settle(trio, milliseconds: 1_000)

        #expect(old.replica.damage != nil)
        #expect(others.allSatisfy { $0.replica.damage == nil && $0.replica.confirmedIndex > 0 })
        for _ in 0..<4 { try settle(trio) }
        #expect(old.replica.role != .leader)
        let new = try trio.elect(among: others.map(\.id.rawValue))
        let id = try new.submit(ReplicaHarness.create)
        try trio.settle()
        #expect(new.created(id) != nil, "no acknowledgement needs the damaged member's state")

        try settle(trio)
        let sound = try soundState(like: new)
        #expect(old.replica.canReplaceState(at: sound.position.appliedIndex))
        try old.replica.replaceState(sound)
        for _ in 0..<3 { try settle(trio, milliseconds: 1_000) }

        #expect(old.replica.damage == nil)
        #expect(old.replica.confirmedIndex == new.replica.confirmedIndex)
        #expect(old.replica.digest == new.replica.digest)
    }

    @Test func `a damaged member reads nothing, leads nothing, and still votes for what is written`() throws {
        let (trio, leader, others) = try started()
        let rotten = others[0]
        try rot(rotten, "UPDATE job SET activations = activations + 5")
        try leader.submit(ReplicaHarness.activate())
        try settle(trio)
        try settle(trio, milliseconds: 1_000)
        #expect(rotten.replica.damage != nil)
        #expect(rotten.repairs.count == 1)

        try rotten.step([.read(ReadRequestID(9))])
        #expect(rotten.failedReads == [ReadRequestID(9)])
        trio.isolated = [others[1].id.rawValue]
        let id = try leader.submit(ReplicaHarness.create)
        try trio.settle()
        #expect(leader.created(id) != nil, "its log counts for the quorum")
        #expect(rotten.replica.appliedIndex < leader.replica.appliedIndex)
    }

    @Test func `an entry that a majority cannot apply is left out by all`() throws {
        let (trio, old, others) = try started()
        let applied = old.replica.appliedIndex
        // The leader's counter of keys is rotten: what it makes has keys that others know already.
        old.replica.position.keyCounter = 0
        try rot(
            old,
            "DELETE FROM variable; DELETE FROM job; DELETE FROM element_instance; DELETE FROM process_instance"
        )
        let lost = try old.submit(ReplicaHarness.create)
        try trio.settle()
        try settle(trio)
        #expect(old.created(lost) != nil)
        #expect(others.allSatisfy { $0.replica.appliedIndex == applied })

        for _ in 0..<8 { try settle(trio) }
        let new = try trio.elect(among: others.map(\.id.rawValue))
        for _ in 0..<3 { try settle(trio) }

        #expect(old.replica.damage != nil)
        #expect(others.allSatisfy { $0.reports.contains(.entryVoided(applied.next)) })
        #expect(others.allSatisfy { $0.replica.position.voidedIndex == applied.next })
        let id = try new.submit(ReplicaHarness.create)
        try trio.settle()
        #expect(new.created(id) != nil)
        for _ in 0..<3 { try settle(trio, milliseconds: 1_000) }
        #expect(others[0].replica.digest == others[1].replica.digest)
        try old.replica.replaceState(soundState(like: new, without: [applied + 1]))
        for _ in 0..<3 { try settle(trio, milliseconds: 1_000) }
        #expect(old.replica.damage == nil && old.replica.digest == new.replica.digest)
    }

    /// Puts rows where the next ones will be.
    private func strew(_ member: ReplicaHarness) throws {
        try member.save()
        let state = member.state.inner
        let content = state.tracker.content
        let key = try #require(try state.database.int64("SELECT min(jobKey) FROM job"))
        var job = try #require(try state.job(Key(key)))
        for number in 1...30 as ClosedRange<Int64> {
            job.key = Key(group: 1, counter: member.replica.position.keyCounter + number)
            try state.insert(job)
        }
        try state.commit(state.position)
        state.tracker.content = content
        state.forgetRecentRows()
    }

    @Test func `a leader that alone cannot apply an entry asks the others, and is outvoted`() throws {
        let (trio, old, others) = try started()
        let stuck = others[0]
        try strew(stuck)
        let id = try old.submit(ReplicaHarness.create)
        try trio.settle()
        #expect(old.created(id) != nil)

        try old.step([.transferLeadership(to: stuck.id)])
        try trio.settle()
        #expect(stuck.replica.role == .leader && stuck.replica.block != nil)
        for _ in 0..<3 { try settle(trio, milliseconds: 1_000) }

        #expect(stuck.replica.damage != nil, "the others have applied it, and say so when they are asked")
        for _ in 0..<8 { try settle(trio) }
        #expect(stuck.replica.role != .leader)
    }

    @Test func `two voters that differ refuse commands until an operator chooses`() throws {
        let (trio, leader, others) = try started()
        try leader.step([.changeMembers(leader.newRequest(), .remove(others[1].id))])
        for _ in 0..<3 { try settle(trio) }
        trio.isolated = [others[1].id.rawValue]
        try rot(others[0], "UPDATE job SET activations = activations + 5")
        try leader.submit(ReplicaHarness.activate())
        try settle(trio)
        try settle(trio, milliseconds: 1_000)

        #expect(leader.replica.isSplit && others[0].replica.isSplit)
        #expect(leader.isRefused(try leader.submit(ReplicaHarness.create)))
        #expect(leader.replica.wakeTime.map { $0 > leader.time } ?? true, "it does not spin")

        let choice = leader.newRequest()
        try leader.step([.chooseState(choice, leader.id)])
        try settle(trio)
        #expect(leader.answers[choice] == .done)
        #expect(others[0].replica.damage != nil && leader.replica.damage == nil)
        let id = try leader.submit(ReplicaHarness.create)
        try trio.settle()
        #expect(leader.created(id) != nil)
    }

    @Test func `a state that is to be shown is saved as it is right behind a check entry`() throws {
        let (trio, leader, others) = try started()
        var seen: [NodeID: (index: LogIndex, digest: StateDigest)] = [:]
        for member in trio.members {
            member.replica.saver.showState = { [unowned member] _ in
                seen[member.id] = (member.state.position.appliedIndex, member.state.digest)
            }
            try member.step([.showState])
        }
        // One gets the check entry together with what comes after it.
        trio.isolated = [others[0].id.rawValue]
        try leader.step([.checkStates])
        try trio.settle()
        for _ in 0..<3 { try leader.submit(ReplicaHarness.create) }
        try settle(trio)
        trio.isolated = []
        for _ in 0..<4 { try settle(trio, milliseconds: 1_000) }

        #expect(seen.count == 3)
        #expect(Set(seen.values.map(\.index)).count == 1)
        #expect(Set(seen.values.map(\.digest)).count == 1)
        #expect(trio.members.allSatisfy { $0.replica.appliedIndex > seen[$0.id]?.index ?? .max })
        #expect(others[0].replica.digest == leader.replica.digest)
        // Only who asked is shown anything, and once.
        seen = [:]
        try leader.submit(ReplicaHarness.create)
        for _ in 0..<3 { try settle(trio, milliseconds: 1_000) }
        #expect(seen.isEmpty)
    }

    @Test func `a check entry that is asked for is written although nothing has happened`() throws {
        let (trio, leader, others) = try started()
        for _ in 0..<3 { try settle(trio, milliseconds: 1_000) }
        let index = leader.replica.appliedIndex
        try others[0].step([.checkStates])
        try settle(trio)
        #expect(leader.replica.appliedIndex == index, "only a leader writes")

        try leader.step([.checkStates])
        for _ in 0..<2 { try settle(trio) }
        #expect(leader.replica.confirmedIndex == index + 1)
    }

    @Test func `a member that is outvoted while it shows its state gets one with all that it has taken`() throws {
        let (trio, leader, others) = try started()
        let rotten = others[0]
        for _ in 0..<3 { try settle(trio, milliseconds: 1_000) }
        try rot(rotten, "UPDATE job SET activations = activations + 5")
        rotten.state.inner.tracker.content.rows.first &+= 1
        try rotten.step([.showState])
        trio.isolated = [rotten.id.rawValue]
        try leader.step([.checkStates])
        try trio.settle()
        let check = leader.replica.appliedIndex
        let sound = StateReport(index: check, finding: .digest(leader.replica.digest))
        for other in [leader, others[1]] { try rotten.step([.stateReported(other.id, sound)]) }
        try leader.submit(ReplicaHarness.create)
        try trio.settle()
        trio.isolated = []
        for _ in 0..<3 { try settle(trio) }

        let damage = try #require(rotten.replica.damage)
        #expect(damage.floor > check, "what came behind the check is acknowledged to the core")
    }

    @Test func `the only known source is asked again, never anybody whose state nobody said is right`() {
        var damage = StateDamage(reason: "rotten", sources: [NodeID(2)], floor: LogIndex(7))
        let again = StateRepair(atLeast: LogIndex(7), sources: [NodeID(2)], refused: NodeID(2))
        #expect(damage.repair(except: NodeID(2)) == again)
        damage.sources = [NodeID(2), NodeID(3)]
        #expect(damage.repair(except: NodeID(2)).sources == [NodeID(3)])
        #expect(damage.repair(except: nil).sources == [NodeID(2), NodeID(3)])
        damage.sources = []
        #expect(damage.repair(except: NodeID(2)).sources.isEmpty, "any member will do where only this one is damaged")
    }

    @Test func `a database that says that it is damaged is replaced, not served`() throws {
        let (trio, leader, others) = try started()
        others[0].state.isDamaged = true
        try leader.submit(ReplicaHarness.create)
        try settle(trio)
        #expect(others[0].replica.damage != nil)

        leader.state.isDamaged = true
        let id = try leader.submit(ReplicaHarness.create)
        #expect(leader.isRefused(id) || leader.answers[id] == nil)
        #expect(leader.replica.damage != nil)
    }

    @Test func `what the history of a wrong state held does not leave the state that takes its place`() throws {
        let (trio, leader, others) = try started()
        let rotten = others[0]
        let sound = try soundState(like: leader)
        let instance = try #require(try sound.firstInstance())
        try rotten.step([.damageFound("a page is damaged"), .archived([instance])])
        #expect(rotten.replica.archivedPending == 1)

        try settle(trio)
        try rotten.replica.replaceState(sound)
        rotten.replica.saver.removeArchived = { try sound.removeArchived(instances: $0) }
        for _ in 0..<3 { try settle(trio, milliseconds: 1_000) }

        #expect(rotten.replica.archivedPending == 0)
        #expect(try sound.processInstance(instance) != nil)
    }

    @Test func `a server that is alone refuses what meets damage and serves the rest`() throws {
        let alone = try ReplicaHarness()
        try alone.define()
        try alone.save()
        alone.state.isDamaged = true
        let failed = try alone.submit(ReplicaHarness.create)
        #expect({ if case .failed = alone.answers[failed] { true } else { false } }())

        alone.state.isDamaged = false
        let id = try alone.submit(ReplicaHarness.create)
        #expect(alone.created(id) != nil)
    }

    @Test func `markers survive their encoding, and damaged bytes are refused`() throws {
        for marker in [MarkerEntry.check(digestVersion: 2), .void(LogIndex(7)), .choose(NodeID(3))] {
            let bytes = marker.encoded()
            #expect(try MarkerEntry(decoding: bytes) == marker)
            #expect(MarkerEntry.isMarker(bytes))
            #expect(try BatchEntry.time(of: bytes) == nil)
            for end in 0..<bytes.count {
                #expect(throws: DecodingFailure.self) { try MarkerEntry(decoding: Array(bytes[..<end])) }
            }
            #expect(throws: DecodingFailure.self) { try MarkerEntry(decoding: bytes + [0]) }
        }
    }

    @Test func `an entry that does not follow upon what was applied is not applied`() throws {
        let (trio, leader, others) = try started()
        others[0].replica.position.chain &+= 1
        try leader.submit(ReplicaHarness.create)
        try settle(trio)
        #expect(others[0].replica.block != nil)
        for _ in 0..<2 { try settle(trio, milliseconds: 1_000) }
        #expect(others[0].replica.damage != nil, "the others could apply it")
    }
}

extension SQLiteState {
    fileprivate func firstInstance() throws -> Key? {
        try rows(ProcessInstanceRecord.self).scan(limit: 1).first?.key
    }
}
