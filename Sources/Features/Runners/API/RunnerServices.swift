package import Authentication
package import Gateway

/// What the routes for runners and connections need of a node.
package struct RunnerServices: Sendable {
    /// How long the logs of jobs are kept.
    package var logRetention = Duration.seconds(30 * 86_400)
    /// Nil for a node without a key.
    package var secrets: SecretBox?
    /// Tries a connection, given as the JSON that a runner would get.
    package var test: (@Sendable ([UInt8]) async -> (works: Bool, detail: String))?
    package var wholeLogs: (any JobLogGateway)?
    /// What the node's own runner adds to `/metrics`.
    package var metrics: (@Sendable () -> String)?

    package init() {}
}
