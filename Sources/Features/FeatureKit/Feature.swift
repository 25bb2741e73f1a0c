package import StateMachine

/// What a feature adds to the product. Every part is optional, and is computed only when needed: a server builds no
/// subcommands, and the client no routes.
package protocol Feature: Sendable {
    /// Replicated records, events and commands.
    var module: Module? { get }
}

extension Feature {
    package var module: Module? { nil }
}
