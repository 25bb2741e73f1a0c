/// Counts the frames that cost a client much less than they cost the server.
struct FloodGuard {
    /// The raw value is the reason that the client is given.
    enum Kind: String {
        case controlFrame = "too many PING or SETTINGS frames"
        /// A DATA frame that neither carries anything nor ends its stream.
        case emptyFrame = "too many empty DATA frames"
        case cancellation = "too many cancelled streams"
        /// A stream that the server had to reset because of a protocol error.
        case streamError = "too many invalid streams"
    }

    /// In a row.
    private static let emptyFrameLimit = 8

    private var emptyFrames = 0
    private var controlFrames: RateLimit
    private var cancellations: RateLimit
    private var streamErrors: RateLimit

    init(_ limits: HTTP2Limits) {
        self.controlFrames = limits.controlFrames
        self.cancellations = limits.resets
        self.streamErrors = limits.resets
    }

    mutating func noteProgress() { self.emptyFrames = 0 }

    mutating func admit(_ kind: Kind, at now: Duration) -> Bool {
        switch kind {
        case .controlFrame: return self.controlFrames.admit(at: now)
        case .cancellation: return self.cancellations.admit(at: now)
        case .streamError: return self.streamErrors.admit(at: now)
        case .emptyFrame:
            self.emptyFrames += 1
            return self.emptyFrames <= Self.emptyFrameLimit
        }
    }
}
