import Foundation
import Testing

/// The direction of imports (docs/architecture.md). The rules follow from folders, so a new feature needs no line here.
@Suite struct ImportTests {
    /// The layers that each layer may import beside itself.
    private static let layers: [String: Set<String>] = [
        "Base": [],
        "Cluster": ["Base"],
        "Web": ["Base", "Cluster"],
        "Client": ["Base", "Cluster"],
        "Runner": ["Base", "Client"],
        "Features": ["Base", "Cluster", "Web", "Client", "Runner"],
        "Tools": ["Base", "Cluster", "Web", "Client", "Runner", "Features"],
        "TestKits": ["Base", "Cluster", "Features"],
    ]

    /// Programs that are not shipped, and so may use test kits.
    private static let developmentTools: Set<String> = ["thalweg-bench", "thalweg-simulate"]

    /// Pure targets beside the features' models.
    private static let pureCores: Set<String> = [
        "BackupCore", "Basics", "BPMNModel", "BPMNParsing", "Bundles", "ChangeRules", "Comparison", "DMN", "FEEL",
        "FEELChecking", "Forms", "Gateway", "InstanceRecords", "JobSchema", "JSON", "JSONSchema", "Linearizability",
        "RaftCore", "Records", "ReplicaCore", "ServiceDescriptions", "StateMachine", "XMLReading",
    ]

    /// Libraries in C of which pure targets call only functions of their input.
    private static let pureLibraries: Set<String> = [
        "CExpat", "CIconv", "COpenSSL", "CProcessor", "CYaml", "CZlib", "CZstd", "Swift",
    ]

    private static func isPure(_ target: Project.Target) -> Bool {
        pureCores.contains(target.name) || target.layer == "Features" && target.folder.hasSuffix("/Model")
    }

    private static func sourceTargets() throws -> [Project.Target] {
        try Project.targets().filter { $0.folder.hasPrefix("Sources/") }
    }

    @Test func `the manifest lists exactly the imports that are not implied`() throws {
        let (targets, imports) = (try Project.targets(), try Project.imports())
        var implied: [String: Set<String>] = ["InstalledFeatures": Set(targets.filter(\.isFeature).map(\.name))]
        for feature in targets where feature.isFeature {
            let model = targets.filter { $0.folder == "\(feature.folder)/Model" }.map(\.name)
            implied[feature.name] = Set(model + ["FeatureKit"])
        }
        var known: [String: Set<String>] = [:]
        func direct(_ name: String) -> Set<String> { imports[name, default: []].union(implied[name] ?? []) }
        func indirect(_ name: String) -> Set<String> {
            let found = known[name] ?? Set(direct(name).flatMap { direct($0).union(indirect($0)) })
            known[name] = found
            return found
        }
        #expect(targets.count > 50)
        #expect(try Project.files(in: "Sources").filter(\.target.isEmpty).map(\.path) == [], "these are in no target")
        for target in targets {
            let needed = direct(target.name).subtracting(implied[target.name] ?? []).subtracting(indirect(target.name))
            #expect(target.uses == needed, "'uses' of \(target.name) must be \(needed.sorted())")
        }
    }

    @Test func `a feature is its model and one more target`() throws {
        let further = try Self.sourceTargets().filter { target in
            target.layer == "Features" && target.folder.split(separator: "/").count > 3
                && !target.folder.hasSuffix("/Model")
        }
        // docs/architecture.md gives the reasons.
        let exceptions = ["BPMNParsing", "Bundles", "CPluginKit", "ChangeRules", "LakeTables", "ServiceDescriptions"]

        #expect(further.map(\.name).sorted() == exceptions)
    }

    @Test func `the manifest names no outside package`() throws {
        let manifest = try String(contentsOf: Project.root.appending(path: "Package.swift"), encoding: .utf8)

        #expect(!manifest.contains(".package(") && !manifest.contains(".product("))
    }

