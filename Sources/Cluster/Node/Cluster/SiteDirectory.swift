import Basics
import ClusterTransport
import RaftCore
import Records
import ReplicaCore
import Synchronization
import System

/// The site and election priority of every known node (`docs/internals/raft.md`).
///
/// Nodes exchange them when they connect. The file `sites` stores a line for each node, so that the site of a node that
/// is down is still known after a restart. Safety never depends on it.
final class SiteDirectory: Sendable {
    private struct State {
        var labels: [NodeID: NodeLabels] = [:]
        var isSaved = true
        /// The peers that were sent this node's labels since they last connected.
        var told: Set<NodeID> = []
        /// The peers that have sent theirs since then.
        var heard: Set<NodeID> = []
    }

    private static let fileName = "sites"
    private let state = Mutex(State())

    var labels: [NodeID: NodeLabels] { state.withLock { $0.labels } }

    /// Skips invalid lines: the peers will send their labels again.
    func load(from folder: DataFolder, own: NodeLabels) {
        let bytes = try? DataFolder.readFile("\(folder.path)/\(Self.fileName)", limit: 64 << 10)
        state.withLock { state in
            for line in String(decoding: bytes ?? [], as: UTF8.self).split(separator: "\n") {
                let halves = line.split(separator: " ", maxSplits: 1)
                guard halves.count == 2, let node = UInt64(halves[0]) else { continue }
                state.labels[NodeID(node)] = NodeLabels(text: halves[1])
            }
            state.labels[NodeID(folder.identity.nodeID)] = own
        }
    }

    func note(_ labels: NodeLabels, of node: NodeID) {
        state.withLock { state in
            state.heard.insert(node)
            if state.labels.updateValue(labels, forKey: node) ?? .standard != labels { state.isSaved = false }
        }
    }

    func connectionChanged(with node: NodeID) {
        state.withLock { state in
            state.told.remove(node)
            state.heard.remove(node)
        }
    }

    /// For a decision by site. A node can be ready before its labels have arrived here, so this waits for those of the
    /// connected peers.
    func currentLabels(over link: ClusterLink) async -> [NodeID: NodeLabels] {
        await waitUntil(pause: .milliseconds(20), deadline: .now + .seconds(5)) {
            link.reach.connected.subtracting([link.node]).isSubset(of: state.withLock { $0.heard })
        }
        return labels
    }

    /// Sends the labels to newly connected peers and saves changes, until cancelled.
    func run(link: ClusterLink, folder: String) async {
        let payload = LabelsNotice(labels: labels[link.node] ?? .standard).encoded()
        await every(.milliseconds(500), sleepsFirst: true) {
            for peer in link.reach.connected where state.withLock({ $0.told.insert(peer).inserted }) {
                link.ask(payload, of: peer, timeout: .seconds(5), as: RequestTicket()) { result in
                    guard case .failure = result else { return }
                    self.state.withLock { _ = $0.told.remove(peer) }
                }
            }
            guard !state.withLock({ exchange(&$0.isSaved, with: true) }) else { return }
            let text = labels.sorted { $0.key < $1.key }.map { "\($0.key) \($0.value.text)\n" }.joined()
            do {
                try await offload { try DataFolder.writeDurably(text, to: Self.fileName, in: folder) }
            } catch {
                state.withLock { $0.isSaved = false }
            }
        }
    }

    /// For each group that this node leads, how many committed entries the best member of each site lacks.
    func metricsText(_ views: [(group: GroupID, view: GroupView)]) -> String {
        let labels = labels
        let samples = views.filter(\.view.isLeader).flatMap { group, view in
            let lags = view.peers.compactMap { peer in
                labels[peer.id]?.site.map { ($0, view.commitIndex.distance(from: peer.match)) }
            }
            return Dictionary(lags, uniquingKeysWith: min).sorted { $0.key < $1.key }.map {
                (labels: "{group=\"\(group)\",site=\"\($0.key)\"}", value: "\($0.value)")
            }
        }
        let help = "Committed entries that no member of a site has yet."
        return samples.isEmpty ? "" : NodeMetrics.gauge("thalweg_site_lag_entries", help: help, samples)
    }
}

extension NodeConfiguration {
    /// - Throws: a message for the operator if a label is invalid.
    package mutating func setLabels(site: String?, electionPriority: Int?) throws {
        let priority = electionPriority ?? NodeLabels.standard.priority
        guard let valid = NodeLabels(site: site, priority: priority) else {
            throw NodeFailure(
                "--site must have 1 to 32 lowercase letters, digits and hyphens, and --election-priority must be 0 to "
                    + "100. They are '\(site?.prefix(40) ?? "")' and \(priority)"
            )
        }
        labels = valid
    }
}

/// The sender's site and election priority.
struct LabelsNotice: PeerRequest {
    typealias Answer = PeerReceipt
    static let kind: UInt8 = 51

    let labels: NodeLabels

    func write(to writer: inout ByteWriter) { writer.write(labels.text) }
}

extension LabelsNotice {
    init(from reader: inout ByteReader, group: GroupID) throws {
        guard let labels = NodeLabels(text: try reader.string()) else {
            throw DecodingFailure("Expected an election priority and a site, but got other text")
        }
        self.init(labels: labels)
    }
}
