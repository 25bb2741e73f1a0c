import COpenSSL
import Glibc
import Testing

@testable import Networking

/// A client on a blocking socket, whose TLS is OpenSSL's own and shares no code with the streams.
///
/// `@unchecked Sendable`: a test waits for each call before it makes the next.
final class Client: @unchecked Sendable {
    struct Options {
        var protocols: [String] = []
        var version = TLS1_3_VERSION
        var certificate: Certificate?
        var resuming: Client?
    }

    private static let threads = BlockingPool(threads: 64, name: "test-client")

    private var socket: Int32
    private var session: OpaquePointer?
    /// Whether the last read met close_notify.
    private(set) var sawCloseNotify = false

    init(port: Int) throws {
        signal(SIGPIPE, SIG_IGN)
        self.socket = Glibc.socket(AF_INET, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        self.set(SO_RCVTIMEO, to: timeval(tv_sec: 60, tv_usec: 0))
        let address = try #require(NetworkAddress(ip: "127.0.0.1", port: port))
        let result = address.pass { connect(self.socket, $0, $1) }
        try #require(result == 0)
    }

    deinit {
        SSL_free(self.session)
        if self.socket >= 0 { close(self.socket) }
    }

    var isResumed: Bool { SSL_session_reused(self.session) == 1 }

    /// What the server has sent and nobody has read.
    var hasUnreadBytes: Bool {
        var byte: UInt8 = 0
        return recv(self.socket, &byte, 1, Int32(MSG_PEEK | MSG_DONTWAIT)) > 0
    }

    func secure(_ options: Options = Options()) async throws -> Bool {
        let context = SSL_CTX_new(TLS_client_method())
        defer { SSL_CTX_free(context) }
        SSL_CTX_set_security_level(context, 0)
        SSL_CTX_ctrl(context, SSL_CTRL_SET_MIN_PROTO_VERSION, Int(options.version), nil)
        SSL_CTX_ctrl(context, SSL_CTRL_SET_MAX_PROTO_VERSION, Int(options.version), nil)
        let names = options.protocols.flatMap { [UInt8($0.utf8.count)] + $0.utf8 }
        SSL_CTX_set_alpn_protos(context, names, UInt32(names.count))
        if let certificate = options.certificate {
            SSL_CTX_use_certificate_chain_file(context, certificate.path)
            SSL_CTX_use_PrivateKey_file(context, certificate.keyPath, SSL_FILETYPE_PEM)
        }
        self.session = SSL_new(context)
        SSL_set_fd(self.session, self.socket)
        if let earlier = options.resuming { SSL_set_session(self.session, SSL_get_session(earlier.session)) }
        return try await Self.threads.run { SSL_connect(self.session) == 1 }
    }

    func write(_ bytes: [UInt8]) async throws {
        let count = try await Self.threads.run {
            self.session.map { Int(SSL_write($0, bytes, Int32(bytes.count))) }
                ?? send(self.socket, bytes, bytes.count, 0)
        }
        try #require(count == bytes.count)
    }

    /// Writes until the kernel takes no more or the limit is reached, and returns the number of bytes taken.
    func fill(upTo limit: Int) -> Int {
        let flags = fcntl(self.socket, F_GETFL)
        _ = fcntl(self.socket, F_SETFL, flags | O_NONBLOCK)
        defer { _ = fcntl(self.socket, F_SETFL, flags) }
        var total = 0
        while total < limit {
            let count =
                self.session.map { Int(SSL_write($0, Self.filler, 16_384)) }
                ?? send(self.socket, Self.filler, 16_384, 0)
            guard count > 0 else { break }
            total += count
        }
        return total
    }

    private static let filler = [UInt8](repeating: 7, count: 16_384)

    /// Reads so many bytes, or up to the end.
    func read(_ limit: Int = .max) async throws -> [UInt8] {
        try await Self.threads.run {
            var (all, space) = ([UInt8](), [UInt8](repeating: 0, count: 65_536))
            while all.count < limit {
                let room = min(space.count, limit - all.count)
                let count =
                    self.session.map { Int(SSL_read($0, &space, Int32(room))) } ?? recv(self.socket, &space, room, 0)
                guard count > 0 else { break }
                all += space[..<count]
            }
            self.sawCloseNotify = self.session.map { SSL_get_shutdown($0) & SSL_RECEIVED_SHUTDOWN != 0 } ?? false
            return all
        }
    }

    func endOutput(notifies: Bool = true) {
        if notifies, let session { SSL_shutdown(session) }
        shutdown(self.socket, Int32(SHUT_WR))
    }

    func reset() {
        self.set(SO_LINGER, to: linger(l_onoff: 1, l_linger: 0))
        close(exchange(&self.socket, with: -1))
    }

    private func set(_ option: Int32, to value: some BitwiseCopyable) {
        withUnsafeBytes(of: value) {
            _ = setsockopt(self.socket, SOL_SOCKET, option, $0.baseAddress, socklen_t($0.count))
        }
    }
}
