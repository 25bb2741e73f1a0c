/// A value to look for in an index. Texts are equal if their bytes are.
public enum IndexValue: Hashable, Sendable, ExpressibleByStringLiteral, ExpressibleByIntegerLiteral {
    case integer(Int64)
    case text(String)

    public init(stringLiteral text: String) { self = .text(text) }
    public init(integerLiteral number: Int64) { self = .integer(number) }

    public static func == (left: IndexValue, right: IndexValue) -> Bool {
        switch (left, right) {
        case (.integer(let left), .integer(let right)): left == right
        case (.text(let left), .text(let right)): left.hasSameBytes(as: right)
        case (.integer, .text), (.text, .integer): false
        }
    }

    public func hash(into hasher: inout Hasher) {
        switch self {
        case .integer(let number): hasher.combine(number)
        case .text(let text): text.hashBytes(into: &hasher)
        }
    }
}

/// Which rows of an index are wanted, in its order.
public struct Scan<Element: Record>: Sendable {
    public let index: Index?
    /// Values of the index's first parts.
    public let prefix: [IndexValue]
    /// Only rows with greater keys; the prefix names all parts then.
    public let after: Element.ID?
    /// An inclusive upper bound for the part after the prefix, which must hold ascending integers.
    public let through: Int64?
    /// Whether the order is reversed.
    public let isReversed: Bool
    public let limit: Int

    package init(
        index: Index? = nil,
        prefix: [IndexValue] = [],
        after: Element.ID? = nil,
        through: Int64? = nil,
        isReversed: Bool = false,
        limit: Int = .max
    ) {
        self.index = index
        self.prefix = prefix
        self.after = after
        self.through = through
        self.isReversed = isReversed
        self.limit = limit
    }
}

/// The rows of replicated tables. Every read shows all earlier changes.
///
/// Implementations throw only when the storage fails, or when a row to insert already exists. All results are in a
/// fixed order.
public protocol RecordStore: AnyObject {
    func row<Element: Record>(_ type: Element.Type, _ id: Element.ID) throws -> Element?
    func insert<Element: Record>(_ row: Element) throws
    /// Changes a row, which keeps its key. Nothing is written if it stays the same. `change` must access only the row.
    ///
    /// - Returns: whether the row exists.
    func update<Element: Record>(_ type: Element.Type, _ id: Element.ID, _ change: (inout Element) -> Void) throws
        -> Bool
    /// Removes a row if it is there.
    func remove<Element: Record>(_ type: Element.Type, _ id: Element.ID) throws
    func scan<Element: Record>(_ scan: Scan<Element>) throws -> [Element]
}

extension RecordStore {
    /// The rows of one table.
    public func rows<Element: Record>(_ type: Element.Type) -> Rows<Element> { Rows(store: self) }
}

/// The rows of one table of a store.
public struct Rows<Element: Record> {
    @usableFromInline let store: any RecordStore

    init(store: any RecordStore) { self.store = store }

    public func get(_ id: Element.ID) throws -> Element? { try self.store.row(Element.self, id) }

    public func insert(_ row: Element) throws { try self.store.insert(row) }

    /// Inserts a row, or replaces the one with its key.
    public func put(_ row: Element) throws {
        if try !self.update(row.id, { $0 = row }) { try self.store.insert(row) }
    }

    /// Changes a row. A missing row is ignored, since it may have left the state with its owner.
    ///
    /// - Returns: whether it exists.
    @discardableResult
    public func update(_ id: Element.ID, _ change: (inout Element) -> Void) throws -> Bool {
        try self.store.update(Element.self, id, change)
    }

    public func remove(_ id: Element.ID) throws { try self.store.remove(Element.self, id) }

    /// Rows with these values in the first parts of an index, in its order; all of them by default.
    public func scan(
        _ index: Index,
        _ prefix: [IndexValue] = [],
        after: Element.ID? = nil,
        isReversed: Bool = false,
        limit: Int = .max
    ) throws -> [Element] {
        precondition(
            prefix.count <= index.parts.count && (after == nil || prefix.count == index.parts.count),
            "Expected values of the first parts of \(index.name), but got \(prefix.count)"
        )
        return try self.store.scan(
            Scan(index: index, prefix: prefix, after: after, isReversed: isReversed, limit: max(0, limit))
        )
    }

    /// Rows by key.
    public func scan(after: Element.ID? = nil, isReversed: Bool = false, limit: Int) throws -> [Element] {
        try self.store.scan(Scan(index: nil, prefix: [], after: after, isReversed: isReversed, limit: max(0, limit)))
    }
}
