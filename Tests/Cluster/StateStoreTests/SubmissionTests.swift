import Basics
import ProcessEngine
import TestCatalogue
import Testing

@testable import StateStore

/// Receipts of requests that gateways numbered.
@Suite struct SubmissionTests {
    private static let first = GatewayID(.commands, incarnation: 5)
    private static let second = GatewayID(.commands, incarnation: .max)

    private func add(_ numbers: ClosedRange<UInt64>, of gateway: GatewayID, to state: SQLiteState) throws {
        for number in numbers {
            try state.put(Sample.answered(.gateway(gateway, sequence: number), at: GroupTime(Int64(number))))
        }
    }

    /// Which of the first forty requests of a gateway are known.
    private func known(_ state: SQLiteState, of gateway: GatewayID) throws -> [UInt64] {
        try (1...40 as ClosedRange<UInt64>).filter {
            try state.answeredRequest(.gateway(gateway, sequence: $0)) != nil
        }
    }

    @Test func `what a gateway has ended goes, and nothing else`() throws {
        let state = try openState()
        let polls = GatewayID(.polls, incarnation: 5)
        for gateway in [Self.first, Self.second, polls] { try add(1...9, of: gateway, to: state) }

        try state.closeSubmissions(Self.first, below: 6, at: 20)

        #expect(try known(state, of: Self.first) == [6, 7, 8, 9])
        #expect(try known(state, of: Self.second) == Array(1...9))
        #expect(try known(state, of: polls) == Array(1...9))
        #expect(try state.lowestOpenSubmission(Self.first) == 6)
        #expect(try state.lowestOpenSubmission(Self.second) == 0)
        #expect(try state.lowestOpenSubmission(polls) == 0)
    }

    @Test func `what nobody ends goes by time`() throws {
        let state = try openState()
        try add(1...9, of: Self.first, to: state)
        try add(4...9, of: Self.second, to: state)
        #expect(try state.oldestRequestTime(.commands) == 1)

        try state.removeAnsweredRequests(.commands, through: 5)

        #expect(try known(state, of: Self.first) == [6, 7, 8, 9])
        #expect(try known(state, of: Self.second) == [6, 7, 8, 9])
        #expect(try state.oldestRequestTime(.commands) == 6)
        try state.removeAnsweredRequests(.polls, through: 99)
        #expect(try known(state, of: Self.first) == [6, 7, 8, 9], "another lane")
        try state.removeAnsweredRequests(.commands, through: 99)
        #expect(try known(state, of: Self.first) == [])
        #expect(try state.oldestRequestTime(.commands) == nil)
    }

    @Test func `an old receipt behind a younger one goes with it`() throws {
        let state = try openState()
        try state.put(Sample.answered(.gateway(Self.first, sequence: 1), at: 30))
        try state.put(Sample.answered(.gateway(Self.first, sequence: 2), at: 10))

        try state.removeAnsweredRequests(.commands, through: 20)
        #expect(try known(state, of: Self.first) == [1, 2])
        try state.removeAnsweredRequests(.commands, through: 30)
        #expect(try known(state, of: Self.first) == [])
    }

    @Test func `a gateway that says nothing for a day is forgotten`() throws {
        let state = try openState()
        let day = GroupTime(24 * 3_600_000)
        try state.closeSubmissions(Self.first, below: 6, at: 20)
        try state.closeSubmissions(Self.second, below: 7, at: 21)

        try state.removeAnsweredRequests(.commands, through: day + 20)

        #expect(try state.lowestOpenSubmission(Self.first) == 0)
        #expect(try state.lowestOpenSubmission(Self.second) == 7)
    }

    @Test func `a rollback takes receipts away and brings closed ones back`() throws {
        let state = try openState()
        try add(1...10, of: Self.first, to: state)
        try state.commit(Sample.position(1))

        try state.begin()
        try state.setSavepoint()
        try state.closeSubmissions(Self.first, below: 4, at: 5)
        try add(11...12, of: Self.first, to: state)
        #expect(try known(state, of: Self.first) == Array(4...12))
        try state.rollBackToSavepoint()
        #expect(try known(state, of: Self.first) == Array(1...10))
        try state.closeSubmissions(Self.first, below: 3, at: 5)
        try state.rollback()

        #expect(try known(state, of: Self.first) == Array(1...10))
        #expect(try state.lowestOpenSubmission(Self.first) == 0)
    }

    @Test func `receipts are found after a restart`() throws {
        try withFolder { folder in
            do {
                let state = try SQLiteState(folder: folder)
                try state.begin()
                try add(1...10, of: Self.second, to: state)
                try state.closeSubmissions(Self.second, below: 5, at: 11)
                try state.commit(Sample.position(1))
            }
            let state = try SQLiteState(folder: folder)
            #expect(try known(state, of: Self.second) == Array(5...10))
            #expect(try state.lowestOpenSubmission(Self.second) == 5)
        }
    }
}
