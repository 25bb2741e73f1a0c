// swift-tools-version: 6.2
import Glibc
import PackageDescription

/// The test targets that `scripts/test --target` names.
let chosenTests = Context.environment["THALWEG_TEST_TARGETS"]?.split(separator: " ").map(String.init)

/// Set by `scripts/build --quick`, where compiling quickly counts for more than running quickly.
let isQuick = Context.environment["THALWEG_QUICK"] != nil

/// The targets that `scripts/build-optimized` has compiled to LLVM bitcode, so that the linker optimises them together.
let bitcodeTargets = Context.environment["THALWEG_BITCODE_TARGETS"]?.split(separator: " ").map(String.init) ?? []
let bitcode = SwiftSetting.unsafeFlags(["-Xfrontend", "-emit-bc", "-Xfrontend", "-lto=llvm-thin"])

/// The benchmark program takes long to compile, so its tests are built only when they are named.
func isBuilt(test name: String) -> Bool { chosenTests?.contains(name) ?? (name != "ThalwegBenchTests") }

/// How hard the compiler works on a target. Optimising is most of the build time, so it is spent where it pays.
enum Optimization {
    /// Where servers and simulations spend their time. Optimised in debug builds too, with checks left on, because the
    /// tests take several times as long otherwise.
    case hot
    /// What every request passes through. Optimised in debug builds too, because some faults show only in such code.
    case serving
    /// Optimised in release builds.
    case standard
    /// Never optimised: subcommands, administration and other code that mostly waits.
    case cold

    var settings: [SwiftSetting] {
        let rules: [SwiftSetting] = [
            .swiftLanguageMode(.v6),
            .enableUpcomingFeature("ExistentialAny"),
            .enableUpcomingFeature("MemberImportVisibility"),
            .enableUpcomingFeature("InternalImportsByDefault"),
            .treatAllWarnings(as: .error),
            // Exclusivity checks cost a twentieth of the CPU time. Debug builds, and so the tests, keep them.
            .unsafeFlags(["-enforce-exclusivity=unchecked"], .when(configuration: .release)),
        ]
        let optimized = isQuick ? rules : rules + [.unsafeFlags(["-O"], .when(configuration: .debug))]
        switch self {
        // Records are declared in one module and read by generic code in another. Only cross-module optimisation
        // specialises that code, and only for public declarations.
        case .hot: return optimized + [.unsafeFlags(["-cross-module-optimization"], .when(configuration: .release))]
        case .serving: return optimized
        case .standard: return rules
        case .cold: return rules + [.unsafeFlags(["-Onone"], .when(configuration: .release))]
        }
    }
}

