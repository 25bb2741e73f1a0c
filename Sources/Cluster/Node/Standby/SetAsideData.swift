package import Basics
import Glibc
import RaftCore
import RaftLog
import ReplicaCore
package import StateMachine

/// The data that the last takeover has made this node set aside. All calls block.
package struct SetAsideData: Sendable {
    private static let markName = "reported"
    private static let bytesPerRead = 4 << 20

    package let path: String
    /// The epoch to which the data belongs.
    package let epoch: Int64
    /// Whether this is the node that has taken over.
    package let hasTakenOver: Bool
    private let catalogue: Catalogue

    /// Nil if there is none, or if `markAsReported` was called.
    package init?(unreportedOn node: NodeContext) {
        guard let current = node.link?.epoch else { return nil }
        let path = "\(node.folder.path)/\(FolderReplacement.keptName(epoch: current))"
        guard access(path, F_OK) == 0, access("\(path)/\(Self.markName)", F_OK) != 0 else { return nil }
        self.path = path
        epoch = (try? ClusterSettings.load(folder: path))?.epoch ?? 0
        hasTakenOver = access("\(node.folder.path)/\(Takeover.reportName)", F_OK) == 0
        catalogue = node.configuration.catalogue
    }

    package func markAsReported() throws { try DataFolder.writeDurably("", to: Self.markName, in: path) }

    /// Visits the events of each entry that the log still has.
    ///
    /// - Parameter first: the first entry of a group to visit.
    /// - Returns: where the log of each group begins.
    package func readLog(from first: (GroupID) -> LogIndex, _ visit: (GroupID, [Event]) throws -> Void) throws
        -> [GroupID: LogIndex]
    {
        guard let identity = try DataFolder.readIdentity(path)?.identity, SegmentRaftLog.isThere(in: "\(path)/log")
        else { return [:] }
        let owner = LogIdentity(node: NodeID(identity.nodeID), directory: identity.directoryID)
        let (log, replay) = (try StoppedLog(path: "\(path)/log", identity: owner), EntryReplay(catalogue: catalogue))
        var firstIndexes: [GroupID: LogIndex] = [:]
        for status in log.groups {
            firstIndexes[status.group] = status.firstIndex
            var next = max(status.firstIndex, first(status.group))
            while next <= status.lastIndex {
                let last = min(status.lastIndex, next + 999)
                let entries = try log.entries(of: status.group, from: next, through: last, maxBytes: Self.bytesPerRead)
                for entry in entries {
                    var events: [Event] = []
                    try replay.visitEvents(of: entry) { events.append($0) }
                    try visit(status.group, events)
                }
                next = next + max(1, entries.count)
            }
        }
        return firstIndexes
    }
}
