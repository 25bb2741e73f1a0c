package import CommandParsing
import JSON

/// The options every command has.
package struct CommonOptions: ParsableArguments {
    @Option(
        name: [.customLong("url"), .customLong("server")],
        help: ArgumentHelp(
            "The server's address, or a comma-separated list of nodes. Default: THALWEG_URL, else "
                + "\(ServerAddress.standard).",
            valueName: "url"
        )
    )
    package var url: String?

    @Option(
        name: .customLong("ca-file"),
        help: ArgumentHelp(
            "PEM file with the certificate authorities to trust. Default: THALWEG_CA_FILE, else the system's.",
            valueName: "file"
        ),
        completion: .file()
    )
    var authorityFile: String?

    @Option(help: ArgumentHelp("The tenant to work in. Default: THALWEG_TENANT.", valueName: "id"))
    package var tenant: String?

    @Option(
        help: ArgumentHelp("The context to use (see: thalweg context). Default: THALWEG_CONTEXT.", valueName: "name")
    )
    package var context: String?

    @Flag(name: .customLong("wide"), help: "Show all columns and exact times, however wide the terminal is.")
    var isWide = false

    @Flag(name: .customLong("json"), help: "Print JSON instead of text.")
    package var isJSON = false

    package init() {}

    /// Opens a session, runs `body` in it, and turns a failure into a message on standard error and an exit code.
    package func perform(_ body: (Session) async throws -> Void) async throws {
        Interrupts.ignoreBrokenPipes()
        do {
            let settings = try self.settings()
            let isJSON = self.isJSON
            var terminal = Terminal.current()
            if self.isWide { terminal.width = nil }
            try await ServerConnection.with(settings) { connection in
                try await body(Session(connection: connection, terminal: terminal, isJSON: isJSON))
            }
        } catch let failure as ClientFailure {
            Self.report(failure, isJSON: self.isJSON)
            throw ExitCode(failure.code.rawValue)
        }
    }

    private func settings() throws(ClientFailure) -> ConnectionSettings {
        let options = ClientContext(url: self.url, authorityFile: self.authorityFile, tenant: self.tenant)
        let file = try ContextFile.load()
        let name = self.context ?? SystemInfo.environment("THALWEG_CONTEXT")
        var chosen = try file.choose(named: name, options: options, environment: .init(SystemInfo.environment))
        if let user = chosen.user, chosen.password == nil, chosen.token == nil {
            chosen.password = PasswordPrompt.ask("Password of \(TerminalText.sanitized(user)): ")
        }
        var settings = try chosen.settings()
        switch SystemInfo.environment("THALWEG_LEARN_MEMBERS") ?? "yes" {
        case "yes": settings.learnsMembers = true
        case "no": break
        default: throw .usage("THALWEG_LEARN_MEMBERS must be yes or no")
        }
        settings.memberFile = .standard
        return settings
    }

    /// Reports a failure: one sentence, or one JSON object under `--json`.
    package static func report(_ failure: ClientFailure, isJSON: Bool) {
        guard !failure.message.isEmpty else { return }
        Console.note(Self.text(of: failure, isJSON: isJSON))
    }

    /// The text of ``report(_:isJSON:)``.
    package static func text(of failure: ClientFailure, isJSON: Bool) -> String {
        guard isJSON else { return "Error: " + TerminalText.sanitizedLines(failure.message) }
        var fields = JSONFields()
        fields["error"] = .string(failure.message)
        fields["exitCode"] = .integer(Int(failure.code.rawValue))
        fields["status"] = failure.status.map { .integer($0) }
        return fields.value.compactText
    }
}
