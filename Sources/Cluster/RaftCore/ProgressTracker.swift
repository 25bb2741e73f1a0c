import Basics

/// The membership, each member's progress, and the votes of an election.
struct ProgressTracker: Sendable {
    private(set) var configuration: ClusterConfiguration
    /// One per member, sorted by id.
    var peers: [PeerProgress]
    /// The responses in the current election, in order of arrival.
    private(set) var votes: [(node: NodeID, isGranted: Bool)] = []
    let emptyWindow: InflightWindow

    init(_ configuration: ClusterConfiguration, nextIndex: LogIndex, window: InflightWindow) {
        self.configuration = configuration
        self.emptyWindow = window
        self.peers = configuration.allMembers.map { node in
            let isLearner = NodeSet.contains(configuration.learners, node)
            var progress = PeerProgress(id: node, next: nextIndex, inflight: window, isLearner: isLearner)
            progress.isRecentlyActive = true
            return progress
        }
    }

    mutating func adopt(_ changer: ConfigurationChanger) {
        self.configuration = changer.configuration
        self.peers = changer.peers
    }

    func position(of node: NodeID) -> Int? { self.peers.firstIndex { $0.id == node } }

    subscript(node: NodeID) -> PeerProgress? { self.peers.first { $0.id == node } }

    var quorum: JointQuorum { self.configuration.quorum }

    /// The highest index a quorum has acknowledged.
    var committed: LogIndex {
        LogIndex(self.quorum.committed { self[$0]?.match.rawValue })
    }

    /// Whether the leader has recently heard from a quorum.
    var isQuorumActive: Bool {
        self.quorum.result { self[$0]?.isRecentlyActive } == .won
    }

    mutating func resetVotes() { self.votes = [] }

    /// Records a vote; only a node's first response counts.
    mutating func record(_ isGranted: Bool, from node: NodeID) {
        if !self.votes.contains(where: { $0.node == node }) { self.votes.append((node, isGranted)) }
    }

    /// Whether a member has granted its vote.
    func isGranted(by node: NodeID) -> Bool { self.votes.contains { $0.node == node && $0.isGranted } }

    var electionResult: VoteResult {
        self.quorum.result { node in self.votes.first { $0.node == node }?.isGranted }
    }
}
