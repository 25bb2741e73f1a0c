import Glibc
import JSON
import ProcessKit

/// A cluster of servers on this machine, made with the commands that operators use.
final class ThalwegCluster {
    /// The group that process instances belong to.
    static let group = 1
    private static let readyLimitSeconds = 60.0

    /// One node, running or not.
    final class Node {
        let number: Int
        let place: NodePlace
        let data: String
        let certificates: String
        let peerPort: UInt16
        let logPath: String
        fileprivate(set) var server: ServerProcess?
        fileprivate var isEncrypted = false
        fileprivate var token: String?
        /// Options of `serve` for this node alone.
        fileprivate var options: [String] = []

        fileprivate init(_ number: Int, _ place: NodePlace, peerPort: UInt16, folder: String) {
            self.number = number
            self.place = place
            self.data = "\(folder)/data\(number)"
            self.certificates = "\(folder)/certificates\(number)"
            self.peerPort = peerPort
            self.logPath = "\(folder)/node\(number).log"
        }

        var peerAddress: String { "\(self.place.peerHost):\(self.peerPort)" }

        /// Where clients reach it; nil while it does not run.
        var endpoint: Endpoint? {
            self.server.map {
                Endpoint(host: self.place.clientHost, port: $0.port, isEncrypted: self.isEncrypted, token: self.token)
            }
        }

        /// A node's status for an instance group; nil while it does not respond.
        func status(group number: Int = ThalwegCluster.group) throws -> GroupStatus? {
            // A node that has just started may not know the token yet.
            guard let endpoint = self.endpoint, let client = try? SequentialClient(endpoint),
                let answer = try? client.json(client.requests.get("/thalweg/v1/cluster/status"))
            else { return nil }
            for value in answer.objectValue?["groups"]?.arrayValue ?? [] {
                guard let group = value.objectValue, group["group"]?.int64Value == Int64(number),
                    let commitIndex = group["commitIndex"]?.int64Value,
                    let appliedIndex = group["appliedIndex"]?.int64Value
                else { continue }
                return GroupStatus(
                    leader: group["leader"]?.int64Value.map { Int($0) },
                    commitIndex: Int(commitIndex),
                    appliedIndex: Int(appliedIndex),
                    hasReplica: group["role"]?.stringValue != "none"
                )
            }
            throw BenchError("Expected the status of group \(number) of node \(self.number), but got \(answer)")
        }

        /// The values of some metrics, each named with its labels.
        func metrics(_ names: [String]) throws -> [Double] {
            guard let endpoint = self.endpoint else { throw BenchError("Node \(self.number) does not run") }
            let client = try SequentialClient(endpoint)
            let (_, lines) = try client.exchange(client.requests.get("/metrics")) { body in
                body.split(separator: UInt8(ascii: "\n")).map { String(decoding: $0, as: UTF8.self) }
            }
            return try names.map { name in
                let text = lines.first { $0.hasPrefix(name + " ") }?.dropFirst(name.count + 1)
                guard let value = text.flatMap({ Double($0) }) else {
                    throw BenchError("Expected '\(name)' among the metrics, but it is not there")
                }
                return value
            }
        }
    }

    /// A node's status for one group.
    struct GroupStatus {
        var leader: Int?
        var commitIndex: Int
        var appliedIndex: Int
        /// A node without a replica knows the leader, but its indexes do not advance.
        var hasReplica: Bool
    }

    private let servers: ServerLauncher
    /// Additional options for starting nodes.
    private var serveOptions: [String]
    private let path: String
    private(set) var nodes: [Node] = []

    /// Makes certificates and data folders for one node at each place, and starts them.
    /// - Parameters:
    ///   - groups: of instances.
    ///   - firstOptions: of `serve`, for the first node alone.
    ///   - isSecured: clients use TLS and a token; for places on loopback.
    init(
        _ servers: ServerLauncher,
        at places: [NodePlace],
        groups: Int = 1,
        options: [String] = [],
        firstOptions: [String] = [],
        isSecured: Bool = false
    ) throws {
        self.serveOptions = options
        self.servers = servers
        self.path = servers.newPath("cluster")
        try Files.makeFolder(self.path)
        let ports = try FreePorts.find(places.count)
        self.nodes = zip(places, ports).enumerated().map { offset, node in
            Node(offset + 1, node.0, peerPort: node.1, folder: self.path)
        }
        self.nodes[0].options = firstOptions
        try self.launcher.createAuthority()
        let members = self.nodes.map { "\($0.number)=\($0.peerAddress)" }
        for node in self.nodes {
            node.isEncrypted = isSecured
            try self.launcher.certify(node: node.number, hosts: [node.place.peerHost], into: node.certificates)
            try self.launcher.format(node.data, certificates: node.certificates, members: members, groups: groups)
        }
        for node in self.nodes { try self.start(node) }
        if isSecured { try self.logIn() }
        try self.waitUntilLevel()
    }

    deinit { self.stop() }

    private var launcher: ClusterLauncher {
        ClusterLauncher(executable: self.servers.executable, authority: "\(self.path)/authority")
    }

    /// Creates an administrator, whose token all clients then use.
    private func logIn() throws {
        try self.wait(until: { try self.nodes.allSatisfy { try self.isReady($0) } })
        let root = try self.servers.makeAdministrator(at: self.endpoints[0], certificates: self.nodes[0].certificates)
        let token = try self.servers.token(root)
        for node in self.nodes { node.token = token }
        // Another node may learn of the token a moment later.
        try self.wait(until: { self.nodes.allSatisfy { (try? $0.status()) != nil } })
    }

    // MARK: Nodes

