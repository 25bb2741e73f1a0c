import Alarms
import AlarmsFeature
import Authentication
import JSON
import ProcessKit
import SettingsFeature

/// Finds the stored alarm channels with a pattern that this release refuses in new ones.
enum ChannelPatterns {
    static let change = DefaultChange(
        "alarm-pattern",
        "A channel's 'match' must name a kind, source or id of an alarm. These channels keep running, but fail a test.",
        remedy: "Correct the pattern. For an alarm that a process raises, write 'process:NAME'."
    )

    static func refused(in channel: JSONValue) -> [String] {
        let check = AlarmPattern(ServerProduct.current.installation().alarmKinds)
        return (channel["match"].arrayValue ?? []).compactMap(\.stringValue).filter { check.objection(to: $0) != nil }
    }

    /// The channels of the cluster's settings in a data folder, and of the file that the node's options name.
    ///
    /// - Returns: also whether all could be read.
    static func channels(in data: String, options: [String: [String]]) -> (found: [JSONValue], isComplete: Bool) {
        let entries = ((try? StoredSettings.load(from: data))?.entries ?? []).filter { $0.name == "alarms" }
        let box = options["secrets-key-file"]?.last.flatMap { Files.text($0) }.flatMap { SecretBox(keys: $0) }
        var documents = entries.map { box?.open($0.values.last ?? "", context: $0.context) }
        if let file = options["alarms"]?.last, !entries.contains(where: { $0.values.last == file }) {
            documents.append(Files.contents(file))
        }
        let parsed = documents.map { $0.flatMap { try? JSONParser.parse($0) } }
        return (parsed.flatMap { $0?["channels"].arrayValue ?? [] }, !parsed.contains { $0 == nil })
    }
}
