import Basics
import Gateway
import HTTPAPI
import JSON
import Node
import StateMachine

/// Taking a backup and watching it. A request carries no path: only the server's options say where it writes.
enum BackupRoutes {
    static let path = "/thalweg/v1/backups"
    private static let statusShape: Shape = [
        "directory": .text, "requested started finished copiedBytes": .integer,
        "keyId failure archiveFailure verifiedBackup verificationFailure": .text.orNull,
        "archivedUntil verifiedUntil verifiedAt": .date.orNull, "restoreMilliseconds": .integer.orNull,
        "missingObjects": [.text], "items": [["name": .text, "time": .date, "bytes": .integer]],
        "areGone": .boolean, "otherHistories": [["backup": .text, "until": .date]],
    ]

    static let routes: [Route] = [
        Route(
            .POST,
            path,
            "Have this node take a backup",
            needs: .cluster(Permission("BACKUP", "CREATE")),
            audit: .cluster.action("CREATE"),
            takes: ["anew?": .boolean],
            gives: statusShape,
            note: "409 without `--backup-dir`, or while the node is held",
            handler: request
        ),
        Route(
            .GET,
            path,
            "List this node's backups",
            needs: .cluster(Permission("BACKUP", "READ")),
            gives: statusShape,
            handler: show
        ),
        Route(
            .POST,
            path + "/keep-history",
            "Give up the other histories that backups or the lake have",
            needs: .administrator,
            audit: .cluster.action("UPDATE"),
            takes: [:],
            gives: ["abandoned failures": [.text]],
            handler: keepHistory
        ),
    ]

    @Sendable
    private static func keepHistory(_ call: Call) async throws -> Response {
        _ = try call.object(isRequired: false)
        guard let histories = call.services[HistoryService.self] else { throw Problem.unsupported("Keeping a history") }
        let (abandoned, failures) = await histories.keepOwn()
        var writer = JSONWriter()
        writer.beginObject()
        writer.array("abandoned", abandoned) { writer, path in writer.string(path) }
        writer.array("failures", failures) { writer, text in writer.string(text) }
        writer.endObject()
        return .json(writer)
    }

    @Sendable
    private static func request(_ call: Call) async throws -> Response {
        let isAnew = try call.object(isRequired: false).bool("anew") ?? false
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
        var writer = JSONWriter()
        writer.beginObject()
        writer.member("directory", status.directory)
        writer.optionalMember("keyId", status.keyID)
        writer.member("requested", status.requested)
        writer.member("started", status.started)
        writer.member("finished", status.finished)
        writer.member("copiedBytes", status.copiedBytes)
        writer.array("missingObjects", status.omitted) { writer, name in writer.string(name) }
        writer.optionalMember("failure", status.failure)
        writer.optionalMember("archivedUntil", status.archivedUntil.map { DateTime.text($0.rawValue) })
        writer.optionalMember("archiveFailure", status.archiveFailure)
        writer.optionalMember("verifiedBackup", status.verification?.backup)
        writer.optionalMember("verifiedUntil", status.verification.map { DateTime.text($0.until.rawValue) })
        writer.optionalMember("verifiedAt", status.verification.map { DateTime.text($0.time.rawValue) })
        writer.key("restoreMilliseconds")
        if let duration = status.verification?.milliseconds { writer.int(duration) } else { writer.null() }
        writer.optionalMember("verificationFailure", status.verificationFailure)
        writer.member("areGone", status.areGone)
        writer.objects("otherHistories", status.otherHistories) { writer, other in
            writer.member("backup", other.backup)
            writer.member("until", DateTime.text(other.until.rawValue))
        }
        writer.key("items")
        writer.beginArray()
        for backup in status.backups {
            writer.beginObject()
            writer.member("name", backup.name)
            writer.member("time", DateTime.text(backup.time.rawValue))
            writer.member("bytes", backup.byteCount)
            writer.endObject()
        }
        writer.endArray()
        writer.endObject()
        return .json(writer)
    }
}
