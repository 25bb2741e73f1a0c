import HTTPAPI
import JSON
import ProcessEngine
import Protobuf

/// What a route has responded.
struct RouteAnswer {
    /// Empty if there is a `result`.
    let bytes: [UInt8]
    /// From the routes that hand over their command's result.
    let result: Answer?

    /// A message whose fields have the names of the JSON members.
    func decoded<Message: JSONReadableMessage>() throws -> Message { try Message(json: self.json()) }

    /// The problem that the body describes.
    func problem(status: Int) -> Problem {
        let members = (try? self.json())?.objectValue
        let (title, detail) = (members?["title"]?.stringValue, members?["detail"]?.stringValue)
        return Problem(status: status, title: title ?? "", detail: detail ?? "")
    }

    private func json() throws -> JSONValue {
        // The body is our own, and a decision's output is one long string.
        try JSONParser.parse(self.bytes, limits: JSONLimits(bytes: .max, stringBytes: .max))
    }
}

extension GRPCCall {
    /// Variables as the text of a JSON object, which is how the protocol carries them.
    func text(of variables: VariableDocument) -> String {
        var writer = JSONWriter(capacity: variables.heldBytes + 4 * variables.entries.count + 2)
        writer.beginObject()
        for entry in variables.entries { writer.member(entry.name, raw: entry.value) }
        writer.endObject()
        let isRounded = !variables.isEmpty && ClientQuirk.fractionsAsDoubles.applies(to: self.headers)
        return String(decoding: isRounded ? ClientQuirk.roundingFractions(writer.bytes) : writer.bytes, as: UTF8.self)
    }
}
