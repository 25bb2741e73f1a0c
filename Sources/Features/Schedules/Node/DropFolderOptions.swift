import ArgumentParser
import DropFolders
import Foundation
import Logging
import Node

/// Where this node looks for files that trigger schedules.
struct DropFolderOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "An existing folder. Each schedule that takes files gets a folder of its name in it.",
            valueName: "folder"
        ),
        completion: .directory
    )
    var dropFolder: String?

    func validate() throws {
        var isFolder: ObjCBool = false
        guard let dropFolder,
            !FileManager.default.fileExists(atPath: dropFolder, isDirectory: &isFolder) || !isFolder.boolValue
        else { return }
        throw ValidationError("Expected an existing folder for --drop-folder, but '\(dropFolder)' is none.")
    }

    /// Nil without the option.
    func watch(for node: ThalwegNode, logger: Logger) -> Task<Void, Never>? {
        guard let dropFolder else { return nil }
        let root = URL(fileURLWithPath: dropFolder).absoluteURL.standardized.path
        let folders = DropFolders(root: root, commands: node.commands, queries: node.queries, logger: logger)
        return Task { await folders.run() }
    }
}
