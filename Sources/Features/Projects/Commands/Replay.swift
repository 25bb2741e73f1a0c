import BPMNModel
import BPMNParsing
import CommandLineClient
import JSON
import ProcessEngine
import ProcessKit
import ProjectTesting

/// Runs a recorded test against the server's own files, so that a test which cannot pass is known at once.
struct Replay {
    private let session: Session
    private let history: InstanceHistory
    private var resources: [DeploymentResource] = []
    private var processIDs: Set<String> = []
    /// The words of the history and of the files so far. A file is needed only if they name it.
    private var words: Set<String> = []

    /// Why the test fails; empty if it passes.
    static func failure(of test: String, from history: InstanceHistory, _ session: Session) async throws -> [String] {
        var replay = Replay(session: session, history: history)
        try await replay.fetchResources()
        let bench = try TestBench(replay.resources, variables: try await replay.clusterVariables())
        let folder = try Files.makeTemporaryFolder()
        defer { Files.removeTree(folder) }
        try Files.write(test.utf8, to: folder + "/recorded.test.yaml")
        let file = try YAMLValue(contentsOf: folder + "/recorded.test.yaml", named: "the test")
        var lines: [String] = []
        for test in try TestCase.all(in: file, folder: folder) { lines += try await bench.run(test) }
        return lines
    }

    private init(session: Session, history: InstanceHistory) {
        self.session = session
        self.history = history
    }

    private static func words(in bytes: [UInt8]) -> [String] {
        bytes.split { $0 < 128 && !Character(Unicode.Scalar($0)).isLetter && !(48...57).contains($0) }
            .map { String(decoding: $0, as: UTF8.self) }
    }

    private mutating func fetchResources() async throws {
        for item in history.events + history.bindings { words.formUnion(Self.words(in: item.serialized())) }
        let tenant = JSONValue(members: ["tenantId": .string(history.instance.text("tenantId"))])
        let definitions = try await session.all("/process-definitions/search", where: tenant)
        // The versions that the instance began with come first.
        var keys = history.events.map { $0.detail("processDefinitionKey") }
        while let key = keys.first {
            keys.removeAll { $0 == key }
            if let row = definitions.first(where: { $0.text("processDefinitionKey") == key }) {
                try await add(process: row)
            }
        }
        var processes = Self.newestFirst(definitions.filter { $0.text("state") != "DELETED" })
        let versions = try await session.all("/resource-versions/search", root: APIRequest.ownRoot, where: tenant)
        let evaluated = Set(history.events.map { $0.detail("decisionDefinitionKey") })
        var files =
            versions.filter { evaluated.contains($0.text("resourceKey")) }
            + Self.newestFirst(versions.filter { $0.member("deletedAt") == nil && $0.text("kind") != "embeddedForm" })
        var added: [JSONValue] = []
        while true {
            if let place = processes.firstIndex(where: { isNamed($0.text("processDefinitionId")) }) {
                try await add(process: processes.remove(at: place))
            } else if let place = files.firstIndex(where: { isNamed($0.text("resourceId")) || isImported($0) }) {
                let row = files.remove(at: place)
                let parts = Self.parts(ofFileWith: row, among: versions)
                // One deployment cannot have two versions of anything.
                if parts.contains(where: { part in added.contains { Self.isSameItem($0, part) } }) { continue }
                added += parts
                // A decision has no content of its own.
                let key = (parts.first { $0.text("kind") != ItemID.decision } ?? row).text("resourceKey")
                let content = try await Tenant(session: session).content(key, kind: "resource")
                let name = row.text("resourceName")
                // A plain file is known by its name, but two files of decisions or forms may have the same one.
                add(content, named: resources.contains { $0.name == name } ? "\(key)-\(name)" : name)
            } else {
                return
            }
        }
    }

    /// The rows of one version of a file: its own, and those of its decisions.
    private static func parts(ofFileWith row: JSONValue, among versions: [JSONValue]) -> [JSONValue] {
        guard [ItemID.decision, ItemID.decisionFile].contains(row.text("kind")) else { return [row] }
        return versions.filter { other in
            ["deploymentKey", "resourceName"].allSatisfy { other.text($0) == row.text($0) }
        }
    }

    private static func isSameItem(_ first: JSONValue, _ second: JSONValue) -> Bool {
        ["resourceId", "kind"].allSatisfy { first.text($0) == second.text($0) }
    }

    private static func newestFirst(_ rows: [JSONValue]) -> [JSONValue] {
        rows.sorted { $0.member("version")?.integerValue ?? 0 > $1.member("version")?.integerValue ?? 0 }
    }

    /// Models name a data type without the suffix of its file.
    private func isNamed(_ id: String) -> Bool {
        let name = id.hasSuffix(".schema.json") ? id.dropLast(".schema.json".count) : id[...]
        return Self.words(in: Array(name.utf8)).allSatisfy(words.contains)
    }

    /// A service is described in files of any name, and a decision's imports go by their namespace.
    private func isImported(_ row: JSONValue) -> Bool {
        let name = row.text("resourceName").lowercased()
        return name.hasSuffix(".service.yaml") ? words.contains("serviceNode") : name.hasSuffix(".dmn") && hasImports
    }

    private var hasImports: Bool {
        resources.contains { $0.hasDecisions && $0.content.firstRange(of: "importType".utf8) != nil }
    }

    private mutating func add(process row: JSONValue) async throws {
        guard !processIDs.contains(row.text("processDefinitionId")) else { return }
        let key = row.text("processDefinitionKey")
        let content = try await Tenant(session: session).content(key, kind: ItemID.process)
        let ids = try BPMNParser.parse(content, resourceName: "model.bpmn", isDeployed: true).processes.map(\.id)
        guard processIDs.isDisjoint(with: ids) else { return }
        processIDs.formUnion(ids)
        // Files of different deployments may have one name.
        add(content, named: "\(key)-\(row.text("resourceName"))")
    }

    private mutating func add(_ content: [UInt8], named name: String) {
        resources.append(DeploymentResource(name: name, content: content))
        words.formUnion(Self.words(in: content))
    }

    /// Those of the tenant hide the global ones.
    private func clusterVariables() async throws -> JSONObject {
        var variables = JSONObject()
        guard words.contains("vars") else { return variables }
        let all = try await session.all("/cluster-variables/search?truncateValues=false", where: .object(JSONObject()))
        let own = all.filter {
            $0.text("scope") != "GLOBAL" && $0.text("tenantId") == history.instance.text("tenantId")
        }
        for row in all.filter({ $0.text("scope") == "GLOBAL" }) + own {
            variables.set(row.text("name"), try JSONParser.parse(Array(row.text("value").utf8)))
        }
        return variables
    }
}
