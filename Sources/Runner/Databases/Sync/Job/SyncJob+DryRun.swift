package import JSON
package import JobKit

extension SyncJob: DryRunJob {
    package static func admitToDryRun(_ with: JobArguments) throws {
        guard try with.word("action") != "remove" else { throw DryRunSkip("it removes the sync's state") }
    }

    /// `Definition` turns every action that writes into a comparison. The result has the members of the real one.
    package static func dryRun(_ with: JobArguments, _ context: JobContext) async throws -> JSONValue {
        let compared = try await run(with, context)
        guard try !["status", "verify"].contains(with.word("action")), var result = compared.objectValue else {
            return compared
        }
        let writes = [result, result["back"]?.objectValue ?? JSONObject()].flatMap { side in
            ["inserted", "updated", "deleted"].compactMap { side[$0]?.int64Value }
        }
        result.set("quarantined", .int((result["different"]?.int64Value ?? 0) - writes.reduce(0, +)))
        for name in ["quarantine", "conflicts"] { result.set(name, .array([])) }
        return .object(result)
    }
}

extension Reconciler {
    /// Shows a row that would be inserted or updated on this side.
    func preview(_ item: Item, on side: Side) {
        guard let dryRun = definition.attempt.dryRun, let values = item.translated[side.other] else { return }
        let end = table.ends[side]
        // A key that the database generates is not known yet.
        let key = item.keys[side]?.values ?? end.key.map { _ in .null }
        let names = (end.key + end.columns).map(\.name)
        dryRun.add(Array((key + values).prefix(names.count)), named: names, to: "\(side) table \(end.table.name)")
    }
}
