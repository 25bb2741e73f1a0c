import Glibc
import ProcessKit

/// Brings together the lines that have the same key, in bounded memory: they are spread over temporary files by the
/// key's hash, and a file that is too large to load is spread again.
struct LineGroups: Sendable {
    typealias Line = ArraySlice<UInt8>

    private struct Bucket {
        var pending: [UInt8] = []
        var file: TemporaryFile?
        var size = 0
    }

    private static let bucketCount = 64
    private static let pendingLimit = 64 << 10
    private static let loadLimit = 16 << 20
    /// What is still too large by then is a single group.
    private static let depthLimit = 3

    private let key: @Sendable (Line) -> Line
    private let depth: Int
    private var buckets = [Bucket](repeating: Bucket(), count: bucketCount)

    init(depth: Int = 0, key: @escaping @Sendable (Line) -> Line) { (self.depth, self.key) = (depth, key) }

    mutating func add(_ line: Line) throws {
        // FNV-1a, whose high bits are mixed last; each depth takes other bits.
        var hash: UInt64 = 0xCBF2_9CE4_8422_2325
        for byte in key(line) { hash = (hash ^ UInt64(byte)) &* 0x100_0000_01B3 }
        let place = Int((hash &* 0x9E37_79B9_7F4A_7C15) >> (58 - 6 * depth)) % Self.bucketCount
        buckets[place].pending += line
        buckets[place].pending.append(UInt8(ascii: "\n"))
        buckets[place].size += line.count + 1
        guard buckets[place].pending.count >= Self.pendingLimit else { return }
        let file = try buckets[place].file ?? TemporaryFile()
        buckets[place].file = file
        try file.append(buckets[place].pending)
        buckets[place].pending.removeAll(keepingCapacity: true)
    }

    /// The lines of a group are in the order in which they were added.
    func forEachGroup(_ body: ([Line]) throws -> Void) throws {
        for bucket in buckets {
            if bucket.size > Self.loadLimit, depth < Self.depthLimit {
                var finer = LineGroups(depth: depth + 1, key: key)
                try forEachLine(of: bucket) { try finer.add($0) }
                try finer.forEachGroup(body)
                continue
            }
            var (groups, places): ([[Line]], [Line: Int]) = ([], [:])
            try forEachLine(of: bucket) { line in
                if let place = places[key(line)] { return groups[place].append(line) }
                places[key(line)] = groups.count
                groups.append([line])
            }
            for group in groups { try body(group) }
        }
    }

    private func forEachLine(of bucket: Bucket, _ body: (Line) throws -> Void) throws {
        var cutter = LineCutter()
        try bucket.file?.forEachPiece { try cutter.add($0, body) }
        try cutter.add(bucket.pending, body)
    }
}

/// Cuts bytes that come in pieces into lines of any length. Empty lines are dropped.
struct LineCutter: Sendable {
    private var rest: [UInt8] = []

    mutating func add(_ piece: [UInt8], _ body: (ArraySlice<UInt8>) throws -> Void) rethrows {
        let bytes = rest + piece
        var start = 0
        while let length = Self.lineLength(in: bytes, from: start) {
            if length > 0 { try body(bytes[start..<start + length]) }
            start += length + 1
        }
        rest = Array(bytes[start...])
    }

    private static func lineLength(in bytes: [UInt8], from start: Int) -> Int? {
        bytes.withUnsafeBytes { all in
            guard let first = all.baseAddress?.advanced(by: start), let end = memchr(first, 0x0A, all.count - start)
            else { return nil }
            return first.distance(to: UnsafeRawPointer(end))
        }
    }
}

/// A file without a name, so that nothing stays behind however the process ends.
private final class TemporaryFile: Sendable {
    private let folder = SystemText.environment("TMPDIR") ?? "/tmp"
    private let descriptor: Int32

    init() throws {
        var template = Array("\(folder)/thalweg.XXXXXX".utf8CString)
        let descriptor = mkstemp(&template)
        guard descriptor >= 0 else { throw SystemFailure.system("make a temporary file in '\(folder)'") }
        unlink(template)
        self.descriptor = descriptor
    }

    deinit { close(descriptor) }

    func append(_ bytes: [UInt8]) throws { try Files.append(bytes, to: descriptor, path: "\(folder)/thalweg.*") }

    func forEachPiece(_ body: ([UInt8]) throws -> Void) throws {
        var (buffer, offset) = ([UInt8](repeating: 0, count: 1 << 20), 0)
        while true {
            let count = pread(descriptor, &buffer, 1 << 20, offset)
            if count < 0, errno == EINTR { continue }
            guard count >= 0 else { throw SystemFailure.system("read a temporary file in '\(folder)'") }
            guard count > 0 else { return }
            try body(Array(buffer[..<count]))
            offset += count
        }
    }
}
