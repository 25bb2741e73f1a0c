import ProcessKit

/// Clients that publish messages sequentially, each for a waiting instance, and await that instance's end.
///
/// A client has three connections. One publishes. The other two alternate in creating an instance and awaiting its
/// result, one message ahead, so the instance has a whole round to subscribe before its message arrives.
final class MessageLoad {
    /// Latencies, measured from sending a message.
    struct Times {
        /// Until it was acknowledged.
        var publication = LatencyHistogram()
        /// Until the result of its instance was there.
        var correlation = LatencyHistogram()
    }

    private struct Client {
        var created = 0
        var published = 0
        var publicationTime: UInt64 = 0
        /// Outstanding responses of the round: the acknowledgement and the result.
        var missingAnswers = 0
    }

    /// Waits for one message, whose correlation key is in the variable `key`.
    static let model = Model(
        processID: "await-message",
        jobType: "",
        text: """
            <?xml version="1.0"?>
            <definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" \
            xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" targetNamespace="bench">
            <process id="await-message" isExecutable="true"><startEvent id="start"/>
            <intermediateCatchEvent id="wait"><messageEventDefinition messageRef="go"/></intermediateCatchEvent>
            <endEvent id="end"/><sequenceFlow id="f1" sourceRef="start" targetRef="wait"/>
            <sequenceFlow id="f2" sourceRef="wait" targetRef="end"/></process>
            <message id="go" name="go"><extensionElements><zeebe:subscription correlationKey="=key"/>
            </extensionElements></message>
            </definitions>
            """
    )
    /// Longer than any run: all messages stay in their buffers.
    private static let timeToLiveMilliseconds = 86_400_000
    private static let resultTimeoutMilliseconds = 30_000
    /// The number of messages checked for a second correlation.
    private static let samples = 500

    private let endpoints: [Endpoint]
    private let writer: RequestWriter
    /// The lowest-numbered messages are published before the load and correlated after it.
    private let backlog: Int
    private var clients: [Client]
    private var times = Times()
    private var isEnding = false
    /// The keys of the instances that have ended, one for each message.
    private(set) var instanceKeys: [Int64] = []

    /// Publishes `backlog` messages for which nobody waits yet. `model` must be deployed.
    init(endpoints: [Endpoint], clients: Int, backlog: Int = 0) throws {
        self.endpoints = endpoints
        self.writer = RequestWriter(endpoints[0])
        self.backlog = backlog
        self.clients = Array(repeating: Client(), count: clients)
        try RequestSeries(count: backlog, clients: clients, outcome: "published message")
            .run(endpoints, request: { self.publication($0) })
    }

    /// Runs the load once; at its end every instance has had its message.
    /// - Throws: when a request fails, or an instance ends with another message than its own.
    func run(until isOver: () throws -> Bool) throws {
        let pool = try ClientPool(self.endpoints, count: 3 * self.clients.count)
        var watch = LoadMonitor(start: monotonicNanoseconds())
        for client in self.clients.indices {
            try self.create(client, pool)
            try self.beginRound(client, pool)
        }
        while self.clients.contains(where: { $0.missingAnswers > 0 }) {
            try pool.poll(milliseconds: 5) { answer in try self.handle(answer, pool) }
            if !self.isEnding, try isOver() { self.isEnding = true }
            let count = self.instanceKeys.count
            try watch.check(finishedRequests: count, "\(count) messages correlated")
        }
    }

    /// The times since the last call.
    func takeTimes() -> Times {
        defer { self.times = Times() }
        return self.times
    }

