import Basics
import Foundation
import ProcessEngine
import Synchronization
import TestCatalogue
import Testing

@testable import Node
@testable import StateStore

/// No number of searches keeps a group's thread from its commands.
@Suite final class UnsavedRowsQueueTests {
    private final class Answers: Sendable {
        let all = Mutex<[UnsavedRows?]>([])
    }

    private let folder = "\(FileManager.default.temporaryDirectory.path)/thalweg-test-\(UUID().uuidString)"
    private let desk = UnsavedRowsQueue(mailbox: GroupMailbox(group: 1), clock: NodeClock())
    private let answers = Answers()
    private let state: SQLiteState

    init() throws {
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        state = try SQLiteState(folder: folder)
    }

    deinit { try? FileManager.default.removeItem(atPath: folder) }

    private func search(times: Int, offset: Int = 0) throws {
        let request = SearchRequest(view: .processInstance, position: .offset(offset), limit: 50)
        let selection = try #require(try UnsavedSelection(request))
        for _ in 0..<times { desk.ask(.page(selection)) { [answers] rows in answers.all.withLock { $0.append(rows) } } }
    }

    /// Lets the thread end a step: how many searches it has answered, and how often it has copied rows for them.
    private func step(endsTurn: Bool) -> [Int] {
        desk.answer(from: state, endsTurn: endsTurn)
        let rows = answers.all.withLock { exchange(&$0, with: []) }.compactMap { $0 }
        return [rows.count, Set(rows.map { ObjectIdentifier($0.instances) }).count]
    }

    @Test func `a few pages are picked at once, and further searches share one copy at the end of the turn`() throws {
        let picks = UnsavedRowsQueue.picksPerTurn
        try search(times: picks + 5)

        #expect(step(endsTurn: false) == [picks, picks])
        #expect(step(endsTurn: false) == [0, 0])
        #expect(step(endsTurn: true) == [5, 1])

        // The next turn picks again.
        try search(times: 2)
        #expect(step(endsTurn: false) == [2, 2])
    }

    @Test func `deep pages share one copy, and use up no picks`() throws {
        try search(times: UnsavedRowsQueue.picksPerTurn, offset: 1_000)
        try search(times: 2)

        #expect(step(endsTurn: false) == [2, 2])
        #expect(step(endsTurn: true) == [UnsavedRowsQueue.picksPerTurn, 1])
    }

    @Test func `searches that wait for the end of a turn are let go when the group stops`() throws {
        try search(times: 3, offset: 1_000)
        #expect(step(endsTurn: false) == [0, 0])

        desk.close()
        try search(times: 1)

        #expect(answers.all.withLock { $0.map { $0 == nil } } == [true, true, true, true])
    }
}
