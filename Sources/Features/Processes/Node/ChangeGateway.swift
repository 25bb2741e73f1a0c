package import Basics
package import StateMachine

/// The kinds of change to a process or one of its instances.
package struct ChangeKinds: OptionSet, Hashable, Sendable {
    /// Sent between nodes, so new kinds take the next bit.
    package let rawValue: UInt64

    package init(rawValue: UInt64) { self.rawValue = rawValue }

    /// It started, ended, or was suspended, resumed, migrated or deleted.
    package static let instance = ChangeKinds(rawValue: 1 << 0)
    package static let element = ChangeKinds(rawValue: 1 << 1)
    package static let job = ChangeKinds(rawValue: 1 << 2)
    package static let incident = ChangeKinds(rawValue: 1 << 3)
    package static let variable = ChangeKinds(rawValue: 1 << 4)
    package static let task = ChangeKinds(rawValue: 1 << 5)
    /// It subscribed to a message, or received one.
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

/// A process in all its versions, which is the unit that permissions are granted on.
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

package struct ProcessChanges: Hashable, Sendable {
    /// Whether a version was deployed or deleted.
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

/// The changes in a range of committed entries of a group's log.
package struct ChangeRound: Hashable, Sendable {
    package var group: GroupID
    /// The entries are those after this one, up to `through`.
    package var after: LogIndex
    package var through: LogIndex
    package var processes: [ProcessName: ProcessChanges] = [:]
    /// False if changes may be missing, in which case listeners must reload their data.
    package var isComplete: Bool

    package init(group: GroupID, after: LogIndex, through: LogIndex, isComplete: Bool = true) {
        self.group = group
        self.after = after
        self.through = through
        self.isComplete = isComplete
    }
}

/// Reports changes from the committed entries of the groups of instances. It does work only while it is polled.
package protocol ChangeGateway: Sendable {
    /// The rounds known so far, in order for each group. It does not wait for more.
    ///
    /// - Parameter positions: the caller's log positions, which are the same on every node. A group that is not named
    ///   yields an incomplete round with its current position.
    func changes(after positions: [GroupID: LogIndex]) async -> [ChangeRound]
}
