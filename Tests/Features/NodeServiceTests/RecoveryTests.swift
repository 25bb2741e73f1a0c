import BackupCore
import Basics
import ClusterCertificates
import Foundation
import Gateway
import InstalledFeatures
import InstanceRecords
import JSON
import ProcessEngine
import ProcessKit
import StateMachine
import System
import Testing

@testable import Node

/// A whole node in this process, and what comes back from its files and backups.
@Suite(.serialized, .timeLimit(.minutes(10))) final class RecoveryTests {
    private static let model = """
        <definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" id="d" targetNamespace="test">
          <process id="wait" isExecutable="true">
            <startEvent id="start"/>
            <sequenceFlow id="flow" sourceRef="start" targetRef="pause"/>
            <intermediateCatchEvent id="pause">
              <timerEventDefinition><timeDuration>PT1H</timeDuration></timerEventDefinition>
            </intermediateCatchEvent>
          </process>
        </definitions>
        """

    private let folder = FileManager.default.temporaryDirectory.path + "/thalweg-\(UUID().uuidString)"

    init() throws { try Files.makeFolder("\(folder)/backups") }

    deinit { Files.removeTree(folder) }

    private func until(_ what: String, _ isDone: () async throws -> Bool) async throws {
        let deadline = ContinuousClock.now + .seconds(60)
        while try await !isDone() {
            try #require(ContinuousClock.now < deadline, "waiting for \(what)")
            try await Task.sleep(for: .milliseconds(20))
        }
    }

    private func withNode(
        _ name: String,
        backups: BackupSettings? = nil,
        groups: Int? = nil,
        _ body: (ThalwegNode) async throws -> Void
    )
        async throws
    {
        var configuration = NodeConfiguration(
            installation: .installed,
            dataFolder: "\(folder)/\(name)",
            historyRetention: .seconds(86_400),
            host: "127.0.0.1",
            version: "test",
            onFailure: { Issue.record("\($0)") }
        )
        configuration.backups = backups
        configuration.groups = groups
        // A stopped node holds its folder until its cancelled tasks have ended.
        try await until("a free folder") { !DataFolder.isLocked(configuration.dataFolder) }
        let node = try await ThalwegNode.start(configuration: configuration, logger: .silent)
        do { try await body(node) } catch {
            await node.stop()
            throw error
        }
        await node.stop()
    }

    @discardableResult
    private func insist(_ command: Command, on node: ThalwegNode) async throws -> Answer {
        let options = RequestOptions(idempotencyKey: UUID().uuidString)
        var found: Answer?
        try await until("an answer") {
            if case .answered(let answer) = await node.commands.submit(command, options: options) { found = answer }
            return found != nil
        }
        return try #require(found)
    }

    private func deploy(on node: ThalwegNode) async throws {
        let resource = DeploymentResource(name: "wait.bpmn", content: Array(Self.model.utf8))
        let answer = try await insist(.deploy(resources: [resource], tenantID: defaultTenantID), on: node)
        try #require(answer.deployment != nil, "\(answer)")
    }

    private func create(on node: ThalwegNode) async throws -> Key {
        let command = Command.CreateInstance(definition: .processID("wait", version: nil))
        let answer = try await insist(.createInstance(command), on: node)
        return try #require(answer.createdInstance, "\(answer)").processInstanceKey
    }

    private func foundCluster(_ name: String) throws {
        let (authority, certificates) = ("\(folder)/ca", "\(folder)/node1")
        let validity = try Validity(now: UTCTime.now(), days: 365)
        _ = try ClusterAuthority.create(in: authority, clusterID: .random(), validity: validity)
        let hosts = [try HostName("127.0.0.1")]
        _ = try ClusterAuthority.createNode(
            1,
            hosts: hosts,
            authorityFolder: authority,
            in: certificates,
            validity: validity
        )
        let settings = try ClusterSettings(
            founder: 1,
            clusterID: try CertificateFolder.read(certificates).clusterID.description,
            certificates: certificates,
            members: try ClusterSettings.members("1=127.0.0.1:\(try FreePorts.find(1)[0])")
        )
        try ClusterSettings.initialize(folder: "\(folder)/\(name)", settings: settings)
    }

    private static var now: Int64 { Int64(Date().timeIntervalSince1970 * 1_000) }

    @Test func `the backup from before groups were added restores moments before, during and after that`() async throws
    {
        // Given a backup, and instances that are started while the cluster grows,
        try foundCluster("data")
        var settings = BackupSettings(
            directory: "\(folder)/backups",
            retention: .seconds(3_600),
            bytesPerSecond: 1 << 18
        )
        settings.logInterval = .seconds(1)
        var backup = ""
        var keys: [Key] = []
        var moments: [(time: Int64, count: Int)] = []
        try await withNode("data", backups: settings) { node in
            func step() async throws {
                keys.append(try await create(on: node))
                let time = Self.now + 1
                try await until("a later time") { Self.now > time }
                // The first backup's archive ends when the second is complete, which the low rate delays.
                if await node.administration.backupStatus()?.backups.count == 1 { moments.append((time, keys.count)) }
            }
            try await deploy(on: node)
            await node.administration.requestBackup()
            try await until("a backup") { await node.administration.backupStatus()?.archivedUntil != nil }
            backup = try #require(await node.administration.backupStatus()?.backups.first).name
            try await step()
            let outcome = await node.administration.changePlacement(.grow(total: 3), timeout: .seconds(30))
            #expect(outcome == .done)
            try await until("an instance in the last group") {
                try await step()
                return keys.last?.group == 3
            }
            try await until("another backup") { await node.administration.backupStatus()?.backups.count == 2 }
            let time = WallTime(Self.now + 1_000)
            try await until("its archive") { await node.administration.backupStatus()?.archivedUntil ?? .min > time }
        }

        // when that backup is restored to several moments, then each has exactly what was acknowledged by then.
        for place in Set([0, 1, moments.count / 4, moments.count / 2, moments.count - 1]).sorted() {
            let (time, count) = moments[place]
            let report = try JSONParser.parse(
                Restore.run(
                    from: "\(folder)/backups/\(backup)",
                    until: time,
                    into: "\(folder)/at\(place)",
                    as: nil,
                    with: .installed,
                    optionRoles: OptionRoles()
                ) { _ in }
            )
            if place == 0 { #expect(report["groups"].arrayValue?.count == 2) }
            if place == moments.count - 1 { #expect(report["groups"].arrayValue?.count == 4) }
            try await withNode("at\(place)") { node in
                try await until("readiness") { await node.status.notReadyReason() == nil }
                let page = try await node.queries.search(
                    SearchRequest(view: .processInstance, limit: 1),
                    consistency: .linearizable
                )
                #expect(page.totalItems == count, "moment \(place) of \(moments.count)")
                _ = try await create(on: node)
            }
        }
    }

    @Test func `a restore writes the options of the backup, and does without them if they are damaged`() async throws {
        var settings = BackupSettings(
            directory: "\(folder)/backups",
            retention: .seconds(3_600),
            bytesPerSecond: 1 << 30
        )
        settings.serveArguments = ["--port", "9090", "--auth", "--secrets-key-file", "/etc/key"]
        try await withNode("data", backups: settings) { node in
            try await deploy(on: node)
            await node.administration.requestBackup()
            try await until("a backup") { await node.administration.backupStatus()?.backups.count == 1 }
        }
        var roles = OptionRoles()
        roles.paths = ["secrets-key-file"]
        func restore(_ name: String) throws -> JSONValue {
            try JSONParser.parse(
                Restore.run(
                    from: settings.directory,
                    until: nil,
                    into: "\(folder)/\(name)",
                    as: nil,
                    with: .installed,
                    optionRoles: roles
                ) { _ in }
            )
        }

        let report = try restore("sound")
        let name = try #require(Files.names(in: settings.directory).first)
        try Files.write([1, 2, 3], to: "\(settings.directory)/\(name)/options")
        let damaged = try restore("damaged")

        let text = try String(contentsOfFile: try #require(report["configuration"].stringValue), encoding: .utf8)
        #expect(text.hasSuffix("THALWEG_PORT=9090\nTHALWEG_OPTIONS=--auth --secrets-key-file /etc/key\n"))
        #expect(report["toSupply"].arrayValue?.count == 1)
        #expect(damaged["toSupply"].arrayValue?.first?.stringValue?.contains("damaged or truncated") == true)
        try await withNode("sound") { _ = try await create(on: $0) }
    }

    @Test(
        arguments: [
            ("groups", nil), ("groups", "2\n"), ("groups", "7\n"), ("format", ""), ("identity", "a 1 ff log\n"),
            ("state/1/0/state.db", nil), ("state/1/0/state.db", String(repeating: "x", count: 8_192)),
        ] as [(String, String?)]
    )
    func `a single server refuses a damaged or missing file, and says what to do`(file: String, text: String?)
        async throws
    {
        try await withNode("data", groups: 3) { try await deploy(on: $0) }
        try FileManager.default.removeItem(atPath: "\(folder)/data/\(file)")
        if let text { try Files.write(text.utf8, to: "\(folder)/data/\(file)") }
        // As after a kill.
        if file.hasSuffix(".db") { try Files.write([UInt8](repeating: 0, count: 64), to: "\(folder)/data/\(file)-wal") }

        let error = await #expect(throws: (any Error).self) { try await self.withNode("data") { _ in } }

        let message = "\(try #require(error))"
        #expect(message.contains("\(file)'") && message.contains("a backup"), "\(message)")
    }

    @Test func `a node whose only history partition is damaged keeps serving`() async throws {
        try await withNode("data") { node in
            try await deploy(on: node)
            _ = try await create(on: node)
            try await until("a history") {
                Files.names(in: "\(folder)/data/history/1/0").contains { $0.hasSuffix(".db") }
            }
        }
        for name in Files.names(in: "\(folder)/data/history/1/0") where name.hasSuffix(".db") {
            try Files.write([UInt8](repeating: 7, count: 8_192), to: "\(folder)/data/history/1/0/\(name)")
        }

        try await withNode("data") { node in
            // The first look for expired partitions comes after a second.
            let end = Self.now + 2_000
            try await until("two seconds of work") {
                _ = try await create(on: node)
                return Self.now > end
            }
            #expect(await node.status.notReadyReason()?.contains("history") == true)
        }
    }
}
