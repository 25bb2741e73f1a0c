import JSON
import JobKit

/// The files that a trigger has moved lately. A server does not tell whether a file is still being written, so a
/// sender who has only paused goes on writing to the moved file.
struct MovedFiles: Sendable {
    struct Entry: Sendable {
        /// What it was called before.
        let name: String
        /// The bytes that its run has seen.
        var size: Int
        var movedAt: Int64
        /// What it has grown to, and since when it has been so.
        var grown: (file: RemoteFile, since: Int64)?
    }

    private static let memoryMilliseconds: Int64 = 3_600_000
    private static let limit = 5_000
    /// Up to so many are asked for one by one, since the folder may be large.
    private static let askLimit = 20
    private static let cursorBytes = 24 << 10

    /// By their names in the folder that they were moved to.
    var entries: [String: Entry] = [:]

    init(_ json: JSONValue?) {
        for item in (json?.arrayValue ?? []).compactMap(\.arrayValue) where item.count == 3 {
            guard let target = item[0].stringValue, let name = item[1].stringValue, let size = item[2].int64Value
            else { continue }
            entries[target] = Entry(name: name, size: Int(size), movedAt: Attempt.now)
        }
    }

    private var newestFirst: [(key: String, value: Entry)] {
        entries.sorted { ($1.value.movedAt, $1.key) < ($0.value.movedAt, $0.key) }
    }

    /// As many as fit into a cursor.
    var json: JSONValue {
        var bytes = 0
        let items = newestFirst.map {
            JSONValue.array([.string($0.key), .string($0.value.name), .count($0.value.size)])
        }
        let fitting = items.prefix { item in
            bytes += item.serialized().count + 1
            return bytes < Self.cursorBytes
        }
        return .array(Array(fitting))
    }

    /// Notes which of them have grown, and forgets old ones. Blocks.
    func reviewed(in folder: RemotePath, by client: any RemoteClient) throws -> MovedFiles {
        let now = Attempt.now
        var result = self
        let recent = newestFirst.prefix(Self.limit)
            .filter { $0.value.grown != nil || now - $0.value.movedAt < Self.memoryMilliseconds }
        result.entries = Dictionary(uniqueKeysWithValues: recent.map { ($0.key, $0.value) })
        var suspects = recent.map(\.key)
        do {
            if suspects.count > Self.askLimit {
                suspects = try client.list(folder).filter { $0.size ?? 0 > result.entries[$0.name]?.size ?? .max }
                    .map(\.name)
                suspects += recent.filter { $0.value.grown != nil }.map(\.key)
            }
            for target in suspects {
                guard let entry = result.entries[target] else { continue }
                guard let file = try client.file(at: folder.child(target)) else {
                    result.entries[target] = nil
                    continue
                }
                guard entry.grown?.file != file else { continue }
                result.entries[target]?.grown = file.size ?? 0 > entry.size ? (file, now) : nil
            }
        } catch let failure as JobFailure where ["FILE", "NOT_FOUND", "TOO_LARGE"].contains(failure.code) {
            // The user may only be allowed to write there.
        }
        return result
    }
}
