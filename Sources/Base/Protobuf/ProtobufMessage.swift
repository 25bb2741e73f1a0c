/// A message of Protocol Buffers. `scripts/generate-protobuf` writes the conforming types from `.proto` files.
package protocol ProtobufMessage: Sendable {
    /// Whether it was read with fields that its declaration lacks. They are not kept, as no message is passed on.
    var hasUnknownFields: Bool { get }

    init()

    /// Reads the value that follows a key, which is the field's number times eight plus its wire type.
    mutating func read(_ key: UInt32, from reader: inout ProtobufReader) throws(ProtobufError)

    func write(to writer: inout ProtobufWriter)
}

extension ProtobufMessage {
    package init(serialized bytes: [UInt8]) throws(ProtobufError) {
        self.init()
        var reader = ProtobufReader(bytes)
        try reader.readFields(into: &self)
    }

    package func serialized() -> [UInt8] {
        var writer = ProtobufWriter()
        self.write(to: &writer)
        return writer.bytes
    }
}

/// An enumeration. It is open, since a newer peer may send further numbers.
package protocol ProtobufEnumeration: Equatable, Sendable {
    var rawValue: Int32 { get }

    init(rawValue: Int32)
}

package enum ProtobufError: Error, Equatable {
    case truncated
    case numberTooLong
    case invalidKey
    case invalidUTF8
    case nestedTooDeeply
    /// A JSON value does not have the type of its field.
    case unexpectedJSON
}

/// A method of a service that answers with one message.
package struct UnaryMethod<Input: ProtobufMessage, Output: ProtobufMessage>: Sendable {
    package let path: String

    package init(_ path: String) { self.path = path }
}

/// A method of a service that answers with any number of messages.
package struct StreamingMethod<Input: ProtobufMessage, Output: ProtobufMessage>: Sendable {
    package let path: String

    package init(_ path: String) { self.path = path }
}
