import Authentication
import Basics
import HTTPAPI
import Identity
import StateMachine

/// How a caller has authenticated.
enum Proof: Sendable {
    /// With the hash that it was checked against.
    case password(username: String, hash: [UInt8])
    case token(TokenRecord)
    /// A `token` or `signOn` that is good only for some operations.
    indirect case scoped(Proof, TokenScope)
    case provider(ProviderClaims)
    /// A password that the directory has accepted. It is kept to ask again while the request is open.
    case directory(ProviderClaims, DirectoryLogin.Credentials)
    /// A session from single sign-on or the directory. It outlasts the token that its claims came from.
    case signOn(TokenRecord, ProviderClaims)
    /// The node's own runner.
    case runner

    /// Of a user that the cluster keeps itself.
    var username: String? {
        switch self {
        case .password(let username, _): username
        case .token(let record): record.username
        case .scoped(let proof, _): proof.username
        case .provider, .directory, .signOn, .runner: nil
        }
    }

    var claims: ProviderClaims? {
        switch self {
        case .provider(let claims), .directory(let claims, _), .signOn(_, let claims): claims
        case .scoped(let proof, _): proof.claims
        case .password, .token, .runner: nil
        }
    }

    /// Of a browser.
    var session: TokenRecord? {
        switch self {
        case .token(let record), .signOn(let record, _): record.isSession ? record : nil
        case .password, .provider, .directory, .runner, .scoped: nil
        }
    }

    /// The same for proofs that give the same permissions.
    var cacheName: String {
        switch self {
        case .provider(let claims), .directory(let claims, _): ":" + claims.digest
        case .signOn(let record, let claims): "::" + record.tokenID + claims.digest
        case .scoped(let proof, _): proof.cacheName
        case .password, .token, .runner: self.username ?? ""
        }
    }

    func holds(in registry: IdentityRegistry, at now: GroupTime) -> Bool {
        switch self {
        case .password(let username, let hash): registry[EntityID(.user, username)]?.passwordHash == hash
        case .token(let record), .signOn(let record, _):
            registry.token(record.tokenID)?.key == record.key && !record.hasExpired(at: now)
        case .scoped(let proof, let scope):
            proof.holds(in: registry, at: now)
                && (scope.parentID.map { registry.token($0)?.hasExpired(at: now) == false } ?? true)
        case .provider(let claims): claims.isValid(at: Double(now.rawValue) / 1_000)
        case .directory, .runner: true
        }
    }
}

extension ProviderClaims {
    var subject: String { "\(self.isClient ? "client" : self.realm):\(self.name)" }
}

extension IdentityRegistry {
    /// The client, groups and mapping rules that claims amount to.
    func roots(of claims: ProviderClaims) -> [EntityID] {
        var roots = (claims.isClient ? [EntityID(.client, claims.name)] : [])
        roots += claims.groups.map { EntityID(.group, $0) }
        // A directory's group is the same in any case, unless a group here is spelt exactly so.
        let unmatched = Set(roots.filter { claims.isOfDirectory && self[$0] == nil }.map { $0.name.lowercased() })
        for row in self.entities {
            if let name = row.claimName, let value = row.claimValue {
                if claims.has(name, value) { roots.append(row.entity) }
            } else if row.entity.kind == .group, unmatched.contains(row.entity.name.lowercased()) {
                roots.append(row.entity)
            }
        }
        return roots
    }
}

/// A caller's permissions, derived from one registry.
struct Principal: Sendable {
    let access: Access
    /// What the needs of routes are checked against.
    let routeAccess: Access
    /// The caller's entity, or what their claims amount to.
    let roots: [EntityID]
    /// Those, and all that they are members of.
    let entities: [EntityID]
    let isClient: Bool
    let quotas: [(tenant: String, rate: Int64)]

    /// A provider's user is never the cluster's user of the same name: whoever can choose a name there would get that
    /// user's permissions.
    init(_ proof: Proof, _ registry: IdentityRegistry, hasTenants: Bool) {
        var subject = proof.username ?? ""
        var (roots, userName) = ([EntityID(.user, subject)], proof.username)
        let account = proof.username.flatMap { registry[EntityID(.user, $0)] }
        var key = account?.accountKey
        var person = Person()
        var origins: [EntityID]?
        person.id = account?.personID
        person.terms = account?.namedSince.map { [NameTerm(subject, start: $0)] } ?? []
        if let claims = proof.claims {
            let row = claims.stableID.flatMap(registry.person)
            // A session or token may be older than a rename.
            let name = row.flatMap { $0.seenAt.rawValue > claims.seenAt ? $0.name : nil } ?? claims.name
            subject = claims.isClient ? claims.subject : "\(claims.realm):\(name)"
            userName = claims.isClient ? nil : name
            roots = registry.roots(of: claims)
            key = row?.key
            if !claims.isClient { person = registry.person(named: name, row, ignoresCase: claims.ignoresCase) }
            person.groupsIgnoreCase = claims.isOfDirectory
            if !claims.isOfDirectory { origins = roots.filter { $0.kind == .client || registry[$0] != nil } }
        }
        let entities = registry.closure(of: roots)
        let access = registry.access(ofClosure: entities, subject: subject, userName: userName, hasTenants: hasTenants)
        self.access = access.with(roles: entities.filter { $0.kind == .role }.map(\.name))
            .with(accountKey: key, person: person, origins: origins)
        self.roots = roots
        self.routeAccess = access.with(grants: access.grantsWithFoldersApart)
        self.entities = entities
        self.isClient = userName == nil
        self.quotas = (access.isConfined ? access.tenants : []).compactMap { tenant in
            registry[EntityID(.tenant, tenant)]?.quota?.requestsPerSecond.map { (tenant, $0) }
        }
    }
}

extension Principal {
    /// The node's own runner: it does built-in jobs in every tenant, and reads nothing but objects.
    init(runnerOf registry: IdentityRegistry, jobTypes: [String], hasTenants: Bool) {
        let all = [Access.everything]
        let tenants = registry.entities.map(\.entity).filter { $0.kind == .tenant }.map(\.name)
        self.access = Access(
            subject: "node:runner",
            grants: [
                .work: jobTypes, .publish: all, .createInstance: all, .useConnection: all, .createObject: all,
                .readObject: all, .deleteObject: all,
            ],
            tenants: hasTenants ? tenants : [defaultTenantID],
            isConfined: hasTenants
        )
        self.roots = []
        (self.routeAccess, self.entities, self.isClient, self.quotas) = (self.access, [], true, [])
    }
}

/// A caller, with how they have logged in.
final class Login: Caller {
    let proof: Proof
    let principal: Principal
    private let gate: Gatekeeper

    init(proof: Proof, principal: Principal, gate: Gatekeeper) {
        self.proof = proof
        self.principal = principal
        self.gate = gate
    }

    var access: Access { self.principal.access }

    func isStillAdmitted() async -> Bool { await self.gate.stillAdmits(self) }
}
