import Basics
import ProcessEngine
import RaftCore
import ReplicaCore
import StateStore

/// A model of a group's event stream that is durable at once: the terms of its entries, and the production rule for
/// what may be appended.
struct SimulatedStream {
    private var end: EventStreamEnd
    /// Of the entries, from the first one on.
    private(set) var terms: [Term] = []
    let base: LogIndex

    /// - Parameter index: of the last entry that is not part of the stream.
    init(group: GroupID, after index: LogIndex) {
        self.end = EventStreamEnd(group: group, index: index)
        self.base = index
    }

    var index: LogIndex { self.end.index }

    mutating func append(_ entries: [LogEntry]) throws {
        let all = entries.map {
            HistoryEntry(index: $0.index, term: $0.term, time: 0, payload: [])
        }
        let fresh = try self.end.fresh(all)
        self.end.advance(over: fresh)
        self.terms += fresh.map(\.term)
    }
}

/// Event streams follow the log, hold back its compaction, and are sent with snapshots.
extension NodeWorld {
    /// Copies what was applied to the event stream, as the thread of the history does.
    func copyStream(_ group: HostedGroup, through applied: LogIndex) throws {
        let host = group.host
        let first = group.reader.firstIndex
        // The founding snapshot is not an entry.
        if group.stream == nil, first <= Founding.index.next {
            group.stream = SimulatedStream(group: group.number, after: first.previous)
        }
        guard var stream = group.stream else { return }
        while stream.index < applied {
            guard stream.index.next >= group.reader.firstIndex else {
                return self.violation(
                    "an event stream has no holes: that of group \(group.number) on \(host.id) needs entry "
                        + "\(stream.index.next), and the log begins at \(group.reader.firstIndex)"
                )
            }
            let entries = try group.reader.entries(from: stream.index.next, to: applied.next, maxBytes: 1 << 20)
            if entries.isEmpty { break }
            try stream.append(entries)
        }
        group.stream = stream
    }

    /// Every member has the whole stream, made of what was committed.
    func checkStreams() {
        for host in self.hosts where !host.isGone {
            for group in host.groups {
                self.attempt(on: host) { try self.copyStream(group, through: group.replica.appliedIndex) }
                guard let checker = self.checkers[group.number] else { continue }
                guard let stream = group.stream else {
                    guard group.replica.appliedIndex > Founding.index else { continue }
                    self.violation("an event stream has no holes: group \(group.number) on \(host.id) has none")
                    continue
                }
                for (place, term) in stream.terms.enumerated() {
                    let index = stream.base + (place + 1)
                    guard let known = checker.committedTerm(at: index), known != term else { continue }
                    self.violation("an event stream is what was committed: \(index) on \(host.id) is of term \(term)")
                }
            }
        }
    }
}
