import NIOCore
import Synchronization

/// Limits the connections of a server and of each address. At the limit, the connection that has been idle longest is
/// evicted. Long waits may not take all seats, so there is always one to evict, and nobody can lock out new clients or
/// health checks (`docs/internals/http.md`).
final class Seats: Sendable {
    /// Counts one connection or HTTP/2 stream against the limits.
    final class Seat: Sendable {
        fileprivate let seats: Seats
        fileprivate let network: String
        /// The seat of a stream's connection.
        fileprivate let parent: Seat?
        fileprivate let cutOff: @Sendable () -> Void
        /// Requests in progress. With none, the server is waiting for the client to send or read.
        fileprivate let work = Atomic(0)
        fileprivate let restsSince = Atomic(NIODeadline.now().uptimeNanoseconds)

        fileprivate init(_ seats: Seats, _ network: String, _ parent: Seat?, _ cutOff: @escaping @Sendable () -> Void) {
            self.seats = seats
            self.network = network
            self.parent = parent
            self.cutOff = cutOff
        }

        /// Records that a request has started or finished.
        func set(isWorking: Bool) {
            if !isWorking { self.restsSince.store(NIODeadline.now().uptimeNanoseconds, ordering: .relaxed) }
            self.work.add(isWorking ? 1 : -1, ordering: .relaxed)
            self.parent?.set(isWorking: isWorking)
        }

        /// Acquires a permit for a long wait; nil if there are too many already.
        func beginWait() -> Wait? {
            // A stream that waits keeps its connection's seat too.
            let weight = self.parent == nil ? 1 : 2
            return self.seats.addWaits(weight, to: self.network) ? Wait(self, weight: weight) : nil
        }

        func giveUp() { self.seats.state.withLock { $0.remove(self) } }
    }

    /// A permit for a long wait, released on deinit.
    final class Wait: Sendable {
        private let seat: Seat
        private let weight: Int

        fileprivate init(_ seat: Seat, weight: Int) {
            self.seat = seat
            self.weight = weight
        }

        deinit { _ = self.seat.seats.addWaits(-self.weight, to: self.seat.network) }
    }

    fileprivate struct State {
        var byNetwork: [String: [ObjectIdentifier: Seat]] = [:]
        var count = 0
        var waitsByNetwork: [String: Int] = [:]
        var waits = 0

        mutating func remove(_ seat: Seat) {
            guard self.byNetwork[seat.network]?.removeValue(forKey: ObjectIdentifier(seat)) != nil else { return }
            self.count -= 1
            if self.byNetwork[seat.network]?.isEmpty == true { self.byNetwork[seat.network] = nil }
        }
    }

    private let total: Int
    private let perAddress: Int
    private let state = Mutex(State())

    init(total: Int, perAddress: Int) {
        self.total = total
        self.perAddress = perAddress
    }

    /// A seat that does not count against the server's limits.
    static func separateSeat(for network: String) -> Seat { Seat(Seats(total: 64, perAddress: 64), network, nil) {} }

    /// - Parameters:
    ///   - parent: for a stream, the seat of its connection.
    ///   - cutOff: closes the connection on eviction; called on any thread.
    /// - Returns: nil if all seats are busy.
    func take(for network: String, within parent: Seat? = nil, cutOff: @escaping @Sendable () -> Void) -> Seat? {
        let seat = Seat(self, network, parent, cutOff)
        var leaving: Seat?
        let isSeated = self.state.withLock { state in
            let isCrowded = (state.byNetwork[network]?.count ?? 0) >= self.perAddress
            if isCrowded || state.count >= self.total {
                let rows = isCrowded ? [state.byNetwork[network] ?? [:]] : Array(state.byNetwork.values)
                guard let oldest = Self.longestResting(in: rows, except: parent) else { return false }
                leaving = oldest
            }
            if let leaving { state.remove(leaving) }
            state.byNetwork[network, default: [:]][ObjectIdentifier(seat)] = seat
            state.count += 1
            return true
        }
        leaving?.cutOff()
        return isSeated ? seat : nil
    }

    /// A linear scan. It runs only at the limit, and saves every request from updating a shared list.
    private static func longestResting(in rows: [[ObjectIdentifier: Seat]], except spared: Seat?) -> Seat? {
        var (oldest, earliest): (Seat?, UInt64) = (nil, .max)
        for row in rows {
            for seat in row.values where seat !== spared && seat.work.load(ordering: .relaxed) == 0 {
                let since = seat.restsSince.load(ordering: .relaxed)
                if since < earliest { (oldest, earliest) = (seat, since) }
            }
        }
        return oldest
    }

    private func addWaits(_ count: Int, to network: String) -> Bool {
        self.state.withLock { state in
            let own = state.waitsByNetwork[network, default: 0] + count
            guard own <= self.perAddress * 3 / 4, state.waits + count <= self.total * 3 / 4 else { return false }
            state.waitsByNetwork[network] = own == 0 ? nil : own
            state.waits += count
            return true
        }
    }
}

extension Problem {
    static let tooManyWaits = Problem.tooMany(
        "Too many long polls and streams are open at this node, or from this address; try again, ask another node, or "
            + "raise --max-connections and --max-connections-per-address"
    )
}
