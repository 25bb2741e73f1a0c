import JSON
import StateMachine

/// Starts a run for each file in a folder of another server: `file` with a `connection`.
struct RemoteFileTrigger: WatchedTrigger {
    static let kind = FileTrigger.kind
    static let properties = WatchAccess.properties + FileTrigger.properties + ["path", "moveTo"]
    static let cause = RunCause.file
    static let connectionTypes = ["sftp", "ftps", "webdav", "smb"]

    let access: WatchAccess
    let subject: String
    let collection: String?
    private let files: FileTrigger

    init(_ own: Properties) throws(Rejection) {
        access = try WatchAccess(own)
        files = try FileTrigger(own)
        subject = try own.place("path") ?? "."
        collection = files.collection ?? "files"
        guard try own.place("moveTo") != subject else { throw own.mismatch("moveTo", "another folder") }
    }

    static func outsideEffects(of run: RunRecord, details: JSONObject) -> [String] {
        let place = details["remotePath"]?.stringValue.map { ", now at '\($0)' on its server" } ?? ""
        return ["took the file '\(details["name"]?.stringValue ?? run.runID)'\(place)"]
    }

    /// The watcher's id is the file's hash, a slash and its name.
    func identity(ofEvent id: String) -> String { files.ignoresNames ? String(id.prefix(64)) : id }

    func fileName(ofEvent id: String) -> String? { String(id.unicodeScalars.dropFirst(65)) }
}
