import Identifiers
import ProcessEngine

/// The pages of `DifferingRows` as one table. Used by one thread.
final class DifferingTable {
    private let rows: DifferingRows
    /// The frozen ones first.
    private let pages: [any AnyRowPage]
    /// Frozen rows that are others by now, or gone.
    private let overtaken: Set<Key>
    /// Saved rows that are others by now, or gone. Those that are being saved may be among them.
    private(set) lazy var hidden = Set(self.pages.lazy.flatMap(\.replaced))
    /// By key: the number of a row's page times `stride`, and its position in it.
    private lazy var places = Dictionary(
        self.pages.indices.lazy.flatMap { self.places(onPage: $0) },
        uniquingKeysWith: { $1 }
    )

    /// More than any page has rows.
    private static let stride = 1 << 16

    init(_ rows: DifferingRows) {
        self.rows = rows
        self.pages = rows.frozen + rows.changed
        self.overtaken = rows.frozen.isEmpty ? [] : Set(rows.changed.lazy.flatMap(\.replaced))
    }

    var keys: [Key] {
        self.pages.indices.flatMap { number in self.pages[number].keys.filter { self.counts($0, number) } }
    }

    func position(of column: String) -> Int? { self.rows.position(of: column) }

    func contains(_ key: Key) -> Bool { self.places[key] != nil }

    /// All columns of a row; nil if it is not here.
    func values(of key: Key) -> [ViewValue]? { self.places[key].map(self.values) }

    /// All columns of the row that an entry stands for.
    func values(of entry: SearchEntry) -> [ViewValue] { self.values(at: ~entry.source) }

    /// The instance that a row belongs to.
    func instance(ofRow key: Key) -> Key? {
        guard let column = self.position(of: "processInstanceKey"),
            case .integer(let owner)? = self.values(of: key)?[column]
        else { return nil }
        return Key(owner)
    }

    /// For each page that has any, the rows that pass a plan's filter, in its order.
    func runs(_ plan: UnsavedPlan) -> [(page: Int, entries: [SearchEntry])] {
        self.pages.indices.compactMap { number in
            var entries = self.pages[number].entries(plan)
            if number < self.rows.frozen.count { entries.removeAll { !self.counts(Key($0.key), number) } }
            return entries.isEmpty ? nil : (number, entries)
        }
    }

    /// An entry of a page as one of the table: its source is below zero, as that of no database is.
    func placed(_ entry: SearchEntry, onPage number: Int) -> SearchEntry {
        SearchEntry(values: entry.values, key: entry.key, source: ~(number * Self.stride + entry.source))
    }

    private func values(at place: Int) -> [ViewValue] { self.pages[place / Self.stride].values(place % Self.stride) }

    private func counts(_ key: Key, _ page: Int) -> Bool {
        page >= self.rows.frozen.count || !self.overtaken.contains(key)
    }

    private func places(onPage number: Int) -> [(Key, Int)] {
        self.pages[number].keys.enumerated().compactMap {
            self.counts($1, number) ? ($1, number * Self.stride + $0) : nil
        }
    }
}
