import Basics
import Gateway
import ProcessEngine
import StateMachine
import Synchronization
import Testing

@testable import HTTPAPI

/// Records what the API asks for and gives the answers that a test has prepared.
final class ScriptedGateway: CommandGateway, QueryGateway, StatusGateway, ClusterAdministration {
    struct Submission: Equatable {
        var command: Command
        var options: RequestOptions
    }

    struct Script {
        var outcome: RequestOutcome = .answered(.done)
        /// Waits until the task is cancelled, then answers `outcome`.
        var waitsForCancellation = false
        /// Waits until the test calls `release()`, then answers `outcome`.
        var waitsForRelease = false
        var page = SearchPage(rows: [], totalItems: 0, hasMoreTotalItems: false)
        /// What searches of some views find in place of `page`.
        var pages: [View: [ViewRow]] = [:]
        /// What a search for what comes after a row finds; nil stands for `page`.
        var nextPage: Result<SearchPage, QueryError>?
        var rows: [View: [Int64: ViewRow]] = [:]
        var xml: [UInt8]?
        var queryError: QueryError?
        var notReadyReason: String?
        var lagReason: String?
        var doubt: String?
        var comparison: ComparisonView?
        /// The leader of group 1 as this node, node 3, sees it.
        var leader: UInt64?
        var members = [MemberStatus(node: 3, address: "", role: "voter", isConnected: true)]
        var administration = RequestOutcome.done
        var quarantines: [QuarantinedItem] = []
    }

    /// What an operator asked for.
    enum Wish: Equatable {
        case change(ClusterChange)
        case place(PlacementChange)
        case transfer(UInt64?)
        case choose(UInt64)
        case compare([UInt64], rows: Int, Duration)
        case moveClock(Int64)
    }

    private struct State {
        var script: Script
        var submissions: [Submission] = []
        var searches: [SearchRequest] = []
        var consistencies: [ReadConsistency] = []
        var wishes: [Wish] = []
    }

    private let state: Mutex<State>
    private let cancelled = AsyncStream<Void>.makeStream()
    private let submitted = AsyncStream<Void>.makeStream()
    private let released = AsyncStream<Void>.makeStream()

    init(_ script: Script = Script()) { self.state = Mutex(State(script: script)) }

    convenience init(_ answer: Answer) { self.init(Script(outcome: .answered(answer))) }

    var submissions: [Submission] { self.state.withLock { $0.submissions } }
    var searches: [SearchRequest] { self.state.withLock { $0.searches } }
    /// Of all queries, in their order.
    var consistencies: [ReadConsistency] { self.state.withLock { $0.consistencies } }
    var wishes: [Wish] { self.state.withLock { $0.wishes } }

    /// Returns once a command has been submitted.
    func untilSubmitted() async { for await _ in self.submitted.stream { return } }
    /// Returns once a waiting command has been cancelled.
    func untilCancelled() async { for await _ in self.cancelled.stream { return } }

    func takeBack(_ commands: [InternalCommand]) {}

    func submit(_ command: Command, options: RequestOptions) async -> RequestOutcome {
        let script = self.state.withLock { state in
            state.submissions.append(Submission(command: command, options: options))
            return state.script
        }
        self.submitted.continuation.yield()
        if script.waitsForCancellation {
            let (stream, _) = AsyncStream<Void>.makeStream()
            for await _ in stream {}
            self.cancelled.continuation.yield()
        }
        if script.waitsForRelease {
            for await _ in self.released.stream { break }
            if Task.isCancelled { self.cancelled.continuation.yield() }
        }
        return script.outcome
    }

    /// Lets one command that waits for it go on.
    func release() { self.released.continuation.yield() }

    func search(_ request: SearchRequest, consistency: ReadConsistency) async throws -> SearchPage {
        let script = self.queried(consistency)
        var asked = request
        asked.byteLimit = nil
        self.state.withLock { $0.searches.append(asked) }
        if let error = script.queryError { throw error }
        if let rows = script.pages[request.view] {
            return SearchPage(rows: rows, totalItems: rows.count, hasMoreTotalItems: false)
        }
        if case .after = request.position, let next = script.nextPage { return try next.get() }
        return script.page
    }

