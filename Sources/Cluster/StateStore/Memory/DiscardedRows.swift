import Dispatch
import Records

/// Frees a large number of rows on another thread, because that takes too long for the group's.
///
/// `@unchecked Sendable`: nothing else refers to the rows.
final class DiscardedRows<Element: Record>: @unchecked Sendable {
    private var rows: RowLayer<Element>?

    private init(_ rows: consuming RowLayer<Element>) { self.rows = rows }
}

extension DiscardedRows {
    /// Fewer are freed at once.
    private static var few: Int { 1_000 }

    static func discard(_ rows: consuming RowLayer<Element>) {
        guard rows.slots.count > few else { return }
        let discarded = DiscardedRows(rows)
        DispatchQueue.global(qos: .utility).async { discarded.rows = nil }
    }
}
