package import CommandLineClient
package import JSON
import ProcessKit
import Synchronization

extension Session {
    /// Has a node take a backup, and waits for it.
    ///
    /// - Returns: its path, time, bytes and missingObjects.
    package func takeBackup(on connection: ServerConnection, isAnew: Bool = false) async throws -> JSONValue {
        let status = try await attemptBackup(on: connection, isAnew: isAnew)
        guard status.text("failure").isEmpty, let backup = status.member("items")?.arrayValue?.last else {
            throw ClientFailure.refused("the backup failed: \(status.text("failure"))")
        }
        return JSONValue(members: [
            "path": .string("\(status.text("directory"))/\(backup.text("name"))"), "time": backup["time"],
            "bytes": backup["bytes"], "missingObjects": .array(status["missingObjects"].arrayValue ?? []),
        ])
    }

    /// - Returns: the server's status once the attempt has ended.
    private func attemptBackup(on connection: ServerConnection, isAnew: Bool) async throws -> JSONValue {
        func send(_ method: APIRequest.Method) async throws -> JSONValue {
            var request = APIRequest(method: method, root: APIRequest.ownRoot, path: "/backups", subject: "the backup")
            if isAnew, method == .post { request.body = .json(JSONValue(members: ["anew": .bool(true)])) }
            return try await connection.send(request)
        }
        let attempt = try await send(.post)["requested"].int64Value ?? 0
        let label = Mutex("backing up")
        return try await withProgress({ label.withLock { $0 } }) {
            while true {
                try await Task.sleep(for: .milliseconds(200))
                let status = try await send(.get)
                guard status["requested"].int64Value ?? 0 >= attempt else {
                    throw ClientFailure.refused("the server was restarted during the backup; repeat the command")
                }
                if status["finished"].int64Value ?? 0 >= attempt { return status }
                let trouble = status["archiveFailure"].stringValue.map { ". " + TerminalText.sanitized($0) } ?? ""
                label.withLock { $0 = "backing up, \(status.mebibytes("copiedBytes")) MiB\(trouble)" }
            }
        }
    }
}

extension JSONValue {
    /// A member that counts bytes, rounded up.
    package func mebibytes(_ name: String) -> String {
        TerminalText.grouped((max(0, member(name)?.integerValue ?? 0) - 1) >> 20 + 1)
    }
}
