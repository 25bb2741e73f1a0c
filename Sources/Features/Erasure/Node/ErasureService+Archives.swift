import Basics
import Node
import Records
import StateMachine
import Synchronization
import System

/// Asks a node about its continuous backup.
private struct ArchiveRequest: PeerRequest {
    /// Whether it has one, and whether that needs nothing more that was committed before the request.
    typealias Answer = (exists: Bool, isComplete: Bool)
    static let kind: UInt8 = 101

    let catchesUp: Bool

    init(catchesUp: Bool) { self.catchesUp = catchesUp }
    init(from reader: inout ByteReader, group: GroupID) throws { catchesUp = try reader.bool() }
    func write(to writer: inout ByteWriter) { writer.write(catchesUp) }

    func write(answer: Answer, to writer: inout ByteWriter) {
        writer.write(answer.exists)
        writer.write(answer.isComplete)
    }

    func answer(from reader: inout ByteReader) throws -> Answer { (try reader.bool(), try reader.bool()) }
}

// A purge cuts the log's tail, from which any member may be archiving. A backup's own hold on the log does not protect
// it: that expires, ends with the process, and is only on the replica that is being read.

extension ErasureService {
    private static let archivePatience = Duration.seconds(10)

    var archiveHandler: PeerHandler {
        PeerHandler(ArchiveRequest.self) { [self] request, _ in await ownArchive(request) }
    }

    private func ownArchive(_ request: ArchiveRequest) async -> ArchiveRequest.Answer {
        let exists = node.configuration.backups?.logInterval != nil
        return (exists, request.catchesUp ? await FilePurge(node).awaitArchive(timeout: Self.archivePatience) : false)
    }

    private var peers: [NodeID] { node.members.filter { $0 != node.node }.sorted() }

    @discardableResult
    private func ask(_ request: ArchiveRequest, of peers: [NodeID]) async -> [NodeID: ArchiveRequest.Answer] {
        let answers = await node.link?.askAll(request, of: peers, timeout: Self.archivePatience + .seconds(2)) ?? [:]
        hasArchive.withLock { $0.merge(answers.mapValues(\.exists)) { $1 } }
        return answers
    }

    /// Learns in good time which members need not be waited for when they are away.
    func watchArchives() async {
        var round = 0
        await every(.seconds(2)) {
            round += 1
            let known = round.isMultiple(of: 30) ? [:] : hasArchive.withLock { $0 }
            let unknown = peers.filter { known[$0] == nil }
            if !unknown.isEmpty { await ask(ArchiveRequest(catchesUp: false), of: unknown) }
        }
    }

    /// Returns when continuous backup has all that is committed.
    func awaitArchives() async throws {
        let (request, peers) = (ArchiveRequest(catchesUp: true), peers)
        async let own = ownArchive(request)
        var answers = await ask(request, of: peers)
        answers[node.node] = await own
        if let behind = answers.filter({ !$0.value.isComplete }).keys.min() {
            throw ErasureFailure("Node \(behind) cannot archive the log now, which its backups still need")
        }
        // With one complete archive no work is missing from the backups. Who returns to a gap takes a new backup.
        guard !answers.values.contains(where: \.exists) else { return }
        let known = hasArchive.withLock { $0 }
        if let silent = peers.first(where: { answers[$0] == nil && known[$0] != false }) {
            throw ErasureFailure("Node \(silent) does not respond, and its backups may still need the log")
        }
    }
}
