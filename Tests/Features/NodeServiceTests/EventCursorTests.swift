import Basics
import EventStream
import Testing

@Suite struct EventCursorTests {
    private static func cursor(_ index: UInt64, after forks: [StreamFork] = []) -> EventCursor {
        var cursor = EventCursor(lineage: forks)
        cursor[GroupID(1)] = EventPosition(index: LogIndex(index), time: GroupTime(Int64(index)))
        return cursor
    }

    private static func fork(_ generation: Int, at index: UInt64) -> StreamFork {
        StreamFork(generation: generation, id: Int64(generation), end: Self.cursor(index))
    }

    @Test(arguments: [(5, 10), (30, 30), (70, 50)] as [(UInt64, UInt64)])
    func `a cursor from before a restore acknowledges what the restore has kept`(read: UInt64, kept: UInt64) {
        let forks = [Self.fork(1, at: 50)]
        let (stored, old) = (Self.cursor(10, after: forks), Self.cursor(read))

        #expect(stored.merged(with: old) == Self.cursor(kept, after: forks))
        #expect(old.merged(with: stored) == Self.cursor(kept, after: forks))
    }

    @Test func `a cursor from before a restore that is no longer named acknowledges nothing`() {
        let stored = Self.cursor(10, after: [Self.fork(2, at: 90)])

        #expect(stored.merged(with: Self.cursor(70)) == stored)
    }
}
