package import Basics
package import Records
package import StateMachine

/// Records what a node has learnt about a person, unless something newer is known.
package struct NotePerson: CommandKind, FieldCoded {
    package static let number: UInt16 = 6_200
    package static let name = "NOTE_PERSON"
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
        let known = registry.person(seen.stableID)
        if let known {
            guard known.seenAt < seen.seenAt, !known.agrees(with: seen) else { return .done }
            row.key = known.key
            row.personID = known.personID
            row.firstSubject = known.firstSubject
            let names = ([known.name] + known.formerNames).filter { !$0.hasSameBytes(as: seen.name) }
            row.formerNames = Array(names.prefix(Self.formerNameLimit))
            row.terms = known.terms
            // The name may have passed on before the rename was noticed.
            if !known.name.isSameName(as: row.name), let time = registry.succession(of: known) {
                row.lose(known.name, at: time)
            }
        } else {
            try admit(&row, registry, transaction)
        }
        if !row.isGone {
            let held = known.map { [$0.name] + $0.formerNames } ?? []
            try takeName(for: &row, isNew: !held.contains(where: row.name.isSameName), registry, transaction)
        }
        try transaction.emit(PersonSaved(row))
        return .done
    }

    /// A name that passes to somebody else is no longer a former name of its earlier owners.
    private func takeName(
        for row: inout PersonRecord,
        isNew: Bool,
        _ registry: IdentityRegistry,
        _ transaction: Transaction
    ) throws {
        let name = row.name
        var wasUsed = false
        for var other in registry.people where other.key != row.key {
            let names = [other.name] + other.formerNames + other.terms.map(\.name)
            guard names.contains(where: name.isSameName) else { continue }
            if other.realm == row.realm { wasUsed = true }
            guard other.formerNames.contains(where: name.isSameName) else { continue }
            other.lose(name, at: transaction.now)
            try transaction.emit(PersonSaved(other))
        }
        let isLimited = wasUsed || row.terms.contains { name.isSameName(as: $0.name) }
        if isNew, isLimited {
            row.add(NameTerm(name, start: transaction.now))
        }
    }

    /// Earlier releases stored things under a name. They belong to the first person who is seen with it.
    private func admit(_ row: inout PersonRecord, _ registry: IdentityRegistry, _ transaction: Transaction) throws {
        guard try registry.makeRoomForPerson(in: transaction) else {
            let advice = "Remove leavers with 'thalweg users forget'"
            throw Rejection(.invalidState, "At most \(IdentityRegistry.rowLimit) people can be known. \(advice)")
        }
        let name = row.name
        let subject = row.subject
        let isSubjectFree = !registry.people.contains { $0.subject == subject || $0.firstSubject == subject }
        let isNameFree =
            registry[EntityID(.user, name)] == nil && !name.utf8.starts(with: "#".utf8)
            && !registry.people.contains { $0.name == name || $0.personID == name }
        row.key = transaction.newKey()
        row.formerNames = []
        row.terms = []
        row.firstSubject = isSubjectFree ? subject : nil
        row.personID = isNameFree ? name : "#\(row.key)"
    }
}

/// Ends a person's sessions and ownerships, and removes all about them but the name. If they log in again, they are
/// their own namesake.
package struct ForgetPerson: CommandKind, FieldCoded {
    package static let number: UInt16 = 6_201
    package static let name = "FORGET_PERSON"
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
        row.stableID = ""
        row.isGone = true
        row.displayName = nil
        row.email = nil
        row.groups = []
        row.formerNames = []
        row.terms = []
        try transaction.emit(PersonSaved(row))
        return .done
    }
}

extension String {
    func isSameName(as other: String) -> Bool { utf8.count == other.utf8.count && lowercased() == other.lowercased() }
}
