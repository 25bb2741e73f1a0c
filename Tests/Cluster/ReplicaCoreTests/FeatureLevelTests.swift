import Basics
import ProcessEngine
import RaftCore
import Records
import StateMachine
import StateStore
import TestCatalogue
import Testing

@testable import ReplicaCore

private let installedLevel = Catalogue.installed.featureLevel
private let nextLevel = FeatureLevel(installedLevel.rawValue + 1)

/// What the next release will bring: a kind of event that this one does not know.
private struct NoteWritten: EventKind, FieldCoded {
    static let number: UInt64 = 5_200
    static let since = nextLevel
    static let blank = Self()

    var text = ""

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("text", &text)
    }

    func apply(to state: any GroupState) throws {
        try state.rows(QuarantineRecord.self).put(QuarantineRecord(subject: text))
    }
}

private struct WriteNote: CommandKind, FieldCoded {
    static let number: UInt16 = 253
    static let name = "WRITE_NOTE"
    static let blank = Self()

    var text = ""

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("text", &text)
    }

    var group: GroupID { 0 }
    var culprit: Culprit { .nobody }

    func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        try transaction.emit(NoteWritten(text: text))
        return .done
    }
}

/// A cluster whose members run two releases.
@Suite struct FeatureLevelTests {
    private static let next = Catalogue(
        Catalogue.installed.modules.filter { $0.name != "common" }
            + [Module("notes", eventNumbers: 5_200...5_299, events: [NoteWritten.self], commands: [WriteNote.self])]
    )

    /// - Parameter upgraded: who runs the next release.
    private func trio(upgraded: Set<UInt64>) throws -> Trio {
        try Trio(group: 0) { upgraded.contains($0) ? Self.next : .installed }
    }

    /// Long enough for members to hear what the others support, and for the leader to act on it.
    private func pass(_ trio: Trio) throws {
        for _ in 0..<45 {
            for member in trio.members { try member.tick() }
            try trio.settle()
        }
    }

    private func restart(_ id: UInt64, of trio: Trio, with catalogue: Catalogue) throws {
        let old = trio[id]
        try old.replica.saveAtTheEnd()
        trio.members[Int(id) - 1] = try ReplicaHarness(
            group: 0,
            id: id,
            voters: [1, 2, 3],
            storage: old.storage,
            state: old.state.inner,
            catalogue: catalogue,
            time: old.time
        )
    }

    @Test func `a group rises to the floor before a timer that is due, even if it keeps its level`() throws {
        let old = try ReplicaHarness()
        try old.define(ReplicaHarness.timer)
        let instance = try #require(old.created(try old.submit(ReplicaHarness.create)))
        try old.save()
        let state = old.state.inner
        try state.begin()
        try FeatureLevelRaised(level: 4).apply(to: state)
        try state.commit(state.position)
        var limits = ReplicaLimits()
        limits.keepsLevel = true

        let new = try ReplicaHarness(storage: old.storage, state: state, limits: limits, time: old.time + 10_000)

        #expect(new.replica.featureLevel >= .floor && new.reports == [])
        #expect(try new.state.processInstance(instance)?.state == .completed)
    }

