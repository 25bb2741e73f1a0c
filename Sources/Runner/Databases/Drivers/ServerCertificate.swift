import Basics
import Glibc
import ProcessKit

/// The certificate that a database server has shown, whether or not it is trusted.
struct ServerCertificate {
    /// In DER.
    let bytes: [UInt8]

    /// Its SHA-256, in small hexadecimal digits.
    var fingerprint: String { Digest.hexadecimal(Digest.of(bytes)) }

    /// As `openssl x509 -fingerprint -sha256` prints it.
    var shownFingerprint: String {
        Digest.of(bytes).map { Digest.hexadecimal([$0]).uppercased() }.joined(separator: ":")
    }

    /// The only kind of fingerprint that libmariadb takes before version 3.4.
    var sha1: String? { Digest.ofStream(by: "SHA1") { $0(bytes[...]) }.map(Digest.hexadecimal) }

    /// Goes as far as the TLS handshake, because ODBC does not show a certificate. Nil if the server has none.
    static func ofMySQL(host: String, port: Int) throws -> ServerCertificate? {
        let broken = DatabaseError(.connectionLost, "The server \(host):\(port) does not answer")
        guard let socket = connect(to: host, port: port) else { throw broken }
        defer { close(socket) }
        func receive(_ count: Int) throws -> [UInt8] {
            var bytes = [UInt8](repeating: 0, count: count)
            guard recv(socket, &bytes, count, Int32(MSG_WAITALL)) == count else { throw broken }
            return bytes
        }
        // A packet starts with its length in three bytes, and its number.
        let header = try receive(4)
        let greeting = try receive(Int(header[0]) | Int(header[1]) << 8)
        // After the version's text come an id, a part of the challenge, a filler and the capabilities.
        let hasTLS: UInt8 = 0x08
        guard greeting.first == 10, let flags = greeting.drop(while: { $0 != 0 }).dropFirst(15).first else {
            throw broken
        }
        guard flags & hasTLS != 0 else { return nil }
        // The capabilities for protocol 4.1 and TLS, the largest packet, and the character set utf8mb4.
        let request: [UInt8] = [32, 0, 0, 1, 0x01, 0x82 | hasTLS, 0, 0, 0, 0, 0, 1, 45] + repeatElement(0, count: 23)
        guard send(socket, request, request.count, Int32(MSG_NOSIGNAL)) == request.count,
            let tls = try? TLSSession(descriptor: socket, trust: nil), tls.connect() == 1
        else { throw broken }
        return tls.certificate.map(ServerCertificate.init)
    }

    /// A socket whose calls block for up to ten seconds.
    private static func connect(to host: String, port: Int) -> Int32? {
        var (hints, found): (addrinfo, UnsafeMutablePointer<addrinfo>?) = (addrinfo(), nil)
        hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
        guard getaddrinfo(host, String(port), &hints, &found) == 0, let first = found?.pointee else { return nil }
        defer { freeaddrinfo(found) }
        for address in sequence(first: first, next: { $0.ai_next?.pointee }) {
            let descriptor = socket(address.ai_family, address.ai_socktype | Int32(SOCK_CLOEXEC.rawValue), 0)
            guard descriptor >= 0 else { continue }
            var limit = timeval(tv_sec: 10, tv_usec: 0)
            for option in [SO_SNDTIMEO, SO_RCVTIMEO] {
                setsockopt(descriptor, SOL_SOCKET, option, &limit, socklen_t(MemoryLayout<timeval>.size))
            }
            if Glibc.connect(descriptor, address.ai_addr, address.ai_addrlen) == 0 { return descriptor }
            close(descriptor)
        }
        return nil
    }
}
