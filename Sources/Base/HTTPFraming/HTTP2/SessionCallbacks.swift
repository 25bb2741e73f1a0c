import Basics
import CNghttp2

/// What libnghttp2 calls while it reads and writes frames.
enum SessionCallbacks {
    /// Never changed after it is made.
    nonisolated(unsafe) static let table: OpaquePointer? = {
        var table: OpaquePointer?
        nghttp2_session_callbacks_new(&table)
        nghttp2_session_callbacks_set_on_begin_headers_callback(table) { _, frame, context in
            if let frame, frame.pointee.headers.cat == NGHTTP2_HCAT_REQUEST { session(context).begin(frame.pointee.hd) }
            return 0
        }
        nghttp2_session_callbacks_set_on_header_callback(table) { _, frame, name, nameCount, value, count, _, context in
            guard let frame else { return 0 }
            let isWithinLimit = session(context).addField(
                name: UnsafeBufferPointer(start: name, count: nameCount),
                value: UnsafeBufferPointer(start: value, count: count),
                of: frame.pointee.hd
            )
            // The library resets the stream, and skips its other fields.
            return isWithinLimit ? 0 : NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE.rawValue
        }
        // Without this, the library would drop a field with a forbidden character and serve the request.
        nghttp2_session_callbacks_set_on_invalid_header_callback(table) { _, _, _, _, _, _, _, _ in
            NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE.rawValue
        }
        nghttp2_session_callbacks_set_on_data_chunk_recv_callback(table) { handle, _, id, bytes, count, context in
            session(context).streams[id]?.take(Array(UnsafeBufferPointer(start: bytes, count: count)))
            return nghttp2_session_consume_connection(handle, count)
        }
        nghttp2_session_callbacks_set_on_frame_recv_callback(table) { _, frame, context in
            if let frame { session(context).didReceive(frame) }
            // Stops the reading. What is due is still sent.
            return session(context).hasFailed ? NGHTTP2_ERR_CALLBACK_FAILURE.rawValue : 0
        }
        nghttp2_session_callbacks_set_on_frame_send_callback(table) { _, frame, context in
            if let frame { session(context).didSend(frame) }
            return 0
        }
        nghttp2_session_callbacks_set_on_stream_close_callback(table) { _, id, _, context in
            session(context).streams.removeValue(forKey: id)?.close()
            return 0
        }
        return table
    }()

    static var bodyProvider: nghttp2_data_provider {
        nghttp2_data_provider(source: nghttp2_data_source()) { _, id, start, count, flags, _, context in
            let frame = UnsafeMutableRawBufferPointer(start: start, count: count)
            guard let filled = session(context).fill(frame, of: id) else { return Int(NGHTTP2_ERR_DEFERRED.rawValue) }
            flags?.pointee |= filled.flags
            return filled.count
        }
    }
}

private func session(_ context: UnsafeMutableRawPointer?) -> HTTP2Session {
    guard let context else { preconditionFailure("a session passes itself to the library") }
    return Unmanaged<HTTP2Session>.fromOpaque(context).takeUnretainedValue()
}

extension HTTP2Session {
    fileprivate func begin(_ frame: nghttp2_frame_hd) {
        let stream = HTTP2Stream(id: frame.stream_id, session: self)
        // The library accepts streams until GOAWAY has left, and then closes them. That frame tells the client that
        // they were not processed, so they must never be opened.
        if self.isGoingAway { stream.head = nil }
        self.streams[frame.stream_id] = stream
    }

    fileprivate func addField(
        name: UnsafeBufferPointer<UInt8>,
        value: UnsafeBufferPointer<UInt8>,
        of frame: nghttp2_frame_hd
    ) -> Bool {
        guard let stream = self.streams[frame.stream_id] else { return false }
        stream.headerBytes += name.count + value.count + 32
        guard stream.headerBytes <= self.limits.headerBytes else { return false }
        let text = String(decoding: value, as: UTF8.self)
        switch String(decoding: name, as: UTF8.self) {
        case ":method": stream.head?.method = RequestMethod(rawValue: text)
        case ":path": stream.head?.target = text
        case ":authority": stream.authority = text
        case ":scheme": break
        case let name: stream.head?.headers.add(name: name, value: text)
        }
        return true
    }

    fileprivate func didReceive(_ frame: UnsafePointer<nghttp2_frame>) {
        let header = frame.pointee.hd
        // The flag that ends a stream is also the one that acknowledges a PING or SETTINGS.
        let isFlagged = UInt32(header.flags) & NGHTTP2_FLAG_END_STREAM.rawValue != 0
        switch nghttp2_frame_type(UInt32(header.type)) {
        case NGHTTP2_PING, NGHTTP2_SETTINGS:
            if !isFlagged { self.count(.controlFrame) }
        case NGHTTP2_RST_STREAM:
            if self.streams[header.stream_id] != nil { self.count(.cancellation) }
        case NGHTTP2_DATA where !isFlagged:
            if header.length == frame.pointee.data.padlen {
                self.count(.emptyFrame)
            } else {
                self.floods.noteProgress()
            }
        case NGHTTP2_DATA, NGHTTP2_HEADERS:
            self.floods.noteProgress()
            guard let stream = self.streams[header.stream_id] else { return }
            stream.isRequestOpen = !isFlagged
            if var head = stream.head.take() {
                if let authority = stream.authority, !head.headers.contains(name: "host") {
                    head.headers.add(name: "host", value: authority)
                }
                self.delegate?.opened(stream, head)
            }
            if isFlagged { stream.delegate?.requestEnded() }
        default: break
        }
    }

    fileprivate func didSend(_ frame: UnsafePointer<nghttp2_frame>) {
        switch nghttp2_frame_type(UInt32(frame.pointee.hd.type)) {
        // The server cancels; all other resets are the library's.
        case NGHTTP2_RST_STREAM where frame.pointee.rst_stream.error_code != NGHTTP2_CANCEL.rawValue:
            self.count(.streamError)
        case NGHTTP2_GOAWAY where frame.pointee.goaway.error_code != NGHTTP2_NO_ERROR.rawValue: self.hasFailed = true
        default: break
        }
    }

    /// - Returns: nil if the stream has nothing to send yet.
    fileprivate func fill(_ frame: UnsafeMutableRawBufferPointer, of id: Int32) -> (count: Int, flags: UInt32)? {
        guard let stream = self.streams[id] else { return nil }
        let count = stream.fill(frame, completed: &self.completions)
        guard stream.isSentCompletely else { return count > 0 ? (count, 0) : nil }
        guard let trailers = stream.takeTrailers() else { return (count, NGHTTP2_DATA_FLAG_EOF.rawValue) }
        self.submitTrailers(trailers, to: stream)
        return (count, NGHTTP2_DATA_FLAG_EOF.rawValue | NGHTTP2_DATA_FLAG_NO_END_STREAM.rawValue)
    }

    private func count(_ kind: FloodGuard.Kind) {
        if !self.floods.admit(kind, at: self.now) { self.fail(NGHTTP2_ENHANCE_YOUR_CALM, kind.rawValue) }
    }
}
