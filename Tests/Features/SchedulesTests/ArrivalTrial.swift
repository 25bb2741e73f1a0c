import Basics
import JSON
import Objects
import ProcessEngine
import Records
import StateMachine
import StateStore
import TestCatalogue
import Testing

@testable import Schedules

/// A trigger and a nightly schedule with default settings, on the real engine. Senders repeat names, ids and contents.
final class ArrivalTrial {
    static let sources: [EventSource] = [.localFile, .remoteFile, .object, .message, .webhook]
    private static let names = ["a", "b", "c"]
    private static let model = """
        <definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" id="d" targetNamespace="t"
            xmlns:zeebe="http://camunda.org/schema/zeebe/1.0"><process id="slow" isExecutable="true">
        <startEvent id="s"/><sequenceFlow id="f" sourceRef="s" targetRef="w"/>
        <serviceTask id="w"><extensionElements><zeebe:taskDefinition type="w"/></extensionElements></serviceTask>
        <sequenceFlow id="g" sourceRef="w" targetRef="e"/><endEvent id="e"/></process></definitions>
        """

    private let world: ScheduleWorld
    private let target = ScheduleWorld.address
    private let source: EventSource
    private var random: SplitMix64
    private var serial = 0
    /// Part of each content, so that none repeats one that the trigger may have forgotten.
    private var outages = 0
    private var isPaused = false
    /// By name: the contents that must run, those that have started, and those that would be duplicates now.
    private var expected: [String: [String]] = [:]
    private var started: [String: [String]] = [:]
    private var copies: [String: Set<String>] = [:]
    private var seen: Set<Key> = []
    private var days: [String] = []

