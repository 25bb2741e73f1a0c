import Basics
import Dispatch
import Foundation
import Node
import Records
import Synchronization

/// The parts of whole logs on this node's disk: one file for each, with its metadata in a header. Nothing is synced or
/// decompressed here. The oldest are deleted when they expire or space is needed.
final class JobLogStore: Sendable {
    private struct Entry {
        let part: JobLogPart
        var bytes: Int64
        var changed: Date
        /// Where its last piece begins and ends in the text; nil once nothing may be added.
        var last: Range<Int64>?
    }

    private static let partLimit = 10_000
    private static let readBytes = 1 << 20
    private static let headLimit = 64 << 10
    /// The disk space left free for the node; a quarter on a small disk.
    private static let reserve: UInt64 = 1 << 30

    private let folder: URL
    private let retention: Double
    private let room: Int64
    private let clock: NodeClock
    private let queue = DispatchQueue(label: "job-logs")
    /// By name. Used only on `queue`.
    private let entries = Mutex<[String: Entry]>([:])

    init(folder: String, retention: Duration, room: Int64, clock: NodeClock) {
        self.clock = clock
        (self.folder, self.retention, self.room) = (URL(filePath: folder), retention / .seconds(1), room)
        queue.async { [self] in
            entries.withLock { $0 = load() }
            tidyNowAndThen()
        }
    }

    private func perform<Value: Sendable>(_ work: @escaping @Sendable (inout [String: Entry]) -> Value) async -> Value {
        await withCheckedContinuation { waiter in
            queue.async { [self] in waiter.resume(returning: entries.withLock { work(&$0) }) }
        }
    }

    /// - Returns: nil if it is kept.
    func append(_ frames: [UInt8], at place: JobLogPart, length: Int64) async -> JobLogRefusal? {
        await perform { [self] entries in
            let own = entries.values.filter { $0.part.jobKey == place.jobKey && $0.part.attempt == place.attempt }
            let piece = place.offset..<place.offset + length
            guard !own.contains(where: { $0.last == piece }) else { return nil }
            guard tidy(&entries, for: Int64(frames.count)) else {
                return JobLogRefusal("the node's disk is nearly full, or its --job-log-megabytes are too few")
            }
            // Parts are small relative to the space limit, so that eviction removes little at a time.
            let open = own.first {
                $0.last?.upperBound == place.offset && $0.bytes < min(room / 8, 64 << 20)
                    && entries[$0.part.name] != nil
            }
            var entry = open ?? Entry(part: place, bytes: 0, changed: Date())
            do {
                entry.bytes += try write(frames, to: entry.part, isNew: open == nil)
                (entry.changed, entry.last) = (Date(), piece)
                entries[entry.part.name] = entry
                return nil
            } catch {
                // It may end in half a frame now.
                entries[entry.part.name]?.last = nil
                if open == nil { remove(place.name, from: &entries) }
                return JobLogRefusal("the node cannot write to its folder job-logs: \(error.localizedDescription)")
            }
        }
    }

    func parts(of key: Int64?) async -> [JobLogPart] {
        await perform { entries in
            entries.values.map(\.part).filter {
                key == nil || [$0.jobKey, $0.instanceKey, $0.rootInstanceKey].contains(key)
            }
        }
    }

    func remove(_ names: [String]) async {
        await perform { [self] entries in for name in names { remove(name, from: &entries) } }
    }

    func read(_ name: String, from start: Int64) async -> (part: JobLogPart, bytes: [UInt8])? {
        await perform { [self] entries in
            guard let entry = entries[name], let file = try? FileHandle(forReadingFrom: folder.appending(path: name))
            else { return nil }
            defer { try? file.close() }
            let position = UInt64(Self.head(of: entry.part).count) + UInt64(max(0, min(start, entry.bytes)))
            guard (try? file.seek(toOffset: position)) != nil else { return nil }
            return (entry.part, Array((try? file.read(upToCount: Self.readBytes)) ?? Data()))
        }
    }

    // MARK: Files

