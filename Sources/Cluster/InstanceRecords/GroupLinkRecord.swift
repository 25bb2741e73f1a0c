package import Basics
package import Records

/// The sequence numbers of the transfers between this group and another.
package struct GroupLinkRecord: Hashable, Sendable {
    package var group: GroupID = 0
    /// The last sequence that was sent to it; 0 before the first.
    package var lastSent: Int64 = 0
    /// The last sequence that was received from it; 0 before the first.
    package var lastReceived: Int64 = 0
    /// Clients no longer wait for it to acknowledge this sequence or an earlier one, because it had no leader. Only in
    /// group 0.
    package var lastPassedOver: Int64 = 0

    package init(group: GroupID = 0) { self.group = group }
}

extension GroupLinkRecord: Record {
    package static let table = Table(number: 17, name: "group_link", key: ["groupId"])
    package static let blank = GroupLinkRecord()
    package var id: Key { Key(Int64(group.rawValue)) }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("groupId", &group)
        try visitor.field("lastSent", &lastSent)
        try visitor.field("lastReceived", &lastReceived)
        try visitor.field("lastPassedOver", &lastPassedOver)
    }
}
