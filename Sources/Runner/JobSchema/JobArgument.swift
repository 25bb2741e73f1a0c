package import JSON

/// One argument of a built-in job, or one member of an argument that is an object.
package struct JobArgument: Sendable {
    package indirect enum ValueType: Sendable {
        case any
        case text
        /// A text, a number or a boolean.
        case scalar
        case boolean
        case booleanOr([String])
        case integer(ClosedRange<Int>)
        /// A text like `PT10M` or `10m`, or milliseconds.
        case duration
        case words([String])
        /// A text that the runner evaluates as FEEL. A bundle's syntax is checked at deployment.
        case expression
        /// A text that is run as code, so a bundle may not place values in it.
        case script
        /// The text of a statement. A bundle must give it literally, and values as parameters.
        case sql
        /// The name of a connection. The runner fetches it, with its secrets, before the job runs.
        case connection
        case list(ValueType)
        /// An object with any names.
        case map(ValueType)
        case object([JobArgument])
    }

    /// A syntax in which the values that a bundle places with `${{ }}` have to be escaped.
    package enum Syntax: Sendable {
        case url
        case html
        /// The body of a request, which may be XML or JSON.
        case body
        /// The path of a file or object. In a list or an object, also the items and the members `path` and `file`.
        case path
        /// A program and its first arguments. Further ones are in the argument with this name.
        case commandLine(continuedIn: String)
        /// A Mustache template. It takes values from the argument `data`, so a bundle may not place any in it.
        case template
    }

    package let name: String
    package let type: ValueType
    /// One line of Markdown, for editors and the reference.
    package let summary: String
    package let defaultValue: JSONValue?
    /// Of the arguments with the same group, at least one must be given.
    package private(set) var group: String?
    /// The values of the argument `action` that accept this argument; empty for all.
    package private(set) var actions: [String] = []
    /// Further words that only compiled bundles use.
    package private(set) var internalWords: [String] = []
    /// Whether a bundle's words and members are checked at deployment. The runner always checks them.
    package private(set) var isCheckedAtDeployment = true
    /// False for one that is accepted without effect, and so is left out of the reference.
    package private(set) var hasEffect = true
    package private(set) var syntax: Syntax?
    /// The arguments that must be given with this one, and those that must not. These and `choices` repeat what the job
    /// checks in its own words, so that authors learn it while they type.
    package private(set) var companions: [String] = []
    package private(set) var rivals: [String] = []
    /// All texts that work; empty for any.
    package private(set) var choices: [String] = []

    package init(_ name: String, _ type: ValueType, _ summary: String, default defaultValue: JSONValue? = nil) {
        self.name = name
        self.type = type
        self.summary = summary
        self.defaultValue = defaultValue
    }

    package var required: JobArgument { oneOf(name) }

    /// For arguments that a release has deployed unchecked: such bundles must still deploy.
    package var checkedOnlyAtRunTime: JobArgument { changed { $0.isCheckedAtDeployment = false } }

    package var withoutEffect: JobArgument { changed { $0.hasEffect = false } }

    package func written(as syntax: Syntax) -> JobArgument { changed { $0.syntax = syntax } }

    package func oneOf(_ group: String) -> JobArgument { changed { $0.group = group } }

    package func needing(_ names: String...) -> JobArgument { changed { $0.companions = names } }

    package func excluding(_ names: String...) -> JobArgument { changed { $0.rivals = names } }

    package func choosing(from texts: [String]) -> JobArgument { changed { $0.choices = texts } }

    /// The type that a value has to have in order to work.
    package var narrowestType: ValueType { choices.isEmpty ? type : .words(choices) }

    /// An argument may be declared several times, for different actions.
    package func only(for actions: String...) -> JobArgument { changed { $0.actions = actions } }

    package func alsoInternally(_ words: String...) -> JobArgument { changed { $0.internalWords = words } }

    private func changed(_ change: (inout JobArgument) -> Void) -> JobArgument {
        var copy = self
        change(&copy)
        return copy
    }
}

extension [JobArgument] {
    /// Lists of names; at least one name of each list must be given.
    package var requirements: [[String]] {
        var groups: [String] = []
        for group in compactMap(\.group) where !groups.contains(group) { groups.append(group) }
        return groups.map { group in filter { $0.group == group }.map(\.name) }
    }
}
