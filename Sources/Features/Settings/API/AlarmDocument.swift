import Alarms
import AlarmsFeature
import Authentication
import HTTPAPI
import JSON
import Node

/// The setting `alarms`, opened to show its channels or to edit one. All else in it stays as it is.
struct AlarmDocument {
    static let setting = "alarms"
    /// Everything else may be a credential, also the path of a URL.
    private static let shownNames = [
        "name", "type", "from", "to", "tls", "user", "caFile", "minimumSeverity", "match", "repeatSeconds",
        "timeoutSeconds",
    ]

    private var object = JSONObject()

    /// - Parameter entry: nil if the setting has no value.
    init(_ entry: StoredSettings.Entry?, _ call: Call) throws {
        guard let entry else { return }
        guard let bytes = try call.secretBox().open(entry.values.last ?? "", context: entry.context),
            let stored = (try? JSONParser.parse(bytes))?.objectValue
        else {
            throw Problem(
                status: 409,
                title: "INVALID_STATE",
                detail: "This node cannot decrypt the setting 'alarms'. Give it that secrets key, or set it anew"
            )
        }
        object = stored
    }

    var text: String { String(decoding: JSONValue.object(object).serialized(), as: UTF8.self) }

    private var channels: [JSONObject] { object["channels"]?.arrayValue?.compactMap(\.objectValue) ?? [] }

    /// The channels of the cluster and of all sites, without their credentials.
    static func shownChannels(in stored: StoredSettings, kinds: AlarmKinds, _ call: Call) -> [JSONValue] {
        stored.entries.filter { $0.name == setting }.flatMap { entry -> [JSONValue] in
            // A node that lacks the key reports that as its problem.
            let channels = (try? AlarmDocument(entry, call))?.channels ?? []
            return channels.map { channel in
                var shown = JSONObject()
                for member in channel.members where shownNames.contains(member.key) {
                    shown.set(member.key, member.value)
                }
                if let site = entry.site { shown.set("site", .string(site)) }
                if let host = host(of: channel) { shown.set("host", .string(host)) }
                let patterns = channel["match"]?.arrayValue?.compactMap(\.stringValue) ?? []
                if let objection = patterns.lazy.compactMap(AlarmPattern(kinds).objection).first {
                    shown.set("problem", .string(objection))
                }
                return .object(shown)
            }
        }
    }

    /// Nil for a URL that may have a login in it.
    private static func host(of channel: JSONObject) -> String? {
        guard let url = channel["url"]?.stringValue, !url.contains("@") else { return nil }
        return url.split(whereSeparator: { "/?#".contains($0) }).dropFirst().first.map { String($0) }
    }

    mutating func remove(_ name: String) throws {
        let rest = channels.filter { $0["name"]?.stringValue != name }
        guard rest.count < channels.count else {
            throw Problem.notFound("The setting 'alarms' has no channel \(Problem.quoted(name))")
        }
        object.set("channels", .array(rest.map { .object($0) }))
    }

    /// Adds the channel if it is new.
    ///
    /// - Parameter changes: null removes a property.
    mutating func change(_ name: String, by changes: JSONObject, kinds: AlarmKinds) throws {
        var all = channels
        let place = all.firstIndex { $0["name"]?.stringValue == name } ?? all.count
        if place == all.count { all.append(JSONObject()) }
        let before = all[place]
        all[place].set("name", .string(name))
        for member in changes.members {
            if member.value == .null {
                _ = all[place].remove(member.key)
            } else {
                all[place].set(member.key, member.value)
            }
        }
        let after = all[place]
        guard after["name"]?.stringValue == name else {
            throw Problem.invalid("A channel cannot be renamed. Add another one, and remove this one")
        }
        guard after["type"]?.stringValue != "command" else {
            throw Problem.invalid(
                "A channel that runs a command cannot be set through the API. Give it to each node with --alarms"
            )
        }
        // Otherwise an edit could send the stored password to any server.
        guard before["url"] == after["url"] || before["password"] == nil || changes["password"] != nil else {
            throw Problem.invalid("The channel has a password. To change its URL, give the password again")
        }
        object.set("channels", .array(all.map { .object($0) }))
        do {
            _ = try AlarmSettings(parsing: Array(text.utf8))
        } catch {
            throw Problem.invalid("\(error)".replacing("channel \(place + 1)", with: "the channel"))
        }
        try Self.checkPatterns(in: text, of: name, kinds: kinds)
    }

    /// A node opens stored settings without this check, so that those of earlier releases stay in force.
    ///
    /// - Parameter channel: the only one to check, so that another's mistake does not block its change.
    static func checkPatterns(in text: String, of channel: String? = nil, kinds: AlarmKinds) throws {
        // The nodes report other mistakes when they try the setting.
        let routes = (try? AlarmSettings(parsing: Array(text.utf8)))?.policy.routes ?? []
        for route in routes where route.channel == channel ?? route.channel {
            if let objection = route.objection(among: kinds) { throw Problem.invalid(objection) }
        }
    }
}

extension SettingsKeeper {
    var alarmKinds: AlarmKinds { node.configuration.installation.alarmKinds }
}
