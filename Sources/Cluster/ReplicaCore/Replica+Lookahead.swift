import Identifiers
import RaftCore

/// What the log contains beyond the applied entries.
struct Lookahead {
    /// The members as of `scanned`: their reports count, and they can be asked for a state.
    var membership: Membership
    /// The last entry read.
    var scanned: LogIndex
}

/// A replica that cannot apply entries, because one fails or its state is damaged, still reads the committed log for
/// voided entries and membership changes. Otherwise it would wait for removed members and ignore their replacements.
extension Replica {
    /// The newest members known to this replica.
    package var latestMembership: Membership { lookahead?.membership ?? membership }

    /// Reads ahead in the log while nothing can be applied.
    func lookAhead() throws {
        while var ahead = lookahead, ahead.scanned < raft.commitIndex {
            guard let entries = raft.committedEntries(from: ahead.scanned.next, maxBytes: 1 << 20),
                let last = entries.last
            else { return }
            ahead.scanned = last.index
            let before = ahead.membership
            for entry in entries where entry.kind != .normal { follow(entry, in: &ahead.membership) }
            lookahead = ahead
            if ahead.membership != before { actions.append(.membersChanged(ahead.membership)) }
            if let block, entries.contains(where: { isVoid(block.index, by: $0) }) { return leaveOut(block.index) }
        }
    }

    private func follow(_ entry: LogEntry, in membership: inout Membership) {
        // Earlier changes were already applied, or came with a snapshot.
        guard entry.index > raft.membersIndex,
            let configuration = try? raft.members(membership.configuration, after: entry)
        else { return }
        membership.adopt(configuration, try? ConfigurationChange(of: entry))
    }

    private func isVoid(_ index: LogIndex, by entry: LogEntry) -> Bool {
        entry.kind == .normal && MarkerEntry.isMarker(entry.payload)
            && (try? MarkerEntry(decoding: entry.payload)) == .void(index)
    }
}
