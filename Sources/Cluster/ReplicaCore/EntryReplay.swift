package import Basics
package import RaftCore
import Records
package import StateMachine

/// Applies archived log entries to a state without a running replica.
package struct EntryReplay {
    private let catalogue: Catalogue
    private let decompressor = Decompressor()

    package init(catalogue: Catalogue) { self.catalogue = catalogue }

    /// The earlier entry that this one declares void, if any.
    package static func voided(by entry: LogEntry) -> LogIndex? {
        guard entry.kind == .normal, MarkerEntry.isMarker(entry.payload),
            case .void(let index)? = try? MarkerEntry(decoding: entry.payload)
        else { return nil }
        return index
    }

    /// Reads an entry's events without applying them.
    package func visitEvents(of entry: LogEntry, _ body: (Event) -> Void) throws {
        try batch(in: entry)?.visitEvents(by: catalogue, body)
    }

    /// The chain of checksums after an entry; nil if the entry does not continue `previous`.
    package func chain(after entry: LogEntry, isVoid: Bool, from previous: UInt32) throws -> UInt32? {
        if isVoid { return (try? batch(in: entry))?.header.chain ?? previous }
        guard let content = try batch(in: entry) else { return previous }
        return content.header.chain == content.chain(after: previous) ? content.header.chain : nil
    }

    /// Applies the entry that follows `position`, and advances that. Changes of members are skipped.
    package func apply(
        _ entry: LogEntry,
        isVoid: Bool,
        to state: any TransactionalState,
        at position: inout StatePosition
    ) throws {
        guard entry.index == position.appliedIndex.next else {
            throw DecodingFailure("Entry \(position.appliedIndex.next) is missing before entry \(entry.index)")
        }
        (position.appliedIndex, position.appliedTerm) = (entry.index, entry.term)
        if isVoid {
            position.voidedIndex = entry.index
            if let content = try? batch(in: entry) { position.chain = content.header.chain }
            return
        }
        guard let content = try batch(in: entry) else { return }
        guard content.header.chain == content.chain(after: position.chain) else {
            throw DecodingFailure("Entry \(entry.index) does not continue the chain of checksums")
        }
        try state.begin()
        _ = try content.applyEvents(by: catalogue, to: state)
        state.keep()
        position.time = max(position.time, content.header.time)
        position.keyCounter = content.header.keyCounter
        position.chain = content.header.chain
    }

    private func batch(in entry: LogEntry) throws -> BatchEntry.Content? {
        guard entry.kind == .normal, !entry.payload.isEmpty, !MarkerEntry.isMarker(entry.payload) else { return nil }
        return try BatchEntry.open(entry.payload, by: decompressor)
    }
}
