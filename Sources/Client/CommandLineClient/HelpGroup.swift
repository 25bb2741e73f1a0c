package import CommandParsing

/// The headings under which `thalweg --help` lists commands, in their order.
package enum HelpGroup: String, CaseIterable, Sendable {
    case processes = "Processes"
    case jobs = "Jobs"
    case data = "Data"
    case cluster = "Cluster"
    case security = "Security"
}

/// Top-level commands by their heading in `thalweg --help`.
package typealias Subcommands = [HelpGroup: [any ParsableCommand.Type]]
