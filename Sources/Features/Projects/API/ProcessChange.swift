import BPMNModel
import BPMNParsing
import ConnectorKit
import Gateway
import HTTPAPI
import ProcessEngine
import ProcessesFeature

/// A model that is about to be the latest version of its process.
struct ArrivingProcess: Sendable {
    let model: ProcessModel
    let fileName: String
    /// The paths of its webhooks.
    let paths: Set<String>

    /// None for a file that is no valid model, which its deployment will say.
    static func all(in file: DeploymentResource, isDeployed: Bool = false) -> [ArrivingProcess] {
        guard isDeployed || file.isModel,
            let models = try? BPMNParser.parse(file.content, resourceName: file.name, isDeployed: isDeployed).processes
        else { return [] }
        let properties = models.contains(where: \.hasConnectors) ? BPMNParser.properties(in: file.content) : [:]
        return models.map { model in
            let paths = model.elements.compactMap { InboundWebhook($0, properties: properties[$0.id] ?? [])?.context }
            return ArrivingProcess(model: model, fileName: file.name, paths: Set(paths).subtracting([""]))
        }
    }
}

/// How a deployment or a deletion changes the latest versions of a tenant's processes.
struct ProcessChange {
    let processes: DeployedProcesses
    let arriving: [ArrivingProcess]
    /// The latest versions of the processes that are retired, or lose their last version.
    let leaving: [DeployedVersion]

    var call: Call { processes.call }

    init(_ processes: DeployedProcesses, arriving: [ArrivingProcess], leaving: [String]) {
        (self.processes, self.arriving) = (processes, arriving)
        self.leaving = Set(leaving).sorted().compactMap(processes.open)
    }

    /// Nil if no start event opens or closes.
    init?(_ processes: DeployedProcesses, deleting version: DeployedVersion) async throws {
        guard processes.open(version.id)?.key == version.key else { return nil }
        guard let earlier = processes.versions[version.id]?.dropLast().last, !processes.retired.contains(earlier.key)
        else {
            self.init(processes, arriving: [], leaving: [version.id])
            return
        }
        let xml = try await processes.call.seeingAll.queries {
            try await $0.definitionXML(earlier.key, consistency: $1)
        }
        let all = ArrivingProcess.all(
            in: DeploymentResource(name: earlier.fileName, content: xml ?? []),
            isDeployed: true
        )
        self.init(processes, arriving: all.filter { $0.model.id == version.id }, leaving: [])
    }

    func objections() async throws -> [Objection] {
        let successors = try await successors()
        return try await sharedWebhooks() + lostMessages(successors) + lostPermissions(successors)
    }

    func arrival(_ id: String) -> ArrivingProcess? { arriving.first { $0.model.id == id } }

    /// By the id of a process that leaves, the new one that takes over its messages.
    private func successors() async throws -> [String: ProcessModel] {
        let newcomers = arriving.map(\.model).filter { processes.open($0.id) == nil }
        guard !newcomers.isEmpty else { return [:] }
        var old: [ProcessModel] = []
        for version in leaving { old += try await processes.model(of: version).map { [$0] } ?? [] }
        let pairs = Succession.pairs(from: old, to: newcomers)
        return Dictionary(pairs.map { (old[$0.predecessor].id, newcomers[$0.successor]) }) { first, _ in first }
    }

    /// Processes that share a path already are left to the deployment's warning.
    private func sharedWebhooks() async throws -> [Objection] {
        let paths = Set(arriving.flatMap(\.paths))
        guard !paths.isEmpty else { return [] }
        let claimants =
            try await call.services[(any WebhookDirectory).self]?.claimants(in: processes.tenantID, call) ?? [:]
        return paths.sorted().compactMap { path in
            let before = claimants[path] ?? []
            let staying = before.filter { id in arrival(id) == nil && !leaving.contains { $0.id == id } }
            let after = staying + arriving.filter { $0.paths.contains(path) }.map(\.model.id)
            guard after.count > 1, !after.allSatisfy(before.contains) else { return nil }
            return Objection(
                kind: .sharedWebhook,
                message:
                    "The processes '\(after[0])' and '\(after[1])' would both have the webhook '\(path)'. Give each "
                    + "its own 'inbound.context'. To rename a process, use 'thalweg apply --prune'"
            )
        }
    }
}
