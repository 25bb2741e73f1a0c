import BPMNModel
import Gateway
import HTTPAPI
import JSONSchema
import ProcessEngine
import ProcessesFeature

/// Finds the running instances that may still come to a process, form, decision or file, also through their calls.
struct RunningCallers {
    private struct Link {
        let kind: DeployedVersion.Kind
        let to: ResourceLink
        /// The version whose element it is.
        let from: DeployedVersion
    }

    private static let listed = 10

    private let processes: DeployedProcesses
    private var models: [Key: ProcessModel?] = [:]
    private var call: Call { processes.call }

    init(_ processes: DeployedProcesses) { self.processes = processes }

    /// - Parameter deleted: one version, or the decisions of one file.
    mutating func objections(toDeleting deleted: [DeployedVersion]) async throws -> [Objection] {
        var histories: [[DeployedVersion]] = []
        for version in deleted { histories.append(try await processes.history(of: version)) }
        var objections: [Objection] = []
        // The deletion itself refuses a version with instances of its own.
        for running in try await call.runningVersions(tenantID: processes.tenantID)
        where !deleted.contains(where: { $0.key == running.key }) && objections.count < Self.listed {
            let links = try await links(aheadOf: running)
            for (version, history) in zip(deleted, histories) {
                let named = links.filter { $0.kind == version.kind && $0.to.id == .literal(version.id) }
                var isNeeded = named.contains { Self.hasOnly(version, in: history, $0) }
                if !isNeeded, named.contains(where: { $0.to.bindingType == .latest }) {
                    isNeeded = try await keeps(version, in: history, running)
                }
                guard isNeeded else { continue }
                let message =
                    "Version \(version.number) of '\(version.id)' is still needed by \(call.describe(running)). "
                    + "Migrate or cancel them, or wait until they have ended"
                objections.append(Objection(kind: .runningCallers, message: message))
                break
            }
        }
        return objections
    }

    /// Whether a link would find nothing without this version. Falling back to another one is what a deletion is for.
    private static func hasOnly(_ version: DeployedVersion, in history: [DeployedVersion], _ link: Link) -> Bool {
        bound(by: link, in: history)?.key == version.key
            && (link.to.bindingType == .deployment
                || bound(by: link, in: history.filter { $0.key != version.key }) == nil)
    }

    private static func bound(by link: Link, in history: [DeployedVersion]) -> DeployedVersion? {
        history.last { version in
            switch link.to.bindingType {
            case .latest: !version.isDeleted
            case .versionTag: !version.isDeleted && link.to.versionTag == .literal(version.tag)
            case .deployment where link.kind == .process: version.deploymentKey == link.from.deploymentKey
            case .deployment: version.deploymentKey <= link.from.deploymentKey
            }
        }
    }

    /// Whether instances have this version instead of the next one, because they keep a type from before that.
    private mutating func keeps(_ version: DeployedVersion, in history: [DeployedVersion], _ running: RunningVersion)
        async throws -> Bool
    {
        guard version.kind == .process || version.kind == .file(.form),
            let next = history.first(where: { $0.key > version.key && !$0.isDeleted })
        else { return false }
        var types = Set(models[running.key]??.typeUses.map(\.object.type) ?? [])
        if version.kind == .process {
            types.formIntersection(try await model(of: version)?.typeUses.map(\.object.type) ?? [])
        }
        let (view, instances) = (View.resourceVersion, View.processInstance)
        for name in types.sorted().compactMap({ TypeName($0) }) where name.version == nil {
            var between: [ViewRow] = []
            let filters: [SearchFilter] = [
                view.equals("resourceId", .text(name.fileName)),
                .compare(field: view.position("deploymentKey"), .greater, values: [.key(version.deploymentKey)]),
                .compare(field: view.position("deploymentKey"), .lessOrEqual, values: [.key(next.deploymentKey)]),
            ]
            try await call.seeingAll.forEachRow(
                of: view,
                .all(Call.typeFilters(tenantID: processes.tenantID) + filters)
            ) { between.append($0) }
            for row in between {
                guard let type = TypeSource(DeployedResource(row)), let time = row.integer("deployedAt", of: view),
                    try await call.firstRestriction(by: type, tenantID: processes.tenantID) != nil
                else { continue }
                let older: [SearchFilter] = [
                    instances.equals("processDefinitionKey", .key(running.key)),
                    .compare(field: instances.position("startDate"), .lessOrEqual, values: [.integer(time)]),
                ]
                if try await !call.runningVersions(tenantID: processes.tenantID, where: older).isEmpty { return true }
            }
        }
        return false
    }

    /// Those of the elements that its instances have not passed, and of all that they may call.
    private mutating func links(aheadOf running: RunningVersion) async throws -> [Link] {
        let version = DeployedVersion(definition: try await call.seeingAll.existingRow(.processDefinition, running.key))
        guard let own = try await model(of: version), !Self.links(of: own.elements, in: version).isEmpty else {
            return []
        }
        let view = View.elementInstance
        let filter = SearchFilter.all([
            view.equals("processDefinitionKey", .key(running.key)), view.equals("state", .text("ACTIVE")),
        ])
        let active = try await call.seeingAll.tally(view, filter, by: ["elementId"]).rows.compactMap { row -> Int? in
            if case .text(let id) = row.values[2] { own.index(of: id) } else { nil }
        }
        var open = Self.links(of: own.elements(aheadOf: active).map { own.elements[$0] }, in: version)
        var (found, visited) = ([Link](), Set<Key>())
        while let link = open.popLast() {
            found.append(link)
            guard link.kind == .process, case .literal(let id) = link.to.id,
                let called = Self.bound(by: link, in: processes.versions[id] ?? []), visited.insert(called.key).inserted
            else { continue }
            open += Self.links(of: try await model(of: called)?.elements ?? [], in: called)
        }
        return found
    }

    private static func links(of elements: [Element], in version: DeployedVersion) -> [Link] {
        let calls = elements.compactMap(\.calledElement).map {
            Link(
                kind: .process,
                to: ResourceLink(id: $0.processID, bindingType: $0.bindingType, versionTag: $0.versionTag),
                from: version
            )
        }
        return calls + elements.flatMap(\.resourceLinks).map { Link(kind: .file($0.kind), to: $0.link, from: version) }
    }

    private mutating func model(of version: DeployedVersion) async throws -> ProcessModel? {
        if let known = models[version.key] { return known }
        let model = try await processes.model(of: version)
        models[version.key] = .some(model)
        return model
    }
}
