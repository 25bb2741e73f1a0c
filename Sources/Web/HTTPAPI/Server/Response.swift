import Basics

/// An HTTP response. The date, server, length and connection headers are added when it is written.
package struct Response: Sendable {
    package var status: Int
    /// Nil if there is no body.
    package var contentType: String?
    /// Further header fields. Names and values are our own: nothing a client sent may appear here.
    package var fields: [(name: String, value: String)] = []
    package var body: [UInt8]?
    /// Whether `body` is JSON that the route wrote, rather than stored content, which must keep its bytes.
    var isWrittenJSON = false
    /// Replaces `body` if that is too large for memory.
    var spooled: SpooledBody?
    /// Replaces `body` with a stream, which lasts until the closure returns or its task is cancelled.
    var feed: (@Sendable (_ write: FeedWriter) async -> Void)?
    /// Replaces `body` with a stream of known length.
    package var download: Download?
    /// Holds the memory reservation of a large body until it is written.
    var share: BodyBudget.Share?
    /// Called if the client has certainly not received the whole body.
    package var onLoss: (@Sendable () -> Void)?

    package init(
        status: Int,
        contentType: String? = nil,
        fields: [(name: String, value: String)] = [],
        body: [UInt8]? = nil,
        spooled: SpooledBody? = nil
    ) {
        self.status = status
        self.contentType = contentType
        self.fields = fields
        self.body = body
        self.spooled = spooled
    }

    /// The header fields, except those of the connection.
    func headers(date: String = DateHeader.text) -> HeaderList {
        var headers = HeaderList()
        headers.reserveCapacity(7 + self.fields.count)
        if let contentType { headers.add(name: "Content-Type", value: contentType) }
        for (name, value) in self.fields { headers.add(name: name, value: value) }
        if let contentType {
            if !self.hasField("X-Content-Type-Options") {
                headers.add(name: "X-Content-Type-Options", value: "nosniff")
            }
            if !self.hasField("Cache-Control") { headers.add(name: "Cache-Control", value: "no-store") }
            // A deployed file may contain a script, which a browser would run with the viewer's session.
            if !contentType.hasSuffix("json"), !self.hasField("Content-Security-Policy") {
                headers.add(name: "Content-Security-Policy", value: "default-src 'none'; sandbox")
            }
        }
        if self.status != 204, self.status != 304, self.feed == nil {
            let count = self.download?.byteCount ?? Int64(self.body?.count ?? self.spooled?.count ?? 0)
            headers.add(name: "Content-Length", value: String(count))
        }
        headers.add(name: "Date", value: date)
        headers.add(name: "Server", value: "Thalweg")
        return headers
    }

    /// Sends a body that is not written at once; nil if there is no such body.
    func largeBody(spool: Spool?) -> Download.Sender? {
        if let download { return download.send }
        if let spooled { return OutgoingBody(spooled).send }
        guard let body, body.count > Spool.blockBytes else { return nil }
        return OutgoingBody(body, share: self.share, spool: spool).send
    }

    /// Sends the body to a client that has closed its side, which may still read or be gone. One that is gone resets
    /// the connection when data arrives, so the last byte waits for that, and then fails. Nil without `onLoss`.
    func probingBody() -> Download.Sender? {
        guard self.onLoss != nil, let body, let last = body.last else { return nil }
        return { write in
            try await write(body.dropLast())
            try await Task.sleep(for: .milliseconds(200))
            try await write([last])
        }
    }

    private func hasField(_ name: String) -> Bool { self.fields.contains { $0.name == name } }
}
