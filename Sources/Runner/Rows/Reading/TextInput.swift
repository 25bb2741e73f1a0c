package import JobKit

/// The text of a file or a string, piece by piece, in UTF-8. A gzip file is decompressed.
package final class TextInput {
    /// The file to read from. A reader that waits for a loop's next page holds none.
    var access: (file: FileSource, attempt: Attempt)?
    let encoding: TextEncoding
    /// How many bytes of the source have been read.
    private(set) var offset = 0
    private var isOver = false
    private let converter: TextConverter?
    private let content: [UInt8]
    private let file: FileContent?
    private let pieceBytes: Int
    /// Pieces that `prefix` has read ahead.
    private var waiting: [[UInt8]] = []

    package init(_ file: FileSource, encoding named: String?, _ attempt: Attempt) throws {
        encoding = try TextEncoding(of: file, named: named, attempt)
        converter = encoding.isCheckedUTF8 ? nil : try TextConverter(encoding.name, isReading: true)
        (content, pieceBytes) = ([], 64 << 10)
        access = (file, attempt)
        self.file = try FileContent(of: file, attempt)
        if encoding.markBytes > 0 { _ = try self.file?.next(of: file, limit: encoding.markBytes, attempt) }
    }

    /// - Parameter content: valid UTF-8.
    init(_ content: [UInt8], pieceBytes: Int = 64 << 10) {
        (self.content, self.pieceBytes, encoding, converter, file) = (content, pieceBytes, .utf8, nil, nil)
        offset = content.starts(with: TextEncoding.utf8Mark) ? TextEncoding.utf8Mark.count : 0
    }

    /// Nil at the end. A piece may be empty, and may end within a character.
    package func next() throws -> [UInt8]? { waiting.isEmpty ? try read() : waiting.removeFirst() }

    /// The beginning of the text, which stays unread.
    func prefix(_ limit: Int) throws -> [UInt8] {
        var bytes = Array(waiting.joined())
        while bytes.count < limit, let piece = try read() { bytes += piece }
        waiting =
            bytes.count <= pieceBytes
            ? [bytes]
            : stride(from: 0, to: bytes.count, by: pieceBytes).map {
                Array(bytes[$0...].prefix(pieceBytes))
            }
        return Array(bytes.prefix(limit))
    }

    private func read() throws -> [UInt8]? {
        guard !isOver else { return nil }
        let piece: [UInt8]
        if let access, let file {
            piece = try file.next(of: access.file, limit: pieceBytes, access.attempt)
        } else {
            piece = Array(content.dropFirst(offset).prefix(pieceBytes))
        }
        (offset, isOver) = (file?.offset ?? offset + piece.count, piece.isEmpty)
        return try converter?.convert(piece, isLast: isOver) ?? piece
    }
}

/// The encoding of a file. A byte order mark decides; then the name that was given; then the content.
struct TextEncoding {
    static let utf8 = TextEncoding(name: "UTF-8", isCheckedUTF8: true)
    static let utf8Mark: [UInt8] = [0xEF, 0xBB, 0xBF]

    private static let marks: [(name: String, bytes: [UInt8])] = [
        ("UTF-8", utf8Mark), ("UTF-32LE", [0xFF, 0xFE, 0, 0]), ("UTF-32BE", [0, 0, 0xFE, 0xFF]),
        ("UTF-16LE", [0xFF, 0xFE]), ("UTF-16BE", [0xFE, 0xFF]),
    ]

    var name: String
    var markBytes = 0
    /// Whether the whole file is known to be valid UTF-8, and so needs no conversion.
    var isCheckedUTF8 = false
}

