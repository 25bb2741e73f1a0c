package import Basics
import Records
package import SQLite
package import StateMachine

/// One file of a snapshot.
package struct SnapshotFile: Hashable, Sendable {
    package var name: String
    package var byteCount: UInt64
    /// The hash of all bytes. It detects damage in transit, not forgery; the sender is identified by its certificate.
    package var hash: ContentHash

    package init(name: String, byteCount: UInt64, hash: ContentHash) {
        self.name = name
        self.byteCount = byteCount
        self.hash = hash
    }

    /// Describes a file whose content is in memory.
    package init(name: String, contents: [UInt8]) {
        var sum = SnapshotFileHasher()
        contents.withUnsafeBytes { sum.add($0) }
        self = sum.file(name)
    }

    /// Reads a file of a folder of the operating system.
    /// - Throws: `FolderError`, what `pace` throws.
    package init(name: String, in folder: String, pace: SnapshotMaker.Pace = { _ in }) throws {
        var sum = SnapshotFileHasher()
        try Folder.read("\(folder)/\(name)") { piece in
            sum.add(piece)
            try pace(piece.count)
        }
        self = sum.file(name)
    }

    static func historyName(_ start: GroupTime) -> String { "history-\(start).db" }

    /// The first millisecond of the partition in a file of this name; nil for another file.
    static func historyStart(_ name: String) -> GroupTime? {
        guard name.hasPrefix("history-"), name.hasSuffix(".db") else { return nil }
        let digits = name.dropFirst(8).dropLast(3)
        guard digits.utf8.allSatisfy({ $0 >= 0x30 && $0 <= 0x39 }), let start = Int64(digits) else { return nil }
        return String(start) == digits ? GroupTime(start) : nil
    }
}

/// Hashes a snapshot file as its bytes stream by.
package struct SnapshotFileHasher: Sendable {
    private static let seed: UInt64 = 0x5468_536E

    private var hasher = ContentHasher(seed: Self.seed)
    private var byteCount: UInt64 = 0
    /// False if a piece other than the last ended within a word.
    package private(set) var isValid = true

    package init() {}

    package mutating func add(_ piece: UnsafeRawBufferPointer) {
        guard !piece.isEmpty else { return }
        isValid = isValid && byteCount.isMultiple(of: 8)
        hasher.add(piece)
        byteCount += UInt64(piece.count)
    }

    /// The manifest entry for the bytes so far.
    package func file(_ name: String) -> SnapshotFile {
        var hasher = hasher
        hasher.add(byteCount)
        return SnapshotFile(name: name, byteCount: byteCount, hash: hasher.finish())
    }
}

