import NIOCore
import NIOHTTP1

/// What a client is answered. Date, server, length and the connection's fields are added when it is written.
struct Response: Sendable {
    var status: Int
    /// Nil if there is no body.
    var contentType: String?
    /// Further header fields. Names and values are our own: nothing a client sent may stand here.
    var fields: [(name: String, value: String)] = []
    var body: ByteBuffer?
    /// In place of a body: one that is too large to be in memory.
    var spooled: SpooledBody?
    /// In place of a body: writes one piece by piece, until it returns or its task is cancelled.
    var feed: (@Sendable (_ write: @Sendable (String) -> Void) async -> Void)?
    /// In place of a body, too.
    var download: Download?
    /// Keeps the room of a large body until it is written.
    var share: BodyRoom.Share?

    /// The head as it goes to the client.
    ///
    /// - Parameter date: the value of the field `Date`.
    /// - Parameter connection: the value of the field `Connection`; nil leaves it to what the version means.
    func head(date: String, connection: String?) -> HTTPResponseHead {
        var headers = HTTPHeaders()
        headers.reserveCapacity(7 + self.fields.count)
        if let contentType { headers.add(name: "Content-Type", value: contentType) }
        for (name, value) in self.fields { headers.add(name: name, value: value) }
        if let contentType {
            func addUnlessSet(_ name: String, _ value: String) {
                if !self.fields.contains(where: { $0.name == name }) { headers.add(name: name, value: value) }
            }
            addUnlessSet("X-Content-Type-Options", "nosniff")
            addUnlessSet("Cache-Control", "no-store")
            // A deployed file may have a script in it, which a browser would run with the session of who opens it.
            if !contentType.hasSuffix("json") { addUnlessSet("Content-Security-Policy", "default-src 'none'; sandbox") }
        }
        if self.status != 204, self.status != 304, self.feed == nil {
            let count = self.download?.byteCount ?? Int64(self.body?.readableBytes ?? self.spooled?.count ?? 0)
            headers.add(name: "Content-Length", value: "\(count)")
        }
        headers.add(name: "Date", value: date)
        headers.add(name: "Server", value: "Thalweg")
        if let connection { headers.add(name: "Connection", value: connection) }
        return HTTPResponseHead(
            version: .http1_1,
            status: HTTPResponseStatus(statusCode: self.status),
            headers: headers
        )
    }
}
