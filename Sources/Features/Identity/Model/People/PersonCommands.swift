package import Identifiers
package import Records
package import StateMachine

/// Records what a node has learnt about a person, unless something newer is known.
package struct NotePerson: CommandKind, FieldCoded {
    package static let number: UInt16 = 6_200
    package static let name = "NOTE_PERSON"
    package static let since: FeatureLevel = 4
    package static let blank = Self(PersonRecord())
    private static let formerNameLimit = 8

    private var seen: PersonRecord

    package init(_ seen: PersonRecord) { self.seen = seen }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try seen.fields(&visitor)
    }

    package var group: GroupID { .cluster }
    package var culprit: Culprit { .command(.command, name: "a note about a person") }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        let registry = try IdentityRegistry(reading: transaction.state)
        var row = seen
        if let known = registry.person(seen.stableID) {
            guard known.seenAt < seen.seenAt, !known.agrees(with: seen) else { return .done }
            (row.key, row.personID, row.firstSubject) = (known.key, known.personID, known.firstSubject)
            let names = ([known.name] + known.formerNames).filter { !$0.hasSameBytes(as: seen.name) }
            row.formerNames = Array(names.prefix(Self.formerNameLimit))
        } else {
            try admit(&row, registry, transaction)
        }
        // A name that passes to somebody else never returns to its former owner.
        for var other in registry.people where other.key != row.key && !row.isGone {
            let kept = other.formerNames.filter { !$0.isSameName(as: row.name) }
            guard kept.count < other.formerNames.count else { continue }
            other.formerNames = kept
            try transaction.emit(PersonSaved(other))
        }
        try transaction.emit(PersonSaved(row))
        return .done
    }

    /// Earlier releases stored things under a name. They belong to the first person who is seen with it.
    private func admit(_ row: inout PersonRecord, _ registry: IdentityRegistry, _ transaction: Transaction) throws {
        if registry.people.count >= IdentityRegistry.rowLimit {
            guard let oldest = registry.people.first(where: \.isGone) else {
                let advice = "Remove leavers with 'thalweg users forget'"
                throw Rejection(.invalidState, "At most \(IdentityRegistry.rowLimit) people can be known. \(advice)")
            }
            try transaction.emit(PersonRemoved(oldest.key))
        }
        let (name, subject) = (row.name, row.subject)
        let isSubjectFree = !registry.people.contains { $0.subject == subject || $0.firstSubject == subject }
        let isNameFree =
            registry[EntityID(.user, name)] == nil && !name.utf8.starts(with: "#".utf8)
            && !registry.people.contains { $0.name == name || $0.personID == name }
        row.key = transaction.newKey()
        row.formerNames = []
        row.firstSubject = isSubjectFree ? subject : nil
        row.personID = isNameFree ? name : "#\(row.key)"
    }
}

/// Ends a person's sessions and ownerships, and removes all about them but the name. If they log in again, they are
/// their own namesake.
package struct ForgetPerson: CommandKind, FieldCoded {
    package static let number: UInt16 = 6_201
    package static let name = "FORGET_PERSON"
    package static let since: FeatureLevel = 4
    package static let blank = Self(Key(0))

    private var key: Key

    package init(_ key: Key) { self.key = key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("personKey", &key)
    }

    package var group: GroupID { .cluster }
    package var culprit: Culprit { .command(.command, name: "the removal of a person") }

    package func authorize(_ access: Access, in state: any GroupState) throws {
        if !access.isAdministrator { throw access.refusal("the role 'admin'") }
    }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        guard let known = try transaction.state.rows(PersonRecord.self).get(key) else {
            throw Rejection(.notFound, "There is no person with key \(key)")
        }
        let subjects = [known.subject] + known.formerNames.map { "\(known.realm):\($0)" }
        for token in try transaction.state.rows(TokenRecord.self).scan(limit: .max)
        where subjects.contains(token.username) {
            try transaction.emit(IdentityRemoved(token.key))
        }
        var row = known
        (row.stableID, row.isGone) = ("", true)
        (row.displayName, row.email, row.groups, row.formerNames) = (nil, nil, [], [])
        try transaction.emit(PersonSaved(row))
        return .done
    }
}

extension String {
    func isSameName(as other: String) -> Bool { utf8.count == other.utf8.count && lowercased() == other.lowercased() }
}
