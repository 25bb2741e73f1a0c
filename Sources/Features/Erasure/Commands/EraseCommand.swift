import Basics
import CommandLineClient
import CommandParsing
import HTTPAPI
import JSON
import Records
import StateMachine

struct EraseCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "erase",
        abstract: "Find a person's data, and erase or export it.",
        discussion: """
            Without --yes, it only prints what it would erase and keep. The values are stored nowhere.

            Example:
              thalweg erase --value ann@example.com --reference DSR-2041 --yes
            """
    )

    @Option(
        name: .customLong("value"),
        help: "An address or id of the person; repeatable. - reads lines from standard input."
    )
    var values: [String] = []

    @Flag(help: "Erase. This cannot be undone, not even by a restore.")
    var yes = false

    @Flag(help: "Give the person's data as JSON.")
    var export = false

    @Argument(help: "The file for --export. Default: standard output.")
    var file: String?

    @Flag(help: "Export sensitive values too. Needs REVEAL_VARIABLE.")
    var reveal = false

    @Flag(help: "Also read the instances of processes that name their subject.")
    var scan = false

    @Option(help: "The key of something that is kept only out of doubt; repeatable.", transform: KeyArgument.argument)
    var include: [KeyArgument] = []

    @Option(help: "The key of something that is about somebody else; repeatable.", transform: KeyArgument.argument)
    var except: [KeyArgument] = []

    @Option(help: "For the report and the audit log, such as a ticket's number.")
    var reference: String?

    @OptionGroup var common: CommonOptions

    func validate() throws {
        if values.isEmpty { throw ValidationError("Give --value with an address or id of the person") }
        if !export, file != nil || reveal { throw ValidationError("A file and --reveal need --export") }
        if export, yes, file == nil {
            throw ValidationError("With --yes, give --export a file, so that the copy is safe")
        }
    }

    func run() async throws {
        try await common.perform { session in
            var person = PersonRequest(values: try allValues(), tenantID: session.connection.tenant, scansAll: scan)
            (person.included, person.excepted) = (Self.keys(include), Self.keys(except))
            (person.reference, person.reveals) = (reference ?? "", reveal)
            if export {
                try write(try await send("export", person, session), session)
                guard yes else { return }
            }
            let answer = try await send(yes ? "erasure" : "plan", person, session)
            try session.show(answer) { lines(of: answer.read(as: PersonPlan.self)).map(TerminalText.sanitized) }
        }
    }

    private func allValues() throws -> [String] {
        try values.flatMap { value -> [String] in
            guard value == "-" else { return [value] }
            let text = String(decoding: try FileContents.readStandardInput(limit: 64 << 10), as: UTF8.self)
            return text.split(whereSeparator: \.isNewline).map(String.init)
        }
    }

    private static func keys(_ arguments: [KeyArgument]) -> [Key] { arguments.map { Key(Int64($0.text) ?? 0) } }

    private func send(_ action: String, _ person: PersonRequest, _ session: Session) async throws -> JSONValue {
        var request = APIRequest.own(.post, "/data-subjects/" + action, JSONValue(person))
        // A scan takes as long as the history is large.
        request.timeout = .seconds(6 * 3_600)
        return try await session.withProgress({ "searching" }) { [request] in try await session.connection.send(request)
        }
    }

    private func write(_ copy: JSONValue, _ session: Session) throws {
        let items = copy.items(as: ExportedItem.self)
        if let file {
            try PrivateFile.replace(file, with: copy)
            Console.note("wrote \(TerminalText.counted(items.count, "item")) to \(file)")
        } else {
            try session.show(copy) { [String(decoding: copy.serializedPretty(), as: UTF8.self)] }
        }
        if items.contains(where: \.isPartial) {
            Console.note("some items may name others too, and have only parts. Give all values of the person for more")
        }
        let large = items.filter(\.lacksContent).map { TerminalText.sanitized($0.name) }
        guard !large.isEmpty else { return }
        let advice =
            "the export lacks the content of \(large.joined(separator: ", ")). Fetch it with 'thalweg objects get'"
        guard !yes else {
            throw ClientFailure.refused("Nothing is erased, because \(advice), and erase without --export")
        }
        Console.note(advice)
    }

    private func lines(of plan: PersonPlan) -> [String] {
        func line(_ item: FoundItem) -> String {
            let kind = item.kind.rawValue.lowercased().replacing("_", with: " ")
            let called = item.calledInstances > 0 ? " with \(item.calledInstances) called" : ""
            let tenant = item.tenantID.isEmpty || item.tenantID == defaultTenantID ? "" : " of \(item.tenantID)"
            return "  \(kind) \(item.key) \(item.name)\(tenant)\(called) (\(item.places.joined(separator: ", ")))"
        }
        var lines = plan.erased.isEmpty ? [plan.kept.isEmpty ? "nothing found" : "nothing to erase"] : []
        if !plan.erased.isEmpty { lines += [yes ? "erased:" : "would erase:"] + plan.erased.map(line) }
        if !plan.kept.isEmpty { lines.append(yes ? "kept:" : "would keep:") }
        for item in plan.kept { lines += [line(item), "    " + (item.explanation ?? "")] }
        lines += ["not searched:"] + plan.notSearched.map { "  " + $0 }
        for report in plan.erasures {
            lines += report.text + ["For the proof, run 'thalweg erasures \(report.key) --wait'"]
        }
        if !yes, !plan.erased.isEmpty { lines.append("Nothing has changed. Add --yes to erase.") }
        return lines
    }
}
