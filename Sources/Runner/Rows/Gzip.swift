import Basics
package import JobKit

/// Reads a file from its beginning, and decompresses it if it is in the gzip format. It does not hold the file, so a
/// reader can pause between two jobs.
package final class FileContent {
    /// How many bytes of the file have been read.
    package private(set) var offset = 0
    private let stream: ZlibStream?
    private var input: ArraySlice<UInt8> = []
    /// Whether a member has begun and not ended. A file may have several in a row.
    private var isInMember = false

    package var isCompressed: Bool { stream != nil }

    package init(of file: FileSource, _ attempt: Attempt) throws {
        stream = try file.piece(at: 0, limit: 3, attempt) == [0x1F, 0x8B, 8] ? ZlibStream(.gzip) : nil
    }

    /// The next bytes. They are fewer than `limit` only at the end.
    package func next(of file: FileSource, limit: Int = FileSource.pieceBytes, _ attempt: Attempt) throws -> [UInt8] {
        func read(_ limit: Int) throws -> [UInt8] {
            let piece = try file.piece(at: offset, limit: limit, attempt)
            offset += piece.count
            return piece
        }
        guard let stream else { return try read(limit) }
        let damage = JobFailure.badContent("The gzip file \(quoted(file.path)) is damaged or cut off. Get it again")
        var bytes: [UInt8] = []
        while bytes.count < limit {
            try attempt.check()
            if input.isEmpty { input = try read(64 << 10)[...] }
            guard !input.isEmpty else {
                if isInMember { throw damage }
                break
            }
            // Tape programs pad a file with zeros.
            if !isInMember { input = input.drop { $0 == 0 } }
            guard !input.isEmpty else { continue }
            let (output, status) = stream.step(&input, limit: limit - bytes.count)
            guard status == .running || status == .ended else { throw damage }
            bytes += output
            isInMember = status == .running
            if !isInMember { stream.reset() }
        }
        return bytes
    }
}

/// Writes into a draft, and compresses with gzip if its name ends in `.gz`.
package final class ContentWriter {
    private let draft: FileDraft
    private let stream: ZlibStream?

    package static func isCompressed(_ name: String) -> Bool { name.lowercased().hasSuffix(".gz") }

    /// A name without the ending `.gz`.
    package static func contentName(_ name: String) -> String { isCompressed(name) ? String(name.dropLast(3)) : name }

    package init(_ draft: FileDraft) {
        (self.draft, stream) = (draft, Self.isCompressed(draft.target.name) ? ZlibStream(.gzip, isReading: false) : nil)
    }

    package func write(_ bytes: [UInt8], isLast: Bool = false) throws {
        guard let stream else { return try draft.write(bytes) }
        var input = bytes[...]
        while true {
            let (output, _) = stream.step(&input, limit: FileSource.pieceBytes, isLast: isLast)
            try draft.write(output)
            // zlib leaves room in the output only when it has nothing more to write.
            if output.count < FileSource.pieceBytes { return }
        }
    }
}
