import SQLite
import SimulatedDisk
import StateStore

/// The files of a snapshot: whoever made it keeps them, and whoever fetches it gets a copy.
struct SimulatedSnapshot {
    var manifest: SnapshotManifest
    /// The database of the state.
    var bytes: [UInt8]
    /// The event stream that comes along.
    var stream: SimulatedStream?

    /// What stands for the files in the consensus' message: the number under which their maker keeps them.
    static func encode(_ number: UInt64) -> [UInt8] { (0..<8).map { UInt8(truncatingIfNeeded: number >> (8 * $0)) } }

    static func number(in data: [UInt8]) -> UInt64 {
        data.prefix(8).reversed().reduce(0) { $0 << 8 | UInt64($1) }
    }

    /// The planted defect: answers kept for repeated requests are left out, and nothing tells.
    static func withoutAnswers(_ bytes: [UInt8]) throws -> [UInt8] {
        let disk = SimulatedDisk(DiskImage(files: [StateFile.name: bytes]))
        do {
            let options = DatabaseOptions(access: .readWrite, autocheckpointPages: 0, vfs: disk.name)
            let database = try Database(path: StateFile.name, options: options)
            try database.execute("DELETE FROM answered_request; DELETE FROM answered_submission")
            try database.checkpoint(.truncate)
        }
        return disk.image.contents(of: StateFile.name) ?? []
    }
}
