import CommandLineClient
import JSON
import Synchronization

/// The placement of groups and their moves, as a server reports it.
struct Placement: Sendable {
    let document: JSONValue
    private let message: PlacementMessage

    init(document: JSONValue) {
        self.document = document
        message = document.read(as: PlacementMessage.self)
    }

    private static func cell(_ nodes: [UInt64]) -> String {
        nodes.isEmpty ? "-" : nodes.map { String($0) }.joined(separator: ",")
    }

    /// How far the copy for a move is; nil while there is none.
    private static func copy(of move: ListedReplicaMove) -> String? {
        guard let bytes = move.copiedBytes else { return nil }
        guard let total = move.totalBytes else { return "\(bytes >> 20) MiB prepared" }
        return "\(bytes >> 20) of \(total >> 20) MiB copied"
    }

    var isSettled: Bool { message.isSettled }
    /// The groups that do not serve yet.
    var creating: [Int] { groups(in: "creating") }
    var retired: [Int] { groups(in: "retired") }
    var isPaused: Bool { message.isPaused }
    var slotsToMove: Int { message.slotsToMove }
    var leadersToMove: Int { message.leadersToMove }
    /// Whether the leaders are spread and the members have the data, too.
    var isAtRest: Bool { isSettled && leadersToMove == 0 && missingData.isEmpty }
    private var obstacles: [String] { message.obstacles.map { TerminalText.sanitized($0) } }
    private var missingData: [String] { message.missingData.map { TerminalText.sanitized($0) } }
    private var underWay: [ListedReplicaMove] { message.moves.filter { $0.state == "moving" } }

    private func groups(in state: String) -> [Int] { message.groups.filter { $0.state == state }.map(\.group) }

    func isMoving(_ group: Int) -> Bool { underWay.contains { $0.group == group } }

    func groups(on node: NodeArgument) -> [Int] {
        message.groups.filter { ($0.voters + $0.learners).contains(UInt64(node.number)) }.map(\.group)
    }

    /// What is going on, in one line.
    var progress: String {
        let count = message.moves.count
        let rest = "\(count) \(count == 1 ? "move" : "moves") to go"
        if let move = underWay.first {
            return "moving group \(move.group)\(Self.copy(of: move).map { " (\($0))" } ?? ""); \(rest)"
        }
        if let obstacle = obstacles.first { return obstacle }
        if let group = creating.first { return "creating group \(group)" }
        if slotsToMove > 0 { return "\(slotsToMove) \(slotsToMove == 1 ? "slot" : "slots") to move" }
        if count > 0 { return rest }
        if let reason = missingData.first { return reason }
        if leadersToMove > 0 { return "\(leadersToMove) \(leadersToMove == 1 ? "leader" : "leaders") to move" }
        if let group = groups(in: "draining").first { return "group \(group) waits for its instances to end" }
        return "every group is where it should be"
    }

    var summary: [String] {
        var rules = "\(message.replicationFactor) replicas of each group"
        if let delay = message.replaceAfterMilliseconds {
            rules += "; an absent node is replaced after \(DurationArgument(milliseconds: delay))"
        }
        if isPaused { rules += "; paused" }
        return [progress] + (obstacles + missingData).filter { $0 != progress } + [rules]
    }

    var groupTable: Table {
        var table = Table([
            .number("GROUP"), .text("STATE"), .number("SLOTS"), .number("LEADER"), .key("VOTERS"), .key("LEARNERS"),
        ])
        for group in message.groups {
            let state = group.state + (group.isPinned ? ", pinned" : "")
            let leader: String = group.leader.map { String($0) } ?? "-"
            table.append([
                String(group.group), state, String(group.slots), leader, Self.cell(group.voters),
                Self.cell(group.learners),
            ])
        }
        return table
    }

    var nodeTable: Table {
        var table = Table([.number("NODE"), .text("STATE"), .number("REPLICAS"), .number("LEADS")])
        for node in message.nodes {
            table.append([String(node.nodeID), node.state, String(node.replicas), String(node.leads)])
        }
        return table
    }

    var moveTable: Table {
        var table = Table([.number("GROUP"), .key("FROM"), .key("TO"), .number("BEHIND"), .text("STATE")])
        for move in message.moves {
            let state = move.state + (Self.copy(of: move).map { ", \($0)" } ?? "")
            let behind: String = move.behind.map { String($0) } ?? "-"
            table.append([String(move.group), Self.cell(move.from), Self.cell(move.to), behind, state])
        }
        return table
    }