    init(_ source: EventSource, seed: UInt64) throws {
        world = try ScheduleWorld(hasRealEngine: true) { try SQLiteState.inMemory() }
        world.checksEachStep = false
        self.source = source
        random = SplitMix64(seed: seed * 100 + UInt64(Self.sources.firstIndex(of: source) ?? 0))
        let file = DeploymentResource(name: "slow.bpmn", content: Array(Self.model.utf8))
        try world.submit(.deploy(resources: [file], tenantID: defaultTenantID))
        try EventSource.connect(world, tenantID: defaultTenantID)
        let definition = ScheduleWorld.definition(source.trigger)
        try world.send(SaveSchedule(target, definition: definition, secret: EventSource.secret))
        try world.save(#""cron":"30 0 * * *","timeZone":"Europe/Berlin""#, as: "nightly")
    }

    private func draw(_ count: Int) -> Int { Int(random.next() % UInt64(count)) }

    func step() throws {
        switch draw(20) {
        case 0: try pause(true)
        case 1, 2: try pause(false)
        case 3: try world.changeLeader()
        case 4: if draw(3) == 0 { try outage() }
        case 5...11: if case let runs = try running, !runs.isEmpty { try complete(runs[draw(runs.count)]) }
        default: try send(Self.names[draw(Self.names.count)], value: draw(3))
        }
        try observe()
    }

    /// More deliveries of one name than a collection keeps versions.
    func sendBacklog() throws {
        try pause(false)
        for number in 0..<15 { try send("a", value: source == .message || source == .webhook ? number : number % 2) }
        try observe()
    }

    /// Longer than objects live, and than triggers remember.
    func outage() throws {
        outages += 1
        copies = [:]
        try world.jump(seconds: 9 * Zone.day)
        try observe()
    }

    func finish() throws {
        try pause(false)
        let nightly = ScheduleAddress("nightly", tenantID: defaultTenantID)
        try world.send(ChangeTriggerLetters(nightly, letter: nil, isReplay: true))
        try observe()
        while let run = try running.first {
            try complete(run)
            try observe()
        }
        try world.check()
        #expect(try started == expected && expected["a"]?.count ?? 0 > 10 && world.letters.isEmpty)
        let first = try ScheduleWorld.seconds("2026-01-06T12:00:00Z")
        let all = (0..<9 * outages).map { String(Zone.text(ofUTC: first + Int64($0) * Zone.day).prefix(10)) }
        #expect(days.sorted() == all)
        try world.jump(seconds: 2 * 3_600)
        #expect(try world.state.rows(ObjectRecord.self).scan(limit: 1).isEmpty)
        // Only a failed run keeps its place, since it may be run again.
        let failed = try world.runs.filter { $0.state == .failed }.map(\.key)
        let turns = try world.state.rows(TurnRecord.self).scan(limit: .max)
        #expect(turns.allSatisfy { $0.stage == .kept && failed.contains($0.key) })
    }

    private func pause(_ isPause: Bool) throws {
        isPaused = isPause
        try world.send(
            isPause
                ? PauseSchedule(target, reason: nil, dropsQueued: false)
                : PauseSchedule(resuming: target, catchesUp: false)
        )
    }

    // MARK: Sending

    private func send(_ name: String, value: Int) throws {
        serial += 1
        let isLarge = value == 2 && (source == .message || source == .webhook)
        let text = "\(outages)-\(value)"
        let content =
            Digest.hexadecimal(Digest.of(Array(text.utf8))) + String(repeating: "x", count: isLarge ? 60_000 : 0)
        guard try deliver(name, content), copies[name]?.contains(content) != true else { return }
        expected[name, default: []].append(content)
        switch source {
        case .localFile, .remoteFile: copies[name] = [content]
        case .message, .webhook: copies[name, default: []].insert(content)
        default: break
        }
    }

    /// - Returns: false if the source has to wait.
    private func deliver(_ name: String, _ content: String) throws -> Bool {
        let json = JSONValue(members: ["name": .string(name), "sha256": .string(content)]).serialized()
        switch source {
        case .localFile:
            try world.send(OfferFile(target, claim: "\(serial)", fileName: name, path: "/p", size: 1, sha256: content))
        case .remoteFile:
            guard let token = try EventSource.takeWatch(in: world) else { return false }
            var command = DeliverWatchedEvent(target, token: token, sequence: 1)
            (command.eventID, command.details) = ("\(content)/\(name)", json)
            try world.send(command)
        case .object:
            var draft = ObjectRecord.blank
            draft.name = ObjectName(name, in: "in", tenantID: defaultTenantID)
            (draft.value, draft.contentHash) = ("\"\(content)\"", content)
            var command = StoreObject(draft)
            command.timeToLive = 3_600_000
            try world.send(command)
        case .message:
            let variables = VariableDocument([.init(name: "body", value: json)])
            try world.submit(
                .publishMessage(.init(name: "m", correlationKey: name, messageID: name, variables: variables))
            )
        default: return try source.post(name, json, to: target, in: world)
        }
        return true
    }

    // MARK: Running

    private var running: [RunRecord] { get throws { try world.runs.filter { $0.state == .running } } }

    private func variable(_ name: String, of run: RunRecord) throws -> JSONObject {
        let row = try world.state.rows(VariableRecord.self).scan(limit: .max)
            .first { $0.processInstanceKey == run.instanceKey && $0.name == name }
        return try #require(try JSONParser.parse(row?.value ?? []).objectValue)
    }

    /// What the instance of a run reads now.
    private func arrival(of run: RunRecord) throws -> (name: String, content: String) {
        let trigger = try variable("trigger", of: run)
        let fields = (trigger["variables"]?.objectValue ?? trigger)["body"]?.objectValue ?? trigger
        let name = fields["name"]?.stringValue ?? ""
        guard source == .object else { return (name, fields["sha256"]?.stringValue ?? "") }
        let key = try #require(trigger["path"]?.stringValue?.split(separator: "=").last.flatMap { Int64($0) })
        let value = try #require(try world.state.rows(ObjectRecord.self).get(Key(key))?.value)
        return (name, String(value.dropFirst().dropLast()))
    }

    private func observe() throws {
        var busy: [String] = []
        for run in try running {
            let isNew = seen.insert(run.key).inserted
            guard run.scheduleName == target.name else {
                let time = try variable("schedule", of: run)["scheduledAt"]?.stringValue ?? ""
                #expect(time.dropFirst(10).hasPrefix("T00:30:00+0"))
                if isNew { days.append(String(time.prefix(10))) }
                continue
            }
            let (name, content) = try arrival(of: run)
            busy.append(name)
            if isNew { started[name, default: []].append(content) }
        }
        #expect(source == .webhook || Set(busy).count == busy.count)
        for (name, contents) in expected {
            #expect(contents.starts(with: started[name] ?? []))
            #expect(isPaused || busy.contains(name) || started[name]?.count == contents.count)
        }
    }

    /// The sender of a dropped file may turn out to have only paused.
    private func complete(_ run: RunRecord) throws {
        var offer: OfferFile?
        let isSlow = draw(4) == 0
        if run.cause == .file, let claim = try world.state.rows(DeliveryRecord.self).get(run.key)?.claim {
            let (name, content) = try arrival(of: run)
            offer = OfferFile(target, claim: claim, fileName: name, path: "/p", size: 1, sha256: isSlow ? "" : content)
            if isSlow, started[name] == expected[name] { copies[name] = [] }
        }
        // The node may notice that before the end of the run, or after it.
        if let offer, draw(2) == 0 { #expect(try world.send(offer)?.as(FileVerdict.self)?.place == .wait) }
        let jobs = try world.state.rows(JobRecord.self).scan(limit: .max)
        let job = try #require(jobs.first { $0.processInstanceKey == run.instanceKey })
        try world.submit(.completeJob(job.key, variables: VariableDocument(), lease: nil))
        guard let offer else { return }
        #expect(try world.send(offer)?.as(FileVerdict.self)?.place == (isSlow ? .failed : .done))
        #expect(try world.state.rows(RunRecord.self).get(run.key)?.state == (isSlow ? .failed : .completed))
    }
}
