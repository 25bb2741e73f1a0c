import Basics
import Dispatch
import RaftCore

/// A verified piece of a downloaded file.
package struct BulkPiece: Sendable {
    /// The file offset of its first byte.
    package var offset: UInt64
    package var bytes: [UInt8]
    /// The size of the whole file.
    package var fileSize: UInt64
}

/// Detects a stalled download. Time in which this node is still writing received pieces does not count against the
/// peer. Times are milliseconds of one clock.
struct BulkProgress {
    /// Pieces that were received and are not written yet.
    private var inHand = 0
    private var last: UInt64

    init(time: UInt64) { self.last = time }

    mutating func received(at time: UInt64) {
        self.inHand += 1
        self.last = time
    }

    mutating func consumed(at time: UInt64) {
        self.inHand -= 1
        self.last = time
    }

    func isStalled(at time: UInt64, after limit: UInt64) -> Bool { self.inHand == 0 && time &- self.last > limit }
}

/// A download from a peer. Its state belongs to the loop's thread. Pieces are verified and delivered on a separate
/// queue, and credit is granted only afterwards, so a slow writer slows the sender.
final class BulkFetching {
    let id: UInt64
    let node: NodeID
    let connection: Connection
    private let window: UInt64
    private let onPiece: @Sendable (BulkPiece) throws -> Void
    private let finish: (Result<UInt64, TransportError>) -> Void
    private let queue = DispatchQueue(label: "thalweg.bulk.fetch", qos: .utility)
    private var expectedOffset: UInt64
    private var fileSize: UInt64?
    /// Bytes delivered, for which no new credit has been granted yet.
    private var consumed: UInt64 = 0
    private var progress: BulkProgress

    init(
        id: UInt64,
        from node: NodeID,
        on connection: Connection,
        offset: UInt64,
        onPiece: @escaping @Sendable (BulkPiece) throws -> Void,
        finish: @escaping (Result<UInt64, TransportError>) -> Void
    ) {
        self.id = id
        self.node = node
        self.connection = connection
        self.expectedOffset = offset
        self.window = UInt64(connection.core.limits.bulkWindowBytes)
        self.onPiece = onPiece
        self.finish = finish
        self.progress = BulkProgress(time: connection.core.loop.milliseconds)
    }

    /// Whether the peer has kept this node waiting for so many milliseconds. On a thin link, a download may wait that
    /// long for its turn behind the others.
    func isStalled(at time: UInt64, after limit: UInt64) -> Bool {
        self.progress.isStalled(at: time, after: limit) && time &- self.connection.lastPiece > limit
    }

    /// Accepts a piece, or throws if it is invalid.
    func receive(_ piece: WirePiece, _ bytes: [UInt8]) throws(TransportError) {
        let (end, overflow) = piece.offset.addingReportingOverflow(UInt64(bytes.count))
        guard piece.offset == self.expectedOffset, !overflow, end <= piece.fileSize,
            self.fileSize ?? piece.fileSize == piece.fileSize, !bytes.isEmpty || end == piece.fileSize
        else {
            throw TransportError(
                .transfer,
                "Expected the bytes from \(self.expectedOffset), but got \(bytes.count) from \(piece.offset)"
            )
        }
        self.expectedOffset = end
        self.fileSize = piece.fileSize
        self.progress.received(at: self.connection.core.loop.milliseconds)
        let (loop, id, onPiece) = (self.connection.core.loop, self.id, self.onPiece)
        let part = BulkPiece(offset: piece.offset, bytes: bytes, fileSize: piece.fileSize)
        let checksum = piece.checksum
        self.queue.async {
            let problem = Self.check(part, checksum, onPiece)
            loop.post { core in core.fetches[id]?.consumed(part, problem) }
        }
    }

    private static func check(
        _ part: BulkPiece,
        _ expected: UInt32,
        _ onPiece: @Sendable (BulkPiece) throws -> Void
    ) -> TransportError? {
        var checksum = CRC32C()
        checksum.add(part.bytes)
        guard checksum.value == expected else {
            return TransportError(
                .transfer,
                "The bytes from \(part.offset) have the checksum \(checksum.value) instead of \(expected)"
            )
        }
        do {
            try onPiece(part)
        } catch let error as TransportError {
            return error
        } catch {
            return TransportError(.transfer, "\(error)")
        }
        return nil
    }

    private func consumed(_ part: BulkPiece, _ problem: TransportError?) {
        let core = self.connection.core
        self.progress.consumed(at: core.loop.milliseconds)
        if let problem { return core.endFetch(self.id, .failure(problem)) }
        if part.offset + UInt64(part.bytes.count) == part.fileSize {
            return core.endFetch(self.id, .success(part.fileSize), notifiesPeer: false)
        }
        self.consumed += UInt64(part.bytes.count)
        guard self.consumed >= self.window / 4 else { return }
        var credit = WireCredit()
        credit.id = self.id
        credit.bytes = self.consumed
        self.consumed = 0
        self.connection.enqueue(.credit(credit))
        core.touch(self.connection)
    }

