import Basics
import Gateway
import IdentityFeature
import JSON
package import Node
import ObjectsFeature
import ProcessesFeature
import Schedules
import StateMachine
import Synchronization
import System

extension SchedulesFeature {
    package func nodeService(on node: NodeContext) -> (any NodeService)? { ScheduleService(node) }
}

/// What a node does for schedules beside their group: it takes files, applies quotas and reviews deployments.
private final class ScheduleService: NodeService {
    private let node: NodeContext
    private let blobs = Mutex<(any BlobGateway)?>(nil)
    private let identities = Mutex<(any IdentityGateway)?>(nil)
    let isLeader = Atomic(false)

    init(_ node: NodeContext) { self.node = node }

    func register(in services: inout Services) {
        services[(any StartReviewer).self] = Reviewer(commands: node.commands)
    }

    func connect(to services: Services) {
        blobs.withLock { $0 = services[(any BlobGateway).self] }
        identities.withLock { $0 = services[(any IdentityGateway).self] }
    }

    func observer(of group: GroupID) -> (any StateObserver)? { group == Scheduler.home ? LeaderObserver(self) : nil }

    func run() async {
        await withDiscardingTaskGroup { tasks in
            tasks.addTask { await self.takeFiles() }
            guard let identities = identities.withLock({ $0 }) else { return }
            tasks.addTask {
                var monitor = TenantMonitor(node: self.node, identities: identities)
                await monitor.run { self.isLeader.load(ordering: .relaxed) }
            }
        }
    }

    private func takeFiles() async {
        guard let root = node.configuration.options[DropFolderOptions.self]?.location else { return }
        var folders = DropFolders(root: root, commands: node.commands, queries: node.queries, logger: node.logger)
        folders.store = blobs.withLock { $0 }.map { FileImport(blobs: $0, commands: node.commands).store }
        await folders.run(unless: { node.hold.isHeld })
    }
}

private struct Reviewer: StartReviewer {
    let commands: any CommandGateway

    func warnings(about processIDs: [String], tenantID: String) async -> [String] {
        let check = CheckSchedules(ScheduleAddress(tenantID: tenantID), processIDs: processIDs)
        return await commands.texts(answering: check) ?? []
    }
}

private final class LeaderObserver: StateObserver {
    private let service: ScheduleService

    init(_ service: ScheduleService) { self.service = service }

    func observe(_ replica: ObservedReplica) { service.isLeader.store(replica.ledTerm != nil, ordering: .relaxed) }
}

extension CommandGateway {
    /// Submits a review in the node's own name. Nil if it is rejected, or the group does not respond soon.
    func texts(answering command: some ScheduleCommand) async -> [String]? {
        let outcome = await submit(Command(command), options: RequestOptions(timeout: .seconds(2)))
        guard case .answered(let answer) = outcome, let json = answer.as(WatchAnswer.self)?.json else { return nil }
        return (try? JSONParser.parse(json))?.arrayValue?.compactMap(\.stringValue)
    }
}
