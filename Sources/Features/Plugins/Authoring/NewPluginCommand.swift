import CommandLineClient
package import CommandParsing
import Foundation
import JSON
import JobSchema
import PluginHost

package struct NewPluginCommand: ParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "new",
        abstract: "Create a plug-in in Python, with a job, a console page and a test.",
        discussion: """
            Example:
              thalweg plugins new acme
            """
    )

    @Argument(help: "The plug-in's id: lower-case letters, digits and _.")
    var id: String

    @Option(help: ArgumentHelp("The folder to create. Default: the id.", valueName: "path"), completion: .directory)
    var folder: String?

    @Flag(name: .customLong("json"), help: "Print JSON instead of text.")
    var isJSON = false

    package init() {}

    package func run() throws {
        try ClientCommands.readingFiles(isJSON: self.isJSON) {
            guard PluginManifest.isID(self.id) else {
                throw ClientFailure.usage(
                    "'\(self.id)' cannot be an id. Use a lower-case letter, then up to 39 of a-z, 0-9 and _"
                )
            }
            let (folder, disk) = (self.folder ?? self.id, FileManager.default)
            let files = try PluginPackage(files: PluginKit.template(id: self.id)).files
            guard !disk.fileExists(atPath: folder) || (try? disk.contentsOfDirectory(atPath: folder)) == [] else {
                throw ClientFailure.usage("'\(folder)' already exists. Remove it, or name another folder with --folder")
            }
            for (name, bytes) in files { try write(bytes, to: "\(folder)/\(name)") }
            let result = JSONFields(texts: ["id": self.id, "folder": folder]).value.compactText
            let advice = [
                "Created the plug-in \(self.id) in \(folder). Next:", "  thalweg plugins test \(folder)",
                "  thalweg plugins install \(folder)", "  thalweg plugins enable \(self.id)",
            ]
            try Console.lines(self.isJSON ? [result] : advice)
        }
    }
}

/// Creates or replaces a file atomically, and creates its folder.
func write(_ bytes: [UInt8], to path: String) throws(ClientFailure) {
    let file = URL(fileURLWithPath: path)
    do {
        try FileManager.default.createDirectory(at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
        try Data(bytes).write(to: file, options: .atomic)
    } catch {
        throw .usage("Cannot write '\(path)': \(error.localizedDescription)")
    }
}
