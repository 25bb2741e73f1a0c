public import Records

/// Who started an instance or completed a task (`docs/internals/security.md`).
public struct Party: Hashable, Sendable {
    /// Their subject at that time; nil if nobody is known.
    public var name: String?
    /// See `Access.accountKey`.
    public var accountKey: Key?

    @inlinable public init(name: String? = nil, accountKey: Key? = nil) {
        self.name = name
        self.accountKey = accountKey
    }

    /// Visits it as two fields of the record that holds it.
    @inlinable public mutating func fields<Visitor: FieldVisitor>(
        _ nameField: String,
        _ keyField: String,
        since level: UInt32 = 5,
        _ visitor: inout Visitor
    ) throws(Visitor.Failure) {
        try visitor.field(nameField, &name, since: level)
        try visitor.field(keyField, &accountKey, since: level)
    }

    /// For rules that forbid something: only two accounts can tell namesakes apart.
    package func mayBe(_ other: Party) -> Bool {
        if let accountKey, let otherKey = other.accountKey { return accountKey == otherKey }
        return name != nil && name == other.name
    }
}

extension Permission {
    /// Never granted. Like `roleMembership`, it travels in a form that nodes of every release can read.
    package static let account = Permission("USER", roleMembership.name)
    /// Travels likewise, as a name and a key, each of which may be empty.
    fileprivate static let actingFor = Permission("REQUESTER", roleMembership.name)
}

extension Access {
    /// The key of the caller's account or `PersonRecord`. What they own records it beside the name, so that they keep
    /// it when they are renamed, and a namesake inherits nothing.
    package var accountKey: Key? { grants[.account]?.first.flatMap { Int64($0) }.map { Key($0) } }

    /// The same permissions, for a command that a job sends on behalf of its run's requester.
    package func acting(for party: Party) -> Access {
        Access(
            subject: subject,
            isAdministrator: isAdministrator,
            grants: grants.merging([.actingFor: [party.name ?? "", party.accountKey?.description ?? ""]]) { $1 },
            tenants: tenants,
            isConfined: isConfined,
            userName: userName,
            groups: groups
        )
    }

    fileprivate var actsFor: Party? {
        guard let texts = grants[.actingFor], texts.count == 2 else { return nil }
        return Party(name: texts[0].isEmpty ? nil : texts[0], accountKey: Int64(texts[1]).map { Key($0) })
    }

    /// Whether the caller is the owner that was recorded so.
    package func isOwner(_ owner: String, accountKey key: Key?) -> Bool {
        guard hasOtherNames, accountKey != nil else { return owner.hasSameBytes(as: subject) && key == accountKey }
        return key == nil ? person.firstSubject?.hasSameBytes(as: owner) == true : key == accountKey
    }

    /// The same as a filter on the two fields of a `Party`.
    package func isOwner(_ nameField: String, _ keyField: String, of view: View) -> SearchFilter {
        let name = view.position(nameField)
        let key = view.position(keyField)
        func withoutKey(_ owner: String) -> SearchFilter {
            .all([
                .compare(field: name, .equal, values: [.text(owner)]),
                .compare(field: key, .exists, values: [.integer(0)]),
            ])
        }
        guard let accountKey else { return withoutKey(subject) }
        let first = person.firstSubject.map { [$0] } ?? []
        // The history has an index of the names only.
        let names = terms.map { subject(named: $0.name) } + first
        return .all([
            .compare(field: name, .in, values: names.map { .text($0) }),
            .any([.compare(field: key, .equal, values: [.integer(accountKey.rawValue)])] + first.map(withoutKey)),
        ])
    }

    /// See `Party.mayBe`.
    package func mayBe(_ party: Party) -> Bool {
        guard let name = party.name else { return false }
        return isOwner(name, accountKey: party.accountKey) || party.mayBe(Party(name: subject, accountKey: accountKey))
    }
}

extension Transaction {
    /// Who sent the command, or whose run has; nobody for background work, and without login.
    package var caller: Party {
        guard let subject else { return Party() }
        return access?.actsFor ?? Party(name: subject, accountKey: access?.accountKey)
    }
}
