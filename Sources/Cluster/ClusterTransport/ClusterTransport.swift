package import Basics
import Glibc
import Networking
package import RaftCore
import Synchronization
package import System

/// The transport between the nodes of a cluster: mutual TLS 1.3, three streams in each direction, and bounded queues.
///
/// One loop does all the work; every method may be called from any thread. Raft messages may be lost, as the
/// protocol allows. A failed request says whether it may have been executed.
package final class ClusterTransport: Sendable {
    /// The TCP port it listens on.
    package let port: UInt16
    private let configuration: TransportConfiguration
    private let loop: TransportLoop
    private let listener: Listener
    private let handler: any TransportHandler
    private let logger: Logger
    private let gauges = GaugeTable()
    private let lastID = Atomic<UInt64>(0)
    private let certificate: Mutex<TLSContext>

    /// Binds and listens; connections wait until `start`.
    ///
    /// - Throws: `TransportError` with code `invalid` when the certificates or the address cannot be used.
    package convenience init(
        configuration: TransportConfiguration,
        handler: any TransportHandler,
        logger: Logger
    ) throws {
        try self.init(configuration: configuration, handler: handler, logger: logger) {
            if let steadyClock = configuration.steadyClock { return steadyClock() }
            var time = timespec()
            clock_gettime(CLOCK_REALTIME, &time)
            return Int64(time.tv_sec) * 1_000_000 + Int64(time.tv_nsec) / 1_000
        }
    }

    /// - Parameter wallClock: microseconds since 1970.
    init(
        configuration: TransportConfiguration,
        handler: any TransportHandler,
        logger: Logger,
        wallClock: @escaping @Sendable () -> Int64
    ) throws {
        let context = try TLSContext(
            folder: configuration.certificateFolder,
            node: configuration.node,
            clusterID: configuration.clusterID
        )
        let listener = try Self.listen(as: configuration)
        let loop = try TransportLoop()
        let core = TransportCore(
            loop: loop,
            listener: listener,
            configuration: configuration,
            handler: handler,
            logger: logger,
            context: context,
            gauges: self.gauges,
            wallClock: wallClock
        )
        loop.attach(core)
        loop.post { $0.startAccepting() }
        self.listener = listener
        self.port = UInt16(listener.port)
        self.configuration = configuration
        self.loop = loop
        self.handler = handler
        self.logger = logger
        self.certificate = Mutex(context)
        Self.logExpiry(context, logger)
    }

    deinit {
        self.listener.stop()
        self.loop.post { $0.abort() }
        // A loop frees its resources by running to its end.
        self.start()
    }

    private static func listen(as configuration: TransportConfiguration) throws(TransportError) -> Listener {
        let (host, port) = (configuration.listenHost, configuration.listenPort)
        do {
            return try Listener(host: host, port: Int(port), backlog: 128)
        } catch {
            guard error.code != 0 else { throw TransportError(.invalid, "'\(host)' is not an address of this host") }
            let (address, reason) = (PeerAddress(host: host, port: port), NetworkError.text(of: error.code))
            throw TransportError(
                .invalid,
                "Cannot listen on \(address): \(reason.lowercased()). Choose another address with 'thalweg cluster "
                    + "set-address'"
            )
        }
    }

    private static func logExpiry(_ context: TLSContext, _ logger: Logger) {
        guard context.secondsLeft <= 0 else { return }
        logger.error(
            "The node's certificate has expired: no peer will accept it. Renew it with 'thalweg certs renew'",
            metadata: ["certificate.expired_seconds_ago": "\(-context.secondsLeft)"]
        )
    }

    /// Starts accepting and dialling. Call it once.
    package func start() { self.loop.events.start() }

    /// Sets the peers to dial. Incoming connections are accepted from any node with a certificate of the cluster.
    package func setPeers(_ peers: [NodeID: PeerAddress]) {
        self.loop.post { $0.setPeers(peers) }
    }

    /// Records the data folders of the connected peers again, after the membership has changed.
    package func rememberDirectories() { self.loop.post { $0.rememberDirectories() } }

    // MARK: Consensus

    /// Queues messages for their receivers. A message without a connection or queue space is dropped and reported with
    /// `unreachable`; Raft retries.
    package func send(_ messages: [RaftMessage]) {
        guard !messages.isEmpty else { return }
        let limits = self.configuration.limits
        let gauges = self.gauges.current
        var frames: [(node: NodeID, frame: OutgoingFrame)] = []
        frames.reserveCapacity(messages.count)
        var dropped: Set<NodeID> = []
        for message in messages {
            guard let gauge = gauges[message.to] else {
                dropped.insert(message.to)
                continue
            }
            do throws(TransportError) {
                var frame = try OutgoingFrame(message, limit: limits.frameBytes)
                guard gauge.reserve(frame.byteCount, limits: limits) else {
                    dropped.insert(message.to)
                    continue
                }
                frame.gauge = gauge
                frames.append((message.to, frame))
            } catch {
                gauge.drop(1)
                dropped.insert(message.to)
                self.logger.error(
                    "Consensus message not sent",
                    metadata: ["peer.node": "\(message.to)", "reason": "\(error.text)"]
                )
            }
        }
        let (queued, unreachable) = (frames, dropped)
        self.loop.post { $0.send(queued, dropped: unreachable) }
    }

    // MARK: Requests

    /// Sends a request and waits for its response. Cancelling the task notifies the peer.
    ///
    /// - Throws: an error whose code says whether the peer may have executed it.
    package func request(
        _ payload: [UInt8],
        to node: NodeID,
        timeout: Duration
    ) async throws(TransportError) -> [UInt8] {
        let ticket = RequestTicket()
        let result: Result<[UInt8], TransportError> = await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                self.ask(payload, of: node, timeout: timeout, as: ticket) { continuation.resume(returning: $0) }
            }
        } onCancel: {
            self.cancel(ticket)
        }
        return try result.get()
    }

    /// The same with a callback.
    ///
    /// - Parameters:
    ///   - ticket: a new ticket, which identifies the request in `cancel`.
    ///   - finish: called once, immediately or on the transport's thread. Must not block.
    package func ask(
        _ payload: [UInt8],
        of node: NodeID,
        timeout: Duration,
        as ticket: RequestTicket,
        finish: @escaping @Sendable (Result<[UInt8], TransportError>) -> Void
    ) {
        let limit = self.configuration.limits.frameBytes - OutgoingFrame.requestOverhead
        guard payload.count <= limit else {
            let text = "The request has \(payload.count) bytes, and the limit is \(limit)"
            return finish(.failure(TransportError(.invalid, text)))
        }
        var request = WireRequest()
        request.id = ticket.id
        let frame: OutgoingFrame
        do throws(TransportError) {
            var built = try OutgoingFrame(.request(request), attachments: [payload])
            built.requestID = ticket.id
            built.isLarge = payload.count > OutgoingFrame.smallRequestBytes
            frame = built
        } catch {
            return finish(.failure(error))
        }
        let milliseconds = timeout.wholeMilliseconds
        let isPosted = self.loop.post { core in
            guard !ticket.isCancelled.isSet else { return finish(.failure(TransportError(.notSent, "Nobody waits"))) }
            core.ask(frame, id: ticket.id, of: node, timeoutMilliseconds: milliseconds, finish: finish)
        }
        if !isPosted { finish(.failure(TransportError(.notSent, "The transport has stopped"))) }
    }

    /// Cancels a request, and notifies the peer.
    package func cancel(_ ticket: RequestTicket) {
        ticket.isCancelled.set()
        self.loop.post { $0.cancelRequest(ticket.id, because: "Nobody waits for the answer any more") }
    }

    // MARK: Bulk

    /// Downloads a snapshot's file from an offset, so that an interrupted download can be resumed. Pieces are verified
    /// and delivered in order on their own thread, with flow control.
    ///
    /// - Parameter onPiece: may block; an error ends the download.
    /// - Returns: the size of the whole file.
    /// - Throws: `transfer` when the peer has no such file, the connection broke or a checksum was wrong.
    package func fetch(
        file: String,
        of snapshot: String,
        from node: NodeID,
        offset: UInt64,
        onPiece: @escaping @Sendable (BulkPiece) throws -> Void
    ) async throws(TransportError) -> UInt64 {
        var fetch = WireFetch()
        fetch.id = self.nextID()
        fetch.snapshot = snapshot
        fetch.file = file
        fetch.offset = offset
        fetch.credit = UInt64(self.configuration.limits.bulkWindowBytes)
        let (wanted, loop, isCancelled) = (fetch, self.loop, CancellationFlag())
        let result: Result<UInt64, TransportError> = await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                let isPosted = loop.post { core in
                    guard !isCancelled.isSet else {
                        return continuation.resume(returning: .failure(TransportError(.notSent, "Nobody waits")))
                    }
                    core.fetch(wanted, from: node, onPiece: onPiece) { continuation.resume(returning: $0) }
                }
                if !isPosted {
                    continuation.resume(returning: .failure(TransportError(.notSent, "The transport has stopped")))
                }
            }
        } onCancel: {
            isCancelled.set()
            loop.post { $0.endFetch(wanted.id, .failure(TransportError(.transfer, "The download was cancelled"))) }
        }
        return try result.get()
    }

    private func nextID() -> UInt64 { self.lastID.add(1, ordering: .relaxed).newValue }

    // MARK: Operation

    /// Reads the certificate folder again. Connections made from now on use it; existing ones stay open.
    ///
    /// - Throws: `TransportError` with code `invalid` when the files cannot be used; then nothing changes.
    package func reloadCertificates() throws {
        let context = try TLSContext(
            folder: self.configuration.certificateFolder,
            node: self.configuration.node,
            clusterID: self.configuration.clusterID
        )
        self.certificate.withLock { $0 = context }
        Self.logExpiry(context, self.logger)
        self.loop.post { core in core.context = context }
    }

    /// Seconds that the node's own certificate was still valid when it was read; negative when it had expired.
    package var certificateSecondsLeft: Int64 { self.certificate.withLock { $0.secondsLeft } }

    /// What is known about each peer, ordered by node; empty after `stop`.
    package func status() async -> [TransportPeerStatus] {
        await withCheckedContinuation { continuation in self.status { continuation.resume(returning: $0) } }
    }

    /// The same with a callback. `finish` is called once and must not block.
    package func status(finish: @escaping @Sendable ([TransportPeerStatus]) -> Void) {
        let isPosted = self.loop.post { core in
            let correction = core.configuration.date().correction
            finish(core.peers.values.map { $0.status(correction: correction) }.sorted { $0.node < $1.node })
        }
        if !isPosted { finish([]) }
    }

    /// Says goodbye to the peers, so that they do not suspect a crash, and closes everything. Takes about a second at
    /// most.
    package func stop() async {
        self.loop.events.start()
        await withCheckedContinuation { continuation in
            let isPosted = self.loop.post { core in core.stop { continuation.resume() } }
            if !isPosted { continuation.resume() }
        }
    }

    /// Closes everything as the crash of the process would, for tests.
    func debugAbort() { self.loop.post { $0.abort() } }
}

/// Whether something was cancelled, for a job that may run before or after it.
private final class CancellationFlag: Sendable {
    private let flag = Atomic<Bool>(false)

    var isSet: Bool { self.flag.load(ordering: .acquiring) }
    func set() { self.flag.store(true, ordering: .releasing) }
}

/// Identifies one request to another node.
package final class RequestTicket: Sendable {
    private static let last = Atomic<UInt64>(0)

    let id: UInt64
    fileprivate let isCancelled = CancellationFlag()

    package init() { self.id = Self.last.add(1, ordering: .relaxed).newValue }
}

extension Duration {
    /// At least zero, at most a day.
    fileprivate var wholeMilliseconds: UInt64 {
        let (seconds, attoseconds) = self.components
        guard seconds >= 0, attoseconds >= 0 else { return 0 }
        guard seconds < 86_400 else { return 86_400_000 }
        return UInt64(seconds) * 1_000 + UInt64(attoseconds / 1_000_000_000_000_000)
    }
}
