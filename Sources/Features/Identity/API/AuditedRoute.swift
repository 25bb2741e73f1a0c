import Identity
import NIOHTTP1
import ProcessEngine
import Synchronization

/// How the audit log calls a route.
struct AuditedRoute: Sendable {
    /// The parts of an entry that are the same for all requests.
    private(set) var template = AuditRecord.blank
    /// Whether a request that succeeds leaves an entry.
    let isChange: Bool
    /// What workers do all day is counted, not listed.
    let isFolded: Bool
    /// Other routes may ignore `?dryRun=true`, and must not be hidden by it.
    let hasDryRun: Bool
    /// Positions of the path's segments that name what the request is about. A tenant has a field of its own.
    let parameters: [Int]

    /// What is not here counts as administration, whose trail nobody within a tenant may be able to fill.
    private static let entityTypes = [
        "users": "USER", "setup": "USER", "tokens": "USER", "session": "USER", "authentication": "USER",
        "groups": "GROUP", "roles": "ROLE", "tenants": "TENANT", "mapping-rules": "MAPPING_RULE",
        "authorizations": "AUTHORIZATION", "process-instances": "PROCESS_INSTANCE",
        "element-instances": "PROCESS_INSTANCE", "messages": "PROCESS_INSTANCE", "signals": "PROCESS_INSTANCE",
        "conditionals": "PROCESS_INSTANCE", "jobs": "JOB", "incidents": "INCIDENT", "variables": "VARIABLE",
        "user-tasks": "USER_TASK", "batch-operations": "BATCH", "deployments": "RESOURCE", "resources": "RESOURCE",
        "process-definitions": "RESOURCE", "schedules": "RESOURCE", "calendars": "RESOURCE",
        "webhooks": "PROCESS_INSTANCE", "objects": "RESOURCE", "documents": "RESOURCE", "collections": "RESOURCE",
        "connections": "RESOURCE", "cluster-variables": "VARIABLE",
    ]
    private static let identityTypes = EntityKind.allCases.map(\.word) + ["AUTHORIZATION"]
    private static let operationTypes = [
        "cancellation": "CANCEL", "completion": "COMPLETE", "deletion": "DELETE", "evaluation": "EVALUATE",
        "migration": "MIGRATE", "modification": "MODIFY", "resolution": "RESOLVE", "incident-resolution": "RESOLVE",
        "resumption": "RESUME", "suspension": "SUSPEND", "assignment": "ASSIGN", "assignee": "UNASSIGN",
        "user": "CREATE", "publication": "CREATE", "correlation": "CREATE", "broadcast": "CREATE",
        "global": "CREATE", "{tenantId}": "CREATE", "connection": "UNKNOWN",
    ]

    init(_ route: Route) {
        let segments = route.pattern.split(separator: "/").map(String.init)
        let path = segments.dropFirst(route.pattern.hasPrefix("/thalweg/") ? 2 : 1)
        let (first, last) = (path.first ?? "", path.last ?? "")
        self.parameters = segments.indices.filter { segments[$0].first == "{" && segments[$0] != "{tenantId}" }
        let isRead = [.GET, .HEAD].contains(route.method) || last == "search" || path.contains("statistics")
        self.isChange = !isRead && !["echo", "expression", "schedule-preview"].contains(first)
        // Each time that a secret is handed out is listed.
        self.isFolded = first == "jobs" && last != "connection" || first == "webhooks"
        self.hasDryRun = route.queryParameters?.contains("dryRun") ?? false
        let entityType = Self.entityTypes[first]
        let isAdministration = entityType.map(Self.identityTypes.contains) ?? true
        self.template.operation = route.name
        // Camunda 8 has no word for the cluster.
        self.template.entityType = last == "variables" ? "VARIABLE" : entityType ?? "RESOURCE"
        self.template.category =
            isAdministration ? "ADMIN" : first == "user-tasks" ? "USER_TASKS" : "DEPLOYED_RESOURCES"
        self.template.trail = first == "session" ? .access : isAdministration ? .administration : .processes
        let isRemoval = route.method == .DELETE
        if isRead {
            self.template.operationType = "UNKNOWN"
        } else if self.parameters.count == 2, entityType != nil, isAdministration {
            self.template.operationType = isRemoval ? "UNASSIGN" : "ASSIGN"
        } else {
            let plain = isRemoval ? "DELETE" : route.method == .POST && path.count == 1 ? "CREATE" : "UPDATE"
            self.template.operationType = Self.operationTypes[last] ?? plain
        }
    }
}

/// What a request's way through the server has shown for its entry in the audit log.
final class AuditNote: Sendable {
    private struct Facts {
        var principal: Principal?
        var actorID: String?
        var isClient = false
        var entity: String?
        var related: String?
        var tenantID: String?
    }

    private static let textBytes = 256

    private let facts = Mutex(Facts())

    func set(_ principal: Principal) {
        let known = Facts(principal: principal, actorID: principal.access.subject, isClient: principal.isClient)
        self.facts.withLock { $0 = known }
    }

