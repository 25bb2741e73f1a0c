import CommandLineClient
import CommandParsing
import JSON
import ProcessKit

struct StatusCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status",
        abstract: "Show the cluster's health, its nodes and its workload.",
        discussion: """
            HEALTHY: no problems. DEGRADED: requests are served, but a node is missing or behind, or the cluster is \
            held. UNHEALTHY: requests fail, at least for some instances.

            The exit code is 1 if the cluster is unhealthy or the server is unreachable, and with --strict also if it \
            is degraded.

            Examples:
              thalweg status || notify-operator
              thalweg status --wait 2m

            With --json one JSON document is printed, with the fields url, verdict, findings, counts and topology.
            """
    )

    @Flag(name: .customLong("strict"), help: "Treat a degraded cluster as a failure, too.")
    var isStrict = false

    @Option(
        help: ArgumentHelp("Wait this long for a result with exit code 0, as after a start.", valueName: "duration"),
        transform: DurationArgument.argument
    )
    var wait: DurationArgument?

    @OptionGroup var watch: WatchOption
    @OptionGroup var common: CommonOptions

    func run() async throws {
        let deadline = ContinuousClock.now + (self.wait?.duration ?? .zero)
        try await self.common.perform(watch) { session in
            let status: ClusterStatus
            do {
                status = try await session.withProgress({ "asking \(session.connection.address.base)" }) {
                    while ContinuousClock.now < deadline {
                        let early = try? await Self.read(session.connection)
                        if let early, !early.verdict.isFailure(isStrict: self.isStrict) { return early }
                        try await Task.sleep(for: .milliseconds(250))
                    }
                    return try await Self.read(session.connection)
                }
            } catch let failure as ClientFailure {
                // Scripts get one exit code for an unhealthy cluster, whatever the reason.
                throw ClientFailure(code: .refused, message: failure.message, status: failure.status)
            }
            try session.show(status.document) {
                status.lines(width: session.terminal.width, style: session.terminal.style)
            }
            if status.verdict.isFailure(isStrict: self.isStrict) {
                throw ClientFailure(code: .refused, message: "")
            }
        }
    }

    private static func read(_ connection: ServerConnection) async throws -> ClusterStatus {
        // No request is retried on 503, since unavailability is the result to report.
        let answer = try? await connection.exchange(.clusterVerdict).document()
        let said = answer.flatMap { ServerVerdict($0.read(as: ClusterVerdictMessage.self)) }
        var verdict = if let said { said } else { try await ServerVerdict(askingPlainly: connection) }
        let topology = try await connection.exchange(.topology)
        switch ResponseOutcome(topology, to: .topology) {
        case .success, .retry: break
        case .failure(let failure): throw failure
        }
        let isAvailable = (200..<300).contains(topology.status)
        if !isAvailable, verdict.word != .unhealthy {
            verdict = ServerVerdict(word: .unhealthy, findings: ["the server says that it cannot serve requests"])
        }
        var counts: [ClusterStatus.Count] = []
        for source in CountSource.all {
            let value = verdict.word == .unhealthy ? nil : await source.read(connection)
            counts.append(source.count(value))
        }
        return ClusterStatus(
            address: connection.address.base,
            verdict: verdict,
            topology: isAvailable ? try topology.document() : .null,
            counts: counts
        )
    }
}

/// One number of the status page and the search whose total it is.
private struct CountSource {
    let title: String
    let name: String
    let search: SearchRequest
    let hint: String
    let isTrouble: Bool

    static let all = [
        CountSource(
            title: "Active instances",
            name: "activeInstances",
            search: .processInstances(processID: nil, state: "ACTIVE"),
            hint: "see: thalweg instances",
            isTrouble: false
        ),
        CountSource(
            title: "Open incidents",
            name: "openIncidents",
            search: .incidents(processID: nil, state: "ACTIVE"),
            hint: "see: thalweg incidents",
            isTrouble: true
        ),
        CountSource(
            title: "Failed jobs",
            name: "failedJobs",
            search: .jobs(type: nil, state: "FAILED"),
            hint: "see: thalweg jobs --state failed",
            isTrouble: true
        ),
        CountSource(
            title: "Waiting jobs",
            name: "waitingJobs",
            search: .jobs(type: nil, state: "CREATED"),
            hint: "see: thalweg jobs --state created",
            isTrouble: false
        ),
        CountSource(
            title: "Open user tasks",
            name: "openUserTasks",
            search: .userTasks(assignee: nil, state: "CREATED"),
            hint: "see: thalweg tasks",
            isTrouble: false
        ),
    ]

    /// The total, or nil when the server does not say; a missing number must not hide the rest of the page.
    func read(_ connection: ServerConnection) async -> Int? {
        var request = self.search.page(limit: 1)
        request.timeout = .seconds(5)
        guard let response = try? await connection.exchange(request), (200..<300).contains(response.status) else {
            return nil
        }
        guard let document = try? response.document(), let page = try? SearchPage(document) else { return nil }
        return page.totalItems
    }

    func count(_ value: Int?) -> ClusterStatus.Count {
        ClusterStatus.Count(
            title: self.title,
            name: self.name,
            value: value,
            hint: self.hint,
            isTrouble: self.isTrouble
        )
    }
}
