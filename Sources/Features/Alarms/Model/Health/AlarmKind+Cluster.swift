/// What nodes find about each other.
extension AlarmKind {
    static let ofCluster: [AlarmKind] = [
        .nodeDown, .nodeAway, .linkDown, .siteLost, .quorumLost, .noLeader, .singleCopy, .replicaLag,
    ]

    package static let nodeDown = AlarmKind(
        "node-down",
        parts: ["node-#-drill"],
        nextStep: "Check the machine and the node's log. Start it again, or replace it if its disk is gone."
    )
    static let nodeAway = AlarmKind(
        "node-away",
        raiseDelay: 900_000,
        nextStep: "Start the node again, or remove it from the cluster if it is permanently lost."
    )
    static let linkDown = AlarmKind(
        "link-down",
        raiseDelay: 5_000,
        source: "link-#-#",
        nextStep: "Check the network and the firewall between the two nodes. Do not restart them."
    )
    static let siteLost = AlarmKind(
        "site-lost",
        source: "site-?",
        nextStep: "Check power and network at the site. Do not restart nodes at the other sites."
    )
    static let quorumLost = AlarmKind(
        "quorum-lost",
        raiseDelay: 2_000,
        excuse: .pause,
        nextStep: "Check whether the other nodes still serve. If they do, repair the link; else see the runbook."
    )
    static let noLeader = AlarmKind(
        "no-leader",
        raiseDelay: 5_000,
        source: "group-#",
        excuse: .pause,
        nextStep: "Run 'thalweg top' and look for disk or clock alarms that prevent nodes from becoming leader."
    )
    static let singleCopy = AlarmKind(
        "single-copy",
        raiseDelay: 5_000,
        nextStep: "Leave that node running, and bring another node back with its disk."
    )
    package static let replicaLag = AlarmKind(
        "replica-lag",
        raiseDelay: 30_000,
        excuse: .chore,
        nextStep: "Check the node's disk and network, and send clients to other nodes meanwhile."
    )
}
