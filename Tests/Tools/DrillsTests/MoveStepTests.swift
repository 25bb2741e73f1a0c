import JSON
import Testing

@testable import Drills

@Suite struct MoveStepTests {
    private func step(_ members: String, move: String = #""state":"moving""#) throws -> MoveStep? {
        let text = #"{"groups":[{"group":1,"voters":[4]},{"group":2,\#(members)}],"moves":[{"group":2,\#(move)}]}"#
        return MoveStep.ofReplica(of: 2, from: 3, to: 4, in: try JSONParser.parse(Array(text.utf8)))
    }

    @Test func `the placement tells the step of a replica's move`() throws {
        let (before, learning) = (#""voters":[1,2,3]"#, #""voters":[1,2,3],"learners":[4]"#)

        #expect(try step(before, move: #""state":"planned""#) == nil)
        #expect(try step(before) == .decided)
        #expect(try step(learning, move: #""state":"moving","copiedBytes":null"#) == .learnerAdded)
        #expect(try step(learning, move: #""state":"moving","copiedBytes":0"#) == .copying)
        #expect(try step(#""voters":[1,2,3,4]"#) == .joint)
        #expect(try step(#""voters":[1,2,4]"#) == .removal)
    }

    @Test func `a move of slots without a phase has not begun, or is being reported`() {
        var steps: [MoveStep] = []
        for phase: Double in [0, 0, 1, 2, 0, 0] { steps.append(MoveStep.ofSlots(phase: phase, after: steps.last)) }

        #expect(steps == [.decided, .decided, .copying, .clearing, .reporting, .reporting])
    }
}
