import HTTPAPI
import Plugins

struct PluginPollRequest: APIMessage {
    var runner = ""
    var token = ""
    var after: String?
    var states: [ReportedPluginState]?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("runner", &self.runner, .name)
        visitor.defaulted("token", &self.token, .name)
        visitor.optional("after", &self.after, .name)
        visitor.optional("states", &self.states, .list(.message, limit: InstallPlugin.packageLimit))
    }
}

struct ReportedPluginState: APIMessage {
    var digest = ""
    var state = ""
    var reason: String?
    var isSandboxed = false

    mutating func fields(_ visitor: inout MessageVisitor) {
        let state = MemberForm<String>.words(PluginOnRunner.states).checked { body, name in
            guard let word = try body.word(name, of: PluginOnRunner.states) else {
                throw Problem.invalid("'\(name)' is required")
            }
            return word
        }
        visitor.field("digest", &self.digest, .name)
        visitor.field("state", &self.state, state)
        visitor.optional("reason", &self.reason, .text)
        visitor.field("sandboxed", &self.isSandboxed, .boolean.lenient)
    }
}

struct PluginPollAnswer: APIMessage {
    var items: [PluginToRun] = []
    var revision = ""
    var ignored: [String] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("items", &self.items, .list(.message))
        visitor.field("revision", &self.revision, .text)
        visitor.field("ignored", &self.ignored, .list(.text))
    }
}

struct PluginToRun: APIMessage {
    var id = ""
    var digest = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("id", &self.id, .text)
        visitor.field("digest", &self.digest, .text)
    }
}
