import Glibc

/// A persistent HTTP/1.1 connection for drills, benchmarks and tests, with one request at a time. Not thread-safe.
///
/// `send(_:)` blocks. A load generator that drives many connections polls `descriptor` and uses `begin`, `flush` and
/// `receive`, which do not copy the response.
package final class HTTPConnection {
    package let address: HTTPAddress
    package private(set) var descriptor: Int32 = -1
    private let timeoutSeconds: Double
    private let isEncrypted: Bool
    private var tls: TLSSession?
    private var input = ResponseBuffer()
    private var output: ArraySlice<UInt8> = []

    /// - Parameters:
    ///   - timeoutSeconds: for connecting and for each part that is sent or received.
    ///   - isEncrypted: use TLS, without verifying the server.
    package init(_ address: HTTPAddress, timeoutSeconds: Double = 30, isEncrypted: Bool = false) {
        (self.address, self.timeoutSeconds, self.isEncrypted) = (address, timeoutSeconds, isEncrypted)
    }

    deinit { self.disconnect() }

    /// Sends one request on a new connection and waits for the response.
    package static func send(
        _ request: HTTPRequest,
        to address: HTTPAddress,
        timeoutSeconds: Double = 10
    ) throws(HTTPFailure) -> HTTPReply {
        try HTTPConnection(address, timeoutSeconds: timeoutSeconds).send(request)
    }

    /// Sends one request and waits for its response. It connects again if necessary.
    package func send(_ request: HTTPRequest) throws(HTTPFailure) -> HTTPReply {
        if let carrier = self.address.carrier { return try carrier.send(request, self.timeoutSeconds) }
        // An idle connection that is readable has been closed by the server.
        if self.descriptor >= 0, self.wait(for: POLLIN, seconds: 0) { self.disconnect() }
        if self.descriptor < 0 { try self.connect() }
        var isReusable = false
        defer { if !isReusable { self.disconnect() } }
        try self.begin(request.bytes(self.address))
        guard let response = try self.response(isWaiting: true) else { throw .noAnswer("the time is up") }
        isReusable = !response.isLast
        let headers = self.input.headers(of: response)
        return HTTPReply(status: response.status, headers: headers, body: self.input.consume(response) { Array($0) })
    }

    package func connect() throws(HTTPFailure) {
        var (hints, found) = (addrinfo(), UnsafeMutablePointer<addrinfo>?.none)
        (hints.ai_family, hints.ai_socktype) = (AF_INET, Int32(SOCK_STREAM.rawValue))
        guard getaddrinfo(self.address.host, String(self.address.port), &hints, &found) == 0, let found else {
            throw .notConnected("the host \(self.address.host) could not be looked up")
        }
        defer { freeaddrinfo(found) }
        self.descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        var on: Int32 = 1
        setsockopt(self.descriptor, Int32(IPPROTO_TCP), TCP_NODELAY, &on, socklen_t(MemoryLayout<Int32>.size))
        let whole = Int(self.timeoutSeconds)
        var limit = timeval(tv_sec: whole, tv_usec: Int((self.timeoutSeconds - Double(whole)) * 1_000_000))
        // On Linux the send limit also bounds the time to connect.
        for option in [SO_RCVTIMEO, SO_SNDTIMEO] {
            setsockopt(self.descriptor, SOL_SOCKET, option, &limit, socklen_t(MemoryLayout<timeval>.size))
        }
        do {
            guard Glibc.connect(self.descriptor, found.pointee.ai_addr, found.pointee.ai_addrlen) == 0 else {
                throw SystemFailure(SystemText.message(errno))
            }
            guard self.isEncrypted else { return }
            _ = fcntl(self.descriptor, F_SETFL, O_NONBLOCK)
            let tls = try TLSSession(descriptor: self.descriptor, trust: nil)
            self.tls = tls
            _ = try self.transfer(isWaiting: true) { _ in tls.connect() }
        } catch {
            self.disconnect()
            throw .notConnected("\(error)")
        }
    }

    package func disconnect() {
        self.tls = nil
        if self.descriptor >= 0 { close(exchange(&self.descriptor, with: -1)) }
        self.input.removeAll()
    }

    /// Sends a request. Returns whether the kernel took all of it; the rest goes with `flush`.
    @discardableResult
    package func begin(_ request: [UInt8], isWaiting: Bool = true) throws(HTTPFailure) -> Bool {
        self.output = request[...]
        return try self.flush(isWaiting: isWaiting)
    }

    package func flush(isWaiting: Bool) throws(HTTPFailure) -> Bool {
        while !self.output.isEmpty {
            let count = try self.transfer(isWaiting: isWaiting) { flags in
                self.output.withUnsafeBytes {
                    self.tls?.write($0)
                        ?? Glibc.send(self.descriptor, $0.baseAddress, $0.count, flags | Int32(MSG_NOSIGNAL))
                }
            }
            guard let count else { return false }
            self.output = self.output.dropFirst(count)
        }
        return true
    }

    /// Calls `use` with the status and the body once the response is complete. Returns nil before that.
    package func receive<Value>(isWaiting: Bool, _ use: (Int, UnsafeRawBufferPointer) throws -> Value) throws -> Value?
    {
        guard let response = try self.response(isWaiting: isWaiting) else { return nil }
        guard !response.isLast else {
            throw HTTPFailure.noAnswer("the server closes the connection after status \(response.status)")
        }
        return try self.input.consume(response) { try use(response.status, $0) }
    }

    private func response(isWaiting: Bool) throws(HTTPFailure) -> ResponseBuffer.Response? {
        while true {
            let count = try self.transfer(isWaiting: isWaiting) { flags in
                self.input.fill { self.tls?.read(into: $0) ?? recv(self.descriptor, $0.baseAddress, $0.count, flags) }
            }
            guard count != nil else { return nil }
            if let response = try self.input.response() { return response }
        }
    }

    /// Repeats a call until it makes progress. Nil if it would block and `isWaiting` is false.
    private func transfer(isWaiting: Bool, _ call: (_ flags: Int32) -> Int) throws(HTTPFailure) -> Int? {
        while true {
            errno = 0
            let count = call(isWaiting ? 0 : Int32(MSG_DONTWAIT))
            let number = errno
            if count > 0 { return count }
            if let events = self.tls?.awaitedEvents(after: count) {
                guard isWaiting else { return nil }
                guard self.wait(for: events, seconds: self.timeoutSeconds) else { throw .noAnswer("the time is up") }
                continue
            }
            if number == EAGAIN, !isWaiting { return nil }
            let reason = number == 0 ? "the connection was closed" : SystemText.message(number)
            throw .noAnswer(self.tls?.failure ?? reason)
        }
    }

    private func wait(for events: Int32, seconds: Double) -> Bool {
        var entry = pollfd(fd: self.descriptor, events: Int16(events), revents: 0)
        return poll(&entry, 1, Int32(seconds * 1_000)) > 0
    }
}
