package import JSON

/// A type of field that can be read from protobuf's JSON mapping.
package protocol JSONReadable {
    /// Nil for a name that an enumeration lacks, which is ignored as unknown members are.
    static func value(of json: JSONValue) throws(ProtobufError) -> Self?
}

package protocol JSONReadableMessage: ProtobufMessage, JSONReadable {
    mutating func read(_ json: JSONMembers) throws(ProtobufError)
}

package protocol JSONReadableEnumeration: ProtobufEnumeration, JSONReadable {
    /// By the names in the `.proto` file.
    static var numbers: [String: Int32] { get }
}

/// The members of a JSON object, by the fields' names in camel case. One that is missing or null changes nothing.
package struct JSONMembers {
    fileprivate let object: JSONObject

    package func read<Value: JSONReadable>(_ name: String, into field: inout Value?) throws(ProtobufError) {
        if let json = self.object[name], !json.isNull { field = try Value.value(of: json) }
    }

    package func read<Value: JSONReadable>(_ name: String, into field: inout Value) throws(ProtobufError) {
        if let json = self.object[name], !json.isNull, let value = try Value.value(of: json) { field = value }
    }

    package func read<Value: JSONReadable>(_ name: String, into field: inout [Value]) throws(ProtobufError) {
        guard let json = self.object[name], !json.isNull else { return }
        guard let elements = json.arrayValue else { throw .unexpectedJSON }
        for element in elements {
            if let value = try Value.value(of: element) { field.append(value) }
        }
    }
}

extension JSONReadableMessage {
    /// Ignores members for which the message has no field.
    package init(json: JSONValue) throws(ProtobufError) {
        guard let object = json.objectValue else { throw .unexpectedJSON }
        self.init()
        try self.read(JSONMembers(object: object))
    }

    package static func value(of json: JSONValue) throws(ProtobufError) -> Self? { try Self(json: json) }
}

extension JSONReadableEnumeration {
    package init?(name: String) {
        guard let number = Self.numbers[name] else { return nil }
        self.init(rawValue: number)
    }

    package static func value(of json: JSONValue) throws(ProtobufError) -> Self? {
        if let name = json.stringValue { return Self(name: name) }
        return try Int32.value(of: json).map(Self.init(rawValue:))
    }
}

extension JSONReadable where Self: FixedWidthInteger {
    /// Takes a number or its digits as a string, which is how JSON carries those of 64 bits.
    package static func value(of json: JSONValue) throws(ProtobufError) -> Self? {
        guard let value = json.stringValue.flatMap({ Self($0) }) ?? json.int64Value.flatMap({ Self(exactly: $0) })
        else { throw .unexpectedJSON }
        return value
    }
}

extension Int32: JSONReadable {}
extension Int64: JSONReadable {}

extension String: JSONReadable {
    package static func value(of json: JSONValue) throws(ProtobufError) -> String? {
        guard let text = json.stringValue else { throw .unexpectedJSON }
        return text
    }
}
