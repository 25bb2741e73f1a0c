package import Basics
import CNghttp2

package protocol HTTP2SessionDelegate: AnyObject {
    /// The head of a request has arrived. Set the stream's delegate, or reset it.
    func opened(_ stream: HTTP2Stream, _ head: RequestHead)
    /// `output` has more. Call it later, not from here.
    func outputIsDue()
}

/// The server's side of an HTTP/2 connection, from bytes to streams and back, on libnghttp2. It adds the limits that
/// the library lacks. It is used on one thread, and has to be closed.
package final class HTTP2Session {
    /// The window of the whole connection. Only those of its streams hold a client back.
    private static let windowBytes: Int32 = 1 << 20

    let limits: HTTP2Limits
    var floods: FloodGuard
    var streams: [Int32: HTTP2Stream] = [:]
    /// Of writes that have gone into frames. They are called when the library has returned.
    var completions: [(Bool) -> Void] = []
    private(set) var now = Duration.zero
    private(set) weak var delegate: (any HTTP2SessionDelegate)?
    /// Nil once it is closed.
    private var handle: OpaquePointer?
    private var isOutputDue = false
    /// They close without waiting for their reset to be sent, which a client that does not read would prevent.
    private var resetStreams: [Int32] = []
    /// Whether the client has broken the protocol or a limit.
    package internal(set) var hasFailed = false
    private(set) var isGoingAway = false

    package init(limits: HTTP2Limits) {
        self.limits = limits
        self.floods = FloodGuard(limits)
    }

    /// Begins with the server's settings.
    package func start(delegate: any HTTP2SessionDelegate) {
        self.delegate = delegate
        var options: OpaquePointer?
        nghttp2_option_new(&options)
        defer { nghttp2_option_del(options) }
        nghttp2_option_set_no_auto_window_update(options, 1)
        nghttp2_option_set_no_closed_streams(options, 1)
        // Tokens that were read from a file often end in a blank.
        nghttp2_option_set_no_rfc9113_leading_and_trailing_ws_validation(options, 1)
        // The library also counts resets of finished streams, which some clients send after every call.
        nghttp2_option_set_stream_reset_rate_limit(options, 1 << 40, 1 << 30)
        let context = Unmanaged.passUnretained(self).toOpaque()
        let status = nghttp2_session_server_new2(&self.handle, SessionCallbacks.table, context, options)
        precondition(status == 0, "out of memory")
        let settings = [
            (NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, self.limits.streamCount),
            (NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE, self.limits.headerBytes),
        ].map { nghttp2_settings_entry(settings_id: Int32($0.rawValue), value: UInt32(clamping: $1)) }
        self.submit { nghttp2_submit_settings($0, 0, settings, settings.count) }
        self.submit { nghttp2_session_set_local_window_size($0, 0, 0, Self.windowBytes) }
    }

    /// Whether the connection should be closed once the last output has been written.
    package var isFinished: Bool {
        guard let handle, !self.hasFailed else { return true }
        return nghttp2_session_want_read(handle) == 0 && nghttp2_session_want_write(handle) == 0
    }

    /// Whether so many frames wait for a client that does not read, that nothing more should be read from it.
    package var isCongested: Bool {
        self.handle.map { nghttp2_session_get_outbound_queue_size($0) > 4 * self.limits.streamCount } ?? false
    }

    /// - Parameter now: a monotonic time.
    package func receive(_ bytes: UnsafeRawBufferPointer, at now: Duration) {
        guard let handle, !self.hasFailed else { return }
        self.now = now
        let start = bytes.baseAddress?.assumingMemoryBound(to: UInt8.self)
        let count = nghttp2_session_mem_recv(handle, start, bytes.count)
        if count < 0 { self.fail(NGHTTP2_PROTOCOL_ERROR, String(cString: nghttp2_strerror(Int32(count)))) }
        self.noteOutput()
    }

    /// The frames that can be sent now, until they reach the limit. While the socket is full, call it with 0.
    package func output(upTo limit: Int) -> [UInt8] {
        var bytes: [UInt8] = []
        while let handle, bytes.count < limit {
            var start: UnsafePointer<UInt8>?
            let count = nghttp2_session_mem_send(handle, &start)
            if count < 0 { self.hasFailed = true }
            guard count > 0 else { break }
            // Even a small response has several frames.
            if bytes.isEmpty { bytes.reserveCapacity(max(count, 1_024)) }
            bytes.append(contentsOf: UnsafeBufferPointer(start: start, count: count))
        }
        self.isOutputDue = false
        for completion in exchange(&self.completions, with: []) { completion(true) }
        for id in exchange(&self.resetStreams, with: []) { self.streams.removeValue(forKey: id)?.close() }
        return bytes
    }

    package func ping() { self.submit { nghttp2_submit_ping($0, 0, nil) } }

    /// Sends GOAWAY: the open streams go on, and no further ones are accepted.
    package func goAway() { self.submitGoAway(NGHTTP2_NO_ERROR, "") }

    /// Closes all streams, because the connection is gone. Not for use from within a delegate's method.
    package func close() {
        nghttp2_session_del(self.handle.take())
        for (_, stream) in exchange(&self.streams, with: [:]).sorted(by: { $0.key < $1.key }) { stream.close() }
    }

    /// Ends the connection. Some clients crash on a GOAWAY that gives no reason.
    func fail(_ code: nghttp2_error_code, _ reason: String) {
        if !exchange(&self.hasFailed, with: true) { self.submitGoAway(code, reason) }
    }

    // MARK: For streams

    func submitInterim(status: Int, to stream: HTTP2Stream) {
        withFields(status: status, HeaderList()) { fields in
            self.submit { nghttp2_submit_headers($0, 0, stream.id, nil, fields.baseAddress, fields.count, nil) }
        }
    }

    func submitResponse(status: Int, headers: HeaderList, hasBody: Bool, to stream: HTTP2Stream) {
        withFields(status: status, headers) { fields in
            withUnsafePointer(to: SessionCallbacks.bodyProvider) { body in
                self.submit {
                    nghttp2_submit_response($0, stream.id, fields.baseAddress, fields.count, hasBody ? body : nil)
                }
            }
        }
    }

    func submitTrailers(_ trailers: HeaderList, to stream: HTTP2Stream) {
        withFields(status: nil, trailers) { fields in
            self.submit { nghttp2_submit_trailer($0, stream.id, fields.baseAddress, fields.count) }
        }
    }

    func submitReset(of stream: HTTP2Stream) {
        self.resetStreams.append(stream.id)
        self.submit { nghttp2_submit_rst_stream($0, 0, stream.id, NGHTTP2_CANCEL.rawValue) }
    }

    /// The library refuses this, harmlessly, if it is not waiting for the stream's data.
    func resume(_ stream: HTTP2Stream) { self.submit { nghttp2_session_resume_data($0, stream.id) } }

    func giveRoom(_ count: Int, to stream: HTTP2Stream) {
        self.submit { nghttp2_session_consume_stream($0, stream.id, count) }
    }

    private func submitGoAway(_ code: nghttp2_error_code, _ reason: String) {
        self.isGoingAway = true
        self.submit {
            let last = nghttp2_session_get_last_proc_stream_id($0)
            return nghttp2_submit_goaway($0, 0, last, code.rawValue, reason, reason.utf8.count)
        }
    }

    private func submit(_ call: (OpaquePointer) -> Int32) {
        guard let handle else { return }
        if nghttp2_is_fatal(call(handle)) != 0 { self.hasFailed = true }
        self.noteOutput()
    }

    private func noteOutput() {
        if !exchange(&self.isOutputDue, with: true) { self.delegate?.outputIsDue() }
    }
}

