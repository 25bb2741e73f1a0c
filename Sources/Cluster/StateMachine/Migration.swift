/// A change of what stored rows mean. The leader of each group runs it once, when the group reaches its feature level;
/// followers apply the events that it emits. Additions need none.
package struct Migration: Sendable {
    package let level: FeatureLevel
    /// What it does, for `thalweg upgrade check`.
    package let summary: String
    /// Changes rows only by emitting events, which must fit into one log entry.
    package let run: @Sendable (Transaction) throws -> Void

    package init(level: FeatureLevel, _ summary: String, run: @escaping @Sendable (Transaction) throws -> Void) {
        self.level = level
        self.summary = summary
        self.run = run
    }
}
