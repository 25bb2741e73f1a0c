package import Records

/// A set of variables as one JSON object, already checked: the raw bytes of each value by name, in document order.
package struct VariableDocument: Hashable, Sendable {
    package struct Entry: Hashable, Sendable {
        package var name: String
        /// One JSON value, UTF-8, in canonical form (`CanonicalJSON`): values are compared, hashed and shown by it.
        package var value: [UInt8]

        package init(name: String, value: [UInt8]) {
            self.name = name
            self.value = value
        }
    }

    package var entries: [Entry]

    package init(_ entries: [Entry] = []) { self.entries = entries }

    package var isEmpty: Bool { entries.isEmpty }
}

/// One file of a deployment.
package struct DeploymentResource: Hashable, Sendable {
    package var name: String
    package var content: [UInt8]

    package init(name: String, content: [UInt8]) {
        self.name = name
        self.content = content
    }
}

/// Which definition to start.
package enum DefinitionReference: Hashable, Sendable {
    case key(Key)
    /// Version nil is the latest.
    case processID(String, version: Int32?)
}

/// How a caller wants to wait for the end of the instance it creates.
package struct AwaitedResult: Hashable, Sendable {
    /// Names to answer; empty answers all variables of the process scope.
    package var fetchVariables: [String]

    package init(fetchVariables: [String]) { self.fetchVariables = fetchVariables }
}

// MARK: Their forms

extension DeploymentResource: BinaryCodable {
    package func write(to writer: inout ByteWriter) {
        writer.write(name)
        writer.write(content)
    }

    package init(from reader: inout ByteReader) throws {
        self.init(name: try reader.string(), content: try reader.byteArray())
    }
}

extension DefinitionReference: PackedValue {
    package func write(to writer: inout ByteWriter) {
        switch self {
        case .key(let key):
            writer.write(UInt8(0))
            writer.write(key)
        case .processID(let processID, let version):
            writer.write(UInt8(1))
            writer.write(processID)
            writer.write(version)
        }
    }

    package init(from reader: inout ByteReader) throws {
        switch try reader.byte() {
        case 0: self = .key(try reader.key())
        case 1: self = .processID(try reader.string(), version: try reader.optional { try $0.int32() })
        case let other: throw DecodingFailure("Expected a reference of kind 0 or 1, but got \(other)")
        }
    }
}

extension AwaitedResult: PackedValue {
    package func write(to writer: inout ByteWriter) { writer.write(fetchVariables) }
    package init(from reader: inout ByteReader) throws { self.init(fetchVariables: try reader.strings()) }
}
