import HTTPAPI
import JSON
import Protobuf

/// Members of a route's request. Protobuf cannot tell an unset field from an empty one, so both are left out.
extension JSONWriter {
    mutating func text(_ name: String, _ value: String) {
        if !value.isEmpty { self.member(name, value) }
    }

    /// Clients write 0 or -1 for no key.
    mutating func key(_ name: String, _ value: Int64) {
        if value > 0 { self.member(name, String(value)) }
    }

    mutating func texts(_ name: String, _ values: [String]) {
        if !values.isEmpty { self.stringsMember(name, values) }
    }

    /// The text is checked first, so that it cannot close the object and add members of its own.
    mutating func variables(_ text: String) throws {
        guard !text.isEmpty else { return }
        let bytes = Array(text.utf8)
        do {
            try JSONScanner.validate(bytes)
        } catch {
            throw CallError(.invalidArgument, "The variables are not valid JSON: \(error)")
        }
        self.member("variables", raw: bytes)
    }
}

extension ProtobufMessage {
    var isEmpty: Bool { !self.hasUnknownFields && self.serialized().isEmpty }

    /// For instructions, where ignoring a newer field would do something other than what the client has asked for.
    func refuseUnknownFields(of what: String) throws {
        guard self.hasUnknownFields else { return }
        let message = "\(what) has fields that are not supported over gRPC. Use the REST API for it"
        throw CallError(.unimplemented, message)
    }
}
