import COpenSSL
import Foundation
import OutboundHTTP
import ProcessKit
import Synchronization
import System
import Testing

/// A server on loopback that runs a script for each connection, on a thread of its own.
final class RawServer: Sendable {
    struct Security: Sendable {
        var certificate = TestIdentity.server
        var clientAuthority: TestIdentity?
        var speaksHTTP2 = false
    }

    let port: Int
    let url: String
    private let listener: Int32
    private let counts = Mutex((connections: 0, requests: [String]()))
    private let notes = AsyncStream.makeStream(of: String.self)

    var connections: Int { counts.withLock { $0.connections } }
    /// The heads of the requests so far.
    var requests: [String] { counts.withLock { $0.requests } }

    init(host: String = "127.0.0.1", security: Security? = nil, _ script: @escaping @Sendable (Peer) -> Void) throws {
        signal(SIGPIPE, SIG_IGN)
        let listener = socket(AF_INET, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_addr.s_addr = inet_addr(host)
        var size = socklen_t(MemoryLayout<sockaddr_in>.size)
        let status = withUnsafeMutablePointer(to: &address) {
            $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                bind(listener, $0, size) + listen(listener, 64) + getsockname(listener, $0, &size)
            }
        }
        try #require(status == 0)
        self.listener = listener
        port = Int(address.sin_port.bigEndian)
        url = (security == nil ? "http://\(host):" : "https://localhost:") + String(port)
        Thread.detachNewThread {
            while case let descriptor = accept(listener, nil, nil), descriptor >= 0 {
                _ = fcntl(descriptor, F_SETFD, FD_CLOEXEC)
                self.counts.withLock { $0.connections += 1 }
                Thread.detachNewThread {
                    let peer = Peer(descriptor, of: self)
                    if security.map(peer.secure) ?? true { script(peer) }
                    peer.close()
                }
            }
            close(listener)
        }
    }

    /// Answers every request with the same bytes.
    convenience init(host: String = "127.0.0.1", security: Security? = nil, answering text: String = Peer.ok) throws {
        try self.init(host: host, security: security) { peer in
            while peer.readRequest() != nil { peer.write(text) }
        }
    }

    /// Refuses further connections.
    func stop() { shutdown(listener, Int32(SHUT_RDWR)) }

    /// Waits for what a script tells the test.
    func nextNote() async -> String? { await notes.stream.first { _ in true } }

    /// The server's end of a connection. All calls block.
    final class Peer {
        static let ok = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok"

        let descriptor: Int32
        private let server: RawServer
        private var session: OpaquePointer?
        private var unread: [UInt8] = []

        fileprivate init(_ descriptor: Int32, of server: RawServer) {
            self.descriptor = descriptor
            self.server = server
        }

        func note(_ text: String) { server.notes.continuation.yield(text) }

        func stopServer() { server.stop() }

        func secure(_ security: Security) -> Bool {
            let context = SSL_CTX_new(TLS_server_method())
            defer { SSL_CTX_free(context) }
            security.certificate.withFile { path in
                SSL_CTX_use_certificate_chain_file(context, path)
                SSL_CTX_use_PrivateKey_file(context, path, SSL_FILETYPE_PEM)
            }
            security.clientAuthority?.withFile { path in
                SSL_CTX_load_verify_locations(context, path, nil)
                SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nil)
            }
            if security.speaksHTTP2 {
                // The client's first offer.
                SSL_CTX_set_alpn_select_cb(
                    context,
                    { _, chosen, length, offers, _, _ in
                        chosen?.pointee = offers?.successor()
                        length?.pointee = offers?.pointee ?? 0
                        return SSL_TLSEXT_ERR_OK
                    },
                    nil
                )
            }
            session = SSL_new(context)
            SSL_set_fd(session, descriptor)
            if SSL_accept(session) == 1 { return true }
            // Closing with unread bytes would reset the connection, and could overtake the alert.
            SSL_free(session.take())
            drain()
            return false
        }

