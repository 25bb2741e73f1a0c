import Records

/// What identifies a caller beyond their present name (`docs/internals/security.md`).
///
/// It travels in `Access` as grants that nothing asks for, so that nodes of earlier releases can decode it.
package struct Person: Hashable, Sendable {
    /// What their data is stored under; nil if that is their name.
    package var id: String?
    /// Names that they had before, and that nobody else has now.
    package var formerNames: [String] = []
    /// Of those of their names that have passed from one person to another.
    package var terms: [NameTerm] = []
    /// What was stored under this subject without an account's key is theirs.
    package var firstSubject: String?
    package var ignoresCase = false
    package var groupsIgnoreCase = false
    /// Whether a local user has the same name.
    package var sharesName = false

    package init() {}

    /// From `entries`. Unknown ones are skipped.
    package init(entries: [String]) {
        for entry in entries {
            let value = String(decoding: entry.utf8.dropFirst(), as: UTF8.self)
            switch entry.unicodeScalars.first {
            case "i": id = value
            case "n": formerNames.append(value)
            case "t": terms += NameTerm(entry: value).map { [$0] } ?? []
            case "s": firstSubject = value
            case "c": ignoresCase = true
            case "g": groupsIgnoreCase = true
            case "l": sharesName = true
            default: break
            }
        }
    }

    /// Each is a letter and its value.
    package var entries: [String] {
        var all = formerNames.map { "n" + $0 } + terms.map { "t" + $0.entry }
        if let id { all.append("i" + id) }
        if let firstSubject { all.append("s" + firstSubject) }
        if ignoresCase { all.append("c") }
        if groupsIgnoreCase { all.append("g") }
        if sharesName { all.append("l") }
        return all
    }

    /// What a name is compared with in any case. SQLite folds only ASCII, so other letters are listed in both cases.
    package static func spellings(of name: String) -> [String] {
        // A dotless i must not become the i of somebody else's name.
        let variants = [name, name.lowercased(), name.uppercased()].filter {
            $0.unicodeScalars.elementsEqual(name.unicodeScalars) { $0.isASCII == $1.isASCII }
        }
        return Set(variants.map(folded)).sorted()
    }

    fileprivate static func folded(_ text: String) -> String {
        String(decoding: text.utf8.map { (65...90).contains($0) ? $0 + 32 : $0 }, as: UTF8.self)
    }

    static func list(_ names: [String], has text: String, ignoresCase: Bool) -> Bool {
        guard ignoresCase else { return names.contains { $0.hasSameBytes(as: text) } }
        let (length, wanted) = (text.utf8.count, folded(text))
        return names.contains { $0.utf8.count == length && spellings(of: $0).contains { $0.hasSameBytes(as: wanted) } }
    }
}

extension Permission {
    /// Never granted. Like `roleMembership`, it travels in a form that nodes of every release can read.
    package static let person = Permission("PERSON", roleMembership.name)
}

extension Access {
    private static let realms = ["ldap:", "oidc:", "client:"]

    /// What a caller's own data, such as a draft, is stored under. It outlasts a rename, and a namesake has another.
    package var personID: String { person.id ?? userName ?? subject }

    /// Whether anything but `userName` names them.
    package var hasOtherNames: Bool { userName.map { !$0.hasSameBytes(as: subject) } ?? false }

    /// The present subject, and those of former names.
    package var subjects: [String] { [subject] + person.formerNames.map(subject(named:)) }

    /// The subject that the caller has with this name.
    package func subject(named name: String) -> String {
        hasOtherNames ? subject.prefix { $0 != ":" } + ":" + name : name
    }

    /// All that a task or a variable may call this person. A program has none.
    package var names: [String] { userName.map { ([$0] + person.formerNames).flatMap(names(from:)) } ?? [] }

    /// One of their names, with and without its prefix.
    package func names(from name: String) -> [String] {
        guard hasOtherNames else { return [name] }
        // Whoever can choose their name at a provider must not pass for a user of the directory.
        return (Self.realms.contains(where: name.lowercased().hasPrefix) ? [] : [name]) + [subject(named: name)]
    }

    package func isNamed(_ text: String) -> Bool { Person.list(names, has: text, ignoresCase: person.ignoresCase) }

    /// For rules that give a permission: the name of a local user never means anybody else.
    package func isUser(_ text: String) -> Bool {
        Person.list(person.sharesName ? subjects : names, has: text, ignoresCase: person.ignoresCase)
    }

    package func isInGroup(_ text: String) -> Bool {
        Person.list(groups, has: text, ignoresCase: person.groupsIgnoreCase)
    }
}
