import Basics
import CCurl
import Networking

/// One request, from its wait for a connection to the end of its response.
///
/// `@unchecked Sendable`: it is used only on the driver's loop. Its reader has the inbox.
final class Transfer: @unchecked Sendable {
    struct Plan: Sendable {
        let destination: Destination
        let parts: [RequestPart]
        let body: OutboundRequest.Body?
        let method: RequestMethod
        /// Until the head of the response.
        let timeout: Duration?
    }

    /// A body up to this size leaves in one write with the head.
    private static let inlineBytes = 32 << 10

    let plan: Plan
    var connection: OutboundConnection? { didSet { waitTimer.take()?.cancel() } }
    /// Whether the peer may have read any of it.
    private(set) var isSent = false

    private let inbox: ResponseInbox
    private let pool: ConnectionPool
    private var headReader = ResponseHeadReader()
    private var upload: Upload?
    private var isEnded = false
    /// Decided in a callback, which can only make libcurl fail.
    private var verdict: Result<Void, any Error>?
    private var waitsForProducer = false
    private var waitsForReader = false
    private var lastProgress = Duration.zero
    private var waitTimer, headTimer, readTimer: LoopTimer?

    /// Whether only the end of the connection marks the end of the response.
    var endsWithConnection: Bool { plan.method != .HEAD && !headReader.isDelimited }

    private var driver: CurlDriver { pool.driver }

    init(_ plan: Plan, _ inbox: ResponseInbox, pool: ConnectionPool) {
        self.plan = plan
        self.inbox = inbox
        self.pool = pool
    }

    func startClock(mustWait: Bool) {
        headTimer = plan.timeout.map { driver.after($0) { self.fail(because: .timedOut) } }
        if mustWait { waitTimer = driver.after(pool.settings.connectTimeout) { self.fail(because: .noFreeConnection) } }
    }

    /// Describes the body to libcurl.
    func withExchange<Value>(_ start: (ccurl_exchange) -> Value) -> Value {
        var exchange = ccurl_exchange()
        exchange.is_head = plan.method == .HEAD
        guard let body = plan.body else { return start(exchange) }
        let upload = Upload(body)
        self.upload = upload
        exchange.has_body = true
        exchange.body_bytes = Int64(upload.length ?? -1)
        guard case .bytes(let bytes) = body, (1...Self.inlineBytes).contains(bytes.count) else {
            return start(exchange)
        }
        return bytes.withUnsafeBytes {
            exchange.body = $0.baseAddress
            return start(exchange)
        }
    }

    // MARK: Within libcurl's callbacks

    /// libcurl sends a request again if a connection that it has reused closes without a response. Only a GET may
    /// be repeated, and only once, because its second connection is new.
    func forbidsRepeating() -> Bool {
        guard isSent, plan.method != .GET else { return false }
        verdict = .failure(failure(.closed))
        return true
    }

    func willSend(isServerGenuine: Bool) -> Bool {
        guard !forbidsRepeating() else { return false }
        guard isServerGenuine else {
            verdict = .failure(failure(.tls(.wrongName)))
            return false
        }
        isSent = true
        noteProgress()
        if let limit = pool.settings.readTimeout, readTimer == nil { watchSilence(limit, after: limit) }
        return true
    }

    func supply(_ space: UnsafeMutableRawBufferPointer) -> Int {
        guard let upload else { return 0 }
        noteProgress()
        if let count = upload.read(into: space) { return count }
        waitsForProducer = true
        upload.produce(on: driver) { problem in
            if let problem { self.fail(problem) } else if self.waitsForProducer { self.resume() }
        }
        return CCURL_WAIT
    }

    func receiveLine(_ line: UnsafeRawBufferPointer) -> Bool {
        noteProgress()
        do {
            guard let head = try headReader.read(line) else { return true }
            guard head.status != 407 || !plan.destination.isForwarded else { throw failure(.proxyRefused(status: 407)) }
            headTimer.take()?.cancel()
            inbox.put(head)
            // libcurl sends a body only if it expects one in return.
            if plan.method == .HEAD, plan.body != nil { verdict = .success(()) }
        } catch {
            verdict = .failure(error)
        }
        return verdict == nil
    }

    func receive(_ bytes: UnsafeRawBufferPointer) -> Bool {
        noteProgress()
        waitsForReader = !inbox.put(bytes) { self.driver.execute { self.resume() } }
        return !waitsForReader
    }

    // MARK: Outside them

    /// Wakes the reader only now, so that it gets a short response all at once.
    func didReceive() {
        inbox.wakeReader()
        // After an early refusal libcurl sends no more, but does not end the request while its upload is paused.
        if waitsForProducer, headReader.isComplete { resume() }
    }

    /// - Parameter reason: nil if libcurl reports a success, as it does for a connection that closes within the head.
    func didEnd(_ reason: OutboundFailure.Reason?) {
        if let verdict { return end(verdict, isSound: false) }
        if let reason = reason ?? (headReader.isComplete ? nil : .closed) { return fail(because: reason) }
        end(.success(()), isSound: true)
    }

    func fail(_ error: any Error) { end(.failure(error), isSound: false) }

    private func fail(because reason: OutboundFailure.Reason) { fail(failure(reason)) }

    private func failure(_ reason: OutboundFailure.Reason) -> OutboundFailure {
        OutboundFailure(reason, isUnsent: !isSent)
    }

    private func end(_ result: Result<Void, any Error>, isSound: Bool) {
        guard !exchange(&isEnded, with: true) else { return }
        for timer in [waitTimer.take(), headTimer.take(), readTimer.take()] { timer?.cancel() }
        upload.take()?.abandon()
        // First, so that the reader's next request finds the connection.
        pool.release(self, connection.take(), isSound: isSound)
        inbox.end(result)
    }

    private func resume() {
        guard let connection else { return }
        waitsForProducer = false
        waitsForReader = false
        noteProgress()
        if !connection.resume() { didEnd(.broken("the transfer cannot be resumed")) }
    }

    private func noteProgress() { lastProgress = driver.loop.now }

    private func watchSilence(_ limit: Duration, after delay: Duration) {
        readTimer = driver.after(delay) { [self] in
            let silence = waitsForProducer || waitsForReader ? .zero : driver.loop.now - lastProgress
            if silence >= limit { fail(because: .timedOut) } else { watchSilence(limit, after: limit - silence) }
        }
    }
}
