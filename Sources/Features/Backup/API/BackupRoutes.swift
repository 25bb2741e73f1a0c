import Basics
import ClusterAdminFeature
import Gateway
import HTTPAPI
import Node
import StateMachine

/// Taking a backup and watching it. A request carries no path: only the server's options say where it writes.
enum BackupRoutes {
    static let path = "/thalweg/v1/backups"

    static let routes: [Route] = [
        Route(
            .POST,
            path,
            "Have this node take a backup",
            needs: .cluster(Permission("BACKUP", "CREATE")),
            audit: .cluster.action("CREATE"),
            takes: BackupOrder.shape,
            gives: BackupStatusMessage.shape,
            note: "409 without `--backup-dir`, or while the node is held",
            handler: request
        ),
        Route(
            .GET,
            path,
            "List this node's backups",
            needs: .cluster(Permission("BACKUP", "READ")),
            gives: BackupStatusMessage.shape,
            handler: show
        ),
        Route(
            .POST,
            path + "/keep-history",
            "Give up the other histories that backups or the lake have",
            needs: .administrator,
            audit: .cluster.action("UPDATE"),
            takes: [:],
            gives: AbandonedHistories.shape,
            handler: keepHistory
        ),
    ]

    @Sendable
    private static func keepHistory(_ call: Call) async throws -> Response {
        _ = try call.object(isRequired: false)
        guard let histories = call.services[HistoryService.self] else { throw Problem.unsupported("Keeping a history") }
        let (abandoned, failures) = await histories.keepOwn()
        return .message(AbandonedHistories(abandoned: abandoned, failures: failures))
    }

    @Sendable
    private static func request(_ call: Call) async throws -> Response {
        let isAnew = try call.message(BackupOrder.self, isRequired: false).isAnew
        if let reason = await call.services[HoldService.self]?.hold.obstacle() {
            throw Problem(status: 409, title: "INVALID_STATE", detail: reason)
        }
        await call.backend.administration.requestBackup(isAnew: isAnew)
        return try await show(call)
    }

    @Sendable
    private static func show(_ call: Call) async throws -> Response {
        guard let status = await call.backend.administration.backupStatus() else {
            throw Problem(
                status: 409,
                title: "INVALID_STATE",
                detail: "This server takes no backups. Run 'thalweg backup enable', or start it with --backup-dir"
            )
        }
        var message = BackupStatusMessage()
        (message.directory, message.keyID) = (status.directory, status.keyID)
        (message.requested, message.started, message.finished) = (status.requested, status.started, status.finished)
        message.copiedBytes = status.copiedBytes
        message.missingObjects = status.omitted
        message.failure = status.failure
        message.archivedUntil = status.archivedUntil?.rawValue
        message.archiveFailure = status.archiveFailure
        message.verifiedBackup = status.verification?.backup
        message.verifiedUntil = status.verification?.until.rawValue
        message.verifiedAt = status.verification?.time.rawValue
        message.restoreMilliseconds = status.verification?.milliseconds
        message.verificationFailure = status.verificationFailure
        message.areGone = status.areGone
        message.otherHistories = status.otherHistories.map { OtherHistoryItem($0.backup, until: $0.until.rawValue) }
        message.items = status.backups.map {
            BackupItem($0.name, time: DateTime.text($0.time.rawValue), bytes: $0.byteCount)
        }
        return .message(message)
    }
}
