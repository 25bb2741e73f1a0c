package import Basics
package import Records

/// The time during which a name meant one person (`docs/internals/security.md`).
package struct NameTerm: Hashable, Sendable, FieldCoded {
    package static let blank = NameTerm("")

    package var name: String
    /// Nil for the first who had it.
    package var start: GroupTime?
    /// When it passed to somebody else.
    package var end: GroupTime?

    package init(_ name: String, start: GroupTime? = nil, end: GroupTime? = nil) {
        self.name = name
        self.start = start
        self.end = end
    }

    init?(entry: String) {
        let parts = entry.unicodeScalars.split(separator: " ", maxSplits: 2, omittingEmptySubsequences: false)
            .map { String($0) }
        guard parts.count == 3 else { return nil }
        self.init(parts[2], start: Int64(parts[0]).map { GroupTime($0) }, end: Int64(parts[1]).map { GroupTime($0) })
    }

    var entry: String { [start, end].map { $0.map { "\($0.rawValue) " } ?? " " }.joined() + name }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("name", &name)
        try visitor.field("startDate", &start)
        try visitor.field("endDate", &end)
    }

    func contains(_ time: GroupTime) -> Bool { (start.map { $0 <= time } ?? true) && (end.map { time < $0 } ?? true) }

    /// The conditions for a date within it.
    package func conditions(on field: Int) -> [SearchFilter] {
        [(start, ComparisonOperator.greaterOrEqual), (end, .less)].compactMap { time, comparison in
            time.map { SearchFilter.compare(field: field, comparison, values: [.integer($0.rawValue)]) }
        }
    }
}

extension Access {
    /// Every name that the caller has or had, with the time in which it meant them.
    package var terms: [NameTerm] {
        let person = person
        let held = ([userName ?? subject] + person.formerNames).flatMap { name -> [NameTerm] in
            let limited = person.terms.filter { $0.name.lowercased() == name.lowercased() }
            return limited.isEmpty ? [NameTerm(name)] : limited.map { NameTerm(name, start: $0.start, end: $0.end) }
        }
        return held + person.terms.filter { !held.contains($0) }
    }

    /// Whether the actor that was recorded at this time was the caller.
    ///
    /// - Parameter time: nil for now.
    package func was(_ actor: String?, at time: GroupTime?) -> Bool {
        terms.contains { term in
            guard subject(named: term.name) == actor else { return false }
            guard let time else { return term.end == nil }
            return term.contains(time)
        }
    }

    /// Whether a name that was written at this time meant the caller.
    package func isNamed(_ text: String, at time: GroupTime) -> Bool {
        let person = person
        guard !person.terms.isEmpty else { return isNamed(text) }
        return terms.contains {
            $0.contains(time) && Person.list(names(from: $0.name), has: text, ignoresCase: person.ignoresCase)
        }
    }
}
