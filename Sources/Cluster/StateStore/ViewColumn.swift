import Records
import StateMachine

/// The table aliases of one level of a query. A view of instances also calls its own table `instance`, and a view of
/// definitions `definition`.
struct TableAliases: Hashable, Sendable {
    var own: String
    var instance: String
    var definition: String
}

/// Tables that are joined to the view's own one when something of theirs is needed.
struct JoinedTables: OptionSet, Hashable, Sendable {
    let rawValue: UInt8

    static let instance = JoinedTables(rawValue: 1)
    /// The definition is found through the instance.
    static let definition = JoinedTables(rawValue: 3)
}

/// How a view's field is read from the tables.
struct ViewColumn: Sendable {
    /// What a filter may make of the stored form, so that an index can be used.
    enum Form: Sendable {
        /// The expression's value is what filters and rows hold.
        case plain
        /// Stored values stand for enumeration names: the raw column, the values of each name, and the values that each
        /// partial index covers.
        case words(raw: @Sendable (TableAliases) -> String, stored: [String: [ViewValue]], indexed: [[Int64]])
        /// A boolean with a condition that finds the true rows faster than testing each.
        case condition(@Sendable (TableAliases) -> String)
    }

    var joins: JoinedTables
    /// SQL of the value that the view shows.
    var expression: @Sendable (TableAliases) -> String
    var form: Form
    /// Whether the value never decreases as the key grows, so that sorting by it is sorting by key. Keys are issued in
    /// sequence, and group time never goes back.
    var followsKey: Bool

    private init(
        joins: JoinedTables,
        form: Form = .plain,
        followsKey: Bool = false,
        expression: @escaping @Sendable (TableAliases) -> String
    ) {
        self.joins = joins
        self.expression = expression
        self.form = form
        self.followsKey = followsKey
    }

    /// A column of the view's own table.
    static func own(_ name: String, followsKey: Bool = false) -> ViewColumn {
        ViewColumn(joins: [], followsKey: followsKey) { "\($0.own).\(name)" }
    }

    /// A column of the process instance that the row belongs to.
    static func instance(_ name: String) -> ViewColumn {
        ViewColumn(joins: .instance) { "\($0.instance).\(name)" }
    }

    /// A column of the definition of the process instance that the row belongs to.
    static func definition(_ name: String) -> ViewColumn {
        ViewColumn(joins: .definition) { "\($0.definition).\(name)" }
    }

    /// SQL over the view's own table.
    static func computed(_ expression: @escaping @Sendable (TableAliases) -> String) -> ViewColumn {
        ViewColumn(joins: [], expression: expression)
    }

    /// A boolean over the view's own table; `whenTrue` is a condition that a filter for true uses instead.
    static func boolean(
        _ expression: @escaping @Sendable (TableAliases) -> String,
        whenTrue: @escaping @Sendable (TableAliases) -> String
    ) -> ViewColumn {
        ViewColumn(joins: [], form: .condition(whenTrue), expression: expression)
    }

    /// The same for every row. `literal` is SQL.
    static func constant(_ literal: String) -> ViewColumn { ViewColumn(joins: []) { _ in literal } }

    /// A column of small numbers, each of which stands for an enumeration name. A name may have several numbers.
    static func words(_ column: String, _ words: [ViewWord], in table: Table) -> ViewColumn {
        let indexed: [[Int64]] = table.indexes.compactMap { index in
            guard case .isOneOf(column, let values)? = index.condition else { return nil }
            return values
        }
        return .words(words, indexed: indexed) { "\($0.own).\(column)" }
    }

    /// - Parameter raw: SQL that gives the numbers.
    static func words(
        _ words: [ViewWord],
        indexed: [[Int64]] = [],
        of raw: @escaping @Sendable (TableAliases) -> String
    ) -> ViewColumn {
        var stored: [String: [ViewValue]] = [:]
        var cases = ""
        for word in words {
            stored[word.word] = word.numbers.map { .integer($0) }
            for number in word.numbers { cases += " WHEN \(number) THEN '\(word.word)'" }
        }
        return .words(of: raw, stored: stored, cases: cases, indexed: indexed)
    }

    /// A column with the kind of an element as the model names it (`serviceTask`), shown in upper snake case; kinds
    /// that are not among the given ones are shown as UNKNOWN.
    static func kind(_ column: String, _ kinds: [String]) -> ViewColumn {
        var stored: [String: [ViewValue]] = [:]
        var cases = ""
        for kind in kinds {
            let word = KindName.shown(kind)
            stored[word] = [.text(kind)]
            cases += " WHEN '\(kind)' THEN '\(word)'"
        }
        return .words(of: { "\($0.own).\(column)" }, stored: stored, cases: cases + " ELSE 'UNKNOWN'")
    }

    private static func words(
        of raw: @escaping @Sendable (TableAliases) -> String,
        stored: [String: [ViewValue]],
        cases: String,
        indexed: [[Int64]] = []
    ) -> ViewColumn {
        ViewColumn(joins: [], form: .words(raw: raw, stored: stored, indexed: indexed)) {
            "CASE \(raw($0))\(cases) END"
        }
    }
}

/// Names of element kinds.
private enum KindName {
    /// Lower camel case as upper snake case.
    static func shown(_ kind: String) -> String {
        var word = ""
        for letter in kind {
            if letter.isUppercase { word += "_" }
            word += letter.uppercased()
        }
        return word
    }
}
