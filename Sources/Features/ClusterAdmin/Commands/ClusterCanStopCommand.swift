import CommandLineClient
import CommandParsing
import JSON
import Synchronization

struct ClusterCanStopCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "can-stop",
        abstract: "Check whether the cluster keeps working if a node stops now.",
        discussion: """
            The exit code is 0 only if every group has a quorum of up-to-date voters without the node. Otherwise it \
            is not 0, and the reasons are printed. Nothing is reserved, so check and stop one node at a time.

            Example:
              thalweg cluster can-stop 3 --wait 10m && systemctl restart thalweg

            With --json one JSON document is printed, with the fields nodeId, canStop and reasons.
            """
    )

    /// With many groups, most reasons differ only in the group's number.
    private static let shownReasons = 10

    @Argument(help: ArgumentHelp("The node's id.", valueName: "node"), transform: NodeArgument.argument)
    var node: NodeArgument

    @Option(
        help: ArgumentHelp("Wait up to this long until the node can stop.", valueName: "duration"),
        transform: DurationArgument.argument
    )
    var wait: DurationArgument?

    @OptionGroup var common: CommonOptions

    func run() async throws {
        try await common.perform { session in
            let answer = try await session.stopCheck(of: node, within: wait?.duration ?? .zero)
            try session.show(answer.document) {
                guard !answer.canStop else { return ["node \(node) can stop"] }
                let hidden = answer.reasons.count - Self.shownReasons
                return ["node \(node) cannot stop now"] + answer.reasons.prefix(Self.shownReasons).map { "  - \($0)" }
                    + (hidden > 0 ? ["  and \(hidden) more groups"] : [])
            }
            if !answer.canStop { throw ClientFailure(code: .refused, message: "") }
        }
    }
}

/// Whether a node can stop, as a server reports it.
struct StopAnswer: Sendable {
    let document: JSONValue
    let canStop: Bool
    let reasons: [String]

    init(document: JSONValue) {
        let verdict = document.read(as: StopVerdict.self)
        self.document = document
        canStop = verdict.canStop
        reasons = verdict.reasons.map { TerminalText.sanitized($0) }
    }
}

extension Session {
    /// Asks until the node can stop or the time is over, and returns the last response.
    func stopCheck(of node: NodeArgument, within timeout: Duration) async throws -> StopAnswer {
        let deadline = ContinuousClock.now + timeout
        let state = Mutex("asking \(connection.address.base)")
        return try await withProgress({ state.withLock { $0 } }) {
            while true {
                do {
                    let answer = StopAnswer(document: try await connection.send(.canStop(node)))
                    if answer.canStop || ContinuousClock.now >= deadline { return answer }
                    state.withLock { $0 = answer.reasons.first ?? $0 }
                } catch let failure as ClientFailure where failure.code == .unavailable && .now < deadline {
                    // The server may be the node that was restarted last.
                    state.withLock { $0 = failure.message }
                } catch let failure as ClientFailure
                    where failure.status == 404 && failure.message.contains("/can-stop")
                {
                    throw ClientFailure.refused(
                        "this server's release cannot check that; ask a node that is upgraded, or wait until "
                            + "\"thalweg cluster status --strict\" passes"
                    )
                }
                try await Task.sleep(for: .milliseconds(250))
            }
        }
    }
}
