package import Records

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
    /// The variables to return; empty for all of the process scope.
    package var fetchVariables: [String]

    package init(fetchVariables: [String]) { self.fetchVariables = fetchVariables }
}

// MARK: Encoding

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
        case let other: throw DecodingFailure("Unknown kind of reference: \(other)")
        }
    }
}

extension AwaitedResult: PackedValue {
    package func write(to writer: inout ByteWriter) { writer.write(fetchVariables) }
    package init(from reader: inout ByteReader) throws { self.init(fetchVariables: try reader.strings()) }
}
