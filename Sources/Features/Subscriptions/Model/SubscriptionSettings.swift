import Basics
package import EventStream
import FEEL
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

    func selectsLike(_ other: Self) -> Bool {
        (types, source, subject, filter) == (other.types, other.source, other.subject, other.filter)
    }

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
    package enum Verdict: Equatable, Sendable {
        case wanted, unwanted
        /// The condition cannot tell.
        case failed(String)
    }

    package static let typeLimit = 50
    private static let patternBytes = 256
    private static let conditionBytes = 4_096
    private static let stepLimit = 100_000
    private static let absence = "No context entry found with key '"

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
    package func verdict(on event: CloudEvent, json: () -> [UInt8]) -> Verdict {
        guard types.isEmpty || names(type: event.type) else { return .unwanted }
        if let source, !Self.matches(event.source, source) { return .unwanted }
        if let subject, event.subject.map({ Self.matches($0, subject) }) != true { return .unwanted }
        guard let condition else { return .wanted }
        do {
            return try Self.verdict(of: condition, on: event, json())
        } catch {
            return Self.failure("\(error)")
        }
    }

    private static func failure(_ reason: String) -> Verdict {
        .failed("the filter has failed: " + String(reason.unicodeScalars.prefix(300)))
    }

    /// An event that only lacks a member is unwanted. One whose values the condition cannot handle is a failure.
    private static func verdict(of condition: FEELExpression, on event: CloudEvent, _ json: [UInt8]) throws -> Verdict {
        var object =
            try JSONParser.parse(json, limits: JSONLimits(depth: JSONLimits.deepest)).objectValue ?? JSONObject()
        // The null that stands for a large value is taken out, so that reading it leaves a trace.
        var cut: [String] = []
        if !event.isPublished, var data = object["data"]?.objectValue, data["isTruncated"] == .bool(true) {
            cut = ["value", "result"].filter { data.remove($0) != nil }
            object.set("data", .object(data))
        }
        guard case .context(let attributes) = VariableConversion.value(of: .object(object)) else { return .unwanted }
        // With the event's own time, the verdict is the same whenever the event is read.
        var environment = FEELEnvironment(nowEpochMilliseconds: event.time.rawValue, stepLimit: stepLimit + json.count)
        let result = try condition.evaluate(attributes, environment: environment)
        if let name = cut.first(where: { result.warnings.contains("\(absence)\($0)'") }) {
            return failure("'data.\(name)' has more than \(EventSink.valueLimit >> 10) KiB, and is not in the event")
        }
        if result.value == .boolean(true) { return .wanted }
        if let error = result.failures.first(where: { $0.kind == .error }) { return failure(error.reason) }
        guard result.value == .boolean(false) || result.value == .null else {
            return failure("its result is neither true nor false")
        }
        guard result.errorCount > 0 else { return .unwanted }
        // An `if`, a `some` or a list's filter may have taken an error for false.
        environment.findsDoubts = true
        let doubts = try condition.evaluate(attributes, environment: environment).doubts
        let error = doubts.first { !$0.isHandled && [.typeMismatch, .failedExpression].contains($0.kind) }
        return error.map { failure($0.reason) } ?? .unwanted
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
