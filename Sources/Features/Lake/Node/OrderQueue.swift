/// The orders that wait for the writer.
///
/// Each costs a commit. Paced flushes need no permission to operate the lake, so those that wait together are one
/// order, and after a burst they take turns.
struct OrderQueue {
    private static let limit = 1_000
    private static let pace = Duration.seconds(5)
    private static let burst = 6

    private var orders: [PendingOrder] = []
    private var paced: PendingOrder?
    /// When the next paced flush may begin. Earlier than now by the turns that were not used.
    private var turn = ContinuousClock.now - OrderQueue.pace * OrderQueue.burst

    var isDue: Bool { !orders.isEmpty || paced != nil && .now >= turn }

    /// Nil if there are too many.
    mutating func add(_ order: LakeOrder) -> PendingOrder? {
        guard order.action != .pacedFlush else {
            paced = paced ?? PendingOrder(order)
            return paced
        }
        guard orders.count < Self.limit else { return nil }
        orders.append(PendingOrder(order))
        return orders.last
    }

    /// A paced flush goes along with other orders, which commit anyway.
    mutating func takeDue() -> [PendingOrder] {
        guard isDue else { return [] }
        if orders.isEmpty { turn = max(turn, .now - Self.pace * (Self.burst - 1)) + Self.pace }
        return takeAll()
    }

    mutating func takeAll() -> [PendingOrder] {
        defer { (orders, paced) = ([], nil) }
        return orders + (paced.map { [$0] } ?? [])
    }
}
