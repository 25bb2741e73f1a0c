package import Identifiers

/// One entry of a group's event stream: what a log entry made of it. Its index is its position, for ever.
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
