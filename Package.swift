// swift-tools-version: 6.2
import Glibc
import PackageDescription

/// The same rules for every target: Swift 6, no implicit imports across modules, warnings are errors.
let settings: [SwiftSetting] = [
    .swiftLanguageMode(.v6),
    .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("MemberImportVisibility"),
    .enableUpcomingFeature("InternalImportsByDefault"),
    .treatAllWarnings(as: .error),
    // Records are declared in modules and read by generic code in others: without this nothing of it is specialised,
    // and with it only what is public (decision 32). That nobody looks at what is being changed is checked at run time
    // by builds for tests; it takes a twentieth of the processor time.
    .unsafeFlags(
        ["-cross-module-optimization", "-enforce-exclusivity=unchecked"],
        .when(configuration: .release)
    ),
    // So that the linker can order functions one by one (decision 211).
    .unsafeFlags(["-Xfrontend", "-function-sections"], .when(configuration: .release)),
]

/// For what simulated worlds and servers under test spend their time in: optimised in every build, because the tests
/// run several times as long without it. Checks stay on.
let optimised = settings + [.unsafeFlags(["-O"], .when(configuration: .debug))]

/// How the program is linked (decision 176). Its relocations are packed where glibc can read that, from 2.36 on.
let programLinking: [String] = {
    var name = [CChar](repeating: 0, count: 64)
    confstr(Int32(_CS_GNU_LIBC_VERSION), &name, name.count)
    let text = String(decoding: name.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
    let isOld = text.split { !$0.isNumber }.compactMap { Int($0) }.lexicographicallyPrecedes([2, 36])
    return ["-use-ld=lld"] + (isOld ? [] : ["-Xlinker", "-z", "-Xlinker", "pack-relative-relocs"])
}()

/// What a server runs until it is idle lies together in the program, so that few pages are resident (decision 211).
let functionOrder = [
    "-Xlinker", "--symbol-ordering-file=\(Context.packageDirectory)/scripts/order-functions.d/start.txt",
    "-Xlinker", "--no-warn-symbol-ordering",
]

let argumentParser: Target.Dependency = .product(name: "ArgumentParser", package: "swift-argument-parser")
let logging: Target.Dependency = .product(name: "Logging", package: "swift-log")
let nioCore: Target.Dependency = .product(name: "NIOCore", package: "swift-nio")
let nioHTTP1: Target.Dependency = .product(name: "NIOHTTP1", package: "swift-nio")
let nioPosix: Target.Dependency = .product(name: "NIOPosix", package: "swift-nio")
let nioSSL: Target.Dependency = .product(name: "NIOSSL", package: "swift-nio-ssl")
let hummingbirdCore: Target.Dependency = .product(name: "HummingbirdCore", package: "hummingbird")
let httpTypes: Target.Dependency = .product(name: "HTTPTypes", package: "swift-http-types")
let lifecycle: Target.Dependency = .product(name: "ServiceLifecycle", package: "swift-service-lifecycle")
let swiftProtobuf: Target.Dependency = .product(name: "SwiftProtobuf", package: "swift-protobuf")
let unixSignals: Target.Dependency = .product(name: "UnixSignals", package: "swift-service-lifecycle")
let yams: Target.Dependency = .product(name: "Yams", package: "Yams")

extension Target {
    /// The tests in a folder below `Tests`, which gives them their name.
    @MainActor static func tests(_ folder: String, of dependencies: [Dependency] = [], exclude: [String] = []) -> Target
    {
        .testTarget(
            name: String(folder.split(separator: "/")[1]),
            dependencies: dependencies,
            path: "Tests/\(folder)",
            exclude: exclude,
            swiftSettings: settings
        )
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
        .package(url: "https://github.com/hummingbird-project/hummingbird", exact: "2.28.1"),
        .package(url: "https://github.com/jpsim/Yams", exact: "6.2.2"),
        .package(url: "https://github.com/swift-server/async-http-client", exact: "1.37.0"),
        .package(url: "https://github.com/swift-server/swift-service-lifecycle", exact: "2.13.0"),
        .package(url: "https://github.com/swiftlang/swift-subprocess", exact: "1.0.2"),
        .package(url: "https://github.com/vapor/jwt-kit", exact: "5.7.1"),
    ],
    targets: [
        // C libraries of the system.
        .systemLibrary(
            name: "CExpat",
            path: "Sources/CLibraries/CExpat",
            pkgConfig: "expat",
            providers: [.apt(["libexpat1-dev"])]
        ),
        .systemLibrary(name: "CFileIdentity", path: "Sources/CLibraries/CFileIdentity"),
        .systemLibrary(
            name: "CLibuv",
            path: "Sources/CLibraries/CLibuv",
            pkgConfig: "libuv",
            providers: [.apt(["libuv1-dev"])]
        ),
        .systemLibrary(
            name: "COpenSSL",
            path: "Sources/CLibraries/COpenSSL",
            pkgConfig: "openssl",
            providers: [.apt(["libssl-dev"])]
        ),
        .systemLibrary(
            name: "CSQLite",
            path: "Sources/CLibraries/CSQLite",
            pkgConfig: "sqlite3",
            providers: [.apt(["libsqlite3-dev"])]
        ),
        .systemLibrary(name: "CProcessor", path: "Sources/CLibraries/CProcessor"),
        .systemLibrary(
            name: "CZstd",
            path: "Sources/CLibraries/CZstd",
            pkgConfig: "libzstd",
            providers: [.apt(["libzstd-dev"])]
        ),

        // Loads libcurl when it is needed, and makes its calls, which take variable arguments.
        .target(name: "CCurl", path: "Sources/CLibraries/CCurl"),

        // What built-in jobs need of the system: a keeper for their processes, and libarchive, loaded when needed.
        .target(name: "CJobs", path: "Sources/CLibraries/CJobs"),

        // The console's pages, as bytes.
        .target(name: "CConsoleSite", path: "Sources/CLibraries/CConsoleSite"),

        // Pure cores.
        .target(
            name: "BackupCore",
            dependencies: ["Checksum", "Identifiers", "RaftCore", "Records", "StateMachine"],
            path: "Sources/Cores/BackupCore",
            swiftSettings: optimised
        ),
        .target(name: "BPMNModel", path: "Sources/Cores/BPMNModel", swiftSettings: optimised),
        .target(
            name: "Checksum",
            dependencies: ["CProcessor"],
            path: "Sources/Cores/Checksum",
            swiftSettings: optimised
        ),
        .target(
            name: "Compression",
            dependencies: ["CZstd"],
            path: "Sources/Cores/Compression",
            swiftSettings: optimised
        ),
        .target(name: "FEEL", dependencies: ["Randomness"], path: "Sources/Cores/FEEL", swiftSettings: optimised),
        .target(name: "Identifiers", path: "Sources/Cores/Identifiers", swiftSettings: optimised),
        .target(name: "JSON", path: "Sources/Cores/JSON", swiftSettings: optimised),
        .target(name: "Linearizability", path: "Sources/Kits/Linearizability", swiftSettings: optimised),
        .target(
            name: "ProcessEngine",
            dependencies: ["BPMNModel", "FEEL", "Identifiers", "JSON", "Records", "StateMachine"],
            path: "Sources/Modules/ProcessEngine",
            swiftSettings: optimised
        ),
        .target(
            name: "ClusterState",
            dependencies: ["Records", "StateMachine"],
            path: "Sources/Modules/ClusterState",
            swiftSettings: optimised
        ),
        .target(
            name: "Alarms",
            dependencies: ["Identifiers", "Records", "StateMachine"],
            path: "Sources/Modules/Alarms",
            swiftSettings: settings
        ),
        .target(name: "Hashing", dependencies: ["COpenSSL"], path: "Sources/Cores/Hashing", swiftSettings: settings),
        .target(
            name: "Identity",
            dependencies: ["Hashing", "Identifiers", "Records", "StateMachine"],
            path: "Sources/Modules/Identity",
            swiftSettings: settings
        ),
        .target(
            name: "Schedules",
            dependencies: ["BPMNModel", "FEEL", "Hashing", "Identifiers", "JSON", "Records", "StateMachine"],
            path: "Sources/Modules/Schedules",
            swiftSettings: settings
        ),
        .target(
            name: "Objects",
            dependencies: ["Hashing", "Identifiers", "JSON", "Records", "StateMachine"],
            path: "Sources/Modules/Objects",
            swiftSettings: settings
        ),
        .target(
            name: "Health",
            dependencies: ["Alarms", "Identifiers", "JSON", "Records", "StateMachine"],
            path: "Sources/Cores/Health",
            swiftSettings: settings
        ),
        .target(
            name: "InstalledModules",
            dependencies: [
                "Alarms", "ClusterState", "Identifiers", "Identity", "ProcessEngine", "Runners", "Schedules",
                "StateMachine", "Objects",
            ],
            path: "Sources/Modules/InstalledModules",
            swiftSettings: optimised
        ),
        .target(
            name: "Runners",
            dependencies: ["Identifiers", "JSON", "ProcessEngine", "Records", "StateMachine"],
            path: "Sources/Modules/Runners",
            swiftSettings: settings
        ),
        .target(
            name: "Comparison",
            dependencies: ["Identifiers", "Records", "StateMachine"],
            path: "Sources/Cores/Comparison",
            swiftSettings: optimised
        ),
        .target(
            name: "Records",
            dependencies: ["Identifiers"],
            path: "Sources/Cores/Records",
            swiftSettings: optimised
        ),
        .target(
            name: "StateMachine",
            dependencies: ["Identifiers", "Records"],
            path: "Sources/Cores/StateMachine",
            swiftSettings: optimised
        ),
        .target(
            name: "RaftCore",
            dependencies: ["Identifiers", "Randomness"],
            path: "Sources/Cores/RaftCore",
            swiftSettings: optimised
        ),
        .target(name: "Randomness", path: "Sources/Cores/Randomness", swiftSettings: optimised),
        .target(
            name: "Outcomes",
            dependencies: ["StateMachine"],
            path: "Sources/Cores/Outcomes",
            swiftSettings: optimised
        ),
        .target(
            name: "ReplicaCore",
            dependencies: [
                "Checksum", "Compression", "Identifiers", "Outcomes", "RaftCore", "Records", "StateMachine",
            ],
            path: "Sources/Cores/ReplicaCore",
            swiftSettings: optimised
        ),

        // Edges.
        .target(
            name: "Authentication",
            dependencies: [
                "COpenSSL", "Hashing", "JSON", logging, nioCore, .product(name: "JWTKit", package: "jwt-kit"),
                .product(name: "AsyncHTTPClient", package: "async-http-client"),
            ],
            path: "Sources/Edges/Authentication",
            swiftSettings: settings
        ),
        .target(
            name: "BPMNParsing",
            dependencies: ["BPMNModel", "CExpat", "FEEL"],
            path: "Sources/Edges/BPMNParsing",
            swiftSettings: settings
        ),
        .target(
            name: "BuiltInJobs",
            dependencies: [
                "CExpat", "CJobs", "Compression", "FEEL", "Hashing", "JSON", "ProcessKit", nioCore, nioHTTP1, nioSSL,
                .product(name: "AsyncHTTPClient", package: "async-http-client"),
            ],
            path: "Sources/Edges/BuiltInJobs",
            swiftSettings: settings
        ),
        .target(
            name: "Bundles",
            dependencies: ["BPMNModel", "BPMNParsing", "FEEL", "JSON", yams],
            path: "Sources/Edges/Bundles",
            swiftSettings: settings
        ),
        .target(
            name: "Channels",
            dependencies: [
                "Alarms", "CCurl", "Hashing", "Health", "Identifiers", "JSON",
                .product(name: "Subprocess", package: "swift-subprocess"),
                .product(name: "SystemPackage", package: "swift-system"),
            ],
            path: "Sources/Edges/Channels",
            swiftSettings: settings
        ),
        .target(
            name: "ClusterCertificates",
            dependencies: ["COpenSSL"],
            path: "Sources/Edges/ClusterCertificates",
            swiftSettings: settings
        ),
        .target(
            name: "ClusterTransport",
            dependencies: ["CLibuv", "COpenSSL", "Checksum", "Identifiers", "RaftCore", logging, swiftProtobuf],
            path: "Sources/Edges/ClusterTransport",
            exclude: ["Wire/Wire.proto"],
            swiftSettings: settings
        ),
        .target(
            name: "CommandLineClient",
            dependencies: [
                "BPMNModel", "BPMNParsing", "BuiltInJobs", "Bundles", "ClusterCertificates", "Compression", "FEEL",
                "JSON", "ProcessKit", argumentParser, nioCore, nioHTTP1, nioPosix,
                .product(name: "AsyncHTTPClient", package: "async-http-client"),
                nioSSL,
                .product(name: "Subprocess", package: "swift-subprocess"),
                .product(name: "SystemPackage", package: "swift-system"),
            ],
            path: "Sources/Edges/CommandLineClient",
            swiftSettings: settings
        ),
        .target(
            name: "Console",
            dependencies: ["CConsoleSite", "Checksum", "Compression"],
            path: "Sources/Edges/Console",
            exclude: ["Site"],
            swiftSettings: settings
        ),
        .target(
            name: "DropFolders",
            dependencies: ["Gateway", "Hashing", "Outcomes", "Schedules", "StateMachine", logging],
            path: "Sources/Edges/DropFolders",
            swiftSettings: settings
        ),
        .target(
            name: "Fleet",
            dependencies: [
                "JSON", nioCore, nioHTTP1, nioSSL, .product(name: "AsyncHTTPClient", package: "async-http-client"),
            ],
            path: "Sources/Edges/Fleet",
            swiftSettings: settings
        ),
        .target(
            name: "Gateway",
            dependencies: [
                "Alarms", "Comparison", "Health", "Identifiers", "Identity", "Objects", "Outcomes", "ProcessEngine",
            ],
            path: "Sources/Cores/Gateway",
            swiftSettings: settings
        ),
        .target(
            name: "HTTPAPI",
            dependencies: [
                "BPMNModel", "BPMNParsing", "Bundles", "Hashing", "Objects",
                "Alarms", "Authentication", "Comparison", "Console", "Fleet", "Gateway", "Health", "Identifiers",
                "Identity", "InstalledModules", "JSON", "Outcomes", "ProcessEngine", "Runners", "Schedules",
                hummingbirdCore, lifecycle, logging, nioCore, nioHTTP1, nioPosix, nioSSL,
                .product(name: "NIOHTTP2", package: "swift-nio-http2"),
                .product(name: "NIOTLS", package: "swift-nio"),
            ],
            path: "Sources/Edges/HTTPAPI",
            swiftSettings: settings
        ),
        .target(
            name: "RaftLog",
            dependencies: ["Checksum", "Identifiers", "RaftCore", "StorageFiles"],
            path: "Sources/Edges/RaftLog",
            swiftSettings: optimised
        ),
        .target(
            name: "StorageFiles",
            dependencies: ["CFileIdentity"],
            path: "Sources/Edges/StorageFiles",
            swiftSettings: optimised
        ),
        .target(name: "Waiting", path: "Sources/Edges/Waiting", swiftSettings: optimised),
        .target(name: "SQLite", dependencies: ["CSQLite"], path: "Sources/Edges/SQLite", swiftSettings: optimised),
        .target(
            name: "SimulatedDisk",
            dependencies: ["CSQLite", "Randomness", "StorageFiles"],
            path: "Sources/Kits/SimulatedDisk",
            swiftSettings: optimised
        ),
        .target(
            name: "StateStore",
            dependencies: [
                "Comparison", "Compression", "CProcessor", "Identifiers", "InstalledModules", "JSON", "ProcessEngine",
                "Records", "SQLite", "Waiting",
            ],
            path: "Sources/Edges/StateStore",
            swiftSettings: optimised
        ),

        // Drivers.
        .target(
            name: "Node",
            dependencies: [
                "Alarms", "BackupCore", "BPMNModel", "BPMNParsing", "Channels", "ClusterCertificates",
                "ClusterTransport", "Comparison", "FEEL", "Gateway", "Health", "Identifiers", "Identity",
                "InstalledModules", "JSON", "Outcomes", "ProcessEngine", "RaftCore", "RaftLog", "Records",
                "ReplicaCore", "SQLite", "StateStore", "Objects", "Waiting", logging, nioPosix,
            ],
            path: "Sources/Drivers/Node",
            swiftSettings: settings
        ),
        .target(
            name: "ProcessKit",
            dependencies: ["JSON"],
            path: "Sources/Kits/ProcessKit",
            swiftSettings: settings
        ),
        .target(
            name: "Drills",
            dependencies: ["JSON", "Linearizability", "ProcessKit", "Randomness", argumentParser, yams],
            path: "Sources/Tools/Drills",
            swiftSettings: settings
        ),
        .executableTarget(
            name: "thalweg",
            dependencies: [
                "Authentication", "ClusterCertificates", "CommandLineClient", "Drills", "Fleet", "Gateway", "HTTPAPI",
                "Node", "DropFolders", argumentParser, logging, lifecycle, nioCore, nioPosix, unixSignals,
            ],
            path: "Sources/Tools/thalweg",
            swiftSettings: settings,
            // Takes the place of the system's allocator (decision 55).
            linkerSettings: [
                .linkedLibrary("mimalloc"), .unsafeFlags(programLinking),
                .unsafeFlags(functionOrder, .when(configuration: .release)),
            ]
        ),

        .target(
            name: "NodeSimulation",
            dependencies: [
                "Alarms", "BPMNModel", "BPMNParsing", "Health", "Identifiers", "InstalledModules", "Linearizability",
                "Outcomes", "ProcessEngine", "RaftCore", "RaftLog", "Randomness", "Records", "ReplicaCore", "SQLite",
                "SimulatedDisk", "Simulation", "StateStore",
            ],
            path: "Sources/Kits/NodeSimulation",
            swiftSettings: optimised
        ),
        .target(
            name: "PlainState",
            dependencies: ["Records", "StateMachine"],
            path: "Sources/Kits/PlainState",
            swiftSettings: settings
        ),
        .target(
            name: "Simulation",
            dependencies: [
                "Identifiers", "Linearizability", "RaftCore", "RaftLog", "Randomness", "SQLite", "SimulatedDisk",
            ],
            path: "Sources/Kits/Simulation",
            swiftSettings: optimised
        ),
        .executableTarget(
            name: "thalweg-simulate",
            dependencies: ["NodeSimulation", "Simulation", argumentParser],
            path: "Sources/Tools/thalweg-simulate",
            swiftSettings: settings
        ),
        .executableTarget(
            name: "thalweg-bench",
            dependencies: [
                "BPMNModel", "BPMNParsing", "Identifiers", "InstalledModules", "JSON", "ProcessEngine", "ProcessKit",
                "RaftCore", "RaftLog", "Records", "StateMachine", "StateStore", argumentParser,
            ],
            path: "Sources/Tools/thalweg-bench",
            swiftSettings: settings,
            // What it measures within itself runs as in the server.
            linkerSettings: [.linkedLibrary("mimalloc")]
        ),

        // Tests.
        .tests("Whole/ArchitectureTests"),
        .tests("Cores/BackupCoreTests", of: ["BackupCore", "Identifiers", "Randomness"]),
        .tests(
            "Modules/ProcessEngineTests",
            of: [
                "Alarms", "BackupCore", "BPMNModel", "BPMNParsing", "Bundles", "ClusterState", "FEEL", "Identifiers",
                "Identity", "InstalledModules", "ProcessEngine", "Randomness", "Records", "Runners", "SQLite",
                "Schedules", "StateStore", "Objects",
            ],
            exclude: ["Golden", "Models"]
        ),
        .tests("Edges/BPMNParsingTests", of: ["BPMNModel", "BPMNParsing", "Randomness"], exclude: ["Models"]),
        .tests("Edges/BundlesTests", of: ["BPMNParsing", "Bundles"]),
        .tests("Kits/NodeSimulationTests", of: ["Identifiers", "NodeSimulation", "Simulation"]),
        .tests(
            "Cores/ReplicaCoreTests",
            of: [
                "BPMNModel", "BPMNParsing", "ClusterState", "Compression", "Identifiers", "InstalledModules",
                "Outcomes", "PlainState", "ProcessEngine", "RaftCore", "Randomness", "Records", "ReplicaCore", "SQLite",
                "StateMachine", "StateStore",
            ],
            exclude: ["Traces"]
        ),
        .tests(
            "Edges/HTTPAPITests",
            of: [
                "Comparison", "Compression", "Gateway", "HTTPAPI", "Identifiers", "Identity", "JSON", "Outcomes",
                "ProcessEngine", "Randomness", httpTypes, lifecycle, logging, nioCore, nioHTTP1, nioPosix,
                .product(name: "HummingbirdTesting", package: "hummingbird"),
            ]
        ),
        .tests(
            "Whole/FuzzTests",
            of: [
                "Authentication", "BuiltInJobs", "Bundles", "Compression", "Identity",
                "Alarms", "BackupCore", "BPMNModel", "BPMNParsing", "Channels", "Checksum", "ClusterTransport", "FEEL",
                "HTTPAPI", "Health", "Identifiers", "InstalledModules", "JSON", "ProcessEngine", "RaftCore", "RaftLog",
                "Randomness", "Records", "ReplicaCore", "SQLite", "StateMachine", "StateStore", swiftProtobuf,
            ],
            exclude: ["Findings"]
        ),
        .tests("Tools/DrillsTests", of: ["Drills", "JSON", "ProcessKit", "Randomness"]),
        .tests("Edges/AuthenticationTests", of: ["Authentication", "Hashing"]),
        .tests(
            "Modules/IdentityModuleTests",
            of: ["Identifiers", "Identity", "InstalledModules", "PlainState", "Records", "StateMachine"]
        ),
        .tests(
            "Modules/SchedulesTests",
            of: [
                "FEEL", "Hashing", "Identifiers", "JSON", "PlainState", "Randomness", "Records", "Schedules",
                "StateMachine",
            ]
        ),
        .tests(
            "Modules/ObjectsTests",
            of: ["Identifiers", "JSON", "Objects", "PlainState", "Randomness", "Records", "StateMachine"]
        ),
        .tests(
            "Cores/HealthTests",
            of: ["Alarms", "Health", "Identifiers", "PlainState", "Randomness", "Records", "StateMachine"]
        ),
        .tests(
            "Edges/BuiltInJobsTests",
            of: ["BuiltInJobs", "Compression", "FEEL", "JSON", "ProcessKit"],
            exclude: ["shop.py"]
        ),
        .tests("Edges/ChannelsTests", of: ["Channels", "Health"]),
        .tests("Cores/JSONTests", of: ["JSON", "Randomness"]),
        .tests("Kits/LinearizabilityTests", of: ["Linearizability", "Randomness"]),
        .tests(
            "Drivers/NodeTests",
            of: [
                "Comparison", "Gateway", "Identifiers", "Node", "Outcomes", "ProcessEngine", "RaftCore", "RaftLog",
                "Records", "ReplicaCore", "StateStore", "Waiting", logging,
            ]
        ),
        .tests(
            "Edges/RaftLogTests",
            of: [
                "Checksum", "Identifiers", "ProcessEngine", "RaftCore", "RaftLog", "Randomness", "Records",
                "SimulatedDisk", "StateStore",
            ]
        ),
        .tests("Kits/SimulatedDiskTests", of: ["SQLite", "SimulatedDisk", "StorageFiles"]),
        .tests("Tools/ThalwegBenchTests", of: ["JSON", "ProcessKit", "thalweg-bench"]),
        .tests(
            "Edges/ClusterTransportTests",
            of: [
                "CLibuv", "COpenSSL", "Checksum", "ClusterTransport", "Identifiers", "RaftCore", "Randomness", logging,
                swiftProtobuf,
            ]
        ),
        .tests("Cores/ComparisonTests", of: ["Comparison", "Identifiers", "ProcessEngine", "Records"]),
        .tests("Cores/RaftCoreTests", of: ["Identifiers", "RaftCore", "Randomness"]),
        .tests("Kits/ProcessKitTests", of: ["JSON", "ProcessKit"]),
        .tests("Cores/RandomnessTests", of: ["Randomness"]),
        .tests("Kits/SimulationTests", of: ["Identifiers", "RaftCore", "Simulation"]),
        .tests("Edges/SQLiteTests", of: ["SQLite"]),
        .testTarget(
            name: "EndToEndTests",
            // The executable is run by the tests, as a process.
            dependencies: [
                "BackupCore", "Drills", "HTTPAPI", "Identifiers", "JSON", "Node", "ProcessKit", "Randomness", "SQLite",
                "StateMachine", "StateStore", "thalweg", nioHTTP1,
            ],
            path: "Tests/Whole/EndToEndTests",
            exclude: ["Models", "Python", "Scripts"],
            swiftSettings: settings
        ),
        .tests("Cores/FEELTests", of: ["FEEL", "Randomness"]),
        .tests(
            "Edges/StateStoreTests",
            of: [
                "Alarms", "BPMNModel", "ClusterState", "Comparison", "Identifiers", "Identity", "JSON", "PlainState",
                "ProcessEngine", "Randomness", "Records", "Runners", "SQLite", "Schedules", "SimulatedDisk",
                "StateStore", "Objects",
            ]
        ),
        .tests("Edges/ClusterCertificatesTests", of: ["ClusterCertificates"]),
        .tests(
            "Edges/CommandLineClientTests",
            of: [
                "ClusterCertificates", "CommandLineClient", "JSON", argumentParser, nioCore, nioHTTP1, nioPosix,
            ]
        ),
    ]
)

// Only for scripts/fuzz, which says where libFuzzer's runtime is: the decoders that the tests feed too, instrumented,
// with a program that breeds inputs for them. Whatever FuzzTests depends on is there.
if let runtime = Context.environment["THALWEG_FUZZER_RUNTIME"] {
    let dependencies = package.targets.first { $0.name == "FuzzTests" }?.dependencies ?? []
    package.targets.removeAll { $0.type == .test }
    package.targets += [
        .systemLibrary(name: "CLibFuzzer", path: "scripts/fuzz.d/CLibFuzzer"),
        .target(
            name: "FuzzTargets",
            dependencies: dependencies,
            path: "Tests/Whole/FuzzTests/Targets",
            swiftSettings: settings
        ),
        .executableTarget(
            name: "thalweg-fuzz",
            dependencies: ["CLibFuzzer", "FuzzTargets"],
            path: "scripts/fuzz.d/Driver",
            swiftSettings: settings,
            linkerSettings: [.unsafeFlags([runtime]), .linkedLibrary("stdc++"), .linkedLibrary("m")]
        ),
    ]
    for target in package.targets where target.type != .system {
        target.swiftSettings? += [.unsafeFlags(["-sanitize=fuzzer", "-enable-testing"])]
    }
}
