import Networking

/// A control or data connection, for one task that reads and writes with time limits. Its state belongs to the stream's
/// loop.
final class Link: ByteStreamDelegate, @unchecked Sendable {
    enum Role {
        /// Is read line by line.
        case control
        case data
    }

    enum Failure: Error {
        /// Includes an end without TLS's closing alert, since whatever was sent may then be cut off.
        case broken
        case timedOut
        case aborted
        case lineTooLong
        case shutdown
    }

    static let lineBytes = 4_096
    /// A client that crashes closes its control connection too, which must get the time to interrupt the upload.
    private static let crashWait = Duration.milliseconds(500)
    /// How long the client gets to answer the closing alert.
    private static let closeWait = Duration.seconds(1)

    let loop: EventLoop
    let remoteAddress: NetworkAddress
    let localAddress: NetworkAddress?
    private let stream: ByteStream
    /// Called on the loop when the client sends ABOR, or the connection ends.
    private var onInterrupt: (@Sendable () -> Void)?
    private let role: Role
    private let allowsMissingCloseNotify: Bool
    private var isAwaitingCrash = false
    private var queue: ArraySlice<[UInt8]> = []
    private var queuedBytes = 0
    private var unfinishedLine: [UInt8] = []
    private var isSecure = false
    private var end: Result<Void, Failure>?
    /// Returns whether its wait is over.
    private var waiter: (() -> Bool)?
    private var closeTimer: LoopTimer?

    /// Must be called on the stream's loop.
    init(_ stream: ByteStream, _ role: Role, allowsMissingCloseNotify: Bool = false) {
        self.stream = stream
        self.role = role
        self.allowsMissingCloseNotify = allowsMissingCloseNotify
        loop = stream.loop
        remoteAddress = stream.remoteAddress
        localAddress = stream.localAddress
        stream.delegate = self
        stream.isReading = true
    }

    // MARK: For the task

    /// The next line of a control connection, or all that has arrived on a data connection. Empty at a regular end.
    func receive(until deadline: ContinuousClock.Instant) async throws -> [[UInt8]] {
        try await wait(until: deadline) { [self] in
            guard !queue.isEmpty else { return end?.map { [] } }
            let taken = Array(role == .control ? queue.prefix(1) : queue)
            queue = taken.count == queue.count ? [] : queue.dropFirst()
            queuedBytes -= taken.reduce(0) { $0 + Self.weight($1) }
            if !isFull { stream.isReading = true }
            return .success(taken)
        }
    }

    func awaitHandshake(until deadline: ContinuousClock.Instant) async throws {
        try await wait(until: deadline) { [self] in isSecure ? .success(()) : end }
    }

    func send(_ bytes: [UInt8], within limit: Duration) async throws {
        guard await succeeds(within: limit, { $0.write(bytes, completion: $1) }) else { throw Failure.broken }
    }

    /// Tells the client that all data has been sent. It may have closed the connection already, knowing the size.
    func finish(within limit: Duration) async { _ = await succeeds(within: limit) { $0.endOutput(completion: $1) } }

    /// Sends the reply in clear text, and speaks TLS from the next byte on.
    ///
    /// - Returns: false, and does neither, if more has arrived already: it would pass for protected commands.
    func startTLS(_ context: TLSServerContext, after reply: [UInt8]) async -> Bool {
        await loop.perform { [self] in
            guard queue.isEmpty, unfinishedLine.isEmpty, end == nil else { return false }
            stream.write(reply)
            stream.startTLS(context)
            return true
        }
    }

    /// Makes reading fail, from any thread. Commands that wait are dropped, but data stays for a resumed upload.
    func interrupt(_ failure: Failure) {
        guard loop.isCurrent else { return loop.execute { self.interrupt(failure) } }
        if role == .control { queue = [] }
        // Clients that give up close the data connection regularly too.
        if case .success = end { end = nil }
        settle(.failure(failure))
    }

