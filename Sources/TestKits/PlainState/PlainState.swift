package import Records
package import StateMachine

/// The simplest possible group state, as a reference implementation and for testing state machines. Rows are kept in
/// dictionaries, every scan is a full scan, and rollback restores a copy.
package final class PlainState: TransactionalState {
    /// By the number of the table, then by key.
    private typealias Content = [UInt64: [AnyHashable: any Record]]

    /// A row conflicts with the existing ones.
    package struct Misfit: StorageFailure {
        package let isOutOfSpace = false
        package let isDamage = false
        package let isMisfit = true
    }

    private var content: Content = [:]
    /// The content at the start of each open batch, oldest first; the first is the last accepted content.
    private var begins: [Content] = [[:]]
    private var committed: Content = [:]
    private var savepoint: Content?
    private var saving: (Content, StatePosition)?
    package private(set) var position = StatePosition()

    package init() {}

    /// Starts from another state's committed content.
    package init(committedBy other: PlainState) {
        content = other.committed
        begins = [other.committed]
        committed = other.committed
        position = other.position
    }

    // MARK: Rows

    package func row<Element: Record>(_ type: Element.Type, _ id: Element.ID) throws -> Element? {
        content[Element.table.number]?[id] as? Element
    }

    package func insert<Element: Record>(_ row: Element) throws {
        guard try self.row(Element.self, row.id) == nil else { throw Misfit() }
        try set(row)
    }

    package func update<Element: Record>(
        _ type: Element.Type,
        _ id: Element.ID,
        _ change: (inout Element) -> Void
    ) throws -> Bool {
        guard var row = try row(type, id) else { return false }
        change(&row)
        precondition(row.id == id, "Expected a row that keeps its key \(id), but got \(row.id)")
        try set(row)
        return true
    }

    package func remove<Element: Record>(_ type: Element.Type, _ id: Element.ID) throws {
        content[Element.table.number]?[id] = nil
    }

    private func set<Element: Record>(_ row: Element) throws {
        let values = ColumnValues(of: row)
        for index in Element.table.indexes where index.isUnique {
            let isTaken = all(Element.self).contains { other in
                guard other.id != row.id else { return false }
                let others = ColumnValues(of: other)
                // As in SQL, two nulls are not equal.
                return index.parts.allSatisfy { others[$0.column] == values[$0.column] && values[$0.column] != .null }
            }
            if isTaken { throw Misfit() }
        }
        content[Element.table.number, default: [:]][row.id] = row
    }

    /// All rows of a table, in no order.
    private func all<Element: Record>(_ type: Element.Type) -> [Element] {
        (content[Element.table.number] ?? [:]).values.compactMap { $0 as? Element }
    }

    package func scan<Element: Record>(_ scan: Scan<Element>) throws -> [Element] {
        let order = ScanOrder(scan)
        let found = all(Element.self).map { (row: $0, values: ColumnValues(of: $0)) }.filter { order.has($0.values) }
        let sorted = found.sorted { order.precedes($0.values, $1.values) }
        return sorted.prefix(scan.limit).map(\.row)
    }

    // MARK: Changes

    package var membership: [UInt8] {
        (committed[MembershipRecord.table.number]?[MembershipRecord.only] as? MembershipRecord)?.content ?? []
    }

    package var digest: StateDigest { digest(of: content) }
    package var savedDigest: StateDigest { digest(of: committed) }
    package let needsSaving = false
    package let needsSavingSoon = false

    private func digest(of content: Content) -> StateDigest {
        var sum: UInt64 = 0
        for (number, rows) in content {
            for row in rows.values {
                var writer = ByteWriter()
                writer.write(number)
                row.write(to: &writer)
                sum &+= UInt64(bitPattern: StableHash.of(writer.bytes))
            }
        }
        return StateDigest(low: sum)
    }

    package func begin() throws { begins = [content] }
    package func beginNext() throws { begins.append(content) }
    package func keep() { if begins.count > 1 { begins.removeFirst() } else { begins = [content] } }
    package func setMembership(_ bytes: [UInt8]) throws { try put(members: bytes) }
    package func setSavepoint() throws { savepoint = content }
    package func releaseSavepoint() throws { savepoint = nil }
    package func rollBackToSavepoint() throws { content = savepoint ?? begins[0] }

    package func rollback(to count: Int) throws {
        guard begins.count > count else { return }
        content = begins[count]
        begins.removeSubrange(max(1, count)...)
    }

    package func beginSaving(_ position: StatePosition) throws {
        begins = [content]
        saving = (content, position)
    }

    package func endSaving() throws {
        guard let saved = saving else { return }
        saving = nil
        (committed, position) = saved
    }

    /// Behaves as if the save had failed.
    package func giveUpSaving() { saving = nil }
}
