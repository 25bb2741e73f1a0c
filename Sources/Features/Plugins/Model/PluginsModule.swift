import Basics
import Records
package import StateMachine

extension Module {
    /// Which plug-ins are installed and enabled, and their status on each runner. All of it is in group 1.
    package static let plugins = Module(
        "plugins",
        eventNumbers: 2_900...2_999,
        records: [PluginRecord.self, PluginReportRecord.self],
        views: [.plugin, .pluginReport],
        events: [PluginSaved.self, PluginRemoved.self, PluginReportSaved.self, PluginReportRemoved.self],
        commands: [InstallPlugin.self, SwitchPlugin.self, RemovePlugin.self, ReportPlugins.self]
    )
}

struct PluginSaved: ReplacesRow {
    static let number: UInt64 = 2_900
    var row: PluginRecord
    init(_ row: PluginRecord) { self.row = row }
    func apply(to state: any GroupState) throws { try state.rows(PluginRecord.self).put(row) }
}

struct PluginRemoved: RemovesRow {
    typealias Row = PluginRecord
    static let number: UInt64 = 2_901
    var key: Key
    init(_ key: Key) { self.key = key }
}

struct PluginReportSaved: ReplacesRow {
    static let number: UInt64 = 2_902
    var row: PluginReportRecord
    init(_ row: PluginReportRecord) { self.row = row }
    func apply(to state: any GroupState) throws { try state.rows(PluginReportRecord.self).put(row) }
}

struct PluginReportRemoved: RemovesRow {
    typealias Row = PluginReportRecord
    static let number: UInt64 = 2_903
    var key: Key
    init(_ key: Key) { self.key = key }
}
