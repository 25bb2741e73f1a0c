import JSON

/// A node of the cluster that a client talks to.
package struct ClusterMember: Equatable, Sendable {
    package let node: Int
    package let address: ServerAddress
    package let isVoter: Bool
}

/// What one node has said about where the members serve clients, and which of them a client may use.
struct MemberList: Equatable, Sendable {
    private static let limit = 64

    let clusterID: String
    /// The address that answered.
    let source: ServerAddress
    /// Whether that node checked the client's credentials.
    let isAuthenticated: Bool
    private let sourceNode: Int
    private var members: [ClusterMember] = []
    /// The nodes whose addresses the answering node did not know.
    private(set) var unknown: [Int] = []

    /// Nil for a document of another kind.
    init?(_ document: JSONValue, from source: ServerAddress) {
        guard let clusterID = document.member("clusterId")?.stringValue,
            let node = document.member("nodeId")?.integerValue, let items = document.member("items")?.arrayValue
        else { return nil }
        self.clusterID = clusterID
        self.source = source
        self.isAuthenticated = document.member("isAuthenticated")?.boolValue ?? false
        self.sourceNode = node
        for item in items.prefix(Self.limit) {
            guard let node = item.member("nodeId")?.integerValue else { continue }
            if let address = try? ServerAddress(item.text("url")) {
                let isVoter = item.member("isVoter")?.boolValue ?? false
                self.members.append(ClusterMember(node: node, address: address, isVoter: isVoter))
            } else {
                self.unknown.append(node)
            }
        }
    }

    /// Where the answering node itself says that it is.
    var ownAddress: ServerAddress? { self.members.first { $0.node == self.sourceNode }?.address }

    /// Whether the client has reached the node itself rather than a proxy, a tunnel or a floating address.
    ///
    /// - Parameter isSameHost: whether the hosts of ``source`` and ``ownAddress`` have an IP address in common.
    func isDirect(isSameHost: Bool) -> Bool {
        guard let own = self.ownAddress, own.port == self.source.port, own.isSecure == self.source.isSecure else {
            return false
        }
        // On a node's own machine, `localhost` leads to it too.
        return isSameHost || own.isSecure && self.source.isLoopback && !own.isLoopback
    }

    /// Keeps the earlier addresses of nodes that the answering node has not met since it started.
    mutating func complete(from earlier: MemberList) {
        guard earlier.clusterID == self.clusterID, earlier.source.isSecure == self.source.isSecure else { return }
        self.members += earlier.members.filter { self.unknown.contains($0.node) }
    }

    /// The members that may get a client's requests and credentials. The answering node has the address that answered.
    func usable(beside given: [ServerAddress], hasCredentials: Bool) -> [ClusterMember] {
        let needsTLS = self.source.isSecure || given.contains(where: \.isSecure)
        guard self.source.isSecure || !needsTLS && (self.isAuthenticated || !hasCredentials) else { return [] }
        return self.members.compactMap { member in
            let address = member.node == self.sourceNode ? self.source : member.address
            // Another machine's loopback address means nothing here, and plain text that has stayed on this machine
            // must not begin to leave it.
            let isInReach = address.isLoopback ? self.source.isLoopback : needsTLS || !self.source.isLoopback
            guard isInReach, address.isSecure == needsTLS else { return nil }
            return ClusterMember(node: member.node, address: address, isVoter: member.isVoter)
        }
    }

    /// In the form of the answer, with its source.
    var document: JSONValue {
        var fields = JSONFields(texts: ["source": self.source.base, "clusterId": self.clusterID])
        fields["nodeId"] = .integer(self.sourceNode)
        fields["isAuthenticated"] = .bool(self.isAuthenticated)
        fields["items"] = .array(
            self.members.map { member in
                var item = JSONFields(texts: ["url": member.address.base])
                item["nodeId"] = .integer(member.node)
                item["isVoter"] = .bool(member.isVoter)
                return item.value
            }
        )
        return fields.value
    }
}