        /// Fewer only if the client closes first.
        func read(_ count: Int) -> [UInt8] {
            while unread.count < count, fill() {}
            defer { unread.removeFirst(min(count, unread.count)) }
            return Array(unread.prefix(count))
        }

        func read(through end: String) -> String? {
            repeat {
                if let found = unread.firstRange(of: end.utf8) {
                    return String(decoding: read(found.upperBound), as: UTF8.self)
                }
            } while fill()
            return nil
        }

        @discardableResult
        func readHead() -> String? {
            guard let head = read(through: "\r\n\r\n") else { return nil }
            server.counts.withLock { $0.requests.append(head) }
            return head
        }

        /// - Returns: its body.
        @discardableResult
        func readRequest() -> [UInt8]? {
            guard let head = readHead() else { return nil }
            return read(head.firstMatch(of: /Content-Length: (\d+)/).flatMap { Int($0.1) } ?? 0)
        }

        /// Reads until the client closes.
        ///
        /// - Returns: the number of bytes.
        @discardableResult
        func drain() -> Int {
            var count = 0
            repeat { count += exchange(&unread, with: []).count } while fill()
            return count
        }

        func write(_ text: String) { write(Array(text.utf8)) }

        func write(_ bytes: [UInt8]) {
            if let session {
                SSL_write(session, bytes, Int32(bytes.count))
            } else {
                _ = Glibc.write(descriptor, bytes, bytes.count)
            }
        }

        /// False if the client takes nothing for a while.
        var isWritable: Bool {
            var entry = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
            return poll(&entry, 1, 200) > 0
        }

        func sendClosingAlert() { if let session { SSL_shutdown(session) } }

        fileprivate func close() {
            SSL_free(session)
            Glibc.close(descriptor)
        }

        private func fill() -> Bool {
            let piece = [UInt8](unsafeUninitializedCapacity: 1 << 16) { space, count in
                let start = space.baseAddress
                count = max(
                    0,
                    session.map { Int(SSL_read($0, start, 1 << 16)) } ?? Glibc.read(descriptor, start, 1 << 16)
                )
            }
            unread += piece
            return !piece.isEmpty
        }
    }
}

/// A self-signed certificate for `localhost`.
struct TestIdentity: Sendable {
    static let server = TestIdentity("server")
    static let client = TestIdentity("client")

    /// The certificate and its key.
    let text: String

    init(_ name: String, for names: String = "DNS:localhost") {
        let command =
            "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=\(name) "
            + "-addext subjectAltName=\(names) -out - -keyout -"
        text = (try? CommandResult.require(command.split(separator: " ").map(String.init)))?.output ?? ""
    }

    var pem: PEMText { PEMText(text.utf8, named: "the test's") }
    var identity: TLSIdentity { TLSIdentity(certificate: pem, key: pem) }

    func withFile(_ body: (String) -> Void) {
        let path = NSTemporaryDirectory() + "/thalweg-\(UUID()).pem"
        #expect(FileManager.default.createFile(atPath: path, contents: Data(text.utf8)))
        body(path)
        unlink(path)
    }
}

extension OutboundClient {
    /// Trusts the test's server, and ignores the environment's proxies.
    static func testing(
        connectTimeout: Duration = .seconds(60),
        readTimeout: Duration? = nil,
        idleTimeout: Duration = .seconds(60),
        connections: Int = 8,
        proxies: ProxySettings = .none
    ) -> OutboundClient {
        OutboundClient(
            Settings(
                connectTimeout: connectTimeout,
                readTimeout: readTimeout,
                idleTimeout: idleTimeout,
                connections: connections,
                security: ClientSecurity(authorities: TestIdentity.server.text),
                proxies: proxies
            )
        )
    }

    /// The body of the response.
    @discardableResult
    func text(_ request: OutboundRequest) async throws -> String {
        String(decoding: try await send(request).body.collect(upTo: 1 << 20), as: UTF8.self)
    }

    func failure(_ request: OutboundRequest) async -> OutboundFailure? {
        await #expect(throws: OutboundFailure.self) { try await self.text(request) }
    }
}
