package import Basics
package import Gateway
import RaftCore
import Records
import ReplicaCore
import Synchronization

/// Connects those who find another history outside the cluster, as backups and the lake do, with the event stream that
/// announces the revert, and with the operator who chooses (`docs/internals/backups.md`).
package final class HistoryService: NodeService {
    /// Gives up the other histories that one finder knows, and returns where they are.
    package typealias Finder = @Sendable () async throws -> [String]

    private struct Choice: EmptyPeerRequest {
        typealias Answer = (abandoned: [String], failures: [String])
        static let kind: UInt8 = 213

        func write(answer: Answer, to writer: inout ByteWriter) {
            writer.write(answer.abandoned)
            writer.write(answer.failures)
        }

        func answer(from reader: inout ByteReader) throws -> Answer { (try reader.strings(), try reader.strings()) }
    }

    /// For one reader: a moment of each lost period that was found.
    package let reverts: AsyncStream<GroupTime>
    private let found: AsyncStream<GroupTime>.Continuation
    private let finders = Mutex<[String: Finder]>([:])
    private let base: NodeBase

    init(_ base: NodeBase) {
        self.base = base
        (reverts, found) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(100))
    }

    package func register(in services: inout Services) { services[HistoryService.self] = self }

    /// - Parameter moment: a time at which the other history ran, after the two had parted.
    package func noteRevert(losing moment: GroupTime) { found.yield(moment) }

    package func add(_ name: String, finder: @escaping Finder) { finders.withLock { $0[name] = finder } }

    /// Has every node give up the other histories that it has found.
    ///
    /// - Returns: where those are, and what has failed.
    package func keepOwn() async -> (abandoned: [String], failures: [String]) {
        var (abandoned, failures) = await keepOwnHere()
        for node in base.groups.membership.configuration.allMembers.sorted() where node != base.node {
            do {
                guard let link = base.link else { continue }
                let theirs = try await link.ask(Choice(), of: node, timeout: .seconds(120))
                abandoned += theirs.abandoned
                failures += theirs.failures
            } catch {
                failures.append("Node \(node) did not respond. Repeat this if it raises 'other-history'")
            }
        }
        return (Set(abandoned).sorted(), failures)
    }

    private func keepOwnHere() async -> (abandoned: [String], failures: [String]) {
        // To a clone, its original's backups look like another history.
        if let reason = await base.hold.obstacle() { return ([], ["Node \(base.node): \(reason)"]) }
        var (abandoned, failures) = ([String](), [String]())
        for (name, finder) in finders.withLock({ $0 }).sorted(by: { $0.key < $1.key }) {
            do { abandoned += try await finder() } catch { failures.append("Node \(base.node), \(name): \(error)") }
        }
        return (abandoned, failures)
    }

    package var peerHandlers: [PeerHandler] { [PeerHandler(Choice.self) { [self] _, _ in await keepOwnHere() }] }
}
