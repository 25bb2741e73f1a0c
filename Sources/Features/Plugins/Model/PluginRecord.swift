package import Basics
package import Records
package import StateMachine

/// One package of a plug-in. Its files are an object, which `digest` names and protects.
package struct PluginRecord: Hashable, Sendable {
    package enum Standing: String, Sendable {
        case installed, enabled, disabled
        /// An entry of a node's plug-in folder that is no valid package. Its id is the entry's name.
        case rejected
    }

    package var key = Key(0)
    package var pluginID = ""
    package var version = ""
    package var digest = ""
    package var standing = Standing.installed
    /// Why it was rejected, or what to know before enabling it.
    package var reason: String?
    package var publisher: String?
    /// `plugin.json` without its list of files; empty if it was rejected.
    package var manifest = ""
    package var installedAt: GroupTime = 0
}

extension PluginRecord: Record {
    static let byID = Index("plugin_id", ["pluginId"])
    package static let table = Table(number: 290, name: "plugin", key: ["pluginKey"], indexes: [byID], since: 2)
    package static let blank = PluginRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        var word = standing.rawValue
        try visitor.field("pluginKey", &key)
        try visitor.field("pluginId", &pluginID)
        try visitor.field("version", &version)
        try visitor.field("digest", &digest)
        try visitor.field("standing", &word)
        try visitor.field("reason", &reason)
        try visitor.field("publisher", &publisher)
        try visitor.field("manifest", &manifest)
        try visitor.field("installedAt", &installedAt)
        standing = Standing(rawValue: word) ?? .disabled
    }

    /// Reads a row of `View.plugin`.
    package init(_ row: ViewRow) {
        (key, installedAt) = (Key(row.number(0)), GroupTime(row.number(8)))
        (pluginID, version, digest) = (row.text(1) ?? "", row.text(2) ?? "", row.text(3) ?? "")
        standing = Standing(rawValue: row.text(4) ?? "") ?? .disabled
        (reason, publisher, manifest) = (row.text(5), row.text(6), row.text(7) ?? "")
    }
}

/// The last reported status of one runner's plug-ins. Nothing depends on this row.
package struct PluginReportRecord: Hashable, Sendable {
    /// In milliseconds. A runner that has been silent for so long is gone.
    package static let lifetime: Int64 = 45_000

    package var key = Key(0)
    package var runner = ""
    /// Random, and known only to the runner, so that no other can replace its report. No view has it.
    package var token = ""
    /// A JSON list.
    package var states = ""
    package var reportedAt: GroupTime = 0
}

extension PluginReportRecord: Record {
    package static let table = Table(number: 291, name: "plugin_report", key: ["reportKey"], since: 2)
    package static let blank = PluginReportRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("reportKey", &key)
        try visitor.field("runner", &runner)
        try visitor.field("states", &states)
        try visitor.field("reportedAt", &reportedAt)
        try visitor.field("token", &token)
    }

    /// Reads a row of `View.pluginReport`.
    package init(_ row: ViewRow) {
        (key, runner, states) = (Key(row.number(0)), row.text(1) ?? "", row.text(2) ?? "")
        reportedAt = GroupTime(row.number(3))
    }
}

extension ViewRow {
    fileprivate func text(_ place: Int) -> String? { if case .text(let text) = values[place] { text } else { nil } }
    fileprivate func number(_ place: Int) -> Int64 { if case .integer(let value) = values[place] { value } else { 0 } }
}

/// Both are for nodes alone: no route searches them.
extension View {
    package static let plugin = View(
        "plugin",
        "plug-in",
        of: PluginRecord.table,
        [
            ViewField("pluginKey", .key), ViewField("pluginId", .string), ViewField("version", .string),
            ViewField("digest", .string), ViewField("standing", .string),
            ViewField("reason", .string, isNullable: true),
            ViewField("publisher", .string, isNullable: true), ViewField("manifest", .string),
            ViewField("installedAt", .date),
        ],
        isAllInFirstGroup: true
    )

    package static let pluginReport = View(
        "pluginReport",
        "plug-in report",
        of: PluginReportRecord.table,
        [
            ViewField("reportKey", .key), ViewField("runner", .string), ViewField("states", .string),
            ViewField("reportedAt", .date),
        ],
        isAllInFirstGroup: true
    )
}
