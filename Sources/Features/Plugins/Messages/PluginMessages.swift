import HTTPAPI
import JSON

/// One package.
struct ListedPlugin: APIMessage {
    private static let states = ["installed", "enabled", "running", "failed", "draining", "disabled", "rejected"]

    var id = ""
    var version = ""
    var digest = ""
    var isEnabled = false
    var state = ""
    var reason: String?
    var publisher: String?
    var installedAt = ""
    var manifest: JSONValue?
    var runners: [PluginOnRunner] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("id", &self.id, .text)
        visitor.field("version", &self.version, .text)
        visitor.field("digest", &self.digest, .text)
        visitor.field("enabled", &self.isEnabled, .boolean)
        visitor.field("state", &self.state, .words(Self.states))
        visitor.nullable("reason", &self.reason, .text)
        visitor.nullable("publisher", &self.publisher, .text)
        visitor.field("installedAt", &self.installedAt, .dateText)
        visitor.nullable("manifest", &self.manifest, .variables)
        visitor.field("runners", &self.runners, .list(.message))
        visitor.describe("state", after: "installedAt")
    }
}

struct PluginOnRunner: APIMessage {
    static let states = ["starting", "running", "draining", "failed", "declined"]

    var runner = ""
    var state = ""
    var reason: String?
    var isSandboxed = false

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("runner", &self.runner, .text)
        visitor.field("state", &self.state, .words(Self.states))
        visitor.nullable("reason", &self.reason, .text)
        visitor.field("sandboxed", &self.isSandboxed, .boolean)
    }
}

struct PluginChoice: APIMessage {
    var version: String?
    var digest: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.optional("version", &self.version, .name)
        visitor.optional("digest", &self.digest, .name)
    }
}

struct PluginPageContent: APIMessage {
    var name = ""
    var title = ""
    var path = ""
    var digest = ""
    var operations = JSONValue.null
    var files = JSONValue.null

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("name", &self.name, .text)
        visitor.field("title", &self.title, .text)
        visitor.field("path", &self.path, .text)
        visitor.field("digest", &self.digest, .text)
        visitor.field("operations", &self.operations, .json(.list(.text)))
        visitor.field("files", &self.files, .variables)
    }
}
