/// Checks a write-ahead file (SQLite's "WAL-mode file format") for damage before SQLite reads it. SQLite stops at the
/// first invalid frame and treats the rest as a torn commit. That is correct only for the last transaction: with
/// `synchronous=FULL` each transaction is written after the previous one was synced, so if a later one follows, the
/// invalid frame was once durable and has been damaged.
///
/// It cannot detect damage in the very last transactions, which looks like a crash. It does not apply with
/// `synchronous=NORMAL`, where any number of unsynced transactions may be lost or torn.
package enum WriteAheadInspection {
    package enum Finding: Sendable, Hashable {
        /// No damage was found.
        case sound
        /// A page that was durable is damaged; frames count from zero.
        case damagedFrame(Int)
        /// The file's header is damaged, but frames written with it exist.
        case damagedHeader
    }

    static let headerBytes = 32
    static let frameHeaderBytes = 24

    /// Reads the file once.
    package static func inspect(_ file: StoredFile) throws -> Finding {
        let size = Int(try file.byteCount())
        guard size >= Self.headerBytes + Self.frameHeaderBytes else { return .sound }
        let header = try Self.read(file, count: Self.headerBytes, at: 0)
        guard let chain = WriteAheadChain(header) else {
            // A header torn by a crash has new salts; a damaged old one has the same salts as the frames after it.
            let frame = try Self.read(file, count: Self.frameHeaderBytes, at: Self.headerBytes)
            let first = Self.number(frame, 8) == Self.number(header, 16)
            let second = Self.number(frame, 12) == Self.number(header, 20)
            let isEmpty = !header.contains { $0 != 0 }
            return (first || second) && !isEmpty ? .damagedHeader : .sound
        }
        return try Self.inspectFrames(of: file, size: size, chain)
    }

    private static func inspectFrames(of file: StoredFile, size: Int, _ start: WriteAheadChain) throws -> Finding {
        var chain = start
        let frameBytes = chain.frameBytes
        let count = (size - Self.headerBytes) / frameBytes
        var frame = [UInt8](repeating: 0, count: frameBytes)
        var firstWrong: Int?
        // The chains that a next transaction would continue, if the last frame was a commit. Stale frames from an
        // earlier attempt do not continue them, so they are not taken as evidence of a later commit.
        var continuations: [WriteAheadChain] = []
        for number in 0..<count {
            let offset = Int64(Self.headerBytes) + Int64(number) * Int64(frameBytes)
            let readsPage = firstWrong == nil || !continuations.isEmpty
            try frame.withUnsafeMutableBytes { buffer in
                let wanted = readsPage ? buffer : UnsafeMutableRawBufferPointer(rebasing: buffer[..<24])
                try file.read(into: wanted, at: offset)
            }
            let endsTransaction = chain.hasSalts(frame) && Self.number(frame, 4) != 0
            guard let wrong = firstWrong else {
                if chain.accepts(frame) { continue }
                firstWrong = number
                // Either the page or its checksum may be damaged.
                continuations = endsTransaction ? [chain, chain.following(frame)] : []
                continue
            }
            for var continuation in continuations where continuation.accepts(frame) { return .damagedFrame(wrong) }
            continuations = endsTransaction ? [chain.following(frame)] : []
        }
        return .sound
    }

    static func read(_ file: StoredFile, count: Int, at offset: Int) throws -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: count)
        try bytes.withUnsafeMutableBytes { try file.read(into: $0, at: Int64(offset)) }
        return bytes
    }

    /// The big-endian number at a position.
    static func number(_ bytes: [UInt8], _ position: Int) -> UInt32 {
        bytes[position..<(position + 4)].reduce(0) { $0 << 8 | UInt32($1) }
    }
}