    /// For a request whose signature is right, which takes the place of a login.
    func set(webhook name: String, tenantID: String) {
        self.facts.withLock { $0 = Facts(actorID: "webhook:\(name)", isClient: true, tenantID: tenantID) }
    }

    /// For who has just logged in.
    func set(actor: String) { self.facts.withLock { $0.actorID = actor } }
    func set(entity: String) { self.facts.withLock { $0.entity = entity } }
    func set(related: String) { self.facts.withLock { $0.related = related } }
    func set(tenantID: String) { self.facts.withLock { $0.tenantID = tenantID } }

    /// Takes the key and the tenant of what a command has made.
    func set(_ answer: Answer, to command: Command) {
        var made: (key: Key, tenantID: String?)?
        if case .made(let key, let tenantID) = answer {
            // An operation on many instances belongs to no tenant, whatever its answer says.
            made = (key, command.number == Command.CreateBatchOperation.number ? nil : tenantID)
        } else if let instance = answer.createdInstance {
            made = (instance.processInstanceKey, instance.tenantID)
        } else if let deployment = answer.deployment {
            made = (deployment.key, deployment.tenantID)
        } else if let correlation = answer.correlation {
            made = (correlation.processInstanceKey, correlation.tenantID)
        } else if let evaluation = answer.evaluation {
            made = (evaluation.key, evaluation.tenantID)
        }
        guard let made else { return }
        self.facts.withLock { ($0.entity, $0.tenantID) = (made.key.description, made.tenantID) }
    }

    /// After 504 a change may have been made all the same, so it is kept like one that was.
    static func hasFailed(_ status: Int) -> Bool { status >= 400 && status != 504 }

    /// The entry for a request that was answered like this; nil if it leaves none.
    func entry(_ route: AuditedRoute, _ call: Call, status: Int) -> AuditRecord? {
        let isTrial = route.hasDryRun && (try? call.isDryRun()) == true
        guard route.isChange && !isTrial || [401, 403, 429].contains(status) else { return nil }
        let facts = self.facts.withLock { $0 }
        var entry = route.template
        (entry.time, entry.source, entry.status) = (Gatekeeper.now, call.client.peer.address, Int64(status))
        entry.result = status < 400 ? "SUCCESS" : "FAIL"
        // What everybody may do to their own account must not push out what administrators did.
        let isOwnAccount = entry.entityType == "USER" && facts.principal?.access.managesUsers == false
        if Self.hasFailed(status) || isOwnAccount { entry.trail = .access }
        entry.actorID = facts.actorID
        entry.actorType = facts.actorID == nil ? "ANONYMOUS" : facts.isClient ? "CLIENT" : "USER"
        // What a stranger wrote in the path is not kept.
        let segments = facts.actorID == nil || route.parameters.isEmpty ? [] : call.segments
        let named = route.parameters.filter(segments.indices.contains).map { place in
            // A whole token in place of its id.
            segments[place].hasPrefix(Gatekeeper.tokenPrefix) && segments[place].count > 80 ? "…" : segments[place]
        }
        entry.entityKey = Problem.shortened(named.first ?? facts.entity ?? "", to: Self.textBytes)
        let related = named.dropFirst().first ?? facts.related ?? (named.isEmpty ? nil : facts.entity)
        let isSame = named.count == 1 && related == named.first
        entry.relatedEntityKey = isSame ? nil : related.map { Problem.shortened($0, to: Self.textBytes) }
        if entry.category != "ADMIN" {
            // A command that names only a key does not say its tenant; who has only one can act in no other.
            let tenants = facts.principal.flatMap { $0.access.isAdministrator ? nil : $0.access.tenants } ?? []
            entry.tenantID = facts.tenantID ?? (tenants.count == 1 ? tenants[0] : nil)
        }
        return entry
    }
}

extension Access {
    fileprivate var managesUsers: Bool {
        ["CREATE", "UPDATE", "DELETE"].contains { self.allowsSome(EntityKind.user.permission($0)) }
    }
}

extension Call {
    /// Checks the id of the tenant that the path or the query names, and notes it for the audit log.
    func tenantID(named text: String) throws(Problem) -> String {
        let tenantID = try RequestObject.checkedTenantID(text)
        // A tenant reads the entries that name it, so only its members may leave any.
        if self.access?.belongs(to: tenantID) == true { self.note?.set(tenantID: tenantID) }
        return tenantID
    }

    /// The segments of the path, with `%XX` decoded.
    var segments: [String] { self.request.target.path.utf8.split(separator: UInt8(ascii: "/")).map(Self.unescaped) }

    /// A part of a request's target, with `%XX` decoded.
    static func unescaped(_ part: Substring.UTF8View) -> String {
        var (rest, bytes) = (part, [UInt8]())
        while let byte = rest.popFirst() {
            let digits = rest.prefix(2).compactMap { Character(Unicode.Scalar($0)).hexDigitValue }
            guard byte == UInt8(ascii: "%"), digits.count == 2 else {
                bytes.append(byte)
                continue
            }
            bytes.append(UInt8(digits[0] << 4 | digits[1]))
            rest = rest.dropFirst(2)
        }
        return String(decoding: bytes, as: UTF8.self)
    }
}