/// Lends header fields to the library, which copies them and lowers the case of their names.
private func withFields(status: Int?, _ headers: HeaderList, _ body: (UnsafeBufferPointer<nghttp2_nv>) -> Void) {
    let statusBytes = ":status200".utf8.count
    let byteCount = headers.reduce(statusBytes) { $0 + $1.name.utf8.count + $1.value.utf8.count }
    withUnsafeTemporaryAllocation(of: UInt8.self, capacity: byteCount) { storage in
        var fields: [nghttp2_nv] = []
        fields.reserveCapacity(headers.count + 1)
        var used = 0
        func store(_ text: String) -> UnsafeMutablePointer<UInt8>? {
            let start = used
            used += UnsafeMutableBufferPointer(rebasing: storage[start...]).initialize(fromContentsOf: text.utf8)
            return storage.baseAddress?.advanced(by: start)
        }
        func add(_ name: String, _ value: String) {
            let nameStart = store(name)
            let valueStart = store(value)
            fields.append(
                nghttp2_nv(
                    name: nameStart,
                    value: valueStart,
                    namelen: name.utf8.count,
                    valuelen: value.utf8.count,
                    flags: 0
                )
            )
        }
        if let status { add(":status", String(status)) }
        for (name, value) in headers { add(name, value) }
        fields.withUnsafeBufferPointer(body)
    }
}
