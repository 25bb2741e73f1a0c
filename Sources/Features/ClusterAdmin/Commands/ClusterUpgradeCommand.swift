import CommandLineClient
import CommandParsing
import DrillsFeature
import JSON
import StateMachine

struct ClusterUpgradeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "upgrade",
        abstract: "Upgrade the nodes and runners to the release that is installed on their machines.",
        discussion: """
            Install the package on every machine first. This checks every node, lists what may change for the \
            deployed bundles and models, takes a backup, and restarts the nodes and runners one at a time. If it \
            stops, run it again. See docs/upgrade.md.

            Examples:
              thalweg cluster upgrade
              thalweg cluster upgrade --keep-level
              thalweg cluster upgrade --finish

            With --json one JSON document is printed, with the fields version, backup, restarted, featureLevel, \
            isLevelKept, mayChange and notes. With --finish it has only featureLevel and backup.
            """
    )

    @Flag(help: "Keep the feature level down until --finish, so that the old release can come back.")
    var keepLevel = false

    @Flag(help: "Take a backup, and let a feature level that was kept down rise. This cannot be undone.")
    var finish = false

    @Flag(help: "Upgrade or finish without taking a backup.")
    var noBackup = false

    @OptionGroup var options: RestartOptions
    @OptionGroup var common: CommonOptions

    func validate() throws {
        if finish, keepLevel { throw ValidationError("--finish ends --keep-level. Give only one of them.") }
    }

    func run() async throws { try await common.perform { try await finish ? raiseLevel($0) : upgrade($0) } }

    private func upgrade(_ session: Session) async throws {
        var restart = await RestartInTurn(session, options, isUpgrade: true, keepsLevel: keepLevel)
        let level = try await levelAtFloor(session)
        let checked = try await restart.check()
        let version = TerminalText.sanitized(checked.version)
        if !checked.isNeeded {
            var result = JSONFields()
            result["restarted"] = .array([])
            result["version"] = .string(checked.version)
            let text =
                "nothing to upgrade: \(RestartInTurn.nodes(in: checked.notes)) run \(version), which is installed"
            return try show(result, text, isLevelKept: checked.isLevelKept, notes: checked.notes, session)
        }
        let notices = await UpgradeNotices(of: ServerProduct.current.upgradeTopics(), on: session.connection)
        for line in notices.lines { try restart.say(line) }
        // If only runners are left, a backup would be none from before the upgrade.
        let needsBackup = !noBackup && checked.restartsNodes
        let backup = !needsBackup ? nil : try await takeBackup(session, restart)
        let done = try await restart.run()
        var result = JSONFields(texts: ["version": checked.version, "backup": backup])
        result["restarted"] = .array(done.restarted.map { .string($0) })
        result["mayChange"] = notices.json
        result["featureLevel"] = .int(Int64(done.featureLevel))
        let text = "\(RestartInTurn.nodes(in: done.notes)) run \(version), at feature level \(done.featureLevel)"
        try show(result, text, isLevelKept: done.isLevelKept, notes: done.notes, session)
        guard !keepLevel || done.featureLevel == level else {
            throw ClientFailure.refused(
                "the feature level rose before a node could keep it, so going back needs the backup"
            )
        }
    }

    private func show(_ start: JSONFields, _ text: String, isLevelKept: Bool, notes: [String], _ session: Session)
        throws
    {
        var result = start
        result["isLevelKept"] = .bool(isLevelKept)
        result["notes"] = .array(notes.map { .string($0) })
        let reminder = isLevelKept ? ["the feature level is kept until: thalweg cluster upgrade --finish"] : []
        try session.show(result.value) { [text] + reminder + RestartInTurn.warnings(in: notes) }
    }

    /// On the first node that has a place for backups.
    private func takeBackup(_ session: Session, _ restart: RestartInTurn) async throws -> String {
        var reason = ""
        for connection in restart.connections {
            do {
                let backup = try await session.takeBackup(on: connection)
                try restart.say("backed up to \(backup.path)")
                return backup.path
            } catch let failure as ClientFailure where failure.status == 409 || failure.code == .unavailable {
                if reason.isEmpty { reason = failure.message }
            }
        }
        throw ClientFailure.refused("no node can take a backup: \(reason). Set up backups, or add --no-backup")
    }

    private func clusterStatus(_ session: Session) async throws -> ClusterStatusMessage {
        try await session.connection.send(.clusterStatus).read(as: ClusterStatusMessage.self)
    }

    /// - Throws: unless the cluster has the level of the previous release, the only one that runs beside this one.
    private func levelAtFloor(_ session: Session) async throws -> Int {
        let status = try await clusterStatus(session)
        let (level, floor) = (Int(status.featureLevel), Int(FeatureLevel.floor.rawValue))
        guard status.supportedFeatureLevel >= floor else {
            throw ClientFailure.refused(
                "this cluster runs a release before 0.5.0, which cannot be upgraded while it runs. Take a backup, stop "
                    + "all nodes and runners, install the package on each machine, and start them: see docs/upgrade.md"
            )
        }
        guard level >= floor else {
            throw ClientFailure.refused(
                "the last upgrade is not finished: the cluster has feature level \(level), and needs \(floor). While "
                    + "all nodes run 0.5.0, run 'thalweg cluster upgrade --finish'. If one runs this release already, "
                    + "restart the others one at a time instead: the level then rises by itself"
            )
        }
        return level
    }

    // MARK: Finishing

    /// The log of the upgrade's backup ends with the next backup, so only a new one reaches up to the rise.
    ///
    /// - Returns: nil if no level is kept, or no node has a place for backups.
    private func takeLastBackup(_ session: Session) async throws -> String? {
        let status = try await clusterStatus(session)
        let isDown = status.featureLevel != status.supportedFeatureLevel
        guard !noBackup, isDown || status.isLevelKept == true else { return nil }
        let restart = await RestartInTurn(session, options, isUpgrade: true)
        let request = APIRequest(.get, "backups", root: APIRequest.ownRoot, about: "the backups")
        for connection in restart.connections {
            guard let response = try? await connection.exchange(request), response.status != 409 else { continue }
            return try await takeBackup(session, restart)
        }
        try restart.say("no node takes backups, so there is no way back")
        return nil
    }

    private func raiseLevel(_ session: Session) async throws {
        let backup = try await takeLastBackup(session)
        var request = APIRequest(.delete, "cluster", "kept-level", root: APIRequest.ownRoot, about: "the upgrade")
        request.isForAllTenants = true
        // Each node runs its installed program's check.
        request.timeout = .seconds(90)
        let response = try await session.connection.exchange(request)
        switch response.status {
        case 200: break
        case 409: throw ClientFailure.refused(Problem(response).detail)
        default: throw Problem(response).failure(for: request)
        }
        var answer = JSONFields(texts: ["backup": backup])
        let level = try response.document().read(as: RisingLevel.self).featureLevel
        answer["featureLevel"] = .int(Int64(level))
        let deadline = ContinuousClock.now + options.timeout.duration
        try await session.withProgress({ "waiting for feature level \(level)" }) {
            while try await clusterStatus(session).featureLevel < level {
                guard ContinuousClock.now < deadline else {
                    throw ClientFailure.refused("the feature level has not risen yet. See 'thalweg cluster status'")
                }
                try await Task.sleep(for: .milliseconds(250))
            }
        }
        try session.show(answer.value) { ["the upgrade is finished, at feature level \(level)"] }
    }
}
