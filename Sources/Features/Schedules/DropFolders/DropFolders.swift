import Foundation
package import Gateway
package import Objects
import Schedules
import StateMachine
import Synchronization
package import System

/// Stores a file as a new object, once however often it is called, and returns the path of that version.
package typealias ObjectStoring =
    @Sendable (_ descriptor: Int32, _ size: Int64, _ name: ObjectName) async throws -> String

/// The folders of all schedules that take files, below one root on this node.
package struct DropFolders: Sendable {
    private static let pageSize = 1_000

    private let root: String
    private let commands: any CommandGateway
    private let queries: any QueryGateway
    private let logger: Logger
    /// For triggers with a `collection`.
    package var store: ObjectStoring?

    /// - Parameter root: an absolute path: instances are told where their files are.
    package init(root: String, commands: any CommandGateway, queries: any QueryGateway, logger: Logger) {
        (self.root, self.commands, self.queries, self.logger) = (root, commands, queries, logger)
    }

    /// Runs a watch for each of them until its task is cancelled. Nothing waits for a watch to end, because a network
    /// folder can hang for ever; work that a watch leaves half done is resumed later.
    ///
    /// - Parameter isHeld: whether the folders must be left alone now.
    package func run(unless isHeld: () -> Bool = { false }) async {
        var watches: [FolderPoller.Subject: Task<Void, Never>] = [:]
        let writers = Writers()
        // The schedules that take no files any more, but may have claimed some, and whether that is certain.
        var ended: [ScheduleAddress: Bool] = [:]
        let found = Leftovers(below: root)
        await every(.seconds(1)) {
            guard let current = isHeld() ? [] : await subjects() else { return }
            for schedule in found.take() { ended[schedule] = ended[schedule] ?? false }
            for subject in watches.keys where subject.trigger != nil { ended[subject.schedule] = true }
            for subject in current { ended[subject.schedule] = nil }
            let wanted = isHeld() ? [] : current + ended.keys.map { FolderPoller.Subject(schedule: $0) }
            for subject in Set(watches.keys).subtracting(wanted) { watches.removeValue(forKey: subject)?.cancel() }
            for subject in wanted where watches[subject] == nil {
                let isOwn = ended[subject.schedule] ?? true
                watches[subject] = Task {
                    var watch = FolderPoller(subject, root: root, writers: writers, commands: commands, logger: logger)
                    watch.store = store
                    watch.isOwn = isOwn
                    await watch.run()
                }
            }
        }
        for watch in watches.values { watch.cancel() }
    }

    /// As the state was last saved: asking the leader would have it save every second. Nil if it cannot be read now.
    private func subjects() async -> [FolderPoller.Subject]? {
        let view = View.schedule
        let filter = SearchFilter.compare(field: view.position("source"), .equal, values: [.text(FileTrigger.source)])
        var rows: [ViewRow] = []
        do {
            try await queries.forEachPage(of: view, where: filter, size: Self.pageSize, consistency: .stale) {
                rows += $0
            }
        } catch {
            return nil
        }
        return rows.compactMap { row in
            func text(_ name: String) -> String {
                if case .text(let text) = row.values[view.position(name)] { text } else { "" }
            }
            let schedule = ScheduleAddress(text("name"), tenantID: text("tenantId"))
            return FileTrigger(definition: Array(text("definition").utf8))
                .map { FolderPoller.Subject(schedule: schedule, trigger: $0, isPaused: text("state") == "PAUSED") }
        }
    }
}

/// Finds the files that were claimed before this node started. It does so aside, because a network folder can hang.
private final class Leftovers: Sendable {
    private let found = Mutex<[ScheduleAddress]>([])

    init(below root: String) {
        Thread.detachNewThread { [self] in
            let schedules = DropFolder.withClaims(below: root)
            found.withLock { $0 = schedules }
        }
    }

    func take() -> [ScheduleAddress] { found.withLock { exchange(&$0, with: []) } }
}