    func row(_ view: View, key: Key, consistency: ReadConsistency) async throws -> ViewRow? {
        let script = self.queried(consistency)
        if let error = script.queryError { throw error }
        return script.rows[view]?[key.rawValue]
    }

    func definitionXML(_ key: Key, consistency: ReadConsistency) async throws -> [UInt8]? {
        self.queried(consistency).xml
    }

    private func queried(_ consistency: ReadConsistency) -> Script {
        self.state.withLock { state in
            state.consistencies.append(consistency)
            return state.script
        }
    }

    func members() async -> [MemberStatus] { self.state.withLock { $0.script.members } }

    func change(_ change: ClusterChange, timeout: Duration) async -> RequestOutcome {
        self.wished(.change(change))
    }

    func placement() async -> PlacementView { PlacementView() }

    func changePlacement(_ change: PlacementChange, timeout: Duration) async -> RequestOutcome {
        self.wished(.place(change))
    }

    func chooseState(of node: UInt64, timeout: Duration) async -> RequestOutcome {
        self.wished(.choose(node))
    }

    func beginComparison(_ wish: ComparisonRequest) async -> RequestOutcome {
        self.wished(.compare(wish.nodes, rows: wish.rows, wish.timeout))
    }

    func comparison() async -> ComparisonView? { self.state.withLock { $0.script.comparison } }

    func requestBackup(isAnew: Bool) async {}

    func backupStatus() async -> BackupStatus? { nil }

    func moveClock(to time: Int64) async -> RequestOutcome { self.wished(.moveClock(time)) }

    func transferLeadership(to node: UInt64?, timeout: Duration) async -> RequestOutcome {
        self.wished(.transfer(node))
    }

    private func wished(_ wish: Wish) -> RequestOutcome {
        self.state.withLock { state in
            state.wishes.append(wish)
            return state.script.administration
        }
    }

    func clusterStatus() async -> ClusterStatus {
        var status = ClusterStatus(
            clusterID: "cluster-1",
            nodeID: 3,
            host: "node3.example",
            port: 8080,
            version: "0.1.0",
            groups: [
                GroupStatus(group: 0, isLeader: true, isHealthy: true, term: 1, commitIndex: 1, appliedIndex: 1),
                GroupStatus(group: 1, isLeader: false, isHealthy: true, term: 1, commitIndex: 1, appliedIndex: 1),
            ]
        )
        status.supportedFeatureLevel = 2
        status.heldBackBy = [1, 4]
        status.groups[0].leader = 3
        status.groups[0].role = "leader"
        status.groups[1].leader = self.state.withLock { $0.script.leader }
        status.groups[1].role = "follower"
        status.groups[1].digest = "00ff"
        status.groups[1].behind = 7
        status.groups[1].leaderSilenceMilliseconds = 120
        return status
    }

    func doubt() async -> String? { self.state.withLock { $0.script.doubt } }
    func lagReason() async -> String? { self.state.withLock { $0.script.lagReason } }
    func notReadyReason() async -> String? { self.state.withLock { $0.script.notReadyReason } }

    func metricsText() async -> String { "thalweg_term 1\n" }
    func quarantines() async -> (items: [QuarantinedItem], unknown: [GroupID]) {
        (self.state.withLock { $0.script.quarantines }, [])
    }
}

/// A row with the given fields; those left out are null, or what a field that is never null may hold.
func makeRow(_ view: View, _ values: [String: ViewValue]) -> ViewRow {
    ViewRow(
        values: view.fields.map { field in
            if let value = values[field.name] { return value }
            if field.isNullable { return .null }
            switch field.type {
            case .key: return .integer(2_251_799_813_685_249)
            case .integer, .boolean: return .integer(1)
            case .date: return .integer(1_700_000_000_000)
            case .string, .serializedJSON: return .text("text")
            case .enumeration(let words): return .text(words[0])
            case .json: return .text(["tags", "candidateUsers", "candidateGroups"].contains(field.name) ? "[]" : "{}")
            }
        }
    )
}
