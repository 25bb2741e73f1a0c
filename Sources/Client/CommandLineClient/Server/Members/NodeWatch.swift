import Basics
import Glibc
import JSON
import OutboundHTTP
import Synchronization
import System

/// Tells a frozen node from one that holds a request open on purpose, by asking it something that needs no waiting.
/// Its questions carry no credentials (`docs/internals/networking.md`).
final class NodeWatch: Sendable {
    /// How long a node may take to answer a probe.
    static let patience: Duration = .milliseconds(2_500)
    /// For how long a response shows that its node is alive.
    private static let freshness: Duration = .seconds(1)
    private static let interval: Duration = .milliseconds(500)

    private enum Sign: Equatable {
        case answered
        /// It is not the member that was expected, or its host has turned the connection away.
        case refused(String)
        case silent
    }

    private struct Wait {
        let address: ServerAddress
        let since = ContinuousClock.now
        let end: AsyncStream<Void>.Continuation
    }

    private struct State {
        var heard: [ServerAddress: ContinuousClock.Instant] = [:]
        /// The request that a learnt node must answer with its id before it gets any other.
        var proofs: [ServerAddress: (path: String, node: Int)] = [:]
        var proven: Set<ServerAddress> = []
        var waits: [Int: Wait] = [:]
        var lastWait = 0
    }

    private let client: OutboundClient
    private let servers: ServerRotation
    private let state = Mutex(State())

    init(_ servers: ServerRotation, client: OutboundClient) {
        self.servers = servers
        self.client = client
    }

    /// Notes which members were learnt.
    func expect(_ members: [ClusterMember], of clusterID: String) {
        let path = "/cluster/identity?clusterId=" + clusterID.percentEncoded
        self.state.withLock { state in
            for member in members where !self.servers.given.contains(member.address) {
                if state.proofs[member.address]?.path != path { state.proven.remove(member.address) }
                state.proofs[member.address] = (path, member.node)
            }
        }
    }

    func noteResponse(of address: ServerAddress) { self.state.withLock { $0.heard[address] = .now } }

    /// Another server may take its address.
    func noteFailure(of address: ServerAddress) {
        self.state.withLock { state in
            state.heard[address] = nil
            state.proven.remove(address)
        }
    }

    /// Whether a request has been open for a second or more.
    var hasLongWait: Bool { self.state.withLock { $0.waits.values.contains { $0.since + Self.freshness < .now } } }

    /// Throws unless the node may get a request.
    ///
    /// - Parameter avoidsSilence: whether to look first if it is frozen. A write that is sent to a frozen node has an
    ///   unknown outcome, whereas one that is held back can go to another.
    func admit(_ address: ServerAddress, avoidsSilence: Bool) async throws {
        let isUnproven = self.state.withLock { $0.proofs[address] != nil && !$0.proven.contains(address) }
        var obstacle: String?
        if isUnproven {
            switch await self.probe(address) {
            case .answered: break
            case .refused(let reason): obstacle = reason
            case .silent: obstacle = "it does not respond"
            }
        } else if avoidsSilence, await self.isLost(address) {
            obstacle = "it does not respond"
        }
        try Task.checkCancellation()
        if let obstacle { throw TransportProblem.notConnected(obstacle) }
    }

    /// Throws once the node is found frozen, and returns when its task is cancelled.
    func expire(whenLost address: ServerAddress) async throws {
        let (losses, end) = AsyncStream.makeStream(of: Void.self)
        let id = self.state.withLock { state in
            state.lastWait += 1
            state.waits[state.lastWait] = Wait(address: address, end: end)
            return state.lastWait
        }
        defer { self.state.withLock { $0.waits[id] = nil } }
        for await _ in losses { throw TransportProblem.fellSilent }
    }

    /// Looks after the nodes that have open requests, until its task is cancelled.
    func run() async {
        await every(Self.interval, sleepsFirst: true) {
            let waits = self.state.withLock { $0.waits.values.filter { $0.since + Self.interval < .now } }
            await withDiscardingTaskGroup { group in
                for address in Set(waits.map(\.address)) {
                    group.addTask {
                        guard await self.isLost(address) else { return }
                        let waits = self.state.withLock { $0.waits.values.filter { $0.address == address } }
                        for wait in waits { wait.end.yield() }
                    }
                }
            }
        }
    }

    /// Whether the node is silent while another one answers. If none does, the client itself may be cut off or
    /// overloaded, and would gain nothing by leaving.
    private func isLost(_ address: ServerAddress) async -> Bool {
        let others = self.servers.all.filter { $0 != address }
        guard !others.isEmpty, !self.isFresh(address), await self.probe(address) == .silent else { return false }
        let hasOther = await withTaskGroup(of: Sign.self) { group in
            for other in others { group.addTask { await self.probe(other) } }
            defer { group.cancelAll() }
            return await group.contains(.answered)
        }
        return hasOther && !self.isFresh(address)
    }

    private func isFresh(_ address: ServerAddress) -> Bool {
        self.state.withLock { $0.heard[address] }.map { $0 + Self.freshness > .now } ?? false
    }

    private func probe(_ address: ServerAddress) async -> Sign {
        let proof = self.state.withLock { $0.proofs[address] }
        let request = OutboundRequest(.GET, address.base + APIRequest.ownRoot + (proof?.path ?? "/live"))
        let body: [UInt8]
        do {
            body = try await race {
                try await self.client.send(request).body.collect(upTo: 64 << 10)
            } against: {
                try await Task.sleep(for: Self.patience)
                throw TransportProblem.timedOut
            }
        } catch let failure as OutboundFailure {
            switch failure.reason {
            case .unreachable(ECONNREFUSED): return .refused("connection refused")
            case .unreachable, .connectTimeout: return .silent
            default: return .refused(failure.description)
            }
        } catch {
            return .silent
        }
        if let proof, (try? JSONParser.parse(body))?.member("nodeId")?.integerValue != proof.node {
            self.noteFailure(of: address)
            return .refused("it does not answer as node \(proof.node) of the cluster")
        }
        self.state.withLock { state in
            state.heard[address] = .now
            state.proven.insert(address)
        }
        return .answered
    }
}
