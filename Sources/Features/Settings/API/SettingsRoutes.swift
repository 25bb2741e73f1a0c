import Basics
import CommandParsing
import FeatureKit
import Gateway
import HTTPAPI
import JSON
import Node
import SettingsModel
import StateMachine
import System

/// Shows and changes the cluster's settings (`docs/guides/settings.md`). No response has a credential.
enum SettingsRoutes {
    private static let path = "/thalweg/v1/settings"

    private static let inForce: Shape = [
        "nodeId": .node, "value": .text.orNull, "source": .words(LayeredValue.Source.allCases.map(\.rawValue)),
        "needsRestart": .boolean,
    ]
    private static let site: Shape = ["site value": .text, "values": [.text]]
    private static let item: Shape = [
        "name description": .text, "form": .words(["value", "file", "secretFile"]), "value": .text.orNull,
        "sites": [site], "nodes": [inForce], "values": [.text], "default": .text.orNull,
        "isFlag isRepeatable": .boolean,
    ]
    static let list: Shape = [
        "items": [item], "nodes": [["nodeId": .node, "site problem": .text.orNull, "isReachable": .boolean]],
        "warnings? deletions?": [.text], "alarmChannels": [.variables],
    ]
    private static let request: Shape = ["set?": [["name value": .text]], "unset?": [.text], "site?": .name]

    static let routes: [Route] = [
        Route(.GET, path, "List the settings, and each node's values in force", needs: .administrator, gives: list) {
            try await overview($0)
        },
        Route(
            .PATCH,
            path,
            "Set and unset settings, for all nodes or for one site",
            needs: .administrator,
            takes: request,
            gives: list,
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
            takes: request,
            gives: ["warnings deletions": [.text]],
            note: "`deletions` says what a shorter retention would delete"
        ) {
            .json(.object(try await change($0, isTrial: true).object))
        },
    ]

    static func keeper(of call: Call) throws -> SettingsKeeper {
        guard let keeper = call.services[SettingsKeeper.self] else { throw Problem.unsupported("Keeping settings") }
        return keeper
    }

    /// What an administrator should know of a change that is not refused.
    struct Notes {
        var warnings: [String] = []
        var deletions: [String] = []

        var object: JSONObject {
            var object = JSONObject()
            object.set("warnings", .array(warnings.map { .string($0) }))
            object.set("deletions", .array(deletions.map { .string($0) }))
            return object
        }
    }

    private static func change(_ call: Call, isTrial: Bool) async throws -> Notes {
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
        -> Notes
    {
        let keeper = try keeper(of: call)
        let next = try change.applied(to: current)
        guard next.entries != current.entries else { return Notes() }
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
        var notes = Notes(warnings: merged(answers, \.warnings), deletions: merged(answers, \.deletions))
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

    static func overview(_ call: Call, _ notes: Notes? = nil) async throws -> Response {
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
            return JSONValue(members: [
                "nodeId": .int(Int64(node.rawValue)), "site": text(report?.site ?? sites[node]),
                "isReachable": .bool(report != nil), "problem": text(report?.problem),
            ])
        }
        let items = layers.declarations.sorted { $0.name < $1.name }.map { item($0, in: stored, reports) }
        var result = notes?.object ?? JSONObject()
        result.set("items", .array(items))
        result.set("nodes", .array(nodes))
        result.set("alarmChannels", .array(AlarmDocument.shownChannels(in: stored, kinds: keeper.alarmKinds, call)))
        return .json(.object(result))
    }

    private static func item(_ setting: SettingDeclaration, in stored: StoredSettings, _ reports: [UInt64: NodeReport])
        -> JSONValue
    {
        func values(_ entry: StoredSettings.Entry?) -> JSONValue {
            guard let entry, setting.traits.form == .value else { return .array([]) }
            return .array(entry.values.map { .string($0) })
        }
        let sites = stored.entries.filter { $0.name == setting.name && $0.site != nil }.map {
            JSONValue(members: ["site": text($0.site), "value": .string(setting.text(of: $0)), "values": values($0)])
        }
        let nodes = reports.sorted { $0.key < $1.key }.compactMap { node, report in
            report.items[setting.name].map { item in
                JSONValue(members: [
                    "nodeId": .int(Int64(node)), "value": text(item.value), "source": .string(item.source.rawValue),
                    "needsRestart": .bool(item.needsRestart),
                ])
            }
        }
        return JSONValue(members: [
            "name": .string(setting.name), "description": .string(setting.option.abstract),
            "form": .string(setting.traits.form.rawValue),
            "value": text(stored.entry(setting.name, site: nil).map(setting.text(of:))), "sites": .array(sites),
            "nodes": .array(nodes), "values": values(stored.entry(setting.name, site: nil)),
            "default": text(setting.defaultValue), "isFlag": .bool(setting.option.isFlag),
            "isRepeatable": .bool(setting.option.isRepeating),
        ])
    }

    private static func text(_ value: String?) -> JSONValue { value.map { .string($0) } ?? .null }
}