extension TextEncoding {
    init(of file: FileSource, named: String?, _ attempt: Attempt) throws {
        let start = try FileContent(of: file, attempt).next(of: file, limit: 256, attempt)
        if let mark = Self.marks.first(where: { start.starts(with: $0.bytes) }) {
            self.init(name: mark.name, markBytes: mark.bytes.count)
        } else if let name = named ?? Self.unmarkedUTF16(start) {
            self.init(name: name)
        } else {
            let census = try UTF8Census(of: file, attempt)
            guard let fault = census.firstFault else {
                self = .utf8
                return
            }
            // Reading a damaged UTF-8 file as windows-1252 would silently garble all of its other accents.
            guard census.sequences <= census.faults, !start.contains(0) else {
                throw JobFailure.badContent(
                    "\(quoted(file.path)) mixes encodings or is not text: byte \(fault + 1) is not UTF-8. "
                        + "Repair the file, or name its 'encoding'"
                )
            }
            self.init(name: Self.declaredByXML(start) ?? "windows-1252")
        }
    }

    /// Mostly ASCII text in UTF-16 has a zero in every other byte.
    private static func unmarkedUTF16(_ start: [UInt8]) -> String? {
        guard start.count >= 4 else { return nil }
        let zeros = [0, 1].map { first in stride(from: first, to: start.count, by: 2).count { start[$0] == 0 } }
        guard zeros.min() == 0, 3 * (zeros[0] + zeros[1]) > start.count else { return nil }
        return zeros[0] == 0 ? "UTF-16LE" : "UTF-16BE"
    }

    private static func declaredByXML(_ start: [UInt8]) -> String? {
        guard start.starts(with: "<?xml".utf8) else { return nil }
        let words = start.prefix { $0 != UInt8(ascii: ">") }.split { " =\"'".utf8.contains($0) }
        return words.drop { !$0.elementsEqual("encoding".utf8) }.dropFirst().first.map {
            String(decoding: $0, as: UTF8.self)
        }
    }
}

/// Counts the valid multibyte sequences and the invalid bytes of a file.
private struct UTF8Census {
    /// After so many faults the rest of a file cannot change the verdict much.
    private static let faultLimit = 1_000

    private(set) var sequences = 0
    private(set) var faults = 0
    private(set) var firstFault: Int?

    init(of file: FileSource, _ attempt: Attempt) throws {
        let content = try FileContent(of: file, attempt)
        var (offset, rest, isLast) = (0, [UInt8](), false)
        while faults < Self.faultLimit, !isLast {
            let piece = try content.next(of: file, attempt)
            let bytes = rest.isEmpty ? piece : rest + piece
            isLast = piece.isEmpty
            let judged = bytes.withUnsafeBufferPointer { count($0, at: offset, isLast: isLast) }
            (offset, rest) = (offset + judged, Array(bytes[judged...]))
        }
    }

    /// - Returns: how many bytes were judged; a sequence that the piece may cut is left for the next one.
    private mutating func count(_ bytes: ByteSpan, at offset: Int, isLast: Bool) -> Int {
        let (raw, end) = (UnsafeRawBufferPointer(bytes), isLast ? bytes.count : bytes.count - 3)
        var index = 0
        while index < end {
            if index + 8 <= end, raw.loadUnaligned(fromByteOffset: index, as: UInt64.self) & 0x8080_8080_8080_8080 == 0
            {
                index += 8
            } else if bytes[index] < 0x80 {
                index += 1
            } else if let size = Self.sequenceSize(bytes, at: index) {
                (sequences, index) = (sequences + 1, index + size)
            } else {
                (faults, firstFault, index) = (faults + 1, firstFault ?? offset + index, index + 1)
            }
        }
        return index
    }

    /// RFC 3629, section 4.
    private static func sequenceSize(_ bytes: ByteSpan, at index: Int) -> Int? {
        let lead = bytes[index]
        let size = lead < 0xE0 ? 2 : lead < 0xF0 ? 3 : 4
        guard lead >= 0xC2, lead <= 0xF4, index + size <= bytes.count else { return nil }
        let lowest: UInt8 = lead == 0xE0 ? 0xA0 : lead == 0xF0 ? 0x90 : 0x80
        let highest: UInt8 = lead == 0xED ? 0x9F : lead == 0xF4 ? 0x8F : 0xBF
        guard bytes[index + 1] >= lowest, bytes[index + 1] <= highest else { return nil }
        return (2..<size).allSatisfy { bytes[index + $0] & 0xC0 == 0x80 } ? size : nil
    }
}