    @Test func `imports go down the layers, so nothing below the features knows one`() throws {
        let (targets, imports) = (try Self.sourceTargets(), try Project.imports())
        let layerOf = Dictionary(uniqueKeysWithValues: targets.map { ($0.name, $0.layer) })
        for target in targets {
            var allowed = try #require(Self.layers[target.layer], "\(target.folder) is in no layer").union([
                target.layer
            ])
            if Self.developmentTools.contains(target.name) { allowed.insert("TestKits") }
            for used in imports[target.name] ?? [] {
                #expect(allowed.contains(layerOf[used] ?? ""), "\(target.folder) imports \(used)")
            }
        }
    }

    @Test func `feature folders do not import each other, directly or through others`() throws {
        let targets = try Self.sourceTargets().filter { $0.layer == "Features" }
        let folderOf = Dictionary(uniqueKeysWithValues: targets.map { ($0.name, $0.folder.split(separator: "/")[2]) })
        let used = try Project.imports()
        var imports: [Substring: Set<Substring>] = [:]
        for target in targets {
            let own = try #require(folderOf[target.name])
            imports[own, default: []].formUnion(
                (used[target.name] ?? []).compactMap { folderOf[$0] }.filter { $0 != own }
            )
        }
        #expect(imports["Services"]?.contains("Processes") == true)
        // Folders that import no remaining one are in no cycle.
        while let leaf = imports.first(where: { $0.value.isDisjoint(with: imports.keys) })?.key { imports[leaf] = nil }
        #expect(imports.isEmpty, "these folders are in a cycle, or import one: \(imports.keys.sorted())")
    }

    @Test func `pure targets import only pure targets`() throws {
        let pure = Set(try Self.sourceTargets().filter(Self.isPure).map(\.name))
        #expect(pure.isSuperset(of: Self.pureCores))
        for file in try Project.files(in: "Sources") where pure.contains(file.target) {
            for module in file.imports {
                #expect(pure.contains(module) || Self.pureLibraries.contains(module), "\(file.path) imports \(module)")
            }
        }
    }

    @Test func `every feature is in the one list, and no feature imports that list`() throws {
        let targets = try Self.sourceTargets()
        let features = targets.filter(\.isFeature).map(\.name)
        let list = try #require(targets.first { $0.name == "InstalledFeatures" })

        #expect(list.layer == "Tools")
        #expect(features.count >= 10)
        #expect(try Set(features).subtracting(Project.imports()[list.name] ?? []) == [])
    }

    @Test func `only the executable imports the importer of format 1`() throws {
        let importers = try Project.files(in: "Sources").filter { $0.imports.contains("LegacyImport") }

        #expect(Set(importers.map(\.target)) == ["thalweg"])
    }

    @Test func `only wrappers see the C libraries, and only stores see SQLite's wrapper`() throws {
        for file in try Project.files(in: "Sources") {
            for module in file.imports {
                switch module {
                case "CSQLite": #expect(["Databases", "SQLite", "SimulatedDisk"].contains(file.target), "\(file.path)")
                case "SQLite":
                    // Node tells its errors apart, nothing more.
                    let users: Set<String> = [
                        "LegacyImport", "Node", "NodeSimulation", "SimulatedDisk", "Simulation", "StateStore",
                        "TestCatalogue",
                    ]
                    #expect(users.contains(file.target), "\(file.path)")
                case "CExpat": #expect(file.target == "XMLReading", "\(file.path)")
                case "CLibuv": #expect(file.target == "Networking", "\(file.path)")
                case "CNghttp2": #expect(file.target == "HTTPFraming", "\(file.path)")
                case "CYaml": #expect(file.target == "Bundles", "\(file.path)")
                case "CCurl": #expect(["OutboundHTTP", "RemoteFiles"].contains(file.target), "\(file.path)")
                case "COpenSSL":
                    let users = [
                        "Authentication", "ClusterCertificates", "Encryption", "Hashing",
                        "Networking", "ObjectsFeature", "OutboundHTTP", "PEM", "PluginHost", "ProcessKit",
                    ]
                    #expect(users.contains(file.part), "\(file.path)")
                default: break
                }
            }
        }
    }

    /// Any other client would miss the rules for redirects, proxies and retries.
    @Test func `one module makes every asynchronous HTTP request`() throws {
        let files = try Project.files(in: "Sources").filter { file in
            file.has(any: ["ccurl_multi_", "ccurl_link_"]) || file.imports.contains("FoundationNetworking")
        }
        #expect(Set(files.map(\.target)) == ["OutboundHTTP"], "use OutboundClient")
    }

    @Test func `what decides has no clock, no chance and no tasks of its own`() throws {
        let banned = [
            " Date()", " UUID()", "ContinuousClock", "SuspendingClock", ".random(in:", ".shuffled()",
            ".randomElement()",
            "Task {", "Task.detached", "async ", "await ", "DispatchQueue", "SystemRandomNumberGenerator",
        ]
        let pure = Set(try Self.sourceTargets().filter(Self.isPure).map(\.name))
        for file in try Project.files(in: "Sources") where pure.contains(file.target) {
            // The protocols between edges are asynchronous by nature, and decide nothing.
            if file.target == "Gateway" { continue }
            for (number, line) in file.lines(with: banned) {
                guard let code = line.split(separator: "//", maxSplits: 1, omittingEmptySubsequences: false).first
                else {
                    continue
                }
                // A user task or a service task is not one of Swift's.
                for word in banned where code.replacing(/[a-z]Task/, with: "").contains(word) {
                    Issue.record("\(file.path):\(number) uses \(word)")
                }
            }
        }
    }
}
