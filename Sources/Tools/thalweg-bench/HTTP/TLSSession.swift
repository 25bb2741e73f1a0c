import COpenSSL
import Glibc

/// The client side of TLS on a connected socket. It does not check the certificate: its only peers are the servers that
/// this program has started.
final class TLSSession {
    private let descriptor: Int32
    private let session: OpaquePointer
    /// OpenSSL reads and writes these two buffers, so that the caller decides for each call whether the socket blocks.
    private let incoming: OpaquePointer
    private let outgoing: OpaquePointer
    private var scratch = [UInt8](repeating: 0, count: 64 << 10)

    /// Returns when the handshake is done.
    init(descriptor: Int32) throws {
        let context = SSL_CTX_new(TLS_client_method())
        defer { SSL_CTX_free(context) }
        guard let session = SSL_new(context), let incoming = BIO_new(BIO_s_mem()), let outgoing = BIO_new(BIO_s_mem())
        else { throw BenchError("Expected a TLS session") }
        SSL_set_bio(session, incoming, outgoing)
        self.descriptor = descriptor
        self.session = session
        self.incoming = incoming
        self.outgoing = outgoing
        while true {
            let code = SSL_connect(session)
            let isWaiting = code != 1 && SSL_get_error(session, code) == SSL_ERROR_WANT_READ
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

    deinit { SSL_free(self.session) }

    /// The records to send for these bytes.
    func encrypt(_ bytes: [UInt8]) throws -> [UInt8] {
        guard SSL_write(self.session, bytes, Int32(bytes.count)) == bytes.count else {
            throw BenchError("Expected to encrypt a request, but TLS has ended")
        }
        return self.takeOutput()
    }

    /// Like `recv`. More may be buffered here although the socket is empty.
    func receive(into buffer: UnsafeMutableRawBufferPointer, flags: Int32) -> Int {
        while true {
            let count = SSL_read(self.session, buffer.baseAddress, Int32(clamping: buffer.count))
            if count > 0 { return Int(count) }
            guard SSL_get_error(self.session, count) == SSL_ERROR_WANT_READ else { return 0 }
            let received = self.receiveRecords(flags: flags)
            if received <= 0 { return received }
        }
    }

    private func receiveRecords(flags: Int32) -> Int {
        let capacity = self.scratch.count
        let count = recv(self.descriptor, &self.scratch, capacity, flags)
        if count > 0 { BIO_write(self.incoming, self.scratch, Int32(count)) }
        return count
    }

    private func takeOutput() -> [UInt8] {
        let count = BIO_ctrl_pending(self.outgoing)
        var output = [UInt8](repeating: 0, count: count)
        if count > 0 { BIO_read(self.outgoing, &output, Int32(count)) }
        return output
    }
}
