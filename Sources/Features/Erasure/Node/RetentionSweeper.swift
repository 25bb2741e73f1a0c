import Basics
import Erasure
import Gateway
import HTTPAPI
import InstanceRecords
import Node
import Records
import StateMachine
import System

/// On the leader of group 0, deletes the instances that have outlived the retention of their process.
struct RetentionSweeper {
    /// Of one process and round, which is about what a history overwrites meanwhile.
    private static let pageSize = 2_000

    let service: ErasureService

    func run() async {
        var due = ContinuousClock.now
        await every(.seconds(2), sleepsFirst: true) {
            let rules = service.rules
            guard rules.isLeading, .now >= due, let shortest = rules.retentions.map(\.milliseconds).min() else {
                return
            }
            var hasMore = false
            for rule in rules.retentions where (try? await sweep(rule)) == true { hasMore = true }
            due = hasMore ? .now : .now + .milliseconds(min(shortest, 60_000))
        }
    }

    /// - Returns: whether more may be due.
    private func sweep(_ rule: RetentionRecord) async throws -> Bool {
        var request = rule.expired(at: service.node.clock.expiryTime, limit: Self.pageSize)
        while true {
            let rows = try await service.node.queries.search(request, consistency: .linearizable).rows
            guard let last = rows.last else { return false }
            let keys = rows.map { $0.key("processInstanceKey", of: .processInstance) }
            let held = try await Duties(on: service.node).holds(instances: keys)
            let free = keys.filter { held[$0] == nil }
            for command in DeleteItems.all(instances: free) { try await service.send(command) }
            guard free.isEmpty, rows.count == Self.pageSize else { return rows.count == Self.pageSize }
            request.position = .after(request.cursor(of: last))
        }
    }
}

extension RetentionRecord {
    /// The root instances that have ended longer ago.
    func expired(at now: WallTime, limit: Int) -> SearchRequest {
        let view = View.processInstance
        let filters: [SearchFilter] = [
            view.equals("processDefinitionId", .text(processID)),
            view.equals("tenantId", .text(tenantID)),
            .compare(field: view.position("parentProcessInstanceKey"), .exists, values: [.integer(0)]),
            .compare(field: view.position("endDate"), .less, values: [.integer(now.rawValue - milliseconds)]),
        ]
        return SearchRequest(view: view, filter: .all(filters), limit: limit)
    }
}
