package import Basics
package import Records

/// The execution of one input: collects events and applies each to the state at once, so that every later step sees
/// what earlier ones did.
package final class Transaction {
    private let runtimes: [any ModuleRuntime]
    private let observer: (any EventObserver)?
    package let state: any GroupState
    package let group: GroupID
    package let now: GroupTime
    /// The feature level that all members support.
    package internal(set) var featureLevel: FeatureLevel
    /// The feature level that this binary supports.
    private let supportedLevel: FeatureLevel
    package private(set) var keyCounter: Int64
    package private(set) var events: [Event] = []
    /// The events' notices for the machine.
    private(set) var notices: [MachineNotice] = []
    package private(set) var effects: [Effect] = []
    /// The quarantined items, by subject.
    package var quarantined: [TextID: QuarantineRecord]
    /// The units of work done: the steps that the command has triggered, and at least one.
    package var work = 1
    /// Whose budget pays for background work; nil for a client's command.
    package var payer: Payer?
    /// Whether the payer is not charged, because the work has consumed something that a client sent.
    package var isFree = false
    /// Budget allowances for work that has started.
    package var allowances: [WorkAllowance] = []
    /// The requester, if known.
    package var subject: String?
    /// What they may do; nil where nothing is checked. For commands whose effect depends on it.
    package var access: Access?
    /// The `traceparent` of the client's request, if the node that received it traces.
    package var traceParent: String?
    /// The request being executed or repeated; nil for background work.
    package var request: RequestID?
    /// The request's receipt, if it does not follow from the answer, for example because that comes later.
    package var receipt: Receipt?
    /// The instance whose end the request waits for.
    package var awaitedInstance: Key?
    /// Whether the command found nothing for its topics.
    package var foundNoWork = false
    /// Whether `now` is certain enough to delete anything because of its age.
    package internal(set) var mayExpire = true

    init(
        state: any GroupState,
        runtimes: [any ModuleRuntime],
        observer: (any EventObserver)?,
        quarantined: [TextID: QuarantineRecord],
        group: GroupID,
        featureLevel: FeatureLevel,
        supportedLevel: FeatureLevel,
        now: GroupTime,
        keyCounter: Int64
    ) {
        self.state = state
        self.runtimes = runtimes
        self.observer = observer
        self.quarantined = quarantined
        self.group = group
        self.featureLevel = featureLevel
        self.supportedLevel = supportedLevel
        self.now = now
        self.keyCounter = keyCounter
    }

    package func newKey() -> Key {
        keyCounter += 1
        return Key(group: group, counter: keyCounter)
    }

    /// - Throws: a rejection, if not every member of the cluster knows this kind of event, or a field that it has a
    ///   value in.
    package func emit<Kind: EventKind>(_ event: Kind) throws {
        if featureLevel < supportedLevel { try require(FeatureLevel(neededBy: event)) }
        try require(Kind.since)
        // Most commands emit several events, so avoid growing the list repeatedly.
        if events.isEmpty { events.reserveCapacity(16) }
        let boxed = Event(event)
        try observer?.willApply(boxed, in: self)
        events.append(boxed)
        if let notice = event.notice { notices.append(notice) }
        try event.apply(to: state)
    }

    /// - Throws: a rejection, if the cluster does not have this feature level yet.
    package func require(_ level: FeatureLevel) throws {
        if level > featureLevel { throw Rejection(needs: level, has: featureLevel) }
    }

    /// Whether every member knows all the fields that have a value in it.
    package func canStore(_ value: some BinaryCodable) -> Bool {
        featureLevel >= supportedLevel || FeatureLevel(neededBy: value) <= featureLevel
    }

    package func release(_ effect: Effect) { effects.append(effect) }

    /// See `InstanceDataKeeper`.
    package func dropData(ofRoot root: Key) throws {
        for case let keeper as any InstanceDataKeeper in runtimes { try keeper.dropData(ofRoot: root, in: self) }
    }

    /// A module's runtime in this group.
    ///
    /// - Throws: `ExecutionFault` if there is none.
    package func runtime<Runtime: ModuleRuntime>(_ type: Runtime.Type) throws -> Runtime {
        for runtime in runtimes {
            if let found = runtime as? Runtime { return found }
        }
        throw ExecutionFault("\(type) is not installed in group \(group)")
    }
}
