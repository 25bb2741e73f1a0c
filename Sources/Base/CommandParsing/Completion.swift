/// What may stand in place of the last word of a command line. The shells' scripts ask for it with ``flag``.
///
/// The answer's first line is `files`, `directories` or `words`. After `files`, each line is an extension. After
/// `words`, each line is a word, a tab and a description. The shell picks those that fit what was typed.
struct Completion {
    static let flag = "--complete-words"

    private let command: CommandPath
    private let parameters: [Parameter]
    private let current: String
    /// Whether the word follows a command's name directly, where a subcommand may stand.
    private let isFirst: Bool
    private var usedNames: Set<String> = []
    private var valueCount = 0
    private var areOptionsOver = false
    /// The option whose value comes next.
    private var openOption: Parameter?

    /// - Parameter words: The words after the program's name, up to the cursor. The last may be empty.
    init(of words: ArraySlice<String>, root: CommandPath) {
        var earlier = words.dropLast()
        var command = root.following(&earlier)
        let isHelp = command.isHelp
        if isHelp { command = root.following(&earlier) }
        self.command = command
        self.current = words.last ?? ""
        self.isFirst = earlier.isEmpty
        self.parameters = isHelp ? [] : (command.defaultChild ?? command).type.parameters + command.standardFlags
        for word in earlier { pass(word) }
    }

    private mutating func pass(_ word: String) {
        if openOption != nil {
            openOption = nil
        } else if !areOptionsOver, let option = OptionWord(word) {
            areOptionsOver = word == "--"
            usedNames.insert(option.name)
            if option.value == nil { openOption = self.option(named: option.name) }
        } else {
            valueCount += 1
        }
    }

    private func option(named name: String) -> Parameter? {
        parameters.first { $0.kind == .option && $0.names.contains(name) }
    }

    var text: String {
        if let openOption { return Self.text(of: openOption.completion) }
        if !areOptionsOver, current.hasPrefix("-") {
            guard let word = OptionWord(current), word.value != nil else { return Self.text(ofWords: options) }
            return Self.text(of: option(named: word.name)?.completion)
        }
        if isFirst, !subcommands.isEmpty { return Self.text(ofWords: subcommands) }
        let positionals = parameters.filter { $0.kind == .positional }
        let positional = positionals.dropFirst(valueCount).first ?? positionals.last { $0.declaration.isRepeating }
        guard positional == nil, !areOptionsOver else { return Self.text(of: positional?.completion) }
        return Self.text(ofWords: options)
    }

    private var subcommands: [(word: String, description: String)] {
        let all = command.children + [command.child(named: HelpCommand.commandName)].compactMap { $0 }
        return all.filter(\.configuration.shouldDisplay).map { ($0.name, $0.configuration.abstract) }
    }

    private var options: [(word: String, description: String)] {
        parameters.filter { $0.isShown && ($0.declaration.isRepeating || usedNames.isDisjoint(with: $0.names)) }
            .flatMap { parameter in parameter.names.map { ($0, parameter.abstract) } }
    }

    private static func text(of kind: CompletionKind?) -> String {
        switch kind {
        case .file(let extensions): (["files"] + extensions).joined(separator: "\n")
        case .directory: "directories"
        case .list(let values): text(ofWords: values.map { ($0, "") })
        case nil: text(ofWords: [])
        }
    }

    private static func text(ofWords words: [(word: String, description: String)]) -> String {
        let lines = words.map {
            "\($0.word)\t\($0.description.split(whereSeparator: \.isWhitespace).joined(separator: " "))"
        }
        return (["words"] + lines).joined(separator: "\n")
    }
}
