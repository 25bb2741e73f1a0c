import BPMNModel
import Basics
import Bundles
import CommandLineClient
import CommandParsing
import JSON
import ProcessesFeature

struct BundleRunCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "run",
        abstract: "Start a bundle, and follow the run.",
        discussion: """
            With a name, it runs the latest deployed version. A file is deployed first, together with the other files. \
            If it has changed, it gets a new version, which all later runs use.

            The run's key is printed to standard output, followed by its outputs when it completes. The progress of \
            its steps is printed to standard error. The exit code is 1 if the run stops at an incident, fails or \
            is cancelled, and 4 if the connection to the server is lost. Ctrl-C does not cancel the run.

            A dry run reads the real sources, deploys nothing and writes nothing. It prints what each step would \
            write: the counts, the first rows, and each column's types and share of nulls.

            Examples:
              thalweg bundles run nightly.bundle.yaml --dry-run
              thalweg bundles run nightly --input day=2027-01-31
              thalweg bundles run nightly.bundle.yaml upload.bundle.yaml --variables @inputs.json --detach

            With --json one document is printed, with processInstanceKey, state, outputs, failure and incidents. \
            That of a dry run has processInstanceKey, state, steps and outputs.
            """
    )

    @Argument(help: "The name of a deployed bundle, or a file.", completion: .file())
    var bundle: String

    @Argument(help: ArgumentHelp("Bundles and models that it calls.", valueName: "other-file"), completion: .file())
    var others: [String] = []

    @Option(
        name: .customLong("input"),
        help: ArgumentHelp("An input (repeatable). Lists and objects are JSON.", valueName: "name=value")
    )
    var inputs: [String] = []

    @OptionGroup var variables: VariablesOption

    @Flag(name: .customLong("detach"), help: "Do not follow the run.")
    var isDetached = false

    @Flag(name: .customLong("dry-run"), help: "Show what the run would write, and change nothing.")
    var isDryRun = false

    @OptionGroup var common: CommonOptions

    func validate() throws {
        let looksLikeFile = self.bundle.contains("/") || self.bundle.hasSuffix(".yaml") || self.bundle.hasSuffix(".yml")
        if looksLikeFile || !self.others.isEmpty { _ = try BundleCommand.file(self.bundle) }
        if self.isDryRun, self.isDetached || !self.others.isEmpty {
            throw ValidationError("--dry-run takes one bundle and follows it. Leave out --detach and other files.")
        }
    }

    func run() async throws {
        try await self.common.perform { session in
            guard !self.isDryRun else { return try await self.dryRun(in: session) }
            let (bundle, started) =
                BundleFile.isNamed(self.bundle)
                ? try await self.startFile(in: session) : try await self.startDeployed(in: session)
            let key = started.text("processInstanceKey")
            if self.isDetached || !session.isJSON { try session.show(started) { [key] } }
            if self.isDetached { return }
            var run = BundleRun(key: key, stepIDs: bundle.stepIDs, session: session)
            do {
                try await run.follow()
            } catch let failure as ClientFailure where failure.code == .unavailable {
                // That code would tell a script that it may start the run again.
                let advice = "Run \(key) was started; follow it with: thalweg instance \(key) --watch"
                throw ClientFailure(code: .unknown, message: "\(failure.message)\n\(advice)", processInstanceKey: key)
            }
        }
    }

    private func dryRun(in session: Session) async throws {
        let isFile = BundleFile.isNamed(self.bundle)
        let name = isFile ? String(self.bundle.split(separator: "/").last ?? "") : self.bundle + ".bundle.yaml"
        let file =
            isFile ? try BundleCommand.read(self.bundle) : try await BundleCommand.deployed(self.bundle, in: session)
        let bundle = try BundleCommand.compile(file, named: isFile ? self.bundle : name)
        if isFile {
            let (_, warnings) = try DeployCommand.reviewedForm(of: [self.bundle], tenantID: nil)
            try StrictOption.report(warnings, isStrict: false)
        }
        let variables = try Self.variables(self.inputs, over: try self.variables.load(), of: bundle)
        try await BundleDryRun(session: session).run(file, named: name, variables: variables)
    }

    private func startFile(in session: Session) async throws -> (CompiledBundle, JSONValue) {
        let bundle = try BundleCommand.compile(self.bundle)
        let variables = try Self.variables(self.inputs, over: try self.variables.load(), of: bundle)
        let connection = session.connection
        let (form, warnings) = try DeployCommand.reviewedForm(
            of: [self.bundle] + self.others,
            tenantID: connection.tenant
        )
        try StrictOption.report(warnings, isStrict: false)
        return (bundle, try await Self.deployAndStart(bundle.name, form, variables: variables, on: connection))
    }

    /// Starts the version whose inputs it has read, even if a newer one arrives meanwhile.
    private func startDeployed(in session: Session) async throws -> (CompiledBundle, JSONValue) {
        let name = self.bundle
        let version = try await BundleCommand.definition(of: name, in: session).member("version")?.integerValue
        let file = try await BundleCommand.deployed(name, version, in: session)
        let bundle = try BundleCommand.compile(file, named: name + ".bundle.yaml")
        let variables = try Self.variables(self.inputs, over: try self.variables.load(), of: bundle)
        let started = try await session.connection.send(
            .start(processID: name, version: version, variables: variables, awaitTimeout: nil, idempotencyKey: nil)
        )
        return (bundle, started)
    }

    /// - Parameter form: has the bundle as its first file.
    static func deployAndStart(
        _ name: String,
        _ form: MultipartForm,
        variables: JSONValue,
        on connection: ServerConnection
    )
        async throws -> JSONValue
    {
        // Models come in the order of their files.
        let deployed = try await connection.send(.deploy(form)).member("deployments")?.arrayValue?.first
        let version = deployed?.member("processDefinition")?.member("processDefinitionVersion")?.integerValue
        return try await connection.send(
            .start(processID: name, version: version, variables: variables, awaitTimeout: nil, idempotencyKey: nil)
        )
    }

    /// Converts each `name=value` to its input's type. The server validates the values.
    static func variables(
        _ assignments: [String],
        over given: JSONValue?,
        of bundle: CompiledBundle
    ) throws(ClientFailure) -> JSONValue {
        var object = given?.objectValue ?? JSONObject()
        for assignment in assignments {
            let name = String(assignment.prefix { $0 != "=" })
            guard name != assignment else { throw .usage("--input takes name=value, not \(assignment)") }
            let text = String(assignment.dropFirst(name.count + 1))
            let isText = bundle.inputs.first { $0.name == name }?.type.isText ?? true
            object.set(name, (isText ? nil : try? JSONParser.parse(Array(text.utf8))) ?? .string(text))
        }
        let names = bundle.inputs.map(\.name)
        if let strange = object.keys.first(where: { !names.contains($0) }) {
            let known = names.isEmpty ? "It has none." : "It has: \(names.joined(separator: ", "))."
            let hint = NearestWord.hint(for: strange, among: names) ?? known
            throw .usage("\(bundle.name) has no input '\(strange)'. \(hint)")
        }
        return .object(object)
    }
}

