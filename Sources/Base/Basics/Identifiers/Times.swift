// Both kinds of time are milliseconds since 1970, but by different clocks, so they are distinct types with explicit
// conversions. A duration is a plain number of milliseconds.

/// A group's logical time. It is the same on all replicas, advances with the log and never goes back. All timestamps
/// and deadlines in the state use it.
@frozen
public struct GroupTime: RawRepresentable, Hashable, Comparable, Sendable {
    public let rawValue: Int64

    @inlinable public init(rawValue: Int64) { self.rawValue = rawValue }
    @inlinable public init(_ rawValue: Int64) { self.rawValue = rawValue }

    /// The group time that a leader's clock proposes. If the group is already ahead of it, the group's time stands
    /// still.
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

/// A node's wall-clock time. It differs between nodes, and may jump on a restart or a change of leader.
@frozen
public struct WallTime: RawRepresentable, Hashable, Comparable, Sendable {
    public let rawValue: Int64

    @inlinable public init(rawValue: Int64) { self.rawValue = rawValue }
    @inlinable public init(_ rawValue: Int64) { self.rawValue = rawValue }

    /// The wall time at which a leader's clock reaches a group time.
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

// MARK: Descriptions

extension GroupTime: CustomStringConvertible { public var description: String { String(rawValue) } }
extension WallTime: CustomStringConvertible { public var description: String { String(rawValue) } }
