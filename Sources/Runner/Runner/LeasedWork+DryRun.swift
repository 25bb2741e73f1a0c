import BuiltInJobs
import CommandLineClient
import JSON
import JobKit
import JobSchema

extension LeasedWork.Work {
    /// The jobs of dry runs. One that this runner does not allow is forwarded to another, like any job.
    static func dryRun(_ jobs: BuiltInJobs, _ plugins: PluginSupervisor) -> LeasedWork.Work {
        LeasedWork.Work(kind: JobDeclaration.dryRunKind, variables: ["with"], isHarmless: { _ in true }) { cluster in
            let kind = cluster.job.customHeaders.text(JobDeclaration.dryRunHeader)
            if kind == JobDeclaration.connectionTestKind {
                let result = try await jobs.testConnection(cluster, other: plugins.testConnection)
                return .completed(variables: JSONValue(members: ["result": result]))
            }
            let with = cluster.job.variables.member("with") ?? .null
            if let inspection = BuiltInJobs.InspectionKind(rawValue: kind) {
                let result = try await jobs.inspect(inspection, with: with, cluster)
                return .completed(variables: JSONValue(members: ["result": result]))
            }
            let (result, preview) = try await jobs.dryRun(kind, with: with, cluster.attempt, cluster: cluster)
            return .completed(variables: JSONValue(members: ["result": result, "_preview": preview]))
        }
    }
}