/// Follows a run until it has ended, or waits for an operator.
struct BundleRun {
    let key: String
    let stepIDs: [String]
    let session: Session
    /// The last status printed for each step.
    var told: [String: String] = [:]

    mutating func follow() async throws {
        let (state, incidents) = try await self.wait()
        try await self.end(state, incidents)
    }

    mutating func wait() async throws -> (state: String, incidents: [JSONValue]) {
        while true {
            let began = ContinuousClock.now
            let instance = try await self.session.connection.send(.processInstance(self.key))
            let hasEnded = !instance.text("endDate").isEmpty
            let incidents = hasEnded ? [] : try await self.incidents()
            if !self.session.isJSON, !self.stepIDs.isEmpty { try await self.printSteps() }
            if hasEnded || !incidents.isEmpty { return (instance.text("state"), incidents) }
            // Counting the steps of a long loop takes the server a while.
            try await Task.sleep(for: max(.milliseconds(250), min(began.duration(to: .now) * 10, .seconds(10))))
        }
    }

    /// Includes those of called instances.
    private func incidents() async throws -> [JSONValue] {
        var search = SearchRequest(collection: "/process-instances/\(self.key)/incidents", subject: "incidents")
        search.filter["state"] = .string("ACTIVE")
        return try SearchPage(try await self.session.connection.send(search.page(limit: 10))).items
    }

