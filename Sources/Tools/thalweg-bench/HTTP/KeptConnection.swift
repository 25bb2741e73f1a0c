import ProcessKit

/// A connection that is replaced after a long rest, since the server closes one that is idle for 75 seconds.
final class KeptConnection {
    private static let restLimitSeconds = 30.0

    let http: HTTPConnection
    /// When it was made, or last got a response.
    var lastUse = monotonicNanoseconds()

    init(_ endpoint: Endpoint) throws { self.http = try endpoint.connect() }

    /// Sends a request, on a new connection if necessary. Returns whether the kernel took all of it.
    func begin(_ request: [UInt8], isWaiting: Bool) throws -> Bool {
        if self.http.descriptor < 0 || (monotonicNanoseconds() - self.lastUse).seconds > Self.restLimitSeconds {
            self.http.disconnect()
            try self.http.connect()
            self.lastUse = monotonicNanoseconds()
        }
        return try self.http.begin(request, isWaiting: isWaiting)
    }
}
