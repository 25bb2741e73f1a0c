import Records
package import StateMachine

extension Permission {
    /// All three are granted by the name of a collection; for file shares also by `COLLECTION/FOLDER`.
    package static let createObject = Permission("DOCUMENT", "CREATE")
    package static let readObject = Permission("DOCUMENT", "READ")
    package static let deleteObject = Permission("DOCUMENT", "DELETE")
    /// Never granted: it stands for any of them on a folder, in the needs of the file shares' routes.
    package static let useFolder = Permission("DOCUMENT", "USE_FOLDER")
}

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
    /// The grants, with those on folders as `useFolder`, so that they satisfy the need of no route but the shares'.
    package var grantsWithFoldersApart: [Permission: [String]] {
        var all = grants
        for permission in [Permission.createObject, .readObject, .deleteObject] {
            let folders = grants[permission, default: []].filter { $0.utf8.contains(UInt8(ascii: "/")) }
            guard !folders.isEmpty else { continue }
            all[permission]?.removeAll(where: folders.contains)
            all[.useFolder, default: []] += folders
        }
        return all
    }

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
