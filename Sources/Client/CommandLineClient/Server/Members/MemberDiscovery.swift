import JSON
import OutboundHTTP
import Synchronization
import System

/// Learns a cluster's members from the node that a connection uses, and hands them to its rotation.
final class MemberDiscovery: Sendable {
    private static let refresh: Duration = .seconds(30)
    /// After an attempt that has failed, or has left some addresses unknown.
    private static let retry: Duration = .seconds(2)
    /// After the credentials were refused. Each refusal is logged, and may count as a failed login.
    private static let afterRefusal: Duration = .seconds(3_600)
    private static let request = APIRequest(
        method: .get,
        root: APIRequest.ownRoot,
        path: "/cluster/addresses",
        timeout: NodeWatch.patience,
        isForAllTenants: true,
        subject: "the cluster's addresses"
    )

    private struct State {
        var list: MemberList?
        var hasLearnt = false
        /// Whether the last response suggests that the credentials are good; nil before the first. Asking with wrong
        /// ones would add to the failed logins.
        var isWelcome: Bool?
    }

    private let servers: ServerRotation
    private let watch: NodeWatch
    private let file: MemberFile?
    private let hasCredentials: Bool
    private let state = Mutex(State())

    init(_ servers: ServerRotation, watch: NodeWatch, settings: ConnectionSettings) {
        self.servers = servers
        self.watch = watch
        self.file = settings.learnsMembers ? settings.memberFile : nil
        self.hasCredentials = settings.credentials != .none
        if let list = self.file?.load(for: servers.given) { self.use(list) }
    }

    var members: [ClusterMember] {
        self.state.withLock { $0.list }?.usable(beside: self.servers.given, hasCredentials: self.hasCredentials) ?? []
    }

    func note(_ status: Int, to request: APIRequest) {
        // A change or a deletion may have been that of the client's own password or token. Setup needs no login.
        let keepsLogin =
            request.credentials == nil && (request.method == .get || request.method == .post)
            && request.path != "/setup/user"
        guard status == 401 || (200..<300).contains(status) else { return }
        self.state.withLock { $0.isWelcome = status != 401 && keepsLogin }
    }

    /// Keeps the members up to date, until its task is cancelled.
    func run(on connection: ServerConnection) async {
        var pause = Duration.milliseconds(200)
        await every(pause, sleepsFirst: true) {
            // A worker's first poll may stay open for long.
            guard self.state.withLock({ $0.isWelcome }) ?? self.watch.hasLongWait else { return }
            let soon = min(max(Self.retry, pause * 2), Self.refresh)
            do {
                pause = try await self.learn(on: connection) ? Self.refresh : soon
            } catch {
                let status = (error as? ClientFailure)?.status
                pause = status == 401 || status == 403 ? Self.afterRefusal : soon
            }
        }
    }

    /// For a command that has ended too soon to learn anything.
    func finish(on connection: ServerConnection) async {
        guard self.file != nil, self.state.withLock({ $0.isWelcome == true && !$0.hasLearnt }) else { return }
        _ = try? await self.learn(on: connection)
    }

    /// - Returns: whether the answer is complete.
    /// - Throws: if there is none, which changes nothing.
    func learn(on connection: ServerConnection) async throws -> Bool {
        let source = self.servers.current
        let response = try await connection.pinned(to: source).exchange(Self.request)
        // Other servers and earlier releases lack the route.
        guard response.status == 200 || response.status == 404 else {
            throw Problem(response).failure(for: Self.request)
        }
        var list = (try? response.document()).flatMap { MemberList($0, from: source) }
        let isWhole = list?.unknown.isEmpty ?? true
        let isDirect = await Self.isDirect(list)
        try Task.checkCancellation()
        if !isDirect { list = nil }
        let earlier = self.state.withLock { state in
            state.hasLearnt = true
            return state.list
        }
        // One member of an earlier release says nothing about the others.
        if list == nil, !self.servers.given.contains(source) { return isWhole }
        if let earlier { list?.complete(from: earlier) }
        self.use(list)
        if list?.document != earlier?.document { self.file?.save(list, for: self.servers.given) }
        return isWhole
    }

    private func use(_ list: MemberList?) {
        self.state.withLock { $0.list = list }
        let members = self.members
        if let list { self.watch.expect(members, of: list.clusterID) }
        self.servers.adopt(members)
    }

    private static func isDirect(_ list: MemberList?) async -> Bool {
        guard let list, let own = list.ownAddress else { return false }
        if list.isDirect(isSameHost: own.host == list.source.host) { return true }
        guard list.isDirect(isSameHost: true) else { return false }
        let rules = AddressRules(networks: nil, authorityFile: nil, from: .nodeOptions)
        let shared = try? await race {
            try await Set(rules.addresses(of: own.host)).intersection(rules.addresses(of: list.source.host))
        } against: {
            try await Task.sleep(for: .seconds(1))
            throw TransportProblem.timedOut
        }
        return shared?.isEmpty == false
    }
}
