import Basics
import JSON
import Records
import StateMachine
import StateStore
import Synchronization
import TestCatalogue
import Testing
import Tiers

@testable import Schedules

/// No kind of trigger loses an event that it has accepted.
@Suite struct AcceptedEventTests {
    private static let sources = RunCause.allCases.flatMap(EventSource.sources(of:))

    @Test func `every kind of trigger has a source`() throws {
        let definitions = try Self.sources.map { try ScheduleDefinition(ScheduleWorld.definition($0.trigger)) }
        let kinds = definitions.compactMap(\.trigger).map { type(of: $0).kind }
        #expect(Set(kinds) == Set(Triggers.all.map { $0.kind }) && Set(Self.sources) == Set(EventSource.allCases))
    }

    @Test(arguments: sources, Tier.cases([Limits.small, .skipping], long: [.defaults]))
    func `whatever happens, an event has started, waits, is kept, or was counted`(source: EventSource, limits: Limits)
        throws
    {
        let number = UInt64(Self.sources.firstIndex(of: source) ?? 0)
        let trial = try Trial(source, seed: limits.rawValue * 100 + number, limits: limits)
        for step in 0..<70 {
            if step == 35 { try trial.sendBurst() } else { try trial.step() }
        }
        try trial.checkAccounts()
        try trial.repair()
        try trial.checkAccounts()
        #expect(try trial.world.letters.isEmpty && trial.world.runs.allSatisfy { $0.state != .queued })
        #expect(try trial.schedules.map(\.name) == [trial.target.name])
    }

    @Test(arguments: ArrivalTrial.sources, Tier.cases([1 as UInt64], long: Array(2...10)))
    func `by default, each run gets its whole content in order, and no day is lost`(source: EventSource, seed: UInt64)
        throws
    {
        let trial = try ArrivalTrial(source, seed: seed)
        for step in 0..<60 {
            if step == 20 { try trial.sendBacklog() }
            if step == 21 { try trial.outage() }
            try trial.step()
        }
        try trial.finish()
    }
}

enum Limits: UInt64 {
    case small = 1
    case skipping, defaults

    /// `maxRunning`, `maxQueued` and the limit of dead letters together.
    var capacity: Int { self == .defaults ? 2_100 : 6 }