    /// Checks that the backlog is still there, that exactly the expected instances have ended, and that messages which
    /// were taken are not given to a second instance.
    func verify(_ verification: Verification, definitionKey: String) throws {
        let clients = self.clients.count
        try RequestSeries(count: self.backlog, clients: clients, outcome: "correlated message").run(
            self.endpoints,
            request: { self.creation($0, isAwaited: true) },
            answered: { number, body in try self.takeResult(body, of: number) }
        )
        try verification.requireCompleted(self.instanceKeys, definitionKey: definitionKey)
        // All clients have got this far, so the numbers below it have no gaps.
        let taken = self.number(0, round: self.clients.map(\.published).min() ?? 0)
        let count = min(Self.samples, taken)
        var latecomers: [Int64] = []
        try RequestSeries(count: count, clients: clients, outcome: "created instance").run(
            self.endpoints,
            request: { self.creation($0 * taken / count, isAwaited: false) },
            answered: { _, body in
                if let key = ByteSearch.instanceKey(in: body) { latecomers.append(key) }
            }
        )
        // There is no signal that a message will not come; one that does takes milliseconds.
        try pause(seconds: 1)
        Progress.line("  checking that \(count) further instances get no message that was taken already")
        try verification.requireActive(latecomers, definitionKey: definitionKey)
    }

    // MARK: Clients

    private func number(_ client: Int, round: Int) -> Int { self.backlog + round * self.clients.count + client }

    private func create(_ client: Int, _ pool: ClientPool) throws {
        let round = self.clients[client].created
        self.clients[client].created += 1
        let request = self.creation(self.number(client, round: round), isAwaited: true)
        try pool.send(request, on: (1 + round % 2) * self.clients.count + client)
    }

    private func beginRound(_ client: Int, _ pool: ClientPool) throws {
        if !self.isEnding { try self.create(client, pool) }
        let round = self.clients[client].published
        guard round < self.clients[client].created else { return }
        self.clients[client].published += 1
        self.clients[client].missingAnswers = 2
        self.clients[client].publicationTime = monotonicNanoseconds()
        try pool.send(self.publication(self.number(client, round: round)), on: client)
    }

    private func handle(_ answer: ClientPool.Answer, _ pool: ClientPool) throws {
        let client = answer.client % self.clients.count
        let state = self.clients[client]
        if answer.client == client {
            guard answer.status == 200 else { throw LoadMonitor.unexpected(answer, "published message") }
            self.times.publication.record(answer.nanoseconds)
        } else {
            guard answer.status == 200 else { throw LoadMonitor.unexpected(answer, "correlated message") }
            try self.takeResult(answer.body, of: self.number(client, round: state.published - 1))
            self.times.correlation.record(answer.time - state.publicationTime)
        }
        self.clients[client].missingAnswers -= 1
        if self.clients[client].missingAnswers == 0 { try self.beginRound(client, pool) }
    }

    private func takeResult(_ body: UnsafeRawBufferPointer, of number: Int) throws {
        guard let key = Self.instance(endedBy: number, in: body) else {
            let text = String(decoding: body.prefix(500), as: UTF8.self)
            throw BenchError("Expected an instance that has taken message \(number), but got \(text)")
        }
        self.instanceKeys.append(key)
    }

    /// The key in an awaited result; nil unless the instance has the variable of the message with this number.
    static func instance(endedBy number: Int, in result: UnsafeRawBufferPointer) -> Int64? {
        var taken: Int64?
        ByteSearch.integers(after: "\"taken\":", in: result) { taken = $0 }
        return taken == Int64(number) ? ByteSearch.instanceKey(in: result) : nil
    }

    // MARK: Requests

    private func publication(_ number: Int) -> [UInt8] {
        let body =
            #"{"name":"go","correlationKey":"k\#(number)","timeToLive":\#(Self.timeToLiveMilliseconds),"#
            + #""variables":{"taken":\#(number)}}"#
        return self.writer.post("/v2/messages/publication", body)
    }

    private func creation(_ number: Int, isAwaited: Bool) -> [UInt8] {
        let wait = isAwaited ? #","awaitCompletion":true,"requestTimeout":\#(Self.resultTimeoutMilliseconds)"# : ""
        let body = #"{"processDefinitionId":"\#(Self.model.processID)","variables":{"key":"k\#(number)"}\#(wait)}"#
        return self.writer.post("/v2/process-instances", body)
    }
}
