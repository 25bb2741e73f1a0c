import Basics
import Records
import StateMachine
import Synchronization
import Testing

@testable import Schedules

/// What events do to schedules.
@Suite struct TriggerTests {
    private static let secret = Array("a secret of twenty-four bytes".utf8)

    private let world: ScheduleWorld
    private let address = ScheduleWorld.address

    init() throws { world = try ScheduleWorld() }

    private var states: String { get throws { try world.story.map { $0.dropFirst(6) }.joined(separator: " ") } }

    /// The variable `trigger` of the last instance.
    private var details: String? {
        world.engine.orders.withLock { $0.last?.variables.first { $0.name == "trigger" } }
            .map { String(decoding: $0.value, as: UTF8.self) }
    }

    // MARK: Webhooks

    private func saveWebhook(_ more: String = "") throws {
        try world.send(
            SaveSchedule(address, definition: ScheduleWorld.definition(#""webhook":{}"# + more), secret: Self.secret)
        )
    }

    private func request(
        _ id: String,
        _ body: String = "{}",
        age: Int64 = 0,
        key: [UInt8] = secret,
        signing: String? = nil
    )
        -> DeliverWebhook
    {
        let time = world.now.seconds - age
        let signature = Digest.signature(of: Array("\(id).\(time).\(signing ?? body)".utf8), key: key)
        let others = [[UInt8](repeating: 0, count: 32), []]
        var request = DeliverWebhook(address, id: id, timestamp: time, body: Array(body.utf8))
        // As a node does, but the secret is stored as it is.
        let stored = (try? world.send(ShowWebhookSecret(address)))?.as(WebhookSecret.self)?.sealed ?? []
        _ = request.verify(others + [signature], key: stored, sealed: stored)
        return request
    }

    private func outcome(_ request: DeliverWebhook) throws -> ScheduleAnswer.Outcome? {
        try world.send(request)?.as(ScheduleAnswer.self)?.outcome
    }

    @Test func `a webhook that is replayed starts nothing, however few runs are kept and whoever leads`() throws {
        try saveWebhook(#","keepRuns":1,"rememberFor":"PT1S""#)
        let recorded = request("a", #"{"n": 1}"#, age: -300)
        #expect(try outcome(recorded) == .created && details == #"{"id":"a","body":{"n":1}}"#)
        #expect(try outcome(request("b", "plain text")) == .created && details == #"{"id":"b","body":"plain text"}"#)
        for _ in 0..<2 { try world.finish() }
        try world.changeLeader()

        try world.pass(seconds: 600)
        #expect(try outcome(recorded) == .duplicate)
        try world.pass(seconds: 1)

        #expect(refusal(.forbidden) { try world.send(recorded) }.contains("webhook-timestamp"))
        #expect(try world.started == ["s@a", "s@b"] && world.state.rows(DeliveryRecord.self).scan(limit: 9) == [])
    }

    @Test func `a stranger gets the same answer whatever is wrong`() throws {
        var answers = [refusal(.forbidden) { try world.send(request("a")) }]
        try world.save(#""webhook":{}"#)
        #expect(try world.schedule.progress.reason?.contains("secret") == true)
        answers.append(refusal(.forbidden) { try world.send(request("a", key: [0])) })
        try saveWebhook()
        try world.save(#""webhook":{},"keepRuns":7"#)

        for wrong in [request("a", key: [1]), request("a", "{}", signing: "[]"), request("a.1"), request("")] {
            answers.append(refusal(.forbidden) { try world.send(wrong) })
        }

        #expect(Set(answers).count == 1 && answers[0].contains("signed with the secret"))
        #expect(try outcome(request("a")) == .created && world.schedule.progress.reason == nil)
    }

    @Test func `a request is refused if the secret has changed since a node checked it`() throws {
        try saveWebhook()
        let checked = request("a")

        try world.send(
            SaveSchedule(address, definition: ScheduleWorld.definition(#""webhook":{}"#), secret: [1, 2, 3])
        )

        #expect(refusal(.forbidden) { try world.send(checked) }.contains("signed with the secret"))
    }

    @Test func `a paused webhook keeps its requests, and a full one has the sender try again`() throws {
        try saveWebhook(#","overlap":"queue-one""#)
        try world.send(PauseSchedule(address, reason: nil, dropsQueued: false))
        for id in ["a", "b"] { try world.send(request(id)) }

        #expect(refusal(.invalidState) { try world.send(request("c")) }.contains("try again") && world.started == [])
        try world.send(PauseSchedule(resuming: address, catchesUp: false))
        try world.finish()

        #expect(try outcome(request("c")) == .created && states == "completed running queued")
    }

    // MARK: Other runs

    @Test func `the end of a run starts those that follow it with that outcome`() throws {
        try world.save(#""every":"PT1M","timeZone":"UTC""#)
        try world.save(#""after":{"schedule":"s"}"#, of: "quick", as: "next")
        try world.save(#""after":{"schedule":"next"}"#, of: "quick", as: "last")
        try world.save(#""after":{"schedule":"s","on":["canceled","failed"]}"#, of: "quick", as: "mend")

        for outcome in [RunState.completed, .canceled] {
            try world.pass(seconds: 60)
            try world.finish(as: outcome)
        }

        let (first, second) = ("s@2026-01-05T12:01:00Z", "s@2026-01-05T12:02:00Z")
        #expect(world.started == [first, "next@" + first, "last@next@" + first, second, "mend@" + second])
        #expect(details?.contains(#""state":"CANCELED""#) == true)
    }

    @Test func `a chain has no circle and no gap`() throws {
        try world.save(#""webhook":{}"#)
        try world.save(#""after":{"schedule":"s"}"#, as: "next")

        for name in ["s", "next"] {
            #expect(refusal { try world.save(#""after":{"schedule":"\#(name)"}"#) }.contains("come back"))
        }
        #expect(refusal(.notFound) { try world.save(#""after":{"schedule":"none"}"#) }.contains("'none'"))
        #expect(refusal(.invalidState) { try world.send(DeleteSchedule(address)) }.contains("'next' runs after"))
    }

    // MARK: Messages

    private func publish(_ name: String = "m", id: String?, tenantID: String = defaultTenantID, digits: Int = 1) throws
    {
        let variable = StartOrder.Variable(name: "n", value: Array(repeating: UInt8(ascii: "1"), count: digits))
        try world.engineStep { transaction in
            try Scheduler.messagePublished(named: name, tenantID: tenantID, in: transaction) {
                PublishedMessage(
                    key: transaction.newKey(),
                    name: name,
                    correlationKey: "k",
                    id: id,
                    variables: [variable]
                )
            }
        }
    }

    @Test func `a message of its name and tenant starts a run, once for each id, and what is lost shows`() throws {
        try world.save(#""message":{"name":"m"},"overlap":"allow","maxRunning":2,"maxQueued":1"#)

        try publish("other", id: nil)
        try publish(id: nil, tenantID: "north")
        for id in ["a", "a", nil, nil, "a", "b"] { try publish(id: id) }
        try publish(id: "c", digits: 70_000)

        #expect(try states == "running skipped running queued skipped failed failed")
        #expect(try world.letters.map(\.runID) == ["s@1:k:b", "s@1:k:c"])
        #expect(details == #"{"name":"m","correlationKey":"k","variables":{"n":1}}"#)
    }

    @Test func `whoever listens to messages or runs needs the right to read them`() throws {
        let user = Access(subject: "u", grants: [.createInstance: ["*"], .updateInstance: ["*"]])
        try world.save(#""webhook":{}"#, as: "first")

        for trigger in [#""message":{"name":"m"}"#, #""after":{"schedule":"first"}"#] {
            let save = SaveSchedule(address, definition: ScheduleWorld.definition(trigger))
            #expect(refusal(.forbidden) { try world.send(save, by: user) }.contains("READ"))
        }
    }

    // MARK: Files

    private func offer(_ claim: String, content: String = "x") throws -> FileVerdict? {
        let offer = OfferFile(address, claim: claim, fileName: "a.csv", path: "/p", size: 1, sha256: content)
        return try world.send(offer)?.as(FileVerdict.self)
    }

    @Test func `a claim has one run however often it is offered, and the same file runs again only after a failure`()
        throws
    {
        try world.save(#""file":{},"keepRuns":1"#)

        #expect(try ["1", "1", "2", "1"].map { try offer($0)?.place } == [.wait, .wait, .done, .wait])
        try world.finish(as: .canceled)
        #expect(try offer("1")?.place == .failed && offer("1")?.reason?.contains("CANCELED") == true)
        #expect(try offer("2")?.place == .done && offer("3")?.place == .wait)
        try world.pass(seconds: 200 * 86_400)
        #expect(try offer("3")?.place == .wait)
        try world.finish()

        #expect(try offer("3")?.place == .done && world.started == ["s@a.csv#x", "s@a.csv#x"])
    }

    @Test func `a file waits for room whatever the overlap policy, and fails with a schedule that is deleted`() throws {
        try world.save(#""file":{},"overlap":"skip""#)

        #expect(try offer("1")?.place == .wait && offer("2", content: "y")?.place == .inbox && states == "running")
        try world.send(DeleteSchedule(address, discardsUnread: true))
        try world.save(#""file":{}"#)

        #expect(
            try offer("1")?.place == .failed && offer("2", content: "y")?.place == .wait && world.started.count == 2
        )
    }

    @Test func `a deleted trigger stays for the run of its file, and gives back a file that has none`() throws {
        try world.save(#""file":{}"#)
        _ = try offer("1")
        try world.send(DeleteSchedule(address))
        #expect(try offer("1")?.place == .wait && offer("2", content: "y")?.place == .inbox)
        try world.finish()
        #expect(try offer("1")?.place == .done && world.runs.isEmpty)
    }

    @Test func `a file that changes in the queue never starts, and a forgotten claim is a dead letter`() throws {
        try world.save(#""file":{}"#)
        #expect(try offer("1")?.place == .wait && offer("2", content: "y")?.place == .wait)
        #expect(try offer("2", content: "yz")?.reason?.contains("has changed") == true && states == "running failed")
        _ = try offer("20250901T120000Z.0123456789abcdef", content: "old")
        _ = try offer("20251201T120000Z.0123456789abcdef", content: "recent")
        #expect(try states == "running failed failed queued" && world.letters.map(\.runID) == ["s@a.csv#old"])
    }

    @Test func `an incident holds up its name, unless the trigger continues or allows overlap`() throws {
        try world.save(#""file":{}"#)
        for content in ["1", "2", "3"] { _ = try offer(content, content: content) }
        try world.fail()
        #expect(try states == "running queued queued")
        try world.save(#""file":{},"onFailure":"continue""#)
        #expect(try states == "running running queued")
        try world.save(#""file":{},"overlap":"allow""#)
        #expect(try states == "running running running")
    }

    @Test func `a file trigger is active only while a node watches its folder, and says when it is at a limit`() throws
    {
        var progress: ScheduleProgress { get throws { try world.schedule.progress } }
        try world.save(#""file":{},"overlap":"queue-one""#)
        #expect(try progress.state == .starting)
        try world.pass(seconds: 15)
        #expect(try progress.state == .broken && progress.reason?.contains("--drop-folder") == true)
        try world.send(WatchFolder(address, folder: "/drop/s"))
        #expect(try progress.state == .active && progress.reason == nil && progress.folder == "/drop/s")

        for content in ["1", "2"] { _ = try offer(content, content: content) }
        #expect(try progress.reason?.contains("queue is full") == true)
        try world.finish()
        #expect(try progress.reason == nil)
        try world.pass(seconds: 135)
        #expect(try progress.state == .broken && progress.folder == nil)
    }

    @Test func `a file is taken once it has stopped changing, and one that grows for ever never is`() throws {
        let trigger = try #require(FileTrigger(definition: ScheduleWorld.definition(#""file":{"stableFor":"PT3S"}"#)))
        var settling = FileSettling()

        let looks = (Int64(0)..<7).map { second in
            let files = ["growing": [second], "slow": [min(second, 2)], "whole": [1]]
            return settling.settled(
                files.filter { $0.key != "whole" || second != 4 },
                for: trigger,
                now: second * 1_000
            )
        }

        #expect(looks == [[], [], [], ["whole"], [], ["slow"], ["slow"]])
        #expect([".a", "a.TMP", "a.part", "a~", "a.csv"].filter(FileSettling.isCandidate) == ["a.csv"])
    }
}
