/// Sends a busy node's new instances to one group for a while, usually one that it leads. They then share their
/// batches, and neither they nor their jobs are forwarded (`docs/internals/groups.md`).
struct StickyRouting: Sendable {
    /// The most groups that are compared for one choice.
    static let compared = 16
    /// A group with so many open requests has enough for its next batch.
    private static let margin = 32
    /// The requests in one run. Each switch leaves jobs and history in one more group, which makes all batches
    /// smaller for a while.
    private static let length = 2_048
    /// One run in this many has no preference for local leaders, because a node sees only its own load.
    private static let impartialOneIn = 8
    /// After this many consecutive requests without overlap, there are no batches to share.
    private static let calmLimit = 4

    private var place = 0
    private var left = 0
    private var count = 0
    private var open = 0
    private var calm = calmLimit

    /// Starts routing a request; `end` must follow.
    ///
    /// - Parameter loads: the open requests of each group.
    /// - Returns: the position of the current run's group, if the run continues.
    mutating func begin(loads: [Int]) -> Int? {
        calm = open == 0 ? min(calm + 1, Self.calmLimit) : 0
        open += 1
        guard left > 0, calm < Self.calmLimit, loads[place] < Self.margin else { return nil }
        left -= 1
        return place
    }

    /// The penalty, in open requests, of groups led by another node when the next group is chosen.
    var handicap: Int {
        calm == Self.calmLimit || count % Self.impartialOneIn == Self.impartialOneIn - 1 ? 0 : Self.margin
    }

    mutating func start(at place: Int) {
        self.place = place
        left = calm == Self.calmLimit ? 0 : Self.length - 1
        if left > 0 { count += 1 }
    }

    mutating func end() { open -= 1 }
}
