import Basics
import CommandParsing

/// Guesses what a mistyped word was meant to be.
package enum Spelling {
    /// A message about the first argument that should name a command and does not; nil if there is none.
    static func unknownCommand(in arguments: [String], of root: any ParsableCommand.Type) -> String? {
        var (command, path) = (root, [root.commandName])
        for word in arguments.prefix(while: { !$0.hasPrefix("-") && $0 != "help" }) {
            let children = command.configuration.subcommands
            if let child = children.first(where: { $0.commandName == word || $0.configuration.aliases.contains(word) })
            {
                command = child
                path.append(word)
                continue
            }
            let shown = children.filter { $0.configuration.shouldDisplay }
            // "promote" is a command of "cluster".
            let nested = shown.flatMap { parent in
                parent.configuration.subcommands.filter { $0.commandName == word }.map { _ in
                    "\(parent.commandName) \(word)"
                }
            }
            let hint =
                nested.count == 1
                ? "Did you mean '\(nested[0])'?" : NearestWord.hint(for: word, among: shown.map { $0.commandName })
            // The word may be an argument of the default subcommand.
            guard !children.isEmpty, hint != nil || command.configuration.defaultSubcommand == nil else { return nil }
            let name = path.joined(separator: " ")
            return "'\(name)' has no command '\(TerminalText.sanitized(word))'. \(hint ?? "See '\(name) --help'.")"
        }
        return nil
    }
}
