import JobKit
import Rows
import Synchronization

/// Where a runner has stopped reading files, so that a loop's next page costs no more than its first. Without a
/// bookmark, as after a restart, the runner reads the file from its beginning once.
final class RowBookmarks: JobResource {
    private static let limit = 64
    /// A workbook keeps its file open and its texts in memory.
    private static let workbookLimit = 4

    /// The oldest first. The subject says which state of which file is read, and how.
    private let all = Mutex<[(subject: String, rows: RowSource)]>([])

    init(_ allowances: Allowances) {}

    /// The one that is nearest before a row.
    func take(_ subject: String, before position: Int) -> RowSource? {
        all.withLock { all in
            let fitting = all.indices.filter { all[$0].subject == subject && all[$0].rows.position <= position }
            return fitting.max { all[$0].rows.position < all[$1].rows.position }.map { all.remove(at: $0).rows }
        }
    }

    func keep(_ rows: RowSource, subject: String) {
        rows.suspend()
        all.withLock { all in
            all = all.suffix(Self.limit - 1) + [(subject, rows)]
            let heavy = all.indices.filter { all[$0].rows.isHeavy }
            if heavy.count > Self.workbookLimit { all.remove(at: heavy[0]) }
        }
    }
}
