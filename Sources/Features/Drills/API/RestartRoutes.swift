import Alarms
import AlarmsFeature
import Basics
import DrillsModel
import Gateway
import HTTPAPI
import Node
import StateMachine

/// Restarts and upgrades in turn. A client begins one, and asks for steps until it has ended.
enum RestartRoutes {
    private static let root = "/thalweg/v1/cluster/restarts"
    /// In milliseconds. The longer one lasts while the client may have no node to ask.
    private static let lease: Int64 = 30_000
    private static let longLease: Int64 = 300_000

    static let routes: [Route] = [
        Route(
            .POST,
            root,
            "Check all nodes, and begin to restart them and the runners in turn",
            needs: .administrator,
            audit: .cluster.action("CREATE"),
            takes: RestartBeginning.shape,
            gives: RestartOutlook.shape,
            note: "409 while a drill or a restart runs, and `NOT_READY` while a voter is down or a node is behind. "
                + "To stop it, end its drill as `ABORTED`",
            handler: begin
        ),
        Route(
            .POST,
            "\(root)/{drillKey}/step",
            "Take the next step of a restart that is safe now",
            needs: .administrator,
            audit: .cluster.folded,
            takes: RestartTerms.shape,
            gives: RestartStepMessage.shape,
            note: "Repeat it every second, with the same options. After 30 seconds without one, the restart ends",
            handler: step
        ),
        Route(
            .DELETE,
            "/thalweg/v1/cluster/kept-level",
            "Finish an upgrade: let the feature level rise",
            needs: .administrator,
            audit: .cluster.action("UPDATE"),
            gives: RisingLevel.shape,
            note: "Returns the level that the cluster rises to. 409 unless all nodes respond and run one release",
            handler: finish
        ),
    ]

    private static func refusal(_ reason: String, title: String = "INVALID_STATE") -> Problem {
        Problem(status: 409, title: title, detail: reason)
    }

    @Sendable
    private static func begin(_ call: Call) async throws -> Response {
        let body = try call.message(RestartBeginning.self, isRequired: false)
        let purpose: RestartPlan.Purpose = body.isUpgrade ? .upgrade : .restart
        let (isDryRun, terms) = (body.isDryRun, body.terms)
        guard purpose == .upgrade || !terms.keepsLevel else { throw Problem.invalid("'keepLevel' needs 'isUpgrade'") }
        call.note?.set(description: isDryRun ? "check for a cluster \(purpose)" : "cluster \(purpose)")
        var survey = try RestartSurvey(call, purpose)
        await survey.askNodes(RestartQuestion(checks: true))
        if let objection = survey.plan.objection { throw refusal(objection) }
        if let delay = survey.plan.delay { throw refusal(delay, title: "NOT_READY") }
        if terms.isNodesOnly != true { try await survey.readRunners(since: .max) }
        let pauses = survey.health.picture.lacksSpareVoter && survey.plan.hasPendingNodes
        guard isDryRun || terms.acceptsPause || !pauses else {
            throw refusal("With fewer than three voters, work pauses while a node restarts. Set 'acceptPause'")
        }
        var outlook = RestartOutlook()
        if !isDryRun { outlook.drillKey = String(try await record(purpose, call).rawValue) }
        outlook.version = survey.plan.nodes.compactMap(\.report?.installed).first?.version ?? ""
        outlook.isNeeded = survey.plan.hasPendingNodes || survey.hasReplacedRunner
        outlook.restartsNodes = survey.plan.hasPendingNodes
        outlook.pauses = pauses
        outlook.isLevelKept = survey.plan.isLevelKept
        outlook.notes = survey.notes
        return .message(outlook)
    }

    private static func record(_ purpose: RestartPlan.Purpose, _ call: Call) async throws -> Key {
        let status = await call.backend.status.clusterStatus()
        let command = BeginDrill(
            scenario: purpose.rawValue,
            runID: String(UInt64.random(in: 0 ... .max), radix: 36),
            username: call.access.map { $0.userName ?? $0.subject },
            clusterID: status.clusterID,
            version: status.version,
            lease: lease
        )
        guard case .made(let key, _) = try await call.submit(Command(command)) else {
            throw Call.unexpectedAnswer(BeginDrill.name)
        }
        return key
    }

