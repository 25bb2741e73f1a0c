import Changes
import CommandLineClient
package import CommandParsing
import JSON

package struct ChangeCommand: AsyncParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "change",
        abstract: "Change the model of one running process instance.",
        discussion: """
            The instance gets a private version of its model, from a file or from edits of its current one. Other \
            instances are not affected. Elements with the same id correspond. A change that breaks a consistency rule \
            is refused, and the instance continues as it was. Edits are made in the order replace, insert, remove.

            Examples:
              thalweg change 2251799813685252 --insert catering --after register --reason 'Customer wish'
              thalweg change 2251799813685252 --insert music --after register --service band --reason 'Customer wish'
              thalweg change 2251799813685252 --replace bill --user-task --reason 'Billed by hand'
              thalweg change 2251799813685252 --remove advertise --drop advertise --reason 'Private event'
              thalweg change 2251799813685252 --model changed.bpmn --dry-run
            """
    )

    @Argument(help: "Key of the process instance.", transform: KeyArgument.argument)
    var key: KeyArgument

    @Option(help: ArgumentHelp("Why it is changed; required unless this is a dry run.", valueName: "text"))
    var reason: String?

    @Option(help: ArgumentHelp("The new model, a BPMN file or a bundle.", valueName: "file"), completion: .file())
    var model: String?

    @Option(
        name: .customLong("to"),
        help: ArgumentHelp("Use this deployed process definition instead.", valueName: "key"),
        transform: KeyArgument.argument
    )
    var definition: KeyArgument?

    @OptionGroup(title: "Edits") var edits: EditOptions

    @Option(
        name: .customLong("map"),
        help: ArgumentHelp("Map an element or flow whose id has changed; repeatable.", valueName: "from:to")
    )
    var mappings: [String] = []

    @Option(
        name: .customLong("drop"),
        help: ArgumentHelp(
            "Cancel an active element, and continue with what takes its place; repeatable.",
            valueName: "id"
        )
    )
    var dropped: [String] = []

    @Flag(name: .customLong("allow-past"), help: "Accept new steps that the instance has passed already.")
    var allowsPast = false

    @OptionGroup var accepted: AcceptOption

    @Flag(name: .customLong("include-called"), help: "Also change called instances whose process is in the file.")
    var includesCalled = false

    @Option(
        name: .customLong("if-revision"),
        help: ArgumentHelp(
            "Refuse if the instance has moved on since the dry run that printed this.",
            valueName: "text"
        )
    )
    var revision: String?

    @Flag(name: .customLong("dry-run"), help: "Check and preview the change without making it.")
    var isDryRun = false

    @OptionGroup var common: CommonOptions

    package init() {}

    package func validate() throws {
        guard [model != nil, definition != nil, !edits.all.isEmpty].count(where: { $0 }) == 1 else {
            throw ValidationError("Give either --model, or --to, or edits with --insert, --remove and --replace")
        }
        guard isDryRun || reason != nil else { throw ValidationError("Say why with --reason") }
        guard mappings.allSatisfy({ $0.split(separator: ":").count == 2 }) else {
            throw ValidationError("--map takes two ids with a colon, as in charge-card:pay")
        }
        guard !includesCalled || model != nil else { throw ValidationError("--include-called needs --model") }
    }

    package func run() async throws {
        try await common.perform { session in
            let request = APIRequest(
                method: .post,
                root: APIRequest.ownRoot,
                path: "/process-instances/\(key)/changes\(isDryRun ? "?dryRun=true" : "")",
                body: .json(JSONValue(try body())),
                subject: "process instance \(key)"
            )
            let answer = try await session.connection.send(request)
            let report = answer.read(as: InstanceChangeResult.self)
            try session.show(answer) { lines(of: report).map { TerminalText.sanitized($0) } }
            guard !report.isConsistent else { return }
            throw ClientFailure.refused("the change of process instance \(key) would be refused")
        }
    }

    private func body() throws -> InstanceChangeRequest {
        var body = InstanceChangeRequest(reason: reason, definitionKey: definition?.text, revision: revision)
        if let model {
            let bytes = try FileContents.read(model, limit: FileContents.deploymentBytesLimit)
            guard let text = String(validating: bytes, as: UTF8.self) else {
                throw ClientFailure.usage("\(model) is not in UTF-8; save it in that encoding")
            }
            body.model = text
        }
        if !edits.all.isEmpty { body.edits = edits.all }
        let pairs = mappings.map { $0.split(separator: ":").map(String.init) }
        body.mappings = pairs.map { RequestedMapping(source: $0[0], target: $0[1]) }
        (body.dropped, body.allowsPast, body.includesCalled) = (dropped, allowsPast, includesCalled)
        if !accepted.names.isEmpty { body.accepted = accepted.names }
        return body
    }

    private func lines(of report: InstanceChangeResult) -> [String] {
        var lines = [
            isDryRun
                ? "dry run for process instance \(key) at revision \(report.revision ?? ""); nothing was done:"
                : "process instance \(key) changed to definition \(report.targetKey ?? ""):"
        ]
        let lists = [
            (report.added, "added"), (report.removed, "removed"), (report.changed, "changed"),
            (report.terminated, "ends"), (report.activated, "begins"), (report.calledKeys, "called"),
        ]
        for (ids, label) in lists {
            for id in ids { lines.append("  \(TerminalText.padded(label, to: 9)) \(id)") }
        }
        for (findings, label) in [(report.warnings, "warning"), (report.violations, "refused")] {
            for finding in findings {
                lines.append("  \(label)   \(finding.rule)(\(finding.elementID)): \(finding.message)")
            }
        }
        return lines
    }
}

