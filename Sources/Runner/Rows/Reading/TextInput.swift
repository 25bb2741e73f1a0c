import Basics
package import JobKit

/// The text of a file or a string, piece by piece, in UTF-8. A gzip file is decompressed.
package final class TextInput {
    /// The file to read from. A reader that waits for a loop's next page holds none.
    var access: (file: FileSource, attempt: Attempt)?
    /// How many bytes of the source have been read.
    private(set) var offset = 0
    /// Nil for a string.
    private var decoder: TextDecoder?
    private let named: String?
    /// For UTF-8. While a code page is named and all text so far is ASCII, it reads along, and may take over.
    private var spare: TextDecoder?
    private var undecided: [UInt8] = []
    private var isOverruled = false
    private var isOver = false
    private let content: [UInt8]
    private let file: FileContent?
    private let pieceBytes: Int
    /// Pieces that `prefix` has read ahead.
    private var waiting: [[UInt8]] = []

    var encoding: String? { decoder?.encoding }
    var hasMark: Bool { decoder?.hasMark == true }

    package init(_ file: FileSource, encoding named: String?, _ attempt: Attempt) throws {
        let start = try FileContent(of: file, attempt).next(of: file, limit: 256, attempt)
        do {
            decoder = try TextDecoder(start: start, named: named, declared: EncodingLabel.ofXML(start))
        } catch {
            throw JobFailure(error, in: file.path)
        }
        (self.named, content, pieceBytes) = (named, [], 64 << 10)
        access = (file, attempt)
        self.file = try FileContent(of: file, attempt)
        let isCodePage = ["CP125", "CP85", "CP437", "ISO-8859", "ISO8859"].contains { encoding?.hasPrefix($0) == true }
        if named != nil, isCodePage { spare = try? TextDecoder(start: [], named: "UTF-8") }
    }

    /// - Parameter content: valid UTF-8.
    init(_ content: [UInt8], pieceBytes: Int = 64 << 10) {
        (self.content, self.pieceBytes, named, file) = (content, pieceBytes, nil, nil)
        offset = content.starts(with: TextDecoder.byteOrderMark) ? TextDecoder.byteOrderMark.count : 0
    }

    /// The same text from its beginning.
    func restarted() throws -> TextInput {
        try access.map { try TextInput($0.file, encoding: named, $0.attempt) } ?? TextInput(content)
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
        do {
            let bytes = spare == nil ? piece : settleEncoding(by: piece)
            return try decoder?.decode(bytes, isLast: isOver) ?? bytes
        } catch {
            guard isOverruled else { throw JobFailure(error, in: access?.file.path) }
            throw JobFailure.badContent("\(error), although earlier lines are. Have the file saved in one encoding")
        }
    }

    /// A code page takes any bytes, so UTF-8 without a mark would silently turn `ü` into `Ã¼`. The first piece that is
    /// not ASCII decides.
    ///
    /// - Returns: the bytes for the decoder.
    private func settleEncoding(by piece: [UInt8]) -> [UInt8] {
        let (before, bytes) = (spare, undecided + piece)
        var trial = before
        let text: [UInt8]? = try? trial?.decode(bytes, isLast: isOver)
        let leads = (text ?? []).filter { $0 >= 0xC0 }
        (spare, undecided) = (nil, [])
        if let text, leads.isEmpty {
            // The piece may end within its only other character.
            (spare, undecided) = (before, Array(bytes.dropFirst(text.count)))
            _ = try? spare?.decode(text, isLast: false)
            return text
        }
        // A few other pairs may be chance, like `ß…`. These bytes begin Latin letters, signs and punctuation.
        isOverruled = leads.count > 3 || leads.contains { $0 == 0xC2 || $0 == 0xC3 || $0 == 0xC5 || $0 == 0xE2 }
        if isOverruled { decoder = before }
        return bytes
    }
}
