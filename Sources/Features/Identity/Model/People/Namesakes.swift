import Basics
import Records
import StateMachine

/// When names pass from one person to another.
extension PersonRecord {
    private static let termLimit = 16

    mutating func add(_ term: NameTerm) { terms = Array((terms + [term]).suffix(Self.termLimit)) }

    /// Ends the time in which a former name meant them.
    mutating func lose(_ name: String, at time: GroupTime) {
        let start = terms.last { $0.end == nil && $0.name.isSameName(as: name) }?.start
        terms.removeAll { $0.end == nil && $0.name.isSameName(as: name) }
        for former in formerNames where former.isSameName(as: name) { add(NameTerm(former, start: start, end: time)) }
        formerNames.removeAll { $0.isSameName(as: name) }
    }
}

extension IdentityRegistry {
    /// When somebody else was first seen with this person's name, after them.
    func succession(of person: PersonRecord) -> GroupTime? {
        func starts(_ row: PersonRecord) -> [GroupTime] {
            row.terms.filter { $0.name.isSameName(as: person.name) }.compactMap(\.start)
        }
        let own = starts(person).max() ?? 0
        return people.filter { $0.key != person.key && $0.realm == person.realm }.flatMap(starts)
            .filter { $0 > own }.min()
    }

    /// Whether another record fits, if need be in the place of somebody who is gone.
    func makeRoomForPerson(in transaction: Transaction) throws -> Bool {
        guard people.count >= Self.rowLimit else { return true }
        guard let oldest = people.first(where: \.isGone) else { return false }
        try transaction.emit(PersonRemoved(oldest.key))
        return true
    }

    func hasDeleted(user name: String) -> Bool { people.contains { $0.realm.isEmpty && $0.name == name } }

    /// Keeps a local user's name, so that the next one with it is known to be a namesake.
    func noteDeletion(ofUser name: String, in transaction: Transaction) throws {
        guard !hasDeleted(user: name), try makeRoomForPerson(in: transaction) else {
            return
        }
        var row = PersonRecord()
        row.key = transaction.newKey()
        row.name = name
        row.isGone = true
        try transaction.emit(PersonSaved(row))
    }
}
