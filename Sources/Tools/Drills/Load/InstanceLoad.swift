import JSON
import ProcessKit

/// Starts instances through all nodes at a rate, and publishes the messages that they wait for.
struct InstanceLoad: Sendable {
    /// Makes this drill's ids unique.
    let run: String
    let names: LoadNames
    let addresses: AddressBook
    let stopwatch: Stopwatch
    let ledger: Ledger
    let pace: LoadSchedule
    /// Set to stop starting instances.
    let isClosing: Latch
    /// Set to abandon pending requests.
    let isOver: Latch

    /// A message that is published later.
    private typealias Postponed = (id: String, due: Double)

    /// For how many seconds a message of the model `mailbox` is buffered, or its instance waits.
    private static let mailboxTime = 2

    /// Runs one client until the load closes and all of its requests have settled.
    func run(client: Int) {
        var messenger = self.client(client)
        var patient = self.client(client, timeoutSeconds: 2 * Double(Self.patience) / 1_000)
        var postponed: [Postponed] = []
        while !self.isClosing.value, let ticket = self.pace.next(now: self.stopwatch.seconds) {
            while self.stopwatch.seconds < ticket.due, !self.isClosing.value {
                MonotonicClock.sleep(seconds: min(0.05, ticket.due - self.stopwatch.seconds))
            }
            if self.isClosing.value { break }
            if ticket.model == .awaited {
                self.begin(ticket, &patient, &postponed)
            } else {
                self.begin(ticket, &messenger, &postponed)
            }
            while let first = postponed.first, first.due <= self.stopwatch.seconds {
                self.publish(for: postponed.removeFirst().id, &messenger)
            }
        }
        for message in postponed { self.publish(for: message.id, &messenger) }
    }

    private func client(_ number: Int, timeoutSeconds: Double = 5) -> RetryingClient {
        RetryingClient(
            addresses: self.addresses,
            node: number,
            timeoutSeconds: timeoutSeconds,
            stopwatch: self.stopwatch,
            ledger: self.ledger
        )
    }

    private func begin(_ ticket: LoadSchedule.Ticket, _ client: inout RetryingClient, _ postponed: inout [Postponed]) {
        let id = "\(self.run)-\(ticket.model.rawValue)-\(ticket.number)"
        self.ledger.begin(id, ticket.model, at: self.stopwatch.seconds)
        let isAwaited = ticket.model == .awaited
        // Alternates between publishing the message first and starting the instance first.
        let isKept = ticket.model == .mailbox && ticket.number % 2 == 0
        let delay = isKept ? "PT\(Self.mailboxTime)S" : "PT0.5S"
        let body = JSONValue(members: [
            "processDefinitionId": .string(self.names[LoadModels.processID(ticket.model)]),
            "variables": JSONValue(members: ["drillId": .string(id), "delay": .string(delay)]),
            "awaitCompletion": .bool(isAwaited), "requestTimeout": .int(isAwaited ? Self.patience : 0),
        ])
        let creation = HTTPRequest.post("/v2/process-instances", body, idempotencyKey: "drill-create-\(id)")
        if isAwaited { return self.await(creation, id, &client) }
        guard let (created, first) = self.settle(creation, "the creation of \(id)", &client) else { return }
        self.ledger.created(id, key: created.text("processInstanceKey"), first)
        if ticket.model == .mailbox, !isKept {
            postponed.append((id, self.stopwatch.seconds + Double(Self.mailboxTime)))
        } else if ticket.model.hasMessage {
            self.publish(for: id, &client)
        }
    }

    private func publish(for id: String, _ client: inout RetryingClient) {
        let message = JSONValue(members: [
            "name": .string(self.names[LoadModels.messageName]), "correlationKey": .string(id),
            "timeToLive": .int(3_600_000),
            "variables": JSONValue(members: ["paidBy": .string(id)]),
        ])
        let publication = HTTPRequest.post("/v2/messages/publication", message, idempotencyKey: "drill-publish-\(id)")
        guard let (published, answer) = self.settle(publication, "the message for \(id)", &client) else { return }
        self.ledger.published(id, key: published.text("messageKey"), answer)
    }

    /// How long the creator of an instance waits for its result, in milliseconds.
    private static let patience: Int64 = 10_000

    /// Waits for a result. Even across leader changes, the response must be the instance's complete result or its key.
    private func await(_ creation: HTTPRequest, _ id: String, _ client: inout RetryingClient) {
        guard
            case .answered(let reply, let acknowledgement) = client.settle(creation, isOver: { self.isOver.value })
        else { return }
        let key = reply.json.text("processInstanceKey")
        switch reply.status {
        case 200 where reply.json["variables"]["drillId"].stringValue == id: break
        case 504 where !key.isEmpty: self.ledger.repeated("504 with the instance's key")
        default: return self.ledger.violation("the result of \(id) was \(reply.status): \(reply.text)")
        }
        self.ledger.acknowledge(acknowledgement)
        self.ledger.created(id, key: key, acknowledgement)
    }

    private func settle(
        _ request: HTTPRequest,
        _ what: String,
        _ client: inout RetryingClient
    ) -> (JSONValue, Acknowledgement)? {
        let firstSent = self.stopwatch.seconds
        switch client.settle(request, isOver: { self.isOver.value }) {
        case .answered(let reply, var acknowledgement):
            guard reply.status == 200 else {
                self.ledger.violation("\(what) was answered with \(reply.status): \(reply.text)")
                return nil
            }
            let key = reply.json["processInstanceKey"].stringValue ?? reply.json.text("messageKey")
            acknowledgement.firstSent = firstSent
            // A key has its group above its 51 lowest bits.
            acknowledgement.group = UInt64(key).map { UInt32($0 >> 51) }
            self.ledger.acknowledge(acknowledgement)
            return (reply.json, acknowledgement)
        case .notExecuted, .unknown: return nil
        }
    }
}
