import Basics
import CommandParsing
import FeatureKit
import Gateway
import HTTPAPI
import Node
import SettingsModel
import StateMachine
import System

/// Shows and changes the cluster's settings (`docs/guides/settings.md`). No response has a credential.
enum SettingsRoutes {
    private static let path = "/thalweg/v1/settings"

    static let routes: [Route] = [
        Route(
            .GET,
            path,
            "List the settings, and each node's values in force",
            needs: .administrator,
            gives: SettingsOverview.shape
        ) {
            try await overview($0)
        },
        Route(
            .PATCH,
            path,
            "Set and unset settings, for all nodes or for one site",
            needs: .administrator,
            takes: SettingsEdit.shape,
            gives: SettingsOverview.shape,
            note: "For an option that names a file, `value` is the content. 400 if a node's trial of it fails"
        ) { call in
            let notes = try await change(call, isTrial: false)
            return try await overview(call, notes)
        },
        Route(
            .POST,
            path + "/check",
            "Try a change of settings without saving it",
            needs: .administrator,
            audit: .cluster.readOnly,
            takes: SettingsEdit.shape,
            gives: SettingsNotes.shape,
            note: "`deletions` says what a shorter retention would delete"
        ) {
            .message(try await change($0, isTrial: true))
        },
    ]

    static func keeper(of call: Call) throws -> SettingsKeeper {
        guard let keeper = call.services[SettingsKeeper.self] else { throw Problem.unsupported("Keeping settings") }
        return keeper
    }

    private static func change(_ call: Call, isTrial: Bool) async throws -> SettingsNotes {
        let keeper = try keeper(of: call)
        let change = try SettingsChange(call, layers: keeper.local.layers)
        call.note?.set(entity: "settings")
        call.note?.set(description: change.description)
        if let site = change.site, !change.entries.isEmpty, site != keeper.local.layers.site,
            await !keeper.node.hasSite(site)
        {
            throw Problem.invalid("No node is at the site \(Problem.quoted(site)). See 'thalweg cluster status'")
        }
        return try await apply(change, to: try await current(keeper), call, isTrial: isTrial)
    }

    /// Has every node try the change. Saving it fails if the settings are no longer `current`.
    static func apply(_ change: SettingsChange, to current: StoredSettings, _ call: Call, isTrial: Bool) async throws
        -> SettingsNotes
    {
        let keeper = try keeper(of: call)
        let next = try change.applied(to: current)
        guard next.entries != current.entries else { return SettingsNotes() }
        guard try next.json().count < SettingsFolder.byteLimit else {
            throw Problem.invalid("All settings together must be smaller than 1 MiB. Unset some")
        }
        let answers = await keeper.askAll(
            SettingsQuestion(
                isFresh: true,
                candidate: next,
                changed: change.entries,
                names: change.names,
                site: change.site
            )
        )
        try refuse(change, for: answers)
        var notes = SettingsNotes()
        (notes.warnings, notes.deletions) = (merged(answers, \.warnings), merged(answers, \.deletions))
        if change.turnsOnTenants { notes.warnings += try await call.prepareTenants(isTrial: isTrial) }
        if change.asksForFiveVoters, keeper.node.members.count < 5 {
            notes.warnings.append("the cluster survives two failures only once it has five nodes; add machines")
        }
        guard !isTrial else { return notes }
        try await save(next, call)
        keeper.node.logger.notice("changed the cluster's settings", metadata: ["change": "\(change.description)"])
        return notes
    }

    static func current(_ keeper: SettingsKeeper) async throws -> StoredSettings {
        guard await keeper.catchUp() else {
            let detail = "This node has not caught up with a leader of group 0. See 'thalweg cluster status'"
            throw Problem(status: 503, title: "UNAVAILABLE", detail: detail)
        }
        return keeper.committed.latest
    }

    static func save(_ settings: StoredSettings, _ call: Call) async throws {
        let document = String(decoding: try settings.json(), as: UTF8.self)
        _ = try await call.submitFurther(Command(SaveSettings(document, version: settings.version)))
    }

