package import Identifiers
package import Records

/// How far one group's events have been read.
package struct EventPosition: Hashable, Comparable, Sendable {
    /// The last entry that was read to its end.
    package var index: LogIndex
    /// How many events of the next entry were read.
    package var skipped: Int
    /// The time of the newest batch that was read, or 0. A restored cluster uses indexes again, but not times.
    package var time: GroupTime

    package init(index: LogIndex = .zero, skipped: Int = 0, time: GroupTime = 0) {
        (self.index, self.skipped, self.time) = (index, skipped, time)
    }

    package static func < (left: Self, right: Self) -> Bool {
        (left.time, left.index, left.skipped) < (right.time, right.index, right.skipped)
    }

    fileprivate var isValid: Bool { index.rawValue < 1 << 62 && skipped >= 0 && time >= 0 }
}

extension EventPosition: BinaryCodable {
    package func write(to writer: inout ByteWriter) {
        writer.write(index)
        writer.write(skipped)
        writer.write(time)
    }

    package init(from reader: inout ByteReader) throws {
        self.init(index: try reader.logIndex(), skipped: try reader.int(), time: try reader.groupTime())
        guard isValid else { throw DecodingFailure("Expected a position in an event stream, but got \(self)") }
    }
}

/// A position in the events of all groups. A group that it does not name is read from its beginning.
package struct EventCursor: Hashable, Sendable {
    private static let prefix: Substring = "e1"
    private static let highestGroup: Int64 = 4_095

    private var positions: [GroupID: EventPosition] = [:]

    package init() {}

    package subscript(group: GroupID) -> EventPosition {
        get { positions[group] ?? EventPosition() }
        set { positions[group] = newValue }
    }

    /// Advances past an event. A group's events must be passed in the order in which they were read.
    package mutating func advance(past event: CloudEvent) { self[event.group] = event.position }

    /// The later position of each group.
    package func merged(with other: EventCursor) -> EventCursor {
        var merged = self
        merged.positions.merge(other.positions) { max($0, $1) }
        return merged
    }

    /// The same cursor, but back before the first batch of that time or later in each group that has passed one. A
    /// reader finds that batch by its time, as it does for a position that a restore has lost.
    package func rewound(to time: GroupTime) -> EventCursor {
        let unknown = EventPosition(index: LogIndex(1 << 61), time: GroupTime(max(time.rawValue, 1) - 1))
        var rewound = self
        rewound.positions = positions.mapValues { $0.time >= time ? unknown : $0 }
        return rewound
    }

    /// By how many milliseconds it is ahead of another, in the group where that is most.
    package func lead(over other: EventCursor) -> Int64 {
        positions.map { $0.value.time.rawValue - other[$0.key].time.rawValue }.max() ?? 0
    }

    /// Safe in URLs and headers; about 20 characters for each group.
    package var text: String {
        let parts = positions.sorted { $0.key < $1.key }.map { group, position in
            [Int64(group.rawValue), Int64(position.index.rawValue), Int64(position.skipped), position.time.rawValue]
                .map { String($0, radix: 36) }.joined(separator: ".")
        }
        return ([String(Self.prefix)] + parts).joined(separator: "_")
    }

    /// Nil for a text that is no cursor.
    package init?(_ text: String) {
        let parts = text.split(separator: "_", omittingEmptySubsequences: false)
        guard parts.first == Self.prefix else { return nil }
        for part in parts.dropFirst() {
            let fields = part.split(separator: ".", omittingEmptySubsequences: false)
            let numbers = fields.compactMap { Int64($0, radix: 36) }.filter { $0 >= 0 }
            guard fields.count == 4, numbers.count == 4, numbers[0] <= Self.highestGroup else { return nil }
            let position = EventPosition(
                index: LogIndex(UInt64(numbers[1])),
                skipped: Int(numbers[2]),
                time: GroupTime(numbers[3])
            )
            guard position.isValid, positions.updateValue(position, forKey: GroupID(UInt32(numbers[0]))) == nil else {
                return nil
            }
        }
    }
}
