import Basics

/// A value-type model of a disk that loses unsynced data in a power cut.
///
/// A file has two contents: the page cache, which programs read, and the device. Killing a process changes neither. A
/// power cut leaves the device's content, with each change since the last sync independently kept, dropped or torn.
/// When a sync fails, the kernel gives up on the changes: programs still read them, but no later sync writes them
/// unless they are rewritten.
package struct DiskImage: Sendable {
    /// A change of one file that no sync has covered yet.
    private enum Change: Sendable {
        case write(offset: Int, bytes: [UInt8])
        case truncate(size: Int)
        case extend(size: Int)
    }

    private struct File: Sendable {
        /// The page cache, which programs read.
        var bytes: [UInt8] = []
        /// What the device holds.
        var stored: [UInt8] = []
        /// What a sync would write, oldest first.
        var pending: [Change] = []
        /// Whether the file's directory entry is durable.
        var isLinked = false
        /// The name it had when the folder was last synced, if that was another one.
        var formerPath: String?

        init() {}

        init(durable bytes: [UInt8]) {
            self.bytes = bytes
            self.stored = bytes
            self.isLinked = true
        }
    }

    private var files: [String: File] = [:]
    /// Deleted files whose deletion is not durable yet.
    private var deleted: [String: File] = [:]

    /// The unit in which a write is torn: a sector is written as a whole or not at all.
    package static let sectorBytes = 512

    package init() {}

    /// A disk on which everything given is durable.
    package init(files: [String: [UInt8]]) {
        for (path, bytes) in files { self.files[path] = File(durable: bytes) }
    }

    package var paths: [String] { self.files.keys.sorted() }
    package func contents(of path: String) -> [UInt8]? { self.files[path]?.bytes }
    package func size(of path: String) -> Int { self.files[path]?.bytes.count ?? 0 }
    package var totalBytes: Int { self.files.values.reduce(0) { $0 + $1.bytes.count } }

    package mutating func create(_ path: String) {
        guard self.files[path] == nil else { return }
        self.deleted[path] = nil
        self.files[path] = File()
    }

    package mutating func delete(_ path: String, isDurable: Bool) {
        guard let file = self.files.removeValue(forKey: path) else { return }
        if !isDurable, file.isLinked { self.deleted[path] = file }
    }

    /// Gives a file a name that no other has. After a crash it has one of the two, until the folder is synced.
    package mutating func rename(_ path: String, to newPath: String) {
        guard var file = self.files.removeValue(forKey: path) else { return }
        file.formerPath = file.formerPath ?? path
        self.deleted[newPath] = nil
        self.files[newPath] = file
    }

    package mutating func write(_ path: String, _ bytes: [UInt8], at offset: Int) {
        self.change(path, .write(offset: offset, bytes: bytes))
    }

    package mutating func truncate(_ path: String, to size: Int) {
        guard size < self.size(of: path) else { return }
        self.change(path, .truncate(size: size))
    }

    /// Makes a file longer, with zeros.
    package mutating func extend(_ path: String, to size: Int) {
        guard size > self.size(of: path) else { return }
        self.change(path, .extend(size: size))
    }

    private mutating func change(_ path: String, _ change: Change) {
        // Removed temporarily, so that its bytes are not copied.
        guard var file = self.files.removeValue(forKey: path) else { return }
        Self.apply(change, to: &file.bytes)
        file.pending.append(change)
        self.files[path] = file
    }

    /// Makes a file's bytes and directory entry durable. With `withFolder`, all creations and deletions so far become
    /// durable too.
    package mutating func sync(_ path: String, withFolder: Bool = false) {
        if var file = self.files.removeValue(forKey: path) {
            for change in file.pending { Self.apply(change, to: &file.stored) }
            file.pending.removeAll()
            file.isLinked = true
            self.files[path] = file
        }
        guard withFolder else { return }
        self.deleted = [:]
        for path in self.paths {
            self.files[path]?.isLinked = true
            self.files[path]?.formerPath = nil
        }
    }

    /// Models a failed sync: the device keeps what `loss` leaves, and the rest is never written.
    package mutating func giveUp(_ path: String, _ loss: Loss) {
        guard var file = self.files.removeValue(forKey: path) else { return }
        var random = SplitMix64(seed: 0)
        if case .random(let seed) = loss { random = SplitMix64(seed: seed) }
        file.stored = Self.bytes(of: file, after: loss, &random)
        file.pending.removeAll()
        self.files[path] = file
    }

    /// Evicts clean pages from the cache, so that programs read what the device holds. The size is unchanged.
    package mutating func dropCleanPages() {
        for path in self.paths {
            guard var file = self.files.removeValue(forKey: path) else { continue }
            let size = file.bytes.count
            file.bytes = file.stored
            for change in file.pending { Self.apply(change, to: &file.bytes) }
            Self.extend(&file.bytes, to: size)
            self.files[path] = file
        }
    }

    package mutating func flipBit(of path: String, at bit: Int) {
        guard let count = self.files[path]?.bytes.count, bit / 8 < count else { return }
        self.files[path]?.bytes[bit / 8] ^= 1 << UInt8(bit % 8)
        guard let stored = self.files[path]?.stored.count, bit / 8 < stored else { return }
        self.files[path]?.stored[bit / 8] ^= 1 << UInt8(bit % 8)
    }

    /// The number of changes that a crash now could lose.
    package var unsyncedCount: Int { self.files.values.reduce(0) { $0 + $1.pending.count } }

    // MARK: Power cuts

    /// What a power cut does to changes that were not synced.
    package enum Loss: Sendable, Hashable {
        case losesAll
        /// All unsynced changes happen to have reached the device.
        case losesNothing
        /// Each change is kept, lost or torn at sectors, by the seed; so later ones may survive earlier ones.
        case random(seed: UInt64)
    }

    /// The disk as it is found after a power cut at this moment. Everything left on it is durable.
    package func afterPowerCut(_ loss: Loss) -> DiskImage {
        var image = DiskImage()
        var random = SplitMix64(seed: 0)
        if case .random(let seed) = loss { random = SplitMix64(seed: seed) }
        for path in self.files.keys.sorted() {
            guard let file = self.files[path] else { continue }
            guard file.isLinked || Self.keeps(loss, &random) else { continue }
            let bytes = Self.bytes(of: file, after: loss, &random)
            let isRenamed = file.formerPath == nil || Self.keeps(loss, &random)
            image.files[isRenamed ? path : file.formerPath ?? path] = File(durable: bytes)
        }
        for path in self.deleted.keys.sorted() where image.files[path] == nil {
            guard let file = self.deleted[path], !Self.keeps(loss, &random) else { continue }
            image.files[path] = File(durable: Self.bytes(of: file, after: loss, &random))
        }
        return image
    }

    private static func keeps(_ loss: Loss, _ random: inout SplitMix64) -> Bool {
        switch loss {
        case .losesAll: false
        case .losesNothing: true
        case .random: random.next(below: 2) == 0
        }
    }

    private static func bytes(of file: File, after loss: Loss, _ random: inout SplitMix64) -> [UInt8] {
        var bytes = file.stored
        for change in file.pending {
            switch loss {
            case .losesAll: continue
            case .losesNothing: Self.apply(change, to: &bytes)
            case .random:
                switch random.next(below: 4) {
                case 0: continue
                case 1: Self.applyTorn(change, to: &bytes, &random)
                default: Self.apply(change, to: &bytes)
                }
            }
        }
        return bytes
    }

    private static func apply(_ change: Change, to bytes: inout [UInt8]) {
        switch change {
        case .write(let offset, let new): Self.put(new, at: offset, into: &bytes)
        case .truncate(let size): if size < bytes.count { bytes.removeLast(bytes.count - size) }
        case .extend(let size): Self.extend(&bytes, to: size)
        }
    }

    /// Some sectors of a write arrive, others do not.
    private static func applyTorn(_ change: Change, to bytes: inout [UInt8], _ random: inout SplitMix64) {
        guard case .write(let offset, let new) = change else { return }
        var position = 0
        while position < new.count {
            let inSector = (offset + position) % Self.sectorBytes
            let end = min(new.count, position + Self.sectorBytes - inSector)
            if random.next(below: 2) == 0 { Self.put(Array(new[position..<end]), at: offset + position, into: &bytes) }
            position = end
        }
    }

    private static func extend(_ bytes: inout [UInt8], to size: Int) {
        // Appends an array, because unoptimised builds append a repeated element one at a time.
        if size > bytes.count { bytes += [UInt8](repeating: 0, count: size - bytes.count) }
    }

    private static func put(_ new: [UInt8], at offset: Int, into bytes: inout [UInt8]) {
        guard !new.isEmpty else { return }
        let end = offset + new.count
        Self.extend(&bytes, to: end)
        bytes.replaceSubrange(offset..<end, with: new)
    }
}
