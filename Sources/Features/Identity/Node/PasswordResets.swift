import Foundation
import Gateway
import HTTPAPI
import Identity
import Node
import StateMachine
import System

/// Carries out what `thalweg admin reset-password` leaves in the data folder.
struct PasswordResets: Sendable {
    let node: ThalwegNode
    let logger: Logger

    func run() async {
        let path = "\(node.folder.path)/\(PasswordReset.fileName)"
        // Nobody waits for a request from before the start, which may have come with a copy of the folder.
        unlink(path)
        await every(.seconds(1), sleepsFirst: true) {
            let bytes = try? await offload { () -> [UInt8]? in
                guard let bytes = try DataFolder.readFile(path, limit: 1 << 16), unlink(path) == 0 else { return nil }
                return bytes
            }
            guard let bytes, let request = try? JSONDecoder().decode(PasswordReset.self, from: Data(bytes)) else {
                return
            }
            let result = request.id + (await failure(of: request).map { " " + $0 } ?? "")
            try? await offload { [folder = node.folder.path] in
                try DataFolder.writeDurably(result, to: PasswordReset.resultName, in: folder)
            }
        }
    }

    /// Nil if the password is set.
    private func failure(of request: PasswordReset) async -> String? {
        let identities = node.services.required((any IdentityGateway).self)
        guard let registry = await identities.inForce(isStrict: true) else {
            return "the node has no contact with a majority; start the other nodes first"
        }
        let administrators = registry.entities.filter {
            $0.entity.kind == .user && registry.closure(of: [$0.entity]).contains(ReadyRoles.admin)
        }
        guard var user = administrators.first(where: { $0.entity.name == request.username }) else {
            let names = administrators.map(\.entity.name).joined(separator: ", ")
            return names.isEmpty
                ? "there is no administrator yet; create one with 'thalweg admin init'"
                : "'\(request.username)' is not a local administrator; choose one of \(names)"
        }
        user.passwordHash = request.passwordHash
        let outcome = await node.commands.submit(Command(ChangeIdentity.update(user)), options: RequestOptions())
        await audit(request.username, isConfirmed: outcome == .done)
        guard outcome == .done else { return "the cluster has not confirmed it (\(outcome)); repeat the command" }
        logger.warning(
            "an administrator's password was reset on this machine",
            metadata: ["user": "\(request.username)"]
        )
        _ = await identities.spread()
        return nil
    }

    private func audit(_ username: String, isConfirmed: Bool) async {
        var entry = AuditRecord.blank
        entry.trail = .administration
        entry.time = SystemClock.now
        entry.actorID = "node:\(await node.status.clusterStatus().nodeID)"
        entry.actorType = "CLIENT"
        entry.source = "local"
        entry.operation = "RESET PASSWORD"
        entry.operationType = "UPDATE"
        entry.entityType = "USER"
        entry.category = "ADMIN"
        entry.entityKey = username
        entry.result = isConfirmed ? "SUCCESS" : "FAIL"
        entry.status = isConfirmed ? 204 : 504
        let writer = AuditWriter(commands: node.commands, logger: logger)
        writer.add(entry, isFolded: false)
        await writer.settle()
    }
}
