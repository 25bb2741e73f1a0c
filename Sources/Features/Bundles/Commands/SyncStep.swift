import BPMNModel
import BPMNParsing
import BuiltInJobs
import Bundles
import CommandLineClient
import CommandParsing
import JSON

/// Selects a `sync` step of a bundle, and runs it alone with other arguments.
struct SyncStep: ParsableArguments {
    @Argument(help: ArgumentHelp("The name of a deployed bundle, or a file.", valueName: "bundle"), completion: .file())
    var bundle: String

    @Option(help: ArgumentHelp("The step, if the bundle has several syncs.", valueName: "id"))
    var step: String?

    @Option(
        name: .customLong("input"),
        help: ArgumentHelp("An input of the bundle, if the step uses any (repeatable).", valueName: "name=value")
    )
    var inputs: [String] = []

    /// - Parameter changes: replace the step's own arguments.
    /// - Returns: the job's result.
    func run(with changes: JSONFields, in session: Session) async throws -> JSONValue {
        let file = try await self.single(changes, in: session)
        let compiled: CompiledBundle
        do {
            compiled = try CompiledBundle.compile(file, fileName: "the sync step", jobs: BuiltInJobs.declarations)
        } catch {
            let advice = "To be run alone, a sync step may use only the inputs of its bundle."
            throw ClientFailure.refused("\(error.description)\n\(advice)")
        }
        let connection = session.connection
        let form = MultipartForm(
            files: [.init(name: compiled.name + ".bundle.yaml", content: file)],
            tenantID: connection.tenant
        )
        let variables = try BundleRunCommand.variables(self.inputs, over: nil, of: compiled)
        let key = try await BundleRunCommand.deployAndStart(compiled.name, form, variables: variables, on: connection)
            .text("processInstanceKey")
        var run = BundleRun(key: key, stepIDs: [], session: session)
        let (_, incidents) = try await session.withProgress({ "waiting for run \(key)" }) { try await run.wait() }
        if let incident = incidents.first {
            _ = try await connection.send(.cancel(key))
            throw ClientFailure.refused(incident.text("errorMessage"))
        }
        guard let result = try await run.outputs()?.member("result") else {
            throw ClientFailure.refused("run \(key) was cancelled")
        }
        return result
    }

    /// A bundle with only this step.
    private func single(_ changes: JSONFields, in session: Session) async throws -> [UInt8] {
        let file: [UInt8]
        if BundleFile.isNamed(self.bundle) {
            _ = try BundleCommand.compile(self.bundle)
            file = try BundleCommand.read(self.bundle)
        } else {
            file = try await BundleCommand.deployed(self.bundle, in: session)
        }
        let steps = try SyncSteps(bundle: file)
        let arguments = changes.value.objectValue ?? JSONObject()
        return steps.alone(try self.chosen(among: steps), changes: arguments).serializedPretty()
    }

    private func chosen(among steps: SyncSteps) throws(ClientFailure) -> JSONValue {
        let candidates = self.step.map { id in steps.all.filter { $0.text("id") == id } } ?? steps.main
        if candidates.count == 1 { return candidates[0] }
        guard !steps.all.isEmpty else { throw .usage("\(self.bundle) has no sync step") }
        let ids = steps.all.map { $0.member("id")?.stringValue ?? "(a step without an id)" }.joined(separator: ", ")
        throw .usage("Choose a sync step of \(self.bundle) with --step: \(ids)")
    }
}
