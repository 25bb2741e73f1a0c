package import Fleet
package import Gateway

/// What the console asks of a node beyond the engine. Other clients may ask the same.
package struct ConsoleServices: Sendable {
    /// How this cluster stands on every page; nil leaves it to the console.
    package var name: String?
    package var colour: ClusterColour?
    /// Where browsers reach the nodes of this cluster: a page goes on at another one when its own is lost.
    package var addresses: [Origin] = []
    package var changes: (any ChangeGateway)?
    /// Nil for a node that may reach no other cluster.
    package var fleet: FleetBook?
    package var inspection: (any InspectionGateway)?
    let seats = StreamSeats()
    let beat = StreamBeat()

    package init() {}
}
