package import ClusterAdminFeature
import CommandLineClient
import JSON

extension UpgradeTopic {
    /// Schedules and triggers.
    package static var schedules: UpgradeTopic {
        UpgradeTopic(
            "schedule",
            query: "SELECT tenantId, name, json_object('definition', json(definition)) FROM schedule",
            search: SearchRequest(
                collection: "/schedules",
                subject: "schedules",
                sortField: "name",
                root: APIRequest.ownRoot
            ),
            nameField: "name",
            findings: { findings(ofSchedule: $1) }
        )
    }

    private static func findings(ofSchedule content: [UInt8]) -> [Finding] {
        guard let definition = (try? JSONParser.parse(content))?.member("definition") else { return [] }
        var found: [Finding] = (definition.member("variables")?.objectValue?.keys ?? []).map { (unknownVariables, $0) }
        if definition.member("file")?.text("pattern").contains(where: \.isLetter) == true {
            found.append((patternCase, ""))
        }
        if let publish = definition.member("publish"), publish.member("timeToLive") == nil {
            found.append((untakenMessages, ""))
        }
        if definition.member("event")?.member("filter") != nil { found.append((failedFilter, "")) }
        return found + findings(ofSource: definition) + findings(ofArrivals: definition)
    }

    private static func findings(ofSource definition: JSONValue) -> [Finding] {
        let plugin = definition.member("plugin")
        let trigger = plugin?.text("trigger") ?? ""
        let isBroker = ["kafka.messages", "mqtt.messages", "rabbitmq.messages"].contains(trigger)
        let hasSendersIDs =
            trigger == "rabbitmq.messages" && plugin?.member("with")?.member("idFrom") == nil
            || definition.member("webhook") != nil || definition.member("message") != nil
        let isOrdered = (isBroker || definition.member("database") != nil) && definition.member("overlap") == nil
        let changes = [(isBroker, brokerPlugins), (hasSendersIDs, reusedIDs), (isOrdered, messageOrder)]
        return changes.filter(\.0).map { ($0.1, "") }
    }

    private static let brokerPlugins = DefaultChange(
        "broker-plugins",
        "The installed plug-in of a broker stays as it is, without this release's fixes.",
        remedy: "After the upgrade, run 'thalweg plugins install' and 'enable' for it again."
    )

    private static let reusedIDs = DefaultChange(
        "trigger-reused-id",
        "A message or webhook with a known id starts a run if its content differs.",
        remedy: "If retries differ, set 'idFrom: properties.messageId', or for a webhook 'deduplicateBy: id'."
    )

    private static let messageOrder = DefaultChange(
        "trigger-message-order",
        "The runs of one message key, MQTT topic or watched table wait for each other, also at an incident.",
        remedy: "Set 'overlap: allow' if their order does not matter."
    )

    private static func findings(ofArrivals definition: JSONValue) -> [Finding] {
        var found: [Finding] = []
        let isTimed = ["cron", "every", "at"].contains { definition.member($0) != nil }
        let isUnset = { (name: String) in definition.member(name) == nil }
        if isTimed, definition.text("timeZone") != "UTC" { found.append((zone, "")) }
        if isTimed, isUnset("overlap") || isUnset("misfire") && isUnset("catchUpWithin") { found.append((times, "")) }
        if isUnset("overlap"), !["file", "object", "message"].allSatisfy(isUnset) { found.append((order, "")) }
        if let file = definition.member("file"), file.text("deduplicateBy") != "content" {
            found.append((olderFile, ""))
        } else if definition.member("object")?.text("deduplicateBy") == "nameAndContent" {
            found.append((olderFile, ""))
        }
        return found
    }

    private static let zone = DefaultChange(
        "schedule-zone",
        "A bundle without a 'timeZone' takes its schedule's, and 'schedule.scheduledAt' has that offset.",
        remedy: "Remove code that corrects the day, or give the bundle 'timeZone: UTC'."
    )

    private static let times = DefaultChange(
        "schedule-times",
        "Overlapping times queue, the latest missed time runs however late, and earlier ones become dead letters.",
        remedy: "To leave them out, set 'overlap: skip' and 'misfire: last'."
    )

    private static let order = DefaultChange(
        "trigger-order",
        "Deliveries of one name or correlation key run one after the other.",
        remedy: "To run them side by side, set 'overlap: allow'."
    )

    private static let olderFile = DefaultChange(
        "trigger-older-file",
        "A file is a duplicate only of the latest of its name, so an older one that is sent again runs.",
        remedy: "To skip it, set 'deduplicateBy: content'."
    )

    private static let unknownVariables = DefaultChange(
        "schedule-variables",
        "No run of a schedule starts if one of its variables is not among the 'inputs' of its bundle.",
        remedy: "Declare the listed variables in the bundle, or remove them from the schedule."
    )

    private static let untakenMessages = DefaultChange(
        "trigger-message-untaken",
        "A published message that no instance takes within an hour becomes a dead letter.",
        remedy: "Set 'publish.timeToLive' if such messages may expire."
    )

    private static let failedFilter = DefaultChange(
        "trigger-filter-fails",
        "An event on which the filter fails, as by comparing a text with a number, becomes a dead letter.",
        remedy: "Make the filter handle all values that events have."
    )

    private static let patternCase = DefaultChange(
        "trigger-pattern-case",
        "A trigger's pattern ignores case, so '*.csv' also takes a waiting MAY.CSV.",
        remedy: "Move away the files that must not be taken."
    )
}
