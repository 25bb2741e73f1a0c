/// How the console presents this cluster.
package struct ConsoleSettings: Sendable {
    /// Shown on every page; nil leaves it to the console.
    package var name: String?
    package var colour: String?
    /// The origins at which browsers reach this cluster's nodes. A page fails over to one when its own node is lost.
    package var addresses: [String] = []

    package init() {}
}
