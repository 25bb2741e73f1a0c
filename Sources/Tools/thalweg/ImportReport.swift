import ClusterAdminFeature
import LegacyImport

extension UpgradeReport {
    /// What `upgrade check` says about a folder of format 1; nil for any other.
    static func ofImport(_ folder: String) throws -> UpgradeReport? {
        guard let plan = try LegacyFolder(folder)?.plan() else { return nil }
        var report = UpgradeReport(writtenBy: "5354b82", format: 1)
        report.atStart = [
            "import the state and the history (cannot be undone)",
            plan.entriesToReplay.map { "replay log entries: \($0)" }
                ?? "replay the log, which can be checked only after the server has stopped",
        ]
        report.neededBytes = UInt64(clamping: plan.neededBytes)
        return report
    }
}
