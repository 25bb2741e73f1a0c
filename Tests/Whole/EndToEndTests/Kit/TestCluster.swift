import Foundation
import Glibc
import JSON
import ProcessKit

/// Nodes that are started and stopped one by one, each a process of its own with certificates and a data folder.
/// All goes with the test.
final class TestCluster: Sendable {
    let folder: String
    /// By node, from 1 on.
    private let servers: [TestServer]
    private let members: [String]
    /// Of instances.
    private let groups: Int

    private init(_ places: [Int: String], groups: Int, founders: Int, spares: Int) throws {
        self.groups = groups
        folder = try Locations.temporaryFolder()
        members = try (1...founders).map { (node: Int) throws -> String in
            let port = try ReservedPort.next()
            return "\(node)=127.0.0.1:\(port)"
        }
        servers = try (1...founders + spares).map { [folder] in
            try TestServer(data: places[$0] ?? "\(folder)/data\($0)")
        }
    }

    /// Runs `body` with formatted founders that are not started yet. When it fails, the logs' ends are printed.
    ///
    /// - Parameters:
    ///   - places: data folders of nodes that have to be at a certain place.
    ///   - groups: how many keep instances.
    ///   - spares: further servers, without certificate or data folder.
    static func with(
        data places: [Int: String] = [:],
        groups: Int = 1,
        founders: Int = 3,
        spares: Int = 0,
        _ body: (TestCluster) async throws -> Void
    ) async throws {
        let cluster = try TestCluster(places, groups: groups, founders: founders, spares: spares)
        var failure: (any Error)?
        do {
            try await onOwnThread { try cluster.launcher.createAuthority() }
            for node in 1...founders {
                try await cluster.issue(node)
                try await cluster.format(node)
            }
            try await body(cluster)
        } catch {
            failure = error
            for (index, server) in cluster.servers.enumerated() {
                let tail = server.log.split(separator: "\n", omittingEmptySubsequences: false).suffix(25)
                print("--- node \(index + 1)\n" + tail.joined(separator: "\n") + "\n---")
            }
        }
        for server in cluster.servers { try await server.dispose() }
        try? FileManager.default.removeItem(atPath: cluster.folder)
        if let failure { throw failure }
    }

    subscript(node: Int) -> TestServer { servers[node - 1] }

    // MARK: Commands

    private var launcher: ClusterLauncher { ClusterLauncher(executable: Locations.binary, authority: "\(folder)/ca") }

    @discardableResult
    func command(_ arguments: [String]) async throws -> CommandResult {
        let result = try await run([Locations.binary] + arguments)
        guard result.ending == .exited(0) else {
            throw Failure("Expected success of \(arguments.joined(separator: " ")), but got \(result)")
        }
        return result
    }

    /// Makes the certificate of a node, in `certs<node>`.
    func issue(_ node: Int) async throws {
        try await onOwnThread { [self] in
            try launcher.certify(node: node, hosts: ["127.0.0.1"], into: "\(folder)/certs\(node)")
        }
    }

    /// Formats a founder's data folder.
    func format(_ node: Int) async throws {
        try await onOwnThread { [self] in
            try launcher.format(
                self[node].data,
                certificates: "\(folder)/certs\(node)",
                members: members,
                groups: groups
            )
        }
    }

    /// Asks a node something with the client.
    func client(_ arguments: [String], node: Int) async throws -> CommandResult {
        try await run([Locations.binary] + arguments + ["--server", self[node].url])
    }

    // MARK: Running

    /// Starts nodes and waits until each of them listens, and all are well.
    func start(_ nodes: Int..., options: (_ node: Int) -> [String] = { _ in [] }) async throws {
        for node in nodes { try await onOwnThread { [own = options(node)] in try self[node].launch(own) } }
        for node in nodes { try await untilHealthy(node) }
    }

    func status(_ node: Int) async throws -> JSONValue {
        let result = try await client(["cluster", "status", "--json"], node: node)
        return (try? JSONParser.parse(Array(result.output.utf8))) ?? .null
    }

    /// Waits until a node sees all members and a leader of each group.
    func untilHealthy(_ node: Int) async throws {
        _ = try await eventually("a healthy cluster seen by node \(node)") {
            try await status(node)["verdict"].stringValue == "healthy" ? true : nil
        }
    }

    /// The node that leads group 1, once one of them says that it does.
    func leader() async throws -> Int {
        try await eventually("a leader") {
            for node in 1...servers.count {
                let groups = try? await self[node].call(.get("/thalweg/v1/cluster/status"))["groups"].arrayValue
                if groups?.first(where: { $0.integer("group") == 1 })?.integer("leader") == Int64(node) { return node }
            }
            return nil
        }
    }

    func untilLogged(_ node: Int, _ words: String...) async throws {
        _ = try await eventually("a line of node \(node) with \(words)") {
            self[node].log.split(separator: "\n").contains { line in words.allSatisfy { line.contains($0) } }
                ? true : nil
        }
    }
}
