import CommandLineClient
import CommandParsing
import JSON

struct DoctorCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "doctor",
        abstract: "Check an installation, and say how to fix each finding.",
        discussion: """
            On this machine it checks the libraries of jobs and the sandbox of plug-ins. Through the server it checks \
            sync speed, free space, open files, clocks, certificates, peers, backups, each directory server, the \
            identity provider, and job types that no runner or worker serves. That needs an administrator. Run it on \
            every node and runner.

            The exit code is 1 if there are findings.

            Examples:
              thalweg doctor
              thalweg doctor --offline --data /var/lib/thalweg
            """
    )

    @Option(help: ArgumentHelp("Also check the disk of this folder.", valueName: "folder"), completion: .directory)
    var data: String?

    @Flag(help: "Check only this machine, before a server runs.")
    var offline = false

    @OptionGroup var common: CommonOptions

    func run() async throws {
        try await common.perform { session in
            let found = await session.withProgress({ "checking" }) { [data, offline] in
                var found = MachineChecks.software() + (data.map(MachineChecks.disk) ?? [])
                found += offline ? MachineChecks.openFiles("A server started here") : []
                return offline ? found : found + (await ClusterChecks(connection: session.connection).all())
            }
            try session.show(JSONValue(members: ["findings": .array(found.map(\.json))])) {
                let lines = found.flatMap { ["\($0.check): \($0.problem)", "  Fix: \($0.fix)"] }
                return lines.isEmpty ? ["No findings."] : lines.map { TerminalText.sanitized($0) }
            }
            guard found.isEmpty else { throw ClientFailure(code: .refused, message: "") }
        }
    }
}
