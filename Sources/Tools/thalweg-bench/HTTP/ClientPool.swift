import Glibc
import ProcessKit

/// Many clients driven by one thread with `poll`, each with at most one request in flight. With a few dozen
/// connections, most of which become readable together when a batch commits, one `poll` costs less than the reads that
/// follow.
final class ClientPool {
    /// A response to one client. The body is valid only during the call.
    struct Answer {
        let client: Int
        let status: Int
        let body: UnsafeRawBufferPointer
        /// From handing the request to the kernel until the response was complete, in nanoseconds.
        let nanoseconds: UInt64
        /// The monotonic time at which the response was complete.
        let time: UInt64
    }

    let requests: RequestWriter
    private let connections: [KeptConnection]
    private var sendTimes: [UInt64]
    /// Clients without a request in flight have the descriptor -1, which `poll` ignores.
    private var watched: [pollfd]

    convenience init(port: UInt16, count: Int) throws { try self.init([Endpoint(port: port)], count: count) }

    /// - Parameter endpoints: at least one; the clients are spread over them in turn.
    init(_ endpoints: [Endpoint], count: Int) throws {
        self.requests = RequestWriter(endpoints[0])
        self.connections = try (0..<count).map { try KeptConnection(endpoints[$0 % endpoints.count]) }
        self.sendTimes = Array(repeating: 0, count: count)
        self.watched = Array(repeating: pollfd(fd: -1, events: 0, revents: 0), count: count)
    }

    /// Sends a request for a client that has none in flight.
    func send(_ request: [UInt8], on client: Int) throws {
        self.sendTimes[client] = monotonicNanoseconds()
        do {
            let isSent = try self.connections[client].begin(request, isWaiting: false)
            self.watched[client].fd = self.connections[client].http.descriptor
            self.watched[client].events = Int16(isSent ? POLLIN : POLLIN | POLLOUT)
        } catch {
            self.disconnect(client)
            throw error
        }
    }

    /// Ends all connections, and with them the requests that still wait.
    func finish() {
        // All at once: the server takes a second to close one with TLS.
        for connection in self.connections.map(\.http) { shutdown(connection.descriptor, Int32(SHUT_WR)) }
        var rest = [UInt8](repeating: 0, count: 4_096)
        for connection in self.connections.map(\.http) {
            // With TLS the socket is non-blocking.
            _ = fcntl(connection.descriptor, F_SETFL, 0)
            while recv(connection.descriptor, &rest, rest.count, 0) > 0 {}
        }
    }

    /// Waits up to the given time for responses and passes each to `handle`, which may send the client's next request.
    /// - Parameter broken: gets a client whose connection has failed. Its next request makes a new one.
    func poll(
        milliseconds: Int32,
        _ handle: (Answer) throws -> Void,
        broken: (Int, HTTPFailure) throws -> Void = { _, failure in throw failure }
    ) throws {
        try Interruption.check()
        var remaining = Glibc.poll(&self.watched, nfds_t(self.watched.count), milliseconds)
        if remaining < 0 {
            if errno == EINTR { return }
            throw BenchError.system("wait for responses")
        }
        for client in self.watched.indices where remaining > 0 {
            let events = Int32(self.watched[client].revents)
            guard events != 0 else { continue }
            remaining -= 1
            do {
                try self.serve(client, events: events, handle)
            } catch let failure as HTTPFailure {
                self.disconnect(client)
                try broken(client, failure)
            }
        }
    }

    private func serve(_ client: Int, events: Int32, _ handle: (Answer) throws -> Void) throws {
        let connection = self.connections[client]
        if events & POLLOUT != 0, try connection.http.flush(isWaiting: false) {
            self.watched[client].events = Int16(POLLIN)
        }
        guard events & ~POLLOUT != 0 else { return }
        let start = self.sendTimes[client]
        _ = try connection.http.receive(isWaiting: false) { status, body in
            let now = monotonicNanoseconds()
            connection.lastUse = now
            self.watched[client].fd = -1
            try handle(Answer(client: client, status: status, body: body, nanoseconds: now - start, time: now))
        }
    }

    private func disconnect(_ client: Int) {
        self.connections[client].http.disconnect()
        self.watched[client].fd = -1
    }
}
