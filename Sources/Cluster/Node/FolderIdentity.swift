/// Identifies a data folder. Generated once, when the folder is created.
package struct FolderIdentity: Hashable, Sendable {
    package var clusterID: String
    package var nodeID: UInt64
    /// Distinguishes this folder from all others, including earlier folders of the same node.
    package var directoryID: UInt64
}

/// The file `identity`: one line of cluster, node and folder, then marks of what the folder must have beside it.
///
/// ```
/// 9f3c01d2a4b56e78 2 5f0c6a7d91e2b348 cluster log
/// ```
struct IdentityFile: Hashable {
    enum Mark: String, CaseIterable {
        /// The folder belongs to a cluster node, and must not run as a single server if the file `cluster` is lost.
        case cluster
        /// The node has created its log, and must not start if that is lost.
        case log
    }

    static let name = "identity"

    var identity: FolderIdentity
    var marks: Set<Mark> = []

    init(_ identity: FolderIdentity, marks: Set<Mark> = []) {
        self.identity = identity
        self.marks = marks
    }

    /// Returns nil for malformed text.
    init?(text: String) {
        let parts = text.split(separator: " ")
        guard parts.count >= 3, let node = UInt64(parts[1]), let directory = UInt64(parts[2], radix: 16) else {
            return nil
        }
        identity = FolderIdentity(clusterID: String(parts[0]), nodeID: node, directoryID: directory)
        for part in parts.dropFirst(3) {
            guard let mark = Mark(rawValue: String(part)), marks.insert(mark).inserted else { return nil }
        }
    }

    var text: String {
        let words = Mark.allCases.filter(marks.contains).map(\.rawValue)
        let directory = String(identity.directoryID, radix: 16)
        return ([identity.clusterID, "\(identity.nodeID)", directory] + words).joined(separator: " ")
    }
}
