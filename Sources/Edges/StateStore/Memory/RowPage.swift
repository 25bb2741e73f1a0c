import Identifiers
import ProcessEngine
import Records
import Synchronization

/// The committed rows of some neighbouring places of a layer, copied for searches. It never changes, so searches share
/// it until one of these rows does (decision 213).
protocol AnyRowPage: AnyObject, Sendable {
    /// Of the rows, by position.
    var keys: [Key] { get }
    /// Rows below the layer that are others by now, or gone.
    var replaced: [Key] { get }

    /// The rows that pass a plan's filter, in its order. Their source is their position here.
    func entries(_ plan: UnsavedPlan) -> [SearchEntry]

    /// All columns of a row.
    func values(_ position: Int) -> [ViewValue]
}

final class RowPage<Element: Record>: AnyRowPage {
    private struct Content {
        /// They never change. But fields can only be visited as if they might, and to copy each row for that takes
        /// longer than the visit.
        var rows: [Element]
        /// Of the latest searches, the newest last: lists on screens ask the same again and again.
        var answers: [(plan: UnsavedPlan, entries: [SearchEntry])] = []
    }

    static var places: Int { 32 }
    private static var answerLimit: Int { 4 }

    let keys: [Key]
    let replaced: [Key]
    private let content: Mutex<Content>

    init(rows: consuming [Element], keys: [Key], replaced: [Key]) {
        (self.keys, self.replaced) = (keys, replaced)
        self.content = Mutex(Content(rows: rows))
    }

    @_specialize(where Element == ProcessInstanceRecord)
    func entries(_ plan: UnsavedPlan) -> [SearchEntry] {
        content.withLock { content in
            if let known = content.answers.first(where: { $0.plan == plan }) { return known.entries }
            var look = RowLook(columns: plan.columnCount)
            var entries: [SearchEntry] = []
            for position in content.rows.indices {
                look.begin(plan.wanted)
                content.rows[position].fields(&look)
                if let entry = plan.entry(look.values, source: position) { entries.append(entry) }
            }
            entries.sort(by: plan.order.precedes)
            if content.answers.count == Self.answerLimit { content.answers.removeFirst() }
            content.answers.append((plan, entries))
            return entries
        }
    }

    @_specialize(where Element == ProcessInstanceRecord)
    func values(_ position: Int) -> [ViewValue] {
        var collector = ValueCollector()
        content.withLock { $0.rows[position].fields(&collector) }
        return collector.values.map(ViewValue.init)
    }
}

/// What open batches have changed in a layer.
struct OpenRows<Element: Record> {
    /// The point at which the oldest of them began.
    let since: UInt64
    /// By place, rows as they were before; nil where there was none.
    let committed: [Int: Element?]
}

extension RowLayer {
    /// All rows as they are committed. A page is kept for the next call unless an open batch has changed a row of it:
    /// nothing here changes when that batch is committed.
    @inline(__always)
    mutating func allPages(_ open: OpenRows<Element>) -> [any AnyRowPage] {
        let size = RowPage<Element>.places
        pages += repeatElement(nil, count: (slots.count + size - 1) / size - pages.count)
        return pages.indices.map { number in
            if let known = pages[number] { return known }
            let places = number * size..<min(slots.count, (number + 1) * size)
            let page = copy(places, open)
            if places.allSatisfy({ slots[$0].notedAt < open.since }) { pages[number] = page }
            return page
        }
    }

    /// One row as it is committed; no page if the layer knows nothing of it.
    func page(of id: Element.ID, _ open: OpenRows<Element>) -> [any AnyRowPage] {
        places[id].map { [copy($0..<$0 + 1, open)] } ?? []
    }

    @inline(__always)
    private func copy(_ places: Range<Int>, _ open: OpenRows<Element>) -> RowPage<Element> {
        var (copies, keys, replaced) = ([Element](), [Key](), [Key]())
        for place in places where slots[place].isUsed {
            let key = Key(slots[place].id.number)
            if slots[place].isStored { replaced.append(key) }
            guard let row = (slots[place].notedAt >= open.since ? open.committed[place] : nil) ?? rows[place] else {
                continue
            }
            if copies.isEmpty { copies.reserveCapacity(places.upperBound - place) }
            copies.append(row)
            keys.append(key)
        }
        return RowPage(rows: copies, keys: keys, replaced: replaced)
    }
}