    var slotMoveTable: Table {
        var table = Table([.number("SLOTS"), .number("FROM GROUP"), .number("TO GROUP"), .text("STATE")])
        for move in message.slotMoves {
            table.append([String(move.slots), String(move.from), String(move.to), move.state])
        }
        return table
    }
}

extension Session {
    /// The placement once `isDone` holds; without a time-out, as it is now.
    func placement(
        within timeout: DurationArgument? = nil,
        until isDone: @escaping @Sendable (Placement) throws -> Bool = { _ in true }
    ) async throws -> Placement {
        let state = Mutex("asking \(connection.address.base)")
        let start = ContinuousClock.now
        return try await withProgress({ state.withLock { $0 } }) {
            while true {
                let placement = Placement(document: try await connection.send(.placement))
                guard let timeout, try !isDone(placement) else { return placement }
                guard ContinuousClock.now < start + timeout.duration else {
                    throw ClientFailure.refused(
                        "\(placement.progress) (waited \(timeout)); the change continues, see \"thalweg cluster plan\""
                    )
                }
                state.withLock { $0 = placement.progress }
                try await Task.sleep(for: .milliseconds(250))
            }
        }
    }

    func showGroups(_ placement: Placement) throws { try show(placement, [placement.groupTable, placement.nodeTable]) }
    func showPlan(_ placement: Placement) throws {
        try show(placement, [placement.moveTable, placement.slotMoveTable])
    }

    private func show(_ placement: Placement, _ tables: [Table]) throws {
        try show(placement.document) {
            let shown = tables.map { ClusterView.styled($0, width: terminal.width, style: terminal.style) }
            return placement.summary + shown.filter { !$0.isEmpty }.flatMap { [""] + $0 }
        }
    }

    func pauseMoves(_ isPaused: Bool) async throws {
        try await connection.send(.changePlacement("pause", MovesPauseRequest(isPaused: isPaused)))
        try showPlan(await placement())
    }

    /// Removes a member, which the cluster postpones while replicas move off it.
    ///
    /// - Returns: what its machine has; null if the server is too old to tell.
    @discardableResult
    func remove(_ node: NodeArgument) async throws -> JSONValue {
        let path = "/cluster/members/\(node)/access"
        let access = try await connection.send(request(.get, path: path, nil, about: "node \(node)"))
        try await pursue(.removeMember(node), "removing node \(node)")
        guard !isJSON else { return access }
        let listed = access.read(as: MachineAccessList.self)
        var lines = listed.revokedByRemoval.map { "Revoked the token \($0) of its runner." }
        let items = listed.items
        if !items.isEmpty { lines.append("If the machine of node \(node) may be in wrong hands, it still has:") }
        lines += items.flatMap { ["  - \($0.description)", "    Fix: \($0.remedy)"] }
        for line in lines { Console.note(TerminalText.sanitized(line)) }
        return access
    }

    /// Repeats a change for as long as the cluster is still copying data for it, and shows how far it is.
    func pursue(_ request: APIRequest, _ purpose: String) async throws {
        let state = Mutex(purpose)
        var attempt = 0
        try await withProgress({ state.withLock { $0 } }) {
            while true {
                let response = try await connection.exchange(request)
                switch ResponseOutcome(response, to: request) {
                case .success: return
                case .retry(let failure):
                    attempt += 1
                    guard attempt < RetryDelay.requestAttemptLimit else {
                        // Only this attempt has certainly changed nothing.
                        let message =
                            "\(purpose) has not finished: \(Problem(response).detail). A part may be done; see "
                            + "\"thalweg cluster status\", and repeat the command"
                        throw ClientFailure(code: failure.code, message: message, status: failure.status)
                    }
                    try await Task.sleep(for: RetryDelay.request.wait(after: attempt, jitter: .random(in: 0..<1)))
                case .failure(let failure):
                    let problem = Problem(response)
                    guard problem.status == 409, problem.title == "NOT_CAUGHT_UP" else { throw failure }
                    attempt = 0
                    state.withLock { $0 = TerminalText.sanitized(problem.detail) }
                    try await Task.sleep(for: .milliseconds(250))
                }
            }
        }
    }
}
