import ProcessKit

/// An existing cluster that the drill did not start. It is changed only through its API.
final class ForeignNetwork: DrillNetwork {
    private let addresses: [HTTPAddress]

    init(_ addresses: [HTTPAddress]) { self.addresses = addresses }

    var summary: String { "a running cluster: \(self.addresses.map { $0.description }.joined(separator: ", "))" }
    func commandPrefix(_ node: Int) -> [String] { [] }
    func clientAddress(_ node: Int) -> HTTPAddress { self.addresses[node] }
    func peerAddress(_ node: Int) -> String { "" }
    func peerListenAddress(_ node: Int) -> String? { nil }
    func certificateHosts(_ node: Int) -> [String] { [] }
    func node(_ node: Int, runsAs process: Int32) {}
    func close() {}

    func set(_ condition: LinkCondition, from: Int, to: Int) throws {
        throw DrillFailure("Links can be disturbed only in a cluster that the drill starts")
    }

    func measure(from: Int, to: Int) throws -> LinkMeasurement {
        throw DrillFailure("Links can be measured only in a cluster that the drill starts")
    }
}
