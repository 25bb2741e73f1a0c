import Alarms
import AlarmsFeature
import Basics
import CommandLineClient
import DrillsModel
import Foundation
import Gateway
import Node
import ProcessKit
import Records
import RunnersFeature
import StateMachine
import Synchronization
import System

/// What a restart in turn asks of a node.
struct RestartQuestion: Codable, Sendable {
    /// Of the restart that is running.
    var key: String?
    /// Whether the node has its installed program check its folder.
    var checks = false
    /// Nil leaves it as it is.
    var keepsLevel: Bool?
    /// The runner whose turn it is.
    var runner: String?
    /// Whether it is this node's turn.
    var restarts = false
    var acceptsPause = false
}

extension RestartQuestion: PeerRequest {
    static let kind: UInt8 = 151

    // Texts and flags always encode.
    func write(to writer: inout ByteWriter) { writer.write(Array((try? JSONEncoder().encode(self)) ?? Data())) }

    init(from reader: inout ByteReader, group: GroupID) throws {
        self = try JSONDecoder().decode(Self.self, from: Data(try reader.byteArray()))
    }

    func write(answer: RestartReport, to writer: inout ByteWriter) {
        writer.write(Array((try? JSONEncoder().encode(answer)) ?? Data()))
    }

    func answer(from reader: inout ByteReader) throws -> RestartReport {
        try JSONDecoder().decode(RestartReport.self, from: Data(try reader.byteArray()))
    }
}

/// A node's part in a restart in turn. It also tells the alarms of chores, and of a level that is kept down.
final class RestartAgent: NodeService {
    typealias Restart = @Sendable (_ key: String) async -> Void

    private struct Serving {
        let restart: Restart
        let since: ContinuousClock.Instant
    }

    private struct OwnRunner {
        let awaitedJobs: @Sendable () -> String?
    }

    /// Lets the answer leave.
    private static let delay = Duration.milliseconds(250)

    let node: NodeContext
    let notices: FaultNotices
    private let services = Mutex<(health: (any HealthGateway)?, runners: RunnerRestarts?)>((nil, nil))
    private let serving = Mutex<Serving?>(nil)
    private let ownRunner = Mutex<OwnRunner?>(nil)

    init(_ node: NodeContext) {
        self.node = node
        notices = FaultNotices(node)
    }

    /// For how long this node has served clients.
    var uptime: Duration { serving.withLock { $0?.since.duration(to: .now) } ?? .zero }

    var runners: RunnerRestarts? { services.withLock { $0.runners } }

    func allow(_ restart: @escaping Restart) { serving.withLock { $0 = Serving(restart: restart, since: .now) } }

    func show(_ jobs: @escaping @Sendable () -> String?) { ownRunner.withLock { $0 = OwnRunner(awaitedJobs: jobs) } }

    func register(in services: inout Services) {
        services[FaultNotices.self] = notices
        services[RestartAgent.self] = self
    }

    func connect(to all: Services) {
        services.withLock { $0 = (all[(any HealthGateway).self], all[RunnerRestarts.self]) }
    }

    func stop() {
        notices.stop()
        serving.withLock { $0 = nil }
    }

    func run() async {
        var drills: [OpenDrill] = []
        await every(.seconds(1), sleepsFirst: true) {
            let text = "The feature level is kept at \(node.groups.clusterLevel), so the upgrade is not finished."
            let isKept = node.groups.cluster.view.withLock { $0.keepsLevel }
            let finding = isKept ? AlarmKind.levelKept.finding(.warning, "cluster", text) : nil
            let health = services.withLock { $0.health }
            health?.report(finding, by: AlarmKind.levelKept.name)
            // The record outlasts this process, and an earlier release writes it too.
            drills = (try? await OpenDrill.all(node.queries, .stale)) ?? drills
            let now = node.clock.date.rawValue
            health?.note(drills.first { $0.state == .running && $0.number("leaseEnd") > now }?.chore)
        }
    }

    var peerHandlers: [PeerHandler] {
        [notices.peerHandler, PeerHandler(RestartQuestion.self) { [self] question, _ in await answer(question) }]
    }

    /// - Returns: nil if the member does not answer.
    func ask(_ member: NodeID, _ question: RestartQuestion) async -> RestartReport? {
        guard member != node.node else { return await answer(question) }
        let seconds = question.checks ? InstalledCheck.seconds + 15 : question.restarts ? 15 : 3
        return try? await node.ask(question, of: member, timeout: .seconds(seconds))
    }

    private func answer(_ question: RestartQuestion) async -> RestartReport {
        let program = OwnProgram.current
        let view = node.groups.cluster.view.withLock { (level: $0.supportedLevel.rawValue, isKept: $0.keepsLevel) }
        var report = RestartReport(running: .init(node.configuration.version, level: view.level))
        report.restartKey = program.restartKey
        report.isReplaced = program.isReplaced
        report.keepsLevel = question.keepsLevel ?? view.isKept
        report.host = SystemInfo.hostName()
        report.changedUnit = program.changedUnit
        report.runnerChangedAt = ServiceUnit("thalweg-runner").environmentChangedAt
        report.awaitedJobs = ownRunner.withLock { $0 }?.awaitedJobs()
        let trouble = serving.withLock { $0 == nil } ? "it is starting or stopping" : await notices.trouble
        report.trouble = trouble.isEmpty ? nil : trouble
        do {
            if let isKept = question.keepsLevel, isKept != view.isKept {
                try await onOwnThread { [node] in try node.keepLevel(isKept) }
            }
            if question.checks {
                report.installed =
                    report.isReplaced
                    ? try await InstalledCheck.run(program.path, on: node.folder.path) : report.running
            }
            // Again at its turn, which may come much later. The check of an installed program includes this.
            if question.restarts || question.checks && !report.isReplaced {
                let seconds = question.restarts ? StartTrial.briefSeconds : StartTrial.patientSeconds
                try await onOwnThread { try StartTrial.run(program.path, seconds: seconds) }
            }
        } catch let timeout as StartTrial.Timeout where question.restarts {
            // The next step tries again.
            report.trouble = "\(timeout)"
        } catch {
            report.objection = "\(error)"
        }
        guard let key = question.key else { return report }
        notices.note(restart: key)
        runners?.note(restart: key, runner: question.runner)
        if question.restarts, report.trouble == nil, report.objection == nil, program.restartKey != key {
            report.trouble = await restart(for: key, acceptsPause: question.acceptsPause)
        }
        return report
    }

    /// - Returns: why it does not restart now; nil if it does.
    private func restart(for key: String, acceptsPause: Bool) async -> String? {
        guard let restart = serving.withLock({ $0?.restart }) else { return "it is stopping" }
        if let obstacle = await notices.reserveForRestart(acceptsPause: acceptsPause) { return obstacle }
        Task {
            try? await Task.sleep(for: Self.delay)
            await restart(key)
        }
        return nil
    }
}
