import CommandLineClient
import JSON
import ProcessEngine

/// The words of some files. Expressions may name a file too, so it counts as needed if the words of its id occur.
struct Words {
    private var words: Set<String> = []

    init(_ bytes: [UInt8] = []) { add(bytes) }

    mutating func add(_ bytes: [UInt8]) { words.formUnion(Self.split(bytes)) }

    func contains(_ word: String) -> Bool { words.contains(word) }

    /// Models name a data type without the suffix of its file. A service is described in files of any name, and a
    /// decision's imports go by their namespace.
    func mayUse(_ id: DeployedID) -> Bool {
        if id.kind == ResourceKind.service.rawValue, contains("serviceNode") { return true }
        if id.kind == ResourceKind.decisionRequirements.rawValue, contains("importType") { return true }
        let name =
            id.name.hasSuffix(DeployedID.typeSuffix) ? id.name.dropLast(DeployedID.typeSuffix.count) : id.name[...]
        return Self.split(Array(name.utf8)).allSatisfy(words.contains)
    }

    private static func split(_ bytes: [UInt8]) -> [String] {
        bytes.split { $0 < 128 && !(0x61...0x7A).contains($0 | 0x20) && !(0x30...0x39).contains($0) }
            .map { String(decoding: $0, as: UTF8.self) }
    }
}

/// Gathers the files for one deployment in a sandbox: those that are given, and the deployed ones that they need.
struct FileChoice {
    private let deployed: DeployedFiles
    private var resources: [DeploymentResource] = []
    private var ids: Set<DeployedID> = []
    private var words = Words()
    /// Of the deployed versions that were chosen.
    private(set) var versionKeys: Set<String> = []

    init(among deployed: DeployedFiles) { self.deployed = deployed }

    mutating func add(_ file: DeploymentResource, defining defined: [DeployedID]) {
        resources.append(file)
        ids.formUnion(defined)
        words.add(file.content)
    }

    mutating func need(_ names: some Sequence<String>) { for name in names { words.add(Array(name.utf8)) } }

    /// Adds the versions that an instance began with, and the decisions that it evaluated.
    mutating func add(versionsOf history: InstanceHistory) async throws {
        for item in history.events + history.bindings { words.add(item.serialized()) }
        for key in history.versionKeys {
            guard let row = (deployed.processes + deployed.resources).first(where: { $0.versionKey == key }) else {
                continue
            }
            try await add(row)
        }
    }

    /// - Parameter variables: replace the tenant's cluster variables of the same names.
    mutating func bench(variables: JSONObject = JSONObject()) async throws -> TestBench {
        var rest = deployed.latest
        while let place = rest.firstIndex(where: { words.mayUse(DeployedID($0)) }) {
            try await add(rest.remove(at: place))
        }
        var all = words.contains("vars") ? try await deployed.clusterVariables() : JSONObject()
        for member in variables.members { all.set(member.key, member.value) }
        let earlier = try await EarlierVersions(for: resources, words: words, among: deployed)
        return try TestBench(resources, variables: all, after: earlier)
    }

    private mutating func add(_ row: JSONValue) async throws {
        guard !ids.contains(DeployedID(row)) else { return }
        let content = try await deployed.content(of: row)
        let defined =
            row.isProcess ? try DeployedID.processes(in: content) : deployed.parts(ofFileWith: row).map(DeployedID.init)
        // One deployment cannot have two versions of anything.
        guard ids.isDisjoint(with: defined) else { return }
        // The other processes of a file are versions of their own.
        let others = deployed.latest.filter { $0.isProcess && defined.contains(DeployedID($0)) }
        for other in others where try await deployed.content(of: other) == content {
            versionKeys.insert(other.versionKey)
        }
        versionKeys.formUnion(deployed.parts(ofFileWith: row).map(\.versionKey))
        // A plain file is known by its name, but other files of different deployments may have the same one.
        let name = row.text("resourceName")
        let isRenamed = row.isProcess || resources.contains { $0.name == name }
        add(
            DeploymentResource(name: isRenamed ? "\(row.versionKey)-\(name)" : name, content: content),
            defining: defined
        )
    }
}

extension InstanceHistory {
    /// Of the processes and decisions that have run, in that order.
    var versionKeys: [String] {
        var seen: Set<String> = [""]
        return events.map {
            $0.detail($0.eventType.hasPrefix("decision.") ? "decisionDefinitionKey" : "processDefinitionKey")
        }
        .filter { seen.insert($0).inserted }
    }

    /// Runs a recorded test against the server's own files, so that a test which cannot pass is known at once.
    ///
    /// - Returns: why it fails; empty if it passes.
    package func failure(of test: TestCase, with source: any HistorySource) async throws -> [String] {
        var choice = FileChoice(among: try await DeployedFiles(of: instance.text("tenantId"), from: source))
        try await choice.add(versionsOf: self)
        return try await choice.bench().run(test)
    }
}
