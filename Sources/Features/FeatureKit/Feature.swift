package import CommandLineClient
package import CommandParsing
package import HTTPAPI
package import Node

/// What a feature adds to the product. Every part is optional, and is computed only when needed: a server builds no
/// subcommands, and the client no routes. `NodeFeature` has the module, the node service and what restores need.
package protocol Feature: NodeFeature {
    /// Top-level commands of `thalweg`.
    var commands: Subcommands { get }

    /// Its options of `serve`. Its node service finds them by their type in `NodeConfiguration.options`.
    var options: [OptionSection] { get }

    /// Operations of the HTTP API.
    var routes: [Route] { get }

    /// Which rows of its views a caller may see.
    var viewRules: [ViewRule] { get }
}

extension Feature {
    package var commands: Subcommands { [:] }
    package var options: [OptionSection] { [] }
    package var routes: [Route] { [] }
    package var viewRules: [ViewRule] { [] }
}

extension [any Feature] {
    /// What a server with these features serves.
    package var apiContent: APIContent {
        APIContent(routes: flatMap(\.routes), viewRules: flatMap(\.viewRules))
    }
}