    @Sendable
    private static func step(_ call: Call) async throws -> Response {
        let key = try call.key("drillKey")
        let terms = try call.message(RestartTerms.self, isRequired: false)
        let view = View.drill
        let search = SearchRequest(view: view, filter: view.equals("drillKey", .integer(key.rawValue)))
        guard let row = try await call.backend.queries.search(search, consistency: .linearizable).rows.first,
            let purpose = RestartPlan.Purpose(rawValue: row.text("scenario", of: view))
        else { throw Problem.notFound("There is no restart \(key)") }
        // The response that said so may have been lost.
        let hasPassed = row.text("state", of: view) == DrillState.passed.word
        if !hasPassed { _ = try await call.submitFurther(Command(RenewDrill(key, lease: lease))) }
        var survey = try RestartSurvey(call, purpose, key: key)
        let keeps = terms.keepsLevel && purpose == .upgrade && !hasPassed
        await survey.askNodes(RestartQuestion(key: survey.plan.key, keepsLevel: keeps ? true : nil))
        if terms.isNodesOnly != true {
            try await survey.readRunners(since: row.integer("startDate", of: view) ?? 0)
        }
        let (state, message) =
            hasPassed ? ("DONE", "") : try await take(survey, key: key, acceptsPause: terms.acceptsPause, call)
        return .message(
            RestartStepMessage(
                state: state,
                message: message,
                completed: survey.plan.completed,
                total: survey.plan.total,
                restartedRunners: survey.plan.runners.filter(\.hasRestarted).map(\.name).sorted(),
                featureLevel: survey.plan.level,
                isLevelKept: survey.plan.isLevelKept,
                notes: survey.notes,
                awaitedJobs: survey.awaitedJobs
            )
        )
    }

    private static func take(_ survey: RestartSurvey, key: Key, acceptsPause: Bool, _ call: Call) async throws
        -> (state: String, message: String)
    {
        let pauses = acceptsPause && survey.health.picture.lacksSpareVoter
        func obstacle(_ node: UInt64) async -> String? {
            // The plan has seen that all nodes are up and have the data, which is all that such a cluster can offer.
            guard !pauses, let reason = await survey.health.obstacles(toStopping: NodeID(node)).first else {
                return nil
            }
            return "node \(node) cannot stop yet: \(reason)"
        }
        func fail(_ reason: String) async throws -> (state: String, message: String) {
            _ = try await call.submitFurther(Command(EndDrill(key, as: .aborted)))
            return ("FAILED", reason)
        }
        switch survey.plan.next {
        case .wait(let reason):
            // That node stops as soon as its jobs have ended.
            if survey.awaitedJobs != nil {
                _ = try await call.submitFurther(Command(RenewDrill(key, lease: longLease)))
            }
            return ("WAITING", reason)
        case .restartNode(let node):
            if let reason = await obstacle(node) { return ("WAITING", reason) }
            if pauses || node == survey.agent.node.node.rawValue {
                _ = try await call.submitFurther(Command(RenewDrill(key, lease: longLease)))
            }
            let question = RestartQuestion(key: survey.plan.key, restarts: true, acceptsPause: pauses)
            guard let report = await survey.agent.ask(NodeID(node), question) else {
                return ("WAITING", "node \(node) does not respond")
            }
            if let objection = report.objection { return try await fail("Node \(node): \(objection)") }
            if let trouble = report.trouble { return ("WAITING", "node \(node) cannot stop yet: \(trouble)") }
            return ("RESTARTING", "node \(node)")
        case .restartRunner(let name):
            _ = await survey.reports(RestartQuestion(key: survey.plan.key, runner: name))
            return ("RESTARTING", name)
        case .fail(let reason): return try await fail(reason)
        case .done:
            _ = try await call.submitFurther(Command(EndDrill(key, as: .passed)))
            return ("DONE", "")
        }
    }

    @Sendable
    private static func finish(_ call: Call) async throws -> Response {
        call.note?.set(description: "cluster upgrade --finish")
        var survey = try RestartSurvey(call, .upgrade)
        for keepsLevel in [nil, false] as [Bool?] {
            await survey.askNodes(RestartQuestion(checks: keepsLevel == nil, keepsLevel: keepsLevel))
            if let id = survey.leftOut.min()?.rawValue ?? survey.plan.nodes.first(where: { $0.report == nil })?.id {
                throw refusal("Node \(id) does not respond. Start it or remove it, and try again")
            }
            for node in survey.plan.nodes {
                guard node.report?.running == survey.plan.nodes[0].report?.running else {
                    throw refusal("The nodes run different releases. Run 'thalweg cluster upgrade' first")
                }
                if let objection = node.report?.objection { throw refusal("Node \(node.id): \(objection)") }
                // It would refuse the folder at its next start.
                if let report = node.report, let installed = report.installed, installed.level < report.running.level {
                    throw refusal(
                        "Node \(node.id) has the earlier \(installed.version) installed. Install the new package"
                    )
                }
            }
        }
        var rising = RisingLevel()
        rising.featureLevel = survey.plan.commonLevel
        return .message(rising)
    }
}