    private mutating func printSteps() async throws {
        let path = "/process-instances/\(self.key)/statistics/element-instances"
        let answer = try await self.session.connection.send(.init(method: .get, path: path, subject: "run \(self.key)"))
        let counts = try SearchPage(answer).items
        let width = self.stepIDs.map(\.count).max() ?? 0
        for id in self.stepIDs {
            guard let item = counts.first(where: { $0.text("elementId") == id }) else { continue }
            let text = Self.state(item)
            if self.told.updateValue(text, forKey: id) != text {
                Console.note("  \(TerminalText.padded(id, to: width))  \(text)")
            }
        }
    }

    private static func state(_ item: JSONValue) -> String {
        func count(_ name: String) -> Int { item.member(name)?.integerValue ?? 0 }
        let parts = [
            ("done", count("completed")), ("running", count("active") - count("incidents")),
            ("stopped", count("incidents")), ("failed or cancelled", count("canceled")),
        ].filter { $0.1 > 0 }
        if parts.count == 1, parts[0].1 == 1 { return parts[0].0 }
        return parts.map { "\(TerminalText.grouped($0.1)) \($0.0)" }.joined(separator: ", ")
    }

    private func end(_ state: String, _ incidents: [JSONValue]) async throws {
        let outputs = state == "COMPLETED" ? try await self.outputs() : nil
        let failure = state == "TERMINATED" ? try await self.variable("_failure") : nil
        let rejection = state == "TERMINATED" ? try await self.variable("_rejection") : nil
        var document = JSONFields()
        document["processInstanceKey"] = .string(self.key)
        document["state"] = .string(state)
        document["outputs"] = outputs ?? .null
        document["failure"] = failure ?? .null
        if let rejection { document["rejection"] = rejection }
        document["incidents"] = .array(incidents)
        try self.session.show(document.value) {
            outputs.map { [TerminalText.sanitizedLines(String(decoding: $0.serializedPretty(), as: UTF8.self))] } ?? []
        }
        guard state != "COMPLETED" else { return }
        if let rejection { throw ClientFailure.refused("run \(self.key) was rejected: \(rejection.text("message"))") }
        if let failure {
            throw ClientFailure.refused(
                "run \(self.key) has failed with \(failure.text("code")): \(failure.text("message"))"
            )
        }
        guard !incidents.isEmpty else { throw ClientFailure.refused("run \(self.key) was cancelled") }
        let lines = incidents.flatMap { ["  \($0.text("elementId")): \($0.text("errorMessage"))", self.advice($0)] }
        throw ClientFailure.refused((["run \(self.key) has stopped"] + lines).joined(separator: "\n"))
    }

    private func advice(_ incident: JSONValue) -> String {
        let hasJob = !incident.text("jobKey").isEmpty
        guard hasJob || incident.text("errorType") != "UNHANDLED_ERROR_EVENT" else {
            return "    It cannot be retried. Cancel it with: thalweg cancel \(self.key)"
        }
        if incident.text("errorMessage").hasPrefix("OUTCOME_UNKNOWN: ") {
            return "    Choose: thalweg resolve \(incident.text("incidentKey")) --repeat, or --continue"
        }
        let resolve = "thalweg resolve \(incident.text("incidentKey"))\(hasJob ? " --retries 1" : "")"
        guard incident.text("errorMessage").hasPrefix("WARNING: ") else {
            return "    Repair the cause, then: \(resolve)"
        }
        return "    Correct the data, then: \(resolve)\n"
            + "    Or deploy a corrected bundle, then: thalweg bundles retry \(self.key)"
    }

    func outputs() async throws -> JSONValue? { try await self.variable("outputs") }

    private func variable(_ name: String) async throws -> JSONValue? {
        var search = SearchRequest.variables(processInstanceKey: self.key)
        search.filter["scopeKey"] = .string(self.key)
        search.filter["name"] = .string(name)
        let connection = self.session.connection
        guard let found = try SearchPage(try await connection.send(search.page(limit: 1))).items.first else {
            return nil
        }
        // A search cuts long values short.
        let request = APIRequest(method: .get, path: "/variables/\(found.text("variableKey"))", subject: "the result")
        return try JSONText.parse(Array(try await connection.send(request).text("value").utf8))
    }
}
