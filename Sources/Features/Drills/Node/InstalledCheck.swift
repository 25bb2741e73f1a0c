import DrillsModel
import JSON
import ProcessKit

/// Has the installed program check a node's folder, before the node stops for it.
enum InstalledCheck {
    static let seconds = 60

    /// - Throws: why that program could not take over.
    static func run(_ path: String, on folder: String) async throws -> RestartReport.Release {
        guard Files.exists(path) else { throw SystemFailure("its program \(path) is gone. Install the package again") }
        let result = try await onOwnThread {
            try CommandResult.of([path, "upgrade", "check", "--data", folder, "--json"], seconds: Double(seconds))
        }
        guard result.isSuccess else {
            let message = (try? JSONParser.parse(Array(result.errors.utf8)))?["error"].stringValue ?? result.errors
            throw SystemFailure("'\(path) upgrade check' ended with \(result.ending): \(message.prefix(1_000))")
        }
        let report = (try? JSONParser.parse(Array(result.output.utf8))) ?? .null
        guard let version = report["version"].stringValue, let level = report["supportedFeatureLevel"].int64Value else {
            throw SystemFailure(
                "\(path) is release 0.4.0 or earlier. Install the new package there. To go back to that release "
                    + "instead, see 'Going back' in docs/upgrade.md"
            )
        }
        return RestartReport.Release(version, level: UInt32(clamping: level))
    }
}
