import Basics
import ClusterTransport
import RaftCore
import ReplicaCore
import StateMachine
import StateStore

/// Drives a `StateReplacement`: asks other members for their state of a group, downloads one into a folder, and
/// verifies it against its manifest.
struct StateFetch {
    /// A downloaded state.
    struct Result: Sendable {
        var manifest: SnapshotManifest
        /// The node that sent it.
        var source: NodeID
        var folder: String
    }

    private static let reminderInterval = Duration.milliseconds(SnapshotDeparture.Timing().idle / 8)

    let transport: ClusterTransport
    let group: GroupID
    /// Where the files arrive.
    let incoming: IncomingFolder
    let clock: NodeClock
    /// Nil for a repair, which runs at full speed. If set, the rows are also verified here.
    var pace: MoveThrottle?

    /// Performs actions, starting with `first`, until a state is downloaded.
    ///
    /// - Throws: `NodeFailure`, a transport error, or an error for files that do not match the offer.
    func run(_ first: StateReplacement.Action, of replacement: inout StateReplacement) async throws -> Result {
        var action = first
        var obstacle = (text: "no other node could be reached", isOfOnePeer: false)
        while true {
            switch action {
            case .ask(let peer, let timeout):
                let answer = try await ask(peer, for: replacement.stateRequest, timeout, &obstacle)
                action = replacement.answered(answer, now: clock.now)
            case .fetch(let offer, let peer):
                return try await fetch(SnapshotOffer(decoding: offer), from: peer, for: replacement.stateRequest)
            case .wait(let time):
                try await clock.sleep(until: time)
                action = replacement.turned(now: clock.now)
            case .giveUp:
                throw NodeFailure(
                    "No member sends its state of group \(group): \(obstacle.text). Check 'thalweg cluster status' "
                        + "on another node. In an idle cluster, run 'thalweg cluster transfer-leader'. Then try again"
                )
            }
        }
    }

    /// - Parameter obstacle: updated with the reason why there is no state yet.
    /// - Returns: nil if the peer did not respond.
    private func ask(
        _ peer: NodeID,
        for stateRequest: StateRequest,
        _ timeout: Int64,
        _ obstacle: inout (text: String, isOfOnePeer: Bool)
    ) async throws -> StateResponse? {
        let question = ReplacementStateRequest(group: group, wanted: stateRequest)
        do {
            let bytes = try await transport.request(question.encoded(), to: peer, timeout: .milliseconds(timeout))
            let answer = try question.answer(decoding: bytes)
            switch answer {
            case .here: break
            case .notYet:
                let index = stateRequest.atLeast.previous
                obstacle = ("node \(peer) has not got past index \(index), or is making it ready", true)
            case .notLeader:
                if !obstacle.isOfOnePeer { obstacle.text = "no node that was reached leads group \(group)" }
            }
            return answer
        } catch let error as TransportError {
            if error.code == .refused { obstacle = ("node \(peer) does not know this request; upgrade it", true) }
            return nil
        }
    }

    private func fetch(_ offer: SnapshotOffer, from peer: NodeID, for stateRequest: StateRequest) async throws -> Result
    {
        guard offer.manifest.group == group, offer.manifest.position.appliedIndex >= stateRequest.atLeast else {
            throw NodeFailure("Node \(peer) did not send a state of group \(group) from \(stateRequest.atLeast) on")
        }
        let reminder = Task { try await remind(peer, of: offer) }
        defer { reminder.cancel() }
        let kept = try incoming.prepare(for: offer.manifest)
        let copy = pace?.beginFetching(group, total: offer.manifest.totalBytes, kept: kept)
        defer { copy?.end() }
        for file in offer.manifest.files where !incoming.has(file) {
            let target = try IncomingFile(path: "\(incoming.path)/\(file.name)", size: file.byteCount)
            if target.size < file.byteCount || target.size == 0 {
                _ = try await transport.fetch(file: file.name, of: offer.id, from: peer, offset: target.size) {
                    try target.append($0.bytes)
                    copy?.copied($0.bytes.count)
                }
            }
            try target.finish()
            try incoming.verify(file, received: target.received(file.name))
        }
        if let copy {
            try await incoming.checkRows(of: offer.manifest, pacedBy: copy) {
                try SnapshotInstaller.check($0, $1, rest: $2)
            }
        }
        return Result(manifest: offer.manifest, source: peer, folder: incoming.path)
    }

    /// Keeps the snapshot alive by requesting the end of a file periodically, until cancelled. The sender retains its
    /// log only while the snapshot is requested, and one file or the row check may outlast that time-out.
    private func remind(_ peer: NodeID, of offer: SnapshotOffer) async throws {
        guard let file = offer.manifest.files.first else { return }
        while true {
            try await Task.sleep(for: Self.reminderInterval)
            _ = try? await transport.fetch(file: file.name, of: offer.id, from: peer, offset: file.byteCount) { _ in }
        }
    }
}
