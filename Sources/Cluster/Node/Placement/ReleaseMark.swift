import Basics
import RaftLog

/// The file `released-<group>` records that the node deleted a state on purpose (`docs/internals/groups.md`). It
/// names that state's generation, so the log transaction that installs a new generation also invalidates it.
enum ReleaseMark {
    static func write(_ status: GroupStatus, in folder: DataFolder) throws {
        try DataFolder.writeDurably("\(status.stateGeneration)\n", to: "released-\(status.group)", in: folder.path)
    }

    static func isSet(_ status: GroupStatus, in folder: DataFolder) throws -> Bool {
        let content = try DataFolder.readFile("\(folder.path)/released-\(status.group)", limit: 64)
        return content == Array("\(status.stateGeneration)\n".utf8)
    }
}
