import CommandLineClient
import CommandParsing
import JSON
import ProcessKit

struct DrillRunCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "run",
        abstract: "Run a scenario against a temporary cluster, or against a running one.",
        discussion: """
            Starts nodes as local processes, runs clients and workers against them, and injects the scenario's faults. \
            At the end it compares what was acknowledged with what each node shows. The project's scenarios are in \
            chaos/. Ctrl-C reverts the faults, stops all processes and cleans up.

            With --cluster or --context, the drill runs against that cluster, with the login of any other command. \
            It needs the role admin and a healthy cluster, which keeps the report. Faults other than a transfer need \
            "serve --allow-drill-faults". See docs/guides/drills.md.

            Examples:
              thalweg drill chaos/kill-leader.yaml --short --report /tmp/kill-leader
              thalweg drill transfer --cluster https://node1.example.com:8080
              thalweg drill kill-leader --context production
            """
    )

    @Argument(
        help: ArgumentHelp("A scenario's file, or one of \(BuiltInScenarios.names.joined(separator: ", "))."),
        completion: .file()
    )
    var scenario: String

    @Option(
        help: ArgumentHelp("Where the report goes. Default: ./drill-report/NAME.", valueName: "folder"),
        completion: .directory
    )
    var report: String?

    @Flag(help: "Run the short form of the scenario.")
    var short = false

    @Option(help: ArgumentHelp("Rehearse with the cluster at these addresses.", valueName: "URL[,URL...]"))
    var cluster: String?

    @Option(
        help: ArgumentHelp("For an upgrade: the older thalweg that the nodes begin with.", valueName: "file"),
        completion: .file()
    )
    var upgradeFrom: String?

    @Flag(help: "Leave the nodes' folders, or on a running cluster the instances.")
    var keep = false

    @Flag(help: "Print only the result.")
    var quiet = false

    @Flag(help: .hidden)
    var story = false

    @Flag(help: .hidden)
    var stay = false

    @Option(name: .customLong("first-port"), help: .hidden)
    var firstPort: UInt16?

    @Flag(name: .customLong("plant-stale-read"), help: .hidden)
    var plantsStaleRead = false

    @Option(name: .customLong("scale-duration"), help: .hidden)
    var durationFactor: Double?

    /// In seconds: how soon a running cluster gives up a drill that has died.
    @Option(help: .hidden)
    var lease = 30

    @OptionGroup var common: CommonOptions

    private var isForRunningCluster: Bool { self.cluster ?? self.common.url ?? self.common.context != nil }

    func validate() throws {
        if self.cluster != nil, self.common.url != nil { throw ValidationError("Give either --cluster or --url.") }
        if self.common.tenant != nil, !self.isForRunningCluster { throw ValidationError("--tenant needs --cluster.") }
    }

    func run() async throws {
        var code: Int32 = 0
        do {
            let (scenario, options) = try self.plan()
            if self.isForRunningCluster {
                var common = self.common
                common.url = self.cluster ?? common.url
                try await common.perform { session in
                    code = try await onOwnThread { try self.rehearse(scenario, options, session.connection) }
                }
            } else {
                Interruption.install()
                code = try await onOwnThread { try self.perform(scenario, options) }
            }
        } catch  where !(error is ExitCode) {
            let failure = ClientFailure.usage("\(error)")
            let isJSON = self.common.isJSON
            StandardError.line(isJSON ? CommonOptions.text(of: failure, isJSON: true) : "thalweg drill: \(error)")
            code = 2
        }
        if code != 0 { throw ExitCode(code) }
    }

    private func plan() throws -> (Scenario, DrillOptions) {
        let file = try ScenarioReader.read(path: self.scenario, hasOwnCluster: !self.isForRunningCluster)
        var scenario = self.short ? file.scenario.shortened(by: file.short) : file.scenario
        if let factor = self.durationFactor, factor > 0 { scenario.duration *= factor }
        if self.isForRunningCluster { try RunningCluster.checkKinds(of: scenario) }
        let own = try SystemText.ownExecutable()
        var options = DrillOptions(
            executable: SystemText.environment("THALWEG_BINARY") ?? own,
            ownExecutable: own,
            reportFolder: self.report ?? "drill-report/\(scenario.name)"
        )
        if self.upgradeFrom != nil, !scenario.faults.contains(where: { $0.kind == .upgrade }) {
            throw DrillFailure("--upgrade-from needs a scenario with an upgrade, such as chaos/rolling-upgrade.yaml")
        }
        options.olderExecutable = try self.upgradeFrom.map { try Files.absolute($0) }
        options.isShort = self.short
        options.plantsStaleRead = self.plantsStaleRead
        options.keepsFolder = self.keep
        options.firstPort = self.firstPort
        options.stays = self.stay
        try ReportFolder.prepare(options.reportFolder)
        return (scenario, options)
    }

    /// Runs the drill on a running cluster, which gets a report however it ends.
    private func rehearse(_ scenario: Scenario, _ options: DrillOptions, _ connection: ServerConnection) throws -> Int32
    {
        let cluster: RunningCluster
        do { cluster = try RunningCluster(connection) } catch let failure as ClientFailure {
            throw DrillFailure(failure.message)
        }
        let scenario = try cluster.fitting(scenario)
        Interruption.install()
        let rehearsal = try Rehearsal(of: scenario, on: cluster, leaseSeconds: self.lease)
        var options = options
        options.rehearsal = rehearsal
        do {
            let leftovers = try rehearsal.deleteLeftovers()
            if leftovers > 0 { StandardError.line("Deleted \(leftovers) instances of earlier drills.") }
            return try self.perform(scenario, options)
        } catch  where !rehearsal.hasEnded {
            var record = DrillRecord(scenario: scenario, isOfRunningCluster: true, isAudited: false)
            record.aborted = "\(error)"
            rehearsal.cleanUp(&record)
            try? rehearsal.end(with: record)
            throw error
        }
    }

    /// - Returns: the exit code.
    private func perform(_ scenario: Scenario, _ options: DrillOptions) throws -> Int32 {
        let narrator: any DrillNarrator =
            self.story ? DemoStory(waitsForViewer: self.stay) : LiveOutput(isQuiet: self.quiet)
        return try DrillRun.perform(scenario, options, narrator: narrator) { record, history, stage in
            var record = record
            record.isShort = options.isShort
            if !options.keepsFolder { options.rehearsal?.cleanUp(&record) }
            // Either copy of the report is made even if the other cannot be.
            let stored = Result { try options.rehearsal?.end(with: record) }
            try ReportFolder.write(record, history, to: options.reportFolder)
            let logs = stage.isForeign ? [] : (0..<stage.cluster.count).map(stage.cluster.logPath)
            try ReportFolder.keepLogs(logs, of: record, in: options.reportFolder)
            for line in self.result(record, folder: options.reportFolder) { print(line) }
            try stored.get()
            if options.stays, record.hasPassed { Self.stay(stage, options) }
            return record.aborted != nil ? 2 : record.hasPassed ? 0 : 1
        }
    }

    private func result(_ record: DrillRecord, folder: String) -> [String] {
        if self.common.isJSON { return [JSONValue.object(JSONReport.members(record)).compactText] }
        return self.story ? DemoStory.summary(record) : ReportFolder.lines(record, folder: folder)
    }

    /// Leaves the cluster up until a signal comes.
    private static func stay(_ stage: DrillStage, _ options: DrillOptions) {
        print("\nThe three nodes stay up until Ctrl-C:")
        for node in stage.introductions { print("  \(node.address)  data in \(node.data)") }
        if let address = stage.introductions.first?.address {
            print(
                """

                In another terminal, try:

                  export THALWEG_URL=\(address)
                  thalweg status
                  thalweg cluster members
                  thalweg cluster transfer-leader
                  thalweg instances --limit 10
                """
            )
        }
        print("\nReport: \(options.reportFolder)/report.html")
        if let address = stage.introductions.first?.address { print("Console: \(address)/") }
        StandardOutput.flush()
        while !Interruption.signal.value { MonotonicClock.sleep(seconds: 0.1) }
    }
}

struct DrillCheckCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "check",
        abstract: "Check a drill's recorded history for linearizability again.",
        discussion: """
            Example:
              thalweg drill check drill-report/kill-leader/history.jsonl
            """
    )

    @Argument(help: "The file history.jsonl of a report.")
    var history: String

    func run() async throws {
        let path = self.history
        let code: Int32 = await {
            do {
                let verdict = try await onOwnThread { RegisterCheck.verdict(try RegisterHistory.read(path: path)) }
                print("\(verdict.holds ? "linearizable" : "NOT LINEARIZABLE"): \(verdict.text)")
                if !verdict.detail.isEmpty { print(verdict.detail) }
                return verdict.holds ? 0 : 1
            } catch {
                StandardError.line("thalweg drill: \(error)")
                return 2
            }
        }()
        if code != 0 { throw ExitCode(code) }
    }
}
