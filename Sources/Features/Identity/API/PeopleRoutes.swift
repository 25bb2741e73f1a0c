import Authentication
import Basics
import HTTPAPI
import Identity
import StateMachine

/// What the cluster knows of one person, however they log in.
enum PeopleRoutes {
    private static let path = "/thalweg/v1/people/{name}"

    static let routes: [Route] = [
        Route(
            .GET,
            path,
            "Get a person's groups, roles and tenants, and where each comes from",
            needs: .administrator,
            audit: .user,
            gives: ExplainedPerson.shape,
            note: "The name is as at a login, or begins with `ldap:` or `oidc:`. The directory is asked now",
            handler: explain
        ),
        Route(
            .DELETE,
            path,
            "Forget a user of the directory or the identity provider",
            needs: .administrator,
            audit: .user,
            note: "The name begins with `ldap:` or `oidc:`. Of several people with it, the earliest is forgotten"
        ) { call in
            let subject = call.segments.last ?? ""
            let people = try await call.identityRegistry().people.filter { !$0.stableID.isEmpty }
            guard let row = people.first(where: { $0.subject == subject }) else {
                let similar = people.first {
                    [$0.name, $0.subject].map { $0.lowercased() }.contains(subject.lowercased())
                }
                let advice =
                    similar.map { "Did you mean \(Problem.quoted($0.subject))?" }
                    ?? "They have never logged in, or are forgotten already. Write a name like 'ldap:mia'"
                throw Problem.notFound("Nobody is known as \(Problem.quoted(subject)). \(advice)")
            }
            return try await call.change(identities: Command(ForgetPerson(row.key)))
        },
    ]

    @Sendable
    private static func explain(_ call: Call) async throws -> Response {
        let typed = call.segments.last ?? ""
        let registry = try await call.identityRegistry()
        let local = registry[EntityID(.user, typed)]
        let directory = call.gatekeeper?.settings.directory
        var refusal: String?
        if let directory, local?.passwordHash.isEmpty != false, !typed.hasPrefix("oidc:") {
            let (outcome, user) = await directory.explain(String(typed.trimmingPrefix(DirectoryLogin.realm + ":")))
            switch outcome {
            case .right(let claims): return .message(Explanation(claims, user, registry).message)
            case .wrong(let reason, _): refusal = reason
            case .unavailable(let reason) where local == nil:
                throw Problem(status: 503, title: "UNAVAILABLE", detail: "The directory cannot be used: \(reason)")
            case .unavailable, .throttled: break
            }
        }
        if let local { return .message(Explanation(local, registry).message) }
        let known = registry.present.last { $0.realm != DirectoryLogin.realm && [$0.name, $0.subject].contains(typed) }
        guard let known else {
            let more = refusal.map { ". The directory refuses the name: \($0)" } ?? ""
            throw Problem.notFound("No local user is named \(Problem.quoted(typed)), and no provider's user\(more)")
        }
        let sessions = registry.tokens.filter { $0.username == known.subject }.compactMap(\.claims)
        let claims = sessions.compactMap { call.gatekeeper?.settings.signOn?.claims(ofSession: $0) }
        return .message(Explanation(known, claims.last { $0.stableID == known.stableID }, registry).message)
    }
}

/// A person's memberships, each with its causes.
private struct Explanation {
    private let registry: IdentityRegistry
    private var person: ExplainedPerson
    private var roots: [EntityID] = []
    private var causes: [EntityID: [String]] = [:]

    init(_ user: EntityRecord, _ registry: IdentityRegistry) {
        self.registry = registry
        self.person = ExplainedPerson(username: user.entity.name, actorID: user.entity.name, source: "LOCAL")
        self.person.displayName = user.title
        self.person.email = user.email
        if user.passwordHash.isEmpty { self.person.note = "This user has no password, and logs in with tokens." }
        self.roots = [user.entity]
    }

    init(_ claims: ProviderClaims, _ user: DirectoryUser?, _ registry: IdentityRegistry) {
        self.registry = registry
        self.person = ExplainedPerson(username: claims.name, actorID: claims.subject, source: "DIRECTORY")
        self.person.displayName = claims.displayName
        self.person.email = claims.email
        self.person.stableID = claims.stableID
        self.person.entry = user?.entry
        if registry.hides(claims) { self.person.note = "A local user has this name, so this one cannot log in." }
        self.person.formerNames = claims.stableID.flatMap(registry.person)?.formerNames ?? []
        self.roots = registry.roots(of: claims)
        for root in self.roots where root.kind == .group {
            self.causes[root] = (user?.groups ?? []).filter { $0.name.lowercased() == root.name.lowercased() }
                .map { group in group.entry + (group.through.map { " (through \($0))" } ?? "") }
        }
    }

    /// - Parameter claims: of their newest session.
    init(_ row: PersonRecord, _ claims: ProviderClaims?, _ registry: IdentityRegistry) {
        self.registry = registry
        self.person = ExplainedPerson(username: row.name, actorID: row.subject, source: "PROVIDER")
        self.person.stableID = row.stableID
        self.person.displayName = row.displayName
        self.person.email = row.email
        self.person.note =
            claims == nil
            ? "These are the groups of the last token. Mapping rules are shown only during a console session."
            : "These are the claims of the newest console session."
        self.person.formerNames = row.formerNames
        self.roots = claims.map(registry.roots) ?? row.groups.map { EntityID(.group, $0) }
        for root in self.roots where root.kind == .group { self.causes[root] = ["the provider's claim of groups"] }
    }

    var message: ExplainedPerson {
        var person = self.person
        person.memberships = self.memberships
        return person
    }

    private var memberships: [ExplainedMembership] {
        let all = self.registry.closure(of: self.roots)
        var causes = self.causes
        for id in all {
            if let rule = self.registry[id], let name = rule.claimName, let value = rule.claimValue {
                causes[id, default: []].append("the claim '\(name)' has '\(value)'")
            }
            for row in self.registry.memberships(of: id) { causes[row.container, default: []].append("\(id)") }
        }
        let sorted = all.filter { $0.kind != .user }.sorted {
            ($0.kind.rawValue, $0.name) < ($1.kind.rawValue, $1.name)
        }
        return sorted.map { ExplainedMembership(kind: $0.kind.word, id: $0.name, causes: causes[$0] ?? []) }
    }
}
