import Basics

/// A node's identity, as stated by its hello and its certificate.
struct Identity: Hashable, Sendable {
    /// The version of the frames. Raised when an older reader would misunderstand them.
    static let protocolVersion: UInt32 = 1
    static let oldestProtocolVersion: UInt32 = 1
    static let longestName = 128
    /// The longest refusal reason of a peer that is kept, in characters.
    static let longestReason = 512

    var node: NodeID
    var clusterID: String
    var directoryID: String
    var featureLevel: UInt32
    var oldestFeatureLevel: UInt32
    var protocolVersion = Self.protocolVersion
    var oldestProtocolVersion = Self.oldestProtocolVersion
    /// Random for each start of a process; zero where it does not matter.
    var processID: UInt64 = 0
    var epoch: Int64 = 0
    var groups = 1

    /// The hello that opens a stream of this kind.
    func hello(for stream: StreamKind) -> WireHello {
        var hello = WireHello()
        hello.protocolVersion = self.protocolVersion
        hello.oldestProtocolVersion = self.oldestProtocolVersion
        hello.featureLevel = self.featureLevel
        hello.oldestFeatureLevel = self.oldestFeatureLevel
        hello.clusterID = self.clusterID
        hello.node = self.node.rawValue
        hello.directoryID = self.directoryID
        hello.processID = self.processID
        if self.epoch > 0 { (hello.epoch, hello.groups) = (self.epoch, UInt32(clamping: self.groups)) }
        switch stream {
        case .consensus: hello.stream = .consensus
        case .requests: hello.stream = .requests
        case .bulk: hello.stream = .bulk
        }
        return hello
    }

    /// The stream a hello opens.
    ///
    /// - Parameter certificate: the identity in the peer's certificate.
    /// - Throws: the reason for refusing the peer.
    func stream(openedBy hello: WireHello, certificate: CertificateName) throws(Refusal) -> StreamKind {
        guard self.oldestProtocolVersion <= hello.protocolVersion, hello.oldestProtocolVersion <= self.protocolVersion
        else {
            throw Refusal(
                .protocolVersion,
                "The peer speaks protocol version \(hello.oldestProtocolVersion) to \(hello.protocolVersion), and this "
                    + "node \(self.oldestProtocolVersion) to \(self.protocolVersion). Run compatible versions"
            )
        }
        guard hello.clusterID == self.clusterID else {
            throw Refusal(
                .wrongCluster,
                "The peer is a node of cluster '\(Self.shown(hello.clusterID))', not of cluster \(self.clusterID)"
            )
        }
        guard hello.node == certificate.node.rawValue else {
            throw Refusal(
                .wrongNode,
                "The peer claims to be node \(hello.node), but its certificate names node \(certificate.node)"
            )
        }
        guard hello.node != self.node.rawValue else {
            throw Refusal(
                .duplicateNode,
                "The peer has this node's identifier \(self.node)"
                    + (hello.directoryID == self.directoryID
                        ? ": an address leads back to the node itself" : " and another data folder")
            )
        }
        guard hello.epoch == self.epoch else {
            let stale = hello.epoch < self.epoch ? hello.node : self.node.rawValue
            throw Refusal(.epoch, "Node \(stale) has data from before a takeover, and must rejoin without it")
        }
        guard self.oldestFeatureLevel <= hello.featureLevel, hello.oldestFeatureLevel <= self.featureLevel else {
            throw Refusal(
                .featureLevel,
                hello.featureLevel < self.oldestFeatureLevel
                    ? "The peer supports feature level \(hello.featureLevel), but this cluster needs level "
                        + "\(self.oldestFeatureLevel). Run it with the version of the others. To upgrade from a "
                        + "release before 0.5.0, stop all nodes, install the package on each, and start them: see "
                        + "docs/upgrade.md"
                    : "The cluster has feature level \(hello.oldestFeatureLevel), but this node supports only level "
                        + "\(self.featureLevel). Run it with the version of the others"
            )
        }
        guard !hello.directoryID.isEmpty, hello.directoryID.utf8.count <= Self.longestName else {
            throw Refusal(
                .malformed,
                "The peer's data folder has an invalid identifier of \(hello.directoryID.utf8.count) bytes"
            )
        }
        switch hello.stream {
        case .consensus: return .consensus
        case .requests: return .requests
        case .bulk: return .bulk
        default:
            throw Refusal(.malformed, "Unknown kind of stream: \(hello.stream.rawValue)")
        }
    }

    /// Sanitises a peer's text for the log: truncated, and printable ASCII only.
    static func shown(_ text: String, limit: Int = Self.longestName) -> String {
        let allowed = text.unicodeScalars.prefix(limit).map { scalar in
            scalar.isASCII && scalar.value >= 0x20 && scalar.value < 0x7F ? Character(scalar) : "?"
        }
        return String(allowed)
    }
}

/// Why a connection is not used.
struct Refusal: Error, Hashable, Sendable {
    /// Sent by number, so a number is never reused.
    enum Code: UInt32, Hashable, Sendable {
        case malformed = 1
        case wrongCluster = 2
        case wrongNode = 3
        case duplicateNode = 4
        case protocolVersion = 5
        case featureLevel = 6
        /// TLS: another CA, an expired certificate, an older version of TLS, no TLS at all.
        case handshake = 7
        case tooSlow = 8
        case tooMany = 9
        /// The other side refused; its own words are in the text.
        case refusedByPeer = 10
        /// Another process with the same identity and the same data folder is connected and alive.
        case duplicateProcess = 11
        /// One of the two nodes has missed a takeover.
        case epoch = 12
    }

    var code: Code
    var text: String

    init(_ code: Code, _ text: String) {
        self.code = code
        self.text = text
    }
}

/// What the name `thalweg://CLUSTERID/node/N` in a certificate says.
struct CertificateName: Hashable, Sendable {
    private static let scheme = "thalweg://"

    var clusterID: String
    var node: NodeID

    init(clusterID: String, node: NodeID) {
        self.clusterID = clusterID
        self.node = node
    }

    /// Nil unless the text is exactly such a name.
    init?(_ text: String) {
        guard text.utf8.count <= 256, text.hasPrefix(Self.scheme) else { return nil }
        let parts = text.dropFirst(Self.scheme.count).split(separator: "/", omittingEmptySubsequences: false)
        guard parts.count == 3, !parts[0].isEmpty, parts[1] == "node" else { return nil }
        guard let number = UInt64(parts[2]), String(number) == parts[2] else { return nil }
        self.init(clusterID: String(parts[0]), node: NodeID(number))
    }
}
