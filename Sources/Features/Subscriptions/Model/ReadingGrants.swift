import Basics
import JSON
package import Records
package import StateMachine

/// The permissions that events need, each with the resources that it is granted for. A subscription remembers those
/// that its owner has had, and so can tell an event that was never meant for it from one that has to wait.
package struct ReadingGrants: Sendable {
    private static let permissions: [Permission] = [
        .readInstance, Permission(Permission.readInstance.resourceType, "READ_USER_TASK"),
        Permission("DOCUMENT", "READ"), Permission("DECISION_DEFINITION", "READ_DECISION_INSTANCE"), .readSystem,
    ]

    private var grants: [Permission: Set<String>] = [:]

    package init(of access: Access?) {
        guard let access else { return }
        for permission in Self.permissions {
            let ids = access.resources(permission) ?? [Access.everything]
            if !ids.isEmpty { grants[permission] = Set(ids) }
        }
    }

    fileprivate init(text: String?) {
        let object = text.flatMap { try? JSONParser.parse(Array($0.utf8)) }?.objectValue
        for permission in Self.permissions {
            grants[permission] = object?[Self.name(permission)]?.arrayValue.map { Set($0.compactMap(\.stringValue)) }
        }
    }

    /// Nil for none.
    var text: String? {
        var object = JSONObject()
        for permission in Self.permissions {
            guard let ids = grants[permission] else { continue }
            object.set(Self.name(permission), .array(ids.sorted().map { .string($0) }))
        }
        return grants.isEmpty ? nil : String(decoding: JSONValue.object(object).serialized(), as: UTF8.self)
    }

    private static func name(_ permission: Permission) -> String { "\(permission.resourceType) \(permission.name)" }

    package func covers(_ other: Self) -> Bool {
        other.grants.allSatisfy { permission, ids in
            grants[permission].map { $0.contains(Access.everything) || $0.isSuperset(of: ids) } ?? false
        }
    }

    fileprivate func adding(_ other: Self) -> Self {
        var all = self
        all.grants.merge(other.grants) { $0.union($1) }
        return all
    }

    /// An access that also reads what these grants allow. It serves to find such events, never to hand them out.
    package func widening(_ access: Access?) -> Access? {
        guard let access, !ReadingGrants(of: access).covers(self) else { return access }
        let all = access.grants.merging(grants.mapValues { $0.sorted() }) { $0 + $1 }
        return Access(subject: access.subject, grants: all, tenants: access.tenants, isConfined: access.isConfined)
    }
}

extension EventSubscriptionRecord {
    /// What its owner has been allowed to read at some time.
    package var formerGrants: ReadingGrants {
        ReadingGrants(text: ownerGrants).adding(ReadingGrants(of: savedAccess.first))
    }

    /// From now on only the owner's present permissions count. Those of another person are noted by a node.
    mutating func forgetGrants(in transaction: Transaction) {
        let isKnown = transaction.featureLevel >= 6 && owner == transaction.access?.subject
        ownerGrants = isKnown ? ReadingGrants(of: transaction.access).text : nil
    }
}

/// A node has seen that an owner may read more than the subscription remembers.
package struct NoteOwnerGrants: SubscriptionCommand {
    package static let number: UInt16 = 2_209
    package static let name = "NOTE_OWNER_GRANTS"
    package static let since: FeatureLevel = 6
    package static let blank = Self(ReadingGrants(of: nil), of: .blank)

    package var target: SubscriptionAddress
    private var revision: Key
    private var grants: String?

    package init(_ grants: ReadingGrants, of row: EventSubscriptionRecord) {
        (target, revision, self.grants) = (row.address, row.revision, grants.text)
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try target.fields(&visitor)
        try visitor.field("revision", &revision)
        try visitor.field("grants", &grants)
    }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        var row = try subscription(in: transaction.state)
        if row.revision == revision {
            row.ownerGrants = row.formerGrants.adding(ReadingGrants(text: grants)).text
            try transaction.save(&row)
        }
        return .content(SubscriptionAnswer(rows: [row]))
    }
}
