package import CommandParsing

/// How an option of `serve` behaves beyond its own node, whether or not it is a setting. An option's *family* are the
/// options whose names have the same first word.
package enum OptionTrait: Equatable, Sendable {
    /// What must be equal, so that a node can stand in for another.
    package enum Comparison: CaseIterable, Sendable {
        case words
        /// The words within a site, and everywhere whether the option is given.
        case wordsInSite
        case presence
        case presenceInSite
        case presenceOnVoters
    }

    // MARK: New nodes. Set-up tells the operator of a peer's option that has none of these.

    /// A new node takes its peer's value.
    case inherited
    /// It concerns only one machine, or comes with the settings or the backup.
    case notInherited
    /// Its family works only with it, and is inherited as a whole or not at all.
    case leadsFamily
    /// Is not inherited with its family.
    case outsideFamily
    /// Is inherited only if it is a URL.
    case urlOrFile
    /// Opens a port for clients. A new node checks that it is free, and a trial restore takes another.
    case port
    /// Names a place outside the data folder, which a new node must reach. Its S3 variables begin like this.
    case store(variables: String)

    // MARK: Running nodes

    /// Nodes that `cluster setup` has made raise an alarm if they differ in it.
    case compared(Comparison)
    /// A change of it is tried on an outside service, and so may take longer.
    case namesService
    /// The same for its whole family.
    case familyNamesService

    // MARK: Backups

    /// The restored data decides it, or it concerns one process only.
    case unrecorded
    /// It names the original's machine.
    case notRestored
    case restoredInClusterOnly
    /// Its family leads to what only the original may write to, so that a trial restore goes without it.
    case droppedInTrial
    /// Is not dropped with its family.
    case keptInTrial
}

extension ArgumentHelp {
    /// The help of an option of `serve` that is no setting.
    package static func local(
        _ abstract: String,
        valueName: String? = nil,
        within range: ClosedRange<Int>? = nil,
        traits: [OptionTrait] = []
    ) -> ArgumentHelp {
        ArgumentHelp(abstract, valueName: valueName).within(range).with(traits)
    }

    /// The same help, for an option of `serve` with these traits.
    package func with(_ traits: [OptionTrait]) -> ArgumentHelp { traits.reduce(self) { $0.annotated($1) } }
}
