/// The words of options, by their long names without dashes. A flag's word is `true` or `false`.
package typealias OptionWords = [String: [String]]

/// Arguments whose options may also come from elsewhere, so that the command line cannot be validated by itself.
/// They decide themselves when to call ``ParsableArguments/checkRanges(where:)``.
package protocol LayeredArguments: ParsableArguments {
    /// Called instead of `validate()`, with what the command line has. Use ``ParsableArguments/filled(with:)``.
    static func completing(_ given: OptionWords) throws -> Self
}

/// What an option or flag declares, for code that gets values from elsewhere than a command line.
package struct OptionSummary: Sendable {
    /// As in ``OptionWords``.
    package let name: String
    package let abstract: String
    package let valueName: String
    package let isFlag: Bool
    package let isRepeating: Bool
    package let defaultText: String?
    package let completion: CompletionKind?
    /// See ``ArgumentHelp/annotated(_:)``.
    package let annotations: [any Sendable]
}

extension Parameter {
    /// Nil for an argument, and for the `--no-` form of a flag.
    var wordsName: String? { flagValue ? preferredName.map { String($0.drop { $0 == "-" }) } : nil }
}

extension ParsableArguments {
    /// The options and flags of this type and its groups, in order.
    package static var optionSummaries: [OptionSummary] {
        parameters.compactMap { parameter in
            parameter.wordsName.map { name in
                OptionSummary(
                    name: name,
                    abstract: parameter.abstract,
                    valueName: parameter.valueName,
                    isFlag: parameter.kind == .flag,
                    isRepeating: parameter.declaration.isRepeating,
                    defaultText: parameter.declaration.defaultText,
                    completion: parameter.completion,
                    annotations: parameter.declaration.help.annotations
                )
            }
        }
    }

    /// Fills and validates a type that has no required parameters.
    ///
    /// - Throws: ``ValidationError``, or whatever `validate()` throws.
    package static func filled(with words: OptionWords) throws -> Self {
        var values = Self()
        let parameters = Parameter.all(of: values)
        let names = parameters.map(\.wordsName)
        for (name, words) in words.sorted(by: { $0.key < $1.key }) {
            guard let place = names.firstIndex(of: name) else { throw ValidationError("Unknown option '--\(name)'.") }
            for (index, word) in words.enumerated() where try !parameters[place].declaration.store(word, index == 0) {
                throw ValidationError("The value '\(word)' is invalid for '--\(name)'.")
            }
        }
        try values.validateWithGroups()
        return values
    }
}
