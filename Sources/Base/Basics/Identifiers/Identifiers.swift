// These types are public and frozen, although only this project uses them, because release builds inline and specialise
// only public declarations across modules (`docs/internals/storage.md`).

/// Identifies a server of the cluster. Never reused: a node whose disk was lost comes back under a new identifier.
@frozen
public struct NodeID: RawRepresentable, Hashable, Comparable, Sendable {
    public let rawValue: UInt64

    @inlinable public init(rawValue: UInt64) { self.rawValue = rawValue }
    @inlinable public init(_ rawValue: UInt64) { self.rawValue = rawValue }

    @inlinable public static func < (left: NodeID, right: NodeID) -> Bool { left.rawValue < right.rawValue }
}

/// Identifies a replication group. Group 0 holds cluster state, groups from 1 on hold process instances.
@frozen
public struct GroupID: RawRepresentable, Hashable, Comparable, Sendable {
    public let rawValue: UInt32

    @inlinable public init(rawValue: UInt32) { self.rawValue = rawValue }
    @inlinable public init(_ rawValue: UInt32) { self.rawValue = rawValue }

    /// The group of cluster state: members, definitions, alarms, tenants.
    @inlinable public static var cluster: GroupID { GroupID(0) }

    @inlinable public static func < (left: GroupID, right: GroupID) -> Bool { left.rawValue < right.rawValue }
}

/// Distinguishes a group from an earlier, deleted one with the same ID, so that the old one's entries and messages are
/// never mistaken for its own.
@frozen
public struct IncarnationID: RawRepresentable, Hashable, Sendable {
    public let rawValue: UInt64

    @inlinable public init(rawValue: UInt64) { self.rawValue = rawValue }
    @inlinable public init(_ rawValue: UInt64) { self.rawValue = rawValue }
}

/// A period of leadership (Raft paper, section 5.1). Zero before the first election.
@frozen
public struct Term: RawRepresentable, Hashable, Comparable, Sendable {
    public let rawValue: UInt64

    @inlinable public init(rawValue: UInt64) { self.rawValue = rawValue }
    @inlinable public init(_ rawValue: UInt64) { self.rawValue = rawValue }

    @inlinable public static var zero: Term { Term(0) }

    @inlinable public static func < (left: Term, right: Term) -> Bool { left.rawValue < right.rawValue }
}

/// The position of an entry in a group's log, counted from 1; zero means "before the first entry".
@frozen
public struct LogIndex: RawRepresentable, Hashable, Comparable, Sendable {
    public let rawValue: UInt64

    @inlinable public init(rawValue: UInt64) { self.rawValue = rawValue }
    @inlinable public init(_ rawValue: UInt64) { self.rawValue = rawValue }

    @inlinable public static var zero: LogIndex { LogIndex(0) }
    /// Beyond every entry there will ever be.
    @inlinable public static var max: LogIndex { LogIndex(.max) }

    /// The index after this one.
    @inlinable public var next: LogIndex { LogIndex(rawValue + 1) }
    /// The index before this one; zero stays zero.
    @inlinable public var previous: LogIndex { LogIndex(rawValue == 0 ? 0 : rawValue - 1) }

    @inlinable public static func + (index: LogIndex, count: Int) -> LogIndex {
        LogIndex(index.rawValue + UInt64(count))
    }

    /// How many entries lie in `other..<self`; zero when there are none.
    @inlinable
    public func distance(from other: LogIndex) -> Int {
        rawValue > other.rawValue ? Int(rawValue - other.rawValue) : 0
    }

    @inlinable public static func < (left: LogIndex, right: LogIndex) -> Bool { left.rawValue < right.rawValue }
}

// MARK: Literals

extension GroupID: ExpressibleByIntegerLiteral {
    @inlinable public init(integerLiteral value: UInt32) { self.init(value) }
}

extension Term: ExpressibleByIntegerLiteral {
    @inlinable public init(integerLiteral value: UInt64) { self.init(value) }
}

extension LogIndex: ExpressibleByIntegerLiteral {
    @inlinable public init(integerLiteral value: UInt64) { self.init(value) }
}

// MARK: Descriptions

extension NodeID: CustomStringConvertible { public var description: String { String(rawValue) } }
extension GroupID: CustomStringConvertible { public var description: String { String(rawValue) } }
extension IncarnationID: CustomStringConvertible { public var description: String { String(rawValue) } }
extension Term: CustomStringConvertible { public var description: String { String(rawValue) } }
extension LogIndex: CustomStringConvertible { public var description: String { String(rawValue) } }
