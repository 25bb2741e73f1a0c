import Basics
import ProcessEngine
import RaftCore
import ReplicaCore
import Simulation
import StateMachine

/// A request forwarded from one node to another, and its response.
final class ForwardedCall {
    let caller: Requests.Caller
    let number: UInt64
    let origin: SimulatedHost
    let target: SimulatedHost
    let group: GroupID
    /// The nodes' processes when it began. A process that stops closes its connections.
    private let lives: (origin: Int, target: Int)
    /// Its caller number on the target node.
    var remoteCaller: Requests.Caller?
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
final class SimulatedForwarding {
    /// After this long a silence, the connection is checked.
    private static let silence = 1_200
    /// The delay after which some connections close while a request is in flight.
    private static let earlyEnd = 5...1_000

    private unowned let gateway: SimulatedGateway
    private var world: NodeWorld { self.gateway.world }
    private var forwarding: [Requests.Caller: ForwardedCall] = [:]

    init(_ gateway: SimulatedGateway) { self.gateway = gateway }

    func clear() { self.forwarding = [:] }

    /// Which other nodes one has connections with.
    func reach(of host: SimulatedHost) -> Set<NodeID> {
        var reached: Set<NodeID> = []
        for other in self.world.hosts where other !== host && other.isUp {
            if !self.world.isCut(host.id, other.id), !self.world.isCut(other.id, host.id) { reached.insert(other.id) }
        }
        return reached
    }

    func begin(_ forwardedCall: ForwardedCall, _ operation: ForwardedLeaderRequest) {
        self.forwarding[forwardedCall.caller] = forwardedCall
        let (origin, target) = (forwardedCall.origin.id, forwardedCall.target.id)
        let hasConnection = forwardedCall.target.isUp && !self.world.isCut(origin, target)
        // Now and then it is known that there is no connection.
        if !hasConnection, self.world.random.next(below: 2) == 0 {
            return self.world.plan(after: 1) { [unowned self] in
                self.end(forwardedCall, .misdirected(reason: "there is no connection"))
            }
        }
        self.world.carry(
            from: origin,
            to: target,
            lost: { [unowned self] in self.end(forwardedCall, .unknown(reason: "the connection ended")) }
        ) { [unowned self] in
            self.world.plan(on: forwardedCall.target, after: 0) { [unowned self] in
                self.arrive(forwardedCall, operation)
            }
        }
        self.planLook(forwardedCall, after: Self.silence + Int(operation.waits ?? 0))
        guard self.world.chance(150) else { return }
        self.world.plan(after: self.world.draw(Self.earlyEnd)) { [unowned self] in self.breakOff(forwardedCall) }
    }

    /// The connection ends. The other side may notice it later, or after it has answered.
    private func breakOff(_ forwardedCall: ForwardedCall) {
        guard !forwardedCall.isOver else { return }
        if self.world.random.next(below: 4) > 0 { self.leave(forwardedCall) }
        self.end(forwardedCall, .unknown(reason: "the connection ended"))
    }

    private func arrive(_ forwardedCall: ForwardedCall, _ operation: ForwardedLeaderRequest) {
        guard forwardedCall.isTargetAlive, let group = forwardedCall.target.group(forwardedCall.group) else { return }
        let remoteCaller = self.gateway.receive(operation, forwardedCall, group)
        forwardedCall.remoteCaller = remoteCaller
        if forwardedCall.isOver { self.gateway.take(.left(remoteCaller), at: forwardedCall.target, group) }
    }

    /// Checks whether a connection has silently died.
    private func planLook(_ forwardedCall: ForwardedCall, after time: Int) {
        self.world.plan(after: time) { [unowned self] in
            guard !forwardedCall.isOver else { return }
            let isCut =
                self.world.isCut(forwardedCall.origin.id, forwardedCall.target.id)
                || self.world.isCut(forwardedCall.target.id, forwardedCall.origin.id)
            guard isCut || !forwardedCall.isTargetAlive else {
                return self.planLook(forwardedCall, after: Self.silence)
            }
            self.breakOff(forwardedCall)
        }
    }

    /// The other node has answered.
    func bringBack(_ forwardedCall: ForwardedCall, _ outcome: RequestOutcome) {
        self.world.carry(
            from: forwardedCall.target.id,
            to: forwardedCall.origin.id,
            lost: { [unowned self] in self.end(forwardedCall, .unknown(reason: "the connection ended")) }
        ) { [unowned self] in
            self.end(forwardedCall, outcome)
        }
    }

    /// Delivers the outcome to the caller's node.
    private func end(_ forwardedCall: ForwardedCall, _ result: RequestOutcome) {
        guard !forwardedCall.isOver else { return }
        let outcome = self.gateway.plants.spoiled(result, self.world.options)
        self.forget(forwardedCall)
        guard forwardedCall.isOriginAlive else { return }
        self.world.plan(on: forwardedCall.origin, after: 0) { [unowned self] in
            guard let group = forwardedCall.origin.group(forwardedCall.group) else { return }
            self.gateway.take(
                .returned(forwardedCall.caller, forwardID: forwardedCall.number, outcome),
                at: forwardedCall.origin,
                group
            )
        }
    }

    private func forget(_ forwardedCall: ForwardedCall) {
        forwardedCall.isOver = true
        if self.forwarding[forwardedCall.caller] === forwardedCall { self.forwarding[forwardedCall.caller] = nil }
    }

    /// Cancels a forwarded request and tells the target node.
    func withdraw(_ caller: Requests.Caller) {
        guard let forwardedCall = self.forwarding[caller] else { return }
        self.forget(forwardedCall)
        self.world.carry(from: forwardedCall.origin.id, to: forwardedCall.target.id) { [unowned self] in
            self.leave(forwardedCall)
        }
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

    private func leave(_ forwardedCall: ForwardedCall) {
        guard forwardedCall.isTargetAlive else { return }
        self.world.plan(on: forwardedCall.target, after: 0) { [unowned self] in
            guard let remoteCaller = forwardedCall.remoteCaller,
                let group = forwardedCall.target.group(forwardedCall.group)
            else { return }
            self.gateway.take(.left(remoteCaller), at: forwardedCall.target, group)
        }
    }

    /// Closes the connections of a process that has stopped.
    func hostEnded(_ host: SimulatedHost) {
        for caller in self.forwarding.keys.sorted() {
            guard let forwardedCall = self.forwarding[caller] else { continue }
            if forwardedCall.origin === host { self.forget(forwardedCall) }
            guard forwardedCall.target === host else { continue }
            self.world.plan(after: self.world.draw(self.world.options.latency)) { [unowned self] in
                self.end(forwardedCall, .unknown(reason: "the connection ended"))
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
