import Basics
import HTTPAPI
import JSON

/// Edits one alarm channel. A client cannot do that through the setting, which is never shown.
enum ChannelRoutes {
    static let routes: [Route] = [
        Route(
            .PATCH,
            "/thalweg/v1/settings/alarm-channels/{name}",
            "Add, change or remove an alarm channel",
            needs: .administrator,
            takes: ["set?": .variables, "remove?": .boolean, "site?": .name],
            gives: SettingsOverview.shape,
            note: "`set` has the properties that change, and null removes one. 400 for a channel that runs a command",
            handler: edit
        )
    ]

    @Sendable
    private static func edit(_ call: Call) async throws -> Response {
        let body = try call.object()
        let name = String(call.parameter)
        let site = try body.string("site")
        let removes = try body.bool("remove") == true
        let changes = body.json("set").flatMap { try? JSONParser.parse($0) }?.objectValue
        guard removes ? !body.has("set") : changes != nil else {
            throw Problem.invalid("Give either an object 'set', or 'remove'")
        }
        let place = site.map { " for site \(Problem.quoted($0))" } ?? ""
        call.note?.set(description: "\(removes ? "remove" : "set") alarm channel \(Problem.quoted(name))\(place)")
        let keeper = try SettingsRoutes.keeper(of: call)
        let current = try await SettingsRoutes.current(keeper)
        let entry = current.entry(AlarmDocument.setting, site: site)
        // A site's value replaces the cluster's, so a first channel there would turn all others off.
        guard site == nil || entry != nil else {
            throw Problem(
                status: 409,
                title: "INVALID_STATE",
                detail: "That site has no setting 'alarms' of its own. Omit 'site'"
            )
        }
        var document = try AlarmDocument(entry, call)
        if let changes {
            try document.change(name, by: changes, kinds: keeper.alarmKinds)
        } else {
            try document.remove(name)
        }
        let change = try SettingsChange(AlarmDocument.setting, to: document.text, site: site, call, keeper.local.layers)
        let notes = try await SettingsRoutes.apply(change, to: current, call, isTrial: false)
        return try await SettingsRoutes.overview(call, notes)
    }
}
