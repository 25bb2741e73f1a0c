// Both kinds of time are milliseconds since 1970, by different clocks: none is taken for the other, and what turns one
// into the other stands here. A duration is a bare number of milliseconds.

/// The time of a group: the same for all its replicas, it moves on with their log and never goes back. What is due or
/// has happened in the state goes by it.
@frozen
public struct GroupTime: RawRepresentable, Hashable, Comparable, Sendable {
    public let rawValue: Int64

    @inlinable public init(rawValue: Int64) { self.rawValue = rawValue }
    @inlinable public init(_ rawValue: Int64) { self.rawValue = rawValue }

    /// What a leader that knows nothing but its clock takes the group's time to be. Where the group is ahead of that,
    /// its time stands still.
    @inlinable public init(by clock: WallTime) { self.init(clock.rawValue) }

    @inlinable public static var min: GroupTime { GroupTime(.min) }
    @inlinable public static var max: GroupTime { GroupTime(.max) }

    /// So many milliseconds later; `max` where that is out of range.
    @inlinable
    public func later(by milliseconds: Int64) -> GroupTime {
        let (sum, isOverflow) = rawValue.addingReportingOverflow(milliseconds)
        return isOverflow ? .max : GroupTime(sum)
    }

    @inlinable public static func + (time: GroupTime, milliseconds: Int64) -> GroupTime {
        GroupTime(time.rawValue + milliseconds)
    }

    /// The milliseconds from the second to the first.
    @inlinable public static func - (left: GroupTime, right: GroupTime) -> Int64 { left.rawValue - right.rawValue }
    @inlinable public static func < (left: GroupTime, right: GroupTime) -> Bool { left.rawValue < right.rawValue }
}

/// What a node takes the time to be. Nodes differ, and with another start or another leader it may jump.
@frozen
public struct WallTime: RawRepresentable, Hashable, Comparable, Sendable {
    public let rawValue: Int64

    @inlinable public init(rawValue: Int64) { self.rawValue = rawValue }
    @inlinable public init(_ rawValue: Int64) { self.rawValue = rawValue }

    /// When a leader's clock gets to a time of its group.
    @inlinable public init(reaching time: GroupTime) { self.init(time.rawValue) }

    @inlinable public static var min: WallTime { WallTime(.min) }
    @inlinable public static var max: WallTime { WallTime(.max) }

    @inlinable public static func + (time: WallTime, milliseconds: Int64) -> WallTime {
        WallTime(time.rawValue + milliseconds)
    }

    /// The milliseconds from the second to the first.
    @inlinable public static func - (left: WallTime, right: WallTime) -> Int64 { left.rawValue - right.rawValue }
    @inlinable public static func < (left: WallTime, right: WallTime) -> Bool { left.rawValue < right.rawValue }
}

// MARK: Literals

extension GroupTime: ExpressibleByIntegerLiteral {
    @inlinable public init(integerLiteral value: Int64) { self.init(value) }
}

extension WallTime: ExpressibleByIntegerLiteral {
    @inlinable public init(integerLiteral value: Int64) { self.init(value) }
}

// MARK: As people read them

extension GroupTime: CustomStringConvertible { public var description: String { String(rawValue) } }
extension WallTime: CustomStringConvertible { public var description: String { String(rawValue) } }
