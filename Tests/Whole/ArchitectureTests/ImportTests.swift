import Foundation
import Testing

/// The files of the project, as the tests of its shape see them.
enum Project {
    static let root = URL(filePath: #filePath).resolvingSymlinksInPath()
        .deletingLastPathComponent().deletingLastPathComponent().deletingLastPathComponent().deletingLastPathComponent()

    struct File: Sendable {
        /// The folder of the kind of target: "Cores", "Edges" …
        var room: String
        /// The folder below.
        var target: String
        var path: String
        var lines: [Substring]
    }

    static func files(in folder: String) throws -> [File] {
        let base = root.appending(path: folder)
        let found = FileManager.default.enumerator(at: base, includingPropertiesForKeys: nil)?.allObjects ?? []
        // What protoc generates follows rules of its own.
        let isWritten = { (url: URL) in url.pathExtension == "swift" && !url.path.hasSuffix(".pb.swift") }
        return try found.compactMap { $0 as? URL }.filter(isWritten).map { url in
            let parts = url.resolvingSymlinksInPath().pathComponents.dropFirst(
                base.resolvingSymlinksInPath().pathComponents.count
            )
            let text = try String(contentsOf: url, encoding: .utf8)
            return File(
                room: parts.first ?? "",
                target: parts.dropFirst().first ?? "",
                path: ([folder] + parts).joined(separator: "/"),
                lines: text.split(separator: "\n", omittingEmptySubsequences: false)
            )
        }.sorted { $0.path < $1.path }
    }

    /// The modules a file imports.
    static func imports(of file: File) -> [String] {
        file.lines.compactMap { (line) -> String? in
            let words = line.split(separator: " ")
            guard let position = words.firstIndex(of: "import"), words.count > position + 1 else { return nil }
            let modifiers: Set<Substring> = [
                "package", "public", "internal", "private", "fileprivate", "@preconcurrency", "@_exported",
            ]
            guard words.prefix(position).allSatisfy({ modifiers.contains($0) }) else { return nil }
            let kinds: Set<Substring> = ["struct", "class", "enum", "protocol", "func", "typealias", "var", "let"]
            let name = words.dropFirst(position + 1).first { !kinds.contains($0) } ?? ""
            return name.split(separator: ".").first.map(String.init)
        }
    }
}

/// The table of architecture.md, section 1, with the targets of decision 0005: what each may import of ours, and what
/// of others. The direction may not change; a new target needs a line here and a reason.
@Suite struct ImportTests {
    private struct Rule: Sendable {
        var ours: Set<String>
        var others: Set<String> = []
        /// Nothing of the system: no clock, no randomness, no files, no threads.
        var isPure = false
    }

    private static let standard: Set<String> = [
        "Darwin", "Dispatch", "Foundation", "Glibc", "Musl", "Synchronization",
    ]

