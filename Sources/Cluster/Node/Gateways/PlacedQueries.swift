import Basics
import ClusterTransport
import Gateway
import RaftCore
import Records
import ReplicaCore
import StateMachine
import Synchronization

/// Reads one group, from this node's replica or from a node that has one.
struct PlacedQueries: Sendable {
    /// How long to look for a node that can respond, and how long that node may take for its read index and search.
    private static let patience = Duration.seconds(5)
    private static let answerPatience = Duration.seconds(20)
    /// The largest result that fits into a frame between nodes.
    private static let byteLimit = 7 << 20
    private static let codes: [QueryError.Code] = [.timeLimit, .unavailable, .invalid, .failed]

    let base: NodeBase

    func read(_ query: GroupQuery, in runner: GroupRunner, _ consistency: ReadConsistency) async throws
        -> GroupQuery.Result
    {
        if !runner.isElsewhere {
            do {
                return try await readHere(query, in: runner, consistency)
            } catch let error as QueryError {
                // The replica may have moved away meanwhile.
                guard error.code == .unavailable, runner.isElsewhere else { throw error }
            }
        }
        return try await readElsewhere(query, in: runner, consistency)
    }

    private func readHere(
        _ query: GroupQuery,
        in runner: GroupRunner,
        _ consistency: ReadConsistency
    ) async throws -> GroupQuery.Result {
        guard let pool = runner.readers.withLock({ $0?.pool }) else {
            throw QueryError(.unavailable, "node \(base.node) has no replica of group \(runner.group)")
        }
        let own = GroupQueries(
            runner: runner,
            node: base.node,
            link: base.link,
            readers: pool,
            lanes: base.queryLanes,
            damages: base.damages
        )
        var result = GroupQuery.Result()
        switch query {
        case .search(let request): result.page = try await own.search(request, consistency: consistency)
        case .tally(let request): result.page = try await own.tally(request, consistency: consistency)
        case .row(let view, let key):
            if let row = try await own.row(view, key: key, consistency: consistency) { result.page.rows = [row] }
        case .resource(let key): result.resource = try await own.definitionXML(key, consistency: consistency)
        case .quarantines: result.quarantines = runner.view.withLock { $0.quarantines }
        case .usage(let tenantID, let withFiles):
            result.usage = try await own.usage(of: tenantID, withFiles: withFiles, consistency: consistency)
        }
        return result
    }

    // MARK: Remote groups

    private func readElsewhere(
        _ query: GroupQuery,
        in runner: GroupRunner,
        _ consistency: ReadConsistency
    ) async throws -> GroupQuery.Result {
        guard let link = base.link else { preconditionFailure("a node that is alone has all groups") }
        let payload = ForwardedRequest.query(group: runner.group, query, isStale: consistency == .stale).encoded()
        let deadline = ContinuousClock.now + Self.patience
        var reason = "no node that has it can be reached from node \(base.node)"
        repeat {
            let (topology, directory) = (runner.topology, base.groups.placement.directory.withLock { $0 })
            // The leader is never behind.
            let nodes = (topology.leader.map { [$0] } ?? []) + topology.members.voters.filter { $0 != topology.leader }
            for node in nodes where directory.isPresent(node) && ContinuousClock.now < deadline {
                do {
                    if node == base.node { return try await readHere(query, in: runner, consistency) }
                    let answer = try await link.request(payload, to: node, timeout: Self.answerPatience)
                    return try Self.result(of: query, answer)
                } catch let error as QueryError {
                    guard error.code == .unavailable else { throw error }
                    reason = error.reason
                } catch {
                    reason = "node \(node): \(error)"
                }
            }
            guard consistency == .linearizable else { break }
            try? await Task.sleep(for: .milliseconds(20))
        } while ContinuousClock.now < deadline && !Task.isCancelled
        throw QueryError(.unavailable, "group \(runner.group) cannot be read: \(reason)")
    }

    private static func result(of query: GroupQuery, _ bytes: [UInt8]) throws -> GroupQuery.Result {
        var reader = ByteReader(bytes)
        try PeerProtocol.checkVersion(of: "an answer", &reader)
        guard let code = try reader.optional({ try $0.int() }) else { return try query.result(from: &reader) }
        throw QueryError(codes.indices.contains(code) ? codes[code] : .failed, try reader.string())
    }

    /// Responds to another node's query, which is never forwarded again.
    func answer(_ query: GroupQuery, in runner: GroupRunner, _ consistency: ReadConsistency) async -> [UInt8] {
        var writer = ByteWriter()
        writer.write(ForwardedRequest.version)
        do {
            guard runner.view.withLock({ $0.membership.configuration.allVoters.contains(base.node) }) else {
                throw QueryError(.unavailable, "node \(base.node) is no voter of it")
            }
            var full = writer
            full.write(false)
            query.trimmed(try await readHere(query, in: runner, consistency)).write(to: &full)
            if full.bytes.count <= Self.byteLimit { return full.bytes }
            throw QueryError(
                .invalid,
                "The page from group \(runner.group), which is on another node, has \(full.bytes.count) bytes, and the "
                    + "limit is \(Self.byteLimit >> 20) MiB. Ask for fewer rows"
            )
        } catch {
            let failure = error as? QueryError ?? QueryError(.failed, "\(error)")
            writer.write(true)
            writer.write(Self.codes.firstIndex(of: failure.code) ?? Self.codes.count)
            writer.write(failure.reason)
            return writer.bytes
        }
    }
}
