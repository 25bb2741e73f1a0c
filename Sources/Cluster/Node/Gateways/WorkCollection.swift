import Basics
import Gateway
import ReplicaCore
import StateMachine
import Synchronization

/// Gathers the response to one request for work from several groups (`docs/internals/runners.md`). They are asked
/// one after another, each for what is still missing, so nothing is activated that the worker did not ask for.
struct WorkCollection {
    /// The longest that one group may keep a worker from asking the others.
    static let patience = Duration.seconds(2)
    static let noLeader = RequestOutcome.refused(reason: "no group of instances has a leader at this moment")
    /// The group that admits work under limits.
    private static let admitting: GroupID = 1
    private static let reportPause = Duration.milliseconds(10)

    private let groups: NodeGroups
    private let command: Command
    private let request: any WorkRequest
    private let timeout: Duration
    /// All that groups have handed out; nil until one has answered.
    private var answer: Answer?
    /// Nil if no more is wanted.
    private var rest: (any WorkRequest)?
    /// Set by the first item.
    private var fillEnd: ContinuousClock.Instant?
    private var failures: [(group: GroupID, outcome: RequestOutcome)] = []
    /// Set if another node may have handed out work without this one hearing of it.
    private(set) var uncertainty: RequestOutcome?
    private var needsAdmission = false
    private var offeredIn: [GroupID] = []
    private var reporting: [GroupID] = []

    /// Nil for a command that hands out no work.
    init?(_ command: Command, _ options: RequestOptions, in groups: NodeGroups) {
        guard let request = command.content as? any WorkRequest else { return nil }
        self.groups = groups
        self.command = command
        self.request = request
        timeout = min(options.timeout, Self.patience)
        rest = request
    }

    var isEmpty: Bool { fillEnd == nil }
    /// Whether the client has replaced this attempt with a later one.
    var isGivenUp: Bool { isEmpty && rest == nil }
    /// Whether admitted work is on its way to other groups.
    var hasOffers: Bool { !offeredIn.isEmpty }

    /// A result if any group gave one, and otherwise an error. An empty result must be certain.
    var outcome: RequestOutcome {
        if isEmpty, let uncertainty { return uncertainty }
        if let answer { return .answered(answer) }
        return (failures.first { $0.outcome.rejectionCode != nil } ?? failures.first)?.outcome ?? Self.noLeader
    }

    private var hasRoom: Bool { rest != nil && !Task.isCancelled && fillEnd.map { .now < $0 } ?? true }

    /// How long to wait for a transfer between groups. A worker that has work is not kept from it for long.
    private var transferTime: Duration { isEmpty ? .seconds(1) : .milliseconds(250) }

    // MARK: New work

    /// Asks one group for what is missing, and returns its own outcome.
    @discardableResult
    mutating func ask(_ group: GroupID, waits: Duration? = nil) async -> RequestOutcome {
        let outcome = await Self.ask(groups[group], part(rest ?? request), waits: waits, timeout: timeout)
        add(outcome, of: group)
        return outcome
    }

    /// Asks these groups while there is room, and fetches the work that is admitted meanwhile.
    mutating func fill(from order: [GroupID]) async {
        await fetchOffers()
        for group in order where hasRoom {
            await ask(group)
            await fetchOffers()
        }
    }

    /// Like `fill`, but also finds the work whose admission depends on commands that were just acknowledged.
    mutating func sweep(_ order: [GroupID]) async {
        await fill(from: order)
        guard needsAdmission, order.contains(Self.admitting), !failures.contains(where: { $0.group == Self.admitting })
        else { return }
        let end = ContinuousClock.now + transferTime
        while !reporting.isEmpty, hasRoom, .now < end {
            try? await Task.sleep(for: Self.reportPause)
            await fill(from: exchange(&reporting, with: []))
        }
        await fill(from: [Self.admitting])
    }

    private mutating func fetchOffers() async {
        let begin = ContinuousClock.now
        for group in exchange(&offeredIn, with: []) where hasRoom && groups.leader(of: group) != nil {
            await ask(group, waits: max(.zero, transferTime - (.now - begin)))
        }
    }

    // MARK: Earlier attempts

    /// Asks all groups at once what earlier attempts under the request's key were given.
    ///
    /// - Returns: nil if the request is to look for new work.
    mutating func recall() async -> RequestOutcome? {
        guard let (recall, isFinal) = request.recall else { return nil }
        let (question, timeout) = (part(recall), timeout)
        let outcomes = await withTaskGroup(of: (GroupID, RequestOutcome).self) { [groups] tasks in
            for group in GroupCounts.groups(groups.placement.visibleCount) {
                tasks.addTask { (group, await Self.ask(groups[group], question, waits: nil, timeout: timeout)) }
            }
            return await tasks.reduce(into: [(GroupID, RequestOutcome)]()) { $0.append($1) }
        }
        for (group, outcome) in outcomes.sorted(by: { $0.0.rawValue < $1.0.rawValue }) { add(outcome, of: group) }
        let rejected = failures.first { $0.outcome.isRejectedEverywhere }?.outcome
        guard isFinal, let failed = failures.first?.group else {
            return rejected ?? (isFinal || !isEmpty ? outcome : nil)
        }
        // The client has to ask again, and the work of the other groups should not wait for that.
        groups.takeBack(answer?.takingBack ?? [])
        return rejected ?? .refused(reason: "group \(failed) cannot say what earlier attempts have activated")
    }

    // MARK: Asking

    private func part(_ request: any WorkRequest) -> Command { command.replacing(request) }

    private static func ask(_ runner: GroupRunner?, _ command: Command, waits: Duration?, timeout: Duration) async
        -> RequestOutcome
    {
        await runner?.requests.ask(.command(command), waits: waits, timeout: timeout) ?? noLeader
    }

    private mutating func add(_ outcome: RequestOutcome, of group: GroupID) {
        if case .unknown = outcome, groups[group]?.view.withLock({ $0.isLeader }) != true { uncertainty = outcome }
        guard let found = outcome.result else { return failures.append((group, outcome)) }
        if let admission = request.admission(in: found) {
            offeredIn += admission.offeredIn
            if group != Self.admitting { needsAdmission = true }
            if admission.isReporting, !reporting.contains(group) { reporting.append(group) }
        }
        guard request.count(in: found) > 0 else {
            answer = answer ?? found
            if request.rest(after: found) == nil { rest = nil }
            return
        }
        let all = answer.map { request.joining($0, found) } ?? found
        answer = all
        rest = request.rest(after: all)
        fillEnd = fillEnd ?? .now + request.fillTime
    }
}

extension Command {
    /// Another command of the same request.
    func replacing(_ content: any CommandKind) -> Command {
        var command = Command(content, by: requester)
        command.traceParent = traceParent
        return command
    }
}

extension NodeGroups {
    /// Passes each command of an answer's `takingBack` to the leader of its group.
    func takeBack(_ commands: [InternalCommand]) {
        for command in commands {
            if let group = Key(command.content.mark.id).group { self[group]?.requests.notify(.brought(command)) }
        }
    }
}

extension RequestOutcome {
    /// The answer, unless it is a rejection.
    var result: Answer? {
        if case .answered(let answer) = self, rejectionCode == nil { answer } else { nil }
    }

    /// A quarantine affects one group; every other rejection would be the same in all.
    var isRejectedEverywhere: Bool { rejectionCode != nil && rejectionCode != .invalidState }

    fileprivate var rejectionCode: Rejection.Code? {
        if case .answered(.rejected(let rejection)) = self { rejection.code } else { nil }
    }
}
