package import Identifiers
package import StateMachine

/// What about a process or one of its instances has changed.
package struct ChangeKinds: OptionSet, Hashable, Sendable {
    /// Travels between nodes: new kinds take the next bit.
    package let rawValue: UInt64

    package init(rawValue: UInt64) { self.rawValue = rawValue }

    /// It began, ended, or was suspended, resumed, migrated or deleted.
    package static let instance = ChangeKinds(rawValue: 1 << 0)
    package static let element = ChangeKinds(rawValue: 1 << 1)
    package static let job = ChangeKinds(rawValue: 1 << 2)
    package static let incident = ChangeKinds(rawValue: 1 << 3)
    package static let variable = ChangeKinds(rawValue: 1 << 4)
    package static let task = ChangeKinds(rawValue: 1 << 5)
    /// It began to wait for a message, or got one.
    package static let message = ChangeKinds(rawValue: 1 << 6)
    /// A version was deployed or deleted.
    package static let process = ChangeKinds(rawValue: 1 << 7)

    /// All kinds, as the API calls them.
    package static let named: [(name: String, kind: ChangeKinds)] = [
        ("instance", .instance), ("element", .element), ("job", .job), ("incident", .incident),
        ("variable", .variable), ("task", .task), ("message", .message), ("process", .process),
    ]
    package static let all = ChangeKinds(named.map(\.kind))

    /// The names of these.
    package var names: [String] { Self.named.filter { contains($0.kind) }.map(\.name) }
}

/// A process in all its versions: what rights are granted for.
package struct ProcessName: Hashable, Comparable, Sendable {
    package var tenantID: String
    package var processID: String

    package init(tenantID: String, processID: String) {
        self.tenantID = tenantID
        self.processID = processID
    }

    package static func < (left: Self, right: Self) -> Bool {
        (left.tenantID, left.processID) < (right.tenantID, right.processID)
    }
}

/// What has changed of one process.
package struct ProcessChanges: Hashable, Sendable {
    /// Whether its versions have.
    package var hasOtherVersions = false
    package private(set) var instances: [Key: ChangeKinds] = [:]
    /// Those of all instances together, so that a listener need not look at each.
    package private(set) var kinds: ChangeKinds = []

    package init() {}

    package mutating func add(_ more: [Key: ChangeKinds]) {
        for added in more.values { kinds.formUnion(added) }
        if instances.isEmpty { instances = more } else { instances.merge(more) { $0.union($1) } }
    }
}

/// What some committed entries of a group's log have changed.
package struct ChangeRound: Hashable, Sendable {
    package var group: GroupID
    /// The entries are those behind this one, up to `through`.
    package var after: LogIndex
    package var through: LogIndex
    package var processes: [ProcessName: ProcessChanges] = [:]
    /// False if more may have changed than is told: whoever listens has to read anew what they show.
    package var isComplete: Bool

    package init(group: GroupID, after: LogIndex, through: LogIndex, isComplete: Bool = true) {
        self.group = group
        self.after = after
        self.through = through
        self.isComplete = isComplete
    }
}

/// Tells what has changed, from the committed entries of the groups of instances. It works only while it is asked.
package protocol ChangeGateway: Sendable {
    /// What is known by now, without waiting for more; the rounds of each group in their order.
    ///
    /// - Parameter positions: how far the caller has heard; the same on every node. Of a group that is not named there
    ///   comes an incomplete round, which says where it stands.
    func changes(after positions: [GroupID: LogIndex]) async -> [ChangeRound]
}
