import Records
package import StateMachine

/// Collections of the default tenant that only nodes change.
package enum SystemCollections {
    package static let pluginPackages = "thalweg-plugins"

    package static func forbid(_ permission: Permission, in collection: String, tenantID: String) -> Bool {
        permission != .readObject && collection == pluginPackages && tenantID == defaultTenantID
    }

    /// Routes call this too, because a server without logins checks no permissions.
    package static func check(_ permission: Permission, in collection: String, tenantID: String) throws(Rejection) {
        guard forbid(permission, in: collection, tenantID: tenantID) else { return }
        throw Rejection(
            .forbidden,
            "The collection '\(collection)' holds the installed plug-ins and is read-only. Use 'thalweg plugins'"
        )
    }
}

extension Access {
    /// For the REST API, where grants on folders do not count.
    package func require(_ permission: Permission, inCollection collection: String, tenantID: String) throws {
        try require(tenant: tenantID)
        try require(permission, on: collection)
        try SystemCollections.check(permission, in: collection, tenantID: tenantID)
    }

    /// The folders that a permission is granted for, each as `COLLECTION/` or `COLLECTION/PATH/`; nil for all.
    package func folders(_ permission: Permission) -> [String]? {
        resources(permission)?.map { $0.utf8.last == UInt8(ascii: "/") ? $0 : $0 + "/" }
    }

    package func allows(_ permission: Permission, at name: ObjectName) -> Bool {
        guard !SystemCollections.forbid(permission, in: name.collection, tenantID: name.tenantID) else { return false }
        let path = "\(name.collection)/\(name.name)".utf8
        return belongs(to: name.tenantID) && folders(permission)?.contains { path.starts(with: $0.utf8) } ?? true
    }

    package func require(_ permission: Permission, at name: ObjectName) throws {
        try require(tenant: name.tenantID)
        try SystemCollections.check(permission, in: name.collection, tenantID: name.tenantID)
        guard allows(permission, at: name) else { throw refusal("the permission \(permission) \(name.quoted)") }
    }
}
