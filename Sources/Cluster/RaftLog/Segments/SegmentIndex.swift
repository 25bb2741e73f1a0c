import Basics
import RaftCore

/// The in-memory index of all groups' entries. About a thousandth of the log's size.
struct SegmentIndex {
    /// The live data in a segment.
    private struct Use {
        var runs = 0
        var bytes = 0
    }

    /// The runs of a group, in order and without overlap.
    private struct Places {
        var runs: [EntryRun] = []
        /// The location of the last truncation. A run that starts before it is not extended: stale entries may follow
        /// it in the file, and a lookup would find those instead of the new ones.
        var barrier: (segment: UInt32, offset: Int) = (0, 0)

        /// Binary search for the first run for which `isBehind` is false.
        func position(_ isBehind: (EntryRun) -> Bool) -> Int {
            var (low, high) = (0, self.runs.count)
            while low < high {
                let middle = (low + high) / 2
                if isBehind(self.runs[middle]) { low = middle + 1 } else { high = middle }
            }
            return low
        }

        func isOpen(_ run: EntryRun) -> Bool {
            run.segment != self.barrier.segment || Int(run.offset) > self.barrier.offset
        }
    }

    private var places: [GroupID: Places] = [:]
    private var uses: [UInt32: Use] = [:]
    /// The total size of all live entries.
    private(set) var usedBytes = 0

    func isUsed(_ segment: UInt32) -> Bool { self.uses[segment] != nil }

    private mutating func note(_ segment: UInt32, runs: Int, bytes: Int) {
        var use = self.uses[segment] ?? Use()
        use.runs += runs
        precondition(use.runs >= 0, "a segment loses a run that it never had")
        use.bytes += bytes
        self.uses[segment] = use.runs == 0 ? nil : use
        self.usedBytes += bytes
    }

    // MARK: Changes

    /// Applies a durable batch that starts at `offset` of a segment.
    mutating func apply(_ changes: [SegmentBatch.Change], segment: UInt32, offset: Int) {
        for change in changes {
            switch change {
            case .entry(let group, let index, let place, let size):
                self.add(index, of: group, EntryRun.Place(segment: segment, offset: offset + place, byteCount: size))
            case .movedEntry(let group, let index, let place, let size):
                self.move(index, of: group, EntryRun.Place(segment: segment, offset: offset + place, byteCount: size))
            case .truncation(let group, let index, let place):
                self.remove(index.rawValue..<UInt64.max, of: group)
                self.places[group]?.barrier = (segment, offset + place)
            case .bounds(let group, let oldest, let last, let place):
                self.remove(0..<oldest.rawValue, of: group)
                self.remove(last.rawValue + 1..<UInt64.max, of: group)
                self.places[group]?.barrier = (segment, offset + place)
            case .deletion(let group): self.remove(group)
            }
        }
    }

    private mutating func add(_ index: LogIndex, of group: GroupID, _ place: EntryRun.Place) {
        var begun = 0
        self.withPlaces(of: group) { places in
            if let last = places.runs.last, last.accepts(index, at: place), places.isOpen(last) {
                places.runs[places.runs.count - 1].extend(to: place)
            } else {
                places.runs.append(EntryRun(index, at: place))
                begun = 1
            }
        }
        self.note(place.segment, runs: begun, bytes: place.byteCount)
    }

    private mutating func move(_ index: LogIndex, of group: GroupID, _ place: EntryRun.Place) {
        self.remove(index.rawValue..<index.rawValue + 1, of: group)
        var begun = 0
        self.withPlaces(of: group) { places in
            let position = places.position { $0.first < index }
            if position > 0, places.runs[position - 1].accepts(index, at: place),
                places.isOpen(places.runs[position - 1])
            {
                places.runs[position - 1].extend(to: place)
            } else {
                places.runs.insert(EntryRun(index, at: place), at: position)
                begun = 1
            }
        }
        self.note(place.segment, runs: begun, bytes: place.byteCount)
    }

    /// Inserts a run, replacing older locations of its entries.
    mutating func insert(_ run: EntryRun, of group: GroupID) {
        self.remove(run.first.rawValue..<run.end.rawValue, of: group)
        self.withPlaces(of: group) { places in
            places.runs.insert(run, at: places.position { $0.first < run.first })
        }
        self.note(run.segment, runs: 1, bytes: Int(run.bytes))
    }

    /// Removes all groups except these.
    mutating func removeGroups(notIn groups: Set<GroupID>) {
        for group in self.places.keys where !groups.contains(group) { self.remove(group) }
    }

    private mutating func remove(_ group: GroupID) {
        self.remove(0..<UInt64.max, of: group)
        self.places[group] = nil
    }

    private mutating func remove(_ range: Range<UInt64>, of group: GroupID) {
        guard !range.isEmpty, var places = self.places.removeValue(forKey: group) else { return }
        defer { self.places[group] = places }
        let lower = places.position { $0.end.rawValue <= range.lowerBound }
        let upper = places.position { $0.first.rawValue < range.upperBound }
        guard lower < upper else { return }
        var left: [EntryRun] = []
        for run in places.runs[lower..<upper] {
            let parts = [run.clamped(to: 0..<range.lowerBound), run.clamped(to: range.upperBound..<UInt64.max)]
            for case let part? in parts {
                self.note(part.segment, runs: 1, bytes: Int(part.bytes))
                left.append(part)
            }
            self.note(run.segment, runs: -1, bytes: -Int(run.bytes))
        }
        places.runs.replaceSubrange(lower..<upper, with: left)
    }

    /// Changes a group's runs in place, to avoid copying them.
    private mutating func withPlaces(of group: GroupID, _ body: (inout Places) -> Void) {
        body(&self.places[group, default: Places()])
    }

    // MARK: Queries

    /// A group's oldest live entry.
    func oldest(of group: GroupID) -> LogIndex? { self.places[group]?.runs.first?.first }

    /// The last entry to compact so that the group's entries take at most `maxBytes`; zero if they already do.
    func heaviest(of group: GroupID, maxBytes: Int) -> LogIndex {
        var bytes = 0
        for run in self.places[group]?.runs.reversed() ?? [] {
            bytes += Int(run.bytes)
            if bytes > maxBytes { return LogIndex(run.end.rawValue - 1) }
        }
        return .zero
    }

    /// The runs that cover the range, clamped to it. Stops early after `maxBytes`.
    func runs(of group: GroupID, from first: LogIndex, through last: LogIndex, maxBytes: Int = .max) -> [EntryRun] {
        guard let places = self.places[group], first <= last else { return [] }
        var found: [EntryRun] = []
        var bytes = 0
        for run in places.runs[places.position({ $0.end <= first })...] {
            guard bytes <= maxBytes, let part = run.clamped(to: first.rawValue..<last.rawValue + 1) else { break }
            // A log that is opened for repair has gaps.
            guard part.first == found.last?.end ?? part.first else { break }
            found.append(part)
            bytes += Int(part.bytes)
        }
        return found
    }

    /// The runs in a segment, by group.
    func runs(in segment: UInt32) -> [(group: GroupID, runs: [EntryRun])] {
        self.places.keys.sorted().compactMap { group in
            let runs = self.places[group]?.runs.filter { $0.segment == segment } ?? []
            return runs.isEmpty ? nil : (group, runs)
        }
    }

    /// The first index in the range that has no known location.
    func firstGap(of group: GroupID, from first: LogIndex, through last: LogIndex) -> LogIndex? {
        var expected = first
        for run in self.runs(of: group, from: first, through: last) {
            guard run.first == expected else { break }
            expected = run.end
        }
        return expected <= last ? expected : nil
    }
}
