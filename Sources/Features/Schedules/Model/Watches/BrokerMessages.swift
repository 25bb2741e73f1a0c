import Basics
import JSON
import StateMachine

/// What the cluster knows about the events of the shipped plug-ins for message brokers. These rules are here, because
/// they also apply to dead letters and queued runs, and to plug-ins that an earlier release has installed.
struct BrokerMessages {
    private enum Broker: String {
        case kafka = "kafka.messages"
        case mqtt = "mqtt.messages"
        case rabbitMQ = "rabbitmq.messages"
    }

    /// As in the plug-ins.
    private static let depthLimit = 45
    /// RabbitMQ, or tracing, sets these anew for each attempt.
    private static let passingHeaders = [
        "x-delivery-count", "x-acquired-count", "x-death", "x-first-death-", "x-last-death-", "x-received-from",
        "x-shovelled", "x-opt-", "timestamp_in_ms", "traceparent", "tracestate",
    ]

    private let broker: Broker
    private let format: String
    /// Whether the user has said what identifies a message.
    private let hasChosenID: Bool

    /// Nil for the trigger of another plug-in.
    init?(trigger: String, settings: JSONObject?) {
        guard let broker = Broker(rawValue: trigger) else { return nil }
        self.broker = broker
        format = settings?["format"]?.stringValue ?? "json"
        hasChosenID = settings?["idFrom"]?.stringValue != nil
    }

    /// What tells a copy from another message with the same `message_id`. Nil if the id alone decides.
    func content(of event: JSONObject) -> String? {
        guard broker == .rabbitMQ, !hasChosenID else { return nil }
        var lasting = event
        lasting.remove("redelivered")
        for (name, passing) in [("headers", Self.passingHeaders), ("properties", ["timestamp", "expiration"])] {
            var kept = JSONObject()
            let members = event[name]?.objectValue?.members ?? []
            for member in members.sorted(by: { $0.key < $1.key }) where !passing.contains(where: member.key.hasPrefix) {
                kept.set(member.key, member.value)
            }
            lasting.set(name, .object(kept))
        }
        return DeliveryRecord.content(JSONValue.object(lasting).serialized())
    }

    /// Messages with the same one run in order.
    func orderKey(of event: JSONObject) -> JSONValue? {
        switch broker {
        case .kafka:
            guard let key = event["key"], !key.isNull else { return nil }
            return .array([event["topic"] ?? .null, key])
        case .mqtt: return event["topic"]
        case .rabbitMQ:
            // Without an exchange, a routing key is only the name of the queue.
            if event["exchange"]?.stringValue?.isEmpty == false, let key = event["routingKey"], key != .string("") {
                return key
            }
            return event["properties"]?.objectValue?["messageId"].map { .array([$0]) }
        }
    }

    /// The event as a run gets it, with its body in today's format.
    ///
    /// - Throws: a rejection if the body does not fit the format.
    func readable(_ given: JSONObject) throws(Rejection) -> JSONObject {
        guard format != "binary", let bytes = given["bodyBase64"]?.stringValue.flatMap(Base64.decode(_:)) else {
            return markingAbsentBody(of: given)
        }
        var event = given
        event.remove("bodyBase64")
        event.set("body", try body(of: bytes))
        return event
    }

    /// A body that is elsewhere must not pass for null. Only Kafka's tombstone is null.
    func markingAbsentBody(of given: JSONObject) -> JSONObject {
        guard given["body"]?.isNull == true,
            let place = ["bodyBase64", "bodyPath"].first(where: { given[$0] != nil })
        else { return given }
        var event = given
        event.remove("body")
        let reason = "The message's body is binary, or too large for a variable. Read '\(place)'"
        event.set("_omitted", JSONValue(members: ["body": .string(reason)]))
        return event
    }

    private func body(of bytes: [UInt8]) throws(Rejection) -> JSONValue {
        let content = bytes.starts(with: [0xEF, 0xBB, 0xBF]) ? Array(bytes.dropFirst(3)) : bytes
        guard let text = String(validating: content, as: UTF8.self) else {
            throw .invalid("The body is not UTF-8. Send UTF-8, or use the 'format' binary.")
        }
        guard format == "json", !text.isEmpty else { return .string(text) }
        do {
            return try JSONParser.parse(content, limits: JSONLimits(depth: Self.depthLimit))
        } catch {
            throw .invalid("The body cannot be read as JSON: \(error). Correct the sender, or the trigger's 'format'.")
        }
    }
}
