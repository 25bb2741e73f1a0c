import CommandLineClient
package import FEEL
import Glibc
import Synchronization

/// State that the jobs of one runner share, such as a connection pool. It is created on first use.
package protocol JobResource: Sendable {
    /// Whether it depends on what single tenants are allowed, so that each of those needs its own.
    static var isPerTenant: Bool { get }

    init(_ allowances: Allowances)
    func shutDown() async
}

extension JobResource {
    package static var isPerTenant: Bool { false }

    package func shutDown() async {}
}

/// The resources of one runner, by type.
package final class JobResources: Sendable {
    package let allowances: Allowances
    package let zones: any TimeZoneRules
    private let created = Mutex<[(resource: any JobResource, tenant: String?)]>([])

    package init(_ allowances: Allowances, zones: any TimeZoneRules) {
        self.allowances = allowances
        self.zones = zones
    }

    fileprivate func get<Resource: JobResource>(_ type: Resource.Type, for tenant: String?) -> Resource {
        let owner = tenant.flatMap { Resource.isPerTenant && allowances.tenants[$0] != nil ? $0 : nil }
        return created.withLock { created in
            for case (let resource as Resource, owner) in created { return resource }
            let resource = Resource(allowances.of(tenant: owner))
            created.append((resource, owner))
            return resource
        }
    }

    package func shutDown() async {
        for (resource, _) in created.withLock({ exchange(&$0, with: []) }) { await resource.shutDown() }
    }
}

/// Everything that an attempt at a job can use.
package struct JobContext: Sendable {
    package let attempt: Attempt
    /// Whether the work may use a session of an earlier job, and leave its own to a later one.
    package var keepsSessions = true
    private let resources: JobResources
    private let access: ClusterAccess?
    private let objects: ObjectAccess?

    /// - Parameter objects: for work that is no job.
    package init(_ attempt: Attempt, _ resources: JobResources, cluster: ClusterAccess?, objects: ObjectAccess? = nil) {
        self.objects = objects ?? cluster.map { ObjectAccess($0.connection, tenantID: $0.job.tenantID, job: $0.job) }
        self.attempt = attempt
        self.resources = resources
        self.access = cluster
    }

    package var tenantID: String? { objects?.tenantID }
    /// Those of the tenant that the work is for.
    package var allowances: Allowances { resources.allowances.of(tenant: objects?.tenantID) }
    package var folders: AllowedFolders { AllowedFolders(allowances, makesFolders: attempt.dryRun == nil) }
    package var files: JobFiles {
        JobFiles(folders: folders, attempt: attempt, access: objects, copies: shared(ObjectCopies.self))
    }
    package var zones: any TimeZoneRules { resources.zones }
    /// For the expressions in a job's arguments.
    package var feelEnvironment: FEELEnvironment {
        var environment = FEELEnvironment(nowEpochMilliseconds: Int64(time(nil)) * 1_000, timeZoneRules: zones)
        environment.clockZone = attempt.origin.timeZone
        return environment
    }

    package var cluster: ClusterAccess {
        get throws {
            guard let access else { throw JobFailure.unsupported("This job needs a cluster. Run it on a runner") }
            return access
        }
    }

    package func shared<Resource: JobResource>(_ type: Resource.Type) -> Resource {
        resources.get(type, for: objects?.tenantID)
    }
}
