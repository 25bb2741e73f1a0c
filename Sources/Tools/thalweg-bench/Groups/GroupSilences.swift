/// How long each group acknowledges nothing, from a start time on.
struct GroupSilences {
    /// With one client per group, the first response may already have been in flight; this many prove that the group
    /// serves.
    private static let convincing = 3

    private struct Group {
        var last: UInt64
        var longest: UInt64 = 0
        var count = 0
    }

    /// Group 1 comes first.
    private var groups: [Group]

    init(groups: Int, start: UInt64) { self.groups = Array(repeating: Group(last: start), count: groups) }

    /// Records an acknowledgement for the instance with this key. Those before the start are ignored.
    mutating func record(key: Int64, at time: UInt64) {
        let index = Placement.group(ofKey: key) - 1
        guard self.groups.indices.contains(index), time >= self.groups[index].last else { return }
        let group = self.groups[index]
        self.groups[index] = Group(last: time, longest: max(group.longest, time - group.last), count: group.count + 1)
    }

    /// Whether every group has served since the start.
    var haveAllServed: Bool { self.groups.allSatisfy { $0.count >= Self.convincing } }

    /// The longest silence of each group in milliseconds, group 1 first; one that lasts until `end` counts.
    func longest(until end: UInt64) -> [Double] {
        self.groups.map { Double(max($0.longest, end - $0.last)) / 1e6 }
    }
}