    /// Each text once, and with its nodes unless all have it.
    private static func merged(
        _ answers: [UInt64: SettingsQuestion.Answer],
        _ texts: (SettingsQuestion.Answer) -> [String]?
    ) -> [String] {
        Set(answers.values.flatMap { texts($0) ?? [] }).sorted().map { text in
            let nodes = answers.filter { texts($0.value)?.contains(text) == true }.keys.sorted().map { String($0) }
            return nodes.count == answers.count ? text : "on node \(nodes.joined(separator: ", ")): \(text)"
        }
    }

    private static func refuse(_ change: SettingsChange, for answers: [UInt64: SettingsQuestion.Answer]) throws {
        let asked = answers.sorted { $0.key < $1.key }.filter { change.site == nil || $1.report.site == change.site }
        // A node that could not use the settings before must not block every other change.
        var objections = asked.compactMap { node, answer in
            answer.objection.flatMap { $0 == answer.report.problem ? nil : (node, $0) }
        }
        // A value that every node overrides must still be one that some node could use.
        let trials = asked.compactMap { node, answer in answer.trialObjection.map { (node, $0) } }
        if trials.count == asked.count { objections += trials }
        guard let (node, reason) = objections.first else { return }
        throw Problem.invalid("The change is refused, as node \(node) could not start or work with it: \(reason)")
    }

    static func overview(_ call: Call, _ notes: SettingsNotes? = nil) async throws -> Response {
        let keeper = try keeper(of: call)
        var answers = await keeper.askAll(SettingsQuestion(isFresh: true))
        // After a save, a node that is behind would report that it needs no restart.
        for _ in 0..<3 where notes != nil && answers.values.contains(where: { $0.isBehind == true }) {
            answers = await keeper.askAll(SettingsQuestion(isFresh: true))
        }
        var notes = notes
        notes?.warnings += merged(answers) {
            $0.isBehind == true ? ["The change has not arrived yet. Check later whether it needs a restart"] : []
        }
        let reports = answers.mapValues(\.report)
        let layers = keeper.local.layers
        // Without a quorum, the replica may be behind the copy.
        let stored = keeper.local.problem == nil ? layers.stored : keeper.committed.latest
        let sites = keeper.node.sites
        let nodes = Set(keeper.node.members + [keeper.node.node]).sorted().map { node in
            let report = reports[node.rawValue]
            return SettingsNodeItem(
                nodeID: node.rawValue,
                site: report?.site ?? sites[node],
                isReachable: report != nil,
                problem: report?.problem
            )
        }
        var overview = SettingsOverview()
        (overview.warnings, overview.deletions) = (notes?.warnings, notes?.deletions)
        overview.items = layers.declarations.sorted { $0.name < $1.name }.map { item($0, in: stored, reports) }
        overview.nodes = nodes
        overview.alarmChannels = AlarmDocument.shownChannels(in: stored, kinds: keeper.alarmKinds, call)
        return .message(overview)
    }

    private static func item(_ setting: SettingDeclaration, in stored: StoredSettings, _ reports: [UInt64: NodeReport])
        -> ListedSetting
    {
        func values(_ entry: StoredSettings.Entry?) -> [String] {
            setting.traits.form == .value ? entry?.values ?? [] : []
        }
        let entry = stored.entry(setting.name, site: nil)
        var listed = ListedSetting()
        (listed.name, listed.description) = (setting.name, setting.option.abstract)
        listed.form = setting.traits.form.rawValue
        listed.value = entry.map(setting.text(of:))
        listed.sites = stored.entries.filter { $0.name == setting.name }.compactMap { entry in
            entry.site.map { SettingOfSite(site: $0, value: setting.text(of: entry), values: values(entry)) }
        }
        for (node, report) in reports.sorted(by: { $0.key < $1.key }) {
            guard let item = report.items[setting.name] else { continue }
            var inForce = SettingInForce()
            (inForce.nodeID, inForce.value) = (node, item.value)
            (inForce.source, inForce.needsRestart) = (item.source.rawValue, item.needsRestart)
            listed.nodes.append(inForce)
        }
        listed.values = values(entry)
        listed.defaultValue = setting.defaultValue
        (listed.isFlag, listed.isRepeatable) = (setting.option.isFlag, setting.option.isRepeating)
        return listed
    }
}
