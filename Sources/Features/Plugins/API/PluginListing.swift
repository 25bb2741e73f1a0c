import Basics
import Gateway
import HTTPAPI
import JSON
import Plugins
import StateMachine

/// Describes packages, with the runners' reports on them.
struct PluginListing {
    /// By digest.
    private var reports: [String: [PluginOnRunner]] = [:]
    /// A reason may quote what a plug-in wrote while it worked for any tenant.
    private let showsDetails: Bool

    init(_ call: Call) async throws {
        self.showsDetails =
            call.access.map { ($0.allows(.readSystem) || $0.allows(.updateSystem)) && $0.belongs(to: defaultTenantID) }
            ?? true
        let request = SearchRequest(view: .pluginReport, limit: ReportPlugins.runnerLimit)
        for row in try await call.seeingAll.page(request).rows.map(PluginReportRecord.init)
        where SystemClock.now < row.reportedAt + PluginReportRecord.lifetime {
            for state in try JSONParser.parse(row.states).arrayValue ?? [] {
                var report = PluginOnRunner(json: state)
                report.runner = row.runner
                self.reports[state.objectValue?["digest"]?.stringValue ?? "", default: []].append(report)
            }
        }
    }

    func item(_ row: PluginRecord) throws -> ListedPlugin {
        let manifest = row.manifest.isEmpty ? nil : try JSONParser.parse(row.manifest)
        let runners = self.reports[row.digest] ?? []
        let (state, reason) = Self.summary(of: row, runners, hasProgram: manifest?.hasCommand == true)
        return ListedPlugin(
            id: row.pluginID,
            version: row.version,
            digest: row.digest,
            isEnabled: row.standing == .enabled,
            state: state,
            reason: self.showsDetails ? reason : nil,
            publisher: row.publisher,
            installedAt: DateTime.text(row.installedAt.rawValue),
            manifest: manifest,
            runners: self.showsDetails ? runners : []
        )
    }

    /// A failure on any runner shows, even if others work.
    private static func summary(of row: PluginRecord, _ runners: [PluginOnRunner], hasProgram: Bool) -> (
        String, String?
    ) {
        func first(_ state: String) -> PluginOnRunner? { runners.first { $0.state == state } }
        guard row.standing == .enabled else {
            let isAtWork = first("draining") ?? first("running") != nil
            return (isAtWork ? "draining" : row.standing.rawValue, row.reason)
        }
        for (state, shown) in [
            ("failed", "failed"), ("running", "running"), ("starting", "enabled"), ("declined", "enabled"),
        ] {
            if let report = first(state) { return (shown, report.reason) }
        }
        return ("enabled", hasProgram ? "No runner has started it yet" : nil)
    }
}

extension JSONValue {
    fileprivate var hasCommand: Bool { self.objectValue?["command"]?.arrayValue?.isEmpty == false }
}
