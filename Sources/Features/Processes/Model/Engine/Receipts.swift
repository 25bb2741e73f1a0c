import Basics

/// The receipts of the engine's commands.
extension Receipt {
    private enum Kind {
        static let deployment: UInt16 = 1
        static let instance: UInt16 = 2
        static let jobs: UInt16 = 3
        static let correlation: UInt16 = 5
        static let evaluation: UInt16 = 30
        static let userTaskChange: UInt16 = 31
        static let transfer: UInt16 = 32
        static let redirection: UInt16 = 33
        static let repeatedJobs: UInt16 = 54
    }

    /// One activation of a job.
    package struct Activation: Hashable, Sendable {
        package var job: Key
        /// Counted from 1.
        package var number: Int32

        package init(job: Key, number: Int32) {
            self.job = job
            self.number = number
        }
    }

    /// The deployed keys, and the transfer to the groups of instances if one was needed. The response waits for that
    /// transfer.
    package static func deployment(_ key: Key, definitions: [Key], transfer: Int64?) -> Receipt {
        Receipt(kind: Kind.deployment, numbers: [key.rawValue, transfer ?? 0] + definitions.map(\.rawValue))
    }

    package static func instance(_ key: Key, definition: Key) -> Receipt {
        Receipt(kind: Kind.instance, numbers: [key.rawValue, definition.rawValue])
    }

    /// - Parameter repeatedBy: the number of the latest attempt that has asked for them again, if one has.
    package static func jobs(_ activations: [Activation], repeatedBy: Int32? = nil) -> Receipt {
        let pairs = activations.flatMap { [$0.job.rawValue, Int64($0.number)] }
        guard let repeatedBy else { return Receipt(kind: Kind.jobs, numbers: pairs) }
        return Receipt(kind: Kind.repeatedJobs, numbers: pairs + [Int64(repeatedBy)])
    }

    package static func correlation(message: Key, processInstance: Key) -> Receipt {
        Receipt(kind: Kind.correlation, numbers: [message.rawValue, processInstance.rawValue])
    }

    /// A change of a user task that has listeners.
    package static func userTaskChange(_ task: Key) -> Receipt {
        Receipt(kind: Kind.userTaskChange, numbers: [task.rawValue])
    }

    /// A request that is done once the transfer with this sequence has reached all groups of instances.
    static func transfer(_ sequence: Int64) -> Receipt { Receipt(kind: Kind.transfer, numbers: [sequence]) }

    /// The request was not executed, and will not be under this number.
    static func redirection(to group: GroupID) -> Receipt {
        Receipt(kind: Kind.redirection, numbers: [Int64(group.rawValue)])
    }

    /// Placeholders for a correlation's instance: the message is in transit, or has found no subscription.
    static let undecided = Key(0)
    static let nobody = Key(-1)

    /// The definitions and instances that a condition evaluation started.
    package static func evaluation(_ key: Key, instances: [(definition: Key, instance: Key)]) -> Receipt {
        Receipt(
            kind: Kind.evaluation,
            numbers: [key.rawValue] + instances.flatMap { [$0.definition.rawValue, $0.instance.rawValue] }
        )
    }

    /// Each is nil for a receipt of something else.
    package var deployment: (key: Key, definitions: [Key], transfer: Int64?)? {
        guard kind == Kind.deployment, numbers.count >= 2 else { return nil }
        return (Key(numbers[0]), numbers.dropFirst(2).map { Key($0) }, numbers[1] == 0 ? nil : numbers[1])
    }

    package var instance: (key: Key, definition: Key)? { pair(Kind.instance) }
    package var correlation: (message: Key, processInstance: Key)? { pair(Kind.correlation) }

    package var evaluation: (key: Key, instances: [(definition: Key, instance: Key)])? {
        guard kind == Kind.evaluation, let key = numbers.first else { return nil }
        let instances: [(definition: Key, instance: Key)] = stride(from: 2, to: numbers.count, by: 2)
            .map { (Key(numbers[$0 - 1]), Key(numbers[$0])) }
        return (Key(key), instances)
    }

    package var changedTaskKey: Key? {
        kind == Kind.userTaskChange ? numbers.first.map { Key($0) } : nil
    }

    var transfer: Int64? { kind == Kind.transfer ? numbers.first : nil }

    var redirection: GroupID? {
        kind == Kind.redirection ? numbers.first.map { GroupID(UInt32(truncatingIfNeeded: $0)) } : nil
    }

    /// The receipt of a publication, a correlation or a creation, with the slot that it moves with as its last number.
    func following(_ slot: Slot) -> Receipt { Receipt(kind: kind, numbers: numbers + [Int64(slot.number)]) }

    var slot: Slot? {
        let isPair = kind == Kind.instance || kind == Kind.correlation
        let hasSlot = isPair ? numbers.count == 3 : madeKey != nil && numbers.count == 2
        return hasSlot ? numbers.last.flatMap { Slot(number: Int($0)) } : nil
    }

    /// Whether this is newer than another receipt of the same request. Only a correlation's receipt changes: it is
    /// decided later, and is retried if it found no subscription.
    func supersedes(_ other: Receipt) -> Bool {
        guard let new = correlation, let old = other.correlation, old.processInstance <= Self.undecided else {
            return false
        }
        return new.message != old.message || old.processInstance == Self.undecided
    }

    var repeatedBy: Int32? { kind == Kind.repeatedJobs ? numbers.last.map { Int32(truncatingIfNeeded: $0) } : nil }

