import Authentication
import Basics
import ClusterAdminFeature
import FeatureKit
import Gateway
import HTTPAPI
import Identity
import IdentityFeature
import Node
import StateMachine

/// What the machine of a node can do with the tokens and keys that it holds.
struct MachineAccess {
    static let route = Route(
        .GET,
        "/thalweg/v1/cluster/members/{nodeId}/access",
        "List the tokens and keys on a node's machine, and how to make each worthless",
        needs: .cluster(.updateSystem),
        gives: MachineAccessList.shape,
        note: "`revokedByRemoval` has the ids of its runner's tokens, and `items` what outlasts a removal"
    ) { call in
        guard let node = UInt64(call.parameter), node > 0 else {
            throw Problem.invalid("\(Problem.quoted(call.parameter)) is not a node id")
        }
        let access = try await MachineAccess(of: node, call)
        var list = MachineAccessList()
        list.revokedByRemoval = access.runnerTokens
        list.items = access.lasting.map { LastingAccess($0.kind, $0.description, remedy: $0.remedy) }
        return .message(list)
    }

    let runnerTokens: [String]
    /// What outlasts the node's removal. The administrator's token is among it, because the caller may be using it.
    private(set) var lasting: [(kind: String, description: String, remedy: String)] = []

    init(of node: UInt64, _ call: Call) async throws {
        let keeper = call.services[KeyKeeper.self]
        let tokens = keeper == nil ? [] : try await Self.tokens(of: node, call)
        runnerTokens = tokens.filter { $0.username == Welcome.runnerAccount }.map(\.tokenID)
        for token in tokens where token.username != Welcome.runnerAccount {
            let remedy = "thalweg tokens revoke \(token.tokenID)"
            lasting.append(("token", "the token '\(token.title ?? "")' of the user '\(token.username)'", remedy))
        }
        lasting.append(
            keeper == nil
                ? ("certificate", "a node's certificate", "replace the CA: see docs/reference/certificates.md")
                : ("ca", "the key of the cluster's CA", "thalweg cluster replace-ca")
        )
        if call.services[SecretBox.self] != nil {
            let remedy = "thalweg cluster rotate-secrets-key, then change the credentials at their services"
            lasting.append(("secrets-key", "the secrets key, and so all stored credentials", remedy))
        }
        if await keeper?.keys.backupKeys.isEmpty == false {
            lasting.append(("backup-key", "the backup key", "add a new one: see docs/guides/backup.md"))
        }
        let remedy = "erase its disk, or change the passwords and its other credentials, such as those for S3"
        lasting.append(("data", "a copy of the data, with the hashes of all passwords", remedy))
    }

    private static func tokens(of node: UInt64, _ call: Call) async throws -> [TokenRecord] {
        var hosts: [UInt64: String] = [:]
        for member in await call.backend.administration.members() {
            hosts[member.node] = NodeAddress(member.address)?.host
        }
        return try await call.identityRegistry().tokens.filter {
            MachineToken.node(ofName: $0.title ?? "", user: $0.username, hosts: hosts) == node
        }
    }
}

extension KeyKeeper: RemovalFollowUp {
    nonisolated func remove(_ node: UInt64, _ call: Call, by removal: () async throws -> Void) async throws {
        // First, while the node's address is known.
        let tokens = try await MachineAccess(of: node, call).runnerTokens
        guard !tokens.isEmpty else { return try await removal() }
        // A node that has removed itself can change nothing more. Without a majority, the removal will be refused.
        let others = await call.backend.administration.members().filter { $0.node != node && $0.role == "voter" }
        let revokesFirst = node == settings.nodeID && 2 * others.count(where: \.isConnected) > others.count
        if !revokesFirst { try await removal() }
        do {
            try await call.revokeTokens(tokens)
        } catch  where !revokesFirst {
            let detail = "Node \(node) is removed, but its runner's token is not revoked yet. Repeat it on another node"
            throw Problem(status: 503, title: "UNAVAILABLE", detail: detail)
        }
        call.note?.set(description: "revoked its runner's token \(tokens.joined(separator: ", "))")
        if revokesFirst { try await removal() }
    }
}
