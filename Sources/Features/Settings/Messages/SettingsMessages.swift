package import HTTPAPI
import JSON

/// A request to set and unset settings.
package struct SettingsEdit: APIMessage {
    package var site: String?
    package var set: [SettingAssignment]?
    package var unset: [String]?

    package init() {}

    package mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.optional("site", &self.site, .name)
        visitor.optional("set", &self.set, .list(.message, limit: 200))
        visitor.optional("unset", &self.unset, .list(.text, limit: 200))
        visitor.describe("site", after: "unset")
    }
}

package struct SettingAssignment: APIMessage {
    package var name = ""
    package var value = ""

    package init() {}

    package init(_ name: String, to value: String) { (self.name, self.value) = (name, value) }

    package mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("name", &self.name, .text)
        visitor.field("value", &self.value, .text.lenient)
    }
}

/// What an administrator should know of a change that is not refused.
package struct SettingsNotes: APIMessage {
    package var warnings: [String] = []
    package var deletions: [String] = []

    package init() {}

    package mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("warnings", &self.warnings, .list(.text))
        visitor.field("deletions", &self.deletions, .list(.text))
    }
}

package struct SettingsOverview: APIMessage {
    /// These two are there after a change.
    package var warnings: [String]?
    package var deletions: [String]?
    package var items: [ListedSetting] = []
    var nodes: [SettingsNodeItem] = []
    var alarmChannels: [JSONValue] = []

    package init() {}

    package mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.optional("warnings", &self.warnings, .list(.text))
        visitor.optional("deletions", &self.deletions, .list(.text))
        visitor.field("items", &self.items, .list(.message))
        visitor.field("nodes", &self.nodes, .list(.message))
        visitor.field("alarmChannels", &self.alarmChannels, .list(.variables))
        visitor.describe("warnings", "deletions", after: "nodes")
    }
}

package struct ListedSetting: APIMessage {
    package var name = ""
    package var description = ""
    package var form = ""
    package var value: String?
    var sites: [SettingOfSite] = []
    package var nodes: [SettingInForce] = []
    package var values: [String] = []
    package var defaultValue: String?
    package var isFlag = false
    package var isRepeatable = false

    package init() {}

    package var takesFile: Bool { self.form != "value" }

    package mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("name", &self.name, .text)
        visitor.field("description", &self.description, .text)
        visitor.field("form", &self.form, .words(["value", "file", "secretFile"]))
        visitor.nullable("value", &self.value, .text)
        visitor.field("sites", &self.sites, .list(.message))
        visitor.field("nodes", &self.nodes, .list(.message))
        visitor.field("values", &self.values, .list(.text))
        visitor.nullable("default", &self.defaultValue, .text)
        visitor.field("isFlag", &self.isFlag, .boolean)
        visitor.field("isRepeatable", &self.isRepeatable, .boolean)
    }
}

struct SettingOfSite: APIMessage {
    var site = ""
    var value = ""
    var values: [String] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("site", &self.site, .text)
        visitor.field("value", &self.value, .text)
        visitor.field("values", &self.values, .list(.text))
    }
}

/// The value that a node uses.
package struct SettingInForce: APIMessage {
    package var nodeID: UInt64 = 0
    package var value: String?
    package var source = ""
    package var needsRestart = false

    package init() {}

    package mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("nodeId", &self.nodeID, .node)
        visitor.nullable("value", &self.value, .text)
        visitor.field("source", &self.source, .words(LayeredValue.Source.allCases.map(\.rawValue)))
        visitor.field("needsRestart", &self.needsRestart, .boolean)
    }
}

struct SettingsNodeItem: APIMessage {
    var nodeID: UInt64 = 0
    var site: String?
    var isReachable = false
    var problem: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("nodeId", &self.nodeID, .node)
        visitor.nullable("site", &self.site, .text)
        visitor.field("isReachable", &self.isReachable, .boolean)
        visitor.nullable("problem", &self.problem, .text)
        visitor.describe("problem", after: "site")
    }
}
