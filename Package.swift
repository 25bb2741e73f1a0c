// swift-tools-version: 6.2
import Glibc
import PackageDescription

/// The test targets that `scripts/test --target` names.
let chosenTests = Context.environment["THALWEG_TEST_TARGETS"]?.split(separator: " ").map(String.init)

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
    /// Optimised in release builds.
    case standard
    /// Never optimised: subcommands and other code that mostly waits.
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
        switch self {
        case .hot:
            // Records are declared in one module and read by generic code in another. Only cross-module optimisation
            // specialises that code, and only for public declarations.
            let release = rules + [.unsafeFlags(["-cross-module-optimization"], .when(configuration: .release))]
            // While working on one feature, compiling quickly counts for more than running quickly.
            return chosenTests == nil ? release + [.unsafeFlags(["-O"], .when(configuration: .debug))] : release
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
        exclude: [String] = []
    ) -> Target {
        .target(
            name: name ?? Self.name(of: folder),
            dependencies: dependencies,
            path: "Sources/\(folder)",
            exclude: exclude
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

let argumentParser: Target.Dependency = .product(name: "ArgumentParser", package: "swift-argument-parser")
let grpcCore: Target.Dependency = .product(name: "GRPCCore", package: "grpc-swift-2")
let grpcProtobuf: Target.Dependency = .product(name: "GRPCProtobuf", package: "grpc-swift-protobuf")
let httpClient: Target.Dependency = .product(name: "AsyncHTTPClient", package: "async-http-client")
let httpTypes: Target.Dependency = .product(name: "HTTPTypes", package: "swift-http-types")
let lifecycle: Target.Dependency = .product(name: "ServiceLifecycle", package: "swift-service-lifecycle")
let logging: Target.Dependency = .product(name: "Logging", package: "swift-log")
let mustache: Target.Dependency = .product(name: "Mustache", package: "swift-mustache")
let nioCore: Target.Dependency = .product(name: "NIOCore", package: "swift-nio")
let nioHPACK: Target.Dependency = .product(name: "NIOHPACK", package: "swift-nio-http2")
let nioHTTP1: Target.Dependency = .product(name: "NIOHTTP1", package: "swift-nio")
let nioHTTP2: Target.Dependency = .product(name: "NIOHTTP2", package: "swift-nio-http2")
let nioPosix: Target.Dependency = .product(name: "NIOPosix", package: "swift-nio")
let nioSSL: Target.Dependency = .product(name: "NIOSSL", package: "swift-nio-ssl")
let nioTLS: Target.Dependency = .product(name: "NIOTLS", package: "swift-nio")
let subprocess: Target.Dependency = .product(name: "Subprocess", package: "swift-subprocess")
let swiftProtobuf: Target.Dependency = .product(name: "SwiftProtobuf", package: "swift-protobuf")
let systemPackage: Target.Dependency = .product(name: "SystemPackage", package: "swift-system")
let unixSignals: Target.Dependency = .product(name: "UnixSignals", package: "swift-service-lifecycle")
let yams: Target.Dependency = .product(name: "Yams", package: "Yams")

let systemLibraries: [Target] = [
    .system("CExpat", pkgConfig: "expat", apt: "libexpat1-dev"),
    .system("CFileIdentity"),
    .system("CLibuv", pkgConfig: "libuv", apt: "libuv1-dev"),
    .system("COpenSSL", pkgConfig: "openssl", apt: "libssl-dev"),
    .system("CProcessor"),
    .system("CSQLite", pkgConfig: "sqlite3", apt: "libsqlite3-dev"),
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
    .library("Base/Compression", .hot, uses: ["CZlib", "CZstd"]),
    .library("Base/DMN", uses: ["FEEL", "JSON", "XMLReading"]),
    .library("Base/Encodings", .hot),
    .library("Base/Encryption", uses: ["COpenSSL"]),
    .library("Base/FEEL", .hot, uses: ["Encodings", "Randomness"]),
    .library(
        "Base/FileStores",
        uses: ["Hashing", "OutboundHTTP", "ProcessKit", "XMLReading", httpClient, nioCore, nioHTTP1]
    ),
    .library("Base/Forms", uses: ["FEEL", "JSON"]),
    .library("Base/Hashing", uses: ["COpenSSL"]),
    .library("Base/Identifiers", .hot),
    .library("Base/JSON", .hot),
    .library("Base/JSONSchema", .hot, uses: ["FEEL", "JSON"]),
    .library("Base/Linearizability", .hot),
    .library("Base/MailTransport", uses: ["Hashing", "ProcessKit"]),
    .library("Base/OutboundHTTP", uses: ["Hashing", httpClient, nioCore, nioHTTP1, nioSSL]),
    .library("Base/ProcessKit", uses: ["COpenSSL", "Encodings", "JSON"]),
    .library("Base/Randomness", .hot),
    .library("Base/SQLite", .hot, uses: ["CSQLite"]),
    .library("Base/StorageFiles", .hot, uses: ["CFileIdentity"]),
    .library("Base/Suggestions"),
    .library("Base/TextFiles"),
    .library("Base/TimeZones", uses: ["FEEL"]),
    .library("Base/Waiting", .hot),
    .library("Base/XMLReading", uses: ["CExpat"]),
    .tests("Base/DMNTests", uses: ["DMN", "FEEL", "JSON", "Randomness", "TimeZones", "XMLReading"]),
    .tests("Base/FEELTests", uses: ["FEEL", "Randomness", "Tiers"]),
    .tests("Base/FormsTests", uses: ["FEEL", "Forms", "JSON", "Randomness"]),
    .tests("Base/JSONTests", uses: ["JSON", "Randomness"]),
    .tests("Base/LinearizabilityTests", uses: ["Linearizability", "Randomness"]),
    .tests("Base/ProcessKitTests", uses: ["JSON", "ProcessKit"]),
    .tests("Base/RandomnessTests", uses: ["Randomness"]),
    .tests("Base/SQLiteTests", uses: ["CSQLite", "SQLite", "Tiers"]),

    // MARK: Cluster

    .library("Cluster/BackupCore", .hot, uses: ["Checksum", "Identifiers", "RaftCore", "Records", "StateMachine"]),
    .library("Cluster/ClusterCertificates", uses: ["COpenSSL"]),
    .library("Cluster/ClusterState", .hot, uses: ["Records", "StateMachine"]),
    .library(
        "Cluster/ClusterTransport",
        uses: ["Checksum", "CLibuv", "COpenSSL", "Identifiers", "RaftCore", logging, swiftProtobuf],
        exclude: ["Wire/Wire.proto"]
    ),
    .library("Cluster/Comparison", .hot, uses: ["Identifiers", "Records", "StateMachine"]),
    .library("Cluster/Gateway", uses: ["Comparison", "Identifiers", "Outcomes", "StateMachine"]),
    .library("Cluster/InstanceRecords", .hot, uses: ["BPMNModel", "Identifiers", "Records", "StateMachine"]),
    .library(
        "Cluster/Node",
        uses: [
            "BackupCore", "ClusterCertificates", "ClusterTransport", "Comparison", "Encryption", "FileStores",
            "Gateway", "Hashing", "Identifiers", "InstanceRecords", "JSON", "Outcomes", "ProcessKit", "RaftCore",
            "RaftLog", "Records", "ReplicaCore", "SQLite", "StateMachine", "StateStore", "Waiting", logging, nioPosix,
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
        uses: ["Checksum", "ClusterTransport", "Identifiers", "RaftCore", "Randomness", logging, swiftProtobuf]
    ),
    .tests("Cluster/ComparisonTests", uses: ["Comparison", "Identifiers", "ProcessEngine", "Records"]),
    .tests(
        "Cluster/NodeTests",
        uses: [
            "Comparison", "Gateway", "Identifiers", "InstalledFeatures", "Node", "Outcomes", "ProcessEngine",
            "RaftCore", "RaftLog", "Records", "ReplicaCore", "SQLite", "StateStore", "TestCatalogue", "Waiting",
            logging,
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
            "Alarms", "BPMNModel", "ClusterState", "Comparison", "Connectors", "Identifiers", "Identity", "Inbox",
            "InstalledFeatures", "JSON", "Node", "Objects", "PlainState", "Plugins", "ProcessEngine", "Randomness",
            "Records", "Runners", "Schedules", "SimulatedDisk", "SQLite", "StateMachine", "StateStore", "Subscriptions",
            "TestCatalogue", "Tiers", "TraceExport",
        ],
        exclude: ["Golden"]
    ),

    // MARK: Web

    .library(
        "Web/Authentication",
        uses: [
            "CLDAP", "COpenSSL", "Encodings", "Encryption", "Hashing", "JSON", "OutboundHTTP", httpClient, logging,
            nioCore, nioHTTP1,
        ]
    ),
    .clang("Web/CConsoleSite"),
    .library("Web/Console", uses: ["CConsoleSite", "Checksum", "Compression"], exclude: ["Site"]),
    .library(
        "Web/HTTPAPI",
        uses: [
            "Authentication", "Console", "Encodings", "Gateway", "Identifiers", "JSON", "OutboundHTTP", "Outcomes",
            "StateMachine", lifecycle, logging, nioCore, nioHTTP1, nioHTTP2, nioPosix, nioSSL, nioTLS,
        ]
    ),
    .tests("Web/AuthenticationTests", uses: ["Authentication", "Hashing"]),
    .tests(
        "Web/HTTPAPITests",
        uses: [
            "Comparison", "Compression", "Encodings", "FeatureKit", "Gateway", "HTTPAPI", "Identifiers", "Identity",
            "IdentityFeature", "InstalledFeatures", "JSON", "Outcomes", "ProcessEngine", "ProcessesFeature",
            "Randomness", "RunnersFeature", "StateMachine", httpTypes, lifecycle, logging, nioCore, nioHTTP1, nioPosix,
        ]
    ),

    // MARK: Client

    .library(
        "Client/CommandLineClient",
        uses: [
            "BPMNModel", "ClusterCertificates", "Encodings", "JSON", "OutboundHTTP", "ProcessKit", "Suggestions",
            argumentParser, httpClient, nioCore, nioHTTP1, nioPosix, nioSSL,
        ]
    ),
    .library("Client/ResourceFiles", uses: ["CommandLineClient", "TextFiles"]),
    .tests(
        "Client/CommandLineClientTests",
        uses: [
            "AlarmsCommands", "ClusterAdminCommands", "ClusterCertificates", "CommandLineClient", "FeatureKit",
            "InstalledFeatures", "JSON", "ObjectsCommands", "ProcessesCommands", "ProcessKit", argumentParser, nioCore,
            nioHTTP1, nioPosix,
        ]
    ),

    // MARK: Runner

    .clang("Runner/CJobs"),
    .clang("Runner/CMIME"),
    .clang("Runner/CPDFRenderer", exclude: ["renderer.py"]),
    .clang("Runner/CSSH"),
    .library("Runner/ConnectorKit", uses: ["BPMNModel", "FEEL", "JSON", "Rows"]),
    .library(
        "Runner/Databases",
        uses: ["CSQLite", "Encodings", "FEEL", "JobKit", "JobSchema", "JSON", "ProcessKit", "Rows"]
    ),
    .library("Runner/DatabaseSync", uses: ["Databases", "Hashing", "JobKit", "JobSchema", "JSON"]),
    .library(
        "Runner/JobKit",
        uses: [
            "BPMNModel", "CJobs", "CommandLineClient", "Compression", "FEEL", "Hashing", "JobSchema", "JSON",
            "ProcessKit", "Waiting",
        ]
    ),
    .library(
        "Runner/Jobs",
        named: "BuiltInJobs",
        uses: [
            "BPMNModel", "CJobs", "CommandLineClient", "ConnectorKit", "Databases", "DatabaseSync", "DMN", "Encodings",
            "FEEL", "Hashing", "JobKit", "JobSchema", "JSON", "JSONSchema", "Mail", "PDF", "ProcessKit", "RemoteFiles",
            "Rows", "WebAccess", httpClient, nioCore, nioHTTP1, nioSSL,
        ]
    ),
    .library("Runner/JobSchema", uses: ["JSON"]),
    .library(
        "Runner/Mail",
        uses: [
            "CJobs", "CMIME", "Encodings", "Hashing", "JobKit", "JobSchema", "JSON", "MailTransport", "ProcessKit",
            "Templates", "Waiting", "WebAccess",
        ]
    ),
    .library(
        "Runner/PDF",
        uses: ["CPDFRenderer", "JobKit", "JobSchema", "JSON", "ProcessKit", "Templates", "Waiting"]
    ),
    .library(
        "Runner/PluginHost",
        uses: [
            "BuiltInJobs", "CJobs", "CommandLineClient", "COpenSSL", "Hashing", "JobKit", "JobSchema", "JSON",
            "PluginManifest", "ProcessKit", "Rows", "WebAccess", httpClient, nioCore, nioHTTP1,
        ]
    ),
    .library("Runner/PluginManifest", uses: ["JSON", "JSONSchema"]),
    .library("Runner/RemoteFiles", uses: ["CCurl", "CSSH", "Hashing", "JobKit", "JSON", "ProcessKit", "XMLReading"]),
    .library(
        "Runner/Rows",
        uses: [
            "Checksum", "Compression", "DMN", "Encodings", "FEEL", "JobKit", "JobSchema", "JSON", "JSONSchema",
            "XMLReading",
        ]
    ),
    .library(
        "Runner/Runner",
        uses: [
            "BuiltInJobs", "CommandLineClient", "ConnectorKit", "FEEL", "JobKit", "JobSchema", "JSON", "OutboundHTTP",
            "PluginHost", "PluginManifest", "ProcessKit", "Rows", "TimeZones", argumentParser, nioSSL,
        ]
    ),
    .library("Runner/Templates", uses: ["FEEL", "JobKit", "JobSchema", "JSON", mustache]),
    .library(
        "Runner/WebAccess",
        uses: ["Compression", "JobKit", "JSON", "OutboundHTTP", "ProcessKit", httpClient, nioCore, nioHTTP1, nioSSL]
    ),
    .tests(
        "Runner/BuiltInJobsTests",
        uses: [
            "BuiltInJobs", "Compression", "DMN", "FEEL", "JobKit", "JobSchema", "JSON", "OutboundHTTP", "ProcessKit",
            "Randomness", "Rows", "WebAccess",
        ],
        exclude: ["shop.py"]
    ),
    .tests("Runner/DatabasesTests", uses: ["Databases", "JobKit"]),

    // MARK: Features

    .library(
        "Features/Alarms",
        named: "AlarmsFeature",
        uses: [
            "Alarms", "AlarmsCommands", "CAlarmsConsole", "Channels", "ClusterTransport", "CommandLineClient",
            "Console", "FeatureKit", "Gateway", "Health", "HTTPAPI", "Identifiers", "JSON", "Node", "Outcomes",
            "RaftCore", "Records", "ReplicaCore", "StateMachine", "StateStore", "Waiting", argumentParser, logging,
            nioHTTP1,
        ]
    ),
    .library(
        "Features/Alarms/Channels",
        uses: [
            "Alarms", "Health", "Identifiers", "JSON", "MailTransport", "OutboundHTTP", "ProcessKit", subprocess,
            systemPackage,
        ]
    ),
    .library(
        "Features/Alarms/Commands",
        named: "AlarmsCommands",
        .cold,
        uses: ["CommandLineClient", "JSON", argumentParser]
    ),
    .clang("Features/Alarms/Console", named: "CAlarmsConsole", exclude: ["assets"]),
    .library("Features/Alarms/Health", uses: ["Alarms", "Identifiers", "JSON", "Records", "StateMachine"]),
    .library(
        "Features/Alarms/Model",
        named: "Alarms",
        uses: ["EventStream", "Identifiers", "JSON", "Records", "StateMachine"]
    ),
    .library(
        "Features/Authoring",
        named: "AuthoringFeature",
        uses: [
            "Authentication", "BuiltInJobs", "CAuthoringConsole", "Console", "DMN", "Encodings", "FeatureKit", "FEEL",
            "Forms", "Gateway", "HTTPAPI", "Identifiers", "JobSchema", "JSON", "ProcessEngine", "ProcessesFeature",
            "TimeZones", nioHTTP1,
        ]
    ),
    .clang("Features/Authoring/Console", named: "CAuthoringConsole", exclude: ["assets"]),
    .library(
        "Features/Backup",
        named: "BackupFeature",
        uses: [
            "BackupCommands", "CommandLineClient", "FeatureKit", "Gateway", "HTTPAPI", "Identifiers", "JSON",
            "StateMachine", nioHTTP1,
        ]
    ),
    .library(
        "Features/Backup/Commands",
        named: "BackupCommands",
        .cold,
        uses: [
            "ClusterAdminCommands", "ClusterCertificates", "CommandLineClient", "Gateway", "HTTPAPI", "JSON", "Node",
            "ProcessKit", argumentParser, logging,
        ]
    ),
    .library(
        "Features/Bundles",
        named: "BundlesFeature",
        uses: [
            "Authentication", "BPMNModel", "BPMNParsing", "BuiltInJobs", "Bundles", "BundlesCommands",
            "CBundlesConsole", "CommandLineClient", "Console", "FeatureKit", "Gateway", "HTTPAPI", "Identifiers",
            "JSON", "Node", "PluginManifest", "PluginStore", "ProcessEngine", "StateMachine", nioHTTP1,
        ]
    ),
    .library(
        "Features/Bundles/Commands",
        named: "BundlesCommands",
        .cold,
        uses: [
            "BPMNModel", "BPMNParsing", "BuiltInJobs", "Bundles", "CommandLineClient", "JobKit", "JSON",
            "ProcessesCommands", "ResourceFiles", "Rows", argumentParser,
        ]
    ),
    .clang("Features/Bundles/Console", named: "CBundlesConsole", exclude: ["assets"]),
    .library(
        "Features/Changes",
        named: "ChangesFeature",
        uses: [
            "BundlesFeature", "Changes", "ChangesCommands", "CommandLineClient", "FeatureKit", "Gateway", "HTTPAPI",
            "JSON", "ModelEditing", "ProcessEngine", "ProcessesFeature", nioHTTP1,
        ]
    ),
    .library(
        "Features/Changes/Commands",
        named: "ChangesCommands",
        .cold,
        uses: ["CommandLineClient", "JSON", argumentParser]
    ),
    .library("Features/Changes/Editing", named: "ModelEditing"),
    .library(
        "Features/Changes/Model",
        named: "Changes",
        uses: ["ChangeRules", "Identifiers", "JSON", "ModelEditing", "ProcessEngine", "Records"]
    ),
    .library(
        "Features/ClusterAdmin",
        named: "ClusterAdminFeature",
        uses: [
            "CClusterAdminConsole", "ClusterAdminCommands", "ClusterState", "CommandLineClient", "Comparison",
            "Console", "FeatureKit", "Gateway", "HTTPAPI", "Identifiers", "JSON", "Outcomes", "ProcessEngine",
            "StateMachine", nioHTTP1,
        ]
    ),
    .library(
        "Features/ClusterAdmin/Commands",
        named: "ClusterAdminCommands",
        .cold,
        uses: [
            "ClusterCertificates", "CommandLineClient", "Gateway", "JSON", "Node", "ProcessKit", "StateMachine",
            "StateStore", argumentParser, logging, subprocess, systemPackage,
        ]
    ),
    .clang("Features/ClusterAdmin/Console", named: "CClusterAdminConsole", exclude: ["assets"]),
    .library(
        "Features/Connectors",
        named: "ConnectorsFeature",
        uses: [
            "Authentication", "BPMNModel", "BPMNParsing", "CommandLineClient", "ConnectorKit", "Connectors",
            "ConnectorsCommands", "Encodings", "FeatureKit", "FEEL", "Gateway", "Hashing", "HTTPAPI", "Identifiers",
            "JobKit", "JSON", "ObjectsFeature", "OutboundHTTP", "ProcessEngine", "ProcessesFeature", "Runners",
            "RunnersFeature", "StateMachine", logging, nioHTTP1,
        ]
    ),
    .library(
        "Features/Connectors/Commands",
        named: "ConnectorsCommands",
        .cold,
        uses: ["CommandLineClient", "JSON", "ProcessKit", argumentParser]
    ),
    .library(
        "Features/Connectors/Model",
        named: "Connectors",
        uses: ["Identifiers", "InstanceRecords", "ProcessEngine", "Records", "Runners", "StateMachine"]
    ),
    .library(
        "Features/DataTypes",
        named: "DataTypesFeature",
        uses: [
            "BPMNModel", "CDataTypesConsole", "CommandLineClient", "Console", "DataTypesCommands", "FeatureKit",
            "Gateway", "HTTPAPI", "JSON", "JSONSchema", "Objects", "ProcessEngine", "ProcessesFeature", "Subscriptions",
            nioHTTP1,
        ]
    ),
    .library(
        "Features/DataTypes/Commands",
        named: "DataTypesCommands",
        .cold,
        uses: ["CommandLineClient", "JSON", "JSONSchema", "ProcessKit", "TextFiles", argumentParser]
    ),
    .clang("Features/DataTypes/Console", named: "CDataTypesConsole", exclude: ["assets"]),
    .library(
        "Features/Decisions",
        named: "DecisionsFeature",
        uses: [
            "CommandLineClient", "DecisionsCommands", "Encodings", "FeatureKit", "Gateway", "HTTPAPI", "JSON",
            "ProcessEngine", "ProcessesFeature", nioHTTP1,
        ]
    ),
    .library(
        "Features/Decisions/Commands",
        named: "DecisionsCommands",
        .cold,
        uses: ["CommandLineClient", "JSON", argumentParser]
    ),
    .library(
        "Features/Doctor",
        named: "DoctorFeature",
        .cold,
        uses: [
            "Authentication", "BuiltInJobs", "ClusterCertificates", "CommandLineClient", "FeatureKit", "Gateway",
            "HTTPAPI", "Identifiers", "IdentityFeature", "JobSchema", "JSON", "Node", "PluginHost", "ProcessKit",
            "StateMachine", argumentParser, nioHTTP1,
        ]
    ),
    .library(
        "Features/Events",
        named: "EventsFeature",
        uses: [
            "ClusterState", "EventCatalogue", "EventReading", "EventStream", "FeatureKit", "Gateway", "HTTPAPI",
            "Identifiers", "JSON", "Node", "Records", "StateMachine", argumentParser, nioHTTP1,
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
            "ClusterState", "ClusterTransport", "EventStream", "Gateway", "HTTPAPI", "Identifiers", "JSON", "Node",
            "RaftCore", "RaftLog", "Records", "ReplicaCore", "StateMachine", "StateStore", nioPosix,
        ]
    ),
    .library("Features/FeatureKit", uses: ["CommandLineClient", "Console", "HTTPAPI", "Node"]),
    .library(
        "Features/Fleet",
        named: "FleetFeature",
        uses: [
            "CFleetConsole", "Console", "FeatureKit", "Gateway", "HTTPAPI", "JSON", "Node", "OutboundHTTP",
            "StateMachine", argumentParser, httpClient, nioCore, nioHTTP1, nioSSL,
        ]
    ),
    .clang("Features/Fleet/Console", named: "CFleetConsole", exclude: ["assets"]),
    .library(
        "Features/FTPS",
        uses: ["HTTPAPI", "Identifiers", "Shares", lifecycle, nioCore, nioHTTP1, nioPosix, nioSSL, nioTLS]
    ),
    .library(
        "Features/GRPC",
        named: "GRPCGateway",
        uses: [
            "Compression", "Encodings", "Gateway", "GRPCMessages", "HTTPAPI", "JSON", "ProcessEngine", grpcCore,
            lifecycle, nioCore, nioHPACK, nioHTTP1, nioHTTP2, swiftProtobuf,
        ]
    ),
    .library(
        "Features/GRPC/Messages",
        named: "GRPCMessages",
        uses: [grpcCore, grpcProtobuf, swiftProtobuf],
        exclude: ["Gateway.proto", "Health.proto"]
    ),
    .library(
        "Features/Identity",
        named: "IdentityFeature",
        uses: [
            "Authentication", "CIdentityConsole", "ClusterTransport", "CommandLineClient", "Console", "Encodings",
            "FeatureKit", "Gateway", "Hashing", "HTTPAPI", "Identifiers", "Identity", "IdentityCommands", "JSON",
            "Node", "Outcomes", "RaftCore", "Records", "ReplicaCore", "StateMachine", argumentParser, logging, nioHTTP1,
        ]
    ),
    .library(
        "Features/Identity/Commands",
        named: "IdentityCommands",
        .cold,
        uses: ["CommandLineClient", "JSON", argumentParser]
    ),
    .clang("Features/Identity/Console", named: "CIdentityConsole", exclude: ["assets"]),
    .library(
        "Features/Identity/Model",
        named: "Identity",
        uses: ["Hashing", "Identifiers", "Records", "StateMachine"]
    ),
    .library(
        "Features/Inbox",
        named: "InboxFeature",
        uses: [
            "CInboxConsole", "Console", "FeatureKit", "FEEL", "Forms", "Gateway", "HTTPAPI", "Identifiers", "Identity",
            "IdentityFeature", "Inbox", "JSON", "JSONSchema", "Objects", "ObjectsFeature", "ProcessEngine",
            "ProcessesFeature", "StateMachine", "TimeZones", nioHTTP1,
        ]
    ),
    .clang("Features/Inbox/Console", named: "CInboxConsole", exclude: ["assets"]),
    .library(
        "Features/Inbox/Model",
        named: "Inbox",
        uses: ["Identifiers", "ProcessEngine", "Records", "StateMachine"]
    ),
    .library(
        "Features/Insight",
        named: "InsightFeature",
        uses: [
            "CInsightConsole", "CommandLineClient", "Console", "FeatureKit", "HTTPAPI", "Identifiers", "Insight",
            "InsightCommands", "JSON", "LakeFeature", "LakeTables", "Parquet", "ProcessEngine", "ProcessKit",
            "StateMachine", nioHTTP1,
        ]
    ),
    .library(
        "Features/Insight/Commands",
        named: "InsightCommands",
        .cold,
        uses: ["CommandLineClient", "JSON", argumentParser]
    ),
    .clang("Features/Insight/Console", named: "CInsightConsole", exclude: ["assets"]),
    .library("Features/Insight/Model", named: "Insight"),
    .library(
        "Features/JobLimits",
        named: "JobLimitsFeature",
        uses: [
            "CommandLineClient", "FeatureKit", "HTTPAPI", "JobLimitsCommands", "JSON", "ProcessEngine",
            "ProcessesFeature", nioHTTP1,
        ]
    ),
    .library(
        "Features/JobLimits/Commands",
        named: "JobLimitsCommands",
        .cold,
        uses: ["CommandLineClient", "JSON", "ProcessKit", argumentParser]
    ),
    .library(
        "Features/Lake",
        named: "LakeFeature",
        uses: [
            "Alarms", "AlarmsFeature", "ClusterTransport", "CommandLineClient", "DeltaLog", "EventReading",
            "EventStream", "FeatureKit", "FileStores", "Gateway", "Health", "HTTPAPI", "Identifiers", "JSON",
            "LakeCommands", "LakeTables", "Node", "Parquet", "ProcessKit", "Records", "ReplicaCore", "StateMachine",
            argumentParser, logging, nioHTTP1,
        ]
    ),
    .library(
        "Features/Lake/Commands",
        named: "LakeCommands",
        .cold,
        uses: ["CommandLineClient", "EventLogs", "JSON", "ObjectsCommands", "ProcessKit", argumentParser]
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
            "Alarms", "AlarmsFeature", "Authentication", "ClusterTransport", "CObjectsConsole", "CommandLineClient",
            "Console", "COpenSSL", "Encodings", "FeatureKit", "FileStores", "Gateway", "Hashing", "Health", "HTTPAPI",
            "Identifiers", "Identity", "IdentityFeature", "JSON", "Node", "Objects", "ObjectsCommands", "Outcomes",
            "RaftCore", "Records", "ReplicaCore", "StateMachine", "StateStore", argumentParser, logging, nioCore,
            nioHTTP1, nioPosix,
        ]
    ),
    .library(
        "Features/Objects/Commands",
        named: "ObjectsCommands",
        .cold,
        uses: ["CommandLineClient", "JSON", "ProcessKit", argumentParser]
    ),
    .clang("Features/Objects/Console", named: "CObjectsConsole", exclude: ["assets"]),
    .library(
        "Features/Objects/Model",
        named: "Objects",
        uses: ["EventStream", "Hashing", "Identifiers", "JSON", "ProcessEngine", "Records", "StateMachine"]
    ),
    .library(
        "Features/Plugins",
        named: "PluginsFeature",
        uses: [
            "CommandLineClient", "Console", "CPluginKit", "CPluginsConsole", "Encodings", "FeatureKit", "Gateway",
            "HTTPAPI", "Identifiers", "JSON", "Node", "ObjectsFeature", "PluginHost", "PluginManifest", "Plugins",
            "PluginsCommands", "PluginStore", "ProcessKit", "StateMachine", argumentParser, lifecycle, logging,
            nioHTTP1,
        ]
    ),
    .library(
        "Features/Plugins/Authoring",
        named: "PluginAuthoring",
        .cold,
        uses: [
            "BuiltInJobs", "CommandLineClient", "CPluginKit", "JobKit", "JobSchema", "JSON", "PluginHost",
            "PluginManifest", "TimeZones", argumentParser,
        ]
    ),
    .library(
        "Features/Plugins/Commands",
        named: "PluginsCommands",
        .cold,
        uses: ["CommandLineClient", "JSON", "PluginAuthoring", "PluginHost", "ProcessKit", argumentParser]
    ),
    .clang("Features/Plugins/Console", named: "CPluginsConsole", exclude: ["assets"]),
    .clang(
        "Features/Plugins/Kit",
        named: "CPluginKit",
        exclude: ["accounting", "erp", "frame", "sdk", "shop", "template"]
    ),
    .library("Features/Plugins/Model", named: "Plugins", uses: ["Identifiers", "Records", "StateMachine"]),
    .library(
        "Features/Plugins/Store",
        named: "PluginStore",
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
            "CommandLineClient", "Console", "CProcessesConsole", "DMN", "FeatureKit", "Gateway", "HTTPAPI",
            "Identifiers", "JSON", "JSONSchema", "Node", "Outcomes", "ProcessEngine", "ProcessesCommands", "RaftCore",
            "RaftLog", "Records", "ReplicaCore", "ServiceDescriptions", "StateMachine", "StateStore", "TextFiles",
            "TimeZones", argumentParser, nioHTTP1, nioPosix,
        ]
    ),
    .library("Features/Processes/BPMNParsing", uses: ["BPMNModel", "FEEL", "Forms", "XMLReading"]),
    .library(
        "Features/Processes/BundleCompiler",
        named: "Bundles",
        uses: [
            "BPMNModel", "BPMNParsing", "Encodings", "FEEL", "JobSchema", "JSON", "JSONSchema", "PluginManifest",
            "Suggestions", yams,
        ]
    ),
    .library("Features/Processes/ChangeRules", uses: ["BPMNModel"]),
    .library(
        "Features/Processes/Commands",
        named: "ProcessesCommands",
        .cold,
        uses: [
            "BPMNModel", "BPMNParsing", "BuiltInJobs", "Bundles", "CommandLineClient", "ConnectorKit", "DMN", "Forms",
            "JobSchema", "JSON", "JSONSchema", "ProcessKit", "ResourceFiles", "ServiceDescriptions", "XMLReading",
            argumentParser, subprocess, systemPackage,
        ]
    ),
    .clang("Features/Processes/Console", named: "CProcessesConsole", exclude: ["assets"]),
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
        uses: [
            "CommandLineClient", "FeatureKit", "HTTPAPI", "ProcessEngine", "ProcessesFeature", "ProjectsCommands",
            nioHTTP1,
        ]
    ),
    .library(
        "Features/Projects/Commands",
        named: "ProjectsCommands",
        .cold,
        uses: [
            "BPMNModel", "BPMNParsing", "BuiltInJobs", "Bundles", "CommandLineClient", "DataTypesCommands", "Hashing",
            "Identifiers", "JobLimitsCommands", "JSON", "JSONSchema", "ProcessEngine", "ProcessesCommands",
            "ProcessKit", "ProjectTesting", "Records", "ResourceFiles", "Schedules", "ServiceDescriptions",
            "StateMachine", "Subscriptions", "Suggestions", argumentParser,
        ]
    ),
    .library(
        "Features/Projects/Testing",
        named: "ProjectTesting",
        uses: [
            "BPMNModel", "BuiltInJobs", "Bundles", "ClusterState", "CommandLineClient", "DMN", "Encodings", "FEEL",
            "Forms", "Identifiers", "JobKit", "JobSchema", "JSON", "JSONSchema", "ProcessEngine", "ProcessesFeature",
            "ProcessKit", "Records", "StateStore", "Suggestions", "TextFiles", "TimeZones", "XMLReading",
        ]
    ),
    .library(
        "Features/Runners",
        named: "RunnersFeature",
        uses: [
            "Alarms", "AlarmsFeature", "Authentication", "BuiltInJobs", "ClusterTransport", "CommandLineClient",
            "Compression", "Console", "CRunnersConsole", "Encodings", "FeatureKit", "Gateway", "Health", "HTTPAPI",
            "Identifiers", "JobKit", "JSON", "Node", "Outcomes", "PluginManifest", "PluginStore", "ProcessEngine",
            "RaftCore", "Records", "ReplicaCore", "Runners", "RunnersCommands", "StateMachine", argumentParser,
            nioHTTP1,
        ]
    ),
    .library(
        "Features/Runners/Commands",
        named: "RunnersCommands",
        .cold,
        uses: [
            "BuiltInJobs", "CommandLineClient", "Compression", "JobKit", "JSON", "ProcessKit", "Runner", "TimeZones",
            argumentParser,
        ]
    ),
    .clang("Features/Runners/Console", named: "CRunnersConsole", exclude: ["assets"]),
    .library(
        "Features/Runners/Model",
        named: "Runners",
        uses: ["Identifiers", "JSON", "ProcessEngine", "Records", "StateMachine"]
    ),
    .library(
        "Features/Schedules",
        named: "SchedulesFeature",
        uses: [
            "Authentication", "CommandLineClient", "Console", "CSchedulesConsole", "DropFolders", "Encodings",
            "FeatureKit", "Gateway", "HTTPAPI", "Identifiers", "JSON", "Node", "RunnersFeature", "Schedules",
            "SchedulesCommands", "StateMachine", argumentParser, logging, nioHTTP1,
        ]
    ),
    .library(
        "Features/Schedules/Commands",
        named: "SchedulesCommands",
        .cold,
        uses: ["Bundles", "CommandLineClient", "Encodings", "JSON", "ProcessKit", argumentParser]
    ),
    .clang("Features/Schedules/Console", named: "CSchedulesConsole", exclude: ["assets"]),
    .library(
        "Features/Schedules/DropFolders",
        uses: ["Gateway", "Hashing", "Outcomes", "Schedules", "StateMachine", logging]
    ),
    .library(
        "Features/Schedules/Model",
        named: "Schedules",
        uses: [
            "BPMNModel", "EventStream", "FEEL", "Hashing", "Identifiers", "JSON", "Objects", "PluginManifest",
            "ProcessEngine", "Records", "Runners", "StateMachine", "Subscriptions",
        ]
    ),
    .library(
        "Features/Services",
        named: "ServicesFeature",
        uses: [
            "Bundles", "CommandLineClient", "Console", "CServicesConsole", "FeatureKit", "Gateway", "HTTPAPI",
            "Identifiers", "JSON", "Node", "OutboundHTTP", "ProcessEngine", "ProcessesFeature", "ServiceDescriptions",
            "ServicesCommands", "SubscriptionsFeature", nioHTTP1,
        ]
    ),
    .library(
        "Features/Services/Commands",
        named: "ServicesCommands",
        .cold,
        uses: ["CommandLineClient", "JSON", argumentParser]
    ),
    .clang("Features/Services/Console", named: "CServicesConsole", exclude: ["assets"]),
    .library(
        "Features/Subscriptions",
        named: "SubscriptionsFeature",
        uses: [
            "Alarms", "AlarmsFeature", "Authentication", "BPMNModel", "ClusterTransport", "CommandLineClient",
            "ConnectorKit", "Connectors", "ConnectorsFeature", "Console", "CSubscriptionsConsole", "Encodings",
            "EventReading", "EventStream", "FeatureKit", "Gateway", "Hashing", "Health", "HTTPAPI", "Identifiers",
            "Identity", "IdentityFeature", "JobKit", "JSON", "Node", "OutboundHTTP", "Outcomes", "Records",
            "ReplicaCore", "StateMachine", "Subscriptions", "SubscriptionsCommands", argumentParser, nioHTTP1, nioSSL,
        ]
    ),
    .library(
        "Features/Subscriptions/Commands",
        named: "SubscriptionsCommands",
        .cold,
        uses: ["CommandLineClient", "JSON", argumentParser]
    ),
    .clang("Features/Subscriptions/Console", named: "CSubscriptionsConsole", exclude: ["assets"]),
    .library(
        "Features/Subscriptions/Model",
        named: "Subscriptions",
        uses: [
            "EventStream", "FEEL", "Hashing", "Identifiers", "Identity", "JSON", "ProcessEngine", "Records",
            "StateMachine",
        ]
    ),
    .library(
        "Features/Shares",
        uses: [
            "Encodings", "Gateway", "HTTPAPI", "Identifiers", "JSON", "Objects", "ObjectsFeature", "Outcomes",
            "Records", "StateMachine", nioCore, nioHTTP1,
        ]
    ),
    .library(
        "Features/Tracing",
        named: "TracingFeature",
        uses: [
            "EventReading", "EventStream", "FeatureKit", "Gateway", "Identifiers", "JSON", "Node", "OutboundHTTP",
            "Outcomes", "StateMachine", "TraceExport", logging,
        ]
    ),
    .library("Features/Tracing/Model", named: "TraceExport", uses: ["Identifiers", "Records", "StateMachine"]),
    .library(
        "Features/WebDAV",
        named: "WebDAVFeature",
        uses: [
            "Authentication", "Encodings", "FeatureKit", "HTTPAPI", "Identifiers", "Objects", "ObjectsFeature",
            "Shares", "XMLReading", nioCore, nioHTTP1,
        ]
    ),
    .tests(
        "Features/BPMNParsingTests",
        uses: ["BPMNModel", "BPMNParsing", "Randomness", "Tiers"],
        exclude: ["Models"]
    ),
    .tests("Features/BundlesTests", uses: ["BPMNParsing", "BuiltInJobs", "Bundles", "FEEL", "JobKit", "JSON"]),
    .tests("Features/ChannelsTests", uses: ["Channels", "Health", "MailTransport", "OutboundHTTP"]),
    .tests(
        "Features/HealthTests",
        uses: ["Alarms", "Health", "Identifiers", "PlainState", "Randomness", "Records", "StateMachine"]
    ),
    .tests(
        "Features/IdentityModuleTests",
        uses: ["Identifiers", "Identity", "PlainState", "Records", "StateMachine", "TestCatalogue"]
    ),
    .tests(
        "Features/NodeServiceTests",
        uses: [
            "ClusterCertificates", "Gateway", "Identifiers", "IdentityFeature", "InstalledFeatures", "InstanceRecords",
            "JSON", "Node", "ObjectsFeature", "Outcomes", "ProcessEngine", "ProcessesFeature", "ProcessKit", "Records",
            "RunnersFeature", "StateMachine", "StateStore", "TestCatalogue", logging,
        ]
    ),
    .tests(
        "Features/ObjectsTests",
        uses: ["Identifiers", "JSON", "Objects", "PlainState", "Randomness", "Records", "StateMachine"]
    ),
    .tests(
        "Features/ProcessEngineTests",
        uses: [
            "Alarms", "BackupCore", "BPMNModel", "BPMNParsing", "BuiltInJobs", "Bundles", "ClusterState", "Connectors",
            "FEEL", "Identifiers", "Identity", "Inbox", "Objects", "Plugins", "ProcessEngine", "Randomness", "Records",
            "Runners", "Schedules", "SQLite", "StateMachine", "StateStore", "Subscriptions", "TestCatalogue", "Tiers",
            "TraceExport",
        ],
        exclude: ["Golden", "Models"]
    ),
    .tests(
        "Features/SchedulesTests",
        uses: [
            "FEEL", "Hashing", "Identifiers", "JSON", "PlainState", "Randomness", "Records", "Runners", "Schedules",
            "StateMachine",
        ]
    ),

    // MARK: Tools

    .library(
        "Tools/Drills",
        uses: ["Encodings", "JSON", "Linearizability", "ProcessKit", "Randomness", argumentParser, yams]
    ),
    .library(
        "Tools/InstalledFeatures",
        uses: [
            "AlarmsFeature", "AuthoringFeature", "BackupFeature", "BundlesFeature", "ChangesFeature",
            "ClusterAdminFeature", "ConnectorsFeature", "DataTypesFeature", "DecisionsFeature", "DoctorFeature",
            "EventsFeature", "FeatureKit", "FleetFeature", "Identifiers", "IdentityFeature", "InboxFeature",
            "InsightFeature", "JobLimitsFeature", "LakeFeature", "Node", "ObjectsFeature", "PluginsFeature",
            "ProcessesFeature", "ProjectsFeature", "Records", "RunnersFeature", "Schedules", "SchedulesFeature",
            "ServicesFeature", "StateMachine", "SubscriptionsFeature", "TracingFeature", "WebDAVFeature",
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
            "AlarmsFeature", "Authentication", "ClusterAdminCommands", "ClusterCertificates", "CommandLineClient",
            "ConnectorsFeature", "DoctorFeature", "Drills", "EventsFeature", "FeatureKit", "FleetFeature", "FTPS",
            "Gateway", "GRPCGateway", "HTTPAPI", "IdentityFeature", "InstalledFeatures", "JSON", "LakeFeature",
            "LegacyImport", "Node", "ObjectsFeature", "OutboundHTTP", "PluginsFeature", "ProcessesFeature", "Runner",
            "RunnersFeature", "SchedulesFeature", "StateMachine", "SubscriptionsFeature", "TracingFeature",
            argumentParser, lifecycle, logging, nioCore, nioPosix, unixSignals,
        ]
    ),
    .program(
        "Tools/thalweg-bench",
        uses: [
            "BPMNModel", "BPMNParsing", "DMN", "FEEL", "Identifiers", "JSON", "ProcessEngine", "ProcessKit", "RaftCore",
            "RaftLog", "Randomness", "Records", "StateMachine", "StateStore", "TestCatalogue", argumentParser,
        ]
    ),
    .program("Tools/thalweg-simulate", uses: ["NodeSimulation", "Simulation", argumentParser]),
    .tests("Tools/DrillsTests", uses: ["Drills", "JSON", "ProcessKit", "Randomness"]),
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
            "Simulation", "SQLite", "StateStore", "TestCatalogue",
        ]
    ),
    .library("TestKits/PlainState", uses: ["Records", "StateMachine"]),
    .library("TestKits/SimulatedDisk", .hot, uses: ["CSQLite", "Randomness", "StorageFiles"]),
    .library(
        "TestKits/Simulation",
        .hot,
        uses: ["Identifiers", "Linearizability", "RaftCore", "RaftLog", "Randomness", "SimulatedDisk", "SQLite"]
    ),
    .library(
        "TestKits/TestCatalogue",
        uses: [
            "Alarms", "Changes", "ClusterState", "Connectors", "Identifiers", "Identity", "Inbox", "Objects",
            "Plugins", "ProcessEngine", "Runners", "Schedules", "SQLite", "StateMachine", "StateStore", "Subscriptions",
            "TraceExport",
        ]
    ),
    .library("TestKits/Tiers"),
    .tests("TestKits/NodeSimulationTests", uses: ["NodeSimulation", "Simulation", "Tiers"]),
    .tests("TestKits/SimulatedDiskTests", uses: ["SimulatedDisk", "SQLite", "StorageFiles"]),
    .tests("TestKits/SimulationTests", uses: ["Identifiers", "RaftCore", "Simulation", "Tiers"]),

    // MARK: The whole product

    .tests("Whole/ArchitectureTests"),
    .tests(
        "Whole/EndToEndTests",
        uses: [
            "BackupCore", "Drills", "FeatureKit", "HTTPAPI", "Identifiers", "InstalledFeatures", "JSON", "Node",
            "ProcessKit", "Randomness", "SQLite", "StateMachine", "StateStore", "TestCatalogue", "thalweg", "Tiers",
            nioHTTP1,
        ],
        exclude: ["Models", "Python", "Scripts"]
    ),
    .tests(
        "Whole/FuzzTests",
        uses: [
            "Alarms", "Authentication", "BackupCore", "BPMNModel", "BPMNParsing", "BuiltInJobs", "Bundles", "Channels",
            "Checksum", "ClusterTransport", "Compression", "DMN", "FEEL", "Health", "HTTPAPI", "Identifiers",
            "Identity", "JobKit", "JSON", "ProcessEngine", "RaftCore", "RaftLog", "Randomness", "Records",
            "ReplicaCore", "Rows", "SQLite", "StateMachine", "StateStore", "TestCatalogue", "Tiers", swiftProtobuf,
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
    dependencies: [
        .package(url: "https://github.com/apple/swift-argument-parser", exact: "1.8.2"),
        .package(url: "https://github.com/apple/swift-http-types", exact: "1.8.0"),
        .package(url: "https://github.com/apple/swift-log", exact: "1.16.2"),
        .package(url: "https://github.com/apple/swift-nio", exact: "2.101.2"),
        .package(url: "https://github.com/apple/swift-nio-http2", exact: "1.46.0"),
        .package(url: "https://github.com/apple/swift-nio-ssl", exact: "2.37.6"),
        .package(url: "https://github.com/apple/swift-protobuf", exact: "1.39.0"),
        .package(url: "https://github.com/apple/swift-system", exact: "1.8.1"),
        .package(url: "https://github.com/grpc/grpc-swift-2", exact: "2.4.3"),
        .package(url: "https://github.com/grpc/grpc-swift-protobuf", exact: "2.4.1"),
        .package(url: "https://github.com/hummingbird-project/swift-mustache", exact: "2.1.1"),
        .package(url: "https://github.com/jpsim/Yams", exact: "6.2.2"),
        .package(url: "https://github.com/swift-server/async-http-client", exact: "1.37.0"),
        .package(url: "https://github.com/swift-server/swift-service-lifecycle", exact: "2.13.0"),
        .package(url: "https://github.com/swiftlang/swift-subprocess", exact: "1.0.2"),
    ],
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
