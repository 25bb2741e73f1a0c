package import EventStream
import FEEL
import Identifiers
import JSON
import ProcessEngine
import Records
package import StateMachine

/// A subscription's settings (docs/guides/subscriptions.md). Times are in milliseconds.
package struct SubscriptionSettings: Hashable, Sendable {
    /// Patterns, of which an event's type has to match one. None stands for all types.
    package var types: [String] = []
    package var source: String?
    package var subject: String?
    /// A FEEL condition on the event.
    package var filter: String?
    package var lagAlarm: Int64 = 15 * 60_000
    package var webhookURL: String?
    package var concurrency: Int64 = 8
    package var maxAttempts: Int64 = 20
    package var retryDelay: Int64 = 1_000
    package var timeout: Int64 = 15_000
    /// A JSON object of header fields, whose values may name secrets.
    package var headers: String?
    /// Whether a client error makes an event a dead letter at once; nil for no.
    package var givesUpOnClientErrors: Bool?

    package init() {}

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.list("types", &types)
        try visitor.field("source", &source)
        try visitor.field("subject", &subject)
        try visitor.field("feelFilter", &filter)
        try visitor.field("lagAlarm", &lagAlarm)
        try visitor.field("webhookUrl", &webhookURL)
        try visitor.field("concurrency", &concurrency)
        try visitor.field("maxAttempts", &maxAttempts)
        try visitor.field("retryDelay", &retryDelay)
        try visitor.field("timeout", &timeout)
    }

    /// They follow the other fields of whatever has the settings.
    mutating func addedFields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("headers", &headers, since: 3)
        try visitor.field("givesUpOnClientErrors", &givesUpOnClientErrors, since: 3)
    }
}

/// Decides which events a subscription wants.
package struct EventFilter: Sendable {
    package static let typeLimit = 50
    private static let patternBytes = 256
    private static let conditionBytes = 4_096
    private static let stepLimit = 10_000

    private let types: [[UInt8]]
    private let source: [UInt8]?
    private let subject: [UInt8]?
    private let condition: FEELExpression?

    package init(_ settings: SubscriptionSettings) throws(Rejection) {
        let patterns = settings.types + [settings.source, settings.subject].compactMap { $0 }
        guard patterns.allSatisfy({ (1...Self.patternBytes).contains($0.utf8.count) }) else {
            throw Rejection(.invalidArgument, "A type, source or subject must have 1 to \(Self.patternBytes) bytes")
        }
        types = settings.types.map { Array($0.utf8) }
        (source, subject) = (settings.source.map { Array($0.utf8) }, settings.subject.map { Array($0.utf8) })
        do {
            condition = try settings.filter.map {
                let limits = FEELLimits(maximalSourceBytes: Self.conditionBytes)
                return try FEELExpression($0.hasPrefix("=") ? String($0.dropFirst()) : $0, limits: limits)
            }
        } catch {
            throw Rejection(.invalidArgument, "The filter is not valid FEEL: \(error)")
        }
    }

    /// What the stream can leave out by itself, before it renders anything.
    package func selection(for access: Access?) -> EventSelection {
        let prefixes = types.map { pattern in
            let end = pattern.firstIndex(of: UInt8(ascii: "*")).map { $0 + 1 } ?? pattern.count
            return String(decoding: pattern[..<end], as: UTF8.self)
        }
        return EventSelection(types: prefixes, access: access)
    }

    /// Whether one of its patterns selects a type of event. False if it has none, and so takes all types.
    package func names(type: String) -> Bool { types.contains { Self.matches(type, $0) } }

    /// - Parameter json: the whole event, which only a FEEL condition needs.
    package func matches(_ event: CloudEvent, json: () -> [UInt8]) -> Bool {
        guard types.isEmpty || names(type: event.type) else { return false }
        if let source, !Self.matches(event.source, source) { return false }
        if let subject, event.subject.map({ Self.matches($0, subject) }) != true { return false }
        guard let condition else { return true }
        let parsed = try? JSONParser.parse(json(), limits: JSONLimits(depth: JSONLimits.deepest))
        guard case .context(let attributes)? = parsed.map(VariableConversion.value) else { return false }
        // With the event's own time, the verdict is the same whenever the event is read.
        let environment = FEELEnvironment(nowEpochMilliseconds: event.time.rawValue, stepLimit: Self.stepLimit)
        return (try? condition.evaluate(attributes, environment: environment))?.value == .boolean(true)
    }

    /// `*` stands for any text. Only the last one is ever tried again, so the time is at most quadratic.
    private static func matches(_ text: String, _ pattern: [UInt8]) -> Bool {
        let star = UInt8(ascii: "*")
        var text = text
        return text.withUTF8 { text in
            var (at, next) = (0, 0)
            var retry: (at: Int, next: Int)?
            while at < text.count {
                if next < pattern.count, pattern[next] == star {
                    next += 1
                    if next == pattern.count { return true }
                    retry = (at, next)
                } else if next < pattern.count, pattern[next] == text[at] {
                    (at, next) = (at + 1, next + 1)
                } else if let last = retry {
                    (at, next) = (last.at + 1, last.next)
                    retry = (at, next)
                } else {
                    return false
                }
            }
            return pattern[next...].allSatisfy { $0 == star }
        }
    }
}
