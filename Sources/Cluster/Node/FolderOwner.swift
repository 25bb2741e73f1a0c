import Glibc

/// A note beside the data folder of a cluster's node, `<folder>.node`, that says whose folder it is: one that is found
/// empty later, since its file system is not mounted or somebody cleared it, can be told from one that was never used.
/// A folder on a file system of its own has the note on the file system above.
struct FolderOwner: Hashable {
    var clusterID: String
    var nodeID: UInt64

    static func path(of folder: String) -> String {
        var name = Substring(folder)
        while name.count > 1, name.last == "/" { name.removeLast() }
        return "\(name).node"
    }

    /// Nil if there is no note, or none that can be read: it only serves to ask.
    static func read(of folder: String) -> FolderOwner? {
        let words = DataFolder.readText(path(of: folder))?.split(separator: " ") ?? []
        guard words.count == 4, words[0] == "cluster", words[2] == "node", let node = UInt64(words[3]) else {
            return nil
        }
        return FolderOwner(clusterID: String(words[1]), nodeID: node)
    }

    var text: String { "cluster \(clusterID) node \(nodeID)" }

    /// Keeps the note, unless it is there already.
    /// - Throws: `DataFolderError` where the folder above cannot be written; the node does without then.
    func keep(of folder: String) throws {
        guard FolderOwner.read(of: folder) != self else { return }
        let path = FolderOwner.path(of: folder)
        let parts = path.split(separator: "/", omittingEmptySubsequences: false)
        let parent = parts.dropLast().joined(separator: "/")
        let above = parent.isEmpty ? (path.hasPrefix("/") ? "/" : ".") : parent
        try DataFolder.writeDurably(text + "\n", to: String(parts.last ?? ""), in: above)
    }

    /// Refuses a folder that is empty although it was a node's.
    static func checkEmpty(_ folder: String) throws {
        guard let owner = read(of: folder) else { return }
        throw DataFolderError(
            "Expected the data of node \(owner.nodeID) of cluster \(owner.clusterID) in '\(folder)', but there is "
                + "none. "
                + "If its file system is not mounted, mount it. If the data is lost, remove the node from the cluster "
                + "and let it join anew under another id (thalweg cluster join). For a new server of its own here, "
                + "delete '\(path(of: folder))' first"
        )
    }
}
