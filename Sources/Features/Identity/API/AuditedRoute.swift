import Basics
import HTTPAPI
import Identity
import StateMachine

/// How the audit log describes a route.
struct AuditedRoute: Sendable {
    /// The parts of an entry that are the same for all requests.
    private(set) var template = AuditRecord.blank
    /// Whether a request that succeeds leaves an entry.
    let isChange: Bool
    /// Frequent requests, such as those of workers, are counted instead of listed.
    let isFolded: Bool
    /// Other routes may ignore `?dryRun=true`, and must not be hidden by it.
    let hasDryRun: Bool
    /// Positions of the path's segments that name what the request is about. A tenant has a field of its own.
    let parameters: [Int]

    private static let textBytes = 256
    private static let descriptionBytes = 1_000

    init(_ route: Route) {
        let (audit, segments) = (route.audit, route.pattern.split(separator: "/"))
        let isRead = route.isRead || route.method == .HEAD
        self.parameters = segments.indices.filter { segments[$0].first == "{" && segments[$0] != "{tenantId}" }
        self.isChange = !isRead && !audit.isReadOnly
        self.isFolded = audit.isFolded
        self.hasDryRun = route.queryParameters?.contains("dryRun") ?? false
        self.template.operation = route.name
        self.template.entityType = audit.entityType
        self.template.operationType =
            isRead ? "UNKNOWN" : audit.operationType ?? (route.method == .DELETE ? "DELETE" : "UPDATE")
        switch audit.area {
        case .administration: (self.template.category, self.template.trail) = ("ADMIN", .administration)
        case .sessions: (self.template.category, self.template.trail) = ("ADMIN", .access)
        case .resources: (self.template.category, self.template.trail) = ("DEPLOYED_RESOURCES", .processes)
        case .userTasks: (self.template.category, self.template.trail) = ("USER_TASKS", .processes)
        case .jobs: (self.template.category, self.template.trail) = ("DEPLOYED_RESOURCES", .jobs)
        }
    }

    /// After a 504 the change may have been applied, so it is logged like a successful one.
    static func hasFailed(_ status: Int) -> Bool { status >= 400 && status != 504 }

    /// The entries for a request with this status: at most one, unless it touches several tenants.
    func entries(for call: Call, status: Int) -> [AuditRecord] {
        let isTrial = self.hasDryRun && (try? call.isDryRun()) == true
        guard self.isChange && !isTrial || [401, 403, 429].contains(status) else { return [] }
        guard let facts = call.note?.facts else { return [] }
        var entry = self.template
        (entry.time, entry.source, entry.status) = (SystemClock.now, call.peer.address, Int64(status))
        entry.result = status < 400 ? "SUCCESS" : "FAIL"
        if entry.category == "DEPLOYED_RESOURCES", facts.isOfJob || facts.access?.isWorker == true {
            entry.trail = .jobs
        }
        // What everybody may do to their own account must not push out what administrators did.
        let isOwnAccount = entry.entityType == "USER" && facts.access?.managesUsers == false
        if Self.hasFailed(status) || isOwnAccount { entry.trail = .access }
        entry.actorID = facts.actorID
        entry.actorType = facts.actorID == nil ? "ANONYMOUS" : facts.isClient ? "CLIENT" : "USER"
        // The path parameters of unauthenticated requests are not stored.
        let segments = facts.actorID == nil || self.parameters.isEmpty ? [] : call.segments
        var named = self.parameters.filter(segments.indices.contains).map { place in
            // A whole token in place of its id.
            segments[place].hasPrefix(Gatekeeper.tokenPrefix) && segments[place].count > 80 ? "…" : segments[place]
        }
        // A start belongs to its instance, even if the path names the definition.
        if !named.isEmpty, entry.entityType == "PROCESS_INSTANCE", entry.operationType == "CREATE",
            let key = facts.entity
        {
            named.insert(key, at: 0)
        }
        entry.entityKey = Problem.shortened(named.first ?? facts.entity ?? "", to: Self.textBytes)
        let related = named.dropFirst().first ?? facts.related ?? (named.isEmpty ? nil : facts.entity)
        let isSame = named.count == 1 && related == named.first
        entry.relatedEntityKey = isSame ? nil : related.map { Problem.shortened($0, to: Self.textBytes) }
        entry.entityDescription = facts.description.map { Problem.shortened($0, to: Self.descriptionBytes) }
        let tenants = Self.tenants(of: entry, facts)
        return (tenants.isEmpty ? [nil] : tenants).map {
            entry.tenantID = $0
            return entry
        }
    }

    private static func tenants(of entry: AuditRecord, _ facts: AuditNote.Facts) -> [String?] {
        guard entry.category != "ADMIN" else {
            // Its members and its quota.
            return entry.entityType == EntityKind.tenant.word && entry.result == "SUCCESS" ? [entry.entityKey] : []
        }
        if let stated = facts.tenantID { return [stated] }
        // A caller with one tenant can act in no other.
        let own = facts.access.flatMap { $0.isAdministrator ? nil : $0.tenants } ?? []
        return own.count == 1 ? own : facts.touched
    }
}

extension Access {
    /// An account for jobs, whose messages, starts and objects are as many as those. It cannot skip an approval.
    fileprivate var isWorker: Bool {
        self.allowsSome(.work) && !self.allowsSome(.modifyInstance) && !self.allowsSome(.deploy)
    }

    fileprivate var managesUsers: Bool {
        ["CREATE", "UPDATE", "DELETE"].contains { self.allowsSome(EntityKind.user.permission($0)) }
    }
}

extension RouteAudit {
    static let user = identity(.user)
    static let session = RouteAudit(EntityKind.user.word, in: .sessions)
    static let authorization = RouteAudit("AUTHORIZATION", in: .administration)

    static func identity(_ kind: EntityKind) -> RouteAudit { RouteAudit(kind.word, in: .administration) }
}
