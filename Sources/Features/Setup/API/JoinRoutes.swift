import Authentication
import Basics
import ClusterCertificates
import Gateway
import HTTPAPI
import IdentityFeature
import Invitations
import Node
import StateMachine

/// Tokens for new nodes, and their use.
enum JoinRoutes {
    static let routes: [Route] = [
        Route(
            .POST,
            "/thalweg/v1/cluster/invitations",
            "Create a token with which nodes can join",
            needs: .administrator,
            audit: .cluster.action("CREATE"),
            takes: InvitationRequest.shape,
            gives: IssuedInvitation.shape,
            handler: invite
        ),
        Route(
            .POST,
            "/thalweg/v1/cluster/admissions",
            "Join with a token, as `thalweg cluster setup` does",
            needs: .open,
            audit: .cluster.action("CREATE"),
            takes: AdmissionRequest.shape,
            gives: .variables,
            note: "403 unless the token is valid",
            handler: admit
        ),
    ]

    private static func digest(_ parts: String...) -> String {
        Digest.hexadecimal(Digest.of(Array(parts.joined(separator: "\n").utf8)))
    }

    @Sendable
    private static func invite(_ call: Call) async throws -> Response {
        let body = try call.message(InvitationRequest.self, isRequired: false)
        let (nodes, seconds) = (body.nodes ?? 1, body.expiresInSeconds ?? Invite.longestSeconds)
        let keeper = try call.keeper()
        try call.requireFullLogin()
        let secret = SecretHash.randomText(bytes: 16)
        let user = call.access?.subject ?? ""
        var invite = Invite(
            secretDigest: digest(keeper.settings.clusterID, secret),
            nodes: Int32(nodes),
            seconds: seconds,
            by: user
        )
        invite.issuer = call.issuer
        // Without the idempotency key, since a repeated request has another secret.
        guard case .made(let key, _) = try await call.submitFurther(Command(invite)) else {
            throw Call.unexpectedAnswer(Invite.name)
        }
        call.note?.set(entity: "\(key)")
        call.note?.set(description: "invitation for \(nodes) nodes, valid for \(seconds) s")
        let host = keeper.settings.address.description.dropLast(":\(keeper.settings.address.port)".count)
        let port = await call.backend.status.clusterStatus().port
        let token = JoinToken(
            // Another certificate may lack the node's address, but has the name that this caller uses.
            url: keeper.hasOtherCertificate ? call.baseURL : "https://\(host):\(port)",
            secret: secret,
            authority: await keeper.keys.keyring.signer.certificate,
            hasOtherCertificate: keeper.hasOtherCertificate
        )
        return .message(
            IssuedInvitation(token: token.text, invitationKey: "\(key)", nodes: nodes, expiresInSeconds: seconds)
        )
    }

    /// Every step can be repeated.
    @Sendable
    private static func admit(_ call: Call) async throws -> Response {
        let newcomer = try Newcomer(call.message(AdmissionRequest.self))
        let keeper = try call.keeper()
        let clusterID = keeper.settings.clusterID
        let members = await call.backend.administration.members()
        guard !members.isEmpty, !members.contains(where: \.address.isEmpty) else {
            throw Problem(status: 503, title: "UNAVAILABLE", detail: "This node is still starting. Try again")
        }
        try await InvitationRoutes.checkIssuer(of: digest(clusterID, newcomer.secret), call)
        var command = AdmitNode(
            secretDigest: digest(clusterID, newcomer.secret),
            attemptDigest: digest(newcomer.attempt, newcomer.address),
            clusterID: clusterID,
            highestMember: Int64(members.map(\.node).max() ?? 0)
        )
        command.obstacle = newcomer.obstacle(among: members)
        let answer = try await call.submitAsNode(command)
        if case .rejected(let rejection) = answer { throw Call.rejected(rejection, AdmitNode.name) }
        guard let admitted = answer.as(Admitted.self) else { throw Call.unexpectedAnswer(AdmitNode.name) }
        let node = UInt64(admitted.nodeID)
        let replaced = newcomer.replaces.map { ", in place of node \($0)" }.joined()
        call.note?.set(actor: "invitation:\(admitted.invitationKey)")
        let description = "node \(node) at \(newcomer.address)\(replaced), invited by \(admitted.invitedBy)"
        // Last, since a removal describes itself too.
        defer { call.note?.set(description: description) }
        let status = await call.backend.status.clusterStatus()
        let groups = max(1, status.groups.count { $0.group != .cluster })
        let peer = try await keeper.options(forReplacing: newcomer.replaces, among: members)
        var warnings: [String] = []
        for lost in newcomer.replaces {
            let access = try await MachineAccess(of: lost, call)
            if !access.runnerTokens.isEmpty { warnings.append("The token of node \(lost)'s runner is revoked now.") }
            warnings += access.lasting.map {
                "The machine of node \(lost) still has \($0.description). If it may be in wrong hands: \($0.remedy)"
            }
        }
        try await enter(newcomer, as: node, among: members, call)
        var welcome = Welcome(
            nodeID: node,
            members: members.filter { !newcomer.replaces.contains($0.node) }.map { "\($0.node)=\($0.address)" },
            groups: groups,
            epoch: status.epoch,
            invitedBy: admitted.invitedBy,
            keys: await keeper.keys
        )
        welcome.peer = peer
        welcome.warnings = warnings
        if newcomer.hasRunner {
            let name = MachineToken.name(for: Welcome.runnerAccount, on: node)
            welcome.runnerToken = try await call.issueToken(for: Welcome.runnerAccount, named: name)
        }
        call.note?.set(entity: "\(node)")
        return try .keys(welcome)
    }

