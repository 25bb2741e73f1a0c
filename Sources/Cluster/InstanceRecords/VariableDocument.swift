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

extension VariableDocument: PackedValue {
    package var heldBytes: Int { entries.reduce(0) { $0 + $1.name.utf8.count + $1.value.count } }

    package func write(to writer: inout ByteWriter) {
        writer.write(UInt64(entries.count))
        for entry in entries {
            writer.write(entry.name)
            writer.write(entry.value)
        }
    }

    package init(from reader: inout ByteReader) throws {
        self.init(try reader.list { .init(name: try $0.string(), value: try $0.byteArray()) })
    }
}

extension ByteWriter {
    package mutating func write(_ value: VariableDocument) { value.write(to: &self) }
}

extension ByteReader {
    package mutating func variables() throws -> VariableDocument { try VariableDocument(from: &self) }
}
