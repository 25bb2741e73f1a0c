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
            identity provider, triggers that cannot fire, and job types that no runner or worker serves. That needs \
            an administrator. Run it on every node and runner.

            The exit code is 1 if there are findings. What the cluster still needs for production, such as a recent \
            drill, is listed separately and does not change it.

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
            let isReachable = !offline && !found.contains { $0.check == "server" }
            let missing = isReachable ? await ClusterChecks(connection: session.connection).production() : []
            let production: JSONValue = isReachable ? .array(missing.map { JSONValue($0) }) : .null
            let findings = JSONValue.array(found.map { JSONValue($0) })
            try session.show(JSONValue(members: ["findings": findings, "production": production])) {
                var lines = found.isEmpty ? ["No findings."] : found.flatMap(\.lines)
                if !missing.isEmpty { lines += ["", "Still needed for production:"] + missing.flatMap(\.lines) }
                return lines.map { TerminalText.sanitized($0) }
            }
            guard found.isEmpty else { throw ClientFailure(code: .refused, message: "") }
        }
    }
}
