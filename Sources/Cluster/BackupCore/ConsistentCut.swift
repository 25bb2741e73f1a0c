package import Basics

/// Finds where to stop replaying each group's log so that no group remembers an effect whose cause another has lost.
///
/// Groups affect each other only through numbered transfers, so a cut is consistent when on every link
/// `acknowledged <= received <= sent`. The search starts at the latest allowed entries and moves back whichever group
/// is ahead, which yields the latest consistent cut (the "recovery line" of rollback recovery).
package struct ConsistentCut: Sendable {
    /// The transfers from one group to another.
    package struct Link: Hashable, Sendable {
        package var source: GroupID
        package var target: GroupID

        package init(from source: GroupID, to target: GroupID) {
            self.source = source
            self.target = target
        }
    }

    /// The steps of a transfer. The target logs `received`, the source the other two.
    package enum Stage: Hashable, Sendable { case sent, received, acknowledged }

    /// A link that is inconsistent because the group that is ahead cannot go back far enough.
    package struct Gap: Hashable, Sendable {
        package var link: Link
        /// The step that is missing: `sent` in the source or `received` in the target.
        package var missing: Stage
        /// The transfers that lack it.
        package var sequences: ClosedRange<Int64>
    }

    private typealias Step = (index: LogIndex, sequence: Int64)
    /// Both index and sequence ascend.
    private var steps: [Link: [Stage: [Step]]] = [:]

    package init() {}

    /// Records that a transfer reached a stage with an entry. Call it in the order of each group's log.
    package mutating func note(_ stage: Stage, _ sequence: Int64, on link: Link, at index: LogIndex) {
        let last = steps[link]?[stage]?.last
        guard sequence > last?.sequence ?? 0 else { return }
        if last?.index == index { steps[link]?[stage]?.removeLast() }
        steps[link, default: [:]][stage, default: []].append((index, sequence))
    }

    /// - Parameter bounds: the entries at which each group may end. Links to other groups are ignored.
    /// - Returns: the last entry of each group, and the links that the bounds leave inconsistent.
    package func latest(within bounds: [GroupID: ClosedRange<LogIndex>]) -> (ends: [GroupID: LogIndex], gaps: [Gap]) {
        let links = steps.keys.filter { bounds[$0.source] != nil && bounds[$0.target] != nil }
            .sorted { ($0.source, $0.target) < ($1.source, $1.target) }
        var ends = bounds.mapValues(\.upperBound)
        // Ends only move back, so each step is dropped at most once.
        var remaining = steps.mapValues { $0.mapValues { $0[...] } }
        func reached(_ stage: Stage, _ link: Link) -> ArraySlice<Step> {
            guard var kept = remaining[link]?[stage] else { return [] }
            let end = ends[stage == .received ? link.target : link.source] ?? .zero
            while let last = kept.last, last.index > end { kept.removeLast() }
            remaining[link]?[stage] = kept
            return kept
        }
        // Every round but the last moves an end back.
        while true {
            let before = ends
            var gaps: [Gap] = []
            for link in links {
                for (cause, effect) in [(Stage.sent, Stage.received), (.received, .acknowledged)] {
                    let allowed = reached(cause, link).last?.sequence ?? 0
                    let ahead = reached(effect, link).reversed().prefix { $0.sequence > allowed }
                    guard let last = ahead.first, let first = ahead.last else { continue }
                    let group = effect == .received ? link.target : link.source
                    ends[group] = max(first.index.previous, bounds[group]?.lowerBound ?? .zero)
                    gaps.append(Gap(link: link, missing: cause, sequences: allowed + 1...last.sequence))
                }
            }
            if ends == before { return (ends, gaps) }
        }
    }
}
