/// How much a node prefers the groups that it leads for something new, which then need not be forwarded (decision 192).
struct LocalPreference: Sendable {
    /// So many groups are compared for one choice, however many there are.
    static let compared = 16
    /// Loads that differ by less are about equal.
    private static let margin = 4
    /// One round in so many is without preference: a node sees only the load that comes from itself.
    private static let impartialRound = 8

    private var open = 0
    private var choices = 0

    /// A group is to be chosen; `end` follows.
    ///
    /// - Returns: how many more open requests a group of another node counts as having.
    mutating func begin(groups: Int) -> Int {
        // With one request at a time there is no processor to be saved, and its groups would never be the busier ones.
        let isImpartial = open == 0 || (choices / groups) % Self.impartialRound == Self.impartialRound - 1
        open += 1
        choices += 1
        return isImpartial ? 0 : Self.margin
    }

    mutating func end() { open -= 1 }
}
