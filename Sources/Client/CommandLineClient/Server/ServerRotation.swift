import Synchronization

/// The nodes that a client may talk to, in the order in which it tries them. It stays with one until that fails.
final class ServerRotation: Sendable {
    /// Those that the user has named.
    let given: [ServerAddress]
    private let order: Mutex<[ServerAddress]>

    init(_ first: ServerAddress, others: [ServerAddress]) {
        var given = [first]
        for address in others where !given.contains(address) { given.append(address) }
        self.given = given
        self.order = Mutex(given)
    }

    var current: ServerAddress { self.order.withLock { $0[0] } }
    var all: [ServerAddress] { self.order.withLock { $0 } }

    /// Those that may get a request, beginning with the current one.
    func inTurn(for request: APIRequest) -> [ServerAddress] {
        request.isAboutNode ? self.all.filter(self.given.contains) : self.all
    }

    /// Puts a node behind all others that could have got the request.
    func leave(_ address: ServerAddress, after request: APIRequest) {
        self.order.withLock { order in
            guard let place = order.firstIndex(of: address),
                let last = order.lastIndex(where: { !request.isAboutNode || self.given.contains($0) }), place < last
            else { return }
            order.insert(order.remove(at: place), at: last)
        }
    }

    /// Replaces the nodes that were learnt before. Those without a vote come last, since they may be at another site.
    func adopt(_ members: [ClusterMember]) {
        let learnt = members.map(\.address).filter { !self.given.contains($0) }
        let distant = members.filter { !$0.isVoter && learnt.contains($0.address) }.map(\.address)
        self.order.withLock { order in
            var kept = order.filter { self.given.contains($0) || learnt.contains($0) }
            for address in learnt where !kept.contains(address) { kept.append(address) }
            order = kept.filter { !distant.contains($0) } + kept.filter(distant.contains)
        }
    }
}
