import Glibc

/// The marker file `<folder>.node` beside a cluster node's data folder, which names its owner. It distinguishes an
/// unmounted or emptied folder from one that was never used. If the folder is a mount point, the marker is on the
/// parent file system.
struct FolderOwner: Hashable {
    var clusterID: String
    var nodeID: UInt64

    static func path(of folder: String) -> String {
        var name = Substring(folder)
        while name.count > 1, name.last == "/" { name.removeLast() }
        return "\(name).node"
    }

    /// Nil if the marker is missing or unreadable. It is only a safeguard.
    static func read(of folder: String) -> FolderOwner? {
        let words = DataFolder.readText(path(of: folder))?.split(separator: " ") ?? []
        guard words.count == 4, words[0] == "cluster", words[2] == "node", let node = UInt64(words[3]) else {
            return nil
        }
        return FolderOwner(clusterID: String(words[1]), nodeID: node)
    }

    var text: String { "cluster \(clusterID) node \(nodeID)" }

    /// Writes the marker, unless it exists.
    /// - Throws: `DataFolderError` if the parent folder is not writable. The node then runs without a marker.
    func keep(of folder: String) throws {
        guard FolderOwner.read(of: folder) != self else { return }
        let path = FolderOwner.path(of: folder)
        let parts = path.split(separator: "/", omittingEmptySubsequences: false)
        let parent = parts.dropLast().joined(separator: "/")
        let above = parent.isEmpty ? (path.hasPrefix("/") ? "/" : ".") : parent
        try DataFolder.writeDurably(text + "\n", to: String(parts.last ?? ""), in: above)
    }

    /// Throws if an empty folder has a marker.
    static func checkEmpty(_ folder: String) throws {
        guard let owner = read(of: folder) else { return }
        throw DataFolderError(
            "The data of node \(owner.nodeID) of cluster \(owner.clusterID) is missing from '\(folder)'. If its file "
                + "system is not mounted, mount it. If the data is lost, remove the node from the cluster and let it "
                + "join under another id (thalweg cluster join). For a new single server here, delete "
                + "'\(path(of: folder))' first"
        )
    }
}
