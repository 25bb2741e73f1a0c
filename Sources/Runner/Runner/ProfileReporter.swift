import Basics
import CommandLineClient
import JSON
import JobKit
import ProcessKit
import Synchronization

/// Tells the cluster which jobs this runner takes and which disks it has (`docs/internals/runners.md`).
final class ProfileReporter: Sendable {
    private struct State {
        var marks: [String: DiskMark] = [:]
        /// The marks that were compared with the cluster's stamps, by folder.
        var checked: [String: String] = [:]
        /// The ids that folders have only because they are copies, and that this runner may not replace.
        var copied: [String: String] = [:]
        /// As last reported, by folder.
        var stamps: [String: DiskStamp] = [:]
        var types: [String]
        var isPaused = false
        /// The address that the cluster knows.
        var reported: String?
    }

    /// In seconds. A folder that hangs must not keep the runner from other jobs, or from stopping.
    private static let patience = 10.0

    private let connection: ServerConnection
    private let host = SystemInfo.hostName()
    private let arguments: [String]
    private let folders: [(tenant: String?, path: String)]
    private let witness: DiskWitness
    private let state: Mutex<State>

    /// Marks the folders, so it blocks.
    init(_ settings: RunnerSettings, connection: ServerConnection) {
        self.connection = connection
        arguments = settings.arguments
        folders = RunnerSettings.entries(settings.folders).map {
            ($0.tenant, AllowedFolders.plain($0.value))
        }
        witness = DiskWitness(host: host, arguments: arguments, connection: connection)
        state = Mutex(State(types: settings.kinds.flatMap(settings.jobTypes(of:))))
        readMarks(in: folders.map(\.path))
    }

    /// The same for all processes with these options and disks on this machine.
    var address: String { state.withLock { address(of: $0) } }

    /// Nil until the cluster routes jobs by it.
    var reportedAddress: String? { state.withLock { $0.reported } }

    func setPaused(_ isPaused: Bool) { state.withLock { $0.isPaused = isPaused } }

    func set(_ type: String, isTaken: Bool) {
        state.withLock { $0.types = $0.types.filter { $0 != type } + (isTaken ? [type] : []) }
    }

    /// Looks again whether these folders are on the same disks, which may have been unmounted or emptied.
    func currentAddress(checking paths: [String]) async throws -> String {
        if let path = try await onOwnThread({ self.readMarks(in: paths) }).first {
            throw JobFailure("UNAVAILABLE", "the folder \(quoted(path)) does not respond")
        }
        if reportedAddress != address { try await report() }
        return address
    }

    func report(isEnding: Bool = false) async throws {
        try await separateCopies()
        let current = state.withLock { $0 }
        let stamps = try await onOwnThread { [witness] in
            current.marks.keys.reduce(into: [String: DiskStamp]()) { stamps, path in
                let found = Share.ask(path, seconds: Self.patience) {
                    witness.currentStamp(in: path, isEnding: isEnding)
                }
                stamps[path] = found ?? current.stamps[path]
            }
        }
        state.withLock { $0.stamps = stamps }
        let disks = folders.map { folder in
            var disk = JSONFields(texts: [
                "tenantId": folder.tenant, "folder": folder.path, "id": current.marks[folder.path]?.id,
                "stamp": stamps[folder.path]?.name,
            ])
            disk["since"] = current.marks[folder.path].map { .integer($0.since) }
            return disk.value
        }
        var body = JSONFields(texts: ["tenantId": connection.tenant])
        body["isEnding"] = .bool(isEnding)
        body["profile"] = JSONValue(members: [
            "address": .string(address(of: current)), "host": .string(host), "disks": .array(disks),
            "types": .array(current.types.sorted().map { .string($0) }), "isPaused": .bool(current.isPaused),
        ])
        var request = APIRequest(
            .post,
            "runners",
            "profile",
            root: APIRequest.ownRoot,
            body: body,
            about: "the runner's profile"
        )
        request.timeout = .seconds(5)
        request.isForAllTenants = true
        switch try await connection.exchange(request).status {
        case 200..<300: state.withLock { $0.reported = address(of: current) }
        case let status: throw JobFailure("UNAVAILABLE", "the cluster has refused this runner's profile with \(status)")
        }
    }

    private func separateCopies() async throws {
        let unchecked = state.withLock { state in state.marks.filter { state.checked[$0.key] != $0.value.id } }
        for (path, mark) in unchecked {
            if try await witness.isCopy(path, of: mark.id) {
                Console.note("\(TerminalText.sanitized(path)) is a copy of disk \(mark.id), and counts as a new disk")
                state.withLock { $0.copied[path] = mark.id }
                try await onOwnThread {
                    try? mark.replace(in: path)
                    self.readMarks(in: [path])
                }
            }
            state.withLock { $0.checked[path] = mark.id }
        }
    }

    /// - Returns: the folders that do not respond. They keep their marks.
    @discardableResult
    private func readMarks(in paths: [String]) -> [String] {
        Set(paths).sorted().filter { path in
            let isRead = Share.ask(path, seconds: Self.patience) { [self] in
                let mark = DiskMark(in: path, former: state.withLock { $0.marks[path] })
                state.withLock { $0.marks[path] = mark?.id == $0.copied[path] ? nil : mark }
                return true
            }
            return isRead == nil
        }
    }

    private func address(of state: State) -> String {
        let parts = [host] + arguments + folders.map { state.marks[$0.path]?.id ?? "" }
        return String(Digest.hexadecimal(Digest.of(Array(parts.joined(separator: "\0").utf8))).prefix(16))
    }
}
