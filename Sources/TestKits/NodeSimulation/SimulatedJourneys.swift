import Identifiers
import Outcomes
import ProcessEngine
import RaftCore
import Randomness
import ReplicaCore
import Simulation

/// A request forwarded from one node to another, and its response.
final class Journey {
    let caller: Requests.Caller
    let number: UInt64
    let origin: SimulatedHost
    let target: SimulatedHost
    let group: GroupID
    /// The nodes' processes when it began. A process that stops closes its connections.
    private let lives: (origin: Int, target: Int)
    /// Its caller number on the target node.
    var guest: Requests.Caller?
    var isOver = false

    init(
        _ caller: Requests.Caller,
        _ number: UInt64,
        from origin: SimulatedHost,
        _ group: GroupID,
        to target: SimulatedHost
    ) {
        self.caller = caller
        self.number = number
        self.origin = origin
        self.target = target
        self.group = group
        self.lives = (origin.life, target.life)
    }

    var isOriginAlive: Bool { self.origin.isUp && self.origin.life == self.lives.origin }
    var isTargetAlive: Bool { self.target.isUp && self.target.life == self.lives.target }
}

/// Models the transport's connections for forwarded requests. Each side notices in time when one closes.
final class SimulatedJourneys {
    /// After this long a silence, the connection is checked.
    private static let silence = 1_200
    /// The delay after which some connections close while a request is in flight.
    private static let earlyEnd = 5...1_000

    private unowned let gateway: SimulatedGateway
    private var world: NodeWorld { self.gateway.world }
    private var journeys: [Requests.Caller: Journey] = [:]

    init(_ gateway: SimulatedGateway) { self.gateway = gateway }

    func clear() { self.journeys = [:] }

    /// Which other nodes one has connections with.
    func reach(of host: SimulatedHost) -> Set<NodeID> {
        var reached: Set<NodeID> = []
        for other in self.world.hosts where other !== host && other.isUp {
            if !self.world.isCut(host.id, other.id), !self.world.isCut(other.id, host.id) { reached.insert(other.id) }
        }
        return reached
    }

    func begin(_ journey: Journey, _ errand: ForwardedLeaderRequest) {
        self.journeys[journey.caller] = journey
        let (origin, target) = (journey.origin.id, journey.target.id)
        let hasConnection = journey.target.isUp && !self.world.isCut(origin, target)
        // Now and then it is known that there is no connection.
        if !hasConnection, self.world.random.next(below: 2) == 0 {
            return self.world.plan(after: 1) { [unowned self] in
                self.end(journey, .misdirected(reason: "there is no connection"))
            }
        }
        self.world.carry(
            from: origin,
            to: target,
            lost: { [unowned self] in self.end(journey, .unknown(reason: "the connection ended")) }
        ) { [unowned self] in
            self.world.plan(on: journey.target, after: 0) { [unowned self] in self.arrive(journey, errand) }
        }
        self.planLook(journey, after: Self.silence + Int(errand.waits ?? 0))
        guard self.world.chance(150) else { return }
        self.world.plan(after: self.world.draw(Self.earlyEnd)) { [unowned self] in self.breakOff(journey) }
    }

    /// The connection ends. The other side may notice it later, or after it has answered.
    private func breakOff(_ journey: Journey) {
        guard !journey.isOver else { return }
        if self.world.random.next(below: 4) > 0 { self.leave(journey) }
        self.end(journey, .unknown(reason: "the connection ended"))
    }

    private func arrive(_ journey: Journey, _ errand: ForwardedLeaderRequest) {
        guard journey.isTargetAlive, let group = journey.target.group(journey.group) else { return }
        let guest = self.gateway.receive(errand, journey, group)
        journey.guest = guest
        if journey.isOver { self.gateway.take(.left(guest), at: journey.target, group) }
    }

