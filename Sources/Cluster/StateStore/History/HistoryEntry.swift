package import Basics

/// One entry of a group's event stream, copied from a log entry. Its index is its permanent position.
package struct HistoryEntry: Hashable, Sendable {
    package var index: LogIndex
    package var term: Term
    package var time: GroupTime
    package var payload: [UInt8]

    package init(index: LogIndex, term: Term, time: GroupTime, payload: [UInt8]) {
        self.index = index
        self.term = term
        self.time = time
        self.payload = payload
    }
}
