import Basics
import StateMachine

/// The feature level that each member has reported, and when. Reports expire, because a member may have been
/// downgraded.
struct LevelReports {
    /// The number of ticks for which a report is valid.
    static let lifetime = 60

    private struct Report {
        var node: NodeID
        var level: FeatureLevel
        var tick: Int
    }

    private var reports: [Report] = []
    private(set) var tick = 0

    mutating func advance() { tick += 1 }

    mutating func note(_ level: FeatureLevel, of node: NodeID) {
        reports.removeAll { $0.node == node || tick - $0.tick > LevelReports.lifetime }
        guard reports.count < StateVote.memberLimit else { return }
        reports.append(Report(node: node, level: level, tick: tick))
    }

    private func level(of node: NodeID) -> FeatureLevel? {
        reports.first { $0.node == node && tick - $0.tick <= LevelReports.lifetime }?.level
    }

    /// The highest level that all members support; nil until all have reported.
    func common(to members: [NodeID]) -> FeatureLevel? {
        let levels = members.compactMap { level(of: $0) }
        return levels.count == members.count ? levels.min() : nil
    }

    /// The members that have not reported support for a higher level.
    func holders(of level: FeatureLevel, among members: [NodeID]) -> [NodeID] {
        members.filter { self.level(of: $0).map { $0 <= level } ?? true }.sorted()
    }
}
