import ProcessKit

/// Where a server listens.
struct Endpoint: Hashable {
    var host = "127.0.0.1"
    var port: UInt16
    var isEncrypted = false
    /// Sent with each request.
    var token: String?
    var timeoutSeconds = 60.0

    var address: HTTPAddress { HTTPAddress(host: self.host, port: self.port) }

    var url: String { "\(self.isEncrypted ? "https" : "http")://\(self.host):\(self.port)" }

    func connect() throws -> HTTPConnection {
        let connection = HTTPConnection(
            self.address,
            timeoutSeconds: self.timeoutSeconds,
            isEncrypted: self.isEncrypted
        )
        try connection.connect()
        return connection
    }
}