/// Edits of the model that the instance has.
struct EditOptions: ParsableArguments {
    @Option(help: ArgumentHelp("Insert a task with this id; repeatable, each with its --after.", valueName: "id"))
    var insert: [String] = []

    @Option(help: ArgumentHelp("The element, or the sequence flow, that it follows.", valueName: "id"))
    var after: [String] = []

    @Option(help: ArgumentHelp("Remove an activity or event, and join its flows; repeatable.", valueName: "id"))
    var remove: [String] = []

    @Option(help: ArgumentHelp("Replace what a task does, keeping its id and flows.", valueName: "id"))
    var replace: String?

    @Option(
        help: ArgumentHelp("The new task is a job of this type. An inserted one defaults to its id.", valueName: "type")
    )
    var jobType: String?

    @Flag(help: "The new task is a user task.")
    var userTask = false

    @Option(help: ArgumentHelp("The new task calls this process.", valueName: "id"))
    var call: String?

    @Option(help: ArgumentHelp("The new task is a service node that needs this service.", valueName: "name"))
    var service: String?

    @Option(help: ArgumentHelp("With --service: the rule that picks from the list 'services'.", valueName: "feel"))
    var rule: String?

    @Option(help: ArgumentHelp("The name of the new task.", valueName: "text"))
    var name: String?

    func validate() throws {
        guard insert.count == after.count else { throw ValidationError("Each --insert needs one --after") }
        guard rule == nil || service != nil else { throw ValidationError("--rule needs --service") }
        let kinds = [jobType != nil, userTask, call != nil, service != nil].count { $0 }
        guard kinds <= 1, replace == nil || kinds == 1 else {
            throw ValidationError("Say what the new task is with one of --job-type, --user-task, --call and --service")
        }
        guard kinds == 0 && name == nil || insert.count + (replace == nil ? 0 : 1) == 1 else {
            throw ValidationError(
                "--job-type, --user-task, --call, --service and --name describe a single --insert or --replace"
            )
        }
    }

    var all: [RequestedEdit] {
        func task(_ operation: ModelEdit.Operation, _ id: String, after: String? = nil) -> RequestedEdit {
            RequestedEdit(
                operation: operation,
                elementID: id,
                after: after,
                name: name,
                jobType: jobType,
                isUserTask: userTask,
                calledProcess: call,
                service: service,
                rule: rule
            )
        }
        var edits = replace.map { [task(.replace, $0)] } ?? []
        edits += zip(insert, after).map { task(.insert, $0, after: $1) }
        return edits + remove.map { RequestedEdit(operation: .remove, elementID: $0) }
    }
}
