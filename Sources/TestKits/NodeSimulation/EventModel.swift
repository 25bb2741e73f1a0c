import Basics
import ProcessEngine
import ReplicaCore

/// A model built from a group's committed events. It is compared with the state, and checks the rules that every
/// history must obey.
struct EventModel {
    struct Instance {
        var businessID: String?
        var state: InstanceState
        /// Elements it has entered.
        var steps = 0
    }

    struct Activation: Hashable {
        var worker: String
        var deadline: GroupTime
    }

    struct Job {
        var instance: Key
        var type: String
        var activations: [Activation] = []
        var isCompleted = false
        var isEnded = false
        /// Whether the last activation is still valid: not timed out, revoked or finished by its worker.
        var isHeld = false
    }

    struct Incident {
        var key: Key
        var jobKey: Key?
    }

    /// The work limit of a batch; its last command may exceed it slightly.
    private static let mostStepsOfBatch = Int(ReplicaLimits().workPerBatch) + 2 * EngineLimits().stepsPerCommand

    private(set) var instances: [Key: Instance] = [:]
    private(set) var instanceByBusinessID: [String: Key] = [:]
    private(set) var jobs: [Key: Job] = [:]
    /// In the order of their creation.
    private(set) var openIncidents: [Incident] = []
    private(set) var receipts: [RequestID: Receipt] = [:]
    private(set) var definitions: Set<String> = []
    /// Instances of the process that a timer starts.
    private var punctualDefinition: Key?
    private var punctualInstances = 0
    /// The client request whose receipt was the last event. The event that names its caller must follow.
    private var unattributed: String?
    /// Timers and when they are due.
    private var timers: [Key: GroupTime] = [:]
    private var instancesOfTimers: [Key: Key] = [:]
    /// Elements that were entered by the latest batch.
    private var stepsOfBatch = 0
    private var time: GroupTime = 0
    /// Called with the due time of each timer that is triggered.
    var timerTriggered: (GroupTime) -> Void = { _ in }
    /// Called with every event.
    var eventCommitted: (Event) -> Void = { _ in }
    /// Looks up a request's receipt in the other groups.
    var receiptElsewhere: (RequestID) -> Receipt? = { _ in nil }

    var unfinishedCount: Int { self.instances.values.count { $0.state == .active } }

    /// How often a start timer has fired or is still going to.
    var timerStarts: Int { self.punctualInstances + self.startTimers }

    /// Those that are still going to fire.
    var startTimers: Int { self.timers.keys.count { self.instancesOfTimers[$0] == nil } }

    /// Activations that ended in the latest batch. Responses to that batch's requests may still include them.
    private var justEnded: Set<Key> = []

    mutating func begin(_ header: BatchEntry.Header, report: (String) -> Void) {
        self.justEnded = []
        self.stepsOfBatch = 0
        if header.time < self.time { report("group time went back from \(self.time) to \(header.time)") }
        self.time = header.time
    }

    mutating func apply(_ event: Event, at time: GroupTime, report: (String) -> Void) {
        self.eventCommitted(event)
        let key = self.unattributed
        self.unattributed = nil
        if let key, event.as(CommandExecuted.self)?.subject != key {
            report("who asks is in the log: after the receipt of '\(key)' comes \(event)")
        }
        switch event.content {
        case let event as DefinitionAdded:
            self.definitions.insert(event.row.processID)
            if event.row.processID == SimulatedModels.punctualID { self.punctualDefinition = event.row.key }
        case let event as InstanceCreated: self.create(event.row, report)
        case let event as InstanceEnded:
            let key = event.key
            if self.instances[key]?.state != .active { report("instance \(key) ends twice or was never created") }
            self.instances[key]?.state = event.state
        case let event as ElementEntered:
            self.instances[event.record.processInstanceKey]?.steps += 1
            self.stepsOfBatch += 1
            if self.stepsOfBatch == Self.mostStepsOfBatch {
                report("work is done in turns: one batch enters \(self.stepsOfBatch) elements, and all others wait")
            }
        case let event as TimerScheduled:
            self.timers[event.row.key] = event.row.dueAt
            self.instancesOfTimers[event.row.key] = event.row.processInstanceKey
        case let event as TimerRemoved: self.removeTimer(event.key, event.isTriggered, at: time, report)
        case let event as IncidentCreated:
            self.openIncidents.append(Incident(key: event.row.key, jobKey: event.row.jobKey))
        case let event as IncidentResolved: self.openIncidents.removeAll { $0.key == event.key }
        case let event as RequestAnswered: self.keep(event.request, report)
        default: self.applyJob(event, report)
        }
    }

