package import Basics

/// A place in a trace, as the `traceparent` header of W3C Trace Context has it (`docs/internals/events.md`).
package struct TraceParent: Hashable, Sendable {
    private static let noSpan = String(repeating: "0", count: 16)

    /// 32 hexadecimal digits.
    package let traceID: String
    /// 16 hexadecimal digits; nil at the root of a trace.
    package private(set) var spanID: String?
    package let isSampled: Bool

    /// A new trace for an instance. The seed keeps the traces of different installations apart.
    package init(of instance: Key, at time: GroupTime, seed: String) {
        traceID = Self.digits("\(seed) \(time.rawValue)") + Self.digits("\(instance) \(time.rawValue) \(seed)")
        isSampled = true
    }

    /// Nil for an invalid header, which the specification says to ignore.
    package init?(header: String) {
        self.init(stored: header)
        guard spanID != nil else { return nil }
    }

    /// Reads `text`, which may be that of a root.
    package init?(stored text: String) {
        let parts = text.utf8.split(separator: UInt8(ascii: "-"), omittingEmptySubsequences: false)
        let fields = parts.prefix(4).map { String(decoding: $0, as: UTF8.self) }
        // Later versions may append fields.
        guard fields.map(\.utf8.count) == [2, 32, 16, 2], fields[0] != "ff", parts.count == 4 || fields[0] != "00",
            fields.joined().utf8.allSatisfy({ "0123456789abcdef".utf8.contains($0) }),
            fields[1].contains(where: { $0 != "0" }), let flags = UInt8(fields[3], radix: 16)
        else { return nil }
        (traceID, spanID, isSampled) = (fields[1], fields[2] == Self.noSpan ? nil : fields[2], flags & 1 == 1)
    }

    package var text: String { "00-\(traceID)-\(spanID ?? Self.noSpan)-\(isSampled ? "01" : "00")" }

    /// The span of an instance or element instance. It follows from the key, so nothing has to store it.
    package func span(of key: Key) -> TraceParent { span(named: key.description) }

    package func span(named name: String) -> TraceParent {
        var span = self
        span.spanID = Self.digits("\(name) \(traceID)")
        return span
    }

    private static func digits(_ text: String) -> String {
        let digits = String(max(UInt64(bitPattern: StableHash.of(Array(text.utf8))), 1), radix: 16)
        return noSpan.dropFirst(digits.count) + digits
    }
}

/// In the options of a node that traces its instances.
package struct TraceSeed: Sendable {
    package let text: String

    package init(_ text: String) { self.text = text }
}
