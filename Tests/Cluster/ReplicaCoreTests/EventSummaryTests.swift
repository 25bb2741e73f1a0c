import Basics
import PlainState
import Records
import StateMachine
import TestCatalogue
import Testing

@testable import ProcessEngine

@Suite struct EventSummaryTests {
    private static func activation(until deadline: GroupTime) -> JobActivated {
        JobActivated(key: Key(7), worker: "ada", deadline: deadline, time: 1)
    }

    @Test func `the earliest time is due, and resting work only where there is some`() {
        var summary = EventSummary()
        summary.note(MessageRemoved(Key(1)))
        #expect(summary.due(isAnyWorkResting: true) == nil)

        for deadline: GroupTime in [30, 10, 20] { summary.note(Self.activation(until: deadline)) }
        #expect(summary.due(isAnyWorkResting: true) == GroupTime(10))

        summary.note(ElementChanged(key: Key(2), state: .terminating))
        #expect(summary.due(isAnyWorkResting: false) == GroupTime(10))
        #expect(summary.due(isAnyWorkResting: true) == GroupTime.min)

        summary.note(QuarantineLifted(subject: "a"))
        #expect(summary.due(isAnyWorkResting: false) == GroupTime.min)
    }

    @Test func `events that are applied from their bytes change the rows and are summed up`() throws {
        var job = JobRecord.blank
        job.key = Key(7)
        let events = [
            Event(JobCreated(job)), Event(QuarantineLifted(subject: "b")), Event(Self.activation(until: 9)),
            Event(QuarantineLifted(subject: "a")),
        ]
        var writer = ByteWriter()
        for event in events { event.write(to: &writer) }
        var reader = ByteReader(writer.bytes)
        let state = PlainState()
        try state.begin()
        var summary = EventSummary()

        while !reader.isAtEnd { try Catalogue.installed.applyEvent(from: &reader, to: state, noting: &summary) }

        #expect(try state.rows(JobRecord.self).get(Key(7))?.worker == "ada")
        #expect(summary.count == 4)
        #expect(summary.counters == [EventCounter.jobsCreated, EventCounter.jobsActivated])
        #expect(summary.notices == [MachineNotice.lifted(subject: "b"), MachineNotice.lifted(subject: "a")])
    }
}