    private static let rules: [String: Rule] = [
        // The formats of a backup, its schedule, and where a restore cuts the groups' logs.
        "BackupCore": Rule(ours: ["Checksum", "Identifiers", "RaftCore", "Records", "StateMachine"], isPure: true),
        "BPMNModel": Rule(ours: [], isPure: true),
        "Checksum": Rule(ours: ["CProcessor"], isPure: true),
        // A function of its input, by a library in C.
        "Compression": Rule(ours: ["CZstd"], isPure: true),
        "FEEL": Rule(ours: ["Randomness"], isPure: true),
        // Names of groups, nodes and places in logs: whoever speaks of one imports it.
        "Identifiers": Rule(ours: [], isPure: true),
        "JSON": Rule(ours: [], isPure: true),
        "Linearizability": Rule(ours: [], isPure: true),
        // One generator for all: its seed is an input, so that it is as pure as a sum.
        "RaftCore": Rule(ours: ["Identifiers", "Randomness"], isPure: true),
        "Randomness": Rule(ours: [], isPure: true),
        "Records": Rule(ours: ["Identifiers"], isPure: true),
        // What modules declare, and what a replica drives: it knows none of them.
        "StateMachine": Rule(ours: ["Identifiers", "Records"], isPure: true),
        "ProcessEngine": Rule(
            ours: ["BPMNModel", "FEEL", "Identifiers", "JSON", "Records", "StateMachine"],
            isPure: true
        ),
        // The list of modules: the only place that knows them all.
        "InstalledModules": Rule(
            ours: [
                "Alarms", "ClusterState", "Identifiers", "Identity", "ProcessEngine", "Runners", "Schedules",
                "StateMachine", "Objects",
            ],
            isPure: true
        ),
        // Reads the engine's jobs, so that a lease is checked in the same step as what it allows (decision 161).
        "Runners": Rule(ours: ["Identifiers", "JSON", "ProcessEngine", "Records", "StateMachine"], isPure: true),
        // Objects, and which chunks a node has to keep.
        "Objects": Rule(ours: ["Hashing", "Identifiers", "JSON", "Records", "StateMachine"], isPure: true),
        "ClusterState": Rule(ours: ["Records", "StateMachine"], isPure: true),
        "Outcomes": Rule(ours: ["StateMachine"], isPure: true),
        "ReplicaCore": Rule(
            ours: ["Checksum", "Compression", "Identifiers", "Outcomes", "RaftCore", "Records", "StateMachine"],
            isPure: true
        ),
        "BPMNParsing": Rule(ours: ["BPMNModel", "CExpat", "FEEL"], isPure: true),
        // Compiles bundles to models. It reads YAML with the library in C that Yams brings.
        "Bundles": Rule(ours: ["BPMNModel", "BPMNParsing", "FEEL", "JSON"], others: ["CYaml"], isPure: true),
        // What is asked of members whose states are compared, and what follows from their answers.
        "Comparison": Rule(ours: ["Identifiers", "Records", "StateMachine"], isPure: true),
        "Gateway": Rule(
            ours: [
                "Alarms", "Comparison", "Health", "Identifiers", "Identity", "Objects", "Outcomes", "ProcessEngine",
            ],
            isPure: true
        ),
        "Alarms": Rule(ours: ["Identifiers", "Records", "StateMachine"], isPure: true),
        // A function of its input, by a library in C.
        "Hashing": Rule(ours: ["COpenSSL"], isPure: true),
        "Identity": Rule(ours: ["Hashing", "Identifiers", "Records", "StateMachine"], isPure: true),
        // Cron's grammar is that of models, and the rules of time zones are those of expressions.
        "Schedules": Rule(
            ours: ["BPMNModel", "FEEL", "Hashing", "Identifiers", "JSON", "Records", "StateMachine"],
            isPure: true
        ),
        // Checks passwords and tokens, and fetches the keys of an identity provider.
        "Authentication": Rule(
            ours: ["COpenSSL", "Hashing", "JSON"],
            others: ["AsyncHTTPClient", "JWTKit", "Logging", "NIOCore"]
        ),
        // Who is down, which alarms that raises, and who is told.
        "Health": Rule(ours: ["Alarms", "Identifiers", "JSON", "Records", "StateMachine"], isPure: true),
        // Sends notifications; OpenSSL signs them.
        "Channels": Rule(
            ours: ["Alarms", "CCurl", "Hashing", "Health", "Identifiers", "JSON"],
            others: ["Subprocess", "SystemPackage"]
        ),
        // What runners do: processes, requests, files and rows. It knows nothing of the cluster.
        "BuiltInJobs": Rule(
            ours: ["CExpat", "CJobs", "Compression", "FEEL", "Hashing", "JSON", "ProcessKit"],
            others: ["AsyncHTTPClient", "NIOCore", "NIOHTTP1", "NIOSSL"]
        ),
        "SQLite": Rule(ours: ["CSQLite"]),
        "StorageFiles": Rule(ours: ["CFileIdentity"]),
        // Time-outs that do not go by the wall clock.
        "Waiting": Rule(ours: []),
        "RaftLog": Rule(ours: ["Checksum", "Identifiers", "RaftCore", "StorageFiles"]),
        "StateStore": Rule(ours: [
            "Comparison", "Compression", "CProcessor", "Identifiers", "InstalledModules", "JSON", "ProcessEngine",
            "Records", "SQLite", "Waiting",
        ]),
        "ClusterCertificates": Rule(ours: ["COpenSSL"]),
        "ClusterTransport": Rule(
            ours: ["CLibuv", "COpenSSL", "Checksum", "Identifiers", "RaftCore"],
            others: ["Logging", "SwiftProtobuf"]
        ),
        // Files for browsers, which the binary brings.
        "Console": Rule(ours: ["CConsoleSite", "Checksum", "Compression"]),
        // Files that are dropped for schedules.
        "DropFolders": Rule(
            ours: ["Gateway", "Hashing", "Outcomes", "Schedules", "StateMachine"],
            others: ["Logging"]
        ),
        // Other clusters, which a node reaches for its administrators.
        "Fleet": Rule(ours: ["JSON"], others: ["AsyncHTTPClient", "NIOCore", "NIOHTTP1", "NIOSSL"]),
        "HTTPAPI": Rule(
            ours: [
                "BPMNModel", "BPMNParsing", "Bundles", "Hashing", "Objects",
                "Alarms", "Authentication", "Comparison", "Console", "Fleet", "Gateway", "Health", "Identifiers",
                "Identity", "InstalledModules", "JSON", "Outcomes", "ProcessEngine", "Runners", "Schedules",
            ],
            others: [
                "HummingbirdCore", "Logging", "NIOCore", "NIOHTTP1", "NIOHTTP2", "NIOPosix", "NIOSSL", "NIOTLS",
                "ServiceLifecycle",
            ]
        ),
        // Models are checked without a server, by the same code.
        "CommandLineClient": Rule(
            ours: [
                "BPMNModel", "BPMNParsing", "BuiltInJobs", "Bundles", "ClusterCertificates", "Compression", "FEEL",
                "JSON", "ProcessKit",
            ],
            others: [
                "ArgumentParser", "AsyncHTTPClient", "NIOCore", "NIOHTTP1", "NIOPosix", "NIOSSL", "Subprocess",
                "SystemPackage",
            ]
        ),
        "Node": Rule(
            ours: [
                "Alarms", "BackupCore", "BPMNModel", "BPMNParsing", "Channels", "ClusterCertificates",
                "ClusterTransport", "Comparison", "FEEL", "Gateway", "Health", "Identifiers", "Identity",
                "InstalledModules", "JSON", "Outcomes", "ProcessEngine", "RaftCore", "RaftLog", "Records",
                "ReplicaCore", "SQLite", "StateStore", "Objects", "Waiting",
            ],
            others: ["Logging", "NIOPosix"]
        ),
        // What tools and tests do with processes, files, ports and HTTP; the executable brings the drills, so it is
        // small.
        "ProcessKit": Rule(ours: ["JSON"]),
        "Drills": Rule(
            ours: ["JSON", "Linearizability", "ProcessKit", "Randomness"],
            others: ["ArgumentParser", "Yams"]
        ),
        "thalweg": Rule(
            ours: [
                "Authentication", "ClusterCertificates", "CommandLineClient", "Drills", "Fleet", "Gateway", "HTTPAPI",
                "Node", "DropFolders",
            ],
            others: [
                "ArgumentParser", "Logging", "NIOCore", "NIOPosix", "ServiceLifecycle", "UnixSignals",
            ]
        ),
    ]