/// Describes a snapshot: its state's position and its files. Sent in Raft's snapshot message; the files follow on their
/// own stream. The first file is the state's database, the others are partitions of the history.
package struct SnapshotManifest: Hashable, Sendable {
    /// The encoding's version. Others are rejected.
    package static let formatVersion: UInt8 = 2
    /// Bounds of what is written and read.
    package static let fileLimit = 16_384
    package static let byteLimit = 2 << 20

    package var group: GroupID
    /// Of the state's database.
    package var schemaLevel: Int64
    /// Index and term of the last entry in the state, group time, key counter, chain, the last voided entry.
    package var position: StatePosition
    package var membership: [UInt8]
    package var digest: StateDigest
    package var files: [SnapshotFile]

    package init(
        group: GroupID,
        schemaLevel: Int64,
        position: StatePosition,
        membership: [UInt8],
        digest: StateDigest,
        files: [SnapshotFile]
    ) {
        self.group = group
        self.schemaLevel = schemaLevel
        self.position = position
        self.membership = membership
        self.digest = digest
        self.files = files
    }

    /// Of all files.
    package var totalBytes: UInt64 {
        self.files.reduce(0) { total, file in
            let (sum, isTooLarge) = total.addingReportingOverflow(file.byteCount)
            return isTooLarge ? .max : sum
        }
    }

    /// The stored form, with a hash at its end.
    /// - Throws: `StateStoreError` (`tooLarge`) for more than a manifest may hold.
    package func encoded() throws -> [UInt8] {
        guard self.files.count <= Self.fileLimit, self.membership.count <= StateLimits.membershipBytes else {
            throw StateStoreError(
                .tooLarge,
                "The snapshot has \(self.files.count) files and \(self.membership.count) bytes of members, and the "
                    + "limits are \(Self.fileLimit) and \(StateLimits.membershipBytes). A shorter history retention "
                    + "makes fewer files"
            )
        }
        var writer = ByteWriter(reserving: 256 + 64 * self.files.count)
        writer.write(Self.formatVersion)
        writer.write(self.group)
        writer.write(self.schemaLevel)
        writer.write(self.position.appliedIndex)
        writer.write(self.position.appliedTerm)
        writer.write(self.position.time)
        writer.write(self.position.keyCounter)
        writer.write(UInt64(self.position.chain))
        writer.write(self.position.voidedIndex)
        writer.write(self.membership)
        self.digest.write(to: &writer)
        writer.write(UInt64(self.files.count))
        for file in self.files {
            writer.write(file.name)
            writer.write(file.byteCount)
            writer.write(file.hash.first)
            writer.write(file.hash.second)
        }
        return writer.bytes + Self.seal(writer.bytes[...])
    }

    /// Reads what `encoded` gives; any other bytes are refused.
    /// - Throws: `StateStoreError` (`invalidSnapshot`).
    package init(encoded bytes: [UInt8]) throws {
        guard bytes.count <= Self.byteLimit, bytes.count > Self.sealBytes else {
            throw Self.invalid("\(Self.sealBytes + 1) to \(Self.byteLimit) bytes of a manifest", "\(bytes.count)")
        }
        guard let version = bytes.first, version == Self.formatVersion else {
            throw Self.invalid("a manifest of version \(Self.formatVersion)", "version \(bytes[0])")
        }
        let body = bytes.dropLast(Self.sealBytes)
        guard Self.seal(body).elementsEqual(bytes.suffix(Self.sealBytes)) else {
            throw Self.invalid("a manifest as it was sent", "one with a wrong hash")
        }
        do {
            var reader = ByteReader(Array(body))
            try self.init(from: &reader)
        } catch let failure as DecodingFailure {
            throw StateStoreError(.invalidSnapshot, failure.description)
        }
        try self.check()
    }

    private init(from reader: inout ByteReader) throws {
        _ = try reader.byte()
        self.group = try reader.group()
        self.schemaLevel = try reader.int64()
        self.position = StatePosition(
            appliedIndex: try reader.logIndex(),
            appliedTerm: try reader.term(),
            time: try reader.groupTime(),
            keyCounter: try reader.int64(),
            chain: UInt32(truncatingIfNeeded: try reader.unsigned()),
            voidedIndex: try reader.logIndex()
        )
        self.membership = try reader.byteArray()
        self.digest = try StateDigest(from: &reader)
        self.files = try reader.list { reader in
            SnapshotFile(
                name: try reader.string(),
                byteCount: try reader.unsigned(),
                hash: ContentHash(first: try reader.unsigned(), second: try reader.unsigned())
            )
        }
        guard reader.isAtEnd else { throw DecodingFailure("Expected the end of a manifest, but got more bytes") }
    }

    /// These become file names, so accept only names that we generate, each once.
    private func check() throws {
        guard self.membership.count <= StateLimits.membershipBytes, self.files.count <= Self.fileLimit else {
            throw Self.invalid("members and files within their bounds", "more")
        }
        guard self.files.first?.name == StateFile.name else {
            throw Self.invalid(
                "'\(StateFile.name)' as the first file",
                self.files.first?.name.debugDescription ?? "none"
            )
        }
        var names: Set<String> = []
        for file in self.files.dropFirst() {
            guard SnapshotFile.historyStart(file.name) != nil, names.insert(file.name).inserted else {
                throw Self.invalid("a partition of the history", file.name.prefix(64).debugDescription)
            }
        }
        guard self.totalBytes < Int64.max else { throw Self.invalid("files that fit on a disk", "larger ones") }
    }

    private static let sealBytes = 16

    private static func seal(_ bytes: ArraySlice<UInt8>) -> [UInt8] {
        var hasher = ContentHasher(seed: 0x5468_534D)
        bytes.withUnsafeBytes { hasher.add($0) }
        hasher.add(UInt64(bytes.count))
        let hash = hasher.finish()
        return Array(StateDigest(high: hash.first, low: hash.second).bytes.dropFirst())
    }

    private static func invalid(_ expected: String, _ found: String) -> StateStoreError {
        StateStoreError(.invalidSnapshot, "The snapshot cannot be used: it must have \(expected), but has \(found)")
    }
}
