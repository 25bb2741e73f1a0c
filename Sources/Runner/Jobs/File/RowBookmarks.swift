import JSON
import JobKit
import Synchronization

/// The rows of a file, as far as they have been read. It holds no descriptor, so it may wait for its next page.
///
/// Unchecked: whoever has taken it from the `RowBookmarks` has it alone.
final class OpenRows: @unchecked Sendable {
    private static let pieceBytes = 16 << 10

    /// Says which state of which file is read, and how.
    let subject: String
    /// How many rows have been handed out.
    private(set) var position = 0
    private var reader: any RowReader
    private let converter: TextConverter
    private var offset = 0
    private var isOver = false
    private var waiting: ArraySlice<JSONValue> = []

    init(_ with: JobArguments, subject: String) throws {
        self.subject = subject
        reader = try RowFormat(with, path: "path").makeReader()
        converter = try TextConverter(with.text("encoding"), isReading: true)
    }

    /// Nil behind the last one.
    func next(in file: FileSource, _ attempt: Attempt) throws -> JSONValue? {
        while waiting.isEmpty, !isOver {
            let piece = try file.piece(at: offset, limit: Self.pieceBytes, attempt)
            (offset, isOver) = (offset + piece.count, piece.isEmpty)
            waiting = try reader.read(converter.convert(piece, isLast: isOver), isLast: isOver)[...]
        }
        if !waiting.isEmpty { position += 1 }
        return waiting.popFirst()
    }
}

/// Where a runner has stopped reading files, so that the next page costs no more than the first. Without a bookmark, as
/// after a restart, it reads the file from its beginning once.
final class RowBookmarks: JobResource {
    private static let limit = 64

    /// The oldest first.
    private let all = Mutex<[OpenRows]>([])

    init(_ allowances: Allowances) {}

    /// The one that is nearest before a row.
    func take(_ subject: String, before position: Int) -> OpenRows? {
        all.withLock { all in
            let fitting = all.indices.filter { all[$0].subject == subject && all[$0].position <= position }
            return fitting.max { all[$0].position < all[$1].position }.map { all.remove(at: $0) }
        }
    }

    func keep(_ rows: OpenRows) { all.withLock { $0 = $0.suffix(Self.limit - 1) + [rows] } }
}
