import CommandLineClient
import CommandParsing
import JSON

struct ExplainUserCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "explain",
        abstract: "Show a user's groups, roles and tenants, and where each comes from.",
        discussion: """
            It asks the directory now, and says why a name cannot log in. A user of the identity provider must have \
            logged in before. It needs an administrator.

            Examples:
              thalweg users explain mia
              thalweg users explain oidc:grace@example.com
            """
    )

    @Argument(help: "The name as at a login, or with ldap: or oidc: before it.")
    var name: String

    @OptionGroup var common: CommonOptions

    func run() async throws {
        let request = APIRequest(.get, "people", self.name, root: APIRequest.ownRoot, about: "user \(self.name)")
        try await self.common.perform { session in
            let person = try await session.connection.send(request)
            try session.show(person) { Self.lines(of: person).map { TerminalText.sanitized($0) } }
        }
    }

    private static func lines(of person: JSONValue) -> [String] {
        func list(_ name: String, of value: JSONValue) -> String {
            (value.member(name)?.arrayValue ?? []).compactMap(\.stringValue).joined(separator: "; ")
        }
        var lines = ["\(person.text("actorId")) (\(person.text("source").lowercased()))"]
        for (label, field) in [("name", "displayName"), ("email", "email"), ("entry", "entry"), ("id", "stableId")] {
            if let text = person.member(field)?.stringValue { lines.append("\(label): \(text)") }
        }
        let former = list("formerNames", of: person)
        if !former.isEmpty { lines.append("former names: \(former)") }
        let memberships = person.member("memberships")?.arrayValue ?? []
        lines += memberships.map { one in
            let kind = one.text("kind").lowercased().replacing("_", with: " ")
            return "\(kind) \(one.text("id")), from \(list("from", of: one))"
        }
        if !memberships.contains(where: { $0.text("kind") == "ROLE" }) { lines.append("no roles") }
        return lines + [person.member("note")?.stringValue].compactMap { $0 }
    }
}

struct ForgetUserCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "forget",
        abstract: "Forget a user of the directory or the identity provider.",
        discussion: """
            It ends the user's sessions and links, and holds their subscriptions and event triggers until they get a \
            new owner. It does not keep the user from logging in again, as a new person.

            Example:
              thalweg users forget oidc:grace@example.com
            """
    )

    @Argument(help: "The name, with ldap: or oidc: before it.")
    var name: String

    @OptionGroup var common: CommonOptions

    func run() async throws {
        let request = APIRequest(.delete, "people", self.name, root: APIRequest.ownRoot, about: "user \(self.name)")
        try await self.common.perform { try await $0.change(request, saying: "forgot \(self.name)") }
    }
}