    /// Checks whether a connection has silently died.
    private func planLook(_ journey: Journey, after time: Int) {
        self.world.plan(after: time) { [unowned self] in
            guard !journey.isOver else { return }
            let isCut =
                self.world.isCut(journey.origin.id, journey.target.id)
                || self.world.isCut(journey.target.id, journey.origin.id)
            guard isCut || !journey.isTargetAlive else {
                return self.planLook(journey, after: Self.silence)
            }
            self.breakOff(journey)
        }
    }

    /// The other node has answered.
    func bringBack(_ journey: Journey, _ outcome: RequestOutcome) {
        self.world.carry(
            from: journey.target.id,
            to: journey.origin.id,
            lost: { [unowned self] in self.end(journey, .unknown(reason: "the connection ended")) }
        ) { [unowned self] in
            self.end(journey, outcome)
        }
    }

    /// Delivers the outcome to the caller's node.
    private func end(_ journey: Journey, _ result: RequestOutcome) {
        guard !journey.isOver else { return }
        let outcome = self.gateway.plants.spoiled(result, self.world.options)
        self.forget(journey)
        guard journey.isOriginAlive else { return }
        self.world.plan(on: journey.origin, after: 0) { [unowned self] in
            guard let group = journey.origin.group(journey.group) else { return }
            self.gateway.take(.returned(journey.caller, journey: journey.number, outcome), at: journey.origin, group)
        }
    }

    private func forget(_ journey: Journey) {
        journey.isOver = true
        if self.journeys[journey.caller] === journey { self.journeys[journey.caller] = nil }
    }

    /// Cancels a forwarded request and tells the target node.
    func withdraw(_ caller: Requests.Caller) {
        guard let journey = self.journeys[caller] else { return }
        self.forget(journey)
        self.world.carry(from: journey.origin.id, to: journey.target.id) { [unowned self] in self.leave(journey) }
    }

    /// Tells the target node that the caller has left; the forwarded request stays open.
    func dismiss(_ id: RequestID, at node: NodeID, _ number: GroupID, from host: SimulatedHost) {
        let target = self.world.host(node)
        self.world.carry(from: host.id, to: node) { [unowned self] in
            self.world.plan(on: target, after: 0) { [unowned self] in
                if let group = target.group(number) { self.gateway.take(.dismissed(id), at: target, group) }
            }
        }
    }

    private func leave(_ journey: Journey) {
        guard journey.isTargetAlive else { return }
        self.world.plan(on: journey.target, after: 0) { [unowned self] in
            guard let guest = journey.guest, let group = journey.target.group(journey.group) else { return }
            self.gateway.take(.left(guest), at: journey.target, group)
        }
    }

    /// Closes the connections of a process that has stopped.
    func hostEnded(_ host: SimulatedHost) {
        for caller in self.journeys.keys.sorted() {
            guard let journey = self.journeys[caller] else { continue }
            if journey.origin === host { self.forget(journey) }
            guard journey.target === host else { continue }
            self.world.plan(after: self.world.draw(self.world.options.latency)) { [unowned self] in
                self.end(journey, .unknown(reason: "the connection ended"))
            }
        }
    }

    // MARK: Between groups

    /// Passes an internal command to another group's `Requests`, which know its leader.
    func route(_ command: InternalCommand, to number: GroupID, from host: SimulatedHost) {
        // Without the group of definitions nobody waits for a receipt.
        guard let group = host.group(number) else { return }
        self.gateway.take(.brought(command), at: host, group)
    }

    /// Takes an internal command to the leader of its group, which may be on the same node.
    func pass(_ command: InternalCommand, to leader: NodeID, _ number: GroupID, from host: SimulatedHost) {
        let target = self.world.host(leader)
        self.world.carry(from: host.id, to: leader) { [unowned self] in
            self.world.plan(on: target, after: 0) { [unowned self] in
                guard let group = target.group(number), group.isLeader else { return }
                self.world.step(target, group, [.scheduled(command)])
            }
        }
    }
}
