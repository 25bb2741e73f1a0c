import Basics
import JSON
import Records
import StateMachine
import Synchronization
import Testing

@testable import Schedules

/// Which messages are copies, which are filtered out, in what order they run, and what a run reads of them.
@Suite struct BrokerMessageTests {
    private let world: ScheduleWorld
    private let address = ScheduleWorld.address

    init() throws { world = try ScheduleWorld() }

    private func save(_ broker: String, with settings: String = "{}", _ more: String = "", of process: String = "quick")
        throws
    {
        try world.save(#""plugin":{"trigger":"\#(broker).messages","with":\#(settings)\#(more)}"#, of: process)
    }

    private func takeWatch() throws -> String {
        var poll = PollWatches(runner: "a", lease: 30_000)
        poll.types = ["kafka", "mqtt", "rabbitmq"].map { "thalweg:watch-\($0).messages" }
        let json = try JSONParser.parse(try world.send(poll)?.as(WatchAnswer.self)?.json ?? [])
        return try #require(json.objectValue?["watches"]?.arrayValue?.first?.objectValue?["watchToken"]?.stringValue)
    }

    /// Sends the batch twice, as after a lost response.
    ///
    /// - Parameter id: nil for messages that the cursor identifies.
    private func deliver(_ messages: String..., id: String? = nil, failure: String? = nil) throws {
        let events = messages.enumerated().map { number, text -> WatchedItem in
            var event = WatchedItem(id: id ?? "\(number)", details: Array(text.utf8))
            if id == nil { event.position = Array("{}".utf8) }
            event.failure = failure
            return event
        }
        let command = DeliverWatchedEvents(address, token: try takeWatch(), sequence: 1, events: events)
        for _ in 0..<2 { try world.send(command) }
    }

    /// A field of `trigger` in each instance.
    private func seen(_ field: String = "body") throws -> [String] {
        try world.engine.orders.withLock { $0 }.map { order in
            let trigger = try JSONParser.parse(order.variables.first { $0.name == "trigger" }?.value ?? [])
            return trigger.objectValue?[field].map { String(decoding: $0.serialized(), as: UTF8.self) } ?? "absent"
        }
    }

    private func replay() throws { try world.send(ChangeTriggerLetters(address, letter: nil, isReplay: true)) }

    @Test func `a message with a known id is skipped only if it is a copy`() throws {
        try save("rabbitmq")
        try deliver(#"{"body":5}"#, #"{"body":5}"#, #"{"body":0}"#, #"{"body":5}"#, id: "stock")
        try deliver(#"{"body":0,"redelivered":true,"headers":{"x-delivery-count":1}}"#, id: "stock")
        try deliver(#"{"body":5,"properties":{"type":"sold"}}"#, id: "stock")
        #expect(try seen() == ["5", "0", "5", "5"] && Set(world.started).count == 4)

        try save("rabbitmq", with: #"{"idFrom":"properties.messageId"}"#)
        try deliver(#"{"body":1}"#, #"{"body":2}"#, id: "chosen")
        #expect(try seen().dropFirst(4) == ["1"])
    }

    @Test func `a webhook with a known id and another body starts a run, unless the id was chosen`() throws {
        func post(_ bodies: String...) throws -> [ScheduleAnswer.Outcome?] {
            try bodies.map { body in
                let (time, key) = (world.now.seconds, EventSource.secret)
                var request = DeliverWebhook(address, id: "a", timestamp: time, body: Array(body.utf8))
                let signature = Digest.signature(of: Array("a.\(time).\(body)".utf8), key: key)
                _ = request.verify([signature], key: key, sealed: key)
                return try world.send(request)?.as(ScheduleAnswer.self)?.outcome
            }
        }
        let definition = ScheduleWorld.definition(#""webhook":{}"#)
        try world.send(SaveSchedule(address, definition: definition, secret: EventSource.secret))
        #expect(try post("[1]", "[2]", "[ 1 ]", "[2]") == [.created, .created, .duplicate, .duplicate])
        #expect(Set(world.started).count == 2)
        try world.save(#""webhook":{"deduplicateBy":"id"}"#)
        #expect(try post("[3]") == [.duplicate])
    }

    @Test(arguments: [
        ("kafka", #""topic":"t","key":"a""#, #""topic":"t","key":null"#),
        ("mqtt", #""topic":"a""#, #""topic":"b""#),
        ("rabbitmq", #""exchange":"e","routingKey":"a""#, #""exchange":"","routingKey":"a""#),
    ])
    func `messages with one key run in order, and others beside them`(broker: String, key: String, other: String) throws
    {
        try save(broker, of: "slow")
        try deliver(#"{"body":1,\#(key)}"#, #"{"body":2,\#(key)}"#, #"{"body":3,\#(other)}"#)
        #expect(try seen() == ["1", "3"])
        try world.finish()
        #expect(try seen() == ["1", "3", "2"])
    }

    @Test func `the changes of a table run in order`() throws {
        try EventSource.prepare(world, tenantID: defaultTenantID)
        try world.save(EventSource.database.trigger)
        for id in ["a", "b"] { _ = try EventSource.database.send(id, to: address, in: world) }
        #expect(world.started == ["s@a"])
        try world.finish()
        #expect(world.started == ["s@a", "s@b"])
    }

    @Test func `a replay reads the body in today's format, and never as null`() throws {
        let letter = #"{"body":null,"bodyBase64":"\#(Base64.encode(Array("<order/>".utf8)))"}"#
        try save("mqtt")
        try deliver(letter, failure: "It is no JSON")
        try replay()
        #expect(try world.started.isEmpty && world.letters.first?.failure.contains("cannot be read as JSON") == true)
        try save("mqtt", with: #"{"format":"text"}"#)
        try replay()
        #expect(try seen() == [#""<order/>""#] && world.letters.isEmpty)

        try save("mqtt", with: #"{"format":"binary"}"#)
        try deliver(letter, #"{"body":null,"bodyPath":"object://events/a"}"#, #"{"body":null,"size":null}"#)
        #expect(try seen().dropFirst() == ["absent", "absent", "null"])
        #expect(try seen("_omitted").map { $0.contains("Read 'body") } == [false, true, true, false])
    }

    @Test func `a filter leaves out what is not meant, and keeps what it fails on`() throws {
        try save("kafka", #","filter":"=topic = \"t\" and body.sum > 10""#)
        let bodies = [#"{"sum":11}"#, #"{"sum":9}"#, "{}", #"{"sum":"12"}"#]
        for body in bodies { try deliver(#"{"topic":"t","body":\#(body)}"#) }
        try deliver(#"{"topic":"t","body":null,"bodyPath":"object://events/a"}"#)
        try deliver(#"{"topic":"other","body":null,"bodyBase64":"PA=="}"#, failure: "It is no JSON")
        #expect(try seen() == [#"{"sum":11}"#] && world.letters.count == 2)

        try save("kafka", #","filter":"=bdy.sum = 1""#)
        try replay()
        #expect(try world.letters.map { $0.failure.contains("'bdy'") } == [true, true])
        try save("kafka", #","filter":"=trigger.body.sum = \"12\"""#)
        try replay()
        #expect(try seen().last == #"{"sum":"12"}"# && world.letters.count == 1)
        #expect(refusal { try save("kafka", #","filter":"=1 +""#) }.contains("'plugin.filter' is not valid FEEL"))
    }

    @Test func `a watcher learns when the trigger was saved, although it was changed before anybody listened`() throws {
        let savedAt = world.now.rawValue
        try save("kafka")
        try world.jump(seconds: 5)
        try save("kafka", with: #"{"format":"text"}"#)
        let grant = try world.send(OpenWatch(address, token: takeWatch()))?.as(WatchAnswer.self)?.json ?? []
        #expect(try JSONParser.parse(grant).objectValue?["savedAt"]?.int64Value == savedAt)
    }
}
