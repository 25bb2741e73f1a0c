/// What a runner's operator lets jobs do. Nothing is allowed unless it is listed.
package struct Allowances: Sendable {
    /// Paths of programs; those that end in a slash allow all that a folder has.
    package var commands: [String] = []
    /// `HOST`, `HOST:PORT`, `*.DOMAIN` or `*`.
    package var hosts: [String] = []
    package var folders: [String] = []
    /// Those of `folders` that name no tenant. Each tenant has its own part of them: see ``TenantFolder``.
    package var dividedFolders: [String] = []
    /// The keys and data of the node whose runner this is, if that has logins.
    package var nodePaths: [String] = []
    /// The ids of the plug-ins that may open sockets of their own.
    package var networkPlugins: [String] = []
    /// The most time that an attempt may take; nil for no limit.
    package var time: Duration?
    /// The most memory that a program of a job may take; nil for no limit.
    package var megabytes: Int?
    /// Files with certificates that HTTPS trusts beside those of the system.
    package var authorities: [String] = []
    /// The runner's environment, for the proxy settings. The programs of jobs do not get it.
    package var environment: [String: String] = [:]
    /// What single tenants get: further commands, hosts and folders, and other limits.
    package var tenants: [String: Allowances] = [:]

    /// In the allowances of one tenant: its id, unless it is the default tenant.
    package private(set) var tenant: String?
    /// In the allowances of one tenant: the commands that name it, and the folders that only name others.
    package private(set) var ownCommands: [String] = []
    package private(set) var otherFolders: [String] = []

    package init() {}

    /// What holds for the jobs of one tenant. Its own folders come first, so relative paths lead there.
    package func of(tenant: String?) -> Allowances {
        var result = self
        result.tenants = [:]
        result.tenant = tenant == "<default>" ? nil : tenant
        let usable = folders + (tenant.flatMap { tenants[$0]?.folders } ?? [])
        result.otherFolders += tenants.values.flatMap(\.folders).filter { !usable.contains($0) }
        guard let own = tenant.flatMap({ tenants[$0] }) else { return result }
        result.add(own)
        result.ownCommands = own.commands
        (result.time, result.megabytes) = (own.time ?? time, own.megabytes ?? megabytes)
        return result
    }

    /// The commands, hosts and folders that at least one tenant may use.
    package var ofAnyTenant: Allowances {
        var result = of(tenant: nil)
        for own in tenants.values { result.add(own) }
        return result
    }

    private mutating func add(_ other: Allowances) {
        (commands, hosts, folders) = (other.commands + commands, other.hosts + hosts, other.folders + folders)
        networkPlugins += other.networkPlugins
    }

    /// The time that a job gets. It is refused if it has asked for more than the limit in `setting`.
    ///
    /// - Parameter standard: for a job that has not asked. It is lowered to the limit.
    package func time(asked: Duration?, in setting: String, standard: Duration) throws(JobFailure) -> Duration {
        guard let time else { return asked ?? standard }
        guard let asked else { return min(standard, time) }
        guard asked <= time else {
            throw JobFailure.notAllowedHere(
                "\(setting) is more than the \(time.components.seconds) s that this runner allows. Ask for less, or "
                    + "see --max-time"
            )
        }
        return asked
    }

    /// The same for memory.
    package func megabytes(asked: Int?, in setting: String, standard: Int?) throws -> Int? {
        guard let megabytes else { return asked ?? standard }
        guard let asked else { return min(standard ?? megabytes, megabytes) }
        guard asked <= megabytes else {
            throw JobFailure.notAllowedHere(
                "\(setting) is more than the \(megabytes) MiB that this runner allows. Ask for less, or see "
                    + "--max-memory-megabytes"
            )
        }
        return asked
    }
}
