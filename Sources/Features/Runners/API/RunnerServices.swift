/// What the routes for runners and connections need of a server.
package struct RunnerServices: Sendable {
    /// How long the logs of jobs are kept.
    package var logRetention = Duration.seconds(30 * 86_400)
    /// Tries a connection, given as the JSON that a runner would get.
    package var test: (@Sendable ([UInt8]) async -> (works: Bool, detail: String))?

    package init() {}
}
