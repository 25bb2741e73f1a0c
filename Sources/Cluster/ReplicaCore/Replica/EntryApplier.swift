import Basics
import RaftCore
import Records
import StateMachine

/// A committed entry on its way into the state.
struct CommittedEntry {
    var entry: LogEntry
    /// The members after it, for an entry that changes them.
    var membership: Membership?
    /// Whether it counts as empty, because a majority could not apply it.
    var isVoid = false

    var isMarker: Bool { entry.kind == .normal && MarkerEntry.isMarker(entry.payload) }

    /// Whether it is a check entry, at which members report their digests.
    var isCheck: Bool {
        guard isMarker else { return false }
        if case .check = try? MarkerEntry(decoding: entry.payload) { return true }
        return false
    }
}

/// Events that do not fit the state, or cannot be read.
struct InapplicableEntry: Error, CustomStringConvertible {
    var index: LogIndex
    var reason: String
    var isUnknown: Bool

    var description: String {
        "Entry \(index) of the log does not fit the state: \(reason). The state or the log is damaged, and no other "
            + "member has a copy. Restore a backup"
    }
}

/// Holds committed entries until they can be applied, and applies those that other leaders have written.
final class EntryApplier {
    /// Entries that Raft has delivered, and that are not acknowledged yet.
    var queued: [StorageApply] = []
    /// Acknowledged entries that wait for space in the state, or behind one that cannot be applied.
    var waiting: [CommittedEntry] = []
    private let catalogue: Catalogue
    private let decompressor = Decompressor()

    init(catalogue: Catalogue) { self.catalogue = catalogue }

    /// The waiting entries before the first that cannot be applied.
    func waiting(before block: EntryBlock?) -> [CommittedEntry] {
        guard let block else { return waiting }
        return Array(waiting.prefix { $0.entry.index < block.index })
    }

    func markVoid(_ index: LogIndex) {
        for position in waiting.indices where waiting[position].entry.index == index { waiting[position].isVoid = true }
    }

    /// Applies an entry in a new transaction, which the caller keeps or rolls back.
    ///
    /// - Returns: the position after the entry, and its events if it has any.
    func apply(_ committed: CommittedEntry, to state: any TransactionalState, at position: StatePosition) throws
        -> (position: StatePosition, events: EventSummary?)
    {
        let entry = committed.entry
        var reached = position
        reached.appliedIndex = entry.index
        reached.appliedTerm = entry.term
        try state.begin()
        if let membership = committed.membership { try state.setMembership(membership.encoded()) }
        guard entry.kind == .normal, !entry.payload.isEmpty, !committed.isMarker else { return (reached, nil) }
        if committed.isVoid {
            reached.voidedIndex = entry.index
            if let content = try? BatchEntry.open(entry.payload, by: decompressor) {
                reached.chain = content.header.chain
            }
            return (reached, nil)
        }
        let (header, events) = try applyEvents(of: entry, after: reached.chain, to: state)
        reached.time = max(reached.time, header.time)
        reached.keyCounter = header.keyCounter
        reached.chain = header.chain
        return (reached, events)
    }

    private func applyEvents(of entry: LogEntry, after chain: UInt32, to state: any TransactionalState) throws
        -> (BatchEntry.Header, EventSummary)
    {
        do {
            let content = try BatchEntry.open(entry.payload, by: decompressor)
            let (expected, found) = (content.header.chain, content.chain(after: chain))
            guard expected == found else {
                throw DecodingFailure("The events have the checksum \(found) instead of \(expected)")
            }
            let events = try content.applyEvents(by: catalogue, to: state)
            return (content.header, events)
        } catch let failure as any StorageFailure where !failure.isMisfit {
            throw failure
        } catch {
            throw InapplicableEntry(index: entry.index, reason: "\(error)", isUnknown: error is UnknownEventKind)
        }
    }
}
