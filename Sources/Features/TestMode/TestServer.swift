import Basics
import Gateway
package import HTTPAPI
import Node
import ProcessEngine
package import System

/// The nodes of `serve --test-mode`. A purge deletes no rows: it points the ports at an empty node that was started in
/// advance (`docs/internals/engine.md`).
package actor TestServer: Service {
    package typealias Start = @Sendable (TestNodePlan) async throws -> TestNode

    /// In milliseconds. A client that reads the clock and adds a difference is off by its round trips anyway.
    private static let ignoredStepBack: Int64 = 1_000
    /// From 1970 to the end of the year 9999.
    private static let dates: ClosedRange<Int64> = 0...253_402_300_799_999

    private let folder: TestFolder
    private let start: Start
    private let logger: Logger
    private var current: TestNode?
    private var spare: Task<TestNode, any Error>?
    /// The server that has the ports: that of the first node.
    private var api: (any APIServer)?
    private var port = 0
    private var nodeCount = 0
    /// The end of the latest change, for which the next one waits.
    private var lastChange: Task<Void, Never>?
    /// The end of the latest node that was replaced.
    private var lastDiscard: Task<Void, Never>?

    package init(in folder: TestFolder, logger: Logger, start: @escaping Start) {
        self.folder = folder
        self.start = start
        self.logger = logger
    }

    /// Starts the first node.
    ///
    /// - Returns: the server to run after this one, so that it stops earlier.
    package func open(clockAhead: Int64) async throws -> any APIServer {
        let first = try await startNode(clockAhead: clockAhead, changeID: nil).value
        current = first
        api = first.front.api
        return first.front.api
    }

    /// Call it before the first request is accepted.
    package func listens(on port: Int) {
        self.port = port
        current?.begin(on: port, logger: logger)
        spare = startNode(clockAhead: 0, changeID: 1)
    }

    package func run() async throws {
        try? await stopRequested()
        await lastChange?.value
        if let last = current.take() { discard(last) }
        if let unused = try? await spare.take()?.value { discard(unused) }
        await lastDiscard?.value
    }

    // MARK: Operations

    /// - Returns: the number of the change, which is complete.
    func purge() async throws -> Int {
        try await inTurn { server, old in
            let number = (old.plan.changeID ?? 0) + 1
            try await server.switchToSpare(number)
            return number
        }
    }

    /// - Returns: the new date.
    func moveClock(by offset: Int64) async throws -> Int64 {
        try await inTurn { server, old in
            let target = old.node.clock.date.rawValue + offset
            guard Self.dates.contains(target) else {
                throw Problem.invalid("'offsetMilli' must lead to a date from 1970 to 9999")
            }
            if offset < -Self.ignoredStepBack {
                try await server.goBack(from: old, by: -offset)
            } else if offset > 0 {
                // It fails only if that moment has passed meanwhile.
                _ = await old.node.administration.moveClock(to: target)
            }
            return try await server.date()
        }
    }

    func date() throws -> Int64 { try serving().node.clock.date.rawValue }

    // MARK: Nodes

    private func serving() throws -> TestNode {
        guard let current else { throw Problem(status: 503, title: "UNAVAILABLE", detail: "The server is stopping") }
        return current
    }

    private func inTurn<Value: Sendable>(_ change: @escaping @Sendable (TestServer, TestNode) async throws -> Value)
        async throws -> Value
    {
        let task = Task { [lastChange] in
            await lastChange?.value
            return try await change(self, try self.serving())
        }
        lastChange = Task { _ = await task.result }
        return try await task.value
    }

    private func startNode(clockAhead: Int64, changeID: Int?) -> Task<TestNode, any Error> {
        nodeCount += 1
        let path = folder.path(ofNode: nodeCount)
        let plan = TestNodePlan(folder: path, clockAhead: clockAhead, changeID: changeID, server: self)
        return Task.detached { [start] in try await start(plan) }
    }

    private func switchToSpare(_ number: Int) async throws {
        // If the spare has failed to start, the next purge tries again.
        let next = try await (spare.take() ?? startNode(clockAhead: 0, changeID: number)).value
        await switchTo(next)
        spare = startNode(clockAhead: 0, changeID: number + 1)
    }

    private func switchTo(_ next: TestNode) async {
        let old = exchange(&current, with: next)
        current?.begin(on: port, logger: logger)
        await api?.switchTo(next.front.api.backend)
        if let old { discard(old) }
    }

    private func discard(_ node: TestNode) {
        lastDiscard = Task.detached { [lastDiscard] in
            await node.discard()
            await lastDiscard?.value
        }
    }

    /// A node's time never goes back, so a new node starts at the earlier time and gets the same deployments.
    private func goBack(from old: TestNode, by distance: Int64) async throws {
        let deployments = try await Self.deployments(of: old)
        let ahead = old.node.clock.date - NodeClock.wall - distance
        let next = try await startNode(clockAhead: ahead, changeID: old.plan.changeID).value
        do {
            guard await next.commands.deployAgain(deployments),
                try await Self.deployments(of: old).count == deployments.count
            else { throw Self.tooLate("the deployments cannot be repeated with the same keys") }
        } catch {
            discard(next)
            throw error
        }
        await switchTo(next)
    }

    /// Throws if the node has got anything else.
    private static func deployments(of old: TestNode) async throws -> [RecordedCommands.Deployment] {
        // A timer may have started one.
        let search = SearchRequest(view: .processInstance, limit: 1)
        guard try await old.node.queries.search(search, consistency: .linearizable).rows.isEmpty else {
            throw tooLate("a process instance has been created")
        }
        let record = old.commands.record
        if let other = record.other { throw tooLate("the command '\(other)' has been executed") }
        return record.deployments
    }

    private static func tooLate(_ reason: String) -> Problem {
        let detail = "The clock cannot go back, because \(reason). Set an earlier date at the start of the test"
        return Problem(status: 409, title: "INVALID_STATE", detail: detail)
    }
}
