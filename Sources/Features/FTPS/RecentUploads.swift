import Shares
import Synchronization

/// The latest uploads of the open sessions. An account that may only upload sees these in listings, because some
/// clients look there to verify an upload, and send the file again if it is missing. They may use another connection
/// for that.
///
/// A session's uploads are forgotten when it ends: a client would skip a new file of the same name and size.
final class RecentUploads: Sendable {
    private static let limit = 16

    private let bySession = Mutex<[ObjectIdentifier: (subject: String?, paths: [SharePath])]>([:])

    func add(_ path: SharePath, by subject: String?, in session: FTPSession) {
        let id = ObjectIdentifier(session)
        bySession.withLock { $0[id] = (subject, ($0[id]?.paths ?? []).suffix(Self.limit - 1) + [path]) }
    }

    func forget(_ session: FTPSession) {
        let id = ObjectIdentifier(session)
        bySession.withLock { $0[id] = nil }
    }

    func paths(in folder: SharePath, by subject: String?) -> [SharePath] {
        let all = bySession.withLock { $0.values.filter { $0.subject == subject }.flatMap(\.paths) }
        let named = all.filter { $0.parent.names == folder.names }.map { ($0.name, $0) }
        return Dictionary(named) { $1 }.values.sorted { $0.name < $1.name }
    }
}
