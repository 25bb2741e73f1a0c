import CommandLineClient
import JSON
import JobLimitsFeature
import ProcessEngine
import Schedules
import Subscriptions

/// Something of a tenant that is no deployed file, in a project or on the server.
struct Setting {
    let kind: SettingKind
    let name: String
    /// Without defaults, so that equal settings have equivalent definitions.
    var definition: JSONValue
    /// The server's item; null for that of a project.
    var item = JSONValue.null
    /// About how it is written.
    var warnings: [String] = []

    var id: ItemID { ItemID(kind, name) }
    /// Tells it from one of the same name that was deleted before. Empty if the server keeps nothing of the kind.
    var identity: String { item.text(kind == .subscription ? "creationDate" : kind.rawValue + "Key") }
}

/// The kinds of settings, in the order in which they are applied.
enum SettingKind: String, CaseIterable {
    case variable, connection
    case connectionLimit = "connection limit"
    case jobTypeLimit = "job type limit"
    case collection, calendar, subscription, schedule

    static let sections = allCases.filter { $0 != .connectionLimit }.map(\.section)
    /// Those that can need something else. Any login may search them.
    static let referring: [SettingKind] = [.variable, .connection, .collection, .schedule]
    private static let limitKeys = ["concurrency", "rate"]
    private static let connectionKeys = ["type", "settings", "secrets", "processes"]

    /// The key at the top of a file.
    var section: String {
        self == .connectionLimit ? "connections" : self == .jobTypeLimit ? "jobTypes" : rawValue + "s"
    }

    /// Whether it may refer to a deployed process or type.
    var needsResources: Bool { [.collection, .calendar, .subscription, .schedule].contains(self) }

    /// Checks an entry of the kind's section.
    ///
    /// - Returns: nil if the entry says nothing about this kind.
    func definition(_ entry: YAMLValue, named name: String) throws -> JSONValue? {
        var fields = JSONFields()
        switch self {
        case .variable: return entry.json
        case .calendar, .schedule: return try timetable(entry, named: name)
        case .subscription: return try Self.subscription(entry)
        case .connection:
            try entry.allow(Self.connectionKeys + Self.limitKeys)
            guard
                Self.connectionKeys.contains(where: { entry[$0] != nil })
                    || entry["rate"] ?? entry["concurrency"] == nil
            else { return nil }
            if let secrets = entry["secrets"], secrets.json.isObject {
                throw secrets.error("must list names only, like [token]. Secrets do not belong in a project's files")
            }
            var settings = JSONFields()
            for (key, value) in try entry["settings"]?.entries() ?? [] { settings[key] = .string(try value.text()) }
            fields["type"] = .string(try entry["type"]?.text() ?? "http")
            fields["settings"] = settings.isEmpty ? nil : settings.value
            fields["secrets"] = Self.list(try entry["secrets"]?.texts().sorted())
            fields["processes"] = Self.list(try entry["processes"]?.texts())
        case .connectionLimit, .jobTypeLimit:
            if self == .jobTypeLimit { try entry.allow(Self.limitKeys) }
            fields["concurrency"] = try entry["concurrency"].map { .integer(try $0.integer(in: 1...1_000_000)) }
            fields["rate"] = try entry["rate"].map { given in
                guard let rate = JobRate(try given.text()) else { throw given.error(JobRate.requirement) }
                return .string(rate.description)
            }
            guard !fields.isEmpty || self == .connectionLimit else {
                throw entry.error("needs a 'concurrency' or 'rate'")
            }
            if fields.isEmpty { return nil }
        case .collection:
            try entry.allow(["indexes", "keepVersions", "timeToLive", "type"])
            fields["indexes"] = Self.list(try entry["indexes"]?.texts())
            fields["keepVersions"] = try Self.number(entry["keepVersions"], unless: 10)
            fields["timeToLive"] = try entry["timeToLive"].map { .int(try $0.json.int64Value ?? $0.duration()) }
            fields["type"] = try entry["type"].map { .string(try $0.text()) }
        }
        return fields.value
    }

    /// The checks that apply only to what people write.
    ///
    /// - Returns: warnings.
    func review(_ entry: YAMLValue, named name: String) throws -> [String] {
        switch self {
        case .variable where !name.contains(/^[a-zA-Z0-9_~@.+-]{1,256}$/):
            throw entry.error("needs a name of 1 to 256 letters, digits or '_~@.+-'")
        case .connectionLimit where !JobConnections.isName(name):
            throw entry.error("needs a name of 1 to 64 letters, digits, '.', '-' and '_'")
        case .jobTypeLimit where !(1...256).contains(name.utf8.count):
            throw entry.error("needs a name of 1 to 256 bytes")
        case .collection:
            guard let given = entry["timeToLive"], let number = given.json.int64Value else { return [] }
            let meaning = "has no unit, so it means \(number) milliseconds"
            guard number >= 1_000 else { throw given.error("\(meaning). Add the unit, as in \(number)d or \(number)s") }
            let advice = Self.withUnit(number).map { ". Write \($0) if you mean that" } ?? ""
            return ["warning: " + given.error(meaning + advice).message + "."]
        default: return []
        }
    }

