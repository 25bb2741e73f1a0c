package import Basics
import Records

/// The state machine of one group: executes a command on the state and returns events. It is assembled from a
/// catalogue's modules, and knows none of them. It has no clock, randomness or I/O: time is an argument, keys come from
/// a replicated counter, and the state is behind a protocol.
///
/// Confined to one thread. Besides its modules' caches, it caches the quarantines.
package final class GroupMachine {
    /// Decides what concerns the cluster as a whole.
    package static let clusterGroup = GroupID.cluster

    package let group: GroupID
    package let catalogue: Catalogue
    private let runtimes: [any ModuleRuntime]
    private let observer: (any EventObserver)?
    private let answerKeeper: (any AnswerKeeper)?
    /// The quarantined items, by subject.
    private var quarantined: [TextID: QuarantineRecord] = [:]
    /// The feature level stored in the state, which all members support.
    private var featureLevel = FeatureLevel.first
    /// Units of work that the last input took (`ProcessingResult.work`), also if it was refused.
    package private(set) var lastWork = 0
    /// Whether the last input changed any of this.
    private var hasNewNotice = false
    /// Whether the leader may delete anything because of its age. Like the time, it comes from the replica.
    package var mayExpire = true {
        didSet { for case let runtime as any ExpiringRuntime in runtimes { runtime.mayExpire = mayExpire } }
    }

    /// - Parameter runtimes: the runtimes of the modules that have one.
    package init(group: GroupID, catalogue: Catalogue, runtimes: [any ModuleRuntime]) {
        self.group = group
        self.catalogue = catalogue
        self.runtimes = runtimes
        observer = runtimes.compactMap { $0 as? any EventObserver }.first
        answerKeeper = runtimes.compactMap { $0 as? any AnswerKeeper }.first
        answerKeeper?.catalogue = catalogue
    }

    // MARK: Caches

    /// Reloads all caches from the state, dropping anything left by a rolled-back transaction.
    package func reload(from state: any GroupState) throws {
        for runtime in runtimes { try runtime.reload(from: state) }
        featureLevel = try featureLevel(of: state)
        quarantined = Dictionary(try state.quarantines(limit: .max).map { ($0.id, $0) }) { $1 }
        hasNewNotice = false
    }

    /// Reloads the caches if a rolled-back command may have changed them. Cheap otherwise.
    package func forgetUncommitted(from state: any GroupState) throws {
        if hasNewNotice || runtimes.contains(where: { $0.hasUncommitted }) { try reload(from: state) }
    }

    // MARK: Feature level

    /// The feature level that a state has. If no module keeps one, it is the newest.
    ///
    /// - Throws: `UnsupportedFeatureLevel` for one that this program does not know.
    package func featureLevel(of state: any GroupState) throws -> FeatureLevel {
        let level = try runtimes.compactMap { try $0.featureLevel(state) }.max() ?? catalogue.featureLevel
        guard level <= catalogue.featureLevel else {
            throw UnsupportedFeatureLevel(found: level, supported: catalogue.featureLevel)
        }
        return level
    }

    /// The command that raises the feature level.
    package func raise(to level: FeatureLevel) -> InternalCommand? {
        runtimes.lazy.compactMap { $0.raise(to: level) }.first
    }

    /// Until it has risen, the machine executes nothing but the command that raises it.
    package var isBelowFloor: Bool { featureLevel < .floor }

    /// Runs the migrations of the levels that a transaction has raised the group to. Their events are in the same log
    /// entry, so no replica ever sees the new level without them.
    private func migrate(in transaction: Transaction) throws {
        for case .featureLevel(let level) in transaction.notices {
            for migration in catalogue.migrations where migration.level > featureLevel && migration.level <= level {
                transaction.featureLevel = max(migration.level, .floor)
                try migration.run(transaction)
            }
        }
    }

    // MARK: Execution

    /// Executes one input. The events of the result are applied to the state already.
    ///
    /// - Parameter keyCounter: the last counter issued, which is advanced.
    /// - Throws: `Rejection` for the caller's mistakes, `ExecutionFault` for an internal error, or a storage error. The
    ///   caller then rolls the state back to where it was before.
    package func process(
        _ input: MachineInput,
        state: any GroupState,
        now: GroupTime,
        keyCounter: inout Int64
    ) throws -> ProcessingResult {
        if isBelowFloor, !input.raisesLevel { throw Rejection(needs: .floor, has: featureLevel) }
        for runtime in runtimes { runtime.begin() }
        hasNewNotice = false
        let transaction = transaction(on: state, now: now, keyCounter: keyCounter)
        transaction.mayExpire = mayExpire
        defer { lastWork = transaction.work }
        var answer: Answer?
        switch input {
        case .client(let request):
            if featureLevel < catalogue.featureLevel, let refusal = request.command.refusal(at: featureLevel) {
                throw refusal
            }
            if let access = request.command.requester.access {
                try request.command.content.authorize(access, in: state)
            }
            if !quarantined.isEmpty { try refuseQuarantined(request.command) }
            transaction.subject = request.command.requester.subject
            transaction.access = request.command.requester.access
            transaction.traceParent = request.command.traceParent
            transaction.request = request.id
            answer = try request.command.content.execute(in: transaction, as: request.id)
            let receipt = request.id.lane == .local ? nil : transaction.receipt ?? answer?.receipt
            if let ready = answer, try answerKeeper?.withholds(ready, from: request.id, in: transaction) == true {
                answer = nil
            }
            if let receipt {
                let hash = CommandHash.of(request.command)
                try transaction.emit(
                    RequestAnswered(
                        AnsweredRequest(id: request.id, commandHash: hash, receipt: receipt, answeredAt: now)
                    )
                )
            }
            try attribute(transaction, to: request.command)
        case .scheduled(let command):
            if isBelowFloor || !isLeftOut(command) { try command.content.execute(in: transaction) }
            try migrate(in: transaction)
        }
        try observer?.finish(transaction)
        keyCounter = transaction.keyCounter
        track(transaction.notices)
        var result = ProcessingResult(events: transaction.events, effects: transaction.effects, answer: answer)
        result.foundNoWork = transaction.foundNoWork
        result.work = transaction.work
        result.payer = transaction.payer
        result.isFree = transaction.isFree
        result.allowances = transaction.allowances
        result.awaitedInstance = transaction.awaitedInstance
        return result
    }

    /// Records in the log who requested a command. A command that changes nothing is not logged, nor is its requester.
    private func attribute(_ transaction: Transaction, to command: Command) throws {
        guard let subject = command.requester.subject, !transaction.events.isEmpty else { return }
        try transaction.emit(
            CommandExecuted(
                subject: subject,
                tenantID: command.tenantID,
                command: Int64(command.number),
                events: Int64(transaction.events.count)
            )
        )
    }

    private func transaction(on state: any GroupState, now: GroupTime, keyCounter: Int64) -> Transaction {
        Transaction(
            state: state,
            runtimes: runtimes,
            observer: observer,
            quarantined: quarantined,
            group: group,
            featureLevel: max(featureLevel, .floor),
            supportedLevel: catalogue.featureLevel,
            now: now,
            keyCounter: keyCounter
        )
    }

    /// Whether a request was executed before, and its outcome, rebuilt from its receipt and the state.
    ///
    /// - Throws: a rejection if the request's id was used for another command, or if that was its outcome.
    package func repetition(of request: RequestedCommand, state: any GroupState, now: GroupTime) throws -> Repetition {
        guard request.id.lane != .local else { return .none }
        if case .gateway(let gateway, let sequence) = request.id, try state.lowestOpenSubmission(gateway) > sequence {
            return .closed
        }
        guard let known = try state.answeredRequest(request.id) else { return .none }
        try known.check(isOf: CommandHash.of(request.command))
        if let access = request.command.requester.access {
            do {
                try request.command.content.authorize(access, in: state)
            } catch let rejection as Rejection where rejection.code == .notFound {
                // The request itself may have removed its target.
            }
        }
        if try answerKeeper?.withholdsAnswer(to: request.id, in: state) == true {
            return .pending(awaitedInstance: nil)
        }
        let transaction = transaction(on: state, now: now, keyCounter: 0)
        transaction.request = request.id
        transaction.access = request.command.requester.access
        return try request.command.content.repetition(known.receipt, in: transaction)
    }

    // MARK: Background work

    /// What is due at `now`, at most `limit` of each kind.
    package func due(
        _ state: any GroupState,
        now: GroupTime,
        limit: Int,
        endsLeases: Bool
    ) throws -> [InternalCommand] {
        try runtimes.flatMap { try $0.due(state, now: now, limit: limit, endsLeases: endsLeases) }
    }

    /// When something is due next; nil when nothing is.
    package func nextDueTime(_ state: any GroupState) throws -> GroupTime? {
        try runtimes.compactMap { try $0.nextDueTime(state) }.min()
    }

    /// Up to `limit` stored continuations with keys greater than `after`, by key.
    package func continuations(_ state: any GroupState, after: Key, limit: Int) throws -> [Continuation] {
        let found = try runtimes.map { try $0.continuations(state, after: after, limit: limit) }.filter { !$0.isEmpty }
        guard found.count > 1 else { return found.first ?? [] }
        return Array(found.joined().sorted { $0.key < $1.key }.prefix(limit))
    }

    /// The unacknowledged transfers to other groups.
    package func outgoing(_ state: any GroupState, limit: Int) throws -> [(command: InternalCommand, to: GroupID)] {
        try runtimes.flatMap { try $0.outgoing(state, group: group, limit: limit) }
    }

    /// Whether a continuation creates work faster than workers take it.
    package func isAhead(_ continuation: Continuation, in state: any GroupState) throws -> Bool {
        try runtimes.contains { try $0.isAhead(continuation, in: state) }
    }

    /// Whether all remaining work of a payer only serves to end it.
    package func isEnding(_ payer: Payer, in state: any GroupState) throws -> Bool {
        try runtimes.contains { try $0.isEnding(payer, in: state) }
    }

    /// The command that stops a payer whose budget is exhausted; nil if it cannot be stopped, or already is.
    package func stop(_ payer: Payer, after units: Int64, in state: any GroupState) throws -> InternalCommand? {
        for runtime in runtimes {
            if let command = try runtime.stop(payer, after: units, in: state) { return command }
        }
        return nil
    }

    // MARK: Quarantine

    /// The command that quarantines a mark's item; nil if that is gone or already quarantined.
    package func quarantine(
        _ mark: ExecutionMark,
        reason: String,
        in state: any GroupState
    ) throws -> InternalCommand? {
        if let runtime = runtimes.first(where: { $0.knows(mark.kind) }) {
            return try runtime.quarantine(mark, reason: reason, in: state)
        }
        guard let subject = Quarantine.subject(of: mark), try state.quarantine(subject: subject) == nil else {
            return nil
        }
        return InternalCommand(PutAside(culprit: mark, reason: reason))
    }

    /// The payer whose budget is reset when a quarantine is lifted.
    package func payer(ofSubject subject: String) -> Payer? {
        runtimes.lazy.compactMap { $0.payer(ofSubject: subject) }.first
    }

    /// Whether a housekeeping task is quarantined, and must be skipped.
    package func isLeftOut(_ mark: ExecutionMark) -> Bool {
        !quarantined.isEmpty && mark.kind == .upkeep && quarantined[TextID(Quarantine.subject(ofUpkeep: mark))] != nil
    }

    private func isLeftOut(_ command: InternalCommand) -> Bool {
        !quarantined.isEmpty && isLeftOut(command.content.mark)
    }

    private func track(_ notices: [MachineNotice]) {
        for notice in notices {
            switch notice {
            case .quarantined(let record):
                quarantined[record.id] = record
                hasNewNotice = true
            case .lifted(let subject):
                quarantined[TextID(subject)] = nil
                hasNewNotice = true
            case .featureLevel(let level):
                featureLevel = level
                hasNewNotice = true
            }
        }
    }

    private func refuseQuarantined(_ command: Command) throws {
        guard let subject = command.content.quarantineSubject, let record = quarantined[TextID(subject)] else { return }
        let remedy = runtimes.lazy.compactMap { $0.remedy(for: record) }.first ?? "Correct what is in it"
        throw Rejection(
            .invalidState,
            "The command cannot be executed, because \(record.title) is quarantined: \(record.reason) \(remedy), or "
                + "run 'thalweg quarantine lift \(record.subject) --group \(group)' to try it again."
        )
    }
}

/// A command that raises a group's feature level.
package protocol LevelRaise: InternalCommandKind {}

extension MachineInput {
    fileprivate var raisesLevel: Bool {
        if case .scheduled(let command) = self { command.content is any LevelRaise } else { false }
    }
}
