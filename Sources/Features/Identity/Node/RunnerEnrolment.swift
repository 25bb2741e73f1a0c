import Authentication
import Basics
import Gateway
import Glibc
import HTTPAPI
import Identity
import Node
import StateMachine
import System

/// Registers the token that the package has given to this machine's runner. The package cannot do that itself: it must
/// leave the data folder empty, since the machine may yet join a cluster.
struct RunnerEnrolment: Sendable {
    let node: ThalwegNode
    let logger: Logger

    func run() async {
        let path = RunnerAccount.tokenFile(beside: node.folder.path)
        guard let token = DataFolder.readText(path) else { return }
        guard let id = token.wholeMatch(of: /thw_([0-9a-f]{16})_[0-9a-f]{64}/)?.1 else {
            return logger.error("the runner's token is malformed; delete the file", metadata: ["path": "\(path)"])
        }
        let isRegistered = await waitUntil(pause: .milliseconds(250)) { await register(token, id: String(id)) }
        guard isRegistered else { return }
        unlink(path)
        logger.notice("registered the token of this machine's runner")
    }

    /// False if it must be repeated.
    private func register(_ token: String, id: String) async -> Bool {
        let identities = node.services.required((any IdentityGateway).self)
        guard let registry = await identities.inForce(isStrict: true) else { return false }
        guard registry.token(id) == nil else { return true }
        guard let hash = await SecretChecker().hash(token: token) else { return false }
        let account = EntityID.runnerAccount
        // An account that is in use keeps the permissions that it was given.
        if !registry.tokens.contains(where: { $0.username == account.name }) {
            let memberships = [EntityID(.role, "worker"), EntityID(.tenant, defaultTenantID)]
            var changes = [ChangeIdentity.create(EntityRecord(account))]
            changes += memberships.map { .assign(MemberRecord(account, of: $0)) }
            changes += RunnerAccount.grants.map { .grant(AuthorizationRecord(account, $0.type, "*", $0.permissions)) }
            for change in changes { guard await submit(change) else { return false } }
        }
        var record = TokenRecord(id, of: account.name, secretHash: hash, at: SystemClock.now)
        record.title = RunnerAccount.tokenNamePrefix + "\(await node.status.clusterStatus().nodeID)"
        guard await submit(.issue(record, passwordHash: [])) else { return false }
        _ = await identities.spread()
        return identities.lastKnown.token(id) != nil
    }

    /// Whether it was executed. What an earlier attempt has made is rejected.
    private func submit(_ change: ChangeIdentity) async -> Bool {
        if case .answered = await node.commands.submit(Command(change), options: RequestOptions()) { return true }
        return false
    }
}
