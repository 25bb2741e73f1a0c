package import CommandLineClient
import JSON
import Synchronization

extension Session {
    /// Has a node take a backup, and waits for it.
    package func takeBackup(on connection: ServerConnection, isAnew: Bool = false) async throws -> TakenBackup {
        let status = try await attemptBackup(on: connection, isAnew: isAnew)
        let failure = status.failure ?? ""
        guard failure.isEmpty, let item = status.items.last else {
            throw ClientFailure.refused("the backup failed: \(failure)")
        }
        var backup = TakenBackup()
        (backup.path, backup.time, backup.bytes) = ("\(status.directory)/\(item.name)", item.time, item.bytes)
        backup.missingObjects = status.missingObjects
        return backup
    }

    /// - Returns: the server's status once the attempt has ended.
    private func attemptBackup(on connection: ServerConnection, isAnew: Bool) async throws -> BackupStatusMessage {
        func send(_ method: APIRequest.Method) async throws -> BackupStatusMessage {
            var request = APIRequest(method: method, root: APIRequest.ownRoot, path: "/backups", subject: "the backup")
            var order = BackupOrder()
            order.isAnew = isAnew
            // Release 0.5.0 refuses the member.
            if isAnew, method == .post { request.body = .json(JSONValue(order)) }
            return try await connection.send(request).read(as: BackupStatusMessage.self)
        }
        let attempt = try await send(.post).requested
        let label = Mutex("backing up")
        return try await withProgress({ label.withLock { $0 } }) {
            while true {
                try await Task.sleep(for: .milliseconds(200))
                let status = try await send(.get)
                guard status.requested >= attempt else {
                    throw ClientFailure.refused("the server was restarted during the backup; repeat the command")
                }
                if status.finished >= attempt { return status }
                let trouble = status.archiveFailure.map { ". " + TerminalText.sanitized($0) } ?? ""
                label.withLock { $0 = "backing up, \(TerminalText.mebibytes(Int64(status.copiedBytes))) MiB\(trouble)" }
            }
        }
    }
}

extension TerminalText {
    /// Rounded up.
    package static func mebibytes(_ bytes: Int64) -> String { grouped((max(0, Int(bytes)) - 1) >> 20 + 1) }
}
