package import Records

/// The bytes of a deployed file.
package struct ResourceRecord: Hashable, Sendable {
    package var key = Key(0)
    package var name = ""
    package var content: [UInt8] = []
}

extension ResourceRecord: Record {
    package static let table = Table(number: 2, name: "resource", key: ["resourceKey"])
    package static let blank = ResourceRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("resourceKey", &key)
        try visitor.field("name", &name)
        try visitor.blob("content", &content)
    }
}

extension RecordStore {
    package func resource(_ key: Key) throws -> ResourceRecord? { try rows(ResourceRecord.self).get(key) }
}
