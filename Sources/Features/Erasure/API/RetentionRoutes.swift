import Basics
import Erasure
import Gateway
import HTTPAPI
import InstanceRecords
import Node
import StateMachine
import System

enum RetentionRoutes {
    private static let path = "/thalweg/v1/retentions"

    static let routes: [Route] = [
        Route(
            .GET,
            path,
            "List the processes that keep their history for a shorter time",
            needs: .cluster(.readSystem),
            gives: ItemList<ProcessRetention>.shape
        ) { call in
            let items = try await call.erasureRules().rules.retentions.map {
                ProcessRetention(processID: $0.processID, tenantID: $0.tenantID, milliseconds: $0.milliseconds)
            }
            return .message(ItemList(items))
        },
        Route(
            .POST,
            path,
            "Set how long a process keeps its history",
            needs: .administrator,
            audit: .cluster.action("UPDATE"),
            takes: ProcessRetention.shape,
            flags: ["dryRun"],
            gives: RetentionEffect.shape,
            handler: set
        ),
    ]

    @Sendable
    private static func set(_ call: Call) async throws -> Response {
        let (wanted, isDryRun) = (try call.message(ProcessRetention.self), try call.isDryRun())
        let node = try await call.erasureRules().service.node
        let (id, period) = (wanted.processID, wanted.milliseconds)
        let rule = RetentionRecord(tenantID: wanted.tenantID, processID: id, milliseconds: period ?? 0)
        var effect = RetentionEffect()
        if let period {
            guard period < node.configuration.historyRetention.milliseconds else {
                throw Problem.invalid(
                    "A process can only keep its history for a shorter time than --history-retention. Raise that "
                        + "setting, or keep the data in objects or the lake"
                )
            }
            let view = View.processDefinition
            let filters = [
                view.equals("processDefinitionId", .text(id)), view.equals("tenantId", .text(rule.tenantID)),
            ]
            guard try await !call.page(SearchRequest(view: view, filter: .all(filters), limit: 1)).rows.isEmpty else {
                throw Problem(status: 404, title: "NOT_FOUND", detail: "No process \(Problem.quoted(id)) is deployed")
            }
            let page = try await call.page(rule.expired(at: node.clock.agreedDate, limit: 1))
            effect = RetentionEffect(count: page.totalItems, isLowerBound: page.hasMoreTotalItems)
        }
        call.note?.set(description: "retention of process \(id): " + (period.map { "\($0) ms" } ?? "the cluster's"))
        if !isDryRun { _ = try await call.asNode.submit(Command(SetRetention(rule, isRemoved: period == nil))) }
        return .message(effect)
    }
}