    /// Starts a node and waits until it listens.
    func start(_ node: Node) throws {
        var arguments = ["serve", "--data", node.data, "--host", node.place.clientHost, "--port", "0"]
        if node.place.namespace != nil { arguments.append("--insecure") }
        if node.isEncrypted { arguments += ServerLauncher.securityOptions(certificates: node.certificates) }
        arguments += self.serveOptions + node.options
        node.server = try node.place.within {
            try ServerProcess(self.servers.wrapper + [self.servers.executable] + arguments, logPath: node.logPath)
        }
    }

    /// Shuts a node down gracefully.
    func stop(_ node: Node) {
        node.server?.stop()
        node.server = nil
    }

    /// Reaps a node that was sent SIGKILL.
    func reap(_ node: Node) {
        node.server?.process.kill()
        node.server = nil
    }

    /// Stops all nodes, followers first to avoid an election.
    func stop() {
        let leader = try? self.leader().number
        for node in self.nodes where node.number != leader { self.stop(node) }
        for node in self.nodes { self.stop(node) }
    }

    /// Restarts all nodes with other options, and waits until they have caught up.
    func restart(with options: [String]) throws {
        self.stop()
        self.serveOptions = options
        for node in self.nodes { try self.start(node) }
        try self.waitUntilLevel()
    }

    /// Formats the folder of a further node and asks the cluster to take it; it is not started.
    func join(at place: NodePlace) throws -> Node {
        let port = try FreePorts.find(1)[0]
        let node = Node(self.nodes.count + 1, place, peerPort: port, folder: self.path)
        try self.launcher.certify(node: node.number, hosts: [place.peerHost], into: node.certificates)
        let endpoint = try self.leaderEndpoint()
        try self.launcher.run([
            "cluster", "join", "--data", node.data, "--certs", node.certificates, "--address", node.peerAddress,
            "--server", "http://\(endpoint.host):\(endpoint.port)",
        ])
        self.nodes.append(node)
        return node
    }

    var runningNodes: [Node] { self.nodes.filter { $0.server != nil } }
    var endpoints: [Endpoint] { self.nodes.compactMap(\.endpoint) }
    var processIDs: [pid_t] { self.nodes.compactMap { $0.server?.processID } }

    // MARK: Status

    /// A node's status for the instance group; nil while it does not respond.
    func status(of node: Node) throws -> GroupStatus? { try node.status() }

    /// The node that leads the group of process instances.
    /// - Throws: when there is none.
    func leader() throws -> Node {
        for node in self.runningNodes {
            guard let number = try self.status(of: node)?.leader else { continue }
            if let leader = self.runningNodes.first(where: { $0.number == number }) { return leader }
        }
        throw BenchError("Expected a node that leads group \(Self.group), but found none")
    }

    /// Where the leader's HTTP port is.
    func leaderEndpoint() throws -> Endpoint {
        guard let endpoint = try self.leader().endpoint else {
            throw BenchError("Expected a leader, but it has ended")
        }
        return endpoint
    }

    /// Whether all running nodes name the same running leader and no replica is more than `lag` entries behind it.
    func isLevel(lag: Int = 0, group: Int = ThalwegCluster.group) throws -> Bool {
        let found = try self.runningNodes.map { try $0.status(group: group) }
        let statuses = found.compactMap { $0 }
        guard statuses.count == found.count, let leader = statuses.first?.leader,
            statuses.allSatisfy({ $0.leader == leader }), self.runningNodes.contains(where: { $0.number == leader }),
            let most = statuses.map(\.commitIndex).max(),
            let least = statuses.filter(\.hasReplica).map(\.appliedIndex).min()
        else { return false }
        return most - least <= lag
    }

    /// Waits until all running nodes have caught up and report that they are ready.
    func waitUntilLevel(
        lag: Int = 0,
        group: Int = ThalwegCluster.group,
        meanwhile: () throws -> Void = { try pause(seconds: 0.01) }
    ) throws {
        try self.wait(
            until: {
                try self.isLevel(lag: lag, group: group) && self.runningNodes.allSatisfy { try self.isReady($0) }
            },
            meanwhile: meanwhile
        )
    }

    private func wait(until isDone: () throws -> Bool, meanwhile: () throws -> Void = { try pause(seconds: 0.01) })
        throws
    {
        let limit = Self.readyLimitSeconds * self.servers.slowdown
        let end = monotonicNanoseconds() + .nanoseconds(seconds: limit)
        while try !isDone() {
            guard monotonicNanoseconds() < end else {
                let log = self.nodes.map { "node \($0.number): " + (Files.text($0.logPath) ?? "").suffix(1_000) }
                throw BenchError(
                    "Expected a healthy cluster within \(limit) s, but got none\n"
                        + log.joined(separator: "\n")
                )
            }
            try meanwhile()
        }
    }

    private func isReady(_ node: Node) throws -> Bool {
        guard let endpoint = node.endpoint, let client = try? SequentialClient(endpoint) else { return false }
        return try client.exchange(client.requests.get("/thalweg/v1/ready")) { _ in }.0 == 200
    }

    /// The sum of a node's metric over some groups.
    func counter(_ metric: String, of node: Node, groups: ClosedRange<Int> = group...group) throws -> Int {
        Int(try node.metrics(groups.map { "\(metric){group=\"\($0)\"}" }).reduce(0, +))
    }

    /// Deploys a model through the leader and waits until every node has it.
    /// - Returns: the key of the definition.
    func deploy(_ model: Model) throws -> String {
        let key = try model.deploy(SequentialClient(self.leaderEndpoint()))
        try self.waitUntilLevel()
        return key
    }
}