    /// Nil if a file could not state it so.
    static func withUnit(_ milliseconds: Int64) -> String? {
        let duration = DurationArgument(milliseconds: milliseconds)
        let day = Int64(86_400_000)
        let days = milliseconds.isMultiple(of: day) ? "\(milliseconds / day)d" : nil
        return duration.milliseconds == milliseconds ? duration.description : days
    }

    /// The definition of an item that the server has listed.
    func definition(ofItem item: JSONValue) throws -> JSONValue {
        func pick(_ keys: [String], of value: JSONValue) -> JSONObject {
            var object = JSONObject()
            for key in keys { if let member = value.member(key) { object.set(key, member) } }
            return object
        }
        var picked: JSONObject
        switch self {
        case .variable: return try JSONParser.parse(Array(item.text("value").utf8))
        case .calendar, .schedule: return item.member("definition") ?? .null
        case .connection:
            picked = pick(Self.connectionKeys, of: item)
            picked.set("secrets", item.member("secretNames") ?? .array([]))
            // Without it, an export would get the server's zone in another cluster.
            if item.isDatabaseServer { picked.setDefaultZone(.string("UTC")) }
        case .connectionLimit, .jobTypeLimit: picked = pick(Self.limitKeys, of: item)
        case .collection: picked = pick(["indexes", "keepVersions", "timeToLive", "type"], of: item)
        case .subscription: picked = pick(["types", "source", "subject", "filter", "lagAlarm", "webhook"], of: item)
        }
        return try definition(YAMLValue(.object(picked), file: "the server's \(rawValue)"), named: "") ?? .null
    }

    private func timetable(_ entry: YAMLValue, named name: String) throws -> JSONValue {
        if let secret = entry["webhook"]?["secret"] {
            throw secret.error("does not belong in a project's files. Set it with 'thalweg schedules secret'")
        }
        do {
            let written = JSONValue.object(try entry.object()).serialized()
            guard self == .schedule else { return try JSONParser.parse(DefinitionCheck.calendar(written, named: name)) }
            try DefinitionCheck.schedule(written, named: name)
            return entry.json
        } catch let rejection as Rejection {
            throw entry.error("is invalid: \(rejection.reason)")
        }
    }

    private static func subscription(_ entry: YAMLValue) throws -> JSONValue {
        let (texts, standard) = (["source", "subject", "filter", "from", "owner"], SubscriptionSettings())
        try entry.allow(texts + ["types", "lagAlarm", "webhook"])
        var fields = JSONFields()
        fields["types"] = list(try entry["types"]?.texts())
        for key in texts { fields[key] = try entry[key].map { .string(try $0.text()) } }
        fields["lagAlarm"] = try duration(entry["lagAlarm"], unless: standard.lagAlarm)
        guard let given = entry["webhook"] else { return fields.value }
        try given.allow(["url", "concurrency", "maxAttempts", "retryDelay", "timeout", "headers", "onClientError"])
        guard let url = try given["url"]?.text() else { throw given.error("needs a 'url'") }
        var webhook = JSONFields(texts: ["url": url])
        webhook["concurrency"] = try number(given["concurrency"], unless: standard.concurrency)
        webhook["maxAttempts"] = try number(given["maxAttempts"], unless: standard.maxAttempts)
        webhook["retryDelay"] = try duration(given["retryDelay"], unless: standard.retryDelay)
        webhook["timeout"] = try duration(given["timeout"], unless: standard.timeout)
        var headers = JSONFields()
        for (name, value) in try given["headers"]?.entries() ?? [] { headers[name] = .string(try value.text()) }
        webhook["headers"] = headers.isEmpty ? nil : headers.value
        let action = try given["onClientError"]?.text() ?? "RETRY"
        webhook["onClientError"] = action == "RETRY" ? nil : .string(action)
        fields["webhook"] = webhook.value
        return fields.value
    }

    private static func list(_ texts: [String]?) -> JSONValue? {
        texts.flatMap { $0.isEmpty ? nil : .array($0.map { .string($0) }) }
    }

    private static func number(_ value: YAMLValue?, unless standard: Int64) throws -> JSONValue? {
        try value?.integer(in: 1...1_000_000).nonStandard(standard).map { .int($0) }
    }

    private static func duration(_ value: YAMLValue?, unless standard: Int64) throws -> JSONValue? {
        try value?.duration().nonStandard(standard).map { .string(DurationArgument(milliseconds: $0).description) }
    }
}

extension BinaryInteger {
    fileprivate func nonStandard(_ standard: Int64) -> Int64? { self == standard ? nil : Int64(self) }
}

extension JSONValue {
    /// For the definition of a connection.
    var isDatabaseServer: Bool { ["postgres", "odbc"].contains(text("type")) }
}

extension JSONObject {
    /// Gives the definition of a connection a zone, unless it has one.
    mutating func setDefaultZone(_ zone: JSONValue?) {
        guard let zone, var settings = self["settings"]?.objectValue, settings["timeZone"] == nil else { return }
        settings.set("timeZone", zone)
        set("settings", .object(settings))
    }
}