    /// Lost members leave first, since a dead voter among more voters only raises the quorum.
    private static func enter(
        _ newcomer: Newcomer,
        as node: UInt64,
        among members: [MemberStatus],
        _ call: Call
    ) async throws {
        let administration = call.backend.administration
        let timeout = call.limits.administrationTimeout
        for lost in newcomer.replaces {
            try await call.keeper().remove(lost, call) {
                guard let member = members.first(where: { $0.node == lost }) else { return }
                try check(
                    member.isConnected
                        ? .impossible(reason: Newcomer.stillConnected(lost))
                        : await administration.change(.remove(node: lost), timeout: timeout)
                )
            }
        }
        // An interrupted attempt may have added it to only some of the groups.
        if members.first(where: { $0.node == node })?.role ?? "none" == "none" {
            try check(await administration.change(.addLearner(node: node, address: newcomer.address), timeout: timeout))
        }
        if newcomer.isStandby {
            try check(await administration.changePlacement(.addStandby(NodeID(node)), timeout: timeout))
        }
    }

    private static func check(_ outcome: RequestOutcome) throws(Problem) {
        if case .tooEarly(let reason) = outcome { throw Problem(status: 503, title: "UNAVAILABLE", detail: reason) }
        guard case .rejected(let rejection) = try Call.answer(outcome) else { return }
        throw Problem(status: 409, title: "INVALID_STATE", detail: rejection.reason)
    }
}

/// What a machine that joins says of itself.
private struct Newcomer {
    let secret: String
    /// Drawn by the machine, and the same when it repeats its set-up.
    let attempt: String
    let address: String
    let replaces: [UInt64]
    let isStandby: Bool
    let hasRunner: Bool

    init(_ body: AdmissionRequest) throws {
        secret = body.secret
        attempt = body.attempt
        let text = body.address
        guard let parsed = NodeAddress(text), (try? HostName(parsed.host)) != nil else {
            throw Problem.invalid("'address' must be like 'host:9301' or '[::1]:9301', not \(Problem.quoted(text))")
        }
        address = parsed.description
        replaces = try body.replaces.map {
            guard let node = UInt64($0) else { throw Problem.invalid("\(Problem.quoted($0)) is not a node id") }
            return node
        }
        isStandby = body.isStandby
        hasRunner = body.hasRunner
    }

    static func stillConnected(_ node: UInt64) -> String {
        "Node \(node) is still connected. Check the id, or stop it first"
    }

    func obstacle(among members: [MemberStatus]) -> String? {
        for node in replaces {
            guard let member = members.first(where: { $0.node == node }) else {
                return "Node \(node) is not a member. Check the id with 'thalweg cluster members'"
            }
            if member.isConnected { return Self.stillConnected(node) }
            if member.isStandby, !isStandby {
                return "Node \(node) is a standby. Add --standby, or remove it with 'thalweg cluster remove \(node)'"
            }
        }
        return members.first { $0.address == address && !replaces.contains($0.node) }.map {
            "Node \($0.node) has the address \(address). If that node is lost, add --replace \($0.node)"
        }
    }
}
