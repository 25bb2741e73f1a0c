import Glibc

/// The client side of TLS on a connected socket, with the system's OpenSSL. It does not check the certificate: its only
/// peers are the servers that this program has started.
final class TLSSession {
    private typealias Handle = UnsafeMutableRawPointer
    private typealias Constant = @convention(c) () -> UnsafeMutableRawPointer?
    private typealias Make = @convention(c) (UnsafeMutableRawPointer?) -> UnsafeMutableRawPointer?
    private typealias Free = @convention(c) (UnsafeMutableRawPointer?) -> Void
    private typealias Step = @convention(c) (UnsafeMutableRawPointer?) -> Int32
    private typealias Reason = @convention(c) (UnsafeMutableRawPointer?, Int32) -> Int32
    private typealias Transfer = @convention(c) (UnsafeMutableRawPointer?, UnsafeRawPointer?, Int32) -> Int32
    private typealias Attach =
        @convention(c) (UnsafeMutableRawPointer?, UnsafeMutableRawPointer?, UnsafeMutableRawPointer?) -> Void

    /// Loaded when it is first needed, so that building takes no headers and other measurements no library.
    private struct Library {
        private let handle: Handle

        init() throws {
            guard let handle = dlopen("libssl.so.3", RTLD_NOW) else {
                throw BenchError("Expected OpenSSL 3, but libssl.so.3 cannot be loaded (Debian: libssl3)")
            }
            self.handle = handle
        }

        func function<Function>(_ name: String, _ type: Function.Type) throws -> Function {
            guard let address = dlsym(self.handle, name) else { throw BenchError("Expected \(name) in libssl.so.3") }
            return unsafeBitCast(address, to: type)
        }
    }

    /// `SSL_ERROR_WANT_READ`.
    private static let wantsInput: Int32 = 2

    private let descriptor: Int32
    private let session: Handle?
    /// OpenSSL reads and writes these two buffers, so that the caller decides for each call whether the socket blocks.
    private let incoming: Handle?
    private let outgoing: Handle?
    private let readPlain: Transfer
    private let writePlain: Transfer
    private let readBuffer: Transfer
    private let writeBuffer: Transfer
    private let reason: Reason
    private let release: Free
    private var scratch = [UInt8](repeating: 0, count: 64 << 10)

    /// Returns when the handshake is done.
    init(descriptor: Int32) throws {
        let library = try Library()
        let handshake = try library.function("SSL_connect", Step.self)
        self.descriptor = descriptor
        self.readPlain = try library.function("SSL_read", Transfer.self)
        self.writePlain = try library.function("SSL_write", Transfer.self)
        self.readBuffer = try library.function("BIO_read", Transfer.self)
        self.writeBuffer = try library.function("BIO_write", Transfer.self)
        self.reason = try library.function("SSL_get_error", Reason.self)
        self.release = try library.function("SSL_free", Free.self)
        let method = try library.function("TLS_client_method", Constant.self)()
        let context = try library.function("SSL_CTX_new", Make.self)(method)
        let session = try library.function("SSL_new", Make.self)(context)
        try library.function("SSL_CTX_free", Free.self)(context)
        let memory = try library.function("BIO_s_mem", Constant.self)()
        let makeBuffer = try library.function("BIO_new", Make.self)
        let (incoming, outgoing) = (makeBuffer(memory), makeBuffer(memory))
        guard session != nil, incoming != nil, outgoing != nil else { throw BenchError("Expected a TLS session") }
        try library.function("SSL_set_bio", Attach.self)(session, incoming, outgoing)
        self.session = session
        self.incoming = incoming
        self.outgoing = outgoing
        while true {
            let code = handshake(session)
            let isWaiting = code != 1 && self.reason(session, code) == Self.wantsInput
            let output = self.takeOutput()
            guard output.isEmpty || send(descriptor, output, output.count, Int32(MSG_NOSIGNAL)) == output.count else {
                throw BenchError.system("send a TLS handshake")
            }
            if code == 1 { return }
            guard isWaiting, self.receiveRecords(flags: 0) > 0 else {
                throw BenchError("Expected a TLS handshake, but it failed")
            }
        }
    }

    deinit { self.release(self.session) }

    /// The records to send for these bytes.
    func encrypt(_ bytes: [UInt8]) throws -> [UInt8] {
        let count = bytes.withUnsafeBytes { self.writePlain(self.session, $0.baseAddress, Int32($0.count)) }
        guard Int(count) == bytes.count else { throw BenchError("Expected to encrypt a request, but TLS has ended") }
        return self.takeOutput()
    }

    /// Like `recv`. More may be buffered here although the socket is empty.
    func receive(into buffer: UnsafeMutableRawBufferPointer, flags: Int32) -> Int {
        while true {
            let count = self.readPlain(self.session, buffer.baseAddress, Int32(clamping: buffer.count))
            if count > 0 { return Int(count) }
            guard self.reason(self.session, count) == Self.wantsInput else { return 0 }
            let received = self.receiveRecords(flags: flags)
            if received <= 0 { return received }
        }
    }

    private func receiveRecords(flags: Int32) -> Int {
        let (descriptor, write, incoming) = (self.descriptor, self.writeBuffer, self.incoming)
        return self.scratch.withUnsafeMutableBytes { (buffer: UnsafeMutableRawBufferPointer) -> Int in
            let count = recv(descriptor, buffer.baseAddress, buffer.count, flags)
            if count > 0 { _ = write(incoming, buffer.baseAddress, Int32(count)) }
            return count
        }
    }

    private func takeOutput() -> [UInt8] {
        let (read, outgoing) = (self.readBuffer, self.outgoing)
        return self.scratch.withUnsafeMutableBytes { (buffer: UnsafeMutableRawBufferPointer) -> [UInt8] in
            var output: [UInt8] = []
            while true {
                let count = Int(read(outgoing, buffer.baseAddress, Int32(buffer.count)))
                if count > 0 { output.append(contentsOf: UnsafeRawBufferPointer(rebasing: buffer[..<count])) }
                if count < buffer.count { return output }
            }
        }
    }
}
