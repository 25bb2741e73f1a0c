package import Records
package import StateMachine

/// Permissions of one owner on one resource, or on all of a type.
package struct AuthorizationRecord: Hashable, Sendable {
    package var key = Key(0)
    package var owner: EntityID
    package var resourceType: String
    /// An id or `*`; for user tasks the name of a property.
    package var resourceID: String
    package var permissionNames: [String]

    package init(_ owner: EntityID, _ resourceType: String, _ resourceID: String, _ permissionNames: [String]) {
        self.owner = owner
        self.resourceType = resourceType
        self.resourceID = resourceID
        self.permissionNames = permissionNames
    }

    package var permissions: [Permission] { permissionNames.map { Permission(resourceType, $0) } }

    func grantsSame(as other: AuthorizationRecord) -> Bool {
        owner == other.owner && resourceType == other.resourceType
            && resourceID.utf8.elementsEqual(other.resourceID.utf8)
            && Set(permissionNames) == Set(other.permissionNames)
    }
}

extension AuthorizationRecord: Record {
    package static let table = Table(number: 142, name: "identity_authorization", key: ["authorizationKey"])
    package static let blank = AuthorizationRecord(.blank, "", "", [])
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("authorizationKey", &key)
        try visitor.field("ownerType", &owner.kind)
        try visitor.field("ownerId", &owner.name)
        try visitor.field("resourceType", &resourceType)
        try visitor.field("resourceId", &resourceID)
        try visitor.list("permissionTypes", &permissionNames)
    }
}