    private mutating func applyJob(_ event: Event, _ report: (String) -> Void) {
        switch event.content {
        case let event as JobCreated:
            self.jobs[event.row.key] = Job(instance: event.row.processInstanceKey, type: event.row.type)
        case let event as JobActivated:
            if self.jobs[event.key]?.isEnded ?? true { report("job \(event.key) is activated after its end") }
            self.jobs[event.key]?.activations.append(Activation(worker: event.worker, deadline: event.deadline))
            self.jobs[event.key]?.isHeld = true
        case let event as JobChanged:
            if event.row.state != .activated { self.justEnded.insert(event.row.key) }
            self.jobs[event.row.key]?.isHeld = event.row.state == .activated
        case let event as JobEnded:
            if self.jobs[event.key]?.isEnded ?? true { report("job \(event.key) ends twice") }
            self.jobs[event.key]?.isEnded = true
            self.jobs[event.key]?.isHeld = false
            self.justEnded.insert(event.key)
            self.jobs[event.key]?.isCompleted = event.state == .completed
        default: break
        }
    }

    /// The instance that a timer belongs or belonged to.
    func instance(ofTimer key: Key) -> Key? { self.instancesOfTimers[key] }

    /// Whether a job is with the worker that got it by this activation, or was when the latest batch began.
    func isHeld(_ key: Key, activation: Int32) -> Bool {
        guard let job = self.jobs[key] else { return false }
        return self.justEnded.contains(key) || job.isHeld && job.activations.count == Int(activation)
    }

    private mutating func keep(_ record: AnsweredRequest, _ report: (String) -> Void) {
        // A correlation's receipt changes when another group has taken or declined its message.
        guard record.receipt.correlation == nil else {
            self.receipts[record.id] = record.receipt
            return
        }
        // A repeated activation gets new jobs if the worker no longer holds any of the first ones.
        if let known = self.receipts[record.id], known.activations == nil || record.receipt.activations == nil {
            report("request \(record.id) is executed twice, as \(known) and \(record.receipt)")
        }
        self.receipts[record.id] = record.receipt
        guard case .client(_, let key) = record.id else { return }
        guard let original = self.receiptElsewhere(record.id) else {
            self.unattributed = key
            return
        }
        // Otherwise the receipt moved here with its slot, and no client made the request here.
        if original != record.receipt {
            report("request \(record.id) is executed in two groups, as \(original) and \(record.receipt)")
        }
    }

    private mutating func create(_ record: ProcessInstanceRecord, _ report: (String) -> Void) {
        if self.instances[record.key] != nil { report("instance \(record.key) is created twice") }
        self.instances[record.key] = Instance(businessID: record.businessID, state: .active)
        if record.definitionKey == self.punctualDefinition { self.punctualInstances += 1 }
        guard let businessID = record.businessID else { return }
        if let other = self.instanceByBusinessID[businessID] {
            report("one request made two instances: \(businessID) made \(other) and \(record.key)")
        }
        self.instanceByBusinessID[businessID] = record.key
    }

    private mutating func removeTimer(_ key: Key, _ isTriggered: Bool, at time: GroupTime, _ report: (String) -> Void) {
        guard let due = self.timers.removeValue(forKey: key) else {
            report("timer \(key) is removed twice or was never there")
            return
        }
        guard isTriggered else { return }
        if time < due { report("timers are never early: \(key) is due at \(due) and triggered at \(time)") }
        self.timerTriggered(due)
    }
}
