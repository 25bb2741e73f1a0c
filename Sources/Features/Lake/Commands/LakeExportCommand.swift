import CommandLineClient
import CommandParsing
import Glibc
import JSON
import ObjectsFeature
import ProcessKit
import Synchronization

struct LakeExportCommand: AsyncParsableCommand {
    enum Format: String, CaseIterable, ExpressibleByArgument {
        case ocel, xes
    }

    static let configuration = CommandConfiguration(
        commandName: "export",
        abstract: "Write the ended instances in the lake as an event log for process mining.",
        discussion: """
            The log has the instances that you may read, each with all its steps. Temporary files go to TMPDIR.

            Examples:
              thalweg lake export --format xes --process claim --output claims.xes
              thalweg lake export --format ocel --from 30d --output month.json
            """
    )

    @Option(help: "OCEL 2.0 as JSON, or XES.")
    var format: Format

    @Option(
        name: [.short, .long],
        help: ArgumentHelp("The file to write. It is created only once the log is complete.", valueName: "file"),
        completion: .file()
    )
    var output: String

    @Option(help: ArgumentHelp("Only the instances of this process.", valueName: "id"))
    var process: String?

    @Flag(help: "For XES: write a start event for each step too, as Disco and ProM need for durations.")
    var lifecycle = false

    @OptionGroup var period: PeriodOptions
    @OptionGroup var common: CommonOptions

    func validate() throws {
        if lifecycle, format != .xes { throw ValidationError("--lifecycle needs --format xes") }
    }

    func run() async throws {
        try await common.perform { session in
            if output == "-" || OutputFile.isStandardOutput(output) {
                _ = try await export(session, to: STDOUT_FILENO)
                return
            }
            let written = Mutex(EventLogExport.Counts?.none)
            try await OutputFile.fill(output) { descriptor in
                let counts = try await export(session, to: descriptor)
                written.withLock { $0 = counts }
            }
            let (instances, events) = written.withLock { ($0?.instances ?? 0, $0?.events ?? 0) }
            var result = JSONFields(texts: ["path": output])
            result["instances"] = .integer(instances)
            result["events"] = .integer(events)
            try session.show(result.value) {
                let counts =
                    "\(TerminalText.counted(instances, "instance")) with \(TerminalText.counted(events, "event"))"
                return [TerminalText.sanitized("wrote \(counts) to \(output)")]
            }
            if instances == 0 {
                Console.note("no ended instance in the lake matches; check --process, --from and --to")
            }
        }
    }

    private func export(_ session: Session, to descriptor: Int32) async throws -> EventLogExport.Counts {
        let query = period.query(and: [("processDefinitionId", process), ("tenantId", session.connection.tenant)])
        let request = APIRequest(
            method: .get,
            root: APIRequest.ownRoot,
            path: "/lake/event-log" + query,
            timeout: .seconds(120),
            subject: "the event log"
        )
        let (transfer, name) = (ObjectTransfer(session.connection), output)
        let chosen: EventLogExport.Format = format == .ocel ? .ocel : .xes(hasStarts: lifecycle)
        let received = Mutex(EventLogExport())
        try await session.withProgress({ "got \(transfer.progress)" }) {
            try await transfer.get(request) { piece in
                try Self.locally { try received.withLock { try $0.receive(piece) } }
            }
        }
        let rows = received.withLock { $0 }
        if let problem = rows.problem { throw ClientFailure.refused("the event log was not written: \(problem)") }
        return try await session.withProgress({ "writing" }, isQuiet: isatty(descriptor) == 1) {
            try await onOwnThread { try Self.locally { try rows.write(chosen, to: descriptor, name: name) } }
        }
    }

    /// So that a full disk is not taken for a lost connection.
    private static func locally<Value>(_ work: () throws -> Value) throws -> Value {
        do { return try work() } catch { throw ClientFailure.refused("\(error)") }
    }
}
