import Basics
import Gateway
import HTTPAPI
import Node
import StateMachine
import StateStore

/// The jobs that another runner could take, by type and label, for whatever scales runners.
struct RunnerBacklog {
    struct Item {
        /// Without the label.
        let type: String
        let label: String
        var waiting: Int64 = 0
        var running: Int64 = 0

        var total: Int64 { waiting + running }
    }

    private static let builtInPrefix = "thalweg:"
    /// Job types come from users, so only the largest get series of their own.
    private static let seriesLimit = 100

    /// The largest first.
    private var items: [Item]

    init(_ all: [JobDemand]) {
        var byType: [String: Item] = [:]
        for demand in all where demand.waiting + demand.running > 0 {
            let type = demand.type.hasPrefix(Self.builtInPrefix) ? demand.type.prefix { $0 != "@" } : demand.type[...]
            let blank = Item(type: String(type), label: String(demand.type.dropFirst(type.count + 1)))
            byType[demand.type, default: blank].waiting += demand.waiting
            byType[demand.type]?.running += demand.running
        }
        items = byType.values.sorted { ($1.total, $0.type, $0.label) < ($0.total, $1.type, $1.label) }
    }

    /// - Parameter hidesNames: whether tenants are isolated, so that no series may have a name that one has chosen.
    func metricsText(hidesNames: Bool) -> String {
        var series: [String: Int64] = [:]
        for (place, item) in items.enumerated() {
            let isBuiltIn = item.type.hasPrefix(Self.builtInPrefix)
            var (type, label) = (item.type, item.label)
            if hidesNames { (type, label) = (isBuiltIn ? Self.builtInPrefix + "*" : "*", label.isEmpty ? "" : "*") }
            if !hidesNames, place >= Self.seriesLimit { (type, label) = ("*", "*") }
            (type, label) = (NodeMetrics.escaped(type), NodeMetrics.escaped(label))
            series["{type=\"\(type)\",label=\"\(label)\"}", default: 0] += item.total
        }
        let help = "Waiting and running jobs that another runner could take, in the groups that this node leads."
        return NodeMetrics.gauge(
            "thalweg_runner_backlog",
            help: help,
            series.sorted { $0.key < $1.key }.map { ($0, "\($1)") }
        )
    }
}

extension RunnerBacklog {
    static let route = Route(
        .GET,
        "/thalweg/v1/runners/backlog",
        "Count the waiting and running jobs that another runner could take",
        needs: .oneOf([.work, .readSystem]),
        audit: .job.readOnly,
        query: ["type? label?": .text, "tenantId?": .tenant],
        gives: BacklogReport.shape,
        note: "`type` and `label` take lists. A type may end in `*`, and an empty label means none"
    ) { call in
        try call.checkQuery(["type", "label", "tenantId"])
        let (types, labels, tenants) = (
            call.queryValues("type"), call.queryValues("label"), call.queryValues("tenantId")
        )
        for tenantID in tenants {
            _ = try RequestObject.checkedTenantID(tenantID)
            try call.authorize { try $0.require(tenant: tenantID) }
        }
        guard let all = await call.services[BacklogCounter.self]?.demand() else {
            let detail = "The jobs of a group cannot be counted now. See 'thalweg cluster status'"
            throw Problem(status: 503, title: "UNAVAILABLE", detail: detail)
        }
        let visible = all.filter { demand in
            guard tenants.isEmpty || tenants.contains(demand.tenantID) else { return false }
            guard let access = call.access else { return true }
            return access.belongs(to: demand.tenantID)
                && (access.allows(.readSystem) || access.allows(.work, on: demand.type))
        }
        let items = RunnerBacklog(visible).items.filter { item in
            let hasType = types.contains { $0.last == "*" ? item.type.hasPrefix($0.dropLast()) : $0 == item.type }
            return (types.isEmpty || hasType) && (labels.isEmpty || labels.contains(item.label))
        }
        func counts(of items: [Item]) -> BacklogCounts {
            BacklogCounts(
                total: items.map(\.total).reduce(0, +),
                waiting: items.map(\.waiting).reduce(0, +),
                running: items.map(\.running).reduce(0, +)
            )
        }
        let listed = items.map { ListedBacklog(type: $0.type, label: $0.label, counts: counts(of: [$0])) }
        return .message(BacklogReport(counts: counts(of: items), items: listed))
    }
}
