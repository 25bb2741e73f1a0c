package import Basics

/// Where a node of the cluster listens for the others.
package struct PeerAddress: Hashable, Sendable, CustomStringConvertible {
    /// A name or an IP address.
    package var host: String
    package var port: UInt16

    package init(host: String, port: UInt16) {
        self.host = host
        self.port = port
    }

    /// Parses `HOST:PORT`, with an IPv6 address in brackets. Returns nil for anything else.
    package init?(_ text: String) {
        guard let colon = text.lastIndex(of: ":"), let port = UInt16(text[text.index(after: colon)...]) else {
            return nil
        }
        var host = text[..<colon]
        if host.hasPrefix("["), host.hasSuffix("]") {
            host = host.dropFirst().dropLast()
        } else if host.contains(":") {
            return nil
        }
        guard !host.isEmpty, host.utf8.count <= 255 else { return nil }
        self.init(host: String(host), port: port)
    }

    package var description: String {
        self.host.contains(":") ? "[\(self.host)]:\(self.port)" : "\(self.host):\(self.port)"
    }
}

/// What a node needs to talk to the others.
package struct TransportConfiguration: Sendable {
    /// The node itself; its certificate must name it.
    package var node: NodeID
    /// The cluster, as in the certificates' `thalweg://CLUSTERID/node/N`.
    package var clusterID: String
    /// Identifies the data folder. Two processes with one node identifier and different folders are told apart by it.
    package var directoryID: String
    /// Random for each start of a process. Distinguishes two that run from a folder and its copy.
    package var processID: UInt64
    /// The durable record of the peers' folders; nil keeps it in memory only.
    package var directories: (any DirectoryRegistry)?
    /// Microseconds since 1970 by a clock that never jumps; nil for the machine's clock.
    package var steadyClock: (@Sendable () -> Int64)?
    /// The milliseconds from there to the date that the node goes by, which is what peers compare.
    package var date: @Sendable () -> (correction: Int64, report: ClockReport) = { (0, ClockReport()) }
    /// The IP address or name to listen on.
    package var listenHost: String
    /// The TCP port to listen on; zero for any free one.
    package var listenPort: UInt16
    /// The folder with `node.pem`, `node.key` and `ca.pem`.
    package var certificateFolder: String
    /// The feature level that this release supports.
    package var featureLevel: UInt32
    /// What others must support to take part, asked for each connection: the cluster's feature level, which may rise.
    package var neededFeatureLevel: @Sendable () -> UInt32
    package var epoch = TransportEpoch()
    package var limits: TransportLimits

    package init(
        node: NodeID,
        clusterID: String,
        directoryID: String,
        directories: (any DirectoryRegistry)? = nil,
        listenHost: String = "127.0.0.1",
        listenPort: UInt16 = 0,
        certificateFolder: String,
        featureLevel: UInt32 = 1,
        neededFeatureLevel: @escaping @Sendable () -> UInt32 = { 1 },
        limits: TransportLimits = TransportLimits()
    ) {
        self.node = node
        self.clusterID = clusterID
        self.directoryID = directoryID
        self.directories = directories
        self.processID = .random(in: 1...(.max))
        self.listenHost = listenHost
        self.listenPort = listenPort
        self.certificateFolder = certificateFolder
        self.featureLevel = featureLevel
        self.neededFeatureLevel = neededFeatureLevel
        self.limits = limits
    }

    /// The identity that other nodes' hellos are checked against.
    var identity: Identity {
        Identity(
            node: self.node,
            clusterID: self.clusterID,
            directoryID: self.directoryID,
            featureLevel: self.featureLevel,
            oldestFeatureLevel: self.neededFeatureLevel(),
            processID: self.processID,
            epoch: self.epoch.number,
            groups: self.epoch.groups()
        )
    }
}

/// Keeps the nodes from before a takeover apart from those after it.
package struct TransportEpoch: Sendable {
    /// Nodes with different numbers refuse each other.
    package var number: Int64 = 0
    /// The cluster's number of groups, which a node of an earlier epoch needs to rejoin.
    package var groups: @Sendable () -> Int = { 1 }
    /// Called on the transport's thread whenever a peer has a later epoch.
    package var superseded: @Sendable (_ peer: NodeID, _ epoch: Int64, _ groups: Int) -> Void = { _, _, _ in }
}

/// Bounds on what peers may make a node hold or wait for. Times are in milliseconds.
package struct TransportLimits: Sendable {
    /// The longest frame of the consensus and the requests stream, in bytes: an entry has up to 4 MiB.
    package var frameBytes = 8 << 20
    /// The longest frame of the bulk stream, in bytes.
    package var bulkFrameBytes = 1 << 20
    /// The most bytes queued for one peer on one stream; more are dropped.
    package var queuedBytes = 64 << 20
    /// The most frames queued for one peer on one stream.
    package var queuedFrames = 65_536
    /// The most outstanding requests from one peer, and to one peer.
    package var outstandingRequests = 4_096
    /// Accepted connections whose peer is not yet known; the oldest is closed for a new one.
    package var unauthenticatedConnections = 64
    /// Files sent to others at the same time.
    package var bulkTransfers = 8
    /// The size of the pieces files are sent in, in bytes.
    package var pieceBytes = 256 << 10
    /// How many bytes of a file may be in flight.
    package var bulkWindowBytes = 4 << 20
    /// For establishing a TCP connection.
    package var connectMilliseconds: UInt64 = 2_000
    /// For the whole TLS handshake, however slowly bytes come.
    package var handshakeMilliseconds: UInt64 = 5_000
    /// From the end of the handshake to the hello.
    package var helloMilliseconds: UInt64 = 2_000
    /// Between pings.
    package var pingMilliseconds: UInt64 = 500
    /// A connection that is silent for this long is closed.
    package var idleMilliseconds: UInt64 = 5_000
    /// How long a connected process may take to respond when another claims its identity. Less than
    /// `helloMilliseconds`, which is how long the newcomer waits.
    package var probeMilliseconds: UInt64 = 1_000
    /// The first wait before a connection is tried again; it doubles up to the longest.
    package var firstBackoffMilliseconds: UInt64 = 10
    /// The longest wait before a connection is tried again.
    package var longestBackoffMilliseconds: UInt64 = 1_000
    /// How long a stopping transport may take to send its queued frames.
    package var goodbyeMilliseconds: UInt64 = 1_000

    package init() {}

    func frameBytes(of stream: StreamKind) -> Int {
        switch stream {
        case .consensus, .requests: self.frameBytes
        case .bulk: self.bulkFrameBytes
        }
    }
}
