import Identifiers
import RaftLog

/// The file `released-<group>` of a data folder says that the node has given up a state on purpose
/// (`docs/internals/placement.md`). It names that state's generation, so it ceases to count in the very transaction in
/// which the log takes another.
enum ReleaseMark {
    static func write(_ status: GroupStatus, in folder: DataFolder) throws {
        try DataFolder.writeDurably("\(status.stateGeneration)\n", to: "released-\(status.group)", in: folder.path)
    }

    static func isSet(_ status: GroupStatus, in folder: DataFolder) throws -> Bool {
        let content = try DataFolder.readFile("\(folder.path)/released-\(status.group)", limit: 64)
        return content == Array("\(status.stateGeneration)\n".utf8)
    }
}
