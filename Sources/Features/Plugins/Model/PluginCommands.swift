package import Basics
package import Records
package import StateMachine

/// A change of what runs on the runners of all tenants.
package protocol PluginCommand: CommandKind, FieldCoded {}

extension PluginCommand {
    package var group: GroupID { 1 }
    package var culprit: Culprit { .command(.command, name: "a change of plug-ins") }

    package func authorize(_ access: Access, in state: any GroupState) throws {
        try access.require(.updateSystem)
        try access.require(tenant: defaultTenantID)
    }
}

extension GroupState {
    fileprivate func packages(of id: String) throws -> [PluginRecord] {
        try rows(PluginRecord.self).scan(PluginRecord.byID, [.text(id)])
    }
}

/// Adds a package. It replaces others of the same version, except the one that is enabled.
package struct InstallPlugin: PluginCommand {
    package static let number: UInt16 = 2_900
    package static let name = "INSTALL_PLUGIN"
    package static let blank = Self(.blank)
    /// Of all plug-ins together.
    package static let packageLimit = 200

    private var row: PluginRecord

    package init(_ row: PluginRecord) { self.row = row }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try row.fields(&visitor)
    }

    package var byteCount: Int { row.manifest.utf8.count }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        var row = row
        let same = try transaction.state.packages(of: row.pluginID).filter { $0.version == row.version }
        for other in same where other.digest != row.digest {
            if other.standing == .enabled {
                row.reason = "Its files differ from those that were approved for this version, which stay in use"
            } else {
                try transaction.emit(PluginRemoved(other.key))
            }
        }
        if let known = same.first(where: { $0.digest == row.digest }) {
            (row.key, row.standing) = (known.key, known.standing)
        } else {
            guard try transaction.state.rows(PluginRecord.self).scan(limit: Self.packageLimit).count < Self.packageLimit
            else {
                throw Rejection(.invalidState, "There are already \(Self.packageLimit) packages. Remove old versions")
            }
            row.key = transaction.newKey()
        }
        row.installedAt = transaction.now
        try transaction.emit(PluginSaved(row))
        return .done
    }
}

/// Enables one package of a plug-in and disables the others.
package struct SwitchPlugin: PluginCommand {
    package static let number: UInt16 = 2_901
    package static let name = "SWITCH_PLUGIN"
    package static let blank = Self("", to: nil)

    private var pluginID: String
    private var digest: String?

    /// - Parameter digest: nil disables all.
    package init(_ pluginID: String, to digest: String?) { (self.pluginID, self.digest) = (pluginID, digest) }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("pluginId", &pluginID)
        try visitor.field("digest", &digest)
    }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        let rows = try transaction.state.packages(of: pluginID).filter { $0.standing != .rejected }
        guard rows.contains(where: { $0.digest == digest ?? $0.digest }) else {
            throw Rejection(.notFound, "The plug-in '\(pluginID.prefix(64))' is not installed, or has been replaced")
        }
        for var row in rows where (row.digest == digest) != (row.standing == .enabled) {
            (row.standing, row.reason) = (row.digest == digest ? .enabled : .disabled, nil)
            try transaction.emit(PluginSaved(row))
        }
        return .done
    }
}

/// Removes a plug-in, or one version of it. Running jobs finish.
package struct RemovePlugin: PluginCommand {
    package static let number: UInt16 = 2_902
    package static let name = "REMOVE_PLUGIN"
    package static let blank = Self("", version: nil)

    private var pluginID: String
    private var version: String?

    package init(_ pluginID: String, version: String?) { (self.pluginID, self.version) = (pluginID, version) }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("pluginId", &pluginID)
        try visitor.field("version", &version)
    }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        let rows = try transaction.state.packages(of: pluginID).filter { $0.version == version ?? $0.version }
        guard !rows.isEmpty else {
            let name = "'\(pluginID.prefix(64))'" + (version.map { " in version \($0.prefix(64))" } ?? "")
            throw Rejection(.notFound, "The plug-in \(name) is not installed. List them with 'thalweg plugins'")
        }
        for row in rows { try transaction.emit(PluginRemoved(row.key)) }
        return .done
    }
}

/// A runner reports the status of its plug-ins. This also drops the reports of runners that are gone.
package struct ReportPlugins: CommandKind, FieldCoded {
    package static let number: UInt16 = 2_903
    package static let name = "REPORT_PLUGINS"
    package static let blank = Self(runner: "", token: "", states: nil)
    package static let runnerLimit = 1_000

    private var runner: String
    private var token: String
    private var states: String?

    /// - Parameter states: a JSON list; nil if it has no plug-ins.
    package init(runner: String, token: String, states: String?) {
        (self.runner, self.token, self.states) = (runner, token, states)
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("runner", &runner)
        try visitor.field("states", &states)
        try visitor.field("token", &token)
    }

    package var group: GroupID { 1 }
    package var culprit: Culprit { .command(.command, name: "a report about plug-ins") }
    package var byteCount: Int { states?.utf8.count ?? 0 }

    package func authorize(_ access: Access, in state: any GroupState) throws {
        guard access.allowsSome(.work) else { throw access.refusal("the role 'worker'") }
    }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        let rows = try transaction.state.rows(PluginReportRecord.self).scan(limit: Self.runnerLimit)
        let own = rows.first { $0.runner == runner && $0.token == token }
        for row in rows
        where row.key == own?.key ? states == nil : row.reportedAt + PluginReportRecord.lifetime < transaction.now {
            try transaction.emit(PluginReportRemoved(row.key))
        }
        guard let states, own != nil || rows.count < Self.runnerLimit else { return .done }
        let key = own?.key ?? transaction.newKey()
        let row = PluginReportRecord(
            key: key,
            runner: runner,
            token: token,
            states: states,
            reportedAt: transaction.now
        )
        try transaction.emit(PluginReportSaved(row))
        return .done
    }
}
