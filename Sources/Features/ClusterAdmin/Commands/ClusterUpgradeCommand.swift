import CommandLineClient
import CommandParsing
import JSON
import RestartCommands

struct ClusterUpgradeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "upgrade",
        abstract: "Upgrade the nodes and runners to the release that is installed on their machines.",
        discussion: """
            Install the package on every machine first. This checks every node, takes a backup, and restarts the \
            nodes and runners one at a time. For a node of release 0.4.0, it says when to restart it by hand. If it \
            stops, run it again. See docs/upgrade.md.

            Examples:
              thalweg cluster upgrade
              thalweg cluster upgrade --keep-level
              thalweg cluster upgrade --finish

            With --json one JSON document is printed, with the fields version, backup, restarted, featureLevel, \
            isLevelKept and notes. With --finish it has only featureLevel.
            """
    )

    @Flag(help: "Keep the feature level down until --finish, so that the old release can come back.")
    var keepLevel = false

    @Flag(help: "Let a feature level that was kept down rise. This cannot be undone.")
    var finish = false

    @Flag(help: "Upgrade without taking a backup.")
    var noBackup = false

    @OptionGroup var options: RestartOptions
    @OptionGroup var common: CommonOptions

    func validate() throws {
        if finish, keepLevel { throw ValidationError("--finish ends --keep-level. Give only one of them.") }
    }

    func run() async throws { try await common.perform { try await finish ? raiseLevel($0) : upgrade($0) } }

    private func upgrade(_ session: Session) async throws {
        var restart = await RestartInTurn(session, options, isUpgrade: true, keepsLevel: keepLevel)
        var checked = try await restart.check()
        if let checked, checked.member("isNeeded")?.boolValue != true {
            var result = JSONFields()
            result["restarted"] = .array([])
            for name in ["version", "isLevelKept", "notes"] { result[name] = checked.member(name) }
            let version = TerminalText.sanitized(checked.text("version"))
            return try show(result, "nothing to upgrade: all nodes run \(version), which is installed", session)
        }
        let level = try await session.connection.send(.clusterStatus).member("featureLevel")?.integerValue
        if checked == nil { try await checkEarlierRelease(session, &restart) }
        // If only runners are left, a backup would be none from before the upgrade.
        let needsBackup = !noBackup && checked?.member("restartsNodes")?.boolValue != false
        let backup = !needsBackup ? nil : try await takeBackup(session, restart)
        var first: [JSONValue] = []
        if checked == nil {
            // Once one node is upgraded, it decides the rest.
            first = [.string(try await askForFirstNode(session, restart))]
            checked = try await restart.check(awaitsUpgrade: true)
            guard checked != nil else {
                throw ClientFailure.refused("no upgraded node has responded. Check that the package is installed")
            }
        }
        let done = try await restart.run()
        var result = JSONFields(texts: ["version": checked?.text("version"), "backup": backup])
        result["restarted"] = .array(first + (done.member("restarted")?.arrayValue ?? []))
        for name in ["featureLevel", "isLevelKept", "notes"] { result[name] = done.member(name) }
        let version = TerminalText.sanitized(checked?.text("version") ?? "")
        try show(result, "all nodes run \(version), at feature level \(done.digits("featureLevel"))", session)
        guard !keepLevel || done.member("featureLevel")?.integerValue == level else {
            throw ClientFailure.refused(
                "the feature level rose before a node could keep it, so going back needs the backup"
            )
        }
    }

    private func show(_ result: JSONFields, _ text: String, _ session: Session) throws {
        let isKept = result["isLevelKept"]?.boolValue == true
        let reminder = ["the feature level is kept until: thalweg cluster upgrade --finish"]
        try session.show(result.value) { [text] + (isKept ? reminder : []) + RestartInTurn.warnings(in: result.value) }
    }

    /// On the first node that has a place for backups.
    private func takeBackup(_ session: Session, _ restart: RestartInTurn) async throws -> String {
        var reason = ""
        for connection in restart.connections {
            do {
                let backup = try await session.takeBackup(on: connection)
                try restart.say("backed up to \(backup.text("path"))")
                return backup.text("path")
            } catch let failure as ClientFailure where failure.status == 409 || failure.code == .unavailable {
                if reason.isEmpty { reason = failure.message }
            }
        }
        throw ClientFailure.refused("no node can take a backup: \(reason). Set up backups, or add --no-backup")
    }

    // MARK: Release 0.4.0

    /// What nodes that lack the routes for restarts can be asked.
    private func checkEarlierRelease(_ session: Session, _ restart: inout RestartInTurn) async throws {
        let view = try await healthyView(session)
        guard view.status.member("featureLevel")?.integerValue == 4 else {
            throw ClientFailure.refused(
                "this needs release 0.4.0 on all nodes. Upgrade to that first: see docs/upgrade.md"
            )
        }
        var drills = SearchRequest(
            collection: "/drills",
            subject: "drills",
            root: APIRequest.ownRoot,
            filtersByTenant: false
        )
        drills.filter["state"] = .string("RUNNING")
        guard try await SearchPage(session.connection.send(drills.page(limit: 1, after: nil))).items.isEmpty else {
            throw ClientFailure.refused("a drill or a restart is running. Wait until it has ended")
        }
        if view.members.count(where: \.hasVote) < 3 { try restart.confirmPause() }
    }

    /// - Returns: the node's name.
    private func askForFirstNode(_ session: Session, _ restart: RestartInTurn) async throws -> String {
        let view = try await healthyView(session)
        let node = "node \(view.status.digits("nodeId"))"
        try restart.say("Release 0.4.0 cannot run the new release's check. Before each restart, run on that machine:")
        try restart.say("  runuser --user thalweg -- thalweg upgrade check --data /var/lib/thalweg/data")
        if keepLevel, view.members.count < 2 {
            try restart.say("A single server raises its level as it starts. To keep it, first create this file:")
            try restart.say("  touch /var/lib/thalweg/data/keep-level")
        }
        try restart.askForRestart(of: node)
        return node
    }

    private func healthyView(_ session: Session) async throws -> ClusterView {
        let deadline = ContinuousClock.now + min(options.timeout.duration, .seconds(20))
        var hasExplained = false
        while true {
            let view = try await session.clusterView()
            guard let finding = view.findings.first else { return view }
            if !hasExplained { Console.note("waiting for the cluster to become healthy: \(finding.text)") }
            hasExplained = true
            guard ContinuousClock.now < deadline else {
                throw ClientFailure.refused("the cluster is not healthy: \(finding.text). Repair that first")
            }
            try await Task.sleep(for: .milliseconds(500))
        }
    }

    // MARK: Finishing

    private func raiseLevel(_ session: Session) async throws {
        var request = APIRequest(.delete, "cluster", "kept-level", root: APIRequest.ownRoot, about: "the upgrade")
        request.isForAllTenants = true
        // Each node runs its installed program's check.
        request.timeout = .seconds(90)
        let response = try await session.connection.exchange(request)
        switch response.status {
        case 200: break
        case 404: throw ClientFailure.refused("this node runs release 0.4.0. Run 'thalweg cluster upgrade' first")
        case 409: throw ClientFailure.refused(Problem(response).detail)
        default: throw Problem(response).failure(for: request)
        }
        let answer = try response.document()
        let level = answer.member("featureLevel")?.integerValue ?? 0
        let deadline = ContinuousClock.now + options.timeout.duration
        try await session.withProgress({ "waiting for feature level \(level)" }) {
            while try await session.connection.send(.clusterStatus).member("featureLevel")?.integerValue ?? 0 < level {
                guard ContinuousClock.now < deadline else {
                    throw ClientFailure.refused("the feature level has not risen yet. See 'thalweg cluster status'")
                }
                try await Task.sleep(for: .milliseconds(250))
            }
        }
        try session.show(answer) { ["the upgrade is finished, at feature level \(level)"] }
    }
}
