import BPMNModel
import BPMNParsing
import CommandLineClient
import DMN
import JSON
import ProcessEngine

/// A tenant's deployed files, each of which is fetched once.
final class DeployedFiles {
    /// All versions, the newest first.
    let processes: [JSONValue]
    let resources: [JSONValue]
    private let source: any HistorySource
    private let tenantID: String
    private var contents: [String: [UInt8]] = [:]

    init(of tenantID: String, from source: any HistorySource) async throws {
        func newestFirst(_ rows: HistoryRows) async throws -> [JSONValue] {
            try await source.items(rows, where: "tenantId", in: [tenantID]).sorted {
                $0.member("version")?.integerValue ?? 0 > $1.member("version")?.integerValue ?? 0
            }
        }
        (self.source, self.tenantID) = (source, tenantID)
        processes = try await newestFirst(.processes)
        resources = try await newestFirst(.resources).filter { $0.text("kind") != ResourceKind.embeddedForm.rawValue }
    }

    /// The latest version of each process and resource.
    lazy var latest: [JSONValue] = {
        var seen: Set<DeployedID> = []
        let rows =
            processes.filter { $0.text("state") != "DELETED" && $0.member("version")?.integerValue ?? 0 > 0 }
            + resources.filter { $0.member("deletedAt") == nil }
        return rows.filter { seen.insert(DeployedID($0)).inserted }
    }()

    /// The rows of one version of a file: its own, and those of its decisions.
    func parts(ofFileWith row: JSONValue) -> [JSONValue] {
        guard [ResourceKind.decision, .decisionRequirements].contains(ResourceKind(rawValue: row.text("kind"))) else {
            return [row]
        }
        return resources.filter { other in
            ["deploymentKey", "resourceName"].allSatisfy { other.text($0) == row.text($0) }
        }
    }

    func content(of row: JSONValue) async throws -> [UInt8] {
        // A decision has no content of its own.
        let key = (parts(ofFileWith: row).first { $0.text("kind") != ResourceKind.decision.rawValue } ?? row).versionKey
        if let known = contents[key] { return known }
        let content = try await row.isProcess ? source.content(ofProcess: key) : source.content(ofResource: key)
        contents[key] = content
        return content
    }

    /// Those of the tenant hide the global ones.
    func clusterVariables() async throws -> JSONObject {
        var variables = JSONObject()
        let all = try await source.items(.clusterVariables, where: nil, in: [])
        let own = all.filter { $0.text("scope") != "GLOBAL" && $0.text("tenantId") == tenantID }
        for row in all.filter({ $0.text("scope") == "GLOBAL" }) + own {
            variables.set(row.text("name"), try JSONParser.parse(Array(row.text("value").utf8)))
        }
        return variables
    }
}

/// What a server counts versions of.
struct DeployedID: Hashable {
    static let typeSuffix = ".schema.json"
    private static let process = "process"

    let kind: String
    let name: String

    var isProcess: Bool { kind == Self.process }

    init(kind: String, name: String) { (self.kind, self.name) = (kind, name) }
    init(process name: String) { self.init(kind: Self.process, name: name) }

    init(_ row: JSONValue) {
        kind = row.isProcess ? Self.process : row.text("kind")
        name = row.text(row.isProcess ? "processDefinitionId" : "resourceId")
    }

    /// All that a file defines.
    static func all(in file: DeploymentResource, beside files: [DeploymentResource]) throws -> [DeployedID] {
        if file.hasDecisions {
            let model = try file.decisionModel(beside: files)
            return [DeployedID(kind: ResourceKind.decisionRequirements.rawValue, name: model.id)]
                + model.decisions.map { DeployedID(kind: ResourceKind.decision.rawValue, name: $0.id) }
        }
        return try file.identity(beside: files).map { [DeployedID(kind: $0.kind?.rawValue ?? "", name: $0.id)] }
            ?? processes(in: file.content)
    }

    static func processes(in content: [UInt8]) throws -> [DeployedID] {
        try BPMNParser.parse(content, resourceName: "model.bpmn", isDeployed: true).processes.map {
            DeployedID(process: $0.id)
        }
    }
}

extension JSONValue {
    /// Of an item of either search of versions.
    var isProcess: Bool { member("processDefinitionKey") != nil }
    var versionKey: String { text(isProcess ? "processDefinitionKey" : "resourceKey") }
}
