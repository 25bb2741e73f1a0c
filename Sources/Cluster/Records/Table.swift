/// The declaration of a replicated table, apart from its columns, which follow from the record's fields. There is one
/// for each record type.
public final class Table: Sendable {
    /// The entity whose end removes the table's rows.
    public enum Owner: Hashable, Sendable {
        /// Only events remove rows.
        case none
        /// When an ended process instance moves to the history, its rows move along: those with its key in this column.
        case processInstance(column: String)
        /// Rows belong to the element instance in this column, and should be deleted when it ends. Leftovers are
        /// deleted with the process instance, and are not archived.
        case elementInstance(column: String)

        public var isInstance: Bool { if case .processInstance = self { true } else { false } }
    }

    /// Identifies the table in the digest. It never changes, and is not reused.
    public let number: UInt64
    public let name: String
    /// The columns of the key. A key that is one integer is the row id, so that keys that grow only append.
    public let key: [String]
    public let owner: Owner
    public let indexes: [Index]
    /// The feature level that added it. It is empty until the cluster has that level.
    public let since: UInt32

    public init(
        number: UInt64,
        name: String,
        key: [String],
        owner: Owner = .none,
        indexes: [Index] = [],
        since: UInt32 = 1
    ) {
        self.number = number
        self.name = name
        self.key = key
        self.owner = owner
        self.indexes = indexes
        self.since = since
    }
}

/// An index of a table: rows in the order of some columns, and of the key within.
public struct Index: Hashable, Sendable {
    public struct Part: Hashable, Sendable, ExpressibleByStringLiteral {
        public let column: String
        public let isDescending: Bool

        public init(stringLiteral column: String) {
            self.column = column
            self.isDescending = false
        }

        private init(_ column: String, isDescending: Bool) {
            self.column = column
            self.isDescending = isDescending
        }

        public static func descending(_ column: String) -> Part { Part(column, isDescending: true) }
    }

    /// Which rows an index has.
    public enum Condition: Hashable, Sendable {
        case equals(String, Int64)
        case isOneOf(String, [Int64])
        case isBelow(String, Int64)
        case isPresent(String)
        case isAbsent(String)
        indirect case both(Condition, Condition)
    }

    public let name: String
    public let parts: [Part]
    public let isUnique: Bool
    public let condition: Condition?
    /// Whether searches need it, so that the history has it too.
    public let servesSearches: Bool
    /// How many leading parts hold keys that are older than the row, so none is greater than the row's own key. A scan
    /// for the rows of something new can then skip the saved rows.
    public let olderParts: Int

    public init(
        _ name: String,
        _ parts: [Part],
        isUnique: Bool = false,
        where condition: Condition? = nil,
        servesSearches: Bool = false,
        olderParts: Int = 0
    ) {
        self.name = name
        self.parts = parts
        self.isUnique = isUnique
        self.condition = condition
        self.servesSearches = servesSearches
        self.olderParts = olderParts
    }
}

extension Table {
    /// The order in which the rows of one owner lie together; nil for rows that have none.
    public var ownerIndex: Index? {
        let column: String
        switch owner {
        case .none: return nil
        case .processInstance(let name), .elementInstance(let name): column = name
        }
        if key[0] == column { return .ofKey([column]) }
        let index = indexes.first { $0.parts[0].column == column && !$0.parts[0].isDescending }
        guard let index else { preconditionFailure("Expected an index of \(name) that begins with \(column)") }
        return index
    }
}

extension Index {
    /// The order of a table's own key, by its first columns: no index is made for it.
    public static func ofKey(_ columns: [String]) -> Index {
        Index("", columns.map { Part(stringLiteral: $0) })
    }
}