    @Test func `below the floor a machine executes neither clients' commands nor its own`() throws {
        let machine = GroupMachine(group: 0, catalogue: Catalogue([.clusterState]), runtimes: [ClusterState()])
        let memory = try MemoryMachine(machine, on: SQLiteState.inMemory(), level: 4)
        let cleanup = MachineInput.scheduled(.forgetRequests(.client, through: 0))

        let refusals = [
            #expect(throws: Rejection.self) { try memory.send(ReplicaHarness.create, at: 0) },
            #expect(throws: Rejection.self) { try memory.execute(cleanup, at: 0) },
        ]

        #expect(refusals.map { $0?.needsFeatureLevel } == [true, true])
        try memory.execute(.scheduled(try #require(machine.raise(to: .floor))), at: 0)
        try memory.execute(cleanup, at: 0)
    }

    @Test func `one member keeps the level down until it is released`() throws {
        let trio = try trio(upgraded: [1, 2])
        _ = try trio.elect(among: [1, 2])
        try pass(trio)
        try restart(3, of: trio, with: Self.next)
        try trio[3].step([.keepLevel(true)])
        try pass(trio)
        let kept = trio.members.map(\.replica.featureLevel)

        try trio[3].step([.keepLevel(false)])
        try pass(trio)

        let levels = [kept, trio.members.map(\.replica.featureLevel)]
        #expect(levels == [installedLevel, nextLevel].map { Array(repeating: $0, count: 3) })
    }

    @Test func `what is new is refused until every member supports it`() throws {
        let trio = try trio(upgraded: [1, 2])
        let leader = try trio.elect(among: [1, 2])
        try pass(trio)
        #expect(trio.members.map(\.replica.featureLevel) == Array(repeating: installedLevel, count: 3))
        #expect(leader.replica.levelHolders == [NodeID(3)])

        let early = try leader.submit(Command(WriteNote(text: "a")))
        let rejection = try #require(leader.rejection(early))
        #expect(rejection.code == .invalidState)
        #expect(
            rejection.reason.contains("needs feature level \(nextLevel), but the cluster is at level \(installedLevel)")
        )

        try restart(3, of: trio, with: Self.next)
        try pass(trio)

        #expect(trio.members.map(\.replica.featureLevel) == Array(repeating: nextLevel, count: 3))
        #expect(leader.replica.levelHolders == [])
        let late = try leader.submit(Command(WriteNote(text: "b")))
        try pass(trio)
        #expect(leader.answers[late] == .done)
        for member in trio.members { #expect(try member.state.quarantines(limit: 2).map(\.subject) == ["b"]) }
    }

    @Test func `an older version refuses a state of a higher level, and says what to do`() throws {
        let trio = try trio(upgraded: [1, 2, 3])
        _ = try trio.elect(among: [1, 2, 3])
        try pass(trio)

        let refusal = #expect(throws: UnsupportedFeatureLevel.self) { try restart(2, of: trio, with: .installed) }

        #expect(refusal?.description.contains("Start this node with the version that the other members run") ?? false)
    }

    @Test func `a replica that meets an unknown kind of event stops applying, says so, and keeps voting`() throws {
        let trio = try trio(upgraded: [1, 2, 3])
        let leader = try trio.elect(among: [1, 2])
        // It said that it supports the level, and goes back before it has seen that the cluster has it.
        trio.isolated = [3]
        for member in trio.members { try member.step([.stateReported(NodeID(3), Self.support)]) }
        try pass(trio)
        #expect(leader.replica.featureLevel == nextLevel)
        try restart(3, of: trio, with: .installed)
        trio.isolated = []
        try leader.submit(Command(WriteNote(text: "a")))
        try pass(trio)

        #expect(trio[3].replica.block?.isUnknown ?? false)
        #expect(trio[3].reports.contains { "\($0)".contains("A newer version wrote this log") })
        trio.isolated = [leader.id.rawValue]
        let other: UInt64 = leader.id.rawValue == 1 ? 2 : 1
        let successor = try trio.elect(among: [other, 3])
        #expect(successor.id.rawValue == other)
    }

    @Test func `a state that takes a damaged one's place brings its feature level and quarantines along`() throws {
        let trio = try trio(upgraded: [1, 2, 3])
        let leader = try trio.elect(among: [1, 2])
        let damaged = trio[3]
        try damaged.step([.damageFound("a page is damaged")])
        for member in trio.members { try member.step([.stateReported(NodeID(3), Self.support)]) }
        try pass(trio)
        try leader.submit(Command(WriteNote(text: "a")))
        try pass(trio)
        #expect(leader.replica.featureLevel == nextLevel && damaged.replica.featureLevel == installedLevel)

        try leader.save()
        // The replica that had it is not used any more.
        try damaged.replica.replaceState(leader.state.inner)
        try damaged.step([])

        #expect(damaged.replica.featureLevel == nextLevel)
        #expect(damaged.quarantines.map(\.subject) == ["a"])
    }

    private static let support = StateReport(index: LogIndex(1), finding: .supports(nextLevel))

    @Test func `other groups follow, and a node that is alone needs nobody`() throws {
        let instances = try ReplicaHarness(group: 1, catalogue: Self.next)
        try instances.tick(40)
        #expect(instances.replica.featureLevel == installedLevel, "group 0 decides")
        try instances.step([.clusterLevel(nextLevel)])
        try instances.tick(40)
        #expect(instances.replica.featureLevel == nextLevel)

        let cluster = try ReplicaHarness(group: 0, catalogue: Self.next)
        try cluster.tick(40)
        #expect(cluster.replica.featureLevel == nextLevel)
    }
}
