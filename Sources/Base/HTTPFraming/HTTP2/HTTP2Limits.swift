/// What the client of an HTTP/2 connection may do.
package struct HTTP2Limits: Sendable {
    /// Streams open at once.
    package var streamCount: Int
    /// The unpacked headers and trailers of a request, with 32 bytes for each field (RFC 9113, section 6.5.2).
    package var headerBytes: Int
    /// PING and SETTINGS frames, which have to be answered.
    package var controlFrames = RateLimit(200, within: .seconds(10))

    package init(streamCount: Int, headerBytes: Int) {
        self.streamCount = streamCount
        self.headerBytes = headerBytes
    }

    /// A reset stream no longer counts as open, although its work goes on. A client may cancel all its streams twice.
    var resets: RateLimit { RateLimit(2 * self.streamCount, within: .seconds(30)) }
}

/// Counts events in fixed windows of time.
package struct RateLimit: Sendable {
    private let limit: Int
    private let window: Duration
    private var count = 0
    private var windowEnd = Duration.zero

    package init(_ limit: Int, within window: Duration) {
        self.limit = limit
        self.window = window
    }

    /// - Returns: false if this event is one too many.
    mutating func admit(at now: Duration) -> Bool {
        if now >= self.windowEnd {
            self.windowEnd = now + self.window
            self.count = 0
        }
        self.count += 1
        return self.count <= self.limit
    }
}