    package var activations: [Activation]? {
        guard kind == Kind.jobs || kind == Kind.repeatedJobs else { return nil }
        return stride(from: 1, to: numbers.count, by: 2).map { place in
            Activation(job: Key(numbers[place - 1]), number: Int32(truncatingIfNeeded: numbers[place]))
        }
    }

    private func pair(_ wanted: UInt16) -> (Key, Key)? {
        kind == wanted && numbers.count >= 2 ? (Key(numbers[0]), Key(numbers[1])) : nil
    }

    /// Whether this is the receipt of a result. A deployment's transfer is ignored.
    package func stands(for answer: Answer) -> Bool {
        if let slot { return self == answer.receipt?.following(slot) }
        guard let deployment else { return self == answer.receipt }
        return answer.receipt == .deployment(deployment.key, definitions: deployment.definitions, transfer: nil)
    }
}

/// Answers a repeated request from its receipt.
struct Receipts: EnginePart, UsesDeployments, UsesJobs, UsesTransfers, UsesUserTasks, UsesVariables {
    let core: Core<Self>

    /// The result of a retried request that its receipt fully determines.
    func repetition(_ receipt: Receipt, tenantID: String) throws -> Repetition {
        if let (key, definitions, transfer) = receipt.deployment {
            return try deployment(key, definitions, transfer, tenantID: tenantID)
        }
        if let transfer = receipt.transfer {
            return try transfers.isPending(transfer) ? .pending(awaitedInstance: nil) : .answered(.done)
        }
        if let target = receipt.redirection { return .redirected(to: target) }
        if let task = receipt.changedTaskKey { return try userTasks.repetition(ofChange: task) }
        if let (message, instance) = receipt.correlation {
            if instance == Receipt.nobody { return .none }
            if instance == Receipt.undecided {
                // The receipt has moved here with its slot, and the group that sent the message is waiting for the
                // outcome.
                if let sender = message.group, sender != group { return .redirected(to: sender) }
                return try state.isInProgress(message) ? .pending(awaitedInstance: nil) : .none
            }
            return .answered(.messageCorrelated(key: message, tenantID: tenantID, processInstanceKey: instance))
        }
        if let (key, instances) = receipt.evaluation {
            let created = instances.map {
                Answer.ConditionsEvaluated.Instance(definitionKey: $0.definition, instanceKey: $0.instance)
            }
            return .answered(.conditionsEvaluated(key: key, tenantID: tenantID, instances: created))
        }
        return try receipt.repetition(tenantID: tenantID)
    }

    private func deployment(
        _ key: Key,
        _ definitions: [Key],
        _ transfer: Int64?,
        tenantID: String
    ) throws -> Repetition {
        if let transfer, try transfers.isPending(transfer) { return .pending(awaitedInstance: nil) }
        // Their keys come after those of the processes.
        let files = try definitions.compactMap { try state.fileVersion($0) }
        let processes = try definitions.dropLast(files.count).map { deployments.deployed(try process($0).definition) }
        return .answered(.deployed(.init(key: key, tenantID: tenantID, processes: processes, files: files)))
    }

    func creation(_ key: Key, _ definition: Key, _ command: Command.CreateInstance) throws -> Repetition {
        // The receipt may have moved here with its slot, while the instance stays where it is.
        if let keeper = key.group, keeper != group {
            if command.awaitedResult != nil { return .redirected(to: keeper, instance: key) }
            if try state.definition(definition) == nil { return .redirected(to: keeper) }
        }
        let record = try state.processInstance(key)
        var variables: VariableDocument?
        if let awaited = command.awaitedResult {
            switch record?.state {
            case .active: return .pending(awaitedInstance: key)
            case .terminated: throw Rejection.terminated(key)
            case .completed:
                variables = try self.variables.shownVariables(of: key, only: awaited.fetchVariables)
            // It has moved to the history.
            case nil: return .answered(.resultLost(key))
            }
        }
        let definition = try process(definition).definition
        return .answered(
            .instanceCreated(
                .init(
                    processInstanceKey: key,
                    definitionKey: definition.key,
                    processID: definition.processID,
                    version: definition.version,
                    tenantID: command.tenantID,
                    tags: command.tags,
                    businessID: command.businessID,
                    variables: variables
                )
            )
        )
    }

    /// A job as it was activated, with its current variables; nil if that activation has ended or its deadline has
    /// passed.
    func handedOut(_ activation: Receipt.Activation, _ command: Command.ActivateJobs) throws
        -> Answer.ActivatedJob?
    {
        guard let job = try state.job(activation.job), job.state == .activated, job.activations == activation.number,
            let deadline = job.deadline, deadline > now, try jobs.isGranted(job, command),
            let element = try state.elementInstance(job.elementInstanceKey),
            let record = try state.processInstance(job.processInstanceKey)
        else { return nil }
        let policy = try self.jobs.policy(of: job, in: record)
        let variables = try jobs.jobVariables(at: element, under: policy, only: command.fetchVariables)
        return try jobs.handed(job, record: record, variables: variables, deadline: deadline, command: command)
    }
}

extension Repetition {
    fileprivate static func redirected(to group: GroupID, instance: Key? = nil) -> Repetition {
        .answered(.content(Answer.Redirection(to: group, instance: instance)))
    }
}

extension Rejection {
    /// The rejection for an awaited instance that was terminated.
    static func terminated(_ instance: Key) -> Rejection {
        Rejection(.invalidState, "Process instance \(instance) was terminated before it completed")
    }
}
