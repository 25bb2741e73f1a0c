import Basics
import RaftCore

/// The finding that this node or its leader was started from an old copy of a disk. It is kept in the file `old-copy`,
/// because after a restart the evidence may be gone, and the node would vote or have its data replaced.
struct OldCopy: Error, Hashable, Sendable {
    enum Side: String {
        /// The leader lacks what this node has committed. The node keeps running, to raise the alarm.
        case leader
        /// This node lacks what it has acknowledged. It exits, and does not start again.
        case own
    }

    static let fileName = "old-copy"

    let side: Side
    let evidence: String

    /// Nil for a fault with another cause.
    init?(_ fault: RaftFault, group: GroupID) {
        switch fault {
        case .forked(let entry, let leader):
            side = .leader
            evidence =
                "it has committed entry \(entry.index) of group \(group), which its leader, node \(leader), lacks"
        case .acknowledgedEntriesLost(let acknowledged, let last):
            side = .own
            evidence = "it has acknowledged entry \(acknowledged) of group \(group), but its log ends at \(last)"
        case .storageFailed, .committedEntryReplaced: return nil
        }
    }

    /// Nil if the folder has no such finding.
    init?(in folder: String) {
        guard let line = DataFolder.readText("\(folder)/\(Self.fileName)") else { return nil }
        let words = line.split(separator: " ", maxSplits: 1).map(String.init)
        side = words.first.flatMap { Side(rawValue: $0) } ?? .leader
        evidence = words.last ?? ""
    }

    func keep(in folder: String) throws {
        try DataFolder.writeDurably("\(side.rawValue) \(evidence)\n", to: Self.fileName, in: folder)
    }

    /// What is wrong, and what to do.
    func message(node: NodeID) -> String {
        switch side {
        case .leader:
            "this node serves nothing and keeps its data, because \(evidence): some nodes were started from old copies "
                + "of their disks. Do not delete any data folder; follow 'old-copy' in the runbook"
        case .own:
            "node \(node) has lost data, so it must not vote again: \(evidence). Its disk was reverted to a snapshot, "
                + "or has dropped synced writes. Move its data folder aside, create a certificate with a new node id, "
                + "and run 'thalweg cluster replace \(node)' on this machine. If the others have no quorum, use "
                + "'thalweg recover' on one of them"
        }
    }
}