    /// From any thread. Waits briefly for the client's end, since closing with its bytes unread would cause a reset,
    /// which may cut off what it has yet to read.
    func close() {
        guard loop.isCurrent else { return loop.execute { self.close() } }
        guard !stream.isClosed, closeTimer == nil else { return }
        guard isSecure, stream.pendingBytes == 0 else { return stream.close() }
        if !isAwaitingCrash { settle(.failure(.broken)) }
        closeTimer = loop.after(Self.closeWait) { self.stream.close() }
        stream.isReading = true
        stream.endOutput()
    }

    private func succeeds(
        within limit: Duration,
        _ operation: @escaping @Sendable (ByteStream, _ completion: @escaping (Bool) -> Void) -> Void
    ) async -> Bool {
        await withCheckedContinuation { continuation in
            loop.execute { [self] in
                let timer = loop.after(limit) { continuation.resume(returning: false) }
                operation(stream) { isDone in
                    guard timer.isPending else { return }
                    timer.cancel()
                    continuation.resume(returning: isDone)
                }
            }
        }
    }

    private func wait<Value: Sendable>(
        until deadline: ContinuousClock.Instant,
        _ poll: @escaping @Sendable () -> Result<Value, Failure>?
    ) async throws -> Value {
        try await withCheckedThrowingContinuation { (continuation: CheckedContinuation<Value, any Error>) in
            loop.execute { [self] in
                // A client that always has another command ready must not outlast the time for its login.
                if .now > deadline { interrupt(.timedOut) }
                if let result = poll() { return continuation.resume(with: result) }
                let timer = loop.after(deadline - .now) { self.settle(.failure(.timedOut)) }
                waiter = {
                    guard let result = poll() else { return false }
                    timer.cancel()
                    continuation.resume(with: result)
                    return true
                }
            }
        }
    }

    // MARK: On the loop

    private static func weight(_ bytes: [UInt8]) -> Int { bytes.capacity + 64 }

    private var isFull: Bool { queuedBytes > (role == .control ? 64 << 10 : 2 << 20) }

    private func wake() { if waiter?() == true { waiter = nil } }

    private func settle(_ result: Result<Void, Failure>) {
        end = end ?? result
        exchange(&onInterrupt, with: nil)?()
        wake()
    }

    /// Runs at once if the connection has ended.
    func setInterruptHandler(_ handler: @escaping @Sendable () -> Void) {
        if end == nil { onInterrupt = handler } else { handler() }
    }

    private func enqueue(_ bytes: [UInt8]) {
        queue.append(bytes)
        queuedBytes += Self.weight(bytes)
    }

    func received(_ bytes: UnsafeRawBufferPointer) {
        guard end == nil else { return }
        if role == .control { splitLines(bytes) } else { enqueue(Array(bytes)) }
        if isFull { stream.isReading = false }
        wake()
    }

    private func splitLines(_ bytes: UnsafeRawBufferPointer) {
        var rest = bytes[...]
        while !rest.isEmpty {
            let stop = rest.firstIndex(of: UInt8(ascii: "\n"))
            unfinishedLine += rest[..<(stop ?? rest.endIndex)].prefix(Self.lineBytes + 1)
            guard unfinishedLine.count <= Self.lineBytes else { return settle(.failure(.lineTooLong)) }
            guard let stop else { return }
            let line = exchange(&unfinishedLine, with: [])
            // The session's task is busy with the transfer, and reads this command only afterwards.
            if onInterrupt != nil, FTPCommand(line).verb == "ABOR" { onInterrupt?() }
            enqueue(line)
            rest = rest[(stop + 1)...]
        }
    }

    func secured() {
        isSecure = true
        wake()
    }

    func inputEnded(isClean: Bool) {
        if isSecure, isClean {
            settle(.success(()))
        } else if isSecure, allowsMissingCloseNotify {
            isAwaitingCrash = true
            loop.after(Self.crashWait) { self.settle(.success(())) }
        }
        stream.close()
    }

    func closed() {
        closeTimer?.cancel()
        if !isAwaitingCrash { settle(.failure(.broken)) }
    }
}

extension EventLoop {
    func perform<Value: Sendable>(_ work: @escaping @Sendable () -> Value) async -> Value {
        await withCheckedContinuation { continuation in execute { continuation.resume(returning: work()) } }
    }
}
