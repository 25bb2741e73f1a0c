import JSON
import Protobuf

/// The body of a route's response.
struct RouteAnswer {
    let bytes: [UInt8]

    /// A message whose fields have the names of the JSON members.
    func decoded<Message: JSONReadableMessage>() throws -> Message {
        // The body is our own, and a decision's output is one long string.
        try Message(json: JSONParser.parse(self.bytes, limits: JSONLimits(bytes: .max, stringBytes: .max)))
    }

    func object() throws -> RouteObject { try RouteObject(self.bytes) }

    /// The objects of a response whose only member is a list of them.
    func items() throws -> [RouteObject] {
        var items: [RouteObject] = []
        var (depth, start, isInText, isEscaped) = (0, 0, false, false)
        for (position, byte) in self.bytes.enumerated() {
            if isEscaped {
                isEscaped = false
            } else if byte == UInt8(ascii: "\"") {
                isInText.toggle()
            } else if isInText {
                isEscaped = byte == UInt8(ascii: "\\")
            } else if byte == UInt8(ascii: "{") {
                depth += 1
                if depth == 2 { start = position }
            } else if byte == UInt8(ascii: "}") {
                if depth == 2 { items.append(try RouteObject(Array(self.bytes[start...position]))) }
                depth -= 1
            }
        }
        return items
    }
}

/// An object in a route's response. Members are parsed only on demand, so variables pass through as text. A missing one
/// has the default of protobuf.
struct RouteObject {
    private let bytes: [UInt8]
    private let members: [JSONScanner.Member]

    fileprivate init(_ bytes: [UInt8]) throws {
        self.bytes = bytes
        self.members = try JSONScanner.topLevelMembers(of: bytes, limits: JSONLimits(depth: JSONLimits.deepest))
    }

    func optionalText(_ name: String) -> String? { self.value(name)?.stringValue }
    func text(_ name: String) -> String { self.optionalText(name) ?? "" }
    func texts(_ name: String) -> [String] { self.value(name)?.arrayValue?.compactMap(\.stringValue) ?? [] }
    func key(_ name: String) -> Int64 { Int64(self.text(name)) ?? 0 }

    func number<Number: FixedWidthInteger>(_ name: String) -> Number {
        Number(clamping: self.value(name)?.int64Value ?? 0)
    }

    func object(_ name: String) -> RouteObject? {
        self.source(name).flatMap { $0.first == UInt8(ascii: "{") ? try? RouteObject(Array($0)) : nil }
    }

    /// An object as JSON text, which is how the protocol carries variables and headers.
    func document(_ name: String) -> String { self.source(name).map { String(decoding: $0, as: UTF8.self) } ?? "{}" }

    private func source(_ name: String) -> ArraySlice<UInt8>? {
        self.members.first { $0.key == name }.map { self.bytes[$0.value] }
    }

    private func value(_ name: String) -> JSONValue? { self.source(name).flatMap { try? JSONParser.parse($0) } }
}
