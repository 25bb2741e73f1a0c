import Glibc
import ProcessKit

/// A network namespace for each node, and one for clients. Packets between nodes are delayed; those of clients are not.
final class DelayedNetwork {
    let places: [NodePlace]
    /// Where the load generator is.
    let hub: NetworkNamespace
    /// Each way.
    let delayMilliseconds: Int
    /// What carries the packets between the nodes.
    let carrier: DelayingSwitch

    /// - Throws: if namespaces cannot be created, which requires root and the `ip` command.
    init(nodes: Int, delayMilliseconds: Int, in folder: TemporaryFolder) throws {
        let prefix = "twb\(getpid())"
        let hub = try NetworkNamespace("\(prefix)-hub")
        try hub.run("ip link set lo up")
        try hub.run("ip link add clients type bridge")
        try hub.run("ip addr add 10.213.1.254/24 dev clients")
        try hub.run("ip link set clients up")
        var places: [NodePlace] = []
        var devices: [Int32] = []
        do {
            for number in 1...nodes {
                let namespace = try NetworkNamespace("\(prefix)-\(number)")
                try namespace.run("ip link set lo up")
                devices.append(try namespace.within { try DelayingSwitch.openDevice("peers") })
                try namespace.run("ip addr add 10.213.0.\(number)/24 dev peers")
                try namespace.run("ip link set peers mtu 9000 up")
                try hub.run("ip link add node\(number) type veth peer name clients netns \(namespace.name)")
                try hub.run("ip link set node\(number) master clients up")
                try namespace.run("ip addr add 10.213.1.\(number)/24 dev clients")
                try namespace.run("ip link set clients up")
                places.append(
                    NodePlace(peerHost: "10.213.0.\(number)", clientHost: "10.213.1.\(number)", namespace: namespace)
                )
            }
        } catch {
            for device in devices { close(device) }
            throw error
        }
        self.hub = hub
        self.places = places
        self.delayMilliseconds = delayMilliseconds
        self.carrier = DelayingSwitch(devices, delayNanoseconds: UInt64(delayMilliseconds) * 1_000_000)
    }

    /// A network with the given delay between three nodes. If it cannot be created, returns nil and reports `id` as
    /// omitted.
    static func make(
        _ id: String,
        delay: Int,
        in folder: TemporaryFolder,
        _ report: inout Report
    ) throws -> DelayedNetwork? {
        let network: DelayedNetwork
        do {
            network = try DelayedNetwork(nodes: 3, delayMilliseconds: delay, in: folder)
        } catch {
            try Interruption.check()
            report.omit(id, "networks cannot be made here: \(error)")
            return nil
        }
        if let trip = try network.roundTrip(in: folder) {
            Progress.line("\(id): a round trip between two nodes takes \(Unit.milliseconds.text(trip))")
        }
        return network
    }

    deinit { self.carrier.stop() }

    /// The round trip between two nodes in milliseconds, as `ping` finds it; nil without `ping`.
    private func roundTrip(in folder: TemporaryFolder) throws -> Double? {
        guard SystemText.tool("ping") != nil else { return nil }
        let text = try CommandResult.require(
            ["ip", "netns", "exec", self.places[0].namespace?.name ?? "", "ping", "-c", "5", "-i", "0.2", "-q"]
                + [self.places[1].peerHost]
        ).output
        // rtt min/avg/max/mdev = 20.1/20.2/20.4/0.1 ms
        guard let equals = text.firstRange(of: "= ") else { return nil }
        return text[equals.upperBound...].split(separator: "/").dropFirst().first.flatMap { Double($0) }
    }
}
