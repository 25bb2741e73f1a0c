import Identifiers
import RaftCore

/// What the log says beyond the entries that are applied.
struct Lookahead {
    /// The members as of `scanned`: those whose word counts now, and who can be asked for a state.
    var membership: Membership
    /// Up to here the log was read.
    var scanned: LogIndex
}

/// A replica that can apply nothing, because an entry does not fit its state or because the state is damaged, still
/// reads what is committed: whether an entry was decided to be void, and who the members are by now. Otherwise it would
/// wait for the word of members that are long gone, and would not listen to those that have taken their place.
extension Replica {
    /// The members, as far as this replica can know.
    package var latestMembership: Membership { lookahead?.membership ?? membership }

    /// Reads on in the log while nothing can be applied.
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
        // Changes up to there have been followed already, or came with a state.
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
