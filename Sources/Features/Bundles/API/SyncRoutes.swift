import Basics
import Bundles
import Gateway
import HTTPAPI
import JSON
import ProcessEngine

/// The syncs that deployed bundles have.
enum SyncRoutes {
    private static let syncLimit = 1_000

    static let routes: [Route] = [
        Route(
            .GET,
            "/thalweg/v1/syncs",
            "List the sync steps of the latest version of each bundle",
            needs: .login,
            gives: CountedList<ListedSync>.shape,
            note: "Up to 1,000, of definitions that the caller may read. `bundle` runs the step by itself",
            handler: list
        )
    ]

    @Sendable
    private static func list(_ call: Call) async throws -> Response {
        let view = View.processDefinition
        let filter = SearchFilter.all([
            .compare(field: view.position("isLatestVersion"), .equal, values: [.integer(1)]),
            .compare(field: view.position("resourceName"), .like, values: [.text("*.bundle.y*ml")]),
        ])
        var items: [ListedSync] = []
        try await call.forEachPage(of: view, filter, pageSize: 1_000) { rows in
            for row in rows where items.count < syncLimit {
                guard case .integer(let key) = row.values[0],
                    case .text(let id) = row.values[view.position("processDefinitionId")],
                    case .text(let tenantID) = row.values[view.position("tenantId")],
                    !id.hasPrefix(SyncSteps.namePrefix), let steps = try await steps(of: Key(key), call)
                else { continue }
                items += steps.main.prefix(syncLimit - items.count).map { step in
                    ListedSync(
                        definitionKey: Key(key),
                        processID: id,
                        tenantID: tenantID,
                        elementID: step.objectValue?["id"]?.stringValue,
                        bundle: steps.alone(step)
                    )
                }
            }
        }
        return .message(CountedList(items))
    }

    /// For a definition that a search has shown to the caller.
    private static func steps(of key: Key, _ call: Call) async throws -> SyncSteps? {
        let known = call.services[BundlesWithoutSyncs.self]
        guard known?.contains(key) != true,
            let model = try await call.seeingAll.queries({ try await $0.definitionXML(key, consistency: $1) })
        else { return nil }
        let steps: SyncSteps? = try await BundleRoutes.inTurn {
            guard let file = CompiledBundle.source(in: model), file.firstRange(of: Array("sync".utf8)) != nil
            else { return nil }
            return try? SyncSteps(bundle: file)
        }
        if steps?.all.isEmpty ?? true { known?.insert(key) }
        return steps
    }
}
