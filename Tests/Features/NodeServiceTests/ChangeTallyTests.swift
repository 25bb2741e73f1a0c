import Basics
import ProcessEngine
import Records
import Testing

@testable import ProcessesFeature

@Suite struct ChangeTallyTests {
    private static let name = ProcessName(tenantID: "north", processID: "order")

    private static func jobEnded(_ key: Int64) -> Event {
        var ended = JobEnded.blank
        ended.key = Key(key)
        return Event(ended)
    }

    /// A saved state in which every job belongs to instance 7.
    private static func saved(_ view: View, _ key: Key) -> ViewRow {
        let values: [String: ViewValue] = [
            "processInstanceKey": .integer(7), "processDefinitionKey": .integer(3), "tenantId": .text("north"),
            "processDefinitionId": .text("order"),
        ]
        return ViewRow(values: view.fields.map { values[$0.name] ?? .null })
    }

    private static var emptyRound: ChangeRound { ChangeRound(group: GroupID(1), after: .zero, through: LogIndex(1)) }

    @Test func `a row that was made in an earlier round is not looked up`() throws {
        var (tally, round, job) = (ChangeTally(), Self.emptyRound, JobRecord.blank)
        (job.key, job.processInstanceKey) = (Key(20), Key(7))
        tally.note(Event(JobCreated(job)))
        tally.dropRound()

        tally.note(Self.jobEnded(20))
        try tally.fill(&round) { $0 == .job ? nil : Self.saved($0, $1) }

        #expect(round.isComplete && round.processes[Self.name]?.instances == [Key(7): .job])
    }

    @Test(arguments: [1, 3, 100])
    func `rows are known whether their instances take turns or not`(_ rowsInATurn: Int64) throws {
        var (tally, round, job) = (ChangeTally(), Self.emptyRound, JobRecord.blank)
        let keys = Int64(0)..<(4 * rowsInATurn)

        for key in keys {
            (job.key, job.processInstanceKey) = (Key(1_000 + key), Key(7 + key / rowsInATurn % 2))
            tally.note(Event(JobCreated(job)))
        }
        for key in keys.reversed() { tally.note(Self.jobEnded(1_000 + key)) }
        try tally.fill(&round) { $0 == .job ? nil : Self.saved($0, $1) }

        #expect(round.isComplete && round.processes[Self.name]?.instances == [Key(7): .job, Key(8): .job])
    }

    @Test func `too many old rows make a round incomplete, not slow`() throws {
        var (tally, round, lookups) = (ChangeTally(), Self.emptyRound, 0)

        for key in Int64(100)..<10_000 { tally.note(Self.jobEnded(key)) }
        try tally.fill(&round) { view, key in
            lookups += 1
            return Self.saved(view, key)
        }

        #expect(!round.isComplete && lookups == ChangeTally.lookupsPerRound)
    }

    @Test func `a round reaches another node as it was`() throws {
        var (tally, round, writer) = (ChangeTally(), Self.emptyRound, ByteWriter())
        tally.note(Self.jobEnded(20))
        try tally.fill(&round) { Self.saved($0, $1) }

        round.write(to: &writer)
        var reader = ByteReader(writer.bytes)

        #expect(try ChangeRound(from: &reader) == round && round.processes.count == 1)
    }
}
