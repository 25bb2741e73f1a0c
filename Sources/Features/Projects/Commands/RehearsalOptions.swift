import CommandLineClient
import CommandParsing
import JSON
import ProcessEngine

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
        let summary = report.read(as: RehearsalSummary.self)
        if !session.isJSON { try Console.lines(Self.lines(summary).map(TerminalText.sanitized)) }
        return report
    }

    private static func lines(_ report: RehearsalSummary) -> [String] {
        let processes = report.processIDs
        let (count, names) = (report.instances, processes.joined(separator: ", "))
        guard !processes.isEmpty else { return ["nothing to rehearse: the change affects no process"] }
        guard count > 0 else { return ["nothing to rehearse: you can read no finished instance of \(names)"] }
        var lines = ["rehearsed \(TerminalText.counted(count, "finished instance")) of \(names)"]
        let results = [
            ("SAME", "same path", report.same), ("DIFFERENT", "different", report.different),
            ("UNKNOWN", "not known", report.unknown),
        ]
        for (result, title, total) in results {
            lines.append("  \(title): \(total)")
            for group in report.groups where group.result == result {
                let process = processes.count > 1 ? group.processID + ": " : ""
                let id = group.example.businessID.map { " (\($0))" } ?? ""
                let detail = group.example.detail.isEmpty ? "" : ": " + group.example.detail
                lines.append("    \(group.count) × \(process)\(group.text)")
                lines.append("      for example \(group.example.instanceKey)\(id)\(detail)")
            }
        }
        return lines
    }
}
