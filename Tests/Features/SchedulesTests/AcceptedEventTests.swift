import Identifiers
import JSON
import Randomness
import Records
import StateMachine
import Synchronization
import Testing

@testable import Schedules

/// No kind of trigger loses an event that it has accepted.
@Suite struct AcceptedEventTests {
    private static let sources = RunCause.allCases.flatMap(EventSource.sources(of:))

    @Test func `every kind of trigger has a source`() throws {
        let definitions = try Self.sources.map { try ScheduleDefinition(ScheduleWorld.definition($0.trigger)) }
        let kinds = definitions.compactMap(\.trigger).map { type(of: $0).kind }
        #expect(Set(kinds) == Set(Triggers.all.map { $0.kind }) && Set(Self.sources) == Set(EventSource.allCases))
    }

    @Test(arguments: sources, [1, 2] as [UInt64])
    func `whatever happens, an event has started, waits, is kept, or was counted`(source: EventSource, seed: UInt64)
        throws
    {
        let number = UInt64(Self.sources.firstIndex(of: source) ?? 0)
        let trial = try Trial(source, seed: seed * 100 + number, maySkip: seed == 2)
        for step in 0..<70 {
            if step == 35 { try trial.send(count: 10 * Trial.capacity) } else { try trial.step() }
        }
        try trial.checkAccounts()
        try trial.repair()
        try trial.checkAccounts()
        #expect(try trial.world.letters.isEmpty && trial.world.runs.allSatisfy { $0.state != .queued })
        #expect(try trial.schedules.map(\.name) == [trial.target.name])
    }
}

/// One trigger, its source and an operator. The limits are small, so that bursts exceed them tenfold.
private final class Trial {
    /// `maxRunning`, `maxQueued` and the limit of dead letters together.
    static let capacity = 6
    private static let tenantID = "north"
    private static let keeping = [#""maxQueued":2"#, #""maxRunning":2,"maxQueued":2"#, #""overlap":"queue-one""#]
    private static let skipping = [#""overlap":"skip""#, #""overlap":"cancel-other""#]

    let world: ScheduleWorld
    private(set) var target = ScheduleAddress("s0", tenantID: Trial.tenantID)
    private let source: EventSource
    private let maySkip: Bool
    private var random: SplitMix64
    private var serial = 0
    private var accepted: Set<String> = []
    private var discarded: [String] = []

    init(_ source: EventSource, seed: UInt64, maySkip: Bool) throws {
        world = try ScheduleWorld(letterLimit: 2)
        self.source = source
        self.maySkip = maySkip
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
        let policies = Self.keeping + (maySkip ? Self.skipping : [])
        let properties = source.trigger + #","keepRuns":2,"# + policies[draw(policies.count)]
        try world.send(
            SaveSchedule(target, definition: ScheduleWorld.definition(properties), secret: EventSource.secret)
        )
    }

    func send(count: Int) throws {
        for _ in 0..<count {
            serial += 1
            let id = "order-\(serial)-" + (draw(4) == 0 ? "bad" : "good")
            if try source.send(id, to: target, in: world) { accepted.insert(id) }
        }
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

    private func advanceInstance() throws {
        let instances = try world.runs.filter { $0.state == .running }.compactMap(\.instanceKey)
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
            try world.send(
                ChangeTriggerLetters(ScheduleAddress(name, tenantID: Self.tenantID), letter: nil, isReplay: true)
            )
        }
        try world.pass(seconds: 6)
        while try world.runs.contains(where: { $0.state == .running }) { try world.finish() }
    }

    private static func id(in json: [UInt8]) -> String {
        String(decoding: json, as: UTF8.self).firstMatch(of: /order-[0-9]+-[a-z]+/).map { String($0.output) } ?? ""
    }

    func checkAccounts() throws {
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
        #expect(maySkip || skipped == 0)
        #expect(missed == 0 || [EventSource.after, .message, .object].contains(source))
    }
}
