import BuiltInJobs
import CommandLineClient
import JSON
import JobKit
import JobSchema

extension LeasedWork.Work {
    /// The jobs of dry runs. One that this runner does not allow is forwarded to another, like any job.
    static func dryRun(_ jobs: BuiltInJobs) -> LeasedWork.Work {
        LeasedWork.Work(kind: JobDeclaration.dryRunKind, variables: ["with"]) { cluster in
            let kind = cluster.job.customHeaders.text(JobDeclaration.dryRunHeader)
            let with = cluster.job.variables.member("with") ?? .null
            let (result, preview) = try await jobs.dryRun(kind, with: with, cluster.attempt, cluster: cluster)
            return .completed(variables: JSONValue(members: ["result": result, "_preview": preview]))
        }
    }
}
