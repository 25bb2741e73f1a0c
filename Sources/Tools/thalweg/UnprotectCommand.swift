import ClusterAdminFeature
import CommandLineClient
import CommandParsing
import Glibc
import JSON
import Node
import SettingsFeature
import System

struct UnprotectCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "unprotect",
        abstract: "Let a stopped server start without its logins, backup key or masks for the lake.",
        discussion: """
            A data folder does not start without a protection that it has had. Run this on every node, as root or as \
            the server's user, and leave the option out from then on. Accounts and keys stay.

            Example:
              thalweg unprotect logins --data /var/lib/thalweg/data
            """
    )

    @Argument(help: "What to turn off: logins, backup-key or lake-masks.")
    var protection: String

    @Option(help: ArgumentHelp("The server's data folder.", valueName: "folder"), completion: .directory)
    var data = "./thalweg-data"

    @Flag(help: "Print one JSON document.")
    var json = false

    func run() async throws {
        do {
            try turnOff()
            let text = "\(data) may now start without its \(protection.replacing("-", with: " "))"
            let document = String(decoding: JSONFields(texts: ["result": text]).value.serialized(), as: UTF8.self)
            try Console.output((json ? document : TerminalText.sanitized(text)) + "\n")
        } catch {
            let failure = error as? ClientFailure ?? .refused("\(error)")
            CommonOptions.report(failure, isJSON: json)
            throw ExitCode(failure.code.rawValue)
        }
    }

    private func turnOff() throws {
        guard let kind = Protections.Kind(rawValue: protection) else {
            throw ClientFailure.usage("'\(protection)' is no protection; use logins, backup-key or lake-masks")
        }
        _ = ServingUser.becomeOwner(of: data, logger: Logger(level: .critical) { _ in })
        guard access("\(data)/identity", R_OK) == 0 else {
            throw ClientFailure.usage("cannot read a data folder at '\(data)'; use sudo, or correct --data")
        }
        guard !DataFolder.isLocked(data) else {
            throw ClientFailure.refused("a server is running in '\(data)'; stop it first")
        }
        var protections = try Protections(folder: data)
        protections.turnOff(kind)
        try protections.save(in: data)
        var remembered = try RememberedOptions(folder: data)
        if kind.options.contains(where: { remembered.values[$0] != nil }) {
            for option in kind.options { remembered.values[option] = nil }
            try remembered.save(in: data)
        }
        let entries = (try? StoredSettings.load(from: data))?.entries ?? []
        for name in kind.options where !json && entries.contains(where: { $0.name == name && $0.values != ["false"] }) {
            Console.note("The cluster's setting still applies, until: thalweg settings unset \(name)")
        }
    }
}
