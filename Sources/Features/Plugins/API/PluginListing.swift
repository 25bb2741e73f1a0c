import Basics
import Gateway
import HTTPAPI
import JSON
import Plugins
import StateMachine

/// Describes packages, with the runners' reports on them.
struct PluginListing {
    static let runnerStates = ["starting", "running", "draining", "failed", "declined"]

    static let item: Shape = [
        "id version digest": .text, "enabled": .boolean, "reason publisher": .text.orNull, "installedAt": .date,
        "state": .words(["installed", "enabled", "running", "failed", "draining", "disabled", "rejected"]),
        "manifest": .variables.orNull,
        "runners": [["runner": .text, "state": .words(runnerStates), "reason": .text.orNull, "sandboxed": .boolean]],
    ]

    /// By digest.
    private var reports: [String: [JSONObject]] = [:]
    /// A reason may quote what a plug-in wrote while it worked for any tenant.
    private let showsDetails: Bool

    init(_ call: Call) async throws {
        self.showsDetails =
            call.access.map { ($0.allows(.readSystem) || $0.allows(.updateSystem)) && $0.belongs(to: defaultTenantID) }
            ?? true
        let request = SearchRequest(view: .pluginReport, limit: ReportPlugins.runnerLimit)
        for row in try await call.seeingAll.page(request).rows.map(PluginReportRecord.init)
        where SystemClock.now < row.reportedAt + PluginReportRecord.lifetime {
            for state in try JSONParser.parse(row.states).arrayValue?.compactMap(\.objectValue) ?? [] {
                var report = JSONObject()
                report.set("runner", .string(row.runner))
                for name in ["state", "reason", "sandboxed"] { report.set(name, state[name] ?? .null) }
                self.reports[state["digest"]?.stringValue ?? "", default: []].append(report)
            }
        }
    }

    func item(_ row: PluginRecord) throws -> JSONValue {
        let manifest = row.manifest.isEmpty ? JSONValue.null : try JSONParser.parse(row.manifest)
        let runners = self.reports[row.digest] ?? []
        let (state, reason) = Self.summary(of: row, runners, hasProgram: manifest.hasCommand)
        return JSONValue(members: [
            "id": .string(row.pluginID), "version": .string(row.version), "digest": .string(row.digest),
            "enabled": .bool(row.standing == .enabled), "state": .string(state),
            "reason": reason.flatMap { self.showsDetails ? .string($0) : nil } ?? .null,
            "publisher": row.publisher.map { .string($0) } ?? .null,
            "installedAt": .string(DateTime.text(row.installedAt.rawValue)), "manifest": manifest,
            "runners": .array(self.showsDetails ? runners.map { .object($0) } : []),
        ])
    }

    /// A failure on any runner shows, even if others work.
    private static func summary(of row: PluginRecord, _ runners: [JSONObject], hasProgram: Bool) -> (String, String?) {
        func first(_ state: String) -> JSONObject? { runners.first { $0["state"] == .string(state) } }
        guard row.standing == .enabled else {
            let isAtWork = first("draining") ?? first("running") != nil
            return (isAtWork ? "draining" : row.standing.rawValue, row.reason)
        }
        for (state, shown) in [
            ("failed", "failed"), ("running", "running"), ("starting", "enabled"), ("declined", "enabled"),
        ] {
            if let report = first(state) { return (shown, report["reason"]?.stringValue) }
        }
        return ("enabled", hasProgram ? "No runner has started it yet" : nil)
    }
}

extension JSONValue {
    fileprivate var hasCommand: Bool { self.objectValue?["command"]?.arrayValue?.isEmpty == false }
}
