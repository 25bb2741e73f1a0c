import CommandLineClient
import CommandParsing
import JSON
import ProcessEngine
import ProjectTesting

/// Has the server replay finished instances against a plan, and words its report.
struct RehearsalOptions: ParsableArguments {
    @Flag(
        name: .customLong("rehearse"),
        help: "Like --dry-run, and show what the change would have done to recently finished instances."
    )
    var isOn = false

    @Option(
        help: ArgumentHelp(
            "With --rehearse: how many to replay, up to \(ChangeRehearsal.countLimit). "
                + "Default: \(ChangeRehearsal.defaultCount).",
            valueName: "count"
        )
    )
    var instances: Int?

    func validate() throws {
        guard let instances else { return }
        guard isOn else { throw ValidationError("--instances needs --rehearse.") }
        guard (1...ChangeRehearsal.countLimit).contains(instances) else {
            throw ValidationError("--instances must be from 1 to \(ChangeRehearsal.countLimit).")
        }
    }

    /// Prints the report, unless the output is JSON. Nil without `--rehearse`, or if the project has nothing to run.
    func report(on plan: Plan, _ session: Session) async throws -> JSONValue? {
        guard isOn else { return nil }
        var variables = JSONObject()
        for case .save(let setting, _) in plan.changes.map(\.work) where setting.kind == .variable {
            variables.set(setting.name, setting.definition)
        }
        let files = plan.contents.resources.map { MultipartForm.File(name: $0.file.name, content: $0.file.content) }
        guard !files.isEmpty || !variables.isEmpty else { return nil }
        var form = MultipartForm(files: files, tenantID: session.connection.tenant)
        form.fields = [
            .init(name: "variables", content: JSONValue.object(variables).serialized()),
            .init(name: "instances", content: Array(String(instances ?? ChangeRehearsal.defaultCount).utf8)),
        ]
        let request = APIRequest(
            method: .post,
            root: APIRequest.ownRoot,
            path: "/rehearsals",
            body: .multipart(form),
            timeout: .seconds(600),
            subject: "the rehearsal"
        )
        let report = try await session.withProgress({ "rehearsing" }) { try await session.connection.send(request) }
        if !session.isJSON { try Console.lines(Self.lines(report).map(TerminalText.sanitized)) }
        return report
    }

    private static func lines(_ report: JSONValue) -> [String] {
        let processes = report.member("processDefinitionIds")?.arrayValue?.compactMap(\.stringValue) ?? []
        let (count, names) = (report.member("instances")?.integerValue ?? 0, processes.joined(separator: ", "))
        guard !processes.isEmpty else { return ["nothing to rehearse: the change affects no process"] }
        guard count > 0 else { return ["nothing to rehearse: you can read no finished instance of \(names)"] }
        var lines = ["rehearsed \(TerminalText.counted(count, "finished instance")) of \(names)"]
        let groups = report.member("groups")?.arrayValue ?? []
        for (result, title) in [("same", "same path"), ("different", "different"), ("unknown", "not known")] {
            lines.append("  \(title): \(report.digits(result))")
            for group in groups where group.text("result") == result.uppercased() {
                let example = group.member("example") ?? .null
                let process = processes.count > 1 ? group.text("processDefinitionId") + ": " : ""
                let id = example.member("businessId")?.stringValue.map { " (\($0))" } ?? ""
                let detail = example.text("detail").isEmpty ? "" : ": " + example.text("detail")
                lines.append("    \(group.digits("count")) × \(process)\(group.text("text"))")
                lines.append("      for example \(example.text("processInstanceKey"))\(id)\(detail)")
            }
        }
        return lines
    }
}