    /// Test kits and tools, which may see everything; nothing of the server may see them.
    private static let kits: Set<String> = [
        "NodeSimulation", "PlainState", "SimulatedDisk", "Simulation", "thalweg-bench", "thalweg-simulate",
    ]

    private static let librariesInC: Set<String> = [
        "CConsoleSite", "CCurl", "CExpat", "CFileIdentity", "CJobs", "CLibuv", "COpenSSL", "CProcessor", "CSQLite",
        "CZstd",
    ]

    @Test func `each target imports only what the table allows`() throws {
        let files = try Project.files(in: "Sources")
        #expect(files.count > 100)
        let ours = Set(files.map(\.target)).union(Self.rules.keys).union(Self.librariesInC)
        for file in files where !Self.kits.contains(file.target) {
            guard let rule = Self.rules[file.target] else {
                Issue.record("\(file.path): Expected a target of the table, but got '\(file.target)'")
                continue
            }
            for module in Project.imports(of: file) where module != "Swift" {
                let isAllowed: Bool
                if ours.contains(module) {
                    isAllowed = rule.ours.contains(module)
                } else if Self.standard.contains(module) {
                    isAllowed = !rule.isPure
                } else {
                    isAllowed = rule.others.contains(module)
                }
                #expect(isAllowed, "\(file.path) imports \(module)")
            }
        }
    }

