import Basics
package import CommandLineClient
import JSON
import Synchronization

/// The client's side of a restart in turn. The nodes decide each step. This asks for it, shows it, and gives up when
/// nothing advances.
package struct RestartInTurn: Sendable {
    private static let interval = Duration.milliseconds(500)
    /// Where no terminal shows progress.
    private static let reminderInterval = Duration.seconds(15)
    /// For a cluster that is just recovering from something else.
    private static let readinessPatience = Duration.seconds(20)

    private let session: Session
    private let options: RestartOptions
    private let isUpgrade: Bool
    private let keepsLevel: Bool
    private let isNodesOnly: Bool
    private var acceptsPause: Bool
    /// Any of them can take the next step, also while the one that the user has named restarts.
    private let addresses: [ServerAddress]

    package init(
        _ session: Session,
        _ options: RestartOptions,
        isUpgrade: Bool = false,
        keepsLevel: Bool = false,
        isNodesOnly: Bool = false
    ) async {
        self.isNodesOnly = isNodesOnly
        self.session = session
        self.options = options
        self.isUpgrade = isUpgrade
        self.keepsLevel = keepsLevel
        acceptsPause = options.acceptsPause
        let given = session.connection.givenAddresses
        let members = (try? await session.connection.members()) ?? []
        addresses = given + members.map(\.address).filter { !given.contains($0) }
    }

    /// One for each node that this client can reach.
    package var connections: [ServerConnection] { addresses.map(session.connection.pinned) }

    /// Prints progress. With `--json`, standard output is for the result.
    package func say(_ text: String) throws {
        let line = TerminalText.sanitized(text)
        if session.terminal.showsProgress { Console.progress("\r\u{1B}[K") }
        if session.isJSON { Console.note(line) } else { try Console.line(line) }
    }

    private mutating func confirmPause() throws {
        guard !acceptsPause else { return }
        let warning = "With fewer than three voters, work pauses while a node restarts."
        guard Console.answer(to: "\(warning) Continue? [y/N] ")?.lowercased().first == "y" else {
            throw ClientFailure.refused("\(warning) Nothing was changed. To accept that, add --accept-pause")
        }
        acceptsPause = true
    }

    /// Checks every node, and asks to accept a pause if there will be one. Changes nothing.
    @discardableResult
    package mutating func check() async throws -> RestartOutlook {
        let answer = try await begin(isDryRun: true)
        if answer.pauses { try confirmPause() }
        return answer
    }

    package func run() async throws -> RestartSummary {
        let key = try await begin(isDryRun: false).drillKey ?? ""
        let interrupts = Interrupts.stream()
        do {
            return try await race {
                try await steps(of: key)
            } against: {
                for await _ in interrupts {
                    throw ClientFailure(code: .interrupted, message: "interrupted; no further node is restarted")
                }
            }
        } catch {
            let report = JSONFields(texts: ["failure": (error as? ClientFailure)?.message]).value
            let body = JSONFields(DrillEnding(state: "ABORTED", report: report.serialized()))
            var request = APIRequest(.post, "drills", key, "report", root: APIRequest.ownRoot, body: body, about: "it")
            request.timeout = .seconds(5)
            // If no node takes this, the restart's lease ends it.
            _ = try? await send(request)
            throw error
        }
    }

    /// What is left for the operator to do, as lines.
    package static func warnings(in notes: [String]) -> [String] {
        notes.map { "Warning: " + TerminalText.sanitized($0) }
    }

    package static func summary(of result: RestartSummary) -> [String] {
        let count = result.restarted.count { !$0.hasPrefix("node ") }
        let runners = count == 0 ? "" : " and \(count) runner\(count == 1 ? "" : "s")"
        return ["\(nodes(in: result.notes))\(runners) have restarted"] + warnings(in: result.notes)
    }

    /// What to call the nodes that have taken part.
    package static func nodes(in notes: [String]) -> String {
        warnings(in: notes).contains { $0.hasPrefix("Warning: node ") } ? "the reachable nodes" : "all nodes"
    }

    private var terms: RestartTerms {
        RestartTerms(acceptsPause: acceptsPause, keepsLevel: keepsLevel, isNodesOnly: isNodesOnly ? true : nil)
    }

    private func request(_ path: String, _ body: some JSONConvertible) -> APIRequest {
        APIRequest(
            method: .post,
            root: APIRequest.ownRoot,
            path: "/cluster/restarts" + path,
            body: .json(JSONValue(body)),
            // A check runs the installed program on every node.
            timeout: .seconds(path.isEmpty ? 90 : 20),
            subject: "the cluster"
        )
    }

    /// Tries one node after the other.
    private func send(_ request: APIRequest) async throws -> ServerResponse {
        var request = request
        request.isForAllTenants = true
        var last: Result<ServerResponse, any Error> = .failure(CancellationError())
        for connection in connections {
            do {
                let response = try await connection.exchange(request)
                if response.status < 502 { return response }
                last = .success(response)
            } catch let failure as ClientFailure {
                if (try? last.get()) == nil { last = .failure(failure) }
            }
        }
        return try last.get()
    }

    private func begin(isDryRun: Bool) async throws -> RestartOutlook {
        let request = request("", RestartBeginning(terms: terms, isUpgrade: isUpgrade, isDryRun: isDryRun))
        let patience = min(options.timeout.duration, Self.readinessPatience)
        let deadline = ContinuousClock.now + patience
        return try await session.withProgress({ "checking the nodes" }) {
            var hasExplained = false
            while true {
                let isLast = ContinuousClock.now >= deadline
                let response = try await send(request)
                let problem = Problem(response)
                switch problem.status {
                case 200: return try response.document().read(as: RestartOutlook.self)
                case 409 where problem.title != "NOT_READY": throw ClientFailure.refused(problem.detail)
                case 409:
                    if isLast { throw ClientFailure.refused("\(problem.detail). Repair that, and try again") }
                    if !hasExplained { try say("waiting up to \(patience.components.seconds) s: \(problem.detail)") }
                    hasExplained = true
                default: if isLast || problem.status < 502 { throw problem.failure(for: request) }
                }
                try await Task.sleep(for: Self.interval)
            }
        }
    }

    /// A step that has got no response is a reason to wait, since the nodes are restarting.
    private func step(_ request: APIRequest) async throws -> RestartStepMessage {
        func waiting(_ reason: String) -> RestartStepMessage { RestartStepMessage(state: "WAITING", message: reason) }
        let response: ServerResponse
        do { response = try await send(request) } catch let failure as ClientFailure { return waiting(failure.message) }
        guard response.status != 200 else { return try response.document().read(as: RestartStepMessage.self) }
        let failure = Problem(response).failure(for: request)
        // Release 0.5.0 answers with 500 while work pauses.
        guard [404, 429, 500].contains(response.status) || response.status >= 502 else { throw failure }
        return waiting(failure.message)
    }

    private func steps(of key: String) async throws -> RestartSummary {
        let request = request("/\(key.percentEncoded)/step", terms)
        let label = Mutex("restarting")
        return try await session.withProgress({ label.withLock { $0 } }) {
            var (turns, awaitedJobs) = ([String](), "")
            var reminder = ContinuousClock.now + Self.reminderInterval
            var deadline = ContinuousClock.now + options.timeout.duration
            while true {
                let step = try await step(request)
                let (state, message) = (step.state, TerminalText.sanitized(step.message))
                switch state {
                case "DONE":
                    var result = RestartSummary()
                    // A runner may have been left out after its turn had begun.
                    result.restarted = turns.filter { $0.hasPrefix("node ") } + step.restartedRunners
                    (result.featureLevel, result.isLevelKept) = (step.featureLevel, step.isLevelKept)
                    result.notes = step.notes
                    return result
                case "FAILED":
                    throw ClientFailure.refused(
                        "\(message.hasSuffix(".") ? message : message + ".") No further node was restarted"
                    )
                case "RESTARTING" where !turns.contains(message):
                    turns.append(message)
                    reminder = .now + Self.reminderInterval
                    deadline = .now + options.timeout.duration
                    let place = "\(step.completed + 1) of \(step.total)"
                    try say("restarting \(message) (\(place))")
                default: break
                }
                let jobs = TerminalText.sanitized(step.awaitedJobs ?? "")
                if !jobs.isEmpty {
                    // Jobs have time limits of their own.
                    deadline = .now + options.timeout.duration
                    if exchange(&awaitedJobs, with: jobs) != jobs { try say("waiting: \(jobs)") }
                }
                let reason = !jobs.isEmpty ? jobs : state == "WAITING" ? message : "\(message) has not come back"
                label.withLock { $0 = state == "WAITING" || !jobs.isEmpty ? reason : "waiting for \(message)" }
                if ContinuousClock.now >= reminder, !session.terminal.showsProgress {
                    try say("still waiting: \(reason)")
                    reminder = .now + Self.reminderInterval * 4
                }
                guard ContinuousClock.now < deadline else {
                    let last = turns.last.map { "Stopped \(options.timeout) after the turn of \($0)" }
                    throw ClientFailure.refused(
                        "\(last ?? "Nothing was restarted in \(options.timeout)"): \(reason). See its log, and run "
                            + "this command again once it is back"
                    )
                }
                try await Task.sleep(for: Self.interval)
            }
        }
    }
}