    /// Completes the download, after the pending pieces have been delivered.
    func end(_ result: Result<UInt64, TransportError>) {
        nonisolated(unsafe) let finish = self.finish
        self.queue.async { finish(result) }
    }
}

extension TransportCore {
    /// How long a peer may send nothing of a download, in milliseconds.
    private static let stallMilliseconds: UInt64 = 30_000

    /// Starts to download a file.
    func fetch(
        _ fetch: WireFetch,
        from node: NodeID,
        onPiece: @escaping @Sendable (BulkPiece) throws -> Void,
        finish: @escaping (Result<UInt64, TransportError>) -> Void
    ) {
        guard let connection = self.peers[node]?[.bulk].usable, !self.isStopping else {
            return finish(.failure(TransportError(.notSent, "There is no connection to node \(node)")))
        }
        guard let frame = try? OutgoingFrame(.fetch(fetch)), frame.byteCount <= 8_192 else {
            return finish(.failure(TransportError(.invalid, "A name is longer than 4 KiB")))
        }
        self.fetches[fetch.id] = BulkFetching(
            id: fetch.id,
            from: node,
            on: connection,
            offset: fetch.offset,
            onPiece: onPiece,
            finish: finish
        )
        connection.enqueue(frame)
        self.touch(connection)
        self.watchFetches()
    }

    private func watchFetches() {
        guard !self.fetchTimer.isActive else { return }
        self.fetchTimer.start(after: 1_000, repeating: 1_000) { [unowned self] in
            let now = self.loop.milliseconds
            for (id, fetch) in self.fetches where fetch.isStalled(at: now, after: Self.stallMilliseconds) {
                let text = "Node \(fetch.node) has sent no bytes for \(Self.stallMilliseconds / 1_000) s"
                self.endFetch(id, .failure(TransportError(.transfer, text)))
            }
            if self.fetches.isEmpty { self.fetchTimer.stop() }
        }
    }

    /// Ends a download, and tells the peer to stop if necessary.
    func endFetch(_ id: UInt64, _ result: Result<UInt64, TransportError>, notifiesPeer: Bool = true) {
        guard let fetch = self.fetches.removeValue(forKey: id) else { return }
        if notifiesPeer, fetch.connection.isReady {
            var credit = WireCredit()
            credit.id = id
            credit.stops = true
            fetch.connection.enqueue(.credit(credit))
            self.touch(fetch.connection)
        }
        fetch.end(result)
    }

    func fail(fetchesOn connection: Connection) {
        guard connection.stream == .bulk else { return }
        for (id, fetch) in self.fetches where fetch.connection === connection {
            let text = "The connection ended while node \(fetch.node) was sending a file"
            self.endFetch(id, .failure(TransportError(.transfer, text)), notifiesPeer: false)
        }
    }

    func failAllFetches() {
        for id in self.fetches.keys { self.endFetch(id, .failure(TransportError(.transfer, "This node stops"))) }
    }

    /// Resumes reading files once the connection's queue has drained.
    func drained(_ connection: Connection) {
        for sending in connection.sendings.values { sending.pump() }
    }

    func handleBulk(
        _ envelope: WireEnvelope,
        _ attachments: [[UInt8]],
        on connection: Connection,
        from node: NodeID
    ) throws(Refusal) {
        switch envelope.body {
        case .fetch(let fetch):
            guard connection.sendings[fetch.id] == nil else {
                throw Refusal(.malformed, "Expected a new number, but got \(fetch.id) again")
            }
            guard self.sendingCount < self.limits.bulkTransfers else {
                var failure = WireFetchFailure()
                failure.id = fetch.id
                failure.reason = "More than \(self.limits.bulkTransfers) transfers are in progress. Try again later"
                return connection.enqueue(.fetchFailure(failure))
            }
            connection.sendings[fetch.id] = BulkSending(self, on: connection, fetch: fetch, peer: node)
        case .credit(let credit):
            guard let sending = connection.sendings[credit.id] else { return }
            if credit.stops {
                connection.sendings[credit.id] = nil
                sending.cancel()
            } else {
                sending.add(credit: credit.bytes)
            }
        case .piece(let piece):
            connection.lastPiece = self.loop.milliseconds
            // Pieces of a cancelled download may still be in flight.
            guard let fetch = self.fetches[piece.id], fetch.connection === connection else { return }
            do throws(TransportError) {
                guard attachments.count == 1 else {
                    throw TransportError(.transfer, "Expected the bytes of a piece, but got \(attachments.count)")
                }
                try fetch.receive(piece, attachments[0])
            } catch {
                self.endFetch(piece.id, .failure(error))
            }
        case .fetchFailure(let failure):
            guard self.fetches[failure.id]?.connection === connection else { return }
            let text = "Node \(node) cannot send the file: \(Identity.shown(failure.reason))"
            self.endFetch(failure.id, .failure(TransportError(.transfer, text)), notifiesPeer: false)
        default:
            return
        }
    }
}
