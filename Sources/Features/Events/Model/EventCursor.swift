package import Basics
package import Records

/// How far one group's events have been read.
package struct EventPosition: Hashable, Comparable, Sendable {
    /// The last entry that was read to its end.
    package var index: LogIndex
    /// How many events of the next entry were read.
    package var skipped: Int
    /// The time of the newest batch that was read, or 0.
    package var time: GroupTime

    package init(index: LogIndex = .zero, skipped: Int = 0, time: GroupTime = 0) {
        (self.index, self.skipped, self.time) = (index, skipped, time)
    }

    package static func < (left: Self, right: Self) -> Bool {
        (left.time, left.index, left.skipped) < (right.time, right.index, right.skipped)
    }

    /// Of an event's position: the one right before that event.
    package var previous: EventPosition {
        skipped > 0
            ? EventPosition(index: index, skipped: skipped - 1, time: time)
            : EventPosition(index: index.previous, time: time)
    }

    /// The order within the group as one number: the entry, then the event in it.
    package var sequence: Int64 {
        (Int64(min(index.rawValue, 900_000_000_000)) + 1) * 10_000_000 + Int64(min(skipped, 9_999_999))
    }

    /// The index of a position that is given by its time alone.
    fileprivate static let unknownIndex = LogIndex(1 << 61)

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

/// Where a restore has cut the stream. The restored cluster uses the indexes that follow for other entries.
package struct StreamFork: Hashable, Sendable {
    /// 1 for the first restore in a cluster's ancestry.
    package let generation: Int
    /// Random, so that two restores of one backup differ.
    package let id: Int64
    /// The last positions that were kept, without a lineage of their own.
    package let end: EventCursor

    package init(generation: Int, id: Int64, end: EventCursor) {
        (self.generation, self.id, self.end) = (generation, id, end)
    }

    /// Of the branch that it begins. The ids of that branch's events end with it.
    package var name: String { String(id, radix: 36) }

    /// Whether an event of the restored cluster happened after the restore.
    package func precedes(_ event: CloudEvent) -> Bool { event.position.sequence > end[event.group].sequence }
}

/// A position in the events of all groups. A group that it does not name is read from its beginning.
package struct EventCursor: Hashable, Sendable {
    private static let prefix: Substring = "e1"
    private static let highestGroup: Int64 = 4_095
    private static let forksInText = 3

    private var positions: [GroupID: EventPosition] = [:]
    /// The restores that led to the history which the positions refer to, oldest first. A text has only the last few.
    package private(set) var lineage: [StreamFork]

    package init(lineage: [StreamFork] = []) { self.lineage = lineage }

    package subscript(group: GroupID) -> EventPosition {
        get { positions[group] ?? EventPosition() }
        set { positions[group] = newValue }
    }

    package var groups: [GroupID] { positions.keys.sorted() }

    /// Advances past an event. A group's events must be passed in the order in which they were read.
    package mutating func advance(past event: CloudEvent) {
        if lineage.last?.id != event.lineage.last?.id { self = continued(in: event.lineage) ?? self }
        self[event.group] = event.position
    }

    /// Whether its history is that of this lineage, or the history that one of its restores was made from.
    package func belongs(to forks: [StreamFork]) -> Bool {
        lineage.last.map { own in forks.contains { $0.id == own.id } } ?? true
    }

    /// The same cursor in the history of another lineage: back at the last position that both histories share.
    ///
    /// - Returns: nil if they part at a restore that the cursor no longer names.
    package func continued(in forks: [StreamFork]) -> EventCursor? {
        let shared = lineage.last { own in forks.contains { $0.id == own.id } }?.generation
        guard shared != nil || lineage.first?.generation ?? 1 == 1 else { return nil }
        var cursor = EventCursor(lineage: forks)
        cursor.positions = positions
        for case let fork? in [lineage, forks].map({ $0.first { $0.generation > shared ?? 0 } }) {
            for (group, position) in cursor.positions {
                let end = fork.end[group]
                let isKept =
                    position < end && (position.index <= end.index || position.index == EventPosition.unknownIndex)
                if !isKept { cursor.positions[group] = fork.end.positions[group] }
            }
        }
        return cursor
    }

    /// The later position of each group. One from before a restore counts as far as the restore has kept its events.
    package func merged(with other: EventCursor) -> EventCursor {
        let (own, others) = (lineage.last?.generation ?? 0, other.lineage.last?.generation ?? 0)
        guard own >= others else { return other.merged(with: self) }
        guard own == others else {
            let knowsCut = lineage.contains { $0.generation == others + 1 }
            guard knowsCut, other.belongs(to: lineage), let kept = other.continued(in: lineage) else { return self }
            return merged(with: kept)
        }
        var merged = self
        merged.positions.merge(other.positions) { max($0, $1) }
        return merged
    }

    /// The same cursor, but back before the first batch of that time or later in each group that has passed one. A
    /// reader finds that batch by its time.
    package func rewound(to time: GroupTime) -> EventCursor {
        let unknown = EventPosition(index: EventPosition.unknownIndex, time: GroupTime(max(time.rawValue, 1) - 1))
        var rewound = self
        rewound.positions = positions.mapValues { $0.time >= time ? unknown : $0 }
        return rewound
    }

    /// By how many milliseconds it is ahead of another, in the group where that is most.
    package func lead(over other: EventCursor) -> Int64 {
        positions.map { $0.value.time.rawValue - other[$0.key].time.rawValue }.max() ?? 0
    }

    // MARK: Text

    /// Safe in URLs and headers; about 20 characters for each group, and as many again for each of the last restores.
    package var text: String { text(lineage.suffix(Self.forksInText)) }
    /// With the whole lineage.
    package var fullText: String { text(lineage[...]) }

    private func text(_ forks: ArraySlice<StreamFork>) -> String {
        let tails = forks.map { $0.end.text(after: Self.text(of: [Int64($0.generation), $0.id])) }
        return ([text(after: String(Self.prefix))] + tails).joined(separator: "~")
    }

    private func text(after head: String) -> String {
        let parts = positions.sorted { $0.key < $1.key }.map { group, position in
            Self.text(of: [
                Int64(group.rawValue), Int64(position.index.rawValue), Int64(position.skipped), position.time.rawValue,
            ])
        }
        return ([head] + parts).joined(separator: "_")
    }

    private static func text(of numbers: [Int64]) -> String {
        numbers.map { String($0, radix: 36) }.joined(separator: ".")
    }

    private static func numbers(in text: Substring, count: Int) -> [Int64]? {
        let fields = text.split(separator: ".", omittingEmptySubsequences: false)
        let numbers = fields.compactMap { Int64($0, radix: 36) }.filter { $0 >= 0 }
        return fields.count == count && numbers.count == count ? numbers : nil
    }

    /// Nil for a text that is no cursor.
    package init?(_ text: String) {
        let sections = text.split(separator: "~", omittingEmptySubsequences: false)
            .map { $0.split(separator: "_", omittingEmptySubsequences: false) }
        guard sections[0][0] == Self.prefix else { return nil }
        self.init(positions: sections[0].dropFirst())
        for section in sections.dropFirst() {
            guard let head = Self.numbers(in: section[0], count: 2), head[0] > lineage.last?.generation ?? 0,
                let end = EventCursor(positions: section.dropFirst())
            else { return nil }
            lineage.append(StreamFork(generation: Int(head[0]), id: head[1], end: end))
        }
    }

    private init?(positions parts: ArraySlice<Substring>) {
        lineage = []
        for part in parts {
            guard let numbers = Self.numbers(in: part, count: 4), numbers[0] <= Self.highestGroup else { return nil }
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
