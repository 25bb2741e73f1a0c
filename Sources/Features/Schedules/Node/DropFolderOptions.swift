package import CommandParsing
import Foundation

/// Where this node looks for files that trigger schedules.
package struct DropFolderOptions: ParsableArguments, Sendable {
    @Option(
        help: ArgumentHelp(
            "An existing folder. Each schedule that takes files gets a folder of its name in it.",
            valueName: "folder"
        ),
        completion: .directory
    )
    var dropFolder: String?

    package init() {}

    /// Absolute. It is not touched: a share that is missing or hangs raises an alarm, and must not stop a start.
    package var location: String? {
        guard let folder = dropFolder ?? ProcessInfo.processInfo.environment["THALWEG_DROP_FOLDER"], !folder.isEmpty
        else { return nil }
        return URL(filePath: folder).absoluteURL.standardized.path
    }
}

extension SchedulesFeature {
    package var options: [OptionSection] { [OptionSection("Schedules", DropFolderOptions.self)] }
}
