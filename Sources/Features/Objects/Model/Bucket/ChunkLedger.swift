package import Basics

/// The files of a bucket that one cluster does not need (`docs/internals/objects.md`). A file is deleted when every
/// cluster that uses the bucket has released it.
package struct ChunkLedger: Equatable, Sendable {
    private enum Stage: Equatable {
        /// It may belong to an upload that began after the state was read.
        case seen
        case unneeded(since: WallTime)
        case released
    }

    /// Further files wait until these are deleted.
    private static let entryLimit = 1_000_000
    private static let format = "thalweg-ledger-1"

    package let sweptAt: WallTime
    private var stages: [String: Stage] = [:]

    package init(sweptAt: WallTime) { self.sweptAt = sweptAt }

    package var count: Int { stages.count }
    package var released: Set<String> { Set(stages.filter { $0.value == .released }.keys) }

    /// The ledger after a sweep.
    ///
    /// - Parameters:
    ///   - files: those that no upload and no blob named in a state that was read after this ledger.
    ///   - now: a time after that state was read.
    ///   - horizon: the earliest time that a restore may go back to.
    package func next(unneeded files: [String], now: WallTime, horizon: WallTime) -> Self {
        var next = Self(sweptAt: now)
        for file in files {
            switch stages[file] {
            case nil: break
            case .seen: next.stages[file] = .unneeded(since: now)
            case .unneeded(let since) where since < horizon: next.stages[file] = .released
            case let stage: next.stages[file] = stage
            }
        }
        for file in files where next.count < Self.entryLimit && stages[file] == nil { next.stages[file] = .seen }
        return next
    }

    /// A line with the format and the time, and one for each file.
    package var encoded: [UInt8] {
        var bytes = Array("\(Self.format) \(sweptAt.rawValue)\n".utf8)
        for (file, stage) in stages.sorted(by: { $0.key < $1.key }) {
            switch stage {
            case .seen: bytes += "\(file) seen\n".utf8
            case .unneeded(let since): bytes += "\(file) \(since.rawValue)\n".utf8
            case .released: bytes += "\(file) released\n".utf8
            }
        }
        return bytes
    }

    /// Nil for anything that `encoded` cannot have written.
    package init?(decoding bytes: [UInt8]) {
        let lines = bytes.split(separator: UInt8(ascii: "\n")).lazy.map { line in
            line.split(separator: UInt8(ascii: " ")).map { String(decoding: $0, as: UTF8.self) }
        }
        func time(_ text: String) -> WallTime? { Int64(text).flatMap { 0..<1 << 47 ~= $0 ? WallTime($0) : nil } }
        // A time that was cut short would be long past.
        guard bytes.last == UInt8(ascii: "\n"), let head = lines.first, head.count == 2, head[0] == Self.format,
            let sweptAt = time(head[1])
        else { return nil }
        self.sweptAt = sweptAt
        for words in lines.dropFirst() {
            guard words.count == 2 else { return nil }
            switch words[1] {
            case "seen": stages[words[0]] = .seen
            case "released": stages[words[0]] = .released
            default:
                guard let since = time(words[1]) else { return nil }
                stages[words[0]] = .unneeded(since: since)
            }
        }
    }
}
