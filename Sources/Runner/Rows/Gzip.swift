import CZlib
package import JobKit

/// A zlib stream in the gzip format (RFC 1952).
private final class GzipStream {
    private static let windowBits: Int32 = 15 + 16

    /// zlib keeps the address of its stream.
    let pointer = UnsafeMutablePointer<z_stream>.allocate(capacity: 1)
    private let isReading: Bool

    init(isReading: Bool) throws {
        self.isReading = isReading
        pointer.initialize(to: z_stream())
        let (bits, size) = (Self.windowBits, Int32(MemoryLayout<z_stream>.size))
        let status =
            isReading
            ? inflateInit2_(pointer, bits, ZLIB_VERSION, size)
            : deflateInit2_(pointer, Z_DEFAULT_COMPRESSION, Z_DEFLATED, bits, 8, Z_DEFAULT_STRATEGY, ZLIB_VERSION, size)
        guard status == Z_OK else { throw JobFailure("FILE", "there is not enough memory") }
    }

    deinit {
        _ = isReading ? inflateEnd(pointer) : deflateEnd(pointer)
        pointer.deallocate()
    }

    /// Calls zlib once, and removes from the input what it has used.
    func step(_ input: inout ArraySlice<UInt8>, limit: Int, flush: Int32) -> (output: [UInt8], status: Int32) {
        var output = [UInt8](repeating: 0, count: limit)
        let status = input.withUnsafeBufferPointer { input in
            output.withUnsafeMutableBufferPointer { output in
                pointer.pointee.next_in = UnsafeMutablePointer(mutating: input.baseAddress)
                (pointer.pointee.avail_in, pointer.pointee.avail_out) = (UInt32(input.count), UInt32(limit))
                pointer.pointee.next_out = output.baseAddress
                return isReading ? inflate(pointer, flush) : deflate(pointer, flush)
            }
        }
        input = input.suffix(Int(pointer.pointee.avail_in))
        output.removeLast(Int(pointer.pointee.avail_out))
        return (output, status)
    }
}

/// Reads a file from its beginning, and decompresses it if it is in the gzip format. It does not hold the file, so a
/// reader can pause between two jobs.
package final class FileContent {
    /// How many bytes of the file have been read.
    package private(set) var offset = 0
    private let stream: GzipStream?
    private var input: ArraySlice<UInt8> = []
    /// Whether a member has begun and not ended. A file may have several in a row.
    private var isInMember = false

    package var isCompressed: Bool { stream != nil }

    package init(of file: FileSource, _ attempt: Attempt) throws {
        stream = try file.piece(at: 0, limit: 3, attempt) == [0x1F, 0x8B, 8] ? GzipStream(isReading: true) : nil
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
            let (output, status) = stream.step(&input, limit: limit - bytes.count, flush: Z_NO_FLUSH)
            guard status == Z_OK || status == Z_STREAM_END else { throw damage }
            bytes += output
            isInMember = status == Z_OK
            if !isInMember { inflateReset(stream.pointer) }
        }
        return bytes
    }
}

/// Writes into a draft, and compresses with gzip if its name ends in `.gz`.
package final class ContentWriter {
    private let draft: FileDraft
    private let stream: GzipStream?

    package static func isCompressed(_ name: String) -> Bool { name.lowercased().hasSuffix(".gz") }

    /// A name without the ending `.gz`.
    package static func contentName(_ name: String) -> String { isCompressed(name) ? String(name.dropLast(3)) : name }

    package init(_ draft: FileDraft) throws {
        (self.draft, stream) = (draft, Self.isCompressed(draft.target.name) ? try GzipStream(isReading: false) : nil)
    }

    package func write(_ bytes: [UInt8], isLast: Bool = false) throws {
        guard let stream else { return try draft.write(bytes) }
        var input = bytes[...]
        while true {
            let (output, _) = stream.step(&input, limit: FileSource.pieceBytes, flush: isLast ? Z_FINISH : Z_NO_FLUSH)
            try draft.write(output)
            // zlib leaves room in the output only when it has nothing more to write.
            if output.count < FileSource.pieceBytes { return }
        }
    }
}
