package import JSON
package import JobKit

/// `thalweg:sync`.
///
/// Every mode only finds the keys of rows that may differ. `Reconciler` then makes these rows equal to what the other
/// side has *now*, under a lock that all jobs of the sync share. Work that is repeated or reordered is therefore
/// harmless.
package enum SyncJob: JobRules {
    package static func isFinal(_ code: String, _ with: JobArguments) -> Bool? { code == "INCOMPLETE" ? true : nil }

    /// It writes only what still differs.
    package static func isHarmlessToRepeat(_ with: JobArguments) -> Bool { true }

    package static func run(_ with: JobArguments, _ context: JobContext) async throws -> JSONValue {
        let definition = try await Definition(with, job: context.cluster.checkpoint().jobName, context)
        return try await onDatabaseThread(context.attempt) {
            switch definition.action {
            case .status: try Inspection(definition).status()
            case .verify: try Inspection(definition).verify()
            case .remove: try Inspection(definition).remove()
            case .run, .retry, .repair: try SyncRun(definition).run()
            }
        }
    }
}
