import CommandLineClient
import CommandParsing
import HTTPAPI
import JSON

struct KeepCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "keep",
        abstract: "Record a duty to keep something, so that no erasure takes it, or list the duties.",
        discussion: """
            A duty does not extend the cluster's history or an object's lifetime.

            Example:
              thalweg keep --collection invoices --for 3288d --reason 'Tax law'
            """
    )

    @Option(help: "The id of a process, for all its instances.")
    var process: String?

    @Option(help: "The key of one instance.")
    var instance: String?

    @Option(help: "The name of a collection, for all its objects.")
    var collection: String?

    @Option(
        name: .customLong("for"),
        help: "From the end of an instance or the writing of an object. Default: until the duty is lifted.",
        transform: DurationArgument.lifetime
    )
    var period: DurationArgument?

    @Option(help: "The law or the case, which 'thalweg erase' prints.")
    var reason: String?

    @Option(help: "The key of a duty that is over.", transform: KeyArgument.argument)
    var lift: KeyArgument?

    @OptionGroup var common: CommonOptions

    private var targets: [(kind: String, name: String)] {
        [("PROCESS", process), ("INSTANCE", instance), ("COLLECTION", collection)].compactMap { kind, name in
            name.map { (kind: kind, name: $0) }
        }
    }

    func validate() throws {
        guard targets.count + (lift == nil ? 0 : 1) <= 1, !targets.isEmpty || reason == nil && period == nil else {
            throw ValidationError("Give one of --process, --instance, --collection and --lift")
        }
        if !targets.isEmpty, reason == nil { throw ValidationError("Give --reason with the law or the case") }
    }

    func run() async throws {
        try await common.perform { session in
            if let lift {
                return try await session.change(.own(.delete, "/duties/\(lift)"), saying: "duty \(lift) lifted")
            }
            guard let target = targets.first else { return try await list(session) }
            var duty = NewDuty(kind: target.kind, name: target.name, tenantID: session.connection.tenant)
            (duty.milliseconds, duty.reason) = (period?.milliseconds, reason ?? "")
            let answer = try await session.connection.send(.own(.post, "/duties", JSONValue(duty)))
            try session.show(answer) { ["duty \(answer.text("dutyKey")) recorded"] }
        }
    }

    private func list(_ session: Session) async throws {
        let page = JSONValue(members: ["page": JSONValue(members: ["limit": .int(10_000)])])
        let answer = try await session.connection.send(.own(.post, "/duties/search", page))
        try session.show(answer) {
            let lines = (answer.objectValue?["items"]?.arrayValue ?? []).map { duty -> String in
                let period = duty.objectValue?["milliseconds"]?.int64Value.map {
                    "for \(DurationArgument(milliseconds: $0))"
                }
                let target = "\(duty.text("kind").lowercased()) \(duty.text("name")) (\(duty.text("tenantId")))"
                return TerminalText.sanitized(
                    "\(duty.text("dutyKey"))  \(target) \(period ?? "until lifted"): \(duty.text("reason"))"
                )
            }
            return lines.isEmpty ? ["no duties to keep"] : lines
        }
    }
}
