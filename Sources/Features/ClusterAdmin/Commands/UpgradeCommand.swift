import CommandLineClient
import CommandParsing
import Glibc
import Node
import ProcessKit
import SettingsFeature
import StateMachine
import StateStore

struct UpgradeCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "upgrade",
        abstract: "Check a data folder before an upgrade.",
        discussion: """
            To upgrade a running server or cluster, use "thalweg cluster upgrade".

            Example:
              thalweg upgrade check --data /var/lib/thalweg/data
            """,
        subcommands: [UpgradeCheckCommand.self]
    )
}

struct UpgradeCheckCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "check",
        abstract: "Show what this version would change in a data folder.",
        discussion: """
            Run it with the new binary, as the user that owns the folder. It changes nothing, and the server may be \
            running. It exits with 1 if this version cannot open the folder, refuses the server's certificate, or \
            has too little free space. It also lists what may change for the deployed bundles and models, which does \
            not affect the exit code.

            Examples:
              thalweg upgrade check --data /var/lib/thalweg/data
              thalweg upgrade check --data /var/lib/thalweg/data --json
            """
    )

    @Option(help: ArgumentHelp("The server's data folder.", valueName: "folder"), completion: .directory)
    var data = "./thalweg-data"

    @Flag(name: .customLong("json"), help: "Print JSON for programs instead of text for people.")
    var isJSON = false

    @Flag(help: .private)
    var actAsNextRelease = false

    @Argument(
        help: ArgumentHelp("After '--': the TLS options of a server that is stopped.", valueName: "option")
    )
    var serveOptions: [String] = []

    func run() throws {
        try ClientCommands.readingFiles(isJSON: isJSON) {
            let report: UpgradeReport
            do { report = try makeReport() } catch { throw ClientFailure.refused("\(error)") }
            for line in isJSON ? [report.json] : report.lines { try Console.line(line) }
            guard report.hasRoom else {
                throw ClientFailure.refused(
                    "There is not enough free space for '\(data)'. Free some before you upgrade."
                )
            }
        }
    }

    private func makeReport() throws -> UpgradeReport {
        let product = ServerProduct.current
        let schema = (actAsNextRelease ? product.nextRelease() : product.installation()).schema
        var notices = UpgradeNotices()
        func survey() throws -> FolderSurvey {
            try FolderSurvey(data, schema: schema) {
                notices = UpgradeNotices(of: product.upgradeTopics(), in: $0, isInUse: $1)
            }
        }
        var report = try product.importReport(data) ?? UpgradeReport(survey(), schema.catalogue)
        if let options = Protections.lastOptions(in: data) {
            notices.addServer(options: options)
            notices.addChannels(in: data, options: options)
        }
        if report.writtenBy != product.version { report.notices = notices }
        report.version = product.version
        report.supportedLevel = schema.catalogue.featureLevel.rawValue
        report.freeBytes = FolderSurvey.freeBytes(at: data)
        report.certificate = try ServedCertificate.check(data: data, given: serveOptions)
        try tryStart()
        return report
    }

    /// Only a server's child has its environment, and sees its files.
    private func tryStart() throws {
        guard DataFolder.readText("\(data)/lock") == "\(getppid())",
            let command = Files.text("/proc/\(getppid())/cmdline")?.dropLast()
        else { return }
        let words = command.split(separator: "\0", omittingEmptySubsequences: false).map(String.init)
        try StartTrial.run(OwnProgram.current.path, as: words, seconds: StartTrial.patientSeconds)
    }
}
