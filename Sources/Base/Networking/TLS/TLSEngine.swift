import COpenSSL

/// One side of a TLS connection, from bytes to bytes. It knows no socket, and holds no bytes once they are taken.
package final class TLSEngine {
    package enum ReadResult: Hashable {
        case bytes(Int)
        /// More bytes of the peer are needed.
        case starved
        /// The peer has sent close_notify.
        case ended
    }

    package let isServer: Bool
    package private(set) var isSecured = false
    private let session: OpaquePointer
    /// OpenSSL's callbacks refer to it.
    private let context: AnyObject
    private var input: ArraySlice<UInt8> = []
    private var output: [UInt8] = []
    private var rejection: TLSFailure.Rejection?
    /// What stopped the last read after it had produced bytes.
    private var nextRead: Result<ReadResult, TLSFailure>?
    /// Session tickets go out with the first write. A client that only uploads would close its socket with tickets
    /// unread, and the reset that follows would cut off its own data.
    private var ticketsOwed = 0

    package convenience init(_ context: TLSServerContext) {
        self.init(context.pointer, of: context, isServer: true)
        self.ticketsOwed = 2
    }

    package convenience init(_ context: MutualTLSContext, isServer: Bool) {
        self.init(context.pointer, of: context, isServer: isServer)
        SSL_set_verify(self.session, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, Self.verified)
    }

    private init(_ pointer: OpaquePointer, of context: AnyObject, isServer: Bool) {
        guard let session = SSL_new(pointer), let transport = BIO_new(Self.transportMethod) else {
            fatalError("OpenSSL has no memory for a connection")
        }
        self.session = session
        self.context = context
        self.isServer = isServer
        BIO_set_data(transport, Unmanaged.passUnretained(self).toOpaque())
        BIO_set_init(transport, 1)
        // The session owns it from here on.
        SSL_set_bio(session, transport, transport)
        if isServer { SSL_set_accept_state(session) } else { SSL_set_connect_state(session) }
    }

    deinit { SSL_free(self.session) }

    /// What ALPN has selected.
    package var negotiatedProtocol: String? {
        var name: UnsafePointer<UInt8>?
        var length: UInt32 = 0
        SSL_get0_alpn_selected(self.session, &name, &length)
        return length == 0 ? nil : String(decoding: UnsafeBufferPointer(start: name, count: Int(length)), as: UTF8.self)
    }

    /// The first URIs among the names of the peer's certificate; nil if it has shown none.
    package var peerNames: [String]? { SSL_get0_peer_certificate(self.session).map { uriNames(in: $0) } }

    // MARK: Input

    /// Accepts encrypted bytes from the peer.
    package func receive(_ bytes: UnsafeRawBufferPointer) { self.input.append(contentsOf: bytes) }

    /// Whether `read` may have a result without more bytes from the peer.
    package var hasInput: Bool { !self.input.isEmpty || self.nextRead != nil || SSL_pending(self.session) > 0 }

    /// Continues the handshake; true when it is done.
    package func handshake() throws(TLSFailure) -> Bool {
        ERR_clear_error()
        let result = SSL_do_handshake(self.session)
        self.isSecured = result == 1
        guard self.isSecured || SSL_get_error(self.session, result) == SSL_ERROR_WANT_READ else {
            throw TLSFailure(rejection: self.rejection)
        }
        return self.isSecured
    }

    /// Decrypts as many records as fit.
    package func read(into space: UnsafeMutableRawBufferPointer) throws(TLSFailure) -> ReadResult {
        if let result = self.nextRead.take() { return try result.get() }
        ERR_clear_error()
        var filled = 0
        repeat {
            let count = SSL_read(
                self.session,
                space.baseAddress?.advanced(by: filled),
                Int32(clamping: space.count - filled)
            )
            guard count > 0 else {
                let result = self.outcome(ofFailedRead: count)
                guard filled > 0 else { return try result.get() }
                if result != .success(.starved) { self.nextRead = result }
                break
            }
            filled += Int(count)
        } while filled < space.count && self.hasInput
        return .bytes(filled)
    }

    private func outcome(ofFailedRead result: Int32) -> Result<ReadResult, TLSFailure> {
        switch SSL_get_error(self.session, result) {
        case SSL_ERROR_WANT_READ: .success(.starved)
        case SSL_ERROR_ZERO_RETURN: .success(.ended)
        default: .failure(TLSFailure(rejection: self.rejection))
        }
    }

    // MARK: Output

    /// Encrypts all the bytes. Only after the handshake.
    package func write(_ bytes: ArraySlice<UInt8>) throws(TLSFailure) {
        guard !bytes.isEmpty else { return }
        for _ in 0..<exchange(&self.ticketsOwed, with: 0) { SSL_new_session_ticket(self.session) }
        // Each record of 16 KiB grows by less than 32 bytes.
        if self.output.isEmpty { self.output.reserveCapacity(bytes.count + bytes.count / 512 + 32) }
        ERR_clear_error()
        var rest = bytes
        while !rest.isEmpty {
            let count = rest.withUnsafeBytes { SSL_write(self.session, $0.baseAddress, Int32(clamping: $0.count)) }
            guard count > 0 else { throw TLSFailure() }
            rest.removeFirst(Int(count))
        }
    }

    /// Adds close_notify to the output, unless that was done already.
    package func end() {
        guard SSL_get_shutdown(self.session) & SSL_SENT_SHUTDOWN == 0 else { return }
        SSL_shutdown(self.session)
        ERR_clear_error()
    }

    /// Encrypted bytes that wait to be taken.
    package var outputBytes: Int { self.output.count }

    package func takeOutput() -> [UInt8] { exchange(&self.output, with: []) }

    // MARK: Callbacks

    private static func owner(of transport: OpaquePointer?) -> TLSEngine? {
        BIO_get_data(transport).map { Unmanaged<TLSEngine>.fromOpaque($0).takeUnretainedValue() }
    }

    /// Joins OpenSSL to `input` and `output`. Its own memory buffers never shrink. Not changed once it is made.
    private nonisolated(unsafe) static let transportMethod: OpaquePointer? = {
        let method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "engine")
        BIO_meth_set_write(method) { transport, bytes, count in
            TLSEngine.owner(of: transport)?.output.append(
                contentsOf: UnsafeRawBufferPointer(start: bytes, count: Int(count))
            )
            return count
        }
        BIO_meth_set_read(method) { transport, space, room in
            BIO_clear_flags(transport, BIO_FLAGS_READ | BIO_FLAGS_SHOULD_RETRY)
            let space = UnsafeMutableRawBufferPointer(start: space, count: Int(room))
            if let count = TLSEngine.owner(of: transport)?.takeInput(into: space), count > 0 { return Int32(count) }
            BIO_set_flags(transport, BIO_FLAGS_READ | BIO_FLAGS_SHOULD_RETRY)
            return -1
        }
        BIO_meth_set_ctrl(method) { _, command, _, _ in command == BIO_CTRL_FLUSH ? 1 : 0 }
        return method
    }()

    private func takeInput(into space: UnsafeMutableRawBufferPointer) -> Int {
        let count = min(space.count, self.input.count)
        self.input.prefix(count).withUnsafeBytes { space.copyMemory(from: $0) }
        self.input = count == self.input.count ? [] : self.input.dropFirst(count)
        return count
    }

    /// Records why a certificate is rejected, without changing OpenSSL's verdict.
    private static let verified: SSL_verify_cb = { verdict, store in
        guard verdict != 1, let session = X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx()) else {
            return verdict
        }
        TLSEngine.owner(of: SSL_get_rbio(OpaquePointer(session)))?.rejection = TLSFailure.Rejection(
            problem: TLSFailure.CertificateProblem(code: X509_STORE_CTX_get_error(store)),
            names: uriNames(in: X509_STORE_CTX_get0_cert(store))
        )
        return verdict
    }
}
