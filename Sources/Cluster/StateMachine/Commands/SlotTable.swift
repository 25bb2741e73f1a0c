package import Basics
package import Records

/// The hash bucket of something that has a name instead of a key (`docs/internals/groups.md`). Names map to slots
/// rather than groups, so that groups can be added and drained.
package struct Slot: Hashable, Sendable {
    package static let count = 16_384

    /// From 0 to `count - 1`.
    package let number: Int

    /// The slot of a correlation key, a business id or an idempotency key.
    package init(of text: String, tenantID: String) {
        let hash = UInt64(bitPattern: StableHash.of(Array(tenantID.utf8) + [0] + Array(text.utf8)))
        // Texts that differ in their last byte have similar high bits, and groups serve ranges of slots.
        number = Int(((hash ^ (hash >> 32)) &* 0x9E37_79B9_7F4A_7C15) >> 50)
    }

    /// Nil for a number that is no slot.
    package init?(number: Int) {
        guard (0..<Self.count).contains(number) else { return nil }
        self.number = number
    }
}

/// Neighbouring slots that one group serves.
package struct SlotRun: Hashable, Sendable {
    package var slots: Range<Int>
    package var group: GroupID
    /// How often they have moved. Of two statements about a slot, the one with the higher epoch is the newer.
    package var epoch: Int64

    package init(_ slots: Range<Int>, group: GroupID, epoch: Int64) {
        self.slots = slots
        self.group = group
        self.epoch = epoch
    }

    package func contains(_ slot: Slot) -> Bool { slots.contains(slot.number) }
}

/// A move of slots from one group to another.
package struct SlotMove: Hashable, Sendable {
    /// Where they are before.
    package var run: SlotRun
    package var target: GroupID

    package init(_ run: SlotRun, to target: GroupID) {
        self.run = run
        self.target = target
    }

    /// Where they are afterwards.
    package var result: SlotRun { SlotRun(run.slots, group: target, epoch: run.epoch + 1) }
}

/// One party's knowledge of which group serves each slot. A group is always right about its own slots; anything else
/// may be out of date, which costs a redirection.
package struct SlotTable: Hashable, Sendable {
    /// In order and without gaps. Neighbours differ in their group or their epoch.
    package private(set) var runs: [SlotRun]

    /// Even shares for the groups that a cluster is founded with.
    package init(founded count: Int) {
        runs = GroupCounts.groups(count).enumerated().map { place, group in
            let (first, end) = (place * Slot.count / count, (place + 1) * Slot.count / count)
            return SlotRun(first..<end, group: group, epoch: 0)
        }
    }

    package func run(of slot: Slot) -> SlotRun { run(at: slot.number) }

    private func run(at number: Int) -> SlotRun {
        var (low, high) = (0, runs.count - 1)
        while low < high {
            let middle = (low + high) / 2
            if runs[middle].slots.upperBound <= number { low = middle + 1 } else { high = middle }
        }
        return runs[low]
    }

    /// Whether all these slots are in that group and epoch.
    package func holds(_ wanted: SlotRun) -> Bool {
        let found = run(at: wanted.slots.lowerBound)
        return found.group == wanted.group && found.epoch == wanted.epoch
            && found.slots.upperBound >= wanted.slots.upperBound
    }

    /// How many slots each group serves; groups without any are left out.
    package var shares: [GroupID: Int] { runs.reduce(into: [:]) { $0[$1.group, default: 0] += $1.slots.count } }

    /// Updates the location of some slots, unless a newer epoch is known for them.
    package mutating func learn(_ news: SlotRun) {
        var merged: [SlotRun] = []
        func append(_ slots: Range<Int>, like model: SlotRun) {
            guard !slots.isEmpty else { return }
            if let last = merged.last, last.group == model.group, last.epoch == model.epoch {
                merged[merged.count - 1].slots = last.slots.lowerBound..<slots.upperBound
            } else {
                merged.append(SlotRun(slots, group: model.group, epoch: model.epoch))
            }
        }
        for known in runs {
            let common = news.slots.clamped(to: known.slots)
            append(known.slots.lowerBound..<common.lowerBound, like: known)
            append(common, like: news.epoch > known.epoch ? news : known)
            append(common.upperBound..<known.slots.upperBound, like: known)
        }
        runs = merged
    }
}

// MARK: Encoding

extension Slot: BinaryCodable {
    package func write(to writer: inout ByteWriter) { writer.write(number) }

    package init(from reader: inout ByteReader) throws {
        let number = try reader.int()
        guard let slot = Slot(number: number) else {
            throw DecodingFailure("Expected a slot below \(Self.count), but got \(number)")
        }
        self = slot
    }
}

extension SlotRun: PackedValue {
    package func write(to writer: inout ByteWriter) {
        writer.write(slots.lowerBound)
        writer.write(slots.upperBound)
        writer.write(group)
        writer.write(epoch)
    }

    package init(from reader: inout ByteReader) throws {
        let (first, end) = (try reader.int(), try reader.int())
        let (group, epoch) = (try reader.group(), try reader.int64())
        guard 0 <= first, first < end, end <= Slot.count, group.mayServeSlots, 0 <= epoch, epoch < Int64.max else {
            throw DecodingFailure(
                "Expected slots of a group of instances, but got \(first) to \(end) of group \(group), epoch \(epoch)"
            )
        }
        self.init(first..<end, group: group, epoch: epoch)
    }
}

extension SlotMove: PackedValue {
    package func write(to writer: inout ByteWriter) {
        run.write(to: &writer)
        writer.write(target)
    }

    package init(from reader: inout ByteReader) throws {
        let (run, target) = (try SlotRun(from: &reader), try reader.group())
        guard target.mayServeSlots, target != run.group else {
            throw DecodingFailure("Expected another group for the slots of group \(run.group), but got \(target)")
        }
        self.init(run, to: target)
    }
}

extension SlotTable: PackedValue {
    package func write(to writer: inout ByteWriter) { writer.write(list: runs) }

    package init(from reader: inout ByteReader) throws {
        let runs = try reader.list { try SlotRun(from: &$0) }
        let ends: [Int] = [0] + runs.map(\.slots.upperBound)
        let starts: [Int] = runs.map(\.slots.lowerBound) + [Slot.count]
        guard ends == starts else {
            throw DecodingFailure("Expected each of \(Slot.count) slots once, but got a table with gaps or overlaps")
        }
        self.runs = runs
    }
}

extension GroupID {
    fileprivate var mayServeSlots: Bool { (1...GroupCounts.limit).contains(Int(rawValue)) }
}
