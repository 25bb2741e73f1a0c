package import Records

/// An authenticated caller's permissions. The node that accepts a request computes them; they travel with the command,
/// and the group checks them against its state (`docs/internals/security.md`).
package final class Access: Sendable {
    /// The wildcard resource id.
    package static let everything = "*"

    /// A user's name, `client:ID` or `oidc:NAME`.
    package let subject: String
    /// May do everything, in every tenant.
    package let isAdministrator: Bool
    /// The ids of the resources that each permission is granted for.
    package let grants: [Permission: [String]]
    package let tenants: [String]
    /// Whether tenants are isolated, so that what others did outside of any tenant is hidden too.
    package let isConfined: Bool
    /// The name by which user tasks know this person; nil for a program.
    package let userName: String?
    package let groups: [String]
    /// Decoded from the grant that it travels in.
    package let person: Person

    package init(
        subject: String,
        isAdministrator: Bool = false,
        grants: [Permission: [String]] = [:],
        tenants: [String] = [defaultTenantID],
        isConfined: Bool = false,
        userName: String? = nil,
        groups: [String] = []
    ) {
        self.subject = subject
        self.isAdministrator = isAdministrator
        self.grants = grants
        self.tenants = tenants
        self.isConfined = isConfined && !isAdministrator
        self.userName = userName
        self.groups = groups
        self.person = Person(entries: grants[.person] ?? [])
    }

    package var roles: [String] { grants[.roleMembership] ?? [] }

    /// The same access, for a caller who has these roles.
    package func with(roles: [String]) -> Access {
        guard !isAdministrator, !roles.isEmpty else { return self }
        let grants = grants.merging([.roleMembership: roles]) { $1 }
        return Access(
            subject: subject,
            grants: grants,
            tenants: tenants,
            isConfined: isConfined,
            userName: userName,
            groups: groups
        )
    }

    /// The ids that a permission is granted for; nil if it is granted for all.
    package func resources(_ permission: Permission) -> [String]? {
        guard !isAdministrator else { return nil }
        let ids = grants[permission] ?? []
        return ids.contains(Self.everything) ? nil : ids
    }

    package func allows(_ permission: Permission, on id: String = everything) -> Bool {
        resources(permission)?.contains { $0.hasSameBytes(as: id) } ?? true
    }

    /// Whether the permission is granted for any resource at all.
    package func allowsSome(_ permission: Permission) -> Bool { resources(permission) != [] }

    package func belongs(to tenantID: String) -> Bool { isAdministrator || tenants.contains(tenantID) }

    /// Whether this allows all that the other does.
    package func covers(_ other: Access) -> Bool {
        guard !isAdministrator else { return true }
        return !other.isAdministrator && other.tenants.allSatisfy(belongs)
            && other.grants.allSatisfy { permission, ids in ids.allSatisfy { allows(permission, on: $0) } }
    }

    /// - Throws: a rejection that says what is missing.
    package func require(_ permission: Permission, on id: String = everything) throws {
        guard !allows(permission, on: id) else { return }
        throw refusal("the permission \(permission) '\(id.prefix(100))'")
    }

    /// For a tenant that a request names.
    package func require(tenant tenantID: String) throws {
        guard !belongs(to: tenantID) else { return }
        let hint = isConfined ? "" : "; without --multi-tenancy there is only '\(defaultTenantID)'"
        throw Rejection(.forbidden, "'\(subject)' is not a member of tenant '\(tenantID)'\(hint)")
    }

    package func refusal(_ missing: String) -> Rejection {
        Rejection(.forbidden, "'\(subject)' does not have \(missing). Ask an administrator")
    }
}

extension Access: Hashable {
    package static func == (left: Access, right: Access) -> Bool {
        left.subject == right.subject && left.isAdministrator == right.isAdministrator && left.grants == right.grants
            && left.tenants == right.tenants && left.isConfined == right.isConfined && left.userName == right.userName
            && left.groups == right.groups
    }

    package func hash(into hasher: inout Hasher) { hasher.combine(subject) }
}

extension Access: BinaryCodable {
    package func write(to writer: inout ByteWriter) {
        writer.write(subject)
        writer.write(isAdministrator)
        writer.write(UInt64(grants.count))
        let sorted = grants.sorted { ($0.key.resourceType, $0.key.name) < ($1.key.resourceType, $1.key.name) }
        for (permission, ids) in sorted {
            writer.write(permission.resourceType)
            writer.write(permission.name)
            writer.write(ids)
        }
        writer.write(tenants)
        writer.write(isConfined)
        writer.write(userName)
        writer.write(groups)
    }

    package convenience init(from reader: inout ByteReader) throws {
        self.init(
            subject: try reader.string(),
            isAdministrator: try reader.bool(),
            grants: Dictionary(try reader.list { (Permission(try $0.string(), try $0.string()), try $0.strings()) }) {
                $1
            },
            tenants: try reader.strings(),
            isConfined: try reader.bool(),
            userName: try reader.optionalString(),
            groups: try reader.strings()
        )
    }
}
