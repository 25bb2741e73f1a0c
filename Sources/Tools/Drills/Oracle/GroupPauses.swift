/// The times in which one group kept the load waiting. The timeline misses them while other groups answer. Pure.
struct GroupPauses {
    /// Empty unless the load has reached several groups.
    let gaps: [Timeline.Gap]

    /// A group's pause begins with its last acknowledgement, or when the next command was first sent if that is later.
    /// So a group that was merely asked for nothing has none.
    init(_ acknowledgements: [Acknowledgement]) {
        let groups = Dictionary(grouping: acknowledgements.filter { $0.group != nil }, by: \.group)
        var gaps: [Timeline.Gap] = []
        for commands in groups.values where groups.count > 1 {
            // Any command that was still open shows that the group was wanted.
            var wantedSince = Double.infinity
            let latestFirst = commands.sorted { $0.answered > $1.answered }
            for (index, command) in latestFirst.enumerated() {
                wantedSince = min(wantedSince, command.firstSent ?? command.sent)
                let previous = index + 1 < latestFirst.count ? latestFirst[index + 1].answered : wantedSince
                let gap = Timeline.Gap(from: max(previous, wantedSince), to: command.answered)
                if gap.length >= Timeline.interval { gaps.append(gap) }
            }
        }
        self.gaps = gaps
    }

    var longest: Double { self.gaps.map(\.length).max() ?? 0 }

    /// The longest part after `start` of a pause that began before `end`.
    func longest(from start: Double, to end: Double) -> Double {
        self.gaps.filter { $0.from < end && $0.to > start }.map { $0.to - max($0.from, start) }.max() ?? 0
    }
}
