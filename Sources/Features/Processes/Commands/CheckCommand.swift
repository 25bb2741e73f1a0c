import CommandLineClient
package import CommandParsing
import Glibc
import JSON
import ProcessKit

package struct CheckCommand: ParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "check",
        abstract: "Report what will run, what needs a worker and what is unsupported, without a server.",
        discussion: """
            Reads models (.bpmn), decisions (.dmn) and forms (.form), such as those of a Camunda 8 project, and \
            looks for clients of Operate and Tasklist in the build files of Maven, Gradle and npm. Folders are \
            searched, except hidden ones, build, node_modules and target. The exit code is 1 if anything is \
            unsupported.

            Examples:
              thalweg check src/main/resources
              thalweg check order.bpmn --json | jq -r '.items[] | select(.status == "worker") | .subject'
              thalweg check --settings

            With --json each file is one line of JSON with the fields file, status and items. Each item has status, \
            elementId, subject and detail.
            """
    )

    private static let endings = [".bpmn", ".bpmn20.xml", ".dmn", ".form"]
    /// These folders hold copies or third-party files.
    private static let skipped = ["build", "node_modules", "target"]

    @Argument(help: ArgumentHelp("Files or folders.", valueName: "path"), completion: .file())
    var paths: [String] = []

    @Flag(name: .customLong("settings"), help: "List the settings of connectors and forms instead, with their support.")
    var listsSettings = false

    @Flag(name: .customLong("json"), help: "Print JSON instead of text.")
    var isJSON = false

    package init() {}

    package func validate() throws {
        guard self.paths.isEmpty != self.listsSettings else { return }
        throw ValidationError(
            self.listsSettings ? "--settings takes no paths." : "Missing expected argument '<path> ...'"
        )
    }

    package func run() throws {
        var counts: [FileReport.Status: Int] = [:]
        try ClientCommands.readingFiles(isJSON: self.isJSON) {
            if self.listsSettings {
                return try Console.lines(
                    self.isJSON ? SettingsManual.documents.map(\.compactText) : SettingsManual.lines
                )
            }
            let files = self.paths.flatMap { Self.isFolder($0, followsLink: true) ? Self.files(in: $0) : [$0] }
            let reports = try FileReport.all(of: files)
            guard !reports.isEmpty || self.paths.contains(where: BuildFile.isNamed) else {
                throw ClientFailure.usage("no .bpmn, .dmn or .form file was found")
            }
            for report in reports {
                counts[report.status, default: 0] += 1
                try Console.lines(self.isJSON ? [report.document.compactText] : report.lines)
            }
            let parts = [FileReport.Status.runs, .worker, .unsupported].map { "\($0.phrase): \(counts[$0] ?? 0)" }
            let total = "\(reports.count) \(reports.count == 1 ? "file" : "files")"
            if !self.isJSON { try Console.lines(["", "\(total); \(parts.joined(separator: ", "))"]) }
        }
        if counts[.unsupported] != nil { throw ExitCode(ClientFailure.Code.refused.rawValue) }
    }

    private static func isFolder(_ path: String, followsLink: Bool) -> Bool {
        let descriptor = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC | (followsLink ? 0 : O_NOFOLLOW))
        if descriptor >= 0 { close(descriptor) }
        return descriptor >= 0
    }

    private static func files(in folder: String) -> [String] {
        Files.names(in: folder).filter { !$0.hasPrefix(".") }.flatMap { name -> [String] in
            let path = folder == "." ? name : folder + (folder.hasSuffix("/") ? "" : "/") + name
            if isFolder(path, followsLink: false) { return skipped.contains(name) ? [] : files(in: path) }
            return endings.contains(where: name.lowercased().hasSuffix) || BuildFile.isNamed(name) ? [path] : []
        }
    }
}
