import Alarms
import AlarmsFeature
import Basics
import Gateway
import HTTPAPI
import InstanceRecords
import Node
import Objects
import Records
import Runners
import StateMachine
import Synchronization
import System

/// On the leader of group 1, deletes the files, bindings and locks of runs that have ended, and raises the alarms
/// about runners. Those runs may be in other groups, so group 1 cannot do this by itself.
final class RunFileKeeper: NodeService {
    private static let pageSize = 500
    private static let interval = Duration.seconds(10)
    /// It pauses for at least this multiple of a round's time, however many runs are open.
    private static let restFactor = 50

    let restarts = RunnerRestarts()
    private let node: NodeContext
    private let health = Mutex<(any HealthGateway)?>(nil)

    init(_ node: NodeContext) { self.node = node }

    func connect(to services: Services) { health.withLock { $0 = services[(any HealthGateway).self] } }

    func run() async {
        var reported: [Finding] = []
        var due = ContinuousClock.now + Self.interval
        await every(.seconds(2), sleepsFirst: true) {
            let start = ContinuousClock.now
            // An upgrade ends this finding, which must not outlast it.
            guard start >= due || reported.contains(where: { $0.isOf(.runnerOutdated) }) else {
                return
            }
            let isLeader = node.groups.views.contains { $0.group == ObjectUpkeep.home && $0.view.isLeader }
            do {
                let found = isLeader ? try await movedHomes() + runnerFindings() : []
                let health = health.withLock { $0 }
                for finding in reported where !found.contains(finding) { health?.report(nil, by: finding.id) }
                for finding in found { health?.report(finding, by: finding.id) }
                reported = found
                if isLeader, start >= due { try await deleteLeftovers() }
            } catch {
                node.logger.debug("the files of runs cannot be checked now", metadata: ["error": "\(error)"])
            }
            if start >= due { due = .now + min(max(Self.interval, (.now - start) * Self.restFactor), .seconds(300)) }
        }
    }

    private func movedHomes() async throws -> [Finding] {
        let view = View.folderBinding
        let isMoved = SearchFilter.compare(field: view.position("movedAt"), .exists, values: [.integer(1)])
        let moved = try await rows(of: view, .all([view.equals("runKey", .integer(0)), isMoved]))
        guard let row = moved.first else { return [] }
        let text =
            "The folder '\(row.text("folder", of: view))' on \(row.text("formerHost", of: view)) was lost. "
            + "New runs use that of \(row.text("host", of: view)), which may lack files of earlier runs. "
            + "Moved homes: \(moved.count)."
        return [AlarmKind.homeMoved.finding(.warning, "runners", text)]
    }

    private func runnerFindings() async throws -> [Finding] {
        let view = View.runner
        let isHeard = SearchFilter.compare(
            field: view.position("seenAt"),
            .greater,
            values: [.integer(node.clock.date.rawValue - 90_000)]
        )
        let all = try await rows(of: view, isHeard).map { row in
            (name: row.text("name", of: view), runner: ListedRunner(Array(row.text("settings", of: view).utf8)))
        }
        return outdatedRunners(all)
    }

    private func outdatedRunners(_ all: [(name: String, runner: ListedRunner)]) -> [Finding] {
        let version = node.configuration.version
        let nodes = health.withLock { $0 }?.picture.nodes ?? []
        // Runners are upgraded after the nodes.
        guard nodes.allSatisfy({ $0.heartbeat?.version ?? version == version }) else { return [] }
        let old = all.compactMap { item in
            item.runner.release(before: version).map { "\(item.name) runs release \($0)" }
        }
        guard let first = old.first else { return [] }
        let text = "\(first), but the nodes run \(version). Outdated runners: \(old.count)."
        return [AlarmKind.runnerOutdated.finding(.warning, "runners", text)]
    }

    private func deleteLeftovers() async throws {
        let ofRuns = SearchFilter.compare(field: View.folderBinding.position("runKey"), .greater, values: [.integer(0)])
        try await delete(.folderBinding, ofRuns, by: { UnbindFolders(Self.keys($0, of: .folderBinding)) }) {
            $0.integer("runKey", of: .folderBinding)
        }
        try await delete(.lock, .all([]), by: { ReleaseLocks($0.map(LockRecord.holder(in:))) }) {
            $0.integer("holderInstanceKey", of: .lock)
        }
        let isWork = View.collection.equals("name", .text(WorkFiles.collection))
        try await node.queries.forEachPage(of: .collection, where: isWork, size: Self.pageSize, consistency: .stale) {
            page in
            for collection in page where collection.integer("objectCount", of: .collection) != 0 {
                let files = SearchFilter.all([
                    View.object.equals("tenantId", .text(collection.text("tenantId", of: .collection))),
                    View.object.equals("collection", .text(WorkFiles.collection)),
                ])
                try await delete(.object, files, by: { DeleteWorkFiles(Self.keys($0, of: .object)) }) {
                    WorkFiles.run(ofObject: $0.text("name", of: .object))?.rawValue
                }
            }
        }
    }

    private func delete(
        _ view: View,
        _ filter: SearchFilter,
        by command: ([ViewRow]) -> some CommandKind,
        run: (ViewRow) -> Int64?
    ) async throws {
        try await node.queries.forEachPage(of: view, where: filter, size: Self.pageSize, consistency: .stale) { page in
            var ended = Set(page.compactMap(run))
            // Only the second answer is certain, and it makes groups save their states.
            for consistency in [ReadConsistency.stale, .linearizable] where !ended.isEmpty {
                let running = try await rows(
                    of: .processInstance,
                    .running(among: ended.map { .integer($0) }),
                    consistency
                )
                ended.subtract(running.compactMap { $0.integer("processInstanceKey", of: .processInstance) })
            }
            let left = page.filter { run($0).map(ended.contains) ?? false }
            if !left.isEmpty { _ = await node.commands.submit(Command(command(left)), options: RequestOptions()) }
        }
    }

    private static func keys(_ rows: [ViewRow], of view: View) -> [Key] {
        rows.compactMap { $0.integer(view.fields[0].name, of: view) }.map { Key($0) }
    }

    private func rows(of view: View, _ filter: SearchFilter, _ consistency: ReadConsistency = .stale) async throws
        -> [ViewRow]
    {
        var rows: [ViewRow] = []
        try await node.queries.forEachPage(of: view, where: filter, size: 1_000, consistency: consistency) {
            rows += $0
        }
        return rows
    }
}
