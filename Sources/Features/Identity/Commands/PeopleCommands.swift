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
            let answer = try await session.connection.send(request)
            try session.show(answer) {
                Self.lines(of: answer.read(as: ExplainedPerson.self)).map { TerminalText.sanitized($0) }
            }
        }
    }

    private static func lines(of person: ExplainedPerson) -> [String] {
        var lines = ["\(person.actorID) (\(person.source.lowercased()))"]
        let facts = [
            ("name", person.displayName), ("email", person.email), ("entry", person.entry), ("id", person.stableID),
        ]
        for case (let label, let text?) in facts { lines.append("\(label): \(text)") }
        let former = person.formerNames.joined(separator: "; ")
        if !former.isEmpty { lines.append("former names: \(former)") }
        lines += person.memberships.map { one in
            let kind = one.kind.lowercased().replacing("_", with: " ")
            return "\(kind) \(one.id), from \(one.causes.joined(separator: "; "))"
        }
        if !person.memberships.contains(where: { $0.kind == "ROLE" }) { lines.append("no roles") }
        return lines + [person.note].compactMap { $0 }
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
