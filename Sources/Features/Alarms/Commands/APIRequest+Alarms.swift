import CommandLineClient
import JSON

extension APIRequest {
    static let nodes = read("/nodes", subject: "the nodes")
    static let alarmHistory = read("/alarms/history", subject: "the history of alarms")

    static func alarms(withCleared: Bool) -> APIRequest { read("/alarms?all=\(withCleared)", subject: "the alarms") }

    /// Waits longer than the slowest channel may take for a test.
    static func alarms(_ action: String, _ fields: JSONFields, subject: String) -> APIRequest {
        APIRequest(
            method: .post,
            root: ownRoot,
            path: "/alarms/\(action)",
            body: .json(fields.value),
            timeout: .seconds(70),
            subject: subject
        )
    }

    /// These are served from memory, so a slow response means that the node is in trouble.
    private static func read(_ path: String, subject: String) -> APIRequest {
        APIRequest(method: .get, root: ownRoot, path: path, timeout: .seconds(10), subject: subject)
    }
}
