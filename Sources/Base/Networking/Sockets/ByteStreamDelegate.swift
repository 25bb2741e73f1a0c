/// Receives the events of a stream, on its loop. No event arrives within a call of one of the stream's methods.
package protocol ByteStreamDelegate: AnyObject {
    /// A stream that was dialled has reached its peer.
    func connected()
    /// The TLS handshake is complete.
    func secured()
    /// The bytes are valid during the call.
    func received(_ bytes: UnsafeRawBufferPointer)
    /// The peer sends no more, but may still read.
    ///
    /// - Parameter isClean: false if TLS ended without close_notify, so that the input may have been cut off.
    func inputEnded(isClean: Bool)
    func becameWritable()
    /// The last event, which comes exactly once, after the completions of all earlier writes.
    func closed()
}

extension ByteStreamDelegate {
    package func connected() {}
    package func secured() {}
    package func becameWritable() {}
}

/// Why a stream has closed by itself.
package enum StreamFailure: Sendable, Hashable {
    /// The system's error number.
    case system(Int32)
    case tls(TLSFailure)
    case endedDuringHandshake
}
