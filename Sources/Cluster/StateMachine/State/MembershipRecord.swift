package import Records

/// The members of the group, in their owner's encoding. At most one row, and none without members, so that equal states
/// have equal rows.
package struct MembershipRecord: Hashable, Sendable {
    package var id = MembershipRecord.only
    package var content: [UInt8] = []
}

extension MembershipRecord: Record {
    package static let only = Key(1)
    package static let table = Table(number: 19, name: "membership", key: ["id"])
    package static let blank = MembershipRecord()

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("id", &id)
        try visitor.blob("content", &content)
    }
}

extension GroupState {
    /// The current members, saved or not.
    package func members() throws -> [UInt8] {
        try rows(MembershipRecord.self).get(MembershipRecord.only)?.content ?? []
    }

    /// Replaces the members.
    package func put(members: [UInt8]) throws {
        let rows = rows(MembershipRecord.self)
        guard !members.isEmpty else { return try rows.remove(MembershipRecord.only) }
        var record = MembershipRecord.blank
        record.content = members
        try rows.put(record)
    }
}
