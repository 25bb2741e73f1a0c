/// What the declarations of `serve` say about recording and restoring its options. Each set has the names, without
/// dashes, of the options with the `OptionTrait` of its name.
package struct OptionRoles: Sendable {
    /// The options that name files or folders.
    package var paths: Set<String> = []
    /// In the order in which a trial finds others for them.
    package var ports: [String] = []
    package var unrecorded: Set<String> = []
    package var notRestored: Set<String> = []
    package var restoredInClusterOnly: Set<String> = []
    package var droppedInTrial: Set<String> = []
    package var keptInTrial: Set<String> = []

    package init() {}

    /// The first word of an option's name.
    package static func family(of name: String) -> Substring { name.prefix { $0 != "-" } }

    /// Whether an option leads to what only the original may write to, so that a trial goes without it.
    package func isOriginals(_ name: String) -> Bool {
        self.droppedInTrial.contains { Self.family(of: $0) == Self.family(of: name) }
            && !self.keptInTrial.contains(name)
    }
}

extension Set<String> {
    /// Whether a word of a command line is one of these names, with its dashes.
    func names(_ word: String) -> Bool { word.hasPrefix("--") && self.contains(String(word.dropFirst(2))) }
}
