package import StateMachine

/// Numbers the requests of one lane of a gateway, and knows which of them may still be sent.
package struct OpenSubmissions: Sendable {
    private let gateway: GatewayID
    private var last: UInt64 = 0
    /// Numbers above the lowest open one that have ended.
    private var ended: Set<UInt64> = []
    /// Below this number nothing will be sent again.
    package private(set) var lowestOpen: UInt64 = 1

    package init(_ gateway: GatewayID) { self.gateway = gateway }

    /// Returns the id of a new request, which stays open until `end`.
    package mutating func begin() -> RequestID {
        last += 1
        return .gateway(gateway, sequence: last)
    }

    /// Closes a request that was answered or abandoned, and will not be sent again.
    package mutating func end(_ id: RequestID) {
        guard case .gateway(self.gateway, let sequence) = id, sequence >= lowestOpen else { return }
        precondition(sequence <= last, "a request ends that never began")
        // Most requests end in their order.
        if sequence == lowestOpen { lowestOpen += 1 } else { ended.insert(sequence) }
        while !ended.isEmpty, ended.remove(lowestOpen) != nil { lowestOpen += 1 }
    }

    /// Whether a request may still be sent.
    func isOpen(_ id: RequestID) -> Bool {
        guard case .gateway(self.gateway, let sequence) = id else { return false }
        return sequence >= lowestOpen && sequence <= last && !ended.contains(sequence)
    }

    /// Whether a request is one of these, and will not be sent again.
    func hasEnded(_ id: RequestID) -> Bool {
        guard case .gateway(self.gateway, _) = id else { return false }
        return !isOpen(id)
    }

    func checkInvariants(_ expect: (Bool, @autoclosure () -> String) -> Void) {
        expect(lowestOpen <= last + 1, "the lowest open request of lane \(gateway.lane) never began")
        expect(!ended.contains(lowestOpen), "the lowest open request of lane \(gateway.lane) has ended")
        let known = lowestOpen...max(lowestOpen, last)
        expect(ended.allSatisfy(known.contains), "a request of lane \(gateway.lane) ended that is not open")
    }
}

/// The open requests of a node in each lane.
struct OpenLanes: Sendable {
    /// By the number of the lane.
    private var lanes: [OpenSubmissions]

    init(incarnation: UInt64) {
        let numbers = RequestLane.allCases.map { Int($0.rawValue) }
        precondition(numbers == Array(numbers.indices), "lanes are numbered from 0, in their order")
        lanes = RequestLane.allCases.map { OpenSubmissions(GatewayID($0, incarnation: incarnation)) }
    }

    subscript(lane: RequestLane) -> OpenSubmissions { lanes[Int(lane.rawValue)] }

    mutating func begin(in lane: RequestLane) -> RequestID { lanes[Int(lane.rawValue)].begin() }

    mutating func end(_ id: RequestID) { lanes[Int(id.lane.rawValue)].end(id) }

    func hasEnded(_ id: RequestID) -> Bool { self[id.lane].hasEnded(id) }
}

/// Tracks, on a leader, which requests the gateways have finished, so that their receipts can be deleted early.
struct GatewayProgress {
    /// The number of a gateway's receipts that justifies an event to delete them.
    private static let worthwhile: UInt64 = 64

    private struct Progress {
        var lowestOpen: UInt64
        var closed: UInt64
    }

    private var gateways: [GatewayID: Progress] = [:]

    /// Records the lowest number that a request's gateway may still send.
    ///
    /// - Returns: a command that deletes older receipts, if there are enough.
    mutating func note(_ id: RequestID, lowestOpen: UInt64) -> InternalCommand? {
        guard lowestOpen > 0, case .gateway(let gateway, _) = id, gateway.lane != .local else { return nil }
        // Receipts closed by an earlier leader are covered by the next close.
        var progress = gateways[gateway] ?? Progress(lowestOpen: lowestOpen, closed: 0)
        progress.lowestOpen = max(progress.lowestOpen, lowestOpen)
        gateways[gateway] = progress
        guard progress.lowestOpen - progress.closed >= Self.worthwhile else { return nil }
        return close(gateway, progress)
    }

    /// Everything that can be closed, in the order of the gateways.
    mutating func closeAll() -> [InternalCommand] {
        gateways.filter { $0.value.lowestOpen > $0.value.closed }
            .sorted { ($0.key.lane.rawValue, $0.key.incarnation) < ($1.key.lane.rawValue, $1.key.incarnation) }
            .map { close($0.key, $0.value) }
    }

    private mutating func close(_ gateway: GatewayID, _ progress: Progress) -> InternalCommand {
        gateways[gateway]?.closed = progress.lowestOpen
        return .closeSubmissions(gateway, below: progress.lowestOpen)
    }

    /// Resets when leadership starts or ends, since other leaders may close receipts.
    mutating func forget() { gateways = [:] }
}
