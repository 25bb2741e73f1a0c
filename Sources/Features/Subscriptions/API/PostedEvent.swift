import Basics
import HTTPAPI
import JSON
import Subscriptions

/// A CloudEvent in a request, as the HTTP binding of CloudEvents 1.0.2 describes it.
struct PostedEvent {
    static let shape: Shape = [
        "type": .name, "source? id? subject? dataschema? specversion? time? datacontenttype?": .name,
        "data?": .anything,
    ]
    private static let standard: Set = [
        "type", "source", "id", "subject", "dataschema", "specversion", "time", "datacontenttype", "data",
    ]
    /// Subscribers rely on these being true.
    private static let reserved: Set = ["tenantid", "authtype", "authid"]
    private static let extensionLimit = 32
    private static let nameBytes = 64
    private static let valueBytes = 1_024

    /// In the JSON format, whichever mode it came in.
    private let bytes: [UInt8]
    private var body: RequestObject

    /// The content type decides the mode. Plain JSON without `ce-` headers counts as structured.
    init(_ call: Call) throws {
        let type = (call.request.header("Content-Type") ?? "").lowercased()
        guard !type.hasPrefix("application/cloudevents-batch") else {
            throw Problem(
                status: 415,
                title: "UNSUPPORTED_MEDIA_TYPE",
                detail: "Batches are not supported. Post each event by itself"
            )
        }
        let isBinary = !type.hasPrefix("application/cloudevents") && call.request.header("ce-specversion") != nil
        bytes = isBinary ? try Self.structured(call) : try call.jsonBody()
        body = try RequestObject(bytes, shape: call.requestShape, depth: call.limits.jsonDepth)
    }

    var id: String? { get throws { try body.string("id") } }

    /// Without its id and tenant.
    func event() throws -> EventPublished {
        _ = try body.word("specversion", of: ["1.0"])
        guard try body.string("datacontenttype").map(Call.isJSON) != false, !body.has("data_base64") else {
            throw Problem.invalid(
                "An event's data must be JSON. Send it as 'data', with the 'datacontenttype' application/json"
            )
        }
        if let time = try body.string("time"), DateTime.milliseconds(time) == nil {
            throw Problem.invalid("'time' must be a time like 2026-03-01T12:00:00Z, not \(Problem.quoted(time))")
        }
        var event = EventPublished.blank
        (event.type, event.source) = (try body.requiredString("type"), try body.string("source") ?? "/clients")
        (event.subject, event.dataSchema) = (try body.string("subject"), try body.string("dataschema"))
        if body.has("data") { event.data = try body.requiredValue("data") }
        event.extensions = try extensions()
        return event
    }

    /// Sorted, so that a repeated event makes the same command. Null stands for an absent attribute.
    private func extensions() throws -> String? {
        let members = try JSONScanner.topLevelMembers(of: bytes, limits: JSONLimits(depth: JSONLimits.deepest))
        let names = members.map(\.key).filter { !Self.standard.contains($0) }
        guard names.count <= Self.extensionLimit else {
            throw Problem.invalid(
                "An event can have \(Self.extensionLimit) extension attributes. Move the others into 'data'"
            )
        }
        var object = JSONObject()
        for name in names.sorted() where body.has(name) {
            // An attribute's number is an integer, however it was written.
            let text = CanonicalJSON.text(try body.requiredValue(name)[...])
            let value = try JSONParser.parse(text, limits: JSONLimits(depth: JSONLimits.deepest))
            try Self.check(name, value)
            object.set(name, value)
        }
        return object.members.isEmpty ? nil : String(decoding: JSONValue.object(object).serialized(), as: UTF8.self)
    }

    private static func check(_ name: String, _ value: JSONValue) throws(Problem) {
        guard (1...nameBytes).contains(name.utf8.count),
            name.utf8.allSatisfy({ (48...57).contains($0) || (97...122).contains($0) })
        else {
            throw .invalid(
                "\(Problem.quoted(name)) is no attribute's name. Use up to \(nameBytes) lower-case letters and digits, "
                    + "or move it into 'data'"
            )
        }
        guard !reserved.contains(name) else {
            throw .invalid("Thalweg sets the attribute '\(name)' itself. Leave it out")
        }
        let isText = value.stringValue.map { EventAttribute.isText($0) && $0.utf8.count <= valueBytes } ?? false
        guard isText || value.boolValue != nil || value.int64Value.flatMap({ Int32(exactly: $0) }) != nil else {
            throw .invalid(
                "The attribute '\(name)' must be a boolean, a 32-bit integer, or a text of up to \(valueBytes) bytes "
                    + "without control characters. Move other values into 'data'"
            )
        }
        guard name != "traceparent" || value.stringValue.map(isTraceParent) == true else {
            throw .invalid("'traceparent' is not in the form of W3C Trace Context. Send 00-TRACEID-PARENTID-FLAGS")
        }
    }

    /// Versions after 00 may have further parts.
    private static func isTraceParent(_ text: String) -> Bool {
        let parts = text.split(separator: "-", omittingEmptySubsequences: false)
        return parts.prefix(4).map(\.utf8.count) == [2, 32, 16, 2] && (parts.count == 4 || parts[0] != "00")
            && parts[0] != "ff" && parts.prefix(4).joined().allSatisfy { "0123456789abcdef".contains($0) }
            && parts[1...2].allSatisfy { $0.contains { $0 != "0" } }
    }

    // MARK: Binary mode

    /// The attributes are header fields, and the body is the data.
    private static func structured(_ call: Call) throws -> [UInt8] {
        var (writer, names) = (JSONWriter(), Set(["data"]))
        writer.beginObject()
        for (field, value) in call.request.headers where field.lowercased().hasPrefix("ce-") {
            let name = field.dropFirst(3).lowercased()
            guard names.insert(name).inserted else {
                throw Problem.invalid(
                    "\(Problem.quoted(field)) repeats a part of the event. Send each attribute once, and the "
                        + "data as the body"
                )
            }
            guard let text = decoded(value) else {
                throw Problem.invalid(
                    "The header \(Problem.quoted(field)) is not UTF-8. Percent-encode its UTF-8 bytes"
                )
            }
            writer.member(name, text)
        }
        let data = try call.jsonBody()
        if !data.isEmpty {
            do { try JSONScanner.validate(data) } catch { throw RequestObject.malformed(error) }
            writer.member("data", raw: data)
        }
        writer.endObject()
        return writer.bytes
    }

    /// Removes the quotes of a quoted string, then decodes percent-encoding once (section 3.1.3.2).
    private static func decoded(_ value: String) -> String? {
        // The HTTP parser has put it in the place of bytes that are no UTF-8.
        guard !value.unicodeScalars.contains("\u{FFFD}") else { return nil }
        var bytes = Array(value.utf8)
        if bytes.count >= 2, bytes.first == UInt8(ascii: "\""), bytes.last == bytes.first {
            var rest = bytes.dropFirst().dropLast()
            bytes = []
            while let byte = rest.popFirst() {
                bytes.append(byte == UInt8(ascii: "\\") ? rest.popFirst() ?? byte : byte)
            }
        }
        return String(
            validating: PercentEncoding.decode(bytes: Array(String(decoding: bytes, as: UTF8.self).utf8)),
            as: UTF8.self
        )
    }
}
