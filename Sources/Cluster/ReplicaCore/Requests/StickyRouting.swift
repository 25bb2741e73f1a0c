/// A busy node sends its new instances to one group for a while, mostly one that it leads. They then share their
/// batches, and neither they nor their jobs are forwarded (`docs/internals/groups.md`).
struct StickyRouting: Sendable {
    /// So many groups are compared for one choice, however many there are.
    static let compared = 16
    /// A group with so many open requests has enough for its next batch.
    private static let margin = 32
    /// Each change of group leaves jobs and history in one more group, which makes all batches smaller for a while.
    private static let length = 2_048
    /// One stint in so many is without preference: a node sees only the load that comes from itself.
    private static let impartialOneIn = 8
    /// After so many requests that each came alone there is nothing to be shared.
    private static let calmLimit = 4

    private var place = 0
    private var left = 0
    private var count = 0
    private var open = 0
    private var calm = calmLimit

    /// A group is to be chosen; `end` follows.
    ///
    /// - Parameter loads: the open requests of each group.
    /// - Returns: the place of the group whose stint goes on, if any does.
    mutating func begin(loads: [Int]) -> Int? {
        calm = open == 0 ? min(calm + 1, Self.calmLimit) : 0
        open += 1
        guard left > 0, calm < Self.calmLimit, loads[place] < Self.margin else { return nil }
        left -= 1
        return place
    }

    /// For the choice of the next group: how many more open requests one of another node counts as having.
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
