import Authentication
import Basics
import Gateway
import HTTPAPI
import Identity
import StateMachine
import Synchronization
import System

/// Keeps the records of the users of the directory and the identity provider up to date, and says whether the
/// directory still has one of them.
final class People: Sendable {
    enum Presence {
        case present(ProviderClaims)
        case gone
        /// The directory cannot be asked, and this node has no answer that still holds.
        case unknown
    }

    /// For how long a note that has failed is not tried again, so that an outage does not slow every request.
    private static let pause = Duration.seconds(10)
    private static let attemptLimit = 10_000

    private let identities: any IdentityGateway
    private let commands: any CommandGateway
    private let directory: DirectoryLogin?
    private let logger: Logger
    private let attempts = Mutex<[PersonRecord: (task: Task<Void, Never>, at: ContinuousClock.Instant)]>([:])

    init(identities: any IdentityGateway, commands: any CommandGateway, directory: DirectoryLogin?, logger: Logger) {
        self.identities = identities
        self.commands = commands
        self.directory = directory
        self.logger = logger
    }

    /// Records a person who is new or has changed. If that fails they are known by their name alone, which is refused
    /// only where it is somebody else's too.
    ///
    /// - Returns: the identities with that record.
    func record(_ claims: ProviderClaims, in registry: IdentityRegistry) async throws(Problem) -> IdentityRegistry {
        guard let id = claims.stableID else { return registry }
        var registry = await self.note(claims, in: registry)
        guard let row = registry.person(id) else {
            guard registry.people.contains(where: { $0.subject == claims.subject }) else { return registry }
            let detail = "Another person had this name, and the cluster cannot record the new one now. Try again"
            throw Problem(status: 503, title: "UNAVAILABLE", detail: detail)
        }
        // Whoever has a former name now gets its tasks, even before their first login.
        for name in row.formerNames where claims.isOfDirectory {
            guard let other = await self.directory?.standing(of: nil, named: name)?.claims, other.stableID != id
            else { continue }
            registry = await self.note(other, in: registry)
        }
        return registry
    }

    /// What holds now for a user of the directory. An outage removes nobody: the last answer stands.
    ///
    /// - Parameter fallback: for a node that has no answer.
    func presence(of stableID: String?, named name: String, fallback: ProviderClaims?) async -> Presence {
        guard let directory = self.directory else { return .unknown }
        let standing = await directory.standing(of: stableID, named: name)
        let row = stableID.flatMap(self.identities.lastKnown.person)
        if let standing, standing.claims == nil {
            if var row, !row.isGone, row.seenAt.rawValue < standing.seenAt {
                row.isGone = true
                row.seenAt = GroupTime(standing.seenAt)
                await self.submit(row)
            }
            return .gone
        }
        guard let claims = standing?.claims ?? fallback else { return row?.isGone == true ? .gone : .unknown }
        // What another node has seen before the outage must not be undone by it.
        if standing?.isCurrent != true, let row, row.seenAt.rawValue > claims.seenAt {
            if row.isGone { return .gone }
            guard Set(claims.groups).isSubset(of: row.groups) else { return .unknown }
        }
        return self.identities.lastKnown.hides(claims) ? .gone : .present(claims)
    }

    private func note(_ claims: ProviderClaims, in registry: IdentityRegistry) async -> IdentityRegistry {
        guard let id = claims.stableID else { return registry }
        var seen = PersonRecord()
        seen.stableID = id
        seen.realm = claims.realm
        seen.name = claims.name
        seen.displayName = claims.displayName
        seen.email = claims.email
        seen.groups = claims.groups
        seen.seenAt = GroupTime(claims.seenAt)
        if let known = registry.person(id), known.seenAt >= seen.seenAt || known.agrees(with: seen) { return registry }
        await self.submit(seen)
        return self.identities.lastKnown
    }

    /// Requests that bring the same news share one command.
    private func submit(_ seen: PersonRecord) async {
        var undated = seen
        undated.seenAt = 0
        let news = undated
        let task = self.attempts.withLock { attempts -> Task<Void, Never> in
            if let known = attempts[news], .now - known.at < Self.pause { return known.task }
            if attempts.count >= Self.attemptLimit { attempts = [:] }
            let task = Task { if await self.store(seen) { self.attempts.withLock { $0[news] = nil } } }
            attempts[news] = (task, .now)
            return task
        }
        await task.value
    }

    private func store(_ seen: PersonRecord) async -> Bool {
        let options = RequestOptions(timeout: .seconds(5))
        guard case .answered(let answer) = await self.commands.submit(Command(NotePerson(seen)), options: options)
        else { return false }
        if case .rejected(let rejection) = answer {
            self.logger.warning("cannot record a person", metadata: ["error": "\(rejection.reason)"])
            return false
        }
        _ = await self.identities.spread()
        return true
    }
}

extension IdentityRegistry {
    /// A local user with a password hides the directory's user of that name.
    func hides(_ claims: ProviderClaims) -> Bool { self[EntityID(.user, claims.name)]?.passwordHash.isEmpty == false }
}
