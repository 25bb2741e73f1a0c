package import Basics

/// Receives the rest of a request, after its head.
package protocol HTTP2StreamDelegate: AnyObject {
    func received(_ bytes: [UInt8])
    /// The request is complete. Trailers are dropped.
    func requestEnded()
    /// Both sides have ended the stream, one has reset it, or the connection is gone. Called once, and never from
    /// within a method of the stream.
    func closed()
}

/// One request and its response on an HTTP/2 connection. Like its session, it is used on one thread. Once it is
/// closed, its methods do nothing.
package final class HTTP2Stream {
    private struct Write {
        var bytes: ArraySlice<UInt8>
        let completion: ((Bool) -> Void)?
    }

    private static let lowWatermark = 32 << 10
    private static let highWatermark = 64 << 10

    let id: Int32
    /// Nil once the stream is closed.
    private(set) var session: HTTP2Session?
    /// Nil once it is complete.
    var head: RequestHead? = RequestHead(method: .GET, target: "", version: .http2)
    var authority: String?
    var headerBytes = 0
    /// Whether the end of the response has been passed to this stream, or the server has reset it.
    private var isAnswered = false
    private var isResetByServer = false
    private var writes: ArraySlice<Write> = []
    private var unsentCount = 0
    private var trailers: HeaderList?
    /// Bytes for which the client has not been given room again.
    private var heldCount = 0

    /// Held until the stream is closed.
    package var delegate: (any HTTP2StreamDelegate)?
    /// Whether the client has yet to end its request.
    package internal(set) var isRequestOpen = true
    /// False from when 64 KiB wait for the client until fewer than 32 KiB do.
    package private(set) var isWritable = true
    /// While this is false, the client can send only the rest of its window of 64 KiB.
    package var isReading = true {
        didSet { if self.isReading { self.giveRoom() } }
    }

    init(id: Int32, session: HTTP2Session) {
        self.id = id
        self.session = session
        self.head?.headers.reserveCapacity(8)
    }

    /// Sends an interim response, such as 100 Continue.
    package func inform(status: Int) { self.session?.submitInterim(status: status, to: self) }

    /// Sends the head of the response. Unless it is complete, `write` and `end` follow.
    package func respond(status: Int, headers: HeaderList, isComplete: Bool = false) {
        guard !self.isAnswered else { return }
        self.isAnswered = isComplete
        self.session?.submitResponse(status: status, headers: headers, hasBody: !isComplete, to: self)
    }

    /// - Parameter completion: called with true when flow control has let all bytes through, and with false if the
    ///   stream closes first; at once if it is closed or ended already.
    package func write(_ bytes: [UInt8], completion: ((Bool) -> Void)? = nil) {
        guard let session, !self.isAnswered else { return completion?(false) ?? () }
        self.writes.append(Write(bytes: bytes[...], completion: completion))
        self.unsentCount += bytes.count
        if self.unsentCount > Self.highWatermark { self.isWritable = false }
        session.resume(self)
    }

    /// Ends the response after what has been written.
    package func end(trailers: HeaderList? = nil) {
        guard !self.isAnswered else { return }
        self.isAnswered = true
        self.trailers = trailers
        self.session?.resume(self)
    }

    /// Cancels the stream, and drops what has not been sent.
    package func reset() {
        guard !self.isResetByServer else { return }
        self.isAnswered = true
        self.isResetByServer = true
        self.session?.submitReset(of: self)
    }

    // MARK: For the session

    func take(_ bytes: [UInt8]) {
        self.heldCount += bytes.count
        self.delegate?.received(bytes)
        if self.isReading { self.giveRoom() }
    }

    private func giveRoom() {
        if self.heldCount > 0 { self.session?.giveRoom(exchange(&self.heldCount, with: 0), to: self) }
    }

    /// Moves waiting bytes into a frame, and the completions of finished writes to `completed`.
    ///
    /// - Returns: the number of bytes.
    func fill(_ frame: UnsafeMutableRawBufferPointer, completed: inout [(Bool) -> Void]) -> Int {
        var count = 0
        while var write = self.writes.first {
            let piece = write.bytes.prefix(frame.count - count)
            piece.withUnsafeBytes { UnsafeMutableRawBufferPointer(rebasing: frame[count...]).copyMemory(from: $0) }
            count += piece.count
            write.bytes = write.bytes.dropFirst(piece.count)
            // The slice keeps the elements before its start, so a finished one is emptied.
            self.writes[self.writes.startIndex] = write.bytes.isEmpty ? Write(bytes: [], completion: nil) : write
            guard write.bytes.isEmpty else { break }
            if let completion = write.completion { completed.append(completion) }
            self.writes = self.writes.count == 1 ? [] : self.writes.dropFirst()
        }
        self.unsentCount -= count
        if self.unsentCount < Self.lowWatermark { self.isWritable = true }
        return count
    }

    var isSentCompletely: Bool { self.isAnswered && !self.isResetByServer && self.writes.isEmpty }

    func takeTrailers() -> HeaderList? { self.trailers.take() }

    func close() {
        self.session = nil
        for write in exchange(&self.writes, with: []) { write.completion?(false) }
        self.delegate.take()?.closed()
    }
}