    var policies: [String] {
        switch self {
        case .small: [#""maxQueued":2"#, #""maxRunning":2,"maxQueued":2"#, #""overlap":"queue-one""#]
        case .skipping: Self.small.policies + [#""overlap":"skip""#, #""overlap":"cancel-other""#]
        case .defaults: [#""overlap":"allow""#]
        }
    }
}

/// One trigger, its source and an operator.
private final class Trial {
    private static let tenantID = "north"

    let world: ScheduleWorld
    private(set) var target = ScheduleAddress("s0", tenantID: Trial.tenantID)
    private let source: EventSource
    private let limits: Limits
    private var random: SplitMix64
    private var serial = 0
    private var accepted: Set<String> = []
    private var discarded: [String] = []

    init(_ source: EventSource, seed: UInt64, limits: Limits) throws {
        world = try ScheduleWorld(letterLimit: limits == .defaults ? nil : 2) {
            // The real state, because a plain one reads every row for each scan.
            try SQLiteState.inMemory()
        }
        world.checksEachStep = limits != .defaults
        world.duePerBatch = 4
        self.source = source
        self.limits = limits
        random = SplitMix64(seed: seed)
        try EventSource.prepare(world, tenantID: Self.tenantID)
        try save()
        world.engine.isStrict.withLock { $0 = true }
    }

    var schedules: [ScheduleRecord] {
        get throws { try world.state.rows(ScheduleRecord.self).scan(limit: .max).filter { $0.name != "first" } }
    }

    private func draw(_ count: Int) -> Int { Int(random.next() % UInt64(count)) }

    private func save() throws {
        let policies = limits.policies
        let properties = source.trigger + #","keepRuns":2,"# + policies[draw(policies.count)]
        try world.send(
            SaveSchedule(target, definition: ScheduleWorld.definition(properties), secret: EventSource.secret)
        )
    }

    /// Ten times what the trigger can hold, with faults in between.
    func sendBurst() throws {
        // A paused watch takes nothing, and might stay paused throughout.
        try world.send(PauseSchedule(resuming: target, catchesUp: false))
        for _ in 0..<10 {
            try send(count: limits.capacity)
            try step()
        }
        #expect(limits == .skipping || accepted.count >= limits.capacity / 3)
        try checkAccounts()
    }

    private func send(count: Int) throws {
        var ids: [String] = []
        for _ in 0..<count {
            serial += 1
            ids.append("order-\(serial)-" + (draw(4) == 0 ? "bad" : "good"))
        }
        accepted.formUnion(try source.send(all: ids, to: target, in: world))
    }

    func step() throws {
        switch draw(24) {
        case 0: try world.send(PauseSchedule(target, reason: nil, dropsQueued: false))
        case 1, 2: try world.send(PauseSchedule(resuming: target, catchesUp: false))
        case 3: try save()
        case 4, 5: try rename()
        case 6: world.engine.unstartable.withLock { $0 = ["slow"] }
        case 7, 8: world.engine.unstartable.withLock { $0 = [] }
        case 9: try world.send(ReviewQuotas(limited: [Self.tenantID], granting: 2, to: Self.tenantID))
        case 10: try world.send(ReviewQuotas(limited: []))
        case 11: try world.changeLeader()
        case 12: try world.pass(seconds: 6)
        case 13: try world.send(ChangeTriggerLetters(target, letter: nil, isReplay: true))
        case 14: try discard()
        case 15...18: try advanceInstance()
        default: try send(count: 1 + draw(2))
        }
    }

    private func rename() throws {
        do {
            try world.send(DeleteSchedule(target))
        } catch let rejection as Rejection {
            #expect(rejection.reason.contains("--discard-unread"))
            return
        }
        try EventSource.deliver([], to: target, in: world)
        // The watcher of a deleted database trigger reports that nothing waits.
        if source == .database, let token = try EventSource.takeWatch(in: world) {
            var report = DeliverWatchedEvent(target, token: token, sequence: 1)
            report.cursor = Array(#"{"isDrained":true}"#.utf8)
            try world.send(report)
        }
        serial += 1
        target.name = "s\(serial)"
        try save()
    }

    private func discard() throws {
        guard let letter = try world.letters.first else { return }
        let owner = ScheduleAddress(letter.scheduleName, tenantID: Self.tenantID)
        try world.send(ChangeTriggerLetters(owner, letter: letter.key, isReplay: false))
        discarded.append(Self.id(in: letter.variables))
    }

    private var running: [Key] {
        get throws { try world.runs.filter { $0.state == .running }.compactMap(\.instanceKey) }
    }

    private func advanceInstance() throws {
        let instances = try running
        guard !instances.isEmpty else { return }
        let instance = instances[draw(instances.count)]
        if draw(3) == 0 {
            try world.engineStep { try Scheduler.instanceWaits(instance, in: $0) }
        } else {
            try world.engineStep { try Scheduler.instanceEnded(instance, as: .completed, in: $0) }
        }
    }

    /// Removes every cause of waiting, and lets all instances end.
    func repair() throws {
        world.engine.isStrict.withLock { $0 = false }
        world.engine.unstartable.withLock { $0 = [] }
        try world.send(ReviewQuotas(limited: []))
        try world.send(PauseSchedule(resuming: target, catchesUp: false))
        for name in Set(try world.letters.map(\.scheduleName)).sorted() {
            var command = ChangeTriggerLetters(
                ScheduleAddress(name, tenantID: Self.tenantID),
                letter: nil,
                isReplay: true
            )
            while let last = try world.send(command)?.as(ScheduleAnswer.self)?.known, last != 0 {
                command.after = Key(last)
            }
        }
        try world.pass(seconds: 6)
        while case let instances = try running, !instances.isEmpty {
            for instance in instances {
                try world.engineStep { try Scheduler.instanceEnded(instance, as: .completed, in: $0) }
            }
        }
    }

    /// Every id ends in `good` or `bad`.
    private static func id(in json: [UInt8]) -> String {
        guard let start = json.firstRange(of: "order-".utf8) else { return "" }
        let end = json[start.upperBound...].firstIndex(of: UInt8(ascii: "d")) ?? start.upperBound
        return String(decoding: json[start.lowerBound...end], as: UTF8.self)
    }

    func checkAccounts() throws {
        try world.check()
        let orders = world.engine.orders.withLock { $0.filter { $0.processID == "slow" } }
        let started = orders.map { Self.id(in: $0.variables.flatMap(\.value)) }
        let waiting = try world.runs.filter { $0.state == .queued }.map { Self.id(in: $0.variables) }
        let kept = try world.letters.map { Self.id(in: $0.variables) }
        let known = started + waiting + kept + discarded
        func count(_ state: RunState) -> Int {
            world.leftOut.values.filter { $0.state == state }.reduce(0) { $0 + Int($1.count) }
        }
        let (missed, skipped) = (count(.missed), count(.skipped))
        #expect(Set(known).count == known.count && accepted.isSuperset(of: known))
        #expect(known.count + missed + skipped == accepted.count && !accepted.isEmpty)
        #expect(limits == .skipping || skipped == 0)
        #expect(missed == 0)
    }
}
