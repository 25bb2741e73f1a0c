package import Basics

/// Something that can go wrong. It has a section of its name in `docs/runbook.md`.
package struct AlarmKind: Hashable, Sendable {
    /// When planned work explains a finding, and so puts off its alarm.
    package enum Excuse: Sendable {
        /// While a `Chore` runs.
        case chore
        /// While work pauses for a node that a chore has stopped.
        case pause
    }

    /// The runs that a notification looks up and lists.
    package enum Runs: Sendable {
        /// Those that were missed or have failed in the last hour.
        case lost
        case withIncidents
        /// The instance that the summary names.
        case named
        /// The same, with its incidents.
        case namedWithIncidents
    }

    package let name: String
    /// For how many milliseconds a finding must last before it raises an alarm.
    let raiseDelay: Int64
    /// The form of its sources, in which `#` stands for a number and a final `?` for any name. Nil if they are the
    /// cluster, a node or one of any kind's `parts`.
    let source: String?
    /// The parts of an installation that its feature names as sources, in the same form.
    let parts: [String]
    /// Whether the source names a tenant, or something that a tenant has named. Metrics then hide it.
    package let namesTenant: Bool
    let excuse: Excuse?
    /// For a problem of which no node can see whether it lasts: a job, a later drill or a person has to say so.
    let staysUntilAcknowledged: Bool
    /// Whether an open alarm takes a new summary at once.
    let followsSummary: Bool
    /// Whether a lost quorum explains a node's finding, and so inhibits its alarm.
    let needsQuorum: Bool
    package let runs: Runs?
    /// What the person who is notified should do first.
    package let nextStep: String

    package init(
        _ name: String,
        raiseDelay: Int64 = 0,
        source: String? = nil,
        parts: [String] = [],
        namesTenant: Bool = false,
        excuse: Excuse? = nil,
        staysUntilAcknowledged: Bool = false,
        followsSummary: Bool = false,
        needsQuorum: Bool = false,
        runs: Runs? = nil,
        nextStep: String
    ) {
        self.name = name
        self.raiseDelay = raiseDelay
        self.source = source
        self.parts = parts
        self.namesTenant = namesTenant
        self.excuse = excuse
        self.staysUntilAcknowledged = staysUntilAcknowledged
        self.followsSummary = followsSummary
        self.needsQuorum = needsQuorum
        self.runs = runs
        self.nextStep = nextStep
    }

    package func finding(_ severity: Severity, _ source: String, _ summary: String) -> Finding {
        Finding(kind: self.name, source: source, severity: severity, summary: summary)
    }

    package func finding(_ severity: Severity, about node: NodeID, _ text: String) -> Finding {
        self.finding(severity, node.source, "Node \(node): \(text).")
    }
}

extension Finding {
    package func isOf(_ kind: AlarmKind) -> Bool { self.kind == kind.name }
}