    private static func head(of part: JobLogPart) -> [UInt8] {
        var writer = ByteWriter()
        part.write(to: &writer)
        return writer.bytes
    }

    /// - Returns: by how many bytes the file has grown.
    private func write(_ frames: [UInt8], to part: JobLogPart, isNew: Bool) throws -> Int64 {
        let path = folder.appending(path: part.name)
        let bytes = (isNew ? Self.head(of: part) : []) + frames
        if isNew {
            let manager = FileManager.default
            try manager.createDirectory(
                at: folder,
                withIntermediateDirectories: true,
                attributes: [.posixPermissions: 0o700]
            )
            try Data(bytes).write(to: path)
        } else {
            let file = try FileHandle(forWritingTo: path)
            defer { try? file.close() }
            try file.seekToEnd()
            try file.write(contentsOf: bytes)
        }
        return Int64(bytes.count)
    }

    /// What a crash has left without its head is removed.
    private func load() -> [String: Entry] {
        var entries: [String: Entry] = [:]
        for name in (try? FileManager.default.contentsOfDirectory(atPath: folder.path)) ?? [] {
            guard let file = try? FileHandle(forReadingFrom: folder.appending(path: name)) else { continue }
            defer { try? file.close() }
            var reader = ByteReader(Array((try? file.read(upToCount: Self.headLimit)) ?? Data()))
            let facts = try? FileManager.default.attributesOfItem(atPath: folder.appending(path: name).path)
            if let part = try? JobLogPart(from: &reader), part.name == name, let size = try? file.seekToEnd() {
                entries[name] = Entry(
                    part: part,
                    bytes: Int64(size),
                    changed: facts?[.modificationDate] as? Date ?? Date()
                )
            } else {
                remove(name, from: &entries)
            }
        }
        return entries
    }

    private func remove(_ name: String, from entries: inout [String: Entry]) {
        try? FileManager.default.removeItem(at: folder.appending(path: name))
        entries[name] = nil
    }

    // MARK: Disk space

    private func tidyNowAndThen() {
        entries.withLock { _ = tidy(&$0, for: 0) }
        queue.asyncAfter(deadline: .now() + min(60, max(1, retention / 4))) { [weak self] in self?.tidyNowAndThen() }
    }

    /// - Returns: whether there is space for this many more bytes.
    private func tidy(_ entries: inout [String: Entry], for bytes: Int64) -> Bool {
        var excess = entries.values.reduce(bytes) { $0 + $1.bytes } - room
        if let (available, total) = DataFolder.space(at: folder.deletingLastPathComponent().path) {
            excess = max(excess, Int64(min(Self.reserve, total / 4)) + bytes - Int64(clamping: available))
        }
        // Files are dated by the machine's clock, to which `--clock-ahead` adds nothing.
        let limit = min(Date(), Date(timeIntervalSince1970: Double(clock.expiryTime.rawValue) / 1_000)) - retention
        while let oldest = entries.values.min(by: { $0.changed < $1.changed }),
            excess > 0 || entries.count >= Self.partLimit || oldest.changed < limit
        {
            excess -= oldest.bytes
            remove(oldest.part.name, from: &entries)
        }
        return excess <= 0
    }
}

extension JobLogPart {
    private static var numbers: [WritableKeyPath<JobLogPart, Int64>] {
        [\.jobKey, \.attempt, \.offset, \.instanceKey, \.rootInstanceKey]
    }

    private static var texts: [WritableKeyPath<JobLogPart, String>] { [\.processID, \.elementID, \.tenantID] }

    func write(to writer: inout ByteWriter) {
        writer.write(node)
        for number in Self.numbers { writer.write(self[keyPath: number]) }
        for text in Self.texts { writer.write(self[keyPath: text]) }
    }

    init(from reader: inout ByteReader) throws {
        self.init()
        node = try reader.unsigned()
        for number in Self.numbers { self[keyPath: number] = try reader.int64() }
        for text in Self.texts { self[keyPath: text] = try reader.string() }
    }
}
