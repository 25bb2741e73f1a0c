import CommandLineClient
import CommandParsing
import JSON
import Synchronization

extension ObjectsCommand {
    struct Store: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "store",
            abstract: "Watch and operate the S3 store of large objects.",
            discussion: "The server needs --object-store.\n\nExample:\n  thalweg objects store move",
            subcommands: [Status.self, Move.self, Verify.self, Forget.self],
            defaultSubcommand: Status.self
        )

        /// Repeats a request until it has gone through all objects.
        fileprivate static func work(
            _ action: String,
            verb: String,
            in session: Session,
            body: (ObjectBatchRequest) -> JSONValue
        ) async throws {
            let totals = Mutex((objects: 0, bytes: 0))
            let summary: @Sendable () -> String = {
                totals.withLock { "\(verb) \($0.objects) objects, \(TerminalText.grouped($0.bytes)) bytes" }
            }
            var (position, failures) = (ObjectBatchRequest(), [String]())
            try await session.withProgress(summary) {
                while true {
                    let request = APIRequest(
                        method: .post,
                        root: APIRequest.ownRoot,
                        path: "/object-store/\(action)",
                        body: .json(body(position)),
                        // A batch has at least one whole object.
                        timeout: .seconds(7_200),
                        isForAllTenants: true,
                        subject: "the object store"
                    )
                    let batch = try await session.connection.send(request).read(as: ObjectBatchResult.self)
                    totals.withLock {
                        $0.objects += batch.objects
                        $0.bytes += batch.bytes
                    }
                    failures += batch.failures
                    guard let next = batch.next else { return }
                    position.after = next
                }
            }
            let (objects, bytes) = totals.withLock { $0 }
            let report = JSONValue(members: [
                "objects": .integer(objects), "bytes": .integer(bytes),
                "failures": .array(failures.map { .string($0) }),
            ])
            try session.show(report) { [summary()] + failures.map(TerminalText.sanitized) }
            guard failures.isEmpty else {
                throw ClientFailure.refused("some objects have lost content; put them again, or delete them")
            }
        }
    }
}

extension ObjectsCommand.Store {
    struct Status: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "status",
            abstract: "Show where large objects are, and which clusters use the store.",
            discussion: "Example:\n  thalweg objects store status"
        )

        @OptionGroup var watch: WatchOption
        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await common.perform(watch) { session in
                let request = APIRequest(.get, "object-store", root: APIRequest.ownRoot, about: "the object store")
                let answer = try await session.connection.send(request)
                try session.show(answer) {
                    let status = answer.read(as: ObjectStoreStatus.self)
                    var table = Table([.text("CLUSTER"), .text("LAST SWEEP"), .number("UNNEEDED CHUNKS")])
                    for item in status.clusters {
                        let mark = item.isThis ? " (this one)" : ""
                        table.append([item.id + mark, item.sweptAt, "\(item.unneededChunks)"])
                    }
                    let bound = status.hasMoreObjects ? "at least " : ""
                    let lines = [
                        "store: \(status.location ?? "none")",
                        "large objects: \(bound)\(status.objectsInStore) in the store, "
                            + "\(bound)\(status.objectsOnNodes) on the nodes",
                    ]
                    let failure = status.failure.map { ["failure: \($0)"] } ?? []
                    return (lines + failure).map(TerminalText.sanitized)
                        + (status.clusters.isEmpty ? [] : table.lines(fitting: session.terminal.width))
                }
            }
        }
    }

    struct Move: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "move",
            abstract: "Move the content of all large objects to the store.",
            discussion: """
                They stay readable and keep their versions and ETags. Repeat the command if it was interrupted.

                Example:
                  thalweg objects store move
                """
        )

        @Flag(help: "Move them back to the nodes' disks.")
        var toNodes = false

        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await common.perform { session in
                try await work("move", verb: "moved", in: session) {
                    JSONValue(ObjectMoveRequest(toNodes: toNodes, batch: $0))
                }
            }
        }
    }

    struct Verify: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "verify",
            abstract: "Read all objects in the store, and check their content.",
            discussion: "Exits with 1 if any is missing or damaged.\n\nExample:\n  thalweg objects store verify"
        )

        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await common.perform { session in
                try await work("verification", verb: "verified", in: session) { JSONValue($0) }
            }
        }
    }

    struct Forget: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "forget",
            abstract: "Stop keeping objects for a cluster that is gone.",
            discussion: """
                What only that cluster and its backups need may then be deleted at once.

                Example:
                  thalweg objects store forget 9c41d07be2a35f18-0
                """
        )

        @Argument(help: "As 'thalweg objects store status' shows it.")
        var cluster: String

        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await common.perform {
                let about = "the cluster '\(cluster)'"
                let request = APIRequest(
                    .delete,
                    "object-store",
                    "clusters",
                    cluster,
                    root: APIRequest.ownRoot,
                    about: about
                )
                try await $0.change(request, saying: "forgot \(about)")
            }
        }
    }
}