/// Links with lld, and packs relocations where glibc supports that (2.36 and later).
let linkerFlags: [String] = {
    var name = [CChar](repeating: 0, count: 64)
    confstr(Int32(_CS_GNU_LIBC_VERSION), &name, name.count)
    let text = String(decoding: name.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
    let isOld = text.split { !$0.isNumber }.compactMap { Int($0) }.lexicographicallyPrecedes([2, 36])
    return ["-use-ld=lld"] + (isOld ? [] : ["-Xlinker", "-z", "-Xlinker", "pack-relative-relocs"])
}()

/// A target is named after its folder, unless it says otherwise.
@MainActor extension Target {
    private static func name(of folder: String) -> String { String(folder.split(separator: "/").last ?? "") }

    static func library(
        _ folder: String,
        named name: String? = nil,
        _ optimization: Optimization = .standard,
        uses dependencies: [Dependency] = [],
        exclude: [String] = []
    ) -> Target {
        let name = name ?? Self.name(of: folder)
        return .target(
            name: name,
            dependencies: dependencies,
            path: "Sources/\(folder)",
            exclude: exclude,
            swiftSettings: optimization.settings + (bitcodeTargets.contains(name) ? [bitcode] : [])
        )
    }

    /// An executable. All of them use mimalloc, so that benchmarks measure what a server runs.
    static func program(_ folder: String, uses dependencies: [Dependency]) -> Target {
        .executableTarget(
            name: name(of: folder),
            dependencies: dependencies,
            path: "Sources/\(folder)",
            swiftSettings: Optimization.standard.settings,
            linkerSettings: [.linkedLibrary("mimalloc"), .unsafeFlags(linkerFlags)]
        )
    }

    static func clang(
        _ folder: String,
        named name: String? = nil,
        uses dependencies: [Dependency] = [],
        exclude: [String] = [],
        headers: String? = nil
    ) -> Target {
        .target(
            name: name ?? Self.name(of: folder),
            dependencies: dependencies,
            path: "Sources/\(folder)",
            exclude: exclude,
            cSettings: headers.map { [.unsafeFlags(["-I", $0])] }
        )
    }

    static func system(_ name: String, pkgConfig: String? = nil, apt: String? = nil) -> Target {
        .systemLibrary(
            name: name,
            path: "Sources/Base/\(name)",
            pkgConfig: pkgConfig,
            providers: apt.map { [.apt([$0])] }
        )
    }

    static func tests(_ folder: String, uses dependencies: [Dependency] = [], exclude: [String] = []) -> Target {
        .testTarget(
            name: name(of: folder),
            dependencies: dependencies,
            path: "Tests/\(folder)",
            exclude: exclude,
            swiftSettings: Optimization.standard.settings,
            linkerSettings: [.unsafeFlags(["-use-ld=lld"])]
        )
    }
}

let systemLibraries: [Target] = [
    .system("CExpat", pkgConfig: "expat", apt: "libexpat1-dev"),
    .system("CFileIdentity"),
    .system("CIconv"),
    .system("CMemoryFile"),
    .system("CLibuv", pkgConfig: "libuv", apt: "libuv1-dev"),
    .system("CNghttp2", pkgConfig: "libnghttp2", apt: "libnghttp2-dev"),
    .system("COpenSSL", pkgConfig: "openssl", apt: "libssl-dev"),
    .system("CProcessor"),
    .system("CSQLite", pkgConfig: "sqlite3", apt: "libsqlite3-dev"),
    .system("CYaml", pkgConfig: "yaml-0.1", apt: "libyaml-dev"),
    .system("CZlib", pkgConfig: "zlib", apt: "zlib1g-dev"),
    .system("CZstd", pkgConfig: "libzstd", apt: "libzstd-dev"),
]

/// `uses` lists exactly what a target imports. ImportTests checks that, and the direction between the layers.
let targets: [Target] = [
    // MARK: Base

    .library("Base/BPMNModel", .hot, uses: ["Encodings"]),
    .clang("Base/CCurl"),
    .clang("Base/CLDAP"),
    .library("Base/Checksum", .hot, uses: ["CProcessor"]),
    .library("Base/CommandParsing"),
    .library("Base/Compression", .hot, uses: ["CZlib", "CZstd"]),
    .library("Base/DMN", uses: ["FEEL", "FEELChecking", "JSON", "XMLReading"]),
    .library("Base/Encodings", .hot),
    .library("Base/Encryption", uses: ["COpenSSL"]),
    .library("Base/FEEL", .hot, uses: ["Encodings", "Randomness"]),
    .library("Base/FEELChecking", uses: ["FEEL", "JSON", "Suggestions"]),
    .library(
        "Base/FileStores",
        uses: ["Encodings", "Hashing", "HTTPMessages", "OutboundHTTP", "ProcessKit", "StorageFiles", "XMLReading"]
    ),
    .library("Base/Forms", uses: ["FEEL", "FEELChecking", "JSON"]),
    .library("Base/Hashing", uses: ["COpenSSL"]),
    .library("Base/HTTPFraming", .hot, uses: ["CNghttp2", "HTTPMessages"]),
    .library("Base/HTTPMessages", .hot),
    .library("Base/Identifiers", .hot),
    .library("Base/JSON", .hot),
    .library("Base/JSONSchema", .hot, uses: ["FEEL", "JSON"]),
    .library("Base/Lifecycle"),
    .library("Base/Linearizability", .hot),
    .library("Base/Logs"),
    .library("Base/MailTransport", uses: ["Hashing", "ProcessKit"]),
    .library("Base/Networking", .hot, uses: ["CLibuv", "COpenSSL", "PEM"]),
    .library(
        "Base/OutboundHTTP",
        uses: ["CCurl", "COpenSSL", "Hashing", "HTTPMessages", "Networking", "PEM", "Waiting"]
    ),
    .library("Base/PEM", .serving, uses: ["COpenSSL"]),
    .library("Base/ProcessKit", uses: ["COpenSSL", "Encodings", "JSON", "PEM", "Waiting"]),
    .library("Base/Protobuf", .hot, uses: ["JSON"]),
    .library("Base/Randomness", .hot),
    .library("Base/SQLite", .hot, uses: ["CSQLite"]),
    .library("Base/StorageFiles", .hot, uses: ["CFileIdentity"]),
    .library("Base/Suggestions"),
    .library("Base/TextFiles", uses: ["CIconv"]),
    .library("Base/TimeZones", uses: ["FEEL"]),
    .library("Base/Waiting", .hot),
    .library("Base/XMLReading", uses: ["CExpat", "TextFiles"]),
    .tests("Base/CommandParsingTests", uses: ["CommandParsing", "JSON", "Randomness"]),
    .tests("Base/DMNTests", uses: ["DMN", "FEEL", "JSON", "Randomness", "TimeZones", "XMLReading"]),
    .tests("Base/FEELCheckingTests", uses: ["FEEL", "FEELChecking", "JSON"]),
    .tests("Base/FEELTests", uses: ["FEEL", "Randomness", "Tiers", "TimeZones"]),
    .tests("Base/FormsTests", uses: ["FEEL", "Forms", "JSON", "Randomness"]),
    .tests("Base/HTTPFramingTests", uses: ["HTTPFraming", "HTTPMessages"], exclude: ["judge.py"]),
    .tests("Base/JSONTests", uses: ["JSON", "Randomness"]),
    .tests("Base/LifecycleTests", uses: ["Lifecycle"]),
    .tests("Base/LinearizabilityTests", uses: ["Linearizability", "Randomness"]),
    .tests("Base/LogsTests", uses: ["Logs"]),
    .tests("Base/NetworkingTests", uses: ["COpenSSL", "Networking"]),
    .tests("Base/OutboundHTTPTests", uses: ["COpenSSL", "HTTPMessages", "OutboundHTTP", "PEM", "ProcessKit"]),
    .tests("Base/ProcessKitTests", uses: ["JSON", "ProcessKit"]),
    .tests("Base/ProtobufTests", uses: ["JSON", "Protobuf"], exclude: ["Sample.proto", "judge.py"]),
    .tests("Base/RandomnessTests", uses: ["Randomness"]),
    .tests("Base/SQLiteTests", uses: ["CSQLite", "SQLite", "Tiers"]),
    .tests("Base/TextFilesTests", uses: ["TextFiles"]),

    // MARK: Cluster

    .library("Cluster/BackupCore", .hot, uses: ["Checksum", "Identifiers", "RaftCore", "Records", "StateMachine"]),
    .library("Cluster/ClusterCertificates", uses: ["COpenSSL", "PEM", "StorageFiles"]),
    .library("Cluster/ClusterState", .hot, uses: ["Records", "StateMachine"]),
    .library(
        "Cluster/ClusterTransport",
        uses: ["Checksum", "Identifiers", "Logs", "Networking", "Protobuf", "RaftCore"],
        exclude: ["Wire/Wire.proto"]
    ),
    .library("Cluster/Comparison", .hot, uses: ["Identifiers", "Records", "StateMachine"]),
    .library("Cluster/Gateway", .serving, uses: ["Comparison", "Identifiers", "Outcomes", "Records", "StateMachine"]),
    .library("Cluster/InstanceRecords", .hot, uses: ["BPMNModel", "Identifiers", "Records", "StateMachine"]),
    .library(
        "Cluster/Node",
        .serving,
        uses: [
            "BackupCore", "ClusterCertificates", "ClusterTransport", "Comparison", "Encryption", "FileStores",
            "Gateway", "Hashing", "Identifiers", "InstanceRecords", "JSON", "Logs", "Networking", "Outcomes",
            "ProcessKit", "RaftCore", "RaftLog", "Records", "ReplicaCore", "SQLite", "StateMachine", "StateStore",
            "StorageFiles", "Waiting",
        ]
    ),
    .library("Cluster/Outcomes", .hot, uses: ["StateMachine"]),
    .library("Cluster/RaftCore", .hot, uses: ["Identifiers", "Randomness"]),
    .library("Cluster/RaftLog", .hot, uses: ["Checksum", "Identifiers", "RaftCore", "StorageFiles"]),
    .library("Cluster/Records", .hot, uses: ["Identifiers"]),
    .library(
        "Cluster/ReplicaCore",
        .hot,
        uses: ["Checksum", "Compression", "Identifiers", "Outcomes", "RaftCore", "Records", "StateMachine"]
    ),
    .library("Cluster/StateMachine", .hot, uses: ["Identifiers", "Records"]),
    .library(
        "Cluster/StateStore",
        .hot,
        uses: [
            "ClusterState", "Comparison", "Compression", "CProcessor", "Identifiers", "InstanceRecords", "JSON",
            "Records", "SQLite", "StateMachine", "Waiting",
        ]
    ),
    .tests("Cluster/BackupCoreTests", uses: ["BackupCore", "Identifiers", "Randomness"]),
    .tests("Cluster/ClusterCertificatesTests", uses: ["ClusterCertificates"]),
    .tests(
        "Cluster/ClusterTransportTests",
        uses: [
            "Checksum", "ClusterTransport", "Identifiers", "Logs", "Networking", "Protobuf", "RaftCore", "Randomness",
        ]
    ),
    .tests("Cluster/ComparisonTests", uses: ["Comparison", "Identifiers", "ProcessEngine", "Records"]),
    .tests(
        "Cluster/NodeTests",
        uses: [
            "Comparison", "Gateway", "Identifiers", "InstalledFeatures", "Logs", "Node", "Outcomes", "ProcessEngine",
            "RaftCore", "RaftLog", "Records", "ReplicaCore", "SQLite", "StateStore", "TestCatalogue", "Waiting",
        ]
    ),
    .tests("Cluster/RaftCoreTests", uses: ["Identifiers", "RaftCore", "Randomness"]),
    .tests(
        "Cluster/RaftLogTests",
        uses: [
            "Checksum", "Identifiers", "ProcessEngine", "RaftCore", "RaftLog", "Randomness", "SimulatedDisk",
            "StateStore", "TestCatalogue", "Tiers",
        ]
    ),
    .tests(
        "Cluster/ReplicaCoreTests",
        uses: [
            "BPMNModel", "BPMNParsing", "ClusterState", "Compression", "Identifiers", "Outcomes", "PlainState",
            "ProcessEngine", "RaftCore", "Randomness", "Records", "ReplicaCore", "SQLite", "StateMachine", "StateStore",
            "TestCatalogue", "Tiers",
        ],
        exclude: ["Traces"]
    ),
    .tests(
        "Cluster/StateStoreTests",
        uses: [
            "Alarms", "Authoring", "BPMNModel", "ClusterState", "Comparison", "Connectors", "Identifiers", "Identity",
            "Inbox", "InstalledFeatures", "JSON", "Node", "Objects", "PlainState", "Plugins", "ProcessEngine",
            "Randomness", "Records", "Runners", "Schedules", "SimulatedDisk", "SQLite", "StateMachine", "StateStore",
            "Subscriptions", "TestCatalogue", "Tiers", "TraceExport",
        ],
        exclude: ["Golden"]
    ),

    // MARK: Web

    .library(
        "Web/Authentication",
        uses: [
            "CLDAP", "COpenSSL", "Encodings", "Encryption", "Hashing", "HTTPMessages", "JSON", "Logs", "OutboundHTTP",
        ]
    ),
    .clang("Web/Console", named: "CConsoleSite", exclude: ["Site"]),
    .library(
        "Web/HTTPAPI",
        .serving,
        uses: [
            "Authentication", "CConsoleSite", "Checksum", "Compression", "Encodings", "Gateway", "HTTPFraming",
            "HTTPMessages", "Identifiers", "JSON",
            "Lifecycle", "Logs", "Networking", "OutboundHTTP", "Outcomes", "StateMachine",
        ]
    ),
    .tests("Web/AuthenticationTests", uses: ["Authentication", "Hashing"]),
    .tests(
        "Web/HTTPAPITests",
        uses: [
            "Authentication", "Comparison", "Compression", "Encodings", "FeatureKit", "Gateway", "HTTPAPI",
            "HTTPMessages", "Identifiers", "Identity", "IdentityFeature", "InstalledFeatures", "JSON", "Lifecycle",
            "Logs", "Outcomes", "ProcessEngine", "ProcessesFeature", "Randomness", "RunnersFeature", "StateMachine",
        ]
    ),

    // MARK: Client

    .library(
        "Client/CommandLineClient",
        uses: [
            "BPMNModel", "ClusterCertificates", "CommandParsing", "Encodings", "HTTPMessages", "JSON", "OutboundHTTP",
            "PEM", "ProcessKit", "StorageFiles", "Suggestions",
        ]
    ),
    .library("Client/SelfRestart", .cold, uses: ["Hashing", "ProcessKit"]),
    .library("Client/ResourceFiles", uses: ["CommandLineClient", "TextFiles"]),
    .tests(
        "Client/CommandLineClientTests",
        uses: [
            "AlarmsCommands", "ClusterAdminCommands", "ClusterCertificates", "CommandLineClient", "CommandParsing",
            "FeatureKit", "HTTPFraming", "HTTPMessages", "InstalledFeatures", "JSON", "Networking", "ObjectsCommands",
            "ProcessesCommands", "ProcessKit", "SetupCommands",
        ]
    ),

    // MARK: Runner

    .clang("Runner/CJobs", headers: "/usr/include/libxml2"),
    .clang("Runner/CMIME"),
    .clang("Runner/CPDFRenderer", exclude: ["renderer.py"]),
    .clang("Runner/CSSH"),
    .library("Runner/ConnectorKit", uses: ["BPMNModel", "FEEL", "FEELChecking", "JSON", "Rows"]),
    .library(
        "Runner/Databases",
        uses: [
            "CSQLite", "Encodings", "FEEL", "Hashing", "JobKit", "JobSchema", "JSON", "PEM", "ProcessKit", "Rows",
        ]
    ),
    .library("Runner/DatabaseSync", uses: ["Databases", "Hashing", "JobKit", "JobSchema", "JSON"]),
    .library(
        "Runner/JobKit",
        uses: [
            "BPMNModel", "CJobs", "CommandLineClient", "Compression", "FEEL", "Hashing", "JobSchema", "JSON",
            "ProcessKit", "StorageFiles", "TextFiles", "Waiting",
        ]
    ),
    .library(
        "Runner/Jobs",
        named: "BuiltInJobs",
        uses: [
            "BPMNModel", "CJobs", "CommandLineClient", "ConnectorKit", "Databases", "DatabaseSync", "DMN", "Encodings",
            "FEEL", "Hashing", "HTTPMessages", "JobKit", "JobSchema", "JSON", "JSONSchema", "Mail", "OutboundHTTP",
            "PDF", "ProcessKit", "RemoteFiles", "Rows", "Suggestions", "TextFiles", "WebAccess",
        ]
    ),
    .library("Runner/JobSchema", uses: ["JSON"]),
    .library(
        "Runner/Mail",
        .cold,
        uses: [
            "CMIME", "Encodings", "Hashing", "JobKit", "JobSchema", "JSON", "MailTransport", "PEM",
            "ProcessKit", "Templates", "TextFiles", "Waiting", "WebAccess",
        ]
    ),
    .library(
        "Runner/PDF",
        .cold,
        uses: ["CPDFRenderer", "JobKit", "JobSchema", "JSON", "ProcessKit", "Templates", "Waiting"]
    ),
    .library(
        "Runner/PluginHost",
        uses: [
            "BuiltInJobs", "CJobs", "CommandLineClient", "COpenSSL", "Hashing", "HTTPMessages", "JobKit", "JobSchema",
            "JSON", "OutboundHTTP", "PluginManifest", "ProcessKit", "Rows", "TextFiles", "WebAccess",
        ]
    ),
    .library("Runner/PluginManifest", .cold, uses: ["JSON", "JSONSchema"]),
    .library(
        "Runner/RemoteFiles",
        uses: ["CCurl", "CSSH", "Hashing", "JobKit", "JSON", "PEM", "ProcessKit", "XMLReading"]
    ),
    .library(
        "Runner/Rows",
        uses: [
            "Checksum", "Compression", "DMN", "Encodings", "FEEL", "JobKit", "JobSchema", "JSON", "JSONSchema",
            "TextFiles", "XMLReading",
        ]
    ),
    .library(
        "Runner/Runner",
        uses: [
            "BuiltInJobs", "CommandLineClient", "CommandParsing", "ConnectorKit", "FEEL", "Hashing", "JobKit",
            "JobSchema", "JSON", "OutboundHTTP", "PEM", "PluginHost", "PluginManifest", "ProcessKit", "Rows",
            "SelfRestart", "StorageFiles", "TimeZones",
        ]
    ),
    .library("Runner/Templates", uses: ["FEEL", "JobKit", "JobSchema", "JSON", "TextFiles"]),
    .library(
        "Runner/WebAccess",
        uses: ["Compression", "HTTPMessages", "JobKit", "JSON", "OutboundHTTP", "PEM", "ProcessKit"]
    ),
    .tests(
        "Runner/BuiltInJobsTests",
        uses: [
            "BuiltInJobs", "Compression", "Databases", "DMN", "FEEL", "JobKit", "JobSchema", "JSON", "OutboundHTTP",
            "ProcessKit", "Randomness", "Rows", "WebAccess",
        ],
        exclude: ["shop.py"]
    ),
    .tests("Runner/DatabasesTests", uses: ["Databases", "JobKit"]),
    .tests("Runner/TemplatesTests", uses: ["FEEL", "JobKit", "JSON", "Templates"]),

    // MARK: Features

    .library(
        "Features/Alarms",
        named: "AlarmsFeature",
        .cold,
        uses: [
            "Alarms", "AlarmsCommands", "Channels", "ClusterTransport", "CommandLineClient",
            "CommandParsing", "EventStream", "FeatureKit", "Gateway", "Health", "HTTPAPI", "HTTPMessages",
            "Identifiers", "JSON", "Logs", "Node", "Outcomes", "RaftCore", "Records", "ReplicaCore", "StateMachine",
            "StateStore", "Waiting",
        ]
    ),
    .library(
        "Features/Alarms/Channels",
        .cold,
        uses: ["Alarms", "Health", "Identifiers", "JSON", "MailTransport", "OutboundHTTP", "ProcessKit"]
    ),
    .library(
        "Features/Alarms/Commands",
        named: "AlarmsCommands",
        .cold,
        uses: ["CommandLineClient", "CommandParsing", "JSON"]
    ),
    .library(
        "Features/Alarms/Health",
        .cold,
        uses: ["Alarms", "Gateway", "Identifiers", "JSON", "RaftCore", "Records", "StateMachine", "Suggestions"]
    ),
    .library(
        "Features/Alarms/Model",
        named: "Alarms",
        uses: ["EventStream", "Identifiers", "JSON", "Records", "StateMachine"]
    ),
    .library(
        "Features/Authoring",
        named: "AuthoringFeature",
        .cold,
        uses: [
            "Authentication", "Authoring", "AuthoringCommands", "BuiltInJobs", "CommandLineClient",
            "DMN", "Encodings", "FeatureKit", "FEEL", "FEELChecking", "Forms", "Gateway", "HTTPAPI",
            "HTTPMessages", "Identifiers", "JobSchema", "JSON", "ProcessEngine", "ProcessesFeature", "StateMachine",
            "TimeZones",
        ]
    ),
    .library(
        "Features/Authoring/Commands",
        named: "AuthoringCommands",
        .cold,
        uses: ["CommandLineClient", "CommandParsing", "Encodings", "JSON", "ProcessKit"]
    ),
    .library(
        "Features/Authoring/Model",
        named: "Authoring",
        .cold,
        uses: ["Identifiers", "ProcessEngine", "Records", "StateMachine"]
    ),
    .library(
        "Features/Backup",
        named: "BackupFeature",
        .cold,
        uses: [
            "BackupCommands", "CommandLineClient", "FeatureKit", "Gateway", "HTTPAPI", "HTTPMessages", "Identifiers",
            "JSON", "Node", "StateMachine",
        ]
    ),
    .library(
        "Features/Backup/Commands",
        named: "BackupCommands",
        .cold,
        uses: [
            "BackupCore", "ClusterAdminCommands", "ClusterCertificates", "CommandLineClient", "CommandParsing",
            "FileStores", "Gateway", "HTTPAPI", "JSON", "Logs", "Node", "ProcessKit", "RestartCommands",
            "SettingsCommands", "SetupKeys",
        ]
    ),
    .library(
        "Features/Bundles",
        named: "BundlesFeature",
        .cold,
        uses: [
            "Authentication", "BPMNModel", "BPMNParsing", "BuiltInJobs", "Bundles", "BundlesCommands",
            "CommandLineClient", "FeatureKit", "Gateway", "HTTPAPI", "HTTPMessages",
            "Identifiers", "JSON", "Node", "PluginManifest", "PluginStore", "ProcessEngine", "ProcessesCommands",
            "ProcessesFeature", "Records", "StateMachine",
        ]
    ),
    .library(
        "Features/Bundles/Commands",
        named: "BundlesCommands",
        .cold,
        uses: [
            "BPMNModel", "BPMNParsing", "BuiltInJobs", "Bundles", "ClusterAdminCommands", "CommandLineClient",
            "CommandParsing", "ConnectorKit", "Databases", "JobKit", "JSON", "ProcessesCommands", "ResourceFiles",
            "Rows",
        ]
    ),
    .library(
        "Features/Changes",
        named: "ChangesFeature",
        .cold,
        uses: [
            "BPMNParsing", "BundlesFeature", "Changes", "ChangesCommands", "CommandLineClient", "FeatureKit", "Gateway",
            "HTTPAPI", "HTTPMessages", "JSON", "ModelEditing", "ProcessEngine", "ProcessesFeature",
        ]
    ),
    .library(
        "Features/Changes/Commands",
        named: "ChangesCommands",
        .cold,
        uses: ["CommandLineClient", "CommandParsing", "JSON"]
    ),
    .library("Features/Changes/Editing", named: "ModelEditing", .cold),
    .library(
        "Features/Changes/Model",
        named: "Changes",
        uses: ["ChangeRules", "Identifiers", "JSON", "ModelEditing", "ProcessEngine", "Records"]
    ),
    .library(
        "Features/ClusterAdmin",
        named: "ClusterAdminFeature",
        .cold,
        uses: [
            "Alarms", "AlarmsFeature", "ClusterAdminCommands", "ClusterState",
            "ClusterTransport", "CommandLineClient", "CommandParsing", "Comparison", "DrillsModel",
            "FeatureKit", "Gateway", "Health", "HTTPAPI", "HTTPMessages", "Identifiers", "JSON", "Lifecycle", "Node",
            "Outcomes", "ProcessEngine", "Records", "ReplicaCore", "StateMachine",
        ]
    ),
    .library(
        "Features/ClusterAdmin/Commands",
        named: "ClusterAdminCommands",
        .cold,
        uses: [
            "Authentication", "ClusterCertificates", "CommandLineClient", "CommandParsing", "Gateway", "Health",
            "HTTPAPI", "JSON", "Logs", "Node", "ProcessKit", "RestartCommands", "SelfRestart", "SettingLayers",
            "StateMachine", "StateStore", "StorageFiles",
        ]
    ),
    .library(
        "Features/Connectors",
        named: "ConnectorsFeature",
        uses: [
            "Authentication", "BPMNModel", "BPMNParsing", "CommandLineClient", "ConnectorKit", "Connectors",
            "ConnectorsCommands", "Encodings", "FeatureKit", "FEEL", "Gateway", "Hashing", "HTTPAPI", "HTTPMessages",
            "Identifiers", "JobKit", "JSON", "Logs", "ObjectsFeature", "OutboundHTTP", "ProcessEngine",
            "ProcessesFeature", "Runners", "RunnersFeature", "StateMachine",
        ]
    ),
    .library(
        "Features/Connectors/Commands",
        named: "ConnectorsCommands",
        .cold,
        uses: ["CommandLineClient", "CommandParsing", "JSON", "ProcessKit"]
    ),
    .library(
        "Features/Connectors/Model",
        named: "Connectors",
        uses: ["Identifiers", "InstanceRecords", "JSON", "ProcessEngine", "Records", "Runners", "StateMachine"]
    ),
    .library(
        "Features/DataTypes",
        named: "DataTypesFeature",
        .cold,
        uses: [
            "BPMNModel", "CommandLineClient", "DataTypesCommands", "FeatureKit",
            "Gateway", "HTTPAPI", "HTTPMessages", "JSON", "JSONSchema", "Objects", "ProcessEngine", "ProcessesFeature",
            "Subscriptions",
        ]
    ),
    .library(
        "Features/DataTypes/Commands",
        named: "DataTypesCommands",
        .cold,
        uses: ["CommandLineClient", "CommandParsing", "JSON", "JSONSchema", "ProcessKit", "TextFiles"]
    ),
    .library(
        "Features/Decisions",
        named: "DecisionsFeature",
        uses: [
            "CommandLineClient", "DecisionsCommands", "Encodings", "FeatureKit", "Gateway", "HTTPAPI", "HTTPMessages",
            "JSON", "ProcessEngine", "ProcessesFeature",
        ]
    ),
    .library(
        "Features/Decisions/Commands",
        named: "DecisionsCommands",
        .cold,
        uses: ["CommandLineClient", "CommandParsing", "JSON"]
    ),
    .library(
        "Features/Doctor",
        named: "DoctorFeature",
        .cold,
        uses: [
            "Alarms", "AlarmsFeature", "Authentication", "BuiltInJobs", "ClusterCertificates",
            "CommandLineClient", "CommandParsing", "DrillsModel", "FeatureKit", "Gateway", "Health",
            "HTTPAPI", "HTTPMessages", "Identifiers", "Identity", "IdentityFeature", "JobSchema", "JSON",
            "KeyRotationFeature", "Node", "PluginHost", "ProcessKit", "SetupFeature", "SetupKeys", "StateMachine",
        ]
    ),
    .library(
        "Features/Drills",
        named: "DrillsFeature",
        .cold,
        uses: [
            "Alarms", "AlarmsFeature", "ClusterTransport", "CommandLineClient", "CommandParsing",
            "DrillsModel", "FeatureKit", "Gateway", "Health", "HTTPAPI", "HTTPMessages", "Identifiers",
            "JSON", "Lifecycle", "Logs", "Node", "Outcomes", "ProcessKit", "Records", "Runners", "RunnersFeature",
            "SelfRestart", "StateMachine",
        ]
    ),
    .library(
        "Features/Drills/Commands",
        named: "RestartCommands",
        .cold,
        uses: ["CommandLineClient", "CommandParsing", "JSON", "ProcessKit"]
    ),
    .library("Features/Drills/Model", named: "DrillsModel", .cold, uses: ["Identifiers", "Records", "StateMachine"]),
    .library(
        "Features/Events",
        named: "EventsFeature",
        uses: [
            "ClusterState", "CommandParsing", "EventCatalogue", "EventReading", "EventStream", "FeatureKit", "Gateway",
            "HTTPAPI", "HTTPMessages", "Identifiers", "JSON", "Node", "Records", "StateMachine",
        ]
    ),
    .library(
        "Features/Events/Catalogue",
        named: "EventCatalogue",
        uses: ["BPMNModel", "EventStream", "Identifiers", "JSON", "ProcessEngine", "Records"]
    ),
    .library(
        "Features/Events/Model",
        named: "EventStream",
        .hot,
        uses: ["Identifiers", "InstanceRecords", "JSON", "Records", "StateMachine"]
    ),
    .library(
        "Features/Events/Reading",
        named: "EventReading",
        uses: [
            "ClusterState", "ClusterTransport", "EventStream", "Gateway", "HTTPAPI", "Identifiers", "JSON",
            "Networking", "Node", "Outcomes", "RaftCore", "RaftLog", "Records", "ReplicaCore", "StateMachine",
            "StateStore",
        ]
    ),
    .library("Features/FeatureKit", uses: ["CommandLineClient", "CommandParsing", "HTTPAPI", "Node"]),
    .library(
        "Features/Fleet",
        named: "FleetFeature",
        .cold,
        uses: [
            "CommandParsing", "FeatureKit", "Gateway", "HTTPAPI", "HTTPMessages", "JSON",
            "Node", "OutboundHTTP", "PEM", "StateMachine",
        ]
    ),
    .library("Features/FTPS", uses: ["HTTPAPI", "HTTPMessages", "Identifiers", "Lifecycle", "Networking", "Shares"]),
    .library(
        "Features/GRPC",
        named: "GRPCGateway",
        uses: [
            "Compression", "Encodings", "Gateway", "GRPCMessages", "HTTPAPI", "HTTPFraming", "HTTPMessages",
            "Identifiers", "JSON", "Lifecycle", "Networking", "ProcessEngine", "Protobuf",
        ]
    ),
    .library(
        "Features/GRPC/Messages",
        named: "GRPCMessages",
        uses: ["Protobuf"],
        exclude: ["Gateway.proto", "Health.proto"]
    ),
    .library(
        "Features/Identity",
        named: "IdentityFeature",
        uses: [
            "Alarms", "AlarmsFeature", "Authentication", "ClusterTransport", "CommandLineClient",
            "CommandParsing", "Encodings", "FeatureKit", "Gateway", "Hashing", "Health", "HTTPAPI",
            "HTTPMessages", "Identifiers", "Identity", "IdentityCommands", "JSON", "Logs", "Node", "Outcomes",
            "RaftCore", "Records", "ReplicaCore", "StateMachine",
        ]
    ),
    .library(
        "Features/Identity/Commands",
        named: "IdentityCommands",
        .cold,
        uses: ["Authentication", "CommandLineClient", "CommandParsing", "Identity", "JSON", "Node"]
    ),
    .library(
        "Features/Identity/Model",
        named: "Identity",
        uses: ["Hashing", "Identifiers", "Records", "StateMachine"]
    ),
    .library(
        "Features/Inbox",
        named: "InboxFeature",
        .cold,
        uses: [
            "Alarms", "AlarmsFeature", "BPMNModel", "BPMNParsing", "Bundles", "Encodings",
            "EventReading", "EventStream", "FeatureKit", "FEEL", "Health",
            "Forms", "Gateway", "HTTPAPI", "HTTPMessages", "Identifiers", "Identity", "IdentityFeature", "Inbox",
            "JSON", "JSONSchema", "Logs", "MailTransport", "Node", "Objects", "ObjectsFeature", "Outcomes",
            "ProcessEngine", "ProcessesFeature", "Records", "StateMachine", "TimeZones", "XMLReading",
        ]
    ),
    .library(
        "Features/Inbox/Model",
        named: "Inbox",
        uses: ["Identifiers", "ProcessEngine", "Records", "StateMachine"]
    ),
    .library(
        "Features/Insight",
        named: "InsightFeature",
        uses: [
            "CommandLineClient", "EventReading", "EventStream", "FeatureKit", "Gateway",
            "HTTPAPI", "HTTPMessages", "Identifiers", "Identity", "Insight", "InsightCommands", "JSON", "LakeFeature",
            "LakeTables", "Parquet", "ProcessEngine", "ProcessKit", "StateMachine",
        ]
    ),
    .library(
        "Features/Insight/Commands",
        named: "InsightCommands",
        .cold,
        uses: ["CommandLineClient", "CommandParsing", "JSON", "ProcessKit"]
    ),
    .library("Features/Insight/Model", named: "Insight"),
    .library(
        "Features/JobLimits",
        named: "JobLimitsFeature",
        .cold,
        uses: [
            "CommandLineClient", "FeatureKit", "HTTPAPI", "HTTPMessages", "JobLimitsCommands", "JSON", "ProcessEngine",
            "ProcessesFeature",
        ]
    ),
    .library(
        "Features/JobLimits/Commands",
        named: "JobLimitsCommands",
        .cold,
        uses: ["CommandLineClient", "CommandParsing", "JSON", "ProcessKit"]
    ),
    .library(
        "Features/KeyRotation",
        named: "KeyRotationFeature",
        .cold,
        uses: [
            "Authentication", "ClusterCertificates", "ClusterTransport", "FeatureKit", "Gateway", "HTTPAPI",
            "HTTPMessages", "Identifiers", "JSON", "KeyRotation", "Logs", "Node", "Records", "SettingsFeature",
            "SetupFeature", "SetupKeys", "StateMachine",
        ]
    ),
    .library(
        "Features/KeyRotation/Model",
        named: "KeyRotation",
        uses: ["Connectors", "Identifiers", "Records", "Runners", "Schedules", "StateMachine", "Subscriptions"]
    ),
    .library(
        "Features/Lake",
        named: "LakeFeature",
        uses: [
            "Alarms", "AlarmsFeature", "ClusterTransport", "CommandLineClient", "CommandParsing", "DeltaLog",
            "EventReading", "EventStream", "FeatureKit", "FileStores", "Gateway", "Health", "HTTPAPI", "HTTPMessages",
            "Identifiers", "JSON", "LakeCommands", "LakeTables", "Logs", "Node", "Parquet", "ProcessKit", "Records",
            "ReplicaCore", "StateMachine",
        ]
    ),
    .library(
        "Features/Lake/Commands",
        named: "LakeCommands",
        .cold,
        uses: ["CommandLineClient", "CommandParsing", "EventLogs", "JSON", "ObjectsCommands", "ProcessKit"]
    ),
    .library("Features/Lake/DeltaLog", uses: ["FileStores", "JSON", "Parquet", "ProcessKit"]),
    .library("Features/Lake/EventLogs", uses: ["Encodings", "JSON", "ProcessKit"]),
    .library("Features/Lake/Parquet", .hot, uses: ["CZlib", "CZstd", "JSON"]),
    .library(
        "Features/Lake/Tables",
        named: "LakeTables",
        .hot,
        uses: ["DeltaLog", "EventStream", "FileStores", "HTTPAPI", "Identifiers", "JSON", "Parquet", "StateMachine"]
    ),
    .library(
        "Features/Objects",
        named: "ObjectsFeature",
        uses: [
            "Alarms", "AlarmsFeature", "Authentication", "ClusterTransport", "CommandLineClient",
            "CommandParsing", "COpenSSL", "Encodings", "FeatureKit", "FileStores", "Gateway", "Hashing",
            "Health", "HTTPAPI", "HTTPMessages", "Identifiers", "Identity", "IdentityFeature", "JSON", "Logs",
            "Networking", "Node", "Objects", "ObjectsCommands", "Outcomes", "ProcessKit", "RaftCore", "Records",
            "ReplicaCore", "StateMachine", "StateStore", "StorageFiles",
        ]
    ),
    .library(
        "Features/Objects/Commands",
        named: "ObjectsCommands",
        .cold,
        uses: ["CommandLineClient", "CommandParsing", "JSON", "ProcessKit", "StorageFiles"]
    ),
    .library(
        "Features/Objects/Model",
        named: "Objects",
        uses: ["EventStream", "Hashing", "Identifiers", "JSON", "ProcessEngine", "Records", "StateMachine"]
    ),
    .library(
        "Features/Plugins",
        named: "PluginsFeature",
        .cold,
        uses: [
            "CommandLineClient", "CommandParsing", "CPluginKit", "Encodings",
            "FeatureKit", "Gateway", "HTTPAPI", "HTTPMessages", "Identifiers", "JSON", "Lifecycle", "Logs", "Node",
            "ObjectsFeature", "PluginHost", "PluginManifest", "Plugins", "PluginsCommands", "PluginStore", "ProcessKit",
            "StateMachine",
        ]
    ),
    .library(
        "Features/Plugins/Authoring",
        named: "PluginAuthoring",
        .cold,
        uses: [
            "BuiltInJobs", "CommandLineClient", "CommandParsing", "CPluginKit", "JobKit", "JobSchema", "JSON",
            "PluginHost", "PluginManifest", "TimeZones",
        ]
    ),
    .library(
        "Features/Plugins/Commands",
        named: "PluginsCommands",
        .cold,
        uses: ["CommandLineClient", "CommandParsing", "JSON", "PluginAuthoring", "PluginHost", "ProcessKit"]
    ),
    .clang(
        "Features/Plugins/Kit",
        named: "CPluginKit",
        exclude: ["accounting", "erp", "frame", "kafka", "messaging", "mqtt", "rabbitmq", "sdk", "shop", "template"]
    ),
    .library("Features/Plugins/Model", named: "Plugins", uses: ["Identifiers", "Records", "StateMachine"]),
    .library(
        "Features/Plugins/Store",
        named: "PluginStore",
        .cold,
        uses: [
            "Authentication", "BPMNModel", "BPMNParsing", "FEEL", "Gateway", "HTTPAPI", "JSON", "Objects",
            "ObjectsFeature", "PluginHost", "PluginManifest", "Plugins", "Rows", "StateMachine",
        ]
    ),
    .library(
        "Features/Processes",
        named: "ProcessesFeature",
        uses: [
            "Authentication", "BackupCore", "BPMNModel", "BPMNParsing", "Bundles", "ClusterTransport",
            "CommandLineClient", "CommandParsing", "DMN", "FeatureKit", "FEELChecking",
            "Gateway", "HTTPAPI", "HTTPMessages", "Identifiers", "JSON", "JSONSchema", "Logs", "Networking", "Node",
            "Outcomes", "ProcessEngine", "ProcessesCommands", "RaftCore", "RaftLog", "Records", "ReplicaCore",
            "ServiceDescriptions", "StateMachine", "StateStore", "TextFiles", "TimeZones",
        ]
    ),
    .library("Features/Processes/BPMNParsing", uses: ["BPMNModel", "FEEL", "FEELChecking", "Forms", "XMLReading"]),
    .library(
        "Features/Processes/BundleCompiler",
        named: "Bundles",
        .cold,
        uses: [
            "BPMNModel", "BPMNParsing", "CYaml", "Encodings", "FEEL", "FEELChecking", "JobSchema", "JSON", "JSONSchema",
            "PluginManifest", "Suggestions",
        ]
    ),
    .library("Features/Processes/ChangeRules", uses: ["BPMNModel"]),
    .library(
        "Features/Processes/Commands",
        named: "ProcessesCommands",
        .cold,
        uses: [
            "BPMNModel", "BPMNParsing", "BuiltInJobs", "Bundles", "CommandLineClient", "CommandParsing", "ConnectorKit",
            "DMN", "FEEL", "FEELChecking", "Forms", "JobSchema", "JSON", "JSONSchema", "ProcessKit", "ResourceFiles",
            "ServiceDescriptions", "TimeZones", "XMLReading",
        ]
    ),
    .library(
        "Features/Processes/ServiceDescriptions",
        uses: ["BPMNModel", "FEEL", "JSON", "Suggestions", "XMLReading"]
    ),
    .library(
        "Features/Processes/Model",
        named: "ProcessEngine",
        .hot,
        uses: [
            "BPMNModel", "ChangeRules", "DMN", "FEEL", "Forms", "Hashing", "Identifiers", "InstanceRecords", "JSON",
            "JSONSchema", "Records", "ServiceDescriptions", "StateMachine",
        ]
    ),
    .library(
        "Features/Projects",
        named: "ProjectsFeature",
        .cold,
        uses: [
            "BPMNModel", "BPMNParsing", "CommandLineClient", "ConnectorKit", "Connectors", "EventReading",
            "EventStream", "FeatureKit", "Gateway", "HTTPAPI", "HTTPMessages", "Identifiers", "Identity",
            "IdentityFeature", "JSON", "JSONSchema", "ProcessEngine", "ProcessesCommands", "ProcessesFeature",
            "ProjectsCommands", "ProjectTesting", "Runners", "StateMachine",
        ]
    ),
    .library(
        "Features/Projects/Commands",
        named: "ProjectsCommands",
        .cold,
        uses: [
            "BPMNModel", "BPMNParsing", "BuiltInJobs", "Bundles", "Changes", "ClusterState", "CommandLineClient",
            "CommandParsing", "DataTypesCommands", "DMN", "FEELChecking", "Hashing", "Identifiers", "JobLimitsCommands",
            "JSON", "JSONSchema", "Objects", "ProcessEngine", "ProcessesCommands", "ProcessesFeature", "ProcessKit",
            "ProjectTesting", "Records", "ResourceFiles", "Runners", "Schedules", "StateMachine", "StateStore",
            "Subscriptions", "Suggestions", "TimeZones", "XMLReading",
        ]
    ),
    .library(
        "Features/Projects/Testing",
        named: "ProjectTesting",
        .cold,
        uses: [
            "BPMNModel", "BPMNParsing", "BuiltInJobs", "Bundles", "Changes", "ClusterState", "CommandLineClient", "DMN",
            "Encodings", "FEEL", "Forms", "Identifiers", "JobKit", "JobSchema", "JSON", "JSONSchema", "ProcessEngine",
            "ProcessesFeature", "ProcessKit", "Records", "ServiceDescriptions", "StateStore", "Suggestions",
            "TextFiles", "TimeZones", "XMLReading",
        ]
    ),
    .library(
        "Features/Runners",
        named: "RunnersFeature",
        uses: [
            "Alarms", "AlarmsFeature", "Authentication", "BuiltInJobs", "ClusterTransport", "CommandLineClient",
            "CommandParsing", "Compression", "Databases", "Encodings", "FeatureKit",
            "Gateway", "Health", "HTTPAPI", "HTTPMessages", "Identifiers", "InstanceRecords", "JobKit", "JobSchema",
            "JSON", "Logs", "Node", "Objects", "ObjectsFeature", "Outcomes", "PluginManifest", "PluginStore",
            "ProcessEngine", "RaftCore", "Records", "ReplicaCore", "Runners", "RunnersCommands", "StateMachine",
            "StateStore",
        ]
    ),
    .library(
        "Features/Runners/Commands",
        named: "RunnersCommands",
        .cold,
        uses: [
            "BuiltInJobs", "CommandLineClient", "CommandParsing", "Compression", "JobKit", "JobSchema", "JSON",
            "ProcessKit", "Runner", "TimeZones",
        ]
    ),
    .library(
        "Features/Runners/Model",
        named: "Runners",
        uses: ["Identifiers", "InstanceRecords", "JSON", "ProcessEngine", "Records", "StateMachine"]
    ),
    .library(
        "Features/Schedules",
        named: "SchedulesFeature",
        .cold,
        uses: [
            "Authentication", "CommandLineClient", "CommandParsing", "DropFolders",
            "Encodings", "FeatureKit", "FEELChecking", "Gateway", "HTTPAPI", "HTTPMessages", "Identifiers", "Identity",
            "IdentityFeature", "JSON", "Logs", "Node", "ObjectsFeature", "Outcomes", "PluginManifest", "PluginStore",
            "ProcessesFeature", "Records", "Runners", "RunnersFeature", "Schedules", "SchedulesCommands",
            "StateMachine",
        ]
    ),
    .library(
        "Features/Schedules/Commands",
        named: "SchedulesCommands",
        .cold,
        uses: ["Bundles", "CommandLineClient", "CommandParsing", "Encodings", "FEELChecking", "JSON", "ProcessKit"]
    ),
    .library(
        "Features/Schedules/DropFolders",
        uses: ["Gateway", "Hashing", "Logs", "Objects", "Outcomes", "ProcessKit", "Schedules", "StateMachine"]
    ),
    .library(
        "Features/Schedules/Model",
        named: "Schedules",
        uses: [
            "BPMNModel", "Encodings", "EventStream", "FEEL", "Hashing", "Identifiers", "JSON", "Objects",
            "PluginManifest", "ProcessEngine", "Records", "Runners", "StateMachine", "Subscriptions",
        ]
    ),
    .library(
        "Features/Services",
        named: "ServicesFeature",
        .cold,
        uses: [
            "Bundles", "CommandLineClient", "FeatureKit", "Gateway", "HTTPAPI",
            "HTTPMessages", "Identifiers", "JSON", "Node", "OutboundHTTP", "ProcessEngine", "ProcessesFeature",
            "ServiceDescriptions", "ServicesCommands", "SubscriptionsFeature",
        ]
    ),
    .library(
        "Features/Services/Commands",
        named: "ServicesCommands",
        .cold,
        uses: ["CommandLineClient", "CommandParsing", "JSON"]
    ),
    .library(
        "Features/Subscriptions",
        named: "SubscriptionsFeature",
        uses: [
            "Alarms", "AlarmsFeature", "Authentication", "BPMNModel", "ClusterTransport", "CommandLineClient",
            "CommandParsing", "ConnectorKit", "Connectors", "ConnectorsFeature", "Encodings", "EventReading",
            "EventStream", "FeatureKit", "FEELChecking", "Gateway", "Hashing", "Health",
            "HTTPAPI", "HTTPMessages", "Identifiers", "Identity", "IdentityFeature", "InstanceRecords", "JobKit",
            "JSON", "Node", "Objects", "ObjectsFeature", "OutboundHTTP", "Outcomes", "PEM", "Records", "ReplicaCore",
            "StateMachine", "Subscriptions", "SubscriptionsCommands",
        ]
    ),
    .library(
        "Features/Subscriptions/Commands",
        named: "SubscriptionsCommands",
        .cold,
        uses: ["CommandLineClient", "CommandParsing", "FEELChecking", "JSON"]
    ),
    .library(
        "Features/Subscriptions/Model",
        named: "Subscriptions",
        uses: [
            "EventStream", "FEEL", "Hashing", "Identifiers", "Identity", "JSON", "ProcessEngine", "Records",
            "StateMachine",
        ]
    ),
    .library(
        "Features/Settings",
        named: "SettingsFeature",
        .cold,
        uses: [
            "Alarms", "AlarmsFeature", "Authentication", "BackupCore", "Channels", "ClusterTransport",
            "CommandLineClient", "CommandParsing", "FeatureKit", "Gateway", "Health",
            "HTTPAPI", "HTTPMessages", "Identifiers", "Identity", "IdentityFeature", "JSON", "Logs", "Node", "PEM",
            "ProcessKit", "Records", "ReplicaCore", "SettingLayers", "SettingsCommands", "SettingsModel",
            "StateMachine", "StateStore",
        ]
    ),
    .library(
        "Features/Settings/Commands",
        named: "SettingsCommands",
        .cold,
        uses: ["CommandLineClient", "CommandParsing", "JSON", "ProcessKit", "RestartCommands"]
    ),
    .library(
        "Features/Settings/Model",
        named: "SettingsModel",
        .cold,
        uses: ["Identifiers", "Records", "StateMachine"]
    ),
    .library(
        "Features/Settings/Layers",
        named: "SettingLayers",
        .cold,
        uses: ["BackupCore", "CMemoryFile", "CommandParsing", "FeatureKit", "Node"]
    ),
    .library(
        "Features/Setup",
        named: "SetupFeature",
        .cold,
        uses: [
            "Alarms", "AlarmsFeature", "Authentication", "ClusterCertificates", "ClusterTransport", "FeatureKit",
            "Gateway", "Hashing", "Health", "HTTPAPI", "HTTPMessages", "Identifiers", "Identity", "IdentityFeature",
            "Invitations", "JSON", "Logs", "Node", "Outcomes", "Records", "SettingLayers", "SetupKeys", "StateMachine",
            "StateStore",
        ]
    ),
    .library(
        "Features/Setup/Commands",
        named: "SetupCommands",
        .cold,
        uses: [
            "Authentication", "ClusterAdminCommands", "ClusterCertificates", "CommandLineClient", "CommandParsing",
            "Gateway", "Identity", "JSON", "Networking", "Node", "ProcessKit", "SettingLayers", "SetupKeys",
        ]
    ),
    .library(
        "Features/Setup/Keys",
        named: "SetupKeys",
        .cold,
        uses: ["ClusterCertificates", "Encodings", "Encryption", "Hashing", "Identity", "Node", "SettingLayers"]
    ),
    .library("Features/Setup/Model", named: "Invitations", .cold, uses: ["Identifiers", "Records", "StateMachine"]),
    .library(
        "Features/Shares",
        uses: [
            "Encodings", "Gateway", "HTTPAPI", "HTTPMessages", "Identifiers", "JSON", "Objects",
            "ObjectsFeature", "Outcomes", "Records", "StateMachine",
        ]
    ),
    .library(
        "Features/TestMode",
        .cold,
        uses: [
            "FeatureKit", "Gateway", "HTTPAPI", "HTTPMessages", "Identifiers", "JSON", "Lifecycle", "Logs", "Node",
            "Outcomes", "ProcessEngine",
        ]
    ),
    .library(
        "Features/Tracing",
        named: "TracingFeature",
        uses: [
            "EventReading", "EventStream", "FeatureKit", "Gateway", "Identifiers", "JSON", "Logs", "Node",
            "OutboundHTTP", "Outcomes", "StateMachine", "TraceExport",
        ]
    ),
    .library("Features/Tracing/Model", named: "TraceExport", uses: ["Identifiers", "Records", "StateMachine"]),
    .library(
        "Features/WebDAV",
        named: "WebDAVFeature",
        uses: [
            "Authentication", "Encodings", "FeatureKit", "HTTPAPI", "HTTPMessages", "Identifiers", "Objects",
            "ObjectsFeature", "Shares", "XMLReading",
        ]
    ),
    .tests(
        "Features/BPMNParsingTests",
        uses: ["BPMNModel", "BPMNParsing", "Randomness", "Tiers"],
        exclude: ["Models"]
    ),
    .tests(
        "Features/AuthorMistakeTests",
        uses: [
            "BPMNModel", "BPMNParsing", "BuiltInJobs", "CommandParsing", "FEEL", "FEELChecking", "Forms", "JobKit",
            "JobSchema", "JSON", "ProcessEngine", "ProcessesCommands", "ProjectsCommands", "ProjectTesting", "Tiers",
        ],
        exclude: ["data", "data-survivors.txt", "survivors.txt"]
    ),
    .tests("Features/BundlesTests", uses: ["BPMNParsing", "BuiltInJobs", "Bundles", "FEEL", "JobKit", "JSON"]),
    .tests("Features/ChannelsTests", uses: ["Channels", "Health", "MailTransport", "OutboundHTTP"]),
    .tests("Features/GRPCGatewayTests", uses: ["GRPCGateway"]),
    .tests("Features/GRPCMessagesTests", uses: ["GRPCMessages", "Protobuf"]),
    .tests(
        "Features/HealthTests",
        uses: [
            "Alarms", "BackupCore", "Gateway", "Health", "Identifiers", "PlainState", "Randomness", "Records",
            "StateMachine",
        ]
    ),
    .tests(
        "Features/IdentityModuleTests",
        uses: [
            "Hashing", "Identifiers", "Identity", "PlainState", "Randomness", "Records", "StateMachine",
            "TestCatalogue",
        ]
    ),
    .tests("Features/SettingLayersTests", uses: ["CommandParsing", "FeatureKit", "SettingLayers"]),
    .tests(
        "Features/MessageOrderTests",
        uses: ["BPMNModel", "BPMNParsing", "Identifiers", "ProcessEngine", "Records", "StateStore", "TestCatalogue"]
    ),
    .tests(
        "Features/NodeServiceTests",
        uses: [
            "ClusterCertificates", "Gateway", "Identifiers", "IdentityFeature", "InstalledFeatures", "InstanceRecords",
            "JSON", "Logs", "Node", "ObjectsFeature", "Outcomes", "ProcessEngine", "ProcessesFeature", "ProcessKit",
            "Records", "RunnersFeature", "StateMachine", "StateStore", "TestCatalogue",
        ]
    ),
    .tests(
        "Features/ObjectsTests",
        uses: ["Identifiers", "JSON", "Objects", "PlainState", "Randomness", "Records", "StateMachine"]
    ),
    .tests(
        "Features/ProcessEngineTests",
        uses: [
            "Alarms", "Authoring", "BackupCore", "BPMNModel", "BPMNParsing", "BuiltInJobs", "Bundles", "Changes",
            "ClusterState",
            "Connectors", "FEEL", "Identifiers", "Identity", "Inbox", "JSON", "Objects", "Plugins", "ProcessEngine",
            "Randomness", "Records", "Runners", "Schedules", "SQLite", "StateMachine", "StateStore", "Subscriptions",
            "TestCatalogue", "Tiers", "TraceExport",
        ],
        exclude: ["Golden", "Models"]
    ),
    .tests(
        "Features/SchedulesTests",
        uses: [
            "ClusterState", "FEEL", "Hashing", "Identifiers", "JSON", "Objects", "PlainState", "ProcessEngine",
            "ProcessesFeature", "Randomness", "Records", "Runners", "Schedules", "StateMachine", "StateStore",
            "Subscriptions", "TestCatalogue", "Tiers",
        ]
    ),

    // MARK: Tools

    .library(
        "Tools/Drills",
        .cold,
        uses: [
            "Bundles", "CommandLineClient", "CommandParsing", "Encodings", "JSON", "Linearizability", "ProcessKit",
            "Randomness",
        ]
    ),
    .library(
        "Tools/InstalledFeatures",
        uses: [
            "AlarmsFeature", "AuthoringFeature", "BackupFeature", "BundlesFeature", "ChangesFeature",
            "ClusterAdminFeature", "ConnectorsFeature", "DataTypesFeature", "DecisionsFeature", "DoctorFeature",
            "DrillsFeature", "EventsFeature", "FeatureKit", "FleetFeature", "Identifiers", "IdentityFeature",
            "InboxFeature", "InsightFeature", "JobLimitsFeature", "KeyRotationFeature", "LakeFeature", "Node",
            "ObjectsFeature", "PluginsFeature", "ProcessesFeature", "ProjectsFeature", "Records", "RunnersFeature",
            "Schedules", "SchedulesFeature", "ServicesFeature", "SettingsFeature", "SetupCommands", "SetupFeature",
            "StateMachine", "SubscriptionsFeature", "TracingFeature", "WebDAVFeature",
        ]
    ),
    .library(
        "Tools/LegacyImport",
        .cold,
        uses: [
            "BPMNModel", "BPMNParsing", "Checksum", "Identifiers", "JSON", "Node", "ProcessEngine", "RaftCore",
            "RaftLog", "Records", "ReplicaCore", "SQLite", "StateMachine", "StateStore",
        ]
    ),
    .program(
        "Tools/thalweg",
        uses: [
            "AlarmsFeature", "Authentication", "BundlesCommands", "ClusterAdminCommands", "ClusterAdminFeature",
            "ClusterCertificates", "CommandLineClient", "CommandParsing", "ConnectorsFeature", "DoctorFeature",
            "Drills", "DrillsFeature", "EventsFeature", "FeatureKit", "FileStores", "FleetFeature", "FTPS", "Gateway",
            "GRPCGateway", "HTTPAPI", "IdentityFeature", "InboxFeature", "InstalledFeatures", "JSON", "LakeFeature",
            "LegacyImport", "Lifecycle", "Logs", "Networking", "Node", "ObjectsFeature", "OutboundHTTP",
            "PluginsFeature", "ProcessesFeature", "ProcessKit", "Runner", "RunnersFeature", "SchedulesFeature",
            "SelfRestart", "SettingLayers", "SettingsFeature", "SetupFeature", "StateMachine", "SubscriptionsFeature",
            "TestMode", "TracingFeature",
        ]
    ),
    .program("Tools/thalweg-bench", uses: ["CommandParsing", "DMN", "FEEL", "JSON", "ProcessKit", "Randomness"]),
    .program("Tools/thalweg-simulate", uses: ["CommandParsing", "NodeSimulation", "Simulation"]),
    .tests("Tools/DrillsTests", uses: ["Drills", "DrillsModel", "JSON", "ProcessKit", "Randomness"]),
    .tests(
        "Tools/LegacyImportTests",
        uses: ["Identifiers", "LegacyImport", "SQLite", "StateMachine", "StateStore", "TestCatalogue"]
    ),
    .tests("Tools/ThalwegBenchTests", uses: ["JSON", "ProcessKit", "thalweg-bench"]),

    // MARK: TestKits

    .library(
        "TestKits/NodeSimulation",
        .hot,
        uses: [
            "Alarms", "BPMNModel", "BPMNParsing", "Health", "Identifiers", "Linearizability", "Outcomes",
            "ProcessEngine", "RaftCore", "RaftLog", "Randomness", "Records", "ReplicaCore", "SimulatedDisk",
            "Simulation", "SQLite", "StateMachine", "StateStore", "TestCatalogue",
        ]
    ),
    .library("TestKits/PlainState", uses: ["Records", "StateMachine"]),
    .library("TestKits/SimulatedDisk", .hot, uses: ["CSQLite", "Randomness", "StorageFiles"]),
    .library("TestKits/Simulation", .hot, uses: ["Identifiers", "RaftCore", "Randomness"]),
    .library(
        "TestKits/TestCatalogue",
        uses: [
            "Alarms", "Authoring", "Changes", "ClusterState", "Connectors", "Identifiers", "Identity", "Inbox",
            "Objects", "Plugins", "ProcessEngine", "Runners", "Schedules", "SQLite", "StateMachine", "StateStore",
            "Subscriptions", "TraceExport",
        ]
    ),
    .library("TestKits/Tiers"),
    .tests("TestKits/NodeSimulationTests", uses: ["NodeSimulation", "Simulation", "Tiers"]),
    .tests("TestKits/SimulatedDiskTests", uses: ["SimulatedDisk", "SQLite", "StorageFiles"]),
    .tests("TestKits/SimulationTests", uses: ["Identifiers", "RaftCore", "Simulation"]),

    // MARK: The whole product

    .tests("Whole/ArchitectureTests"),
    .tests(
        "Whole/EndToEndTests",
        uses: [
            "BackupCore", "Drills", "FeatureKit", "HTTPAPI", "HTTPMessages", "Identifiers", "InstalledFeatures", "JSON",
            "Node", "ProcessKit", "RaftCore", "RaftLog", "Randomness", "SQLite", "StateMachine", "StateStore",
            "thalweg", "Tiers",
        ],
        exclude: ["Models", "Python", "Scripts"]
    ),
    .tests(
        "Whole/FuzzTests",
        uses: [
            "Alarms", "Authentication", "BackupCore", "BPMNModel", "BPMNParsing", "BuiltInJobs", "Bundles", "Channels",
            "Checksum", "ClusterTransport", "Compression", "DMN", "FEEL", "GRPCMessages", "Health", "HTTPAPI",
            "HTTPFraming", "HTTPMessages", "Identifiers", "Identity", "JobKit", "JSON", "ProcessEngine", "Protobuf",
            "RaftCore", "RaftLog", "Randomness", "Records", "ReplicaCore", "Rows", "SQLite", "StateMachine",
            "StateStore", "TestCatalogue", "TextFiles", "Tiers",
        ],
        exclude: ["Findings"]
    ),
]

// A feature's folder holds further targets, such as its model, which are no part of the target around them.
for outer in targets {
    let prefix = "\(outer.path ?? "")/"
    outer.exclude += targets.compactMap(\.path).filter { $0.hasPrefix(prefix) }.map {
        String($0.dropFirst(prefix.count))
    }
}

let package = Package(
    name: "thalweg",
    products: [.executable(name: "thalweg", targets: ["thalweg"])],
    targets: systemLibraries + targets.filter { $0.type != .test || isBuilt(test: $0.name) }
)

// Only for scripts/fuzz, which says where libFuzzer's runtime is: the decoders that the tests feed too, instrumented,
// with a program that breeds inputs for them. It gets the dependencies of FuzzTests, except the test library.
if let runtime = Context.environment["THALWEG_FUZZER_RUNTIME"] {
    var dependencies = package.targets.first { $0.name == "FuzzTests" }?.dependencies ?? []
    dependencies.removeAll { if case .byNameItem("Tiers", _) = $0 { true } else { false } }
    package.targets.removeAll { $0.type == .test }
    package.targets += [
        .systemLibrary(name: "CLibFuzzer", path: "scripts/fuzz.d/CLibFuzzer"),
        .target(
            name: "FuzzTargets",
            dependencies: dependencies,
            path: "Tests/Whole/FuzzTests/Targets",
            swiftSettings: Optimization.standard.settings
        ),
        .executableTarget(
            name: "thalweg-fuzz",
            dependencies: ["CLibFuzzer", "FuzzTargets"],
            path: "scripts/fuzz.d/Driver",
            swiftSettings: Optimization.standard.settings,
            linkerSettings: [.unsafeFlags([runtime]), .linkedLibrary("stdc++"), .linkedLibrary("m")]
        ),
    ]
    for target in package.targets where target.type != .system {
        target.swiftSettings? += [.unsafeFlags(["-sanitize=fuzzer", "-enable-testing"])]
    }
}