    @Test func `each target lies in the room of its kind`() throws {
        let pureRooms: Set<String> = ["Cores", "Modules"]
        let rooms = pureRooms.union(["CLibraries", "Drivers", "Edges", "Kits", "Tools"])
        for file in try Project.files(in: "Sources") {
            #expect(rooms.contains(file.room), "\(file.path)")
            // The first two read XML and YAML with libraries in C.
            let exceptions = ["BPMNParsing", "Bundles", "Linearizability"]
            guard let rule = Self.rules[file.target], !exceptions.contains(file.target) else { continue }
            #expect(rule.isPure == pureRooms.contains(file.room), "\(file.path)")
        }
    }

    @Test func `the manifest allows no more than the table`() throws {
        let manifest = try String(contentsOf: Project.root.appending(path: "Package.swift"), encoding: .utf8)
        for (target, rule) in Self.rules {
            for name in Self.dependencies(of: target, in: manifest) ?? [] {
                #expect(rule.ours.contains(name), "Package.swift lets \(target) depend on \(name)")
            }
        }
    }

    /// The targets of ours that a target depends on; nil when there is no such target.
    private static func dependencies(of target: String, in manifest: String) -> [String]? {
        guard
            let declaration = [".target(", ".executableTarget("].lazy
                .compactMap({ kind in
                    manifest.range(of: "\\\(kind)\\s*name: \"\(target)\"", options: .regularExpression)
                }).first
        else { return nil }
        let rest = manifest[declaration.upperBound...]
        let end = rest.range(of: "swiftSettings:")?.lowerBound ?? rest.endIndex
        guard let list = rest[..<end].range(of: "dependencies: [") else { return [] }
        let names = rest[list.upperBound..<end].split(separator: "]")[0]
        return names.split(separator: ",").compactMap { part in
            let word = part.split(whereSeparator: { " \n".contains($0) }).joined()
            return word.hasPrefix("\"") ? String(word.dropFirst().dropLast()) : nil
        }
    }

    @Test func `only the wrapper sees SQLite's interface, only stores see the wrapper`() throws {
        for file in try Project.files(in: "Sources") {
            for module in Project.imports(of: file) {
                switch module {
                case "CSQLite": #expect(["SQLite", "SimulatedDisk"].contains(file.target), "\(file.path)")
                case "SQLite":
                    // Node tells its errors apart, nothing more.
                    let users: Set<String> = ["Node", "NodeSimulation", "SimulatedDisk", "Simulation", "StateStore"]
                    #expect(users.contains(file.target), "\(file.path)")
                case "CLibuv": #expect(file.target == "ClusterTransport", "\(file.path)")
                case "COpenSSL":
                    let users = ["Authentication", "ClusterCertificates", "ClusterTransport", "Hashing"]
                    #expect(users.contains(file.target), "\(file.path)")
                default: break
                }
            }
        }
    }

    @Test func `what decides has no clock, no chance and no tasks of its own`() throws {
        let banned = [
            " Date()", " UUID()", "ContinuousClock", "SuspendingClock", ".random(in:", ".shuffled()",
            ".randomElement()",
            "Task {", "Task.detached", "async ", "await ", "DispatchQueue", "SystemRandomNumberGenerator",
        ]
        for file in try Project.files(in: "Sources") where Self.rules[file.target]?.isPure ?? false {
            // The protocols between edges are asynchronous by nature, and decide nothing.
            if file.target == "Gateway" { continue }
            for (number, line) in file.lines.enumerated() {
                guard let code = line.split(separator: "//", maxSplits: 1, omittingEmptySubsequences: false).first
                else {
                    continue
                }
                // A user task is not one of Swift's.
                for word in banned where code.replacing("UserTask", with: "").contains(word) {
                    Issue.record("\(file.path):\(number + 1) uses \(word)")
                }
            }
        }
    }
}
