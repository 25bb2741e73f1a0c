import Synchronization

/// One acknowledged command: when its successful attempt was sent, and when the response arrived.
struct Acknowledgement: Hashable, Sendable {
    /// Seconds since the drill began.
    var sent: Double
    var answered: Double
    /// The URL of the node that responded.
    var server = ""
    /// When the first attempt was sent, if the command may have been repeated.
    var firstSent: Double?
    /// The group that executed it, where the response tells.
    var group: UInt32?
}

/// What the load knows of an instance that it started.
struct StartedInstance: Hashable, Sendable {
    var model: LoadModel
    /// Nil until the cluster acknowledged it.
    var key: String?
    /// Key of the message published for it; nil until acknowledged.
    var messageKey: String?
    /// When it was first requested, in seconds since the drill began.
    var began = 0.0
    var creation: Acknowledgement?
    var publication: Acknowledgement?
}

/// The outcome of one job, as its worker saw it.
struct JobReport: Hashable, Sendable {
    enum Outcome: String, Hashable, Sendable {
        case completed, failed, refused, unknown
    }

    var job: String
    var instance: String
    var element: String
    var outcome: Outcome
    var acknowledgement: Acknowledgement
}

/// The clients' requests and acknowledgements. Nothing in here comes from searches.
struct LedgerContents: Sendable {
    /// By the id that the load chose.
    var instances: [String: StartedInstance] = [:]
    var jobs: [JobReport] = []
    var acknowledgements: [Acknowledgement] = []
    /// The number of retried requests, by reason.
    var repeats: [String: Int] = [:]
    /// Responses that should never occur.
    var violations: [String] = []
    var losses: [AnnouncedLoss] = []
    /// The keys issued for new entities.
    fileprivate var keys: Set<String> = []
}

/// The ledger that all clients of a drill write.
final class Ledger: Sendable {
    private let contents = Mutex(LedgerContents())
    private let acknowledged = Atomic<Int>(0)

    /// How many commands were acknowledged so far; workers' own are added at the end.
    var acknowledgedCount: Int { self.acknowledged.load(ordering: .relaxed) }

    var snapshot: LedgerContents { self.contents.withLock { $0 } }

    /// Keys of all instances whose creation was acknowledged.
    var acknowledgedInstances: Set<String> {
        self.contents.withLock { contents in Set(contents.instances.values.compactMap { $0.key }) }
    }

    func begin(_ id: String, _ model: LoadModel, at time: Double) {
        self.contents.withLock { $0.instances[id] = StartedInstance(model: model, began: time) }
    }

    func announce(_ loss: AnnouncedLoss) { self.contents.withLock { $0.losses.append(loss) } }

    func acknowledge(_ acknowledgement: Acknowledgement) {
        self.acknowledged.wrappingAdd(1, ordering: .relaxed)
        self.contents.withLock { $0.acknowledgements.append(acknowledgement) }
    }

    /// Records the key of a new instance. A reused key is a violation.
    func created(_ id: String, key: String, _ acknowledgement: Acknowledgement) {
        self.contents.withLock { contents in
            if key.isEmpty || !contents.keys.insert(key).inserted {
                contents.violations.append("instance \(id) got the key '\(key)', which is not new")
            }
            contents.instances[id]?.key = key
            contents.instances[id]?.creation = acknowledgement
        }
    }

    func published(_ id: String, key: String, _ acknowledgement: Acknowledgement) {
        self.contents.withLock { contents in
            if key.isEmpty || !contents.keys.insert(key).inserted {
                contents.violations.append("the message for \(id) got the key '\(key)', which is not new")
            }
            contents.instances[id]?.messageKey = key
            contents.instances[id]?.publication = acknowledgement
        }
    }

    func repeated(_ reason: String) { self.contents.withLock { $0.repeats[reason, default: 0] += 1 } }

    func violation(_ text: String) {
        self.contents.withLock { contents in
            if contents.violations.count < 100 { contents.violations.append(text) }
        }
    }

    func add(_ reports: [JobReport]) {
        self.contents.withLock { contents in
            contents.jobs += reports
            contents.acknowledgements += reports.lazy.filter { $0.outcome != .unknown }.map { $0.acknowledgement }
        }
    }

    /// The first acknowledgement of a request sent at or after `time`; nil when there is none.
    func firstAnswer(toRequestsSince time: Double) -> Double? {
        self.contents.withLock { contents in
            // This is called often, so it scans only the newest acknowledgements.
            contents.acknowledgements.suffix(5_000).lazy.filter { $0.sent >= time }.map { $0.answered }.min()
        }
    }
}
